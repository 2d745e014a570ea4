/* Collects downloads for a moment, and sorts them into ranges. */
#include "storaged/bucket/download.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "common/units.h"
#include "proto/object_name.h"
#include "storaged/counters.h"
#include "storaged/store/state.h"

#define GAP_MAX_BYTES (32 * KIB) /* read in vain, to save a request */
/* Chunks that are read ahead together come here as the peers deny them. */
#define GATHER_SEC 0.001

struct downloads {
	const struct objects_deps *deps;
	struct download *queue;
	struct download *refused; /* they fail without a request */
	struct ev_timer sending;
	bool has_stopped;
};

struct range {
	struct counters *counters;
	bool is_needed; /* by a part that is no check */
	struct download *parts;
	uint64_t start;
	uint64_t end;
};

bool download_locate(struct downloads *downloads, struct download *download)
{
	struct state *state = downloads->deps->state;
	struct catalog_object object;
	struct catalog_place place;
	struct kv kv;

	if (state_begin_read(state, &kv) != RFS_ERR_OK)
		return false;
	const enum rfs_err err =
		catalog_find(&kv, download->chunk, &place, &object);

	state_end_read(state, &kv);
	if (err != RFS_ERR_OK || place.object == download->place.object)
		return false;
	download->place = place;
	download->object = object;
	return true;
}

/* --- requests --- */

static void on_range(void *ctx, enum rfs_err err, struct loan got)
{
	struct range *range = ctx;
	struct download *part;

	if (range->is_needed)
		range->counters->downloaded_bytes += got.data.bytes;
	else
		range->counters->verified_bytes += got.data.bytes;
	while ((part = DL_SHIFT(range->parts))) {
		struct loan own = {.block = got.block};

		part->request = (struct failed_read){
			.err = err,
			.offset = range->start,
			.bytes = (uint32_t)(range->end - range->start)};
		if (err == RFS_ERR_OK)
			own.data = (struct bytes){
				got.data.data +
					(part->place.offset - range->start),
				part->bytes};
		part->done(part, err, own);
	}
	free(range);
}

static int by_place(const struct download *a, const struct download *b)
{
	if (a->place.object != b->place.object)
		return a->place.object < b->place.object ? -1 : 1;
	return (a->place.offset > b->place.offset) -
	       (a->place.offset < b->place.offset);
}

/* In a damaged object, one chunk must not fail because of its neighbour. */
static bool fits(const struct range *range, const struct download *next)
{
	const uint64_t start = next->place.offset;

	return next->place.object == range->parts->place.object &&
	       !next->object.is_damaged && start >= range->end &&
	       start - range->end <= GAP_MAX_BYTES &&
	       start + next->bytes - range->start <= BUCKET_GET_MAX;
}

static void send_range(struct downloads *downloads)
{
	const struct catalog_object *object = &downloads->queue->object;
	struct range *range = malloc(sizeof(*range));
	char name[OBJECT_NAME_BYTES];

	CHECK(range != NULL);
	*range = (struct range){.counters = downloads->deps->counters,
				.start = downloads->queue->place.offset};
	do {
		struct download *part = DL_SHIFT(downloads->queue);

		DL_APPEND(range->parts, part);
		range->is_needed |= !part->is_check;
		range->end = (uint64_t)part->place.offset + part->bytes;
	} while (downloads->queue != NULL && fits(range, downloads->queue));
	object_name_of(name, object->generation, false, object->id,
		       object->salt);
	bucket_get(downloads->deps->bucket, name, range->start,
		   (uint32_t)(range->end - range->start), on_range, range);
}

static void on_sending(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct downloads *downloads = timer->data;
	struct download *refused = downloads->refused, *download;

	(void)loop;
	(void)events;
	DL_SORT(downloads->queue, by_place);
	while (downloads->queue != NULL)
		send_range(downloads);
	downloads->refused = NULL;
	while ((download = DL_SHIFT(refused)))
		download->done(download, download->remembered,
			       (struct loan){0});
}

void download_start(struct downloads *downloads, struct download *download)
{
	if (downloads->has_stopped)
		return;
	download->remembered =
		suspects_admit(downloads->deps->suspects, &download->object,
			       download->place.offset, download->has_reader);
	if (download->remembered == RFS_ERR_OK)
		DL_APPEND(downloads->queue, download);
	else
		DL_APPEND(downloads->refused, download);
	if (ev_is_active(&downloads->sending))
		return;
	ev_timer_set(&downloads->sending, GATHER_SEC, 0.);
	ev_timer_start(downloads->deps->rt->loop, &downloads->sending);
}

/* --- damage --- */

bool download_blame(struct downloads *downloads,
		    const struct download *download, enum rfs_err err)
{
	const struct objects_deps *deps = downloads->deps;
	struct failed_read read = download->request;

	if (read.err == RFS_ERR_OK || read.bytes == download->bytes) {
		read = (struct failed_read){.err = err,
					    .offset = download->place.offset,
					    .bytes = download->bytes,
					    .has_hash = true};
		memcpy(read.sha256, download->sha256, HASH_BYTES);
	}
	if (download->remembered == RFS_ERR_OK)
		suspects_add(deps->suspects, &download->object,
			     download->place.offset, &read);
	return !downloads->has_stopped &&
	       store_probe_is_good(deps->store_probe) &&
	       suspects_is_damaged(deps->suspects, download->object.id);
}

void download_confirm(struct downloads *downloads,
		      const struct download *download)
{
	suspects_clear(downloads->deps->suspects, download->object.id,
		       download->place.offset);
}

struct downloads *downloads_new(const struct objects_deps *deps)
{
	struct downloads *downloads = calloc(1, sizeof(*downloads));

	if (downloads == NULL)
		return NULL;
	downloads->deps = deps;
	ev_timer_init(&downloads->sending, on_sending, 0., 0.);
	downloads->sending.data = downloads;
	return downloads;
}

void downloads_stop(struct downloads *downloads)
{
	if (downloads == NULL)
		return;
	downloads->has_stopped = true;
	downloads->queue = downloads->refused = NULL;
	ev_timer_stop(downloads->deps->rt->loop, &downloads->sending);
}

void downloads_free(struct downloads *downloads)
{
	free(downloads);
}
