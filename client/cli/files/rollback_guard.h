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

/* No request of a restore gets this error. */
#define ROLLBACK_SKIPPED RFS_ERR_NOT_WHOLE

/* A guard of zeros allows everything. */
struct rollback_guard {
	bool is_user;	   /* the node does not take the caller for root */
	bool obeys_quotas; /* the caller cannot change them */
	bool is_overdrawn; /* the quota of the user */
	uint32_t uid;
	struct dial_export export;
	struct raftfs_attr top; /* in the undo point; ino 0: there is none */
};

/* point: "" if there is none; then only the caller's rights are checked. */
RFS_MUST_USE enum rfs_err rollback_guard_begin(struct rollback_guard *guard,
					       struct raftfs *fs,
					       const char *point,
					       const char *path);

/* Call before the walk changes or enters a directory. It takes item->own. */
RFS_MUST_USE enum rfs_err
rollback_guard_enter(const struct rollback_guard *guard,
		     struct walk_item *item);

/* Call before an entered directory is removed, or gets its attributes. */
RFS_MUST_USE enum rfs_err
rollback_guard_leave(const struct rollback_guard *guard,
		     struct walk_item *item);

/* Could the caller make item->to again? */
RFS_MUST_USE enum rfs_err
rollback_guard_rights(const struct rollback_guard *guard,
		      const struct walk_item *item);

/* Has the undo point the file that has this name now? Call it just before the
 * change. */
RFS_MUST_USE enum rfs_err
rollback_guard_kept(const struct rollback_guard *guard,
		    const struct walk_item *item);

#endif
