/* Decides whether the undo of a restore could bring a present file back. The
 * undo runs with the caller's rights, and has only what the undo point shows.
 *
 * The checks return ROLLBACK_SKIPPED with a cause (handle.h), or an error of
 * the cluster. Any thread may call them.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_ROLLBACK_GUARD_H
#define RAFTFS_CLIENT_CLI_FILES_ROLLBACK_GUARD_H

#include "client/lib/dial.h"
#include "client/tree/walk.h"

/* The result for a file that must be skipped. No request of a restore gets this
 * error from the cluster. */
#define ROLLBACK_SKIPPED RFS_ERR_NOT_WHOLE

/* A guard of zeros allows everything. */
struct rollback_guard {
	bool is_user;	   /* the node does not treat the caller as root */
	bool obeys_quotas; /* the caller may not change quotas */
	bool is_overdrawn; /* the caller's own quota is exceeded */
	uint32_t uid;
	struct dial_export export;
	/* The restored path in the undo point; ino is 0 if there is none. */
	struct raftfs_attr top;
};

/* `point` names the undo point. If it is "", only the caller's rights are
 * checked. */
RFS_MUST_USE enum rfs_err rollback_guard_begin(struct rollback_guard *guard,
					       struct raftfs *fs,
					       const char *point,
					       const char *path);

/* Call before the walk changes or enters a directory. It stores its own state
 * in item->own. */
RFS_MUST_USE enum rfs_err
rollback_guard_enter(const struct rollback_guard *guard,
		     struct walk_item *item);

/* Call before an entered directory is removed, or gets its attributes. */
RFS_MUST_USE enum rfs_err
rollback_guard_leave(const struct rollback_guard *guard,
		     struct walk_item *item);

/* Checks that the caller would have the rights to create item->to again. */
RFS_MUST_USE enum rfs_err
rollback_guard_rights(const struct rollback_guard *guard,
		      const struct walk_item *item);

/* Checks that the undo point has the file that now has this name. Call it just
 * before the change. */
RFS_MUST_USE enum rfs_err
rollback_guard_kept(const struct rollback_guard *guard,
		    const struct walk_item *item);

#endif
