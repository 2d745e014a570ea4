/* Accepts clients, admits their requests, and passes these to router.c. */
#include "proto/file_op.h"
#include "storaged/auth/admitted.h"
#include "storaged/auth/roll.h"
#include "storaged/core/session/profiles.h"
#include "storaged/log/read_barrier.h"
#include "storaged/peer/members.h"
#include "storaged/request/foreign.h"
#include "storaged/request/identity.h"
#include "storaged/server/serve.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/address.h"
#include "proto/field.h"
#include "proto/sockets.h"
#include "storaged/core/session/session_record.h"
#include "storaged/server/admission.h"
#include "storaged/core/query.h"
#include "storaged/log/submit.h"
#include "storaged/request/load.h"
#include "storaged/request/remote.h"
#include "storaged/request/request.h"
#include "storaged/server/backup_view.h"
#include "storaged/server/crowding.h"
#include "storaged/server/preview.h"
#include "storaged/server/router.h"
#include "storaged/server/sickness.h"
#include "storaged/server/strangers.h"
#include "storaged/disk/state.h"

#define REQUESTS_MAX 1024u /* of one client at a time */
#define SOCKET_MODE  0666
#define TELL_SEC     0.5

#define SESSION_FIELD	2u /* of FileRequest */
#define UPLOAD_PAUSE_NS (5 * NS_PER_SEC)
#define RENEW_GAP_NS	NS_PER_SEC

/* Other notices of the same turn are still queued, and are no backlog. */
#define NOTICES_BYTES 4096u

struct serve {
	struct serve_deps deps;
	struct admission_deps admission;
	struct remote_deps remote;
	struct listener *listener;
	struct ev_timer tell;
	int64_t paused_raw_ns; /* of the last tell_pause(); 0: no pause */
	struct streams streams;
	struct crowding_deps crowding;
	struct strangers strangers;
	struct client *first;
};

/* False: it is refused, and answered. */
static bool admit_local(struct request *request)
{
	struct client *client = request->client;
	enum rfs_err err = ticketing_check(client->ticketing, &client->who,
					   client->reached, request->message);

	if (err != RFS_ERR_OK)
		request_fail(request, err,
			     err == RFS_ERR_STALE
				     ? "only root names inodes by number: look "
				       "it up by its path"
				     : NULL);
	return err == RFS_ERR_OK;
}

static void reply_well(void *ctx)
{
	DistributedFs__FileReply reply = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct request *request = ctx;
	const struct client *client = request->client;

	if (client->conn != NULL) {
		reply.raft_index = state_applied(client->serve->deps.state);
		reply.streams = streams_count(client->streams, clock_raw_ns());
	}
	request_reply(request, &reply);
}

/* A remote client would leave a node that works, so the disk must answer too.
 */
static void on_well(void *ctx, enum rfs_err err)
{
	struct request *request = ctx;
	struct client *client = request->client;

	if (err != RFS_ERR_OK || client->conn == NULL) {
		request_fail(request, RFS_ERR_BUSY, NULL);
		return;
	}
	client->has_passed_barrier = true;
	if (client->remote)
		sickness_await_disk(client->serve->deps.sickness, reply_well,
				    request);
	else
		reply_well(request);
}

/* After an election all waits are overdue, so the barrier judges the log. */
static void answer_if_well(struct request *request)
{
	const struct serve_deps *deps = &request->client->serve->deps;

	sickness_probe_disk(deps->sickness);
	if (sickness_is_of_disk(deps->sickness))
		request_fail(request, RFS_ERR_BUSY, "its disk does not answer");
	else
		read_barrier_pass(deps->read_barrier, NULL, 0, on_well,
				  request);
}

/* Before the barrier, this node may not know that the key was revoked. */
static bool admit_guest(struct request *request)
{
	request->message->lend = false;
	request->message->stale_ms = 0;
	request->message->under_hold = 0;
	if (request->client->has_passed_barrier)
		return true;
	request_fail(request, RFS_ERR_DENIED, NULL);
	return false;
}

/* A stale state may lack the removal of this client (J6). Only a client of
 * raftfs.conf cannot be removed through the log. */
static void limit_staleness(struct request *request)
{
	const struct client *client = request->client;
	const struct serve_deps *deps = &client->serve->deps;
	DistributedFs__FileRequest *asked = request->message;

	if ((asked->stale_ms == 0 && asked->under_hold == 0) ||
	    roll_section(deps->roll, client->remote->config.name))
		return;
	asked->stale_ms = 0;
	if (!read_barrier_is_recent(deps->read_barrier, ROLL_TRUST_NS))
		asked->under_hold = 0;
}

static void start(struct request *request)
{
	const struct client *client = request->client;

	if (client->remote)
		limit_staleness(request);
	crowding_note_write(&client->serve->crowding, request->client,
			    (uint32_t)request->message->data.len);
	if (request->message->if_well &&
	    (client->who.uid == 0 || client->remote))
		answer_if_well(request);
	else if (request->message->streams_below != 0 && client->remote)
		crowding_answer_claim(request);
	else if (client->remote	    ? remote_admit(request)
		 : client->is_guest ? admit_guest(request)
				    : admit_local(request))
		router_start(client->serve->deps.router, request);
}

void serve_turn(struct turn *turn)
{
	struct request *request = (struct request *)turn;

	if (request->client->conn)
		start(request);
	else
		request_fail(request, RFS_ERR_CLOSED, NULL);
}

static void tell_members(const struct client *client)
{
	const struct membership_image *image = client->serve->deps.members;
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;

	notice.lineage = client->landmarks->lineage;
	notice.members.data = (uint8_t *)image->data;
	notice.members.len = image->bytes;
	(void)!conn_send(client->conn, FRAME_FILES_REPLY, &notice.base, -1);
}

static void ask_for_load(const struct client *client)
{
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;

	notice.wants_load_ms = load_wanted_ms(client->load);
	if (notice.wants_load_ms > 0)
		(void)!conn_send(client->conn, FRAME_FILES_REPLY, &notice.base,
				 -1);
}

static void note_wishes(struct client *client,
			const DistributedFs__FileRequest *message)
{
	if (message->op == DISTRIBUTED_FS__FILE_OP__OP_PAGE &&
	    client->requests == 0)
		client->meter = meter_withdraw(client->meter);
	client->is_auxiliary |= message->is_auxiliary ||
				message->op == DISTRIBUTED_FS__FILE_OP__OP_PAGE;
	client->buffers = message->buffers;
	client->hears_sickness = message->hears_sickness;
	if (message->reports_load && !client->reports_load) {
		client->reports_load = true;
		ask_for_load(client);
	}
}

void serve_admitted(struct request *request)
{
	const DistributedFs__FileRequest *message = request->message;
	struct client *client = request->client;

	if (!identity_admit_release(request, client->serve->deps.state))
		return;
	if (message->session != 0)
		client->session = message->session;
	if (message->fails_over && !client->fails_over &&
	    client->who.uid == 0) {
		client->fails_over = true;
		tell_members(client);
	}
	if (file_op_has(message->op, FILE_OP_QUEUED))
		fair_queue_take(client->fair_queue, &request->turn,
				client->who.uid, clock_raw_ns());
	else
		start(request);
}

/* For other clients than root, the op stays an unknown one. */
static void act_as_caller(struct request *request)
{
	static const struct export_users unsquashed = {.squashes_root = false};
	DistributedFs__FileRequest *asked = request->message;

	if (!(asked->op & FILE_OP_AS_CALLER) || request->client->who.uid != 0)
		return;
	asked->op &= ~FILE_OP_AS_CALLER;
	request->who = export_user(&unsquashed, asked->caller_uid,
				   asked->caller_gid, asked->caller_groups.data,
				   asked->caller_groups.len);
}

static void on_frame(struct conn *conn, void *ctx, const struct frame *frame)
{
	struct client *client = ctx;
	int64_t now_ns = clock_raw_ns();
	struct request *request;

	(void)conn;
	client->is_uploading = false;
	if (frame->type != FRAME_FILES_REQUEST)
		return;
	DistributedFs__FileRequest *message =
		(DistributedFs__FileRequest *)frame_unpack(
			frame, &distributed_fs__file_request__descriptor);
	if (!message)
		return;
	request = calloc(1, sizeof(*request));
	CHECK(request != NULL);
	request->client = client;
	request->who = client->who;
	request->reader = access_reader(&client->who, message);
	request->message = message;
	act_as_caller(request);
	request->bytes = frame->body_bytes;
	meter_begin(&request->metered, client->meter, message, now_ns);
	note_wishes(client, message);
	client->refs++;
	client->requests++;
	if (client->requests > REQUESTS_MAX)
		request_fail(request, RFS_ERR_BUSY,
			     "too many requests at a time from one client");
	else if (admission_request(&client->serve->admission, request))
		foreign_check(client->serve->deps.foreign, request);
}

/* The session follows the id. 0: the request names none. */
static uint64_t session_of(const struct frame *frame, uint32_t arrived_bytes)
{
	const uint8_t *end = frame->body + arrived_bytes;
	struct field id, session;

	return field_read(frame->body, end, &id) &&
			       field_read(id.end, end, &session) &&
			       session.number == SESSION_FIELD
		       ? session.value
		       : 0;
}

static bool on_begun(struct conn *conn, void *ctx, const struct frame *frame,
		     uint32_t arrived_bytes)
{
	struct client *client = ctx;
	const uint64_t session = session_of(frame, arrived_bytes);

	(void)conn;
	if (!admission_frame(client, frame, arrived_bytes))
		return false;
	client->is_uploading = true;
	client->upload_session = session != 0 ? session : client->session;
	return true;
}

/* The request of a local client arrives at once. */
static void on_grown(void *ctx, const struct frame *frame,
		     uint32_t arrived_bytes)
{
	const struct client *client = ctx;

	if (client->remote ? client->remote->config.allow.writes
			   : client->is_guest)
		preview_request(client->serve->deps.uploads, frame,
				arrived_bytes);
}

static void on_held(struct conn *conn, void *ctx, int64_t change_bytes)
{
	struct client *client = ctx;

	(void)conn;
	client->held_bytes += (uint64_t)change_bytes;
	share_add(client->share, SHARE_FLIGHT, change_bytes);
}

static void forget(struct client *client)
{
	DL_DELETE(client->serve->first, client);
	streams_remove(client->streams, &client->stream);
	share_add(client->share, SHARE_CLIENTS, -1);
	client->conn = NULL;
	backup_view_drop(client);
	request_release_client(client);
}

static void on_closed(struct conn *conn, void *ctx, enum rfs_err why)
{
	(void)conn;
	(void)why;
	forget(ctx);
}

static const struct conn_events client_events = {
	.frame = on_frame,
	.begun = on_begun,
	.grown = on_grown,
	.held = on_held,
	.closed = on_closed,
};

static struct client *new_client(struct serve *serve)
{
	struct client *client = calloc(1, sizeof(*client));

	CHECK(client != NULL);
	client->serve = serve;
	client->landmarks = &serve->deps.foreign->landmarks;
	client->streams = &serve->streams;
	client->fair_queue = serve->deps.fair_queue;
	client->ticketing = serve->deps.ticketing;
	client->daemon_failed = serve->deps.rt->failed;
	client->load = serve->deps.load;
	client->count_load = load_count;
	client->refs = 1;
	return client;
}

static void add_client(struct serve *serve, struct client *client)
{
	conn_refuse_fds(client->conn);
	client->moved_raw_ns = clock_raw_ns();
	DL_PREPEND(serve->first, client);
}

static void on_accepted(void *ctx, int fd)
{
	struct serve *serve = ctx;
	struct client *client = new_client(serve);

	if (access_identify(fd, &client->who) != RFS_ERR_OK) {
		close(fd);
		free(client);
		return;
	}
	client->share = share_of(serve->deps.user_limits, client->who.uid);
	if (!admission_client(client->share, fd)) {
		close(fd);
		request_release_client(client);
		return;
	}
	client->conn = conn_adopt(serve->deps.rt->loop, fd, SIZE_MAX,
				  &client_events, client);
	if (!client->conn) {
		share_add(client->share, SHARE_CLIENTS, -1);
		request_release_client(client);
		return;
	}
	access_label(&client->who, client->label);
	identity_of_socket(client, fd);
	snprintf(client->via, sizeof(client->via), "%s",
		 config_self(serve->deps.rt->config)->name);
	client->meter = meter_open_local(serve->deps.meters, fd);
	add_client(serve, client);
}

/* --- remote clients --- */

static void refuse_stranger(const struct runtime *rt, struct conn *conn)
{
	char key[KEY_TEXT_BYTES];
	char reason[KEY_TEXT_BYTES + 80];

	keys_public_text(conn_peer_key(conn), key);
	snprintf(reason, sizeof(reason),
		 "no client section has the key %s, and no added client", key);
	log_notice("remote client refused: %s", reason);
	remote_welcome(rt, conn, NULL, RFS_ERR_DENIED, reason);
}

/* Takes over the connection and the client. False: both are refused. */
static bool welcome(struct serve *serve, struct client *client,
		    struct conn *conn, const char *name,
		    const struct frame *hello)
{
	const struct serve_deps *deps = &serve->deps;
	char reason[SHARE_REASON_BYTES];

	if (!admission_connection(client->share, reason)) {
		remote_welcome(deps->rt, conn, NULL, RFS_ERR_LIMIT, reason);
		request_release_client(client);
		return false;
	}
	client->conn = conn;
	snprintf(client->via, sizeof(client->via), "%s", name);
	client->meter = meter_open_remote(deps->meters, name);
	if (hello->body_bytes > 0 &&
	    hello->body_bytes < sizeof(client->program))
		memcpy(client->program, hello->body, hello->body_bytes);
	conn_hand_over(conn, SIZE_MAX, &client_events, client);
	conn_limit_frames(conn, FRAME_BODY_BYTES_MAX);
	/* A GETATTR precedes each read(2). If it waited for all read-ahead, the
	 * link would be idle afterwards. */
	conn_defer_loans(conn);
	add_client(serve, client);
	remote_welcome(deps->rt, conn, client->remote, RFS_ERR_OK, "");
	return true;
}

/* NULL: no member has the key of this connection. */
static const struct config_node *node_of(const struct serve *serve,
					 const struct conn *conn)
{
	const struct members *nodes = serve->deps.nodes;

	for (uint32_t i = 0; i < nodes->count; i++)
		if (memcmp(nodes->list[i].node.key, conn_peer_key(conn),
			   CONFIG_KEY_BYTES) == 0)
			return &nodes->list[i].node;
	return NULL;
}

static bool take_guest(struct serve *serve, struct conn *conn,
		       const struct frame *hello)
{
	const struct config_node *node = node_of(serve, conn);

	if (node == NULL) {
		remote_welcome(serve->deps.rt, conn, NULL, RFS_ERR_DENIED,
			       "no member has the key of this host");
		return false;
	}
	struct client *client = new_client(serve);

	client->is_guest = true;
	client->share = share_of(serve->deps.user_limits, 0);
	access_label(&client->who, client->label);
	return welcome(serve, client, conn, node->name, hello);
}

static bool take_client(void *ctx, struct conn *conn, const struct frame *frame)
{
	struct serve *serve = ctx;
	const struct serve_deps *deps = &serve->deps;
	const struct config_client *config =
		config_client_by_key(deps->rt->config, conn_peer_key(conn));

	if (!config) {
		refuse_stranger(deps->rt, conn);
		return false;
	}
	if (config->allow.path[0] == '\0') {
		remote_welcome(deps->rt, conn, NULL, RFS_ERR_DENIED,
			       "the nodes give this client time, but no files: "
			       "its section says allow = \"none\"");
		return false;
	}
	struct client *client = new_client(serve);

	remote_identify(&serve->remote, client, config);
	if (!welcome(serve, client, conn, config->name, frame))
		return false;
	log_info("client %s: connected", config->name);
	return true;
}

bool serve_remote(struct serve *serve, struct conn *conn,
		  const struct frame *frame)
{
	const struct config_client *config = config_client_by_key(
		serve->deps.rt->config, conn_peer_key(conn));

	if (frame->type == FRAME_FILES_GUEST_HELLO)
		return take_guest(serve, conn, frame);
	if (frame->type != FRAME_FILES_HELLO)
		return false;
	if (config != NULL && config->allow.path[0] != '\0')
		return take_client(serve, conn, frame);
	strangers_take(&serve->strangers, conn, frame);
	return true;
}

void serve_reloaded(struct serve *serve)
{
	struct client *client, *next;

	DL_FOREACH_SAFE (serve->first, client, next) {
		if (client->is_guest && node_of(serve, client->conn) == NULL)
			log_notice("a guest's key is no member's any more; "
				   "disconnected");
		else if (client->remote &&
			 !remote_is_current(client->remote,
					    serve->deps.rt->config))
			log_notice(
				"client %s: removed or changed; disconnected",
				client->remote->config.name);
		else
			continue;
		conn_close(client->conn);
		forget(client);
	}
	admitted_follow(serve->remote.admitted);
}

/* A client without a session may not have had an answer yet. A mount drops the
 * shared pages when their connection ends. */
void serve_disown_clients(struct serve *serve)
{
	struct client *client, *next;

	DL_FOREACH_SAFE (serve->first, client, next) {
		if (client->session != 0)
			foreign_disown(client, LANDMARKS_OTHER_CLUSTER);
		if (!client->is_auxiliary)
			continue;
		conn_close(client->conn);
		forget(client);
	}
}

/* --- clients that do nothing --- */

/* Does the client keep memory in use while it neither sends the rest of a
 * request nor reads its answers? Root may: a paused backup keeps its view. */
static bool is_stuck(struct client *client, int64_t now_ns, int64_t limit_ns)
{
	uint64_t moved = conn_moved_bytes(client->conn);

	if (client->who.uid == 0 || client->held_bytes == 0 ||
	    moved != client->moved_bytes) {
		client->moved_bytes = moved;
		client->moved_raw_ns = now_ns;
	}
	return now_ns - client->moved_raw_ns > limit_ns;
}

/* If the client continues, its library connects and asks again. */
static void drop_stuck(struct serve *serve)
{
	int64_t limit_ns = serve->deps.rt->config->storage.session_timeout_ns;
	int64_t now_ns = clock_raw_ns();
	struct client *client, *next;

	DL_FOREACH_SAFE (serve->first, client, next) {
		if (!is_stuck(client, now_ns, limit_ns))
			continue;
		log_notice("%s%s neither sends nor reads: disconnected",
			   client->remote ? "" : "client of ", client->label);
		conn_close(client->conn);
		forget(client);
	}
}

/* --- slow links --- */

static void on_renewed(void *ctx, enum rfs_err err,
		       const struct machine_result *result)
{
	(void)ctx;
	(void)err;
	(void)result;
}

static bool load_own_session(struct kv *kv, const struct client *client,
			     uint64_t number, struct session *session)
{
	return access_owns_session(kv, client->label, number) == RFS_ERR_OK &&
	       sessions_load(kv, number, session) == RFS_ERR_OK;
}

static void renew_for(struct client *client, uint64_t session, int64_t now_ns)
{
	const struct command renew = {.op = COMMAND_RENEW_SESSION,
				      .session = session};

	if (now_ns - client->renewed_raw_ns < RENEW_GAP_NS)
		return;
	client->renewed_raw_ns = now_ns;
	submit_command(client->serve->deps.submit, &renew, on_renewed, NULL);
}

/* The client's own renewals wait behind its data. Most of the session's life
 * must remain for an outage that may follow. */
static void renew_uploader(struct serve *serve, struct kv *kv,
			   struct client *client, int64_t now_ns)
{
	struct query_state state;
	struct session session;

	if (!load_own_session(kv, client, client->upload_session, &session) ||
	    query_state(kv, &state) != RFS_ERR_OK)
		return;
	const int64_t age_ns = runtime_log_now_ns(serve->deps.rt, state.ts_ns) -
			       session.renewed_ts_ns;

	if (age_ns >= session.lease_ns / 6)
		renew_for(client, session.session, now_ns);
}

/* The answer to a roll call waits behind the client's data too, so the node
 * renews the session once if data arrives. An upload counts during a short
 * pause as well, because TCP may be waiting to retransmit. */
static void vouch_for_called(struct kv *kv, struct client *client,
			     int64_t now_ns)
{
	const uint64_t number =
		client->is_uploading ? client->upload_session : client->session;
	struct profile profile;
	struct session session;

	if (!profiles_find(kv, number, &profile) ||
	    profile.called_index <= profile.answered_index ||
	    !load_own_session(kv, client, number, &session))
		return;
	const uint32_t segments =
		address_segments_received(conn_fd(client->conn));
	const bool is_amid_upload =
		client->is_uploading && client->upload_raw_ns != 0;

	if (client->called_index != profile.called_index) {
		client->called_index = profile.called_index;
		client->called_contact_ts_ns = session.renewed_ts_ns;
		client->called_segments = segments;
	}
	if (session.renewed_ts_ns == client->called_contact_ts_ns &&
	    (is_amid_upload || segments != client->called_segments))
		renew_for(client, number, now_ns);
}

/* A client keeps its session and its connection while its data arrives (F52).
 */
static void watch_uploads(struct serve *serve, struct kv *kv)
{
	const int64_t now_ns = clock_raw_ns();
	struct client *client;

	DL_FOREACH (serve->first, client) {
		const int fd = conn_fd(client->conn);
		uint64_t sent = 0, received = 0;

		if (!client->remote && !client->is_guest)
			continue;
		vouch_for_called(kv, client, now_ns);
		if (client->is_uploading)
			conn_add_traffic(client->conn, &sent, &received);
		if (received > client->upload_bytes) {
			client->upload_bytes = received;
			client->upload_raw_ns = now_ns;
			address_excuse_delay(fd, true);
			renew_uploader(serve, kv, client, now_ns);
		} else if (client->upload_raw_ns != 0 &&
			   now_ns - client->upload_raw_ns > UPLOAD_PAUSE_NS) {
			client->upload_raw_ns = 0;
			address_excuse_delay(fd, false);
		}
	}
}

/* --- sickness --- */

static void tell_sickness(struct serve *serve)
{
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;
	const bool is_sick = sickness_is_present(serve->deps.sickness);
	struct client *client;

	notice.node_is_sick = is_sick;
	notice.node_is_well = !is_sick;
	DL_FOREACH (serve->first, client) {
		const bool waits = client->requests > 0 || client->is_uploading;
		const bool is_news = client->knows_of_sickness != is_sick &&
				     (waits || !is_sick);

		if (!client->hears_sickness)
			continue;
		if (meter_is_waiting(client->meter))
			sickness_probe_disk(serve->deps.sickness);
		if (!is_news && !(client->fails_over && waits &&
				  conn_queued_bytes(client->conn) == 0))
			continue;
		client->knows_of_sickness = is_sick;
		(void)!conn_send(client->conn, FRAME_FILES_REPLY, &notice.base,
				 -1);
	}
}

/* --- a majority that catches up --- */

static void tell_pause(struct serve *serve)
{
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;
	const int64_t now_ns = clock_raw_ns();
	const int64_t since_ns = serve->paused_raw_ns;
	struct client *client;

	serve->paused_raw_ns =
		runtime_is_catching_up(serve->deps.rt) ? now_ns : 0;
	if (serve->paused_raw_ns == 0 || since_ns == 0)
		return;
	notice.paused_ms = (uint32_t)((now_ns - since_ns) / NS_PER_MS) + 1;
	DL_FOREACH (serve->first, client)
		if (client->requests > 0 &&
		    conn_queued_bytes(client->conn) < NOTICES_BYTES)
			(void)!conn_send(client->conn, FRAME_FILES_REPLY,
					 &notice.base, -1);
}

/* --- orphans --- */

static bool is_any(void *ctx, const struct query_orphan *orphan)
{
	bool *any = ctx;

	(void)orphan;
	*any = true;
	return false;
}

static bool has_orphans_after(struct kv *kv, uint64_t index)
{
	bool any = false;

	return query_orphans(kv, index, is_any, &any) == RFS_ERR_OK && any;
}

/* Tell sessions that keep files open about orphans until they have settled. A
 * notice that is lost with its connection is repeated on the next one. */
static void tell_keepers(struct serve *serve, struct kv *kv)
{
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct query_state state;
	struct client *client;
	uint64_t settled;

	if (query_state(kv, &state) != RFS_ERR_OK || !has_orphans_after(kv, 0))
		return;
	notice.orphans_index = state.applied_index;
	DL_FOREACH (serve->first, client)
		if (client->session != 0 &&
		    conn_queued_bytes(client->conn) < NOTICES_BYTES &&
		    query_settled(kv, client->session, &settled) ==
			    RFS_ERR_OK &&
		    has_orphans_after(kv, settled))
			(void)!conn_send(client->conn, FRAME_FILES_REPLY,
					 &notice.base, -1);
}

/* --- roll calls --- */

static void tell_called(struct serve *serve, struct kv *kv)
{
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct profile profile;
	struct client *client;

	DL_FOREACH (serve->first, client) {
		if (!profiles_find(kv, client->session, &profile))
			continue;
		notice.roll_call =
			profile.is_fenced ? UINT64_MAX : profile.called_index;
		if (notice.roll_call > profile.answered_index &&
		    conn_queued_bytes(client->conn) < NOTICES_BYTES)
			(void)!conn_send(client->conn, FRAME_FILES_REPLY,
					 &notice.base, -1);
	}
}

static void on_tell(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct serve *serve = timer->data;
	struct kv kv;

	(void)loop;
	(void)events;
	drop_stuck(serve);
	tell_sickness(serve);
	tell_pause(serve);
	if (!serve->first ||
	    state_begin_read(serve->deps.state, &kv) != RFS_ERR_OK)
		return;
	tell_keepers(serve, &kv);
	tell_called(serve, &kv);
	watch_uploads(serve, &kv);
	state_end_read(serve->deps.state, &kv);
}

struct serve *serve_new(const struct serve_deps *deps)
{
	struct serve *serve = calloc(1, sizeof(*serve));
	char path[CONFIG_PATH_MAX + 32];

	if (!serve)
		return NULL;
	serve->deps = *deps;
	crowding_init(&serve->streams);
	serve->crowding = (struct crowding_deps){
		.rt = deps->rt,
		.nodes = deps->nodes,
		.applier = deps->applier,
		.uploads = deps->uploads,
	};
	serve->strangers = (struct strangers){
		.rt = deps->rt,
		.read_barrier = deps->read_barrier,
		.decide = take_client,
		.ctx = serve,
	};
	serve->admission = (struct admission_deps){
		.rt = deps->rt,
		.state = deps->state,
		.user_limits = deps->user_limits,
	};
	serve->remote = (struct remote_deps){
		.rt = deps->rt,
		.state = deps->state,
		.read_barrier = deps->read_barrier,
		.ticketing = deps->ticketing,
		.holds = deps->remote_holds,
		.admitted =
			admitted_new(deps->rt, deps->roll, deps->read_barrier),
		.members = deps->members,
		.user_limits = deps->user_limits,
	};
	snprintf(path, sizeof(path), "%s/%s", deps->rt->config->run_dir,
		 SOCKETS_FILES);
	if (serve->remote.admitted)
		serve->listener = listener_unix(
			deps->rt->loop, path, SOCKET_MODE, on_accepted, serve);
	if (!serve->listener) {
		admitted_free(serve->remote.admitted);
		free(serve);
		return NULL;
	}
	ev_timer_init(&serve->tell, on_tell, TELL_SEC, TELL_SEC);
	serve->tell.data = serve;
	ev_timer_start(deps->rt->loop, &serve->tell);
	return serve;
}

void serve_stop(struct serve *serve)
{
	struct turn *turn;
	struct client *client, *next;

	if (!serve)
		return;
	while ((turn = fair_queue_drop(serve->deps.fair_queue)) != NULL)
		request_fail((struct request *)turn, RFS_ERR_CLOSED, NULL);
	DL_FOREACH_SAFE (serve->first, client, next) {
		streams_remove(client->streams, &client->stream);
		conn_close(client->conn);
		client->conn = NULL;
		backup_view_drop(client);
		request_release_client(client);
	}
	listener_free(serve->listener);
	serve->listener = NULL;
	serve->first = NULL;
}

void serve_free(struct serve *serve)
{
	if (!serve)
		return;
	ev_timer_stop(serve->deps.rt->loop, &serve->tell);
	admitted_free(serve->remote.admitted);
	free(serve);
}

void serve_hang_up(struct serve *serve)
{
	struct client *client, *next;

	DL_FOREACH_SAFE (serve->first, client, next) {
		/* Reads of a view need no raftd. */
		if (client->requests == 0 || client->view)
			continue;
		conn_close(client->conn);
		forget(client);
	}
}

uint32_t serve_announce_stop(struct serve *serve)
{
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;
	struct client *client;
	uint32_t awaited = 0;

	notice.node_stops = true;
	DL_FOREACH (serve->first, client) {
		if (client->buffers && !client->knows_of_stop)
			client->knows_of_stop =
				conn_send(client->conn, FRAME_FILES_REPLY,
					  &notice.base, -1) == RFS_ERR_OK;
		awaited += client->buffers;
	}
	return awaited;
}

void serve_ask_for_load(const struct serve *serve)
{
	struct client *client;

	DL_FOREACH (serve->first, client) {
		const uint64_t moved_bytes = conn_moved_bytes(client->conn);

		/* Notices must not pile up for a mount that is stopped. */
		if (client->reports_load &&
		    (conn_queued_bytes(client->conn) < NOTICES_BYTES ||
		     moved_bytes != client->asked_at_bytes))
			ask_for_load(client);
		client->asked_at_bytes = moved_bytes;
	}
}

void serve_tell_members(struct serve *serve)
{
	struct client *client;

	DL_FOREACH (serve->first, client)
		if (client->remote || client->fails_over)
			tell_members(client);
}

uint32_t serve_clients(const struct serve *serve)
{
	const struct client *client;
	uint32_t count = 0;

	DL_FOREACH (serve->first, client)
		count += !client->is_auxiliary;
	return count;
}

size_t
serve_stopped_files(const struct serve *serve,
		    DistributedFs__StoppedFiles *list[STOPPED_FILES_MOUNTS_MAX])
{
	struct client *client;
	size_t count = 0;

	/* Mounts that have stopped as a whole come first. */
	for (int serves = 0; serves <= 1; serves++)
		DL_FOREACH (serve->first, client) {
			struct stopped_files *files = client->stopped_files;

			if (files != NULL && count < STOPPED_FILES_MOUNTS_MAX &&
			    (files->status.repair == REQUEST_REPAIR_NONE) ==
				    serves)
				list[count++] = &files->status;
		}
	return count;
}
