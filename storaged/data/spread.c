/* A parcel waits in a queue, and gets its route when the window has room. */
#include "storaged/data/spread.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/log.h"
#include "common/units.h"
#include "storaged/store/hash.h"

#define TURN_SEC	  0.1
#define WAITING_MAX_BYTES (64 * MIB) /* for one peer */

static const struct flow_window_limits window_limits = {
	.min_bytes = 2 * MIB,
	.max_bytes = PUT_LANE_OWED_BYTES / 2,
	.delay_ns = 500 * NS_PER_MS,
};

struct queue {
	struct flow_window window;
	struct parcel *waiting;
};

struct receiver {
	struct receiver *next;
	uint32_t node;
	struct chain_peer standing;
	struct queue direct;
	uint64_t waiting_bytes; /* in either queue */
	uint64_t owed_bytes;	/* sent, and not answered */
	int64_t moved_raw_ns;
};

/* One chunk for the nodes of one route. */
struct parcel {
	struct parcel *prev, *next;
	struct spread *spread;
	struct queue *queue;
	struct spread_order order;
	struct chain_route route;
	/* Once it is sent: a bit for each place in the route. */
	uint32_t under_way, unanswered;
	bool is_lost; /* for some node */
	int64_t sent_raw_ns;
};

struct spread {
	const struct runtime *rt;
	struct cluster *cluster;
	struct chain chain;
	struct queue chained;
	struct receiver *receivers;
	struct ev_timer turn; /* runs while parcels wait */
};

static struct receiver *receiver_of(struct spread *spread, uint32_t node)
{
	struct receiver *receiver;

	LL_SEARCH_SCALAR(spread->receivers, receiver, node, node);
	if (receiver)
		return receiver;
	receiver = calloc(1, sizeof(*receiver));
	CHECK(receiver != NULL);
	receiver->node = node;
	flow_window_init(&receiver->direct.window, &window_limits);
	LL_APPEND(spread->receivers, receiver);
	return receiver;
}

static struct receiver *receiver_at(const struct parcel *parcel, uint32_t place)
{
	return receiver_of(parcel->spread, parcel->route.nodes[place]);
}

static void wake(struct spread *spread)
{
	ev_feed_event(spread->rt->loop, &spread->turn, EV_TIMER);
}

/* --- parcels that were sent --- */

static void leave_window(struct parcel *parcel, uint32_t place, bool is_lost)
{
	struct flow_window *window = &parcel->queue->window;

	if (!(parcel->under_way >> place & 1))
		return;
	parcel->under_way &= ~(1u << place);
	parcel->is_lost |= is_lost;
	if (parcel->under_way != 0)
		return;
	if (parcel->is_lost)
		flow_window_dropped(window, parcel->order.chunk.bytes);
	else
		flow_window_arrived(window, parcel->order.chunk.bytes,
				    parcel->sent_raw_ns, clock_raw_ns());
}

static void answer(struct parcel *parcel, uint32_t place, enum rfs_err err,
		   const uint8_t *sha256)
{
	struct receiver *receiver = receiver_at(parcel, place);

	leave_window(parcel, place, err != RFS_ERR_OK);
	parcel->unanswered &= ~(1u << place);
	receiver->owed_bytes -= parcel->order.chunk.bytes;
	parcel->order.answered(parcel->order.ctx, receiver->node, err, sha256);
}

/* A node before this one may be at fault, so the copy is sent again. */
static void set_aside(struct parcel *parcel, uint32_t place)
{
	struct receiver *receiver = receiver_at(parcel, place);

	if (!chain_is_aside(&receiver->standing, clock_raw_ns()))
		log_debug("chain: node %u gets its copies directly",
			  receiver->node);
	chain_set_aside(&receiver->standing, clock_raw_ns());
	if (place > 0)
		answer(parcel, place, RFS_ERR_CLOSED, NULL);
}

static void take_news(struct parcel *parcel, uint32_t place,
		      const struct put_news *news)
{
	const int64_t now_ns = clock_raw_ns();
	const bool is_stored =
		news->kind == PUT_ANSWERED && news->err == RFS_ERR_OK;
	const bool is_garbled =
		is_stored &&
		memcmp(news->sha256, parcel->order.sha256, HASH_BYTES) != 0;

	if (is_stored || news->kind == PUT_ARRIVED)
		receiver_at(parcel, place)->moved_raw_ns = now_ns;
	if (news->kind == PUT_SLOW || (is_garbled && place > 0)) {
		set_aside(parcel, place);
	} else if (news->kind == PUT_ANSWERED) {
		answer(parcel, place, news->err, news->sha256);
	} else {
		chain_measure(&parcel->spread->chain, news->carried_bytes,
			      now_ns - parcel->sent_raw_ns, now_ns);
		leave_window(parcel, place, false);
	}
}

/* A slow first node keeps its copy, but not its room in the chain's window. */
static void on_news(void *ctx, const struct put_news *news)
{
	struct parcel *parcel = ctx;

	for (uint32_t i = 0; i < parcel->route.count; i++) {
		if (parcel->route.nodes[i] != news->node ||
		    !(parcel->unanswered >> i & 1))
			continue;
		if (news->kind == PUT_SLOW && parcel->route.count > 1)
			leave_window(parcel, i, true);
		take_news(parcel, i, news);
	}
	wake(parcel->spread);
	if (news->is_last)
		free(parcel);
}

/* --- parcels that wait --- */

static void send_slices(struct pass *pass, struct loan rest,
			uint64_t slice_bytes)
{
	while (rest.data.bytes > 0) {
		const size_t bytes = MIN(rest.data.bytes, slice_bytes);

		put_lane_send(pass, &(struct loan){rest.block,
						   {rest.data.data, bytes}});
		rest.data.data += bytes;
		rest.data.bytes -= bytes;
	}
}

static bool send_parcel(struct parcel *parcel)
{
	struct spread *spread = parcel->spread;
	const struct put_chunk *chunk = &parcel->order.chunk;
	struct chain_route *route = &parcel->route;

	parcel->sent_raw_ns = clock_raw_ns();
	if (route->count > 1)
		chain_order(&spread->chain, chunk->uploader, route,
			    parcel->sent_raw_ns);
	struct put_lane *lane = cluster_puts(spread->cluster, route->nodes[0]);
	struct pass *pass =
		lane ? put_lane_open(lane, chunk, route, on_news, parcel)
		     : NULL;

	if (!pass)
		return false;
	parcel->under_way = parcel->unanswered = (1u << route->count) - 1;
	for (uint32_t i = 0; i < route->count; i++)
		receiver_at(parcel, i)->owed_bytes += chunk->bytes;
	flow_window_begin(&parcel->queue->window, chunk->bytes,
			  parcel->sent_raw_ns);
	send_slices(pass, parcel->order.data,
		    parcel->order.may_chain && put_lane_chains(lane)
			    ? chain_slice_bytes(&spread->chain)
			    : chunk->bytes);
	return true;
}

static void end_waiting(struct queue *queue, bool sends)
{
	struct parcel *parcel = DL_SHIFT(queue->waiting);
	const struct spread_order *order = &parcel->order;

	for (uint32_t i = 0; i < parcel->route.count; i++)
		receiver_at(parcel, i)->waiting_bytes -= order->chunk.bytes;
	if (sends && send_parcel(parcel))
		return;
	for (uint32_t i = 0; i < parcel->route.count; i++)
		order->answered(order->ctx, parcel->route.nodes[i],
				RFS_ERR_CLOSED, NULL);
	free(parcel);
}

/* Chunk ids rise, so a chunk that is sent again overtakes the later ones. */
static void enqueue(struct spread *spread, struct queue *queue,
		    const struct spread_order *order,
		    const struct chain_route *route)
{
	struct parcel *parcel = malloc(sizeof(*parcel));
	struct parcel *before = queue->waiting ? queue->waiting->prev : NULL;

	CHECK(parcel != NULL);
	*parcel = (struct parcel){.spread = spread,
				  .queue = queue,
				  .order = *order,
				  .route = *route};
	while (before && before->order.chunk.id > order->chunk.id)
		before = before == queue->waiting ? NULL : before->prev;
	DL_APPEND_ELEM(queue->waiting, before, parcel);
}

static void enqueue_direct(struct spread *spread,
			   const struct spread_order *order, uint32_t node)
{
	enqueue(spread, &receiver_of(spread, node)->direct, order,
		&(struct chain_route){{node}, 1});
}

static bool has_slow_disk(const struct receiver *receiver)
{
	return receiver->owed_bytes >= PUT_LANE_OWED_BYTES;
}

static bool fits_chain(struct spread *spread, uint32_t node)
{
	const struct put_lane *lane = cluster_puts(spread->cluster, node);
	const struct receiver *receiver = receiver_of(spread, node);

	return lane && put_lane_chains(lane) && !has_slow_disk(receiver) &&
	       !chain_is_aside(&receiver->standing, clock_raw_ns());
}

/* Takes the nodes out of the route that need a direct copy. False: all do. */
static bool divert(struct spread *spread, const struct spread_order *order,
		   struct chain_route *route)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < route->count; i++) {
		if (order->may_chain && fits_chain(spread, route->nodes[i]))
			route->nodes[count++] = route->nodes[i];
		else
			enqueue_direct(spread, order, route->nodes[i]);
	}
	if (count == 1)
		enqueue_direct(spread, order, route->nodes[0]);
	route->count = count;
	return count > 1;
}

/* False: the first parcel has to wait. */
static bool advance(struct queue *queue, bool may_send)
{
	const bool is_wanted =
		clock_raw_ns() < *queue->waiting->order.until_raw_ns;

	if (is_wanted && !(may_send && flow_window_has_room(&queue->window)))
		return false;
	end_waiting(queue, is_wanted);
	return true;
}

static void send_chained(struct spread *spread)
{
	struct queue *queue = &spread->chained;
	struct parcel *parcel;

	while ((parcel = queue->waiting)) {
		if (!divert(spread, &parcel->order, &parcel->route))
			free(DL_SHIFT(queue->waiting));
		else if (!advance(queue, true))
			return;
	}
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct spread *spread = timer->data;
	struct receiver *receiver;

	(void)events;
	LL_FOREACH (spread->receivers, receiver) {
		struct put_lane *lane =
			cluster_puts(spread->cluster, receiver->node);

		if (lane)
			put_lane_set_pace(lane,
					  spread->chain.pace_bytes_per_sec);
	}
	send_chained(spread);
	bool waits = false;

	LL_FOREACH (spread->receivers, receiver) {
		while (receiver->direct.waiting &&
		       advance(&receiver->direct, !has_slow_disk(receiver)))
			continue;
		waits |= receiver->waiting_bytes > 0;
	}
	if (waits && !ev_is_active(timer)) {
		ev_timer_set(timer, TURN_SEC, 0.);
		ev_timer_start(loop, timer);
	}
}

bool spread_accepts(struct spread *spread, uint32_t node)
{
	return cluster_puts(spread->cluster, node) &&
	       receiver_of(spread, node)->waiting_bytes < WAITING_MAX_BYTES;
}

void spread_put(struct spread *spread, const struct spread_order *order,
		const struct chain_route *peers)
{
	struct chain_route route = *peers;

	for (uint32_t i = 0; i < route.count; i++)
		receiver_of(spread, route.nodes[i])->waiting_bytes +=
			order->chunk.bytes;
	if (divert(spread, order, &route))
		enqueue(spread, &spread->chained, order, &route);
	wake(spread);
}

int64_t spread_moved_ns(struct spread *spread, uint32_t node)
{
	const struct put_lane *lane = cluster_puts(spread->cluster, node);

	if (!lane)
		return 0;
	return MAX(put_lane_moved_ns(lane),
		   receiver_of(spread, node)->moved_raw_ns);
}

struct spread *spread_new(const struct runtime *rt, struct cluster *cluster)
{
	struct spread *spread = calloc(1, sizeof(*spread));

	if (!spread)
		return NULL;
	spread->rt = rt;
	spread->cluster = cluster;
	flow_window_init(&spread->chained.window, &window_limits);
	ev_init(&spread->turn, on_turn);
	spread->turn.data = spread;
	return spread;
}

void spread_free(struct spread *spread)
{
	struct receiver *receiver;

	while (spread->chained.waiting)
		end_waiting(&spread->chained, false);
	while ((receiver = spread->receivers)) {
		while (receiver->direct.waiting)
			end_waiting(&receiver->direct, false);
		spread->receivers = receiver->next;
		free(receiver);
	}
	ev_timer_stop(spread->rt->loop, &spread->turn);
	free(spread);
}
