/* Collects downloads for a moment, sorts them into ranges, and paces those. */
#include "storaged/bucket/download.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/flow_window.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "proto/object_name.h"
#include "storaged/bucket/store_route.h"
#include "storaged/counters.h"
#include "storaged/disk/state.h"

#define GAP_MAX_BYTES (32 * KIB) /* read in vain, to save a request */
/* Chunks that are read ahead together come here as the peers deny them. */
#define GATHER_SEC 0.001
#define AWAY_NS	   (60 * NS_PER_SEC) /* a failed request counts so long */

static const struct flow_window_limits limits = {.min_bytes = 2 * MIB,
						 .max_bytes = 48 * MIB,
						 .delay_ns = 3 * NS_PER_SEC};

enum { LANE_URGENT, LANE_NEEDED, LANE_CHECK, LANE_COUNT };

struct download_lane {
	struct download *queue;
	uint32_t range_count; /* under way */
};

struct downloads {
	const struct objects_deps *deps;
	struct download *gathered;
	struct download_lane lanes[LANE_COUNT];
	struct flow_window window;
	struct download *refused; /* they fail without a request */
	struct ev_timer sending;
	int64_t away_until_raw_ns; /* 0: the last request has worked */
	bool has_stopped;
};

struct range {
	struct downloads *downloads;
	struct download_lane *lane;
	int64_t begun_raw_ns;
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

static void send_soon(struct downloads *downloads)
{
	if (downloads->has_stopped || ev_is_active(&downloads->sending))
		return;
	ev_timer_set(&downloads->sending, GATHER_SEC, 0.);
	ev_timer_start(downloads->deps->rt->loop, &downloads->sending);
}

static void move_to(struct download_lane *lane, struct download *download)
{
	if (download->lane == lane)
		return;
	if (download->lane != NULL)
		DL_DELETE(download->lane->queue, download);
	download->lane = lane;
	DL_APPEND(lane->queue, download);
}

/* A failure can take many seconds. The other chunks of that object must not
 * hold up their lane one after the other. */
static void hurry_siblings(const struct range *range)
{
	struct download *waiting, *next;

	DL_FOREACH_SAFE (range->lane->queue, waiting, next)
		if (waiting->place.object == range->parts->place.object)
			move_to(&range->downloads->lanes[LANE_URGENT], waiting);
}

static void leave_window(const struct range *range, enum rfs_err err)
{
	struct flow_window *window = &range->downloads->window;
	const uint64_t bytes = range->end - range->start;

	range->lane->range_count--;
	range->downloads->away_until_raw_ns =
		err == RFS_ERR_OK ? 0 : clock_raw_ns() + AWAY_NS;
	if (err == RFS_ERR_OK) {
		flow_window_arrived(window, bytes, range->begun_raw_ns,
				    clock_raw_ns());
	} else {
		flow_window_dropped(window, bytes);
		hurry_siblings(range);
	}
	send_soon(range->downloads);
}

static void on_range(void *ctx, enum rfs_err err, struct loan got)
{
	struct range *range = ctx;
	struct counters *counters = range->downloads->deps->counters;
	struct download *part;

	leave_window(range, err);
	if (range->is_needed)
		counters->downloaded_bytes += got.data.bytes;
	else
		counters->verified_bytes += got.data.bytes;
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
	const uint64_t most_bytes =
		MIN(range->downloads->window.limit_bytes / 2, BUCKET_GET_MAX);

	return next->place.object == range->parts->place.object &&
	       !next->object.is_damaged && start >= range->end &&
	       start - range->end <= GAP_MAX_BYTES &&
	       start + next->bytes - range->start <= most_bytes;
}

static void send_range(struct downloads *downloads, struct download_lane *lane)
{
	const struct catalog_object *object = &lane->queue->object;
	struct range *range = malloc(sizeof(*range));
	char name[OBJECT_NAME_BYTES];

	CHECK(range != NULL);
	*range = (struct range){.downloads = downloads,
				.lane = lane,
				.begun_raw_ns = clock_raw_ns(),
				.start = lane->queue->place.offset};
	do {
		struct download *part = DL_SHIFT(lane->queue);

		part->lane = NULL;
		DL_APPEND(range->parts, part);
		range->is_needed |= !part->is_check;
		range->end = (uint64_t)part->place.offset + part->bytes;
	} while (lane->queue != NULL && fits(range, lane->queue));
	lane->range_count++;
	flow_window_begin(&downloads->window, range->end - range->start,
			  range->begun_raw_ns);
	object_name_of(name, object->generation, false, object->id,
		       object->salt);
	store_route_get(downloads->deps->route, name, range->start,
			(uint32_t)(range->end - range->start), on_range, range);
}

/* Each lane may have one range under way, so that none starves. */
static bool may_send(const struct downloads *downloads,
		     const struct download_lane *lane)
{
	const bool has_room =
		lane == &downloads->lanes[LANE_URGENT]
			? downloads->window.flight_bytes < limits.max_bytes
			: flow_window_has_room(&downloads->window);

	return lane->queue != NULL && (has_room || lane->range_count == 0);
}

/* NULL: none may send. The lanes share the window equally. */
static struct download_lane *next_lane(struct downloads *downloads)
{
	struct download_lane *best = NULL;

	for (uint32_t i = 0; i < LANE_COUNT; i++) {
		struct download_lane *lane = &downloads->lanes[i];

		if (may_send(downloads, lane) &&
		    (best == NULL || lane->range_count < best->range_count))
			best = lane;
	}
	return best;
}

static uint32_t lane_of(const struct download *download)
{
	if (download->has_reader)
		return LANE_URGENT;
	return download->is_check ? LANE_CHECK : LANE_NEEDED;
}

static void on_sending(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct downloads *downloads = timer->data;
	struct download *refused = downloads->refused, *download;
	struct download_lane *lane;

	(void)loop;
	(void)events;
	DL_SORT(downloads->gathered, by_place);
	while ((download = DL_SHIFT(downloads->gathered)))
		move_to(&downloads->lanes[lane_of(download)], download);
	while ((lane = next_lane(downloads)))
		send_range(downloads, lane);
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
		DL_APPEND(downloads->gathered, download);
	else
		DL_APPEND(downloads->refused, download);
	send_soon(downloads);
}

void download_hurry(struct downloads *downloads, struct download *download)
{
	download->has_reader = true;
	if (download->lane == NULL || downloads->has_stopped)
		return;
	move_to(&downloads->lanes[LANE_URGENT], download);
	send_soon(downloads);
}

/* A node without a way of its own reads through its peers, and one object may
 * fail alone. So neither sign is enough. */
bool downloads_are_failing(const struct downloads *downloads)
{
	return clock_raw_ns() < downloads->away_until_raw_ns &&
	       !store_probe_is_trusted(downloads->deps->store_probe) &&
	       !store_route_has_peer(downloads->deps->route);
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
	if (download->request.err != RFS_ERR_OK)
		read.reason = store_route_reason(deps->route);
	if (download->remembered == RFS_ERR_OK)
		suspects_add(deps->suspects, &download->object,
			     download->place.offset, &read);
	return !downloads->has_stopped &&
	       (store_probe_is_good(deps->store_probe) ||
		store_route_has_peer(deps->route)) &&
	       suspects_is_damaged(deps->suspects, download->object.id);
}

bool download_confirm(struct downloads *downloads,
		      const struct download *download)
{
	return suspects_clear(downloads->deps->suspects, download->object.id,
			      download->place.offset);
}

bool download_explain(struct downloads *downloads, uint64_t chunk, char *text,
		      size_t size)
{
	struct download download = {.chunk = chunk};
	const struct catalog_object *object = &download.object;
	char name[OBJECT_NAME_BYTES];

	if (!download_locate(downloads, &download))
		return false;
	const char *reason =
		suspects_reason(downloads->deps->suspects, object->id);

	if (reason == NULL && downloads_are_failing(downloads))
		reason = store_probe_fault(downloads->deps->store_probe);
	if (reason == NULL)
		return false;
	object_name_of(name, object->generation, false, object->id,
		       object->salt);
	snprintf(text, size, "object store: %s; object %s", reason, name);
	return true;
}

struct downloads *downloads_new(const struct objects_deps *deps)
{
	struct downloads *downloads = calloc(1, sizeof(*downloads));

	if (downloads == NULL)
		return NULL;
	downloads->deps = deps;
	flow_window_init(&downloads->window, &limits);
	ev_timer_init(&downloads->sending, on_sending, 0., 0.);
	downloads->sending.data = downloads;
	return downloads;
}

void downloads_stop(struct downloads *downloads)
{
	if (downloads == NULL)
		return;
	downloads->has_stopped = true;
	downloads->gathered = downloads->refused = NULL;
	for (uint32_t i = 0; i < LANE_COUNT; i++)
		downloads->lanes[i].queue = NULL;
	ev_timer_stop(downloads->deps->rt->loop, &downloads->sending);
}

void downloads_free(struct downloads *downloads)
{
	free(downloads);
}
