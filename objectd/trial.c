/* The steps of --check, each waited for. The probe is not encrypted: it holds
 * random bytes. */
#include "objectd/trial.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#include "common/check.h"
#include "common/units.h"
#include "objectd/s3.h"

#define PROBE_BYTES  4096
#define RANGE_OFFSET 1000
#define RANGE_BYTES  2000

static struct {
	struct s3 s3;
	struct s3_request request; /* the latest */
	char name[32];
	uint8_t content[PROBE_BYTES];
	bool has_failed;
} trial;

static void on_done(struct s3_request *request)
{
	ev_break(request->s3->loop, EVBREAK_ONE);
}

/* Returns the reason of a failure, or NULL. */
static const char *ask(struct s3_request request)
{
	document_clear(&trial.request.document);
	trial.request = request;
	trial.request.name = trial.name;
	trial.request.after = "";
	trial.request.done = on_done;
	s3_start(&trial.s3, &trial.request);
	ev_run(trial.s3.loop, 0);
	return trial.request.err != RFS_ERR_OK ? trial.request.reason : NULL;
}

static bool tell(const char *step, const char *fault)
{
	printf("%-6s  %s%s%s\n", fault ? "FAILED" : "ok", step,
	       fault ? ": " : "", fault ? fault : "");
	fflush(stdout);
	trial.has_failed |= fault != NULL;
	return fault == NULL;
}

static const char *try_put(bool is_damaged)
{
	struct s3_request put = {
		.op = S3_PUT, .data = trial.content, .bytes = PROBE_BYTES};

	s3_digest(&put);
	trial.content[0] ^= is_damaged;
	return ask(put);
}

static const char *ask_range(uint8_t range[RANGE_BYTES])
{
	return ask((struct s3_request){.op = S3_GET,
				       .offset = RANGE_OFFSET,
				       .bytes = RANGE_BYTES,
				       .data = range});
}

static const char *try_get(void)
{
	uint8_t range[RANGE_BYTES];
	const char *fault = ask_range(range);

	if (fault != NULL)
		return fault;
	if (trial.request.got_bytes != RANGE_BYTES ||
	    memcmp(range, trial.content + RANGE_OFFSET, RANGE_BYTES) != 0)
		return "the store returns other bytes than were put";
	return trial.request.status == 206 ? NULL
					   : "the store or a proxy ignores "
					     "Range, which makes reads "
					     "very slow";
}

static const char *try_listing(bool has_probe)
{
	const char *fault = ask((struct s3_request){.op = S3_LIST});

	if (fault == NULL && has_probe && !trial.request.document.name_count)
		return "the new object is not listed; raftfs needs a store "
		       "with consistent listings";
	return fault;
}

/* A store that accepts the bytes betrays itself by its ETag. */
static const char *try_damage(void)
{
	const char *fault = try_put(true);

	if (fault == NULL)
		return "the store confirms bytes that do not match their "
		       "checksums; do not use it";
	return trial.request.status != 0 ? NULL : fault;
}

static const char *try_absence(void)
{
	uint8_t range[RANGE_BYTES];
	const char *fault = ask_range(range);

	if (fault == NULL)
		return "the deleted object can still be read; is there a cache "
		       "in front of the store?";
	return trial.request.err == RFS_ERR_NOENT ? NULL : fault;
}

static void try_all(void)
{
	const bool has_probe = tell("put", try_put(false));

	if (!has_probe && trial.request.status == 0)
		return;
	if (has_probe)
		tell("get a range", try_get());
	tell("list", try_listing(has_probe));
	if (has_probe)
		tell("detect a damaged upload", try_damage());
	if (tell("delete", ask((struct s3_request){.op = S3_DELETE})))
		tell("report a missing object", try_absence());
	else if (has_probe)
		printf("note    remove %s%s by hand\n", trial.s3.config.prefix,
		       trial.name);
}

bool trial_run(const struct config_objects *config)
{
	char fault[SECRETS_FAULT_BYTES];

	printf("store   %s/%s/%s\n", config->endpoint, config->bucket,
	       config->prefix);
	if (!tell(config->encryption_key[0] != '\0'
			  ? "read the credentials and the encryption key"
			  : "read the credentials",
		  secrets_load(config, &trial.s3.secrets, fault) ? NULL
								 : fault))
		return false;
	trial.s3.config = *config;
	trial.s3.loop = ev_loop_new(EVFLAG_NOENV);
	CHECK(trial.s3.loop != NULL);
	trial.s3.http = http_client_new(trial.s3.loop);
	randombytes_buf(trial.content, PROBE_BYTES);
	snprintf(trial.name, sizeof(trial.name), "probe-%08x%08x",
		 randombytes_random(), randombytes_random());
	try_all();
	if (trial.s3.skew_ns != 0)
		printf("note    the store's clock differs from this host's by "
		       "%+" PRId64 " s; set the one that is wrong\n",
		       (int64_t)(trial.s3.skew_ns / NS_PER_SEC));
	return !trial.has_failed;
}
