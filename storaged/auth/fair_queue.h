/* A fair queue for changes. While several users change something, at most
 * FAIR_QUEUE_PER_USER changes of one user are under way at a time, and the rest
 * wait in order. A change therefore waits behind only a few changes of each
 * user, however many one user sends. */
#ifndef RAFTFS_STORAGED_AUTH_FAIR_QUEUE_H
#define RAFTFS_STORAGED_AUTH_FAIR_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#define FAIR_QUEUE_PER_USER 32u

struct fair_queue;
struct fair_queue_user;

/* A change's place in the queue, embedded in the caller's struct. It is all
 * zero if the change does not pass through the queue. */
struct turn {
	struct turn *prev, *next;
	struct fair_queue_user *user;
	bool started;
};

/* Creates a queue that calls start() when a change may begin. start() may call
 * fair_queue_end() before it returns. Returns NULL if out of memory. */
struct fair_queue *fair_queue_new(void (*start)(struct turn *turn));
void fair_queue_free(struct fair_queue *queue); /* may be NULL */

/* Queues a change of the user `uid`. start() is called for it now, or when
 * earlier changes of this user have ended. Root never waits. */
void fair_queue_take(struct fair_queue *queue, struct turn *turn, uint32_t uid,
		     int64_t now_ns);
/* Call this when the turn's change has ended, or will never begin. */
void fair_queue_end(struct fair_queue *queue, struct turn *turn,
		    int64_t now_ns);

/* Removes one waiting change from the queue, without calling start(). Returns
 * that change, or NULL if none waits. */
struct turn *fair_queue_drop(struct fair_queue *queue);

#endif
