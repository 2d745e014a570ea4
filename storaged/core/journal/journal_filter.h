/* One watcher's view of the journal: the changes in a tree, with the paths
 * that they had at the time.
 *
 * A user sees a name only if find(1) would have shown it just before the change
 * (SAFETY.md W2): the directories above the watched one were searchable, and
 * those from there on readable too. So the answer does not depend on when it is
 * asked for, or on which node.
 */
#ifndef RAFTFS_STORAGED_CORE_JOURNAL_JOURNAL_FILTER_H
#define RAFTFS_STORAGED_CORE_JOURNAL_JOURNAL_FILTER_H

#include "storaged/core/command.h"
#include "storaged/core/journal/nameindex.h"

/* Changes at a greater depth are not seen. */
#define JOURNAL_FILTER_LEVELS_MAX 2048u

struct journal_filter {
	struct kv *kv;
	struct nameindex *index; /* it covers dir and name */
	const struct command_user *user;
	uint64_t dir;
	struct bytes name; /* only this name in dir; empty: the whole tree */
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

/* May the user begin to watch now? Needs no index. NOENT, NOTDIR, ACCESS. */
RFS_MUST_USE enum rfs_err
journal_filter_check(const struct journal_filter *sight);

#endif
