/* The work of raftd/pages.c, timesyncd/output/publish.c and the supervisor on
 * the pages, in memory of the simulator. */
#include "tests/sim/pages.h"

#include <string.h>

#include "tests/sim/daemon/task.h"

void pages_boot(struct node *node)
{
	memset(&node->shared_clock, 0, sizeof(node->shared_clock));
	node->shared_clock.head.magic = CLOCKPAGE_MAGIC;
	node->shared_clock.head.version = CLOCKPAGE_VERSION;
	pages_start_raftd(node);
}

void pages_start_raftd(struct node *node)
{
	memset(&node->shared_cons, 0, sizeof(node->shared_cons));
	node->shared_cons.head.magic = CONSPAGE_MAGIC;
	node->shared_cons.head.version = CONSPAGE_VERSION;
}

void pages_revoke(struct node *node)
{
	conspage_revoke(&node->shared_cons);
}

void pages_write_consensus(struct node *node)
{
	const struct consensus_page *page = &node->page;
	const struct cons_sample sample = {
		.term = page->term,
		.node = node->id,
		.role = (enum conspage_role)page->role,
		.leader = page->leader,
		.lease_valid = page->lease_valid,
		.lease_disruptions = page->lease_disruptions,
		.lease_until_raw_ns = page->lease_until_raw_ns,
		.lease_slept_ns = page->lease_slept_ns,
		.commit_index = page->commit_index,
		.last_index = page->received_index,
		.limbo_index = page->limbo_index,
		.lease_ns = node->host.view.lease.duration_ns,
		.epoch = page->epoch,
		.epoch_raw_ns = page->epoch_raw_ns,
		.epoch_ts_ns = page->epoch_ts_ns,
		.incarnation = node->procs[PROC_RAFTD].incarnation + 1,
		.has_clients = node->host.view.has_clients,
		.budget_bytes_per_sec = node->host.view.budget.bytes_per_sec,
		.budget_slows_writers = node->host.view.budget.slows_writers,
		.catching_up = node->host.view.catching_up,
	};

	conspage_write(&node->shared_cons, &sample);
}

void pages_write_clock(struct node *node)
{
	const struct timesync_clock *clock = &node->clock_page;
	const struct clock_sample sample = {
		.quality = (enum clock_quality)clock->quality,
		.disruptions = clock->disruptions,
		.epoch = clock->epoch,
		.asof_ns = clock->asof_ns,
		.offset_ns = clock->offset_ns,
		.bound_ns = clock->bound_ns,
		.drift_ppb = clock->drift_ppb,
		.growth_ppb = clock->growth_ppb,
		.void_after_ns = clock->void_after_ns,
		.slept_ns = node->clock_page_slept_ns,
	};

	clockpage_write(&node->shared_clock, &sample);
}

bool pages_check_lease(struct world *world, struct node *node,
		       struct lease_point *point)
{
	/* The product reads the clocks of the current task. */
	struct task reader = {
		.world = world, .node = node, .clock = &node->clock};
	struct task *before = task_enter(&reader);
	const bool holds =
		lease_check(&node->shared_cons, &node->shared_clock, point);

	task_enter(before);
	return holds;
}
