/* An ordered key-value store in memory: what storaged/core works on in the
 * mount's own copy of the tree (heldtree.h). One thread at a time.
 */
#ifndef RAFTFS_CLIENT_MOUNT_DELEGATION_MEMTABLE_H
#define RAFTFS_CLIENT_MOUNT_DELEGATION_MEMTABLE_H

#include <stddef.h>

#include "storaged/core/record/kv.h"

struct heldkv;

struct heldkv *heldkv_new(void); /* NULL: out of memory */
void heldkv_free(struct heldkv *store);

/* The store as the core uses it. Views are good until the next put or del. */
struct kv heldkv_open(struct heldkv *store);

size_t heldkv_bytes(const struct heldkv *store);

#endif
