/* A bundle is one file for several chunks of equal length, so that one sync
 * makes them all durable. The name of each chunk is a hard link to it.
 *
 * The file has BUNDLE_SLOTS slots at multiples of 4 KiB, and a chunk's id
 * selects its slot. A slot is the image of a chunk file (chunkfile.h), or a
 * hole. A last hole makes the file longer than any chunk file. So the file's
 * size gives the layout, and no sector matters to more than one chunk.
 */
#ifndef RAFTFS_STORAGED_STORE_BUNDLE_H
#define RAFTFS_STORAGED_STORE_BUNDLE_H

#include <stdbool.h>
#include <stdint.h>

#define BUNDLE_SLOTS 32u

/* The place of a chunk's head and data in the file that has its name. */
struct bundle_slot {
	uint64_t offset;
	uint64_t bytes;
	bool is_shared; /* false: the file is no bundle, and this is all of it
			 */
};

struct bundle_slot bundle_slot_of(uint64_t id, uint64_t file_bytes);

/* The size of a bundle for chunks of this length. */
uint64_t bundle_file_bytes(uint32_t chunk_bytes);

/* Gives the blocks of a shared slot back. Blocks. False: see errno. */
bool bundle_free_slot(int fd, struct bundle_slot slot);

#endif
