/* The plan for one rewrite, and the rules that say how urgent it is. */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_PLAN_H
#define RAFTFS_STORAGED_CORE_COMPACTION_PLAN_H

#include "storaged/core/query.h"

/* A window needs no rewrite for its dead bytes if they are fewer than
 * WASTE_DEAD_MIN_BYTES, or at most 1/WASTE_DEAD_SHARE of its live bytes. */
#define WASTE_DEAD_MIN_BYTES 512u
#define WASTE_DEAD_SHARE     8u
/* While a file is busy, its chunk files may have one dead byte for
 * WASTE_BUSY_SHARE live ones. So a rewrite copies at most that many bytes to
 * free one. Chunks in packs keep the stricter limit, because a pack has dead
 * bytes of its own. */
#define WASTE_BUSY_SHARE 4u

#define WASTE_CRUMBS_MIN 16u /* the fewest seams for WASTE_CRUMBS */

/* The size of the longest encoded list of sources, and the largest copy that
 * fits into an entry beside that list. */
#define WASTE_IMAGE_BYTES      (COMMAND_SOURCES_MAX * COMMAND_SOURCE_BYTES)
#define WASTE_INLINE_MAX_BYTES (COMMAND_INLINE_MAX_BYTES - WASTE_IMAGE_BYTES)

/* Why a window should be rewritten, from the least to the most urgent. */
enum waste_need {
	WASTE_NONE,
	WASTE_SEAMS,  /* a few extents, or a few dead bytes */
	WASTE_CRUMBS, /* many small extents */
	WASTE_DEAD,   /* too many dead bytes */
	WASTE_HOLLOW, /* mostly dead bytes, and the live ones fit an entry */
	WASTE_NEEDS,
};

/* A place to look for waste. */
struct waste_query {
	struct machine_range range;
	int64_t after_ns;      /* skips undo records; see versions_begin() */
	uint32_t window_bytes; /* at most COMMAND_CHUNK_MAX_BYTES */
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
	bool is_behind; /* the dead bytes are well above their limit */
	bool is_shared; /* a change elsewhere can leave waste here */
	/* no rewrite now: later entries still change the map */
	bool is_deferred;

	enum command_op op;	    /* COMPACT or RELOCATE */
	struct machine_range reach; /* the range of a RELOCATE command */
	int64_t after_ns;	    /* command_after_ns() of a RELOCATE */
	uint32_t bytes;		    /* total length of the parts */
	/* Number of parts; 0 if the command only joins extent records. */
	uint32_t count;
	/* The ranges to copy. */
	struct query_extent parts[COMMAND_SOURCES_MAX];
};

/* Totals of the ranges that could be copied together. */
struct plan_sum {
	uint64_t bytes;
	uint64_t packed_bytes; /* the part of `bytes` that is in packs */
	/* The ranges' share of the dead bytes of their chunks. */
	uint64_t dead_bytes;
	uint32_t seams; /* places where two ranges meet without a hole */
	/* seams at which the data is not contiguous in one chunk */
	uint32_t breaks;
	bool ends_early; /* the data ends before the end of the window */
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
