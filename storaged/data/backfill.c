/* Finds missing chunks on a timer: among those of recent entries, and by a walk
 * over the unproven ids. Each such id is in one of these places:
 *
 *	unnamed --an entry--> ring ----------> wanted --> proven
 *	   |                   | full           ^  | failed
 *	   '--a base--------> todo --> ahead ---'  '--> todo
 */
#include "storaged/data/backfill.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"
#include "storaged/peer/cluster.h"
#include "storaged/log/raftd_link.h"
#include "storaged/core/query.h"
#include "storaged/core/record/meta.h"
#include "storaged/counters.h"
#include "storaged/data/fetch.h"
#include "storaged/data/bad_chunks.h"
#include "storaged/log/checkpoint.h"
#include "storaged/data/cache.h"
#include "storaged/data/copy_check.h"
#include "storaged/peer/members.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/state.h"

#define TURN_SEC	  0.05
#define IDLE_SEC	  1.0  /* less than NAMED_WAIT_NS */
#define STEP_CHUNKS	  4096 /* looked at in one turn of the walk, */
#define STEP_NS		  (5 * NS_PER_MS) /* or so long: a look may need the disk */
#define NAMED_WAIT_NS	  (2 * NS_PER_SEC)
#define RETRY_WAIT_NS	  (10 * NS_PER_SEC)
#define RETRY_DOUBLINGS	  5u /* while objects are damaged */
#define NAMED_MAX	  16384u
#define WANTED_MAX	  64u
#define AWAY_NS		  (5 * NS_PER_SEC) /* see count_expected() */
#define NOTE_NS		  (500 * NS_PER_MS)
#define NOTE_SYNC_NS	  (60 * NS_PER_SEC)
#define ROLE_SHIFT	  62 /* in packnote.store_mode_index */
#define SAMPLE_RUNS	  16u
#define SAMPLE_RUN_CHUNKS 16u

/* A fetch under way. */
struct wanted {
	struct backfill *backfill; /* NULL: the slot is free */
	uint64_t chunk;
	uint64_t walk;	/* its number; 0: an entry has named the chunk */
	bool has_place; /* in the object store */
};

struct named {
	uint64_t chunk;
	uint8_t sha256[HASH_BYTES];
	int64_t due_raw_ns;
};

struct backfill {
	struct backfill_deps deps;
	struct ev_timer turn;
	struct named *ring; /* in order of due time */
	size_t first;
	size_t count;
	size_t capacity;       /* a power of two, or 0 */
	size_t settling_count; /* of the first ones: somebody waits for them */
	struct copy_check *ring_check, *walk_check;

	struct wanted wanted[WANTED_MAX];
	uint32_t wanted_count;

	struct id_spans unnamed; /* later entries may name them */
	struct id_spans stored;	 /* the unproven ones at the start */
	struct id_spans todo;	 /* for the next walk */
	struct id_spans ahead;	 /* of this walk */
	int64_t noted_raw_ns;
	int64_t sync_raw_ns; /* the note should be stored by then; 0: no need */
	int64_t turn_raw_ns, away_until_raw_ns;
	bool has_sampled;
	bool is_full; /* the disk, at the last turn */
	bool is_out;  /* the disk of the chunks, at the last turn */
	uint64_t walked_count;

	bool walking;
	bool is_stuck;	  /* the walk lacks room or a peer for a chunk */
	uint64_t end;	  /* chunks from here on came after the walk began */
	uint64_t missing; /* in this walk, or the last; and of those: */
	uint64_t fetched;
	uint64_t failed;
	uint64_t lost_count; /* the last walk found them on no node */
	uint32_t on_their_way;
	int64_t walk_not_before_ns;
	bool again;
	bool incomplete; /* a chunk was missing, and no walk found all since */
	bool caught_up;	 /* a walk sees all that was named before it */
	bool covers_all; /* this walk: no doubt came since it began */
	bool whole;
	bool is_filled;	 /* as raftd was told */
	bool is_syncing; /* the packs */
	uint64_t syncs_before;
	bool peer_came; /* since the walk began */

	enum role role;	     /* as in the note */
	uint64_t role_syncs; /* the note is stored after so many pack syncs */

	struct {
		enum catalog_mode mode;
		uint64_t mode_index;
		uint64_t damaged_count;
		bool has_queued_all; /* each chunk waits or has a place */
	} store;
	uint64_t failed_stored; /* of `failed`: they have a place there */
	uint32_t doublings;
	uint64_t walks;	    /* begun */
	bool may_find_all;  /* RETURNING: this walk can prove it, */
	bool has_found_all; /* and has */
};

/* This node must keep the chunk. */
static bool is_needed(const struct backfill *b, struct kv *kv, uint64_t chunk)
{
	if (b->role != ROLE_DATA)
		return b->role == ROLE_KEEP_ALL;
	return !(b->store.mode != CATALOG_OFF && catalog_may_evict(kv, chunk));
}

static bool relies_on_store(const struct backfill *b)
{
	return b->role == ROLE_DATA && b->store.mode == CATALOG_ON;
}

static enum role present_role(const struct backfill *b)
{
	return members_role(b->deps.members, runtime_self(b->deps.rt));
}

static bool is_whole_in_role(const struct backfill *b)
{
	return b->whole && b->role == present_role(b);
}

static bool is_missing(const struct backfill *b, struct kv *kv, uint64_t chunk)
{
	return is_needed(b, kv, chunk) && !cache_is_here(b->deps.cache, chunk);
}

enum finding {
	FOUND_PROOF, /* the copy has the state's hash, or none is needed */
	FOUND_NONE,
	FOUND_WRONG,
	FOUND_UNREAD,
};

static enum finding look_for(const struct backfill *b, struct copy_check *check,
			     struct kv *kv, uint64_t chunk,
			     const struct query_chunk *known)
{
	if (!is_needed(b, kv, chunk))
		return FOUND_PROOF;
	/* A worker looks first: the loop must not wait for a hard disk. */
	if (b->deps.rt->config->chunk_dir[0] != '\0' &&
	    !(chunk & MACHINE_CHUNK_INLINE) &&
	    !chunks_are_out(b->deps.chunks) &&
	    copy_check_find(check, chunk, known->sha256) == COPY_CHECK_UNKNOWN)
		return FOUND_UNREAD;
	if (!cache_is_here(b->deps.cache, chunk))
		return FOUND_NONE;
	const enum copy_check_result result =
		copy_check_find(check, chunk, known->sha256);

	if (result == COPY_CHECK_UNKNOWN)
		return FOUND_UNREAD;
	return result == COPY_CHECK_MATCHES ? FOUND_PROOF : FOUND_WRONG;
}

static void note_wrong(struct backfill *b, const struct copy_check *check,
		       uint64_t chunk)
{
	if (bad_chunks_has(b->deps.bad_chunks, chunk))
		return;
	log_warn("backfill: chunk %016" PRIx64 " is damaged, or has other "
		 "content; replacing it",
		 chunk);
	b->deps.counters->chunks_bad += !copy_check_was_foreign(check);
	bad_chunks_note(b->deps.bad_chunks, chunk);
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

/* --- unproven ids --- */

/* Chunks of `todo` may be missing, and the bad-chunk list does not name them.
 */
static void need_walk(struct backfill *b)
{
	b->whole = b->covers_all = false;
	b->again |= b->caught_up;
}

void backfill_doubt_all(struct backfill *b)
{
	id_spans_add_all(&b->todo);
	need_walk(b);
}

static bool add_grant(void *ctx, const struct query_grant *grant)
{
	id_spans_add(ctx, grant->first, grant->first + grant->count - 1);
	return true;
}

/* Data in a log entry is kept when the entry is applied. A walk that also
 * looked at what clients write meanwhile would never end, and the node would
 * never count as whole. */
static uint64_t end_now(const struct backfill *b)
{
	return MACHINE_CHUNK_INLINE | (state_applied(b->deps.state) + 1) << 8;
}

/* An open batch has used ids that backfill_named() has not heard of yet. */
static void find_unnamed(struct backfill *b)
{
	struct id_spans ids = {0};
	struct meta meta;
	struct kv kv;

	if (state_batch_count(b->deps.state) > 0 ||
	    state_begin_read(b->deps.state, &kv) != RFS_ERR_OK)
		return;
	if (!meta_load(&kv, &meta) && !query_grants(&kv, add_grant, &ids)) {
		id_spans_add(&ids, meta.next_chunk, MACHINE_CHUNK_INLINE - 1);
		id_spans_add(&ids, end_now(b), UINT64_MAX);
		b->unnamed = ids;
		b->noted_raw_ns = clock_raw_ns();
	}
	state_end_read(b->deps.state, &kv);
}

static struct named *named_at(const struct backfill *b, size_t at)
{
	return &b->ring[(b->first + at) & (b->capacity - 1)];
}

static uint64_t named_chunk(const struct backfill *b, size_t at)
{
	return named_at(b, at)->chunk;
}

static void add_wanted(const struct backfill *b, struct id_spans *ids)
{
	for (uint32_t i = 0; i < WANTED_MAX; i++)
		if (b->wanted[i].backfill)
			id_spans_add(ids, b->wanted[i].chunk,
				     b->wanted[i].chunk);
}

static void update_note(struct backfill *b)
{
	struct packnote *note = packs_note(b->deps.packs);
	struct id_spans *ids = &note->unproven;

	find_unnamed(b);
	*ids = b->unnamed;
	id_spans_join(ids, &b->todo);
	id_spans_join(ids, &b->ahead);
	for (size_t i = 0; i < b->count; i++)
		id_spans_add(ids, named_chunk(b, i), named_chunk(b, i));
	add_wanted(b, ids);
	note->store_mode_index = b->store.mode_index | (uint64_t)b->role
							       << ROLE_SHIFT;
}

/* Large chunks add little to the log, so checkpoints may be far apart. */
static void want_note_stored(struct backfill *b)
{
	if (b->sync_raw_ns == 0)
		b->sync_raw_ns = clock_raw_ns() + NOTE_SYNC_NS;
}

/* --- chunks that entries name --- */

void backfill_named(struct backfill *b, const struct command_piece *piece)
{
	want_note_stored(b);
	if (!b->caught_up || b->count == NAMED_MAX) {
		id_spans_add(&b->todo, piece->chunk, piece->chunk);
		need_walk(b);
		return;
	}
	if (b->count == b->capacity)
		grow(b);
	struct named *named = named_at(b, b->count++);

	named->chunk = piece->chunk;
	memcpy(named->sha256, piece->sha256, HASH_BYTES);
	named->due_raw_ns = clock_raw_ns() + NAMED_WAIT_NS;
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

static void count_outcome(struct backfill *b, const struct wanted *wanted,
			  bool is_kept)
{
	if (!is_kept)
		id_spans_add(&b->todo, wanted->chunk, wanted->chunk);
	if (!b->walking || wanted->walk != b->walks) {
		if (!is_kept)
			walk_again(b);
		return;
	}
	b->on_their_way--;
	b->fetched += is_kept;
	b->failed += !is_kept;
	b->failed_stored += !is_kept && wanted->has_place;
}

/* A chunk may have arrived, and found no room. */
static void on_fetched(void *ctx, enum rfs_err err, const uint8_t *data,
		       uint32_t bytes)
{
	struct wanted *wanted = ctx;
	struct backfill *b = wanted->backfill;

	(void)data;
	(void)bytes;
	count_outcome(
		b, wanted,
		err == RFS_ERR_OK &&
			cache_is_here(b->deps.cache, wanted->chunk) &&
			!bad_chunks_has(b->deps.bad_chunks, wanted->chunk));
	wanted->backfill = NULL;
	b->wanted_count--;
	want_note_stored(b);
	backfill_wake(b);
}

static bool may_fetch(const struct backfill *b)
{
	return fetch_has_room(b->deps.fetch) && b->wanted_count < WANTED_MAX;
}

/* A later walk finds the chunks for which there is no room. */
static void fetch_wanted(struct backfill *b, struct wanted wanted,
			 const struct query_chunk *known)
{
	struct wanted *slot = b->wanted;

	if (*b->deps.disk_full || !cache_has_room(b->deps.cache)) {
		b->again = true;
		bad_chunks_failed(b->deps.bad_chunks, wanted.chunk, false);
		count_outcome(b, &wanted, false);
		return;
	}
	CHECK(b->wanted_count < WANTED_MAX);
	while (slot->backfill)
		slot++;
	*slot = wanted;
	slot->backfill = b;
	b->wanted_count++;
	fetch_to_keep(b->deps.fetch, wanted.chunk, known->sha256, known->bytes,
		      on_fetched, slot);
}

/* The hash of the first chunk may have been corrected since its entry. */
static void check_named(struct backfill *b, const struct query_chunk *first)
{
	if (!copy_check_reset(b->ring_check))
		return;
	memcpy(named_at(b, 0)->sha256, first->sha256, HASH_BYTES);
	for (size_t i = 0; i < MIN(b->count, COPY_CHECK_BATCH_MAX); i++)
		copy_check_add(b->ring_check, named_chunk(b, i),
			       named_at(b, i)->sha256);
	copy_check_start(b->ring_check);
}

/* False: its copy must be read first. */
static bool prove_named(struct backfill *b, struct kv *kv, uint64_t chunk)
{
	struct query_chunk known;

	if (query_chunk(kv, chunk, &known) || known.state != QUERY_CHUNK_USED)
		return true;
	const enum finding found =
		look_for(b, b->ring_check, kv, chunk, &known);

	if (found == FOUND_UNREAD)
		check_named(b, &known);
	if (found == FOUND_WRONG)
		note_wrong(b, b->ring_check, chunk);
	if (found == FOUND_WRONG || found == FOUND_NONE)
		fetch_wanted(b, (struct wanted){.chunk = chunk}, &known);
	return found != FOUND_UNREAD;
}

static void look_at_named(struct backfill *b, struct kv *kv)
{
	int64_t now_ns = clock_raw_ns();

	while (b->count > 0 && may_fetch(b)) {
		const struct named *named = &b->ring[b->first];

		if ((named->due_raw_ns > now_ns && b->settling_count == 0) ||
		    !prove_named(b, kv, named->chunk))
			return;
		b->settling_count -= b->settling_count > 0;
		b->first = (b->first + 1) & (b->capacity - 1);
		b->count--;
	}
}

/* --- the bad-chunk list --- */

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
		bad_chunks_clear(b->deps.bad_chunks, chunk);
	else if (err != RFS_ERR_OK ||
		 (!is_here &&
		  (*b->deps.disk_full || !cache_has_room(b->deps.cache))))
		bad_chunks_failed(b->deps.bad_chunks, chunk, false);
	else
		fetch_to_keep(b->deps.fetch, chunk, known.sha256, known.bytes,
			      on_repaired, b);
}

/* A state that is behind does not know which chunks are in use. */
static void repair_due(struct backfill *b, struct kv *kv)
{
	uint64_t chunk;

	for (uint32_t i = 0;
	     i < STEP_CHUNKS && b->caught_up &&
	     !state_went_back(b->deps.state) && fetch_has_room(b->deps.fetch) &&
	     bad_chunks_take_due(b->deps.bad_chunks, &chunk);
	     i++)
		repair(b, kv, chunk);
}

/* The log does not stand in for a small chunk that was fetched. */
static void sync_fetched(struct backfill *b)
{
	struct checkpoint *checkpoint = b->deps.checkpoint;
	struct bad_chunks *bad_chunks = b->deps.bad_chunks;

	if (checkpoint_is_running(checkpoint))
		return;
	const bool has_failed =
		b->is_syncing &&
		checkpoint_pack_syncs(checkpoint) == b->syncs_before;

	b->is_syncing = bad_chunks->has_unsynced && !has_failed && !b->walking;
	bad_chunks->has_unsynced =
		!b->is_syncing && (bad_chunks->has_unsynced || has_failed);
	b->syncs_before = checkpoint_pack_syncs(checkpoint);
	if (b->is_syncing ||
	    (b->sync_raw_ns != 0 && clock_raw_ns() > b->sync_raw_ns)) {
		b->sync_raw_ns = 0;
		update_note(b);
		checkpoint_sync_packs(checkpoint);
	}
}

static void tell_raftd(struct backfill *b)
{
	const struct bad_chunks *bad_chunks = b->deps.bad_chunks;
	const bool is_filled = is_whole_in_role(b) &&
			       bad_chunks_is_complete(bad_chunks) &&
			       !bad_chunks->has_unsynced && !b->is_syncing &&
			       bad_chunks_list(bad_chunks, true, NULL) ==
				       bad_chunks_count(bad_chunks);

	if (is_filled != b->is_filled)
		raftd_link_set_filling(b->deps.raftd_link, !is_filled);
	b->is_filled = is_filled;
}

/* --- the walk --- */

static bool has_source(const struct backfill *b)
{
	return cluster_connected(b->deps.cluster) != 0 ||
	       b->deps.members->count == 1;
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
			      uint64_t from, struct next *next)
{
	next->chunk = UINT64_MAX;
	if (relies_on_store(b) && b->store.has_queued_all &&
	    b->store.damaged_count == 0) {
		from -= from > 0;
		if (!catalog_next_waiting(kv, &from))
			return kv->failed ? RFS_ERR_IO : RFS_ERR_OK;
	}
	return query_chunks(kv, from, take_first, next);
}

/* Reads the copies that the walk will look at next. */
static void check_ahead(struct backfill *b, struct kv *kv)
{
	struct id_spans ids = b->ahead;
	struct next next;

	if (!copy_check_reset(b->walk_check))
		return;
	for (uint32_t i = 0; i < COPY_CHECK_BATCH_MAX && ids.count > 0; i++) {
		if (find_next(b, kv, ids.list[0].first, &next) != RFS_ERR_OK ||
		    next.chunk >= b->end)
			break;
		if (id_spans_has(&ids, next.chunk) &&
		    is_needed(b, kv, next.chunk) &&
		    !copy_check_add(b->walk_check, next.chunk,
				    next.known.sha256))
			break;
		id_spans_drop_below(&ids, next.chunk + 1);
	}
	copy_check_start(b->walk_check);
}

/* False: the walk does not get past this chunk in this turn. */
static bool walk_one(struct backfill *b, struct kv *kv, uint64_t chunk,
		     const struct query_chunk *known)
{
	const enum finding found = look_for(b, b->walk_check, kv, chunk, known);

	b->is_stuck = false;
	if (found == FOUND_PROOF)
		return true;
	if (found == FOUND_UNREAD) {
		check_ahead(b, kv);
		return false;
	}
	b->incomplete = true;
	b->is_stuck = !has_source(b) || !cache_has_room(b->deps.cache);
	if (b->is_stuck || !may_fetch(b))
		return false;
	if (found == FOUND_WRONG)
		note_wrong(b, b->walk_check, chunk);
	b->missing++;
	b->on_their_way++;
	fetch_wanted(b,
		     (struct wanted){.chunk = chunk,
				     .walk = b->walks,
				     .has_place = has_place(kv, chunk)},
		     known);
	return true;
}

/* Chunk files that were removed while the node was down leave no other trace.
 * The sample finds the loss of many, and the scrub that of a few. */
static bool sample_is_here(const struct backfill *b, struct kv *kv)
{
	struct meta meta;
	struct next next;
	uint64_t from = 0;

	if (meta_load(kv, &meta) != RFS_ERR_OK)
		return false;
	for (uint32_t i = 0; i < SAMPLE_RUNS * SAMPLE_RUN_CHUNKS; i++) {
		from = MAX(from, meta.next_chunk / SAMPLE_RUNS *
					 (i / SAMPLE_RUN_CHUNKS));
		if (find_next(b, kv, from, &next) != RFS_ERR_OK)
			return false;
		if (next.chunk >= MACHINE_CHUNK_INLINE)
			break;
		if (!id_spans_has(&b->stored, next.chunk) &&
		    is_missing(b, kv, next.chunk))
			return false;
		from = next.chunk + 1;
	}
	return true;
}

static void set_whole(struct backfill *b, bool whole)
{
	b->whole = whole;
	tell_raftd(b);
}

static uint32_t asked_nodes(const struct backfill *b)
{
	return cluster_connected(b->deps.cluster) |
	       members_bit(b->deps.members, runtime_self(b->deps.rt));
}

/* A chunk that none of them has will not be found by a later walk either,
 * unless a node returns with it: do not wait for ever. */
static bool enough_were_asked(const struct backfill *b, uint32_t nodes)
{
	return !b->peer_came && members_decide(b->deps.members, nodes);
}

/* A witness does not answer for an absent data node. */
static bool are_failed_lost(const struct backfill *b)
{
	const struct members *members = b->deps.members;
	uint32_t nodes = asked_nodes(b);

	if (members_data_voters(members) & ~nodes)
		nodes &= ~members_witnesses(members);
	return !*b->deps.disk_full && enough_were_asked(b, nodes);
}

static void end_walk(struct backfill *b)
{
	b->walking = false;
	b->incomplete = b->again;
	b->lost_count = are_failed_lost(b) ? b->failed : 0;
	if (b->missing > 0)
		log_notice("backfill: %" PRIu64 " chunks were missing, %" PRIu64
			   " still are",
			   b->missing, b->failed);
	if (b->failed > b->failed_stored || b->failed == 0 ||
	    b->store.damaged_count == 0)
		b->doublings = 0;
	else if (b->doublings < RETRY_DOUBLINGS)
		b->doublings++;
	/* A disk that refuses chunks has asked for the next walk already. */
	b->again &= b->failed == 0 || (b->covers_all && !*b->deps.disk_full);
	if (b->failed > 0)
		walk_again(b);
	b->has_found_all = b->may_find_all && b->missing == 0;
	/* A fetched chunk may not have been kept: another walk tells. */
	b->again |= b->store.mode == CATALOG_RETURNING && !b->has_found_all;
	if (b->covers_all &&
	    (b->failed == 0 || enough_were_asked(b, asked_nodes(b))))
		set_whole(b, true);
}

/* True: the walk is over. */
static bool walk(struct backfill *b, struct kv *kv)
{
	const int64_t until_raw_ns = clock_raw_ns() + STEP_NS;
	struct id_spans *ahead = &b->ahead;
	struct next next;

	for (uint32_t i = 0; i < STEP_CHUNKS && ahead->count > 0; i++) {
		if (find_next(b, kv, ahead->list[0].first, &next) != RFS_ERR_OK)
			return false;
		if (next.chunk >= b->end)
			ahead->count = 0;
		id_spans_drop_below(ahead, next.chunk);
		if (!id_spans_has(ahead, next.chunk))
			continue;
		if (!walk_one(b, kv, next.chunk, &next.known))
			break;
		b->walked_count++;
		id_spans_drop_below(ahead, next.chunk + 1);
		if (clock_raw_ns() > until_raw_ns)
			break;
	}
	return ahead->count == 0 && b->on_their_way == 0;
}

/* The next walk takes over what this one has not proven. */
static void drop_walk(struct backfill *b)
{
	id_spans_join(&b->todo, &b->ahead);
	add_wanted(b, &b->todo);
	b->ahead.count = b->on_their_way = 0;
	b->walking = false;
}

static bool should_walk(const struct backfill *b)
{
	if (b->walking || clock_raw_ns() < b->walk_not_before_ns)
		return false;
	return b->again && b->caught_up && !(b->whole && *b->deps.disk_full);
}

static void begin_walk(struct backfill *b, struct kv *kv)
{
	if (!b->has_sampled && !sample_is_here(b, kv)) {
		log_warn("backfill: chunk files have vanished from this disk; "
			 "looking for all chunks");
		id_spans_add_all(&b->todo);
	}
	b->has_sampled = true;
	/* Evicted chunks are needed again. */
	if (b->store.mode == CATALOG_RETURNING || b->store.damaged_count > 0)
		id_spans_add_all(&b->todo);
	if (b->role == ROLE_WITNESS)
		b->todo.count = 0;
	copy_check_reset(b->walk_check);
	b->ahead = b->todo;
	b->todo.count = 0;
	b->again = false;
	b->walking = true;
	b->covers_all = true;
	b->peer_came = false;
	b->end = end_now(b);
	b->missing = 0;
	b->fetched = 0;
	b->failed = 0;
	b->failed_stored = 0;
	b->walks++;
	b->has_found_all = false;
	b->may_find_all = b->store.mode == CATALOG_RETURNING &&
			  b->wanted_count == 0 &&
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
		id_spans_add_all(&b->todo);
		b->again |= b->caught_up;
		b->walk_not_before_ns = 0;
		b->may_find_all = b->has_found_all = false;
	}
	b->store.mode = catalog.mode;
	b->store.mode_index = catalog.mode_index;
	b->store.damaged_count = catalog.damaged_count;
	b->store.has_queued_all = catalog.scanned_below == UINT64_MAX;
}

/* The evidence of another role is void, also after a crash (N5). A deletion
 * that is under way could follow the look at its chunk. */
static void follow_role(struct backfill *b)
{
	const struct checkpoint *checkpoint = b->deps.checkpoint;

	if (b->role != present_role(b) && !cache_is_evicting(b->deps.cache)) {
		b->role = present_role(b);
		drop_walk(b);
		backfill_doubt_all(b);
		b->walk_not_before_ns = 0;
		b->failed = 0;
		update_note(b);
		b->role_syncs = checkpoint_pack_syncs(checkpoint) + 1 +
				checkpoint_is_running(checkpoint);
	}
	const bool is_stored =
		checkpoint_pack_syncs(checkpoint) >= b->role_syncs;

	if (!is_stored) {
		want_note_stored(b);
		b->sync_raw_ns = MIN(b->sync_raw_ns, clock_raw_ns() + NOTE_NS);
	}
	cache_allow_dropping(b->deps.cache,
			     is_stored && b->role == ROLE_WITNESS);
}

/* Notices a pause of this process, room on the disk, its loss, and lost
 * records. */
static void follow_host(struct backfill *b)
{
	if (clock_raw_ns() - b->turn_raw_ns > AWAY_NS)
		b->away_until_raw_ns = clock_raw_ns() + AWAY_NS;
	b->turn_raw_ns = clock_raw_ns();
	if (b->is_full && !*b->deps.disk_full)
		b->walk_not_before_ns = 0;
	b->is_full = *b->deps.disk_full;
	if (b->is_out != chunks_are_out(b->deps.chunks)) {
		b->is_out = !b->is_out;
		b->walk_not_before_ns = 0;
		backfill_doubt_all(b);
	}
	if (packs_take_doubts(b->deps.packs, &b->todo))
		need_walk(b);
}

static void pace_turns(struct backfill *b)
{
	const bool has_work = b->walking || b->again || b->count > 0 ||
			      b->is_syncing ||
			      b->deps.bad_chunks->untried_count > 0;

	b->turn.repeat = has_work ? TURN_SEC : IDLE_SEC;
	ev_timer_again(b->deps.rt->loop, &b->turn);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	struct backfill *b = timer->data;
	struct kv kv;

	(void)loop;
	(void)events;
	follow_host(b);
	follow_role(b);
	if (state_begin_read(b->deps.state, &kv) != RFS_ERR_OK)
		return;
	follow_store(b, &kv);
	look_at_named(b, &kv);
	repair_due(b, &kv);
	if (should_walk(b))
		begin_walk(b, &kv);
	if (state_went_back(b->deps.state))
		b->may_find_all = false;
	const bool is_over = b->walking && walk(b, &kv);

	state_end_read(b->deps.state, &kv);
	if (is_over)
		end_walk(b);
	if (is_over || clock_raw_ns() - b->noted_raw_ns > NOTE_NS)
		update_note(b);
	sync_fetched(b);
	tell_raftd(b);
	pace_turns(b);
}

void backfill_walk(struct backfill *b)
{
	drop_walk(b);
	b->caught_up = true;
	b->deps.bad_chunks->is_behind = false;
	b->walk_not_before_ns = 0;
	need_walk(b);
	bad_chunks_retry_all(b->deps.bad_chunks);
	backfill_wake(b);
}

uint64_t backfill_walked_count(const struct backfill *b)
{
	return b->walked_count;
}

void backfill_restart(struct backfill *b, const struct id_spans *changed)
{
	drop_walk(b);
	id_spans_join(&b->todo, changed);
	update_note(b);
	b->sync_raw_ns = clock_raw_ns();
	b->deps.bad_chunks->is_behind = true;
	b->caught_up = b->may_find_all = b->has_found_all = false;
	set_whole(b, false);
}

bool backfill_lacks_only_lost(const struct backfill *b)
{
	return b->missing - b->fetched <= b->lost_count;
}

bool backfill_is_whole(const struct backfill *b)
{
	return is_whole_in_role(b) && !packs_have_doubts(b->deps.packs) &&
	       !chunks_are_out(b->deps.chunks);
}

uint64_t backfill_found_all(const struct backfill *b, uint64_t mode_index)
{
	return b->has_found_all && b->store.mode_index == mode_index &&
			       packs_least_unwritten(b->deps.packs) ==
				       UINT64_MAX &&
			       backfill_is_whole(b) &&
			       bad_chunks_count(b->deps.bad_chunks) == 0 &&
			       !state_went_back(b->deps.state)
		       ? b->walks
		       : 0;
}

void backfill_settle(struct backfill *b)
{
	b->settling_count = b->count;
	for (size_t i = 0; b->role != ROLE_WITNESS && i < b->count; i++) {
		const uint64_t chunk = named_chunk(b, i);

		if (!cache_is_here(b->deps.cache, chunk))
			bad_chunks_note(b->deps.bad_chunks, chunk);
	}
	bad_chunks_retry_all(b->deps.bad_chunks);
	backfill_wake(b);
}

bool backfill_is_working(const struct backfill *b)
{
	const struct bad_chunks *bad_chunks = b->deps.bad_chunks;

	if (bad_chunks->untried_count > 0 || b->settling_count > 0)
		return true;
	return !*b->deps.disk_full && cache_has_room(b->deps.cache) &&
	       (bad_chunks->has_unsynced || b->is_syncing ||
		(!b->whole && (b->walking ? !b->is_stuck : should_walk(b))));
}

void backfill_peer_came(struct backfill *b)
{
	bad_chunks_retry_all(b->deps.bad_chunks);
	b->peer_came = true;
	if (b->whole)
		b->away_until_raw_ns = clock_raw_ns() + AWAY_NS;
	b->walk_not_before_ns = 0;
}

/* A named chunk mostly arrives by itself. It does not if it was sent while a
 * link was down, or while this process stood still. */
static uint64_t count_expected(const struct backfill *b)
{
	uint64_t count = 0;

	if (clock_raw_ns() > b->away_until_raw_ns || relies_on_store(b) ||
	    b->role == ROLE_WITNESS)
		return 0;
	for (size_t i = 0; i < b->count; i += b->count / WANTED_MAX + 1)
		count += !cache_is_here(b->deps.cache, named_chunk(b, i));
	return count;
}

/* The bad-chunk list forgets a failed chunk as soon as it is repaired or freed.
 */
uint64_t backfill_missing(const struct backfill *b)
{
	const struct bad_chunks *bad_chunks = b->deps.bad_chunks;

	return b->wanted_count + count_expected(b) +
	       (bad_chunks_is_complete(bad_chunks)
			? MIN(b->failed, bad_chunks_count(bad_chunks))
			: b->failed);
}

void backfill_awaited(const struct backfill *b, struct id_spans *ids)
{
	for (size_t i = 0; i < b->count; i++) {
		const struct named *named = named_at(b, i);

		if (!chunks_was_put(b->deps.chunks, named->chunk,
				    named->sha256))
			id_spans_add(ids, named->chunk, named->chunk);
	}
	add_wanted(b, ids);
}

bool backfill_has_work(const struct backfill *b)
{
	return b->incomplete || b->again || *b->deps.disk_full ||
	       bad_chunks_count(b->deps.bad_chunks) > 0 ||
	       fetch_active(b->deps.fetch) > 0;
}

bool backfill_lacks(const struct backfill *b, struct kv *kv, uint64_t chunk)
{
	int64_t now_ns = clock_raw_ns();

	if (!is_missing(b, kv, chunk))
		return bad_chunks_has(b->deps.bad_chunks, chunk) &&
		       cache_is_here(b->deps.cache, chunk);
	for (size_t i = b->count; i-- > 0;) {
		const struct named *named = named_at(b, i);

		if (named->due_raw_ns <= now_ns)
			break;
		if (named->chunk == chunk)
			return false;
	}
	return true;
}

bool backfill_is_unproven(const struct backfill *b, uint64_t chunk)
{
	struct id_spans ids = b->todo;

	id_spans_join(&ids, &b->ahead);
	add_wanted(b, &ids);
	for (size_t i = 0; i < b->count; i++)
		if (named_chunk(b, i) == chunk)
			return true;
	return id_spans_has(&ids, chunk);
}

static void on_checked(void *ctx)
{
	backfill_wake(ctx);
}

static void free_memory(struct backfill *b)
{
	copy_check_free(b->ring_check);
	copy_check_free(b->walk_check);
	free(b->ring);
	free(b);
}

struct backfill *backfill_new(const struct backfill_deps *deps)
{
	struct backfill *b = calloc(1, sizeof(*b));

	if (!b)
		return NULL;
	const struct copy_check_deps checks = {deps->pool, deps->packs,
					       deps->chunks, on_checked, b};

	b->ring_check = copy_check_new(&checks);
	b->walk_check = copy_check_new(&checks);
	if (!b->ring_check || !b->walk_check) {
		free_memory(b);
		return NULL;
	}
	b->deps = *deps;
	b->todo = b->stored = packs_note(deps->packs)->unproven;
	const uint64_t noted = packs_note(deps->packs)->store_mode_index;

	b->store.mode_index = noted & ((UINT64_C(1) << ROLE_SHIFT) - 1);
	b->role = (enum role)(noted >> ROLE_SHIFT);
	/* The note that was read may be only in the page cache. */
	b->role_syncs = b->role == ROLE_WITNESS;
	b->turn_raw_ns = clock_raw_ns();
	deps->bad_chunks->is_behind = true;
	id_spans_add_all(&b->unnamed);
	update_note(b); /* the state may be older than the stored note */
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
	if (!*b->deps.rt->failed)
		update_note(b);
	free_memory(b);
}
