/* Sends requests by way of raftd, and ends those without progress. */
#include "storaged/log/relay.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/log/raftd_link.h"

#define LIMIT_NS (5 * NS_PER_SEC)
#define LOOK_SEC 0.5
/* A get counts as so large at least, which leaves questions for commands. */
#define GET_MIN_BYTES (256 * KIB)

static const struct flow_window_limits window_limits = {
	.min_bytes = 2 * MIB,
	.max_bytes = 4 * MIB,
	.delay_ns = NS_PER_SEC,
};

struct question {
	uint64_t id; /* 0: free */
	uint32_t node;
	int64_t sent_raw_ns;
	uint64_t bytes;	       /* in the window */
	cluster_get_done *got; /* one of the two */
	raftd_link_proposed *proposed;
	void *ctx;
};

struct relay {
	struct relay_deps deps;
	struct question questions[RELAY_QUESTIONS_MAX];
	uint64_t last_id;
	struct flow_window window;
	struct ev_timer look;
	bool stopped;
};

static void end(struct relay *relay, struct question *question,
		const DistributedFs__Relay *answer)
{
	struct question ended = *question;
	enum rfs_err err = (enum rfs_err)answer->err;

	question->id = 0; /* first: it may ask again from inside */
	if (ended.got && err == RFS_ERR_OK)
		flow_window_arrived(&relay->window, ended.bytes,
				    ended.sent_raw_ns, clock_raw_ns());
	else
		flow_window_dropped(&relay->window, ended.bytes);
	if (ended.got)
		ended.got(ended.ctx, err, answer->data.data, answer->data.len);
	else
		ended.proposed(ended.ctx, err, answer->index, answer->term);
}

static void fail(struct relay *relay, struct question *question)
{
	DistributedFs__Relay answer = DISTRIBUTED_FS__RELAY__INIT;

	answer.err = RFS_ERR_CLOSED;
	end(relay, question, &answer);
}

static int64_t silent_ns(const struct relay *relay,
			 const struct question *question, int64_t now_ns)
{
	if (!question->got)
		return now_ns - question->sent_raw_ns;
	return flow_window_silent_ns(&relay->window, question->sent_raw_ns,
				     now_ns);
}

static void on_look(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct relay *relay = timer->data;
	int64_t now_ns = clock_raw_ns();
	bool waits = false;

	(void)events;
	for (uint32_t i = 0; i < RELAY_QUESTIONS_MAX; i++) {
		struct question *question = &relay->questions[i];

		if (question->id != 0 &&
		    silent_ns(relay, question, now_ns) >= LIMIT_NS)
			fail(relay, question);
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

static enum rfs_err ask(struct relay *relay, DistributedFs__Relay *message,
			const struct question *asked)
{
	if (relay->stopped)
		return RFS_ERR_CLOSED;
	struct question *question = find(relay, 0);

	if (!question || (asked->got && !flow_window_has_room(&relay->window)))
		return RFS_ERR_FULL;
	message->id = ++relay->last_id;
	enum rfs_err err = raftd_link_relay(relay->deps.raftd_link, message);
	if (err != RFS_ERR_OK)
		return err;
	*question = *asked;
	question->id = message->id;
	question->node = message->node;
	question->sent_raw_ns = clock_raw_ns();
	if (question->got)
		flow_window_begin(&relay->window, question->bytes,
				  question->sent_raw_ns);
	if (!ev_is_active(&relay->look))
		ev_timer_again(relay->deps.rt->loop, &relay->look);
	return RFS_ERR_OK;
}

enum rfs_err relay_get(struct relay *relay, uint32_t node, uint64_t chunk,
		       uint32_t bytes, cluster_get_done *done, void *ctx)
{
	const struct question question = {
		.got = done, .ctx = ctx, .bytes = MAX(bytes, GET_MIN_BYTES)};
	DistributedFs__Relay message = DISTRIBUTED_FS__RELAY__INIT;

	message.node = node;
	message.chunk = chunk;
	return ask(relay, &message, &question);
}

const struct flow_window *relay_window(const struct relay *relay)
{
	return &relay->window;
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
		end(relay, question, answer);
}

/* --- life --- */

struct relay *relay_new(const struct relay_deps *deps)
{
	struct relay *relay = calloc(1, sizeof(*relay));

	if (!relay)
		return NULL;
	relay->deps = *deps;
	flow_window_init(&relay->window, &window_limits);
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
			fail(relay, &relay->questions[i]);
	ev_timer_stop(relay->deps.rt->loop, &relay->look);
}

void relay_free(struct relay *relay)
{
	free(relay);
}
