/* A background thread of the mount that calls one function when it is woken, or
 * after the time that the function has returned.
 *
 * The first wake starts it, so that it is not lost when the mount forks into
 * the background. Its lock is a leaf: any other lock may be held for a wake.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_FLUSHER_H
#define RAFTFS_CLIENT_MOUNT_FILE_FLUSHER_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* Do what is due. Returns after how long to come back; -1: when woken. */
typedef int64_t flusher_turn(void *ctx);

struct flusher {
	flusher_turn *turn;
	void *ctx;
	pthread_mutex_t lock; /* the rest */
	pthread_cond_t changed;
	bool started;
	bool woken;
	_Atomic bool stopping;
	pthread_t thread;
};

void flusher_init(struct flusher *flusher, flusher_turn *turn, void *ctx);

/* Have a turn soon. Any thread. False: the thread cannot start, or stops. */
bool flusher_wake(struct flusher *flusher);

/* Wait for the end of the turn it is in; there will be no other. */
void flusher_stop(struct flusher *flusher);

#endif
