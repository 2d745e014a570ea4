/* Lists the versions of a file, and the names that a directory has lost, from
 * the window and the snapshots. Not part of the interface of libraftfs.
 *
 * A user gets only what that user could find below /.raftfs, and the tickets
 * for it. Errors: NOTSUP if the node runs an earlier release, which
 * raftfs_reason() says; NOMEM; those of any read.
 */
#ifndef RAFTFS_CLIENT_LIB_VERSIONS_H
#define RAFTFS_CLIENT_LIB_VERSIONS_H

#include "client/lib/raftfs.h"
#include "common/version_fate.h"

/* A file, directory or link as it is in one moment (a kept earlier tree). */
struct version {
	/* attr.ino is the inode's number in the earlier tree
	 * (common/pastino.h), except for a current version that no moment shows
	 * yet. */
	struct raftfs_attr attr;
	enum version_fate fate;
	/* The text by which raftfs_snapshot_find() finds the moment. It is
	 * empty if no moment shows the version yet. */
	char *at;
	int64_t stamp_ns; /* that moment's stamp, which orders moments */
	/* The version ended between these two cluster times. Both are 0 for a
	 * current version. */
	int64_t ended_after_ns, ended_by_ns;
	bool inode_exists; /* The inode has some name now. */

	/* The rest is set for lost names only. */
	bool name_exists; /* The directory has this name again now. */
	char *name;
	/* The path of the directory at the moment, such as "/a/b", or "" for
	 * the root. NULL if the node has not found it within its limits. */
	char *dir_path;
};

struct version_list {
	struct version *versions;
	size_t count;
	/* Directories that versions_deleted_below() has left out, because the
	 * user may not list them, or they lie over 255 levels deep. */
	uint64_t skipped_dirs;
};

/* Lists the versions that the absolute path has had, oldest first. No symbolic
 * link is followed, and "." and ".." are INVALID. A directory is one version
 * for as long as it has the path. Of the moments that show a version, a
 * snapshot is preferred; otherwise, and for a directory, the last one is
 * given. */
RFS_MUST_USE enum rfs_err versions_of_path(struct raftfs *fs, const char *path,
					   struct version_list *list);

/* Lists each name that the directory has lost or given to another inode, with
 * the last moment that shows it. A name appears once for each loss, in no
 * order. `dir` is the directory's inode number in the present, or in any
 * moment. */
RFS_MUST_USE enum rfs_err versions_lost_by(struct raftfs *fs, uint64_t dir,
					   struct version_list *list);

/* Like versions_lost_by(), but lists only VERSION_DELETED, and also from all
 * directories that are below `dir` now. So a deleted tree appears once. */
RFS_MUST_USE enum rfs_err versions_deleted_below(struct raftfs *fs,
						 uint64_t dir,
						 struct version_list *list);

void versions_free(struct version_list *list);

#endif
