/* Copies many inodes from a snapshot or other past state in one log entry
 * (common/clone_list.h).
 *
 * A copy has the owner, mode, atime, mtime, extended attributes and extents of
 * its source. It inherits only the quota of its directory, and that directory
 * keeps its mtime. So a tree that is copied from the top down needs no second
 * pass.
 *
 * Each item runs as a separate step, like a change in a batch (batch.h). It
 * waits for delegations and leases like a command of its own. The entry may end
 * early, like a short write, in three cases: before an item that fails; after a
 * "bare" copy, which lacks its content and extended attributes; or when it has
 * done enough work. Only the error of the first item is reported.
 */
#ifndef RAFTFS_STORAGED_CORE_TREE_CLONE_H
#define RAFTFS_STORAGED_CORE_TREE_CLONE_H

#include "storaged/core/apply.h"

/* A log entry begins to copy no further file after it has handled this many
 * extents and extended attributes. So its work stays bounded (F26). */
#define CLONE_RECORDS_MAX 2048u

/* State that is kept from one item of an entry to the next. */
struct clone_progress {
	uint64_t first_ino;
	uint64_t record_count;
};

/* Applies the item of a COMMAND_CLONE at the offset a->part_at in its data.
 * Returns PERM if the user is not root, NOENT if the source or its snapshot is
 * missing, or an error of MKNOD or LINK. */
enum rfs_err clone_run(struct apply *a);

#endif
