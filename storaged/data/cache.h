/* The local copies of chunks that are in the object store, and the space on
 * this disk (core/objects/room.h has its rules).
 *
 * Copies are evicted in the order of their last use, and only if the catalog
 * allows it and some node has just read the chunk back from its object
 * (STORAGE.md E4b). The list of copies is in memory. With the
 * store off, or on a keep-all node, nothing is listed or evicted.
 *
 * A witness lists its disk every few seconds, and evicts all that the data
 * nodes confirm (read_back.h). Only the rest needs the store.
 */
#ifndef RAFTFS_STORAGED_DATA_CACHE_H
#define RAFTFS_STORAGED_DATA_CACHE_H

#include "storaged/core/objects/room.h"
#include "storaged/bucket/store_probe.h"

struct cache;

struct cache_deps {
	const struct objects_deps *objects;
	struct cluster *cluster;
	struct downloads *downloads;
	struct packs *packs;
	struct chunks *chunks;
	const bool *disk_full;
};

/* NULL: no memory. */
struct cache *cache_new(const struct cache_deps *deps);
void cache_free(struct cache *cache); /* after the workers; may be NULL */

/* For the questions of peers. It lasts as long as the cache. */
struct evidence *cache_evidence(const struct cache *cache);

/* Once a second. */
void cache_tick(struct cache *cache);
/* The state has caught up: list the copies on this disk again. */
void cache_caught_up(struct cache *cache);
/* A witness may evict once a start would know that it has been one (N5). */
void cache_allow_dropping(struct cache *cache, bool is_allowed);
/* A chunk was written to this disk. It reads the state. */
void cache_kept(struct cache *cache, uint64_t chunk);

/* The calls below do not read the state, and may be made during a read. */

void cache_used(struct cache *cache, uint64_t chunk);
/* After cache_kept(): the copy came from this object, with the right hash. */
void cache_downloaded(struct cache *cache, uint64_t chunk, uint64_t object);
/* As state_events.freed: chunk_gc.h deletes that copy. */
void cache_freed(struct cache *cache, uint64_t chunk);

/* False: the store is off, and this node is no witness, so a read rarely needs
 * another host. It may be a second late. */
bool cache_is_in_use(const struct cache *cache);
uint64_t cache_bytes(const struct cache *cache);

struct cache_size {
	uint64_t bytes, files;
};
/* What would give way to new data. False: the disk is not listed yet. */
bool cache_evictable(const struct cache *cache, struct cache_size *size);

/* The chunk is on this disk, in a file or a pack. */
bool cache_is_here(const struct cache *cache, uint64_t chunk);
/* Files are being deleted. */
bool cache_is_evicting(const struct cache *cache);

/* May a writer's data go to this disk now? With 0 bytes it only asks. */
enum room_answer cache_admit(struct cache *cache, uint64_t bytes);
/* After ROOM_NO: does data fit that a mount has accepted already (D21)? */
bool cache_admits_accepted(struct cache *cache);
bool cache_slows_writers(const struct cache *cache);
/* An object is on its way to the store, or is read back, and will make room. */
bool cache_awaits_upload(const struct cache *cache);
/* May a writer's data travel in the log? There it cannot wait for room, and
 * takes space twice. */
bool cache_admits_logged(struct cache *cache);
/* May a fetched chunk go there? Always true if none is evicted to a store. */
bool cache_has_room(struct cache *cache);

#endif
