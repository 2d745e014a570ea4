/* An ordered key-value store in memory: what storaged/core works on in the
 * mount's own copy of the tree (deleg_tree.h). One thread at a time.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_MEMTABLE_H
#define RAFTFS_CLIENT_MOUNT_CORE_MEMTABLE_H

#include <stddef.h>

#include "storaged/core/record/kv.h"

struct memtable;

struct memtable *memtable_new(void); /* NULL: out of memory */
void memtable_free(struct memtable *store);

/* The store as the core uses it. Views are good until the next put or del. */
struct kv memtable_open(struct memtable *store);

size_t memtable_bytes(const struct memtable *store);

#endif
