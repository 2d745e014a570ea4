/* The supervisor's work for storaged: configuration, pages, link, restarts. */
#include "tests/sim/daemon/daemons.h"

#include <malloc.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "storaged/handouts.h"
#include "storaged/loop.h"
#include "storaged/server/serve.h"
#include "storaged/wiring.h"
#include "tests/sim/daemon/node_roles.h"
#include "tests/sim/daemon/phases.h"
#include "tests/sim/daemon/port.h"
#include "tests/sim/daemon/raftd_side.h"
#include "tests/sim/daemon/wire.h"

#define STORAGED     (1u << PROC_STORAGED)
#define RESTART_NS   (200 * NS_PER_MS)
#define STOP_WAIT_NS (5 * NS_PER_SEC)
#define STOP_POLL_NS (10 * NS_PER_MS)

static void describe_nodes(const struct world *world, struct config *config)
{
	config->node_count = world->node_count;
	for (uint32_t i = 0; i < CONFIG_NODES_MAX; i++) {
		struct config_node *node = &config->nodes[i];

		node->id = i + 1;
		snprintf(node->name, sizeof(node->name), "n%u", node->id);
		snprintf(node->address, sizeof(node->address), "127.0.0.1");
		node->storage_port = (uint16_t)node->id;
		memset(node->key, (int)node->id, sizeof(node->key));
	}
}

static void draw_config(struct world *world, struct config *config)
{
	static const uint64_t inline_bytes[] = {0, 64, 256, 1024};
	const struct config_limit ample = {1u << 30, 1u << 30};

	describe_nodes(world, config);
	config->client_count = world->options.scenario == SCENARIO_LEASES ||
			       world->options.scenario == SCENARIO_PAST;
	config->clients[0] = (struct config_client){
		.name = "remote",
		.key = {0xff},
		.allow = {.writes = true, .path = "/" PORT_EXPORT},
		.squash = CONFIG_SQUASH_NONE,
	};
	config->time_sync.max_rate_ppm = world->profile.rho_ppb / 1000.;
	config->time_sync.reference = CONFIG_REFERENCE_CLUSTER;
	config->raft.lease_ns = world->profile.lease_ns;
	config->raft.snapshot_after_entries = world->profile.snapshot_every;
	config->raft.snapshot_after_bytes = MIB / 4;
	config->raft.log_bytes_max = world->profile.log_bytes_max;
	config->storage.inline_max_bytes =
		inline_bytes[world_between(world, 0, 3)];
	config->storage.chunk_bytes = 64 * KIB;
	config->storage.map_bytes = 256 * MIB;
	config->storage.journal_bytes = 64 * KIB;
	config->storage.watch_bytes = MIB;
	config->storage.reserve_bytes = MIB;
	config->storage.reserve_set = true;
	config->storage.session_timeout_ns =
		world_between(world, 5, 20) * NS_PER_SEC;
	if (world->options.scenario == SCENARIO_THIN)
		config->storage.session_timeout_ns = 60 * NS_PER_SEC;
	if (world->options.scenario == SCENARIO_STANDBY) {
		config->storage.session_timeout_ns = 60 * NS_PER_SEC;
		config->storage.inline_max_bytes = 64 * KIB;
		config->raft.snapshot_after_bytes = 4 * MIB;
	}
	config->storage.clients = config->storage.flight = ample;
	config->storage.sessions = config->storage.open_files = ample;
	config->objects.scrub_bytes_per_sec = MIB;
	config->objects.scrub_interval_ns = 40 * NS_PER_SEC;
	config->storage.scrub_rate_bytes = MIB;
	if (world->options.scenario == SCENARIO_COPIES)
		config->storage.scrub_interval_ns =
			world_between(world, 4, 12) * NS_PER_SEC;
	if (world->options.scenario == SCENARIO_OBJECTS)
		config->objects = (struct config_objects){
			.endpoint = "simulated",
			.cache_bytes = 1,
			.checkpoint_interval_ns = 2 * NS_PER_SEC,
		};
}

void daemons_init(struct world *world)
{
	struct daemons *daemons = calloc(1, sizeof(*daemons));

	CHECK(daemons && world->node_count <= CONFIG_NODES_MAX);
	world->daemons = daemons;
	/* A storaged touches little of its large tables, and a dead one keeps
	 * them. As mappings of their own they need not be cleared. */
	mallopt(M_MMAP_THRESHOLD, 128 * KIB);
	draw_config(world, &daemons->config);
	if (world->options.has_roles)
		node_roles_draw(world);
	if (world->options.scenario == SCENARIO_IMAGES ||
	    world->options.scenario == SCENARIO_SECTORS ||
	    world->options.scenario == SCENARIO_DIVERGE ||
	    (world->options.scenario != SCENARIO_COPIES &&
	     world->node_count >= 3 && world_chance(world, 0.7)))
		daemons->unlucky = &world->nodes[world_between(
			world, 0, world->node_count - 1)];
	for (uint32_t i = 0; i < world->node_count; i++)
		volume_init(&daemons->nodes[i].volume, &world->nodes[i]);
}

/* --- the link between raftd and storaged --- */

struct link_end {
	struct storaged *storaged;
	int fd;
};

static void take_link(void *ctx)
{
	struct link_end *end = ctx;
	const struct handout handout = {.kind = HANDOUT_LINK};

	CHECK(handouts_events.handed(end->storaged, &handout, end->fd));
	free(end);
}

static void hand_out_link(struct node *node)
{
	struct daemon *daemon = daemon_of(node);

	if (!daemon->task || !daemon->raftd)
		return;
	struct link_end *end = malloc(sizeof(*end));

	CHECK(end);
	end->storaged = daemon->storaged;
	end->fd = raftd_side_link(daemon->raftd, daemon->task);
	task_post(daemon->task, NODE_IPC_NS, take_link, end);
}

/* --- the life of storaged --- */

/* storaged_fail() was called, or the start has failed. On a disk that has
 * always worked, that is a fault of the product. */
static void on_exit_of(struct task *task)
{
	struct node *node = task->node;
	const struct volume *volume = &daemon_of(node)->volume;

	if (!volume->had_errors && volume->damaged_ns == 0)
		world_violate(node->world, node->id, "storaged-exits",
			      "storaged gave up, and its disk has no fault");
	world_cover(node->world, COVER_STORAGED_EXITS);
	node_crash(node->world, node, STORAGED, RESTART_NS);
}

/* The file of a node that joins names the members and the node itself. */
static void describe_joiner(const struct node *node, struct config *config)
{
	const struct world *world = node->world;

	config->node_count = 0;
	for (uint32_t i = 0; i < world->node_count; i++) {
		if (i == node->index)
			config->self_index = config->node_count;
		if (i == node->index || port_members(world) >> i & 1)
			config->nodes[config->node_count++] = config->nodes[i];
	}
}

static struct storaged *new_storaged(struct node *node, struct task *task)
{
	struct storaged *s = calloc(1, sizeof(*s));

	CHECK(s);
	s->config = node->world->daemons->config;
	s->config.self_index = node->index;
	if (node->world->options.has_roles)
		node_roles_configure(node, &s->config);
	if (node->index >= s->config.node_count)
		describe_joiner(node, &s->config);
	snprintf(s->config.self, sizeof(s->config.self), "n%u", node->id);
	snprintf(s->config.data_dir, sizeof(s->config.data_dir), "%s",
		 daemon_of(node)->volume.path);
	second_disk_configure(node, &s->config);
	s->loop = task->loop;
	s->cons = &node->shared_cons;
	s->clock = &node->shared_clock;
	return s;
}

static void start_storaged(struct node *node)
{
	struct daemon *daemon = daemon_of(node);
	struct task *task =
		task_new(node->world, node, &node->procs[PROC_STORAGED],
			 &node->clock, "storaged");
	struct task *before = task_enter(task);

	task->exits = on_exit_of;
	daemon->task = task;
	daemon->question = NULL;
	daemon->storaged = new_storaged(node, task);
	/* On a full disk the start would sleep until there is room. */
	daemon->volume.full_until_ns = 0;
	if (loop_open(daemon->storaged) != RFS_ERR_OK)
		on_exit_of(task);
	second_disk_started(node);
	task_enter(before);
}

/* As at the death of a process, nothing is written: the state and the chunks
 * only release their files and LMDB's locks. The memory of the other modules is
 * left. */
static void release_files(struct storaged *s)
{
	state_close(s->state, false);
	snapshots_close(s->snapshots);
	packs_close(s->packs);
	chunks_close(s->chunks);
}

static void stop_storaged(struct node *node)
{
	struct daemon *daemon = daemon_of(node);
	struct task *before = task_enter(daemon->task);

	daemon->task->dead = true;
	if (daemon->storaged)
		release_files(daemon->storaged);
	wire_close_all(daemon->task);
	daemon->task = NULL;
	daemon->storaged = NULL;
	task_enter(before);
}

void daemons_start(struct node *node, enum proc proc)
{
	CHECK(node->index < CONFIG_NODES_MAX);
	if (proc == PROC_TIMESYNCD)
		return;
	if (daemon_of(node)->volume.path[0] == '\0')
		volume_init(&daemon_of(node)->volume, node);
	if (proc == PROC_RAFTD)
		daemon_of(node)->raftd = raftd_side_new(node);
	else
		start_storaged(node);
	hand_out_link(node);
}

void daemons_stop(struct node *node, enum proc proc)
{
	if (proc == PROC_STORAGED) {
		stop_storaged(node);
	} else if (proc == PROC_RAFTD) {
		raftd_side_end(daemon_of(node)->raftd);
		daemon_of(node)->raftd = NULL;
	}
}

void daemons_cut_power(struct node *node)
{
	wire_cut_power(node->world, node);
	volume_cut_power(&daemon_of(node)->volume, node->world);
	phases_inspect_soon(node->world);
}

struct stopping {
	struct node *node;
	int64_t until_ns; /* mounts are waited for */
	int64_t down_ns;
};

static void try_to_stop(void *ctx)
{
	struct stopping *stopping = ctx;
	struct node *node = stopping->node;
	struct daemon *daemon = daemon_of(node);

	if (serve_announce_stop(daemon->storaged->serve) > 0 &&
	    node->world->now_ns < stopping->until_ns) {
		task_post(daemon->task, STOP_POLL_NS, try_to_stop, stopping);
		return;
	}
	loop_close(daemon->storaged, true);
	daemon->volume.was_closed = true;
	free(daemon->storaged);
	daemon->storaged = NULL;
	world_cover(node->world, COVER_STORAGED_STOPS);
	node_crash(node->world, node, STORAGED, stopping->down_ns);
	free(stopping);
}

void daemons_restart(struct node *node, int64_t after_ns)
{
	struct daemon *daemon = daemon_of(node);

	if (!daemon->task)
		return;
	struct stopping *stopping = malloc(sizeof(*stopping));

	CHECK(stopping);
	*stopping = (struct stopping){node, node->world->now_ns + STOP_WAIT_NS,
				      after_ns};
	world_trace(node->world, node->id, "storaged is told to stop");
	task_post(daemon->task, 0, try_to_stop, stopping);
}

void daemons_reload_clients(struct world *world)
{
	for (uint32_t i = 0; i < world->node_count; i++) {
		const struct daemon *daemon = &world->daemons->nodes[i];
		struct storaged *s = daemon->storaged;

		if (s == NULL)
			continue;
		struct task *before = task_enter(daemon->task);

		s->config.client_count = world->daemons->config.client_count;
		memcpy(s->config.clients, world->daemons->config.clients,
		       sizeof(s->config.clients));
		roll_init(&s->roll, &s->config, s->state);
		wiring_follow_clients(s);
		task_wake(daemon->task);
		task_enter(before);
	}
}
