/* One connection to objectd, and the requests that wait for its answers. They
 * have no time limit here: the supervisor kills an objectd that hangs. */
#include "storaged/bucket/bucket.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "proto/address.h"
#include "proto/arena.h"
#include "proto/conn.h"
#include "proto/object_name.h"
#include "proto/objects.pb-c.h"
#include "proto/sockets.h"

#define QUEUE_BYTES (4u << 20)

struct call {
	struct call *prev, *next;
	uint64_t id;
	uint64_t wanted_bytes;
	bool is_put;
	bucket_done *done;
	bucket_listed *listed;
	void *ctx;
};

struct bucket {
	const struct runtime *rt;
	struct conn *conn;
	struct call *sent;
	struct call *failed;
	struct ev_timer telling; /* of the failed ones */
	uint64_t last_id;
	uint64_t lost_count; /* of connections */
	bool has_stopped;
	int64_t progress_raw_ns;
	int64_t full_raw_ns; /* of the last PUT that found no room, or 0 */
	char fault[BUCKET_FAULT_BYTES];
};

bool bucket_body_new(struct bucket_body *body, size_t room)
{
	const int fd = memfd_create("object", MFD_CLOEXEC);
	void *data = fd >= 0 && ftruncate(fd, (off_t)room) == 0
			     ? mmap(NULL, room, PROT_READ | PROT_WRITE,
				    MAP_SHARED, fd, 0)
			     : MAP_FAILED;

	if (data != MAP_FAILED)
		*body = (struct bucket_body){data, room, fd};
	else if (fd >= 0)
		close(fd);
	return data != MAP_FAILED;
}

void bucket_body_free(struct bucket_body *body)
{
	if (body->data == NULL)
		return;
	munmap(body->data, body->room);
	close(body->fd);
	body->data = NULL;
}

/* Stores answer 403 for an archived object, but some use 400 or 409, also for a
 * disabled KMS key. 408 and 429 ask for a retry. */
static bool is_refusal(const char *reason)
{
	return strncmp(reason, "HTTP 4", 6) == 0 &&
	       strncmp(reason, "HTTP 408", 8) != 0 &&
	       strncmp(reason, "HTTP 429", 8) != 0;
}

/* Stores have no common code for a full bucket. objectd's reason begins with
 * the status if the store has answered. */
static enum rfs_err error_of_put(const char *reason)
{
	if (is_refusal(reason) || strncmp(reason, "HTTP 507", 8) == 0)
		return RFS_ERR_NOSPC;
	return strncmp(reason, "HTTP ", 5) == 0 ? RFS_ERR_UNKNOWN : RFS_ERR_IO;
}

/* A refusal may also mean a wrong key or a missing right. These are the words
 * of Ceph, MinIO, Garage, versitygw and others for a lack of room. */
static bool says_full(const char *reason)
{
	static const char *const words[] = {
		"HTTP 507",	    "QuotaExceeded",	   "quota exceeded",
		"quota is reached", "NoSpaceLeftOnDevice", "cap exceeded"};

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strcasestr(reason, words[i]) != NULL)
			return error_of_put(reason) == RFS_ERR_NOSPC;
	return false;
}

int64_t bucket_full_raw_ns(const struct bucket *bucket)
{
	return bucket->full_raw_ns;
}

static void end_call(struct call *call, const DistributedFs__ObjectReply *reply,
		     void *block)
{
	enum rfs_err err = (enum rfs_err)reply->err;

	if (err == RFS_ERR_OK && reply->data.len != call->wanted_bytes)
		err = RFS_ERR_IO;
	if (err == RFS_ERR_IO && call->is_put)
		err = error_of_put(reply->reason);
	if (err == RFS_ERR_IO && call->wanted_bytes > 0 &&
	    is_refusal(reply->reason))
		err = RFS_ERR_ACCESS;
	if (call->listed != NULL)
		call->listed(call->ctx, err, reply->names, reply->n_names,
			     reply->has_more);
	else
		call->done(call->ctx, err,
			   (struct loan){block,
					 {reply->data.data, reply->data.len}});
	free(call);
}

static void tell_failed(struct bucket *bucket)
{
	DistributedFs__ObjectReply reply = DISTRIBUTED_FS__OBJECT_REPLY__INIT;
	struct call *calls = bucket->failed, *call;

	reply.err = RFS_ERR_CLOSED;
	bucket->failed = NULL;
	while ((call = DL_SHIFT(calls)))
		end_call(call, &reply, NULL);
}

static void on_telling(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	tell_failed(timer->data);
}

static void fail_later(struct bucket *bucket, struct call *call,
		       const char *why)
{
	snprintf(bucket->fault, sizeof(bucket->fault), "%s", why);
	DL_APPEND(bucket->failed, call);
	ev_timer_stop(bucket->rt->loop, &bucket->telling);
	ev_timer_set(&bucket->telling, 0., 0.);
	ev_timer_start(bucket->rt->loop, &bucket->telling);
}

static void fail_sent(struct bucket *bucket, const char *why)
{
	struct call *call;

	bucket->conn = NULL;
	bucket->lost_count++;
	while ((call = DL_SHIFT(bucket->sent)))
		fail_later(bucket, call, why);
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	(void)conn;
	(void)why;
	fail_sent(ctx, "raftfs-objectd has ended");
}

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	struct bucket *bucket = ctx;
	DistributedFs__ObjectReply *reply = (void *)frame_unpack(
		frame, &distributed_fs__object_reply__descriptor);
	struct call *call = NULL;

	(void)conn;
	if (reply != NULL && reply->is_progress)
		bucket->progress_raw_ns = clock_raw_ns();
	else if (reply != NULL)
		DL_SEARCH_SCALAR(bucket->sent, call, id, reply->id);
	if (call != NULL) {
		DL_DELETE(bucket->sent, call);
		if (reply->err != RFS_ERR_OK)
			snprintf(bucket->fault, sizeof(bucket->fault), "%s",
				 reply->reason);
		if (call->is_put && says_full(reply->reason))
			bucket->full_raw_ns = clock_raw_ns();
		end_call(call, reply, arena_held_block(reply));
	}
	frame_free(reply);
}

static const char *connect_objectd(struct bucket *bucket)
{
	static const struct conn_events events = {.frame = on_frame,
						  .closed = on_closed};
	const struct config *config = bucket->rt->config;
	char path[CONFIG_PATH_MAX + 32];

	if (config->objects.endpoint[0] == '\0')
		return "raftfs.conf has no objects.endpoint";
	if (bucket->conn != NULL)
		return NULL;
	snprintf(path, sizeof(path), "%s/" SOCKETS_OBJECTS, config->run_dir);
	const int fd = address_connect(path);

	if (fd >= 0)
		bucket->conn = conn_adopt(bucket->rt->loop, fd, QUEUE_BYTES,
					  &events, bucket);
	return bucket->conn != NULL ? NULL : "raftfs-objectd does not run";
}

static void send_call(struct bucket *bucket,
		      DistributedFs__ObjectRequest *asked, int fd,
		      struct call model)
{
	struct call *call = malloc(sizeof(*call));
	const char *fault = bucket->has_stopped ? "storaged stops"
						: connect_objectd(bucket);

	CHECK(call != NULL);
	*call = model;
	call->id = asked->id = ++bucket->last_id;
	if (fault == NULL &&
	    conn_send(bucket->conn, FRAME_OBJECT_REQUEST, &asked->base, fd))
		fault = "raftfs-objectd takes no more requests";
	if (fault != NULL) {
		fail_later(bucket, call, fault);
		return;
	}
	DL_APPEND(bucket->sent, call);
}

static DistributedFs__ObjectRequest request_for(DistributedFs__ObjectOp op,
						const char *name)
{
	DistributedFs__ObjectRequest asked =
		DISTRIBUTED_FS__OBJECT_REQUEST__INIT;

	asked.op = op;
	asked.wants_progress = true;
	asked.name = (char *)name;
	return asked;
}

#define REQUEST(op, name)                                                      \
	request_for(DISTRIBUTED_FS__OBJECT_OP__OBJECT_##op, name)

void bucket_put(struct bucket *bucket, const char *name,
		const struct bucket_body *body, size_t bytes, bucket_done *done,
		void *ctx)
{
	DistributedFs__ObjectRequest asked = REQUEST(PUT, name);

	CHECK(bytes <= OBJECT_BYTES_MAX); /* the trial has tried this size */
	asked.bytes = bytes;
	send_call(bucket, &asked, body->fd,
		  (struct call){.is_put = true, .done = done, .ctx = ctx});
}

void bucket_get(struct bucket *bucket, const char *name, uint64_t offset,
		uint32_t bytes, bucket_done *done, void *ctx)
{
	DistributedFs__ObjectRequest asked = REQUEST(GET, name);

	asked.offset = offset;
	asked.bytes = bytes;
	send_call(
		bucket, &asked, -1,
		(struct call){.wanted_bytes = bytes, .done = done, .ctx = ctx});
}

void bucket_delete(struct bucket *bucket, const char *name, bucket_done *done,
		   void *ctx)
{
	DistributedFs__ObjectRequest asked = REQUEST(DELETE, name);

	send_call(bucket, &asked, -1, (struct call){.done = done, .ctx = ctx});
}

void bucket_try(struct bucket *bucket, bucket_done *done, void *ctx)
{
	DistributedFs__ObjectRequest asked = REQUEST(TRIAL, "");

	send_call(bucket, &asked, -1, (struct call){.done = done, .ctx = ctx});
}

void bucket_list(struct bucket *bucket, const char *prefix, const char *after,
		 bucket_listed *done, void *ctx)
{
	DistributedFs__ObjectRequest asked = REQUEST(LIST, prefix);

	asked.after = (char *)after;
	send_call(bucket, &asked, -1,
		  (struct call){.listed = done, .ctx = ctx});
}

uint64_t bucket_connection(const struct bucket *bucket)
{
	return bucket->lost_count;
}

int64_t bucket_progress_raw_ns(const struct bucket *bucket)
{
	return bucket->progress_raw_ns;
}

const char *bucket_fault(const struct bucket *bucket)
{
	return bucket->fault;
}

struct bucket *bucket_new(const struct runtime *rt)
{
	struct bucket *bucket = calloc(1, sizeof(*bucket));

	if (bucket == NULL)
		return NULL;
	bucket->rt = rt;
	ev_init(&bucket->telling, on_telling);
	bucket->telling.data = bucket;
	return bucket;
}

void bucket_stop(struct bucket *bucket)
{
	if (bucket == NULL)
		return;
	bucket->has_stopped = true;
	conn_close(bucket->conn);
	fail_sent(bucket, "storaged stops");
	while (bucket->failed != NULL)
		tell_failed(bucket);
	ev_timer_stop(bucket->rt->loop, &bucket->telling);
}

void bucket_free(struct bucket *bucket)
{
	free(bucket);
}
