/* The directories that lead to snapshots and recovery points. They are not
 * stored.
 *
 *	/.raftfs			not listed; a stored name comes first
 *	/.raftfs/snapshots/NAME		the root of a snapshot
 *	/.raftfs/at/TIME		the root of a moment in the window
 *
 * The kernel allows a directory one name only, so a moment has one path. All
 * other times that it stands for are symbolic links to that. After cluster time
 * was set back, the time of a moment may stand for another one; its path is
 * then
 * /.raftfs/at/moment-TAG.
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

/* And a tag: the name of a moment whose time now stands for another one. */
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

/* Its answer where no such name is stored. NOENT: there is no past. */
RFS_MUST_USE enum rfs_err snapshot_dirs_enter(struct kv *kv, struct inode *top);

/* Is it one of these directories or links? */
bool snapshot_dirs_have(uint64_t ino);

/* Answer a read of one of them, OP_SNAPSHOTS or OP_FIND_MOMENT, after the read
 * barrier.
 */
void snapshot_dirs_answer(struct snapshot_dirs_deps *deps,
			  struct request *request);

#endif
