/* A walk over the extents; a map belongs to one file. */
#include "storaged/data/missing.h"

#include <stdlib.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/data/backfill.h"
#include "storaged/core/record/chunkmap.h"

#define SLICE_NS  (2 * NS_PER_MS)
#define PAUSE_SEC 0.04

struct missing {
	struct storaged *s;
	struct ev_timer next_slice; /* active while a count is under way */
	uint64_t map;		    /* where it continues */
	uint64_t offset;
	uint64_t file_count;
	uint64_t last_file_count;
};

static void count_slice(struct missing *l, struct kv *kv)
{
	int64_t until_raw_ns = clock_raw_ns() + SLICE_NS;
	struct chunkmap_extent extent;

	while (chunkmap_seek_any(kv, &l->map, l->offset, &extent) ==
	       RFS_ERR_OK) {
		l->offset = extent.end;
		if (backfill_lacks(l->s->backfill, extent.chunk)) {
			l->file_count++;
			l->map++;
			l->offset = 0;
		}
		if (clock_raw_ns() > until_raw_ns)
			return;
	}
	l->last_file_count = l->file_count;
	ev_timer_stop(l->s->loop, &l->next_slice);
}

static void on_slice(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct missing *l = timer->data;
	struct kv kv;

	(void)loop;
	(void)events;
	if (state_begin_read(l->s->state, &kv) != RFS_ERR_OK)
		return;
	count_slice(l, &kv);
	state_end_read(l->s->state, &kv);
}

uint64_t missing_files(struct missing *l, struct kv *kv)
{
	if (!backfill_has_work(l->s->backfill)) {
		ev_timer_stop(l->s->loop, &l->next_slice);
		l->last_file_count = 0;
		return 0;
	}
	if (!ev_is_active(&l->next_slice)) {
		l->map = l->offset = l->file_count = 0;
		ev_timer_again(l->s->loop, &l->next_slice);
		count_slice(l, kv);
	}
	return l->file_count > l->last_file_count ? l->file_count
						  : l->last_file_count;
}

struct missing *missing_new(struct storaged *s)
{
	struct missing *l = calloc(1, sizeof(*l));

	if (l == NULL)
		return NULL;
	l->s = s;
	ev_timer_init(&l->next_slice, on_slice, 0., PAUSE_SEC);
	l->next_slice.data = l;
	return l;
}

void missing_free(struct missing *l)
{
	if (l != NULL)
		ev_timer_stop(l->s->loop, &l->next_slice);
	free(l);
}
