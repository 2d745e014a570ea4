/* Each step ends in the next one, in a pause, or in finish(). */
#include "storaged/objects/upload_job.h"

#include <sodium.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "proto/object_name.h"
#include "storaged/core/objects/backlog_wait.h"
#include "storaged/core/objects/commands.h"
#include "storaged/counters.h"
#include "storaged/data/fetch.h"
#include "storaged/log/submit.h"
#include "storaged/disk/hash.h"

static void finish(struct upload_job *job, bool is_stored)
{
	/* objectd may still read the body of a request that has failed. */
	if (!is_stored)
		bucket_body_free(&job->body);
	job->is_under_way = job->awaits_id = job->is_paused = false;
	job->id = 0;
	job->done(job, is_stored && job->loaded_count == job->batch.count);
}

/* The store may have the object unless it has refused it, and a new name would
 * leave that copy behind (O10). A refused object ends, so that writers do not
 * wait for it, and removed files leave its batch. */
static void fail_attempt(struct upload_job *job, enum rfs_err err)
{
	upload_stall_back_off(job->backoff, UPLOAD_STALL_BACKOFF_MAX_NS,
			      clock_raw_ns());
	job->is_paused = err != RFS_ERR_NOSPC && !*job->has_stopped;
	if (!job->is_paused)
		finish(job, false);
	else if (!job->batch.is_rewrite)
		backlog_wait_note_failed(job->deps->backlog_wait);
}

static void on_stored(void *ctx, enum rfs_err err,
		      const struct machine_result *result)
{
	finish(ctx, err == RFS_ERR_OK && result->err == RFS_ERR_OK);
}

static void record(struct upload_job *job)
{
	uint8_t entries[CATALOG_CHUNKS_MAX * CATALOG_ENTRY_BYTES];
	const struct command store =
		object_store_command(&(struct object_store){
			.id = job->id,
			.bytes = job->batch.bytes,
			.entries = {entries,
				    upload_batch_entries(&job->batch, entries)},
		});

	*job->backoff = (struct upload_stall_backoff){0};
	if (store_probe_is_same_store(job->deps->store_probe))
		submit_command(job->deps->submit, &store, on_stored, job);
	else
		finish(job, false);
}

static void read_back(struct upload_job *job);

static void on_read_back(void *ctx, enum rfs_err err, struct loan got)
{
	struct upload_job *job = ctx;

	job->deps->counters->verified_bytes += got.data.bytes;
	if (err != RFS_ERR_OK || *job->has_stopped ||
	    memcmp(got.data.data, job->body.data + job->compared_bytes,
		   got.data.bytes) != 0) {
		fail_attempt(job, err);
		return;
	}
	job->compared_bytes += (uint32_t)got.data.bytes;
	read_back(job);
}

static void read_back(struct upload_job *job)
{
	const uint32_t left = job->batch.bytes - job->compared_bytes;
	char name[OBJECT_NAME_BYTES];

	if (left == 0) {
		record(job);
		return;
	}
	object_name_of(name, job->generation, false, job->id, job->salt);
	bucket_get(job->deps->bucket, name, job->compared_bytes,
		   MIN(left, BUCKET_GET_MAX), on_read_back, job);
}

static void on_put(void *ctx, enum rfs_err err, struct loan got)
{
	struct upload_job *job = ctx;
	const struct objects_deps *deps = job->deps;

	(void)got;
	if (err != RFS_ERR_OK)
		store_probe_refused(deps->store_probe);
	if (err != RFS_ERR_OK || *job->has_stopped) {
		fail_attempt(job, err);
		return;
	}
	store_probe_accepted(deps->store_probe);
	deps->counters->uploaded_bytes += job->batch.bytes;
	job->compared_bytes = 0;
	/* The old object may have the only copy, and dies with the entry. */
	if (job->batch.is_rewrite)
		read_back(job);
	else
		record(job);
}

static void put(struct upload_job *job)
{
	char name[OBJECT_NAME_BYTES];

	object_name_of(name, job->generation, false, job->id, job->salt);
	bucket_put(job->deps->bucket, name, &job->body, job->batch.bytes,
		   on_put, job);
}

void upload_job_resume(struct upload_job *job)
{
	if (!job->is_paused)
		return;
	const enum rfs_err err =
		store_probe_admit_put(job->deps->store_probe, job->id);

	if (err == RFS_ERR_STALE) {
		finish(job, false);
	} else if (err == RFS_ERR_OK &&
		   clock_raw_ns() >= job->backoff->until_raw_ns) {
		job->is_paused = false;
		job->begun_raw_ns = clock_raw_ns();
		put(job);
	}
}

static void on_begun(void *ctx, enum rfs_err err,
		     const struct machine_result *result)
{
	struct upload_job *job = ctx;

	if (err != RFS_ERR_OK || result->err || *job->has_stopped) {
		finish(job, false);
		return;
	}
	job->awaits_id = false;
	job->id = result->value;
	job->is_paused = !store_probe_is_same_store(job->deps->store_probe);
	if (!job->is_paused)
		put(job);
}

/* The nodes will give up their copies, so compare with the hash of the state. A
 * piece that is left out must not carry the bytes of an earlier object. */
static void check_run(struct work *work)
{
	struct upload_job *job = (struct upload_job *)work;
	uint8_t sha256[HASH_BYTES];

	job->loaded_count = 0;
	for (uint32_t i = 0; i < job->batch.count; i++) {
		struct upload_batch_piece *piece = &job->batch.pieces[i];
		uint8_t *data = job->body.data + piece->offset;

		if (piece->is_loaded) {
			hash_bytes(data, piece->chunk.bytes, sha256);
			piece->is_loaded = memcmp(sha256, piece->chunk.sha256,
						  HASH_BYTES) == 0;
			piece->is_wrong = !piece->is_loaded;
		}
		if (!piece->is_loaded)
			memset(data, 0, piece->chunk.bytes);
		job->loaded_count += piece->is_loaded;
	}
}

static void check_done(struct work *work)
{
	struct upload_job *job = (struct upload_job *)work;

	for (uint32_t i = 0; !*job->has_stopped && i < job->batch.count; i++)
		if (job->batch.pieces[i].is_wrong)
			fetch_repair(job->readchunk->fetch,
				     job->batch.pieces[i].chunk.chunk);
	if (*job->has_stopped || job->loaded_count == 0) {
		finish(job, false);
		return;
	}
	randombytes_buf(&job->salt, sizeof(job->salt));
	const struct command begin =
		object_begin_command(&(struct object_begin){
			.generation = job->generation, .salt = job->salt});

	job->awaits_id = true;
	submit_command(job->deps->submit, &begin, on_begun, job);
}

/* --- reading --- */

static void read_more(struct upload_job *job);

static void on_fetched(void *ctx, enum rfs_err err, const uint8_t *data,
		       uint32_t bytes)
{
	struct upload_job_read *read = ctx;
	struct upload_batch_piece *piece = read->piece;

	piece->is_loaded = err == RFS_ERR_OK && bytes == piece->chunk.bytes;
	if (piece->is_loaded)
		memcpy(read->job->body.data + piece->offset, data, bytes);
	read->piece = NULL;
	if (!read->job->is_reading)
		read_more(read->job);
}

static void on_read(void *ctx, enum rfs_err err, const uint8_t *data,
		    uint32_t bytes)
{
	struct upload_job_read *read = ctx;
	const struct command_piece *chunk = &read->piece->chunk;

	if ((err == RFS_ERR_OK && bytes == chunk->bytes) ||
	    *read->job->has_stopped)
		on_fetched(read, err, data, bytes);
	else
		fetch_chunk(read->job->readchunk->fetch, chunk->chunk,
			    chunk->sha256, chunk->bytes, on_fetched, read);
}

static void read_more(struct upload_job *job)
{
	bool is_busy = false;

	job->is_reading = true;
	for (uint32_t i = 0; i < UPLOAD_JOB_READS; i++) {
		struct upload_job_read *read = &job->reads[i];

		while (read->piece == NULL && !*job->has_stopped &&
		       job->next_piece < job->batch.count) {
			read->job = job;
			read->piece = &job->batch.pieces[job->next_piece++];
			readchunk_start(
				job->readchunk, read->piece->chunk.chunk,
				read->piece->chunk.sha256, on_read, read);
		}
		is_busy |= read->piece != NULL;
	}
	job->is_reading = false;
	if (is_busy)
		return;
	job->work = (struct work){.run = check_run, .done = check_done};
	work_submit(job->deps->pool, &job->work);
}

bool upload_job_start(struct upload_job *job)
{
	CHECK(job->batch.count > 0);
	if (job->body.room < job->batch.room)
		bucket_body_free(&job->body);
	if (job->body.data == NULL &&
	    !bucket_body_new(&job->body, job->batch.room))
		return false;
	job->is_under_way = true;
	job->next_piece = 0;
	read_more(job);
	return true;
}
