/* Answers `raftfs clock set` on the control socket. */
#ifndef RAFTFS_STORAGED_STATUS_DATE_CONTROL_H
#define RAFTFS_STORAGED_STATUS_DATE_CONTROL_H

#include "proto/control_server.h"
#include "storaged/time/wallclocks.h"

/* Call it while `server` is answering. The reply comes when this node has
 * applied the step. */
enum rfs_err date_control_answer(struct wallclocks *clocks,
				 struct control_server *server,
				 const DistributedFs__ControlRequest *request);

#endif
