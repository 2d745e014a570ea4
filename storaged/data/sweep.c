/* Lists a batch of ids and judges it in slices: first the chunk files, which a
 * worker lists, and then the packs. */
#include "storaged/data/sweep.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/os/log.h"
#include "common/os/work.h"
#include "common/units.h"
#include "storaged/core/record/meta.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/chunk_poll.h"
#include "storaged/log/read_barrier.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/state.h"

#define SLICE	      1024u
#define SLICE_NS      (5 * NS_PER_MS)
#define TURN_SEC      0.01
#define FEW_CHUNKS    4096u
#define GARBAGE_SHARE 32u
#define WAIT_NS	      (3600 * NS_PER_SEC)
#define INTERVAL_NS   (7 * 24 * WAIT_NS)

struct sweep {
	struct work work; /* first: a work is its sweep */
	struct sweep_deps deps;
	struct ev_timer turn; /* active: a sweep is under way */
	bool is_caught_up;
	bool was_out; /* the disk for chunks, at the last tick */
	bool is_owed; /* there may be garbage, since: */
	int64_t owed_raw_ns;
	int64_t began_raw_ns;
	int64_t rested_raw_ns; /* the last one is as long ago as it took */
	uint64_t bad_indexes;  /* of the packs, at the last tick */

	enum { SWEEP_FILES, SWEEP_PACKS, SWEEP_LISTED } step;
	uint32_t cursor;
	bool is_waiting;	 /* for the worker or the barrier */
	bool has_passed_barrier; /* since the batch was listed */
	uint64_t *batch;
	size_t count, capacity;
	uint64_t found_count, listed_count;
};

/* --- listing --- */

static void add_id(void *ctx, uint64_t id)
{
	struct sweep *sweep = ctx;

	if (sweep->count == sweep->capacity) {
		sweep->capacity = sweep->capacity * 2 + SLICE;
		sweep->batch =
			realloc(sweep->batch, sweep->capacity * sizeof(id));
		CHECK(sweep->batch != NULL);
	}
	sweep->batch[sweep->count++] = id;
}

static void list_files(struct work *work)
{
	struct sweep *sweep = (struct sweep *)work;

	sweep->cursor =
		chunks_walk(sweep->deps.chunks, sweep->cursor, add_id, sweep);
}

static void on_listed(struct work *work)
{
	struct sweep *sweep = (struct sweep *)work;

	sweep->is_waiting = sweep->has_passed_barrier = false;
	sweep->listed_count += sweep->count;
	if (sweep->cursor == 0)
		sweep->step++;
}

static void end_sweep(struct sweep *sweep)
{
	if (sweep->found_count > 0)
		log_info("sweep: found %" PRIu64 " chunks that no file uses",
			 sweep->found_count);
	if (!sweep->was_out)
		packs_note(sweep->deps.packs)->swept_wall_ns = clock_wall_ns();
	sweep->rested_raw_ns =
		clock_raw_ns() +
		MIN(clock_raw_ns() - sweep->began_raw_ns, WAIT_NS);
	ev_timer_stop(sweep->deps.rt->loop, &sweep->turn);
	free(sweep->batch);
	sweep->batch = NULL;
	sweep->capacity = 0;
}

static void list_batch(struct sweep *sweep)
{
	if (sweep->step == SWEEP_FILES) {
		sweep->is_waiting = true;
		sweep->work =
			(struct work){.run = list_files, .done = on_listed};
		work_submit(sweep->deps.pool, &sweep->work);
	} else if (sweep->step == SWEEP_PACKS) {
		sweep->cursor = packs_walk(sweep->deps.packs, sweep->cursor,
					   add_id, sweep);
		on_listed(&sweep->work);
	} else {
		end_sweep(sweep);
	}
}

/* --- judging --- */

static void on_barrier(void *ctx, enum rfs_err err)
{
	struct sweep *sweep = ctx;

	sweep->is_waiting = false;
	sweep->has_passed_barrier = err == RFS_ERR_OK;
}

/* False: the state must catch up first. An upload may arrive before the entry
 * that grants its id. */
static bool judge_slice(struct sweep *sweep, struct kv *kv)
{
	const int64_t until_raw_ns = clock_raw_ns() + SLICE_NS;
	struct query_chunk known;
	struct meta meta;

	if (meta_load(kv, &meta) != RFS_ERR_OK)
		return true;
	for (uint32_t i = 0;
	     i < SLICE && sweep->count > 0 && clock_raw_ns() < until_raw_ns;
	     i++) {
		const uint64_t chunk = sweep->batch[sweep->count - 1];

		if (chunk >= meta.next_chunk && chunk < MACHINE_CHUNK_INLINE &&
		    !sweep->has_passed_barrier)
			return false;
		sweep->count--;
		if (query_chunk(kv, chunk, &known) != RFS_ERR_OK ||
		    known.state != QUERY_CHUNK_UNKNOWN)
			continue;
		sweep->found_count++;
		chunk_gc_freed(sweep->deps.chunk_gc, chunk, meta.applied_index);
	}
	return true;
}

/* They may not answer, so the own state has to judge these chunks later. */
static void ask_peers(struct sweep *sweep)
{
	const size_t count = MIN(sweep->count, CHUNK_POLL_CHUNKS_MAX);

	if (chunk_poll_ask(sweep->deps.poll,
			   sweep->batch + sweep->count - count, count))
		sweep->count -= count;
	sweep->is_owed = true;
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct sweep *sweep = timer->data;
	struct state *state = sweep->deps.state;
	const bool is_stuck = sweep->deps.poll->is_stuck;
	struct kv kv;

	(void)loop;
	(void)events;
	if (sweep->is_waiting ||
	    (!is_stuck && !chunk_gc_has_room(sweep->deps.chunk_gc)))
		return;
	if (sweep->count == 0) {
		list_batch(sweep);
		return;
	}
	if (is_stuck) {
		ask_peers(sweep);
		return;
	}
	/* An older state does not know the chunks of later entries. */
	if (!sweep->is_caught_up || state_went_back(state) ||
	    state_begin_read(state, &kv) != RFS_ERR_OK)
		return;
	sweep->is_waiting = !judge_slice(sweep, &kv);
	state_end_read(state, &kv);
	if (sweep->is_waiting)
		read_barrier_pass(sweep->deps.read_barrier, NULL, 0, on_barrier,
				  sweep);
}

/* --- when --- */

/* Each chunk weighs its data and the head of a chunk file. Beside an object
 * store, the state does not say how much this disk should have. */
static bool would_pay(const struct sweep_deps *deps,
		      const struct packs_usage *packs)
{
	struct meta meta;
	struct kv kv;

	if (state_begin_read(deps->state, &kv) != RFS_ERR_OK)
		return false;
	const enum rfs_err err = meta_load(&kv, &meta);

	state_end_read(deps->state, &kv);
	if (err != RFS_ERR_OK)
		return false;
	const uint64_t stored_bytes = chunks_bytes(deps->chunks) +
				      packs->live_bytes +
				      packs->records * CHUNKFILE_HEAD_BYTES;
	const uint64_t known_bytes =
		meta.chunk_bytes + chunk_gc_waiting_bytes(deps->chunk_gc) +
		(meta.chunk_count + chunk_gc_waiting(deps->chunk_gc)) *
			CHUNKFILE_HEAD_BYTES;

	return *deps->disk_full || meta.has_catalog ||
	       meta.chunk_count <= FEW_CHUNKS ||
	       stored_bytes > known_bytes + known_bytes / GARBAGE_SHARE;
}

/* Without an earlier sweep, the size of the chunk files is not known. */
static bool is_overdue(const struct sweep *sweep)
{
	const int64_t swept_ns = packs_note(sweep->deps.packs)->swept_wall_ns;
	const int64_t wall_ns = clock_wall_ns();

	return swept_ns == 0 ||
	       (clock_raw_ns() - sweep->owed_raw_ns > WAIT_NS &&
		(swept_ns > wall_ns || swept_ns < wall_ns - INTERVAL_NS));
}

static void owe(struct sweep *sweep)
{
	if (!sweep->is_owed)
		sweep->owed_raw_ns = clock_raw_ns();
	sweep->is_owed = true;
}

static void note_file_bytes(const struct sweep_deps *deps)
{
	packs_note(deps->packs)->chunk_file_bytes = chunks_bytes(deps->chunks);
}

static bool is_due(const struct sweep *sweep, const struct packs_usage *packs)
{
	if (sweep->deps.poll->is_stuck)
		return clock_raw_ns() >= sweep->rested_raw_ns;
	return sweep->is_owed && sweep->is_caught_up &&
	       (is_overdue(sweep) || would_pay(&sweep->deps, packs));
}

void sweep_tick(struct sweep *sweep)
{
	const struct sweep_deps *deps = &sweep->deps;
	struct packs_usage packs;

	note_file_bytes(deps);
	packs_usage(deps->packs, &packs);
	if (chunk_gc_take_overflow(deps->chunk_gc) ||
	    packs.bad_indexes > sweep->bad_indexes ||
	    (sweep->was_out && !chunks_are_out(deps->chunks)))
		owe(sweep);
	sweep->was_out = chunks_are_out(deps->chunks);
	sweep->bad_indexes = packs.bad_indexes;
	chunk_poll_tick(deps->poll, *deps->disk_full);
	if (ev_is_active(&sweep->turn) || !is_due(sweep, &packs))
		return;
	sweep->is_owed = false;
	sweep->step = SWEEP_FILES;
	sweep->began_raw_ns = clock_raw_ns();
	sweep->found_count = 0;
	ev_timer_again(deps->rt->loop, &sweep->turn);
}

void sweep_set_caught_up(struct sweep *sweep, bool is_caught_up)
{
	sweep->is_caught_up = is_caught_up;
	owe(sweep);
	sweep_tick(sweep);
}

uint64_t sweep_listed_count(const struct sweep *sweep)
{
	return sweep->listed_count;
}

struct sweep *sweep_new(const struct sweep_deps *deps)
{
	struct sweep *sweep = calloc(1, sizeof(*sweep));

	if (!sweep)
		return NULL;
	sweep->deps = *deps;
	chunks_set_bytes(deps->chunks,
			 packs_note(deps->packs)->chunk_file_bytes);
	ev_timer_init(&sweep->turn, on_turn, 0., TURN_SEC);
	sweep->turn.data = sweep;
	return sweep;
}

void sweep_free(struct sweep *sweep)
{
	if (!sweep)
		return;
	note_file_bytes(&sweep->deps);
	ev_timer_stop(sweep->deps.rt->loop, &sweep->turn);
	free(sweep->batch);
	free(sweep);
}
