/* Notes storaged's snapshots and asks peers for the one that it lacks. Sending
 * and receiving are transfer_send.c and transfer_receive.c. */
#include "raftd/transfer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "raftd/convert.h"
#include "raftd/transfer_state.h"

#define TICK_SEC 1.0

/* ---- noting what storaged has ---- */

static void on_checkpoint_noted(struct transfer *transfer,
				const struct snapfile_meta *meta,
				enum rfs_err err)
{
	/* Without the note the log must not be compacted; storaged will offer
	 * another checkpoint later. */
	if (err == RFS_ERR_OK)
		transfer->events->taken(transfer->ctx, &meta->at);
}

/* False: our log does not reach there. */
static bool add_from_log(struct transfer *transfer, struct snapfile_meta *meta)
{
	struct raft_membership membership;

	if (!transfer->events->log_at(transfer->ctx, meta->at.index,
				      &membership, &meta->window))
		return false;
	meta->membership_bytes = 0; /* a joiner may know of nobody yet */
	if (membership.count > 0)
		meta->membership_bytes =
			raft_membership_encode(&membership, meta->membership);
	return true;
}

/* Add the members and leases at its index. The log may be cut beyond it, so
 * earlier descriptions come first. False: they are not known. */
static bool describe(struct transfer *transfer, struct snapfile_meta *meta)
{
	const struct snapfile_meta *const earlier[] = {
		&transfer->noted, &transfer->announced, &transfer->newest};

	for (size_t i = 0; i < sizeof(earlier) / sizeof(earlier[0]); i++) {
		if (earlier[i]->at.index != meta->at.index)
			continue;
		meta->membership_bytes = earlier[i]->membership_bytes;
		memcpy(meta->membership, earlier[i]->membership,
		       sizeof(meta->membership));
		meta->window = earlier[i]->window;
		return true;
	}
	if (add_from_log(transfer, meta))
		return true;
	if (meta->at.index > transfer->noted.at.index)
		log_warn("snapshot: storaged's snapshot at %ju is outside the "
			 "log",
			 (uintmax_t)meta->at.index);
	return false;
}

/* The note never goes back: the log stands on what it names. */
static void note_checkpoint(struct transfer *transfer,
			    const struct snapfile_meta *meta)
{
	if (meta->at.index > transfer->noted.at.index &&
	    meta->at.index >= transfer->noting_index)
		transfer_note(transfer, meta, on_checkpoint_noted);
}

void transfer_checkpoint(struct transfer *transfer,
			 const DistributedFs__SnapshotMeta *wire,
			 bool file_follows)
{
	struct snapfile_meta meta = {.bytes = wire->bytes};

	convert_parse_meta(wire, &meta.at);
	if (meta.at.index == 0 || !describe(transfer, &meta))
		return;
	if (file_follows)
		transfer->announced = meta;
	note_checkpoint(transfer, &meta);
}

void transfer_taken(struct transfer *transfer,
		    const DistributedFs__SnapshotMeta *wire, int fd)
{
	struct snapfile_meta meta;
	struct stat st;

	if (!transfer_meta_from_wire(wire, &meta) || fstat(fd, &st) != 0 ||
	    (uint64_t)st.st_size != meta.bytes) {
		log_error("snapshot: storaged's snapshot at %ju does not match "
			  "its description",
			  (uintmax_t)wire->index);
		close(fd);
		return;
	}
	if (describe(transfer, &meta)) {
		transfer_take_newest(transfer, &meta, fd);
		note_checkpoint(transfer, &meta);
		return;
	}
	if (meta.at.index < transfer->noted.at.index)
		transfer->useless_index = meta.at.index;
	close(fd);
	/* storaged has deleted the base before it, whose space must be free. */
	transfer_take_newest(transfer, &(struct snapfile_meta){0}, -1);
}

/* ---- asking ---- */

static void ask(struct transfer *transfer)
{
	DistributedFs__SnapshotAck request = DISTRIBUTED_FS__SNAPSHOT_ACK__INIT;
	const struct roster *roster = transfer->roster;
	const struct config_node *node =
		&roster->nodes[transfer->ask_next++ % roster->count];

	/* The snapshot must cover the entry needed and reach our log. */
	request.next_offset = transfer->log_first_index - 1;
	if (request.next_offset < transfer->behind_index)
		request.next_offset = transfer->behind_index;
	/* There is no link to this node itself: that attempt fails. */
	if (peers_send_frame(transfer->peers, node->id, FRAME_PEER_SNAPSHOT_ACK,
			     &request.base) == RFS_ERR_OK)
		log_info("snapshot: asked %s for its newest", node->name);
}

void transfer_behind(struct transfer *transfer, uint64_t index,
		     uint64_t log_first_index)
{
	if (transfer->behind_index == 0)
		log_notice("snapshot: storaged needs entry %ju, which the log "
			   "no longer holds: asking the peers for a snapshot",
			   (uintmax_t)index);
	transfer->behind_index = index;
	transfer->log_first_index = log_first_index;
}

bool transfer_is_awaited(const struct transfer *transfer)
{
	return transfer->behind_index > 0;
}

void transfer_set_commit(struct transfer *transfer, uint64_t commit_index)
{
	transfer->commit_index = commit_index;
}

static void on_tick(struct ev_loop *ev, ev_timer *timer, int revents)
{
	struct transfer *transfer = timer->data;

	(void)ev;
	(void)revents;
	transfer_send_tick(transfer, clock_raw_ns());
	transfer_receive_tick(transfer);
	if (transfer->behind_index > 0 && transfer->in.state == INCOMING_NONE)
		ask(transfer);
}

/* ---- life ---- */

struct transfer *transfer_new(struct ev_loop *ev, const struct roster *roster,
			      const char *dir, struct work_pool *worker,
			      struct peers *peers, struct storage *storage,
			      const struct snapfile_meta *noted,
			      const struct transfer_events *events, void *ctx)
{
	struct transfer *transfer = calloc(1, sizeof(*transfer));

	if (transfer == NULL)
		return NULL;
	transfer->ev = ev;
	transfer->roster = roster;
	snprintf(transfer->meta_path, sizeof(transfer->meta_path),
		 "%.*s/snapshot.meta", TRANSFER_PATH_BYTES, dir);
	snprintf(transfer->incoming_path, sizeof(transfer->incoming_path),
		 "%.*s/incoming.snap", TRANSFER_PATH_BYTES, dir);
	transfer->worker = worker;
	transfer->peers = peers;
	transfer->storage = storage;
	transfer->events = events;
	transfer->ctx = ctx;
	transfer->noted = *noted;
	transfer->newest_fd = -1;
	transfer->in.fd = -1;
	/* A snapshot that was being received is asked for again. */
	unlink(transfer->incoming_path);
	ev_timer_init(&transfer->tick, on_tick, TICK_SEC, TICK_SEC);
	transfer->tick.data = transfer;
	ev_timer_start(ev, &transfer->tick);
	return transfer;
}

void transfer_free(struct transfer *transfer)
{
	if (transfer == NULL)
		return;
	ev_timer_stop(transfer->ev, &transfer->tick);
	transfer_send_fini(transfer);
	transfer_receive_forget(transfer);
	if (transfer->newest_fd >= 0)
		close(transfer->newest_fd);
	free(transfer);
}
