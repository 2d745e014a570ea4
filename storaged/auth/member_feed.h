/* Keeps the list of members that this node gives to hosts that are not nodes
 * (proto/membership.h). It also tells timesyncd of these members, and of the
 * clients that have joined (timesyncd/tiers/rollfeed.h).
 *
 * Only a committed list is given out. raftd reports a list before it is
 * committed, but withdraws it before sending other entries in its place. So a
 * reported list is committed once its log entry is applied. A node that catches
 * up passes through old lists, and gives out none that lacks this node.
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

/* Updates feed->image if the reported list of members has become committed.
 * Call it after member_feed_report(), and when log entries were applied.
 * Returns true if feed->image has changed. */
bool member_feed_look(struct member_feed *feed);

/* Like member_feed_look(), but also updates feed->cluster, the cluster's id,
 * from the replicated state. */
bool member_feed_tick(struct member_feed *feed);

/* Takes ownership of `fd`, a socket to timesyncd that the supervisor has sent
 * (HANDOUT_ROLL). It replaces any earlier socket. */
void member_feed_set_link(struct member_feed *feed, int fd);
void member_feed_fini(struct member_feed *feed);

/* Sends timesyncd the members and the remote clients. Call it when either list
 * has changed. */
void member_feed_tell_timesyncd(struct member_feed *feed);

#endif
