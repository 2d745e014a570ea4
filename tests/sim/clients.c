/* Operations, attempts, answers; every answer goes into the history. */
#include "tests/sim/clients.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/check.h"
#include "tests/sim/changes.h"
#include "tests/sim/history.h"
#include "tests/sim/record.h"
#include "tests/sim/storage.h"

struct client {
	bool busy;
	bool probe;
	bool done;  /* a probe that has its answer */
	int pinned; /* probe: node index it must use; -1: any */
	uint32_t identity, sequence;
	uint64_t token, attempts;
	uint32_t timeouts; /* in a row */
	bool read;
	uint64_t session; /* 0: none yet */
	struct register_op asked;
	struct history_op op;
	uint64_t number; /* of the operation, in the trace */
};

struct clients {
	struct client slots[NODE_CLIENTS];
	uint32_t identities; /* given out */
	uint64_t operations; /* begun */
	uint64_t inos[REGISTERS_COUNT]; /* as answers told; 0: not known */
	bool stopped;
	uint32_t hint; /* node index that led last, as far as clients know */
};

int64_t clients_delay(struct world *world)
{
	return 50 * NS_PER_US + world_exponential(world, 100 * NS_PER_US);
}

static void wake(struct world *world, uint32_t slot, int64_t after_ns)
{
	world_post(world, after_ns,
		   (struct event){.kind = EVENT_CLIENT_NEXT, .node = slot});
}

/* All clients pause at the same times, so that faults meet a resting cluster. */
static int64_t think_ns(struct world *world)
{
	const int64_t period_ns = 30 * NS_PER_SEC;
	const int64_t left_ns = period_ns - world->now_ns % period_ns;

	return world_exponential(world, world->profile.think_ns) +
	       (world->faults_on && left_ns < period_ns / 10 ? left_ns : 0);
}

void clients_init(struct world *world)
{
	struct clients *clients = calloc(1, sizeof(*clients));

	CHECK(clients);
	world->clients = clients;
	for (uint32_t i = 0; i < CLIENTS_COUNT; i++) {
		clients->slots[i].identity = clients->identities++;
		clients->slots[i].pinned = -1;
		wake(world, i, world_exponential(world, NS_PER_SEC));
	}
}

void clients_stop(struct world *world)
{
	world->clients->stopped = true;
}

/* Most machines may have left, and would use up the time of a probe. */
static uint32_t next_member(const struct world *world, uint32_t index)
{
	for (uint32_t i = 0; i < world->node_count; i++) {
		const uint32_t next = (index + i) % world->node_count;

		if (changes_takes_part(world, &world->nodes[next]))
			return next;
	}
	return index;
}

static uint32_t choose_node(struct world *world, const struct client *client)
{
	uint32_t index = world->clients->hint;

	if (client->pinned >= 0)
		return (uint32_t)client->pinned;
	/* Writes want the leader; reads go anywhere, old leaders included. */
	if (!world_chance(world, client->read ? 0.5 : 0.85))
		index = (uint32_t)world_between(world, 0, world->node_count - 1);
	return client->probe ? next_member(world, index) : index;
}

static void attempt(struct world *world, uint32_t slot)
{
	struct client *client = &world->clients->slots[slot];
	struct host_request *request = calloc(1, sizeof(*request));
	uint32_t index = choose_node(world, client);

	CHECK(request);
	client->token = ((uint64_t)(slot + 1) << 48) | ++client->attempts;
	*request = (struct host_request){.client = slot,
				    .token = client->token,
				    .op = client->asked};
	request->op.session = client->session;
	if (!client->read && client->session == 0)
		request->op.kind = REGISTER_OPEN_SESSION;
	world_trace(world, 0,
		    "client %u.%u asks node %u: %s key %u (attempt %" PRIu64
		    ")",
		    client->identity, client->asked.sequence, index + 1,
		    registers_kind_name(request->op.kind), client->asked.key,
		    client->attempts);
	world_post(world, clients_delay(world),
		   (struct event){.kind = EVENT_STORAGE_REQUEST,
				  .node = index,
				  .payload = request});
	world_post(world, world_between(world, 30, 300) * NS_PER_MS,
		   (struct event){.kind = EVENT_CLIENT_TIMEOUT,
				  .node = slot,
				  .a = client->token});
}

static void draw(struct world *world, struct client *client)
{
	struct register_op *op = &client->asked;

	op->identity = client->identity;
	op->key = (uint32_t)world_between(world, 0, REGISTERS_COUNT - 1);
	op->ino = world->clients->inos[op->key];

	const bool by_ino = op->ino != 0 && world_chance(world, 0.5);

	if (client->read) {
		op->kind = by_ino ? REGISTER_READ : REGISTER_LOOKUP;
		return;
	}
	op->kind = by_ino ? REGISTER_APPEND : REGISTER_PUT;
	op->sequence = ++client->sequence;
}

static void begin(struct world *world, uint32_t slot, bool read)
{
	struct client *client = &world->clients->slots[slot];

	client->read = read;
	client->busy = true;
	client->timeouts = 0;
	draw(world, client);
	client->op = history_op_begin(world->history, client->asked.key);
	client->number = ++world->clients->operations;
	record(world, 0, "begin %" PRIu64 " %u %s", client->number,
	       client->asked.key, read ? "get" : "put");
	attempt(world, slot);
}

/* At times all clients only read, so that faults meet leases without entries. */
static bool is_reading_time(const struct world *world)
{
	return world->faults_on && world->now_ns / NS_PER_SEC % 15 >= 9 &&
	       world->now_ns / NS_PER_SEC % 15 < 12;
}

void clients_next(struct world *world, struct event *event)
{
	struct client *client = &world->clients->slots[event->node];

	if (client->busy)
		attempt(world, event->node);
	else if (!world->clients->stopped && !client->probe)
		begin(world, event->node,
		      world_chance(world, 0.6) || is_reading_time(world));
}

static void finish(struct world *world, struct client *client, uint64_t state)
{
	const char *why = client->read ? history_read_done(world->history,
							   &client->op, state)
				       : history_write_done(world->history,
							    &client->op, state);

	record(world, 0, "end %" PRIu64 " %" PRIu64, client->number, state);
	if (why && !world->clock_rule_broken)
		world_violate(world, 0, "linearizability",
			      "client %u, %s key %u, state %" PRIx64 ": %s",
			      client->identity, client->read ? "get" : "write",
			      client->asked.key, state, why);
	if (!client->read)
		world_cover(world, COVER_WRITES);
	client->busy = false;
	client->done = true;
}

static void take_answer(struct world *world, uint32_t slot,
			const struct register_answer *answer)
{
	struct client *client = &world->clients->slots[slot];

	if (!client->read && client->session == 0) {
		client->session = answer->state;
		attempt(world, slot);
		return;
	}
	if (answer->ino != 0)
		world->clients->inos[client->asked.key] = answer->ino;
	finish(world, client, answer->state);
	wake(world, slot, think_ns(world));
}

void clients_reply(struct world *world, struct event *event)
{
	struct client *client = &world->clients->slots[event->node];
	const struct storage_reply reply =
		*(const struct storage_reply *)event->payload;

	world_drop(event);
	if (!client->busy || client->token != event->a)
		return;
	if (reply.ok) {
		take_answer(world, event->node, &reply.answer);
		return;
	}
	if (client->pinned < 0)
		world->clients->hint = (uint32_t)world_between(
			world, 0, world->node_count - 1);
	client->token = 0;
	wake(world, event->node, world_between(world, 1, 10) * NS_PER_MS);
}

/* Nobody will ever learn how this write ended. */
static void give_up(struct world *world, uint32_t slot)
{
	struct client *client = &world->clients->slots[slot];

	client->busy = false;
	client->identity = world->clients->identities++;
	client->sequence = 0;
	client->session = 0;
	wake(world, slot, world_exponential(world, 50 * NS_PER_MS));
}

void clients_timeout(struct world *world, struct event *event)
{
	struct client *client = &world->clients->slots[event->node];
	struct clients *clients = world->clients;

	if (!client->busy || client->token != event->a)
		return;
	client->timeouts++;
	if (client->pinned < 0)
		clients->hint = (uint32_t)world_between(
			world, 0, world->node_count - 1);
	if (!client->probe && client->timeouts > 2 &&
	    clients->identities < REGISTERS_IDENTITIES - NODE_CLIENTS &&
	    world_chance(world, 0.1)) {
		give_up(world, event->node);
		return;
	}
	world_cover(world, COVER_RETRIES);
	attempt(world, event->node);
}

void clients_probe(struct world *world)
{
	struct clients *clients = world->clients;

	for (uint32_t i = 0; i <= world->node_count; i++) {
		struct client *client = &clients->slots[CLIENTS_COUNT + i];

		*client = (struct client){
			.probe = true,
			.identity = clients->identities++,
			.pinned = i == 0 ? -1 : (int)i - 1,
			.done = i > 0 && !changes_takes_part(
						 world, &world->nodes[i - 1]),
		};
		if (client->done)
			continue;
		CHECK(client->identity < REGISTERS_IDENTITIES);
		begin(world, CLIENTS_COUNT + i, i > 0);
	}
}

bool clients_probes_done(const struct world *world)
{
	for (uint32_t i = 0; i <= world->node_count; i++)
		if (!world->clients->slots[CLIENTS_COUNT + i].done)
			return false;
	return true;
}
