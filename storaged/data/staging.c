/* Each open bundle has one job at a time: its next put, or its seal. */
#include "storaged/data/staging.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/work.h"
#include "common/units.h"
#include "storaged/data/cache.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/disk/state.h"

#define JOBS_MAX 3u /* the head, the body and the tail of one write */
#define TURN_SEC 0.1
#define WAIT_NS	 NS_PER_SEC	  /* less than NAMED_WAIT_NS in backfill.c */
#define IDLE_NS	 (6 * NS_PER_SEC) /* more than GROUPING_WAIT_MAX_NS */

struct stage {
	struct work work; /* first: a work is its stage */
	struct stage *prev, *next;
	struct staging *staging;
	struct bundle_plan plan;
	uint64_t first; /* the id of bit 0 */
	uint8_t added[BUNDLE_WIDE_SLOTS / NBBY];
	uint32_t added_count;
	int64_t opened_raw_ns, added_raw_ns;
	struct put *waiting;
	bool is_closed; /* it takes no further put */
	bool is_busy;
	/* The worker's, while it is busy: */
	struct put *writing; /* NULL: the job is the seal */
	struct chunk_bundle *bundle;
};

struct sync {
	struct sync *prev, *next;
	staging_synced *done;
	void *ctx;
	int64_t until_raw_ns; /* of the wait for missing pieces */
	uint32_t count;
	struct command_piece pieces[STAGING_SYNC_MAX];
};

struct staging {
	struct work renewal; /* first: that work is its staging */
	bool is_renewing;
	int64_t sealed_raw_ns; /* 0: not since the last renewal began */
	struct staging_deps deps;
	struct ev_timer turn;
	struct stage *stages;
	struct sync *syncs;
	uint32_t job_count;
	int64_t awaited_raw_ns; /* no job has ended since then */
	int64_t missed_raw_ns;	/* when a sync last ended without all its pieces
				 */
	bool has_stopped;
};

static void advance(struct staging *staging);

static bool has_chunk(const struct stage *stage, uint64_t id)
{
	return id - stage->first < BUNDLE_WIDE_SLOTS &&
	       isset(stage->added, id - stage->first);
}

/* --- jobs --- */

static void run_job(struct work *work)
{
	struct stage *stage = (struct stage *)work;
	struct chunks *chunks = stage->staging->deps.chunks;

	if (stage->writing)
		chunks_stage(chunks, &stage->bundle, &stage->writing->chunk);
	else
		chunks_seal(chunks, stage->bundle);
}

static void end_stage(struct staging *staging, struct stage *stage)
{
	const struct staging_deps *deps = &staging->deps;

	for (uint64_t id = stage->first; id < stage->first + BUNDLE_WIDE_SLOTS;
	     id++)
		if (has_chunk(stage, id) && chunks_has(deps->chunks, id)) {
			chunk_gc_stored(deps->chunk_gc, id);
			cache_kept(deps->cache, id);
		}
	staging->sealed_raw_ns = clock_raw_ns();
	free(stage);
}

/* The stage goes to the end of the list, so that streams take turns. */
static void end_job(struct work *work)
{
	struct stage *stage = (struct stage *)work;
	struct staging *staging = stage->staging;
	struct put *put = stage->writing;

	staging->job_count--;
	staging->awaited_raw_ns = clock_raw_ns();
	stage->is_busy = false;
	DL_DELETE(staging->stages, stage);
	if (put) {
		DL_APPEND(staging->stages, stage);
		put->done(put);
	} else {
		end_stage(staging, stage);
	}
	advance(staging);
}

/* No sync follows for chunks that come after theirs. */
static bool is_forgotten(const struct staging *staging,
			 const struct stage *stage)
{
	const int64_t now_ns = clock_raw_ns();
	const bool lags = now_ns - staging->missed_raw_ns < IDLE_NS;

	return lags ? now_ns - stage->opened_raw_ns > WAIT_NS
		    : now_ns - stage->added_raw_ns > IDLE_NS;
}

static bool share_chunk(const struct stage *a, const struct stage *b)
{
	for (size_t i = 0; a->first == b->first && i < sizeof(a->added); i++)
		if (a->added[i] & b->added[i])
			return true;
	return false;
}

/* Two stages may have the same chunk: see may_start_next() in putqueue.c. */
static bool has_job_for(const struct staging *staging,
			const struct stage *stage)
{
	const struct stage *other;

	DL_FOREACH (staging->stages, other)
		if (other->is_busy && share_chunk(other, stage))
			return true;
	return false;
}

static bool start_job(struct staging *staging)
{
	struct stage *stage;

	DL_FOREACH (staging->stages, stage) {
		if (staging->has_stopped ||
		    bundle_plan_is_full(&stage->plan, stage->added_count) ||
		    is_forgotten(staging, stage))
			stage->is_closed = true;
		if ((stage->waiting || stage->is_closed) &&
		    !has_job_for(staging, stage))
			break;
	}
	if (!stage || staging->job_count == JOBS_MAX)
		return false;
	if (staging->job_count++ == 0)
		staging->awaited_raw_ns = clock_raw_ns();
	stage->is_busy = true;
	stage->writing = DL_SHIFT(stage->waiting);
	stage->work = (struct work){.run = run_job, .done = end_job};
	work_submit(staging->deps.pool, &stage->work);
	return true;
}

bool staging_is_stalled(const struct staging *staging)
{
	return staging->deps.has_chunk_dir && staging->job_count > 0 &&
	       clock_raw_ns() - staging->awaited_raw_ns > STAGING_STALL_NS;
}

/* --- blanks --- */

static void run_renewal(struct work *work)
{
	chunks_renew_blanks(((struct staging *)work)->deps.chunks);
}

static void end_renewal(struct work *work)
{
	((struct staging *)work)->is_renewing = false;
}

static void renew_if_due(struct staging *staging)
{
	if (staging->has_stopped)
		staging->sealed_raw_ns = 0;
	if (staging->sealed_raw_ns == 0 || staging->is_renewing ||
	    (clock_raw_ns() - staging->sealed_raw_ns < WAIT_NS &&
	     !chunks_lack_blanks(staging->deps.chunks)))
		return;
	staging->sealed_raw_ns = 0;
	staging->is_renewing = true;
	staging->renewal =
		(struct work){.run = run_renewal, .done = end_renewal};
	work_submit(staging->deps.pool, &staging->renewal);
}

/* --- syncs --- */

static struct stage *stage_of(const struct staging *staging, uint64_t id)
{
	struct stage *stage;

	DL_FOREACH (staging->stages, stage)
		if (has_chunk(stage, id))
			break;
	return stage;
}

static bool is_durable(const struct staging *staging,
		       const struct command_piece *piece)
{
	return chunks_was_put(staging->deps.chunks, piece->chunk,
			      piece->sha256);
}

static bool awaits_piece(const struct staging *staging, const struct sync *sync)
{
	if (staging->has_stopped || clock_raw_ns() >= sync->until_raw_ns)
		return false;
	for (uint32_t i = 0; i < sync->count; i++)
		if (!is_durable(staging, &sync->pieces[i]) &&
		    !stage_of(staging, sync->pieces[i].chunk))
			return true;
	return false;
}

/* True: it has ended. */
static bool advance_sync(struct staging *staging, struct sync *sync)
{
	uint64_t durable = 0;
	bool awaits_seal = false;

	if (awaits_piece(staging, sync))
		return false;
	sync->until_raw_ns = 0;
	for (uint32_t i = 0; i < sync->count; i++) {
		struct stage *stage = stage_of(staging, sync->pieces[i].chunk);

		if (is_durable(staging, &sync->pieces[i]))
			durable |= UINT64_C(1) << i;
		else if (stage)
			awaits_seal = stage->is_closed = true;
		else
			staging->missed_raw_ns = clock_raw_ns();
	}
	if (awaits_seal)
		return false;
	DL_DELETE(staging->syncs, sync);
	sync->done(sync->ctx, durable);
	free(sync);
	return true;
}

/* Callbacks may change both lists, so each search begins at the head. */
static void advance(struct staging *staging)
{
	struct sync *sync = staging->syncs;

	while (sync)
		sync = advance_sync(staging, sync) ? staging->syncs
						   : sync->next;
	while (start_job(staging))
		continue;
	renew_if_due(staging);
	if (staging->stages || staging->syncs || staging->sealed_raw_ns != 0)
		ev_timer_again(staging->deps.loop, &staging->turn);
	else
		ev_timer_stop(staging->deps.loop, &staging->turn);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	advance(timer->data);
}

void staging_sync(struct staging *staging, const struct command_piece *pieces,
		  uint32_t count, bool is_for_peer, staging_synced *done,
		  void *ctx)
{
	struct sync *sync = malloc(sizeof(*sync));

	CHECK(sync != NULL && count <= STAGING_SYNC_MAX);
	*sync = (struct sync){
		.done = done,
		.ctx = ctx,
		.until_raw_ns = is_for_peer ? clock_raw_ns() + WAIT_NS : 0,
		.count = count};
	memcpy(sync->pieces, pieces, count * sizeof(*pieces));
	DL_APPEND(staging->syncs, sync);
	advance(staging);
}

static struct stage *open_stage(struct staging *staging,
				const struct chunk_put *chunk)
{
	struct stage *stage = malloc(sizeof(*stage));

	CHECK(stage != NULL);
	*stage = (struct stage){
		.staging = staging,
		.plan = bundle_plan_for(chunk->id, chunk->bytes, true),
		.first = chunk->id - chunk->id % BUNDLE_WIDE_SLOTS,
		.opened_raw_ns = clock_raw_ns(),
	};
	DL_APPEND(staging->stages, stage);
	return stage;
}

void staging_add(struct staging *staging, struct put *put)
{
	struct chunk_put *chunk = &put->chunk;
	struct stage *stage;

	DL_FOREACH (staging->stages, stage)
		if (!stage->is_closed &&
		    bundle_plan_add(&stage->plan, chunk->id, chunk->bytes))
			break;
	if (!stage)
		stage = open_stage(staging, chunk);
	chunk->may_be_wide = stage->plan.is_wide;
	stage->added_count += !has_chunk(stage, chunk->id);
	setbit(stage->added, chunk->id - stage->first);
	stage->added_raw_ns = clock_raw_ns();
	DL_APPEND(stage->waiting, put);
	(void)start_job(staging);
}

struct staging *staging_new(const struct staging_deps *deps)
{
	struct staging *staging = calloc(1, sizeof(*staging));

	if (!staging)
		return NULL;
	staging->deps = *deps;
	ev_timer_init(&staging->turn, on_turn, TURN_SEC, TURN_SEC);
	staging->turn.data = staging;
	return staging;
}

void staging_stop(struct staging *staging)
{
	if (!staging)
		return;
	staging->has_stopped = true;
	advance(staging);
}

void staging_free(struct staging *staging)
{
	CHECK(!staging || (!staging->stages && !staging->syncs));
	free(staging);
}
