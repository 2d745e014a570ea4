/* The commands that change an inode's attributes, size, data or holes. */
#ifndef RAFTFS_STORAGED_CORE_TREE_CONTENT_H
#define RAFTFS_STORAGED_CORE_TREE_CONTENT_H

#include "storaged/core/apply.h"

/* All of these return NOENT if there is no such inode, and HELD if the command
 * has to wait (bounds.h). Those that need a regular file return ISDIR for a
 * directory, and INVALID for other types. */

/* COMMAND_SETATTR. An empty mask changes nothing. */
enum rfs_err content_setattr(struct apply *a);

/* COMMAND_WRITE and _WRITE_RANGES. FBIG: an append past INODE_SIZE_MAX; BUSY:
 * base_version is outdated; also the errors of chunkmap_check(). Zero bytes
 * change nothing. */
enum rfs_err content_write(struct apply *a);
enum rfs_err content_write_set(struct apply *a);

/* COMMAND_FALLOCATE. Reserves nothing: extends, makes holes, or moves what is
 * there. INVALID: the range to take out, or the place to insert one, is not
 * within the file; FBIG. */
enum rfs_err content_fallocate(struct apply *a);

/* COMMAND_COPY. INVALID: the ranges overlap in one file; FBIG; DQUOT.
 * NOTSUP: the source is of the past, and too many extents were written over its
 * next MiB since; the caller has to read and write. */
enum rfs_err content_copy(struct apply *a);

/* COMMAND_ACCESSED. Inodes that have changed since are left alone, and so are
 * those that the user may not read. */
enum rfs_err content_accessed(struct apply *a);

#endif
