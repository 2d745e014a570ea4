/* Decides when an object is made, and of which chunks. */
#include "storaged/objects/uploader.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/flow_window.h"
#include "common/os/clock.h"
#include "proto/object_name.h"
#include "storaged/core/objects/backlog_wait.h"
#include "storaged/core/objects/commands.h"
#include "storaged/core/query.h"
#include "storaged/objects/upload_job.h"
#include "storaged/disk/state.h"

#define SHIPMENTS 4u /* the last one rewrites */
#define TURN_SEC  0.05
/* Less than a whole object waits so long for more, and for its own deletion. */
#define GATHER_NS  (3 * NS_PER_SEC)
#define REWRITE_NS (10 * NS_PER_SEC) /* between passes over the sets */
#define PAUSE_NS   NS_PER_SEC	     /* after a failure */

/* Uploads that begin together also end together, and the link then idles. So
 * slow ones begin a quarter of their duration apart, within these limits. */
#define SPACING_MIN_NS (250 * NS_PER_MS)
#define SPACING_MAX_NS (2 * NS_PER_SEC)

static const struct flow_window_limits limits = {
	.min_bytes = 4 * MIB * (SHIPMENTS - 1),
	.max_bytes = (uint64_t)OBJECT_BYTES_MAX * (SHIPMENTS - 1),
	.delay_ns = 10 * NS_PER_SEC,
};

struct uploader {
	const struct objects_deps *deps;
	bool has_stopped;
	struct ev_timer turn;
	struct upload_job shipments[SHIPMENTS];
	struct flow_window window; /* of the chunks that wait */
	uint64_t cursor;	 /* over the waiting chunks, round and round */
	bool was_full;		 /* the last batch was, so more may wait */
	int64_t gathered_raw_ns; /* when a small batch is due; 0: none waits */
	uint64_t seen_bytes;	 /* of all chunks, */
	int64_t changed_raw_ns;	 /* and when they were last seen to change */
	int64_t took_ns;	 /* of the last upload */
	int64_t begun_raw_ns;	 /* of the newest one */
	int64_t paused_raw_ns;
	struct upload_stall_backoff backoff, rewrite_backoff;
	uint64_t object_bytes;	    /* of the catalog, at the last turn */
	enum catalog_set rewriting; /* DAMAGED, then SPARSE */
	uint64_t rewrite_cursor;
	int64_t rewrite_raw_ns;
	struct submit_once abandoning;
};

static void on_shipped(struct upload_job *job, bool is_whole)
{
	struct uploader *uploader = job->ctx;

	if (!job->batch.is_rewrite && is_whole) {
		uploader->took_ns = clock_raw_ns() - job->begun_raw_ns;
		flow_window_arrived(&uploader->window, job->batch.bytes,
				    job->begun_raw_ns, clock_raw_ns());
		backlog_wait_note_stored(uploader->deps->backlog_wait,
					 job->batch.bytes);
	} else if (!job->batch.is_rewrite) {
		flow_window_dropped(&uploader->window, job->batch.bytes);
		backlog_wait_note_failed(uploader->deps->backlog_wait);
		uploader->paused_raw_ns = clock_raw_ns() + PAUSE_NS;
	}
	if (!uploader->has_stopped)
		ev_feed_event(uploader->deps->rt->loop, &uploader->turn,
			      EV_TIMER);
}

static void empty(struct upload_batch *batch)
{
	batch->bytes = batch->count = 0;
	batch->is_full = false;
}

/* --- chunks that wait --- */

/* Each batch has a run of ids. Returns the first id of the next run that is
 * under way, from the cursor on. */
static uint64_t next_run(const struct uploader *uploader)
{
	uint64_t end = UINT64_MAX;

	for (uint32_t i = 0; i < SHIPMENTS - 1; i++) {
		const struct upload_batch *batch =
			&uploader->shipments[i].batch;

		if (uploader->shipments[i].is_under_way &&
		    batch->pieces[batch->count - 1].chunk.chunk >
			    uploader->cursor &&
		    batch->pieces[0].chunk.chunk < end)
			end = batch->pieces[0].chunk.chunk;
	}
	return end;
}

static uint64_t last_of_run(const struct uploader *uploader, uint64_t first)
{
	for (uint32_t i = 0; i < SHIPMENTS - 1; i++) {
		const struct upload_batch *batch =
			&uploader->shipments[i].batch;

		if (uploader->shipments[i].is_under_way &&
		    batch->pieces[0].chunk.chunk == first)
			return batch->pieces[batch->count - 1].chunk.chunk;
	}
	return 0; /* the end: begin again */
}

static void choose_waiting(struct uploader *uploader, struct kv *kv,
			   struct upload_batch *batch)
{
	for (uint32_t i = 0; i <= SHIPMENTS && batch->count == 0; i++) {
		const uint64_t end = next_run(uploader);

		upload_batch_add_waiting(batch, kv, &uploader->cursor, end);
		if (!batch->is_full)
			uploader->cursor = last_of_run(uploader, end);
	}
}

static bool is_due(struct uploader *uploader, struct kv *kv,
		   const struct catalog *catalog)
{
	const int64_t now_ns = clock_raw_ns();
	uint64_t taken_bytes = catalog->stored_bytes;
	struct query_state state;

	for (uint32_t i = 0; i < SHIPMENTS - 1; i++)
		if (uploader->shipments[i].is_under_way)
			taken_bytes += uploader->shipments[i].batch.bytes;
	if (query_state(kv, &state) || state.chunk_bytes <= taken_bytes) {
		uploader->gathered_raw_ns = 0;
		return false;
	}
	if (state.chunk_bytes != uploader->seen_bytes)
		uploader->changed_raw_ns = now_ns;
	uploader->seen_bytes = state.chunk_bytes;
	/* The rest of a backlog has waited already. */
	if (uploader->gathered_raw_ns == 0)
		uploader->gathered_raw_ns = (uploader->window.flight_bytes > 0
						     ? uploader->changed_raw_ns
						     : now_ns) +
					    GATHER_NS;
	return now_ns >= uploader->paused_raw_ns &&
	       (uploader->was_full || now_ns >= uploader->gathered_raw_ns ||
		state.chunk_bytes - taken_bytes >= OBJECT_BYTES_MAX);
}

static bool is_too_close(const struct uploader *uploader)
{
	const int64_t spacing_ns = MIN(uploader->took_ns / 4, SPACING_MAX_NS);

	return uploader->window.flight_bytes > 0 &&
	       spacing_ns >= SPACING_MIN_NS &&
	       clock_raw_ns() - uploader->begun_raw_ns < spacing_ns;
}

static void choose_new(struct uploader *uploader, struct kv *kv,
		       const struct catalog *catalog,
		       struct upload_batch *batch)
{
	if (!is_due(uploader, kv, catalog) || is_too_close(uploader))
		return;
	uploader->begun_raw_ns = clock_raw_ns();
	batch->room =
		(uint32_t)(uploader->window.limit_bytes / (SHIPMENTS - 1));
	choose_waiting(uploader, kv, batch);
	/* Many small chunks, or a small window, fill an object early. */
	uploader->was_full = batch->count == CATALOG_CHUNKS_MAX ||
			     (batch->is_full && batch->room < OBJECT_BYTES_MAX);
	if (batch->is_full || uploader->cursor == 0)
		uploader->gathered_raw_ns = 0;
}

/* --- chunks of other objects --- */

static void choose_old(struct uploader *uploader, struct kv *kv,
		       struct upload_batch *batch)
{
	const uint64_t from = uploader->rewrite_cursor;

	if (clock_raw_ns() < uploader->rewrite_raw_ns)
		return;
	upload_batch_add_objects(batch, kv, uploader->rewriting,
				 &uploader->rewrite_cursor);
	if (uploader->rewrite_cursor != 0 || (from == 0 && batch->is_full))
		return;
	if (uploader->rewriting == CATALOG_SET_DAMAGED) {
		uploader->rewriting = CATALOG_SET_SPARSE;
		return;
	}
	uploader->rewriting = CATALOG_SET_DAMAGED;
	uploader->rewrite_raw_ns = clock_raw_ns() + REWRITE_NS;
}

/* --- turns --- */

/* The pause after a refusal ends when the bucket takes or loses an object. */
static bool backs_off(const struct uploader *uploader,
		      const struct catalog *catalog, struct upload_job *job)
{
	if (!job->is_under_way && uploader->window.flight_bytes == 0 &&
	    catalog->object_bytes != uploader->object_bytes)
		job->backoff->until_raw_ns = 0;
	if (clock_raw_ns() >= job->backoff->until_raw_ns)
		return false;
	store_probe_keep_refusal(uploader->deps->store_probe);
	return true;
}

static void ship(struct uploader *uploader, const struct catalog *catalog,
		 uint32_t slot)
{
	struct upload_job *job = &uploader->shipments[slot];
	struct kv kv;

	if (backs_off(uploader, catalog, job) || job->is_under_way ||
	    state_begin_read(uploader->deps->state, &kv) != RFS_ERR_OK)
		return;
	empty(&job->batch);
	if (slot < SHIPMENTS - 1)
		choose_new(uploader, &kv, catalog, &job->batch);
	else
		choose_old(uploader, &kv, &job->batch);
	state_end_read(uploader->deps->state, &kv);
	job->generation = catalog->generation;
	job->begun_raw_ns = clock_raw_ns();
	if (job->batch.count == 0)
		return;
	if (!upload_job_start(job))
		uploader->paused_raw_ns = clock_raw_ns() + PAUSE_NS;
	else if (!job->batch.is_rewrite)
		flow_window_begin(&uploader->window, job->batch.bytes,
				  job->begun_raw_ns);
}

static bool is_ours(const struct uploader *uploader, uint64_t id)
{
	for (uint32_t i = 0; i < SHIPMENTS; i++)
		if (uploader->shipments[i].awaits_id ||
		    uploader->shipments[i].id == id)
			return true;
	return false;
}

static void abandon_stray(struct uploader *uploader)
{
	struct catalog_object object = {.id = 0};
	bool is_stray = false;
	struct kv kv;

	if (state_begin_read(uploader->deps->state, &kv) != RFS_ERR_OK)
		return;
	while (!is_stray && catalog_next_in(&kv, CATALOG_SET_OPEN, &object))
		is_stray = object.kind == CATALOG_DATA &&
			   !is_ours(uploader, object.id);
	state_end_read(uploader->deps->state, &kv);
	if (is_stray)
		submit_once(uploader->deps->submit, &uploader->abandoning,
			    &(struct command){.op = COMMAND_OBJECT,
					      .flags = OBJECT_OP_ABANDON,
					      .target = object.id});
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct uploader *uploader = timer->data;
	struct catalog catalog;
	bool is_idle = true;

	(void)events;
	for (uint32_t i = 0; i < SHIPMENTS; i++)
		upload_job_resume(&uploader->shipments[i]);
	if (store_probe_leads(uploader->deps->store_probe, &catalog) &&
	    catalog.mode == CATALOG_ON) {
		for (uint32_t i = 0; i < SHIPMENTS; i++)
			ship(uploader, &catalog, i);
		uploader->object_bytes = catalog.object_bytes;
		abandon_stray(uploader);
		is_idle = uploader->gathered_raw_ns == 0;
	}
	for (uint32_t i = 0; i < SHIPMENTS; i++)
		is_idle &= !uploader->shipments[i].is_under_way;
	if (!is_idle) {
		ev_timer_again(loop, timer);
		return;
	}
	ev_timer_stop(loop, timer);
	for (uint32_t i = 0; i < SHIPMENTS; i++)
		bucket_body_free(&uploader->shipments[i].body);
}

void uploader_tick(struct uploader *uploader)
{
	if (!ev_is_active(&uploader->turn))
		on_turn(uploader->deps->rt->loop, &uploader->turn, 0);
}

struct uploader *uploader_new(const struct objects_deps *deps,
			      const struct readchunk_deps *readchunk)
{
	struct uploader *uploader = calloc(1, sizeof(*uploader));

	if (uploader == NULL)
		return NULL;
	uploader->deps = deps;
	flow_window_init(&uploader->window, &limits);
	uploader->rewriting = CATALOG_SET_DAMAGED;
	ev_timer_init(&uploader->turn, on_turn, 0., TURN_SEC);
	uploader->turn.data = uploader;
	for (uint32_t i = 0; i < SHIPMENTS; i++) {
		struct upload_job *job = &uploader->shipments[i];

		job->deps = deps;
		job->readchunk = readchunk;
		job->has_stopped = &uploader->has_stopped;
		job->backoff = i < SHIPMENTS - 1 ? &uploader->backoff
						 : &uploader->rewrite_backoff;
		job->done = on_shipped;
		job->ctx = uploader;
		job->batch.room = OBJECT_BYTES_MAX;
	}
	return uploader;
}

void uploader_stop(struct uploader *uploader)
{
	if (uploader == NULL)
		return;
	uploader->has_stopped = true;
	ev_timer_stop(uploader->deps->rt->loop, &uploader->turn);
}

void uploader_free(struct uploader *uploader)
{
	for (uint32_t i = 0; uploader != NULL && i < SHIPMENTS; i++)
		bucket_body_free(&uploader->shipments[i].body);
	free(uploader);
}
