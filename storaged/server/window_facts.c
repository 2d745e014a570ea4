/* Describes this node's disks and its peers' in the same way. */
#include "storaged/server/window_facts.h"

#include <sys/param.h>

#include "common/os/clock.h"
#include "common/units.h"
#include "storaged/bucket/bucket.h"
#include "storaged/core/objects/catalog.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/snapshot/thinning.h"
#include "storaged/data/cache.h"
#include "storaged/data/chunk_gc.h"
#include "storaged/data/snapshot_sizes.h"
#include "storaged/disk/chunks.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/packs.h"
#include "storaged/disk/state.h"
#include "storaged/peer/members.h"
#include "storaged/reserve.h"

#define MOMENT_BYTES  200u /* the records of a moment itself */
#define RECORD_COPIES 4u   /* the state, its base, and room for the next */

#define PEAK_NS	   (2 * NS_PER_SEC)
#define PARTS_NS   (20 * NS_PER_SEC) /* longer than compaction waits */
#define REFUSAL_NS (5 * NS_PER_SEC)  /* a refusal of the bucket is news */
/* A full bucket loses dead objects after the leader has tried a few
 * checkpoints, and the next upload may wait for a minute. */
#define BUCKET_CHECKPOINTS 6
#define BUCKET_PAUSE_NS	   (60 * NS_PER_SEC)

/* The bytes of the default window, by where they lie. */
struct holding {
	uint64_t record_bytes, inline_bytes, chunk_bytes;
	uint64_t unsent_bytes; /* the data that a cache cannot evict */
	bool has_store;
};

static uint64_t beyond(uint64_t bytes, uint64_t limit)
{
	return bytes - MIN(bytes, limit);
}

static uint64_t credited(const struct window_facts_credit *credit,
			 uint64_t bytes)
{
	return clock_raw_ns() < credit->until_raw_ns
		       ? beyond(credit->from_bytes, bytes)
		       : 0;
}

static void begin_credit(struct window_facts_credit *credit, uint64_t bytes,
			 int64_t life_ns)
{
	if (clock_raw_ns() >= credit->until_raw_ns)
		*credit = (struct window_facts_credit){bytes, clock_raw_ns() +
								      life_ns};
}

void window_facts_note_shortening(struct window_facts *facts,
				  enum give_way_cause cause)
{
	const struct config *config = facts->space->rt->config;

	begin_credit(&facts->of_parts, facts->partial_bytes, PARTS_NS);
	if (cause == GIVE_WAY_BUCKET)
		begin_credit(
			&facts->of_bucket, facts->data_bytes,
			BUCKET_PAUSE_NS +
				BUCKET_CHECKPOINTS *
					config->objects.checkpoint_interval_ns);
}

/* --- disks --- */

static struct give_way_disk describe(const struct window_facts *facts,
				     const struct holding *holding,
				     const struct peer_space_disk *disk)
{
	const enum role role =
		members_role(facts->space->peers->members, disk->node);
	struct give_way_disk result = {
		.node = disk->node,
		.kind = disk->has_data_dir ? GIVE_WAY_DATA_DIR
					   : GIVE_WAY_CHUNK_DIR,
		.total_bytes = disk->total_bytes,
		.free_bytes = disk->free_bytes,
		.reserve_bytes = disk->reserve_bytes,
		.past_bytes = disk->has_data_dir ? holding->record_bytes : 0,
		.holds_data = role != ROLE_WITNESS,
	};

	if (role == ROLE_WITNESS)
		return result;
	if (role == ROLE_KEEP_ALL || !holding->has_store) {
		result.past_bytes +=
			(disk->has_data_dir ? holding->inline_bytes : 0) +
			(disk->has_chunks ? holding->chunk_bytes : 0);
	} else if (disk->has_chunks) {
		result.kind = GIVE_WAY_UNSENT;
		result.past_bytes += holding->unsent_bytes;
	}
	return result;
}

static size_t add_own_disks(struct window_facts *facts,
			    const struct holding *holding, uint64_t parts_bytes)
{
	const struct space_deps *space = facts->space;
	const struct disks *disks = state_disks(space->state);

	for (uint32_t i = 0; i < disks->count; i++) {
		const struct disks_entry *entry = &disks->list[i];
		const struct reserve reserve =
			reserve_on(space->state, space->rt->config, entry);
		const struct peer_space_disk disk = {
			.node = runtime_self(space->rt),
			.total_bytes = disk_total_bytes(entry->fd),
			.free_bytes = reserve.free_bytes,
			.reserve_bytes = reserve.bytes,
			.has_data_dir = entry->dir != NULL,
			.has_chunks = entry == disks_of_chunks(disks) &&
				      !chunks_are_out(space->chunks),
		};

		facts->disks[i] = describe(facts, holding, &disk);
		facts->disks[i].slows_writers =
			cache_slows_writers(space->cache);
		facts->disks[i].leaving_bytes =
			disk.has_chunks ? facts->leaving_bytes + parts_bytes
					: packs_leaving_bytes(facts->packs);
	}
	return disks->count;
}

static size_t add_peers_disks(struct window_facts *facts, size_t count,
			      const struct holding *holding,
			      uint64_t parts_bytes)
{
	const struct peer_space *peers = facts->space->peers;
	const uint64_t own_bytes = space_own_room_bytes(facts->space);
	struct peer_space_disk disk;

	for (uint32_t i = 0; i < peers->members->count; i++) {
		if (!peer_space_fullest(peers, i, own_bytes, &disk))
			continue;
		facts->disks[count] = describe(facts, holding, &disk);
		facts->disks[count++].leaving_bytes =
			disk.has_chunks ? facts->peak_bytes + parts_bytes : 0;
	}
	return count;
}

static void measure_leaving(struct window_facts *facts)
{
	facts->leaving_bytes = chunk_gc_waiting_bytes(facts->chunk_gc) +
			       packs_leaving_bytes(facts->packs);
	if (facts->leaving_bytes < facts->peak_bytes &&
	    clock_raw_ns() < facts->peak_raw_ns)
		return;
	facts->peak_bytes = facts->leaving_bytes;
	facts->peak_raw_ns = clock_raw_ns() + PEAK_NS;
}

/* --- the window --- */

static uint64_t record_bytes(const struct meta *meta)
{
	const struct meta_history *history = &meta->history;

	return history->record_bytes +
	       MOMENT_BYTES * (history->moment_count - history->snapshot_count);
}

static bool is_bucket_short(const struct window_facts *facts,
			    uint64_t unsent_bytes)
{
	const int64_t refused_raw_ns = bucket_full_raw_ns(facts->bucket);

	return refused_raw_ns != 0 &&
	       clock_raw_ns() < refused_raw_ns + REFUSAL_NS &&
	       credited(&facts->of_bucket, facts->data_bytes) <= unsent_bytes;
}

/* Data that no count has seen yet may belong to a snapshot, or be in the
 * bucket. It counts only for a writer who would otherwise be refused. */
static struct holding holding_of(const struct give_way_facts *known,
				 const struct snapshot_sizes_window *window)
{
	const bool is_refused = known->writer == GIVE_WAY_WRITER_IS_REFUSED;
	const uint64_t bytes =
		window->bytes + (is_refused ? window->uncounted_bytes : 0);
	const uint64_t inline_bytes = MIN(window->inline_bytes, bytes);
	const uint64_t unsent_bytes =
		window->unsent_bytes + (is_refused ? window->recent_bytes : 0);

	return (struct holding){
		.record_bytes = RECORD_COPIES * known->record_bytes,
		.inline_bytes = inline_bytes,
		.chunk_bytes = bytes - inline_bytes,
		.unsent_bytes =
			MIN(unsent_bytes, MIN(bytes, known->unsent_bytes)),
		.has_store = known->has_bucket,
	};
}

static struct give_way_facts read_state(struct kv *kv, const struct meta *meta)
{
	const bool is_default = history_is_default(meta);
	struct give_way_facts known = {
		.has_past = is_default && thinning_has_past(kv, meta),
		.is_pinned = is_default ? thinning_is_pinned(kv, meta)
					: meta->history.pinned_from_ns != 0,
		.has_undo_point = moment_after(kv, KEY_EXPIRING, 0) != 0,
		.limit_bytes = meta->history.limit_bytes,
		.present_bytes =
			beyond(meta->chunk_bytes, meta->history.kept_bytes),
	};
	struct catalog catalog;

	known.record_bytes = known.has_past ? record_bytes(meta) : 0;
	known.has_bucket = catalog_load(kv, &catalog) == RFS_ERR_OK &&
			   catalog.mode == CATALOG_ON;
	if (known.has_bucket)
		known.unsent_bytes =
			beyond(meta->chunk_bytes, catalog.stored_bytes);
	return known;
}

struct give_way_facts window_facts_gather(struct window_facts *facts,
					  struct kv *kv,
					  const struct meta *meta,
					  enum give_way_writer writer)
{
	const struct space_deps *space = facts->space;
	struct give_way_facts known = read_state(kv, meta);
	struct snapshot_sizes_window window = {.bytes = 0};

	if (known.has_past)
		window = snapshot_sizes_of_window(space->sizes, kv);
	facts->is_default = history_is_default(meta);
	facts->is_cache = space_is_cache(space, kv);
	facts->data_bytes = window.bytes;
	facts->partial_bytes = window.partial_bytes;
	facts->whole_bytes = window.bytes + window.uncounted_bytes +
			     RECORD_COPIES * known.record_bytes;
	measure_leaving(facts);
	known.writer = writer;
	known.data_bytes = window.bytes;
	known.map_bytes = space->rt->config->storage.map_bytes;
	known.bucket_is_short =
		known.has_bucket && is_bucket_short(facts, known.unsent_bytes);
	const struct holding holding = holding_of(&known, &window);
	/* A refused writer cannot wait for several rounds of compaction. */
	const uint64_t parts_bytes =
		writer == GIVE_WAY_WRITER_IS_REFUSED
			? 0
			: credited(&facts->of_parts, window.partial_bytes);

	known.disks = facts->disks;
	known.disk_count = add_own_disks(facts, &holding, parts_bytes);
	if (writer != GIVE_WAY_NO_WRITER)
		known.disk_count = add_peers_disks(facts, known.disk_count,
						   &holding, parts_bytes);
	return known;
}
