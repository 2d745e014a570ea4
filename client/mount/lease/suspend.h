/* Keeps a suspend from prolonging what the kernel was lent (rule K13,
 * MOUNT.md). The kernel's timeouts stand still meanwhile, but the cluster
 * breaks the lease.
 *
 * The sleep hook pauses lending before a suspend. A thread ends a pause that
 * the hook has left behind, and drops all attributes after each suspend, and
 * after a migration that VMClock reports.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_SUSPEND_H
#define RAFTFS_CLIENT_MOUNT_LEASE_SUSPEND_H

#include "client/mount/lease/leases.h"

struct suspend {
	struct leases *leases; /* NULL: not started */
	int resume_fd;	       /* readable after a suspend */
	int wake_fd;
	pthread_t thread;
	_Atomic bool is_stopping;

	pthread_mutex_t lock; /* the rest; it comes before leases->lock */
	int64_t stamp_ns;     /* of the latest order */
	int64_t until_raw_ns; /* end of the pause; 0: there is none */
};

/* After the fork into the background, and before the first request. A failure
 * is logged, and nothing is lent then. */
void suspend_start(struct suspend *suspend, struct leases *leases);
void suspend_stop(struct suspend *suspend);

/* Lend nothing for so long, not counting suspends; 0 ends the pause. It returns
 * when all attributes are dropped. A frozen mount gets the hook's orders
 * together and in any order, so one with an earlier stamp is ignored. */
void suspend_order(struct suspend *suspend, int64_t stamp_ns, int64_t pause_ns);

#endif
