/* Sends requests, such as for the status, to a daemon's control socket. */
#ifndef RAFTFS_CLIENT_LIB_CONTROL_H
#define RAFTFS_CLIENT_LIB_CONTROL_H

#include <stddef.h>
#include <stdint.h>

#include "client/lib/endpoints.h"
#include "client/lib/link.h"
#include "common/bytes.h"
#include "common/err.h"
#include "proto/control.pb-c.h"
#include "proto/frame.h"

/* Sends one request and receives its reply; blocks for at most limit_ns.
 * Returns CLOSED if nobody listens, TIMEDOUT without an answer, and INVALID or
 * VERSION if the peer speaks another protocol. Otherwise it returns the
 * daemon's own result, and sets *reply even for an error, which has the reason.
 * The caller owns *reply, which is NULL without an answer. */
RFS_MUST_USE enum rfs_err
control_ask(const char *run_dir, const char *socket,
	    const DistributedFs__ControlRequest *request, int64_t limit_ns,
	    DistributedFs__ControlReply **reply);

/* Send one message, or receive one frame of the type `wanted`, on any link.
 * Both block at most until until_ns, a time of CLOCK_MONOTONIC_RAW. *body is
 * valid until the link is used again. */
RFS_MUST_USE enum rfs_err control_send(struct link *link, enum frame_type type,
				       const ProtobufCMessage *message,
				       int64_t until_ns);
RFS_MUST_USE enum rfs_err control_receive(struct link *link,
					  enum frame_type wanted,
					  int64_t until_ns, struct bytes *body);

/* Returns the index of the endpoint whose node says that it leads, or
 * endpoints->count if none does. Clients prefer the leader, because it commits
 * writes fastest, and answers reads without asking other nodes. Blocks for at
 * most 50 ms for each node that hangs. */
size_t control_leader(const struct endpoints *endpoints);

#endif
