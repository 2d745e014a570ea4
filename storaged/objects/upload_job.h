/* One object on its way into the store: the steps of uploader.h after the
 * choice.
 */
#ifndef RAFTFS_STORAGED_OBJECTS_UPLOAD_JOB_H
#define RAFTFS_STORAGED_OBJECTS_UPLOAD_JOB_H

#include "common/os/work.h"
#include "storaged/core/objects/upload_stall.h"
#include "storaged/data/readchunk.h"
#include "storaged/objects/upload_batch.h"
#include "storaged/bucket/store_probe.h"

#define UPLOAD_JOB_READS 4u /* at a time */

struct upload_job {
	struct work work; /* first: a work is its job */
	/* Set by the owner. */
	const struct objects_deps *deps;
	const struct readchunk_deps *readchunk;
	const bool *has_stopped;
	struct upload_stall_backoff *backoff; /* jobs may share it */
	/* is_whole: all chunks of the batch are stored. Never called from
	 * inside upload_job_start(). */
	void (*done)(struct upload_job *job, bool is_whole);
	void *ctx;
	struct upload_batch batch;
	uint64_t generation;
	int64_t begun_raw_ns;

	bool is_under_way;
	bool awaits_id;
	bool is_paused; /* before a PUT */
	uint64_t id;	/* 0: none yet */
	uint64_t salt;
	struct bucket_body
		body; /* kept for the next object; the owner frees it */
	uint32_t compared_bytes; /* of the object, after its upload */
	uint32_t next_piece;
	uint32_t loaded_count;
	bool is_reading; /* inside the loop that starts reads */
	struct upload_job_read {
		struct upload_job *job;
		struct upload_batch_piece *piece; /* NULL: free */
	} reads[UPLOAD_JOB_READS];
};

/* The batch is not empty. False: no memory. */
RFS_MUST_USE bool upload_job_start(struct upload_job *job);

/* Call it regularly: it continues or ends a paused job. */
void upload_job_resume(struct upload_job *job);

#endif
