/* Finds the earlier versions of a path, and the names that directories have
 * lost (rule V30). It searches the snapshots and the retention window. Each of
 * their past states is called a "moment".
 *
 * A saved old value (undo record) tells up to which moment a record had that
 * value. So the work depends on the number of changes, not on the number of
 * moments. An undo point, the state before a restore, is searched only while it
 * is in the window.
 *
 * A user gets a version only if that user can walk to it in the moment's tree.
 * In the default window, the user must also own the file (past_access.h).
 *
 * Each call gives one page of results, which may be empty. The state may change
 * between pages. As with find(1), a directory that moves meanwhile may be
 * missed or met twice. Errors that are not listed below are those of kv.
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
	struct inode inode; /* the attributes of this version */
	/* A past state, such as a snapshot, that shows the version. NULL if
	 * only the present shows it. */
	const struct moment *moment;
	/* True if a user who asks for moment->time_ns gets this very state, now
	 * and later (timetravel.h). */
	bool is_found_by_time;
	enum version_fate fate;
	/* The version ended between these cluster times; both are 0 if it is
	 * current. */
	int64_t ended_after_ns, ended_by_ns;
	bool inode_exists; /* The inode has some name now. */

	/* The remaining fields are set only by versions_find_lost(). */
	bool name_exists; /* The directory has the name again now. */
	struct bytes name;
	/* The directory's path in that past state, with a slash at each end. It
	 * is empty if the path is too long, or if the search for one of its
	 * names took too many reads. */
	struct bytes dir_path;
};

struct versions_question {
	struct command_user user;
	/* Paths begin at the directory `root`. A past state is searched only if
	 * root_path led to that directory at that time (X10). */
	uint64_t root;
	const char *root_path;
	/* For a remote client, the log index of its admission; otherwise 0. */
	uint64_t admitted_index;
	/* Limits the work for one page of results. The page ends after the step
	 * in which the database reads exceed this number. */
	uint64_t reads_max;
	/* Where to continue: versions_page.position of the previous page. Empty
	 * for the first page. */
	struct bytes position;
	/* Receives each version that is found. Returns false if the page of
	 * results has no room for a further one. */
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
 * A file's version comes with the first snapshot that shows it. If no snapshot
 * does, and for a directory, it comes with the last past state that shows it.
 *
 * Returns INVALID for a bad position or for "." or ".." in the path, and
 * NAMETOOLONG for a path or name that is too long.
 */
RFS_MUST_USE enum rfs_err
versions_find_of_path(struct kv *kv, const struct versions_question *question,
		      struct bytes path, struct versions_page *page);

/* Lists each name that the directory has lost or given to another inode, with
 * the last past state that shows the name. dir is an inode number of the
 * present or of the past. With deleted_below, only deleted files are listed,
 * but also from all directories that are below dir now.
 *
 * Returns INVALID for a bad position, and BUSY if a directory is delegated to
 * another client. If dir is a number of the present, NOENT, NOTDIR and ACCESS
 * are possible too.
 */
RFS_MUST_USE enum rfs_err
versions_find_lost(struct kv *kv, const struct versions_question *question,
		   uint64_t dir, bool deleted_below,
		   struct versions_page *page);

#endif
