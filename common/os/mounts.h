/* Reads the table of mounts (proc_pid_mountinfo(5)), as it is at mounts_open().
 * Nothing here sends a request to a mounted file system, whose process may not
 * answer. Any thread may call. */
#ifndef RAFTFS_COMMON_OS_MOUNTS_H
#define RAFTFS_COMMON_OS_MOUNTS_H

#include <stdbool.h>
#include <sys/types.h>

#define MOUNTS_OWN "/proc/self/mountinfo"
/* The types of a raftfs mount without and with a loop device. */
#define MOUNTS_RAFTFS	    "fuse.raftfs"
#define MOUNTS_RAFTFS_BLOCK "fuseblk.raftfs"
/* Each file of a raftfs mount has this extended attribute, which listxattr(2)
 * does not show. Its value is the path, in the cluster, of the directory that
 * was mounted. */
#define MOUNTS_ROOT_XATTR "raftfs.root"
/* Another hidden attribute of each file. Its value is the configuration file,
 * cluster directory or sockets by which the mount has found its cluster. */
#define MOUNTS_SOURCE_XATTR "raftfs.source"

struct mounts {
	struct libmnt_table *table;
	struct libmnt_iter *place;
};

/* The texts are valid until mounts_close(). */
struct mounts_entry {
	dev_t device; /* the same for a mount and its bind mounts */
	const char *root, *path, *flags;
	const char *type, *source, *options;
};

/* Returns false and sets errno on failure. The table is then empty, and need
 * not be closed. */
bool mounts_open(struct mounts *mounts, const char *file);

/* Gets the next mount; returns false at the end. The last entry for a path is
 * its topmost mount. */
bool mounts_next(struct mounts *mounts, struct mounts_entry *entry);

bool mounts_is_raftfs(const struct mounts_entry *entry);

/* Returns true only the first time for each device, so that a file system with
 * bind mounts is handled once. */
bool mounts_is_new_device(struct mounts *mounts,
			  const struct mounts_entry *entry);

void mounts_close(struct mounts *mounts);

#endif
