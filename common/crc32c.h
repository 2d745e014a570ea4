/* CRC32C (Castagnoli). The ISA-L library computes it with CPU instructions. */
#ifndef RAFTFS_COMMON_CRC32C_H
#define RAFTFS_COMMON_CRC32C_H

#include <stddef.h>
#include <stdint.h>

/* Pass crc = 0 for the first piece of data, and the previous result for each
 * further piece. */
uint32_t crc32c(uint32_t crc, const void *data, size_t bytes);

#endif
