/* Lets users take turns. While several users change something, only so many
 * changes of one of them are under way at a time, and its others wait in order.
 * So a change waits behind a few of each user, however many one user sends. */
#ifndef RAFTFS_STORAGED_AUTH_FAIR_QUEUE_H
#define RAFTFS_STORAGED_AUTH_FAIR_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#define TURNS_PER_USER 32u

struct turns;
struct turns_user;

/* Part of what waits. Zero: it takes no turn. */
struct turn {
	struct turn *next;
	struct turns_user *user;
	bool started;
};

/* NULL: out of memory. `start` may end the turn before it returns. */
struct turns *turns_new(void (*start)(struct turn *turn));
void turns_free(struct turns *turns); /* may be NULL */

/* Start it now, or when others of this user have ended. Root never waits. */
void turns_take(struct turns *turns, struct turn *turn, uint32_t uid,
		int64_t now_ns);
/* It has ended, or never began. */
void turns_end(struct turns *turns, struct turn *turn, int64_t now_ns);

/* Take out one that waits, whose turn will not come; NULL: there is none. */
struct turn *turns_drop(struct turns *turns);

#endif
