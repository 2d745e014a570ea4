/* Sends one request from a host that wants to join to a node of the cluster.
 * storaged/enroll/joins.h has the node's side. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_JOIN_CALL_H
#define RAFTFS_CLIENT_CLI_SETUP_JOIN_CALL_H

#include "client/lib/link.h"
#include "common/os/host.h"
#include "proto/enroll.pb-c.h"
#include "proto/token.h"

struct join_call {
	/* The caller sets the fields from here to timeout_ns. */
	char host[HOST_BYTES];
	uint16_t port;
	struct token token;
	const struct node_key *key;
	/* Time limit of each step; a few seconds at least. */
	int64_t timeout_ns;
	/* join_call_connect() sets the next four fields. */
	struct tls *tls;
	struct link link;
	struct token_meeting meeting;
	/* IP address of this end of the connection */
	char own_address[HOST_BYTES];
	/* The node's reply, set by join_call_ask(). */
	DistributedFs__JoinReply *reply;
	/* The reason for an error; valid until join_call_close(). */
	const char *why;
};

/* Tries each address of the host; blocks. Returns CLOSED if none answers. */
RFS_MUST_USE enum rfs_err join_call_connect(struct join_call *call);

/* Returns VERSION if the connected node's release is too old for this host.
 * The question uses the connection up, so otherwise the function returns the
 * result of a new join_call_connect(). */
RFS_MUST_USE enum rfs_err join_call_check_release(struct join_call *call);

/* Signs and sends the request. After OK, reply->config is proved to come from
 * the token's cluster. After BUSY, NO_QUORUM or CLOSED the caller may try
 * again. Other errors are final refusals. */
RFS_MUST_USE enum rfs_err join_call_ask(struct join_call *call,
					DistributedFs__JoinRequest request);

/* Frees the connection. Call it after each join_call_connect(), whatever that
 * returned. */
void join_call_close(struct join_call *call);

#endif
