/* Walks over all extents, and counts the files that name a missing chunk. */
#include "storaged/data/missing.h"

#include <stdlib.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/data/backfill.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/disk/state.h"

#define SLICE_NS  (2 * NS_PER_MS)
#define PAUSE_SEC 0.04

struct missing {
	struct missing_deps deps;
	struct ev_timer next_slice; /* active while a count is under way */
	uint64_t map;		    /* where it continues */
	uint64_t offset;
	uint64_t file_count;
	uint64_t last_file_count;
};

static void count_slice(struct missing *missing, struct kv *kv)
{
	int64_t until_raw_ns = clock_raw_ns() + SLICE_NS;
	struct chunkmap_extent extent;

	while (chunkmap_seek_any(kv, &missing->map, missing->offset, &extent) ==
	       RFS_ERR_OK) {
		missing->offset = extent.end;
		if (backfill_lacks(missing->deps.backfill, kv, extent.chunk)) {
			missing->file_count++;
			missing->map++;
			missing->offset = 0;
		}
		if (clock_raw_ns() > until_raw_ns)
			return;
	}
	missing->last_file_count = missing->file_count;
	ev_timer_stop(missing->deps.rt->loop, &missing->next_slice);
}

static void on_slice(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct missing *missing = timer->data;
	struct kv kv;

	(void)loop;
	(void)events;
	if (state_begin_read(missing->deps.state, &kv) != RFS_ERR_OK)
		return;
	count_slice(missing, &kv);
	state_end_read(missing->deps.state, &kv);
}

uint64_t missing_files(struct missing *missing, struct kv *kv)
{
	if (!backfill_has_work(missing->deps.backfill)) {
		ev_timer_stop(missing->deps.rt->loop, &missing->next_slice);
		missing->last_file_count = 0;
		return 0;
	}
	if (!ev_is_active(&missing->next_slice)) {
		missing->map = missing->offset = missing->file_count = 0;
		ev_timer_again(missing->deps.rt->loop, &missing->next_slice);
		count_slice(missing, kv);
	}
	return missing->file_count > missing->last_file_count
		       ? missing->file_count
		       : missing->last_file_count;
}

struct missing *missing_new(const struct missing_deps *deps)
{
	struct missing *missing = calloc(1, sizeof(*missing));

	if (missing == NULL)
		return NULL;
	missing->deps = *deps;
	ev_timer_init(&missing->next_slice, on_slice, 0., PAUSE_SEC);
	missing->next_slice.data = missing;
	return missing;
}

void missing_free(struct missing *missing)
{
	if (missing != NULL)
		ev_timer_stop(missing->deps.rt->loop, &missing->next_slice);
	free(missing);
}
