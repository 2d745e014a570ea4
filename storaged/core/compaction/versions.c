/* Walks the present extents of a file together with the old extents that undo
 * records keep for snapshots. */
#include "storaged/core/compaction/versions.h"

#include <sys/param.h>

#include "storaged/core/snapshot/undo.h"

static void seek_saved(struct versions *walk, uint64_t end, int64_t after_ns)
{
	struct undo_extent found = {.map = walk->map,
				    .extent = {.end = end},
				    .ts_ns = after_ns + 1};

	if (undo_seek_extent(walk->kv, &found) || found.map != walk->map)
		found.extent.end = UINT64_MAX;
	walk->saved.extent = found.extent;
	walk->saved.until_ns = found.ts_ns;
}

static void seek_present(struct versions *walk, uint64_t offset)
{
	if (chunkmap_seek(walk->kv, walk->map, offset, &walk->present.extent))
		walk->present.extent.end = UINT64_MAX;
}

void versions_begin(struct versions *walk, struct kv *kv, uint64_t map,
		    uint64_t offset, int64_t after_ns)
{
	*walk = (struct versions){
		.kv = kv,
		.map = map,
		.last = {.extent = {.end = offset + 1},
			 .until_ns = after_ns ? -1 : 0},
		.present = {.until_ns = VERSION_PRESENT},
	};
	seek_saved(walk, offset + 1, after_ns);
	seek_present(walk, offset);
}

uint64_t versions_next_end(const struct versions *walk)
{
	return MIN(walk->saved.extent.end, walk->present.extent.end);
}

bool versions_next(struct versions *walk, uint64_t to, struct version *version)
{
	const uint64_t end = versions_next_end(walk);

	if (end > to || walk->kv->failed)
		return false;
	if (walk->saved.extent.end == end) {
		*version = walk->saved;
		seek_saved(walk, end, version->until_ns);
	} else {
		*version = walk->present;
		seek_present(walk, end);
	}
	version->after_ns =
		walk->last.extent.end == end ? walk->last.until_ns : 0;
	walk->last = *version;
	return true;
}

bool versions_may_join(const struct version *left, const struct version *right)
{
	const struct chunkmap_extent *a = &left->extent, *b = &right->extent;

	return left->until_ns == VERSION_PRESENT &&
	       right->until_ns == VERSION_PRESENT &&
	       left->after_ns == right->after_ns && a->end == b->start &&
	       a->chunk == b->chunk &&
	       a->chunk_offset + (a->end - a->start) == b->chunk_offset;
}

bool versions_find(struct kv *kv, uint64_t *map, uint64_t *offset)
{
	struct undo_extent saved = {.map = *map,
				    .extent = {.end = *offset + 1}};
	struct chunkmap_extent extent = {.start = 0};
	const uint64_t first_map = *map;
	const bool has_present = !chunkmap_seek_any(kv, map, *offset, &extent);

	if (has_present && (*map != first_map || extent.start > *offset))
		*offset = extent.start;
	if (undo_seek_extent(kv, &saved))
		return has_present && !kv->failed;
	if (!has_present || saved.map < *map ||
	    (saved.map == *map && saved.extent.end <= *offset)) {
		*map = saved.map;
		*offset = saved.extent.end - 1;
	}
	return true;
}
