/* Passes an admitted request to the module that answers its operation. */
#ifndef RAFTFS_STORAGED_SERVER_ROUTER_H
#define RAFTFS_STORAGED_SERVER_ROUTER_H

#include "storaged/request/request.h"
#include "storaged/server/session_orders.h"

/* The modules are borrowed, and outlast all requests. */
struct router_deps {
	struct read_deps *reads;
	struct mutations *mutations;
	struct views *views;
	struct session_orders_deps session_orders;
	struct watches *watches;
	struct mountpages *mountpages;
	const struct quotas_deps *quotas;
	const struct space_deps *space;
};

/* Starts the request. The answer may be sent before this function returns. */
void router_start(const struct router_deps *deps, struct request *request);

#endif
