/* Queues the changes of each user. A change waits only while others of its user
 * are under way; their end starts it. */
#include "storaged/auth/fair_queue.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/list.h"
#include "common/table.h"
#include "common/units.h"

#define ALONE_NS NS_PER_SEC /* after the last change of somebody else */

struct fair_queue_user {
	struct table_link link;
	uint64_t uid;
	struct turn *waiting;
	uint32_t under_way;
	bool starting;
};

struct latest {
	const struct fair_queue_user *user;
	int64_t at_ns;
};

struct fair_queue {
	void (*start)(struct turn *turn);
	struct table users; /* by uid */
	struct latest latest;
	struct latest other; /* the latest change of another user than that */
};

struct fair_queue *fair_queue_new(void (*start)(struct turn *turn))
{
	struct fair_queue *queue = calloc(1, sizeof(*queue));

	if (queue)
		queue->start = start;
	return queue;
}

void fair_queue_free(struct fair_queue *queue)
{
	struct fair_queue_user *user;

	if (!queue)
		return;
	while ((user = table_shift(&queue->users)))
		free(user);
	table_fini(&queue->users);
	free(queue);
}

static struct fair_queue_user *user_of(struct fair_queue *queue, uint32_t uid)
{
	struct fair_queue_user *user = table_find(&queue->users, uid);

	if (user)
		return user;
	user = calloc(1, sizeof(*user));
	CHECK(user != NULL);
	user->uid = uid;
	CHECK(table_add(&queue->users, user, &user->link, &user->uid));
	return user;
}

static bool is_alone(const struct fair_queue *queue,
		     const struct fair_queue_user *user, int64_t now_ns)
{
	const struct latest *other =
		queue->latest.user == user ? &queue->other : &queue->latest;

	return !other->user || now_ns - other->at_ns > ALONE_NS;
}

static void start_some(struct fair_queue *queue, struct fair_queue_user *user,
		       int64_t now_ns)
{
	if (user->starting)
		return; /* one ended at once: the loop below goes on */
	user->starting = true;
	while (user->waiting &&
	       (user->uid == 0 || user->under_way < FAIR_QUEUE_PER_USER ||
		is_alone(queue, user, now_ns))) {
		struct turn *turn = DL_SHIFT(user->waiting);

		user->under_way++;
		turn->started = true;
		queue->start(turn);
	}
	user->starting = false;
}

void fair_queue_take(struct fair_queue *queue, struct turn *turn, uint32_t uid,
		     int64_t now_ns)
{
	struct fair_queue_user *user = user_of(queue, uid);

	if (queue->latest.user != user)
		queue->other = queue->latest;
	queue->latest = (struct latest){user, now_ns};
	*turn = (struct turn){.user = user};
	DL_APPEND(user->waiting, turn);
	start_some(queue, user, now_ns);
}

void fair_queue_end(struct fair_queue *queue, struct turn *turn, int64_t now_ns)
{
	if (!turn->started)
		return;
	turn->started = false;
	turn->user->under_way--;
	start_some(queue, turn->user, now_ns);
}

struct turn *fair_queue_drop(struct fair_queue *queue)
{
	struct fair_queue_user *user;

	table_for_each (&queue->users, user)
		if (user->waiting)
			return DL_SHIFT(user->waiting);
	return NULL;
}
