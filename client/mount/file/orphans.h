/* Inodes that lose their last name while they are open here, and operations on
 * an inode that was replaced since the kernel found it by name.
 *
 * The mount does not tell the cluster about opens. Instead, a second after an
 * inode has lost its last name, the cluster asks the mount about it, and frees
 * the inode unless the mount has pinned it. A removal and an open may race:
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

/* Starts the thread that keeps removed files alive while they are open. */
RFS_MUST_USE enum rfs_err orphans_start(struct orphans *orphans,
					struct files *files,
					struct inodes *inodes,
					struct raftfs *fs);

/* Asks the cluster again to keep the files that are removed but still open.
 * Call it if the mount has restarted with a new session, because the earlier
 * requests ended with the old session. */
void orphans_pin_again(struct orphans *orphans);

/* Makes sure that the cluster keeps an inode that is being opened. The inode
 * must be in the table of open files, and *attr must have been read after it
 * was entered there. Returns STALE if the inode is gone. */
RFS_MUST_USE enum rfs_err orphans_keep(struct orphans *orphans,
				       struct raftfs *fs,
				       const struct raftfs_attr *attr);

/* Returns true if `ino` is a removed directory, and sets *attr to its last
 * attributes. */
RFS_MUST_USE bool orphans_is_removed_dir(struct orphans *orphans, uint64_t ino,
					 struct raftfs_attr *attr);

/* If *err says that the inode is gone, and it is a removed directory, sets *err
 * to RFS_ERR_OK and *attr to its last attributes. The kernel asks about such a
 * directory while a program is still in it. */
void orphans_excuse(struct orphans *orphans, uint64_t ino, enum rfs_err *err,
		    struct raftfs_attr *attr);

/* Turns NOENT into STALE, for an operation on an inode that the kernel has just
 * found by name. ESTALE makes the kernel look the name up again. ENOENT would
 * reach the program, although the name may now lead to another inode. */
static inline enum rfs_err orphans_look_again(enum rfs_err err)
{
	return err == RFS_ERR_NOENT ? RFS_ERR_STALE : err;
}

#endif
