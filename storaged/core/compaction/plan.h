/* Describes one rewrite by compaction, and rates its urgency. A rewrite copies
 * extents from one aligned range of a file, a "window", into a new chunk. Bytes
 * of a chunk are "live" if an extent uses them, and otherwise "dead". */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_PLAN_H
#define RAFTFS_STORAGED_CORE_COMPACTION_PLAN_H

#include "storaged/core/query.h"

/* A window needs no rewrite for its dead bytes if they are fewer than
 * WASTE_DEAD_MIN_BYTES, or at most 1/WASTE_DEAD_SHARE of its live bytes. */
#define WASTE_DEAD_MIN_BYTES 512u
#define WASTE_DEAD_SHARE     8u
/* While a file keeps changing, its large chunks may have one unused byte for
 * every WASTE_BUSY_SHARE used bytes. So a rewrite copies at most
 * WASTE_BUSY_SHARE bytes for each byte that it frees. Small chunks are stored
 * together in files called packs, which waste some space themselves. For small
 * chunks, the stricter WASTE_DEAD_SHARE therefore always applies. */
#define WASTE_BUSY_SHARE 4u

/* A range counts as fragmented (WASTE_CRUMBS) only if it has at least this many
 * boundaries between adjacent extents. */
#define WASTE_CRUMBS_MIN 16u

/* WASTE_IMAGE_BYTES is the size of the longest encoded list of copied ranges in
 * a compaction command. WASTE_INLINE_MAX_BYTES is the most data that fits into
 * the log entry beside that list. */
#define WASTE_IMAGE_BYTES      (COMMAND_SOURCES_MAX * COMMAND_SOURCE_BYTES)
#define WASTE_INLINE_MAX_BYTES (COMMAND_INLINE_MAX_BYTES - WASTE_IMAGE_BYTES)

/* Why compaction should rewrite a range of a file, from the least to the most
 * urgent. Dead bytes are bytes of chunks that no extent uses. */
enum waste_need {
	WASTE_NONE,
	WASTE_SEAMS,  /* a few extents, or a few dead bytes */
	WASTE_CRUMBS, /* many small extents */
	WASTE_DEAD,   /* too many dead bytes */
	/* The range's chunks are mostly unused, and the bytes still in use fit
	 * into one log entry. */
	WASTE_HOLLOW,
	WASTE_NEEDS,
};

/* A range of a file that compaction should examine. */
struct waste_query {
	struct machine_range range;
	/* Snapshots may keep old versions of the range's first extent. The
	 * versions up to this timestamp are skipped; see versions_begin(). */
	int64_t after_ns;
	/* Size of the aligned ranges in which a file is examined; at most
	 * COMMAND_CHUNK_MAX_BYTES. */
	uint32_t window_bytes;
	/* disks are full: only WASTE_HOLLOW is allowed */
	bool is_full;
};

struct waste_plan {
	/* The range that was examined, within one window. The next query begins
	 * at range.to, with next_after_ns as its after_ns. */
	struct machine_range range;
	int64_t next_after_ns;
	enum waste_need need;
	/* Live bytes in the range, including those that are not copied. */
	uint64_t seen_bytes;
	/* The range's chunks have far more unused bytes than allowed, so
	 * compaction is not keeping up. */
	bool is_behind;
	/* Other file ranges use the same chunks. A change of those ranges can
	 * leave unused bytes in this range's chunks. */
	bool is_shared;
	/* The range cannot be rewritten now, because an earlier change of the
	 * file's extents is still unfinished. */
	bool is_deferred;

	enum command_op op;	    /* COMPACT or RELOCATE */
	struct machine_range reach; /* the range of a RELOCATE command */
	/* For RELOCATE: the value for command_set_after_ns(). */
	int64_t after_ns;
	uint32_t bytes; /* total length of the parts */
	/* Number of parts; 0 if the command only joins extent records. */
	uint32_t count;
	/* The ranges to copy. */
	struct query_extent parts[COMMAND_SOURCES_MAX];
};

/* Totals of the ranges that could be copied together. */
struct plan_sum {
	uint64_t bytes;
	/* the part of `bytes` that is in small chunks, which share files
	 * (packs) */
	uint64_t packed_bytes;
	/* Unused bytes in the ranges' chunks. A chunk's unused bytes are
	 * divided among the ranges that use the chunk, in proportion to their
	 * lengths. */
	uint64_t dead_bytes;
	uint32_t seams; /* places where two ranges meet without a hole */
	/* the number of places where two ranges are adjacent in the file, but
	 * their data is not adjacent in one chunk */
	uint32_t breaks;
	/* True if the data ends before the end of the examined, aligned range
	 * of the file (the window). */
	bool ends_early;
};

static inline bool plan_is_partly_dead(uint64_t live, uint64_t whole)
{
	return live + live / WASTE_DEAD_SHARE < whole;
}

/* Adds a range to the sum. live_bytes is the number of bytes in use in the
 * range's whole chunk. */
void plan_count(struct plan_sum *sum, const struct query_extent *part,
		uint64_t live_bytes);

enum waste_need plan_dead_need(const struct plan_sum *sum);
enum waste_need plan_seam_need(const struct plan_sum *sum);
bool plan_is_behind(const struct plan_sum *sum);

/* Builds the command for a plan, without the copied data. command->sources
 * points into `image`. */
void plan_command(const struct waste_plan *plan,
		  uint8_t image[WASTE_IMAGE_BYTES], struct command *command);

#endif
