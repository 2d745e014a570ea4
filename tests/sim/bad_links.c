/* A model of the nodes' ports, and the checks of bad_links.h. */
#include "tests/sim/bad_links.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "raftd/core/link_map.h"
#include "tests/sim/network.h"
#include "tests/sim/raft_host.h"

#define TICKS_A_SECOND 4
#define FULL_BYTES     1472
#define FAST_BYTE_NS   8 /* 1 Gbit/s */

/* One direction of a node's port. */
struct port {
	int64_t byte_ns;
	int64_t queue_ns; /* of other traffic */
	int64_t send_ns;  /* that a busy host needs for each datagram */
	double loss;
	bool drops_large;
};

static const struct trouble {
	const char *name;
	struct port port;
	enum link_flaw flaw;
	bool everywhere;
} troubles[] = {
	{"thin", {.byte_ns = 800}, LINK_FLAW_SLOW, false},
	{"lossy", {.loss = 0.1}, LINK_FLAW_LOSSY, false},
	{"black hole", {.drops_large = true}, LINK_FLAW_MTU, false},
	{"all thin", {.byte_ns = 800}, LINK_FLAW_NONE, true},
	{"all lossy", {.loss = 0.1}, LINK_FLAW_LOSSY, true},
	{"saturated",
	 {.queue_ns = 30 * NS_PER_MS, .loss = 0.1},
	 LINK_FLAW_NONE,
	 false},
	{"busy host", {.send_ns = NS_PER_MS}, LINK_FLAW_NONE, false},
};
#define TROUBLE_COUNT (sizeof(troubles) / sizeof(troubles[0]))

struct bad_links {
	struct world *world;
	struct link_map maps[RAFT_NODES_MAX];
	struct port out[RAFT_NODES_MAX], in[RAFT_NODES_MAX];
	uint32_t may_be_unfit; /* bits by index */
};

static bool passes(struct bad_links *links, uint32_t from, uint32_t to,
		   uint32_t bytes)
{
	const struct port *out = &links->out[from], *in = &links->in[to];

	if (bytes == FULL_BYTES && (out->drops_large || in->drops_large))
		return false;
	return !world_chance(links->world, out->loss + in->loss);
}

static int64_t way_ns(const struct bad_links *links, uint32_t from, uint32_t to)
{
	return links->world->network->delay_ns[from][to] +
	       links->out[from].queue_ns + links->in[to].queue_ns;
}

static void send_round(struct bad_links *links, uint32_t from,
		       struct link_gauge *gauge)
{
	const uint32_t to = gauge->reading.peer - 1;
	const int64_t byte_ns = FAST_BYTE_NS + MAX(links->out[from].byte_ns,
						   links->in[to].byte_ns);
	int64_t sent_ns = links->world->now_ns, left_ns = 0;

	for (uint32_t i = 0; i < gauge->probe_count; i++) {
		const uint32_t bytes =
			link_gauge_send(gauge, i, FULL_BYTES, sent_ns);
		struct link_echo echo = {.round = gauge->round, .index = i};

		left_ns = MAX(left_ns, sent_ns) + bytes * byte_ns;
		sent_ns += 3 * NS_PER_US + links->out[from].send_ns;
		echo.arrived_wall_ns = left_ns + way_ns(links, from, to);
		echo.held_ns = world_exponential(links->world, 5 * NS_PER_MS);
		echo.returned_wall_ns = echo.arrived_wall_ns + echo.held_ns +
					way_ns(links, to, from);
		if (passes(links, from, to, bytes) &&
		    passes(links, to, from, LINK_GAUGE_SMALL_BYTES))
			link_gauge_echo(gauge, &echo);
	}
}

static void tell_row(struct bad_links *links, const struct node *node)
{
	struct world *world = links->world;
	struct link_row row;

	link_map_own_row(&links->maps[node->index], &row);
	for (uint32_t i = 0; i < world->node_count; i++)
		if (i != node->index)
			link_map_hear(&links->maps[i], node->id, &row,
				      node_raw(world, &world->nodes[i]));
}

static void tick(struct bad_links *links, struct node *node)
{
	struct world *world = links->world;
	struct link_map *map = &links->maps[node->index];
	struct link_gauge *gauge;

	if (node->host.raft == NULL || node->host.carrying)
		return;
	gauge = link_map_tick(map, raft_membership(node->host.raft),
			      node->host.view.commit_index,
			      node_raw(world, node));
	if (gauge != NULL)
		send_round(links, node->index, gauge);
	if (map->condition == RAFT_UNFIT_LINK &&
	    (links->may_be_unfit >> node->index & 1) == 0)
		world_violate(
			world, node->id, "link-alarm",
			"unfit, but its port is no worse than the others");
	raft_host_event(world, node,
			&(struct raft_event){.type = RAFT_EV_HOST,
					     .unfit = map->condition});
}

static void run_for(struct bad_links *links, uint32_t seconds)
{
	struct world *world = links->world;

	for (uint32_t t = 0; t < seconds * TICKS_A_SECOND; t++) {
		world_run_until(world,
				world->now_ns + NS_PER_SEC / TICKS_A_SECOND);
		for (uint32_t i = 0; i < world->node_count; i++) {
			tick(links, &world->nodes[i]);
			if ((t + i) % TICKS_A_SECOND == 0)
				tell_row(links, &world->nodes[i]);
		}
	}
}

static uint32_t await_leader(struct bad_links *links)
{
	struct world *world = links->world;

	for (uint32_t second = 0; second < 60; second++) {
		for (uint32_t i = 0; i < world->node_count; i++)
			if (world->nodes[i].host.view.role == RAFT_LEADER)
				return i;
		run_for(links, 1);
	}
	world_violate(world, 0, "liveness", "no leader within 60 s");
	return 0;
}

static void strike(struct bad_links *links, const struct trouble *trouble,
		   uint32_t victim)
{
	struct world *world = links->world;
	const int64_t directions = world_between(world, 1, 3);

	world_trace(world, victim + 1, "port: %s, directions %d", trouble->name,
		    (int)directions);
	for (uint32_t i = 0; i < world->node_count; i++) {
		if (i != victim && !trouble->everywhere)
			continue;
		if (directions & 1)
			links->out[i] = trouble->port;
		if (directions & 2)
			links->in[i] = trouble->port;
	}
	world->network->drops_entries[victim] = links->out[victim].drops_large;
	if (trouble->flaw != LINK_FLAW_NONE && !trouble->everywhere)
		links->may_be_unfit = 1u << victim;
}

static void check_verdicts(const struct bad_links *links, uint32_t victim,
			   enum link_flaw flaw)
{
	struct world *world = links->world;

	for (uint32_t i = 0; i < world->node_count; i++) {
		const struct link_verdict verdict =
			link_map_verdict(&links->maps[i], victim + 1);

		if (i != victim && (verdict.flaw != flaw || verdict.here))
			world_violate(world, i + 1, "link-named",
				      "the link to %u has flaw %d, not %d",
				      victim + 1, verdict.flaw, flaw);
	}
}

/* The victim is the first to hear of each election. */
static void check_stays_follower(struct bad_links *links, uint32_t victim)
{
	struct world *world = links->world;
	const struct raft_view *view = &world->nodes[victim].host.view;
	const uint64_t won = view->counters.elections_won;

	for (uint32_t round = 0; round < 4; round++) {
		const uint32_t leader = await_leader(links);

		if (leader == victim || view->counters.elections_won != won)
			world_violate(world, victim + 1, "link-leader",
				      "it leads with a bad port");
		for (uint32_t i = 0; i < world->node_count; i++)
			if ((victim + i) % world->node_count != leader)
				node_peer_lost(world,
					       (victim + i) % world->node_count,
					       leader);
		run_for(links, 1);
	}
}

static void check_frozen_follower(struct bad_links *links)
{
	struct world *world = links->world;
	const struct node *leader = &world->nodes[await_leader(links)];
	struct node *frozen =
		&world->nodes[(leader->index + 1) % world->node_count];

	frozen->disk.slow_ns = 6 * NS_PER_SEC;
	run_for(links, 1);
	const uint64_t committed = leader->host.view.commit_index;
	const int64_t end_raw_ns = node_raw(world, frozen) + 2 * NS_PER_SEC +
				   world->profile.lease_longest_ns;

	for (uint32_t step = 0; step < 400; step++) {
		world_run_until(world, world->now_ns + 10 * NS_PER_MS);
		if (frozen->host.view.durable_index < committed &&
		    frozen->page.role != RAFT_LEADER &&
		    frozen->page.lease_valid &&
		    frozen->page.lease_until_raw_ns > end_raw_ns)
			world_violate(
				world, frozen->id, "frozen-reader",
				"it gets reader leases while its disk hangs");
	}
	frozen->disk.slow_ns = 0;
}

void bad_links_run(struct world *world)
{
	const struct trouble *trouble =
		&troubles[world_between(world, 0, TROUBLE_COUNT - 1)];
	/* A node probes one peer at a time. */
	const uint32_t settle_seconds = 10 + 4 * world->node_count;
	struct bad_links *links;
	uint32_t victim;

	if (world->node_count < 3)
		return;
	links = calloc(1, sizeof(*links));
	CHECK(links);
	links->world = world;
	for (uint32_t i = 0; i < world->node_count; i++)
		links->maps[i].self = i + 1;
	await_leader(links);
	run_for(links, 10);
	victim = await_leader(links);
	strike(links, trouble, victim);
	run_for(links, settle_seconds);
	check_verdicts(links, victim, trouble->flaw);
	if (links->may_be_unfit != 0)
		check_stays_follower(links, victim);

	memset(links->out, 0, sizeof(links->out));
	memset(links->in, 0, sizeof(links->in));
	world->network->drops_entries[victim] = false;
	run_for(links, settle_seconds);
	check_verdicts(links, victim, LINK_FLAW_NONE);
	links->may_be_unfit = 0;
	run_for(links, 1);
	check_frozen_follower(links);
	free(links);
}
