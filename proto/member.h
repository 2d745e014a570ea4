/* A node's description as a message. */
#ifndef RAFTFS_PROTO_MEMBER_H
#define RAFTFS_PROTO_MEMBER_H

#include "common/config/config.h"
#include "proto/peer.pb-c.h"

/* *out borrows from node. */
void member_describe(const struct config_node *node,
		     DistributedFs__Member *out);

/* Returns INVALID if a field is too long. config_node_fault() checks the
 * values. */
RFS_MUST_USE enum rfs_err member_parse(const DistributedFs__Member *in,
				       uint32_t id, struct config_node *node);

#endif
