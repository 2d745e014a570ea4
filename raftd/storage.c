/* The link to this node's storaged. */
#include "raftd/storage.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/units.h"
#include "proto/conn.h"
#include "proto/dispatch.h"
#include "raftd/convert.h"

#define QUEUE_BYTES	   (64 * MIB)
#define FRAME_ENTRY_BYTES  (1 * MIB)
#define FRAMES_IN_FLIGHT   256
#define PROPOSAL_BYTES_MAX (FRAME_BODY_BYTES_MAX / 2) /* fits any frame */
#define READ_SLOTS	   8192
#define LINK_PRIORITY	   (EV_MINPRI + 2) /* after the peers */

/* A LocalCommitted on its way: gone when `last_index` is applied. */
struct sent_frame {
	uint64_t last_index;
	uint64_t bytes;
};

/* Reads are answered late, perhaps on another link: so they have ids of ours,
 * and storaged's are found again by slot. */
struct read_slot {
	uint64_t ours; /* 0: free */
	uint64_t theirs;
};

struct storage {
	struct ev_loop *ev;
	const struct storage_events *events;
	void *ctx;
	struct conn *conn; /* NULL: no link */
	bool attached;
	bool restoring;
	bool early; /* storaged takes entries that are not committed */

	/* The entry on which storaged's state stood when it attached or was
	 * restored. Index 0: it is known to be committed. */
	struct raft_snapshot_meta unproven;
	struct raft_snapshot_meta restored; /* while restoring */
	bool contradicted;
	uint64_t vouched_index;

	/* Streaming. */
	const struct raft *raft;
	uint64_t term;
	uint32_t leader;
	uint64_t commit_index;
	uint64_t early_index; /* not below that */
	bool idle;	      /* no client waits for entries here */
	uint64_t told_term;
	uint64_t told_commit; /* the next frame of another term voids what
			       * was sent after it */
	uint64_t applied_index;
	uint64_t next_index;
	uint64_t in_flight_bytes;
	struct sent_frame sent[FRAMES_IN_FLIGHT]; /* a ring */
	uint32_t sent_head, sent_count;
	int64_t asked_raw_ns; /* not answered yet; 0: nothing was asked */

	/* Proposals of this iteration. */
	ev_check end_of_iteration;
	DistributedFs__LocalPropose *proposed[RAFT_PROPOSALS_MAX];
	struct raft_proposal proposal[RAFT_PROPOSALS_MAX];
	uint32_t proposal_count;

	uint64_t next_read;
	uint64_t reads_granted, reads_refused;
	struct read_slot reads[READ_SLOTS];

	DistributedFs__LogEntry entry[RAFT_ENTRIES_MAX];
	DistributedFs__LogEntry *entries[RAFT_ENTRIES_MAX];
};

static void forget_proposals(struct storage *storage)
{
	for (uint32_t i = 0; i < storage->proposal_count; i++)
		frame_free(storage->proposed[i]);
	storage->proposal_count = 0;
}

static void detach(struct storage *storage)
{
	storage->conn = NULL;
	storage->attached = false;
	storage->restoring = false;
	storage->unproven.index = 0;
	storage->contradicted = false;
	storage->applied_index = 0;
	storage->sent_count = 0;
	storage->in_flight_bytes = 0;
	storage->asked_raw_ns = 0;
	memset(storage->reads, 0, sizeof(storage->reads));
	forget_proposals(storage);
}

/* The other side does not drain or talks nonsense: begin anew. */
static void give_up(struct storage *storage, const char *why)
{
	struct conn *conn = storage->conn;

	log_warn("storaged: closing the link: %s", why);
	detach(storage);
	conn_close(conn);
}

static void send(struct storage *storage, enum frame_type type,
		 const ProtobufCMessage *message, int fd)
{
	if (storage->conn != NULL &&
	    conn_send(storage->conn, type, message, fd) == RFS_ERR_FULL)
		give_up(storage, "it does not read");
}

static void send_lazily(struct storage *storage, enum frame_type type,
			const ProtobufCMessage *message)
{
	if (storage->conn != NULL &&
	    conn_send_lazily(storage->conn, type, message) == RFS_ERR_FULL)
		give_up(storage, "it does not read");
}

/* ---- is storaged's state of this log? (E7) ---- */

static enum raft_proof proof_of(const struct storage *storage)
{
	if (storage->contradicted)
		return RAFT_PROOF_CONTRADICTED;
	if (storage->unproven.index == 0)
		return RAFT_PROOF_COMMITTED;
	if (storage->raft == NULL)
		return RAFT_PROOF_NONE;
	return raft_prove_applied(storage->raft, &storage->unproven);
}

bool storage_is_in_doubt(const struct storage *storage)
{
	const enum raft_proof proof = proof_of(storage);

	return proof == RAFT_PROOF_NONE || proof == RAFT_PROOF_CONTRADICTED;
}

static void contradict(struct storage *storage)
{
	DistributedFs__LocalCommitted word =
		DISTRIBUTED_FS__LOCAL_COMMITTED__INIT;

	if (storage->contradicted)
		return;
	storage->contradicted = true;
	storage->events->contradicted(storage->ctx, storage->unproven.index);
	word.contradicted = true;
	send(storage, FRAME_LOCAL_COMMITTED, &word.base, -1);
}

/* False: storaged must get no entries. */
static bool check_applied(struct storage *storage)
{
	const enum raft_proof proof = proof_of(storage);

	if (proof == RAFT_PROOF_COMMITTED)
		storage->unproven.index = 0;
	if (proof == RAFT_PROOF_CONTRADICTED)
		contradict(storage);
	return proof != RAFT_PROOF_CONTRADICTED;
}

/* ---- proposals and reads ---- */

static void hand_over_proposals(struct storage *storage)
{
	if (storage->proposal_count == 0)
		return;
	storage->events->propose(storage->ctx, storage->proposal,
				 storage->proposal_count);
	forget_proposals(storage);
}

/* Runs after every other callback of the iteration: lowest priority. */
static void on_end_of_iteration(struct ev_loop *ev, ev_check *watcher,
				int revents)
{
	(void)ev;
	(void)revents;
	hand_over_proposals(watcher->data);
}

static void on_propose(void *ctx, void *message)
{
	struct storage *storage = ctx;
	DistributedFs__LocalPropose *propose = message;

	if (propose->data.len > PROPOSAL_BYTES_MAX) {
		const struct raft_proposal_done refused = {
			.id = propose->id,
			.err = RFS_ERR_FBIG,
		};

		frame_free(propose);
		storage_answer_proposal(storage, &refused);
		return;
	}
	storage->proposed[storage->proposal_count] = propose;
	storage->proposal[storage->proposal_count] = (struct raft_proposal){
		.id = propose->id,
		.data = propose->data.data,
		.bytes = (uint32_t)propose->data.len,
	};
	if (++storage->proposal_count == RAFT_PROPOSALS_MAX)
		hand_over_proposals(storage);
}

void storage_answer_proposal(struct storage *storage,
			     const struct raft_proposal_done *done)
{
	DistributedFs__LocalProposeDone reply =
		DISTRIBUTED_FS__LOCAL_PROPOSE_DONE__INIT;

	reply.id = done->id;
	reply.err = done->err;
	reply.index = done->index;
	reply.term = done->term;
	/* storaged needs the index only after the commit: send both together.
	 */
	if (done->err != RFS_ERR_OK)
		send(storage, FRAME_LOCAL_PROPOSE_DONE, &reply.base, -1);
	else
		send_lazily(storage, FRAME_LOCAL_PROPOSE_DONE, &reply.base);
}

static void answer_read(struct storage *storage, uint64_t id, enum rfs_err err,
			uint64_t index, uint64_t limbo_term)
{
	DistributedFs__LocalReadDone reply =
		DISTRIBUTED_FS__LOCAL_READ_DONE__INIT;

	storage->reads_granted += err == RFS_ERR_OK;
	storage->reads_refused += err != RFS_ERR_OK;
	reply.id = id;
	reply.err = err;
	reply.index = index;
	reply.limbo_term = limbo_term;
	send(storage, FRAME_LOCAL_READ_DONE, &reply.base, -1);
}

static void on_read(void *ctx, void *message)
{
	struct storage *storage = ctx;
	const DistributedFs__LocalRead *read = message;
	struct read_slot *slot;

	if (storage_is_in_doubt(storage)) {
		answer_read(storage, read->id, RFS_ERR_NOT_LEADER, 0, 0);
		return;
	}
	slot = &storage->reads[++storage->next_read % READ_SLOTS];
	if (slot->ours != 0) {
		answer_read(storage, read->id, RFS_ERR_FULL, 0, 0);
		return;
	}
	slot->ours = storage->next_read;
	slot->theirs = read->id;
	storage->events->read(storage->ctx, slot->ours, read->is_patient);
}

void storage_read_done(struct storage *storage,
		       const struct raft_read_done *done)
{
	struct read_slot *slot = &storage->reads[done->id % READ_SLOTS];

	if (slot->ours != done->id)
		return; /* asked over a link that is gone */
	slot->ours = 0;
	answer_read(storage, slot->theirs, done->err, done->index,
		    done->limbo_term);
}

/* ---- entries ---- */

/* How many entries from next_index on go into one frame. */
static uint32_t gather(struct storage *storage, uint64_t *bytes)
{
	uint32_t count = 0;

	*bytes = 0;
	while (count < RAFT_ENTRIES_MAX && *bytes < FRAME_ENTRY_BYTES &&
	       storage->next_index + count <= storage->early_index) {
		const struct raft_entry *entry =
			raft_log_at(storage->raft, storage->next_index + count);

		if (entry == NULL ||
		    (count > 0 && *bytes + convert_entry_bytes(entry) >
					  FRAME_BODY_BYTES_MAX / 2))
			break;
		convert_entry(entry, &storage->entry[count]);
		*bytes += convert_entry_bytes(entry);
		count++;
	}
	return count;
}

static void send_entries(struct storage *storage, uint32_t count,
			 uint64_t bytes)
{
	DistributedFs__LocalCommitted committed =
		DISTRIBUTED_FS__LOCAL_COMMITTED__INIT;
	struct sent_frame *frame;

	committed.n_entries = count;
	committed.entries = storage->entries;
	committed.commit_index = storage->commit_index;
	committed.term = storage->term;
	storage->told_term = storage->term;
	storage->told_commit = storage->commit_index;
	storage->next_index += count;
	if (count == 0) {
		send(storage, FRAME_LOCAL_COMMITTED, &committed.base, -1);
		return;
	}
	frame = &storage->sent[(storage->sent_head + storage->sent_count) %
			       FRAMES_IN_FLIGHT];
	frame->last_index = storage->next_index - 1;
	frame->bytes = bytes;
	storage->sent_count++;
	storage->in_flight_bytes += bytes;
	if (storage->idle && storage->next_index > storage->early_index)
		send_lazily(storage, FRAME_LOCAL_COMMITTED, &committed.base);
	else
		send(storage, FRAME_LOCAL_COMMITTED, &committed.base, -1);
}

/* Another leader may have put others in their place. */
static void take_back_early(struct storage *storage)
{
	uint64_t last = storage->told_commit;

	if (storage->next_index > last + 1)
		storage->next_index = last + 1;
	while (storage->sent_count > 0) {
		const struct sent_frame *newest =
			&storage->sent[(storage->sent_head +
					storage->sent_count - 1) %
				       FRAMES_IN_FLIGHT];

		if (newest->last_index <= last)
			break;
		storage->in_flight_bytes -= newest->bytes;
		storage->sent_count--;
	}
}

/* Entries that storaged has were committed since, or another leader is known.
 */
static bool has_news(const struct storage *storage)
{
	if (!storage->early)
		return false;
	return (storage->commit_index > storage->told_commit &&
		storage->next_index > storage->told_commit + 1) ||
	       (storage->term != storage->told_term &&
		storage->leader != RAFT_NOBODY);
}

static void stream(struct storage *storage)
{
	if (!check_applied(storage))
		return;
	if (storage->term != storage->told_term)
		take_back_early(storage);
	while (storage->attached && !storage->restoring &&
	       storage->next_index <= storage->early_index &&
	       storage->sent_count < FRAMES_IN_FLIGHT &&
	       storage->in_flight_bytes < STORAGE_WINDOW_BYTES) {
		uint64_t bytes;
		uint32_t count = gather(storage, &bytes);

		if (count == 0) {
			storage->events->behind(storage->ctx,
						storage->next_index);
			return;
		}
		send_entries(storage, count, bytes);
	}
	if (storage->attached && !storage->restoring && has_news(storage))
		send_entries(storage, 0, 0);
}

void storage_stream(struct storage *storage, const struct raft *raft,
		    const struct raft_view *view)
{
	storage->raft = raft;
	storage->term = view->term;
	storage->leader = view->leader;
	storage->idle = view->idle && view->role == RAFT_FOLLOWER;
	storage->commit_index = view->commit_index;
	storage->early_index = view->commit_index;
	if (storage->early && view->early_index > view->commit_index)
		storage->early_index = view->early_index;
	stream(storage);
}

static void on_applied(void *ctx, void *message)
{
	struct storage *storage = ctx;
	const DistributedFs__LocalApplied *applied = message;

	if (applied->index > storage->applied_index)
		storage->applied_index = applied->index;
	while (storage->sent_count > 0 &&
	       storage->sent[storage->sent_head].last_index <=
		       storage->applied_index) {
		storage->in_flight_bytes -=
			storage->sent[storage->sent_head].bytes;
		storage->sent_head =
			(storage->sent_head + 1) % FRAMES_IN_FLIGHT;
		storage->sent_count--;
	}
	stream(storage);
	if (applied->time_point.len > 0)
		storage->events->time_point(
			storage->ctx, applied->time_index,
			(struct bytes){applied->time_point.data,
				       applied->time_point.len});
	if (applied->needed)
		storage->events->needed(storage->ctx);
}

/* ---- members ---- */

void storage_members(struct storage *storage,
		     const DistributedFs__LocalMembers *members)
{
	if (storage->attached)
		send(storage, FRAME_LOCAL_MEMBERS, &members->base, -1);
}

/* ---- snapshots ---- */

void storage_want_snapshot(struct storage *storage, uint64_t log_bytes)
{
	DistributedFs__LocalSnapshotWanted wanted =
		DISTRIBUTED_FS__LOCAL_SNAPSHOT_WANTED__INIT;

	wanted.log_bytes = log_bytes;
	if (storage->attached)
		send(storage, FRAME_LOCAL_SNAPSHOT_WANTED, &wanted.base, -1);
}

void storage_want_file(struct storage *storage, uint64_t index)
{
	DistributedFs__LocalSnapshotWanted wanted =
		DISTRIBUTED_FS__LOCAL_SNAPSHOT_WANTED__INIT;

	wanted.file_index = index > 0 ? index : 1;
	if (storage->attached)
		send(storage, FRAME_LOCAL_SNAPSHOT_WANTED, &wanted.base, -1);
}

enum rfs_err storage_restore(struct storage *storage,
			     const DistributedFs__SnapshotMeta *meta, int fd)
{
	DistributedFs__LocalRestore restore =
		DISTRIBUTED_FS__LOCAL_RESTORE__INIT;
	struct raft_snapshot_meta at;

	convert_parse_meta(meta, &at);
	if (raft_entries_clash(&at, &storage->unproven))
		contradict(storage);
	if (!storage->attached || storage->contradicted)
		return RFS_ERR_CLOSED;
	storage->restored = at;
	restore.meta = (DistributedFs__SnapshotMeta *)meta;
	storage->restoring = true;
	send(storage, FRAME_LOCAL_RESTORE, &restore.base, fd);
	return storage->attached ? RFS_ERR_OK : RFS_ERR_CLOSED;
}

static void on_restore_done(void *ctx, void *message)
{
	struct storage *storage = ctx;
	const DistributedFs__LocalRestoreDone *done = message;

	if (!storage->restoring) {
		give_up(storage, "unexpected LocalRestoreDone");
		return;
	}
	storage->restoring = false;
	if (done->err == RFS_ERR_OK) {
		/* The sender may have been of a dropped history as well. */
		if (done->index >= storage->unproven.index)
			storage->unproven = storage->restored;
		storage->applied_index = done->index;
		storage->next_index = done->index + 1;
		storage->told_commit = done->index;
		storage->sent_count = 0;
		storage->in_flight_bytes = 0;
	}
	storage->events->restore_done(storage->ctx, done->index,
				      (enum rfs_err)done->err);
	stream(storage);
}

/* A checkpoint of another history must not become the base of the log. */
static bool is_of_this_log(const struct storage *storage,
			   const DistributedFs__SnapshotMeta *meta)
{
	struct raft_snapshot_meta at;

	convert_parse_meta(meta, &at);
	return !storage->contradicted &&
	       (storage->raft == NULL || !raft_log_clashes(storage->raft, &at));
}

static void on_snapshot_taken(void *ctx, void *message)
{
	struct storage *storage = ctx;
	const DistributedFs__LocalSnapshotTaken *taken = message;
	int fd = taken->without_file ? -1 : conn_take_fd(storage->conn);

	if (taken->meta != NULL && taken->without_file) {
		if (is_of_this_log(storage, taken->meta))
			storage->events->checkpoint_taken(
				storage->ctx, taken->meta, taken->file_follows);
		return;
	}
	if (taken->meta != NULL && fd >= 0) {
		if (is_of_this_log(storage, taken->meta))
			storage->events->snapshot_taken(storage->ctx,
							taken->meta, fd);
		else
			close(fd);
		return;
	}
	if (fd >= 0)
		close(fd);
	give_up(storage, "bad LocalSnapshotTaken");
}

static void on_vouch(void *ctx, void *message)
{
	struct storage *storage = ctx;
	const DistributedFs__LocalVouch *vouch = message;

	storage->vouched_index = vouch->index;
	if (storage->events->vouched != NULL)
		storage->events->vouched(storage->ctx);
}

bool storage_vouches_for(const struct storage *storage, uint64_t index)
{
	return index <= storage->vouched_index;
}

/* ---- the link ---- */

static void on_attach(void *ctx, void *message)
{
	struct storage *storage = ctx;
	const DistributedFs__LocalAttach *attach = message;
	const DistributedFs__LocalAttach answer =
		DISTRIBUTED_FS__LOCAL_ATTACH__INIT;

	storage->attached = true;
	storage->applied_index = attach->applied_index;
	storage->next_index = attach->applied_index + 1;
	storage->told_commit = attach->applied_index;
	storage->told_term = storage->vouched_index = 0;
	storage->early = attach->early;
	if (attach->applied_term != 0)
		storage->unproven = (struct raft_snapshot_meta){
			attach->applied_index,
			attach->applied_term,
			{attach->applied_term, attach->applied_ts_ns}};
	log_info("storaged: attached, applied %ju",
		 (uintmax_t)storage->applied_index);
	send(storage, FRAME_LOCAL_ATTACH, &answer.base, -1);
	if (attach->snapshot != NULL && attach->snapshot->index == 0 &&
	    storage->events->no_snapshot != NULL)
		storage->events->no_snapshot(storage->ctx);
	storage->events->attached(storage->ctx, storage->applied_index);
	stream(storage);
}

static void on_filling(void *ctx, void *message)
{
	struct storage *storage = ctx;
	const DistributedFs__LocalFilling *said = message;

	storage->events->filling(storage->ctx, said->filling);
}

void storage_scrubbed(struct storage *storage, uint64_t number)
{
	DistributedFs__LocalScrub done = DISTRIBUTED_FS__LOCAL_SCRUB__INIT;

	done.number = number;
	if (storage->attached)
		send(storage, FRAME_LOCAL_SCRUB, &done.base, -1);
}

static void on_scrub(void *ctx, void *message)
{
	struct storage *storage = ctx;
	const DistributedFs__LocalScrub *said = message;

	if (storage->events->scrub != NULL)
		storage->events->scrub(storage->ctx, said->number);
	else
		storage_scrubbed(storage, said->number);
}

static void on_hand_over(void *ctx, void *message)
{
	struct storage *storage = ctx;
	const DistributedFs__LocalHandOver *said = message;

	if (storage->events->hand_over != NULL)
		storage->events->hand_over(storage->ctx, said->node);
}

static void on_pong(void *ctx, void *message)
{
	struct storage *storage = ctx;

	(void)message;
	storage->asked_raw_ns = 0;
}

static void on_relay(void *ctx, void *message)
{
	struct storage *storage = ctx;

	storage->events->relay(storage->ctx, message);
}

bool storage_relay(struct storage *storage, const DistributedFs__Relay *relay)
{
	return storage->attached && conn_send(storage->conn, FRAME_RELAY,
					      &relay->base, -1) == RFS_ERR_OK;
}

static const struct dispatch handlers[] = {
	DISPATCH_KEEP(FRAME_LOCAL_PROPOSE, local_propose, on_propose),
	DISPATCH(FRAME_LOCAL_APPLIED, local_applied, on_applied),
	DISPATCH(FRAME_LOCAL_READ, local_read, on_read),
	DISPATCH(FRAME_LOCAL_PONG, ping, on_pong),
	DISPATCH(FRAME_LOCAL_SNAPSHOT_TAKEN, local_snapshot_taken,
		 on_snapshot_taken),
	DISPATCH(FRAME_LOCAL_VOUCH, local_vouch, on_vouch),
	DISPATCH(FRAME_LOCAL_RESTORE_DONE, local_restore_done, on_restore_done),
	DISPATCH(FRAME_LOCAL_FILLING, local_filling, on_filling),
	DISPATCH(FRAME_LOCAL_HAND_OVER, local_hand_over, on_hand_over),
	DISPATCH(FRAME_LOCAL_SCRUB, local_scrub, on_scrub),
	DISPATCH(FRAME_LOCAL_ATTACH, local_attach, on_attach),
	DISPATCH(FRAME_RELAY, relay, on_relay),
	DISPATCH_END,
};

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	struct storage *storage = ctx;

	(void)conn;
	if ((frame->type == FRAME_LOCAL_ATTACH) == storage->attached)
		give_up(storage, "LocalAttach must be the first frame");
	else if (dispatch_frame(handlers, storage, frame) != RFS_ERR_OK)
		give_up(storage, "unknown or malformed frame");
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	struct storage *storage = ctx;

	(void)conn;
	log_info("storaged: link closed: %s", rfs_err_text(why));
	detach(storage);
}

static const struct conn_events link_events = {
	.frame = on_frame,
	.closed = on_closed,
};

void storage_link(struct storage *storage, int fd)
{
	struct conn *old = storage->conn;

	detach(storage);
	if (old != NULL)
		conn_close(old);
	storage->conn =
		conn_adopt(storage->ev, fd, QUEUE_BYTES, &link_events, storage);
	if (storage->conn == NULL)
		log_error("storaged: no memory for a link");
	else
		conn_set_priority(storage->conn, LINK_PRIORITY);
}

bool storage_attached(const struct storage *storage)
{
	return storage->attached;
}

bool storage_serving(const struct storage *storage)
{
	return storage->attached && !storage->restoring;
}

void storage_ask(struct storage *storage, int64_t now_raw_ns)
{
	DistributedFs__Ping ping = DISTRIBUTED_FS__PING__INIT;

	if (!storage_serving(storage) || storage->asked_raw_ns != 0)
		return;
	storage->asked_raw_ns = now_raw_ns;
	ping.raw_ns = now_raw_ns;
	send(storage, FRAME_LOCAL_PING, &ping.base, -1);
}

int64_t storage_asked_raw_ns(const struct storage *storage)
{
	return storage->asked_raw_ns;
}

uint64_t storage_applied(const struct storage *storage)
{
	return storage->applied_index;
}

struct lag_facts storage_lag_facts(const struct storage *storage)
{
	return (struct lag_facts){
		.applied_index = storage->applied_index,
		.in_doubt = storage_is_in_doubt(storage),
		.reads_granted = storage->reads_granted,
		.reads_refused = storage->reads_refused,
	};
}

struct storage *storage_new(struct ev_loop *ev,
			    const struct storage_events *events, void *ctx)
{
	struct storage *storage = calloc(1, sizeof(*storage));

	if (storage == NULL)
		return NULL;
	storage->ev = ev;
	storage->events = events;
	storage->ctx = ctx;
	/* The leader may still answer a read of the previous raftd, with an old
	 * index. Its id must not be that of a new read. */
	randombytes_buf(&storage->next_read, sizeof(storage->next_read));
	storage->next_read >>= 1;
	for (uint32_t i = 0; i < RAFT_ENTRIES_MAX; i++)
		storage->entries[i] = &storage->entry[i];
	ev_check_init(&storage->end_of_iteration, on_end_of_iteration);
	ev_set_priority(&storage->end_of_iteration, EV_MINPRI);
	storage->end_of_iteration.data = storage;
	ev_check_start(ev, &storage->end_of_iteration);
	return storage;
}

void storage_pause(struct storage *storage)
{
	if (storage->attached)
		conn_pause(storage->conn);
}

void storage_resume(struct storage *storage)
{
	if (storage->attached)
		conn_resume(storage->conn);
}

void storage_free(struct storage *storage)
{
	if (storage == NULL)
		return;
	struct conn *conn = storage->conn;

	ev_check_stop(storage->ev, &storage->end_of_iteration);
	detach(storage);
	if (conn != NULL)
		conn_close(conn);
	free(storage);
}
