/* A node's storaged tells its timesyncd the members and the clients that have
 * joined: a Roll of proto/membership.proto, whole, on each new link and at each
 * change. The last one holds while storaged is away.
 */
#ifndef RAFTFS_TIMESYNCD_TIERS_ROLLFEED_H
#define RAFTFS_TIMESYNCD_TIERS_ROLLFEED_H

#include "proto/conn.h"
#include "proto/membership.pb-c.h"
#include "common/config/config.h"

struct rollfeed {
	struct conn *link;
	DistributedFs__Roll *roll; /* NULL: none has come */
	void (*changed)(void *ctx);
	void *ctx;
};

/* Takes the descriptor of HANDOUT_ROLL, in place of the link before. */
void rollfeed_set_link(struct rollfeed *feed, struct ev_loop *loop, int fd);
void rollfeed_fini(struct rollfeed *feed);

/* Appends the clients, with name and key alone, unless a section has the key.
 */
void rollfeed_add_clients(const struct rollfeed *feed, struct config *config);

#endif
