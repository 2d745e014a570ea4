/* A call waits in its lane, runs as a job, and keeps its place in the lane
 * until its reply is queued. So the lanes bound the memory, and reads never
 * wait for uploads. */
#include "services/objectd/service.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "services/objectd/job.h"
#include "services/objectd/secrets_reader.h"
#include "proto/conn.h"
#include "proto/outqueue.h"

#define QUEUE_BYTES    (16u << 20)
#define REQUEST_BYTES  4096u
#define CALLS_MAX      4096u		 /* of a client; more are not read */
#define WAIT_NS	       (30 * NS_PER_SEC) /* in a lane without progress */
#define PROGRESS_BYTES (16 * KIB)	 /* in a second */

struct client {
	struct client *prev, *next; /* while it is connected */
	struct conn *conn;	    /* NULL: closed */
	struct job *answered;
	unsigned int job_count;
	bool is_paused;
	bool is_only;
	bool wants_progress;
};

struct lane {
	unsigned int room;
	struct job *waiting;
	uint64_t moved_bytes; /* at the last tick */
	int64_t progress_raw_ns;
};

static struct {
	struct s3 s3;
	bool is_configured;
	char fault[SECRETS_FAULT_BYTES];
	struct work_pool *put_workers, *get_workers;
	struct lane gets, puts, others;
	struct client *clients;
} service = {.gets.room = 24, .puts.room = 4, .others.room = 8};

static struct lane *lane_of(const struct job *job)
{
	if (job->request.op == S3_GET)
		return &service.gets;
	return job->request.op == S3_PUT ? &service.puts : &service.others;
}

static void forget(struct job *job)
{
	struct client *client = job->owner;

	if (job->s3 != NULL)
		lane_of(job)->room++;
	job_free(job);
	client->job_count--;
	if (client->is_paused && client->conn != NULL) {
		client->is_paused = false;
		conn_resume(client->conn);
	}
}

/* Frees a client that has closed and has no job left. */
static void send_replies(struct client *client)
{
	struct job *job;

	while ((job = client->answered) != NULL) {
		const struct loan loan = {
			job->block,
			{job->reply.data.data, job->reply.data.len}};

		if (client->conn != NULL &&
		    conn_send_lent(
			    client->conn, FRAME_OBJECT_REPLY, &job->reply.base,
			    loan.data.bytes > 0 ? &loan : NULL) == RFS_ERR_FULL)
			return;
		forget(DL_SHIFT(client->answered));
	}
	if (client->conn == NULL && client->job_count == 0)
		free(client);
}

static void answer(struct job *job)
{
	struct client *client = job->owner;

	DL_APPEND(client->answered, job);
	send_replies(client);
}

static void on_done(struct job *job);

static void advance_lane(struct lane *lane, struct work_pool *workers)
{
	struct job *job;

	while ((job = lane->waiting) != NULL) {
		const struct client *client = job->owner;
		const bool is_wanted =
			client->conn != NULL &&
			clock_raw_ns() - MAX(job->since_raw_ns,
					     lane->progress_raw_ns) <
				WAIT_NS;

		if (is_wanted && lane->room == 0)
			return;
		job = DL_SHIFT(lane->waiting);
		if (is_wanted) {
			lane->room--;
			job_perform(job, &service.s3, workers, on_done);
		} else {
			job_fail(job, RFS_ERR_TIMEDOUT,
				 "the store is too slow: earlier requests "
				 "still wait for it");
			answer(job);
		}
	}
}

static void advance_lanes(void)
{
	advance_lane(&service.gets, service.get_workers);
	advance_lane(&service.puts, service.put_workers);
	advance_lane(&service.others, NULL);
}

static bool note_progress(struct lane *lane, uint64_t moved_bytes)
{
	const bool has_moved =
		moved_bytes - lane->moved_bytes >= PROGRESS_BYTES;

	lane->moved_bytes = moved_bytes;
	if (has_moved)
		lane->progress_raw_ns = clock_raw_ns();
	return has_moved;
}

/* A client with a full queue has replies to read, and needs no notice. */
static void report_progress(void)
{
	DistributedFs__ObjectReply notice = DISTRIBUTED_FS__OBJECT_REPLY__INIT;
	const struct client *client;

	notice.is_progress = true;
	DL_FOREACH (service.clients, client)
		if (client->wants_progress && client->job_count > 0)
			(void)!conn_send(client->conn, FRAME_OBJECT_REPLY,
					 &notice.base, -1);
}

void service_tick(void)
{
	note_progress(&service.puts, service.s3.sent_bytes);
	if (note_progress(&service.gets, service.s3.received_bytes))
		report_progress();
	advance_lanes();
}

static void on_done(struct job *job)
{
	static const char *const verbs[] = {[S3_GET] = "GET",
					    [S3_PUT] = "PUT",
					    [S3_DELETE] = "DELETE",
					    [S3_LIST] = "LIST"};

	if (job->reply.err != RFS_ERR_OK)
		log_line(job->reply.err == RFS_ERR_NOENT ? LOG_LEVEL_INFO
							 : LOG_LEVEL_WARN,
			 "%s %s: %s",
			 job->is_trial ? "trial" : verbs[job->request.op],
			 job->request.name, job->reply.reason);
	if (job->reply.trial != NULL)
		job->reply.trial->files_fault = service.fault;
	answer(job);
	advance_lanes();
}

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	struct client *client = ctx;
	DistributedFs__ObjectRequest *asked =
		frame->type != FRAME_OBJECT_REQUEST
			? NULL
			: (void *)frame_unpack(
				  frame,
				  &distributed_fs__object_request__descriptor);

	if (asked == NULL) {
		log_warn("a message is not a request; ignored");
		return;
	}
	struct job *job = job_new(asked, conn_take_fd(conn));

	client->wants_progress |= asked->wants_progress;
	frame_free(asked);
	job->owner = client;
	job->since_raw_ns = clock_raw_ns();
	if (++client->job_count >= CALLS_MAX) {
		client->is_paused = true;
		conn_pause(conn);
	}
	if (!service.is_configured)
		job_fail(job, RFS_ERR_IO, service.fault);
	if (job->reply.err != RFS_ERR_OK) {
		answer(job);
		return;
	}
	struct lane *lane = lane_of(job);

	DL_APPEND(lane->waiting, job);
	advance_lanes();
}

static void on_drained(struct conn *conn, void *ctx)
{
	(void)conn;
	send_replies(ctx);
	advance_lanes();
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	struct client *client = ctx;

	(void)why;
	if (client->is_only)
		ev_break(service.s3.loop, EVBREAK_ALL);
	client->conn = NULL;
	DL_DELETE(service.clients, client);
	on_drained(conn, client);
}

void service_adopt(int fd, bool is_only)
{
	static const struct conn_events events = {
		.frame = on_frame, .drained = on_drained, .closed = on_closed};
	struct client *client = calloc(1, sizeof(*client));

	CHECK(client != NULL);
	client->is_only = is_only;
	client->conn =
		conn_adopt(service.s3.loop, fd, QUEUE_BYTES, &events, client);
	CHECK(client->conn != NULL);
	conn_limit_frames(client->conn, REQUEST_BYTES);
	DL_APPEND(service.clients, client);
}

/* Objects would go to another place, or get another key. */
static bool is_other_store(const struct config_objects *config,
			   const struct secrets *secrets)
{
	const struct s3 *s3 = &service.s3;

	return strcmp(config->endpoint, s3->config.endpoint) != 0 ||
	       strcmp(config->bucket, s3->config.bucket) != 0 ||
	       strcmp(config->prefix, s3->config.prefix) != 0 ||
	       secrets->has_key != s3->secrets.has_key ||
	       memcmp(secrets->key, s3->secrets.key, sizeof(secrets->key)) != 0;
}

/* One connection is served from one store: see bucket_connection(). */
static void close_clients(void)
{
	while (service.clients != NULL) {
		conn_close(service.clients->conn);
		on_closed(NULL, service.clients, RFS_ERR_CLOSED);
	}
}

bool service_configure(const struct config_objects *config)
{
	char fault[SECRETS_FAULT_BYTES] = "";
	struct secrets secrets;
	char *authorities;
	const bool is_good =
		secrets_reader_load(config, &secrets, &authorities, fault);

	if (is_good) {
		if (service.is_configured && is_other_store(config, &secrets))
			close_clients();
		service.s3.secrets = secrets;
		sodium_memzero(&secrets, sizeof(secrets));
		service.s3.config = *config;
		http_trust(service.s3.http, authorities);
		service.is_configured = true;
	} else if (strcmp(fault, service.fault) != 0) {
		log_error("%s%s", fault,
			  service.is_configured
				  ? "; the earlier settings stay in force"
				  : "");
	}
	memcpy(service.fault, fault, sizeof(fault));
	return is_good;
}

bool service_open(struct ev_loop *loop)
{
	service.s3.loop = loop;
	service.s3.http = http_client_new(loop);
	service.put_workers = work_pool_new(loop, 2);
	service.get_workers = work_pool_new(loop, 2);
	return service.put_workers != NULL && service.get_workers != NULL;
}

void service_stop(void)
{
	work_pool_abandon(service.put_workers);
	work_pool_abandon(service.get_workers);
}
