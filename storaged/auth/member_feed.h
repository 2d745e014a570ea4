/* Keeps the members that this node tells to hosts that are no nodes
 * (proto/membership.h), and tells timesyncd of them and of the clients that
 * have joined (timesyncd/tiers/rollfeed.h).
 *
 * raftd reports a membership before it is committed, and takes it back before
 * it sends other entries in its place. So one whose entry is applied is
 * committed. A node that catches up passes memberships of the past; it tells
 * none that lacks this node.
 */
#ifndef RAFTFS_STORAGED_AUTH_MEMBER_FEED_H
#define RAFTFS_STORAGED_AUTH_MEMBER_FEED_H

#include "proto/conn.h"
#include "proto/membership.h"
#include "storaged/peer/members.h"
#include "storaged/runtime.h"

struct member_feed_deps {
	const struct runtime *rt;
	struct state *state;
	struct ticketing *ticketing;
	const struct roll *roll;
};

struct member_feed {
	struct member_feed_deps deps;
	struct membership reported; /* by raftd */
	bool waits;		    /* it is not in the image yet */
	uint64_t cluster;
	struct membership_image image; /* no bytes: nothing to tell */
	struct conn *timesyncd;	       /* NULL: no link */
};

void member_feed_report(struct member_feed *feed,
			const struct members *members);

/* Call it after member_feed_report(), and when entries were applied. True: the
 * image has changed. */
bool member_feed_look(struct member_feed *feed);

/* The same; it also looks for the cluster's number in the state. */
bool member_feed_tick(struct member_feed *feed);

/* Takes the descriptor of HANDOUT_ROLL, in place of the link before. */
void member_feed_set_link(struct member_feed *feed, int fd);
void member_feed_fini(struct member_feed *feed);

/* Call it when the image or the roll has changed. */
void member_feed_tell_timesyncd(struct member_feed *feed);

#endif
