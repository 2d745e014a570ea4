/* With -o lease, delays the GETATTR of a directory until the kernel has dropped
 * its outdated names in that directory. This wait is the "gate" (rules K10 and
 * K11, MOUNT.md).
 *
 * A waiting request occupies no FUSE worker. A "round" compares the cached
 * names of one directory with the cluster's, and drops the changed ones. It
 * runs on a thread of a pool, because a drop waits for the kernel's lock of the
 * directory. The waiting program may have that lock itself; its request then
 * passes when the names have expired.
 *
 * Unchanged names are never dropped: that would detach the mounts on them, and
 * let getcwd(3) fail.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_GATE_H
#define RAFTFS_CLIENT_MOUNT_LEASE_GATE_H

#include "client/mount/lease/lend.h"

/* Answers a GETATTR that has waited for the kernel to drop outdated names. If
 * `attr` is NULL, the mount is ending, and the request must fail. */
typedef void gate_answer(void *request, const struct raftfs_attr *attr);

void gate_init(struct leases *leases);
/* Fails the waiting requests. Call it after leases_stop(). */
void gate_stop(struct leases *leases);
/* Call this after the unmount. A thread may be blocked while it asks the kernel
 * to drop a cached name, and only the unmount ends that wait. */
void gate_fini(struct leases *leases);

/* Returns true if a directory's GETATTR from thread `caller` may be answered
 * now. Otherwise the request waits until the kernel has dropped the directory's
 * outdated names, and is then passed to answer(). That later reply must not let
 * the kernel cache the attributes. */
RFS_MUST_USE bool gate_pass(const struct lend *lend,
			    const struct raftfs_attr *attr, pid_t caller,
			    gate_answer *answer, void *request);

/* Wakes the GETATTR requests that wait for a change through this mount. Call it
 * with leases->lock held when such a change has ended. */
void gate_wake(struct leases *leases);

#endif
