/* Hands the mount over to another program, which keeps the pid (rule P6,
 * MOUNT.md).
 *
 *	try the program -> commit -> pause -> commit again -> freeze -> execve
 *	                     ^         |            |           |
 *	                     +---------+------------+-----------+ too slow
 *
 * Programs wait only from the pause on. A step that fails leaves the mount as
 * it was. If the new program dies before it has taken over, the watcher
 * executes the old one again.
 */
#ifndef RAFTFS_CLIENT_MOUNT_HANDOVER_H
#define RAFTFS_CLIENT_MOUNT_HANDOVER_H

#include <semaphore.h>

#include "client/mount/inotify/inotify_thread.h"
#include "client/lib/mountctl.h"

/* The only argument of a trial. The program then checks that it could continue
 * from the shared state, prints HANDOVER_READY, and exits. */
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

/* Hands a stopped mount over to its own program, which ends the stop
 * (revival.h). It returns only after a failure, and describes that failure in
 * `reply`. */
void handover_revive(struct handover *handover,
		     char reply[MOUNTCTL_TEXT_BYTES]);

/* The main thread calls this after REQUESTS_WAKE_SIGNAL. Only the main thread
 * may call execve(2): from another thread, that call ends the main thread,
 * which would look like a crash to the watcher. */
void handover_execute_if_asked(struct handover *handover);

/* Call when the mount ends. The main thread executes no program afterwards. */
void handover_cancel(struct handover *handover);

#endif
