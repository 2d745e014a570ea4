/* Finds the versions of a path, and the names that directories have lost, in
 * the snapshots and the window (rule V30).
 *
 * An undo record tells up to which moment a record had a value. So the work
 * depends on the changes of what is asked for, not on the number of moments. An
 * undo point counts only while it is a part of the window.
 *
 * A user gets a version only if that user can walk to it in the moment's tree.
 * In a private moment, the user must also own the file (past_access.h).
 *
 * Each call gives one page, which may be empty. The state may change between
 * pages. As with find(1), a directory that moves meanwhile may be missed or met
 * twice. Errors that are not listed below are those of kv.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_VERSIONS_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_VERSIONS_H

#include "common/version_fate.h"
#include "storaged/core/command.h"
#include "storaged/core/snapshot/moment.h"

#define VERSIONS_PATH_BYTES 4096u
/* The greatest depth of directories below the one that was asked for. */
#define VERSIONS_DEPTH_MAX	255u
#define VERSIONS_POSITION_BYTES ((VERSIONS_DEPTH_MAX + 3) * sizeof(uint64_t))

/* One version. Its pointers are valid only during take(). */
struct versions_found {
	struct inode inode; /* as the moment shows it */
	/* A moment that shows the version; NULL if it is the current version
	 * and no moment shows it. */
	const struct moment *moment;
	/* A search for the moment's cluster time finds this moment, now and
	 * later (timetravel.h). */
	bool is_found_by_time;
	enum version_fate fate;
	/* The version ended between these cluster times; both are 0 if it is
	 * current. */
	int64_t ended_after_ns, ended_by_ns;
	bool inode_exists; /* The inode has some name now. */

	/* The rest is set for lost names only. */
	bool name_exists; /* The directory has the name again now. */
	struct bytes name;
	/* The directory's path in the moment, with a slash at each end. It is
	 * empty if the path is too long, or if the search for one of its names
	 * took too many reads. */
	struct bytes dir_path;
};

struct versions_question {
	struct command_user user;
	/* Paths begin at the directory `root`. A moment counts only if
	 * root_path led to that directory in the moment (X10). */
	uint64_t root;
	const char *root_path;
	/* A page ends after the step in which the reads of the state exceed
	 * this number. */
	uint64_t reads_max;
	struct bytes position; /* from the previous page; empty for the first */
	/* Returns false if the page has no room for a further version. */
	bool (*take)(void *ctx, const struct versions_found *found);
	/* Returns true if the present directory is delegated to another client,
	 * which may have unsent changes for it. The callback may move the
	 * cursor, and may be NULL. */
	bool (*is_delegated)(void *ctx, uint64_t dir);
	void *ctx;
};

struct versions_page {
	size_t position_bytes; /* 0 if this page is the last one */
	uint8_t position[VERSIONS_POSITION_BYTES];
	/* Number of directories that were skipped, because the user may not
	 * list them or they lie too deep. */
	uint64_t skipped_dirs;
};

/* Lists the versions that the path has led to, oldest first. No symbolic link
 * is followed. A version of a file lasts while its inode number and
 * inode.version stay the same. A directory is one version for as long as it has
 * the path.
 *
 * Each version comes with the first snapshot that shows it. If no snapshot
 * does, and for a directory, it comes with the last moment that shows it.
 *
 * Returns INVALID for a bad position or for "." or ".." in the path, and
 * NAMETOOLONG for a path or name that is too long.
 */
RFS_MUST_USE enum rfs_err
versions_find_of_path(struct kv *kv, const struct versions_question *question,
		      struct bytes path, struct versions_page *page);

/* Lists each name that the directory has lost or given to another inode, with
 * the last moment that shows the name. dir is an inode number of the present or
 * of the past. With deleted_below, only VERSION_DELETED is listed, but also
 * from all directories that are below dir now.
 *
 * Returns INVALID for a bad position, and BUSY if a directory is delegated. If
 * dir is a number of the present, NOENT, NOTDIR and ACCESS are possible too.
 */
RFS_MUST_USE enum rfs_err
versions_find_lost(struct kv *kv, const struct versions_question *question,
		   uint64_t dir, bool deleted_below,
		   struct versions_page *page);

#endif
