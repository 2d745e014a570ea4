/* Option inotify: a thread watches the tree, and has the changes of other
 * clients replayed (event_replay.h). It has its own connection, so that no
 * request of a program shares one with a request that waits. */
#ifndef RAFTFS_CLIENT_MOUNT_INOTIFY_INOTIFY_THREAD_H
#define RAFTFS_CLIENT_MOUNT_INOTIFY_INOTIFY_THREAD_H

#include "client/mount/mount.h"

/* Without fs, the option is off. */
struct inotify_thread {
	struct raftfs *fs;
	struct raftfs_watch *watch;
	struct mount *mount;
	pthread_t thread;
	/* Held during an echo. A hand-over holds it too, because execve(2)
	 * would wait for an echo that waits for the paused mount. */
	pthread_mutex_t echoing;
	bool started;
	_Atomic bool stopping;
};

/* Changes count from here on. Errors: raftfs_open(), raftfs_watch_open(). */
RFS_MUST_USE enum rfs_err inotify_thread_open(struct inotify_thread *notify,
					      const char *where,
					      struct raftfs *mount_fs);
void inotify_thread_close(struct inotify_thread *notify);

/* Not before fork(2). Does nothing without inotify_thread_open(). */
void inotify_thread_start(struct inotify_thread *notify, struct mount *mount,
			  const char *mountpoint);

/* After the unmount, which ends an echo that waits for an answer. */
void inotify_thread_stop(struct inotify_thread *notify);

#endif
