/* The commands that change an inode's attributes, size, data or holes. */
#ifndef RAFTFS_STORAGED_CORE_TREE_CONTENT_H
#define RAFTFS_STORAGED_CORE_TREE_CONTENT_H

#include "storaged/core/apply.h"

/* All of these return NOENT if there is no such inode, and HELD if the command
 * has to wait (bounds.h). Those that need a regular file return ISDIR for a
 * directory, and INVALID for other types. */

/* Applies COMMAND_SETATTR. An empty set_mask changes nothing. */
enum rfs_err content_setattr(struct apply *a);

/* Applies COMMAND_WRITE and _WRITE_RANGES. Returns FBIG for an append past
 * INODE_SIZE_MAX, BUSY if the file's version is not command.base_version, or an
 * error of chunkmap_check(). A write of zero bytes changes nothing. */
enum rfs_err content_write(struct apply *a);
enum rfs_err content_write_set(struct apply *a);

/* Applies COMMAND_FALLOCATE. It reserves no space; it only extends the file,
 * makes holes, or moves data. Returns INVALID if the range to collapse, or the
 * offset for an insertion, is not within the file. Returns FBIG if the file
 * would get too large. */
enum rfs_err content_fallocate(struct apply *a);

/* Applies COMMAND_COPY, as for copy_file_range(2). Returns INVALID if the
 * ranges overlap in one file; FBIG; or DQUOT. Returns NOTSUP if the source is a
 * past version whose extents take too long to find. That happens if the first
 * MiB to copy was since overwritten in very many pieces. The caller then has to
 * copy by reading and writing. */
enum rfs_err content_copy(struct apply *a);

/* Applies COMMAND_ACCESSED, which sets the atime of files that were read. It
 * skips inodes that have changed since the read, and those that the user may
 * not read. */
enum rfs_err content_accessed(struct apply *a);

#endif
