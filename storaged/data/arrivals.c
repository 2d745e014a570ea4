/* Collects slices in one block. An arrival holds its connection until this node
 * and all later ones have answered. */
#include "storaged/data/arrivals.h"

#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/list.h"
#include "proto/arena.h"
#include "proto/block.h"
#include "storaged/core/query.h"
#include "storaged/data/cache.h"
#include "storaged/data/putqueue.h"
#include "storaged/data/spread.h"
#include "storaged/peer/cluster.h"
#include "storaged/peer/put_lane.h"
#include "storaged/disk/state.h"

#define SWEEP_SEC 1.0

struct arrival {
	struct put put;		     /* first: a put is its arrival */
	struct arrival *prev, *next; /* while slices are missing */
	struct arrivals *arrivals;
	struct inbound *in;
	uint64_t id; /* the sender's */
	struct put_chunk chunk;
	void *block; /* NULL: this node has answered */
	uint8_t *data;
	uint32_t arrived_bytes;
	struct pass *onward; /* NULL: no later node will answer */
	uint8_t head[CHUNKFILE_HEAD_BYTES];
};

struct arrivals {
	struct arrivals_deps deps;
	struct arrival *partial;
	struct ev_timer sweep; /* runs while there are partial ones */
	/* The last chunk that was passed on went between these nodes. */
	uint32_t from_node, to_node;
};

/* --- replies. One is lost only with its connection. --- */

static void reply(struct inbound *in, uint64_t id, uint64_t mark,
		  const struct put_news *news)
{
	DistributedFs__ChunkPutDone done = DISTRIBUTED_FS__CHUNK_PUT_DONE__INIT;

	done.id = id;
	done.mark = mark;
	done.kind = news->kind;
	done.node = news->node;
	done.err = news->err;
	if (news->kind == PUT_ANSWERED && news->err == RFS_ERR_OK) {
		done.sha256.data = (uint8_t *)news->sha256;
		done.sha256.len = HASH_BYTES;
	}
	if (news->kind == PUT_ARRIVED)
		(void)!inbound_send_lazily(in, FRAME_STORAGE_CHUNK_PUT_DONE,
					   &done.base);
	else
		(void)!inbound_send(in, FRAME_STORAGE_CHUNK_PUT_DONE,
				    &done.base);
}

static void tell(const struct arrival *arrival, struct put_news news)
{
	reply(arrival->in, arrival->id, 0, &news);
}

static void free_if_answered(struct arrival *arrival)
{
	if (arrival->block || arrival->onward)
		return;
	inbound_release(arrival->in, 0);
	free(arrival);
}

static void answer(struct arrival *arrival, enum rfs_err err)
{
	tell(arrival, (struct put_news){.err = err,
					.sha256 = arrival->put.chunk.sha256});
	block_give(arrival->block);
	arrival->block = NULL;
	inbound_release(arrival->in, arrival->chunk.bytes);
	free_if_answered(arrival);
}

/* --- this node's copy --- */

static void on_stored(struct put *put)
{
	answer((struct arrival *)put, put->chunk.err);
}

/* A file under an id that the uploader may still name is from a lost history.
 */
static bool find_owner(void *ctx, const struct query_grant *grant)
{
	struct arrival *arrival = ctx;

	if (arrival->chunk.id - grant->first >= grant->count)
		return true;
	arrival->put.chunk.supersedes = grant->node == arrival->chunk.uploader;
	return false;
}

/* A chunk is only taken in under a grant this node has applied: then no sweep
 * can mistake it for one that was freed, and none comes back after that. */
static enum rfs_err may_store(struct arrival *arrival)
{
	const struct arrivals_deps *deps = &arrival->arrivals->deps;
	const enum room_answer room =
		cache_admit(deps->cache, arrival->chunk.bytes);
	struct query_chunk known;
	struct kv kv;

	if (arrival->chunk.id & MACHINE_CHUNK_INLINE)
		return RFS_ERR_INVALID;
	if (room == ROOM_NO &&
	    !(arrival->chunk.is_accepted && cache_admits_accepted(deps->cache)))
		return RFS_ERR_NOSPC;
	/* One connection may bring the chunks of all members. */
	if (room == ROOM_WAIT ||
	    arrival->in->held_bytes >
		    deps->members->count * PUT_LANE_OWED_BYTES)
		return RFS_ERR_BUSY;
	enum rfs_err err = state_begin_read(deps->state, &kv);
	if (err != RFS_ERR_OK)
		return err;
	err = query_chunk(&kv, arrival->chunk.id, &known);
	if (err == RFS_ERR_OK && known.state == QUERY_CHUNK_GRANTED)
		err = query_grants(&kv, find_owner, arrival);
	state_end_read(deps->state, &kv);
	if (err == RFS_ERR_OK && known.state == QUERY_CHUNK_UNKNOWN)
		err = RFS_ERR_BUSY;
	return err;
}

static void store(struct arrival *arrival)
{
	DL_DELETE(arrival->arrivals->partial, arrival);
	arrival->put.staged = arrival->chunk.staged;
	arrival->put.done = on_stored;
	arrival->put.chunk = (struct chunk_put){
		.id = arrival->chunk.id,
		.data = arrival->data,
		.bytes = arrival->chunk.bytes,
		.head = arrival->chunk.head,
		.uncached = true,
	};
	const enum rfs_err err = may_store(arrival);

	if (err == RFS_ERR_OK)
		putqueue_add(arrival->arrivals->deps.putqueue, &arrival->put);
	else
		answer(arrival, err);
}

/* --- the later nodes --- */

static void on_news(void *ctx, const struct put_news *news)
{
	struct arrival *arrival = ctx;

	tell(arrival, *news);
	if (news->is_last)
		arrival->onward = NULL;
	free_if_answered(arrival);
}

static void open_onward(struct arrival *arrival,
			const DistributedFs__ChunkPut *first)
{
	struct arrivals *arrivals = arrival->arrivals;
	struct cascade_route route = {.count = (uint32_t)first->n_onward};
	struct put_lane *lane =
		cluster_puts(arrivals->deps.cluster, first->onward[0]);

	memcpy(route.nodes, first->onward, route.count * sizeof(*route.nodes));
	arrivals->from_node = arrival->in->link->node.id;
	arrivals->to_node = route.nodes[0];
	if (lane)
		arrival->onward = put_lane_open(lane, &arrival->chunk, &route,
						on_news, arrival);
	if (arrival->onward)
		return;
	tell(arrival,
	     (struct put_news){.kind = PUT_SLOW, .node = route.nodes[0]});
	for (uint32_t i = 0; i < route.count; i++)
		tell(arrival, (struct put_news){.node = route.nodes[i],
						.err = RFS_ERR_CLOSED});
}

/* The uploader may learn the pace only after its chunks have passed here. */
static void pass_pace_on(const struct arrivals *arrivals,
			 const struct inbound *in, uint64_t bytes_per_sec)
{
	struct put_lane *lane =
		cluster_puts(arrivals->deps.cluster, arrivals->to_node);

	if (lane && in->link->node.id == arrivals->from_node)
		put_lane_set_pace(lane, bytes_per_sec);
}

/* --- slices --- */

/* A large chunk in one slice stays in the block in which it arrived. */
static void take_block(struct arrival *arrival,
		       const DistributedFs__ChunkPut *first)
{
	void *held = arena_held_block(first);
	size_t capacity;

	if (held && first->data.len == arrival->chunk.bytes &&
	    (uintptr_t)first->data.data - (uintptr_t)held <
		    block_capacity(held)) {
		block_hold(held);
		arrival->block = held;
		arrival->data = first->data.data;
	} else {
		arrival->block = block_take(arrival->chunk.bytes, &capacity);
		CHECK(arrival->block != NULL);
		arrival->data = arrival->block;
	}
	inbound_hold(arrival->in, arrival->chunk.bytes);
}

/* NULL: it is refused. */
static struct arrival *begin(struct arrivals *arrivals, struct inbound *in,
			     const DistributedFs__ChunkPut *first)
{
	const size_t bytes = first->mark ? first->chunk_bytes : first->data.len;

	if (bytes < first->data.len || bytes > COMMAND_CHUNK_MAX_BYTES ||
	    first->n_onward >= CASCADE_NODES_MAX) {
		reply(in, first->id, 0,
		      &(struct put_news){.err = RFS_ERR_INVALID});
		return NULL;
	}
	struct arrival *arrival = calloc(1, sizeof(*arrival));

	CHECK(arrival != NULL);
	arrival->arrivals = arrivals;
	arrival->in = in;
	arrival->id = first->id;
	arrival->chunk.bytes = (uint32_t)bytes;
	arrival->chunk.is_arriving = true;
	inbound_hold(in, 0);
	take_block(arrival, first);
	DL_APPEND(arrivals->partial, arrival);
	spread_note_rival(arrivals->deps.spread, arrival->chunk.bytes);
	if (first->n_onward > 0)
		open_onward(arrival, first);
	return arrival;
}

static void drop_partial(struct arrival *arrival)
{
	DL_DELETE(arrival->arrivals->partial, arrival);
	if (arrival->onward)
		put_lane_cancel(arrival->onward);
	arrival->onward = NULL;
	answer(arrival, RFS_ERR_CLOSED);
}

static void identify(struct arrival *arrival,
		     const DistributedFs__ChunkPut *last)
{
	struct put_chunk *chunk = &arrival->chunk;

	chunk->id = last->chunk;
	chunk->staged = last->staged;
	chunk->is_accepted = last->accepted;
	chunk->uploader =
		last->mark ? last->uploader : arrival->in->link->node.id;
	if (last->head.len == 0 || last->head.len > sizeof(arrival->head))
		return;
	memcpy(arrival->head, last->head.data, last->head.len);
	chunk->head = (struct bytes){arrival->head, last->head.len};
}

/* True: it was the last one. */
static bool add_slice(struct arrival *arrival,
		      const DistributedFs__ChunkPut *slice)
{
	uint8_t *at = arrival->data + arrival->arrived_bytes;
	const size_t bytes = slice->data.len;

	if (bytes == 0 || slice->offset != arrival->arrived_bytes ||
	    bytes > arrival->chunk.bytes - arrival->arrived_bytes) {
		drop_partial(arrival);
		return false;
	}
	if (at != slice->data.data)
		memcpy(at, slice->data.data, bytes);
	arrival->arrived_bytes += (uint32_t)bytes;
	const bool is_last = arrival->arrived_bytes == arrival->chunk.bytes;

	if (is_last)
		identify(arrival, slice);
	if (arrival->onward)
		put_lane_send(arrival->onward,
			      &(struct loan){arrival->block, {at, bytes}});
	return is_last;
}

void arrivals_take(struct arrivals *arrivals, struct inbound *in,
		   const DistributedFs__ChunkPut *slice)
{
	struct arrival *arrival;

	DL_FOREACH (arrivals->partial, arrival)
		if (arrival->in == in && arrival->id == slice->id)
			break;
	if (!arrival && slice->offset == 0 && slice->data.len > 0)
		arrival = begin(arrivals, in, slice);
	pass_pace_on(arrivals, in, slice->pace);
	const bool is_whole = arrival && add_slice(arrival, slice);

	if (slice->mark)
		reply(in, is_whole ? slice->id : 0, slice->mark,
		      &(struct put_news){.kind = PUT_ARRIVED});
	if (is_whole)
		store(arrival);
	if (arrivals->partial && !ev_is_active(&arrivals->sweep))
		ev_timer_again(arrivals->deps.rt->loop, &arrivals->sweep);
}

static void on_sweep(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	const struct arrivals *arrivals = timer->data;
	struct arrival *arrival, *next;

	(void)events;
	DL_FOREACH_SAFE (arrivals->partial, arrival, next)
		if (!arrival->in->conn)
			drop_partial(arrival);
	if (!arrivals->partial)
		ev_timer_stop(loop, timer);
}

struct arrivals *arrivals_new(const struct arrivals_deps *deps)
{
	struct arrivals *arrivals = calloc(1, sizeof(*arrivals));

	if (!arrivals)
		return NULL;
	arrivals->deps = *deps;
	ev_timer_init(&arrivals->sweep, on_sweep, SWEEP_SEC, SWEEP_SEC);
	arrivals->sweep.data = arrivals;
	return arrivals;
}

void arrivals_free(struct arrivals *arrivals)
{
	struct arrival *arrival, *next;

	if (!arrivals)
		return;
	DL_FOREACH_SAFE (arrivals->partial, arrival, next)
		drop_partial(arrival);
	ev_timer_stop(arrivals->deps.rt->loop, &arrivals->sweep);
	free(arrivals);
}
