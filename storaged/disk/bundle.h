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

/* The place of a chunk's head and data in the file that has its name. */
struct bundle_slot {
	uint64_t offset;
	uint64_t bytes;
	/* false if the file is not a bundle; the slot is then all of it */
	bool is_shared;
};

/* In a mixed bundle, the chunk may end before its slot. */
struct bundle_slot bundle_slot_of(uint64_t id, uint64_t file_bytes);
bool bundle_is_mixed(uint64_t file_bytes);

/* Like bundle_slot_of(), but cuts the slot to the chunk's real length, unless
 * the chunk's head is damaged. Blocks. */
struct bundle_slot bundle_used_slot(int fd, uint64_t id, uint64_t file_bytes);

/* Describes the chunks of a bundle that is being filled. */
struct bundle_plan {
	bool is_wide, is_mixed;
	uint64_t first_id, last_id; /* the lowest and the highest chunk id */
	uint32_t last_bytes;
};

/* Returns the plan for a bundle that begins with this chunk. Release 0.13
 * cannot read wide bundles. */
struct bundle_plan bundle_plan_for(uint64_t id, uint32_t bytes,
				   bool may_be_wide);

/* Returns false, and leaves the plan unchanged, if the chunk needs another
 * bundle. */
bool bundle_plan_add(struct bundle_plan *plan, uint64_t id, uint32_t bytes);

/* Returns true if `count` different chunks fill all slots from that of first_id
 * to the last. */
bool bundle_plan_is_full(const struct bundle_plan *plan, uint32_t count);

/* These return the file's size with the present chunks, and its size with all
 * chunks that may still join them. */
uint64_t bundle_file_bytes(const struct bundle_plan *plan);
uint64_t bundle_file_bytes_max(const struct bundle_plan *plan);

/* Frees the disk blocks of a slot in a bundle. May block. Returns false with
 * errno set on failure. */
bool bundle_free_slot(int fd, struct bundle_slot slot);

#endif
