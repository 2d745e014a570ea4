/* Commands about the sessions of others, whose sender needs no session:
 * OP_CALL_SESSIONS and OP_FENCE. */
#ifndef RAFTFS_STORAGED_SERVER_SESSION_ORDERS_H
#define RAFTFS_STORAGED_SERVER_SESSION_ORDERS_H

#include "storaged/request/request.h"

struct session_orders_deps {
	struct submit *submit;
};

/* The request is answered, perhaps from inside. */
void session_orders_start(const struct session_orders_deps *deps,
			  struct request *request);

#endif
