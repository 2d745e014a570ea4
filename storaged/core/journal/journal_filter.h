/* One watcher's view of the journal: the changes in a tree, with the paths that
 * they had at the time.
 *
 * A user sees a name only if find(1) would have shown it just before the change
 * (STORAGE.md W2): the directories above the watched one were searchable, and
 * the watched one and those below it were readable too. The present
 * permissions must allow the same. A removed directory counts with the last
 * permissions and parent that it had.
 *
 * A remote client sees only what was in its export just before the change, and
 * only while the export's root directory had the export's path (X11). The
 * permissions of the directories above that root are ignored.
 */
#ifndef RAFTFS_STORAGED_CORE_JOURNAL_JOURNAL_FILTER_H
#define RAFTFS_STORAGED_CORE_JOURNAL_JOURNAL_FILTER_H

#include "storaged/core/auth/export.h"
#include "storaged/core/journal/nameindex.h"

/* A change is not reported if it lies more than this many levels below the
 * watched directory. */
#define JOURNAL_FILTER_LEVELS_MAX 2048u

struct journal_filter {
	struct kv *kv;
	/* The index of past names. nameindex_cover() must have completed for
	 * `dir` and `name`. */
	struct nameindex *index;
	const struct command_user *user;
	uint64_t dir;
	/* The only name in `dir` that is watched; empty to watch the whole
	 * tree. */
	struct bytes name;

	/* The root inode and the path of the directory that a remote client may
	 * use (its export); 0 and NULL for other clients. */
	uint64_t root;
	const char *root_path;
	/* For a remote client, the users that it may act as; otherwise NULL. If
	 * it is set, an access is allowed if any of these users has the
	 * permission. */
	const struct export_users *users;
};

/* A path in reverse: the names from the changed one up to the watched
 * directory, each with the directory that holds it. A count of 0 means the
 * watched directory itself. The names are valid until the journal or the index
 * changes. */
struct journal_filter_path {
	bool seen;
	uint32_t count;
	struct nameindex_name steps[JOURNAL_FILTER_LEVELS_MAX];
};

/* Compute the record's path, and for a rename its new path in `to`. Returns
 * false if the watcher sees nothing of the record. If a modified file has
 * several names, all nodes choose the same one. */
bool journal_filter_see(const struct journal_filter *sight,
			const struct journal_record *record,
			struct journal_filter_path *path,
			struct journal_filter_path *to);

/* Turns a rename into or out of a remote client's export (the directory that it
 * may use) into a creation or a removal. `change` is a copy, without the names,
 * of a record that journal_filter_see() has accepted. */
void journal_filter_confine(const struct journal_filter *sight,
			    struct journal_record *change,
			    struct journal_filter_path *path,
			    struct journal_filter_path *to);

/* Check that the user may begin to watch now; sight->index is not needed.
 * Returns NOENT (also for a directory outside the export), NOTDIR or ACCESS if
 * not. */
RFS_MUST_USE enum rfs_err
journal_filter_check(const struct journal_filter *sight);

#endif
