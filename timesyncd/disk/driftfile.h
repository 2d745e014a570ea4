/* The drift file: what each peer's clock gained on ours per second, kept across
 * restarts. The values only seed the estimate. No bound rests on them, so a
 * wrong or missing file costs accuracy for a minute and nothing else.
 *
 *	raftfs-drift 1
 *	NODE PPB		one line per peer
 *
 * The rate file has the same form. Its one line is for UTC, as node 0.
 */
#ifndef RAFTFS_TIMESYNCD_DISK_DRIFTFILE_H
#define RAFTFS_TIMESYNCD_DISK_DRIFTFILE_H

#include <stdint.h>

#include "common/err.h"

struct driftfile_row {
	uint32_t node;
	int32_t drift_ppb;
};

/* Returns the number of rows read, at most `capacity`. Returns 0 if there is no
 * file, or if it is not a drift file (logged). Drifts beyond limit_ppb are left
 * out. */
uint32_t driftfile_load(const char *path, int32_t limit_ppb,
			struct driftfile_row *rows, uint32_t capacity);

/* Replaces the file atomically. On failure, logs the reason and returns
 * RFS_ERR_IO. */
RFS_MUST_USE enum rfs_err driftfile_save(const char *path,
					 const struct driftfile_row *rows,
					 uint32_t count);

#endif
