/* The directories that lead to snapshots and recovery points. They are not
 * stored.
 *
 *	/.raftfs			not listed; a stored name comes first
 *	/.raftfs/snapshots/NAME		the root of a snapshot
 *	/.raftfs/at/TIME		the root of a moment in the window
 *
 * The kernel allows a directory one name only, so a moment has one path. All
 * other times that select this moment are symbolic links to that path. After
 * cluster time was set back, a moment's own time may select another moment. The
 * first moment's path is then /.raftfs/at/moment-TAG.
 *
 * A remote client has them in the root of its export. They lead to that
 * directory, and only at the moments of remote_sees_moment().
 */
#ifndef RAFTFS_STORAGED_SERVER_SNAPSHOT_DIRS_H
#define RAFTFS_STORAGED_SERVER_SNAPSHOT_DIRS_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/core/record/inode.h"
#include "storaged/runtime.h"
#include "storaged/request/request.h"

/* This prefix and a tag name a moment whose own time now selects another
 * moment. */
#define SNAPSHOT_DIRS_BY_TAG "moment-"

struct snapshot_dirs_deps {
	const struct runtime *rt;
	struct state *state;
	struct submit *submit;
	struct leadertime *leadertime;
	struct ticketing *ticketing;
	struct snapshot_sizes *sizes;
	const struct space_deps *space;
};

/* Is it a look-up of /.raftfs? */
bool snapshot_dirs_is_entrance(const struct request *request);

/* Gives the inode of /.raftfs, for the case that no such name is stored.
 * Returns NOENT if the cluster has no snapshot and no window. */
RFS_MUST_USE enum rfs_err snapshot_dirs_enter(struct kv *kv, struct inode *top);

/* Returns true if `ino` is one of the directories or links described above. */
bool snapshot_dirs_have(uint64_t ino);

/* Answers a read of such an inode, OP_SNAPSHOTS or OP_FIND_MOMENT. Call it
 * after the read barrier. */
void snapshot_dirs_answer(struct snapshot_dirs_deps *deps,
			  struct request *request);

#endif
