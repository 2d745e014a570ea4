/* Option inotify: a thread watches the tree, and has the changes of other
 * clients replayed (event_replay.h). It has its own connection, so that its
 * waiting request shares no connection with the requests of programs. */
#ifndef RAFTFS_CLIENT_MOUNT_INOTIFY_INOTIFY_THREAD_H
#define RAFTFS_CLIENT_MOUNT_INOTIFY_INOTIFY_THREAD_H

#include "client/mount/mount.h"

/* `fs` is NULL if the option is off. */
struct inotify_thread {
	struct raftfs *fs;
	struct raftfs_watch *watch;
	struct mount *mount;
	pthread_t thread;
	/* Held while a change is replayed. A hand-over holds it too, because
	 * execve(2) would wait for a replay that waits for the paused mount. */
	pthread_mutex_t echoing;
	bool started;
	_Atomic bool stopping;
};

/* Begins to watch, so that all later changes will be replayed. Returns the
 * errors of raftfs_open() and raftfs_watch_open(). */
RFS_MUST_USE enum rfs_err inotify_thread_open(struct inotify_thread *notify,
					      const char *where,
					      struct raftfs *mount_fs);
void inotify_thread_close(struct inotify_thread *notify);

/* Starts the thread, so call it only after fork(2). Does nothing without
 * inotify_thread_open(). */
void inotify_thread_start(struct inotify_thread *notify, struct mount *mount,
			  const char *mountpoint);

/* Call after the unmount, which ends a replay that waits for an answer. */
void inotify_thread_stop(struct inotify_thread *notify);

#endif
