/* Callbacks of the parts of raftd, each of which becomes an event of the raft.
 */
#include "raftd/events.h"

#include "common/os/clock.h"
#include "raftd/control.h"
#include "raftd/loop_state.h"
#include "raftd/relay.h"
#include "raftd/step.h"

#define ROOM_WAIT_NS (5 * NS_PER_SEC)

void events_persisted(void *ctx, uint64_t index, uint64_t term)
{
	const struct raft_event event = {
		.type = RAFT_EV_PERSISTED,
		.persisted = {.index = index, .term = term},
	};

	step_post(ctx, &event);
}

/* The entries are borrowed, so the event cannot wait for term and vote. */
bool events_recalled(void *ctx, const struct raft_recalled *recalled)
{
	struct loop *loop = ctx;

	if (loop->holding)
		return recalled->asked.term != loop->view.term;
	step_post(loop, &(struct raft_event){.type = RAFT_EV_RECALLED,
					     .recalled = recalled});
	return true;
}

static uint64_t record_bytes(const struct raft_message *message)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < message->append.count; i++)
		bytes += wal_record_bytes(message->append.entries[i].bytes);
	return bytes;
}

static void on_message(void *ctx, const struct raft_message *message)
{
	struct loop *loop = ctx;
	struct raft_message empty;
	struct raft_event event = {
		.type = RAFT_EV_RECEIVE,
		.message = message,
	};

	/* Without room for them, entries count as lost on the way. The rest of
	 * the message still serves as a heartbeat. */
	if (message->type == RAFT_MSG_APPEND &&
	    !disk_has_room(loop->disk, record_bytes(message))) {
		empty = *message;
		empty.append.count = 0;
		event.message = &empty;
	}
	step_post(loop, &event);
}

static void on_lost(void *ctx, uint32_t node)
{
	struct loop *loop = ctx;
	const struct raft_event event = {
		.type = RAFT_EV_PEER_LOST,
		.peer = node,
	};

	transfer_peer_lost(loop->transfer, node);
	questions_lost(&loop->questions, node);
	reports_lost(loop->reports, node);
	step_post(loop, &event);
}

static void on_death(void *ctx, uint32_t node, uint64_t term_led)
{
	const struct raft_event event = {
		.type = RAFT_EV_DEATH,
		.death = {.node = node, .term_led = term_led},
	};

	step_post(ctx, &event);
}

static void on_rtt(void *ctx, uint32_t node, enum raft_rtt_from from,
		   int64_t rtt_ns)
{
	const struct raft_event event = {
		.type = RAFT_EV_RTT,
		.rtt = {.peer = node, .rtt_ns = rtt_ns, .from = from},
	};

	step_post(ctx, &event);
}

static void on_members(void *ctx, uint32_t node, const void *image,
		       size_t bytes)
{
	struct loop *loop = ctx;

	changes_shown(&loop->changes, node, image, bytes, &loop->view);
}

static void on_removed(void *ctx, uint32_t node, uint64_t index)
{
	struct loop *loop = ctx;

	changes_removed(&loop->changes, node, index);
}

static void on_forgotten(void *ctx, uint32_t node)
{
	struct loop *loop = ctx;

	changes_forgotten(&loop->changes, node);
}

static void on_chunk(void *ctx, uint32_t node,
		     const DistributedFs__SnapshotChunk *chunk)
{
	struct loop *loop = ctx;

	/* A founder that may not vote must not install a snapshot either. */
	if (loop->view.founding.phase == RAFT_FOUNDED)
		transfer_chunk(loop->transfer, node, chunk);
}

static void on_ack(void *ctx, uint32_t node,
		   const DistributedFs__SnapshotAck *ack)
{
	struct loop *loop = ctx;

	transfer_ack(loop->transfer, node, ack);
}

static void on_peers_relay(void *ctx, uint32_t node,
			   DistributedFs__Relay *relay)
{
	struct loop *loop = ctx;

	relay_in(loop->peers, loop->storage, node, relay);
}

const struct peers_events events_of_peers = {
	.message = on_message,
	.lost = on_lost,
	.death = on_death,
	.rtt = on_rtt,
	.chunk = on_chunk,
	.ack = on_ack,
	.members = on_members,
	.removed = on_removed,
	.forgotten = on_forgotten,
	.control = control_asked,
	.control_done = control_done,
	.relay = on_peers_relay,
};

static void on_attached(void *ctx, uint64_t applied_index)
{
	struct loop *loop = ctx;

	(void)applied_index;
	loop->compaction.wanted_raw_ns = 0;
	changes_tell_storaged(&loop->changes);
	transfer_attached(loop->transfer);
}

static void on_filling(void *ctx, bool filling)
{
	const struct raft_event event = {
		.type = RAFT_EV_FILLING,
		.filling = filling,
	};

	step_post(ctx, &event);
}

static void on_scrub(void *ctx, uint64_t number)
{
	const struct loop *loop = ctx;

	scrub_hurry(loop->scrub, number);
}

static void on_hand_over(void *ctx, uint32_t node)
{
	struct loop *loop = ctx;

	if (raft_transfer_answer(loop->raft, node, false) == RAFT_TRANSFER_OK)
		step_post(loop, &(struct raft_event){.type = RAFT_EV_TRANSFER,
						     .peer = node});
}

static void on_needed(void *ctx)
{
	step_post(ctx, &(struct raft_event){.type = RAFT_EV_NEEDED});
}

static void on_time_point(void *ctx, uint64_t index, struct bytes image)
{
	struct loop *loop = ctx;

	timepoints_add(logpage_points(loop->logpage), loop->view.first_index,
		       index, image);
}

static void refuse_proposals(struct loop *loop,
			     const struct raft_proposal *proposals,
			     uint32_t count, enum rfs_err err)
{
	for (uint32_t i = 0; i < count; i++)
		storage_answer_proposal(loop->storage,
					&(struct raft_proposal_done){
						.id = proposals[i].id,
						.err = err,
					});
}

/* A checkpoint usually makes room in a moment, so storaged tries again at
 * first. */
static enum rfs_err find_room(struct loop *loop,
			      const struct raft_proposal *proposals,
			      uint32_t count)
{
	uint64_t bytes = DISK_RESERVE_BYTES;

	for (uint32_t i = 0; i < count; i++)
		bytes += wal_record_bytes(proposals[i].bytes);
	if (disk_has_room(loop->disk, bytes)) {
		loop->no_room_raw_ns = 0;
		return RFS_ERR_OK;
	}
	if (loop->no_room_raw_ns == 0)
		loop->no_room_raw_ns = clock_raw_ns();
	return disk_needs_checkpoint(loop->disk) &&
			       clock_raw_ns() - loop->no_room_raw_ns <
				       ROOM_WAIT_NS
		       ? RFS_ERR_FULL
		       : RFS_ERR_NOSPC;
}

static void on_propose(void *ctx, const struct raft_proposal *proposals,
		       uint32_t count)
{
	struct loop *loop = ctx;
	const struct raft_event event = {
		.type = RAFT_EV_PROPOSE,
		.propose = {.proposals = proposals, .count = count},
	};

	/* While term and vote are being written, this node is not the leader.
	 */
	const enum rfs_err err = loop->stopping || loop->holding
					 ? RFS_ERR_NOT_LEADER
					 : find_room(loop, proposals, count);

	if (err != RFS_ERR_OK)
		refuse_proposals(loop, proposals, count, err);
	else
		step_post(loop, &event);
}

static void on_read(void *ctx, uint64_t id, bool is_patient)
{
	struct loop *loop = ctx;
	const struct raft_event event = {
		.type = RAFT_EV_READ,
		.read = {.id = id, .is_patient = is_patient},
	};

	if (loop->holding)
		storage_read_done(loop->storage,
				  &(struct raft_read_done){
					  .id = id,
					  .err = RFS_ERR_NOT_LEADER,
				  });
	else
		step_post(loop, &event);
}

static void on_snapshot_taken(void *ctx,
			      const DistributedFs__SnapshotMeta *meta, int fd)
{
	struct loop *loop = ctx;

	transfer_taken(loop->transfer, meta, fd);
}

static void on_checkpoint_taken(void *ctx,
				const DistributedFs__SnapshotMeta *meta,
				bool file_follows)
{
	struct loop *loop = ctx;

	transfer_checkpoint(loop->transfer, meta, file_follows);
}

static void on_vouched(void *ctx)
{
	struct loop *loop = ctx;

	transfer_vouched(loop->transfer);
}

static void on_no_snapshot(void *ctx)
{
	struct loop *loop = ctx;

	transfer_withdraw(loop->transfer);
}

static void on_restore_done(void *ctx, uint64_t index, enum rfs_err err)
{
	struct loop *loop = ctx;

	transfer_restore_done(loop->transfer, index, err);
}

static void on_behind(void *ctx, uint64_t index)
{
	struct loop *loop = ctx;

	transfer_behind(loop->transfer, index);
}

static void on_contradicted(void *ctx, uint64_t index)
{
	struct loop *loop = ctx;

	dropped_note(loop->dir, &loop->dropped, index, loop->view.leader);
}

static void on_storage_relay(void *ctx, DistributedFs__Relay *relay)
{
	struct loop *loop = ctx;

	relay_out(loop->peers, loop->storage, config_self(loop->config)->id,
		  relay);
}

const struct storage_events events_of_storage = {
	.attached = on_attached,
	.propose = on_propose,
	.read = on_read,
	.checkpoint_taken = on_checkpoint_taken,
	.snapshot_taken = on_snapshot_taken,
	.vouched = on_vouched,
	.no_snapshot = on_no_snapshot,
	.restore_done = on_restore_done,
	.behind = on_behind,
	.contradicted = on_contradicted,
	.filling = on_filling,
	.hand_over = on_hand_over,
	.scrub = on_scrub,
	.needed = on_needed,
	.time_point = on_time_point,
	.relay = on_storage_relay,
};

/* The note is durable, so a start goes by it. The raft compacts only after a
 * commit, for which a full log has no room (D13). The noted entry itself stays
 * until it is durable: it shows a start whether later entries are stale. */
static void free_covered(struct loop *loop,
			 const struct raft_snapshot_meta *meta)
{
	const bool held = meta->index <= loop->view.durable_index &&
			  !raft_log_clashes(loop->raft, meta);

	disk_compact(loop->disk, held ? meta->index : meta->index - 1);
}

static void on_taken(void *ctx, const struct raft_snapshot_meta *meta)
{
	struct loop *loop = ctx;

	free_covered(loop, meta);
	if (meta->index <= loop->view.snapshot_index)
		return; /* storaged offers it at each attach; the raft has it */
	loop->compaction.offered = *meta;
	step_offer_snapshot(loop);
}

static void on_installed(void *ctx, const struct raft_snapshot_meta *meta,
			 const struct raft_membership *membership,
			 const struct raft_window *window)
{
	struct loop *loop = ctx;
	const struct raft_event event = {
		.type = RAFT_EV_SNAPSHOT_INSTALLED,
		.snapshot = *meta,
		.membership = membership != NULL ? &loop->installed : NULL,
		.window = window != NULL ? &loop->installed_window : NULL,
	};

	/* Both are borrowed for this call, but the event may have to wait. */
	if (membership != NULL)
		loop->installed = *membership;
	if (window != NULL)
		loop->installed_window = *window;
	free_covered(loop, meta);
	step_post(loop, &event);
}

static void on_failed(void *ctx, uint32_t node)
{
	const struct raft_event event = {
		.type = RAFT_EV_SNAPSHOT_FAILED,
		.peer = node,
	};

	step_post(ctx, &event);
}

static void on_moved(void *ctx, uint32_t node, uint64_t bytes)
{
	const struct raft_event event = {
		.type = RAFT_EV_SNAPSHOT_MOVED,
		.moved = {.peer = node, .bytes = bytes},
	};

	step_post(ctx, &event);
}

static bool on_log_at(void *ctx, uint64_t index,
		      struct raft_membership *membership,
		      struct raft_window *window)
{
	struct loop *loop = ctx;

	return raft_membership_at(loop->raft, index, membership) &&
	       raft_window_at(loop->raft, index, window);
}

const struct transfer_events events_of_transfer = {
	.log_at = on_log_at,
	.taken = on_taken,
	.installed = on_installed,
	.failed = on_failed,
	.moved = on_moved,
};

/* ---- the scrubber ---- */

static const struct raft_entry *on_entry(void *ctx, uint64_t index)
{
	struct loop *loop = ctx;

	return raft_log_at(loop->raft, index);
}

static uint64_t on_covered(void *ctx)
{
	struct loop *loop = ctx;

	return loop->view.snapshot_index;
}

static void on_want_snapshot(void *ctx)
{
	struct loop *loop = ctx;

	if (storage_attached(loop->storage))
		storage_want_snapshot(loop->storage, loop->view.log_bytes);
}

static void on_scrubbed(void *ctx, uint64_t number)
{
	const struct loop *loop = ctx;

	storage_scrubbed(loop->storage, number);
}

const struct scrub_events events_of_scrub = {
	.entry = on_entry,
	.covered_index = on_covered,
	.want_snapshot = on_want_snapshot,
	.hurried_pass_ended = on_scrubbed,
};
