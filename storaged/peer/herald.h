/* Keeps the members that this node tells to hosts that are no nodes
 * (proto/membership.h), and tells timesyncd of them and of the clients that
 * have joined (timesyncd/rollfeed.h).
 *
 * raftd reports a membership before it is committed, and takes it back before
 * it sends other entries in its place. So one whose entry is applied is
 * committed. A node that catches up passes memberships of the past; it tells
 * none that lacks this node.
 */
#ifndef RAFTFS_STORAGED_PEER_HERALD_H
#define RAFTFS_STORAGED_PEER_HERALD_H

#include "proto/conn.h"
#include "proto/membership.h"
#include "storaged/peer/members.h"
#include "storaged/runtime.h"

struct herald_deps {
	const struct runtime *rt;
	struct state *state;
	struct ticketing *ticketing;
	const struct roll *roll;
};

struct herald {
	struct herald_deps deps;
	struct membership reported; /* by raftd */
	bool waits;		    /* it is not in the image yet */
	uint64_t cluster;
	struct membership_image image; /* no bytes: nothing to tell */
	struct conn *timesyncd;	       /* NULL: no link */
};

void herald_report(struct herald *herald, const struct members *members);

/* Call it after herald_report(), and when entries were applied. True: the image
 * has changed. */
bool herald_look(struct herald *herald);

/* The same; it also looks for the cluster's number in the state. */
bool herald_tick(struct herald *herald);

/* Takes the descriptor of HANDOUT_ROLL, in place of the link before. */
void herald_set_link(struct herald *herald, int fd);
void herald_fini(struct herald *herald);

/* Call it when the image or the roll has changed. */
void herald_tell_timesyncd(struct herald *herald);

#endif
