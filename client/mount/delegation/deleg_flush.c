/* One batch at a time: the next one waits until the cluster has it. */
#include "client/mount/delegation/deleg_flush.h"

#include <unistd.h>

#include "client/lib/holdcalls.h"
#include "client/lib/session.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/units.h"

#define IDLE_NS	       (30 * NS_PER_SEC)
#define TREE_BYTES_MAX ((size_t)256 * 1024 * 1024)
#define AGAIN_NS       (10 * NS_PER_MS)
#define AGAIN_US       100000
#define PAUSE_MIN_NS   (100 * NS_PER_MS)
#define PAUSE_MAX_NS   (10 * NS_PER_SEC)

/* --- sending --- */

static bool must_send_all(const struct deleg_state *hold, int64_t now_ns)
{
	const int64_t since_ns = outbox_since(&hold->outbox);

	/* Half of the time that is promised; the rest is for the cluster. */
	return hold->state == HOLD_ENDING || hold->wanted > hold->committed ||
	       (since_ns != 0 && now_ns - since_ns >= hold->commit_ns / 2);
}

static bool is_no_answer(enum rfs_err err)
{
	switch (err) {
	case RFS_ERR_UNKNOWN:
	case RFS_ERR_TIMEDOUT:
	case RFS_ERR_CLOSED:
	case RFS_ERR_NO_QUORUM:
	case RFS_ERR_BUSY:
	case RFS_ERR_FULL:
	case RFS_ERR_NOMEM:
		return true;
	default:
		return false;
	}
}

static void sent(struct deleg_state *hold, const struct outbatch *batch,
		 bool ended)
{
	hold->lease.start = hold->asked;
	hold->asked.raw_ns = 0;
	if (batch != NULL) {
		hold->done += batch->parts;
		hold->committed = batch->change;
		outbox_sent(&hold->outbox);
	}
	if (outbox_is_empty(&hold->outbox)) {
		hold->committed = hold->change;
		deleg_tree_settled(hold->tree);
	}
	if (ended)
		deleg_state_end(hold);
	pthread_cond_broadcast(&hold->changed);
}

void deleg_flush_give_back(struct deleg_state *hold, uint64_t number,
			   uint64_t done)
{
	const struct holdcalls_batch nothing = {
		.hold = number, .done = done, .end = true};
	bool full;
	enum rfs_err err = holdcalls_send(hold->fs, &nothing, &full);

	if (err != RFS_ERR_OK && err != RFS_ERR_HOLD_LOST)
		hold->stray = true;
}

/* The cluster keeps a hold whose batch has failed until it is given back. */
static void lose(struct deleg_state *hold, enum rfs_err err)
{
	const uint64_t number = hold->number;
	const uint64_t done = hold->done;

	deleg_state_lose(hold, err);
	pthread_mutex_unlock(&hold->lock);
	if (hold->lost != NULL)
		hold->lost(hold->lost_ctx);
	deleg_flush_give_back(hold, number, done);
	pthread_mutex_lock(&hold->lock);
}

/* If a last batch gets no answer, its repetition finds no hold, and its changes
 * count as lost. So the end goes separately when the cluster is slow. */
static bool ends_with(const struct deleg_state *hold,
		      const struct outbatch *batch)
{
	return hold->state == HOLD_ENDING &&
	       (batch == NULL ||
		(batch->next == NULL && hold->asked.raw_ns == 0 &&
		 deleg_lease_is_valid(&hold->lease)));
}

/* Sent again as it is until there is an answer: the cluster knows what it has
 * had. Any attempt may be the one that counted, so the lease begins with the
 * first. NULL: the hold only ends, or its lease is renewed. */
static void send_batch(struct deleg_state *hold, const struct outbatch *batch)
{
	const struct holdcalls_batch request = {
		.hold = hold->number,
		.done = hold->done,
		.data = batch != NULL ? batch->data : NULL,
		.bytes = batch != NULL ? batch->bytes : 0,
		.end = ends_with(hold, batch),
	};
	bool full;

	if (hold->asked.raw_ns == 0)
		hold->asked = deleg_lease_now();
	pthread_mutex_unlock(&hold->lock);
	enum rfs_err err = holdcalls_send(hold->fs, &request, &full);

	pthread_mutex_lock(&hold->lock);
	if (full)
		deleg_state_pause(hold, PAUSE_MAX_NS);
	if (err == RFS_ERR_OK)
		sent(hold, batch, request.end);
	else if (!is_no_answer(err) || hold->stopping)
		lose(hold, err);
	else
		(void)deleg_state_wait(hold, clock_raw_ns() + AGAIN_NS);
}

/* When something may be due again. */
static int64_t next_ns(const struct deleg_state *hold, int64_t now_ns)
{
	const int64_t since_ns = outbox_since(&hold->outbox);
	const int64_t send_ns =
		(since_ns != 0 ? since_ns : now_ns) + hold->commit_ns / 2;
	const int64_t renew_ns = deleg_lease_due_ns(&hold->lease);

	return send_ns < renew_ns ? send_ns : renew_ns;
}

static bool is_over(const struct deleg_state *hold, int64_t now_ns)
{
	return hold->stopping || now_ns - hold->used_raw_ns > IDLE_NS ||
	       deleg_tree_bytes(hold->tree) > TREE_BYTES_MAX;
}

static void turn(struct deleg_state *hold)
{
	const int64_t now_ns = clock_raw_ns();

	if (hold->state == HOLD_NONE) {
		pthread_cond_wait(&hold->changed, &hold->lock);
		return;
	}
	if (deleg_state_is_active(hold) && is_over(hold, now_ns))
		deleg_state_begin_end(hold);
	const struct outbatch *batch =
		outbox_next(&hold->outbox, must_send_all(hold, now_ns));

	if (batch != NULL ||
	    (hold->state == HOLD_ENDING && outbox_is_empty(&hold->outbox)))
		send_batch(hold, batch);
	else if (hold->state == HOLD_ENDING || outbox_has_begun(&hold->outbox))
		(void)deleg_state_wait(hold,
				       now_ns + AGAIN_NS); /* out of memory */
	else if (now_ns >= deleg_lease_due_ns(&hold->lease))
		send_batch(hold, NULL);
	else
		(void)deleg_state_wait(hold, next_ns(hold, now_ns));
}

static void *run_sender(void *arg)
{
	struct deleg_state *hold = arg;

	pthread_mutex_lock(&hold->lock);
	while (!hold->stopping || hold->state != HOLD_NONE)
		turn(hold);
	pthread_mutex_unlock(&hold->lock);
	return NULL;
}

/* --- being asked for it --- */

/* Each recall soon after a hold began doubles the pause before the next one. */
static void give_up(struct deleg_state *hold, uint64_t number)
{
	const int64_t now_ns = clock_raw_ns();

	/* An earlier hold, or one that is still being taken. */
	if (hold->number != number) {
		if (hold->returned < number)
			hold->returned = number;
		pthread_mutex_unlock(&hold->lock);
		deleg_flush_give_back(hold, number, 0);
		pthread_mutex_lock(&hold->lock);
		return;
	}
	hold->pause_ns = now_ns - hold->taken_raw_ns > PAUSE_MAX_NS
				 ? PAUSE_MIN_NS
				 : 2 * hold->pause_ns;
	if (hold->pause_ns < PAUSE_MIN_NS)
		hold->pause_ns = PAUSE_MIN_NS;
	if (hold->pause_ns > PAUSE_MAX_NS)
		hold->pause_ns = PAUSE_MAX_NS;
	deleg_state_pause(hold, hold->pause_ns);
}

static void *run_listener(void *arg)
{
	struct deleg_state *hold = arg;
	uint64_t number;

	pthread_mutex_lock(&hold->lock);
	while (!hold->stopping) {
		if (hold->state != HOLD_ACTIVE && !hold->stray) {
			pthread_cond_wait(&hold->changed, &hold->lock);
			continue;
		}
		pthread_mutex_unlock(&hold->lock);
		if (holdcalls_await(hold->fs, &number) != RFS_ERR_OK) {
			usleep(AGAIN_US);
			number = 0;
		}
		pthread_mutex_lock(&hold->lock);
		if (number != 0)
			give_up(hold, number);
	}
	pthread_mutex_unlock(&hold->lock);
	return NULL;
}

void deleg_flush_start(struct deleg_state *hold)
{
	if (hold->started)
		return;
	CHECK(pthread_create(&hold->sender, NULL, run_sender, hold) == 0);
	CHECK(pthread_create(&hold->listener, NULL, run_listener, hold) == 0);
	hold->started = true;
}

void deleg_flush_stop(struct deleg_state *hold)
{
	pthread_mutex_lock(&hold->lock);
	hold->stopping = true;
	pthread_cond_broadcast(&hold->changed);
	pthread_mutex_unlock(&hold->lock);
	if (!hold->started)
		return;
	pthread_join(hold->sender, NULL);
	pthread_join(hold->listener, NULL);
}
