/* Handles `raftfs members rescue`, which makes this node the only member after
 * a majority was lost (core/rescue.h).
 *
 * The raft core refuses a rescue while it hears a leader. This module also
 * refuses it unless a majority has been unreachable for RESCUE_SILENCE_NS. So a
 * short network failure or a restart of this raftd is not taken for a loss.
 */
#ifndef RAFTFS_RAFTD_RESCUE_H
#define RAFTFS_RAFTD_RESCUE_H

#include "common/units.h"
#include "proto/control.pb-c.h"

#define RESCUE_SILENCE_NS (10 * NS_PER_SEC)

struct loop;

/* Records whether a majority of the nodes is connected. If a rescue has turned
 * this node from a witness into a data node, it also logs that. Call it at
 * least once a second. */
void rescue_look(struct loop *loop, int64_t now_raw_ns);

/* Handles CONTROL_RESCUE, the request that this node go on as the only member.
 * If the list request->given_up is empty, nothing changes. Otherwise the list
 * must name all other members. reply->rescue is set unless this node is no
 * member. Returns EXIST if there is a leader, BUSY if a majority is connected
 * or just was, INVALID if the names are wrong, and NOENT if this node is no
 * member.
 *
 * A witness normally keeps no file data, so alone it would have only file
 * names. It therefore refuses with PERM, unless request->change is a
 * MEMBER_ROLE. By that, the operator agrees that the witness becomes a data
 * node.
 */
RFS_MUST_USE enum rfs_err
rescue_request(struct loop *loop, const DistributedFs__ControlRequest *request,
	       DistributedFs__ControlReply *reply);

#endif
