/* Events of raftd/storage.h become events of the core, as in raftd/events.c.
 * They go through the world's queue, because a step may end the process. */
#include "tests/sim/daemon/raftd_side.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "proto/member.h"
#include "raftd/compaction.h"
#include "raftd/condition.h"
#include "raftd/relay.h"
#include "raftd/storage.h"
#include "storaged/disk/hash.h"
#include "tests/sim/changes.h"
#include "tests/sim/daemon/daemons.h"
#include "tests/sim/daemon/node_roles.h"
#include "tests/sim/daemon/replace.h"
#include "tests/sim/daemon/wire.h"
#include "tests/sim/network.h"
#include "tests/sim/raft_host.h"

#define LINEAGE UINT64_C(0x5eed) /* A simulated world has one cluster. */

#define CHECK_EVERY_NS (250 * NS_PER_MS)
#define ASK_EVERY_NS   NS_PER_SEC

struct snapshot_file {
	struct raft_snapshot_meta at; /* index 0: none */
	uint64_t bytes;
	uint8_t sha256[HASH_BYTES];
	int fd; /* its own */
};

struct raftd_side {
	struct node *node;
	struct task *task;
	struct storage *storage;
	int new_link_fd;
	struct compaction compaction;
	struct condition condition;
	struct lag lag;
	uint32_t unfit;			   /* as the core was told */
	struct snapshot_file newest;	   /* storaged's base */
	struct raft_snapshot_meta offered; /* not known as committed yet */
	struct snapshot_file incoming;	   /* storaged is to restore it */
	uint64_t behind_index; /* storaged needs it; the log lacks it */
	bool asking;	       /* peers, for a snapshot */
};

static void forget_file(struct snapshot_file *file)
{
	if (file->at.index > 0)
		close(file->fd);
	file->at.index = 0;
}

static void move_file(struct snapshot_file *from, struct snapshot_file *to)
{
	forget_file(to);
	*to = *from;
	from->at.index = 0;
}

/* --- proposals, reads and hints --- */

struct posted {
	struct raftd_side *side;
	struct raft_event event;
	struct raft_proposal proposals[];
};

static void refuse_proposals(const struct posted *posted)
{
	world_cover(posted->side->node->world, COVER_FULL_REFUSALS);
	for (uint32_t i = 0; i < posted->event.propose.count; i++)
		storage_answer_proposal(posted->side->storage,
					&(struct raft_proposal_done){
						.id = posted->proposals[i].id,
						.err = RFS_ERR_NOSPC});
}

static void step_posted(void *ctx)
{
	struct posted *posted = ctx;
	struct node *node = posted->side->node;

	if (posted->event.type == RAFT_EV_PROPOSE &&
	    node->world->now_ns < node->disk.full_until_ns)
		refuse_proposals(posted);
	else
		raft_host_event(node->world, node, &posted->event);
	free(posted);
}

static struct posted *post(struct raftd_side *side, struct raft_event event,
			   size_t more_bytes)
{
	struct posted *posted = malloc(sizeof(*posted) + more_bytes);

	CHECK(posted);
	posted->side = side;
	posted->event = event;
	task_post(side->task, 0, step_posted, posted);
	return posted;
}

static void on_propose(void *ctx, const struct raft_proposal *proposals,
		       uint32_t count)
{
	size_t bytes = count * sizeof(*proposals);

	for (uint32_t i = 0; i < count; i++)
		bytes += proposals[i].bytes;
	struct posted *posted =
		post(ctx, (struct raft_event){.type = RAFT_EV_PROPOSE}, bytes);
	uint8_t *data = (uint8_t *)&posted->proposals[count];

	posted->event.propose.proposals = posted->proposals;
	posted->event.propose.count = count;
	for (uint32_t i = 0; i < count; i++) {
		posted->proposals[i] = proposals[i];
		posted->proposals[i].data = data;
		data = mempcpy(data, proposals[i].data, proposals[i].bytes);
	}
}

static void on_read(void *ctx, uint64_t id, bool is_patient)
{
	const struct node *node = ((struct raftd_side *)ctx)->node;

	node_post(node->world, node->index, PROC_RAFTD, 0,
		  (struct event){
			  .kind = EVENT_RAFT_READ, .a = id, .b = is_patient});
}

static void on_filling(void *ctx, bool filling)
{
	post(ctx,
	     (struct raft_event){.type = RAFT_EV_FILLING, .filling = filling},
	     0);
}

static void on_needed(void *ctx)
{
	post(ctx, (struct raft_event){.type = RAFT_EV_NEEDED}, 0);
}

/* Only `raftfs log` uses these points. */
static void on_time_point(void *ctx, uint64_t index, struct bytes image)
{
	(void)ctx;
	(void)index;
	(void)image;
}

/* --- checkpoints of this node --- */

static void offer_snapshot(void *ctx)
{
	struct raftd_side *side = ctx;
	struct node *node = side->node;
	struct raft_snapshot_meta meta;

	if (side->offered.index <= node->disk.snapshot.index)
		side->offered.index = 0;
	side->compaction.offered = side->offered;
	if (!compaction_take_offer(&side->compaction,
				   node->host.view.commit_index, &meta))
		return;
	side->offered.index = 0;
	raft_host_note_snapshot(node->world, node, &meta, false);
}

static void on_checkpoint_taken(void *ctx,
				const DistributedFs__SnapshotMeta *meta,
				bool file_follows)
{
	struct raftd_side *side = ctx;

	(void)file_follows;
	world_cover(side->node->world, COVER_CHECKPOINTS);
	if (meta->index <= side->offered.index)
		return;
	side->offered = (struct raft_snapshot_meta){
		meta->index, meta->term, {meta->epoch, meta->ts_ns}};
	task_post(side->task, side->node->world->profile.disk_ns,
		  offer_snapshot, side);
}

static void on_snapshot_taken(void *ctx,
			      const DistributedFs__SnapshotMeta *meta, int fd)
{
	struct raftd_side *side = ctx;
	struct snapshot_file file = {
		.at = {meta->index, meta->term, {meta->epoch, meta->ts_ns}},
		.bytes = meta->bytes,
		.fd = fd};

	memcpy(file.sha256, meta->sha256.data, HASH_BYTES);
	move_file(&file, &side->newest);
	on_checkpoint_taken(side, meta, false);
}

static void want_snapshot(struct raftd_side *side)
{
	const struct raft_host *host = &side->node->host;
	const struct config *config = &side->node->world->daemons->config;
	const int64_t now_ns = task_raw_ns(side->task);

	if (storage_attached(side->storage) &&
	    compaction_is_due(config, &host->view) &&
	    compaction_ask(&side->compaction, now_ns))
		storage_want_snapshot(side->storage, host->view.log_bytes);
}

void raftd_side_want_checkpoint(struct node *node)
{
	const struct raftd_side *side = daemon_of(node)->raftd;

	if (side)
		storage_want_snapshot(side->storage, 0);
}

/* --- snapshots from peers --- */

static bool is_useful(const struct raftd_side *side, uint64_t index)
{
	const struct raft_host *host = &side->node->host;

	return index > host->commit_index ||
	       (side->behind_index > 0 && index >= side->behind_index &&
		index + 1 >= raft_log_first(host->raft));
}

static void restore(void *ctx)
{
	struct raftd_side *side = ctx;
	struct snapshot_file *file = &side->incoming;
	DistributedFs__SnapshotMeta meta = DISTRIBUTED_FS__SNAPSHOT_META__INIT;

	if (file->at.index == 0 || !storage_serving(side->storage))
		return;
	if (!is_useful(side, file->at.index)) {
		forget_file(file);
		return;
	}
	meta.index = file->at.index;
	meta.term = file->at.term;
	meta.epoch = file->at.stamp.epoch;
	meta.ts_ns = file->at.stamp.ts_ns;
	meta.bytes = file->bytes;
	meta.sha256 = (ProtobufCBinaryData){HASH_BYTES, file->sha256};
	CHECK(storage_restore(side->storage, &meta, file->fd) == RFS_ERR_OK);
}

static void note_restored(void *ctx)
{
	struct raftd_side *side = ctx;
	struct node *node = side->node;
	const struct raft_snapshot_meta at = side->incoming.at;

	if (at.index == 0)
		return;
	if (at.index >= node->disk.snapshot.index)
		move_file(&side->incoming, &side->newest);
	forget_file(&side->incoming);
	side->behind_index = 0;
	world_cover(node->world, COVER_CHECKPOINTS_RESTORED);
	raft_host_note_snapshot(node->world, node, &at, true);
}

static void on_restore_done(void *ctx, uint64_t index, enum rfs_err err)
{
	struct raftd_side *side = ctx;

	if (err == RFS_ERR_OK && index == side->incoming.at.index)
		task_post(side->task, 0, note_restored, side);
	else
		forget_file(&side->incoming);
}

/* As changes_tell_storaged() in raftd/changes.c. Without roles and outside
 * `copies`, the configuration has the members. */
static void tell_members(struct raftd_side *side)
{
	const struct raft_membership *now =
		raft_membership(side->node->host.raft);
	const struct world *world = side->node->world;
	struct config_node nodes[RAFT_NODES_MAX];
	DistributedFs__LocalMembers message =
		DISTRIBUTED_FS__LOCAL_MEMBERS__INIT;
	DistributedFs__LocalMember members[RAFT_NODES_MAX];
	DistributedFs__LocalMember *list[RAFT_NODES_MAX];
	DistributedFs__Member abouts[RAFT_NODES_MAX];

	if (now->count == 0 || (world->options.scenario != SCENARIO_COPIES &&
				!world->options.has_roles))
		return;
	node_roles_check(side->node, now);
	for (uint32_t i = 0; i < now->count; i++) {
		const struct raft_member *member = &now->members[i];

		nodes[i] = node_roles_describe(world, member);
		member_describe(&nodes[i], &abouts[i]);
		distributed_fs__local_member__init(&members[i]);
		members[i].id = member->id;
		members[i].voter = member->voter;
		members[i].voter_before = member->voter_before;
		members[i].promote = member->promote;
		members[i].about = &abouts[i];
		list[i] = &members[i];
	}
	message.index = now->index;
	message.joint = now->joint;
	message.lineage = LINEAGE;
	message.n_members = now->count;
	message.members = list;
	storage_members(side->storage, &message);
}

static void on_attached(void *ctx, uint64_t applied_index)
{
	struct raftd_side *side = ctx;

	(void)applied_index;
	side->compaction.wanted_raw_ns = 0;
	side->behind_index = 0;
	tell_members(side);
	restore(side);
}

struct transfer {
	struct raftd_side *from;
	struct node *to;
	struct snapshot_file file;
	bool asked; /* by the receiver; else the sender's core wants it */
};

/* The header went before it: its term is known there. */
static bool can_take(const struct transfer *transfer)
{
	const struct node *to = transfer->to;
	const struct raftd_side *side = daemon_of(to)->raftd;

	return side && task_runs(side->task) && !transfer->from->task->dead &&
	       storage_vouches_for(transfer->from->storage,
				   transfer->file.at.index) &&
	       side->incoming.at.index == 0 &&
	       to->disk.term >= transfer->file.at.term &&
	       to->founding.phase == RAFT_FOUNDED &&
	       !to->world->network
			->blocked[transfer->from->node->index][to->index];
}

static void report_failure(const struct node *from, const struct node *to)
{
	node_post(from->world, from->index, PROC_RAFTD,
		  world_exponential(from->world, 100 * NS_PER_MS),
		  (struct event){.kind = EVENT_RAFT_SNAPSHOT_FAILED,
				 .a = to->id});
}

static void end_transfer(void *ctx)
{
	struct transfer *transfer = ctx;
	struct raftd_side *side = daemon_of(transfer->to)->raftd;
	struct node *sender = transfer->from->node;
	const bool taken = can_take(transfer);

	if (taken && is_useful(side, transfer->file.at.index)) {
		move_file(&transfer->file, &side->incoming);
		task_post(side->task, 0, restore, side);
	}
	if (!transfer->asked && taken)
		sender->host.streaming[transfer->to->index] = false;
	else if (!transfer->asked && !transfer->from->task->dead)
		report_failure(sender, transfer->to);
	forget_file(&transfer->file);
	free(transfer);
}

/* As serve() in raftd/transfer_send.c. False: storaged was asked for one. */
static bool has_base(const struct raftd_side *side, uint64_t min_index)
{
	if (side->newest.at.index >= MAX(min_index, 1))
		return true;
	struct task *before = task_enter(side->task);

	storage_want_file(side->storage, min_index);
	task_enter(before);
	return false;
}

static void start_transfer(struct raftd_side *from, struct node *to, bool asked)
{
	struct transfer *transfer = malloc(sizeof(*transfer));

	CHECK(transfer);
	*transfer = (struct transfer){from, to, from->newest, asked};
	transfer->file.fd = dup(transfer->file.fd);
	CHECK(transfer->file.fd >= 0);
	world_cover(to->world, COVER_SNAPSHOTS_SENT);
	task_post_outside(to->world,
			  world_between(to->world, NS_PER_MS, 200 * NS_PER_MS),
			  end_transfer, transfer);
}

void raftd_side_send_snapshot(struct node *node, uint32_t to)
{
	struct raftd_side *side = daemon_of(node)->raftd;

	if (has_base(side, MIN(node->host.backlog_first,
			       raft_log_first(node->host.raft) - 1)))
		start_transfer(side, &node->world->nodes[to], false);
	else
		report_failure(node, &node->world->nodes[to]);
}

static void ask_for_snapshot(void *ctx)
{
	struct raftd_side *side = ctx;
	struct world *world = side->node->world;
	const struct node *peer =
		&world->nodes[world_between(world, 0, world->node_count - 1)];
	struct raftd_side *from = daemon_of(peer)->raftd;

	side->asking = side->behind_index > 0;
	if (!side->asking)
		return;
	if (from && from != side &&
	    has_base(from, MAX(side->behind_index,
			       raft_log_first(side->node->host.raft) - 1)))
		start_transfer(from, side->node, true);
	task_post(side->task, ASK_EVERY_NS, ask_for_snapshot, side);
}

static void on_behind(void *ctx, uint64_t index)
{
	struct raftd_side *side = ctx;

	side->behind_index = index;
	if (side->asking)
		return;
	side->asking = true;
	world_cover(side->node->world, COVER_STORAGED_BEHIND);
	world_trace(side->node->world, side->node->id,
		    "storaged needs entry %" PRIu64 ", which the log lacks",
		    index);
	task_post(side->task, ASK_EVERY_NS, ask_for_snapshot, side);
}

/* --- messages between storageds, by way of their raftds --- */

struct relayed {
	struct raftd_side *to;
	uint32_t from; /* node id */
	size_t bytes;
	uint8_t image[];
};

static void on_relay(void *ctx, DistributedFs__Relay *relay)
{
	struct raftd_side *side = ctx;

	relay_out(ctx, side->storage, side->node->id, relay);
}

static void take_relayed(void *ctx)
{
	struct relayed *relayed = ctx;
	DistributedFs__Relay *relay = distributed_fs__relay__unpack(
		NULL, relayed->bytes, relayed->image);

	CHECK(relay);
	world_cover(relayed->to->node->world, COVER_RELAYS);
	relay_in((struct peers *)relayed->to, relayed->to->storage,
		 relayed->from, relay);
	distributed_fs__relay__free_unpacked(relay, NULL);
	free(relayed);
}

REPLACE(peers_send_frame, send_to_peer);

/* `peers` is the sender's raftd_side. */
enum rfs_err send_to_peer(struct peers *peers, uint32_t id,
			  enum frame_type type, const ProtobufCMessage *message)
{
	const struct node *node = ((struct raftd_side *)peers)->node;
	struct world *world = node->world;
	struct raftd_side *to = world->daemons->nodes[id - 1].raftd;

	CHECK(type == FRAME_RELAY);
	if (!to)
		return RFS_ERR_CLOSED;
	if (world->network->blocked[node->index][id - 1])
		return world->network->stalling ? RFS_ERR_OK : RFS_ERR_CLOSED;
	const size_t bytes = protobuf_c_message_get_packed_size(message);
	struct relayed *relayed = malloc(sizeof(*relayed) + bytes);

	CHECK(relayed);
	*relayed = (struct relayed){to, node->id, bytes};
	protobuf_c_message_pack(message, relayed->image);
	task_post(to->task, network_delay(world, node->index, id - 1),
		  take_relayed, relayed);
	return RFS_ERR_OK;
}

/* --- life --- */

/* As check_condition() in raftd/loop.c, but only a leader pings its storaged.
 */
static void check_condition(void *ctx)
{
	struct raftd_side *side = ctx;
	struct node *node = side->node;
	const int64_t now_ns = task_raw_ns(side->task);
	const struct condition_facts facts = {
		.disk_full = node->disk.full_until_ns > node->world->now_ns,
		.served = storage_serving(side->storage) &&
			  side->behind_index == 0,
		.commit_index = node->host.view.commit_index,
		.applied_index = storage_applied(side->storage),
		.asked_raw_ns = storage_asked_raw_ns(side->storage),
	};
	const uint32_t unfit =
		condition_note(&side->condition, &facts, now_ns) |
		node_roles_look(node);

	task_post(side->task, CHECK_EVERY_NS, check_condition, side);
	const struct lag_facts progress = storage_lag_facts(side->storage);

	if (lag_note(&side->lag, &node->host.view, &progress, now_ns))
		post(side,
		     (struct raft_event){.type = RAFT_EV_BUDGET,
					 .budget = side->lag.budget},
		     0);
	if (node->host.view.role == RAFT_LEADER)
		storage_ask(side->storage, now_ns);
	if (unfit == side->unfit)
		return;
	if (unfit && node->host.view.role == RAFT_LEADER)
		world_cover(node->world, COVER_LEADERS_UNFIT);
	world_trace(node->world, node->id, "unfit to lead: %x", unfit);
	side->unfit = unfit;
	post(side, (struct raft_event){.type = RAFT_EV_HOST, .unfit = unfit},
	     0);
}

static void on_contradicted(void *ctx, uint64_t index)
{
	const struct node *node = ((struct raftd_side *)ctx)->node;

	world_violate(node->world, node->id, "contradiction",
		      "gives up its state at entry %" PRIu64
		      ", and no majority went back",
		      index);
}

struct lag_facts raftd_side_lag_facts(const struct node *node)
{
	return storage_lag_facts(daemon_of(node)->raftd->storage);
}

struct lag raftd_side_lag(const struct node *node)
{
	const struct raftd_side *side = daemon_of(node)->raftd;
	const struct lag_facts facts = storage_lag_facts(side->storage);
	struct lag lag = side->lag;

	lag_note(&lag, &node->host.view, &facts, task_raw_ns(side->task));
	return lag;
}

static const struct storage_events events_of_storaged = {
	.attached = on_attached,
	.propose = on_propose,
	.read = on_read,
	.checkpoint_taken = on_checkpoint_taken,
	.snapshot_taken = on_snapshot_taken,
	.restore_done = on_restore_done,
	.filling = on_filling,
	.needed = on_needed,
	.time_point = on_time_point,
	.relay = on_relay,
	.behind = on_behind,
	.contradicted = on_contradicted,
};

void raftd_side_tell(struct node *node)
{
	struct raftd_side *side = daemon_of(node)->raftd;
	const struct raft_host *host = &node->host;
	struct task *before = task_enter(side->task);

	if (host->effects.membership_changed)
		tell_members(side);
	storage_stream(side->storage, host->raft, &host->view);
	for (uint32_t i = 0; i < host->effects.proposal_count; i++)
		if (!changes_answered(node->world, node,
				      &host->effects.proposals[i]))
			storage_answer_proposal(side->storage,
						&host->effects.proposals[i]);
	for (uint32_t i = 0; i < host->effects.read_count; i++)
		storage_read_done(side->storage, &host->effects.reads[i]);
	want_snapshot(side);
	if (side->offered.index > 0 &&
	    side->offered.index <= host->view.commit_index)
		task_post(side->task, 0, offer_snapshot, side);
	task_enter(before);
}

static void take_link(void *ctx)
{
	struct raftd_side *side = ctx;

	if (side->new_link_fd >= 0)
		storage_link(side->storage, side->new_link_fd);
	side->new_link_fd = -1;
}

int raftd_side_link(struct raftd_side *side, struct task *storaged)
{
	int fd;

	wire_pair(side->task, storaged, &side->new_link_fd, &fd);
	task_post(side->task, NODE_IPC_NS, take_link, side);
	return fd;
}

struct raftd_side *raftd_side_new(struct node *node)
{
	struct raftd_side *side = calloc(1, sizeof(*side));

	CHECK(side);
	side->node = node;
	side->task = task_new(node->world, node, &node->procs[PROC_RAFTD],
			      &node->clock, "raftd");
	struct task *before = task_enter(side->task);

	side->storage =
		storage_new(side->task->loop, &events_of_storaged, side);
	task_enter(before);
	CHECK(side->storage);
	storage_stream(side->storage, node->host.raft, &node->host.view);
	condition_init(&side->condition, task_raw_ns(side->task));
	task_post(side->task, CHECK_EVERY_NS, check_condition, side);
	return side;
}

void raftd_side_end(struct raftd_side *side)
{
	side->task->dead = true;
	wire_close_all(side->task);
	forget_file(&side->newest);
	forget_file(&side->incoming);
}
