/* Takes an image, lets the node run, stops it, puts the image back, and
 * repeats. The last image is put back after the faults, so no election helps
 * the node. */
#include "tests/sim/daemon/images.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "raftd/lag.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/phases.h"
#include "tests/sim/daemon/raftd_side.h"

#define ALL_PROCS ((1u << PROC_COUNT) - 1)
#define TICK_NS	  (250 * NS_PER_MS)
#define WAIT_NS	  (10 * NS_PER_SEC) /* for the others to hold its log */
#define ALARM_NS  (5 * NS_PER_SEC)  /* as `raftfs status` */
#define DUE_NS	  (7 * NS_PER_SEC)

enum image_phase { IMAGE_NONE, IMAGE_TAKEN, IMAGE_STOPPED, IMAGE_DONE };

/* One raftd's measurement, and since when it has had a reason. */
struct watch {
	struct lag lag;
	uint32_t incarnation;
	uint64_t applied_index, term;
	uint64_t match_index[RAFT_PEERS_MAX];
	int64_t applied_ns, led_ns, matched_ns[RAFT_PEERS_MAX];
};

struct images {
	struct world *world;
	struct node *node;
	enum image_phase phase;
	int64_t due_ns;
	bool is_calm;
	struct disk disk;
	struct raft_founding founding;
	char path[160]; /* of the copy of storaged's volume */
	struct watch watches[SIM_NODES_MAX];
};

void images_check_step(struct world *world, const struct node *node)
{
	const struct raft_view *view = &node->host.view;

	if (node->host.effects.contradicted_floor.index != 0)
		world_violate(world, node->id, "contradiction",
			      "gives up its log, and no majority went back");
	for (uint32_t i = 0; i < view->peer_count; i++) {
		const struct raft_peer_view *peer = &view->peers[i];

		if (peer->went_back.acknowledged_index != 0 &&
		    !world->nodes[peer->id - 1].was_put_back &&
		    !world->nodes[peer->id - 1].disk_lost)
			world_violate(world, node->id, "went-back",
				      "says that %u went back", peer->id);
	}
}

/* --- images --- */

static void copy_disk(struct disk *to, const struct disk *from)
{
	to->term = from->term;
	to->voted_for = from->voted_for;
	to->supported_term = from->supported_term;
	to->snapshot = from->snapshot;
	to->snapshot_knows = from->snapshot_knows;
	to->only_cached = false;
	factlog_copy(&to->log, &from->log);
}

static void take(struct images *images)
{
	struct world *world = images->world;
	struct node *node = images->node;

	node_reboot(world, node, world_between(world, 1, NS_PER_SEC));
	world_trace(world, node->id, "an image is taken");
	copy_disk(&images->disk, &node->disk);
	images->founding = node->founding;
	volume_save(&daemon_of(node)->volume, images->path);
	images->phase = IMAGE_TAKEN;
	images->due_ns = world->now_ns +
			 world_between(world, 2 * NS_PER_SEC, 25 * NS_PER_SEC);
}

static void stop(struct images *images)
{
	struct world *world = images->world;

	if (images->node->page.role == RAFT_LEADER)
		world_cover(world, COVER_IMAGES_OF_LEADERS);
	node_reboot(world, images->node, 1);
	images->node->lost = true; /* so that no restart begins it */
	images->phase = IMAGE_STOPPED;
	images->due_ns = world->now_ns + WAIT_NS;
}

/* All other nodes hold a committed entry that is at least as late as anything
 * that this one acknowledged or voted on. */
static bool may_forget(const struct images *images)
{
	const struct world *world = images->world;
	const struct disk *own = &images->node->disk;
	const struct fact *last =
		facts_committed(world, world->facts->committed_last);

	if (!last || last->term < own->term ||
	    (last->term == own->term && last->index < factlog_last(&own->log)))
		return false;
	for (uint32_t i = 0; i < world->node_count; i++) {
		const struct disk *disk = &world->nodes[i].disk;

		if (disk != own && disk->snapshot.index < last->index &&
		    factlog_at(&disk->log, last->index) != last)
			return false;
	}
	return true;
}

static void put_back(struct images *images)
{
	struct world *world = images->world;
	struct node *node = images->node;
	const int64_t drawn = images->is_calm ? 2 : world_between(world, 0, 3);
	const bool log = drawn != 0, files = drawn != 1;

	world_cover(world, COVER_IMAGES);
	world_trace(world, node->id, "the image is put back:%s%s",
		    log ? " raftd" : "", files ? " storaged" : "");
	if (log) {
		if (factlog_last(&images->disk.log) < node->disk.snapshot.index)
			world_cover(world, COVER_IMAGES_OLD);
		copy_disk(&node->disk, &images->disk);
		node->founding = images->founding;
		node->was_put_back = true;
	}
	if (files)
		volume_put_back(&daemon_of(node)->volume, world, images->path);
	phases_inspect_soon(world);
}

static void resume(struct images *images, bool restores)
{
	struct world *world = images->world;

	if (restores)
		put_back(images);
	images->node->lost = false;
	node_start(world, images->node, ALL_PROCS);
	images->phase = images->is_calm ? IMAGE_DONE : IMAGE_NONE;
	images->due_ns =
		world->now_ns + world_between(world, 1, 5) * NS_PER_SEC;
}

static void advance(struct images *images)
{
	const bool is_due = images->world->now_ns >= images->due_ns;

	if (images->phase == IMAGE_NONE && images->is_calm)
		images->phase = IMAGE_DONE;
	else if (images->phase == IMAGE_NONE && is_due &&
		 images->node->host.view.commit_index > 0)
		take(images);
	else if (images->phase == IMAGE_TAKEN && is_due)
		stop(images);
	else if (images->phase == IMAGE_STOPPED &&
		 (is_due || may_forget(images)))
		resume(images, may_forget(images));
}

/* --- health (E8) --- */

static void demand(const struct node *node, int64_t since_ns,
		   int64_t reported_ns, const char *what)
{
	struct world *world = node->world;

	if (world->now_ns - since_ns < DUE_NS)
		return;
	world_cover(world, COVER_LAGS);
	if (reported_ns < ALARM_NS)
		world_violate(world, node->id, "false-health",
			      "%s for %.1f s, and reports %.1f s", what,
			      (double)(world->now_ns - since_ns) / 1e9,
			      (double)reported_ns / 1e9);
}

static void watch_node(struct watch *watch, const struct node *node)
{
	const struct process *raftd = &node->procs[PROC_RAFTD];
	const struct raft_view *view = &node->host.view;
	const int64_t now_ns = node->world->now_ns;

	/* A raftd that does not run has a fault of its own. */
	if (!raftd->alive || raftd->paused_until_ns > now_ns ||
	    raftd->incarnation != watch->incarnation) {
		*watch = (struct watch){.incarnation = raftd->incarnation};
		return;
	}
	const struct lag_facts facts = raftd_side_lag_facts(node);
	const bool is_new = watch->led_ns == 0;

	lag_note(&watch->lag, view, &facts, now_ns);
	if (is_new || facts.applied_index != watch->applied_index ||
	    facts.applied_index >= view->commit_index)
		watch->applied_ns = now_ns;
	if (is_new || view->leader != RAFT_NOBODY)
		watch->led_ns = now_ns;
	demand(node, watch->applied_ns, watch->lag.applied.lag_ns,
	       "applies nothing");
	demand(node, watch->led_ns, watch->lag.unread_ns, "has no leader");
	for (uint32_t i = 0; i < view->peer_count; i++) {
		const uint64_t match = view->peers[i].match_index;

		if (is_new || view->role != RAFT_LEADER ||
		    view->term != watch->term || match >= view->commit_index ||
		    match != watch->match_index[i])
			watch->matched_ns[i] = now_ns;
		watch->match_index[i] = match;
		demand(node, watch->matched_ns[i], watch->lag.peers[i].lag_ns,
		       "has a follower that takes no entry");
	}
	watch->applied_index = facts.applied_index;
	watch->term = view->term;
}

/* --- the workload --- */

static void tick(void *ctx)
{
	struct images *images = ctx;
	struct world *world = images->world;

	for (uint32_t i = 0; i < world->node_count; i++)
		watch_node(&images->watches[i], &world->nodes[i]);
	advance(images);
	task_post_outside(world, TICK_NS, tick, images);
}

static void *start(struct world *world)
{
	struct images *images = calloc(1, sizeof(*images));

	CHECK(images && world->daemons->unlucky);
	images->world = world;
	images->node = world->daemons->unlucky;
	disks_init(&images->disk);
	snprintf(images->path, sizeof(images->path), "%s.image",
		 daemon_of(images->node)->volume.path);
	task_post_outside(world, TICK_NS, tick, images);
	return images;
}

static void calm(struct world *world, void *ctx)
{
	struct images *images = ctx;

	images->is_calm = true;
	if (images->phase == IMAGE_TAKEN)
		images->due_ns = world->now_ns + 5 * NS_PER_SEC;
}

static bool done(struct world *world, void *ctx)
{
	(void)world;
	return ((const struct images *)ctx)->phase == IMAGE_DONE;
}

static void finish(struct world *world, void *ctx)
{
	const struct images *images = ctx;

	for (uint32_t i = 0; i < world->node_count; i++) {
		const struct lag *lag = &images->watches[i].lag;
		int64_t most_ns = MAX(lag->applied.lag_ns, lag->unread_ns);

		for (uint32_t k = 0; k < world->node_count; k++)
			most_ns = MAX(most_ns, lag->peers[k].lag_ns);
		if (most_ns >= ALARM_NS)
			world_violate(world, i + 1, "false-alarm",
				      "reports a lag of %" PRId64 " ns at rest",
				      most_ns);
	}
}

const struct workload images_workload = {
	.name = "images",
	.start = start,
	.calm = calm,
	.done = done,
	.finish = finish,
};
