/* Lock files that keep two instances of the same program out of one data
 * directory.
 *
 * The supervisor and each daemon that writes have separate lock files. So a
 * daemon is protected from a second instance even if it briefly outlives its
 * supervisor, or was started by hand.
 */
#ifndef RAFTFS_COMMON_OS_DIRLOCK_H
#define RAFTFS_COMMON_OS_DIRLOCK_H

#include <stdint.h>

#include "common/err.h"

/* Lock dir/ROLE.lock, which then holds our pid, until this process ends
 * (however it does) or *fd is closed. Waits up to wait_ns for another holder to
 * end.
 *
 * Returns BUSY if another process holds the lock, and IO if the file cannot be
 * created; both are logged. If the file system has no locks, or no room for the
 * file (*fd is then -1), it logs one warning and returns OK.
 */
RFS_MUST_USE enum rfs_err dirlock_take(const char *dir, const char *role,
				       int64_t wait_ns, int *fd);

#endif
