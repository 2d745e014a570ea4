/* Gives a directory that is restored from a snapshot the quota that it had.
 *
 * A quota that the directory has now stays. The limits are set after the files
 * are restored, because the files may exceed them. Any thread may call these
 * functions.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_ROLLBACK_QUOTA_H
#define RAFTFS_CLIENT_CLI_FILES_ROLLBACK_QUOTA_H

#include "client/tree/handle.h"

/* Reads the quota to which the file is charged. quota->ino is 0 if there is
 * none. */
RFS_MUST_USE enum rfs_err rollback_quota_read(const struct handle *file,
					      struct raftfs_quota *quota);

/* Call before a directory's files are restored. `then` is the directory in the
 * snapshot, and `now` the present one. *due gets the quota to set afterwards;
 * due->ino is 0 if there is none. */
RFS_MUST_USE enum rfs_err rollback_quota_begin(const struct handle *then,
					       const struct handle *now,
					       struct raftfs_quota *due);

/* Call it when a restore is undone. The restore may have given the directory a
 * quota, into which the earlier files need not fit. So this removes the quota
 * if the directory had none before the restore. */
RFS_MUST_USE enum rfs_err rollback_quota_undo(const struct handle *then,
					      const struct handle *now);

/* Call after the directory's files are restored, to set the quota. A user who
 * may not set quotas gets a message instead. */
RFS_MUST_USE enum rfs_err rollback_quota_end(struct raftfs *fs,
					     const char *path,
					     const struct raftfs_quota *due);

#endif
