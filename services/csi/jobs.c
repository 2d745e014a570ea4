/* The way of a call: arrives -> waits for its subject and a thread -> runs ->
 * is answered.
 */
#include "services/csi/jobs.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/arena.h"

#define REQUEST_BYTES_MAX 65536u
#define CALL_NS_MAX	  (600 * NS_PER_SEC)
#define LANE_THREADS	  16u

struct rpc_job {
	struct work work; /* the first member */
	struct rpc_job *prev, *next;
	struct jobs *jobs;
	const struct rpc_method *method;
	struct h2_call *call;	       /* NULL: the caller has given up */
	char subject[VOLUME_ID_BYTES]; /* "": it waits for no other job */
	bool has_begun;
	struct rpc rpc;
};

/* --- required fields --- */

/* Returns the string, message or array of a field. NULL: it is empty. */
static const void *field_value(const ProtobufCMessage *message,
			       const char *name)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(
			message->descriptor, name);
	const char *value;

	CHECK(field != NULL);
	memcpy(&value, (const char *)message + field->offset, sizeof(value));
	return field->type == PROTOBUF_C_TYPE_STRING && value[0] == '\0'
		       ? NULL
		       : value;
}

static bool is_complete(struct rpc *rpc, const struct rpc_method *method)
{
	if (rpc->request == NULL)
		return rpc_refuse(rpc, CODE_INVALID_ARGUMENT,
				  "the request is malformed");
	for (size_t i = 0; i < RPC_REQUIRED_MAX && method->required[i]; i++)
		if (field_value(rpc->request, method->required[i]) == NULL)
			return rpc_refuse(rpc, CODE_INVALID_ARGUMENT,
					  "the request has no %s",
					  method->required[i]);
	return true;
}

/* A creation has a name, and later calls have the id that is made of it. */
static void name_subject(struct rpc_job *job)
{
	const char *name =
		field_value(job->rpc.request, job->method->required[0]);

	CHECK(name != NULL);
	if (volume_id_is_valid(name))
		memcpy(job->subject, name, strlen(name) + 1);
	else if (!volume_id_of_name(name, job->subject))
		strcpy(job->subject, "(too long)");
}

/* --- running --- */

static void answer(struct h2_call *call, void *ctx, const void *result)
{
	const struct rpc *rpc = result;

	(void)ctx;
	if (rpc->reply != NULL)
		h2_call_reply(call, rpc->reply);
	else
		h2_call_refuse(call, rpc->code, "%s", rpc->reason);
}

static void answer_and_free(struct rpc_job *job)
{
	const char *name = strrchr(job->method->path, '/') + 1;

	CHECK(job->rpc.reply != NULL || job->rpc.code != CODE_OK);
	if (job->rpc.reply == NULL)
		log_warn("%s(%s): %s", name, job->subject, job->rpc.reason);
	else if (job->method->is_change)
		log_notice("%s(%s): done", name, job->subject);
	h2_call_resume(&job->call, &job->rpc);
	DL_DELETE(job->jobs->all, job);
	arena_free(job->rpc.request);
	arena_free(job->rpc.reply);
	free(job);
}

static bool share_subject(const struct rpc_job *a, const struct rpc_job *b)
{
	return a->subject[0] != '\0' && strcmp(a->subject, b->subject) == 0;
}

static bool must_wait(const struct rpc_job *job)
{
	for (const struct rpc_job *at = job->jobs->all; at != job;
	     at = at->next)
		if (share_subject(at, job))
			return true;
	return false;
}

/* A job waits only as long as its caller, so the queue needs no limit beside
 * those of the connections. */
static void start_waiting(struct jobs *jobs)
{
	struct rpc_job *job, *next;

	DL_FOREACH_SAFE (jobs->all, job, next) {
		const enum rpc_lane lane = job->method->lane;

		if (job->has_begun)
			continue;
		if (job->call == NULL) {
			rpc_refuse(
				&job->rpc, CODE_DEADLINE_EXCEEDED,
				"not begun, because its caller has given up");
			answer_and_free(job);
		} else if (jobs->running_count[lane] < LANE_THREADS &&
			   !must_wait(job)) {
			job->has_begun = true;
			jobs->running_count[lane]++;
			work_submit(jobs->pools[lane], &job->work);
		}
	}
}

static void on_worker(struct work *work)
{
	struct rpc_job *job = (struct rpc_job *)work;

	job->method->run(&job->rpc);
}

static void queue_sequel(struct rpc_job *job)
{
	struct jobs *jobs = job->jobs;

	CHECK(!job->method->is_change && job->rpc.sequel->is_change);
	job->method = job->rpc.sequel;
	job->rpc.sequel = NULL;
	DL_DELETE(jobs->all, job);
	DL_APPEND(jobs->all, job);
	name_subject(job);
	job->has_begun = false;
}

static void on_done(struct work *work)
{
	struct rpc_job *job = (struct rpc_job *)work;
	struct jobs *jobs = job->jobs;

	jobs->running_count[job->method->lane]--;
	if (job->rpc.sequel != NULL)
		queue_sequel(job);
	else
		answer_and_free(job);
	start_waiting(jobs);
}

/* False: the job has its answer already. */
static bool begin(struct rpc_job *job)
{
	const struct rpc_method *method = job->method;

	if (!is_complete(&job->rpc, method))
		return false;
	if (method->lane == RPC_LANE_NONE) {
		method->run(&job->rpc);
		return false;
	}
	if (method->is_change)
		name_subject(job);
	start_waiting(job->jobs);
	return true;
}

static void on_call(struct h2_call *call, void *ctx, const uint8_t *request,
		    size_t bytes)
{
	struct jobs *jobs = ctx;
	struct rpc_job *job = calloc(1, sizeof(*job));

	if (job == NULL) {
		h2_call_refuse(call, CODE_UNAVAILABLE, "out of memory");
		return;
	}
	job->work = (struct work){.run = on_worker, .done = on_done};
	job->jobs = jobs;
	job->method = jobs->methods[h2_call_method(call) - jobs->routes];
	job->rpc.driver = jobs->driver;
	job->rpc.request = arena_unpack(job->method->type, request, bytes);
	h2_call_park(call, &job->call, answer);
	DL_APPEND(jobs->all, job);
	if (!begin(job))
		answer_and_free(job);
}

static void add_methods(struct jobs *jobs, const struct rpc_method *method)
{
	for (; method->path != NULL; method++) {
		const size_t i = jobs->service.method_count++;

		CHECK(i < JOBS_METHODS_MAX);
		jobs->routes[i] = (struct h2_method){method->path, on_call};
		jobs->methods[i] = method;
	}
}

enum rfs_err jobs_init(struct jobs *jobs, struct ev_loop *loop,
		       const struct csi_driver *driver)
{
	*jobs = (struct jobs){
		.service = {.methods = jobs->routes,
			    .ctx = jobs,
			    .request_bytes_max = REQUEST_BYTES_MAX,
			    .call_ns_max = CALL_NS_MAX,
			    .is_lenient = true},
		.driver = driver,
	};
	add_methods(jobs, identity_methods);
	add_methods(jobs, controller_methods);
	add_methods(jobs, node_methods);
	for (int lane = RPC_LANE_MOUNT; lane < RPC_LANES; lane++) {
		jobs->pools[lane] = work_pool_new(loop, LANE_THREADS);
		if (jobs->pools[lane] == NULL)
			return RFS_ERR_NOMEM;
	}
	return RFS_ERR_OK;
}
