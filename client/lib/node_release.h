/* Keeps a client from using a node whose release is too old for it. Such a node
 * would ignore parts of a request, and so promise less than the client thinks.
 */
#ifndef RAFTFS_CLIENT_LIB_NODE_RELEASE_H
#define RAFTFS_CLIENT_LIB_NODE_RELEASE_H

#include "client/lib/channel.h"

/* Call it without the channel's lock, when `call` has ended. Until a node has
 * passed this check, it judges the node that has answered the call, which may
 * take one more request. If that node is too old, the call loses its reply, and
 * fails with VERSION and a reason. Returns call->err. */
RFS_MUST_USE enum rfs_err node_release_check(struct channel *channel,
					     struct call *call);

#endif
