/* Learns of copies in three ways: from a listing of the disk, from the contents
 * of each newly stored object, and from each chunk that is written. A worker
 * deletes the files. */
#include "storaged/data/cache.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/work.h"
#include "common/table.h"
#include "storaged/bucket/evidence.h"
#include "storaged/core/record/meta.h"
#include "storaged/counters.h"
#include "storaged/data/read_back.h"
#include "storaged/reserve.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/state.h"

#define TURN_SEC 0.02
#define SLICE	 1024u /* chunks that one step of a turn looks at */
#define OPEN_MAX 64u
/* A replay of the log adds records. */
#define RELIST_NS (600 * NS_PER_SEC)
/* A witness pauses as long as its last listing took, and at least so long. */
#define WITNESS_PAUSE_NS (5 * NS_PER_SEC)
/* A download is evidence for longer than a read-back: the store had the only
 * copy before, and a long read of cold data must not fetch everything twice. */
#define DOWNLOADED_NS (900 * NS_PER_SEC)

struct copy {
	struct table_link link;
	uint64_t chunk;
	uint32_t bytes;
	uint64_t sound_object; /* the copy was downloaded from it */
	int64_t sound_until_raw_ns;
};

struct listing {
	struct work work; /* first: a work is its listing */
	struct chunks *chunks;
	enum { LISTING_NONE, LISTING_FILES, LISTING_JUDGED } step;
	uint64_t *files;
	size_t count;
	size_t capacity;
	uint32_t next_pack;
	bool has_all_packs;
	int64_t begun_raw_ns;
};

struct cache {
	struct work removal; /* first: a work is its cache */
	uint64_t doomed[SLICE];
	uint32_t doomed_count; /* not 0: the removal runs */

	struct cache_deps deps;
	struct state *state;
	enum role role;
	bool has_store;
	enum catalog_mode mode; /* OFF with other roles than ROLE_DATA */
	bool uploads_free_room; /* the store is on, and this node evicts */
	uint64_t kept_bytes;	/* ROLE_KEEP_ALL: see cache_bytes() */
	bool may_drop;
	struct read_back read_back;
	struct room room;
	int64_t measured_raw_ns;
	struct table copies; /* by chunk; the least recently used is first */
	uint64_t file_count; /* the copies that are not in packs */
	struct evidence *evidence;
	struct ev_timer turn;
	bool was_asked; /* for room, since the last turn */

	bool is_caught_up;
	bool is_listed;	     /* `copies` is complete */
	int64_t list_raw_ns; /* the next listing; 0: objects are not followed */
	struct listing listing;
	uint64_t last_object;	 /* the objects up to this one are known, */
	uint64_t open[OPEN_MAX]; /* but these were not stored yet */
	uint32_t open_count;
};

_Static_assert(READ_BACK_CHUNKS_MAX <= SLICE, "one removal takes them all");

static enum role present_role(const struct cache *cache)
{
	const struct objects_deps *objects = cache->deps.objects;

	return members_role(objects->members, runtime_self(objects->rt));
}

/* --- deleting --- */

static void remove_files(struct work *work)
{
	const struct cache *cache = (struct cache *)work;

	for (uint32_t i = 0; i < cache->doomed_count; i++)
		chunks_delete(cache->deps.chunks, cache->doomed[i]);
}

static void on_removed(struct work *work)
{
	struct cache *cache = (struct cache *)work;

	cache->doomed_count = 0;
}

/* No removal may run. A file goes with the next start_removal(). */
static void delete_copy(struct cache *cache, uint64_t chunk)
{
	if (chunk & MACHINE_CHUNK_INLINE)
		packs_delete(cache->deps.packs, chunk);
	else
		cache->doomed[cache->doomed_count++] = chunk;
}

static void start_removal(struct cache *cache)
{
	if (cache->doomed_count == 0)
		return;
	cache->removal = (struct work){.run = remove_files, .done = on_removed};
	work_submit(cache->deps.objects->pool, &cache->removal);
}

/* --- the list of copies --- */

static void add_copy(struct cache *cache, uint64_t chunk, uint32_t bytes)
{
	struct copy *copy = malloc(sizeof(*copy));

	CHECK(copy != NULL);
	*copy = (struct copy){.chunk = chunk, .bytes = bytes};
	CHECK(table_add(&cache->copies, copy, &copy->link, &copy->chunk));
	cache->room.cached_bytes += bytes;
	cache->file_count += !(chunk & MACHINE_CHUNK_INLINE);
}

static void drop_copy(struct cache *cache, struct copy *copy)
{
	table_remove(&cache->copies, copy);
	cache->room.cached_bytes -= copy->bytes;
	cache->file_count -= !(copy->chunk & MACHINE_CHUNK_INLINE);
	free(copy);
}

static void drop_all(struct cache *cache)
{
	struct copy *copy;

	while ((copy = table_first(&cache->copies)))
		drop_copy(cache, copy);
	cache->list_raw_ns = 0;
	cache->is_listed = false;
}

bool cache_is_here(const struct cache *cache, uint64_t chunk)
{
	return chunk & MACHINE_CHUNK_INLINE
		       ? packs_has(cache->deps.packs, chunk)
		       : chunks_has(cache->deps.chunks, chunk);
}

static void consider(struct cache *cache, struct kv *kv, uint64_t chunk)
{
	struct catalog_object object;
	struct catalog_place place;
	struct query_chunk known;

	if (table_find(&cache->copies, chunk) == NULL &&
	    catalog_find(kv, chunk, &place, &object) == RFS_ERR_OK &&
	    query_chunk(kv, chunk, &known) == RFS_ERR_OK &&
	    known.state == QUERY_CHUNK_USED && cache_is_here(cache, chunk))
		add_copy(cache, chunk, known.bytes);
}

/* --- new objects --- */

/* Returns the number of its chunks. */
static uint32_t take_object(struct cache *cache, struct kv *kv, uint64_t id)
{
	uint64_t chunks[CATALOG_CHUNKS_MAX];
	const uint32_t count = catalog_contents(kv, id, chunks);

	for (uint32_t i = 0; i < count; i++)
		consider(cache, kv, chunks[i]);
	if (count > 0)
		cache->room.moved_raw_ns = clock_raw_ns();
	return count;
}

/* True: more is left. */
static bool follow_objects(struct cache *cache, struct kv *kv)
{
	struct catalog_object object;
	uint32_t seen = 0;

	for (uint32_t i = cache->open_count; i-- > 0 && seen < SLICE;) {
		if (catalog_object(kv, cache->open[i], &object) == RFS_ERR_OK &&
		    object.life == CATALOG_OPEN)
			continue;
		seen += take_object(cache, kv, cache->open[i]);
		cache->open[i] = cache->open[--cache->open_count];
	}
	object.id = cache->last_object;
	while (seen < SLICE && catalog_next_object(kv, &object)) {
		cache->last_object = object.id;
		if (object.life != CATALOG_OPEN)
			seen += 1 + take_object(cache, kv, object.id);
		else if (cache->open_count < OPEN_MAX)
			cache->open[cache->open_count++] = object.id;
		else
			cache->list_raw_ns = clock_raw_ns();
	}
	return seen >= SLICE;
}

/* --- the listing --- */

static bool note_file(void *ctx, uint64_t id, uint64_t file_bytes)
{
	struct listing *listing = ctx;

	(void)file_bytes;
	if (listing->count == listing->capacity) {
		listing->capacity = listing->capacity * 2 + SLICE;
		listing->files =
			realloc(listing->files, listing->capacity * sizeof(id));
		CHECK(listing->files != NULL);
	}
	listing->files[listing->count++] = id;
	return true;
}

static int newest_first(const void *a, const void *b)
{
	const uint64_t left = *(const uint64_t *)a;
	const uint64_t right = *(const uint64_t *)b;

	return (left < right) - (left > right);
}

static void list_files(struct work *work)
{
	struct listing *listing = (struct listing *)work;

	chunks_each(listing->chunks, note_file, listing);
	if (listing->count > 0)
		qsort(listing->files, listing->count, sizeof(*listing->files),
		      newest_first);
}

static void on_listed(struct work *work)
{
	((struct listing *)work)->step = LISTING_JUDGED;
}

/* The listing covers the objects that are stored by now. */
static void begin_listing(struct cache *cache, struct kv *kv)
{
	struct catalog_object object = {.id = 0};

	cache->list_raw_ns = clock_raw_ns() + RELIST_NS;
	cache->last_object = state_applied(cache->state);
	cache->open_count = 0;
	while (cache->open_count < OPEN_MAX &&
	       catalog_next_in(kv, CATALOG_SET_OPEN, &object))
		cache->open[cache->open_count++] = object.id;
	cache->listing = (struct listing){
		.work = {.run = list_files, .done = on_listed},
		.chunks = cache->deps.chunks,
		.step = LISTING_FILES,
		.begun_raw_ns = clock_raw_ns(),
	};
	work_submit(cache->deps.objects->pool, &cache->listing.work);
}

static void note_record(void *ctx, uint64_t id)
{
	note_file(ctx, id, 0);
}

/* Drops what the data nodes have confirmed, and asks about the next chunks.
 * False: an answer is still to come. */
static bool hand_back(struct cache *cache, struct kv *kv)
{
	struct read_back *read_back = &cache->read_back;
	struct listing *listing = &cache->listing;
	bool has_room = true;

	if (read_back->is_open || cache->doomed_count > 0)
		return false;
	const uint32_t count = read_back_take(read_back);

	for (uint32_t i = 0; i < count; i++) {
		const uint64_t chunk = read_back->items[i].chunk;

		if (read_back->items[i].is_confirmed) {
			cache_freed(cache, chunk);
			delete_copy(cache, chunk);
		} else {
			consider(cache, kv, chunk);
		}
	}
	start_removal(cache);
	for (uint32_t i = 0; i < SLICE && has_room && listing->count > 0; i++) {
		const uint64_t chunk = listing->files[--listing->count];
		struct query_chunk known;

		if (query_chunk(kv, chunk, &known) == RFS_ERR_OK &&
		    known.state == QUERY_CHUNK_USED)
			has_room = read_back_add(read_back, chunk, &known);
	}
	read_back_ask(read_back);
	return read_back->count == 0;
}

static void judge_slice(struct cache *cache, struct kv *kv)
{
	struct listing *listing = &cache->listing;
	const bool is_witness = cache->role == ROLE_WITNESS;

	if (is_witness && !hand_back(cache, kv))
		return;
	for (uint32_t i = 0; !is_witness && i < SLICE && listing->count > 0;
	     i++)
		consider(cache, kv, listing->files[--listing->count]);
	if (listing->count > 0)
		return;
	if (!listing->has_all_packs) {
		listing->next_pack =
			packs_walk(cache->deps.packs, listing->next_pack,
				   note_record, listing);
		listing->has_all_packs = listing->next_pack == 0;
		return;
	}
	if (is_witness)
		cache->list_raw_ns = clock_raw_ns() +
				     MAX(clock_raw_ns() - listing->begun_raw_ns,
					 WITNESS_PAUSE_NS);
	free(listing->files);
	*listing = (struct listing){.step = LISTING_NONE};
	cache->is_listed = cache->list_raw_ns != 0;
}

/* True: more is left. */
static bool find_copies(struct cache *cache, struct kv *kv)
{
	if (cache->listing.step == LISTING_NONE &&
	    clock_raw_ns() >= cache->list_raw_ns &&
	    (cache->has_store || read_back_is_possible(&cache->read_back)))
		begin_listing(cache, kv);
	if (cache->listing.step == LISTING_JUDGED)
		judge_slice(cache, kv);
	return (cache->role == ROLE_DATA && follow_objects(cache, kv)) ||
	       cache->listing.step != LISTING_NONE;
}

/* --- eviction --- */

static void evict_copy(struct cache *cache, struct copy *copy)
{
	delete_copy(cache, copy->chunk);
	cache->deps.objects->counters->evicted_bytes += copy->bytes;
	cache->room.moved_raw_ns = clock_raw_ns();
	drop_copy(cache, copy);
}

/* Evict the copy, or get the evidence for that. False: it must stay. */
static bool try_to_evict(struct cache *cache, struct kv *kv, struct copy *copy,
			 bool store_answers)
{
	struct catalog_object object;
	struct catalog_place place;

	if (!catalog_may_evict(kv, copy->chunk) ||
	    catalog_find(kv, copy->chunk, &place, &object) != RFS_ERR_OK ||
	    suspects_has(cache->deps.objects->suspects, object.id))
		return false;
	const bool is_proven = (copy->sound_object == object.id &&
				clock_raw_ns() < copy->sound_until_raw_ns) ||
			       evidence_seek(cache->evidence, kv, copy->chunk);

	if (is_proven && store_answers)
		evict_copy(cache, copy);
	return true;
}

/* True: something was evicted, or will be soon. */
static bool evict(struct cache *cache, struct kv *kv)
{
	const uint64_t excess = room_excess_bytes(&cache->room);
	const size_t count = table_count(&cache->copies);
	struct copy *copy = table_first(&cache->copies);
	uint64_t leaving = 0;

	if (cache->doomed_count > 0 ||
	    !store_probe_is_good(cache->deps.objects->store_probe))
		return false;
	/* Otherwise writers would push the cache out in the first seconds of an
	 * outage, when it is needed most. */
	const bool store_answers =
		excess > 0 &&
		store_probe_confirm(cache->deps.objects->store_probe);

	for (size_t i = 0; i < SLICE && i < count && leaving < excess; i++) {
		struct copy *next = table_next(&cache->copies, copy);
		const uint32_t bytes = copy->bytes;

		if (try_to_evict(cache, kv, copy, store_answers))
			leaving += bytes;
		else
			table_move_last(&cache->copies, copy);
		copy = next;
	}
	start_removal(cache);
	/* Writers wait for a slow link, instead of getting ENOSPC. */
	if (store_answers && evidence_is_awaited(cache->evidence))
		cache->room.moved_raw_ns = clock_raw_ns();
	return leaving > 0;
}

/* --- the disk --- */

static struct reserve measure_free(struct cache *cache)
{
	const struct reserve reserve = reserve_on_fullest(
		cache->state, cache->deps.objects->rt->config);

	cache->room.reserve_bytes = reserve.bytes;
	cache->room.free_bytes = reserve.free_bytes;
	cache->room.is_full =
		*cache->deps.disk_full ||
		cache->room.free_bytes < cache->room.reserve_bytes;
	return reserve;
}

static void measure(struct cache *cache, uint64_t waiting_bytes)
{
	const struct config *config = cache->deps.objects->rt->config;
	struct room *room = &cache->room;

	room->total_bytes = disk_total_bytes(measure_free(cache).disk->fd);
	room->leaving_bytes = packs_leaving_bytes(cache->deps.packs);
	room->cached_max_bytes =
		cache->role == ROLE_WITNESS ? 0 : config->objects.cache_bytes;
	room->waiting_bytes = waiting_bytes;
	if (!room_is_crowded(room) || room->moved_raw_ns == 0)
		room->moved_raw_ns = clock_raw_ns();
}

/* A node that does not reach the store evicts nothing, so no upload helps it.
 */
static void note_uploads(struct cache *cache, struct kv *kv)
{
	const bool helps =
		store_probe_is_good(cache->deps.objects->store_probe);
	struct catalog_object object = {.id = 0};
	uint64_t oldest = 0, newest = 0;

	while (helps && catalog_next_in(kv, CATALOG_SET_OPEN, &object)) {
		if (object.kind != CATALOG_DATA)
			continue;
		oldest = oldest != 0 ? oldest : object.id;
		newest = object.id;
	}
	room_note_uploads(&cache->room, oldest, newest, clock_raw_ns());
}

/* A node that keeps all has no list of its copies. Its files have headers and
 * dead data too, so the result is too high while it lacks stored chunks. */
static uint64_t estimate_kept(const struct cache *cache, struct kv *kv,
			      const struct catalog *catalog)
{
	struct packs_usage packs;
	struct meta meta;

	if (cache->role != ROLE_KEEP_ALL || !cache->has_store ||
	    meta_load(kv, &meta) != RFS_ERR_OK)
		return 0;
	packs_usage(cache->deps.packs, &packs);
	const struct chunks *chunks = cache->deps.chunks;
	const uint64_t here =
		packs.file_bytes +
		(chunks_are_out(chunks) ? 0 : chunks_bytes(chunks));
	const uint64_t lacking = meta.chunk_bytes - MIN(meta.chunk_bytes, here);

	return catalog->stored_bytes - MIN(catalog->stored_bytes, lacking);
}

/* True: the next look should come soon. */
static bool look(struct cache *cache, struct kv *kv)
{
	struct catalog catalog;
	struct meta meta;

	if (catalog_load(kv, &catalog) != RFS_ERR_OK)
		return false;
	if (cache->role != present_role(cache) ||
	    cache->has_store != (catalog.mode != CATALOG_OFF))
		drop_all(cache);
	cache->role = present_role(cache);
	cache->has_store = catalog.mode != CATALOG_OFF;
	cache->mode = cache->role == ROLE_DATA ? catalog.mode : CATALOG_OFF;
	cache->uploads_free_room =
		catalog.mode == CATALOG_ON && cache->role != ROLE_KEEP_ALL;
	cache->kept_bytes = estimate_kept(cache, kv, &catalog);
	if ((cache->mode == CATALOG_OFF && cache->role != ROLE_WITNESS) ||
	    meta_load(kv, &meta) != RFS_ERR_OK) {
		drop_all(cache);
		cache->is_listed = true;
		return false;
	}
	measure(cache, meta.chunk_bytes - catalog.stored_bytes);
	note_uploads(cache, kv);
	if (state_went_back(cache->state))
		cache->list_raw_ns = 0;
	if (!cache->is_caught_up || state_went_back(cache->state) ||
	    cache->may_drop != (cache->role == ROLE_WITNESS))
		return false;
	const bool finds_more = find_copies(cache, kv);

	return evict(cache, kv) || finds_more || cache->doomed_count > 0 ||
	       cache->was_asked;
}

void cache_tick(struct cache *cache)
{
	struct ev_loop *loop = cache->deps.objects->rt->loop;
	bool is_busy = false;
	struct kv kv;

	if (state_begin_read(cache->state, &kv) == RFS_ERR_OK) {
		is_busy = look(cache, &kv);
		state_end_read(cache->state, &kv);
	}
	evidence_tick(cache->evidence);
	cache->was_asked = false;
	if (is_busy)
		ev_timer_again(loop, &cache->turn);
	else
		ev_timer_stop(loop, &cache->turn);
}

static void on_turn(struct ev_loop *loop, struct ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	cache_tick(timer->data);
}

/* Data is about to come, and eviction must keep up with it. */
static void expect_data(struct cache *cache)
{
	measure_free(cache);
	cache->was_asked = true;
	if (!ev_is_active(&cache->turn))
		ev_timer_again(cache->deps.objects->rt->loop, &cache->turn);
}

/* A fast writer would use up the reserve between two ticks. */
static bool is_full(struct cache *cache)
{
	const int64_t now_ns = clock_raw_ns();

	if (cache->room.is_full ||
	    now_ns - cache->measured_raw_ns >= NS_PER_MS) {
		cache->measured_raw_ns = now_ns;
		measure_free(cache);
	}
	return cache->room.is_full || *cache->deps.disk_full;
}

enum room_answer cache_admit(struct cache *cache, uint64_t bytes)
{
	if (bytes > 0 && chunks_are_out(cache->deps.chunks))
		return ROOM_NO;
	if (!cache->uploads_free_room)
		return is_full(cache) ? ROOM_NO : ROOM_YES;
	expect_data(cache);
	return room_admit(&cache->room, bytes, clock_raw_ns());
}

bool cache_admits_accepted(struct cache *cache)
{
	const uint64_t lent_bytes =
		state_accepted_bytes(measure_free(cache).option_bytes);

	return !chunks_are_out(cache->deps.chunks) &&
	       cache->room.free_bytes + lent_bytes > cache->room.reserve_bytes;
}

bool cache_slows_writers(const struct cache *cache)
{
	return cache->mode == CATALOG_ON && room_is_crowded(&cache->room);
}

bool cache_awaits_upload(const struct cache *cache)
{
	const bool reads_back =
		evidence_is_awaited(cache->evidence) &&
		store_probe_is_good(cache->deps.objects->store_probe);

	return cache->mode == CATALOG_ON &&
	       (cache->room.awaits_upload || reads_back);
}

bool cache_admits_logged(struct cache *cache)
{
	if (cache->mode != CATALOG_ON)
		return !is_full(cache);
	expect_data(cache);
	return room_is_ample(&cache->room);
}

bool cache_has_room(struct cache *cache)
{
	if (chunks_are_out(cache->deps.chunks))
		return false;
	if (cache->mode == CATALOG_OFF)
		return true;
	expect_data(cache);
	return cache->mode == CATALOG_ON
		       ? room_is_ample(&cache->room)
		       : cache->room.free_bytes > cache->room.reserve_bytes;
}

/* --- what other modules report and ask --- */

void cache_caught_up(struct cache *cache)
{
	cache->is_caught_up = true;
	drop_all(cache);
	cache_tick(cache);
}

void cache_allow_dropping(struct cache *cache, bool is_allowed)
{
	cache->may_drop = is_allowed;
}

void cache_kept(struct cache *cache, uint64_t chunk)
{
	struct kv kv;

	if (cache->mode == CATALOG_OFF ||
	    state_begin_read(cache->state, &kv) != RFS_ERR_OK)
		return;
	consider(cache, &kv, chunk);
	state_end_read(cache->state, &kv);
}

void cache_used(struct cache *cache, uint64_t chunk)
{
	struct copy *copy = table_find(&cache->copies, chunk);

	if (copy != NULL)
		table_move_last(&cache->copies, copy);
}

void cache_downloaded(struct cache *cache, uint64_t chunk, uint64_t object)
{
	struct copy *copy = table_find(&cache->copies, chunk);

	if (copy == NULL)
		return;
	copy->sound_object = object;
	copy->sound_until_raw_ns = clock_raw_ns() + DOWNLOADED_NS;
}

void cache_freed(struct cache *cache, uint64_t chunk)
{
	struct copy *copy = table_find(&cache->copies, chunk);

	if (copy != NULL)
		drop_copy(cache, copy);
}

bool cache_is_in_use(const struct cache *cache)
{
	return cache->has_store || cache->role == ROLE_WITNESS;
}

uint64_t cache_bytes(const struct cache *cache)
{
	return cache->room.cached_bytes + cache->kept_bytes;
}

bool cache_evictable(const struct cache *cache, struct cache_size *size)
{
	const bool evicts = cache->mode == CATALOG_ON;

	size->bytes = evicts ? cache->room.cached_bytes : 0;
	size->files = evicts ? cache->file_count : 0;
	return cache->is_listed || cache->role == ROLE_WITNESS;
}

bool cache_is_evicting(const struct cache *cache)
{
	return cache->doomed_count > 0;
}

struct evidence *cache_evidence(const struct cache *cache)
{
	return cache->evidence;
}

struct cache *cache_new(const struct cache_deps *deps)
{
	struct cache *cache = calloc(1, sizeof(*cache));

	if (cache == NULL)
		return NULL;
	cache->deps = *deps;
	cache->state = deps->objects->state;
	cache->read_back.members = deps->objects->members;
	cache->read_back.cluster = deps->cluster;
	cache->evidence =
		evidence_new(deps->objects, deps->downloads, deps->cluster);
	if (cache->evidence == NULL) {
		free(cache);
		return NULL;
	}
	ev_timer_init(&cache->turn, on_turn, 0., TURN_SEC);
	cache->turn.data = cache;
	return cache;
}

void cache_free(struct cache *cache)
{
	if (cache == NULL)
		return;
	ev_timer_stop(cache->deps.objects->rt->loop, &cache->turn);
	evidence_free(cache->evidence);
	drop_all(cache);
	table_fini(&cache->copies);
	free(cache->listing.files);
	free(cache);
}
