/* Applies COMMAND_COMPACT, which points a file's extents at a new chunk with a
 * copy of their bytes. One walk compares the copied ranges with the present
 * extents. */
#include "storaged/core/compaction/compact.h"

#include <sys/param.h>

#include "storaged/core/record/chunkmap.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/snapshot/undo.h"

#define UNDO_LOOKS_MAX 4u /* the most undo records read for one key */

struct mover {
	struct apply *a;
	uint64_t map;
	uint32_t looks_left;
	/* An extent that points into the new chunk. Adjacent moved ranges are
	 * appended to it, and only then is it written to the file's extent map.
	 */
	struct chunkmap_extent run;
};

/* Returns the time after which all snapshots show the present value of the
 * extent that ends at `end`. That is the timestamp of the extent's last undo
 * record, which keeps an old value for snapshots. Returns 0 if there is no undo
 * record, and -1 if there are too many to search. */
static int64_t shown_after_ns(struct kv *kv, uint64_t map, uint64_t end)
{
	struct key room;
	const struct bytes key = key_pair(&room, KEY_EXTENT, map, end);
	int64_t last_ns = 0;

	for (uint32_t i = 0; i < UNDO_LOOKS_MAX; i++) {
		const int64_t next_ns = undo_after(kv, key, last_ns);

		if (next_ns == 0)
			return last_ns;
		last_ns = next_ns;
	}
	return -1;
}

/* Returns true if the extents that end at `end` and at other_end are visible in
 * exactly the same kept past states. Only then may bytes move from one extent
 * to the other without changing a snapshot. */
static bool compact_may_join(struct kv *kv, uint64_t map, uint64_t end,
			     uint64_t other_end)
{
	const int64_t after_ns = shown_after_ns(kv, map, end);

	return after_ns >= 0 && after_ns == shown_after_ns(kv, map, other_end);
}

static struct chunkmap_extent part_of(const struct chunkmap_extent *extent,
				      uint64_t start, uint64_t end)
{
	return (struct chunkmap_extent){
		.start = start,
		.end = end,
		.chunk = extent->chunk,
		.chunk_offset = extent->chunk_offset +
				(uint32_t)(start - extent->start),
	};
}

static void end_run(struct mover *m)
{
	if (m->run.start < m->run.end)
		chunkmap_add(m->a, m->map, &m->run);
}

static void extend_run(struct mover *m, const struct chunkmap_extent *moved)
{
	m->a->result->value += moved->end - moved->start;
	if (m->run.start < m->run.end && m->run.end == moved->start &&
	    compact_may_join(m->a->kv, m->map, m->run.end, moved->end)) {
		m->run.end = moved->end;
		return;
	}
	end_run(m);
	m->run = *moved;
}

/* Removes `part` from the extent, and keeps the pieces on both sides. Returns
 * false if the extent must stay unchanged. */
static bool take_out(struct mover *m, const struct chunkmap_extent *extent,
		     const struct chunkmap_extent *part)
{
	const struct chunkmap_extent left =
		part_of(extent, extent->start, part->start);
	const struct chunkmap_extent right =
		part_of(extent, part->end, extent->end);
	const bool has_left = left.start < left.end;
	const bool has_right = right.start < right.end;
	struct machine_range *rewritten = &m->a->effects->rewritten;
	struct kv *kv = m->a->kv;
	struct query_chunk record;

	/* Leave the extent alone if a kept past state needs its chunk, because
	 * moving the extent would free nothing. */
	if (chunkmap_chunk(kv, extent->chunk, &record) || record.kept > 0)
		return false;
	if ((has_left &&
	     !compact_may_join(kv, m->map, left.end, extent->end)) ||
	    (has_right &&
	     !compact_may_join(kv, m->map, part->end, extent->end)))
		return false;
	rewritten->from = MIN(rewritten->from, extent->start);
	rewritten->to = MAX(rewritten->to, extent->end);
	if (has_left)
		chunkmap_add(m->a, m->map, &left);
	if (has_right) {
		/* A record's key is the end of its extent. `right` ends where
		 * `extent` does, so it overwrites that record. */
		chunkmap_add(m->a, m->map, &right);
		chunkmap_uncount(m->a, extent->chunk);
	} else {
		chunkmap_remove(m->a, m->map, extent);
	}
	return true;
}

/* `source` and `copy` describe the same range of the file, in the old chunk and
 * in the new one. Changes the file's extents to point at `copy`, wherever they
 * still point at `source`. */
static void move_source(struct mover *m, const struct chunkmap_extent *source,
			const struct chunkmap_extent *copy)
{
	struct chunkmap_extent extent = {.start = 0};

	for (uint64_t at = source->start; at < source->end && m->looks_left > 0;
	     at = extent.end) {
		m->looks_left--;
		if (chunkmap_seek(m->a->kv, m->map, at, &extent) ||
		    extent.start >= source->end)
			return;
		const uint64_t start = MAX(at, extent.start);
		const uint64_t end = MIN(source->end, extent.end);
		const struct chunkmap_extent is = part_of(&extent, start, end);
		const struct chunkmap_extent was = part_of(source, start, end);
		const struct chunkmap_extent moved = part_of(copy, start, end);

		if (is.chunk == was.chunk &&
		    is.chunk_offset == was.chunk_offset &&
		    take_out(m, &extent, &is))
			extend_run(m, &moved);
	}
}

enum rfs_err compact_apply(struct apply *a)
{
	const struct command *command = a->command;
	struct mover m = {.a = a,
			  .map = command->target,
			  .looks_left = COMPACT_EXTENTS_MAX};
	struct chunkmap_extent copy = {.chunk_offset = 0};
	struct reader r;
	enum rfs_err err = chunkmap_check(a);

	if (err)
		return err;
	a->effects->rewritten =
		(struct machine_range){m.map, command->offset, command->offset};
	copy.chunk = chunkmap_take(a);
	reader_init(&r, command->sources.data, command->sources.bytes);
	while (reader_left(&r) > 0) {
		const struct command_source source = command_source_read(&r);

		copy.start = command->offset + source.at;
		copy.end = copy.start + source.bytes;
		move_source(&m,
			    &(struct chunkmap_extent){copy.start, copy.end,
						      source.chunk,
						      source.chunk_offset},
			    &copy);
		copy.chunk_offset += source.bytes;
	}
	end_run(&m);
	chunkmap_uncount(a, copy.chunk);
	a->effects->loosened_bytes += a->result->value;
	return RFS_ERR_OK;
}
