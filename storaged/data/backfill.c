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
#include "storaged/data/ledger.h"
#include "storaged/log/checkpoint.h"
#include "storaged/data/cache.h"
#include "storaged/peer/members.h"
#include "storaged/store/state.h"

#define TURN_SEC	0.05
#define IDLE_SEC	1.0		/* less than NAMED_WAIT_NS */
#define STEP_CHUNKS	512		/* looked at in one turn of the walk, */
#define STEP_NS		(5 * NS_PER_MS) /* or so long: a look may need the disk */
#define FETCHES_MAX	16
#define NAMED_WAIT_NS	(2 * NS_PER_SEC)
#define RETRY_WAIT_NS	(10 * NS_PER_SEC)
#define RETRY_DOUBLINGS 5u /* while objects are damaged */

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
	uint64_t unkept;  /* when the walk began */
	uint64_t missing; /* in this walk, or the last; and of those: */
	uint64_t fetched;
	uint64_t failed;
	uint64_t lost_count; /* the last walk found them on no node */
	uint32_t on_their_way;
	int64_t walk_not_before_ns;
	bool again;
	bool incomplete; /* a chunk was missing, and no walk found all since */
	bool caught_up;	 /* a walk sees all that was named before it */
	bool whole;
	bool is_filled;	 /* as raftd was told */
	bool is_syncing; /* the packs */
	uint64_t syncs_before;
	bool peer_came; /* since the walk began */

	struct {
		enum catalog_mode mode;
		uint64_t mode_index;
		uint64_t damaged_count;
		bool has_queued_all; /* each chunk waits or has a place */
	} store;
	uint64_t failed_stored; /* of `failed`: they have a place there */
	uint64_t failed_logged; /* or else a replay of the log brings them */
	uint32_t doublings;
	uint64_t walks;	    /* begun */
	bool may_find_all;  /* RETURNING: this walk can prove it, */
	bool has_found_all; /* and has */
};

/* The object store does not stand in for it, and it is not here. */
static bool is_missing(const struct backfill *b, struct kv *kv, uint64_t chunk)
{
	return !(b->store.mode != CATALOG_OFF &&
		 catalog_may_evict(kv, chunk)) &&
	       !cache_is_here(b->deps.cache, chunk);
}

static bool has_place(struct kv *kv, uint64_t chunk)
{
	struct catalog_object object;
	struct catalog_place place;

	return catalog_find(kv, chunk, &place, &object) == RFS_ERR_OK;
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
		b->peer_came ? 0
			     : clock_raw_ns() + (RETRY_WAIT_NS << b->doublings);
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
	if (*b->deps.disk_full || !cache_has_room(b->deps.cache)) {
		b->incomplete = b->again = true;
		ledger_failed(b->deps.ledger, piece->chunk, false);
		return;
	}
	fetch_to_keep(b->deps.fetch, piece->chunk, piece->sha256, piece->bytes,
		      named_done, b);
}

static void look_at_named(struct backfill *b, struct kv *kv)
{
	int64_t now_ns = clock_raw_ns();

	while (b->count > 0 && fetch_active(b->deps.fetch) < FETCHES_MAX) {
		const struct named *named = &b->ring[b->first];

		if (named->due_raw_ns > now_ns)
			return;
		if (is_missing(b, kv, named->piece.chunk))
			fetch_named(b, &named->piece);
		b->first = (b->first + 1) & (b->capacity - 1);
		b->count--;
	}
}

/* --- the ledger --- */

void backfill_wake(struct backfill *b)
{
	ev_feed_event(b->deps.rt->loop, &b->turn, EV_TIMER);
}

static void on_repaired(void *ctx, enum rfs_err err, const uint8_t *data,
			uint32_t bytes)
{
	(void)err;
	(void)data;
	(void)bytes;
	backfill_wake(ctx);
}

static void repair(struct backfill *b, struct kv *kv, uint64_t chunk)
{
	const bool is_here = cache_is_here(b->deps.cache, chunk);
	struct query_chunk known;
	const enum rfs_err err = query_chunk(kv, chunk, &known);

	if (err == RFS_ERR_OK && (known.state != QUERY_CHUNK_USED ||
				  (!is_here && !is_missing(b, kv, chunk))))
		ledger_clear(b->deps.ledger, chunk);
	else if (err != RFS_ERR_OK ||
		 (!is_here &&
		  (*b->deps.disk_full || !cache_has_room(b->deps.cache))))
		ledger_failed(b->deps.ledger, chunk, false);
	else
		fetch_to_keep(b->deps.fetch, chunk, known.sha256, known.bytes,
			      on_repaired, b);
}

/* A state that is behind does not know which chunks are in use. */
static void repair_due(struct backfill *b, struct kv *kv)
{
	uint64_t chunk;

	for (uint32_t i = 0; i < STEP_CHUNKS && b->caught_up &&
			     !state_went_back(b->deps.state) &&
			     fetch_active(b->deps.fetch) < FETCHES_MAX &&
			     ledger_take_due(b->deps.ledger, &chunk);
	     i++)
		repair(b, kv, chunk);
}

/* The log does not stand in for a small chunk that was fetched. */
static void sync_fetched(struct backfill *b)
{
	struct checkpoint *checkpoint = b->deps.checkpoint;
	struct ledger *ledger = b->deps.ledger;

	if (checkpoint_is_running(checkpoint))
		return;
	const bool has_failed =
		b->is_syncing &&
		checkpoint_pack_syncs(checkpoint) == b->syncs_before;

	b->is_syncing = ledger->has_unsynced && !has_failed && !b->walking;
	ledger->has_unsynced =
		!b->is_syncing && (ledger->has_unsynced || has_failed);
	b->syncs_before = checkpoint_pack_syncs(checkpoint);
	if (b->is_syncing)
		checkpoint_sync_packs(checkpoint);
}

static void tell_raftd(struct backfill *b)
{
	const struct ledger *ledger = b->deps.ledger;
	const bool is_filled =
		b->whole && ledger->overflows == 0 && !ledger->has_unsynced &&
		!b->is_syncing &&
		ledger_list(ledger, true, NULL) == ledger_count(ledger);

	if (is_filled != b->is_filled)
		raftd_link_set_filling(b->deps.raftd_link, !is_filled);
	b->is_filled = is_filled;
}

/* --- the walk --- */

static void walk_fetched(void *ctx, enum rfs_err err, const uint8_t *data,
			 uint32_t bytes)
{
	struct backfill *b = ctx;

	(void)data;
	(void)bytes;
	b->on_their_way--;
	b->failed += err != RFS_ERR_OK;
	b->fetched += err == RFS_ERR_OK;
	backfill_wake(b);
}

static void stored_fetched(void *ctx, enum rfs_err err, const uint8_t *data,
			   uint32_t bytes)
{
	struct backfill *b = ctx;

	b->failed_stored += err != RFS_ERR_OK;
	walk_fetched(ctx, err, data, bytes);
}

static void logged_fetched(void *ctx, enum rfs_err err, const uint8_t *data,
			   uint32_t bytes)
{
	struct backfill *b = ctx;

	b->failed_logged += err != RFS_ERR_OK;
	walk_fetched(ctx, err, data, bytes);
}

/* Its data came in an entry after the newest checkpoint. */
static bool is_in_log(const struct backfill *b, uint64_t chunk)
{
	return chunk & MACHINE_CHUNK_INLINE &&
	       (chunk & ~MACHINE_CHUNK_INLINE) >> 8 >
		       checkpoint_newest(b->deps.checkpoint)->index;
}

/* False: the walk does not get past this chunk in this turn. */
static bool walk_one(struct backfill *b, struct kv *kv, uint64_t chunk,
		     const struct query_chunk *known)
{
	if (fetch_active(b->deps.fetch) >= FETCHES_MAX)
		return false;
	if (!is_missing(b, kv, chunk))
		return true;
	b->incomplete = true;
	if (!cache_has_room(b->deps.cache))
		return false;
	b->missing++;
	b->on_their_way++;
	fetch_to_keep(b->deps.fetch, chunk, known->sha256, known->bytes,
		      has_place(kv, chunk)  ? stored_fetched
		      : is_in_log(b, chunk) ? logged_fetched
					    : walk_fetched,
		      b);
	return true;
}

struct next {
	uint64_t chunk; /* UINT64_MAX: there is none */
	struct query_chunk known;
};

static bool take_first(void *ctx, uint64_t chunk,
		       const struct query_chunk *known)
{
	*(struct next *)ctx = (struct next){chunk, *known};
	return false;
}

/* While the store has all other chunks, only the waiting ones are looked at. */
static enum rfs_err find_next(const struct backfill *b, struct kv *kv,
			      struct next *next)
{
	uint64_t from = b->cursor;

	next->chunk = UINT64_MAX;
	if (b->store.mode == CATALOG_ON && b->store.has_queued_all &&
	    b->store.damaged_count == 0) {
		from -= from > 0;
		if (!catalog_next_waiting(kv, &from))
			return kv->failed ? RFS_ERR_IO : RFS_ERR_OK;
	}
	return query_chunks(kv, from, take_first, next);
}

static void set_whole(struct backfill *b, bool whole)
{
	b->whole = whole;
	tell_raftd(b);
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
	b->lost_count = enough_were_asked(b) ? b->failed : 0;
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
	/* A lost chunk or a damaged object must not stop checkpoints. */
	const bool log_may_help = b->failed_logged > 0;

	if (b->failed > b->failed_stored || b->failed == 0 ||
	    b->store.damaged_count == 0)
		b->doublings = 0;
	else if (b->doublings < RETRY_DOUBLINGS)
		b->doublings++;
	if (b->failed > 0)
		walk_again(b);
	if (!log_may_help)
		state_unkept_reset(b->deps.state);
	b->has_found_all = b->may_find_all && b->missing == 0;
	/* A fetched chunk may not have been kept: another walk tells. */
	b->again |= b->store.mode == CATALOG_RETURNING && !b->has_found_all;
	/* The log may still have what no peer has. */
	if (log_may_help && b->caught_up && !*b->deps.disk_full &&
	    enough_were_asked(b) && state_must_replay(b->deps.state))
		runtime_fail(b->deps.rt, RFS_ERR_CORRUPT);
	if (b->caught_up && (b->failed == 0 || enough_were_asked(b)))
		set_whole(b, true);
}

/* True: the walk is over. */
static bool walk(struct backfill *b, struct kv *kv)
{
	const int64_t until_raw_ns = clock_raw_ns() + STEP_NS;
	struct next next;

	for (uint32_t i = 0; i < STEP_CHUNKS && !b->at_end; i++) {
		if (find_next(b, kv, &next) != RFS_ERR_OK) {
			b->may_find_all = false;
			return true;
		}
		b->at_end = next.chunk >= b->end;
		if (b->at_end || !walk_one(b, kv, next.chunk, &next.known))
			break;
		b->cursor = next.chunk + 1;
		if (clock_raw_ns() > until_raw_ns)
			break;
	}
	return b->at_end && b->on_their_way == 0;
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
	b->failed_stored = 0;
	b->failed_logged = 0;
	b->walks++;
	b->has_found_all = false;
	b->may_find_all = b->store.mode == CATALOG_RETURNING && b->caught_up &&
			  b->on_their_way == 0 &&
			  !cache_is_evicting(b->deps.cache);
}

/* With another mode or a damaged object, other chunks are needed here. */
static void follow_store(struct backfill *b, struct kv *kv)
{
	struct catalog catalog;

	if (catalog_load(kv, &catalog) != RFS_ERR_OK)
		return;
	if (catalog.mode_index != b->store.mode_index ||
	    catalog.damaged_count != b->store.damaged_count) {
		b->again |= b->caught_up;
		b->walk_not_before_ns = 0;
		b->may_find_all = b->has_found_all = false;
	}
	b->store.mode = catalog.mode;
	b->store.mode_index = catalog.mode_index;
	b->store.damaged_count = catalog.damaged_count;
	b->store.has_queued_all = catalog.scanned_below == UINT64_MAX;
}

static void pace_turns(struct backfill *b)
{
	const bool has_work = b->walking || b->again || b->count > 0 ||
			      b->is_syncing ||
			      b->deps.ledger->untried_count > 0;

	b->turn.repeat = has_work ? TURN_SEC : IDLE_SEC;
	ev_timer_again(b->deps.rt->loop, &b->turn);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct backfill *b = timer->data;
	struct kv kv;

	(void)loop;
	(void)events;
	if (state_begin_read(b->deps.state, &kv) != RFS_ERR_OK)
		return;
	follow_store(b, &kv);
	look_at_named(b, &kv);
	repair_due(b, &kv);
	if (!b->walking && !*b->deps.disk_full &&
	    (b->again || state_unkept_count(b->deps.state) > 0) &&
	    clock_raw_ns() >= b->walk_not_before_ns && may_walk(b))
		begin_walk(b);
	if (state_went_back(b->deps.state))
		b->may_find_all = false;
	const bool is_over = b->walking && walk(b, &kv);

	state_end_read(b->deps.state, &kv);
	if (is_over)
		end_walk(b);
	sync_fetched(b);
	tell_raftd(b);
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
	b->caught_up = b->may_find_all = b->has_found_all = false;
	set_whole(b, false);
}

bool backfill_lacks_only_lost(const struct backfill *b)
{
	return backfill_missing(b) <= b->lost_count;
}

bool backfill_is_whole(const struct backfill *b)
{
	return b->whole;
}

uint64_t backfill_found_all(const struct backfill *b, uint64_t mode_index)
{
	return b->has_found_all && b->store.mode_index == mode_index &&
			       state_unkept_count(b->deps.state) == 0 &&
			       ledger_count(b->deps.ledger) == 0 &&
			       !state_went_back(b->deps.state)
		       ? b->walks
		       : 0;
}

void backfill_settle(struct backfill *b)
{
	for (size_t i = 0; i < b->count; i++) {
		const uint64_t chunk =
			b->ring[(b->first + i) & (b->capacity - 1)].piece.chunk;

		if (!cache_is_here(b->deps.cache, chunk))
			ledger_note(b->deps.ledger, chunk);
	}
	ledger_retry_all(b->deps.ledger);
	backfill_wake(b);
}

bool backfill_is_working(const struct backfill *b)
{
	const struct ledger *ledger = b->deps.ledger;

	if (ledger->untried_count > 0)
		return true;
	return !*b->deps.disk_full && cache_has_room(b->deps.cache) &&
	       (ledger->has_unsynced || b->is_syncing ||
		(!b->whole && b->walking));
}

void backfill_peer_came(struct backfill *b)
{
	ledger_retry_all(b->deps.ledger);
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
	       ledger_count(b->deps.ledger) > 0 ||
	       state_unkept_count(b->deps.state) > 0 ||
	       fetch_active(b->deps.fetch) > 0;
}

bool backfill_lacks(const struct backfill *b, struct kv *kv, uint64_t chunk)
{
	int64_t now_ns = clock_raw_ns();

	if (!is_missing(b, kv, chunk))
		return ledger_has(b->deps.ledger, chunk) &&
		       cache_is_here(b->deps.cache, chunk);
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
