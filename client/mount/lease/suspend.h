/* Keeps a suspend from extending the time for which the kernel caches
 * attributes (rule K13, MOUNT.md). The kernel's timeouts stand still meanwhile,
 * but the cluster breaks the lease.
 *
 * The sleep hook pauses lending before a suspend. A thread ends a pause that
 * the hook has failed to end, and drops all attributes after each suspend, and
 * after a migration that VMClock reports.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_SUSPEND_H
#define RAFTFS_CLIENT_MOUNT_LEASE_SUSPEND_H

#include "client/mount/lease/leases.h"

struct suspend {
	struct leases *leases; /* NULL before suspend_start() */
	int resume_fd;	       /* becomes readable after a suspend */
	int wake_fd;
	pthread_t thread;
	_Atomic bool is_stopping;

	/* Protects the fields below. Take it before leases->lock. */
	pthread_mutex_t lock;
	int64_t stamp_ns;     /* the stamp of the latest suspend_order() */
	int64_t until_raw_ns; /* the end of the pause; 0 if there is no pause */
};

/* Call after the fork into the background, and before the first request. If it
 * fails, it logs that, and the mount lends nothing. */
void suspend_start(struct suspend *suspend, struct leases *leases);
void suspend_stop(struct suspend *suspend);

/* Pauses lending for pause_ns, not counting suspends; 0 ends the pause. Returns
 * when all attributes are dropped. A mount that was frozen gets the hook's
 * orders together and in any order, so an order with an earlier stamp_ns than
 * the last is ignored. */
void suspend_order(struct suspend *suspend, int64_t stamp_ns, int64_t pause_ns);

#endif
