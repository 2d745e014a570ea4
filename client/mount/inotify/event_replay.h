/* Raises the inotify(7) events of a change that another client has made.
 *
 * FUSE has no message for that; the kernel raises events only for system calls.
 * So a thread repeats the change as a system call on the mount (an "echo"). The
 * mount recognizes the requests of that thread by the thread's id. It shows the
 * thread the names as they were before the change. It answers the thread's
 * change with success, but does nothing (STORAGE.md W3).
 *
 * Other programs do not see those old names, because the kernel asks the mount
 * again at each lookup. For that, attr_timeout must be 0.
 */
#ifndef RAFTFS_CLIENT_MOUNT_INOTIFY_EVENT_REPLAY_H
#define RAFTFS_CLIENT_MOUNT_INOTIFY_EVENT_REPLAY_H

#include <pthread.h>
#include <semaphore.h>

#include "client/lib/raftfs.h"

struct event_replay {
	const char *mountpoint;
	pthread_t thread;
	_Atomic pid_t thread_id; /* 0 if the thread could not start */
	sem_t asked;
	sem_t done;
	/* The change to replay. NULL tells the thread to end. */
	const struct raftfs_change *change;
	bool is_own;
	/* The replaying thread shares the remaining fields with the FUSE
	 * workers that answer its requests. */
	const struct raftfs_change *_Atomic shown;
	_Atomic bool recognized;
};

/* Starts the thread, so call it only after fork(2). `mountpoint` is borrowed.
 * Returns false if the thread cannot start. */
RFS_MUST_USE bool event_replay_start(struct event_replay *event_replay,
				     const char *mountpoint);
void event_replay_stop(struct event_replay *event_replay);

/* Raises the inotify events of a change, and returns once that has succeeded or
 * failed. The paths in *change begin at the root. is_own says that the change
 * was made through this mount, so the kernel has already raised its events. */
void event_replay_change(struct event_replay *event_replay,
			 const struct raftfs_change *change, bool is_own);

/* Wraps the operations in `ops`, a copy of mount_ops, so that they answer the
 * replaying thread's requests (event_replay_ops.c). */
struct fuse_lowlevel_ops;
void event_replay_ops(struct fuse_lowlevel_ops *ops);

#endif
