/* Compares the free space in the peers' status with this node's. */
#include "storaged/server/peer_space.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/list.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/log/raftd_link.h"
#include "storaged/reserve.h"

#define ASK_NS		NS_PER_SEC
#define ASK_IDLE_NS	(60 * NS_PER_SEC)
#define ASK_FULL_NS	(100 * NS_PER_MS) /* while a peer uses its reserve */
#define SOON_FULL_BYTES GIB /* a writer can fill this within ASK_NS */
#define HAND_OVER_TICKS 3u  /* equal disks are all full by then */
#define WAIT_NS		(500 * NS_PER_MS) /* for a report */
/* A report is fresh for so long, or for so many times the wait for it. So a
 * slow peer takes at most a tenth of the time of a program that keeps asking.
 */
#define FRESH_NS    (50 * NS_PER_MS)
#define FRESH_WAITS 10

struct peer_space_waiter {
	struct peer_space_waiter *prev, *next;
	peer_space_resume *resume;
	void *ctx, *request;
};

/* --- reports --- */

/* The time until all awaited reports are here or late. A peer that hangs is not
 * asked again, so it delays requests only once. */
static int64_t awaited_ns(const struct peer_space *space)
{
	const int64_t now_ns = clock_raw_ns();
	int64_t until_ns = now_ns;

	for (uint32_t i = 0; i < space->members->count; i++) {
		const struct peer_space_report *report = &space->reports[i];

		if (report->is_asked && report->fresh_until_raw_ns <= now_ns)
			until_ns =
				MAX(until_ns, report->asked_raw_ns + WAIT_NS);
	}
	return until_ns - now_ns;
}

static void resume_all(struct peer_space *space, bool is_stopped)
{
	struct peer_space_waiter *waiters = space->waiters;

	space->waiters = NULL;
	ev_timer_stop(space->rt->loop, &space->wait);
	while (waiters != NULL) {
		struct peer_space_waiter *waiter = waiters;

		DL_DELETE(waiters, waiter);
		waiter->resume(waiter->ctx, waiter->request, is_stopped);
		free(waiter);
	}
}

static void on_waited(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	resume_all(timer->data, false);
}

static void resume_after(struct peer_space *space, int64_t ns)
{
	ev_timer_stop(space->rt->loop, &space->wait);
	ev_timer_init(&space->wait, on_waited, (double)ns / NS_PER_SEC, 0.);
	space->wait.data = space;
	ev_timer_start(space->rt->loop, &space->wait);
}

uint64_t peer_space_for_metadata(uint64_t unused_bytes, uint64_t extra_bytes)
{
	return unused_bytes - MIN(unused_bytes, extra_bytes / 2);
}

static struct peer_space_disk
fullest_of(const DistributedFs__StorageStatus *status, uint64_t reserve_bytes)
{
	const DistributedFs__ChunkDiskStatus *two = status->chunk_disk;
	struct peer_space_disk disk = {
		.total_bytes = status->chunk_disk_bytes,
		.free_bytes = status->disk_full
				      ? MIN(status->free_bytes, reserve_bytes)
				      : status->free_bytes,
		.reserve_bytes = reserve_bytes,
		.has_data_dir = true,
		.has_chunks = status->chunk_disk_bytes > 0,
	};

	if (two == NULL || (two->data_dir[0] == '\0' && disk.has_chunks))
		return disk;
	disk.has_chunks &= two->free_bytes < two->data_dir_free_bytes;
	disk.has_data_dir = !disk.has_chunks;
	if (disk.has_data_dir)
		disk.total_bytes = two->data_dir_total_bytes;
	return disk;
}

static void take_report(struct peer_space_report *report,
			const DistributedFs__StorageStatus *status)
{
	const struct reserve own = reserve_on_fullest(
		report->space->state, report->space->rt->config);
	/* Each side's extra reserve is a gain of the other. */
	const uint64_t own_bytes = own.free_bytes + status->extra_reserve_bytes;
	const uint64_t its_bytes = status->free_bytes + own.extra_bytes;
	const int64_t now_ns = clock_raw_ns();

	report->fresh_until_raw_ns =
		now_ns +
		MAX(FRESH_NS,
		    FRESH_WAITS * MIN(now_ns - report->asked_raw_ns, WAIT_NS));
	report->lack_bytes = status->disk_full
				     ? UINT64_MAX
				     : own_bytes - MIN(own_bytes, its_bytes);
	report->unused_bytes =
		status->lacks_inodes
			? UINT64_MAX
			: peer_space_for_metadata(status->free_bytes,
						  status->extra_reserve_bytes);
	report->room = (struct holders_space){
		status->capacity_bytes,
		status->disk_full ? 0 : status->available_bytes};
	report->room_bytes =
		its_bytes -
		MIN(its_bytes, own.bytes + status->extra_reserve_bytes);
	report->disk_bytes = status->chunk_disk_bytes;
	report->has_chunk_dir = status->chunk_disk != NULL;
	report->fullest =
		fullest_of(status, own.bytes - own.extra_bytes +
					   status->extra_reserve_bytes);
}

static void on_report(void *ctx, const DistributedFs__StorageStatus *status)
{
	struct peer_space_report *report = ctx;

	report->is_asked = false;
	if (status != NULL)
		take_report(report, status);
	if (report->space->waiters != NULL && awaited_ns(report->space) == 0)
		resume_after(report->space, 0);
}

static void ask(struct peer_space *space, bool only_stale)
{
	const int64_t now_ns = clock_raw_ns();

	for (uint32_t i = 0; i < space->members->count; i++) {
		const uint32_t node = space->members->list[i].node.id;
		struct peer_space_report *report = &space->reports[i];

		if (report->is_asked)
			continue;
		if (report->node != node)
			*report = (struct peer_space_report){.space = space,
							     .node = node};
		if (only_stale && now_ns < report->fresh_until_raw_ns)
			continue;
		report->asked_raw_ns = now_ns;
		report->is_asked =
			node != runtime_self(space->rt) &&
			cluster_report(space->cluster, node, on_report,
				       report) == RFS_ERR_OK;
	}
}

void peer_space_ask(struct peer_space *space)
{
	space->asked_raw_ns = clock_raw_ns();
	ask(space, false);
}

bool peer_space_await(struct peer_space *space, peer_space_resume *resume,
		      void *ctx, void *request)
{
	ask(space, true);
	const int64_t wait_ns = awaited_ns(space);
	struct peer_space_waiter *waiter =
		wait_ns > 0 ? malloc(sizeof(*waiter)) : NULL;

	if (waiter == NULL)
		return false;
	*waiter = (struct peer_space_waiter){
		.resume = resume, .ctx = ctx, .request = request};
	if (space->waiters == NULL)
		resume_after(space, wait_ns);
	DL_APPEND(space->waiters, waiter);
	return true;
}

void peer_space_stop(struct peer_space *space)
{
	if (space->waiters != NULL)
		resume_all(space, true);
}

/* --- conclusions --- */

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
	return members_hold(space->members, set);
}

bool peer_space_has_majority(const struct peer_space *space)
{
	return is_enough(space, UINT64_MAX);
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
static uint32_t peers_with_room(const struct peer_space *space)
{
	uint32_t set = members_excused(space->members);

	for (uint32_t i = 0; i < space->members->count; i++)
		if (cluster_is_connected(space->cluster,
					 space->members->list[i].node.id) &&
		    space->reports[i].lack_bytes != UINT64_MAX)
			set |= 1u << i;
	return set;
}

void peer_space_tick(struct peer_space *space, bool is_full, bool leads)
{
	const bool have_room =
		members_hold(space->members, peers_with_room(space));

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

	if (peers_with_room(space) >> heir & 1)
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
	return !members_hold(space->members, set) &&
	       peer_space_has_majority(space);
}

bool peer_space_lacks_disks(struct peer_space *space, bool own_is_out)
{
	uint32_t set = members_excused(space->members);

	refresh(space);
	for (uint32_t i = 0; i < space->members->count; i++) {
		const struct peer_space_report *report = &space->reports[i];
		const uint32_t node = space->members->list[i].node.id;
		const bool is_out =
			report->has_chunk_dir && report->room.total_bytes == 0;

		if (node == runtime_self(space->rt)
			    ? !own_is_out
			    : cluster_is_connected(space->cluster, node) &&
				      !is_out)
			set |= 1u << i;
	}
	return !members_hold(space->members, set) &&
	       peer_space_has_majority(space);
}

/* A node without a majority cannot tell which peers are away. It has just
 * started, or its writers wait. So it keeps to the last reports, and takes the
 * other data nodes to be like itself. */
struct holders_space peer_space_of_cluster(const struct peer_space *space,
					   struct holders_space own)
{
	const struct members *members = space->members;
	const struct holders holders = members_holders(members);
	const uint32_t self = runtime_self(space->rt);
	const bool has_majority = peer_space_has_majority(space);
	struct holders_space rooms[CONFIG_NODES_MAX] = {0};

	for (uint32_t i = 0; i < members->count; i++) {
		const struct peer_space_report *report = &space->reports[i];
		const uint32_t node = members->list[i].node.id;

		if (node == self)
			rooms[i] = own;
		else if (has_majority &&
			 !cluster_is_connected(space->cluster, node))
			continue;
		else if (report->node == node &&
			 report->fresh_until_raw_ns != 0)
			rooms[i] = report->room;
		else if (!members_is_witness(members, self))
			rooms[i] = own;
	}
	return holders_space(&holders, rooms, members->count);
}

/* The disks of data nodes fill together, but each frees space at its own time.
 * So a peer has at most the room that it has reported. */
static uint64_t room_of(const struct peer_space_report *report,
			uint64_t own_bytes)
{
	return MIN(report->room_bytes,
		   own_bytes - MIN(own_bytes, report->lack_bytes));
}

bool peer_space_fullest(const struct peer_space *space, uint32_t position,
			uint64_t own_room_bytes, struct peer_space_disk *disk)
{
	const uint32_t node = space->members->list[position].node.id;
	const struct peer_space_report *report = &space->reports[position];

	if (report->node != node || report->fullest.total_bytes == 0 ||
	    !cluster_is_connected(space->cluster, node))
		return false;
	*disk = report->fullest;
	disk->node = node;
	if (!members_is_witness(space->members, node))
		disk->free_bytes = MIN(disk->free_bytes,
				       disk->reserve_bytes +
					       room_of(report, own_room_bytes));
	return true;
}

uint64_t peer_space_least_room_bytes(struct peer_space *space,
				     uint64_t own_bytes)
{
	uint64_t least_bytes = own_bytes;

	for (uint32_t i = 0; i < space->members->count; i++) {
		const uint32_t node = space->members->list[i].node.id;
		const struct peer_space_report *report = &space->reports[i];

		if (report->disk_bytes == 0 ||
		    report->lack_bytes == UINT64_MAX ||
		    !cluster_is_connected(space->cluster, node) ||
		    members_is_witness(space->members, node))
			continue;
		least_bytes = MIN(least_bytes, room_of(report, own_bytes));
	}
	if (least_bytes < SOON_FULL_BYTES)
		ask(space, true);
	refresh(space);
	return least_bytes;
}

uint64_t peer_space_least_disk_bytes(const struct peer_space *space)
{
	uint64_t least_bytes = UINT64_MAX;

	for (uint32_t i = 0; i < space->members->count; i++) {
		const struct peer_space_report *report = &space->reports[i];

		if (report->node == space->members->list[i].node.id &&
		    report->disk_bytes > 0 &&
		    !members_is_witness(space->members, report->node))
			least_bytes = MIN(least_bytes, report->disk_bytes);
	}
	return least_bytes;
}

bool peer_space_has_chunk_dir(const struct peer_space *space)
{
	for (uint32_t i = 0; i < space->members->count; i++)
		if (space->reports[i].has_chunk_dir)
			return true;
	return false;
}

uint64_t peer_space_lack_bytes(struct peer_space *space)
{
	uint64_t least_bytes = UINT64_MAX;

	refresh(space);
	if (!peer_space_has_majority(space))
		return 0;
	for (uint32_t i = 0; i < space->members->count; i++) {
		const uint64_t lack_bytes = space->reports[i].lack_bytes;

		if (lack_bytes < least_bytes && is_enough(space, lack_bytes))
			least_bytes = lack_bytes;
	}
	return least_bytes;
}
