/* One function for each kind, and a table of their weights. */
#include "tests/sim/daemon/mishaps.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "proto/conn.h"
#include "proto/storage.pb-c.h"
#include "storaged/runtime.h"
#include "tests/sim/cuts.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/phases.h"
#include "tests/sim/daemon/port_faults.h"
#include "tests/sim/daemon/raftd_side.h"
#include "tests/sim/daemon/replace.h"
#include "tests/sim/daemon/wire.h"
#include "tests/sim/faults.h"

#define STORAGED      (1u << PROC_STORAGED)
#define KINDS_MAX     24
#define JOB_KINDS_MAX 32
#define GARBLE_CHANCE 0.3

struct mishaps {
	struct world *world;
	uint32_t weights[KINDS_MAX], total_weight;
	int64_t mean_gap_ns;
	struct {
		void (*run)(struct work *work);
		uint32_t count;
	} jobs[JOB_KINDS_MAX];
};

static struct node *some_node(struct world *world)
{
	return &world->nodes[world_between(world, 0, world->node_count - 1)];
}

/* Half of the faults hit a leader, if there is one. */
static struct node *victim(struct world *world)
{
	struct node *node = some_node(world);

	if (world_chance(world, 0.5))
		return node;
	for (uint32_t i = 0; i < world->node_count; i++)
		if (world->nodes[i].page.role == RAFT_LEADER)
			node = &world->nodes[i];
	return node;
}

/* Mostly a few seconds. Else from just below to well above the longer of a
 * request's patience and a session. */
static int64_t some_time(struct world *world)
{
	const int64_t session_ns =
		port_config(world)->storage.session_timeout_ns;
	const int64_t limit_ns = session_ns > STORAGED_PATIENCE_NS
					 ? session_ns
					 : STORAGED_PATIENCE_NS;

	if (world_chance(world, 0.6))
		return world_exponential(world, 2 * NS_PER_SEC) + NS_PER_MS;
	world_cover(world, COVER_LONG_FAULTS);
	return world_between(world, limit_ns * 9 / 10, 2 * limit_ns);
}

/* Returns the end of the spell, in true time. */
static int64_t begin_spell(struct node *node, const char *what)
{
	const int64_t duration_ns = some_time(node->world);

	world_trace(node->world, node->id, "%s for %.3f s", what,
		    (double)duration_ns / 1e9);
	return node->world->now_ns + duration_ns;
}

/* --- processes and machines --- */

static void crash_storaged(struct mishaps *m)
{
	struct node *node = victim(m->world);

	node_crash(m->world, node, STORAGED, some_time(m->world) / 4);
}

static void restart_storaged(struct mishaps *m)
{
	struct node *node = victim(m->world);

	daemons_restart(node, some_time(m->world) / 4);
}

static void pause_processes(struct mishaps *m)
{
	struct world *world = m->world;
	struct node *node = victim(world);
	const bool all = world_chance(world, 0.5);
	const int64_t until_ns = begin_spell(node, all ? "all processes pause"
						       : "storaged pauses");

	for (uint32_t proc = 0; proc < PROC_COUNT; proc++)
		if (all || proc == PROC_STORAGED)
			node_pause(world, node, (enum proc)proc,
				   until_ns - world->now_ns);
}

static void cut_power(struct mishaps *m)
{
	struct world *world = m->world;
	const struct node *only =
		world_chance(world, 0.7) ? victim(world) : NULL;
	const int64_t duration_ns = some_time(world);

	for (uint32_t i = 0; i < world->node_count; i++)
		if (!only || only->index == i)
			node_reboot(world, &world->nodes[i],
				    duration_ns + world_between(world, 0,
								NS_PER_SEC));
}

static void strike_after_job(void *ctx)
{
	struct node *node = ctx;
	struct world *world = node->world;
	const int64_t down_ns = world_exponential(world, 300 * NS_PER_MS);

	world_cover(world, COVER_JOBS_STRUCK);
	world_trace(world, node->id, "struck just after a job");
	if (world_chance(world, 0.5))
		node_crash(world, node, STORAGED, down_ns);
	else
		node_reboot(world, node, down_ns);
}

/* The more often a kind of job has run, the smaller its chance. So a restore is
 * hit about as often as the thousands of writes are. */
void mishaps_at_job(struct node *node, void (*run)(struct work *work))
{
	struct world *world = node->world;
	struct mishaps *m = world->daemons->mishaps;
	uint32_t kind = 0;

	if (!world->faults_on || faults_are_resting(world))
		return;
	for (; m->jobs[kind].run && m->jobs[kind].run != run; kind++)
		CHECK(kind + 1 < JOB_KINDS_MAX);
	m->jobs[kind].run = run;
	if (world_chance(world,
			 20 * world->profile.snipe / ++m->jobs[kind].count))
		task_post_outside(world, 0, strike_after_job, node);
}

/* --- the network --- */

static void isolate(struct mishaps *m)
{
	const uint32_t alone = victim(m->world)->index;
	const bool outbound = world_chance(m->world, 0.6);

	cuts_one(m->world, alone, true, outbound, some_time(m->world));
}

/* No node hears any other, so nothing is committed. */
static void isolate_all(struct mishaps *m)
{
	const int64_t duration_ns = some_time(m->world);

	for (uint32_t i = 1; i < m->world->node_count; i++)
		cuts_one(m->world, i, true, true, duration_ns);
}

static void block_storage_port(struct mishaps *m)
{
	struct node *node = victim(m->world);

	daemon_of(node)->port_blocked_until_ns =
		begin_spell(node, "its storage port is blocked");
}

static void slow_local_link(struct mishaps *m)
{
	struct node *node = victim(m->world);

	daemon_of(node)->link_slow_until_ns = begin_spell(
		node, "the link between raftd and storaged is slow");
}

static void reset_connection(struct mishaps *m)
{
	wire_reset_one(m->world);
}

static void garble_chunks(struct mishaps *m)
{
	m->world->daemons->garbling_until_ns = begin_spell(
		&m->world->nodes[0], "chunks between nodes are garbled");
}

REPLACE(conn_send, send_garbled);
ORIGINAL(conn_send, send_frame);

static bool garbles(struct world *world, const ProtobufCBinaryData *data)
{
	if (data->len == 0)
		return false;
	return daemon_of(task_current()->node)->garbles_all ||
	       (world->daemons->garbling_until_ns > world->now_ns &&
		world_chance(world, GARBLE_CHANCE));
}

/* As bad memory at one end would: TLS does not notice it. */
enum rfs_err send_garbled(struct conn *conn, enum frame_type type,
			  const ProtobufCMessage *message, int fd)
{
	const ProtobufCBinaryData *data = NULL;

	if (type == FRAME_STORAGE_CHUNK_PUT)
		data = &((const DistributedFs__ChunkPut *)message)->data;
	else if (type == FRAME_STORAGE_CHUNK_GET_DONE)
		data = &((const DistributedFs__ChunkGetDone *)message)->data;
	if (!data)
		return send_frame(conn, type, message, fd);
	struct world *world = task_current()->world;
	const uint8_t flip = garbles(world, data);

	if (type == FRAME_STORAGE_CHUNK_GET_DONE)
		world_cover(world, COVER_CHUNKS_FETCHED);
	if (!flip)
		return send_frame(conn, type, message, fd);
	world_cover(world, COVER_CHUNKS_GARBLED);
	data->data[0] ^= flip;
	const enum rfs_err err = send_frame(conn, type, message, fd);

	data->data[0] ^= flip;
	return err;
}

REPLACE(conn_send_lent, lend_garbled);
ORIGINAL(conn_send_lent, lend_frame);

/* Returns the sender. */
static const struct daemon *count_slice(const DistributedFs__ChunkPut *slice)
{
	const struct task *task = task_current();
	struct daemon *daemon = daemon_of(task->node);

	daemon->put_bytes += slice->data.len;
	if (slice->chunk != 0)
		world_cover(task->world, COVER_CHUNKS_PUT);
	if (slice->n_onward > 0)
		world_cover(task->world, COVER_CHUNKS_CASCADED);
	return daemon;
}

/* Lent data is shared with other copies, so only a copy of it is garbled. */
enum rfs_err lend_garbled(struct conn *conn, enum frame_type type,
			  const ProtobufCMessage *message,
			  const struct loan *loan)
{
	struct world *world = task_current()->world;
	const struct daemon *sender =
		type == FRAME_STORAGE_CHUNK_PUT
			? count_slice((const DistributedFs__ChunkPut *)message)
			: NULL;

	if (world->daemons->garbling_until_ns > world->now_ns ||
	    (sender && sender->garbles_all))
		return send_garbled(conn, type, message, -1);
	return lend_frame(conn, type, message, loan);
}

/* --- disks --- */

static void slow_disk(struct mishaps *m)
{
	struct node *node = victim(m->world);
	struct volume *volume = &daemon_of(node)->volume;

	volume->slow_ns = volume->slow_ns
				  ? 0
				  : world_between(m->world, 5, 500) * NS_PER_MS;
	world_trace(m->world, node->id, "storaged's disk is slower by %.0f ms",
		    (double)volume->slow_ns / 1e6);
}

static void fill_disk(struct mishaps *m)
{
	struct node *node = victim(m->world);
	struct volume *volume = &daemon_of(node)->volume;
	const bool wholly = world_chance(m->world, 0.5);

	volume->low_until_ns = begin_spell(
		node, wholly ? "storaged's disk is full"
			     : "storaged's disk is down to its reserve");
	volume->full_until_ns = wholly ? volume->low_until_ns : 0;
}

/* The daemons die, and the host goes on. */
static void drop_disks(struct mishaps *m)
{
	struct world *world = m->world;
	const struct node *only =
		world_chance(world, 0.5) ? victim(world) : NULL;

	for (uint32_t i = 0; i < world->node_count; i++) {
		struct node *node = &world->nodes[i];

		if ((only && node != only) || !daemon_of(node)->task)
			continue;
		world_cover(world, COVER_DISKS_DROPPED);
		world_trace(world, node->id, "its disk drops and returns");
		node_crash(world, node, STORAGED | 1u << PROC_RAFTD,
			   some_time(world) / 4);
		volume_cut_power(&daemon_of(node)->volume, world);
	}
	phases_inspect_soon(world);
}

static void fail_sync(struct mishaps *m)
{
	struct node *node = victim(m->world);

	world_trace(m->world, node->id, "storaged's next sync fails");
	daemon_of(node)->volume.fails_sync = true;
}

static void damage_chunk(struct mishaps *m)
{
	struct node *node = m->world->daemons->unlucky;

	if (!volume_damage_chunk(&daemon_of(node)->volume, m->world))
		return;
	world_cover(m->world, COVER_CHUNKS_ROTTEN);
	world_trace(m->world, node->id, "a chunk is damaged");
}

/* raftd's log stays. */
static void wipe_disk(struct mishaps *m)
{
	struct node *node = m->world->daemons->unlucky;

	node_crash(m->world, node, STORAGED, some_time(m->world) / 4);
	world_cover(m->world, COVER_STORAGED_WIPED);
	world_trace(m->world, node->id, "storaged's directory is lost");
	volume_wipe(&daemon_of(node)->volume, m->world);
	phases_inspect_soon(m->world);
}

static void want_checkpoint(struct mishaps *m)
{
	raftd_side_want_checkpoint(some_node(m->world));
}

/* --- clients --- */

static void strike_client(struct mishaps *m)
{
	static void (*const strikes[])(struct port *, int64_t) = {
		port_freeze, port_suspend, port_cut_off};
	struct port *port = port_faults_victim(m->world);
	const int64_t kind = world_between(m->world, 0, 2);

	if (port)
		strikes[kind](port, some_time(m->world));
}

static const struct {
	void (*strike)(struct mishaps *m);
	uint32_t weight;
} kinds[] = {
	{crash_storaged, 3},	 {restart_storaged, 2}, {pause_processes, 3},
	{cut_power, 3},		 {isolate, 4},		{isolate_all, 1},
	{block_storage_port, 2}, {slow_local_link, 2},	{reset_connection, 3},
	{garble_chunks, 2},	 {slow_disk, 2},	{fill_disk, 3},
	{fail_sync, 1},		 {damage_chunk, 2},	{wipe_disk, 1},
	{want_checkpoint, 3},	 {strike_client, 6},	{drop_disks, 1},
};
#define KINDS (sizeof(kinds) / sizeof(kinds[0]))

_Static_assert(KINDS <= KINDS_MAX, "a weight for each");

static void strike(void *ctx);

static void strike_later(struct mishaps *m)
{
	task_post_outside(m->world, world_exponential(m->world, m->mean_gap_ns),
			  strike, m);
}

static void strike(void *ctx)
{
	struct mishaps *m = ctx;
	uint32_t kind = 0;

	if (!m->world->faults_on)
		return;
	int64_t drawn = world_between(m->world, 0, m->total_weight - 1);

	while ((drawn -= m->weights[kind]) >= 0)
		kind++;
	if (!faults_are_resting(m->world))
		kinds[kind].strike(m);
	strike_later(m);
}

void mishaps_init(struct world *world)
{
	struct mishaps *m = calloc(1, sizeof(*m));

	CHECK(m);
	world->daemons->mishaps = m;
	m->world = world;
	m->mean_gap_ns = world_between(world, 2, 8) * NS_PER_SEC;
	for (uint32_t i = 0; i < KINDS; i++) {
		const bool loses_data = kinds[i].strike == damage_chunk ||
					kinds[i].strike == wipe_disk;

		if (world_chance(world, 0.65) &&
		    (world->daemons->unlucky || !loses_data))
			m->weights[i] = kinds[i].weight;
		m->total_weight += m->weights[i];
	}
	if (m->total_weight > 0)
		strike_later(m);
}

void mishaps_end(struct world *world)
{
	world->daemons->garbling_until_ns = 0;
	for (uint32_t i = 0; i < world->node_count; i++) {
		struct daemon *daemon = &world->daemons->nodes[i];

		daemon->port_blocked_until_ns = daemon->link_slow_until_ns = 0;
		daemon->volume.low_until_ns = daemon->volume.full_until_ns = 0;
		daemon->volume.slow_ns = 0;
		daemon->volume.fails_sync = false;
	}
	port_faults_end(world);
}
