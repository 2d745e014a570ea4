/* Takes chunks from the state in batches, and checks each batch on a worker.
 *
 * A hurried pass has two batches under way, so that one is read while the other
 * is hashed. The cursor of the pass moves only past batches that have ended.
 */
#include "storaged/copies/chunk_scrub.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/os/work.h"
#include "common/units.h"
#include "storaged/copies/pass_status.h"
#include "storaged/copies/scrub_file.h"
#include "storaged/core/machine.h"
#include "storaged/core/query.h"
#include "storaged/core/record/meta.h"
#include "storaged/counters.h"
#include "storaged/data/backfill.h"
#include "storaged/data/chunk_disk.h"
#include "storaged/log/read_barrier.h"
#include "storaged/peer/members.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/rawcopy.h"
#include "storaged/disk/state.h"

#define DEPTH(name) DISTRIBUTED_FS__VERIFY_DEPTH__VERIFY_##name

#define BATCHES		    2u
#define BATCH_CHUNKS	    256u
#define BATCH_BYTES	    (1 * MIB)
#define HURRIED_BATCH_BYTES (8 * MIB)
#define LEAST_COST_BYTES    4096u  /* of a small or evicted chunk */
#define FRESH_MAX	    16384u /* later ones are left to the next pass */
#define FRESH_YIELDING	    1024u  /* up to so many wait for a pause */
#define SAVE_CURSOR_NS	    (10 * NS_PER_SEC)
#define LONG_PASS_NS	    (60 * NS_PER_SEC)

struct item {
	uint64_t chunk;
	struct query_chunk record;
	struct pack_place place;
	enum rfs_err err;
};

struct batch {
	struct work work; /* first: a work is its batch */
	struct chunk_scrub *scrub;
	bool is_under_way;
	uint64_t pass_number; /* 0: its chunks are fresh ones */
	struct item items[BATCH_CHUNKS];
	uint32_t count;
	uint64_t bytes;
	struct rawcopy_reader reader;
};

struct saving {
	struct work work; /* first: a work is its saving */
	int dir_fd;
	bool is_under_way;
	bool has_failed;
	uint8_t image[SCRUB_FILE_MAX_BYTES];
	size_t bytes;
	/* Of the last image. */
	struct pass pass;
	uint64_t bad_chunks_changes;
	int64_t raw_ns;
};

struct chunk_scrub {
	struct chunk_scrub_deps deps;
	struct ev_timer turn;
	bool has_stopped;
	bool is_caught_up;
	uint64_t requests_seen; /* by the last tick */
	bool serves_clients;

	struct pass pass;
	bool has_bounds;
	uint64_t next; /* the first chunk that no batch has; UINT64_MAX: none */
	uint64_t files_end, packs_end; /* later chunks came after it began */
	struct batch batches[BATCHES];
	struct batch
		rereading; /* chunks that the bad-chunk list had no room for */

	uint64_t fresh[FRESH_MAX];
	uint32_t fresh_first, fresh_count;
	uint32_t fresh_young; /* named since the last tick */
	int64_t named_raw_ns; /* of the latest chunk */

	uint32_t barriers; /* of chunk_scrub_verify(), under way */
	DistributedFs__VerifyDepth depth;
	bool is_cut_off;			 /* the last barrier failed */
	DistributedFs__VerifyDepth missed_depth; /* of that barrier */

	struct saving saving;
};

static void go_on(struct chunk_scrub *scrub);

static struct pass_limits limits_of(const struct chunk_scrub *scrub)
{
	const struct config *config = scrub->deps.rt->config;

	return (struct pass_limits){config->storage.scrub_interval_ns,
				    config->storage.scrub_rate_bytes};
}

/* --- one batch --- */

static void check_batch(struct work *work)
{
	struct batch *batch = (struct batch *)work;

	batch->reader.pack = 0;
	for (uint32_t i = 0; i < batch->count; i++) {
		struct item *item = &batch->items[i];

		item->err = rawcopy_verify(&batch->reader, item->chunk,
					   &item->place, item->record.bytes,
					   item->record.sha256);
	}
}

/* The chunk may have been freed, moved or evicted while the worker ran. True:
 * the copy is bad. */
static bool note_finding(struct chunk_scrub *scrub, struct kv *kv,
			 const struct item *item)
{
	const struct chunk_scrub_deps *deps = &scrub->deps;
	const struct pack_place place = packs_locate(deps->packs, item->chunk);
	struct query_chunk record;

	if (query_chunk(kv, item->chunk, &record) != RFS_ERR_OK ||
	    record.state != QUERY_CHUNK_USED ||
	    place.pack != item->place.pack ||
	    place.offset != item->place.offset)
		return false;
	/* A pack that was removed from outside is still in the index. */
	if (item->err == RFS_ERR_NOENT && place.bytes == 0 &&
	    !backfill_lacks(deps->backfill, kv, item->chunk))
		return false;
	/* A disk that is out has its own message. */
	const bool is_out = rawcopy_is_out(deps->chunks, item->chunk);

	if (item->err != RFS_ERR_NOMEM && !is_out &&
	    !bad_chunks_has(deps->bad_chunks, item->chunk)) {
		const bool is_expected =
			item->err == RFS_ERR_NOENT &&
			backfill_is_unproven(deps->backfill, item->chunk);

		log_line(is_expected ? LOG_LEVEL_INFO : LOG_LEVEL_WARN,
			 "scrub: chunk %016" PRIx64 " is %s", item->chunk,
			 item->err == RFS_ERR_NOENT ? "absent" : "damaged");
		deps->counters->chunks_bad += item->err != RFS_ERR_NOENT;
	}
	if (!(item->chunk & MACHINE_CHUNK_INLINE))
		chunk_disk_suspect(deps->chunk_disk);
	bad_chunks_note(deps->bad_chunks, item->chunk);
	return true;
}

/* Returns the number of bad copies. */
static uint64_t note_findings(struct chunk_scrub *scrub,
			      const struct batch *batch)
{
	uint64_t bad_count = 0;
	struct kv kv;

	if (state_begin_read(scrub->deps.state, &kv) != RFS_ERR_OK) {
		id_spans_add_all(&scrub->deps.bad_chunks->overflow);
		return 0;
	}
	for (uint32_t i = 0; i < batch->count; i++) {
		const struct item *item = &batch->items[i];

		if (item->err != RFS_ERR_OK &&
		    (batch->pass_number != 0 || batch == &scrub->rereading ||
		     item->err == RFS_ERR_CORRUPT))
			bad_count += note_finding(scrub, &kv, item);
	}
	state_end_read(scrub->deps.state, &kv);
	if (bad_count > 0)
		backfill_wake(scrub->deps.backfill);
	return bad_count;
}

static uint64_t cost_bytes(const struct batch *batch)
{
	uint64_t bytes = 0;

	for (uint32_t i = 0; i < batch->count; i++) {
		const struct item *item = &batch->items[i];

		bytes +=
			MAX(item->err == RFS_ERR_NOENT ? 0 : item->record.bytes,
			    LEAST_COST_BYTES);
	}
	return bytes;
}

static void on_checked(struct work *work)
{
	struct batch *batch = (struct batch *)work;
	struct chunk_scrub *scrub = batch->scrub;
	struct pass *pass = &scrub->pass;
	const struct pass_limits limits = limits_of(scrub);
	const uint64_t done_bytes = pass->done_bytes;

	batch->is_under_way = false;
	if (scrub->has_stopped)
		return;
	const uint64_t bad_count = note_findings(scrub, batch);

	/* The pace follows what the disk did, the progress what was checked. */
	pass_spend(pass, &limits, cost_bytes(batch), scrub->serves_clients,
		   clock_wall_ns(), clock_raw_ns());
	pass->done_bytes = done_bytes;
	if (batch->pass_number == pass->number) {
		pass->done_bytes += batch->bytes;
		pass->bad_count += bad_count;
	}
	go_on(scrub);
}

/* False: the batch is full now. */
static bool add_item(struct batch *batch, uint64_t chunk,
		     const struct query_chunk *record)
{
	const struct chunk_scrub *scrub = batch->scrub;

	batch->items[batch->count++] =
		(struct item){.chunk = chunk,
			      .record = *record,
			      .place = packs_locate(scrub->deps.packs, chunk)};
	batch->bytes += record->bytes;
	return batch->count < BATCH_CHUNKS &&
	       batch->bytes < (scrub->pass.state == PASS_HURRIED
				       ? HURRIED_BATCH_BYTES
				       : BATCH_BYTES);
}

/* --- which chunks come next --- */

/* The check would take disk and processor from the stream that it checks. */
static void take_fresh(struct chunk_scrub *scrub, struct kv *kv,
		       struct batch *batch)
{
	bool has_room = true;

	if (scrub->fresh_count <= FRESH_YIELDING &&
	    clock_raw_ns() - scrub->named_raw_ns < NS_PER_SEC)
		return;
	while (has_room && scrub->fresh_count > scrub->fresh_young) {
		const uint64_t chunk = scrub->fresh[scrub->fresh_first];
		struct query_chunk record;

		scrub->fresh_first = (scrub->fresh_first + 1) % FRESH_MAX;
		scrub->fresh_count--;
		if (query_chunk(kv, chunk, &record) == RFS_ERR_OK &&
		    record.state == QUERY_CHUNK_USED)
			has_room = add_item(batch, chunk, &record);
	}
}

static bool take_chunk(void *ctx, uint64_t chunk,
		       const struct query_chunk *record)
{
	struct batch *batch = ctx;
	struct chunk_scrub *scrub = batch->scrub;
	const bool is_packed = chunk & MACHINE_CHUNK_INLINE;

	if (chunk >= (is_packed ? scrub->packs_end : scrub->files_end)) {
		scrub->next = is_packed ? UINT64_MAX : MACHINE_CHUNK_INLINE;
		return false;
	}
	if (add_item(batch, chunk, record))
		return true;
	scrub->next = chunk + 1;
	return false;
}

/* A pass that also took what clients write meanwhile might never end. */
static bool set_bounds(struct chunk_scrub *scrub, struct kv *kv)
{
	struct meta meta;

	if (meta_load(kv, &meta) != RFS_ERR_OK)
		return false;
	scrub->next = scrub->pass.cursor;
	scrub->files_end = meta.next_chunk;
	scrub->packs_end = MACHINE_CHUNK_INLINE |
			   (state_applied(scrub->deps.state) + 1) << 8;
	scrub->pass.total_bytes = meta.chunk_bytes;
	return scrub->has_bounds = true;
}

static void take_next(struct chunk_scrub *scrub, struct kv *kv,
		      struct batch *batch)
{
	if (!scrub->has_bounds && !set_bounds(scrub, kv))
		return;
	batch->pass_number = scrub->pass.number;
	while (batch->count == 0 && scrub->next != UINT64_MAX) {
		const uint64_t from = scrub->next;

		scrub->next = UINT64_MAX;
		if (query_chunks(kv, from, take_chunk, batch) != RFS_ERR_OK) {
			scrub->next = from;
			batch->count = 0;
			return;
		}
	}
}

/* False: there is nothing to read now. */
static bool start_batch(struct chunk_scrub *scrub, struct batch *batch)
{
	const struct pass *pass = &scrub->pass;
	/* Fresh chunks and a background pass take turns. */
	const bool prefers_fresh =
		pass->state == PASS_IDLE ||
		(pass->state == PASS_BACKGROUND && batch->pass_number != 0);
	struct kv kv;

	if (state_begin_read(scrub->deps.state, &kv) != RFS_ERR_OK)
		return false;
	batch->count = 0;
	batch->bytes = batch->pass_number = 0;
	if (prefers_fresh)
		take_fresh(scrub, &kv, batch);
	if (batch->count == 0 && pass->state != PASS_IDLE)
		take_next(scrub, &kv, batch);
	state_end_read(scrub->deps.state, &kv);
	if (batch->count == 0) {
		rawcopy_reader_fini(&batch->reader);
		return false;
	}
	batch->is_under_way = true;
	batch->work = (struct work){.run = check_batch, .done = on_checked};
	work_submit(scrub->deps.pool, &batch->work);
	return true;
}

/* --- the overflow of the bad-chunk list --- */

static void on_reread(struct work *work)
{
	struct batch *batch = (struct batch *)work;
	struct chunk_scrub *scrub = batch->scrub;

	batch->is_under_way = false;
	if (scrub->has_stopped)
		return;
	note_findings(scrub, batch);
	id_spans_drop_below(&scrub->deps.bad_chunks->rereading,
			    batch->items[batch->count - 1].chunk + 1);
	go_on(scrub);
}

static bool take_unlisted(void *ctx, uint64_t chunk,
			  const struct query_chunk *record)
{
	struct batch *batch = ctx;

	return chunk <= batch->scrub->deps.bad_chunks->rereading.list[0].last &&
	       add_item(batch, chunk, record);
}

static void take_overflow(struct bad_chunks *bad_chunks, struct kv *kv,
			  struct batch *batch)
{
	struct id_spans *spans = &bad_chunks->rereading;

	if (spans->count == 0) {
		*spans = bad_chunks->overflow;
		bad_chunks->overflow.count = 0;
	}
	while (spans->count > 0 &&
	       !query_chunks(kv, spans->list[0].first, take_unlisted, batch) &&
	       batch->count == 0) {
		if (spans->count > 1)
			id_spans_drop_below(spans, spans->list[1].first);
		else
			spans->count = 0;
		bad_chunks->changes++;
	}
}

/* The node is not whole until this has ended, so it has no pace. */
static void reread_overflow(struct chunk_scrub *scrub)
{
	struct bad_chunks *bad_chunks = scrub->deps.bad_chunks;
	struct batch *batch = &scrub->rereading;
	struct kv kv;

	if (batch->is_under_way || bad_chunks_is_complete(bad_chunks) ||
	    bad_chunks_count(bad_chunks) > BAD_CHUNKS_MAX - BATCH_CHUNKS ||
	    state_begin_read(scrub->deps.state, &kv) != RFS_ERR_OK)
		return;
	batch->bytes = batch->count = 0;
	take_overflow(bad_chunks, &kv, batch);
	state_end_read(scrub->deps.state, &kv);
	if (batch->count == 0) {
		rawcopy_reader_fini(&batch->reader);
		return;
	}
	batch->is_under_way = true;
	batch->work = (struct work){.run = check_batch, .done = on_reread};
	work_submit(scrub->deps.pool, &batch->work);
}

/* --- passes --- */

static void on_pass_begun(struct chunk_scrub *scrub)
{
	scrub->has_bounds = false;
}

static void end_pass(struct chunk_scrub *scrub)
{
	struct pass *pass = &scrub->pass;
	const struct pass_limits limits = limits_of(scrub);

	pass_end(pass, &limits, clock_wall_ns());
	log_info("scrub: checked %" PRIu64 " bytes, found %" PRIu64
		 " bad copies",
		 pass->last_bytes, pass->last_bad_count);
	for (uint32_t i = 0; i < BATCHES; i++)
		if (!scrub->batches[i].is_under_way)
			rawcopy_reader_fini(&scrub->batches[i].reader);
}

static void move_cursor(struct chunk_scrub *scrub)
{
	struct pass *pass = &scrub->pass;

	if (pass->state == PASS_IDLE || !scrub->has_bounds)
		return;
	pass->cursor = scrub->next;
	for (uint32_t i = 0; i < BATCHES; i++) {
		const struct batch *batch = &scrub->batches[i];

		if (batch->is_under_way && batch->pass_number == pass->number)
			pass->cursor = MIN(pass->cursor, batch->items[0].chunk);
	}
	if (pass->cursor == UINT64_MAX)
		end_pass(scrub);
}

/* A pass that finds much waits for the repairs, so that the bad-chunk list has
 * room. */
static bool outruns_repairs(const struct chunk_scrub *scrub)
{
	return scrub->deps.bad_chunks->untried_count >= BAD_CHUNKS_MAX / 4;
}

static void go_on(struct chunk_scrub *scrub)
{
	const int64_t wait_ns = pass_wait_ns(&scrub->pass, clock_raw_ns());
	const uint32_t count = scrub->pass.state == PASS_HURRIED ? BATCHES : 1;

	if (scrub->has_stopped || !scrub->is_caught_up ||
	    state_went_back(scrub->deps.state) || outruns_repairs(scrub))
		return;
	reread_overflow(scrub);
	for (uint32_t i = 0; wait_ns == 0 && i < count; i++)
		if (!scrub->batches[i].is_under_way &&
		    !start_batch(scrub, &scrub->batches[i]))
			break;
	move_cursor(scrub);
	ev_timer_stop(scrub->deps.rt->loop, &scrub->turn);
	if (wait_ns > 0) {
		ev_timer_set(&scrub->turn, (double)wait_ns / NS_PER_SEC + 1e-4,
			     0.);
		ev_timer_start(scrub->deps.rt->loop, &scrub->turn);
	}
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	go_on(timer->data);
}

/* --- the file --- */

static void write_file(struct work *work)
{
	struct saving *saving = (struct saving *)work;

	saving->has_failed =
		disk_replace(saving->dir_fd, SCRUB_FILE_NAME, saving->image,
			     saving->bytes) != RFS_ERR_OK;
}

static void on_written(struct work *work)
{
	((struct saving *)work)->is_under_way = false;
}

static bool is_worth_saving(const struct chunk_scrub *scrub)
{
	const struct saving *last = &scrub->saving;
	const struct pass *pass = &scrub->pass;

	if (last->has_failed || last->pass.cursor != pass->cursor)
		if (clock_raw_ns() - last->raw_ns > SAVE_CURSOR_NS)
			return true;
	return last->bad_chunks_changes != scrub->deps.bad_chunks->changes ||
	       last->pass.number != pass->number ||
	       last->pass.state != pass->state;
}

static void save(struct chunk_scrub *scrub)
{
	struct saving *saving = &scrub->saving;

	if (saving->is_under_way || !is_worth_saving(scrub))
		return;
	saving->bytes = scrub_file_encode(&scrub->pass, scrub->deps.bad_chunks,
					  saving->image);
	saving->pass = scrub->pass;
	saving->bad_chunks_changes = scrub->deps.bad_chunks->changes;
	saving->raw_ns = clock_raw_ns();
	saving->is_under_way = true;
	saving->work = (struct work){.run = write_file, .done = on_written};
	work_submit(scrub->deps.pool, &saving->work);
}

static void load(struct chunk_scrub *scrub)
{
	struct saving *saving = &scrub->saving;

	saving->dir_fd = state_dir_fd(scrub->deps.state);
	if (disk_load(saving->dir_fd, SCRUB_FILE_NAME, saving->image,
		      sizeof(saving->image), &saving->bytes) == RFS_ERR_OK &&
	    !scrub_file_decode(saving->image, saving->bytes, &scrub->pass,
			       scrub->deps.bad_chunks))
		log_warn("scrub: its file is damaged; a new pass begins");
	saving->pass = scrub->pass;
	saving->bad_chunks_changes = scrub->deps.bad_chunks->changes;
}

/* --- events --- */

void chunk_scrub_tick(struct chunk_scrub *scrub)
{
	const struct counters *counters = scrub->deps.counters;
	const struct pass_limits limits = limits_of(scrub);
	const uint64_t requests = counters->reads_by_lease +
				  counters->reads_by_raftd +
				  state_applied(scrub->deps.state);

	scrub->serves_clients = requests != scrub->requests_seen;
	scrub->requests_seen = requests;
	scrub->fresh_young = 0;
	if (scrub->is_cut_off && scrub->barriers == 0 &&
	    runtime_leader(scrub->deps.rt, NULL) != 0)
		chunk_scrub_verify(scrub, scrub->missed_depth);
	if (pass_tick(&scrub->pass, &limits, clock_wall_ns()))
		on_pass_begun(scrub);
	go_on(scrub);
	save(scrub);
}

void chunk_scrub_caught_up(struct chunk_scrub *scrub)
{
	scrub->is_caught_up = true;
	go_on(scrub);
}

void chunk_scrub_restart(struct chunk_scrub *scrub)
{
	scrub->is_caught_up = false;
	/* Somebody waits for a pass over all chunks of the new state. */
	if (scrub->pass.state == PASS_HURRIED)
		chunk_scrub_begin_again(scrub);
}

void chunk_scrub_begin_again(struct chunk_scrub *scrub)
{
	if (limits_of(scrub).interval_ns == 0 && scrub->pass.state == PASS_IDLE)
		return;
	pass_begin_again(&scrub->pass, clock_wall_ns());
	on_pass_begun(scrub);
}

/* The data nodes take turns. */
static bool hashes_again(const struct chunk_scrub *scrub, uint64_t chunk)
{
	const struct members *members = scrub->deps.members;
	uint32_t nodes[CONFIG_NODES_MAX], count = 0;

	for (uint32_t i = 0; i < members->count; i++)
		if (members->list[i].node.role != ROLE_WITNESS)
			nodes[count++] = members->list[i].node.id;
	return count > 0 &&
	       nodes[chunk % count] == runtime_self(scrub->deps.rt);
}

void chunk_scrub_named(struct chunk_scrub *scrub, uint64_t chunk)
{
	scrub->named_raw_ns = clock_raw_ns();
	if (scrub->fresh_count == FRESH_MAX ||
	    limits_of(scrub).interval_ns == 0 || !hashes_again(scrub, chunk))
		return;
	scrub->fresh[(scrub->fresh_first + scrub->fresh_count++) % FRESH_MAX] =
		chunk;
	scrub->fresh_young++;
}

/* The first chunks of a new pass would be as old at its end. */
static bool has_recent_pass(const struct pass *pass)
{
	return pass->has_ended && pass->last_was_hurried &&
	       pass->last_took_ns > LONG_PASS_NS &&
	       pass_age_ns(pass, clock_wall_ns()) < pass->last_took_ns;
}

static void on_barrier(void *ctx, enum rfs_err err)
{
	struct chunk_scrub *scrub = ctx;
	const DistributedFs__VerifyDepth depth = scrub->depth;

	if (--scrub->barriers == 0)
		scrub->depth = DEPTH(NOTHING);
	scrub->is_cut_off = err != RFS_ERR_OK;
	scrub->missed_depth = depth;
	if (scrub->is_cut_off || scrub->has_stopped)
		return;
	backfill_settle(scrub->deps.backfill);
	if (depth == DEPTH(LEDGER) ||
	    (depth == DEPTH(RECENT) && has_recent_pass(&scrub->pass)))
		return;
	if (pass_hurry(&scrub->pass, clock_wall_ns()))
		on_pass_begun(scrub);
	go_on(scrub);
}

void chunk_scrub_verify(struct chunk_scrub *scrub,
			DistributedFs__VerifyDepth depth)
{
	if (depth == DEPTH(NOTHING) || scrub->has_stopped)
		return;
	scrub->depth = MAX(scrub->depth, depth);
	scrub->barriers++;
	read_barrier_pass(scrub->deps.read_barrier, NULL, 0, on_barrier, scrub);
}

bool chunk_scrub_is_working(const struct chunk_scrub *scrub)
{
	return scrub->barriers > 0 ||
	       (!scrub->is_cut_off &&
		(!scrub->is_caught_up || scrub->pass.state == PASS_HURRIED ||
		 scrub->rereading.is_under_way ||
		 chunk_disk_is_suspected(scrub->deps.chunk_disk) ||
		 backfill_is_working(scrub->deps.backfill)));
}

bool chunk_scrub_is_complete(const struct chunk_scrub *scrub)
{
	return scrub->is_caught_up && !scrub->is_cut_off &&
	       bad_chunks_is_complete(scrub->deps.bad_chunks) &&
	       backfill_is_whole(scrub->deps.backfill);
}

void chunk_scrub_status(const struct chunk_scrub *scrub,
			DistributedFs__ScrubPass *status)
{
	const struct pass_limits limits = limits_of(scrub);

	pass_status(&scrub->pass, &limits, status);
}

struct chunk_scrub *chunk_scrub_new(const struct chunk_scrub_deps *deps)
{
	struct chunk_scrub *scrub = calloc(1, sizeof(*scrub));

	if (scrub == NULL)
		return NULL;
	scrub->deps = *deps;
	for (uint32_t i = 0; i < BATCHES; i++) {
		scrub->batches[i].scrub = scrub;
		scrub->batches[i].reader.chunks = deps->chunks;
		scrub->batches[i].reader.packs = deps->packs;
	}
	scrub->rereading = scrub->batches[0];
	ev_init(&scrub->turn, on_turn);
	scrub->turn.data = scrub;
	load(scrub);
	return scrub;
}

void chunk_scrub_stop(struct chunk_scrub *scrub)
{
	if (scrub == NULL)
		return;
	scrub->has_stopped = true;
	ev_timer_stop(scrub->deps.rt->loop, &scrub->turn);
}

void chunk_scrub_free(struct chunk_scrub *scrub)
{
	if (scrub == NULL)
		return;
	for (uint32_t i = 0; i < BATCHES; i++)
		rawcopy_reader_fini(&scrub->batches[i].reader);
	rawcopy_reader_fini(&scrub->rereading.reader);
	free(scrub);
}
