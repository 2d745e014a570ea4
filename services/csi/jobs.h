/* Runs the calls of the CSI driver as jobs on worker threads. Only the loop's
 * thread calls these functions.
 *
 * A job that has begun runs to its end, also if its caller has given up. A
 * later call that changes the same object, such as a volume, waits for that
 * job. So a slow NodeStageVolume cannot mount after the NodeUnstageVolume that
 * was meant to undo it.
 */
#ifndef RAFTFS_SERVICES_CSI_JOBS_H
#define RAFTFS_SERVICES_CSI_JOBS_H

#include "services/csi/rpc.h"
#include "services/grpc/h2.h"
#include "common/os/work.h"

#define JOBS_METHODS_MAX 32

struct jobs {
	struct h2_service service; /* for callers_new() */

	const struct csi_driver *driver;
	struct h2_method routes[JOBS_METHODS_MAX];
	/* Element i is the method of routes[i]. */
	const struct rpc_method *methods[JOBS_METHODS_MAX];
	struct work_pool *pools[RPC_LANES];
	size_t running_count[RPC_LANES];
	struct rpc_job *all; /* all jobs, in the order of their arrival */
};

/* Starts threads that last as long as the process. Fails with NOMEM
 * (logged). */
RFS_MUST_USE enum rfs_err jobs_init(struct jobs *jobs, struct ev_loop *loop,
				    const struct csi_driver *driver);

#endif
