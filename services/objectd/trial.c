/* The steps of a trial, one after the other. The probe is not encrypted: it
 * holds random bytes. */
#include "services/objectd/trial.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/output/result.h"
#include "common/units.h"
#include "services/objectd/s3.h"

#define PROBE_BYTES  4096
#define RANGE_OFFSET 1000
#define RANGE_BYTES  2000

enum step {
	STEP_PUT,
	STEP_GET,
	STEP_LIST,
	STEP_DAMAGE,
	STEP_DELETE,
	STEP_ABSENCE,
	STEP_END,
};

struct trial {
	struct s3_request request; /* first: the latest request is its trial */
	struct s3 *s3;
	bool prints;
	trial_done *done;
	void *ctx;
	enum step step;
	bool has_probe;
	char name[32];
	uint8_t content[PROBE_BYTES];
	uint8_t range[RANGE_BYTES];
	char fault[S3_REASON_BYTES + 32];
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
	[STEP_DELETE] = {"delete", S3_DELETE, judge_request},
	[STEP_ABSENCE] = {"report a missing object", S3_GET, judge_absence},
};

static bool tell(const char *step, const char *fault)
{
	result_print("step",
		     fault != NULL ? "FAILED  {step}: {fault}"
				   : "ok      {step}",
		     result_text("step", step), result_text("fault", fault));
	fflush(stdout);
	return fault == NULL;
}

static void print_step(const struct trial *trial, const char *fault)
{
	tell(steps[trial->step].name, fault);
	if (trial->step == STEP_PUT && trial->request.is_versioned)
		result_print(
			"versioned",
			"warning the bucket is versioned, so it keeps deleted "
			"objects and charges for them; suspend versioning, or "
			"let "
			"noncurrent versions expire");
	if (trial->step == STEP_DELETE && fault != NULL && trial->has_probe)
		result_print("left_over",
			     "note    remove {prefix}{name} by hand",
			     result_text("prefix", trial->s3->config.prefix),
			     result_text("name", trial->name));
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
	if (trial->prints)
		print_step(trial, fault);
	if (fault != NULL && trial->fault[0] == '\0')
		snprintf(trial->fault, sizeof(trial->fault), "%s: %s",
			 steps[trial->step].name, fault);
	trial->step = next_step(trial, fault != NULL);
	document_clear(&request->document);
	if (trial->step != STEP_END) {
		ask(trial);
		return;
	}
	trial->done(trial->ctx, trial->fault[0] != '\0' ? trial->fault : NULL);
	free(trial);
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
		request->bytes = PROBE_BYTES;
		s3_digest(request);
		trial->content[0] ^= trial->step == STEP_DAMAGE;
	} else if (request->op == S3_GET) {
		request->data = trial->range;
		request->offset = RANGE_OFFSET;
		request->bytes = RANGE_BYTES;
	}
	s3_start(trial->s3, request);
}

static void begin(struct s3 *s3, bool prints, trial_done *done, void *ctx)
{
	struct trial *trial = malloc(sizeof(*trial));

	CHECK(trial != NULL);
	*trial = (struct trial){
		.s3 = s3, .prints = prints, .done = done, .ctx = ctx};
	randombytes_buf(trial->content, PROBE_BYTES);
	snprintf(trial->name, sizeof(trial->name), "probe-%08x%08x",
		 randombytes_random(), randombytes_random());
	ask(trial);
}

void trial_start(struct s3 *s3, trial_done *done, void *ctx)
{
	begin(s3, false, done, ctx);
}

/* --- --check --- */

struct check {
	struct s3 s3;
	bool has_passed;
};

static void on_checked(void *ctx, const char *fault)
{
	struct check *check = ctx;

	check->has_passed = fault == NULL;
	ev_break(check->s3.loop, EVBREAK_ONE);
}

bool trial_run(const struct config_objects *config)
{
	static struct check check;
	char fault[SECRETS_FAULT_BYTES];

	result_print("store", "store   {endpoint}/{bucket}/{prefix}",
		     result_text("endpoint", config->endpoint),
		     result_text("bucket", config->bucket),
		     result_text("prefix", config->prefix));
	if (!tell(config->encryption_key[0] != '\0'
			  ? "read the credentials and the encryption key"
			  : "read the credentials",
		  secrets_load(config, &check.s3.secrets, fault) ? NULL
								 : fault))
		return false;
	check.s3.config = *config;
	check.s3.loop = ev_loop_new(EVFLAG_NOENV);
	CHECK(check.s3.loop != NULL);
	check.s3.http = http_client_new(check.s3.loop);
	begin(&check.s3, true, on_checked, &check);
	ev_run(check.s3.loop, 0);
	if (check.s3.skew_ns != 0) {
		result_print("clock_differs", NULL,
			     result_int("skew_ns", check.s3.skew_ns));
		result_advise(
			"note    the store's clock differs from this host's by "
			"%+" PRId64 " s; set the one that is wrong\n",
			(int64_t)(check.s3.skew_ns / NS_PER_SEC));
	}
	return check.has_passed;
}
