/* A turn waits only while others of its user are under way: their end starts
 * it. */
#include "storaged/auth/fair_queue.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/units.h"

#define ALONE_NS NS_PER_SEC /* after the last change of somebody else */
#define BUCKETS	 256u

struct fair_queue_user {
	struct fair_queue_user *next;
	struct turn *first;
	struct turn **last;
	uint32_t uid;
	uint32_t under_way;
	bool starting;
};

struct latest {
	const struct fair_queue_user *user;
	int64_t at_ns;
};

struct fair_queue {
	void (*start)(struct turn *turn);
	struct fair_queue_user *users[BUCKETS]; /* by uid */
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
	for (uint32_t i = 0; queue && i < BUCKETS; i++)
		while (queue->users[i]) {
			struct fair_queue_user *user = queue->users[i];

			queue->users[i] = user->next;
			free(user);
		}
	free(queue);
}

static struct fair_queue_user *user_of(struct fair_queue *queue, uint32_t uid)
{
	struct fair_queue_user **first = &queue->users[uid % BUCKETS];
	struct fair_queue_user *user = *first;

	while (user && user->uid != uid)
		user = user->next;
	if (user)
		return user;
	user = calloc(1, sizeof(*user));
	CHECK(user != NULL);
	user->uid = uid;
	user->last = &user->first;
	user->next = *first;
	*first = user;
	return user;
}

static bool is_alone(const struct fair_queue *queue,
		     const struct fair_queue_user *user, int64_t now_ns)
{
	const struct latest *other =
		queue->latest.user == user ? &queue->other : &queue->latest;

	return !other->user || now_ns - other->at_ns > ALONE_NS;
}

static struct turn *take_first(struct fair_queue_user *user)
{
	struct turn *turn = user->first;

	user->first = turn->next;
	if (!user->first)
		user->last = &user->first;
	return turn;
}

static void start_some(struct fair_queue *queue, struct fair_queue_user *user,
		       int64_t now_ns)
{
	if (user->starting)
		return; /* one ended at once: the loop below goes on */
	user->starting = true;
	while (user->first &&
	       (user->uid == 0 || user->under_way < FAIR_QUEUE_PER_USER ||
		is_alone(queue, user, now_ns))) {
		struct turn *turn = take_first(user);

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
	*user->last = turn;
	user->last = &turn->next;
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
	for (uint32_t i = 0; i < BUCKETS; i++)
		for (struct fair_queue_user *user = queue->users[i]; user;
		     user = user->next)
			if (user->first)
				return take_first(user);
	return NULL;
}
