/* Lists the earlier versions of a file, and the names that were removed from a
 * directory. They are found in "moments": the snapshots, and the recent states
 * of the tree that the cluster keeps. Not part of the interface of libraftfs.
 *
 * A user gets only what that user could find below /.raftfs, together with the
 * tickets that give access to those inodes. Errors: NOMEM; those of any read.
 */
#ifndef RAFTFS_CLIENT_LIB_VERSIONS_H
#define RAFTFS_CLIENT_LIB_VERSIONS_H

#include "client/lib/raftfs.h"
#include "common/version_fate.h"

/* A file, directory or link as it is in a snapshot, or in another earlier state
 * of the tree that the cluster keeps. */
struct version {
	/* attr.ino is the inode's number in the earlier tree
	 * (common/pastino.h). A current version may be too new for any kept
	 * tree; it then has its present number. */
	struct raftfs_attr attr;
	enum version_fate fate;
	/* The earlier state of the tree that has this version, as a name or
	 * time for raftfs_snapshot_find(). It is empty if the version is newer
	 * than all states that the cluster keeps. */
	char *at;
	/* The time of the earlier tree that `at` names, on the cluster's
	 * internal clock. This time gives the order of the trees. */
	int64_t stamp_ns;
	/* The version ended between these two cluster times. Both are 0 for a
	 * current version. */
	int64_t ended_after_ns, ended_by_ns;
	bool inode_exists; /* The inode has some name now. */

	/* The remaining fields are set only when removed names are listed, as
	 * by versions_lost_by(). */
	bool name_exists; /* The directory has this name again now. */
	char *name;
	/* The path that the directory had in the earlier tree, such as "/a/b",
	 * or "" for the root. NULL if the node gave up its search for the path.
	 */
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
 * for as long as it has the path.
 *
 * If several kept trees show a version, `at` names a snapshot if there is one.
 * Otherwise, and for a directory, it names the last of those trees.
 */
RFS_MUST_USE enum rfs_err versions_of_path(struct raftfs *fs, const char *path,
					   struct version_list *list);

/* Lists each name that was removed from the directory or given to another
 * inode, with the last kept tree that still shows it. A name appears once for
 * each such event, in no order. `dir` is the directory's inode number, in the
 * present tree or in any earlier one. */
RFS_MUST_USE enum rfs_err versions_lost_by(struct raftfs *fs, uint64_t dir,
					   struct version_list *list);

/* Lists the deleted names (VERSION_DELETED) of `dir`, and of all directories
 * that are below `dir` now. A deleted tree therefore appears only once, by its
 * top directory. */
RFS_MUST_USE enum rfs_err versions_deleted_below(struct raftfs *fs,
						 uint64_t dir,
						 struct version_list *list);

/* Finds the oldest tree of the window. Returns NOENT if there is no window, or
 * if that tree has ended during the call. */
RFS_MUST_USE enum rfs_err versions_find_oldest(struct raftfs *fs,
					       struct raftfs_snapshot *moment);

void versions_free(struct version_list *list);

#endif
