/* Finds missing chunks on a timer: among those of recent entries, and by a walk
 * over all. */
#include "storaged/data/backfill.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "storaged/peer/cluster.h"
#include "storaged/log/raftd_link.h"
#include "storaged/core/query.h"
#include "storaged/data/fetch.h"
#include "storaged/peer/members.h"
#include "storaged/store/chunks.h"
#include "storaged/store/packs.h"
#include "storaged/store/state.h"

#define TURN_SEC      0.05
#define IDLE_SEC      1.0	      /* less than NAMED_WAIT_NS */
#define STEP_CHUNKS   512	      /* looked at in one turn of the walk, */
#define STEP_NS	      (5 * NS_PER_MS) /* or so long: a look may need the disk */
#define FETCHES_MAX   16
#define NAMED_WAIT_NS (2 * NS_PER_SEC)
#define RETRY_WAIT_NS (10 * NS_PER_SEC)

struct named {
	struct command_piece piece;
	int64_t due_raw_ns;
};

struct backfill {
	struct backfill_deps deps;
	struct ev_timer turn;
	struct named *ring; /* in order of due time */
	size_t first;
	size_t count;
	size_t capacity; /* a power of two, or 0 */

	bool walking;
	uint64_t cursor;
	uint64_t end; /* chunks from here on came after the walk began */
	bool at_end;
	uint64_t unkept; /* when the walk began */
	uint32_t seen;	 /* in this turn */
	int64_t turn_raw_ns;
	uint64_t missing; /* in this walk, or the last; and of those: */
	uint64_t fetched;
	uint64_t failed;
	uint32_t on_their_way;
	int64_t walk_not_before_ns;
	bool again;
	bool incomplete; /* a chunk was missing, and no walk found all since */
	bool caught_up;	 /* a walk sees all that was named before it */
	bool whole;
	bool peer_came; /* since the walk began */
};

static bool is_here(const struct backfill_deps *deps, uint64_t chunk)
{
	return chunk & MACHINE_CHUNK_INLINE ? packs_has(deps->packs, chunk)
					    : chunks_has(deps->chunks, chunk);
}

static void grow(struct backfill *b)
{
	size_t capacity = b->capacity ? b->capacity * 2 : 256;
	struct named *ring = malloc(capacity * sizeof(*ring));

	CHECK(ring != NULL);
	for (size_t i = 0; i < b->count; i++)
		ring[i] = b->ring[(b->first + i) & (b->capacity - 1)];
	free(b->ring);
	b->ring = ring;
	b->first = 0;
	b->capacity = capacity;
}

void backfill_named(struct backfill *b, const struct command_piece *piece)
{
	if (b->count == b->capacity)
		grow(b);
	b->ring[(b->first + b->count++) & (b->capacity - 1)] = (struct named){
		.piece = *piece, .due_raw_ns = clock_raw_ns() + NAMED_WAIT_NS};
}

/* A new walk finds the chunks that could not be fetched. */
static void walk_again(struct backfill *b)
{
	b->incomplete = true;
	if (b->again)
		return;
	b->again = true;
	b->walk_not_before_ns =
		b->peer_came ? 0 : clock_raw_ns() + RETRY_WAIT_NS;
}

static void named_done(void *ctx, enum rfs_err err, const uint8_t *data,
		       uint32_t bytes)
{
	struct backfill *b = ctx;

	(void)data;
	(void)bytes;
	if (err != RFS_ERR_OK)
		walk_again(b);
}

/* A full disk could not keep it: a walk finds it once there is room. */
static void fetch_named(struct backfill *b, const struct command_piece *piece)
{
	if (*b->deps.disk_full) {
		b->incomplete = b->again = true;
		return;
	}
	fetch_chunk(b->deps.fetch, piece->chunk, piece->sha256, piece->bytes,
		    named_done, b);
}

static void look_at_named(struct backfill *b)
{
	int64_t now_ns = clock_raw_ns();

	while (b->count > 0 && fetch_active(b->deps.fetch) < FETCHES_MAX) {
		const struct named *named = &b->ring[b->first];

		if (named->due_raw_ns > now_ns)
			return;
		if (!is_here(&b->deps, named->piece.chunk))
			fetch_named(b, &named->piece);
		b->first = (b->first + 1) & (b->capacity - 1);
		b->count--;
	}
}

static void walk_fetched(void *ctx, enum rfs_err err, const uint8_t *data,
			 uint32_t bytes)
{
	struct backfill *b = ctx;

	(void)data;
	(void)bytes;
	b->on_their_way--;
	b->failed += err != RFS_ERR_OK;
	b->fetched += err == RFS_ERR_OK;
	/* One ended: the next may begin at once. */
	ev_feed_event(b->deps.rt->loop, &b->turn, EV_TIMER);
}

static bool walk_one(void *ctx, uint64_t chunk, const struct query_chunk *known)
{
	struct backfill *b = ctx;

	if (chunk >= b->end) {
		b->at_end = true;
		return false;
	}
	if (fetch_active(b->deps.fetch) >= FETCHES_MAX ||
	    b->seen >= STEP_CHUNKS ||
	    (b->seen > 0 && clock_raw_ns() - b->turn_raw_ns > STEP_NS))
		return false;
	b->seen++;
	b->cursor = chunk + 1;
	if (is_here(&b->deps, chunk))
		return true;
	b->missing++;
	b->incomplete = true;
	b->on_their_way++;
	fetch_chunk(b->deps.fetch, chunk, known->sha256, known->bytes,
		    walk_fetched, b);
	return true;
}

static void set_whole(struct backfill *b, bool whole)
{
	if (whole == b->whole)
		return;
	b->whole = whole;
	raftd_link_set_filling(b->deps.raftd_link, !whole);
}

/* A chunk that none of them has will not be found by a later walk either,
 * unless a node returns with it: do not wait for ever. */
static bool enough_were_asked(const struct backfill *b)
{
	const struct members *members = b->deps.members;
	uint32_t set = 0;

	for (uint32_t i = 0; i < members->count; i++) {
		uint32_t id = members->list[i].node.id;

		if (id == runtime_self(b->deps.rt) ||
		    cluster_is_connected(b->deps.cluster, id))
			set |= UINT32_C(1) << i;
	}
	return !b->peer_came && members_decide(members, set);
}

static void end_walk(struct backfill *b)
{
	b->walking = false;
	b->incomplete = b->again;
	if (b->missing > 0)
		log_notice("backfill: %" PRIu64 " chunks were missing, %" PRIu64
			   " still are",
			   b->missing, b->failed);
	/* Data lost during the walk may lie where it had already looked, or
	 * beyond its end. */
	if (state_unkept_count(b->deps.state) > b->unkept) {
		walk_again(b);
		return;
	}
	if (b->failed > 0)
		walk_again(b);
	else
		state_unkept_reset(b->deps.state);
	/* The log may still have what no peer has. */
	if (b->failed > 0 && b->caught_up && !*b->deps.disk_full &&
	    enough_were_asked(b) && state_must_replay(b->deps.state))
		runtime_fail(b->deps.rt, RFS_ERR_CORRUPT);
	if (b->caught_up && (b->failed == 0 || enough_were_asked(b)))
		set_whole(b, true);
}

static void walk(struct backfill *b)
{
	uint64_t before = b->cursor;
	struct kv kv;

	if (state_begin_read(b->deps.state, &kv) != RFS_ERR_OK)
		return;
	b->seen = 0;
	b->turn_raw_ns = clock_raw_ns();
	enum rfs_err err = query_chunks(&kv, b->cursor, walk_one, b);
	state_end_read(b->deps.state, &kv);
	if (b->cursor == before && fetch_active(b->deps.fetch) < FETCHES_MAX)
		b->at_end = true;
	if (err != RFS_ERR_OK || (b->at_end && b->on_their_way == 0))
		end_walk(b);
}

static bool may_walk(struct backfill *b)
{
	const struct members *members = b->deps.members;

	for (uint32_t i = 0; i < members->count; i++)
		if (cluster_is_connected(b->deps.cluster,
					 members->list[i].node.id))
			return true;
	return members->count == 1;
}

/* Data in a log entry is kept when the entry is applied. A walk that also
 * looked at what clients write meanwhile would never end, and the node would
 * never count as whole. */
static uint64_t end_now(const struct backfill *b)
{
	return MACHINE_CHUNK_INLINE | (state_applied(b->deps.state) + 1) << 8;
}

static void begin_walk(struct backfill *b)
{
	b->again = false;
	b->walking = true;
	b->peer_came = false;
	b->cursor = 0;
	b->end = end_now(b);
	b->at_end = false;
	b->unkept = state_unkept_count(b->deps.state);
	b->missing = 0;
	b->fetched = 0;
	b->failed = 0;
}

static void pace_turns(struct backfill *b)
{
	const bool has_work = b->walking || b->again || b->count > 0;

	b->turn.repeat = has_work ? TURN_SEC : IDLE_SEC;
	ev_timer_again(b->deps.rt->loop, &b->turn);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct backfill *b = timer->data;

	(void)loop;
	(void)events;
	look_at_named(b);
	if (!b->walking && !*b->deps.disk_full &&
	    (b->again || state_unkept_count(b->deps.state) > 0) &&
	    clock_raw_ns() >= b->walk_not_before_ns && may_walk(b))
		begin_walk(b);
	if (b->walking)
		walk(b);
	pace_turns(b);
}

void backfill_walk(struct backfill *b)
{
	b->caught_up = true;
	if (may_walk(b))
		begin_walk(b);
	else
		b->again = true;
	pace_turns(b);
}

void backfill_restart(struct backfill *b)
{
	b->caught_up = false;
	set_whole(b, false);
}

bool backfill_is_whole(const struct backfill *b)
{
	return b->whole;
}

void backfill_peer_came(struct backfill *b)
{
	b->peer_came = true;
	b->walk_not_before_ns = 0;
}

uint64_t backfill_missing(const struct backfill *b)
{
	return b->missing - b->fetched;
}

bool backfill_has_work(const struct backfill *b)
{
	return b->incomplete || b->again || *b->deps.disk_full ||
	       state_unkept_count(b->deps.state) > 0 ||
	       fetch_active(b->deps.fetch) > 0;
}

bool backfill_lacks(const struct backfill *b, uint64_t chunk)
{
	int64_t now_ns = clock_raw_ns();

	if (is_here(&b->deps, chunk))
		return false;
	for (size_t i = b->count; i-- > 0;) {
		const struct named *named =
			&b->ring[(b->first + i) & (b->capacity - 1)];

		if (named->due_raw_ns <= now_ns)
			break;
		if (named->piece.chunk == chunk)
			return false;
	}
	return true;
}

struct backfill *backfill_new(const struct backfill_deps *deps)
{
	struct backfill *b = calloc(1, sizeof(*b));

	if (!b)
		return NULL;
	b->deps = *deps;
	ev_timer_init(&b->turn, on_turn, TURN_SEC, TURN_SEC);
	b->turn.data = b;
	ev_timer_start(deps->rt->loop, &b->turn);
	return b;
}

void backfill_free(struct backfill *b)
{
	if (!b)
		return;
	ev_timer_stop(b->deps.rt->loop, &b->turn);
	free(b->ring);
	free(b);
}
