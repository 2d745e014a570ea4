/* Decides when a checkpoint goes to the bucket, and uploads it part by part. */
#include "storaged/objects/archiver.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/config/config_share.h"
#include "common/os/log.h"
#include "common/os/work.h"
#include "proto/archive.h"
#include "storaged/core/objects/backlog_wait.h"
#include "storaged/core/objects/commands.h"
#include "storaged/core/objects/upload_stall.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/fetch.h"
#include "storaged/data/readchunk.h"
#include "storaged/log/checkpoint.h"
#include "storaged/log/submit.h"
#include "storaged/disk/chunkfile.h"
#include "storaged/disk/disk.h"
#include "storaged/peer/members.h"
#include "storaged/disk/state.h"

/* A chunk that begins in one part may end in the next. */
#define BODY_BYTES                                                             \
	(ARCHIVE_PART_BYTES + ARCHIVE_CHUNK_HEAD_BYTES + CHUNKFILE_DATA_MAX)
#define LOOKS_MAX 4096u /* dead objects in one tick */
#define RETRY_NS  (5 * NS_PER_SEC)
/* A snapshot keeps the chunks of removed files on the disk. So an upload that
 * fails for this long closes it, and only repeats its last PUT. */
#define HOLD_NS (10 * NS_PER_SEC)

/* IDLE -> COPYING -> UPLOADING <-> PAUSED, before a PUT */
enum phase { IDLE, COPYING, UPLOADING, PAUSED };

struct upload {
	struct archive archive; /* id 0: before BEGIN */
	struct lmdbkv *env;	/* NULL: the snapshot is closed */
	struct chunk_gc_hold hold;
	int fd;
	struct bucket_body body;
	size_t filled; /* of the body; archive.bytes includes it */
	uint64_t part;
	uint64_t chunk; /* the last one that was begun */
	struct query_chunk record;
	bool has_all;
	int64_t stalled_raw_ns; /* since when this PUT waits; 0: it does not */
	enum rfs_err read_err;
};

struct archiver {
	struct work work; /* first: a work is its archiver */
	struct archiver_deps deps;
	struct ev_timer turn; /* each step begins from the loop */
	enum phase phase;
	bool is_wanted;
	bool has_stopped;
	int64_t not_before_raw_ns;
	struct upload_stall_backoff backoff; /* after a failed PUT */
	uint64_t wanted_index;		     /* COPYING */
	/* The stamp of the last entry, and when a tick first saw it. */
	int64_t seen_ts_ns;
	int64_t seen_raw_ns;
	struct catalog_loss_search loss;
	struct upload_stall_refusals refusals; /* of checkpoints */
	struct upload upload;
};

/* --- the end of an upload --- */

static void close_snapshot(struct archiver *archiver)
{
	struct upload *upload = &archiver->upload;

	chunk_gc_release(archiver->deps.chunk_gc, &upload->hold);
	lmdbkv_close(upload->env);
	if (upload->fd >= 0)
		close(upload->fd);
	upload->hold = (struct chunk_gc_hold){0};
	upload->env = NULL;
	upload->fd = -1;
}

static void release(struct archiver *archiver)
{
	close_snapshot(archiver);
	bucket_body_free(&archiver->upload.body);
	archiver->upload = (struct upload){.fd = -1};
	archiver->phase = IDLE;
}

static void order(struct archiver *archiver, struct command command,
		  submit_done *done)
{
	submit_command(archiver->deps.objects->submit, &command, done,
		       archiver);
}

static void on_abandoned(void *ctx, enum rfs_err err,
			 const struct machine_result *result)
{
	(void)err;
	(void)result;
	release(ctx);
}

static void give_up(struct archiver *archiver, const char *step,
		    const char *why)
{
	const uint64_t id = archiver->upload.archive.id;

	if (archiver->has_stopped)
		return;
	log_warn("object store: no checkpoint was stored: %s: %s", step, why);
	archiver->is_wanted = true;
	archiver->not_before_raw_ns = clock_raw_ns() + RETRY_NS;
	if (id == 0)
		release(archiver);
	else
		order(archiver,
		      (struct command){.op = COMMAND_OBJECT,
				       .flags = OBJECT_OP_ABANDON,
				       .target = id},
		      on_abandoned);
}

static void go_on(struct archiver *archiver)
{
	if (archiver->has_stopped)
		return;
	ev_timer_set(&archiver->turn, 0., 0.);
	ev_timer_start(archiver->deps.objects->rt->loop, &archiver->turn);
}

static void on_stored(void *ctx, enum rfs_err err,
		      const struct machine_result *result)
{
	struct archiver *archiver = ctx;
	const struct archive *archive = &archiver->upload.archive;

	if (err == RFS_ERR_OK)
		err = result->err;
	if (err != RFS_ERR_OK) {
		give_up(archiver, "its last log entry", rfs_err_text(err));
		return;
	}
	log_info("object store: checkpoint at %" PRIu64 " stored, %" PRIu64
		 " bytes",
		 archive->index, archive->bytes);
	store_probe_accepted(archiver->deps.objects->store_probe);
	archiver->refusals = (struct upload_stall_refusals){0};
	archiver->backoff = (struct upload_stall_backoff){0};
	release(archiver);
}

/* --- the bucket --- */

static void pause_upload(struct archiver *archiver)
{
	archiver->phase = PAUSED;
	if (archiver->upload.stalled_raw_ns == 0)
		archiver->upload.stalled_raw_ns = clock_raw_ns();
}

/* A full bucket must not keep an open checkpoint, which holds the horizon. */
static void fail_put(struct archiver *archiver, enum rfs_err err)
{
	const struct objects_deps *objects = archiver->deps.objects;
	const int64_t interval_ns = MAX(
		objects->rt->config->objects.checkpoint_interval_ns, RETRY_NS);
	const bool may_be_full = err == RFS_ERR_NOSPC || err == RFS_ERR_UNKNOWN;

	store_probe_refused(objects->store_probe);
	upload_stall_back_off(&archiver->backoff,
			      MIN(interval_ns, UPLOAD_STALL_BACKOFF_MAX_NS),
			      clock_raw_ns());
	if (may_be_full)
		upload_stall_note_refusal(&archiver->refusals, clock_raw_ns());
	if (err == RFS_ERR_NOSPC ||
	    (may_be_full && archiver_full_raw_ns(archiver) != 0))
		give_up(archiver, "upload", bucket_fault(objects->bucket));
	else
		pause_upload(archiver);
}

static bool was_put(struct archiver *archiver, enum rfs_err err)
{
	if (err != RFS_ERR_OK)
		fail_put(archiver, err);
	else if (store_probe_is_same_store(archiver->deps.objects->store_probe))
		return !archiver->has_stopped;
	else
		give_up(archiver, "upload",
			"raftfs-objectd may have other settings now");
	return false;
}

static void on_manifest_put(void *ctx, enum rfs_err err, struct loan got)
{
	struct archiver *archiver = ctx;
	const struct archive *archive = &archiver->upload.archive;

	(void)got;
	if (was_put(archiver, err))
		order(archiver,
		      object_store_command(&(struct object_store){
			      .id = archive->id,
			      .bytes = archive->bytes + ARCHIVE_MANIFEST_BYTES,
		      }),
		      on_stored);
}

static void put_manifest(struct archiver *archiver)
{
	struct upload *upload = &archiver->upload;
	char name[OBJECT_NAME_BYTES];

	archive_encode(&upload->archive, upload->body.data);
	archive_manifest_name(&upload->archive, name);
	bucket_put(archiver->deps.objects->bucket, name, &upload->body,
		   ARCHIVE_MANIFEST_BYTES, on_manifest_put, archiver);
}

static void on_part_put(void *ctx, enum rfs_err err, struct loan got)
{
	struct archiver *archiver = ctx;
	struct upload *upload = &archiver->upload;
	const size_t sent = MIN(upload->filled, ARCHIVE_PART_BYTES);

	(void)got;
	if (!was_put(archiver, err))
		return;
	if (upload->env == NULL) {
		store_probe_accepted(archiver->deps.objects->store_probe);
		give_up(archiver, "upload",
			"the store has failed for too long");
		return;
	}
	/* A large checkpoint must outlast many single failures. */
	if (upload->stalled_raw_ns != 0)
		archiver->backoff = (struct upload_stall_backoff){0};
	upload->stalled_raw_ns = 0;
	upload->filled -= sent;
	memmove(upload->body.data, upload->body.data + sent, upload->filled);
	upload->part++;
	go_on(archiver);
}

static void put_part(struct archiver *archiver)
{
	struct upload *upload = &archiver->upload;
	char name[OBJECT_NAME_BYTES];

	archive_part_name(&upload->archive, upload->part, name);
	bucket_put(archiver->deps.objects->bucket, name, &upload->body,
		   MIN(upload->filled, ARCHIVE_PART_BYTES), on_part_put,
		   archiver);
}

/* --- the content --- */

/* Older checkpoints in the store are deleted for this one (E13). */
static enum rfs_err verify_base(const struct upload *upload)
{
	uint8_t sha256[HASH_BYTES];
	uint64_t bytes;
	const enum rfs_err err = hash_file(upload->fd, &bytes, sha256);

	return !err && memcmp(sha256, upload->archive.state_sha256,
			      HASH_BYTES) != 0
		       ? RFS_ERR_CORRUPT
		       : err;
}

static void read_state(struct work *work)
{
	struct upload *upload = &((struct archiver *)work)->upload;
	const struct archive *archive = &upload->archive;

	upload->filled =
		MIN(archive->state_bytes - archive->bytes, ARCHIVE_PART_BYTES);
	upload->read_err = disk_read(upload->fd, upload->body.data,
				     upload->filled, archive->bytes);
	if (upload->read_err == RFS_ERR_OK && archive->bytes == 0)
		upload->read_err = verify_base(upload);
}

static void on_state_read(struct work *work)
{
	struct archiver *archiver = (struct archiver *)work;
	struct upload *upload = &archiver->upload;

	upload->archive.bytes += upload->filled;
	if (upload->read_err != RFS_ERR_OK && !archiver->has_stopped)
		checkpoint_replace(archiver->deps.checkpoint);
	if (upload->read_err != RFS_ERR_OK)
		give_up(archiver, "reading the snapshot",
			rfs_err_text(upload->read_err));
	else
		go_on(archiver);
}

/* A chunk that is lost must not keep all other files from being saved. */
static void on_fetched(void *ctx, enum rfs_err err, const uint8_t *data,
		       uint32_t bytes)
{
	struct archiver *archiver = ctx;
	struct upload *upload = &archiver->upload;
	struct writer w;

	if (err == RFS_ERR_NOENT) {
		upload->archive.lost_count++;
		go_on(archiver);
		return;
	}
	if (err != RFS_ERR_OK) {
		give_up(archiver, "fetching a chunk", rfs_err_text(err));
		return;
	}
	writer_init(&w, upload->body.data + upload->filled,
		    BODY_BYTES - upload->filled);
	writer_u64le(&w, upload->chunk);
	writer_u32le(&w, bytes);
	writer_put(&w, data, bytes);
	upload->filled += writer_bytes(&w);
	upload->archive.bytes += writer_bytes(&w);
	upload->archive.chunk_count++;
	go_on(archiver);
}

static void on_chunk_read(void *ctx, enum rfs_err err, const uint8_t *data,
			  uint32_t bytes)
{
	struct archiver *archiver = ctx;
	const struct upload *upload = &archiver->upload;

	if (err == RFS_ERR_OK && bytes == upload->record.bytes)
		on_fetched(archiver, err, data, bytes);
	else if (!archiver->has_stopped)
		fetch_chunk(archiver->deps.fetch, upload->chunk,
			    upload->record.sha256, upload->record.bytes,
			    on_fetched, archiver);
}

static void add_chunk(struct archiver *archiver)
{
	struct upload *upload = &archiver->upload;
	struct kv kv;
	enum rfs_err err = lmdbkv_begin_read(upload->env, &kv);

	if (err == RFS_ERR_OK) {
		upload->has_all = !catalog_next_waiting(&kv, &upload->chunk);
		err = upload->has_all ? kv.failed
				      : chunkmap_chunk(&kv, upload->chunk,
						       &upload->record);
		lmdbkv_end_read(upload->env, &kv);
	}
	if (err != RFS_ERR_OK)
		give_up(archiver, "reading the snapshot", rfs_err_text(err));
	else if (upload->has_all)
		go_on(archiver);
	else
		readchunk_start(archiver->deps.readchunk, upload->chunk,
				upload->record.sha256, on_chunk_read, archiver);
}

static bool leads(const struct archiver *archiver)
{
	const struct runtime *rt = archiver->deps.objects->rt;

	return runtime_leader(rt, NULL) == runtime_self(rt);
}

static void put_next(struct archiver *archiver)
{
	const struct objects_deps *objects = archiver->deps.objects;
	const struct upload *upload = &archiver->upload;
	const enum rfs_err err =
		store_probe_admit_put(objects->store_probe, upload->archive.id);

	archiver->phase = UPLOADING;
	if (err == RFS_ERR_STALE)
		give_up(archiver, "upload",
			"the leader or the store's mode has changed");
	else if (!upload->has_all &&
		 backlog_wait_resumes(objects->backlog_wait))
		give_up(archiver, "upload",
			"the waiting data is uploaded first");
	else if (err != RFS_ERR_OK ||
		 clock_raw_ns() < archiver->backoff.until_raw_ns)
		pause_upload(archiver);
	else if (upload->filled > 0)
		put_part(archiver);
	else
		put_manifest(archiver);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct archiver *archiver = timer->data;
	const struct upload *upload = &archiver->upload;
	const bool has_room = upload->filled < ARCHIVE_PART_BYTES;

	(void)loop;
	(void)events;
	if (has_room && upload->archive.bytes < upload->archive.state_bytes)
		work_submit(archiver->deps.objects->pool, &archiver->work);
	else if (has_room && !upload->has_all)
		add_chunk(archiver);
	else
		put_next(archiver);
}

/* --- the beginning of an upload --- */

static void on_begun(void *ctx, enum rfs_err err,
		     const struct machine_result *result)
{
	struct archiver *archiver = ctx;

	if (err == RFS_ERR_OK)
		err = result->err;
	if (err != RFS_ERR_OK) {
		give_up(archiver, "its first log entry", rfs_err_text(err));
		return;
	}
	archiver->upload.archive.id = result->value;
	go_on(archiver);
}

static void describe(struct archive *archive, const struct snapshot_meta *meta,
		     const struct config *config)
{
	FILE *out =
		fmemopen(archive->options, sizeof(archive->options) - 1, "w");

	randombytes_buf(&archive->salt, sizeof(archive->salt));
	archive->index = meta->index;
	archive->term = meta->term;
	archive->epoch = meta->epoch;
	archive->ts_ns = meta->ts_ns;
	archive->state_bytes = meta->bytes;
	memcpy(archive->state_sha256, meta->sha256, ARCHIVE_HASH_BYTES);
	strcpy(archive->cluster_id, config->cluster_id);
	if (out == NULL)
		return;
	config_share_print_section(config, "storage", out);
	fclose(out);
}

/* Chunks that the newest local checkpoint names are still on the disks: only a
 * later one lets them go. */
static void begin_upload(struct archiver *archiver,
			 const struct snapshot_meta *meta)
{
	const struct archiver_deps *deps = &archiver->deps;
	struct upload *upload = &archiver->upload;
	enum rfs_err err = bucket_body_new(&upload->body, BODY_BYTES)
				   ? snapshots_open_file(deps->snapshots, meta,
							 &upload->fd)
				   : RFS_ERR_NOMEM;

	if (err == RFS_ERR_OK)
		err = snapshots_open_env(deps->snapshots, meta, &upload->env);
	if (err != RFS_ERR_OK) {
		give_up(archiver, "opening the snapshot", rfs_err_text(err));
		return;
	}
	archiver->phase = UPLOADING;
	upload->hold = (struct chunk_gc_hold){.index = meta->index,
					      .env = upload->env};
	chunk_gc_hold(deps->chunk_gc, &upload->hold);
	describe(&upload->archive, meta, deps->objects->rt->config);
	order(archiver,
	      object_begin_command(&(struct object_begin){
		      .generation = upload->archive.generation,
		      .salt = upload->archive.salt,
		      .covers = meta->index,
	      }),
	      on_begun);
}

/* --- when --- */

struct standing {
	uint64_t newest_id; /* 0: there is no checkpoint */
	uint64_t covers;
	int64_t age_ns;
	uint64_t backlog_bytes;
};

static void note_last_stamp(struct archiver *archiver)
{
	struct state *state = archiver->deps.objects->state;
	struct query_state last;
	struct kv kv;

	if (state_begin_read(state, &kv) != RFS_ERR_OK)
		return;
	if (query_state(&kv, &last) == RFS_ERR_OK &&
	    last.ts_ns != archiver->seen_ts_ns) {
		archiver->seen_ts_ns = last.ts_ns;
		archiver->seen_raw_ns = clock_raw_ns();
	}
	state_end_read(state, &kv);
}

/* Beside a node that keeps all data, the bucket serves as a copy elsewhere. A
 * repair completes that copy only with the next checkpoint. */
static bool ends_repair(struct archiver *archiver,
			const struct catalog *catalog)
{
	const struct objects_deps *objects = archiver->deps.objects;
	bool has_keeper = false;
	struct kv kv;

	for (uint32_t i = 0; i < objects->members->count; i++)
		has_keeper |=
			objects->members->list[i].node.role == ROLE_KEEP_ALL;
	if (!has_keeper || catalog->damaged_count > 0 ||
	    state_begin_read(objects->state, &kv) != RFS_ERR_OK)
		return false;
	const bool names_lost = catalog_names_lost_object(
		&kv, catalog, &archiver->loss, LOOKS_MAX);

	state_end_read(objects->state, &kv);
	return names_lost;
}

/* Only the leader knows the log's time between entries. A follower adds the
 * time since it saw the last one, which gives a lower bound. */
static int64_t log_now_ns(const struct archiver *archiver, int64_t last_ts_ns)
{
	const int64_t idle_ns = last_ts_ns == archiver->seen_ts_ns
					? clock_raw_ns() - archiver->seen_raw_ns
					: 0;

	return runtime_log_now_ns(archiver->deps.objects->rt,
				  last_ts_ns + idle_ns);
}

static bool look(const struct archiver *archiver, const struct catalog *catalog,
		 struct standing *standing)
{
	const struct objects_deps *objects = archiver->deps.objects;
	struct query_state state;
	struct kv kv;

	if (state_begin_read(objects->state, &kv) != RFS_ERR_OK)
		return false;
	const struct catalog_object newest =
		catalog_checkpoints(&kv, catalog).newest;
	const enum rfs_err err = query_state(&kv, &state);

	state_end_read(objects->state, &kv);
	if (err != RFS_ERR_OK)
		return false;
	*standing = (struct standing){
		.newest_id = newest.id,
		.covers = newest.covers,
		.age_ns = log_now_ns(archiver, state.ts_ns) - newest.ts_ns,
		.backlog_bytes = state.chunk_bytes - catalog->stored_bytes,
	};
	return true;
}

/* Before the scan has ended, not all chunks without a place are listed as
 * waiting. */
static bool is_due(struct archiver *archiver, const struct catalog *catalog)
{
	const struct config *config = archiver->deps.objects->rt->config;
	struct standing standing;

	if (catalog->scanned_below != UINT64_MAX ||
	    clock_raw_ns() < archiver->not_before_raw_ns ||
	    clock_raw_ns() < archiver->backoff.until_raw_ns ||
	    !look(archiver, catalog, &standing))
		return false;
	return (archiver->is_wanted ||
		standing.newest_id < catalog->mode_index ||
		ends_repair(archiver, catalog) ||
		standing.age_ns >= config->objects.checkpoint_interval_ns) &&
	       !backlog_wait_holds(archiver->deps.objects->backlog_wait,
				   standing.backlog_bytes);
}

static void tend_pause(struct archiver *archiver)
{
	if (leads(archiver) && clock_raw_ns() < archiver->backoff.until_raw_ns)
		store_probe_keep_refusal(archiver->deps.objects->store_probe);
	if (archiver->phase != PAUSED)
		return;
	if (clock_raw_ns() - archiver->upload.stalled_raw_ns >= HOLD_NS)
		close_snapshot(archiver);
	put_next(archiver);
}

void archiver_tick(struct archiver *archiver)
{
	const struct archiver_deps *deps = &archiver->deps;
	struct catalog catalog;

	if (archiver->has_stopped)
		return;
	note_last_stamp(archiver);
	tend_pause(archiver);
	if (archiver->phase == UPLOADING)
		return;
	if (!store_probe_leads(deps->objects->store_probe, &catalog) ||
	    catalog.mode != CATALOG_ON) {
		/* A wish outlasts a store that is away, but not a change of
		 * leaders. */
		archiver->is_wanted =
			leads(archiver) &&
			(archiver->is_wanted || archiver->phase == COPYING);
		if (!leads(archiver) ||
		    !store_probe_is_trusted(deps->objects->store_probe))
			*deps->objects->backlog_wait = (struct backlog_wait){0};
		archiver->refusals = (struct upload_stall_refusals){0};
		if (archiver->phase != PAUSED)
			release(archiver);
		return;
	}
	if (archiver->phase == PAUSED ||
	    (archiver->phase == IDLE && !is_due(archiver, &catalog)))
		return;
	/* A checkpoint that begins after a wish has the state of that time. */
	if (archiver->phase == IDLE || archiver->is_wanted) {
		archiver->phase = COPYING;
		archiver->is_wanted = false;
		archiver->wanted_index = state_applied(deps->objects->state);
		archiver->upload.archive.wall_ns = clock_wall_ns();
		archiver->upload.archive.generation = catalog.generation;
	}
	struct snapshot_meta base;

	if (checkpoint_base_with_chunks(deps->checkpoint,
					archiver->wanted_index,
					&base) == RFS_ERR_OK)
		begin_upload(archiver, &base);
}

void archiver_want(struct archiver *archiver)
{
	archiver->is_wanted = true;
}

int64_t archiver_age_ns(const struct archiver *archiver)
{
	struct standing standing;
	struct catalog catalog;

	return store_probe_catalog(archiver->deps.objects->store_probe,
				   &catalog) &&
			       look(archiver, &catalog, &standing) &&
			       standing.newest_id != 0
		       ? MAX(standing.age_ns, 0)
		       : -1;
}

bool archiver_is_passed(const struct archiver *archiver,
			const struct catalog *catalog)
{
	struct standing standing;

	return look(archiver, catalog, &standing) && standing.newest_id != 0 &&
	       standing.covers < catalog->horizon;
}

int64_t archiver_full_raw_ns(const struct archiver *archiver)
{
	const struct config *config = archiver->deps.objects->rt->config;

	return upload_stall_is_full(&archiver->refusals,
				    archiver_age_ns(archiver),
				    config->objects.checkpoint_interval_ns)
		       ? archiver->refusals.last_raw_ns
		       : 0;
}

struct archiver *archiver_new(const struct archiver_deps *deps)
{
	struct archiver *archiver = calloc(1, sizeof(*archiver));

	if (archiver == NULL)
		return NULL;
	archiver->work =
		(struct work){.run = read_state, .done = on_state_read};
	archiver->deps = *deps;
	archiver->upload.fd = -1;
	ev_init(&archiver->turn, on_turn);
	archiver->turn.data = archiver;
	return archiver;
}

void archiver_stop(struct archiver *archiver)
{
	if (archiver == NULL)
		return;
	archiver->has_stopped = true;
	ev_timer_stop(archiver->deps.objects->rt->loop, &archiver->turn);
}

void archiver_free(struct archiver *archiver)
{
	if (archiver != NULL)
		release(archiver);
	free(archiver);
}
