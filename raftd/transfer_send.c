/* Snapshots that go to peers. */
#include "raftd/transfer.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/os/sectors.h"
#include "raftd/transfer_state.h"

#define RETRY_NS (1 * NS_PER_SEC)

static const struct flow_window_limits window_limits = {
	.min_bytes = 2 * (uint64_t)TRANSFER_CHUNK_BYTES,
	.max_bytes = TRANSFER_IN_FLIGHT * (uint64_t)TRANSFER_CHUNK_BYTES,
	.delay_ns = NS_PER_SEC,
};

static int64_t *sent_time_at(struct outgoing *out, uint64_t offset)
{
	return &out->sent_raw_ns[offset / TRANSFER_CHUNK_BYTES %
				 TRANSFER_IN_FLIGHT];
}

/* Nothing is in flight any more, and the stream continues there. */
static void resume_at(struct outgoing *out, uint64_t offset)
{
	flow_window_dropped(&out->window, out->window.flight_bytes);
	out->sent = offset;
}

static struct outgoing *outgoing_to(struct transfer *transfer, uint32_t node)
{
	struct outgoing *unused = NULL;

	for (uint32_t i = 0; i < ROSTER_NODES_MAX; i++) {
		if (transfer->out[i].node == node)
			return &transfer->out[i];
		/* The place of a removed node is free for another. */
		if (!transfer->out[i].active && !transfer->out[i].reading &&
		    unused == NULL)
			unused = &transfer->out[i];
	}
	CHECK(unused != NULL);
	*unused = (struct outgoing){.transfer = transfer, .node = node};
	return unused;
}

static void close_outgoing(struct outgoing *out)
{
	transfer_close(out->transfer, out->fd);
	free(out->chunk);
	*out = (struct outgoing){.transfer = out->transfer,
				 .node = out->node,
				 .again_raw_ns = out->again_raw_ns};
}

static void stop_sending(struct transfer *transfer, struct outgoing *out,
			 const char *why)
{
	bool for_raft = out->for_raft;
	uint32_t node = out->node;

	out->active = false;
	transfer->sending_count--;
	out->again_raw_ns = why ? clock_raw_ns() + RETRY_NS : 0;
	if (!out->reading)
		close_outgoing(out);
	if (why == NULL)
		return;
	log_warn("snapshot: sending to %s failed: %s",
		 transfer_node_name(transfer, node), why);
	if (for_raft)
		transfer->events->failed(transfer->ctx, node);
}

/* False: not now (the queue is full, or the peer is gone). */
static bool send_chunk(struct transfer *transfer, struct outgoing *out,
		       size_t bytes)
{
	DistributedFs__SnapshotChunk chunk =
		DISTRIBUTED_FS__SNAPSHOT_CHUNK__INIT;
	DistributedFs__SnapshotMeta meta;
	uint8_t window[RAFT_WINDOW_BYTES_MAX];

	transfer_meta_to_wire(&out->meta, window, &meta);
	chunk.meta = &meta;
	chunk.offset = out->sent;
	chunk.data.data = out->chunk;
	chunk.data.len = bytes;
	return peers_send_frame(transfer->peers, out->node,
				FRAME_PEER_SNAPSHOT_CHUNK,
				&chunk.base) == RFS_ERR_OK;
}

static void read_work(struct work *work)
{
	struct outgoing *out = (struct outgoing *)work;
	uint32_t bad_count = 0;

	/* The receiver finds a bad sector by the hash: see drop_newest(). */
	out->read_bytes =
		sectors_read_remains(out->fd, out->chunk, TRANSFER_CHUNK_BYTES,
				     (off_t)out->read_offset, &bad_count);
	if (out->read_bytes <= 0)
		log_errno("snapshot: reading at offset %ju",
			  (uintmax_t)out->read_offset);
}

static void send_more(struct transfer *transfer, struct outgoing *out);

static void read_done(struct work *work)
{
	struct outgoing *out = (struct outgoing *)work;
	struct transfer *transfer = out->transfer;

	out->reading = false;
	if (!out->active) { /* stopped meanwhile */
		close_outgoing(out);
		return;
	}
	if (out->read_bytes <= 0) {
		stop_sending(transfer, out, "cannot read it");
		return;
	}
	/* Anything else than what comes next was asked for before the receiver
	 * said that it holds less. */
	if (out->asked_where && out->read_offset == out->sent) {
		if (!send_chunk(transfer, out, (size_t)out->read_bytes))
			return;
		*sent_time_at(out, out->sent) = clock_raw_ns();
		flow_window_begin(&out->window, (uint64_t)out->read_bytes,
				  clock_raw_ns());
		out->sent += (uint64_t)out->read_bytes;
	}
	send_more(transfer, out);
}

static bool awaits_vouch(const struct outgoing *out)
{
	return out->sent + TRANSFER_CHUNK_BYTES >= out->meta.bytes &&
	       !storage_vouches_for(out->transfer->storage, out->meta.at.index);
}

/* One read at a time; each, when it has been sent, begins the next. */
static void send_more(struct transfer *transfer, struct outgoing *out)
{
	if (!out->asked_where || out->reading || out->sent >= out->meta.bytes ||
	    awaits_vouch(out) || !flow_window_has_room(&out->window))
		return;
	out->reading = true;
	out->read_offset = out->sent;
	out->read.run = read_work;
	out->read.done = read_done;
	work_submit(transfer->bulk_worker, &out->read);
}

static void start_sending(struct transfer *transfer, uint32_t node,
			  bool for_raft)
{
	struct outgoing *out = outgoing_to(transfer, node);

	/* If it cannot start now, the raft or the asking peer comes again. */
	if (out->reading || clock_raw_ns() < out->again_raw_ns)
		return;
	*out = (struct outgoing){
		.transfer = transfer,
		.node = node,
		.active = true,
		.for_raft = for_raft,
		.meta = transfer->newest,
		.fd = dup(transfer->newest_fd),
		.chunk = malloc(TRANSFER_CHUNK_BYTES),
		.progress_raw_ns = clock_raw_ns(),
		.patience_ns = RETRY_NS,
	};
	flow_window_init(&out->window, &window_limits);
	transfer->sending_count++;
	CHECK(out->fd >= 0);
	CHECK(out->chunk != NULL);
	/* An empty chunk asks how much of it is there; each tick repeats it. */
	send_chunk(transfer, out, 0);
}

/* Send a base at min_index or later. If ours is older, have a new one made:
 * the raft or the asking peer comes again. */
static void serve(struct transfer *transfer, uint32_t node, uint64_t min_index,
		  bool for_raft)
{
	struct outgoing *out = outgoing_to(transfer, node);

	if (!transfer_is_connected(transfer, node))
		return;
	transfer->wanted_raw_ns = clock_raw_ns();
	if (out->active && !out->begun && out->meta.at.index < min_index)
		stop_sending(transfer, out, NULL);
	if (out->active)
		return;
	if (transfer->newest_fd >= 0 && transfer->newest.at.index >= min_index)
		start_sending(transfer, node, for_raft);
	else
		storage_want_file(transfer->storage,
				  MAX(min_index, transfer->useless_index + 1));
}

void transfer_send(struct transfer *transfer, uint32_t node, uint64_t min_index)
{
	serve(transfer, node, min_index, true);
}

/* The peer received all of it, and the hash does not match: our file is
 * damaged. Have storaged make another one. */
static void drop_newest(struct transfer *transfer, uint32_t node)
{
	if (transfer->newest_fd < 0)
		return;
	log_error("snapshot: %s found %ju damaged: requesting another one",
		  transfer_node_name(transfer, node),
		  (uintmax_t)transfer->newest.at.index);
	close(transfer->newest_fd);
	transfer->newest_fd = -1;
	transfer->useless_index = transfer->newest.at.index;
	storage_want_file(transfer->storage, transfer->useless_index + 1);
}

static void note_progress(struct transfer *transfer, struct outgoing *out,
			  uint64_t offset)
{
	const int64_t now_ns = clock_raw_ns();

	if (!out->begun && offset < out->meta.bytes) {
		out->begun = true;
		log_notice("snapshot: sending %ju (%ju bytes) to %s",
			   (uintmax_t)out->meta.at.index,
			   (uintmax_t)out->meta.bytes,
			   transfer_node_name(transfer, out->node));
	}
	if (out->begun && offset > out->acked) {
		transfer->sent_raw_ns = out->progress_raw_ns = now_ns;
		out->patience_ns = RETRY_NS;
		out->complained = false;
	} else if (now_ns - out->progress_raw_ns > out->patience_ns) {
		/* The peer answers, so what was sent is lost. The patience
		 * doubles, or repetitions would fill a slow link. */
		out->patience_ns = 2 * (now_ns - out->progress_raw_ns);
		resume_at(out, offset);
	}
	out->sent = MAX(out->sent, offset);
	if (out->window.flight_bytes > out->sent - offset)
		flow_window_arrived(&out->window,
				    out->window.flight_bytes -
					    (out->sent - offset),
				    *sent_time_at(out, out->acked), now_ns);
	out->acked = offset;
}

void transfer_ack(struct transfer *transfer, uint32_t node,
		  const DistributedFs__SnapshotAck *ack)
{
	struct outgoing *out = outgoing_to(transfer, node);

	if (ack->index == 0) {
		serve(transfer, node, ack->next_offset, false);
		return;
	}
	if (ack->err == RFS_ERR_CORRUPT &&
	    ack->index == transfer->newest.at.index)
		drop_newest(transfer, node);
	if (!out->active || ack->index != out->meta.at.index ||
	    ack->next_offset > out->meta.bytes)
		return;
	if (ack->err != RFS_ERR_OK) {
		stop_sending(transfer, out,
			     rfs_err_text((enum rfs_err)ack->err));
		return;
	}
	if (!out->asked_where || ack->next_offset < out->acked) {
		out->asked_where = true;
		resume_at(out, ack->next_offset);
	}
	note_progress(transfer, out, ack->next_offset);
	if (out->acked == out->meta.bytes) {
		if (out->begun)
			log_notice("snapshot: %s has received %ju completely",
				   transfer_node_name(transfer, node),
				   (uintmax_t)out->meta.at.index);
		stop_sending(transfer, out, NULL);
		return;
	}
	send_more(transfer, out);
	if (out->for_raft)
		transfer->events->moved(transfer->ctx, node, out->acked);
}

void transfer_vouched(struct transfer *transfer)
{
	for (uint32_t i = 0; i < ROSTER_NODES_MAX; i++)
		if (transfer->out[i].active && transfer->out[i].asked_where)
			send_more(transfer, &transfer->out[i]);
}

void transfer_peer_lost(struct transfer *transfer, uint32_t node)
{
	struct outgoing *out = outgoing_to(transfer, node);

	out->asked_where = false;
}

void transfer_send_follow(struct transfer *transfer,
			  const struct raft_view *view)
{
	if (view->role != RAFT_LEADER || transfer->sending_count == 0)
		return;
	for (uint32_t i = 0; i < view->peer_count; i++) {
		const struct raft_peer_view *peer = &view->peers[i];

		for (uint32_t k = 0; k < ROSTER_NODES_MAX; k++) {
			struct outgoing *out = &transfer->out[k];

			if (out->active && out->for_raft &&
			    out->node == peer->id && !peer->snapshotting &&
			    !out->begun)
				stop_sending(transfer, out, NULL);
		}
	}
}

void transfer_withdraw(struct transfer *transfer)
{
	if (transfer->newest_fd >= 0) {
		log_notice("snapshot: storaged has given up %ju; it is no "
			   "longer sent",
			   (uintmax_t)transfer->newest.at.index);
		transfer_close(transfer, transfer->newest_fd);
	}
	transfer->newest_fd = -1;
	for (uint32_t i = 0; i < ROSTER_NODES_MAX; i++) {
		if (transfer->out[i].active)
			stop_sending(transfer, &transfer->out[i],
				     "storaged has given it up");
	}
}

bool transfer_progress(const struct transfer *transfer, uint32_t node,
		       uint64_t *sent_bytes, uint64_t *bytes)
{
	for (uint32_t i = 0; i < ROSTER_NODES_MAX; i++) {
		const struct outgoing *out = &transfer->out[i];

		if (!out->active || out->node != node)
			continue;
		*sent_bytes = out->acked;
		*bytes = out->meta.bytes;
		return true;
	}
	return false;
}

static void keep_going(struct transfer *transfer, struct outgoing *out,
		       int64_t now_raw_ns)
{
	const int64_t stalled_ns = now_raw_ns - out->progress_raw_ns;

	if (stalled_ns > RAFT_CATCHUP_SILENCE_NS) {
		stop_sending(transfer, out, "no progress");
		return;
	}
	if (stalled_ns > TRANSFER_STALL_NS && !out->begun) {
		stop_sending(transfer, out, NULL); /* it is busy with another */
		return;
	}
	if (stalled_ns > TRANSFER_STALL_NS && !out->complained) {
		out->complained = true;
		log_warn("snapshot: sending to %s waits: %s",
			 transfer_node_name(transfer, out->node),
			 awaits_vouch(out) ? "no majority confirms this state"
					   : "no progress");
	}
	if (stalled_ns > RETRY_NS || !out->asked_where)
		send_chunk(transfer, out, 0);
}

void transfer_send_tick(struct transfer *transfer, int64_t now_raw_ns)
{
	for (uint32_t i = 0; i < ROSTER_NODES_MAX; i++)
		if (transfer->out[i].active)
			keep_going(transfer, &transfer->out[i], now_raw_ns);
}

void transfer_send_fini(struct transfer *transfer)
{
	for (uint32_t i = 0; i < ROSTER_NODES_MAX; i++) {
		if (transfer->out[i].chunk)
			close_outgoing(&transfer->out[i]);
	}
}
