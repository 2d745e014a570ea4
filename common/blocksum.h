/* The checksum of one block of a chunk file. */
#ifndef RAFTFS_COMMON_BLOCKSUM_H
#define RAFTFS_COMMON_BLOCKSUM_H

#include <stddef.h>
#include <stdint.h>

/* Size of a block; a chunk's last block may be shorter. */
#define BLOCKSUM_BYTES 4096u

/* CRC32C of the chunk's id, the block's number and the data, so that a block at
 * a wrong place is detected too. */
uint32_t blocksum(uint64_t chunk, uint32_t block, const void *data,
		  size_t bytes);

#endif
