/* The dirty data of a file, as a set of ranges (rule Q1, MOUNT.md).
 *
 * Overlapping and adjacent writes merge. No range crosses a multiple of
 * RANGESET_WINDOW_BYTES, so a merge copies at most that much, and a range fits
 * into one command. The owner limits the size of a set.
 *
 * No I/O; one thread at a time. A struct that is all zero is an empty set.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_RANGESET_H
#define RAFTFS_CLIENT_MOUNT_CORE_RANGESET_H

#include "storaged/core/command.h"

#define RANGESET_WINDOW_BYTES ((uint64_t)COMMAND_CHUNK_MAX_BYTES)

struct range {
	uint64_t offset;
	uint32_t bytes;
	/* The allocated size of `data`; 0 if a rangeset_batch owns the data. */
	uint32_t room_bytes;
	uint8_t *data;
};

struct rangeset {
	struct range *list; /* sorted by offset */
	size_t count;
	size_t room;
	uint64_t bytes;
	uint64_t next_offset; /* where the latest write ended */
};

static inline uint64_t range_end(const struct range *range)
{
	return range->offset + range->bytes;
}

/* Frees the set's data, and leaves an empty set. */
void rangeset_fini(struct rangeset *set);

/* Returns how many of the `bytes` from `offset` on lie before the next multiple
 * of RANGESET_WINDOW_BYTES. */
size_t rangeset_in_window(uint64_t offset, size_t bytes);

/* Adds data, which replaces older data at the same offsets. The data must not
 * cross a multiple of RANGESET_WINDOW_BYTES. After NOMEM the set is unchanged.
 */
RFS_MUST_USE enum rfs_err rangeset_put(struct rangeset *set, uint64_t offset,
				       const void *data, size_t bytes);

/* The index of the first range that ends after offset, or set->count. */
size_t rangeset_find(const struct rangeset *set, uint64_t offset);

/* Returns the end offset of the last range; 0 if the set is empty. */
uint64_t rangeset_end(const struct rangeset *set);

/* Returns the first offset of the series of adjacent ranges that ends with the
 * range at `index`. */
uint64_t rangeset_run_start(const struct rangeset *set, size_t index);

bool rangeset_overlap(const struct rangeset *a, const struct rangeset *b);

/* Copies the data that `from` has in this range of the file into `to`. May
 * return NOMEM. */
RFS_MUST_USE enum rfs_err rangeset_copy(struct rangeset *to,
					const struct rangeset *from,
					uint64_t offset, size_t bytes);

/* `data` holds this range of the file. Overwrites the bytes for which the set
 * has newer data. */
void rangeset_lay_over(const struct rangeset *set, uint64_t offset,
		       uint8_t *data, size_t bytes);

/* The ranges that one command writes (Q3). All zero is an empty batch. */
struct rangeset_batch {
	struct rangeset set;
	uint8_t *data; /* the data of all ranges, set.bytes in total */
	/* The ranges' offsets and lengths, for command.ranges; empty for a
	 * single range. */
	struct bytes table;
};

/* Moves as many ranges as fit into one command from the set to *batch,
 * beginning at `index`. After NOMEM the set is unchanged. */
RFS_MUST_USE enum rfs_err rangeset_take(struct rangeset *set, size_t index,
					struct rangeset_batch *batch);
void rangeset_batch_fini(struct rangeset_batch *batch);

#endif
