/* The chunk map: the extents of each file, and the reference count of each
 * chunk.
 *
 * A map is the set of extents of one content: non-overlapping ranges, each
 * naming a part of one chunk; between them are holes. An extent's key is its
 * end offset. So only the first key past an offset can cover that offset, and a
 * change of a range costs only the extents it touches.
 *
 * A chunk is counted once per extent that names it.  When its last extent is
 * removed, its record is removed too, and the host learns that the chunk is
 * free.
 *
 * Under the bounded rules (bounds.h), a change of more than CHUNKMAP_CHANGE_MAX
 * extents leaves a remap in the inode, and later entries finish it. Until then
 * the map is not the content of the file: read that through shown.h.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_CHUNKMAP_H
#define RAFTFS_STORAGED_CORE_RECORD_CHUNKMAP_H

#include "storaged/core/apply.h"
#include "storaged/core/query.h"

/* These limit how many extents of deleted files one log entry removes.
 * DISCARD_MAX applies to a file that the entry itself deletes. The other two
 * apply to files that earlier entries have deleted. An entry with a command
 * uses REAP_BUSY, and an entry without one uses REAP_IDLE. Removing an extent
 * takes about 30 us if its chunk's record is not cached. */
#define CHUNKMAP_DISCARD_MAX 64u
#define CHUNKMAP_REAP_BUSY   32u
#define CHUNKMAP_REAP_IDLE   512u

/* The most extents that one command removes or moves itself, and the most that
 * it copies. */
#define CHUNKMAP_CHANGE_MAX 512u
#define CHUNKMAP_COPY_MAX   512u

/* The most existing extents that all ranges of one WRITE_RANGES may overlap
 * together. */
#define CHUNKMAP_SCATTER_MAX (3u * COMMAND_RANGES_MAX)

/* The most extents that inserting or collapsing a range may move, in a cluster
 * that has not yet applied COMMAND_ADOPT_BOUNDS. Such a cluster cannot spread
 * the work over several log entries, and moves all extents at once. */
#define CHUNKMAP_MOVE_MAX 32768u

/* One extent: the bytes [start, end) of a file are in `chunk`, from
 * chunk_offset on. */
struct chunkmap_extent {
	uint64_t start;
	uint64_t end;
	uint64_t chunk;
	uint32_t chunk_offset;
};

/* Checks that [from, to) may be overwritten now; this changes nothing. An inode
 * can have one unfinished large change of its extents, a "remap". Returns HELD
 * if the command must wait for that remap: either the ranges overlap, or the
 * command would need a remap of its own. */
RFS_MUST_USE enum rfs_err chunkmap_may_change(struct apply *a,
					      const struct inode *inode,
					      uint64_t from, uint64_t to);

/* Checks that chunkmap_punch() may make [from, to) a hole now. Returns HELD if
 * the command must wait for an unfinished change of the file's extents. A hole
 * that touches an unfinished hole is joined to it, and need not wait. */
RFS_MUST_USE enum rfs_err chunkmap_may_punch(struct apply *a,
					     const struct inode *inode,
					     uint64_t from, uint64_t to);

/* Checks that the command may use the chunks that it names; this changes
 * nothing. A new chunk needs an unused id from a range that a node was given
 * and that is still valid; otherwise returns BUSY. Returns INVALID if a chunk
 * is already in use with another hash or length. */
RFS_MUST_USE enum rfs_err chunkmap_check(struct apply *a);

/* Write the command's content at `offset` in the inode's map, replacing what
 * was there. chunkmap_check() must have passed. Updates allocated_bytes but not
 * the size, and does not save the inode. */
void chunkmap_write(struct apply *a, struct inode *inode, uint64_t offset);

/* Checks that the ranges of a WRITE_RANGES command may be written now; this
 * changes nothing. *covered_bytes gets the amount of existing data that they
 * replace. Returns HELD if the command must wait (see chunkmap_may_change()).
 * Returns LIMIT if the ranges touch more than CHUNKMAP_SCATTER_MAX extents. */
RFS_MUST_USE enum rfs_err chunkmap_may_scatter(struct apply *a,
					       const struct inode *inode,
					       uint64_t *covered_bytes);

/* Writes the command's data to the ranges that the command lists, replacing
 * what was there. It leaves no work for later entries. Like chunkmap_write(),
 * it updates allocated_bytes but not the size, and does not save the inode. */
void chunkmap_scatter(struct apply *a, struct inode *inode);

/* Replace the file's whole content with the command's. chunkmap_check() must
 * have passed. Updates allocated_bytes but not the size, and does not save the
 * inode. */
void chunkmap_replace(struct apply *a, struct inode *inode);

/* Make [from, to) a hole. Updates allocated_bytes but not the size, and does
 * not save the inode. */
void chunkmap_punch(struct apply *a, struct inode *inode, uint64_t from,
		    uint64_t to);

/* Make the whole content a hole. If the map is long, later entries remove it,
 * and the inode gets a new, empty map. */
void chunkmap_empty(struct apply *a, struct inode *inode);

/* A range of a file, with its extents clipped to the range. shown_gather()
 * fills it. */
struct chunkmap_range {
	uint64_t from;
	uint64_t length;
	uint64_t data_bytes; /* bytes of the range that are not in holes */
	uint32_t count;
	struct chunkmap_extent extents[CHUNKMAP_COPY_MAX];
};

/* Copy the range into `inode` at `offset`, replacing what was there. Both files
 * then share the chunks. Updates allocated_bytes, and does not save the
 * inode. */
void chunkmap_copy(struct apply *a, const struct chunkmap_range *range,
		   struct inode *inode, uint64_t offset);

/* Moves the content that begins at `from` so that it begins at `to`. A move
 * down removes the content in between. Updates allocated_bytes, and does not
 * save the inode.
 *
 * Returns HELD if an earlier change of the file's extents is unfinished, or
 * FBIG for too many extents (CHUNKMAP_MOVE_MAX). Nothing is changed then.
 */
RFS_MUST_USE enum rfs_err chunkmap_move(struct apply *a, struct inode *inode,
					uint64_t from, uint64_t to);

/* Remove the extents of an inode that is being deleted, now or as deferred
 * work. */
void chunkmap_discard(struct apply *a, const struct inode *inode);

/* Remove at most `limit` extents of a deleted map. Call it once per entry. */
void chunkmap_reap(struct apply *a, uint32_t limit);

/* These continue an unfinished change of a file's extents (a remap), for at
 * most `limit` extents. chunkmap_remap() takes a file, and does nothing if the
 * file has no remap. chunkmap_reap_remap() takes a queued item of the kind
 * DEFERRED_REMAP. */
void chunkmap_remap(struct apply *a, uint64_t ino, uint32_t limit);
void chunkmap_reap_remap(struct apply *a, uint64_t map, struct bytes value,
			 uint32_t limit);

/* These add or drop a reference to the chunk from an undo record, which keeps
 * an old extent for snapshots. The chunk stays while such a record exists, even
 * if no file uses it. chunkmap_keep() requires that a file still uses the
 * chunk. chunkmap_release() returns true if the chunk is still in use. */
void chunkmap_keep(struct kv *kv, uint64_t chunk);
bool chunkmap_release(struct apply *a, uint64_t chunk);

/* The value of an extent's record. The extent's end is in the key. */
#define CHUNKMAP_EXTENT_BYTES 16u
void chunkmap_extent_encode(const struct chunkmap_extent *extent,
			    uint8_t image[CHUNKMAP_EXTENT_BYTES]);
RFS_MUST_USE enum rfs_err
chunkmap_extent_decode(struct kv *kv, uint64_t end, struct bytes value,
		       struct chunkmap_extent *extent);

/* Find the first extent of a map that ends after `offset`; returns NOENT if
 * there is none. This moves the cursor, and chunkmap_next() continues from
 * there. */
RFS_MUST_USE enum rfs_err chunkmap_seek(struct kv *kv, uint64_t map,
					uint64_t offset,
					struct chunkmap_extent *extent);
RFS_MUST_USE enum rfs_err chunkmap_next(struct kv *kv, uint64_t map,
					struct chunkmap_extent *extent);

/* Finds the first extent of *map that ends after `offset`. If there is none,
 * finds the first extent of the next extent map, and sets *map to that map. */
RFS_MUST_USE enum rfs_err chunkmap_seek_any(struct kv *kv, uint64_t *map,
					    uint64_t offset,
					    struct chunkmap_extent *extent);

/* These are for compact.h, which replaces single extents. chunkmap_take() adds
 * one reference to the command's only chunk, and returns its id;
 * chunkmap_check() must have passed. chunkmap_add() and chunkmap_remove() also
 * add or drop the extent's reference to its chunk. chunkmap_uncount() drops one
 * reference. */
uint64_t chunkmap_take(struct apply *a);
void chunkmap_add(struct apply *a, uint64_t map,
		  const struct chunkmap_extent *extent);
void chunkmap_remove(struct apply *a, uint64_t map,
		     const struct chunkmap_extent *extent);
void chunkmap_uncount(struct apply *a, uint64_t chunk);

/* Merge `left` into `right`. It must directly precede `right`, in the map and
 * in the same chunk. */
void chunkmap_join(struct apply *a, uint64_t map,
		   const struct chunkmap_extent *left,
		   struct chunkmap_extent *right);

/* Applies COMMAND_REHASH, which corrects the recorded SHA-256 of a chunk. */
enum rfs_err chunkmap_rehash(struct apply *a);

/* Load a chunk's record. Returns NOENT if the chunk is not in use. */
RFS_MUST_USE enum rfs_err chunkmap_chunk(struct kv *kv, uint64_t chunk,
					 struct query_chunk *record);
RFS_MUST_USE enum rfs_err chunkmap_chunk_decode(struct kv *kv,
						struct bytes value,
						struct query_chunk *record);

#endif
