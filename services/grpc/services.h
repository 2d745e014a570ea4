/* The methods of the gRPC server.
 *
 * The server reads what any program of the host may read: the file view of the
 * clock page, and what the daemons tell on their control sockets. It changes
 * nothing.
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
	struct rfsclock *clock; /* NULL until the clock page exists */
	struct inquiry *raftd;
	struct inquiry *timesyncd;
	uint64_t answered;
};

/* Fails with NOMEM. If the clock page does not exist yet, each later gRPC call
 * looks for it again. */
RFS_MUST_USE enum rfs_err services_init(struct services *services,
					struct ev_loop *loop,
					const struct config *config);
void services_fini(struct services *services);

/* Fills *status with the present state of the clock, and returns false if the
 * clock has no bound. Without a clock page, the quality is UNSYNCED. */
bool services_clock(struct services *services, struct rfsclock_status *status);

/* ---- the methods; ctx is the struct services ---- */

/* distributed_fs.TimeSyncService: cluster time, or UNAVAILABLE and why. */
void gettime_handle(struct h2_call *call, void *ctx, const uint8_t *request,
		    size_t bytes);

/* distributed_fs.RaftStatusService. */
void getstatus_handle(struct h2_call *call, void *ctx, const uint8_t *request,
		      size_t bytes);

/* grpc.health.v1.Health: whether the two services above can answer. */
void health_handle(struct h2_call *call, void *ctx, const uint8_t *request,
		   size_t bytes);

#endif
