/* A parcel waits in a queue, and gets its route when the window has room. A
 * preview is a parcel that has begun to leave before its order. */
#include "storaged/data/spread.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/list.h"
#include "common/os/log.h"
#include "common/units.h"
#include "proto/block.h"
#include "storaged/disk/hash.h"

#define TURN_SEC	  0.1
#define WAITING_MAX_BYTES (96 * MIB) /* for one peer; more than a stream */
#define PREVIEWS_MAX	  8u
#define SILENT_NS	  NS_PER_SEC	   /* nothing arrives at a peer, */
#define UNANSWERED_NS	  (3 * NS_PER_SEC) /* or it stores nothing */
#define PREVIEW_IDLE_NS	  (2 * NS_PER_SEC)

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
	struct cascade_peer standing;
	struct queue direct;
	uint64_t waiting_bytes; /* in either queue */
	uint64_t owed_bytes;	/* sent, and not answered */
	int64_t moved_raw_ns;
	int64_t awaited_raw_ns; /* since then it owes its next answer */
};

/* One chunk for the nodes of one route. */
struct parcel {
	struct parcel *prev, *next;
	struct spread *spread;
	struct queue *queue; /* NULL: a preview */
	struct spread_order order;
	struct cascade_route route;
	struct pass *pass; /* NULL: not open */
	size_t sent_bytes;
	int64_t opened_raw_ns;
	/* Once it is sent: a bit for each place in the route. */
	uint32_t under_way, unanswered;
	bool is_lost;	     /* for some node */
	int64_t sent_raw_ns; /* of the latest slice */
};

struct spread {
	const struct runtime *rt;
	const struct members *members;
	struct cluster *cluster;
	struct cascade cascade;
	struct queue cascaded;
	uint64_t
		cascaded_bytes; /* that all nodes of their routes have stored */
	struct receiver *receivers;
	struct parcel *previews;
	uint32_t preview_count;
	struct ev_timer turn; /* runs while parcels or previews wait */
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
	parcel->is_lost |= err != RFS_ERR_OK;
	if (parcel->unanswered == 0 && !parcel->is_lost &&
	    parcel->route.count > 1)
		parcel->spread->cascaded_bytes += parcel->order.chunk.bytes;
	receiver->owed_bytes -= parcel->order.chunk.bytes;
	if (err != RFS_ERR_CLOSED)
		receiver->awaited_raw_ns = clock_raw_ns();
	parcel->order.answered(parcel->order.ctx, receiver->node, err, sha256);
}

/* A node before this one may be at fault, so the copy is sent again. */
static void set_aside(struct parcel *parcel, uint32_t place)
{
	struct receiver *receiver = receiver_at(parcel, place);

	if (!cascade_is_aside(&receiver->standing, clock_raw_ns()))
		log_debug("cascade: node %u gets its copies directly",
			  receiver->node);
	cascade_set_aside(&receiver->standing, clock_raw_ns());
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
		cascade_measure(&parcel->spread->cascade, news->carried_bytes,
				now_ns - parcel->opened_raw_ns, now_ns);
		if (parcel->route.count > 1 && !parcel->is_lost)
			cascade_credit(&receiver_at(parcel, place)->standing);
		leave_window(parcel, place, false);
	}
}

/* Any news of an incomplete chunk is bad. */
static void spoil_preview(struct parcel *parcel, const struct put_news *news)
{
	parcel->is_lost = true;
	if (news->is_last)
		parcel->pass = NULL;
	if (news->kind == PUT_SLOW)
		cascade_set_aside(
			&receiver_of(parcel->spread, news->node)->standing,
			clock_raw_ns());
}

/* A slow first node keeps its copy, but not its room in the cascade's
 * window. */
static void on_news(void *ctx, const struct put_news *news)
{
	struct parcel *parcel = ctx;

	if (!parcel->queue) {
		spoil_preview(parcel, news);
		return;
	}
	for (uint32_t i = 0; i < parcel->route.count; i++) {
		if (parcel->route.nodes[i] != news->node ||
		    !(parcel->unanswered >> i & 1))
			continue;
		if (news->kind == PUT_SLOW &&
		    parcel->queue == &parcel->spread->cascaded)
			leave_window(parcel, i, true);
		take_news(parcel, i, news);
	}
	wake(parcel->spread);
	if (news->is_last)
		free(parcel);
}

/* --- sending --- */

static bool open_pass(struct parcel *parcel)
{
	struct spread *spread = parcel->spread;
	struct cascade_route *route = &parcel->route;

	parcel->opened_raw_ns = parcel->sent_raw_ns = clock_raw_ns();
	if (route->count > 1)
		cascade_order(&spread->cascade, runtime_self(spread->rt),
			      runtime_leader(spread->rt, NULL), route,
			      parcel->opened_raw_ns);
	struct put_lane *lane = cluster_puts(spread->cluster, route->nodes[0]);

	if (!lane)
		return false;
	parcel->pass = put_lane_open(lane, &parcel->order.chunk, route, on_news,
				     parcel);
	return parcel->pass != NULL;
}

/* Sends the slices that end within so many bytes of the chunk. */
static void send_slices(struct parcel *parcel, size_t ready_bytes)
{
	const struct bytes all = parcel->order.data.data;
	const size_t slice_bytes =
		parcel->order.may_cascade
			? cascade_slice_bytes(&parcel->spread->cascade)
			: all.bytes;
	struct loan slice = {.block = parcel->order.data.block};

	while (parcel->sent_bytes < all.bytes) {
		slice.data.data = all.data + parcel->sent_bytes;
		slice.data.bytes =
			MIN(all.bytes - parcel->sent_bytes, slice_bytes);
		if (parcel->sent_bytes + slice.data.bytes > ready_bytes)
			return;
		put_lane_send(parcel->pass, &slice);
		parcel->sent_bytes += slice.data.bytes;
		parcel->sent_raw_ns = clock_raw_ns();
	}
}

static void send_rest(struct parcel *parcel)
{
	const uint32_t bytes = parcel->order.chunk.bytes;

	send_slices(parcel, bytes);
	parcel->under_way = parcel->unanswered =
		(1u << parcel->route.count) - 1;
	for (uint32_t i = 0; i < parcel->route.count; i++) {
		struct receiver *receiver = receiver_at(parcel, i);

		if (receiver->owed_bytes == 0)
			receiver->awaited_raw_ns = clock_raw_ns();
		receiver->owed_bytes += bytes;
	}
	flow_window_begin(&parcel->queue->window, bytes, parcel->sent_raw_ns);
}

/* --- parcels that wait --- */

static void end_waiting(struct queue *queue, bool sends)
{
	struct parcel *parcel = DL_SHIFT(queue->waiting);
	const struct spread_order *order = &parcel->order;

	for (uint32_t i = 0; i < parcel->route.count; i++)
		receiver_at(parcel, i)->waiting_bytes -= order->chunk.bytes;
	if (sends && open_pass(parcel)) {
		send_rest(parcel);
		return;
	}
	for (uint32_t i = 0; i < parcel->route.count; i++)
		order->answered(order->ctx, parcel->route.nodes[i],
				RFS_ERR_CLOSED, NULL);
	free(parcel);
}

/* Chunk ids rise, so a chunk that is sent again overtakes the later ones. */
static void enqueue(struct spread *spread, struct queue *queue,
		    const struct spread_order *order,
		    const struct cascade_route *route)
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
		&(struct cascade_route){{node}, 1});
}

static bool has_slow_disk(const struct receiver *receiver)
{
	return receiver->owed_bytes >= PUT_LANE_OWED_BYTES;
}

static bool fits_cascade(struct spread *spread, uint32_t node)
{
	const struct put_lane *lane = cluster_puts(spread->cluster, node);
	const struct receiver *receiver = receiver_of(spread, node);

	return lane && !has_slow_disk(receiver) &&
	       !cascade_is_aside(&receiver->standing, clock_raw_ns());
}

static struct cascade_route fitting_peers(struct spread *spread)
{
	const struct links *links = cluster_links(spread->cluster);
	struct cascade_route route = {.count = 0};
	const struct link *link;

	for (uint32_t i = 0;
	     i < CASCADE_NODES_MAX && (link = links_at(links, i)); i++)
		if (fits_cascade(spread, link->node.id) &&
		    !members_is_witness(spread->members, link->node.id))
			route.nodes[route.count++] = link->node.id;
	return route;
}

/* Takes the nodes out of the route that need a direct copy. False: all do. */
static bool divert(struct spread *spread, const struct spread_order *order,
		   struct cascade_route *route)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < route->count; i++) {
		if (fits_cascade(spread, route->nodes[i]))
			route->nodes[count++] = route->nodes[i];
		else
			enqueue_direct(spread, order, route->nodes[i]);
	}
	route->count = count;
	return count > 0;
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

static void send_direct(struct spread *spread)
{
	struct receiver *receiver;

	LL_FOREACH (spread->receivers, receiver)
		while (receiver->direct.waiting &&
		       advance(&receiver->direct, !has_slow_disk(receiver)))
			continue;
}

/* Routes are chosen late, because a peer may soon be back in the cascade. */
static bool needs_route(struct spread *spread)
{
	const struct receiver *receiver;

	LL_FOREACH (spread->receivers, receiver)
		if (!receiver->direct.waiting ||
		    fits_cascade(spread, receiver->node))
			return true;
	return false;
}

static void send_cascaded(struct spread *spread)
{
	struct queue *queue = &spread->cascaded;
	struct parcel *parcel;
	bool has_room = true;

	while (has_room && (parcel = queue->waiting) && needs_route(spread)) {
		if (!divert(spread, &parcel->order, &parcel->route))
			free(DL_SHIFT(queue->waiting));
		else
			has_room = advance(queue, true);
		send_direct(spread);
	}
}

/* --- previews --- */

/* A preview holds its block, so no other data has that address. */
static struct parcel *find_preview(const struct spread *spread,
				   struct bytes data)
{
	struct parcel *parcel;

	DL_FOREACH (spread->previews, parcel)
		if (parcel->order.data.data.data == data.data &&
		    parcel->order.chunk.bytes == data.bytes)
			break;
	return parcel;
}

/* NULL: the cascade is busy, or there is none. */
static struct parcel *begin_preview(struct spread *spread,
				    const struct loan *data)
{
	const struct cascade_route route = fitting_peers(spread);

	if (route.count == 0 || spread->preview_count == PREVIEWS_MAX ||
	    spread->cascaded.waiting ||
	    !flow_window_has_room(&spread->cascaded.window))
		return NULL;
	struct parcel *parcel = malloc(sizeof(*parcel));

	CHECK(parcel != NULL);
	*parcel = (struct parcel){
		.spread = spread,
		.order = {.chunk.bytes = (uint32_t)data->data.bytes,
			  .chunk.is_arriving = true,
			  .data = *data,
			  .may_cascade = true},
		.route = route,
	};
	parcel->is_lost = !open_pass(parcel);
	block_hold(data->block);
	DL_APPEND(spread->previews, parcel);
	spread->preview_count++;
	wake(spread);
	return parcel;
}

static void unlist_preview(struct spread *spread, struct parcel *parcel)
{
	DL_DELETE(spread->previews, parcel);
	spread->preview_count--;
	block_give(parcel->order.data.block);
}

static void cancel_preview(struct spread *spread, struct parcel *parcel)
{
	if (parcel->pass)
		put_lane_cancel(parcel->pass);
	unlist_preview(spread, parcel);
	free(parcel);
}

static void cancel_previews_before(struct spread *spread, int64_t sent_raw_ns)
{
	struct parcel *parcel, *next;

	DL_FOREACH_SAFE (spread->previews, parcel, next)
		if (parcel->sent_raw_ns < sent_raw_ns)
			cancel_preview(spread, parcel);
}

/* Takes the nodes that the order's preview serves out of *peers. */
static void complete_preview(struct spread *spread,
			     const struct spread_order *order,
			     struct cascade_route *peers)
{
	struct parcel *parcel = find_preview(spread, order->data.data);

	if (!parcel)
		return;
	if (parcel->is_lost || !cascade_route_remove(peers, &parcel->route)) {
		cancel_preview(spread, parcel);
		return;
	}
	unlist_preview(spread, parcel);
	parcel->order = *order;
	parcel->queue = &spread->cascaded;
	send_rest(parcel);
}

void spread_preview(struct spread *spread, const struct loan *data,
		    size_t arrived_bytes)
{
	struct parcel *parcel = find_preview(spread, data->data);

	CHECK(arrived_bytes < data->data.bytes);
	if (!parcel && arrived_bytes >= cascade_slice_bytes(&spread->cascade) &&
	    arrived_bytes <= data->data.bytes / 2)
		parcel = begin_preview(spread, data);
	if (parcel && !parcel->is_lost)
		send_slices(parcel, arrived_bytes);
}

/* --- the module --- */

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
					  spread->cascade.pace_bytes_per_sec);
	}
	send_direct(spread);
	send_cascaded(spread);
	cancel_previews_before(spread, clock_raw_ns() - PREVIEW_IDLE_NS);
	bool waits = spread->previews != NULL;

	LL_FOREACH (spread->receivers, receiver)
		waits |= receiver->waiting_bytes > 0;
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
		const struct cascade_route *peers)
{
	struct cascade_route route = *peers;

	complete_preview(spread, order, &route);
	for (uint32_t i = 0; i < route.count; i++)
		receiver_of(spread, route.nodes[i])->waiting_bytes +=
			order->chunk.bytes;
	if (order->may_cascade && route.count > 1)
		enqueue(spread, &spread->cascaded, order, &route);
	else
		for (uint32_t i = 0; i < route.count; i++)
			enqueue_direct(spread, order, route.nodes[i]);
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

bool spread_keeps_up(struct spread *spread, uint32_t node)
{
	const struct receiver *receiver = receiver_of(spread, node);
	const int64_t now_ns = clock_raw_ns();
	const int64_t moved_ns =
		MAX(spread_moved_ns(spread, node), receiver->awaited_raw_ns);

	return cluster_puts(spread->cluster, node) &&
	       (receiver->owed_bytes == 0 ||
		(now_ns - moved_ns < SILENT_NS &&
		 now_ns - receiver->awaited_raw_ns < UNANSWERED_NS));
}

void spread_note_rival(struct spread *spread, uint32_t bytes)
{
	if (spread->cascaded.window.flight_bytes > 0)
		cascade_note_rival(&spread->cascade, bytes, clock_raw_ns());
}

uint64_t spread_cascaded_bytes(const struct spread *spread)
{
	return spread->cascaded_bytes;
}

uint32_t spread_proven_peer(struct spread *spread)
{
	struct cascade_route route = fitting_peers(spread);

	cascade_sort(runtime_self(spread->rt), &route);
	for (uint32_t i = 0; i + 1 < route.count; i++)
		if (cascade_is_proven(
			    &receiver_of(spread, route.nodes[i])->standing))
			return route.nodes[i];
	return 0;
}

struct spread *spread_new(const struct runtime *rt,
			  const struct members *members,
			  struct cluster *cluster)
{
	struct spread *spread = calloc(1, sizeof(*spread));

	if (!spread)
		return NULL;
	spread->rt = rt;
	spread->members = members;
	spread->cluster = cluster;
	flow_window_init(&spread->cascaded.window, &window_limits);
	ev_init(&spread->turn, on_turn);
	spread->turn.data = spread;
	return spread;
}

void spread_free(struct spread *spread)
{
	struct receiver *receiver;

	cancel_previews_before(spread, INT64_MAX);
	while (spread->cascaded.waiting)
		end_waiting(&spread->cascaded, false);
	while ((receiver = spread->receivers)) {
		while (receiver->direct.waiting)
			end_waiting(&receiver->direct, false);
		spread->receivers = receiver->next;
		free(receiver);
	}
	ev_timer_stop(spread->rt->loop, &spread->turn);
	free(spread);
}
