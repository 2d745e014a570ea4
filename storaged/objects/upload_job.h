/* Uploads one object to the object store, after uploader.h has chosen its
 * chunks. A job reads and verifies the chunks, sends the PUT, and records the
 * object in the log. */
#ifndef RAFTFS_STORAGED_OBJECTS_UPLOAD_JOB_H
#define RAFTFS_STORAGED_OBJECTS_UPLOAD_JOB_H

#include "common/os/work.h"
#include "storaged/core/objects/upload_stall.h"
#include "storaged/data/readchunk.h"
#include "storaged/objects/upload_batch.h"
#include "storaged/bucket/store_probe.h"

#define UPLOAD_JOB_READS 4u /* concurrent reads of chunks */

struct upload_job {
	struct work work; /* must be first: callbacks cast it to the job */
	/* The caller sets the fields of this group before upload_job_start().
	 */
	const struct objects_deps *deps;
	const struct readchunk_deps *readchunk;
	const bool *has_stopped;
	/* the pauses between failed PUTs; several jobs may share this struct */
	struct upload_stall_backoff *backoff;
	/* Called when the job ends, never from inside upload_job_start().
	 * is_whole says that all chunks of the batch are in the object store.
	 */
	void (*done)(struct upload_job *job, bool is_whole);
	void *ctx;
	struct upload_batch batch;
	uint64_t generation;
	int64_t begun_raw_ns;

	bool is_under_way;
	bool awaits_id;
	bool is_paused; /* the job waits before its next PUT */
	uint64_t id;	/* the object's id; 0 until it has one */
	uint64_t salt;
	struct bucket_body
		/* The object's content. The buffer is reused for the next
		 * object; the job's owner frees it. */
		body;
	/* bytes read back and compared after the upload */
	uint32_t compared_bytes;
	uint32_t next_piece;
	uint32_t loaded_count;
	/* True while read_more() is starting reads. A read that ends at once
	 * must then not call read_more() again. */
	bool is_reading;
	struct upload_job_read {
		struct upload_job *job;
		struct upload_batch_piece *piece; /* NULL if the slot is free */
	} reads[UPLOAD_JOB_READS];
};

/* Begins to upload job->batch, which must not be empty. Returns false if out of
 * memory. */
RFS_MUST_USE bool upload_job_start(struct upload_job *job);

/* Call it regularly: it continues or ends a paused job. */
void upload_job_resume(struct upload_job *job);

#endif
