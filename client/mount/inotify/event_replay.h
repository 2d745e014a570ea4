/* Raises the inotify(7) events of a change that was made elsewhere.
 *
 * FUSE has no message for that; the kernel raises events only for system calls.
 * So a thread repeats the change as a system call on the mount: an echo. The
 * mount knows the requests of that thread by its id. It shows the thread the
 * names as they were before the change, and answers its change with success,
 * without doing anything (STORAGE.md W3). Programs do not see those names,
 * because the kernel asks again at each look: attr_timeout must be 0.
 */
#ifndef RAFTFS_CLIENT_MOUNT_INOTIFY_EVENT_REPLAY_H
#define RAFTFS_CLIENT_MOUNT_INOTIFY_EVENT_REPLAY_H

#include <pthread.h>
#include <semaphore.h>

#include "client/lib/raftfs.h"

struct event_replay {
	const char *mountpoint;
	pthread_t thread;
	_Atomic pid_t thread_id; /* 0: it could not start */
	sem_t asked;
	sem_t done;
	const struct raftfs_change *change; /* NULL: the thread ends */
	bool is_own;
	/* Between the thread and the requests that it waits for. */
	const struct raftfs_change *_Atomic shown;
	_Atomic bool recognized;
};

/* Not before fork(2). mountpoint is borrowed. False: there is no thread. */
RFS_MUST_USE bool event_replay_start(struct event_replay *event_replay,
				     const char *mountpoint);
void event_replay_stop(struct event_replay *event_replay);

/* Returns when the events are raised, or cannot be. Paths are from the root.
 * is_own: the change was made through this mount and has had its events. */
void event_replay_change(struct event_replay *event_replay,
			 const struct raftfs_change *change, bool is_own);

/* Put the answers for the thread into a copy of mount_ops: event_replay_ops.c.
 */
struct fuse_lowlevel_ops;
void event_replay_ops(struct fuse_lowlevel_ops *ops);

#endif
