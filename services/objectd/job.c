/* The steps of a call.
 *
 *	PUT:  worker: encrypt, hash  ->  S3
 *	GET:  S3, whole blocks  ->  worker: decrypt
 */
#include "services/objectd/job.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/config/config_objects.h"
#include "services/objectd/trial.h"
#include "proto/block.h"

/* These cover the limits of storaged/bucket/bucket.h. */
#define PUT_BYTES_MAX (32u << 20)
#define GET_BYTES_MAX (3u << 20)
#define OFFSET_MAX    (UINT64_C(1) << 60)

#define UPLOAD_NICE 10 /* writers come first */

#define JOB_OF(pointer, member)                                                \
	((struct job *)((char *)(pointer) - offsetof(struct job, member)))

void job_fail(struct job *job, enum rfs_err err, const char *reason)
{
	snprintf(job->request.reason, sizeof(job->request.reason), "%s",
		 reason);
	job->reply.err = err;
}

static uint8_t *take_block(size_t bytes)
{
	size_t capacity;
	uint8_t *block = block_take(MAX(bytes, 1), &capacity);

	CHECK(block != NULL);
	return block;
}

static void prepare_body(struct work *work)
{
	struct job *job = JOB_OF(work, work);
	struct s3_request *request = &job->request;

	/* Only this thread, which does nothing but uploads. */
	(void)setpriority(PRIO_PROCESS, 0, UPLOAD_NICE);
	request->data = job->mapped;
	request->bytes = job->bytes;
	request->is_encrypted = job->has_key;
	if (job->has_key) {
		request->bytes = cipher_stored_bytes(job->bytes);
		request->data = job->block = take_block(request->bytes);
		cipher_seal(job->key, request->name,
			    (struct bytes){job->mapped, job->bytes},
			    request->data);
	}
	s3_digest(request);
}

static void on_prepared(struct work *work)
{
	struct job *job = JOB_OF(work, work);

	s3_start(job->s3, &job->request);
}

static void take_data(struct job *job, size_t skip, size_t block_bytes)
{
	if (block_bytes < skip + job->bytes)
		job_fail(job, RFS_ERR_CORRUPT, "the object is too short");
	else
		job->reply.data = (ProtobufCBinaryData){
			job->bytes, (uint8_t *)job->block + skip};
}

static void decrypt(struct work *work)
{
	struct job *job = JOB_OF(work, work);
	const struct s3_request *request = &job->request;
	size_t bytes;

	job->block = take_block(request->got_bytes);
	if (cipher_open(job->key, request->name,
			job->offset / CIPHER_BLOCK_BYTES,
			(struct bytes){request->data, request->got_bytes},
			job->block, &bytes))
		take_data(job, job->offset % CIPHER_BLOCK_BYTES, bytes);
	else
		job_fail(job, RFS_ERR_CORRUPT,
			 request->is_encrypted
				 ? "the object cannot be decrypted: it is "
				   "damaged, or objects.encryption_key is wrong"
				 : "the object is damaged, or was stored "
				   "without objects.encryption_key");
	block_give(request->data);
}

static void on_decrypted(struct work *work)
{
	struct job *job = JOB_OF(work, work);

	job->done(job);
}

static void on_answered(struct s3_request *request)
{
	struct job *job = JOB_OF(request, request);
	const bool has_data = request->op == S3_GET && !request->err;

	job->reply.err = request->err;
	if (has_data && job->has_key) {
		job->work = (struct work){.run = decrypt, .done = on_decrypted};
		work_submit(job->workers, &job->work);
		return;
	}
	if (has_data && request->is_encrypted)
		job_fail(job, RFS_ERR_CORRUPT,
			 "the object is encrypted; set objects.encryption_key");
	else if (has_data)
		take_data(job, 0, request->got_bytes);
	if (request->op == S3_LIST && !request->err) {
		job->reply.names = request->document.names;
		job->reply.n_names = request->document.name_count;
		job->reply.has_more = request->document.is_truncated;
	}
	job->done(job);
}

static void choose_range(struct job *job)
{
	struct s3_request *request = &job->request;
	const uint64_t first = job->offset / CIPHER_BLOCK_BYTES;
	const uint64_t end =
		howmany(job->offset + job->bytes, CIPHER_BLOCK_BYTES);

	request->offset =
		job->has_key ? first * CIPHER_STORED_BYTES : job->offset;
	request->bytes =
		job->has_key ? (end - first) * CIPHER_STORED_BYTES : job->bytes;
	request->data = job->block = take_block(request->bytes);
}

static void on_tried(void *ctx, DistributedFs__TrialReport *report,
		     const char *fault)
{
	struct job *job = ctx;
	char reason[S3_REASON_BYTES];

	job->reply.trial = report;
	if (fault != NULL) {
		snprintf(reason, sizeof(reason),
			 "the store fails the check at %s", fault);
		job_fail(job, RFS_ERR_IO, reason);
	}
	job->done(job);
}

void job_perform(struct job *job, struct s3 *s3, struct work_pool *workers,
		 void (*done)(struct job *job))
{
	job->s3 = s3;
	job->workers = workers;
	job->done = done;
	if (job->is_trial) {
		job->trial = trial_start(s3, on_tried, job);
		return;
	}
	job->has_key = s3->secrets.has_key;
	memcpy(job->key, s3->secrets.key, sizeof(job->key));
	if (job->request.op == S3_PUT) {
		job->work =
			(struct work){.run = prepare_body, .done = on_prepared};
		work_submit(workers, &job->work);
		return;
	}
	if (job->request.op == S3_GET)
		choose_range(job);
	s3_start(s3, &job->request);
}

static bool map_body(struct job *job, int fd)
{
	struct stat status;

	if (fstat(fd, &status) != 0 || status.st_size < (off_t)job->bytes)
		return false;
	void *mapped = job->bytes == 0 ? NULL
				       : mmap(NULL, job->bytes, PROT_READ,
					      MAP_SHARED, fd, 0);

	job->mapped = mapped != MAP_FAILED ? mapped : NULL;
	return mapped != MAP_FAILED;
}

static bool take_call(struct job *job,
		      const DistributedFs__ObjectRequest *asked, int fd)
{
	const bool has_name =
		asked->name[0] != '\0' && config_objects_is_name(asked->name);

	if (strlen(asked->name) > CIPHER_NAME_MAX ||
	    strlen(asked->after) > CIPHER_NAME_MAX)
		return false;
	job->request.name = strdup(asked->name);
	job->request.after = strdup(asked->after);
	CHECK(job->request.name != NULL && job->request.after != NULL);
	switch (asked->op) {
	case DISTRIBUTED_FS__OBJECT_OP__OBJECT_GET:
		job->request.op = S3_GET;
		return has_name && asked->bytes > 0 &&
		       asked->bytes <= GET_BYTES_MAX &&
		       asked->offset <= OFFSET_MAX;
	case DISTRIBUTED_FS__OBJECT_OP__OBJECT_PUT:
		job->request.op = S3_PUT;
		return has_name && asked->bytes <= PUT_BYTES_MAX &&
		       map_body(job, fd);
	case DISTRIBUTED_FS__OBJECT_OP__OBJECT_DELETE:
		job->request.op = S3_DELETE;
		return has_name;
	case DISTRIBUTED_FS__OBJECT_OP__OBJECT_LIST:
		job->request.op = S3_LIST;
		return true;
	case DISTRIBUTED_FS__OBJECT_OP__OBJECT_TRIAL:
		job->request.op = S3_LIST; /* for its lane */
		job->is_trial = true;
		return true;
	default:
		return false;
	}
}

struct job *job_new(const DistributedFs__ObjectRequest *asked, int fd)
{
	struct job *job = calloc(1, sizeof(*job));

	CHECK(job != NULL);
	distributed_fs__object_reply__init(&job->reply);
	job->reply.id = asked->id;
	job->reply.reason = job->request.reason;
	job->offset = asked->offset;
	job->bytes = asked->bytes;
	job->request.done = on_answered;
	if (!take_call(job, asked, fd))
		job_fail(
			job, RFS_ERR_INVALID,
			"raftfs-objectd: the name, range or body is not valid");
	if (fd >= 0)
		close(fd);
	return job;
}

void job_free(struct job *job)
{
	if (job->mapped != NULL)
		munmap(job->mapped, job->bytes);
	block_give(job->block);
	free(job->trial);
	document_clear(&job->request.document);
	free((char *)job->request.name);
	free((char *)job->request.after);
	sodium_memzero(job->key, sizeof(job->key));
	free(job);
}
