/* An ordered key-value table in memory, with transactions, for tests of the
 * storaged core.
 *
 * It is stricter than a real database. Every key or value that it returns is a
 * separate copy, which the next write frees. So the address sanitizer finds a
 * pointer that is kept too long. A test can also make it fail.
 */
#ifndef RAFTFS_TESTS_UNIT_STORAGED_MEMKV_H
#define RAFTFS_TESTS_UNIT_STORAGED_MEMKV_H

#include <stddef.h>
#include <stdint.h>

#include "storaged/core/record/kv.h"

struct memkv;

struct memkv *memkv_new(void);
/* Like memkv_new(), but faster, for the simulator. This table returns no copies
 * of keys and values, and cannot abort a transaction. */
struct memkv *memkv_new_plain(void);
void memkv_free(struct memkv *memkv);

/* Only one transaction can be open at a time. memkv_abort() undoes every write
 * since memkv_begin(). */
void memkv_begin(struct memkv *memkv, struct kv *kv);
void memkv_commit(struct memkv *memkv);
void memkv_abort(struct memkv *memkv);

/* After `count` more operations, every operation gives RFS_ERR_IO until the
 * transaction ends. */
void memkv_fail_after(struct memkv *memkv, size_t count);

/* The number of operations since the last memkv_begin(), and the number of puts
 * and deletes among them. */
size_t memkv_operations(const struct memkv *memkv);
size_t memkv_writes(const struct memkv *memkv);

size_t memkv_count(const struct memkv *memkv);

#endif
