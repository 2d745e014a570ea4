/* Answers `raftfs clock set` on the control socket. */
#ifndef RAFTFS_STORAGED_STATUS_DATE_CONTROL_H
#define RAFTFS_STORAGED_STATUS_DATE_CONTROL_H

#include "proto/control_server.h"
#include "storaged/time/wallclocks.h"

/* Proposes the change of the cluster's date that `request` asks for. Call it
 * from the answer callback of `server`. The reply is sent when this node has
 * applied the change. */
enum rfs_err date_control_answer(struct wallclocks *clocks,
				 struct control_server *server,
				 const DistributedFs__ControlRequest *request);

#endif
