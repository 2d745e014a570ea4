/* The plan for one rewrite, and the rules that say how urgent it is. */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_PLAN_H
#define RAFTFS_STORAGED_CORE_COMPACTION_PLAN_H

#include "storaged/core/query.h"

/* A window may have so many dead bytes, or this part of its live ones. */
#define WASTE_DEAD_MIN_BYTES 512u
#define WASTE_DEAD_SHARE     8u
/* Chunk files may have this part while their file is busy. So a rewrite copies
 * at most so many bytes for each dead one. Packs have dead bytes too. */
#define WASTE_BUSY_SHARE 4u

#define WASTE_CRUMBS_MIN 16u /* seams */

/* A copy up to this size fits into an entry beside any sources. */
#define WASTE_IMAGE_BYTES      (COMMAND_SOURCES_MAX * COMMAND_SOURCE_BYTES)
#define WASTE_INLINE_MAX_BYTES (COMMAND_INLINE_MAX_BYTES - WASTE_IMAGE_BYTES)

/* Why a window should be rewritten; ascending in urgency. */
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
	int64_t after_ns;      /* as for versions_begin() */
	uint32_t window_bytes; /* at most COMMAND_CHUNK_MAX_BYTES */
	bool is_full;	       /* only WASTE_HOLLOW can be rewritten now */
};

struct waste_plan {
	/* The judged range, within one window. The next query begins at
	 * range.to, with next_after_ns. */
	struct machine_range range;
	int64_t next_after_ns;
	enum waste_need need;
	uint64_t seen_bytes; /* live ones in the range, also those that stay */
	bool is_behind;	     /* the dead bytes are well above their limit */
	bool is_shared;	     /* a change elsewhere can leave waste here */
	bool is_deferred;    /* later entries still work on the map */

	enum command_op op;	    /* COMPACT or RELOCATE */
	struct machine_range reach; /* RELOCATE: its range, */
	int64_t after_ns;	    /* and command_after_ns() */
	uint32_t bytes;		    /* of the parts */
	uint32_t count;		    /* 0: records are only joined */
	struct query_extent parts[COMMAND_SOURCES_MAX]; /* to be copied */
};

/* Totals of stretches that could be copied together. */
struct plan_sum {
	uint64_t bytes;
	uint64_t packed_bytes; /* of those */
	uint64_t dead_bytes; /* their share of the dead bytes of their chunks */
	uint32_t seams;	     /* between neighbours */
	uint32_t breaks;     /* seams at which a read goes elsewhere */
	bool ends_early;     /* before the end of the window */
};

static inline bool plan_is_partly_dead(uint64_t live, uint64_t whole)
{
	return live + live / WASTE_DEAD_SHARE < whole;
}

/* Count a stretch of a chunk that has live_bytes in use. */
void plan_count(struct plan_sum *sum, const struct query_extent *part,
		uint64_t live_bytes);

enum waste_need plan_dead_need(const struct plan_sum *sum);
enum waste_need plan_seam_need(const struct plan_sum *sum);
bool plan_is_behind(const struct plan_sum *sum);

/* The command for a plan, but for its content; it views `image`. */
void plan_command(const struct waste_plan *plan,
		  uint8_t image[WASTE_IMAGE_BYTES], struct command *command);

#endif
