/* The chunk map: the extents of each file, and the reference count of each
 * chunk.
 *
 * A map is the set of extents of one content: non-overlapping stretches, each
 * naming a part of one chunk; between them are holes.  An extent is keyed by
 * where it ends, so the first key past an offset is the only one that can
 * cover it, and a change of any stretch costs only the extents it touches.
 *
 * A chunk is counted once per extent that names it.  When the last one goes,
 * so does its record, and the host learns that the chunk is free.
 *
 * Under the bounded rules (bounds.h), a change of more than CHUNKMAP_CHANGE_MAX
 * extents leaves a remap in the inode, and later entries finish it. Until then
 * the map is not the content of the file: read that through shown.h.
 */
#ifndef RAFTFS_STORAGED_CORE_RECORD_CHUNKMAP_H
#define RAFTFS_STORAGED_CORE_RECORD_CHUNKMAP_H

#include "storaged/core/apply.h"
#include "storaged/core/query.h"

/* Extents of deleted content that one entry takes apart: at once, of what the
 * entry itself deletes; then of the trash, by an entry with other work to do
 * and by one without.  Each costs some 30 us when its chunk record is cold. */
#define CHUNKMAP_DISCARD_MAX 64u
#define CHUNKMAP_REAP_BUSY   32u
#define CHUNKMAP_REAP_IDLE   512u

/* Extents that a command itself removes or moves, and that it copies. */
#define CHUNKMAP_CHANGE_MAX 512u
#define CHUNKMAP_COPY_MAX   512u

/* Extents that all ranges of one write may touch together. */
#define CHUNKMAP_SCATTER_MAX (3u * COMMAND_RANGES_MAX)

/* Before the bounded rules, a move is not divided and has this limit. */
#define CHUNKMAP_MOVE_MAX 32768u

/* One extent as stored. */
struct chunkmap_extent {
	uint64_t start;
	uint64_t end;
	uint64_t chunk;
	uint32_t chunk_offset;
};

/* May [from, to) be written or copied over now? HELD: the command has
 * to wait for the inode's remap, because the ranges overlap or the command
 * would need a remap of its own. Changes nothing. */
RFS_MUST_USE enum rfs_err chunkmap_may_change(struct apply *a,
					      const struct inode *inode,
					      uint64_t from, uint64_t to);

/* The same for chunkmap_punch(). A hole that touches the hole of a remap joins
 * it, and need not wait. */
RFS_MUST_USE enum rfs_err chunkmap_may_punch(struct apply *a,
					     const struct inode *inode,
					     uint64_t from, uint64_t to);

/* May the content of the command be named?  BUSY: one of its chunks is neither
 * of a live grant nor in use; INVALID: in use, but with another hash or length.
 * Changes nothing. */
RFS_MUST_USE enum rfs_err chunkmap_check(struct apply *a);

/* Put the content of the command (which passed the check) at offset of the
 * inode's map, over whatever was there.  Updates allocated_bytes, not the
 * size, and does not save the inode. */
void chunkmap_write(struct apply *a, struct inode *inode, uint64_t offset);

/* May the ranges of the command be written now? *covered_bytes: the data that
 * they replace. HELD: as chunkmap_may_change(). LIMIT: they touch more than
 * CHUNKMAP_SCATTER_MAX extents. Changes nothing. */
RFS_MUST_USE enum rfs_err chunkmap_may_scatter(struct apply *a,
					       const struct inode *inode,
					       uint64_t *covered_bytes);

/* As chunkmap_write(), to the ranges of the command. It needs no remap. */
void chunkmap_scatter(struct apply *a, struct inode *inode);

/* Make the content of the command (which passed the check) the whole content.
 * Same update, same restraint. */
void chunkmap_replace(struct apply *a, struct inode *inode);

/* Make [from, to) a hole. Same update, same restraint. */
void chunkmap_punch(struct apply *a, struct inode *inode, uint64_t from,
		    uint64_t to);

/* Make the whole content a hole.  A long map is given to the trash and the
 * inode a new, empty one. */
void chunkmap_empty(struct apply *a, struct inode *inode);

/* A range of some file, with the parts of extents in it: shown_gather(). */
struct chunkmap_range {
	uint64_t from;
	uint64_t length;
	uint64_t data_bytes; /* not in holes */
	uint32_t count;
	struct chunkmap_extent extents[CHUNKMAP_COPY_MAX];
};

/* Let `inode` show that range at offset, over whatever was there: both share
 * the chunks. Updates allocated_bytes, and does not save the inode. */
void chunkmap_copy(struct apply *a, const struct chunkmap_range *range,
		   struct inode *inode, uint64_t offset);

/* Move all content from `from` on to `to`, and remove the content between them.
 * HELD: the inode has a remap. FBIG: see CHUNKMAP_MOVE_MAX. After either,
 * nothing is changed. Updates allocated_bytes, and does not save the inode. */
RFS_MUST_USE enum rfs_err chunkmap_move(struct apply *a, struct inode *inode,
					uint64_t from, uint64_t to);

/* Take the map of an inode that goes away apart, now or as trash. */
void chunkmap_discard(struct apply *a, const struct inode *inode);

/* Once per entry: take apart at most that many extents of the trash. */
void chunkmap_reap(struct apply *a, uint32_t limit);

/* Go on for at most that many extents: with the remap of this file, if it has
 * one, or with an item of DEFERRED_REMAP. */
void chunkmap_remap(struct apply *a, uint64_t ino, uint32_t limit);
void chunkmap_reap_remap(struct apply *a, uint64_t map, struct bytes value,
			 uint32_t limit);

/* An undo record that names this chunk was made, or is removed. In between, the
 * chunk stays even if no file names it. keep: a file still does. release
 * returns whether the chunk is still in use. */
void chunkmap_keep(struct kv *kv, uint64_t chunk);
bool chunkmap_release(struct apply *a, uint64_t chunk);

/* The value of an extent's record; its key has the end. */
#define CHUNKMAP_EXTENT_BYTES 16u
void chunkmap_extent_encode(const struct chunkmap_extent *extent,
			    uint8_t image[CHUNKMAP_EXTENT_BYTES]);
RFS_MUST_USE enum rfs_err
chunkmap_extent_decode(struct kv *kv, uint64_t end, struct bytes value,
		       struct chunkmap_extent *extent);

/* The first extent of a map that ends after offset; NOENT: none. Moves the
 * cursor there, and chunkmap_next() goes on from it. */
RFS_MUST_USE enum rfs_err chunkmap_seek(struct kv *kv, uint64_t map,
					uint64_t offset,
					struct chunkmap_extent *extent);
RFS_MUST_USE enum rfs_err chunkmap_next(struct kv *kv, uint64_t map,
					struct chunkmap_extent *extent);

/* As chunkmap_seek(), but after the end of *map it finds the first extent of
 * the next map, and sets *map to that. */
RFS_MUST_USE enum rfs_err chunkmap_seek_any(struct kv *kv, uint64_t *map,
					    uint64_t offset,
					    struct chunkmap_extent *extent);

/* For compact.h, which replaces single extents. take: count the one chunk of
 * the command's content (which passed the check) once, and return it. add and
 * remove also count the extent's chunk. uncount: it has one use less. */
uint64_t chunkmap_take(struct apply *a);
void chunkmap_add(struct apply *a, uint64_t map,
		  const struct chunkmap_extent *extent);
void chunkmap_remove(struct apply *a, uint64_t map,
		     const struct chunkmap_extent *extent);
void chunkmap_uncount(struct apply *a, uint64_t chunk);

/* `right` takes over the extent before it in the map and the chunk. */
void chunkmap_join(struct apply *a, uint64_t map,
		   const struct chunkmap_extent *left,
		   struct chunkmap_extent *right);

/* COMMAND_REHASH. */
enum rfs_err chunkmap_rehash(struct apply *a);

/* The record of a chunk in use. NOENT: it is not. */
RFS_MUST_USE enum rfs_err chunkmap_chunk(struct kv *kv, uint64_t chunk,
					 struct query_chunk *record);
RFS_MUST_USE enum rfs_err chunkmap_chunk_decode(struct kv *kv,
						struct bytes value,
						struct query_chunk *record);

#endif
