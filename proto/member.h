/* Converts the description of a node between struct config_node and the
 * protobuf message Member. */
#ifndef RAFTFS_PROTO_MEMBER_H
#define RAFTFS_PROTO_MEMBER_H

#include "common/config/config.h"
#include "proto/peer.pb-c.h"

/* Fills *out from `node`. The pointers in *out point into *node. */
void member_describe(const struct config_node *node,
		     DistributedFs__Member *out);

/* Fills *node from the message. Returns INVALID if a field is too long. The
 * values are not checked; use config_node_fault() for that. */
RFS_MUST_USE enum rfs_err member_parse(const DistributedFs__Member *in,
				       uint32_t id, struct config_node *node);

#endif
