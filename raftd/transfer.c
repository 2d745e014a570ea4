/* Notes storaged's snapshots and asks peers for the one that it lacks. Sending
 * and receiving are transfer_send.c and transfer_receive.c. */
#include "raftd/transfer.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "raftd/convert.h"
#include "raftd/transfer_state.h"

#define TICK_SEC	1.0
#define ASK_PATIENCE_NS (1500 * NS_PER_MS)

/* ---- noting what storaged has ---- */

static void on_checkpoint_noted(struct transfer *transfer,
				const struct snapfile_meta *meta,
				enum rfs_err err)
{
	/* Without the note the log must not be compacted. */
	if (err == RFS_ERR_OK)
		transfer->events->taken(transfer->ctx, &meta->at);
	else
		transfer->unnoted = *meta;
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
	if (meta->at.index >
	    MAX(transfer->noted.at.index, transfer->beyond.at.index)) {
		transfer->beyond = *meta;
		log_warn("snapshot: storaged's snapshot at %ju is outside the "
			 "log",
			 (uintmax_t)meta->at.index);
	}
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

const struct raft_snapshot_meta *
transfer_beyond(const struct transfer *transfer)
{
	return &transfer->beyond.at;
}

enum rfs_err transfer_adopt_beyond(struct transfer *transfer,
				   uint64_t last_index)
{
	struct snapfile_meta meta = transfer->beyond;
	struct raft_membership membership;

	if (transfer->noting_index > transfer->noted.at.index)
		return RFS_ERR_BUSY;
	CHECK(transfer->events->log_at(transfer->ctx, last_index, &membership,
				       &meta.window));
	meta.membership_bytes =
		raft_membership_encode(&membership, meta.membership);
	const enum rfs_err err = snapfile_save_meta(transfer->meta_path, &meta);

	if (err != RFS_ERR_OK)
		return err;
	transfer->noted = meta;
	transfer->events->installed(transfer->ctx, &meta.at, &membership,
				    &meta.window);
	return RFS_ERR_OK;
}

/* ---- asking ---- */

/* The next connected node after `id` in the roster; RAFT_NOBODY: none. */
static uint32_t next_peer(const struct transfer *transfer, uint32_t id)
{
	const struct roster *roster = transfer->roster;
	uint32_t at = 0;

	while (at < roster->count && roster->nodes[at].id != id)
		at++;
	for (uint32_t i = 1; i <= roster->count; i++) {
		const uint32_t next =
			roster->nodes[(at + i) % roster->count].id;

		if (transfer_is_connected(transfer, next))
			return next;
	}
	return RAFT_NOBODY;
}

/* Each peer that is asked may make a base, so it gets the time for that. The
 * leader comes first: it keeps the log for as long as it sends. */
static void choose_peer(struct transfer *transfer, int64_t now_raw_ns)
{
	const int64_t patience_ns =
		ASK_PATIENCE_NS +
		(int64_t)transfer->noted.bytes * TRANSFER_NS_PER_BYTE;
	uint32_t node = transfer->asked_node;

	if (transfer_is_connected(transfer, node) &&
	    now_raw_ns - transfer->asked_raw_ns < patience_ns)
		return;
	if (node == RAFT_NOBODY &&
	    transfer_is_connected(transfer, transfer->leader))
		node = transfer->leader;
	else
		node = next_peer(transfer, node);
	transfer->asked_node = node;
	transfer->asked_raw_ns = now_raw_ns;
}

static void ask(struct transfer *transfer, int64_t now_raw_ns)
{
	DistributedFs__SnapshotAck request = DISTRIBUTED_FS__SNAPSHOT_ACK__INIT;

	choose_peer(transfer, now_raw_ns);
	/* The snapshot must reach our log, which may be cut up to the note. */
	request.next_offset =
		MAX(transfer->behind_index, transfer->noted.at.index);
	if (transfer->asked_node != RAFT_NOBODY &&
	    peers_send_frame(transfer->peers, transfer->asked_node,
			     FRAME_PEER_SNAPSHOT_ACK,
			     &request.base) == RFS_ERR_OK &&
	    transfer->asked_raw_ns == now_raw_ns)
		log_info("snapshot: asked %s for its newest",
			 transfer_node_name(transfer, transfer->asked_node));
}

void transfer_behind(struct transfer *transfer, uint64_t index)
{
	if (transfer->behind_index == 0)
		log_notice("snapshot: storaged needs entry %ju, which the log "
			   "no longer holds: asking the peers for a snapshot",
			   (uintmax_t)index);
	transfer->behind_index = index;
}

bool transfer_is_awaited(const struct transfer *transfer)
{
	return transfer->behind_index > 0;
}

void transfer_follow(struct transfer *transfer, const struct raft_view *view)
{
	transfer->commit_index = view->commit_index;
	transfer->log_first_index = view->first_index;
	transfer->leader = view->leader;
	transfer_send_follow(transfer, view);
}

uint64_t transfer_base_bytes(const struct transfer *transfer)
{
	return transfer->noted.bytes;
}

int64_t transfer_sent_raw_ns(const struct transfer *transfer)
{
	return transfer->sent_raw_ns;
}

/* Our descriptor must not keep the space of a base that storaged has deleted.
 */
static void close_deleted_base(struct transfer *transfer, int64_t now_raw_ns)
{
	struct stat st;

	if (transfer->newest_fd >= 0 &&
	    now_raw_ns - transfer->wanted_raw_ns > TRANSFER_STALL_NS &&
	    fstat(transfer->newest_fd, &st) == 0 && st.st_nlink == 0) {
		transfer_close(transfer, transfer->newest_fd);
		transfer->newest_fd = -1;
	}
}

static void on_tick(struct ev_loop *ev, ev_timer *timer, int revents)
{
	struct transfer *transfer = timer->data;
	const int64_t now_ns = clock_raw_ns();

	(void)ev;
	(void)revents;
	transfer_send_tick(transfer, now_ns);
	transfer_receive_tick(transfer);
	close_deleted_base(transfer, now_ns);
	note_checkpoint(transfer, &transfer->unnoted);
	transfer->unnoted.at.index = 0;
	if (transfer->behind_index == 0)
		transfer->asked_node = RAFT_NOBODY;
	else if (transfer_receive_is_idle(transfer))
		ask(transfer, now_ns);
}

/* ---- life ---- */

struct transfer *transfer_new(struct ev_loop *ev, const struct roster *roster,
			      const char *dir, struct work_pool *worker,
			      struct work_pool *bulk_worker,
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
	transfer->bulk_worker = bulk_worker;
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

struct lag_facts transfer_lag_facts(const struct transfer *transfer,
				    const struct raft_view *view)
{
	struct lag_facts facts = storage_lag_facts(transfer->storage);
	uint64_t bytes;

	facts.base_bytes = transfer_base_bytes(transfer);
	for (uint32_t i = 0; i < view->peer_count; i++) {
		transfer_progress(transfer, view->peers[i].id,
				  &facts.base_sent_bytes[i], &bytes);
		facts.carried_bytes[i] =
			peers_carried_bytes(transfer->peers, view->peers[i].id);
	}
	return facts;
}

void transfer_free(struct transfer *transfer)
{
	if (transfer == NULL)
		return;
	ev_timer_stop(transfer->ev, &transfer->tick);
	transfer->bulk_worker = NULL;
	transfer_send_fini(transfer);
	transfer_receive_forget(transfer);
	if (transfer->newest_fd >= 0)
		close(transfer->newest_fd);
	free(transfer);
}
