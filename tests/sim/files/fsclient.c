/* Attempts, and what each kind of reply says about the outcome. */
#include "tests/sim/files/fsclient.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/check.h"
#include "common/pastino.h"
#include "tests/sim/facts.h"
#include "tests/sim/files/fswire.h"

/* Longer than an upload and a submission of storaged together. */
#define PATIENCE_NS (26 * NS_PER_SEC)

struct fsclient {
	struct world *world;
	struct fsorder *order;
	const char *name;
	struct port *port;
	struct port_conn *conn; /* to `node`, or NULL */
	uint32_t node;
	uint64_t timer;
	uint64_t session, seq;
	uint64_t id;	  /* of the last request */
	bool is_waiting;  /* for its reply */
	uint64_t sent_at; /* the commit index when it was sent */

	bool is_busy, has_op;
	struct fs_op op;
	struct fsclient_plan plan;
	struct fs_call *call; /* NULL while the session is being opened */
	uint32_t attempts;
	enum rfs_err err; /* of the last reply */
	bool maybe_done;  /* an attempt of the call had no clear outcome */
};

static void attempt(struct fsclient *client, uint32_t node);

struct fsclient *fsclient_new(struct world *world, struct fsorder *order,
			      const struct port_options *options)
{
	struct fsclient *client = calloc(1, sizeof(*client));

	CHECK(client);
	client->world = world;
	client->order = order;
	client->name = options->name;
	client->port = port_new(world, options);
	return client;
}

struct port *fsclient_port(const struct fsclient *client)
{
	return client->port;
}

bool fsclient_is_busy(const struct fsclient *client)
{
	return client->is_busy;
}

uint32_t fsclient_node(const struct fsclient *client)
{
	return client->node;
}

enum rfs_err fsclient_error(const struct fsclient *client)
{
	return client->err;
}

static void end_call(struct fsclient *client, bool succeeded)
{
	const struct fs_op op = client->op;

	client->is_busy = false;
	if (client->plan.done)
		client->plan.done(client->plan.ctx, &op, succeeded);
}

static void on_retry(void *ctx)
{
	struct fsclient *client = ctx;
	struct world *world = client->world;

	attempt(client, client->plan.stays
				? client->node
				: (uint32_t)world_between(
					  world, 0, world->node_count - 1));
}

static void retry_later(struct fsclient *client)
{
	const int64_t limit_ms = client->attempts < 4 ? 30 : 500;

	client->timer = port_after(client->port,
				   world_between(client->world, 1, limit_ms) *
					   NS_PER_MS,
				   on_retry, client);
}

static void stop_waiting(struct fsclient *client)
{
	client->is_waiting = false;
	port_cancel(client->port, client->timer);
}

/* The request may have been carried out, or may still be. */
static void lose_attempt(struct fsclient *client)
{
	client->maybe_done = true;
	world_cover(client->world, COVER_FILE_RETRIES);
	retry_later(client);
}

static void on_timeout(void *ctx)
{
	struct fsclient *client = ctx;

	client->is_waiting = false;
	port_close(client->conn);
	client->conn = NULL;
	lose_attempt(client);
}

static void on_closed(void *ctx, struct port_conn *conn, bool refused)
{
	struct fsclient *client = ctx;

	(void)conn;
	client->conn = NULL;
	if (!client->is_waiting)
		return;
	stop_waiting(client);
	if (refused)
		retry_later(client);
	else
		lose_attempt(client);
}

/* --- replies --- */

/* The node could not serve the request, and says that it did nothing. */
static bool is_refusal(enum rfs_err err)
{
	switch (err) {
	case RFS_ERR_BUSY:
	case RFS_ERR_FULL:
	case RFS_ERR_NOT_LEADER:
	case RFS_ERR_NO_QUORUM:
	case RFS_ERR_TIMEDOUT:
	case RFS_ERR_NOSPC:
	case RFS_ERR_LIMIT:
	case RFS_ERR_NO_SESSION:
		return true;
	default:
		return false;
	}
}

static void take_session(struct fsclient *client,
			 const DistributedFs__FileReply *reply)
{
	if (reply->err != RFS_ERR_OK) {
		if (!is_refusal((enum rfs_err)reply->err))
			world_violate(client->world, client->node + 1,
				      "own-session", "OPEN_SESSION got %s",
				      rfs_err_name((enum rfs_err)reply->err));
		retry_later(client);
		return;
	}
	fsorder_session(client->order, client->node, reply->session,
			client->sent_at);
	client->session = reply->session;
	client->seq = 0;
	if (client->has_op)
		attempt(client, client->node);
	else
		end_call(client, true);
}

static void take_refusal(struct fsclient *client, enum rfs_err err)
{
	struct world *world = client->world;
	const bool has_ended = err == RFS_ERR_NO_SESSION;
	const bool gives_up =
		has_ended || (!client->maybe_done && world_chance(world, 0.5));

	if (!client->maybe_done) {
		world_cover(world, COVER_FILE_REFUSALS);
		fsorder_refused(client->order, client->call, client->node, err,
				gives_up);
	}
	if (has_ended)
		client->session = 0;
	if (gives_up)
		end_call(client, false);
	else
		retry_later(client);
}

static bool may_fail(struct fsclient *client)
{
	return client->has_op && client->op.kind == FS_READ &&
	       fschunks_may_fail(fsorder_chunks(client->order), client->op.ino,
				 client->sent_at);
}

static void take_answer(struct fsclient *client,
			const DistributedFs__FileReply *reply)
{
	struct world *world = client->world;
	const struct fs_op *op = &client->op;
	const struct fs_answer answer = fswire_decode(op, reply);
	const bool has_failed =
		answer.err == RFS_ERR_IO || answer.err == RFS_ERR_CORRUPT;

	if (has_failed && may_fail(client)) {
		world_cover(world, COVER_READS_OF_LOST);
		end_call(client, false);
		return;
	}
	if (has_failed)
		world_violate(world, client->node + 1, "data-readable",
			      "%s got %s: %s", fswire_op_text(op).text,
			      rfs_err_name(answer.err), reply->reason);
	fsorder_answered(client->order, client->call, client->node, &answer,
			 reply->raft_index);
	if (!fsmodel_is_read(op->kind))
		world_cover(world, COVER_FILE_CHANGES);
	else if (pastino_is(op->ino))
		world_cover(world, COVER_FILE_PAST_READS);
	else
		world_cover(world, COVER_FILE_READS);
	end_call(client, answer.err == RFS_ERR_OK);
}

static void on_reply(void *ctx, struct port_conn *conn,
		     const DistributedFs__FileReply *reply)
{
	struct fsclient *client = ctx;
	const enum rfs_err err = (enum rfs_err)reply->err;

	(void)conn;
	if (!client->is_waiting || reply->id != client->id)
		return;
	stop_waiting(client);
	client->err = err;
	world_trace(client->world, 0, "%s gets %s", client->name,
		    rfs_err_name(err));
	if (err == RFS_ERR_UNKNOWN)
		world_cover(client->world, COVER_FILE_UNKNOWN);
	if (err == RFS_ERR_UNKNOWN || err == RFS_ERR_CLOSED)
		lose_attempt(client);
	else if (!client->call)
		take_session(client, reply);
	else if (err == RFS_ERR_IO && !fsmodel_is_read(client->op.kind))
		take_refusal(client, err); /* an upload met a failing sync */
	else if (!is_refusal(err))
		take_answer(client, reply);
	else if (fsmodel_is_read(client->op.kind))
		retry_later(client);
	else
		take_refusal(client, err);
}

/* --- requests --- */

static void connect_to(struct fsclient *client, uint32_t node)
{
	static const struct port_events events = {on_reply, on_closed};

	if (client->conn && client->node == node)
		return;
	if (client->conn)
		port_close(client->conn);
	client->node = node;
	client->conn = port_connect(client->port, node, &events, client);
}

/* A change gets its sequence number once it has a session. */
static void make_request(struct fsclient *client,
			 struct fswire_request *request)
{
	const bool reads = client->has_op && fsmodel_is_read(client->op.kind);

	if (!reads && client->session == 0) {
		distributed_fs__file_request__init(&request->message);
		request->message.op = DISTRIBUTED_FS__FILE_OP__OP_OPEN_SESSION;
		return;
	}
	if (!client->call) {
		client->call = fsorder_begin(client->order, &client->op,
					     reads ? 0 : client->session,
					     reads ? 0 : ++client->seq);
		client->maybe_done = false;
	}
	fswire_encode(&client->op, request);
	request->message.session = client->call->session;
	request->message.seq = client->call->seq;
	request->message.acked_below = client->call->seq;
	request->message.may_wait =
		client->op.data.bytes > 0 && client->op.data.bytes % 8 == 0;
	request->message.is_synced = client->op.data.bytes % 4 == 1;
}

static void attempt(struct fsclient *client, uint32_t node)
{
	struct world *world = client->world;
	struct fswire_request request;
	int64_t limit_ns = PATIENCE_NS;

	/* storaged searches for some seconds before it gives up on a chunk. */
	if ((!client->plan.is_patient || client->attempts > 1) &&
	    !may_fail(client))
		limit_ns = world_between(world, 100, 3000) * NS_PER_MS;
	connect_to(client, node);
	make_request(client, &request);
	request.message.id = ++client->id;
	client->attempts++;
	client->is_waiting = true;
	client->sent_at = world->facts->committed_last;
	world_trace(world, 0, "%s, %" PRIu64 ".%" PRIu64 ", asks node %u: %s",
		    client->name, request.message.session, request.message.seq,
		    node + 1,
		    client->call ? fswire_op_text(&client->op).text
				 : "open a session");
	port_send(client->conn, &request.message);
	client->timer = port_after(client->port, limit_ns, on_timeout, client);
}

void fsclient_call(struct fsclient *client, const struct fs_op *op,
		   const struct fsclient_plan *plan)
{
	CHECK(!client->is_busy);
	client->is_busy = true;
	client->has_op = op != NULL;
	if (op)
		client->op = *op;
	else
		client->session = 0;
	client->plan = *plan;
	client->call = NULL;
	client->attempts = 0;
	client->err = RFS_ERR_OK;
	attempt(client, plan->node);
}
