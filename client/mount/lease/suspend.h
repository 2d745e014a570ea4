/* Keeps a suspend of the host from extending the time for which the kernel
 * caches attributes (rule K13, MOUNT.md). The kernel's timeouts stand still
 * during a suspend, but the cluster ends the mount's lease meanwhile.
 *
 * Before a suspend, a script that systemd runs (the sleep hook) tells the mount
 * to pause the kernel's caching. A thread ends that pause if the hook fails to
 * end it. The thread also makes the kernel drop all attributes after each
 * suspend, after a pause of the virtual machine, and after a migration that
 * VMClock reports.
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
	int64_t stamp_ns; /* the stamp_ns of the latest suspend_order() */
	/* Raw time at which the kernel may cache attributes again; 0 if caching
	 * is not paused. */
	int64_t until_raw_ns;
};

/* Starts the thread that watches for suspends. Call it after the fork into the
 * background, and before the first request. A failure is logged, and the kernel
 * may then cache nothing. */
void suspend_start(struct suspend *suspend, struct leases *leases);
void suspend_stop(struct suspend *suspend);

/* Forbids the kernel to cache attributes for pause_ns, not counting time in
 * suspend; 0 ends that pause. Returns when the kernel has dropped all
 * attributes.
 *
 * stamp_ns is the time at which the script that systemd runs around a suspend
 * sent this request. A request that is older than the last one is ignored. A
 * mount whose process was frozen gets the requests all at once, and in any
 * order.
 */
void suspend_order(struct suspend *suspend, int64_t stamp_ns, int64_t pause_ns);

#endif
