/* The highest epoch of the mesh that was in force on this node, kept across
 * restarts, so that the node never begins a timeline under the number of
 * another timeline (core/carrier.h). The file is durable before its number is
 * used.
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
