/* Reads a file's extents while a "remap" is unfinished: a move or removal of
 * extents that takes several log entries. The file then has three zones:
 * before, in and after the remapped range. */
#include "storaged/core/record/shown.h"

/* File offset x in [from, to) is found at offset x + shift in the stored map of
 * extents. */
struct zone {
	uint64_t from;
	uint64_t to;
	uint64_t shift; /* in bytes; a negative shift wraps modulo 2^64 */
};

/* Cut the extent down to its part within [from, to). */
static void clip(struct chunkmap_extent *extent, uint64_t from, uint64_t to)
{
	if (extent->start < from) {
		extent->chunk_offset += (uint32_t)(from - extent->start);
		extent->start = from;
	}
	if (extent->end > to)
		extent->end = to;
}

static enum rfs_err seek_in(struct kv *kv, uint64_t map,
			    const struct zone *zone, uint64_t offset,
			    struct chunkmap_extent *extent)
{
	if (offset < zone->from)
		offset = zone->from;
	if (offset >= zone->to)
		return RFS_ERR_NOENT;
	enum rfs_err err = chunkmap_seek(kv, map, offset + zone->shift, extent);

	if (err)
		return err;
	if (extent->start >= zone->to + zone->shift)
		return RFS_ERR_NOENT;
	clip(extent, zone->from + zone->shift, zone->to + zone->shift);
	extent->start -= zone->shift;
	extent->end -= zone->shift;
	return RFS_ERR_OK;
}

enum rfs_err shown_seek(struct kv *kv, const struct inode *inode,
			uint64_t offset, struct chunkmap_extent *extent)
{
	const struct inode_remap *remap = &inode->remap;

	if (!remap->to)
		return chunkmap_seek(kv, inode->map, offset, extent);
	const uint64_t hole = remap->shift < 0 ? (uint64_t)-remap->shift : 0;
	const struct zone zones[] = {
		{0, remap->from, 0},
		{remap->from + hole, remap->to, (uint64_t)remap->shift},
		{remap->to, inode->size_bytes, 0},
	};
	enum rfs_err err = RFS_ERR_NOENT;

	for (size_t i = 0; i < 3 && err == RFS_ERR_NOENT; i++)
		err = seek_in(kv, inode->map, &zones[i], offset, extent);
	return err;
}

enum rfs_err shown_next(struct kv *kv, const struct inode *inode,
			struct chunkmap_extent *extent)
{
	return inode->remap.to ? shown_seek(kv, inode, extent->end, extent)
			       : chunkmap_next(kv, inode->map, extent);
}

void shown_gather(struct kv *kv, const struct inode *inode, uint64_t from,
		  uint64_t length, struct chunkmap_range *range)
{
	struct chunkmap_extent extent = {.start = 0};
	const uint64_t end = from + length;
	uint64_t at = from;
	enum rfs_err err = shown_seek(kv, inode, from, &extent);

	range->from = from;
	range->length = length;
	range->data_bytes = range->count = 0;
	while (err == RFS_ERR_OK && extent.start < end) {
		if (range->count == CHUNKMAP_COPY_MAX) {
			range->length = at - from;
			return;
		}
		clip(&extent, from, end);
		range->extents[range->count++] = extent;
		range->data_bytes += extent.end - extent.start;
		at = extent.end;
		if (at == end)
			return;
		err = shown_next(kv, inode, &extent);
	}
}
