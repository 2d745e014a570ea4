/* Compares the free space in the peers' status with this node's. */
#include "storaged/server/peer_space.h"

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/log/raftd_link.h"
#include "storaged/store/disk.h"
#include "storaged/store/state.h"

#define ASK_NS		NS_PER_SEC
#define ASK_IDLE_NS	(60 * NS_PER_SEC)
#define ASK_FULL_NS	(100 * NS_PER_MS) /* while a peer uses its reserve */
#define HAND_OVER_TICKS 3u		  /* equal disks are all full by then */

static void on_report(void *ctx, const DistributedFs__StorageStatus *status)
{
	struct peer_space_report *report = ctx;

	report->is_asked = false;
	if (status == NULL)
		return;
	const uint64_t own_bytes =
		disk_free_bytes(state_fullest_fd(report->space->state));

	report->lack_bytes = own_bytes > status->free_bytes
				     ? own_bytes - status->free_bytes
				     : 0;
	report->unused_bytes =
		status->lacks_inodes ? UINT64_MAX : status->free_bytes;
	report->capacity_bytes = status->capacity_bytes;
	report->available_bytes = status->available_bytes;
	if (status->disk_full)
		report->lack_bytes = UINT64_MAX;
}

void peer_space_ask(struct peer_space *space)
{
	space->asked_raw_ns = clock_raw_ns();
	for (uint32_t i = 0; i < space->members->count; i++) {
		const uint32_t node = space->members->list[i].node.id;
		struct peer_space_report *report = &space->reports[i];

		if (report->is_asked)
			continue;
		if (report->node != node)
			*report = (struct peer_space_report){.space = space,
							     .node = node};
		report->is_asked =
			node != runtime_self(space->rt) &&
			cluster_report(space->cluster, node, on_report,
				       report) == RFS_ERR_OK;
	}
}

static bool is_enough(const struct peer_space *space, uint64_t lack_bytes)
{
	uint32_t set = members_excused(space->members);

	for (uint32_t i = 0; i < space->members->count; i++) {
		const uint32_t node = space->members->list[i].node.id;

		if (node == runtime_self(space->rt) ||
		    (cluster_is_connected(space->cluster, node) &&
		     space->reports[i].lack_bytes <= lack_bytes))
			set |= 1u << i;
	}
	return members_decide(space->members, set);
}

static bool has_full_peer(const struct peer_space *space)
{
	for (uint32_t i = 0; i < space->members->count; i++)
		if (space->reports[i].lack_bytes == UINT64_MAX)
			return true;
	return false;
}

static void refresh(struct peer_space *space)
{
	if (clock_raw_ns() - space->asked_raw_ns >=
	    (has_full_peer(space) ? ASK_FULL_NS : ASK_NS))
		peer_space_ask(space);
}

/* A bit for each place among the members. */
static uint32_t peers_with_room(const struct peer_space *space, uint64_t bytes)
{
	uint32_t set = members_excused(space->members);

	for (uint32_t i = 0; i < space->members->count; i++)
		if (cluster_is_connected(space->cluster,
					 space->members->list[i].node.id) &&
		    space->reports[i].lack_bytes != UINT64_MAX &&
		    space->reports[i].unused_bytes >= bytes)
			set |= 1u << i;
	return set;
}

bool peer_space_others_have_room(struct peer_space *space, uint64_t bytes)
{
	refresh(space);
	return members_decide(space->members, peers_with_room(space, bytes));
}

void peer_space_tick(struct peer_space *space, bool is_full, bool leads)
{
	const bool have_room =
		members_decide(space->members, peers_with_room(space, 0));

	if (is_full || has_full_peer(space) ||
	    members_is_witness(space->members, runtime_self(space->rt)) ||
	    clock_raw_ns() - space->asked_raw_ns >= ASK_IDLE_NS)
		peer_space_ask(space);
	space->is_majority_full = is_full && !have_room;
	space->full_ticks = is_full && have_room ? space->full_ticks + 1 : 0;
	if (!leads || space->full_ticks < HAND_OVER_TICKS)
		return;
	/* In turn, because raftd ignores a node that is not fit to lead. */
	const uint32_t heir = space->full_ticks % space->members->count;

	if (peers_with_room(space, 0) >> heir & 1)
		raftd_link_hand_over(space->raftd_link,
				     space->members->list[heir].node.id);
}

bool peer_space_is_short(struct peer_space *space, uint64_t bytes,
			 bool own_is_short)
{
	uint32_t set = members_excused(space->members);

	refresh(space);
	for (uint32_t i = 0; i < space->members->count; i++) {
		const struct peer_space_report *report = &space->reports[i];
		const uint32_t node = space->members->list[i].node.id;
		const bool is_short = report->lack_bytes == UINT64_MAX &&
				      report->unused_bytes < bytes;

		if (node == runtime_self(space->rt)
			    ? !own_is_short
			    : cluster_is_connected(space->cluster, node) &&
				      !is_short)
			set |= 1u << i;
	}
	return !members_decide(space->members, set) &&
	       is_enough(space, UINT64_MAX);
}

bool peer_space_of_data_nodes(const struct peer_space *space,
			      uint64_t *capacity_bytes,
			      uint64_t *available_bytes)
{
	const uint32_t nodes = members_data_voters(space->members) &
			       cluster_connected(space->cluster);
	const struct peer_space_report *least = NULL;

	for (uint32_t i = 0; i < space->members->count; i++) {
		const struct peer_space_report *report = &space->reports[i];

		if (nodes >> i & 1 && report->capacity_bytes != 0 &&
		    (!least ||
		     report->available_bytes < least->available_bytes))
			least = report;
	}
	if (!least)
		return false;
	*capacity_bytes = least->capacity_bytes;
	*available_bytes = least->available_bytes;
	return true;
}

/* Without a majority, data waits and is not refused. */
uint64_t peer_space_lack_bytes(struct peer_space *space)
{
	uint64_t least_bytes = UINT64_MAX;

	refresh(space);
	if (!is_enough(space, UINT64_MAX))
		return 0;
	for (uint32_t i = 0; i < space->members->count; i++) {
		const uint64_t lack_bytes = space->reports[i].lack_bytes;

		if (lack_bytes < least_bytes && is_enough(space, lack_bytes))
			least_bytes = lack_bytes;
	}
	return least_bytes;
}
