/* Inodes that lose their last name while they are open here, and operations on
 * an inode that was replaced since the kernel found it by name.
 *
 * No open is told to the cluster. It asks this mount about each inode without a
 * name, a second after the name went, and takes it apart unless it is pinned:
 *
 *	removal: the name goes, then the inode is pinned if it is open
 *	open:	 enter it as open, then look whether it has a name
 *
 * Whichever comes second sees the other.
 *
 * No request tells that a directory is a program's working directory. So the
 * inode table keeps the attributes of a removed directory until the kernel
 * forgets it. That is all a removed directory needs: it stays empty.
 */
#ifndef RAFTFS_CLIENT_MOUNT_FILE_ORPHANS_H
#define RAFTFS_CLIENT_MOUNT_FILE_ORPHANS_H

#include <stdbool.h>
#include <stdint.h>

#include "client/lib/raftfs.h"
#include "client/mount/file/files.h"
#include "client/mount/cache/inodes.h"

struct orphans {
	struct files *files;
	struct inodes *inodes;
	struct raftfs *fs;
};

/* From now on removed files that are open stay. Starts a thread. */
RFS_MUST_USE enum rfs_err orphans_start(struct orphans *orphans,
					struct files *files,
					struct inodes *inodes,
					struct raftfs *fs);

/* The last process has left no session: pin its removed files in the new one.
 */
void orphans_pin_again(struct orphans *orphans);

/* The inode is in the table of open files, and *attr was read after it was
 * entered there: see to it that it stays. STALE: it is gone. */
RFS_MUST_USE enum rfs_err orphans_keep(struct orphans *orphans,
				       struct raftfs *fs,
				       const struct raftfs_attr *attr);

/* True: it is a removed directory, and *attr has its last attributes. */
RFS_MUST_USE bool orphans_is_removed_dir(struct orphans *orphans, uint64_t ino,
					 struct raftfs_attr *attr);

/* A directory that was removed, which the kernel asks about all the same: a
 * program is in it. *err becomes OK, with the last attributes. */
void orphans_excuse(struct orphans *orphans, uint64_t ino, enum rfs_err *err,
		    struct raftfs_attr *attr);

/* For an operation on an inode that the kernel has just found by name: where
 * that is gone, the kernel must look the name up again, which it does on
 * ESTALE. ENOENT would reach the program, though the name exists. */
static inline enum rfs_err orphans_look_again(enum rfs_err err)
{
	return err == RFS_ERR_NOENT ? RFS_ERR_STALE : err;
}

#endif
