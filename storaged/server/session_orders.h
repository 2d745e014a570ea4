/* Serves two requests about the sessions of other clients. OP_CALL_SESSIONS
 * asks those clients to report their locks and open files. OP_FENCE bans a
 * client. The sender of these requests needs no session of its own. */
#ifndef RAFTFS_STORAGED_SERVER_SESSION_ORDERS_H
#define RAFTFS_STORAGED_SERVER_SESSION_ORDERS_H

#include "storaged/request/request.h"

struct session_orders_deps {
	struct submit *submit;
};

/* Starts the request. The answer may be sent before this function returns. */
void session_orders_start(const struct session_orders_deps *deps,
			  struct request *request);

#endif
