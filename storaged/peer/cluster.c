/* Sends requests to the other nodes' storaged, and matches their replies. */
#include "storaged/peer/cluster.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/dispatch.h"
#include "proto/reports.h"
#include "proto/storage.pb-c.h"
#include "storaged/peer/members.h"
#include "storaged/peer/pending.h"
#include "storaged/peer/put_lane.h"
#include "storaged/disk/format.h"
#include "storaged/disk/state.h"

#define QUEUE_BYTES    (64 * MIB)
#define LOOK_SEC       0.1
#define SILENCE_MAX_NS (60 * NS_PER_SEC)

static const struct flow_window_limits window_limits = {
	.min_bytes = 2 * MIB,
	.max_bytes = 48 * MIB,
	.delay_ns = NS_PER_SEC,
};

struct question {
	struct pending_link link;
	cluster_forwarded *proposed; /* one of these */
	cluster_synced *synced;
	cluster_get_done *get_done;
	cluster_report_done *report_done;
	void *ctx;

	/* Of a get. */
	bool is_small; /* it does not use the lane */
	struct question *prev, *next;
	uint64_t bytes;
	int64_t sent_raw_ns;
};

enum { LANE_PUTS, LANE_GETS, LANE_COUNT };

struct lane {
	struct flow_window window;
	struct question *sent; /* the oldest first */
	uint64_t mark;	       /* for conn_has_received() */
};

struct peer {
	struct link link; /* first: proto/links.h makes both */
	/* These two are from its last answer to a hello. */
	uint32_t command_version;
	uint64_t incarnation;
	bool is_too_old; /* That process does not know the cluster's version. */
	struct pending questions;
	struct put_lane *puts; /* while the link is ready */
	struct lane gets;
};

struct cluster {
	struct cluster_deps deps;
	const struct cluster_events *events;
	void *ctx;
	struct links_kind kind;
	struct links *links;
	struct ev_timer look; /* runs while gets are under way */
	bool stopped;
};

static struct peer *peer_at(const struct cluster *cluster, uint32_t i)
{
	return (struct peer *)links_at(cluster->links, i);
}

static struct peer *peer_of(const struct cluster *cluster, uint32_t node)
{
	return (struct peer *)links_find(cluster->links, node);
}

/* --- open questions --- */

/* NULL: it is no get. */
static struct lane *lane_of(struct peer *peer, const struct question *question)
{
	return question->get_done && !question->is_small ? &peer->gets : NULL;
}

static void leave_lane(struct peer *peer, struct question *question,
		       bool has_arrived)
{
	struct lane *lane = lane_of(peer, question);

	if (!lane)
		return;
	DL_DELETE(lane->sent, question);
	if (has_arrived)
		flow_window_arrived(&lane->window, question->bytes,
				    question->sent_raw_ns, clock_raw_ns());
	else
		flow_window_dropped(&lane->window, question->bytes);
}

/* NULL: it has ended already. */
static struct question *take_question(struct peer *peer, uint64_t id,
				      uint32_t err)
{
	struct question *question = pending_take(&peer->questions, id);

	if (question)
		leave_lane(peer, question, err == RFS_ERR_OK);
	return question;
}

static void fail_question(struct question *question)
{
	if (question->proposed)
		question->proposed(question->ctx, RFS_ERR_CLOSED, 0, 0);
	else if (question->synced)
		question->synced(question->ctx, 0);
	else if (question->report_done)
		question->report_done(question->ctx, NULL);
	else
		question->get_done(question->ctx, RFS_ERR_CLOSED, NULL, 0);
	free(question);
}

/* Number the question, then send it; *id is a field of message. */
static enum rfs_err ask(struct cluster *cluster, uint32_t node,
			enum frame_type type, const ProtobufCMessage *message,
			uint64_t *id, const struct question *asked)
{
	struct peer *peer = peer_of(cluster, node);

	if (cluster->stopped || !peer || !peer->link.ready)
		return RFS_ERR_CLOSED;
	struct question *question = malloc(sizeof(*question));
	if (!question)
		return RFS_ERR_NOMEM;
	*question = *asked;
	*id = pending_add(&peer->questions, question, &question->link);
	struct lane *lane = lane_of(peer, question);
	struct conn *conn =
		lane ? link_lane(&peer->link, LANE_GETS) : peer->link.out;
	enum rfs_err err = conn_send(conn, type, message, -1);
	if (err != RFS_ERR_OK) {
		pending_take(&peer->questions, *id);
		free(question);
	} else if (lane) {
		question->sent_raw_ns = clock_raw_ns();
		flow_window_begin(&lane->window, question->bytes,
				  question->sent_raw_ns);
		DL_APPEND(lane->sent, question);
		if (!ev_is_active(&cluster->look))
			ev_timer_again(cluster->deps.rt->loop, &cluster->look);
	}
	return err;
}

/* --- chunks under way --- */

static void follow_gets(struct peer *peer)
{
	struct lane *lane = &peer->gets;
	const int64_t now_ns = clock_raw_ns();

	if (conn_has_received(link_lane(&peer->link, LANE_GETS), &lane->mark))
		flow_window_moved(&lane->window, now_ns);
	while (lane->sent &&
	       flow_window_silent_ns(&lane->window, lane->sent->sent_raw_ns,
				     now_ns) > SILENCE_MAX_NS)
		fail_question(take_question(peer, lane->sent->link.id,
					    RFS_ERR_CLOSED));
}

static void on_look(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	const struct cluster *cluster = timer->data;
	struct peer *peer;

	(void)events;
	for (uint32_t i = 0; (peer = peer_at(cluster, i)); i++)
		if (peer->link.ready)
			follow_gets(peer);
	for (uint32_t i = 0; (peer = peer_at(cluster, i)); i++)
		if (peer->gets.sent)
			return;
	ev_timer_stop(loop, timer);
}

static void fail_questions(struct peer *peer)
{
	struct put_lane *puts = peer->puts;
	struct question *question;

	peer->puts = NULL;
	put_lane_free(puts);
	while ((question = pending_take_any(&peer->questions))) {
		leave_lane(peer, question, false);
		fail_question(question);
	}
}

/* --- the link to a peer --- */

static void send_hello(struct link *link)
{
	const struct cluster *cluster = link->ctx;
	const struct cluster_deps *deps = &cluster->deps;
	DistributedFs__StorageHello hello = DISTRIBUTED_FS__STORAGE_HELLO__INIT;

	hello.node = runtime_self(deps->rt);
	hello.incarnation = links_incarnation(link->links);
	hello.config_digest.data = (uint8_t *)deps->rt->config->digest;
	hello.config_digest.len = sizeof(deps->rt->config->digest);
	if (conn_send(link->out, FRAME_STORAGE_HELLO, &hello.base, -1) !=
	    RFS_ERR_OK)
		log_warn("storaged %s: hello not sent", link->node.name);
}

static void on_hello_reply(void *ctx, void *message)
{
	struct peer *peer = ctx;
	const struct cluster *cluster = peer->link.ctx;
	const DistributedFs__StorageHelloReply *reply = message;

	if (peer->link.ready)
		return;
	if (reply->err != RFS_ERR_OK) {
		link_refused(&peer->link, REFUSALS_CODE_OTHER, reply->reason,
			     0.);
		return;
	}
	peer->incarnation = reply->incarnation;
	peer->is_too_old = reply->command_version < cluster_version(cluster);
	if (peer->is_too_old) {
		link_refused(&peer->link, REFUSALS_CODE_VERSION,
			     CLUSTER_TOO_OLD, 0.);
		link_close_accepted(&peer->link);
		return;
	}
	if (!link_accepted(&peer->link, reply->incarnation))
		return;
	peer->command_version = reply->command_version;
	link_open_lanes(&peer->link, LANE_COUNT);
	CHECK(peer->puts == NULL && peer->gets.sent == NULL);
	peer->puts = put_lane_new(cluster->deps.rt->loop, &peer->link,
				  link_lane(&peer->link, LANE_PUTS));
	flow_window_init(&peer->gets.window, &window_limits);
	peer->gets.mark = 0;
	cluster->events->connected(cluster->ctx);
}

static void on_forward_done(void *ctx, void *message)
{
	struct peer *peer = ctx;
	const DistributedFs__StorageForwardDone *done = message;
	struct question *question = take_question(peer, done->id, done->err);

	if (question && question->proposed)
		question->proposed(question->ctx, (enum rfs_err)done->err,
				   done->index, done->term);
	free(question);
}

static void on_put_done(void *ctx, void *message)
{
	const struct peer *peer = ctx;

	if (peer->puts)
		put_lane_take(peer->puts, message);
}

static void on_sync_done(void *ctx, void *message)
{
	const DistributedFs__ChunkSyncDone *done = message;
	struct question *question = take_question(ctx, done->id, RFS_ERR_OK);

	if (question && question->synced)
		question->synced(question->ctx, done->durable);
	free(question);
}

static void on_get_done(void *ctx, void *message)
{
	struct peer *peer = ctx;
	const DistributedFs__ChunkGetDone *done = message;
	struct question *question = take_question(peer, done->id, done->err);

	if (question && question->get_done)
		question->get_done(question->ctx, (enum rfs_err)done->err,
				   done->data.data, done->data.len);
	free(question);
}

static void on_control_done(void *ctx, void *message)
{
	struct peer *peer = ctx;
	const struct cluster *cluster = peer->link.ctx;
	const DistributedFs__PeerControlDone *done = message;

	if (reports_take(cluster->deps.reports, peer->link.node.id, done))
		return;
	struct question *question = take_question(peer, done->id, RFS_ERR_OK);

	if (question && question->report_done)
		question->report_done(question->ctx,
				      done->reply ? done->reply->storage
						  : NULL);
	free(question);
}

static const struct dispatch handlers[] = {
	DISPATCH(FRAME_STORAGE_FORWARD_DONE, storage_forward_done,
		 on_forward_done),
	DISPATCH(FRAME_STORAGE_CHUNK_PUT_DONE, chunk_put_done, on_put_done),
	DISPATCH(FRAME_STORAGE_CHUNK_GET_DONE, chunk_get_done, on_get_done),
	DISPATCH(FRAME_STORAGE_CHUNK_SYNC_DONE, chunk_sync_done, on_sync_done),
	DISPATCH(FRAME_STORAGE_HELLO_REPLY, storage_hello_reply,
		 on_hello_reply),
	DISPATCH(FRAME_STORAGE_CONTROL_DONE, peer_control_done,
		 on_control_done),
	DISPATCH_END,
};

static void on_answer(struct link *link, const struct frame *frame)
{
	enum rfs_err err = dispatch_frame(handlers, link, frame);

	if (err != RFS_ERR_OK)
		log_warn("storaged %s: frame of type %u: %s", link->node.name,
			 frame->type, rfs_err_text(err));
}

static void on_lost(struct link *link, bool dialled)
{
	const struct cluster *cluster = link->ctx;

	if (!dialled)
		return;
	fail_questions((struct peer *)link);
	reports_lost(cluster->deps.reports, link->node.id);
}

static void on_removed(struct link *link)
{
	struct peer *peer = (struct peer *)link;

	fail_questions(peer);
	pending_fini(&peer->questions);
}

/* --- accepted connections --- */

static bool on_client(void *ctx, struct conn *conn, const struct frame *frame)
{
	const struct cluster *cluster = ctx;

	return cluster->events->take_client(cluster->ctx, conn, frame);
}

static struct link *on_hello(struct inbound *in, const struct frame *frame)
{
	const struct cluster *cluster = in->ctx;

	return cluster->events->hello(cluster->ctx, in, frame);
}

static void on_request(struct inbound *in, const struct frame *frame)
{
	const struct cluster *cluster = in->ctx;

	cluster->events->asked(cluster->ctx, in, frame);
}

/* --- members --- */

uint32_t cluster_connected(const struct cluster *cluster)
{
	const struct members *members = cluster->deps.members;
	uint32_t set = 0;

	for (uint32_t i = 0; i < members->count; i++)
		if (cluster_is_connected(cluster, members->list[i].node.id))
			set |= UINT32_C(1) << i;
	return set;
}

void cluster_set_members(struct cluster *cluster, const struct members *members)
{
	const struct cluster_deps *deps = &cluster->deps;
	struct config_node nodes[CONFIG_NODES_MAX];
	uint32_t count = 0;

	*deps->members = *members;
	/* The members refuse a node that is none of them. */
	if (members_find(members, runtime_self(deps->rt)))
		for (; count < members->count; count++)
			nodes[count] = members->list[count].node;
	links_set(cluster->links, nodes, count);
}

struct cluster *cluster_new(const struct cluster_deps *deps,
			    const struct cluster_events *events, void *ctx)
{
	struct cluster *cluster = calloc(1, sizeof(*cluster));
	struct members members;
	uint64_t incarnation;

	if (!cluster)
		return NULL;
	cluster->deps = *deps;
	cluster->events = events;
	cluster->ctx = ctx;
	ev_timer_init(&cluster->look, on_look, LOOK_SEC, LOOK_SEC);
	cluster->look.data = cluster;
	cluster->kind = (struct links_kind){
		.name = "storaged",
		.link_bytes = sizeof(struct peer),
		.port_at = offsetof(struct config_node, storage_port),
		.queue_bytes = QUEUE_BYTES,
		.removed = on_removed,
		.greet = send_hello,
		.answer = on_answer,
		.lost = on_lost,
		.take_client = on_client,
		.hello = on_hello,
		.frame = on_request,
	};
	randombytes_buf(&incarnation, sizeof(incarnation));
	cluster->links = links_new(deps->rt->loop, &cluster->kind,
				   config_self(deps->rt->config), deps->key,
				   incarnation | 1, cluster);
	if (!cluster->links) {
		free(cluster);
		return NULL;
	}
	members_from_config(&members, deps->rt->config);
	cluster_set_members(cluster, &members);
	return cluster;
}

void cluster_stop_asking(struct cluster *cluster)
{
	struct peer *peer;

	if (!cluster)
		return;
	cluster->stopped = true; /* first: nobody asks anew from inside */
	for (uint32_t i = 0; (peer = peer_at(cluster, i)); i++)
		fail_questions(peer);
}

void cluster_free(struct cluster *cluster)
{
	if (!cluster)
		return;
	links_free(cluster->links);
	ev_timer_stop(cluster->deps.rt->loop, &cluster->look);
	free(cluster);
}

uint32_t cluster_version(const struct cluster *cluster)
{
	return MAX(state_format(cluster->deps.state), COMMAND_VERSION_OLDEST);
}

uint32_t cluster_peer_format(const struct cluster *cluster, uint32_t node)
{
	const struct peer *peer = peer_of(cluster, node);

	return peer && peer->link.ready ? peer->command_version : 0;
}

bool cluster_is_too_old(const struct link *link, uint64_t incarnation)
{
	const struct peer *peer = (const struct peer *)link;

	return peer->is_too_old && peer->incarnation == incarnation;
}

bool cluster_is_connected(const struct cluster *cluster, uint32_t node)
{
	const struct peer *peer = peer_of(cluster, node);

	return peer && peer->link.ready;
}

struct put_lane *cluster_puts(const struct cluster *cluster, uint32_t node)
{
	const struct peer *peer = peer_of(cluster, node);

	return peer ? peer->puts : NULL;
}

const struct flow_window *cluster_gets(const struct cluster *cluster,
				       uint32_t node)
{
	const struct peer *peer = peer_of(cluster, node);

	return peer && peer->link.ready ? &peer->gets.window : NULL;
}

const struct links *cluster_links(const struct cluster *cluster)
{
	return cluster->links;
}

enum rfs_err cluster_ask_status(struct link *link,
				const DistributedFs__PeerControl *question)
{
	return conn_send(link->out, FRAME_STORAGE_CONTROL, &question->base, -1);
}

void cluster_tell_silent(const struct cluster *cluster, char *text, size_t size)
{
	const struct link *link;
	size_t used = 0;

	*text = '\0';
	for (uint32_t i = 0; (link = links_at(cluster->links, i)); i++) {
		if (link->ready || used >= size)
			continue;
		used += (size_t)snprintf(
			text + used, size - used, "%s%s (%s port %u)",
			used > 0 ? ", " : "", link->node.name,
			link->node.address, link->node.storage_port);
	}
}

enum rfs_err cluster_forward(struct cluster *cluster, uint32_t node,
			     struct bytes command, bool numbered,
			     cluster_forwarded *proposed, void *ctx)
{
	DistributedFs__StorageForward forward =
		DISTRIBUTED_FS__STORAGE_FORWARD__INIT;
	const struct question question = {.proposed = proposed, .ctx = ctx};

	forward.command.data = (uint8_t *)command.data;
	forward.command.len = command.bytes;
	forward.numbered = numbered;
	return ask(cluster, node, FRAME_STORAGE_FORWARD, &forward.base,
		   &forward.id, &question);
}

enum rfs_err cluster_get(struct cluster *cluster, uint32_t node, uint64_t chunk,
			 uint32_t bytes, cluster_get_done *done, void *ctx)
{
	DistributedFs__ChunkGet get = DISTRIBUTED_FS__CHUNK_GET__INIT;
	const struct question question = {
		.get_done = done, .ctx = ctx, .bytes = bytes};

	get.chunk = chunk;
	return ask(cluster, node, FRAME_STORAGE_CHUNK_GET, &get.base, &get.id,
		   &question);
}

enum rfs_err cluster_get_image(struct cluster *cluster, uint32_t node,
			       uint64_t chunk, uint32_t bytes,
			       cluster_get_done *done, void *ctx)
{
	DistributedFs__ChunkGet get = DISTRIBUTED_FS__CHUNK_GET__INIT;
	const struct question question = {
		.get_done = done, .ctx = ctx, .bytes = bytes};

	get.chunk = chunk;
	get.image = true;
	return ask(cluster, node, FRAME_STORAGE_CHUNK_GET, &get.base, &get.id,
		   &question);
}

enum rfs_err cluster_get_object(struct cluster *cluster, uint32_t node,
				const char *name, uint64_t offset,
				uint32_t bytes, cluster_get_done *done,
				void *ctx)
{
	DistributedFs__ChunkGet get = DISTRIBUTED_FS__CHUNK_GET__INIT;
	const struct question question = {
		.get_done = done, .ctx = ctx, .bytes = bytes};

	get.object = (char *)name;
	get.object_offset = offset;
	get.object_bytes = bytes;
	return ask(cluster, node, FRAME_STORAGE_CHUNK_GET, &get.base, &get.id,
		   &question);
}

enum rfs_err cluster_get_evidence(struct cluster *cluster, uint32_t node,
				  struct bytes asked, cluster_get_done *done,
				  void *ctx)
{
	DistributedFs__ChunkGet get = DISTRIBUTED_FS__CHUNK_GET__INIT;
	const struct question question = {
		.get_done = done, .ctx = ctx, .is_small = true};

	get.evidence.data = (uint8_t *)asked.data;
	get.evidence.len = asked.bytes;
	return ask(cluster, node, FRAME_STORAGE_CHUNK_GET, &get.base, &get.id,
		   &question);
}

enum rfs_err cluster_get_read_back(struct cluster *cluster, uint32_t node,
				   struct bytes asked, cluster_get_done *done,
				   void *ctx)
{
	DistributedFs__ChunkGet get = DISTRIBUTED_FS__CHUNK_GET__INIT;
	const struct question question = {
		.get_done = done, .ctx = ctx, .is_small = true};

	get.read_back.data = (uint8_t *)asked.data;
	get.read_back.len = asked.bytes;
	return ask(cluster, node, FRAME_STORAGE_CHUNK_GET, &get.base, &get.id,
		   &question);
}

enum rfs_err cluster_sync(struct cluster *cluster, uint32_t node,
			  const struct command_piece *pieces, uint32_t count,
			  cluster_synced *done, void *ctx)
{
	DistributedFs__ChunkSync sync = DISTRIBUTED_FS__CHUNK_SYNC__INIT;
	const struct question question = {.synced = done, .ctx = ctx};
	uint8_t hashes[CLUSTER_SYNC_MAX][HASH_BYTES];
	uint64_t chunks[CLUSTER_SYNC_MAX];

	CHECK(count <= CLUSTER_SYNC_MAX);
	for (uint32_t i = 0; i < count; i++) {
		chunks[i] = pieces[i].chunk;
		memcpy(hashes[i], pieces[i].sha256, HASH_BYTES);
	}
	sync.chunks = chunks;
	sync.n_chunks = count;
	sync.hashes.data = (uint8_t *)hashes;
	sync.hashes.len = (size_t)count * HASH_BYTES;
	return ask(cluster, node, FRAME_STORAGE_CHUNK_SYNC, &sync.base,
		   &sync.id, &question);
}

enum rfs_err cluster_report(struct cluster *cluster, uint32_t node,
			    cluster_report_done *done, void *ctx)
{
	return cluster_ask_report(cluster, node, NULL, done, ctx);
}

enum rfs_err cluster_ask_report(struct cluster *cluster, uint32_t node,
				const DistributedFs__ControlRequest *request,
				cluster_report_done *done, void *ctx)
{
	DistributedFs__PeerControl control = DISTRIBUTED_FS__PEER_CONTROL__INIT;
	const struct question question = {.report_done = done, .ctx = ctx};

	control.request = (DistributedFs__ControlRequest *)request;
	return ask(cluster, node, FRAME_STORAGE_CONTROL, &control.base,
		   &control.id, &question);
}

enum rfs_err cluster_ask_digests(struct cluster *cluster, uint32_t node,
				 cluster_report_done *done, void *ctx)
{
	DistributedFs__PeerControl control = DISTRIBUTED_FS__PEER_CONTROL__INIT;
	const struct question question = {.report_done = done, .ctx = ctx};

	control.only_digests = true;
	return ask(cluster, node, FRAME_STORAGE_CONTROL, &control.base,
		   &control.id, &question);
}
