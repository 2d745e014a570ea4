/* Reading and changing the records of extents and chunks.
 *
 * Order inside one change: chunks of the new content are counted first, then
 * old extents are cut away, then new ones are placed.  So a chunk that is in
 * both the old and the new content is never freed in between.
 */
#include "storaged/core/record/chunkmap.h"

#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "storaged/core/objects/catalog.h"
#include "storaged/core/record/id_ranges.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/record/deferred.h"

#define CHUNK_IMAGE_BYTES (8u + COMMAND_HASH_BYTES)
/* The size of the count `kept` at the end of a chunk's record. It counts the
 * old extents, kept for past states, that use the chunk. The count is stored
 * only if it is not 0. */
#define KEPT_BYTES 4u
/* Pass this as `to` to map_cut() to remove all extents of a file. */
#define WHOLE_MAP (UINT64_MAX - 1)

/* ---- chunk records --------------------------------------------------- */

enum rfs_err chunkmap_chunk_decode(struct kv *kv, struct bytes value,
				   struct query_chunk *record)
{
	struct reader r;

	if (value.bytes != CHUNK_IMAGE_BYTES &&
	    value.bytes != CHUNK_IMAGE_BYTES + KEPT_BYTES)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	record->state = QUERY_CHUNK_USED;
	record->refs = reader_u32le(&r);
	record->bytes = reader_u32le(&r);
	reader_copy(&r, record->sha256, COMMAND_HASH_BYTES);
	record->kept = reader_left(&r) > 0 ? reader_u32le(&r) : 0;
	return RFS_ERR_OK;
}

enum rfs_err chunkmap_chunk(struct kv *kv, uint64_t chunk,
			    struct query_chunk *record)
{
	struct key key;
	struct bytes value;
	enum rfs_err err;

	err = kv_get(kv, key_number(&key, KEY_CHUNK, chunk), &value);
	return err ? err : chunkmap_chunk_decode(kv, value, record);
}

static void chunk_save(struct kv *kv, uint64_t chunk,
		       const struct query_chunk *record)
{
	uint8_t image[CHUNK_IMAGE_BYTES + KEPT_BYTES];
	struct key key;
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u32le(&w, record->refs);
	writer_u32le(&w, record->bytes);
	writer_put(&w, record->sha256, COMMAND_HASH_BYTES);
	if (record->kept)
		writer_u32le(&w, record->kept);
	kv_put(kv, key_number(&key, KEY_CHUNK, chunk),
	       (struct bytes){image, writer_bytes(&w)});
}

enum rfs_err chunkmap_rehash(struct apply *a)
{
	const uint8_t *wrong = a->command->data.data;
	const uint8_t *right = wrong + COMMAND_HASH_BYTES;
	struct query_chunk record;
	enum rfs_err err = chunkmap_chunk(a->kv, a->command->target, &record);

	if (err || memcmp(record.sha256, right, COMMAND_HASH_BYTES) == 0)
		return err;
	if (memcmp(record.sha256, wrong, COMMAND_HASH_BYTES) != 0)
		return RFS_ERR_STALE;
	memcpy(record.sha256, right, COMMAND_HASH_BYTES);
	chunk_save(a->kv, a->command->target, &record);
	return RFS_ERR_OK;
}

/* Creates the record of a new chunk, with one reference. */
static void chunk_make(struct apply *a, uint64_t chunk, uint32_t bytes,
		       const uint8_t sha256[COMMAND_HASH_BYTES])
{
	struct query_chunk record = {.refs = 1, .bytes = bytes};

	memcpy(record.sha256, sha256, COMMAND_HASH_BYTES);
	chunk_save(a->kv, chunk, &record);
	a->meta.chunk_count++;
	a->meta.chunk_bytes += bytes;
	if (a->meta.has_catalog)
		catalog_chunk_made(a, chunk);
}

/* Adds one reference to a chunk that is already in use. */
static void chunk_ref(struct apply *a, uint64_t chunk)
{
	struct query_chunk record = {.refs = 0};

	if (chunkmap_chunk(a->kv, chunk, &record) != RFS_ERR_OK) {
		kv_corrupt(a->kv);
		return;
	}
	if (record.refs++ == 0)
		a->meta.history.kept_bytes -= record.bytes;
	chunk_save(a->kv, chunk, &record);
}

static void chunk_save_or_free(struct apply *a, uint64_t chunk,
			       const struct query_chunk *record)
{
	struct key key;

	if (record->refs > 0 || record->kept > 0) {
		chunk_save(a->kv, chunk, record);
		return;
	}
	kv_del(a->kv, key_number(&key, KEY_CHUNK, chunk));
	a->meta.chunk_count--;
	a->meta.chunk_bytes -= record->bytes;
	if (a->meta.has_catalog)
		catalog_chunk_freed(a, chunk, record->bytes);
	apply_freed(a, chunk);
}

/* Drop one reference. Returns true if the chunk is still in use. */
static bool chunk_unref(struct apply *a, uint64_t chunk)
{
	struct query_chunk record;

	if (chunkmap_chunk(a->kv, chunk, &record) != RFS_ERR_OK ||
	    record.refs == 0) {
		kv_corrupt(a->kv);
		return false;
	}
	if (--record.refs == 0 && record.kept > 0)
		a->meta.history.kept_bytes += record.bytes;
	chunk_save_or_free(a, chunk, &record);
	return record.refs > 0 || record.kept > 0;
}

/* ---- extents --------------------------------------------------------- */

enum rfs_err chunkmap_extent_decode(struct kv *kv, uint64_t end,
				    struct bytes value,
				    struct chunkmap_extent *extent)
{
	struct reader r;
	uint32_t length;

	if (value.bytes != CHUNKMAP_EXTENT_BYTES)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	length = reader_u32le(&r);
	if (length == 0 || length > end || length > COMMAND_CHUNK_MAX_BYTES)
		return kv_corrupt(kv);
	extent->chunk_offset = reader_u32le(&r);
	extent->chunk = reader_u64le(&r);
	extent->start = end - length;
	extent->end = end;
	return RFS_ERR_OK;
}

static enum rfs_err extent_found(struct kv *kv, uint64_t map,
				 struct bytes found, struct bytes value,
				 struct chunkmap_extent *extent)
{
	uint64_t end;

	if (!key_is_pair(found, KEY_EXTENT, map, &end))
		return RFS_ERR_NOENT;
	return chunkmap_extent_decode(kv, end, value, extent);
}

enum rfs_err chunkmap_seek(struct kv *kv, uint64_t map, uint64_t offset,
			   struct chunkmap_extent *extent)
{
	struct key key;
	struct bytes found, value;
	enum rfs_err err;

	err = kv_seek(kv, key_pair(&key, KEY_EXTENT, map, offset + 1), &found,
		      &value);
	return err ? err : extent_found(kv, map, found, value, extent);
}

enum rfs_err chunkmap_seek_any(struct kv *kv, uint64_t *map, uint64_t offset,
			       struct chunkmap_extent *extent)
{
	struct key key;
	struct bytes from = key_pair(&key, KEY_EXTENT, *map, offset + 1);
	struct bytes found, value;
	enum rfs_err err = kv_seek(kv, from, &found, &value);

	if (err)
		return err;
	if (found.bytes < KEYS_HEAD_BYTES || found.data[0] != KEY_EXTENT)
		return RFS_ERR_NOENT;
	*map = key_first_number(found.data);
	return extent_found(kv, *map, found, value, extent);
}

enum rfs_err chunkmap_next(struct kv *kv, uint64_t map,
			   struct chunkmap_extent *extent)
{
	struct bytes found, value;
	enum rfs_err err = kv_next(kv, &found, &value);

	return err ? err : extent_found(kv, map, found, value, extent);
}

void chunkmap_extent_encode(const struct chunkmap_extent *extent,
			    uint8_t image[CHUNKMAP_EXTENT_BYTES])
{
	struct writer w;

	CHECK(extent->start < extent->end);
	CHECK(extent->end - extent->start <= COMMAND_CHUNK_MAX_BYTES);
	writer_init(&w, image, CHUNKMAP_EXTENT_BYTES);
	writer_u32le(&w, (uint32_t)(extent->end - extent->start));
	writer_u32le(&w, extent->chunk_offset);
	writer_u64le(&w, extent->chunk);
}

static void extent_put(struct kv *kv, uint64_t map,
		       const struct chunkmap_extent *extent)
{
	uint8_t image[CHUNKMAP_EXTENT_BYTES];
	struct key key;

	chunkmap_extent_encode(extent, image);
	kv_put(kv, key_pair(&key, KEY_EXTENT, map, extent->end),
	       (struct bytes){image, sizeof(image)});
}

static void extent_del(struct kv *kv, uint64_t map,
		       const struct chunkmap_extent *extent)
{
	struct key key;

	kv_del(kv, key_pair(&key, KEY_EXTENT, map, extent->end));
}

static void extent_note(struct apply *a, uint64_t map,
			const struct chunkmap_extent *extent,
			uint64_t lost_bytes)
{
	apply_reshaped(a,
		       (struct machine_range){map, extent->start, extent->end},
		       lost_bytes);
}

/* Take [from, to) out of one extent that it touches.
 *
 *	extent     |-----------------|
 *	cut              [from  to)
 *	leaves     |-----|      |----|   either may be empty
 *
 * The left remainder has a new end, so it gets a new key. The right remainder
 * keeps the old key.
 */
static void extent_cut(struct apply *a, uint64_t map,
		       const struct chunkmap_extent *extent, uint64_t from,
		       uint64_t to)
{
	struct chunkmap_extent left = *extent, right = *extent;
	bool has_left = extent->start < from;
	bool has_right = extent->end > to;

	if (has_right) {
		right.start = to;
		right.chunk_offset += (uint32_t)(to - extent->start);
		extent_put(a->kv, map, &right);
	} else {
		extent_del(a->kv, map, extent);
	}
	if (has_left) {
		left.end = from;
		extent_put(a->kv, map, &left);
	}
	if (has_left && has_right)
		chunk_ref(a, extent->chunk);
	if (has_left || has_right || chunk_unref(a, extent->chunk))
		extent_note(a, map, extent,
			    MIN(extent->end, to) - MAX(extent->start, from));
	else if (to != WHOLE_MAP)
		extent_note(a, map, extent, 0);
}

/* Take [from, to) out of a map, touching at most `limit` extents. Returns the
 * bytes removed. *done is true if nothing of the range is left. */
static uint64_t map_cut(struct apply *a, uint64_t map, uint64_t from,
			uint64_t to, uint32_t limit, bool *done)
{
	struct chunkmap_extent extent = {.start = 0};
	uint64_t taken = 0;

	for (; limit > 0; limit--) {
		if (chunkmap_seek(a->kv, map, from, &extent) != RFS_ERR_OK ||
		    extent.start >= to) {
			*done = true;
			return taken;
		}
		extent_cut(a, map, &extent, from, to);
		taken += (extent.end < to ? extent.end : to) -
			 (extent.start > from ? extent.start : from);
	}
	*done = false;
	return taken;
}

/* ---- remaps ---------------------------------------------------------- */

static bool has_at_least(struct kv *kv, uint64_t map, uint64_t from,
			 uint64_t to, uint32_t count)
{
	struct chunkmap_extent extent = {.start = 0};
	enum rfs_err err = chunkmap_seek(kv, map, from, &extent);

	while (err == RFS_ERR_OK && extent.start < to) {
		if (--count == 0)
			return true;
		err = chunkmap_next(kv, map, &extent);
	}
	return false;
}

static enum rfs_err wait_for_remap(struct apply *a, const struct inode *inode)
{
	a->awaited_ino = inode->ino;
	return apply_wait(a, MACHINE_WAIT_REMAP);
}

enum rfs_err chunkmap_may_change(struct apply *a, const struct inode *inode,
				 uint64_t from, uint64_t to)
{
	if (!inode->remap.to || from >= to)
		return RFS_ERR_OK;
	if ((from < inode->remap.to && inode->remap.from < to) ||
	    has_at_least(a->kv, inode->map, from, to, CHUNKMAP_CHANGE_MAX))
		return wait_for_remap(a, inode);
	return RFS_ERR_OK;
}

static bool joins_hole(struct kv *kv, const struct inode *inode, uint64_t from,
		       uint64_t to)
{
	const struct inode_remap *remap = &inode->remap;

	return remap->shift == INODE_REMAP_ASIDE && from <= remap->to &&
	       remap->from <= to &&
	       !has_at_least(kv, inode->map, INODE_REMAP_ASIDE, UINT64_MAX, 1);
}

enum rfs_err chunkmap_may_punch(struct apply *a, const struct inode *inode,
				uint64_t from, uint64_t to)
{
	return joins_hole(a->kv, inode, from, to)
		       ? RFS_ERR_OK
		       : chunkmap_may_change(a, inode, from, to);
}

static void split_at(struct apply *a, const struct inode *inode, uint64_t from)
{
	struct chunkmap_extent extent = {.start = 0};

	if (chunkmap_seek(a->kv, inode->map, from, &extent) == RFS_ERR_OK &&
	    extent.start < from)
		extent_cut(a, inode->map, &extent, from, from);
}

static void extent_move(struct apply *a, uint64_t map,
			struct chunkmap_extent *extent, uint64_t new_map,
			uint64_t shift)
{
	extent_del(a->kv, map, extent);
	extent->start += shift;
	extent->end += shift;
	extent_put(a->kv, new_map, extent);
	extent_note(a, new_map, extent, 0);
}

/* A remap is a change of a file's extents that is done in steps. This function
 * does one step of a remap that moves extents to lower offsets (shift > 0). It
 * removes one obsolete extent. If none is left, it moves the first remaining
 * extent to its final offset, and advances remap->from past that extent.
 * Returns false if no extent is left to move. */
static bool step_down(struct apply *a, struct inode *inode)
{
	struct inode_remap *remap = &inode->remap;
	const uint64_t shift = (uint64_t)remap->shift;
	const uint64_t live = remap->from + shift;
	const uint64_t dead_to = live < remap->to ? live : remap->to;
	struct chunkmap_extent extent = {.start = 0};
	bool done;

	inode->allocated_bytes -=
		map_cut(a, inode->map, remap->from, dead_to, 1, &done);
	if (!done)
		return true;
	if (chunkmap_seek(a->kv, inode->map, live, &extent) != RFS_ERR_OK)
		return false;
	extent_move(a, inode->map, &extent, inode->map, -shift);
	remap->from = extent.end;
	return remap->from < remap->to;
}

/* The file has an unfinished change of its extents (a remap), and other
 * commands must wait to change that range. This function shrinks the range: it
 * advances remap->from to the first extent that must still be removed or moved.
 * So a file can grow again soon after a truncation. */
static void pass_hole(struct kv *kv, struct inode *inode)
{
	struct inode_remap *remap = &inode->remap;
	const uint64_t shift = (uint64_t)remap->shift;
	struct chunkmap_extent extent = {.start = 0};
	uint64_t first;

	if (remap->shift != INODE_REMAP_ASIDE ||
	    chunkmap_seek(kv, inode->map, remap->from, &extent) != RFS_ERR_OK ||
	    extent.start >= remap->to)
		return;
	first = extent.start;
	if (chunkmap_seek(kv, inode->map, shift, &extent) == RFS_ERR_OK &&
	    extent.start - shift < first)
		first = extent.start - shift;
	if (first > remap->from)
		remap->from = first;
}

/* Find the last extent that ends in (from, to]. The key-value cursor moves only
 * forwards, so this is a binary search. The first guess is right unless there
 * is a hole. */
static bool find_last(struct kv *kv, uint64_t map, uint64_t from, uint64_t to,
		      struct chunkmap_extent *last)
{
	struct chunkmap_extent extent = {.start = 0};
	bool found = false;

	for (uint64_t at = to - 1; from < to; at = from + (to - from) / 2) {
		if (chunkmap_seek(kv, map, at, &extent) == RFS_ERR_OK &&
		    extent.end <= to) {
			*last = extent;
			found = true;
			from = extent.end;
		} else {
			to = at;
		}
	}
	return found;
}

/* Does one step of an unfinished move of extents to higher offsets (a remap
 * with shift < 0): moves the last extent. Going from the end avoids collisions
 * with other extents. Returns false if no extent is left. */
static bool step_up(struct apply *a, struct inode *inode)
{
	struct inode_remap *remap = &inode->remap;
	const uint64_t by = (uint64_t)-remap->shift;
	struct chunkmap_extent extent = {.start = 0};

	if (!find_last(a->kv, inode->map, remap->from, remap->to - by, &extent))
		return false;
	extent_move(a, inode->map, &extent, inode->map, by);
	remap->to = extent.start;
	return true;
}

static void remap_some(struct apply *a, struct inode *inode, uint32_t limit)
{
	/* Split the extent that crosses the start of the moved range. Do so in
	 * every call, because compaction may have joined the two halves again.
	 */
	if (inode->remap.shift < 0)
		split_at(a, inode, inode->remap.from);
	for (; limit > 0; limit--) {
		if (inode->remap.shift > 0 ? step_down(a, inode)
					   : step_up(a, inode))
			continue;
		inode->remap = (struct inode_remap){.to = 0};
		return;
	}
	pass_hole(a->kv, inode);
}

/* If the inode has an unfinished change of extents (a remap), queues it for
 * later log entries. Call it after the command has made its changes. */
static void remap_later(struct apply *a, struct inode *inode)
{
	uint8_t image[8];
	struct writer w;

	if (!inode->remap.to)
		return;
	pass_hole(a->kv, inode);
	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, inode->ino);
	deferred_put(a->kv, &a->meta, DEFERRED_REMAP, inode->map,
		     (struct bytes){image, sizeof(image)});
}

void chunkmap_remap(struct apply *a, uint64_t ino, uint32_t limit)
{
	struct inode inode;

	if (inode_load(a->kv, ino, &inode) != RFS_ERR_OK || !inode.remap.to)
		return;
	remap_some(a, &inode, limit);
	apply_store(a, &inode);
	apply_changed(a, ino);
}

void chunkmap_reap_remap(struct apply *a, uint64_t map, struct bytes value,
			 uint32_t limit)
{
	struct inode inode;
	struct reader r;

	reader_init(&r, value.data, value.bytes);
	const uint64_t ino = reader_u64le(&r);

	if (inode_load(a->kv, ino, &inode) == RFS_ERR_OK && inode.map == map &&
	    inode.remap.to) {
		chunkmap_remap(a, ino, limit);
		return;
	}
	deferred_del(a->kv, &a->meta, DEFERRED_REMAP, map);
}

/* Makes [from, to) of the file a hole. Returns the offset in the extent map at
 * which the caller must put new data for `from`. Normally that is `from`. If
 * there are too many extents to remove at once, it is an offset beyond the end
 * of any file, and later log entries move the data into place. The caller must
 * call remap_later() afterwards. */
static uint64_t clear(struct apply *a, struct inode *inode, uint64_t from,
		      uint64_t to)
{
	const uint32_t limit =
		a->meta.bounded ? CHUNKMAP_CHANGE_MAX : UINT32_MAX;
	bool done;

	inode->allocated_bytes -=
		map_cut(a, inode->map, from, to, limit, &done);
	if (done)
		return from;
	/* An inode can have only one unfinished change of its extents (a
	 * remap), and it cannot have one here. Otherwise chunkmap_may_change()
	 * would have made this command wait. */
	if (inode->remap.to)
		kv_corrupt(a->kv);
	inode->remap = (struct inode_remap){from, to, INODE_REMAP_ASIDE};
	return from + INODE_REMAP_ASIDE;
}

void chunkmap_punch(struct apply *a, struct inode *inode, uint64_t from,
		    uint64_t to)
{
	if (joins_hole(a->kv, inode, from, to)) {
		inode->remap.from = MIN(inode->remap.from, from);
		inode->remap.to = MAX(inode->remap.to, to);
		remap_some(a, inode, CHUNKMAP_CHANGE_MAX);
	} else {
		clear(a, inode, from, to);
	}
	remap_later(a, inode);
}

/* ---- extents in undo records ------------------------------------------ */

void chunkmap_keep(struct kv *kv, uint64_t chunk)
{
	struct query_chunk record = {.kept = 0};

	if (chunkmap_chunk(kv, chunk, &record) != RFS_ERR_OK) {
		kv_corrupt(kv);
		return;
	}
	record.kept++;
	chunk_save(kv, chunk, &record);
}

bool chunkmap_release(struct apply *a, uint64_t chunk)
{
	struct query_chunk record = {.kept = 0};

	if (chunkmap_chunk(a->kv, chunk, &record) != RFS_ERR_OK ||
	    record.kept == 0) {
		kv_corrupt(a->kv);
		return false;
	}
	if (--record.kept == 0 && record.refs == 0)
		a->meta.history.kept_bytes -= record.bytes;
	chunk_save_or_free(a, chunk, &record);
	return record.refs > 0 || record.kept > 0;
}

/* ---- content --------------------------------------------------------- */

static enum rfs_err piece_check(struct apply *a,
				const struct command_piece *piece)
{
	struct query_chunk record;
	enum rfs_err err = chunkmap_chunk(a->kv, piece->chunk, &record);

	if (err == RFS_ERR_NOENT) {
		/* The members have changed since this chunk id was handed out.
		 * The nodes that stored the chunk may no longer be a majority.
		 */
		if (piece->chunk < a->meta.stale_below)
			return RFS_ERR_BUSY;
		err = id_ranges_check(a->kv, piece->chunk);
		return err == RFS_ERR_NOENT ? RFS_ERR_BUSY : err;
	}
	if (err)
		return err;
	if (record.bytes != piece->bytes ||
	    memcmp(record.sha256, piece->sha256, COMMAND_HASH_BYTES) != 0)
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

enum rfs_err chunkmap_check(struct apply *a)
{
	for (uint32_t i = 0; i < a->command->piece_count; i++) {
		enum rfs_err err = piece_check(a, &a->command->pieces[i]);

		if (err)
			return err;
	}
	return RFS_ERR_OK;
}

static void piece_take(struct apply *a, const struct command_piece *piece)
{
	struct query_chunk record;

	if (chunkmap_chunk(a->kv, piece->chunk, &record) == RFS_ERR_OK) {
		chunk_ref(a, piece->chunk);
		return;
	}
	id_ranges_use(a, piece->chunk);
	chunk_make(a, piece->chunk, piece->bytes, piece->sha256);
}

/* Returns the chunk id for data inside the log entry. It has the top bit set,
 * and consists of the log index and the command's number in its batch. */
static uint64_t inline_chunk(const struct apply *a)
{
	return MACHINE_CHUNK_INLINE | a->index << 8 | a->part;
}

/* Returns the most bytes that one chunk of the command's data can have. */
static size_t slice_bytes(const struct command *command)
{
	return command->slice_hashes.bytes ? COMMAND_SLICE_BYTES
					   : (size_t)COMMAND_CHUNK_MAX_BYTES;
}

static void inline_take(struct apply *a)
{
	const struct command *command = a->command;
	struct machine_chunk *stored = &a->effects->stored;
	const size_t bytes = command->data.bytes, step = slice_bytes(command);
	const uint8_t *hashes = command->slice_hashes.bytes
					? command->slice_hashes.data
					: command->sha256;

	stored->chunk = inline_chunk(a);
	stored->data = command->data;
	memcpy(stored->sha256, command->sha256, COMMAND_HASH_BYTES);
	a->effects->has_stored = true;
	stored->slice_hashes = command->slice_hashes;
	for (size_t i = 0; i * step < bytes; i++)
		chunk_make(a, stored->chunk + i,
			   (uint32_t)MIN(step, bytes - i * step),
			   hashes + i * COMMAND_HASH_BYTES);
}

/* Add one reference to each chunk of the command's content. */
static void content_take(struct apply *a)
{
	if (a->command->data.bytes)
		inline_take(a);
	for (uint32_t i = 0; i < a->command->piece_count; i++)
		piece_take(a, &a->command->pieces[i]);
}

static uint64_t extent_place(struct apply *a, uint64_t map, uint64_t offset,
			     uint64_t chunk, uint64_t bytes)
{
	const struct chunkmap_extent extent = {
		.start = offset, .end = offset + bytes, .chunk = chunk};

	extent_put(a->kv, map, &extent);
	return extent.end;
}

/* Add extents for the command's content from `offset` on. That range must be a
 * hole. */
static void content_place(struct apply *a, struct inode *inode, uint64_t offset)
{
	const struct command *command = a->command;
	const size_t bytes = command->data.bytes, step = slice_bytes(command);

	inode->allocated_bytes += command_content_bytes(command);
	for (size_t i = 0; i * step < bytes; i++)
		offset =
			extent_place(a, inode->map, offset, inline_chunk(a) + i,
				     MIN(step, bytes - i * step));
	for (uint32_t i = 0; i < command->piece_count; i++)
		offset = extent_place(a, inode->map, offset,
				      command->pieces[i].chunk,
				      command->pieces[i].bytes);
}

void chunkmap_write(struct apply *a, struct inode *inode, uint64_t offset)
{
	uint64_t bytes = command_content_bytes(a->command);

	content_take(a);
	content_place(a, inode, clear(a, inode, offset, offset + bytes));
	if (inode->allocated_bytes > bytes || offset > 0)
		apply_reshaped(a,
			       (struct machine_range){inode->map, offset,
						      offset + bytes},
			       0);
	remap_later(a, inode);
}

void chunkmap_replace(struct apply *a, struct inode *inode)
{
	content_take(a);
	chunkmap_empty(a, inode);
	content_place(a, inode, 0);
}

/* ---- single extents -------------------------------------------------- */

uint64_t chunkmap_take(struct apply *a)
{
	content_take(a);
	return a->command->piece_count ? a->command->pieces[0].chunk
				       : inline_chunk(a);
}

void chunkmap_add(struct apply *a, uint64_t map,
		  const struct chunkmap_extent *extent)
{
	chunk_ref(a, extent->chunk);
	extent_put(a->kv, map, extent);
}

void chunkmap_remove(struct apply *a, uint64_t map,
		     const struct chunkmap_extent *extent)
{
	extent_del(a->kv, map, extent);
	chunk_unref(a, extent->chunk);
}

void chunkmap_join(struct apply *a, uint64_t map,
		   const struct chunkmap_extent *left,
		   struct chunkmap_extent *right)
{
	CHECK(left->end == right->start);
	CHECK(left->chunk == right->chunk);
	right->start = left->start;
	right->chunk_offset = left->chunk_offset;
	extent_put(a->kv, map, right);
	chunkmap_remove(a, map, left);
}

void chunkmap_uncount(struct apply *a, uint64_t chunk)
{
	chunk_unref(a, chunk);
}

/* ---- ranges ---------------------------------------------------------- */

enum rfs_err chunkmap_may_scatter(struct apply *a, const struct inode *inode,
				  uint64_t *covered_bytes)
{
	struct chunkmap_extent extent = {.start = 0};
	uint32_t count = 0;
	struct reader r;

	*covered_bytes = 0;
	reader_init(&r, a->command->ranges.data, a->command->ranges.bytes);
	while (reader_left(&r) > 0) {
		const struct command_range range = command_range_read(&r);
		const uint64_t to = range.offset + range.bytes;

		if (range.offset < inode->remap.to && inode->remap.from < to)
			return wait_for_remap(a, inode);
		enum rfs_err err =
			chunkmap_seek(a->kv, inode->map, range.offset, &extent);

		while (err == RFS_ERR_OK && extent.start < to) {
			if (++count > CHUNKMAP_SCATTER_MAX)
				return RFS_ERR_LIMIT;
			*covered_bytes += MIN(extent.end, to) -
					  MAX(extent.start, range.offset);
			if (extent.end >= to)
				break;
			err = chunkmap_next(a->kv, inode->map, &extent);
		}
	}
	return a->kv->failed;
}

/* Add extents for `range`, which must be a hole. The data begins at next->chunk
 * and next->chunk_offset, and both are advanced. */
static void range_place(struct apply *a, uint64_t map,
			struct command_range range,
			struct chunkmap_extent *next)
{
	const uint64_t end = range.offset + range.bytes;
	const size_t step = slice_bytes(a->command);

	for (next->start = range.offset; next->start < end;
	     next->start = next->end) {
		if (next->chunk_offset == step) {
			next->chunk++;
			next->chunk_offset = 0;
		}
		next->end = MIN(end, next->start + step - next->chunk_offset);
		/* Each extent needs a reference to its chunk. chunkmap_take()
		 * has already added the reference for the chunk's first extent.
		 */
		if (next->chunk_offset > 0)
			chunk_ref(a, next->chunk);
		extent_put(a->kv, map, next);
		extent_note(a, map, next, 0);
		next->chunk_offset += (uint32_t)(next->end - next->start);
	}
}

void chunkmap_scatter(struct apply *a, struct inode *inode)
{
	struct chunkmap_extent extent = {.chunk = chunkmap_take(a)};
	struct reader r;
	bool done;

	reader_init(&r, a->command->ranges.data, a->command->ranges.bytes);
	while (reader_left(&r) > 0) {
		const struct command_range range = command_range_read(&r);

		inode->allocated_bytes -=
			map_cut(a, inode->map, range.offset,
				range.offset + range.bytes, UINT32_MAX, &done);
		range_place(a, inode->map, range, &extent);
		inode->allocated_bytes += range.bytes;
	}
}

/* ---- copying and moving ---------------------------------------------- */

void chunkmap_copy(struct apply *a, const struct chunkmap_range *range,
		   struct inode *inode, uint64_t offset)
{
	const struct chunkmap_extent *found = range->extents;

	for (uint32_t i = 0; i < range->count; i++)
		chunk_ref(a, found[i].chunk);
	const uint64_t place = clear(a, inode, offset, offset + range->length);

	for (uint32_t i = 0; i < range->count; i++) {
		struct chunkmap_extent extent = found[i];

		extent.start += place - range->from;
		extent.end += place - range->from;
		extent_put(a->kv, inode->map, &extent);
		extent_note(a, inode->map, &extent, 0);
	}
	inode->allocated_bytes += range->data_bytes;
	remap_later(a, inode);
}

/* Move all extents from offset `from` on into new_map, and add `shift` to their
 * offsets. They move in ascending order, so a move up within one map would
 * collide; the caller avoids that. */
static void take_over(struct apply *a, uint64_t map, uint64_t from,
		      uint64_t new_map, uint64_t shift)
{
	struct chunkmap_extent extent = {.start = 0};

	while (chunkmap_seek(a->kv, map, from, &extent) == RFS_ERR_OK) {
		from = extent.end;
		extent_move(a, map, &extent, new_map, shift);
	}
}

/* Moves all extents from the offset `from` on, so that the data at `from` is
 * then at `to`. It does all the work in one log entry. Only entries from before
 * COMMAND_ADOPT_BOUNDS do this; later ones spread the work over several
 * entries. */
static enum rfs_err move_at_once(struct apply *a, struct inode *inode,
				 uint64_t from, uint64_t to)
{
	/* No inode has the extent map 0, so it serves as scratch space. */
	const uint64_t no_map = 0;

	if (has_at_least(a->kv, inode->map, from, UINT64_MAX,
			 CHUNKMAP_MOVE_MAX + 1))
		return RFS_ERR_FBIG;
	if (to < from) {
		chunkmap_punch(a, inode, to, from);
		take_over(a, inode->map, from, inode->map, to - from);
		return RFS_ERR_OK;
	}
	split_at(a, inode, from);
	take_over(a, inode->map, from, no_map, to - from);
	take_over(a, no_map, 0, inode->map, 0);
	return RFS_ERR_OK;
}

enum rfs_err chunkmap_move(struct apply *a, struct inode *inode, uint64_t from,
			   uint64_t to)
{
	const int64_t shift = (int64_t)(from - to);

	if (!a->meta.bounded)
		return move_at_once(a, inode, from, to);
	if (inode->remap.to)
		return wait_for_remap(a, inode);
	/* Record the range in which extents must still move. For a move to
	 * lower offsets (a collapse), the range has no upper end. The reason is
	 * that a write anywhere after `to` could meet extents that have not
	 * moved yet. */
	if (to < from)
		inode->remap = (struct inode_remap){to, INODE_SIZE_MAX, shift};
	else
		inode->remap = (struct inode_remap){
			from, inode->size_bytes + (to - from), shift};
	remap_some(a, inode, CHUNKMAP_CHANGE_MAX);
	remap_later(a, inode);
	return RFS_ERR_OK;
}

/* ---- deleted content ---------------------------------------------------- */

/* Remove as many extents of the map as this entry may. Returns true if the rest
 * is left to later entries. */
static bool map_discard(struct apply *a, uint64_t map)
{
	bool done = false;

	for (uint32_t i = 0; i < CHUNKMAP_DISCARD_MAX && !done; i++) {
		if (a->meta.bounded && !apply_may_discard(a))
			break;
		map_cut(a, map, 0, WHOLE_MAP, 1, &done);
	}
	if (done)
		return false;
	deferred_put(a->kv, &a->meta, DEFERRED_MAP, map, (struct bytes){0});
	return true;
}

void chunkmap_empty(struct apply *a, struct inode *inode)
{
	if (inode->allocated_bytes && map_discard(a, inode->map))
		inode->map = a->meta.next_ino++;
	inode->allocated_bytes = 0;
	inode->traits &= ~(uint64_t)INODE_HAS_LOSS;
	inode->remap = (struct inode_remap){.to = 0};
}

void chunkmap_discard(struct apply *a, const struct inode *inode)
{
	if (inode->allocated_bytes)
		map_discard(a, inode->map);
}

void chunkmap_reap(struct apply *a, uint32_t limit)
{
	struct key key;
	struct bytes found, value;
	uint64_t map;
	bool done;

	if (a->meta.trash_count == 0)
		return;
	if (kv_seek(a->kv, key_number(&key, KEY_TRASH, 0), &found, &value) !=
		    RFS_ERR_OK ||
	    !key_is_number(found, KEY_TRASH, &map)) {
		kv_corrupt(a->kv);
		return;
	}
	map_cut(a, map, 0, WHOLE_MAP, limit, &done);
	if (!done)
		return;
	kv_del(a->kv, key_number(&key, KEY_TRASH, map));
	a->meta.trash_count--;
}
