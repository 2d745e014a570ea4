/* Keeps a snapshot restore from replacing or removing a file that an undo could
 * not bring back. The undo runs with the caller's rights. It has only the files
 * of the undo point, the state of the tree saved just before the restore.
 *
 * The checks return ROLLBACK_SKIPPED, with the cause recorded as in handle.h,
 * or an error of the cluster. Any thread may call them.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_ROLLBACK_GUARD_H
#define RAFTFS_CLIENT_CLI_FILES_ROLLBACK_GUARD_H

#include "client/lib/dial.h"
#include "client/tree/walk.h"

/* The result of a check for a file that the restore must leave alone. The code
 * is unambiguous, because the cluster never returns it to a restore. */
#define ROLLBACK_SKIPPED RFS_ERR_NOT_WHOLE

/* The facts from which the checks decide whether a restore could be undone: the
 * caller's rights, and the tree as saved before the restore. With a zeroed
 * struct, every check passes. */
struct rollback_guard {
	bool is_user;	   /* the node does not treat the caller as root */
	bool obeys_quotas; /* the caller may not change quotas */
	bool is_overdrawn; /* the caller's own quota is exceeded */
	uint32_t uid;
	struct dial_export export;
	/* The attributes of the restored path in the undo point, the state
	 * saved just before the restore. ino is 0 if the path is not there. */
	struct raftfs_attr top;
};

/* Fills *guard for a restore of `path`. `point` names the undo point, the state
 * saved just before the restore. If it is "", only the caller's rights are
 * checked. */
RFS_MUST_USE enum rfs_err rollback_guard_begin(struct rollback_guard *guard,
					       struct raftfs *fs,
					       const char *point,
					       const char *path);

/* Checks a directory before the restore changes or enters it. Keeps state for
 * rollback_guard_leave() in item->own. */
RFS_MUST_USE enum rfs_err
rollback_guard_enter(const struct rollback_guard *guard,
		     struct walk_item *item);

/* Checks a directory that the restore has entered, just before the restore
 * removes it or sets its attributes. */
RFS_MUST_USE enum rfs_err
rollback_guard_leave(const struct rollback_guard *guard,
		     struct walk_item *item);

/* Returns false if rollback_guard_leave() will not let the restore set the
 * attributes of this directory, which both trees have. */
bool rollback_guard_may_set(const struct rollback_guard *guard,
			    const struct walk_item *item);

/* Checks that an undo, with the caller's rights, could create the present file
 * item->to again. */
RFS_MUST_USE enum rfs_err
rollback_guard_rights(const struct rollback_guard *guard,
		      const struct walk_item *item);

/* Checks that an undo could bring the present file back: the file must be in
 * the state of the tree that was saved just before the restore. Call it just
 * before the restore changes that file. */
RFS_MUST_USE enum rfs_err
rollback_guard_kept(const struct rollback_guard *guard,
		    const struct walk_item *item);

#endif
