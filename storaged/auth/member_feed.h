/* Keeps the list of members that this node gives to hosts that are not nodes
 * (proto/membership.h), and tells timesyncd of these members and of the clients
 * that have joined (timesyncd/tiers/rollfeed.h).
 *
 * raftd reports a membership before it is committed, and takes it back before
 * it sends other entries in its place. So a reported membership is committed
 * once its entry is applied. A node that catches up passes through old
 * memberships; it gives out none that lacks this node.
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
	/* the last membership that raftd reported */
	struct membership reported;
	bool waits; /* `reported` is not in `image` yet */
	uint64_t cluster;
	/* The encoded, committed membership; empty if there is none to give
	 * out. */
	struct membership_image image;
	struct conn *timesyncd; /* NULL while there is no link */
};

void member_feed_report(struct member_feed *feed,
			const struct members *members);

/* Call it after member_feed_report(), and when entries were applied. Returns
 * true if feed->image has changed. */
bool member_feed_look(struct member_feed *feed);

/* Like member_feed_look(); it also looks for the cluster's number in the
 * state. */
bool member_feed_tick(struct member_feed *feed);

/* Takes over the descriptor of HANDOUT_ROLL as the link to timesyncd, and
 * replaces any earlier link. */
void member_feed_set_link(struct member_feed *feed, int fd);
void member_feed_fini(struct member_feed *feed);

/* Call it when the image or the roll has changed. */
void member_feed_tell_timesyncd(struct member_feed *feed);

#endif
