/* The gate of directories (rules K10 and K11, MOUNT.md): a GETATTR waits
 * until the kernel has dropped the names that have changed.
 *
 * A waiting request occupies no worker. A *round* compares and drops the names
 * of one directory on a thread of a pool, because a drop waits for the
 * directory's lock. The waiting program may have that lock itself; then the
 * request passes when the names have expired.
 *
 * Unchanged names are never dropped: that would detach the mounts on them, and
 * let getcwd(3) fail.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_GATE_H
#define RAFTFS_CLIENT_MOUNT_LEASE_GATE_H

#include "client/mount/lease/lend.h"

/* attr NULL: the mount ends, and the request must fail. */
typedef void gate_answer(void *request, const struct raftfs_attr *attr);

void gate_init(struct leases *leases);
/* After leases_stop(): fail the waiting requests. */
void gate_stop(struct leases *leases);
/* After the unmount, which ends the drops that wait. */
void gate_fini(struct leases *leases);

/* For a GETATTR of the thread `caller`. False: the gate is shut; answer() gets
 * the request later, and must lend nothing. */
RFS_MUST_USE bool gate_pass(const struct lend *lend,
			    const struct raftfs_attr *attr, pid_t caller,
			    gate_answer *answer, void *request);

/* An own change has ended: requests may pass. Under the lock. */
void gate_wake(struct leases *leases);

#endif
