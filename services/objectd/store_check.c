/* Gets the report of a trial, and prints it. */
#include "services/objectd/store_check.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/output/result.h"
#include "common/units.h"
#include "proto/address.h"
#include "proto/conn.h"
#include "proto/sockets.h"
#include "services/objectd/trial.h"

#define QUEUE_BYTES 4096u
#define STEP_DAEMON "ask the node's raftfs-objectd"

struct check {
	struct s3 s3;
	const char *why_here; /* NULL: the daemon has tried these settings */
	bool has_failed;
};

/* An empty fault is none. */
static void print_step(struct check *check, const char *step, const char *fault)
{
	const bool has_failed = fault[0] != '\0';

	result_print("step",
		     has_failed ? "FAILED  {step}: {fault}" : "ok      {step}",
		     result_text("step", step),
		     result_text("fault", has_failed ? fault : NULL));
	fflush(stdout);
	check->has_failed |= has_failed;
}

static void print_store(const char *endpoint, const char *bucket,
			const char *prefix)
{
	result_print("store", "store   {endpoint}/{bucket}/{prefix}",
		     result_text("endpoint", endpoint),
		     result_text("bucket", bucket),
		     result_text("prefix", prefix));
}

static const char *step_of_secrets(bool has_key)
{
	return has_key ? "read the credentials and the encryption key"
		       : "read the credentials";
}

static void print_report(struct check *check,
			 const DistributedFs__TrialReport *report)
{
	if (report->is_versioned)
		result_print("versioned",
			     "warning the bucket is versioned, so it keeps "
			     "deleted objects and charges for them; suspend "
			     "versioning, or let noncurrent versions expire");
	for (size_t i = 0; i < report->n_steps; i++)
		print_step(check, report->steps[i]->name,
			   report->steps[i]->fault);
	if (report->left_over[0] != '\0')
		result_print("left_over",
			     "note    remove {prefix}{name} by hand",
			     result_text("prefix", report->prefix),
			     result_text("name", report->left_over));
	if (report->skew_ns == 0)
		return;
	result_print("clock_differs", NULL,
		     result_int("skew_ns", report->skew_ns));
	result_advise("note    the store's clock differs from this host's by "
		      "%+" PRId64 " s; set the one that is wrong\n",
		      (int64_t)(report->skew_ns / NS_PER_SEC));
}

/* --- in the daemon --- */

static void take_report(struct check *check,
			const DistributedFs__TrialReport *report)
{
	uint8_t digest[TRIAL_DIGEST_BYTES];

	print_store(report->endpoint, report->bucket, report->prefix);
	print_step(check, STEP_DAEMON, "");
	print_step(check, step_of_secrets(report->has_key),
		   report->files_fault);
	print_report(check, report);
	trial_digest_settings(&check->s3, digest);
	if (report->settings.len != sizeof(digest) ||
	    memcmp(report->settings.data, digest, sizeof(digest)) != 0)
		check->why_here = "has other settings or credentials until the "
				  "node is reloaded";
}

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	struct check *check = ctx;
	DistributedFs__ObjectReply *reply = (void *)frame_unpack(
		frame, &distributed_fs__object_reply__descriptor);

	if (reply != NULL && reply->trial != NULL)
		take_report(check, reply->trial);
	else if (reply != NULL && reply->err != RFS_ERR_OK)
		print_step(check, STEP_DAEMON, reply->reason);
	else
		print_step(check, STEP_DAEMON, "its answer is malformed");
	frame_free(reply);
	conn_close(conn);
	ev_break(check->s3.loop, EVBREAK_ONE);
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	struct check *check = ctx;

	(void)conn;
	(void)why;
	print_step(check, STEP_DAEMON,
		   "it has ended or got other settings; repeat the check");
	ev_break(check->s3.loop, EVBREAK_ONE);
}

/* No time limit is needed: the supervisor kills a daemon that hangs. */
static void try_in_daemon(struct check *check, const char *run_dir)
{
	static const struct conn_events events = {.frame = on_frame,
						  .closed = on_closed};
	DistributedFs__ObjectRequest asked =
		DISTRIBUTED_FS__OBJECT_REQUEST__INIT;
	char path[CONFIG_PATH_MAX + 32];

	snprintf(path, sizeof(path), "%s/" SOCKETS_OBJECTS, run_dir);
	const int fd = address_connect(path);

	if (fd < 0) {
		check->why_here = errno == EACCES
					  ? "answers only root and its own user"
					  : "does not run";
		return;
	}
	struct conn *conn =
		conn_adopt(check->s3.loop, fd, QUEUE_BYTES, &events, check);

	asked.op = DISTRIBUTED_FS__OBJECT_OP__OBJECT_TRIAL;
	CHECK(conn != NULL);
	CHECK(conn_send(conn, FRAME_OBJECT_REQUEST, &asked.base, -1) ==
	      RFS_ERR_OK);
	ev_run(check->s3.loop, 0);
}

/* --- in this process --- */

static void on_tried(void *ctx, DistributedFs__TrialReport *report,
		     const char *fault)
{
	struct check *check = ctx;

	(void)fault;
	print_report(check, report);
	ev_break(check->s3.loop, EVBREAK_ONE);
}

static void try_here(struct check *check)
{
	check->s3.http = http_client_new(check->s3.loop);
	struct trial *trial = trial_start(&check->s3, on_tried, check);

	ev_run(check->s3.loop, 0);
	free(trial);
}

bool store_check_run(const struct config *config)
{
	static struct check check;
	const struct config_objects *objects = &config->objects;
	char fault[SECRETS_FAULT_BYTES] = "";
	const bool has_secrets =
		secrets_load(objects, &check.s3.secrets, fault);

	check.s3.config = *objects;
	check.s3.loop = ev_loop_new(EVFLAG_NOENV);
	CHECK(check.s3.loop != NULL);
	try_in_daemon(&check, config->run_dir);
	if (check.why_here == NULL)
		return !check.has_failed;
	print_store(objects->endpoint, objects->bucket, objects->prefix);
	result_print("without_daemon",
		     "note    this command tries the configuration itself: "
		     "the node's raftfs-objectd {reason}",
		     result_text("reason", check.why_here));
	print_step(&check, step_of_secrets(objects->encryption_key[0] != '\0'),
		   fault);
	if (has_secrets)
		try_here(&check);
	return !check.has_failed;
}
