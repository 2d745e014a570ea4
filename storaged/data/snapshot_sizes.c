/* Runs one count at a time, from a timer. */
#include "storaged/data/snapshot_sizes.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/snapshot/unshared.h"
#include "storaged/disk/state.h"

#define SLICE_NS   NS_PER_MS
#define PAUSE_SEC  0.002
#define USES_MAX   (1u << 17)
#define REST_TIMES 50

struct count {
	struct unshared *sums; /* NULL: there is no such count */
	uint64_t index;	       /* at its beginning */
	int64_t time_ns;
	struct meta_history history; /* at its beginning */
	int64_t busy_ns;	     /* the time that it has taken */
};

struct snapshot_sizes {
	struct ev_loop *loop;
	struct state *state;
	struct ev_timer next_slice;
	struct count running, last;
	int64_t resting_raw_ns; /* until then, only clients start a count */
};

static enum rfs_err begin(struct count *count, struct kv *kv)
{
	struct meta meta;
	const enum rfs_err err = meta_load(kv, &meta);

	if (err != RFS_ERR_OK)
		return err;
	*count = (struct count){unshared_new(USES_MAX), meta.applied_index,
				meta_time_ns(&meta), meta.history, 0};
	return count->sums != NULL ? RFS_ERR_BUSY : RFS_ERR_NOMEM;
}

/* As unshared_step(). */
static enum rfs_err run_slice(struct count *count, struct state *state)
{
	const int64_t until_raw_ns = clock_raw_ns() + SLICE_NS;
	struct kv kv;
	enum rfs_err err = state_begin_read(state, &kv);

	if (err != RFS_ERR_OK)
		return err;
	do
		err = count->sums != NULL ? unshared_step(count->sums, &kv)
					  : begin(count, &kv);
	while (err == RFS_ERR_BUSY && clock_raw_ns() < until_raw_ns);
	state_end_read(state, &kv);
	count->busy_ns += clock_raw_ns() - (until_raw_ns - SLICE_NS);
	return err;
}

static void on_slice(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct snapshot_sizes *sizes = timer->data;
	const enum rfs_err err = run_slice(&sizes->running, sizes->state);

	(void)events;
	if (err == RFS_ERR_BUSY) {
		/* The pause must also follow a slice that waited for a disk. */
		ev_now_update(loop);
		ev_timer_again(loop, timer);
		return;
	}
	if (err == RFS_ERR_OK) {
		unshared_free(sizes->last.sums);
		sizes->last = sizes->running;
	} else {
		log_warn("cannot count the data of snapshots: %s",
			 rfs_err_text(err));
		unshared_free(sizes->running.sums);
	}
	sizes->resting_raw_ns =
		clock_raw_ns() + REST_TIMES * sizes->running.busy_ns;
	sizes->running.sums = NULL;
	ev_timer_stop(loop, timer);
}

void snapshot_sizes_fill(struct snapshot_sizes *sizes, uint64_t from_index,
			 DistributedFs__FileReply *reply)
{
	const struct count *last = &sizes->last;
	DistributedFs__History *history = reply->history;

	history->is_counting = last->index < MIN(from_index, reply->raft_index);
	if (history->is_counting && !ev_is_active(&sizes->next_slice))
		ev_timer_again(sizes->loop, &sizes->next_slice);
	if (last->sums == NULL)
		return;
	history->counted_index = last->index;
	history->counted_ns = last->time_ns;
	history->is_estimate = unshared_is_estimate(last->sums);
	for (size_t i = 0; i < reply->n_snapshots; i++)
		reply->snapshots[i]->frees_bytes = unshared_bytes(
			last->sums, reply->snapshots[i]->stamp_ns);
}

static bool has_changed(const struct meta_history *now,
			const struct meta_history *then)
{
	return now->kept_bytes != then->kept_bytes ||
	       now->record_bytes != then->record_bytes ||
	       now->moment_count != then->moment_count ||
	       now->snapshot_count != then->snapshot_count;
}

void snapshot_sizes_tick(struct snapshot_sizes *sizes)
{
	struct meta meta;
	struct kv kv;

	if (ev_is_active(&sizes->next_slice) ||
	    clock_raw_ns() < sizes->resting_raw_ns ||
	    state_begin_read(sizes->state, &kv) != RFS_ERR_OK)
		return;
	if (meta_load(&kv, &meta) == RFS_ERR_OK && history_is_default(&meta) &&
	    has_changed(&meta.history, &sizes->last.history))
		ev_timer_again(sizes->loop, &sizes->next_slice);
	state_end_read(sizes->state, &kv);
}

static uint64_t beyond(uint64_t bytes, uint64_t limit)
{
	return bytes - MIN(bytes, limit);
}

/* Counted bytes shrink with the records that the window has lost since. */
static uint64_t shrunk(uint64_t bytes, const struct meta_history *now,
		       const struct meta_history *then)
{
	if (now->record_bytes >= then->record_bytes)
		return bytes;
	return (uint64_t)((double)bytes * (double)now->record_bytes /
			  (double)then->record_bytes);
}

/* meta_history.kept_bytes has only whole chunks, but also those of snapshots
 * and undo points. */
struct snapshot_sizes_window
snapshot_sizes_of_window(const struct snapshot_sizes *sizes, struct kv *kv)
{
	const struct count *last = &sizes->last;
	const uint64_t counted_bytes =
		last->sums != NULL ? unshared_window_bytes(last->sums) : 0;
	struct snapshot_sizes_window window = {.bytes = 0};
	struct meta meta;

	if (meta_load(kv, &meta) != RFS_ERR_OK || !history_is_default(&meta))
		return window;
	const struct meta_history *now = &meta.history, *then = &last->history;

	if (last->sums != NULL) {
		window.inline_bytes = unshared_window_inline_bytes(last->sums);
		window.unsent_bytes = unshared_window_unsent_bytes(last->sums);
	}
	window.recent_bytes = beyond(now->kept_bytes, then->kept_bytes);
	window.partial_bytes =
		shrunk(beyond(counted_bytes, then->kept_bytes), now, then);
	if (!now->snapshot_count && !moment_after(kv, KEY_EXPIRING, 0)) {
		window.bytes = now->kept_bytes + window.partial_bytes;
		return window;
	}
	window.bytes = MIN(shrunk(counted_bytes, now, then),
			   beyond(counted_bytes,
				  beyond(then->kept_bytes, now->kept_bytes)));
	window.uncounted_bytes = window.recent_bytes;
	return window;
}

struct snapshot_sizes *snapshot_sizes_new(struct ev_loop *loop,
					  struct state *state)
{
	struct snapshot_sizes *sizes = calloc(1, sizeof(*sizes));

	if (sizes == NULL)
		return NULL;
	sizes->loop = loop;
	sizes->state = state;
	ev_timer_init(&sizes->next_slice, on_slice, 0., PAUSE_SEC);
	sizes->next_slice.data = sizes;
	return sizes;
}

void snapshot_sizes_free(struct snapshot_sizes *sizes)
{
	if (sizes == NULL)
		return;
	ev_timer_stop(sizes->loop, &sizes->next_slice);
	unshared_free(sizes->running.sums);
	unshared_free(sizes->last.sums);
	free(sizes);
}
