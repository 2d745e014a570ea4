/* One process at a time uses a data directory in one role.
 *
 * The supervisor and each daemon that writes hold a lock of their own, so that
 * a daemon that outlives its supervisor for a moment, or was started by hand,
 * still keeps a second instance away from its files.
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
