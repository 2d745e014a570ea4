/* Durable names: a file's new name is durable only once its directory is. */
#ifndef RAFTFS_COMMON_OS_DIRECTORY_H
#define RAFTFS_COMMON_OS_DIRECTORY_H

#include <stddef.h>

#include "common/err.h"

/* Syncs the directory that contains `path`. Call it after creating or renaming
 * `path`, to make the name durable. Blocks as long as fsync(2) does. Returns 0,
 * or -1 with errno: ENAMETOOLONG, or an error of open(2) or fsync(2).
 * Thread-safe. */
RFS_MUST_USE int directory_sync_of(const char *path);

/* Replace the file at `path`, or create it with mode 0600: the file then has
 * either all these bytes, durably, or its old content. Returns 0, or -1 with
 * errno. Blocks. */
RFS_MUST_USE int directory_replace_file(const char *path, const void *data,
					size_t bytes);

#endif
