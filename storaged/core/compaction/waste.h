/* Waste: dead bytes of chunks, and extents that could be one (FILES.md).
 *
 * A map is judged in windows, as large writes are cut. The extents of a window
 * that may move would get one new chunk (compact.h). An extent stays if its
 * copy would free nothing: an undo record names its chunk, or others share the
 * chunk and the extents of this file are not much smaller than their part of
 * it.
 */
#ifndef RAFTFS_STORAGED_CORE_COMPACTION_WASTE_H
#define RAFTFS_STORAGED_CORE_COMPACTION_WASTE_H

#include "storaged/core/query.h"

/* A window may have so many dead bytes, or this part of its live ones. */
#define WASTE_DEAD_MIN_BYTES 512u
#define WASTE_DEAD_SHARE     8u

/* A copy up to this size fits into an entry beside any sources. */
#define WASTE_INLINE_MAX_BYTES                                                 \
	(COMMAND_INLINE_MAX_BYTES - COMMAND_SOURCES_MAX * COMMAND_SOURCE_BYTES)

/* Why a window should be rewritten; ascending in urgency. */
enum waste_need {
	WASTE_NONE,
	WASTE_SEAMS, /* a few extents, so its chunk cannot be lent to a mount */
	WASTE_CRUMBS, /* many small extents */
	WASTE_DEAD,   /* too many dead bytes */
	WASTE_HOLLOW, /* more dead bytes than live ones, and these fit an entry
		       */
	WASTE_NEEDS,
};

struct waste_plan {
	struct machine_range range; /* that was judged */
	enum waste_need need;
	/* There is waste that may move once effects.loosened was set. */
	bool waits;
	uint32_t bytes; /* of the parts */
	uint32_t count;
	struct query_extent parts[COMMAND_SOURCES_MAX]; /* to be copied */
};

/* Judge the first window with data in the range, or its first
 * COMMAND_SOURCES_MAX extents; go on at plan->range.to. The work is bounded.
 * window_bytes: at most COMMAND_CHUNK_MAX_BYTES. NOENT: there is no data. */
RFS_MUST_USE enum rfs_err waste_look(struct kv *kv, struct machine_range range,
				     uint32_t window_bytes,
				     struct waste_plan *plan);

/* The command for a plan with a need, but for its content; it views `image`. */
#define WASTE_IMAGE_BYTES (COMMAND_SOURCES_MAX * COMMAND_SOURCE_BYTES)
void waste_command(const struct waste_plan *plan,
		   uint8_t image[WASTE_IMAGE_BYTES], struct command *command);

#endif
