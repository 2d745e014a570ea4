/* Implements -o inotify. A thread gets the changes of other clients from the
 * cluster, and raises their inotify events on this host (event_replay.h). The
 * thread has its own connection, so that its long-waiting request does not
 * share one with the requests of programs. */
#ifndef RAFTFS_CLIENT_MOUNT_INOTIFY_INOTIFY_THREAD_H
#define RAFTFS_CLIENT_MOUNT_INOTIFY_INOTIFY_THREAD_H

#include "client/mount/mount.h"

/* The state of the thread. `fs`, its connection, is NULL without -o inotify. */
struct inotify_thread {
	struct raftfs *fs;
	struct raftfs_watch *watch;
	struct mount *mount;
	pthread_t thread;
	/* Held while a change is repeated as a system call on the mount, to
	 * raise its events. An upgrade of the mount holds it too. Otherwise the
	 * upgrade's execve(2) would wait for that system call, which waits for
	 * the paused mount. */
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

/* Stops the thread. Call it after the unmount, because the thread may wait in a
 * system call on the mount, and the unmount ends that call. */
void inotify_thread_stop(struct inotify_thread *notify);

#endif
