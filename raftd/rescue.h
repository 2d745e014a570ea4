/* `raftfs members rescue`: this node goes on alone (core/rescue.h).
 *
 * The core refuses it while a leader is heard. This part refuses it until no
 * majority has been connected for RESCUE_SILENCE_NS, so that a short network
 * failure or a restart of this raftd is not taken for a loss.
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

/* CONTROL_RESCUE. Without request.given_up nothing changes; with it, it must
 * name all other members. reply.rescue is set unless this node is no member.
 * EXIST: a leader is there; BUSY: a majority is, or was just now; INVALID: the
 * wrong names; NOENT: no member.
 *
 * A witness would keep names without data. It refuses with PERM, unless
 * request.change is a MEMBER_ROLE: the consent that it becomes a data node. */
RFS_MUST_USE enum rfs_err
rescue_request(struct loop *loop, const DistributedFs__ControlRequest *request,
	       DistributedFs__ControlReply *reply);

#endif
