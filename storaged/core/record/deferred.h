/* Deferred work: an entry leaves long tasks to later entries, so that none
 * takes long.
 *
 * Each item has a kind and a number. Every later entry does a little of one
 * item; which one depends on its log index alone (F4), and in turn each kind is
 * looked at first. While there is any, the leader's storaged proposes entries
 * that do nothing else.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_DEFERRED_H
#define RAFTFS_STORAGED_CORE_RECORD_DEFERRED_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "storaged/core/record/kv.h"
#include "storaged/core/record/meta.h"

/* The top byte of the number in the key. For ever. */
enum deferred_kind {
	DEFERRED_MAP = 0, /* extents to remove: chunkmap.h keeps these itself */
	DEFERRED_DIR = 1, /* a directory whose names a quota has to count */
	DEFERRED_USER = 2,    /* a user whose files a quota has to count */
	DEFERRED_SESSION = 3, /* an ended session that still holds files open */
	/* The rest only under the bounded rules. */
	DEFERRED_REMAP = 4,  /* a map whose inode has a remap, or had one */
	DEFERRED_XATTRS = 5, /* an inode that is gone, but not its attributes */
	DEFERRED_RECOUNT = 6, /* number 0: quotas count all inodes again */
	DEFERRED_KINDS,
};

/* Add an item, or give it another value. */
void deferred_put(struct kv *kv, struct meta *meta, enum deferred_kind kind,
		  uint64_t number, struct bytes value);
void deferred_del(struct kv *kv, struct meta *meta, enum deferred_kind kind,
		  uint64_t number);
/* NOENT: there is no such item. */
RFS_MUST_USE enum rfs_err deferred_get(struct kv *kv, enum deferred_kind kind,
				       uint64_t number, struct bytes *value);

/* Is there any of this kind? */
bool deferred_has(struct kv *kv, enum deferred_kind kind);

/* The item to work on at this log index. False: there is none. */
bool deferred_choose(struct kv *kv, const struct meta *meta, uint64_t index,
		     enum deferred_kind *kind, uint64_t *number,
		     struct bytes *value);

#endif
