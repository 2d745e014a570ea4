/* A background thread of the mount that calls one function when it is woken, or
 * after the time that the function has returned.
 *
 * The first wake starts it, so that it is not lost when the mount forks into
 * the background. Its lock is a leaf: any other lock may be held for a wake.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_WORKER_THREAD_H
#define RAFTFS_CLIENT_MOUNT_BASE_WORKER_THREAD_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* Do what is due. Returns after how long to come back; -1: when woken. */
typedef int64_t worker_thread_turn(void *ctx);

struct worker_thread {
	worker_thread_turn *turn;
	void *ctx;
	pthread_mutex_t lock; /* the rest */
	pthread_cond_t changed;
	bool started;
	bool woken;
	_Atomic bool stopping;
	pthread_t thread;
};

void worker_thread_init(struct worker_thread *worker, worker_thread_turn *turn,
			void *ctx);

/* Have a turn soon. Any thread. False: the thread cannot start, or stops. */
bool worker_thread_wake(struct worker_thread *worker);

/* Wait for the end of the turn it is in; there will be no other. */
void worker_thread_stop(struct worker_thread *worker);

#endif
