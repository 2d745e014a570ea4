/* The status socket <run_dir>/storaged.ctl. */
#ifndef RAFTFS_STORAGED_STATUS_CONTROL_H
#define RAFTFS_STORAGED_STATUS_CONTROL_H

#include "proto/control_server.h"
#include "storaged/storaged.h"

/* ctx is the struct storaged. */
enum rfs_err control_reply(void *ctx,
			   const DistributedFs__ControlRequest *request,
			   DistributedFs__ControlReply *reply);

/* For another node: this storaged's status, and what the supervisor and the
 * pages say of the other daemons here. Valid until the next call of either. */
void control_report(struct storaged *s, bool detailed,
		    DistributedFs__ControlReply *reply);

#endif
