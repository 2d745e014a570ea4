/* Sends requests by way of raftd, and ends those whose time is over. */
#include "storaged/log/relay.h"

#include <stdlib.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "storaged/log/raftd_link.h"

#define LIMIT_NS (5 * NS_PER_SEC)
#define LOOK_SEC 0.5

struct question {
	uint64_t id; /* 0: free */
	uint32_t node;
	int64_t until_raw_ns;
	cluster_get_done *got; /* one of the two */
	raftd_link_proposed *proposed;
	void *ctx;
};

struct relay {
	struct relay_deps deps;
	struct question questions[RELAY_QUESTIONS_MAX];
	uint64_t last_id;
	struct ev_timer look;
	bool stopped;
};

static void end(struct question *question, const DistributedFs__Relay *answer)
{
	struct question ended = *question;
	enum rfs_err err = (enum rfs_err)answer->err;

	question->id = 0; /* first: it may ask again from inside */
	if (ended.got)
		ended.got(ended.ctx, err, answer->data.data, answer->data.len);
	else
		ended.proposed(ended.ctx, err, answer->index, answer->term);
}

static void fail(struct question *question)
{
	DistributedFs__Relay answer = DISTRIBUTED_FS__RELAY__INIT;

	answer.err = RFS_ERR_CLOSED;
	end(question, &answer);
}

static void on_look(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct relay *relay = timer->data;
	int64_t now_ns = clock_raw_ns();
	bool waits = false;

	(void)events;
	for (uint32_t i = 0; i < RELAY_QUESTIONS_MAX; i++) {
		struct question *question = &relay->questions[i];

		if (question->id != 0 && now_ns >= question->until_raw_ns)
			fail(question);
		waits |= question->id != 0;
	}
	if (!waits)
		ev_timer_stop(loop, timer);
}

static struct question *find(struct relay *relay, uint64_t id)
{
	for (uint32_t i = 0; i < RELAY_QUESTIONS_MAX; i++)
		if (relay->questions[i].id == id)
			return &relay->questions[i];
	return NULL;
}

static uint32_t chunks_under_way(const struct relay *relay)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < RELAY_QUESTIONS_MAX; i++)
		count += relay->questions[i].id != 0 &&
			 relay->questions[i].got != NULL;
	return count;
}

static enum rfs_err ask(struct relay *relay, DistributedFs__Relay *message,
			const struct question *asked)
{
	if (relay->stopped)
		return RFS_ERR_CLOSED;
	struct question *question = find(relay, 0);

	if (!question ||
	    (asked->got && chunks_under_way(relay) >= RELAY_CHUNKS_MAX))
		return RFS_ERR_FULL;
	message->id = ++relay->last_id;
	enum rfs_err err = raftd_link_relay(relay->deps.raftd_link, message);
	if (err != RFS_ERR_OK)
		return err;
	*question = *asked;
	question->id = message->id;
	question->node = message->node;
	question->until_raw_ns = clock_raw_ns() + LIMIT_NS;
	if (!ev_is_active(&relay->look))
		ev_timer_again(relay->deps.rt->loop, &relay->look);
	return RFS_ERR_OK;
}

enum rfs_err relay_get(struct relay *relay, uint32_t node, uint64_t chunk,
		       cluster_get_done *done, void *ctx)
{
	const struct question question = {.got = done, .ctx = ctx};
	DistributedFs__Relay message = DISTRIBUTED_FS__RELAY__INIT;

	message.node = node;
	message.chunk = chunk;
	return ask(relay, &message, &question);
}

enum rfs_err relay_forward(struct relay *relay, uint32_t node,
			   struct bytes command, raftd_link_proposed *proposed,
			   void *ctx)
{
	const struct question question = {.proposed = proposed, .ctx = ctx};
	DistributedFs__Relay message = DISTRIBUTED_FS__RELAY__INIT;

	message.node = node;
	message.command.data = (uint8_t *)command.data;
	message.command.len = command.bytes;
	return ask(relay, &message, &question);
}

void relay_answered(struct relay *relay, const DistributedFs__Relay *answer)
{
	struct question *question =
		answer->id != 0 ? find(relay, answer->id) : NULL;

	if (question && question->node == answer->node)
		end(question, answer);
}

/* --- life --- */

struct relay *relay_new(const struct relay_deps *deps)
{
	struct relay *relay = calloc(1, sizeof(*relay));

	if (!relay)
		return NULL;
	relay->deps = *deps;
	/* Answers to a run before this one find no question. */
	relay->last_id = (uint64_t)clock_raw_ns();
	ev_timer_init(&relay->look, on_look, LOOK_SEC, LOOK_SEC);
	relay->look.data = relay;
	return relay;
}

void relay_stop(struct relay *relay)
{
	if (!relay)
		return;
	relay->stopped = true; /* first: nobody asks anew from inside */
	for (uint32_t i = 0; i < RELAY_QUESTIONS_MAX; i++)
		if (relay->questions[i].id != 0)
			fail(&relay->questions[i]);
	ev_timer_stop(relay->deps.rt->loop, &relay->look);
}

void relay_free(struct relay *relay)
{
	free(relay);
}
