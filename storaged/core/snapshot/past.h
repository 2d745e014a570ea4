/* The tree at a recovery point, as a read transaction for query.h and
 * permissions.h.
 *
 * Inside it, inodes have their own numbers (pastino_own()). A walk ends with
 * the inode or map where it began. Other records, such as those of chunks, are
 * the present ones, and cannot be walked.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_PAST_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_PAST_H

#include "storaged/core/snapshot/moment.h"

/* A walk has to pass the records of other times. The caller may lower the three
 * limits after past_open(), to bound that work. */
struct past {
	uint64_t offset_max;	/* content from here on is not needed */
	uint64_t passes_left;	/* names; then a listing ends early */
	uint64_t resume_cookie; /* it did, and goes on after this one; else 0 */
	uint64_t extent_passes_left; /* then no walk finds an extent any more */
	uint64_t stop_offset; /* so it is: end of the last one passed; else 0 */

	uint64_t shift; /* of the file's remap, if that is above 0 */
	struct kv kv;
	struct kv *present;
	struct moment moment;
	bool is_private;   /* only the default window keeps it: past_access.h */
	bool is_forgotten; /* the window has dropped it, and it ends soon */
	uint8_t from[KEYS_MAX_BYTES + 1]; /* where the walk goes on */
	size_t from_bytes;
};

/* The transaction in which to read this inode: `present` itself, or for a
 * number of the past one inside *past, which uses the cursor of `present`.
 * STALE: its moment has ended. */
RFS_MUST_USE enum rfs_err past_open(struct past *past, struct kv *present,
				    uint64_t ino, struct kv **kv);

/* The same for past->moment, which the caller has loaded. It reads nothing, and
 * is not for walks through extents. */
struct meta;
struct kv *past_enter(struct past *past, struct kv *present,
		      const struct meta *meta);

#endif
