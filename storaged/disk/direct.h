/* Writes a new file past the page cache (O_DIRECT).
 *
 * The kernel then allocates no page for each 4 KiB, and evicts nothing from the
 * cache. The content is first copied into a buffer of one huge page. That
 * buffer is aligned, and the disk gets one segment instead of hundreds.
 *
 * Calls block and may come from any thread, several at once.
 */
#ifndef RAFTFS_STORAGED_DISK_DIRECT_H
#define RAFTFS_STORAGED_DISK_DIRECT_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/err.h"

#define DIRECT_ALIGN_BYTES 4096u
/* The smallest size for a direct write. Each direct write waits for the disk by
 * itself, so small files gain more from a batch in the page cache. */
#define DIRECT_MIN_BYTES (512u * 1024)
#define DIRECT_MAX_BYTES (2u * 1024 * 1024)
#define DIRECT_KEPT	 2

struct direct {
	uint8_t *_Atomic kept[DIRECT_KEPT]; /* staging buffers not in use */
	bool is_unwanted; /* on this file system, all writes use the cache */
};

/* For the files of the file system that holds dir_fd. */
void direct_init(struct direct *direct, int dir_fd);
/* Also accepts a zeroed struct. */
void direct_fini(struct direct *direct);

/* Write head and then body from an aligned offset. The file still needs its
 * sync. Returns NOTSUP if the length, the file system or the memory does not
 * allow a direct write; use an ordinary write then. Other errors: IO, NOSPC.
 * Nothing is logged. */
RFS_MUST_USE enum rfs_err direct_write(struct direct *direct, int fd,
				       struct bytes head, struct bytes body,
				       uint64_t offset);

#endif
