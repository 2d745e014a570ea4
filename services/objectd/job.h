/* A job carries out one request of objects.proto. It makes the request to S3,
 * and does the hashing and the encryption on worker threads. */
#ifndef RAFTFS_SERVICES_OBJECTD_JOB_H
#define RAFTFS_SERVICES_OBJECTD_JOB_H

#include "common/os/work.h"
#include "services/objectd/s3.h"
#include "proto/objects.pb-c.h"

struct job {
	/* These three fields are for the owner's use. */
	struct job *prev, *next;
	void *owner;
	int64_t since_raw_ns;

	/* Valid once done() is called. The data of a GET lies in `block`. */
	DistributedFs__ObjectReply reply;
	void *block;

	/* The remaining fields are private, but the owner may read request.op,
	 * request.name and is_trial. */
	struct s3_request request;
	/* True if the job tests access to the object store (trial.h), instead
	 * of running `request`. */
	bool is_trial;
	struct trial *trial;
	uint64_t offset;
	size_t bytes;
	uint8_t *mapped;
	bool has_key;
	uint8_t key[CIPHER_KEY_BYTES];
	struct s3 *s3;
	struct work_pool *workers;
	struct work work;
	void (*done)(struct job *job);
};

/* Creates a job for the request `asked`, and takes ownership of `fd`, which may
 * be -1. If the request is not valid, job->reply has the error at once, and the
 * job must not be started. */
struct job *job_new(const DistributedFs__ObjectRequest *asked, int fd);

/* Starts the job. When it has ended, done() is called once, from the loop. */
void job_perform(struct job *job, struct s3 *s3, struct work_pool *workers,
		 void (*done)(struct job *job));

/* Call these two only for a job that is not running. */
void job_fail(struct job *job, enum rfs_err err, const char *reason);
void job_free(struct job *job);

#endif
