/* SHA-256 by OpenSSL, with CPU instructions where there are any. */
#ifndef RAFTFS_STORAGED_DISK_HASH_H
#define RAFTFS_STORAGED_DISK_HASH_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/err.h"

#define HASH_BYTES 32

/* Computes the SHA-256 of the data. Any thread may call it. It returns no
 * error: if OpenSSL fails, a CHECK() aborts the process. */
void hash_bytes(const void *data, size_t bytes, uint8_t hash[HASH_BYTES]);

/* Returns true if the data has this hash. Any thread. The process remembers the
 * CRC32C of data that has matched recently, so a repeated check costs only that
 * sum. */
bool hash_matches(const void *data, size_t bytes,
		  const uint8_t hash[HASH_BYTES]);

/* Hashes a whole open file from its start, without moving the file position,
 * and sets *bytes to the length hashed. Blocks; any thread. Fails with IO
 * (logged). */
RFS_MUST_USE enum rfs_err hash_file(int fd, uint64_t *bytes,
				    uint8_t hash[HASH_BYTES]);

/* Like hash_file(), but returns BUSY once *stop is set. `stop` may be NULL. */
RFS_MUST_USE enum rfs_err hash_file_until(int fd, const atomic_bool *stop,
					  uint64_t *bytes,
					  uint8_t hash[HASH_BYTES]);

#endif
