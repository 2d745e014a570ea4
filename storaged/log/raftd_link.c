/* Frames of local.proto, one handler each. */
#include "storaged/log/raftd_link.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/dispatch.h"
#include "storaged/log/applier.h"
#include "storaged/core/command.h"
#include "storaged/peer/pending.h"
#include "storaged/time/timetell.h"

#define QUEUE_BYTES	(64 * MIB)
#define NEEDED_AGAIN_NS (100 * NS_PER_MS) /* less than RAFT_IDLE_AFTER_NS */

struct question {
	raftd_link_proposed *proposed; /* one of the two */
	raftd_link_read_point *read_point;
	void *ctx;
};

struct raftd_link {
	struct storaged *s;
	const struct raftd_link_events *events;
	struct conn *link;
	bool attached; /* we said where we stand; entries may come */
	bool filling;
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
		question->read_point(question->ctx, err, index);
	free(question);
}

/* Answer all open questions. Their owners may ask again at once and then learn
 * that there is no link. */
static void lose_link(struct raftd_link *c)
{
	struct question *question;

	c->link = NULL;
	c->attached = false;
	applier_forget(c->s->batches);
	while ((question = pending_take_any(&c->questions)))
		answer(question, RFS_ERR_CLOSED, 0, 0);
}

static void send_frame(struct raftd_link *c, enum frame_type type,
		       const ProtobufCMessage *message, int fd)
{
	if (!c->link)
		return;
	enum rfs_err err = conn_send(c->link, type, message, fd);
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

void raftd_link_tell_snapshot(struct raftd_link *c,
			      const struct snapshot_meta *meta)
{
	DistributedFs__LocalSnapshotTaken taken =
		DISTRIBUTED_FS__LOCAL_SNAPSHOT_TAKEN__INIT;
	DistributedFs__SnapshotMeta image = DISTRIBUTED_FS__SNAPSHOT_META__INIT;
	int fd;

	if (!c->attached ||
	    snapshots_open_file(c->s->snapshots, meta, &fd) != RFS_ERR_OK)
		return;
	put_meta(meta, &image);
	taken.meta = &image;
	send_frame(c, FRAME_LOCAL_SNAPSHOT_TAKEN, &taken.base, fd);
	close(fd);
}

static void tell_filling(struct raftd_link *c)
{
	DistributedFs__LocalFilling filling =
		DISTRIBUTED_FS__LOCAL_FILLING__INIT;

	filling.filling = c->filling;
	if (c->attached)
		send_frame(c, FRAME_LOCAL_FILLING, &filling.base, -1);
}

void raftd_link_set_filling(struct raftd_link *c, bool filling)
{
	c->filling = filling;
	tell_filling(c);
}

static void tell_time(struct storaged *s, uint64_t index, struct bytes point)
{
	struct raftd_link *c = s->consensus;
	DistributedFs__LocalApplied applied =
		DISTRIBUTED_FS__LOCAL_APPLIED__INIT;

	applied.time_index = index;
	applied.time_point =
		(ProtobufCBinaryData){point.bytes, (uint8_t *)point.data};
	if (c->attached && conn_send_lazily(c->link, FRAME_LOCAL_APPLIED,
					    &applied.base) == RFS_ERR_FULL)
		log_warn("raftd link: full");
}

/* raftd keeps no descriptor over a restart: the newest snapshot follows. */
static void attach(struct raftd_link *c)
{
	DistributedFs__LocalAttach attach = DISTRIBUTED_FS__LOCAL_ATTACH__INIT;
	DistributedFs__SnapshotMeta image = DISTRIBUTED_FS__SNAPSHOT_META__INIT;
	struct snapshot_meta meta;

	if (!c->link || c->s->restoring)
		return;
	enum rfs_err err = snapshots_newest(c->s->snapshots, &meta);
	put_meta(&meta, &image);
	attach.applied_index = state_applied(c->s->state);
	attach.snapshot = &image;
	attach.early = true;
	send_frame(c, FRAME_LOCAL_ATTACH, &attach.base, -1);
	c->attached = true;
	c->told_applied = attach.applied_index;
	log_info("raftd link: attached at %" PRIu64 ", snapshot %" PRIu64,
		 attach.applied_index, meta.index);
	tell_filling(c);
	timetell_present(c->s, tell_time);
	if (err != RFS_ERR_OK)
		return;
	raftd_link_tell_snapshot(c, &meta);
	timetell_checkpoint(c->s, &meta, tell_time);
}

void raftd_link_tell_applied(struct raftd_link *c)
{
	DistributedFs__LocalApplied applied =
		DISTRIBUTED_FS__LOCAL_APPLIED__INIT;

	applied.index = state_applied(c->s->state);
	if (!c->attached || applied.index == c->told_applied)
		return;
	c->told_applied = applied.index;
	timetell_applied(c->s, tell_time);
	/* Nobody waits for it. */
	if (conn_send_lazily(c->link, FRAME_LOCAL_APPLIED, &applied.base) ==
	    RFS_ERR_FULL)
		log_warn("raftd link: full");
}

void raftd_link_tell_needed(struct raftd_link *c, int64_t now_raw_ns)
{
	DistributedFs__LocalApplied applied =
		DISTRIBUTED_FS__LOCAL_APPLIED__INIT;

	if (!c->attached || now_raw_ns - c->needed_raw_ns < NEEDED_AGAIN_NS)
		return;
	c->needed_raw_ns = now_raw_ns;
	applied.needed = true;
	send_frame(c, FRAME_LOCAL_APPLIED, &applied.base, -1);
}

static void on_committed(void *ctx, void *message)
{
	struct raftd_link *c = ctx;

	c->events->entries(c->s, applier_take(c->s->batches, message));
}

static void on_propose_done(void *ctx, void *message)
{
	struct raftd_link *c = ctx;
	const DistributedFs__LocalProposeDone *done = message;
	struct question *question = pending_take(&c->questions, done->id);

	if (question)
		answer(question, (enum rfs_err)done->err, done->index,
		       done->term);
}

static void on_read_done(void *ctx, void *message)
{
	struct raftd_link *c = ctx;
	const DistributedFs__LocalReadDone *done = message;
	struct question *question = pending_take(&c->questions, done->id);

	if (question)
		answer(question, (enum rfs_err)done->err, done->index, 0);
}

static void on_snapshot_wanted(void *ctx, void *message)
{
	struct raftd_link *c = ctx;
	const DistributedFs__LocalSnapshotWanted *wanted = message;

	c->events->snapshot_wanted(c->s, wanted->full_index);
}

static void on_restore(void *ctx, void *message)
{
	struct raftd_link *c = ctx;
	const DistributedFs__LocalRestore *restore = message;
	int fd = conn_take_fd(c->link);
	struct snapshot_meta meta;

	if (fd >= 0 && get_meta(restore->meta, &meta)) {
		c->events->restore(c->s, &meta, fd);
		return;
	}
	if (fd >= 0)
		close(fd);
	raftd_link_restored(c, restore->meta ? restore->meta->index : 0,
			    RFS_ERR_INVALID);
}

void raftd_link_restored(struct raftd_link *c, uint64_t index, enum rfs_err err)
{
	DistributedFs__LocalRestoreDone done =
		DISTRIBUTED_FS__LOCAL_RESTORE_DONE__INIT;

	if (!c->attached) { /* the link was replaced meanwhile */
		attach(c);
		return;
	}
	done.index = index;
	done.err = err;
	if (err == RFS_ERR_OK)
		c->told_applied = state_applied(c->s->state);
	send_frame(c, FRAME_LOCAL_RESTORE_DONE, &done.base, -1);
	timetell_present(c->s, tell_time);
}

static void on_members(void *ctx, void *message)
{
	struct raftd_link *c = ctx;
	struct members members;

	if (members_from_message(&members, message) != RFS_ERR_OK)
		log_error("raftd link: malformed members");
	else
		c->events->members(c->s, &members);
}

/* raftd asks whether we hang. */
static void on_ping(void *ctx, void *message)
{
	send_frame(ctx, FRAME_LOCAL_PONG, message, -1);
}

static void on_relay(void *ctx, void *message)
{
	struct raftd_link *c = ctx;

	c->events->relay(c->s, message);
}

enum rfs_err consensus_relay(struct raftd_link *c,
			     const DistributedFs__Relay *message)
{
	return c->attached ? conn_send(c->link, FRAME_RELAY, &message->base, -1)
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
	DISPATCH(FRAME_LOCAL_PING, ping, on_ping),
	DISPATCH(FRAME_RELAY, relay, on_relay),
	DISPATCH_END,
};

static void on_frame(struct conn *link, void *ctx, const struct frame *frame)
{
	struct raftd_link *c = ctx;

	(void)link;
	if (c->s->failed)
		return;
	enum rfs_err err = dispatch_frame(handlers, c, frame);
	if (err == RFS_ERR_OK)
		return;
	log_error("raftd link: frame of type %u: %s", frame->type,
		  rfs_err_text(err));
	/* The log would go on behind a gap. */
	if (frame->type == FRAME_LOCAL_COMMITTED)
		storaged_fail(c->s, RFS_ERR_IO);
}

static void on_closed(struct conn *link, void *ctx, enum rfs_err why)
{
	struct raftd_link *c = ctx;

	if (link != c->link)
		return;
	log_info("raftd link: %s", rfs_err_text(why));
	lose_link(c);
	c->events->detached(c->s);
}

static const struct conn_events link_events = {
	.frame = on_frame,
	.closed = on_closed,
};

struct raftd_link *raftd_link_new(struct storaged *s,
				  const struct raftd_link_events *events)
{
	struct raftd_link *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	c->s = s;
	c->events = events;
	c->filling = true;
	return c;
}

void raftd_link_free(struct raftd_link *c)
{
	if (!c)
		return;
	struct conn *link = c->link;

	lose_link(c);
	if (link)
		conn_close(link);
	pending_fini(&c->questions);
	free(c);
}

void raftd_link_set_link(struct raftd_link *c, int fd)
{
	struct conn *old = c->link;

	if (old) {
		lose_link(c);
		conn_close(old);
	}
	c->link = conn_adopt(c->s->loop, fd, QUEUE_BYTES, &link_events, c);
	if (!c->link)
		log_error("raftd link: out of memory");
	attach(c);
}

bool raftd_link_is_attached(const struct raftd_link *c)
{
	return c->attached && !c->s->restoring;
}

static enum rfs_err ask(struct raftd_link *c, enum frame_type type,
			const ProtobufCMessage *message, uint64_t *id,
			const struct question *asked)
{
	struct question *question = malloc(sizeof(*question));

	if (!question)
		return RFS_ERR_NOMEM;
	*question = *asked;
	*id = pending_add(&c->questions, question);
	enum rfs_err err = conn_send(c->link, type, message, -1);
	if (err != RFS_ERR_OK) {
		pending_take(&c->questions, *id);
		free(question);
	}
	return err;
}

enum rfs_err consensus_propose(struct raftd_link *c, struct bytes command,
			       raftd_link_proposed *proposed, void *ctx)
{
	DistributedFs__LocalPropose propose =
		DISTRIBUTED_FS__LOCAL_PROPOSE__INIT;
	const struct question question = {.proposed = proposed, .ctx = ctx};

	if (!raftd_link_is_attached(c))
		return RFS_ERR_CLOSED;
	propose.data.data = (uint8_t *)command.data;
	propose.data.len = command.bytes;
	return ask(c, FRAME_LOCAL_PROPOSE, &propose.base, &propose.id,
		   &question);
}

enum rfs_err raftd_link_propose_for_peer(struct raftd_link *c,
					 struct bytes command,
					 raftd_link_proposed *proposed,
					 void *ctx)
{
	struct command decoded;
	enum rfs_err err =
		command_decode(command.data, command.bytes, &decoded);

	if (err == RFS_ERR_OK)
		err = consensus_propose(c, command, proposed, ctx);
	return err == RFS_ERR_CLOSED ? RFS_ERR_NOT_LEADER : err;
}

enum rfs_err consensus_read(struct raftd_link *c, raftd_link_read_point *done,
			    void *ctx)
{
	DistributedFs__LocalRead read = DISTRIBUTED_FS__LOCAL_READ__INIT;
	const struct question question = {.read_point = done, .ctx = ctx};

	if (!raftd_link_is_attached(c))
		return RFS_ERR_CLOSED;
	return ask(c, FRAME_LOCAL_READ, &read.base, &read.id, &question);
}
