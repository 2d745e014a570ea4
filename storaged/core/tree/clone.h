/* Copies many inodes of the past in one entry (common/clone_list.h).
 *
 * A copy has the owner, mode, atime, mtime, extended attributes and extents of
 * its source. It inherits only the quota of its directory, which keeps its
 * mtime. So a tree that is copied from the top down needs no second pass.
 *
 * Each item is a part, as in a batch (batch.h), and waits for delegations and
 * leases like a command of its own. The entry ends early, like a short write,
 * before an item that fails, after a bare one, or when it has done enough work.
 * Only the error of the first item is reported. */
#ifndef RAFTFS_STORAGED_CORE_TREE_CLONE_H
#define RAFTFS_STORAGED_CORE_TREE_CLONE_H

#include "storaged/core/apply.h"

/* An entry begins no item after so many extents and attributes (F26). */
#define CLONE_RECORDS_MAX 2048u

/* It lasts from one part of an entry to the next. */
struct clone_progress {
	uint64_t first_ino;
	uint64_t record_count;
};

/* COMMAND_CLONE: the item at a->part_at. PERM: not root; NOENT: the source or
 * its moment is missing; the errors of MKNOD and LINK. */
enum rfs_err clone_run(struct apply *a);

#endif
