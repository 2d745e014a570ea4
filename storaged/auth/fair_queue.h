/* A fair queue for changes. While several users change something, only so many
 * changes of one user are under way at a time, and the others wait in order. So
 * a change waits behind a few of each user, however many one user sends. */
#ifndef RAFTFS_STORAGED_AUTH_FAIR_QUEUE_H
#define RAFTFS_STORAGED_AUTH_FAIR_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#define FAIR_QUEUE_PER_USER 32u

struct fair_queue;
struct fair_queue_user;

/* Part of what waits. Zero: it takes no turn. */
struct turn {
	struct turn *prev, *next;
	struct fair_queue_user *user;
	bool started;
};

/* NULL: out of memory. `start` may end the turn before it returns. */
struct fair_queue *fair_queue_new(void (*start)(struct turn *turn));
void fair_queue_free(struct fair_queue *queue); /* may be NULL */

/* Start it now, or when others of this user have ended. Root never waits. */
void fair_queue_take(struct fair_queue *queue, struct turn *turn, uint32_t uid,
		     int64_t now_ns);
/* It has ended, or never began. */
void fair_queue_end(struct fair_queue *queue, struct turn *turn,
		    int64_t now_ns);

/* Take out one that waits, whose turn will not come; NULL: there is none. */
struct turn *fair_queue_drop(struct fair_queue *queue);

#endif
