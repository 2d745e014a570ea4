/* Deferred work: an entry leaves long tasks to later entries, so that none
 * takes long.
 *
 * Each item has a kind and a number. Every later entry does a little of one
 * item. The log index alone decides which kind comes first, so all nodes choose
 * the same item (F4), and the kinds take turns. While items exist, the leader's
 * storaged proposes entries that do nothing else. Counters and keys call these
 * items "trash".
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_DEFERRED_H
#define RAFTFS_STORAGED_CORE_RECORD_DEFERRED_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "storaged/core/record/kv.h"
#include "storaged/core/record/meta.h"

/* The kind is the top byte of the number in the key. The values are stored and
 * never change. */
enum deferred_kind {
	/* A deleted file's extent map, whose extents must be removed.
	 * chunkmap.c deletes these items itself. */
	DEFERRED_MAP = 0,
	/* A directory whose entries must still be counted for a quota. */
	DEFERRED_DIR = 1,
	/* A user whose files must still be counted for a quota. */
	DEFERRED_USER = 2,
	DEFERRED_SESSION = 3, /* an ended session that still holds files open */
	/* The following kinds exist only after COMMAND_ADOPT_BOUNDS, which
	 * limits the work of one log entry (bounds.h). */
	/* The extent map of a file in which extents are moved or removed over
	 * several log entries (struct inode_remap). The item may remain after
	 * that change has ended. */
	DEFERRED_REMAP = 4,
	/* A deleted inode whose extended attributes must still be removed. */
	DEFERRED_XATTRS = 5,
	/* Quotas must count all inodes again. The item's number is 0. */
	DEFERRED_RECOUNT = 6,
	DEFERRED_KINDS,
};

/* Add an item, or give it another value. */
void deferred_put(struct kv *kv, struct meta *meta, enum deferred_kind kind,
		  uint64_t number, struct bytes value);
void deferred_del(struct kv *kv, struct meta *meta, enum deferred_kind kind,
		  uint64_t number);
/* Gets the value of an item. Returns NOENT if there is no such item. */
RFS_MUST_USE enum rfs_err deferred_get(struct kv *kv, enum deferred_kind kind,
				       uint64_t number, struct bytes *value);

/* Returns true if an item of this kind exists. */
bool deferred_has(struct kv *kv, enum deferred_kind kind);

/* Choose the item to work on at this log index. Returns false if there is
 * none. */
bool deferred_choose(struct kv *kv, const struct meta *meta, uint64_t index,
		     enum deferred_kind *kind, uint64_t *number,
		     struct bytes *value);

#endif
