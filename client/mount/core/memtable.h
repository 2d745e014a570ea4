/* An ordered key-value table in memory. It holds the records of the mount's
 * copy of the delegated tree (deleg_tree.h), for the code of storaged/core. One
 * thread at a time. */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_MEMTABLE_H
#define RAFTFS_CLIENT_MOUNT_CORE_MEMTABLE_H

#include <stddef.h>

#include "storaged/core/record/kv.h"

struct memtable;

struct memtable *memtable_new(void); /* NULL if memory runs out */
void memtable_free(struct memtable *table);

/* Returns the table's interface for storaged/core. The keys and values that it
 * gives stay valid until the next put or del. */
struct kv memtable_open(struct memtable *table);

size_t memtable_bytes(const struct memtable *table);

#endif
