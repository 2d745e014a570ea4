/* A bundle is one file for several chunks, so that one sync makes them all
 * durable. The name of each chunk is a hard link to it.
 *
 * The file has slots at multiples of 4 KiB, and a chunk's id selects its slot.
 * A slot is the image of a chunk file (chunkfile.h), or a hole. The file's size
 * gives the layout, so no sector matters to more than one chunk.
 *
 *	narrow	The chunks have any one length. A hole after the slots makes the
 *		file longer than any chunk file.
 *	wide	The chunks have the greatest length. Only the last may be
 *		shorter, and the file ends with it. A hole before the slots
 *		makes the file longer than any narrow bundle.
 *	mixed	As wide, but the chunks have any lengths, as their
 *		heads say. A hole after the slots makes the file longer than
 *		any wide one.
 */
#ifndef RAFTFS_STORAGED_DISK_BUNDLE_H
#define RAFTFS_STORAGED_DISK_BUNDLE_H

#include <stdbool.h>
#include <stdint.h>

#define BUNDLE_NARROW_SLOTS    32u
#define BUNDLE_WIDE_SLOTS      256u
#define BUNDLE_CHUNK_MAX_BYTES (1u << 20)

/* Where a chunk's header and data lie in its file, which may hold several
 * chunks. */
struct bundle_slot {
	uint64_t offset;
	uint64_t bytes;
	/* False if the file has only this chunk; the slot is then the whole
	 * file. */
	bool is_shared;
};

/* Returns where the chunk lies in a file of this size. In a mixed bundle, whose
 * chunks have different lengths, the chunk may end before its slot does. */
struct bundle_slot bundle_slot_of(uint64_t id, uint64_t file_bytes);
bool bundle_is_mixed(uint64_t file_bytes);

/* Like bundle_slot_of(), but reads the chunk's header and cuts the slot to the
 * chunk's real length, unless the header is damaged. Blocks. */
struct bundle_slot bundle_used_slot(int fd, uint64_t id, uint64_t file_bytes);

/* Describes the chunks of a bundle that is being filled. */
struct bundle_plan {
	bool is_wide, is_mixed;
	uint64_t first_id, last_id; /* the lowest and the highest chunk id */
	uint32_t last_bytes;
};

/* Returns the layout for a new bundle file that begins with this chunk.
 * may_be_wide allows the layout with BUNDLE_WIDE_SLOTS. */
struct bundle_plan bundle_plan_for(uint64_t id, uint32_t bytes,
				   bool may_be_wide);

/* Returns false, and leaves the plan unchanged, if the chunk needs another
 * bundle. */
bool bundle_plan_add(struct bundle_plan *plan, uint64_t id, uint32_t bytes);

/* Returns true if the bundle has no room for a further chunk. `count` is the
 * number of different chunks in it. The slots before that of the first chunk
 * (first_id) cannot be used. */
bool bundle_plan_is_full(const struct bundle_plan *plan, uint32_t count);

/* These return the bundle file's size with its present chunks, and its size
 * with all chunks that may still be added. */
uint64_t bundle_file_bytes(const struct bundle_plan *plan);
uint64_t bundle_file_bytes_max(const struct bundle_plan *plan);

/* Frees the disk blocks of a slot in a bundle. May block. Returns false with
 * errno set on failure. */
bool bundle_free_slot(int fd, struct bundle_slot slot);

#endif
