/* The steps of a trial, one after the other. The probe holds random bytes, so
 * it needs only the size and the header of an encrypted object. */
#include "services/objectd/trial.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "proto/object_name.h"
#include "services/objectd/s3.h"

#define PROBE_BYTES  4096
#define RANGE_OFFSET 1000
#define RANGE_BYTES  2000

enum step {
	STEP_PUT,
	STEP_GET,
	STEP_LIST,
	STEP_DAMAGE,
	STEP_LARGEST,
	STEP_DELETE,
	STEP_ABSENCE,
	STEP_END,
};

struct trial {
	struct s3_request request; /* first: the latest request is its trial */
	struct s3 *s3;
	trial_done *done;
	void *ctx;
	enum step step;
	bool has_probe;
	char name[32];
	uint8_t range[RANGE_BYTES];
	char fault[S3_REASON_BYTES + 32];

	DistributedFs__TrialReport report; /* it points into the next five */
	struct config_objects config;
	uint8_t digest[TRIAL_DIGEST_BYTES];
	DistributedFs__TrialStep results[STEP_END], *taken[STEP_END];
	char faults[STEP_END][S3_REASON_BYTES];

	size_t content_bytes;
	uint8_t content[];
};

/* These return the reason of a failure, or NULL. */

static const char *judge_request(const struct trial *trial)
{
	return trial->request.err != RFS_ERR_OK ? trial->request.reason : NULL;
}

static const char *judge_get(const struct trial *trial)
{
	if (trial->request.err != RFS_ERR_OK)
		return trial->request.reason;
	if (trial->request.got_bytes != RANGE_BYTES ||
	    memcmp(trial->range, trial->content + RANGE_OFFSET, RANGE_BYTES) !=
		    0)
		return "the store returns other bytes than were put";
	return trial->request.is_range ? NULL
				       : "the store or a proxy ignores Range, "
					 "which makes reads very slow";
}

static const char *judge_listing(const struct trial *trial)
{
	if (trial->request.err == RFS_ERR_OK && trial->has_probe &&
	    trial->request.document.name_count == 0)
		return "the new object is not listed; raftfs needs a store "
		       "with consistent listings";
	return judge_request(trial);
}

/* A store that accepts the bytes betrays itself by its ETag. */
static const char *judge_damage(const struct trial *trial)
{
	if (trial->request.err == RFS_ERR_OK)
		return "the store confirms bytes that do not match their "
		       "checksums; do not use it";
	return trial->request.status != 0 ? NULL : trial->request.reason;
}

static const char *judge_absence(const struct trial *trial)
{
	if (trial->request.err == RFS_ERR_OK)
		return "the deleted object can still be read; is there a cache "
		       "in front of the store?";
	return trial->request.err == RFS_ERR_NOENT ? NULL
						   : trial->request.reason;
}

static const struct {
	const char *name;
	enum s3_op op;
	const char *(*judge)(const struct trial *trial);
} steps[] = {
	[STEP_PUT] = {"put", S3_PUT, judge_request},
	[STEP_GET] = {"get a range", S3_GET, judge_get},
	[STEP_LIST] = {"list", S3_LIST, judge_listing},
	[STEP_DAMAGE] = {"detect a damaged upload", S3_PUT, judge_damage},
	[STEP_LARGEST] = {"put the largest object", S3_PUT, judge_request},
	[STEP_DELETE] = {"delete", S3_DELETE, judge_request},
	[STEP_ABSENCE] = {"report a missing object", S3_GET, judge_absence},
};

static void report_step(struct trial *trial, const char *fault)
{
	DistributedFs__TrialReport *report = &trial->report;
	DistributedFs__TrialStep *result = &trial->results[trial->step];

	distributed_fs__trial_step__init(result);
	result->name = (char *)steps[trial->step].name;
	report->steps[report->n_steps++] = result;
	report->is_versioned |= trial->request.is_versioned;
	report->skew_ns = trial->s3->skew_ns;
	if (fault == NULL)
		return;
	result->fault = trial->faults[trial->step];
	snprintf(result->fault, S3_REASON_BYTES, "%s", fault);
	if (trial->fault[0] == '\0')
		snprintf(trial->fault, sizeof(trial->fault), "%s: %s",
			 result->name, fault);
	if (trial->step == STEP_DELETE && trial->has_probe)
		report->left_over = trial->name;
}

static enum step next_step(const struct trial *trial, bool has_failed)
{
	if (trial->step == STEP_PUT && has_failed)
		return trial->request.status == 0 ? STEP_END : STEP_LIST;
	if (trial->step == STEP_LIST && !trial->has_probe)
		return STEP_DELETE;
	if (trial->step == STEP_DELETE && has_failed)
		return STEP_END;
	return trial->step + 1;
}

static void ask(struct trial *trial);

static void on_answered(struct s3_request *request)
{
	struct trial *trial = (struct trial *)request;
	const char *fault = steps[trial->step].judge(trial);

	trial->has_probe |= trial->step == STEP_PUT && fault == NULL;
	report_step(trial, fault);
	trial->step = next_step(trial, fault != NULL);
	document_clear(&request->document);
	if (trial->step != STEP_END) {
		ask(trial);
		return;
	}
	trial->done(trial->ctx, &trial->report,
		    trial->fault[0] != '\0' ? trial->fault : NULL);
}

static void ask(struct trial *trial)
{
	struct s3_request *request = &trial->request;

	*request = (struct s3_request){.op = steps[trial->step].op,
				       .name = trial->name,
				       .after = "",
				       .done = on_answered};
	if (request->op == S3_PUT) {
		request->data = trial->content;
		request->bytes = trial->step == STEP_LARGEST
					 ? trial->content_bytes
					 : PROBE_BYTES;
		request->is_encrypted = trial->report.has_key;
		s3_digest(request);
		trial->content[0] ^= trial->step == STEP_DAMAGE;
	} else if (request->op == S3_GET) {
		request->data = trial->range;
		request->offset = RANGE_OFFSET;
		request->bytes = RANGE_BYTES;
	}
	s3_start(trial->s3, request);
}

void trial_digest_settings(const struct s3 *s3,
			   uint8_t digest[TRIAL_DIGEST_BYTES])
{
	const char *const texts[] = {
		s3->config.endpoint,	s3->config.bucket,
		s3->config.prefix,	s3->config.region,
		s3->config.ca,		s3->secrets.access_key,
		s3->secrets.secret_key, s3->secrets.token};
	crypto_hash_sha256_state state;

	crypto_hash_sha256_init(&state);
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		crypto_hash_sha256_update(&state, (const uint8_t *)texts[i],
					  strlen(texts[i]) + 1);
	crypto_hash_sha256_update(&state, s3->secrets.key, CIPHER_KEY_BYTES);
	crypto_hash_sha256_final(&state, digest);
}

static void begin_report(struct trial *trial)
{
	DistributedFs__TrialReport *report = &trial->report;

	trial->config = trial->s3->config;
	trial_digest_settings(trial->s3, trial->digest);
	distributed_fs__trial_report__init(report);
	report->endpoint = trial->config.endpoint;
	report->bucket = trial->config.bucket;
	report->prefix = trial->config.prefix;
	report->has_key = trial->s3->secrets.has_key;
	report->settings =
		(ProtobufCBinaryData){TRIAL_DIGEST_BYTES, trial->digest};
	report->steps = trial->taken;
}

struct trial *trial_start(struct s3 *s3, trial_done *done, void *ctx)
{
	const size_t bytes = s3->secrets.has_key
				     ? cipher_stored_bytes(OBJECT_BYTES_MAX)
				     : OBJECT_BYTES_MAX;
	struct trial *trial = malloc(sizeof(*trial) + bytes);
	uint8_t seed[randombytes_SEEDBYTES];

	CHECK(trial != NULL);
	*trial = (struct trial){
		.s3 = s3, .done = done, .ctx = ctx, .content_bytes = bytes};
	randombytes_buf(seed, sizeof(seed));
	randombytes_buf_deterministic(trial->content, bytes, seed);
	snprintf(trial->name, sizeof(trial->name), "probe-%08x%08x",
		 randombytes_random(), randombytes_random());
	begin_report(trial);
	ask(trial);
	return trial;
}
