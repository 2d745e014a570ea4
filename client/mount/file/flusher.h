/* The thread that writes back what programs leave waiting in open files.
 *
 * It sleeps until it is woken, or for as long as its last turn told it to; it
 * is started by the first wake, so that it does not get lost when the mount
 * goes to the background.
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
	pthread_mutex_t lock; /* the next two */
	bool started;
	int wake_fd; /* eventfd */
	pthread_t thread;
	_Atomic bool stopping;
};

void flusher_init(struct flusher *writeback, flusher_turn *turn, void *ctx);

/* Have a turn soon. Any thread. False: the thread cannot start, or stops. */
bool flusher_wake(struct flusher *writeback);

/* Wait for the end of the turn it is in; there will be no other. */
void flusher_stop(struct flusher *writeback);

#endif
