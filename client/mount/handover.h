/* Replaces the program of a running mount by execve(2), as for an upgrade. The
 * process keeps its pid (rule P6, MOUNT.md). The steps are:
 *
 *	try the program -> commit -> pause -> commit again -> freeze -> execve
 *	                     ^         |            |           |
 *	                     +---------+------------+-----------+ too slow
 *
 * "Commit" sends the mount's unsent changes. Programs that use the mount wait
 * only from the pause on. A step that fails leaves the mount as it was. If the
 * new program dies before it has taken over, a child process (the watcher)
 * executes the old program again.
 */
#ifndef RAFTFS_CLIENT_MOUNT_HANDOVER_H
#define RAFTFS_CLIENT_MOUNT_HANDOVER_H

#include <semaphore.h>

#include "client/mount/inotify/inotify_thread.h"
#include "client/lib/mountctl.h"

/* With this as its only argument, the new program makes a trial run before an
 * upgrade. It checks that it could continue the mount from the state in shared
 * memory, prints HANDOVER_READY, and exits. */
#define HANDOVER_TRIAL "--try-take-over"
#define HANDOVER_READY "ready\n"

struct handover {
	struct mount *mount;
	struct inotify_thread *notify;
	pthread_t main_thread;
	pthread_mutex_t lock; /* allows one hand-over at a time */
	_Atomic bool is_cancelled;

	/* The program to execute. The main thread takes this pointer, and posts
	 * `failed` if the execution fails. */
	struct handover_target *_Atomic target;
	sem_t failed;
};

/* The main thread must call this. */
void handover_init(struct handover *handover, struct mount *mount,
		   struct inotify_thread *notify);

/* Answers the control request MOUNTCTL_UPGRADE; `arguments` is the text after
 * that word. Returns only if the mount stays in this program. */
void handover_answer(struct handover *handover, const char *arguments,
		     char reply[MOUNTCTL_TEXT_BYTES]);

/* Makes a mount that has stopped after a failure work again, by executing the
 * mount's own program anew (revival.h). Returns only if that fails, and then
 * describes the failure in `reply`. */
void handover_revive(struct handover *handover,
		     char reply[MOUNTCTL_TEXT_BYTES]);

/* Executes the new program if another thread has asked for a hand-over. The
 * main thread calls this after REQUESTS_WAKE_SIGNAL. Only the main thread may
 * call execve(2). If another thread called it, the kernel would end the main
 * thread first. The child process that watches the mount would take that for a
 * crash, and restart the mount. */
void handover_execute_if_asked(struct handover *handover);

/* Call when the mount ends. The main thread executes no program afterwards. */
void handover_cancel(struct handover *handover);

#endif
