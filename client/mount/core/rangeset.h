/* The dirty data of a file, as a set of ranges (rule Q1, MOUNT.md).
 *
 * Overlapping and adjacent writes merge. No range crosses a multiple of
 * RANGESET_WINDOW_BYTES, so a merge copies at most that much, and a range fits
 * into one command. The owner limits the size of a set.
 *
 * Pure; one thread at a time. A set of zeros is empty.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_RANGESET_H
#define RAFTFS_CLIENT_MOUNT_CORE_RANGESET_H

#include "storaged/core/command.h"

#define RANGESET_WINDOW_BYTES ((uint64_t)COMMAND_CHUNK_MAX_BYTES)

struct range {
	uint64_t offset;
	uint32_t bytes;
	uint32_t room_bytes; /* allocated; 0: the data is that of a batch */
	uint8_t *data;
};

struct rangeset {
	struct range *list; /* ascending */
	size_t count;
	size_t room;
	uint64_t bytes;
	uint64_t next_offset; /* where the latest write ended */
};

static inline uint64_t range_end(const struct range *range)
{
	return range->offset + range->bytes;
}

/* Leaves an empty set. */
void rangeset_fini(struct rangeset *set);

/* How many of the bytes from this offset on are in its window. */
size_t rangeset_in_window(uint64_t offset, size_t bytes);

/* Add data over what is there. It must lie in one window. NOMEM: the set is
 * unchanged. */
RFS_MUST_USE enum rfs_err rangeset_put(struct rangeset *set, uint64_t offset,
				       const void *data, size_t bytes);

/* The index of the first range that ends after offset, or set->count. */
size_t rangeset_find(const struct rangeset *set, uint64_t offset);

/* The end of the last range; 0: there is none. */
uint64_t rangeset_end(const struct rangeset *set);

/* Returns the first offset of the gapless run that ends at this index. */
uint64_t rangeset_run_start(const struct rangeset *set, size_t index);

bool rangeset_overlap(const struct rangeset *a, const struct rangeset *b);

/* Add to `to` what `from` has of these bytes of the file. NOMEM. */
RFS_MUST_USE enum rfs_err rangeset_copy(struct rangeset *to,
					const struct rangeset *from,
					uint64_t offset, size_t bytes);

/* `data` holds these bytes of the file. Overwrite those that the set has. */
void rangeset_lay_over(const struct rangeset *set, uint64_t offset,
		       uint8_t *data, size_t bytes);

/* The ranges of one command (Q3). All zero: none. */
struct rangeset_batch {
	struct rangeset set;
	uint8_t *data;	    /* set.bytes: the ranges end to end */
	struct bytes table; /* for command.ranges; empty for a single range */
};

/* Move as many ranges as fit into one command out of the set, beginning at this
 * index. NOMEM: the set is unchanged. */
RFS_MUST_USE enum rfs_err rangeset_take(struct rangeset *set, size_t index,
					struct rangeset_batch *batch);
void rangeset_batch_fini(struct rangeset_batch *batch);

#endif
