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

/* Answers a request that has waited. If `attr` is NULL, the mount is ending,
 * and the request must fail. */
typedef void gate_answer(void *request, const struct raftfs_attr *attr);

void gate_init(struct leases *leases);
/* Fails the waiting requests. Call it after leases_stop(). */
void gate_stop(struct leases *leases);
/* Call after the unmount, which ends any drop of a name that still waits in the
 * kernel. */
void gate_fini(struct leases *leases);

/* Returns true if a directory's GETATTR from thread `caller` may be answered
 * now. Otherwise the request waits, and answer() gets it later; that reply must
 * have no timeout. */
RFS_MUST_USE bool gate_pass(const struct lend *lend,
			    const struct raftfs_attr *attr, pid_t caller,
			    gate_answer *answer, void *request);

/* Call with leases->lock held when a change through this mount has ended, so
 * that waiting requests may pass. */
void gate_wake(struct leases *leases);

#endif
