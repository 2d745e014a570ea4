/* One supervisor per run directory: a locked pid file. */
#ifndef RAFTFS_SUPERVISOR_PIDFILE_H
#define RAFTFS_SUPERVISOR_PIDFILE_H

#include <stdbool.h>

#include "common/err.h"

/* Take the lock and write our pid. *fd holds the lock until it is closed (by
 * the kernel too: a killed supervisor leaves no stale lock). Errors are logged:
 * BUSY if another supervisor runs (with its pid); IO. */
RFS_MUST_USE enum rfs_err pidfile_take(const char *path, int *fd);

/* Returns true if a running supervisor holds the lock. */
bool pidfile_is_held(const char *path);

/* Removes the file and releases the lock. */
void pidfile_drop(const char *path, int fd);

#endif
