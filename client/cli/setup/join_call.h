/* One request of a joining host to a node: storaged/enroll/joins.h. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_JOIN_CALL_H
#define RAFTFS_CLIENT_CLI_SETUP_JOIN_CALL_H

#include "client/lib/link.h"
#include "common/os/host.h"
#include "proto/enroll.pb-c.h"
#include "proto/token.h"

struct join_call {
	/* The question. */
	char host[HOST_BYTES];
	uint16_t port;
	struct token token;
	const struct node_key *key;
	int64_t timeout_ns; /* of each step; a few seconds at least */
	/* After join_call_connect(). */
	struct tls *tls;
	struct link link;
	struct token_meeting meeting;
	char own_address[HOST_BYTES]; /* this end of the connection */
	/* After join_call_ask(). */
	DistributedFs__JoinReply *reply;
	const char *why; /* of an error; valid until the close */
};

/* Tries each address of the host; blocks. CLOSED: none answers. */
RFS_MUST_USE enum rfs_err join_call_connect(struct join_call *call);

/* Signs and sends the request. OK: reply->config is from the token's cluster.
 * BUSY, NO_QUORUM, CLOSED: try again. Other errors are final refusals. */
RFS_MUST_USE enum rfs_err join_call_ask(struct join_call *call,
					DistributedFs__JoinRequest request);

/* After each join_call_connect(), whatever it returned. */
void join_call_close(struct join_call *call);

#endif
