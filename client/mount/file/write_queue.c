/* Sends the commands of a file in order, and again after a passing error. */
#include "client/mount/file/write_queue.h"

#include <inttypes.h>
#include <sys/param.h>

#include "client/lib/session.h"
#include "client/mount/base/condwait.h"
#include "client/mount/base/hard.h"
#include "client/mount/core/resend.h"
#include "client/mount/file/write_merge.h"
#include "common/check.h"
#include "common/list.h"
#include "common/os/log.h"

#define RETRY_NS (100 * NS_PER_MS) /* from the second failure on */

/* Each attempt of a command that waits for a holder can be a log entry. */
#define HELD_UP_RETRY_NS NS_PER_SEC
#define HELD_UP_GAP_NS	 (250 * NS_PER_MS) /* between those of all files */
/* If no file gets another such answer, there is an outage, and time limits
 * count. One file's own attempts may be further apart, because all take turns.
 */
#define HELD_UP_NS (10 * NS_PER_SEC)

/* Another host that writes without a pause would win each race. */
#define REFUSALS_BEFORE_EXCLUSION 2u

#define TO(state) (1u << WRITE_BATCH_##state)

static _Atomic unsigned int in_flight;	   /* commands of all files */
static _Atomic int64_t held_up_try_raw_ns; /* of the next such attempt */
static _Atomic int64_t held_up_until_raw_ns;

bool write_queue_is_held_up(const struct write_queue *queue)
{
	return queue->has_met_holder && clock_raw_ns() < held_up_until_raw_ns;
}

static void set_state(struct write_queue *queue, struct write_batch *batch,
		      enum write_batch_state state)
{
	static const unsigned int moves[] = {
		[WRITE_BATCH_WAITING] = TO(SENDING) | TO(SENT),
		[WRITE_BATCH_SENDING] = TO(SENT) | TO(WAITING),
		[WRITE_BATCH_SENT] = TO(FETCHING),
		[WRITE_BATCH_FETCHING] = TO(SENT) | TO(WAITING),
	};

	CHECK(moves[batch->state] & 1u << state);
	if (batch->state == WRITE_BATCH_WAITING)
		in_flight++;
	if (state == WRITE_BATCH_WAITING)
		in_flight--;
	batch->state = state;
	if (state == WRITE_BATCH_WAITING || state == WRITE_BATCH_SENT)
		pthread_cond_broadcast(&queue->changed);
}

void write_queue_add(struct write_queue *queue, struct write_batch *batch,
		     bool is_sent)
{
	batch->number = ++queue->number;
	DL_APPEND(queue->batches, batch);
	if (is_sent)
		set_state(queue, batch, WRITE_BATCH_SENT);
}

/* --- the end of an attempt --- */

static void end_batch(struct write_queue *queue, struct write_batch *batch,
		      enum rfs_err err)
{
	if (queue->has_met_holder) {
		queue->has_met_holder = false;
		held_up_try_raw_ns = 0;
	}
	DL_DELETE(queue->batches, batch);
	queue->ended_count++;
	queue->ended(queue->ctx, batch, err);
}

/* The parts keep its place and its number. */
static void divide(struct write_queue *queue, struct write_batch *batch)
{
	const struct write_batch whole = *batch;
	struct write_batch *part;

	DL_DELETE(queue->batches, batch);
	struct write_batch *parts = write_batch_divide(batch);

	while ((part = DL_SHIFT(parts)) != NULL) {
		part->number = whole.number;
		part->stamp_ns = whole.stamp_ns;
		part->since_raw_ns = whole.since_raw_ns;
		DL_PREPEND_ELEM(queue->batches, whole.next, part);
	}
}

/* True for a long append whose deposits the node has refused. On a node, only
 * root may make deposits. */
static bool falls_back(const struct change_write *write, enum rfs_err err)
{
	if (err != RFS_ERR_PERM || write->data.bytes <= RAFTFS_WINDOW_BYTES)
		return false;
	log_warn("inode %" PRIu64
		 ": an append of more than 1 MiB is divided: %s",
		 write->ino, rfs_err_text(err));
	return true;
}

/* The program may never look at a result, so readers must learn of the loss. */
static bool must_mark(const struct change_write *write, enum rfs_err err)
{
	return write->is_mapped && !write->marks_loss &&
	       (err == RFS_ERR_DQUOT || err == RFS_ERR_NOSPC ||
		err == RFS_ERR_CHANGED);
}

static void end_attempt(struct write_queue *queue, struct write_batch *batch,
			enum rfs_err err)
{
	const enum resend_verdict verdict =
		resend_judge((struct resend_attempt){
			.err = err,
			.may_merge = !batch->has_conflict,
			.is_append = batch->write.append,
			.is_divisible = falls_back(&batch->write, err) ||
					write_batch_is_divisible(batch),
		});

	set_state(queue, batch, WRITE_BATCH_WAITING);
	if (verdict == RESEND_LOST && !queue->saved->is_index &&
	    must_mark(&batch->write, err)) {
		write_batch_reset(batch->changes);
		write_batch_mark_loss(batch, err);
		return;
	}
	if (verdict == RESEND_DONE || verdict == RESEND_LOST) {
		end_batch(queue, batch,
			  batch->write.marks_loss ? batch->loss_err : err);
		return;
	}
	write_batch_reset(batch->changes);
	if (err == RFS_ERR_CHANGED) {
		batch->refusal_count++;
		return;
	}
	if (verdict == RESEND_DIVIDED) {
		divide(queue, batch);
		return;
	}
	batch->retry_raw_ns =
		clock_raw_ns() + (batch->write.is_retry ? RETRY_NS : 0);
	batch->write.is_retry = true;
}

/* Attributes that went with the data are their program's change, which a signal
 * may cancel. The program's next attempt sets them. */
static void hold_up(struct write_queue *queue, struct write_batch *batch)
{
	const int64_t now_ns = clock_raw_ns();

	held_up_until_raw_ns = now_ns + HELD_UP_NS;
	queue->has_met_holder = true;
	batch->retry_raw_ns = now_ns + HELD_UP_RETRY_NS;
	batch->write.set.set = 0;
	batch->result = NULL;
}

/* --- steps; each gives the lock up --- */

static struct write_batch *first_in(const struct write_queue *queue,
				    unsigned int states)
{
	struct write_batch *batch;

	DL_FOREACH (queue->batches, batch)
		if (states & 1u << batch->state)
			break;
	return batch;
}

int64_t write_queue_retry_raw_ns(const struct write_queue *queue)
{
	if (first_in(queue, TO(SENT) | TO(FETCHING)) != NULL)
		return clock_raw_ns() - 1;
	return MAX(queue->batches->retry_raw_ns, held_up_try_raw_ns);
}

/* NULL: none may leave now. */
static struct write_batch *next_to_send(const struct write_queue *queue)
{
	struct write_batch *next = first_in(queue, TO(WAITING) | TO(SENDING));
	const unsigned int width = in_flight >= WRITE_QUEUE_WIDTH
					   ? WRITE_QUEUE_SHARE
					   : WRITE_QUEUE_WIDTH;
	unsigned int count = 0;

	if (next == NULL || next->state == WRITE_BATCH_SENDING ||
	    (next->retry_raw_ns != 0 && clock_raw_ns() < next->retry_raw_ns))
		return NULL;
	if (write_queue_is_held_up(queue) &&
	    (next != queue->batches || clock_raw_ns() < held_up_try_raw_ns))
		return NULL;
	for (const struct write_batch *earlier = queue->batches;
	     earlier != next; earlier = earlier->next)
		if (++count >= width || write_batch_conflict(earlier, next))
			return NULL;
	return next;
}

/* Without the lock. */
static enum rfs_err prepare_mapped(const struct write_queue *queue,
				   struct raftfs *fs, struct write_batch *batch,
				   struct page_bases_span ahead)
{
	if (!batch->write.is_mapped || batch->write.marks_loss)
		return RFS_ERR_OK;
	if (batch->refusal_count >= REFUSALS_BEFORE_EXCLUSION &&
	    queue->exclude != NULL)
		queue->exclude(queue->exclude_ctx, fs, batch->write.ino);
	return write_merge_prepare(batch, queue->bases, fs, ahead);
}

/* Without the lock. The opening of a session sets fences (Q9), so the fence is
 * read after it, and the command goes in no other session. */
static enum rfs_err hand_over(const struct write_queue *queue,
			      struct raftfs *fs, struct write_batch *batch,
			      struct page_bases_span ahead)
{
	uint64_t session;
	enum rfs_err err = session_open(fs, &session);

	if (err == RFS_ERR_OK && write_batch_is_fenced(batch, fs, session)) {
		session_set_reason(
			"during an outage, another client has changed the file "
			"or taken a lock of its writer");
		return RFS_ERR_IO;
	}
	if (err == RFS_ERR_OK)
		err = prepare_mapped(queue, fs, batch, ahead);
	if (err == RFS_ERR_OK)
		err = write_batch_begin(batch, fs, session);
	return err == RFS_ERR_UNKNOWN ? RFS_ERR_TIMEDOUT : err;
}

static bool send_batch(struct write_queue *queue, struct raftfs *fs,
		       struct write_batch *batch)
{
	const bool has_stamp = queue->sends_stamps &&
			       batch->write.set.set == 0 &&
			       !batch->write.marks_loss;
	const struct page_bases_span ahead =
		batch != queue->batches ? batch->prev->alone
					: (struct page_bases_span){0, 0};
	struct holder_wait wait = {.is_known = write_queue_is_held_up(queue)};
	struct raftfs yielding = *fs;

	if (wait.is_known) {
		held_up_try_raw_ns = clock_raw_ns() + HELD_UP_GAP_NS;
		queue->held_up_tries++;
	}
	yielding.asker.wait = &wait;
	set_state(queue, batch, WRITE_BATCH_SENDING);
	batch->write.streams =
		batch->number != queue->awaited && !batch->write.is_synced;
	batch->write.is_followed = batch->next != NULL &&
				   !write_batch_conflict(batch, batch->next);
	batch->write.width = WRITE_QUEUE_WIDTH;
	batch->write.stamp_ns = has_stamp ? batch->stamp_ns : 0;
	pthread_mutex_unlock(&queue->lock);
	const enum rfs_err err = hand_over(queue, &yielding, batch, ahead);

	pthread_mutex_lock(&queue->lock);
	batch->may_be_held = batch->write.streams;
	if (err == RFS_ERR_OK)
		set_state(queue, batch, WRITE_BATCH_SENT);
	else
		end_attempt(queue, batch, err);
	if (wait.is_met && err == RFS_ERR_TIMEDOUT)
		hold_up(queue, batch);
	return err == RFS_ERR_OK;
}

static void fetch_answer(struct write_queue *queue, struct raftfs *fs,
			 struct write_batch *batch, bool waits)
{
	struct holder_wait wait = {.is_met = false};
	struct raftfs yielding = *fs;
	enum rfs_err err = RFS_ERR_OK;

	yielding.asker.wait = &wait;
	set_state(queue, batch, WRITE_BATCH_FETCHING);
	pthread_mutex_unlock(&queue->lock);
	const bool ends = !waits || write_batch_await(batch, fs);

	if (ends)
		err = write_batch_end(batch, &yielding);
	pthread_mutex_lock(&queue->lock);
	if (ends)
		end_attempt(queue, batch, err);
	else
		set_state(queue, batch, WRITE_BATCH_SENT);
	if (wait.is_met && err == RFS_ERR_TIMEDOUT)
		hold_up(queue, batch);
}

/* With its full width in flight, a stream gets answers without asking. */
static bool needs_answers(const struct write_queue *queue,
			  enum write_queue_goal goal)
{
	const struct write_batch *batch;
	unsigned int count = 0;

	if (goal != WRITE_QUEUE_SENT)
		return goal == WRITE_QUEUE_ENDED;
	DL_FOREACH (queue->batches, batch) {
		if (batch->state == WRITE_BATCH_SENDING)
			return false;
		count += batch->state != WRITE_BATCH_WAITING;
	}
	return count < WRITE_QUEUE_WIDTH;
}

static void ask_for_answers(struct write_queue *queue, struct raftfs *fs,
			    uint64_t last)
{
	const uint64_t ino = queue->batches->write.ino;
	struct write_batch *batch;

	DL_FOREACH (queue->batches, batch)
		if (batch->number <= last)
			batch->may_be_held = false;
	pthread_mutex_unlock(&queue->lock);
	change_await_stream(fs, ino);
	pthread_mutex_lock(&queue->lock);
}

static bool may_be_held(const struct write_queue *queue, uint64_t last)
{
	const struct write_batch *batch;

	DL_FOREACH (queue->batches, batch)
		if (batch->number <= last && batch->may_be_held)
			return true;
	return false;
}

static void step(struct write_queue *queue, struct raftfs *fs,
		 enum write_queue_goal goal, uint64_t last)
{
	struct write_batch *next = next_to_send(queue);
	struct write_batch *sent = first_in(queue, TO(SENT));

	if (next != NULL && next->number <= last)
		(void)send_batch(queue, fs, next);
	else if (may_be_held(queue, last) && needs_answers(queue, goal))
		ask_for_answers(queue, fs, last);
	else if (sent != NULL && sent->number <= last)
		fetch_answer(queue, fs, sent, true);
	else
		(void)condwait_until(&queue->changed, &queue->lock,
				     clock_raw_ns() + RETRY_NS);
}

/* --- waiting --- */

bool write_queue_send(struct write_queue *queue, struct raftfs *fs)
{
	struct write_batch *next;

	while ((next = next_to_send(queue)) != NULL)
		if (!send_batch(queue, fs, next))
			return false;
	return true;
}

static bool has_reached(const struct write_queue *queue,
			enum write_queue_goal goal, uint64_t last)
{
	const struct write_batch *first =
		goal != WRITE_QUEUE_SENT ? queue->batches
					 : first_in(queue, TO(WAITING));

	return first == NULL || first->number > last;
}

/* This clock stands still while data waits for a slow object store. */
static int64_t waiting_clock_ns(const struct raftfs *fs)
{
	return clock_raw_ns() - session_slowed_ns(fs);
}

static bool gives_up(struct write_queue *queue, struct raftfs *fs,
		     int64_t since_ns, int64_t limit_ns)
{
	const int64_t waited_ns = waiting_clock_ns(fs) - since_ns;

	if (waited_ns >= limit_ns)
		return true;
	if (waited_ns < CHANNEL_ASK_NS)
		return false;
	pthread_mutex_unlock(&queue->lock);
	const bool is_unwanted = hard_gives_up(&fs->asker, NULL);

	pthread_mutex_lock(&queue->lock);
	return is_unwanted;
}

/* The write-back repeats the commands, and serves other files in between. */
static bool gives_way(const struct write_queue *queue, struct raftfs *fs,
		      enum write_queue_goal goal)
{
	if (!write_queue_is_held_up(queue))
		return false;
	if (fs->asker.wait != NULL)
		fs->asker.wait->is_met = true;
	return fs->asker.wait != NULL || (goal == WRITE_QUEUE_SETTLED &&
					  first_in(queue, TO(SENT)) == NULL);
}

enum rfs_err write_queue_await(struct write_queue *queue, struct raftfs *fs,
			       enum write_queue_goal goal, int64_t limit_ns)
{
	const uint64_t last = queue->number;
	uint64_t ended_count = UINT64_MAX;
	int64_t since_ns = 0;

	if (goal == WRITE_QUEUE_ENDED)
		queue->awaited = last;
	while (!has_reached(queue, goal, last)) {
		if (gives_way(queue, fs, goal))
			return RFS_ERR_TIMEDOUT;
		if (ended_count != queue->ended_count) {
			ended_count = queue->ended_count;
			since_ns = waiting_clock_ns(fs);
		} else if (gives_up(queue, fs, since_ns, limit_ns)) {
			session_set_reason(
				write_queue_is_held_up(queue)
					? "written data waits for another "
					  "host; see: raftfs locks"
					: "written data still waits for the "
					  "cluster");
			return RFS_ERR_TIMEDOUT;
		}
		step(queue, fs, goal, last);
	}
	return RFS_ERR_OK;
}

void write_queue_abandon(struct write_queue *queue, struct raftfs *fs)
{
	struct write_batch *batch;

	while ((batch = queue->batches) != NULL) {
		if (batch->state == WRITE_BATCH_WAITING)
			end_batch(queue, batch, RFS_ERR_CLOSED);
		else if (batch->state == WRITE_BATCH_SENT)
			fetch_answer(queue, fs, batch, false);
		else
			pthread_cond_wait(&queue->changed, &queue->lock);
	}
}
