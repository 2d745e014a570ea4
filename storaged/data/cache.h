/* Manages the space on this disk, and evicts local copies of chunks that are in
 * the object store. core/objects/room.h has the rules.
 *
 * Copies are evicted in the order of their last use. The catalog of objects
 * must allow it, and some node must have just read the chunk back from its
 * object (STORAGE.md E4b). The list of copies is in memory. With the object
 * store off, or on a node with the role keep-all, nothing is listed or evicted.
 *
 * A witness is a node that keeps only the data that a data node lacks. It lists
 * its disk every few seconds, and evicts all chunks that the data nodes confirm
 * having (read_back.h). It can evict its other chunks only through the object
 * store.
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

/* Returns NULL if out of memory. */
struct cache *cache_new(const struct cache_deps *deps);
/* Call it after the workers have ended. It accepts NULL. */
void cache_free(struct cache *cache);

/* Returns the module that tells peers whether a chunk was verified in the
 * object store, so that they may evict it. It lasts as long as the cache. */
struct evidence *cache_evidence(const struct cache *cache);

/* Call it once a second. */
void cache_tick(struct cache *cache);
/* Call it when this node has caught up with the log. It lists the copies on
 * this disk again. */
void cache_caught_up(struct cache *cache);
/* Allows or forbids a witness to delete its copies of chunks. A witness is a
 * node that normally keeps no file data. Allow it only after that role is saved
 * on disk, so that the node knows after a crash that it has been a witness
 * (N5). */
void cache_allow_dropping(struct cache *cache, bool is_allowed);
/* Reports that a chunk was written to this disk. This call reads the state
 * database. */
void cache_kept(struct cache *cache, uint64_t chunk);

/* Reports that the chunk was just used. This call and those below do not read
 * the state database, so they may be made during another read of it. */

void cache_used(struct cache *cache, uint64_t chunk);
/* Reports that this node's copy of the chunk was downloaded from this object in
 * the object store, and had the right hash. Call it after cache_kept(). */
void cache_downloaded(struct cache *cache, uint64_t chunk, uint64_t object);
/* Reports that no file uses the chunk any more; the handler for
 * state_events.freed. The copy is deleted by chunk_gc.h, not here. */
void cache_freed(struct cache *cache, uint64_t chunk);

/* Returns true if this node may evict its copies of chunks, because the object
 * store is on or the node is a witness. If it is false, the node keeps all
 * chunks, so a read rarely needs another host. The result may be a second old.
 */
bool cache_is_in_use(const struct cache *cache);
uint64_t cache_bytes(const struct cache *cache);

struct cache_size {
	uint64_t bytes, files;
};
/* Sets *size to the total of the copies that could be evicted to make room for
 * new data. Returns false if the chunks on this disk have not been listed yet.
 */
bool cache_evictable(const struct cache *cache, struct cache_size *size);

/* Returns true if the chunk is on this disk, in a file or a pack. */
bool cache_is_here(const struct cache *cache, uint64_t chunk);
/* Returns true while evicted files are being deleted. */
bool cache_is_evicting(const struct cache *cache);

/* Decides whether `bytes` of a writer's data may go to this disk now. With 0
 * bytes, the call only asks and takes no room. */
enum room_answer cache_admit(struct cache *cache, uint64_t bytes);
/* Call it after cache_admit() has answered ROOM_NO. Returns true if there is
 * still room for data for which write(2) has already returned in a mount. Such
 * data may use a part of the disk's reserved space (D21). */
bool cache_admits_accepted(struct cache *cache);
bool cache_slows_writers(const struct cache *cache);
/* Returns true if an object is being uploaded to the object store or verified
 * there, after which copies can be evicted to make room. */
bool cache_awaits_upload(const struct cache *cache);
/* Returns true if this disk has enough room to let a writer's data travel
 * inside log entries. That needs more room than usual. A committed entry cannot
 * wait for room, and its data is stored twice: in the log and as a chunk. */
bool cache_admits_logged(struct cache *cache);
/* Returns true if a fetched chunk may go to this disk. With the object store
 * off, this is true unless the disk is out of service. */
bool cache_has_room(struct cache *cache);

#endif
