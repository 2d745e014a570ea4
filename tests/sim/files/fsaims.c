/* Each aim is a chain of callbacks. The next one starts when all clients of
 * this file are idle and the cluster has a leader. */
#include "tests/sim/files/fsaims.h"

#include <stdlib.h>

#include "common/check.h"
#include "tests/sim/cuts.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/raftd_side.h"
#include "tests/sim/faults.h"
#include "tests/sim/files/fsclient.h"
#include "tests/sim/files/fsdraw.h"
#include "tests/sim/node.h"

#define CLIENTS 8
/* storaged gives up after 12 s, and asks anew for a read index after 3 s. */
#define STRAND_NS    (13 * NS_PER_SEC)
#define DELAY_MAX_NS (2900 * NS_PER_MS)
#define GARBLE_NS    (300 * NS_PER_MS)
#define POLL_NS	     (20 * NS_PER_US)
#define POLLS_MAX    200

enum { READER, WRITER, LATE_READER };

struct fsaims {
	struct world *world;
	struct fsorder *order;
	struct port *port;
	struct fsclient *clients[CLIENTS];
	uint32_t turn;
	bool may_strand; /* it takes long: once, in some seeds */
	struct node *leader, *target;
	uint32_t reads_asked, polls;
};

bool fsaims_is_busy(const struct fsaims *aims)
{
	for (uint32_t i = 0; i < CLIENTS; i++)
		if (fsclient_is_busy(aims->clients[i]))
			return true;
	return false;
}

static void call(struct fsaims *aims, uint32_t client, const struct fs_op *op,
		 const struct node *node,
		 void (*done)(void *ctx, const struct fs_op *op,
			      bool succeeded))
{
	const struct fsclient_plan plan = {.node = node->index,
					   .is_patient = true,
					   .done = done,
					   .ctx = aims};

	fsclient_call(aims->clients[client], op, &plan);
}

/* --- strand --- */

static void strand_send(void *ctx, const struct fs_op *last, bool succeeded)
{
	struct fsaims *aims = ctx;
	struct world *world = aims->world;
	const struct fs_op op = {.kind = FS_CREATE, .ino = FS_ROOT};

	(void)last;
	(void)succeeded;
	if (!world->faults_on)
		return;
	faults_rest(world, STRAND_NS);
	cuts_one(world, aims->target->index, true, false, STRAND_NS);
	call(aims, WRITER, &op, aims->target, NULL);
}

static void strand(struct fsaims *aims)
{
	aims->may_strand = false;
	call(aims, WRITER, NULL, aims->target, strand_send);
}

/* --- depose --- */

/* The sessions of both sides get the same log indexes, in different terms. */
static void depose(struct fsaims *aims)
{
	struct world *world = aims->world;
	const int64_t duration_ns = 3 * world->profile.election_max_ns +
				    aims->leader->host.view.lease.duration_ns;

	world_cover(world, COVER_FILE_DEPOSALS);
	faults_rest(world, duration_ns);
	cuts_one(world, aims->leader->index, true, true, duration_ns);
	for (uint32_t i = 0; i < CLIENTS; i++)
		call(aims, i, NULL, i < 5 ? aims->leader : aims->target, NULL);
}

/* --- delay --- */

static void delay_end(void *ctx)
{
	struct fsaims *aims = ctx;

	/* A machine that was suspended meanwhile must sleep on. */
	if (aims->target->suspended_until_ns <= aims->world->now_ns)
		node_wake(aims->world, aims->target, PROC_RAFTD);
}

static void delay_read(void *ctx, const struct fs_op *change, bool succeeded)
{
	struct fsaims *aims = ctx;
	struct world *world = aims->world;
	const struct fs_op op = fsdraw_read_after(world, change);

	if (succeeded && fsclient_is_busy(aims->clients[READER]))
		world_cover(world, COVER_FILE_LATE_READS);
	call(aims, LATE_READER, &op, aims->target, NULL);
	port_after(aims->port, 5 * NS_PER_MS, delay_end, aims);
}

static void delay_poll(void *ctx)
{
	struct fsaims *aims = ctx;
	struct world *world = aims->world;

	if (!world->faults_on || ++aims->polls > POLLS_MAX)
		return;
	if (aims->target->host.read_next == aims->reads_asked) {
		port_after(aims->port, POLL_NS, delay_poll, aims);
		return;
	}
	const struct fs_op op =
		fsdraw_change(world, fsorder_present(aims->order));

	node_pause(world, aims->target, PROC_RAFTD, DELAY_MAX_NS);
	call(aims, WRITER, &op, aims->leader, delay_read);
}

static void delay(struct fsaims *aims)
{
	const struct fs_op op = {.kind = FS_GETATTR, .ino = FS_ROOT};

	aims->reads_asked = aims->target->host.read_next;
	aims->polls = 0;
	call(aims, READER, &op, aims->target, NULL);
	delay_poll(aims);
}

/* --- garble --- */

/* The target cannot make up for a copy that is wrong. */
static void garble(struct fsaims *aims)
{
	struct world *world = aims->world;
	const int64_t until_ns = world->now_ns + GARBLE_NS;

	world_cover(world, COVER_FILE_GARBLINGS);
	if (world->daemons->garbling_until_ns < until_ns)
		world->daemons->garbling_until_ns = until_ns;
	if (daemon_of(aims->target)->port_blocked_until_ns < until_ns)
		daemon_of(aims->target)->port_blocked_until_ns = until_ns;
	for (uint32_t i = 0; i < 3; i++) {
		const struct fs_op op =
			fsdraw_upload(world, fsorder_present(aims->order));

		call(aims, i, &op, aims->leader, NULL);
	}
}

/* --- overtake --- */

static void overtake(struct fsaims *aims)
{
	raftd_side_want_checkpoint(aims->target);
	for (uint32_t i = 0; i < CLIENTS; i++) {
		const struct fs_op op = fsdraw_change(
			aims->world, fsorder_present(aims->order));

		call(aims, i, &op, aims->leader, NULL);
	}
}

/* --- turns --- */

/* False: a process is down, or not all members follow one leader. */
static bool choose_nodes(struct fsaims *aims)
{
	struct world *world = aims->world;
	const uint32_t members = port_members(world);
	const uint32_t leader =
		world->nodes[__builtin_ctz(members)].page.leader;
	struct node *followers[SIM_NODES_MAX];
	uint32_t count = 0;

	if (leader == RAFT_NOBODY)
		return false;
	for (uint32_t i = 0; i < world->node_count; i++) {
		struct node *node =
			&world->nodes[(leader + i) % world->node_count];

		if (!(members >> node->index & 1))
			continue;
		if (node->page.leader != leader ||
		    !node->procs[PROC_RAFTD].alive ||
		    !port_node_is_up(world, node->index))
			return false;
		if (node->id != leader)
			followers[count++] = node;
	}
	if (count < 2)
		return false;
	aims->leader = &world->nodes[leader - 1];
	aims->target = followers[world_between(world, 0, count - 1)];
	return true;
}

static void on_turn(void *ctx)
{
	static void (*const turns[])(struct fsaims *) = {delay, overtake,
							 depose, delay, garble};
	struct fsaims *aims = ctx;
	struct world *world = aims->world;
	int64_t after_ns = 100 * NS_PER_MS;

	if (!fsaims_is_busy(aims) && world->faults_on && choose_nodes(aims)) {
		if (aims->may_strand && world_chance(world, 0.7))
			strand(aims);
		else
			turns[aims->turn++ %
			      (sizeof(turns) / sizeof(turns[0]))](aims);
		after_ns += world_exponential(world, 2 * NS_PER_SEC);
	}
	if (world->faults_on)
		port_after(aims->port, after_ns, on_turn, aims);
}

struct fsaims *fsaims_new(struct world *world, struct fsorder *order)
{
	const struct port_options options = {.name = "aimer", .spared = true};
	struct fsaims *aims = calloc(1, sizeof(*aims));

	CHECK(aims);
	aims->world = world;
	aims->order = order;
	aims->port = port_new(world, &options);
	aims->may_strand = world_chance(world, 0.6);
	for (uint32_t i = 0; i < CLIENTS; i++)
		aims->clients[i] = fsclient_new(world, order, &options);
	port_after(aims->port, NS_PER_SEC, on_turn, aims);
	return aims;
}
