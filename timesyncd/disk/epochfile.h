/* Standalone nodes give each new time leader a new number, the epoch
 * (core/carrier.h). The epoch file stores the highest number that this node has
 * used or followed, so that the node does not reuse it after a restart. The
 * file is durable before its number is used.
 *
 *	raftfs-epoch 1
 *	NUMBER
 */
#ifndef RAFTFS_TIMESYNCD_DISK_EPOCHFILE_H
#define RAFTFS_TIMESYNCD_DISK_EPOCHFILE_H

#include <stdint.h>

#include "common/err.h"

/* Returns 0 if there is no file, or if it is not an epoch file (logged). */
uint64_t epochfile_load(const char *path);

/* Replaces the file, atomically and durably. On failure, logs the reason and
 * returns RFS_ERR_IO. */
RFS_MUST_USE enum rfs_err epochfile_save(const char *path, uint64_t epoch);

#endif
