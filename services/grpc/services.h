/* The methods of the gRPC server.
 *
 * The server reads only what any program of the host may read: the clock that
 * timesyncd publishes in a shared file, and the status from the daemons'
 * control sockets. It changes nothing.
 */
#ifndef RAFTFS_SERVICES_GRPC_SERVICES_H
#define RAFTFS_SERVICES_GRPC_SERVICES_H

#include "services/grpc/h2.h"
#include "services/grpc/inquiry.h"
#include "common/config/config.h"
#include "proto/control.pb-c.h"
#include "shm/rfsclock.h"

struct services {
	uint32_t node; /* this node's id */
	char clock_path[CONFIG_PATH_MAX + 16];
	/* NULL until timesyncd has created the file clock_path */
	struct rfsclock *clock;
	struct inquiry *raftd;
	struct inquiry *timesyncd;
	uint64_t answered;
};

/* Fails with NOMEM. If timesyncd's shared clock file does not exist yet, each
 * later gRPC call looks for it again. */
RFS_MUST_USE enum rfs_err services_init(struct services *services,
					struct ev_loop *loop,
					const struct config *config);
void services_fini(struct services *services);

/* Fills *status with the present state of the clock. Returns false if no bound
 * on the clock's error is known. If timesyncd has not published a clock yet,
 * the quality is UNSYNCED. */
bool services_clock(struct services *services, struct rfsclock_status *status);

/* ---- the methods; ctx is the struct services ---- */

/* distributed_fs.TimeSyncService: replies with the cluster's time, or refuses
 * with UNAVAILABLE and the reason. */
void gettime_handle(struct h2_call *call, void *ctx, const uint8_t *request,
		    size_t bytes);

/* distributed_fs.RaftStatusService: replies with this node's Raft status. */
void getstatus_handle(struct h2_call *call, void *ctx, const uint8_t *request,
		      size_t bytes);

/* grpc.health.v1.Health: whether the two services above can answer. */
void health_handle(struct h2_call *call, void *ctx, const uint8_t *request,
		   size_t bytes);

#endif
