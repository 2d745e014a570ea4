/* The format of one chunk file: a head with the id and the checksums, and then
 * the data.
 *
 *	offset 0     head, little-endian: magic, version, id, bytes, blocks,
 *	             SHA-256 of the data, CRC32C of the head and the table
 *	offset 64    table: CRC32C of each 4 KiB block, the id and the block's
 *	             number in the sum, so that a misplaced block is seen
 *	offset 4096  data
 *
 * A read verifies the head and exactly the blocks it touches. Pure functions;
 * any thread.
 */
#ifndef RAFTFS_STORAGED_DISK_CHUNKFILE_H
#define RAFTFS_STORAGED_DISK_CHUNKFILE_H

#include <stddef.h>
#include <stdint.h>

#include "common/blocksum.h"
#include "common/bytes.h"
#include "common/err.h"
#include "storaged/disk/hash.h"

#define CHUNKFILE_HEAD_BYTES  4096u
#define CHUNKFILE_BLOCK_BYTES BLOCKSUM_BYTES
/* The most block checksums that fit into the header. */
#define CHUNKFILE_BLOCKS_MAX 1008u
#define CHUNKFILE_DATA_MAX   (CHUNKFILE_BLOCKS_MAX * CHUNKFILE_BLOCK_BYTES)

struct chunkfile {
	uint64_t id;
	uint32_t bytes;
	uint8_t sha256[HASH_BYTES];
	uint32_t block_crc[CHUNKFILE_BLOCKS_MAX];
	/* The data's offset in the open file. Only chunks.c sets it. */
	uint32_t data_offset;
};

/* Fill *file from data; bytes in 1..CHUNKFILE_DATA_MAX. */
void chunkfile_describe(struct chunkfile *file, uint64_t id, const void *data,
			uint32_t bytes);
/* Like chunkfile_describe(), but does not compute the SHA-256. */
void chunkfile_sum(struct chunkfile *file, uint64_t id, const void *data,
		   uint32_t bytes);

/* Encodes the chunk file's header. Returns its length without the zeros that
 * follow the table of checksums. */
size_t chunkfile_encode(const struct chunkfile *file,
			uint8_t head[CHUNKFILE_HEAD_BYTES]);

/* Returns the chunk id in a header, without verifying the header. */
uint64_t chunkfile_id(const uint8_t head[CHUNKFILE_HEAD_BYTES]);

/* Returns CORRUPT if the head is damaged, or belongs to another chunk. */
RFS_MUST_USE enum rfs_err
chunkfile_decode(const uint8_t head[CHUNKFILE_HEAD_BYTES], uint64_t id,
		 struct chunkfile *file);

/* Verifies the checksums of `data`, which holds whole blocks from block number
 * `first` on. The chunk's last block may be short. Returns CORRUPT if a block
 * is damaged. */
RFS_MUST_USE enum rfs_err chunkfile_check(const struct chunkfile *file,
					  uint32_t first, const void *data,
					  size_t bytes);

/* Fills *file from a header that was encoded elsewhere, with or without its
 * trailing zeros. The SHA-256 is taken from the header, not computed. Returns
 * CORRUPT if the header is damaged, or if its id, length or a block checksum
 * does not match this data. */
RFS_MUST_USE enum rfs_err chunkfile_adopt(struct chunkfile *file,
					  struct bytes head, uint64_t id,
					  const void *data, uint32_t bytes);

#endif
