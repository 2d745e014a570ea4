/* Sends and handles the frames of local.proto. */
#include "storaged/log/raftd_link.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/conn.h"
#include "proto/dispatch.h"
#include "storaged/log/applier.h"
#include "storaged/core/command.h"
#include "storaged/peer/pending.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/state.h"
#include "storaged/log/timetell.h"

#define QUEUE_BYTES	(64 * MIB)
#define NEEDED_AGAIN_NS (100 * NS_PER_MS) /* less than RAFT_IDLE_AFTER_NS */

struct question {
	struct pending_link link;
	raftd_link_proposed *proposed; /* one of the two */
	raftd_link_read_point *read_point;
	void *ctx;
};

struct raftd_link {
	struct raftd_link_deps deps;
	const struct raftd_link_events *events;
	void *ctx;
	struct timetell time;
	struct conn *link;
	bool attached; /* we said where we stand; entries may come */
	bool filling;
	uint64_t vouched_index;
	uint64_t scrub_number; /* its answer is awaited; 0: none is */
	struct pending questions;
	uint64_t told_applied;
	int64_t needed_raw_ns;
};

static void answer(struct question *question, enum rfs_err err, uint64_t index,
		   uint64_t term)
{
	if (question->proposed)
		question->proposed(question->ctx, err, index, term);
	else
		question->read_point(question->ctx, err, index, term);
	free(question);
}

/* Answer all open questions. Their owners may ask again at once and then learn
 * that there is no link. */
static void lose_link(struct raftd_link *raftd)
{
	struct question *question;

	raftd->link = NULL;
	raftd->attached = false;
	raftd->scrub_number = 0;
	applier_forget(raftd->deps.applier);
	while ((question = pending_take_any(&raftd->questions)))
		answer(question, RFS_ERR_CLOSED, 0, 0);
}

static void send_frame(struct raftd_link *raftd, enum frame_type type,
		       const ProtobufCMessage *message, int fd)
{
	if (!raftd->link)
		return;
	enum rfs_err err = conn_send(raftd->link, type, message, fd);
	if (err != RFS_ERR_OK)
		log_warn("raftd link: frame %d: %s", type, rfs_err_text(err));
}

static void put_meta(const struct snapshot_meta *from,
		     DistributedFs__SnapshotMeta *to)
{
	to->index = from->index;
	to->term = from->term;
	to->epoch = from->epoch;
	to->ts_ns = from->ts_ns;
	to->bytes = from->bytes;
	to->sha256.data = (uint8_t *)from->sha256;
	to->sha256.len = HASH_BYTES;
}

static bool get_meta(const DistributedFs__SnapshotMeta *from,
		     struct snapshot_meta *to)
{
	if (!from || from->index == 0 || from->sha256.len != HASH_BYTES)
		return false;
	*to = (struct snapshot_meta){.index = from->index,
				     .term = from->term,
				     .epoch = from->epoch,
				     .ts_ns = from->ts_ns,
				     .bytes = from->bytes};
	memcpy(to->sha256, from->sha256.data, HASH_BYTES);
	return true;
}

void raftd_link_tell_checkpoint(struct raftd_link *raftd,
				const struct snapshot_meta *meta,
				bool base_follows)
{
	DistributedFs__LocalSnapshotTaken taken =
		DISTRIBUTED_FS__LOCAL_SNAPSHOT_TAKEN__INIT;
	DistributedFs__SnapshotMeta image = DISTRIBUTED_FS__SNAPSHOT_META__INIT;

	put_meta(meta, &image);
	taken.meta = &image;
	taken.without_file = true;
	taken.file_follows = base_follows;
	if (raftd->attached)
		send_frame(raftd, FRAME_LOCAL_SNAPSHOT_TAKEN, &taken.base, -1);
}

void raftd_link_tell_snapshot(struct raftd_link *raftd,
			      const struct snapshot_meta *meta)
{
	DistributedFs__LocalSnapshotTaken taken =
		DISTRIBUTED_FS__LOCAL_SNAPSHOT_TAKEN__INIT;
	DistributedFs__SnapshotMeta image = DISTRIBUTED_FS__SNAPSHOT_META__INIT;
	int fd;

	if (!raftd->attached ||
	    snapshots_open_file(raftd->deps.snapshots, meta, &fd) != RFS_ERR_OK)
		return;
	put_meta(meta, &image);
	taken.meta = &image;
	send_frame(raftd, FRAME_LOCAL_SNAPSHOT_TAKEN, &taken.base, fd);
	close(fd);
}

static void tell_vouch(struct raftd_link *raftd)
{
	DistributedFs__LocalVouch vouch = DISTRIBUTED_FS__LOCAL_VOUCH__INIT;

	vouch.index = raftd->vouched_index;
	if (raftd->attached)
		send_frame(raftd, FRAME_LOCAL_VOUCH, &vouch.base, -1);
}

void raftd_link_vouch(struct raftd_link *raftd, uint64_t index)
{
	if (index == raftd->vouched_index)
		return;
	raftd->vouched_index = index;
	tell_vouch(raftd);
}

static void tell_filling(struct raftd_link *raftd)
{
	DistributedFs__LocalFilling filling =
		DISTRIBUTED_FS__LOCAL_FILLING__INIT;

	filling.filling = raftd->filling;
	if (raftd->attached)
		send_frame(raftd, FRAME_LOCAL_FILLING, &filling.base, -1);
}

void raftd_link_set_filling(struct raftd_link *raftd, bool filling)
{
	raftd->filling = filling;
	tell_filling(raftd);
}

void raftd_link_scrub(struct raftd_link *raftd)
{
	DistributedFs__LocalScrub scrub = DISTRIBUTED_FS__LOCAL_SCRUB__INIT;

	if (!raftd->attached)
		return;
	scrub.number = (uint64_t)clock_raw_ns();
	if (conn_send(raftd->link, FRAME_LOCAL_SCRUB, &scrub.base, -1) ==
	    RFS_ERR_OK)
		raftd->scrub_number = scrub.number;
}

bool raftd_link_is_scrubbing(const struct raftd_link *raftd)
{
	return raftd->scrub_number != 0;
}

void raftd_link_hand_over(struct raftd_link *raftd, uint32_t node)
{
	DistributedFs__LocalHandOver hand_over =
		DISTRIBUTED_FS__LOCAL_HAND_OVER__INIT;

	hand_over.node = node;
	if (raftd->attached)
		send_frame(raftd, FRAME_LOCAL_HAND_OVER, &hand_over.base, -1);
}

static void tell_time(void *ctx, uint64_t index, struct bytes point)
{
	struct raftd_link *raftd = ctx;
	DistributedFs__LocalApplied applied =
		DISTRIBUTED_FS__LOCAL_APPLIED__INIT;

	applied.time_index = index;
	applied.time_point =
		(ProtobufCBinaryData){point.bytes, (uint8_t *)point.data};
	if (raftd->attached &&
	    conn_send_lazily(raftd->link, FRAME_LOCAL_APPLIED, &applied.base) ==
		    RFS_ERR_FULL)
		log_warn("raftd link: full");
}

/* raftd compares the entry with its log (E7). */
static void describe_applied(struct state *state,
			     DistributedFs__LocalAttach *attach)
{
	struct query_state at;
	struct kv kv;

	attach->applied_index = state_applied(state);
	if (state_begin_read(state, &kv) != RFS_ERR_OK)
		return;
	if (query_state(&kv, &at) == RFS_ERR_OK &&
	    at.applied_index == attach->applied_index) {
		attach->applied_term = at.term;
		attach->applied_ts_ns = at.ts_ns;
	}
	state_end_read(state, &kv);
}

/* raftd keeps no descriptor over a restart: the newest snapshot follows. */
static void attach(struct raftd_link *raftd)
{
	DistributedFs__LocalAttach attach = DISTRIBUTED_FS__LOCAL_ATTACH__INIT;
	DistributedFs__SnapshotMeta image = DISTRIBUTED_FS__SNAPSHOT_META__INIT;
	const struct deltas *deltas = state_deltas(raftd->deps.state);
	const struct snapshot_meta meta = *deltas_checkpoint(deltas);

	if (!raftd->link || *raftd->deps.restoring)
		return;
	put_meta(&meta, &image);
	describe_applied(raftd->deps.state, &attach);
	attach.snapshot = &image;
	attach.early = attach.wants_answer = true;
	send_frame(raftd, FRAME_LOCAL_ATTACH, &attach.base, -1);
	raftd->attached = true;
	raftd->told_applied = attach.applied_index;
	log_info("raftd link: attached at %" PRIu64 ", snapshot %" PRIu64,
		 attach.applied_index, meta.index);
	tell_filling(raftd);
	tell_vouch(raftd);
	timetell_present(&raftd->time);
	if (deltas_base(deltas)->index > 0)
		raftd_link_tell_snapshot(raftd, deltas_base(deltas));
	timetell_checkpoint(&raftd->time);
}

void raftd_link_tell_applied(struct raftd_link *raftd)
{
	DistributedFs__LocalApplied applied =
		DISTRIBUTED_FS__LOCAL_APPLIED__INIT;

	applied.index = state_applied(raftd->deps.state);
	if (!raftd->attached || applied.index == raftd->told_applied)
		return;
	raftd->told_applied = applied.index;
	timetell_applied(&raftd->time);
	/* Nobody waits for it. */
	if (conn_send_lazily(raftd->link, FRAME_LOCAL_APPLIED, &applied.base) ==
	    RFS_ERR_FULL)
		log_warn("raftd link: full");
}

void raftd_link_tell_needed(struct raftd_link *raftd, int64_t now_raw_ns)
{
	DistributedFs__LocalApplied applied =
		DISTRIBUTED_FS__LOCAL_APPLIED__INIT;

	if (!raftd->attached ||
	    now_raw_ns - raftd->needed_raw_ns < NEEDED_AGAIN_NS)
		return;
	raftd->needed_raw_ns = now_raw_ns;
	applied.needed = true;
	send_frame(raftd, FRAME_LOCAL_APPLIED, &applied.base, -1);
}

static void on_committed(void *ctx, void *message)
{
	struct raftd_link *raftd = ctx;
	const DistributedFs__LocalCommitted *committed = message;

	if (committed->contradicted) {
		frame_free(message);
		raftd->events->contradicted(raftd->ctx);
		return;
	}
	raftd->events->entries(raftd->ctx,
			       applier_take(raftd->deps.applier, message));
}

static void on_propose_done(void *ctx, void *message)
{
	struct raftd_link *raftd = ctx;
	const DistributedFs__LocalProposeDone *done = message;
	struct question *question = pending_take(&raftd->questions, done->id);

	if (question)
		answer(question, (enum rfs_err)done->err, done->index,
		       done->term);
}

static void on_read_done(void *ctx, void *message)
{
	struct raftd_link *raftd = ctx;
	const DistributedFs__LocalReadDone *done = message;
	struct question *question = pending_take(&raftd->questions, done->id);

	if (question)
		answer(question, (enum rfs_err)done->err, done->index,
		       done->limbo_term);
}

static void on_snapshot_wanted(void *ctx, void *message)
{
	struct raftd_link *raftd = ctx;
	const DistributedFs__LocalSnapshotWanted *wanted = message;

	raftd->events->snapshot_wanted(raftd->ctx, wanted->file_index);
}

static void on_attach_answered(void *ctx, void *message)
{
	struct raftd_link *raftd = ctx;
	const struct deltas *deltas = state_deltas(raftd->deps.state);

	(void)message;
	if (!*raftd->deps.restoring &&
	    deltas_checkpoint(deltas)->index > deltas_base(deltas)->index)
		raftd_link_tell_checkpoint(raftd, deltas_checkpoint(deltas),
					   false);
}

static void on_restore(void *ctx, void *message)
{
	struct raftd_link *raftd = ctx;
	const DistributedFs__LocalRestore *restore = message;
	int fd = conn_take_fd(raftd->link);
	struct snapshot_meta meta;

	if (fd >= 0 && get_meta(restore->meta, &meta)) {
		raftd->events->restore(raftd->ctx, &meta, fd);
		return;
	}
	if (fd >= 0)
		close(fd);
	raftd_link_restored(raftd, restore->meta ? restore->meta->index : 0,
			    RFS_ERR_INVALID);
}

void raftd_link_restored(struct raftd_link *raftd, uint64_t index,
			 enum rfs_err err)
{
	DistributedFs__LocalRestoreDone done =
		DISTRIBUTED_FS__LOCAL_RESTORE_DONE__INIT;

	if (!raftd->attached) { /* the link was replaced meanwhile */
		attach(raftd);
		return;
	}
	done.index = index;
	done.err = err;
	if (err == RFS_ERR_OK)
		raftd->told_applied = state_applied(raftd->deps.state);
	send_frame(raftd, FRAME_LOCAL_RESTORE_DONE, &done.base, -1);
	timetell_present(&raftd->time);
}

static void on_members(void *ctx, void *message)
{
	struct raftd_link *raftd = ctx;
	struct members members;

	if (members_from_message(&members, message) != RFS_ERR_OK)
		log_error("raftd link: malformed members");
	else
		raftd->events->members(raftd->ctx, &members);
}

/* raftd asks whether we hang. */
static void on_ping(void *ctx, void *message)
{
	send_frame(ctx, FRAME_LOCAL_PONG, message, -1);
}

static void on_scrubbed(void *ctx, void *message)
{
	struct raftd_link *raftd = ctx;
	const DistributedFs__LocalScrub *done = message;

	if (done->number == raftd->scrub_number)
		raftd->scrub_number = 0;
}

static void on_relay(void *ctx, void *message)
{
	struct raftd_link *raftd = ctx;

	raftd->events->relay(raftd->ctx, message);
}

enum rfs_err raftd_link_relay(struct raftd_link *raftd,
			      const DistributedFs__Relay *message)
{
	return raftd->attached
		       ? conn_send(raftd->link, FRAME_RELAY, &message->base, -1)
		       : RFS_ERR_CLOSED;
}

static const struct dispatch handlers[] = {
	DISPATCH_KEEP(FRAME_LOCAL_COMMITTED, local_committed, on_committed),
	DISPATCH(FRAME_LOCAL_PROPOSE_DONE, local_propose_done, on_propose_done),
	DISPATCH(FRAME_LOCAL_READ_DONE, local_read_done, on_read_done),
	DISPATCH(FRAME_LOCAL_SNAPSHOT_WANTED, local_snapshot_wanted,
		 on_snapshot_wanted),
	DISPATCH(FRAME_LOCAL_RESTORE, local_restore, on_restore),
	DISPATCH(FRAME_LOCAL_MEMBERS, local_members, on_members),
	DISPATCH(FRAME_LOCAL_ATTACH, local_attach, on_attach_answered),
	DISPATCH(FRAME_LOCAL_PING, ping, on_ping),
	DISPATCH(FRAME_LOCAL_SCRUB, local_scrub, on_scrubbed),
	DISPATCH(FRAME_RELAY, relay, on_relay),
	DISPATCH_END,
};

static void on_frame(struct conn *link, void *ctx, const struct frame *frame)
{
	struct raftd_link *raftd = ctx;

	(void)link;
	if (*raftd->deps.rt->failed)
		return;
	enum rfs_err err = dispatch_frame(handlers, raftd, frame);
	if (err == RFS_ERR_OK)
		return;
	log_error("raftd link: frame of type %u: %s", frame->type,
		  rfs_err_text(err));
	/* The log would go on behind a gap. */
	if (frame->type == FRAME_LOCAL_COMMITTED)
		runtime_fail(raftd->deps.rt, RFS_ERR_IO);
}

static void on_closed(struct conn *link, void *ctx, enum rfs_err why)
{
	struct raftd_link *raftd = ctx;

	if (link != raftd->link)
		return;
	log_info("raftd link: %s", rfs_err_text(why));
	lose_link(raftd);
	raftd->events->detached(raftd->ctx);
}

static const struct conn_events link_events = {
	.frame = on_frame,
	.closed = on_closed,
};

struct raftd_link *raftd_link_new(const struct raftd_link_deps *deps,
				  const struct raftd_link_events *events,
				  void *ctx)
{
	struct raftd_link *raftd = calloc(1, sizeof(*raftd));

	if (!raftd)
		return NULL;
	raftd->deps = *deps;
	raftd->events = events;
	raftd->ctx = ctx;
	raftd->time = (struct timetell){
		.state = deps->state,
		.restoring = deps->restoring,
		.send = tell_time,
		.ctx = raftd,
	};
	raftd->filling = true;
	return raftd;
}

void raftd_link_stop(struct raftd_link *raftd)
{
	if (!raftd)
		return;
	struct conn *link = raftd->link;

	lose_link(raftd);
	if (link)
		conn_close(link);
}

void raftd_link_free(struct raftd_link *raftd)
{
	if (!raftd)
		return;
	pending_fini(&raftd->questions);
	free(raftd);
}

void raftd_link_set_link(struct raftd_link *raftd, int fd)
{
	struct conn *old = raftd->link;

	if (old) {
		lose_link(raftd);
		conn_close(old);
	}
	raftd->link = conn_adopt(raftd->deps.rt->loop, fd, QUEUE_BYTES,
				 &link_events, raftd);
	if (!raftd->link)
		log_error("raftd link: out of memory");
	attach(raftd);
}

bool raftd_link_is_attached(const struct raftd_link *raftd)
{
	return raftd->attached && !*raftd->deps.restoring;
}

static enum rfs_err ask(struct raftd_link *raftd, enum frame_type type,
			const ProtobufCMessage *message, uint64_t *id,
			const struct question *asked)
{
	struct question *question = malloc(sizeof(*question));

	if (!question)
		return RFS_ERR_NOMEM;
	*question = *asked;
	*id = pending_add(&raftd->questions, question, &question->link);
	enum rfs_err err = conn_send(raftd->link, type, message, -1);
	if (err != RFS_ERR_OK) {
		pending_take(&raftd->questions, *id);
		free(question);
	}
	return err;
}

enum rfs_err raftd_link_propose(struct raftd_link *raftd, struct bytes command,
				raftd_link_proposed *proposed, void *ctx)
{
	DistributedFs__LocalPropose propose =
		DISTRIBUTED_FS__LOCAL_PROPOSE__INIT;
	const struct question question = {.proposed = proposed, .ctx = ctx};

	if (!raftd_link_is_attached(raftd))
		return RFS_ERR_CLOSED;
	propose.data.data = (uint8_t *)command.data;
	propose.data.len = command.bytes;
	return ask(raftd, FRAME_LOCAL_PROPOSE, &propose.base, &propose.id,
		   &question);
}

enum rfs_err raftd_link_propose_for_peer(struct raftd_link *raftd,
					 struct bytes command,
					 raftd_link_proposed *proposed,
					 void *ctx)
{
	struct command decoded;
	enum rfs_err err =
		command_decode(command.data, command.bytes, &decoded);

	if (err == RFS_ERR_OK)
		err = raftd_link_propose(raftd, command, proposed, ctx);
	return err == RFS_ERR_CLOSED ? RFS_ERR_NOT_LEADER : err;
}

enum rfs_err raftd_link_read(struct raftd_link *raftd, bool is_patient,
			     raftd_link_read_point *done, void *ctx)
{
	DistributedFs__LocalRead read = DISTRIBUTED_FS__LOCAL_READ__INIT;
	const struct question question = {.read_point = done, .ctx = ctx};

	if (!raftd_link_is_attached(raftd))
		return RFS_ERR_CLOSED;
	read.is_patient = is_patient;
	return ask(raftd, FRAME_LOCAL_READ, &read.base, &read.id, &question);
}
