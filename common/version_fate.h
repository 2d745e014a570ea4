/* How a past version of a file has ended. The value describes what the next
 * snapshot, or the next step of the window of history, has at the same path.
 * The numbers are sent to clients. */
#ifndef RAFTFS_COMMON_VERSION_FATE_H
#define RAFTFS_COMMON_VERSION_FATE_H

enum version_fate {
	VERSION_CURRENT = 0,  /* It has not ended. */
	VERSION_CHANGED = 1,  /* The path leads to the same inode. */
	VERSION_REPLACED = 2, /* Another file has taken the name. */
	VERSION_MOVED = 3,    /* The file, or a directory above, was renamed. */
	/* The name was removed. A directory that is replaced counts as deleted,
	 * and so does a file that a directory replaces. */
	VERSION_DELETED = 4,
};

#endif
