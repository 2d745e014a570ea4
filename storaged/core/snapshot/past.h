/* Presents the file tree at an earlier "moment", such as a snapshot, as a read
 * transaction for query.h and permissions.h.
 *
 * In this transaction, inodes have their original numbers, without the bits
 * that identify the moment (pastino_own()). A walk with the cursor stays within
 * the inode or extent map where it began. Records outside the tree, such as
 * those of chunks, are the present ones, and cannot be walked.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_PAST_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_PAST_H

#include "storaged/core/snapshot/moment.h"

/* The state of a read in the past. A walk has to skip records that did not
 * exist at that time. To bound that work, the caller may lower offset_max,
 * passes_left and extent_passes_left after past_open(). */
struct past {
	uint64_t offset_max; /* content from this offset on is not needed */
	/* How many more names a listing may skip because they did not exist at
	 * the past time. At 0, the listing ends early. */
	uint64_t passes_left;
	/* If a listing ended early, the cookie after which it continues;
	 * otherwise 0. */
	uint64_t resume_cookie;
	/* How many more extents a walk may skip because they did not exist at
	 * the past time. At 0, walks find no more extents. */
	uint64_t extent_passes_left;
	/* If extent_passes_left reached 0, the end offset of the last skipped
	 * extent; otherwise 0. */
	uint64_t stop_offset;

	/* The number of bytes that an unfinished change is removing from the
	 * middle of the file (inode.remap); otherwise 0. Until that change
	 * ends, extents may be stored at offsets that are too high by this
	 * much. */
	uint64_t shift;
	struct kv kv;
	struct kv *present;
	struct moment moment;
	/* True if users may read only what they own. That is so for states that
	 * the cluster keeps by default, without an administrator's request
	 * (past_access.h). */
	bool is_private;
	/* True if the retention period no longer includes this state, so that
	 * it will soon be deleted. */
	bool is_forgotten;
	/* the key at which the walk continues */
	uint8_t from[KEYS_MAX_BYTES + 1];
	size_t from_bytes;
};

/* Sets *kv to the transaction in which to read this inode. For a present inode
 * that is `present`. For an inode of a snapshot or other past state it is
 * past->kv, which uses the cursor of `present`. Returns STALE if that state no
 * longer exists. */
RFS_MUST_USE enum rfs_err past_open(struct past *past, struct kv *present,
				    uint64_t ino, struct kv **kv);

struct meta;

/* Returns true if the moment was made under the default window, which no
 * administrator has asked for. Snapshots are never private, but undo points can
 * be. */
bool past_is_private(const struct meta *meta, const struct moment *moment);

/* Returns a transaction that shows the tree at past->moment, which the caller
 * has loaded. Unlike past_open(), it reads nothing, and the result must not be
 * used to walk extents. */
struct kv *past_enter(struct past *past, struct kv *present,
		      const struct meta *meta);

#endif
