/* Durable names: a file's new name is durable only once its directory is. */
#ifndef RAFTFS_COMMON_OS_DIRECTORY_H
#define RAFTFS_COMMON_OS_DIRECTORY_H

#include <stddef.h>

#include "common/err.h"

/* Make the entries of the directory that contains `path` durable: call it after
 * a create or rename(2) of path. Blocks as long as fsync(2) does. 0, or -1 with
 * errno: ENAMETOOLONG, or what open(2) or fsync(2) said. Thread-safe. */
RFS_MUST_USE int directory_sync_of(const char *path);

/* Replace the file at `path`, or create it with mode 0600: the file then has
 * either all these bytes, durably, or its old content. Returns 0, or -1 with
 * errno. Blocks. */
RFS_MUST_USE int directory_replace_file(const char *path, const void *data,
					size_t bytes);

#endif
