/* A background thread of the mount that calls one function when it is woken, or
 * after the time that the function has returned.
 *
 * The thread starts only at the first wake, so that it is not lost when the
 * mount forks into the background. No other lock is taken under
 * worker_thread.lock, so the caller of worker_thread_wake() may hold any lock.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_WORKER_THREAD_H
#define RAFTFS_CLIENT_MOUNT_BASE_WORKER_THREAD_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* Does the work that is due. Returns the time in ns until the next call, or -1
 * to sleep until the next wake. */
typedef int64_t worker_thread_turn(void *ctx);

struct worker_thread {
	worker_thread_turn *turn;
	void *ctx;
	pthread_mutex_t lock; /* protects the fields below */
	pthread_cond_t changed;
	bool started;
	bool woken;
	_Atomic bool stopping;
	pthread_t thread;
};

void worker_thread_init(struct worker_thread *worker, worker_thread_turn *turn,
			void *ctx);

/* Makes the thread call its function soon. Any thread may call this. Returns
 * false if the thread cannot start, or is stopping. */
bool worker_thread_wake(struct worker_thread *worker);

/* Waits until a running call of the function has returned. No further call
 * follows. */
void worker_thread_stop(struct worker_thread *worker);

#endif
