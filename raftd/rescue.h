/* `raftfs members rescue`: this node goes on alone (core/rescue.h).
 *
 * The core refuses a rescue while a leader is heard. This module also refuses
 * it unless a majority has been unreachable for RESCUE_SILENCE_NS. So a short
 * network failure or a restart of this raftd is not taken for a loss.
 */
#ifndef RAFTFS_RAFTD_RESCUE_H
#define RAFTFS_RAFTD_RESCUE_H

#include "common/units.h"
#include "proto/control.pb-c.h"

#define RESCUE_SILENCE_NS (10 * NS_PER_SEC)

struct loop;

/* Note whether a majority is connected, and log the new role of a rescued
 * witness. Call it at least once a second. */
void rescue_look(struct loop *loop, int64_t now_raw_ns);

/* Handles CONTROL_RESCUE. Without request.given_up, nothing changes. With it,
 * that list must name all other members. reply.rescue is set unless this node
 * is no member. Returns EXIST if there is a leader, BUSY if a majority is
 * connected or just was, INVALID if the names are wrong, and NOENT if this node
 * is no member.
 *
 * A rescued witness would have file names without their data. So a witness
 * refuses with PERM, unless request.change is a MEMBER_ROLE, by which the
 * operator agrees that it becomes a data node.
 */
RFS_MUST_USE enum rfs_err
rescue_request(struct loop *loop, const DistributedFs__ControlRequest *request,
	       DistributedFs__ControlReply *reply);

#endif
