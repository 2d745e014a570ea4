/* Receives the list of the members and of the clients that have joined. The
 * node's storaged sends the whole list (a Roll, proto/membership.proto) on each
 * new connection and after each change. The last list stays valid while
 * storaged is down. */
#ifndef RAFTFS_TIMESYNCD_TIERS_ROLLFEED_H
#define RAFTFS_TIMESYNCD_TIERS_ROLLFEED_H

#include "proto/conn.h"
#include "proto/membership.pb-c.h"
#include "common/config/config.h"

struct rollfeed {
	struct conn *link;
	DistributedFs__Roll *roll; /* NULL until the first Roll comes */
	void (*changed)(void *ctx);
	void *ctx;
};

/* Takes over `fd`, the socket on which storaged sends the members and clients
 * (HANDOUT_ROLL). Replaces any earlier link. */
void rollfeed_set_link(struct rollfeed *feed, struct ev_loop *loop, int fd);
void rollfeed_fini(struct rollfeed *feed);

/* Appends the clients that storaged last reported to *config, with only name
 * and key. A client is skipped if a section of the configuration already has
 * its key. */
void rollfeed_add_clients(const struct rollfeed *feed, struct config *config);

#endif
