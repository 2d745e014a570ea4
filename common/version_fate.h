/* What ended a past version of a file. The value describes what the next
 * retained state of the file tree has at the same path. That state is a
 * snapshot, or a step of the history that the cluster keeps. The numbers are
 * sent to clients. */
#ifndef RAFTFS_COMMON_VERSION_FATE_H
#define RAFTFS_COMMON_VERSION_FATE_H

enum version_fate {
	VERSION_CURRENT = 0, /* The version is still the file's present one. */
	/* The file was modified; the path leads to the same inode. */
	VERSION_CHANGED = 1,
	VERSION_REPLACED = 2, /* Another file has taken the name. */
	VERSION_MOVED = 3,    /* The file, or a directory above, was renamed. */
	/* The name was removed. A directory that is replaced counts as deleted,
	 * and so does a file that a directory replaces. */
	VERSION_DELETED = 4,
};

#endif
