/* Numbers the passes, and matches the news. Each message has a mark, which the
 * peer returns: that shows its progress, and that its process runs. */
#include "storaged/peer/put_lane.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/peer/pending.h"
#include "storaged/disk/hash.h"

#define LOOK_SEC       (CASCADE_LOOK_MS / 1000.)
#define SILENCE_MAX_NS (60 * NS_PER_SEC)

_Static_assert(CASCADE_NODES_MAX == CONFIG_NODES_MAX - 1, "all peers");

struct pass {
	struct pending_link link;
	struct pass *prev, *next;
	struct put_lane *lane;
	const struct put_chunk *chunk;
	struct cascade_route route;
	uint32_t unanswered; /* a bit for each place in the route */
	uint32_t sent_bytes;
	uint64_t received_before; /* of the hop */
	put_news_taker *take;
	void *ctx;
};

struct put_lane {
	struct ev_loop *loop;
	struct link *link;
	struct conn *conn;
	bool has_gap; /* a message could not be queued */
	struct pending ids;
	struct pass *passes;
	struct ev_timer look; /* runs while there are passes */
	struct cascade_hop hop;
	uint64_t delivered_mark;
	int64_t moved_raw_ns;
	int64_t heard_raw_ns;
};

static void send_marked(struct put_lane *lane, DistributedFs__ChunkPut *message,
			const struct loan *loan)
{
	lane->hop.sent += MAX(message->data.len, 1);
	message->mark = lane->hop.sent;
	message->pace = lane->hop.pace_bytes_per_sec;
	lane->has_gap = lane->has_gap ||
			conn_send_lent(lane->conn, FRAME_STORAGE_CHUNK_PUT,
				       &message->base, loan) != RFS_ERR_OK;
}

static void send_empty(struct put_lane *lane, uint64_t id)
{
	DistributedFs__ChunkPut message = DISTRIBUTED_FS__CHUNK_PUT__INIT;

	message.id = id;
	send_marked(lane, &message, NULL);
}

static void free_pass(struct pass *pass)
{
	pending_take(&pass->lane->ids, pass->link.id);
	DL_DELETE(pass->lane->passes, pass);
	free(pass);
}

static void tell(struct pass *pass, uint32_t place, struct put_news news)
{
	if (!(pass->unanswered >> place & 1))
		return;
	if (news.kind == PUT_ANSWERED)
		pass->unanswered &= ~(1u << place);
	news.node = pass->route.nodes[place];
	news.is_last = pass->unanswered == 0;
	pass->take(pass->ctx, &news);
}

static void give_up_from(struct put_lane *lane, uint32_t place)
{
	struct pass *pass, *next;

	DL_FOREACH_SAFE (lane->passes, pass, next) {
		for (uint32_t i = place; i < pass->route.count; i++)
			tell(pass, i, (struct put_news){.err = RFS_ERR_CLOSED});
		if (pass->unanswered == 0)
			free_pass(pass);
	}
}

static void judge_peer(struct put_lane *lane)
{
	struct pass *pass;

	send_empty(lane, 0);
	if (!cascade_hop_is_slow(&lane->hop))
		return;
	DL_FOREACH (lane->passes, pass)
		tell(pass, 0, (struct put_news){.kind = PUT_SLOW});
	give_up_from(lane, 1);
}

static void on_look(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct put_lane *lane = timer->data;
	const int64_t now_ns = clock_raw_ns();

	(void)events;
	if (conn_has_delivered(lane->conn, &lane->delivered_mark))
		lane->moved_raw_ns = lane->heard_raw_ns = now_ns;
	if (lane->has_gap ||
	    (lane->passes && now_ns - lane->heard_raw_ns > SILENCE_MAX_NS))
		link_break(lane->link); /* frees the lane */
	else if (!lane->passes)
		ev_timer_stop(loop, timer);
	else
		judge_peer(lane);
}

void put_lane_take(struct put_lane *lane,
		   const DistributedFs__ChunkPutDone *done)
{
	struct pass *pass = pending_find(&lane->ids, done->id);
	const uint32_t node = done->node ? done->node : lane->link->node.id;
	struct put_news news = {.kind = (enum put_news_kind)done->kind,
				.err = (enum rfs_err)done->err,
				.sha256 = done->sha256.data};

	lane->heard_raw_ns = clock_raw_ns();
	lane->hop.received = MAX(lane->hop.received, done->mark);
	if (!pass || done->kind > PUT_SLOW)
		return;
	if (news.kind == PUT_ANSWERED && news.err == RFS_ERR_OK &&
	    done->sha256.len != HASH_BYTES)
		news.err = RFS_ERR_INVALID;
	if (news.kind == PUT_ARRIVED && node == lane->link->node.id)
		news.carried_bytes = lane->hop.received - pass->received_before;
	for (uint32_t i = 0; i < pass->route.count; i++)
		if (pass->route.nodes[i] == node)
			tell(pass, i, news);
	if (pass->unanswered == 0)
		free_pass(pass);
}

struct pass *put_lane_open(struct put_lane *lane, const struct put_chunk *chunk,
			   const struct cascade_route *route,
			   put_news_taker *take, void *ctx)
{
	CHECK(route->count > 0 && route->nodes[0] == lane->link->node.id);
	if (conn_queued_bytes(lane->conn) > PUT_LANE_OWED_BYTES)
		return NULL;
	struct pass *pass = malloc(sizeof(*pass));

	CHECK(pass != NULL);
	*pass = (struct pass){.lane = lane,
			      .chunk = chunk,
			      .route = *route,
			      .unanswered = (1u << route->count) - 1,
			      .received_before = lane->hop.received,
			      .take = take,
			      .ctx = ctx};
	pending_add(&lane->ids, pass, &pass->link);
	DL_APPEND(lane->passes, pass);
	if (chunk->is_arriving || !ev_is_active(&lane->look))
		conn_set_relaying(lane->conn, chunk->is_arriving);
	if (!ev_is_active(&lane->look)) {
		lane->heard_raw_ns = clock_raw_ns();
		ev_timer_again(lane->loop, &lane->look);
	}
	return pass;
}

void put_lane_send(struct pass *pass, const struct loan *slice)
{
	DistributedFs__ChunkPut message = DISTRIBUTED_FS__CHUNK_PUT__INIT;
	const struct put_chunk *chunk = pass->chunk;

	CHECK(slice->data.bytes <= chunk->bytes - pass->sent_bytes);
	message.id = pass->link.id;
	message.offset = pass->sent_bytes;
	message.data.data = (uint8_t *)slice->data.data;
	message.data.len = slice->data.bytes;
	if (message.offset == 0) {
		message.chunk_bytes = chunk->bytes;
		message.onward = pass->route.nodes + 1;
		message.n_onward = pass->route.count - 1;
	}
	pass->sent_bytes += (uint32_t)slice->data.bytes;
	if (pass->sent_bytes == chunk->bytes) {
		message.chunk = chunk->id;
		message.uploader = chunk->uploader;
		message.staged = chunk->staged;
		message.accepted = chunk->is_accepted;
		message.head.data = (uint8_t *)chunk->head.data;
		message.head.len = chunk->head.bytes;
	}
	send_marked(pass->lane, &message, slice);
}

void put_lane_cancel(struct pass *pass)
{
	send_empty(pass->lane, pass->link.id);
	free_pass(pass);
}

void put_lane_set_pace(struct put_lane *lane, uint64_t bytes_per_sec)
{
	lane->hop.pace_bytes_per_sec = bytes_per_sec;
}

int64_t put_lane_moved_ns(const struct put_lane *lane)
{
	return lane->moved_raw_ns;
}

struct put_lane *put_lane_new(struct ev_loop *loop, struct link *link,
			      struct conn *conn)
{
	struct put_lane *lane = malloc(sizeof(*lane));

	CHECK(lane != NULL);
	*lane = (struct put_lane){.loop = loop, .link = link, .conn = conn};
	ev_timer_init(&lane->look, on_look, LOOK_SEC, LOOK_SEC);
	lane->look.data = lane;
	return lane;
}

void put_lane_free(struct put_lane *lane)
{
	if (!lane)
		return;
	give_up_from(lane, 0);
	ev_timer_stop(lane->loop, &lane->look);
	pending_fini(&lane->ids);
	free(lane);
}
