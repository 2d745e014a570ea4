/* Downloads each chunk, and hashes it on a worker. */
#include "storaged/bucket/verify.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/work.h"
#include "proto/block.h"
#include "storaged/core/record/chunkmap.h"

struct verify_job {
	struct work work; /* first: a work is its job */
	struct verify_job *prev, *next;
	struct verifier *verifier;
	struct download download;
	uint8_t sha256[HASH_BYTES];
	void *block;
	const uint8_t *data; /* in the block */
	bool matches;
};

static void free_job(struct verify_job *job)
{
	struct verifier *verifier = job->verifier;

	DL_DELETE(verifier->jobs, job);
	block_give(job->block);
	free(job);
}

static void finish(struct verify_job *job, enum rfs_err err)
{
	struct verifier *verifier = job->verifier;

	if (err == RFS_ERR_OK)
		download_confirm(verifier->downloads, &job->download);
	else
		download_blame(verifier->downloads, &job->download, err);
	verifier->count--;
	verifier->done(verifier->ctx, &job->download, err == RFS_ERR_OK);
	free_job(job);
}

static void compare(struct work *work)
{
	struct verify_job *job = (struct verify_job *)work;
	uint8_t sha256[HASH_BYTES];

	hash_bytes(job->data, job->download.bytes, sha256);
	job->matches = memcmp(sha256, job->sha256, HASH_BYTES) == 0;
}

static void on_compared(struct work *work)
{
	struct verify_job *job = (struct verify_job *)work;

	finish(job, job->matches ? RFS_ERR_OK : RFS_ERR_CORRUPT);
}

static void on_downloaded(struct download *download, enum rfs_err err,
			  struct loan got)
{
	struct verify_job *job =
		(struct verify_job *)((char *)download -
				      offsetof(struct verify_job, download));
	size_t capacity;

	if (err != RFS_ERR_OK) {
		finish(job, err);
		return;
	}
	if (got.block != NULL) {
		block_hold(got.block);
		job->block = got.block;
		job->data = got.data.data;
	} else {
		job->block = block_take(got.data.bytes, &capacity);
		CHECK(job->block != NULL);
		job->data = memcpy(job->block, got.data.data, got.data.bytes);
	}
	job->work = (struct work){.run = compare, .done = on_compared};
	work_submit(job->verifier->deps->pool, &job->work);
}

void verify_place(struct verifier *verifier, const struct download *what)
{
	struct verify_job *job = malloc(sizeof(*job));

	CHECK(job != NULL);
	*job = (struct verify_job){.verifier = verifier, .download = *what};
	job->download.is_check = true;
	job->download.done = on_downloaded;
	job->download.sha256 = memcpy(job->sha256, what->sha256, HASH_BYTES);
	DL_APPEND(verifier->jobs, job);
	verifier->count++;
	download_start(verifier->downloads, &job->download);
}

uint32_t verify_start(struct verifier *verifier, struct kv *kv, uint64_t chunk)
{
	struct download what = {.chunk = chunk};
	struct query_chunk record;

	if (catalog_find(kv, chunk, &what.place, &what.object) ||
	    chunkmap_chunk(kv, chunk, &record))
		return 0;
	what.bytes = record.bytes;
	what.sha256 = record.sha256;
	verify_place(verifier, &what);
	return record.bytes;
}

void verify_fini(struct verifier *verifier)
{
	struct verify_job *job, *next;

	DL_FOREACH_SAFE (verifier->jobs, job, next)
		free_job(job);
}
