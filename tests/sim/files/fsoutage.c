/* The client asks any member that runs, also a witness. */
#include "tests/sim/files/fsoutage.h"

#include <stdlib.h>

#include "common/check.h"
#include "tests/sim/changes.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/node_roles.h"
#include "tests/sim/files/fsdrill.h"

#define ALL_PROCS      ((1u << PROC_COUNT) - 1)
#define EXCUSE_NS      (2 * NS_PER_SEC)
#define SECOND_DOWN_NS (8 * NS_PER_SEC)

struct fsoutage {
	struct fsdrill drill;
	struct node_roles roles; /* at the beginning */
	uint32_t down;		 /* a bit for each node's index */
	int64_t unexcused_ns;	 /* when a witness last had no excuse */
};

static int spare_count(const struct fsoutage *outage)
{
	return (__builtin_popcount(outage->roles.data |
				   outage->roles.witnesses) -
		1) /
	       2;
}

/* --- actions --- */

static void set_down(struct fsoutage *outage, uint32_t nodes)
{
	struct world *world = outage->drill.world;

	for (uint32_t i = 0; i < world->node_count; i++) {
		struct node *node = &world->nodes[i];

		if (nodes >> i & 1) {
			node_reboot(world, node, 1);
			node->lost = true;
		} else if (outage->down >> i & 1) {
			node->lost = false;
			node_start(world, node, ALL_PROCS);
		}
	}
	outage->down = nodes;
	outage->drill.nodes = ~nodes;
}

static void fail_next(void *ctx)
{
	struct fsoutage *outage = ctx;
	uint32_t nodes = outage->roles.data & ~outage->down;

	while (__builtin_popcount(nodes) > spare_count(outage))
		nodes &= nodes - 1;
	set_down(outage, nodes);
}

static void set_witnesses_low(struct fsoutage *outage, int64_t until_ns)
{
	for (uint32_t i = 0; i < outage->drill.world->node_count; i++)
		if (outage->roles.witnesses >> i & 1)
			outage->drill.world->daemons->nodes[i]
				.volume.low_until_ns = until_ns;
}

static void fill_witnesses(void *ctx)
{
	struct fsoutage *outage = ctx;

	set_witnesses_low(outage, INT64_MAX);
}

static void fail_next_and_read(void *ctx)
{
	struct fsoutage *outage = ctx;

	set_witnesses_low(outage, 0);
	fail_next(outage);
	fsdrill_read(&outage->drill);
}

/* --- results --- */

static bool has_written(void *ctx)
{
	struct fsoutage *outage = ctx;

	return fsdrill_has_written(&outage->drill);
}

/* A link may still be down, so this writes again after a failure. Witnesses
 * that are half of the voters cannot be bypassed. */
static bool has_bypassed(void *ctx)
{
	struct fsoutage *outage = ctx;

	if (!has_written(outage))
		return false;
	struct fschunks *chunks = fsorder_chunks(outage->drill.order);

	if (outage->drill.world->now_ns < outage->drill.write_ns + NS_PER_SEC)
		return false;
	for (struct fschunk *chunk = NULL;
	     (chunk = fschunks_next(chunks, chunk));)
		if (chunk->named_index > outage->drill.write_index &&
		    (chunk->dropped ||
		     fschunks_sound_blocks(chunks, chunk,
					   outage->roles.witnesses)))
			outage->drill.has_succeeded = false;
	return outage->drill.has_succeeded ||
	       __builtin_popcount(outage->roles.data) ==
		       __builtin_popcount(outage->roles.witnesses);
}

static bool is_refused(void *ctx)
{
	struct fsoutage *outage = ctx;

	if (fsclient_error(outage->drill.client) == RFS_ERR_NOSPC) {
		world_cover(outage->drill.world, COVER_WITNESS_FULL);
		return true;
	}
	outage->drill.has_succeeded = false;
	return has_written(outage);
}

static bool stay_excused(void *ctx)
{
	struct fsoutage *outage = ctx;
	struct world *world = outage->drill.world;
	const uint32_t left =
		outage->roles.witnesses & ~node_roles_now(world).excused;

	if (left)
		outage->unexcused_ns = world->now_ns;
	if (left && !changes_is_asking(world))
		changes_ask(world, RAFT_CHANGE_ABOUT,
			    (uint32_t)__builtin_ctz(left) + 1,
			    NODE_ROLES_EXCUSE);
	return world->now_ns > outage->unexcused_ns + EXCUSE_NS;
}

static bool has_read(void *ctx)
{
	struct fsoutage *outage = ctx;

	if (outage->drill.world->now_ns <
	    outage->drill.begun_ns + SECOND_DOWN_NS)
		return false;
	if (outage->down && fsclient_is_busy(outage->drill.client))
		world_cover(outage->drill.world, COVER_READS_WAITED);
	set_down(outage, 0);
	return !fsclient_is_busy(outage->drill.client);
}

static bool none_is_excused(void *ctx)
{
	struct fsoutage *outage = ctx;

	return node_roles_now(outage->drill.world).excused == 0;
}

static bool data_node_leads(void *ctx)
{
	struct fsoutage *outage = ctx;

	for (uint32_t i = 0; i < outage->drill.world->node_count; i++)
		if (outage->roles.data >> i & 1 &&
		    outage->drill.world->nodes[i].page.role == RAFT_LEADER)
			return true;
	return false;
}

/* Asks until the first witness has this role. */
static bool has_role(struct fsoutage *outage, enum role role)
{
	struct world *world = outage->drill.world;
	const uint32_t node = (uint32_t)__builtin_ctz(outage->roles.witnesses);
	const bool is_witness = node_roles_now(world).witnesses >> node & 1;

	if (is_witness == (role == ROLE_WITNESS))
		return true;
	if (!changes_is_asking(world))
		changes_ask(world, RAFT_CHANGE_ABOUT, node + 1, role);
	return false;
}

static bool has_refilled(void *ctx)
{
	struct fsoutage *outage = ctx;

	return has_role(outage, ROLE_DATA) &&
	       fschunks_are_everywhere(fsorder_chunks(outage->drill.order),
				       false);
}

static bool is_witness_again(void *ctx)
{
	struct fsoutage *outage = ctx;

	return has_role(outage, ROLE_WITNESS);
}

static const struct fsdrill_step steps[] = {
	{"excuse-ends", NULL, none_is_excused},
	{"witness-bypassed", NULL, has_bypassed},
	{"witness-stands-in", fail_next, has_written},
	{"witness-full", fill_witnesses, is_refused},
	{"excuse-lasts", NULL, stay_excused},
	{"excuse-counts", NULL, has_written},
	{"read-waits", fail_next_and_read, has_read},
	{"excuse-ends", NULL, none_is_excused},
	{"data-leads", NULL, data_node_leads},
	{"role-refills", NULL, has_refilled},
	{"role-returns", NULL, is_witness_again},
	{NULL, NULL, NULL},
};

bool fsoutage_advance(struct fsoutage *outage)
{
	if (outage->drill.step == 0)
		outage->roles = node_roles_now(outage->drill.world);
	return !outage->roles.witnesses || spare_count(outage) == 0 ||
	       fsdrill_advance(&outage->drill, steps, outage);
}

struct fsoutage *fsoutage_new(struct fsorder *order)
{
	struct fsoutage *outage = calloc(1, sizeof(*outage));

	CHECK(outage);
	fsdrill_init(&outage->drill, order, "outage");
	return outage;
}
