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
 * twice. Errors other than those named are the engine's.
 */
#ifndef RAFTFS_STORAGED_CORE_SNAPSHOT_VERSIONS_H
#define RAFTFS_STORAGED_CORE_SNAPSHOT_VERSIONS_H

#include "common/version_fate.h"
#include "storaged/core/command.h"
#include "storaged/core/snapshot/moment.h"

#define VERSIONS_PATH_BYTES	4096u
#define VERSIONS_DEPTH_MAX	255u /* of directories below the one asked for */
#define VERSIONS_POSITION_BYTES ((VERSIONS_DEPTH_MAX + 3) * sizeof(uint64_t))

/* Pointers and views are valid during take(). */
struct versions_found {
	struct inode inode; /* as the moment shows it */
	/* NULL: the version is the current one, and no moment shows it. */
	const struct moment *moment;
	/* The cluster time of the moment finds it, also later (timetravel.h).
	 */
	bool is_found_by_time;
	enum version_fate fate;
	/* The version ended between these cluster times; 0 if it is current. */
	int64_t ended_after_ns, ended_by_ns;
	bool inode_exists; /* The inode has some name now. */

	/* The rest is set for lost names only. */
	bool name_exists; /* The directory has the name again now. */
	struct bytes name;
	/* The directory's path at the moment, with a slash at each end. It is
	 * empty if it is too long, or a search for a name in it was. */
	struct bytes dir_path;
};

struct versions_question {
	struct command_user user;
	/* Paths begin at this directory. A moment counts only if root_path led
	 * to the directory then (X10). */
	uint64_t root;
	const char *root_path;
	/* A page ends with the step that exceeds so many reads of the state. */
	uint64_t reads_max;
	struct bytes position; /* that of the page before, or empty */
	/* Returns false if the page has no room for a further version. */
	bool (*take)(void *ctx, const struct versions_found *found);
	/* May be NULL. Is the present directory delegated to another client,
	 * who may have changes for it? It may move the cursor. */
	bool (*is_delegated)(void *ctx, uint64_t dir);
	void *ctx;
};

struct versions_page {
	size_t position_bytes; /* 0: this page is the last one */
	uint8_t position[VERSIONS_POSITION_BYTES];
	/* The user may not list these directories, or they lie too deep. */
	uint64_t skipped_dirs;
};

/* What the path has led to, oldest first. No symbolic link is followed. A
 * version of a file lasts while inode and inode.version stay. A directory is
 * one version for as long as it has the path.
 *
 * The moment given is the first snapshot that shows the version. Without one,
 * and for a directory, it is the last moment.
 *
 * INVALID: a bad position, or "." or ".." in the path. NAMETOOLONG. */
RFS_MUST_USE enum rfs_err
versions_find_of_path(struct kv *kv, const struct versions_question *question,
		      struct bytes path, struct versions_page *page);

/* Each name that the directory has lost or given to another inode, with the
 * last moment that shows it. dir is a number of the present or of the past.
 * deleted_below: only VERSION_DELETED, but also from all directories that are
 * below it now.
 *
 * INVALID: a bad position. BUSY: a directory is delegated. For a number of the
 * present: NOENT, NOTDIR, ACCESS. */
RFS_MUST_USE enum rfs_err
versions_find_lost(struct kv *kv, const struct versions_question *question,
		   uint64_t dir, bool deleted_below,
		   struct versions_page *page);

#endif
