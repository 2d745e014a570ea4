/* One call of objects.proto: its request to S3, with the hashing and the
 * encryption around it on worker threads. */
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

	/* Private, but op, name and is_trial may be read. */
	struct s3_request request;
	bool is_trial; /* the job runs a trial (trial.h) instead of `request` */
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

/* Takes over the descriptor, which may be -1. A call that is not valid has its
 * error in the reply at once, and must not be started. */
struct job *job_new(const DistributedFs__ObjectRequest *asked, int fd);

/* done is called once, from the loop. */
void job_perform(struct job *job, struct s3 *s3, struct work_pool *workers,
		 void (*done)(struct job *job));

/* Call these two only for a job that is not running. */
void job_fail(struct job *job, enum rfs_err err, const char *reason);
void job_free(struct job *job);

#endif
