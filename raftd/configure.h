/* Lists and changes the members for raftfs(1).
 *
 * The core decides whether a change may be made. This module translates the
 * request. If the core refuses, this module adds the names and numbers that an
 * operator needs to understand the reason.
 */
#ifndef RAFTFS_RAFTD_CONFIGURE_H
#define RAFTFS_RAFTD_CONFIGURE_H

#include "common/err.h"
#include "proto/control.pb-c.h"

struct loop;

/* List the members as this node sees them; only the leader knows the progress
 * of each. The reply points to memory that is valid until the next call. */
void configure_members(struct loop *loop, DistributedFs__ControlReply *reply);

/* Changes the members. On success, *reply names the log entry of the change.
 * Returns NOT_LEADER if the caller must ask the leader. Other errors come with
 * a reason in *reply: those listed at struct raft_configure, and NO_QUORUM if
 * too few of the remaining voters are connected. */
RFS_MUST_USE enum rfs_err
configure_change(struct loop *loop, const DistributedFs__MemberChange *change,
		 DistributedFs__ControlReply *reply);

/* A witness is a node that keeps few or no copies of file data. An
 * administrator may excuse a witness: writes then count it as having a copy,
 * although it stores none. On the leader, this call ends that excuse once the
 * nodes that keep file data work again. Call it often. */
void configure_end_excuse(struct loop *loop);

#endif
