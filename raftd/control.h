/* The control socket of raftd: status, members, transfers of leadership, the
 * log. A node that does not lead forwards the requests that only the leader can
 * answer. */
#ifndef RAFTFS_RAFTD_CONTROL_H
#define RAFTFS_RAFTD_CONTROL_H

#include "proto/control_server.h"
#include "proto/links.h"
#include "raftd/peers.h"

/* Handles a request from the control socket. In all functions here, ctx is the
 * struct loop. */
enum rfs_err control_request(void *ctx,
			     const DistributedFs__ControlRequest *request,
			     DistributedFs__ControlReply *reply);

/* Handles a question from another node. That node asks for this node's status,
 * or forwards a request because it believes that this node leads. */
void control_asked(void *ctx, struct peers_question *question,
		   const DistributedFs__PeerControl *control);
/* Handles a peer's answer to a question that this node sent. */
void control_done(void *ctx, uint32_t node,
		  const DistributedFs__PeerControlDone *done);

/* Sends a question to the peer on this link. It is the reports_ask callback of
 * proto/reports.h. */
enum rfs_err control_ask_peer(struct link *link,
			      const DistributedFs__PeerControl *question);

#endif
