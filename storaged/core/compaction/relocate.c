/* Applies COMMAND_RELOCATE, which points the old and present extents of a file
 * range at a new chunk with a copy of their bytes. */
#include "storaged/core/compaction/relocate.h"

#include "storaged/core/command_fields.h"
#include "storaged/core/compaction/versions.h"
#include "storaged/core/snapshot/undo.h"

/* `sources` lists the copied ranges, sorted by chunk and offset. Returns the
 * last one that begins at or before the extent's data. The result is all zero
 * if there is no such range. */
static struct command_source source_before(struct bytes sources,
					   const struct chunkmap_extent *extent)
{
	size_t low = 0, high = sources.bytes / COMMAND_SOURCE_BYTES;
	struct command_source found = {.chunk = 0};
	struct reader r;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		reader_init(&r, sources.data + middle * COMMAND_SOURCE_BYTES,
			    COMMAND_SOURCE_BYTES);
		const struct command_source source = command_source_read(&r);

		if (source.chunk < extent->chunk ||
		    (source.chunk == extent->chunk &&
		     source.chunk_offset <= extent->chunk_offset)) {
			found = source;
			low = middle + 1;
		} else {
			high = middle;
		}
	}
	return found;
}

/* Points an old or present extent at the new chunk `copy`. Returns false if
 * that chunk lacks some of the extent's bytes. */
static bool move_version(struct apply *a, struct version *version,
			 uint64_t copy)
{
	struct chunkmap_extent *extent = &version->extent;
	const struct command_source source =
		source_before(a->command->sources, extent);
	const uint64_t map = a->command->target, old = extent->chunk;
	const uint32_t skipped = extent->chunk_offset - source.chunk_offset;
	const uint64_t bytes = extent->end - extent->start;

	if (source.chunk != old || skipped + bytes > source.bytes)
		return false;
	extent->chunk = copy;
	extent->chunk_offset = source.at + skipped;
	if (version->until_ns == VERSION_PRESENT) {
		chunkmap_add(a, map, extent);
		chunkmap_uncount(a, old);
	} else {
		undo_replace_extent(
			a,
			&(struct undo_extent){map, *extent, version->until_ns},
			old);
	}
	return true;
}

enum rfs_err relocate_apply(struct apply *a)
{
	const struct command *command = a->command;
	const struct machine_range range = {command->target, command->offset,
					    command->offset + command->length};
	struct version version, left = {.until_ns = 0};
	uint32_t moves = 0, joins = 0;
	struct versions walk;
	enum rfs_err err = chunkmap_check(a);

	if (err)
		return err;
	const uint64_t copy = command->sources.bytes ? chunkmap_take(a) : 0;

	versions_begin(&walk, a->kv, range.map, range.from,
		       command_after_ns(command));
	for (uint32_t reads = 0; reads < RELOCATE_READS_MAX &&
				 versions_next(&walk, range.to, &version);
	     reads++) {
		if (version.extent.chunk && moves < RELOCATE_MOVES_MAX)
			moves += move_version(a, &version, copy);
		if (joins < RELOCATE_JOINS_MAX &&
		    versions_may_join(&left, &version)) {
			chunkmap_join(a, range.map, &left.extent,
				      &version.extent);
			joins++;
		}
		if (version.until_ns == VERSION_PRESENT)
			left = version;
	}
	if (copy)
		chunkmap_uncount(a, copy);
	if (moves > 0)
		a->result->value = command_content_bytes(command);
	a->effects->rewritten = range;
	a->effects->loosened_bytes += a->result->value;
	return RFS_ERR_OK;
}
