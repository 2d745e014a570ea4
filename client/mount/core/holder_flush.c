/* When a holder sends which batch, and what follows from the answer. */
#include "client/mount/core/holder_flush.h"

#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"

#define IDLE_NS	       (30 * NS_PER_SEC)
#define TREE_BYTES_MAX ((size_t)256 * 1024 * 1024)
#define AGAIN_NS       (10 * NS_PER_MS)

/* --- what is due --- */

/* The rest of the lease is the time for an election, or for a slow disk. */
static int64_t renewal_raw_ns(const struct holder *holder)
{
	return holder->lease.start.raw_ns + holder->lease.whole_ns / 3;
}

/* Half of the time that is promised; the rest is for the cluster. An empty
 * outbox is checked as often, so that a change need not wake anybody. */
static int64_t changes_due_raw_ns(const struct holder *holder, int64_t now_ns)
{
	const int64_t since_ns = outbox_since(&holder->outbox);

	return (since_ns != 0 ? since_ns : now_ns) + holder->commit_ns / 2;
}

static bool must_send_all(const struct holder *holder, int64_t now_ns)
{
	return holder->state == HOLDER_ENDING ||
	       holder->wanted > holder->committed ||
	       now_ns >= changes_due_raw_ns(holder, now_ns);
}

static bool is_spent(const struct holder *holder, int64_t now_ns)
{
	return holder->stopping || now_ns - holder->used_raw_ns > IDLE_NS ||
	       deleg_tree_bytes(holder->tree) > TREE_BYTES_MAX;
}

/* --- requests --- */

static bool send_return(struct holder *holder,
			DistributedFs__FileRequest *request)
{
	holder->flight = (struct holder_flight){
		.kind = HOLDER_SENT_RETURN, .number = holder->to_return.number};
	request->op = DISTRIBUTED_FS__FILE_OP__OP_BATCH;
	request->target_ino = holder->to_return.number;
	request->offset = holder->to_return.done;
	request->flags = COMMAND_HOLD_END;
	return true;
}

/* If a last batch gets no answer, its repetition finds no hold, and its changes
 * count as lost. So the end goes separately when the cluster is slow, and
 * from a remote mount, whose node looks for the hold at each attempt. */
static bool ends_with(const struct holder *holder, struct holder_now now,
		      const struct outbatch *batch)
{
	return holder->state == HOLDER_ENDING &&
	       (batch == NULL ||
		(batch->next == NULL && !holder->is_repeating &&
		 !holder->is_remote && holder_has_lease(holder, now)));
}

/* A batch is sent again as it is until there is an answer: the cluster knows
 * what it has had. Any attempt may be the one that counted, so the lease begins
 * with the first. NULL: the hold only ends, or its lease is renewed. */
static bool send_batch(struct holder *holder, struct holder_now now,
		       const struct outbatch *batch,
		       DistributedFs__FileRequest *request)
{
	holder->flight = (struct holder_flight){
		.kind = HOLDER_SENT_BATCH,
		.batch = batch,
		.ends = ends_with(holder, now, batch),
	};
	if (!holder->is_repeating)
		holder->first_try = now;
	request->op = DISTRIBUTED_FS__FILE_OP__OP_BATCH;
	request->target_ino = holder->number;
	request->offset = holder->done;
	request->flags = holder->flight.ends ? COMMAND_HOLD_END : 0;
	if (batch != NULL)
		request->data = (ProtobufCBinaryData){.len = batch->bytes,
						      .data = batch->data};
	return true;
}

static bool sleep_until(int64_t raw_ns, int64_t *due_raw_ns)
{
	*due_raw_ns = raw_ns;
	return false;
}

bool holder_flush_next(struct holder *holder, struct holder_now now,
		       DistributedFs__FileRequest *request, int64_t *due_raw_ns)
{
	struct outbox *outbox = &holder->outbox;

	CHECK(holder->flight.kind == HOLDER_SENT_NOTHING);
	if (now.raw_ns < holder->retry_raw_ns)
		return sleep_until(holder->retry_raw_ns, due_raw_ns);
	if (holder->to_return.number != 0)
		return send_return(holder, request);
	if (holder->state == HOLDER_NONE)
		return sleep_until(INT64_MAX, due_raw_ns);
	if (holder_is_active(holder, now) && is_spent(holder, now.raw_ns))
		holder_begin_end(holder);
	const bool ending = holder->state == HOLDER_ENDING;
	const bool all = must_send_all(holder, now.raw_ns);
	const struct outbatch *batch = outbox_next(outbox, all);

	if (batch != NULL || (ending && outbox_is_empty(outbox)))
		return send_batch(holder, now, batch, request);
	if (ending || outbox_has_begun(outbox)) /* out of memory */
		return sleep_until(now.raw_ns + AGAIN_NS, due_raw_ns);
	if (now.raw_ns >= renewal_raw_ns(holder))
		return send_batch(holder, now, NULL, request);
	return sleep_until(MIN(changes_due_raw_ns(holder, now.raw_ns),
			       renewal_raw_ns(holder)),
			   due_raw_ns);
}

/* --- answers --- */

/* NOSPC comes from a leader whose log is full. After a part that has failed,
 * the repetition gets HOLD_LOST. */
static bool is_worth_repeating(enum rfs_err err)
{
	switch (err) {
	case RFS_ERR_UNKNOWN:
	case RFS_ERR_TIMEDOUT:
	case RFS_ERR_CLOSED:
	case RFS_ERR_NO_QUORUM:
	case RFS_ERR_BUSY:
	case RFS_ERR_FULL:
	case RFS_ERR_NOMEM:
	case RFS_ERR_NOSPC:
		return true;
	default:
		return false;
	}
}

/* Change numbers go on, so that nobody waits for one of an earlier hold. */
static void end(struct holder *holder)
{
	deleg_tree_free(holder->tree);
	holder->tree = NULL;
	outbox_fini(&holder->outbox);
	holder->committed = holder->change;
	losses_commit(&holder->losses, holder->committed);
	holder->number = 0;
	holder->is_repeating = false;
	holder->state = HOLDER_NONE;
}

static void pause_for(struct holder *holder, int64_t now_ns, int64_t pause_ns)
{
	holder->not_before_raw_ns = now_ns + pause_ns;
	holder_begin_end(holder);
}

static void batch_arrived(struct holder *holder,
			  const struct holder_flight *flight)
{
	holder->lease.start = holder->first_try;
	holder->is_repeating = false;
	if (flight->batch != NULL) {
		holder->done += flight->batch->parts;
		holder->committed = flight->batch->change;
		outbox_sent(&holder->outbox);
	}
	if (outbox_is_empty(&holder->outbox)) {
		holder->committed = holder->change;
		deleg_tree_settled(holder->tree);
	}
	losses_commit(&holder->losses, holder->committed);
	if (flight->ends)
		end(holder);
}

/* The cluster keeps a hold whose batch has failed until it is returned. */
static void lose(struct holder *holder, enum rfs_err err)
{
	if (!outbox_is_empty(&holder->outbox)) {
		holder->lost_changes = outbox_count(&holder->outbox);
		losses_add(&holder->losses, holder->lost_changes);
		holder->loss_err = err;
		holder->effects |= HOLDER_LOST;
	}
	holder_return_unused(holder, holder->number);
	holder->to_return =
		(struct holder_return){holder->number, holder->done};
	holder_begin_end(holder);
	end(holder);
}

static void return_ended(struct holder *holder, uint64_t number,
			 enum rfs_err err)
{
	if (holder->to_return.number == number)
		holder->to_return.number = 0;
	if (err != RFS_ERR_OK && err != RFS_ERR_HOLD_LOST)
		holder_return_unused(holder, 0);
}

bool holder_flush_heard(struct holder *holder, struct holder_now now,
			enum rfs_err err, const DistributedFs__FileReply *reply)
{
	const struct holder_flight flight = holder->flight;

	CHECK(flight.kind != HOLDER_SENT_NOTHING);
	holder->flight.kind = HOLDER_SENT_NOTHING;
	if (is_worth_repeating(err) && !holder->stopping) {
		holder->is_repeating |= flight.kind == HOLDER_SENT_BATCH;
		holder->retry_raw_ns = now.raw_ns + AGAIN_NS;
		return false;
	}
	holder->effects |= HOLDER_WAKE;
	if (flight.kind == HOLDER_SENT_RETURN) {
		return_ended(holder, flight.number, err);
		return false;
	}
	if (err != RFS_ERR_OK) {
		lose(holder, err);
		return true;
	}
	/* Without the hold, the cluster can refuse what it has no room for. */
	if (reply->value != 0)
		pause_for(holder, now.raw_ns, holder->pause.max_ns);
	batch_arrived(holder, &flight);
	return false;
}

/* --- recalls --- */

bool holder_listens(const struct holder *holder)
{
	return !holder->stopping &&
	       (holder->state == HOLDER_ACTIVE || holder->has_stray);
}

void holder_recalled(struct holder *holder, struct holder_now now,
		     uint64_t number)
{
	const bool is_news = number > holder->returned;

	holder->returned = MAX(holder->returned, number);
	/* An earlier hold, or one that is still being acquired. */
	if (holder->number != number)
		holder_return_unused(holder, number);
	else if (is_news || holder->state == HOLDER_ACTIVE)
		pause_for(holder, now.raw_ns,
			  recall_pause_ns(&holder->pause,
					  now.raw_ns - holder->taken_raw_ns));
}
