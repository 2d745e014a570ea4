/* One watcher's view of the journal: the changes in a tree, with the paths
 * that they had at the time.
 *
 * A user sees a name only if find(1) would have shown it just before the change
 * (STORAGE.md W2): the directories above the watched one were searchable, and
 * those from there on readable too. So the answer does not depend on when it is
 * asked for, or on which node.
 *
 * A remote client sees only what was in its export just before the change, and
 * only while its directory had the path of the export (X11). The permissions of
 * the directories above that do not count.
 */
#ifndef RAFTFS_STORAGED_CORE_JOURNAL_JOURNAL_FILTER_H
#define RAFTFS_STORAGED_CORE_JOURNAL_JOURNAL_FILTER_H

#include "storaged/core/auth/export.h"
#include "storaged/core/journal/nameindex.h"

/* Changes at a greater depth are not seen. */
#define JOURNAL_FILTER_LEVELS_MAX 2048u

struct journal_filter {
	struct kv *kv;
	struct nameindex *index; /* it covers dir and name */
	const struct command_user *user;
	uint64_t dir;
	struct bytes name; /* only this name in dir; empty: the whole tree */

	/* The export of a remote client; else all zero. */
	uint64_t root;
	const char *root_path;
	/* Set: the rights of all users that the client may act as count. */
	const struct export_users *users;
};

/* The names from the changed one up to the watched directory, each with the
 * directory that holds it. None: the watched directory itself. The names are
 * valid until journal or index change. */
struct journal_filter_path {
	bool seen;
	uint32_t count;
	struct nameindex_name steps[JOURNAL_FILTER_LEVELS_MAX];
};

/* False: the watcher sees nothing of the record. `to` is the new path of a
 * rename. Of several names of a modified file, all nodes choose the same. */
bool journal_filter_see(const struct journal_filter *sight,
			const struct journal_record *record,
			struct journal_filter_path *path,
			struct journal_filter_path *to);

/* Turn a rename across the border of the export into a creation or a removal.
 * change is a copy, without the names, of a record that was seen. */
void journal_filter_confine(const struct journal_filter *sight,
			    struct journal_record *change,
			    struct journal_filter_path *path,
			    struct journal_filter_path *to);

/* May the user begin to watch now? Needs no index. NOENT, also outside of the
 * export; NOTDIR, ACCESS. */
RFS_MUST_USE enum rfs_err
journal_filter_check(const struct journal_filter *sight);

#endif
