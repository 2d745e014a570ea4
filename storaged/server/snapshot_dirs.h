/* The virtual directories through which users reach past states of the tree.
 * Such a state, a "moment", is a snapshot or a point in the "window" of recent
 * history. The directories have no records in the state.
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
 * A remote client sees .raftfs in the root of its export. Its paths lead to
 * past states of the exported directory, and only to those that
 * remote_view_of() allows.
 *
 * A mount asks with MOMENT_PUBLIC, unless it has the option `window`. It then
 * finds no private moment (past_access.h).
 */
#ifndef RAFTFS_STORAGED_SERVER_SNAPSHOT_DIRS_H
#define RAFTFS_STORAGED_SERVER_SNAPSHOT_DIRS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/pastino.h"
#include "storaged/core/record/inode.h"
#include "storaged/runtime.h"
#include "storaged/request/request.h"

/* A past state of the tree (a moment) is normally named by its time in
 * /.raftfs/at. If that time selects another moment, because the clock was set
 * back, the name is this prefix plus the moment's tag. */
#define SNAPSHOT_DIRS_BY_TAG PASTINO_BY_TAG

struct snapshot_dirs_deps {
	const struct runtime *rt;
	struct state *state;
	struct submit *submit;
	struct leadertime *leadertime;
	struct ticketing *ticketing;
	struct snapshot_sizes *sizes;
	const struct space_deps *space;
};

/* Returns true if the request looks up the name /.raftfs. */
bool snapshot_dirs_is_entrance(const struct request *request);

/* Fills *top with the inode of the virtual directory /.raftfs. Use it if the
 * root has no real entry of that name. Returns NOENT if the cluster keeps no
 * past states: no snapshot, and no window of recent history. */
RFS_MUST_USE enum rfs_err snapshot_dirs_enter(struct kv *kv, struct inode *top);

/* Returns true if `ino` is /.raftfs, or one of the virtual directories or
 * symbolic links in it that lead to past states. */
bool snapshot_dirs_have(uint64_t ino);

/* Answers a read of an inode for which snapshot_dirs_have() is true, or
 * OP_SNAPSHOTS or OP_FIND_MOMENT. Call it after read_barrier_pass(). */
void snapshot_dirs_answer(struct snapshot_dirs_deps *deps,
			  struct request *request);

#endif
