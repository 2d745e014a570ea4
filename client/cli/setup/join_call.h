/* One request of a joining host to a node: storaged/enroll/joins.h. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_JOIN_CALL_H
#define RAFTFS_CLIENT_CLI_SETUP_JOIN_CALL_H

#include "client/lib/link.h"
#include "common/os/host.h"
#include "proto/enroll.pb-c.h"
#include "proto/token.h"

struct join_call {
	/* The caller sets these. */
	char host[HOST_BYTES];
	uint16_t port;
	struct token token;
	const struct node_key *key;
	/* Time limit of each step; a few seconds at least. */
	int64_t timeout_ns;
	/* After join_call_connect(). */
	struct tls *tls;
	struct link link;
	struct token_meeting meeting;
	char own_address[HOST_BYTES]; /* this end of the connection */
	/* After join_call_ask(). */
	DistributedFs__JoinReply *reply;
	/* The reason for an error; valid until join_call_close(). */
	const char *why;
};

/* Tries each address of the host; blocks. Returns CLOSED if none answers. */
RFS_MUST_USE enum rfs_err join_call_connect(struct join_call *call);

/* Signs and sends the request. After OK, reply->config is proved to come from
 * the token's cluster. After BUSY, NO_QUORUM or CLOSED the caller may try
 * again. Other errors are final refusals. */
RFS_MUST_USE enum rfs_err join_call_ask(struct join_call *call,
					DistributedFs__JoinRequest request);

/* After each join_call_connect(), whatever it returned. */
void join_call_close(struct join_call *call);

#endif
