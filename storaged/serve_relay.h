/* Answers the requests that another node's storaged has sent through the raftd
 * of both nodes, because the direct connection is blocked (log/relay.h). */
#ifndef RAFTFS_STORAGED_SERVE_RELAY_H
#define RAFTFS_STORAGED_SERVE_RELAY_H

#include "relay.pb-c.h"

struct serve_relay;

struct serve_relay_deps {
	struct raftd_link *raftd_link;
	const struct readchunk_deps *readchunk;
};

/* Returns NULL if out of memory. */
struct serve_relay *serve_relay_new(const struct serve_relay_deps *deps);
void serve_relay_free(struct serve_relay *server); /* may be NULL */

void serve_relay_answer(struct serve_relay *server,
			const DistributedFs__Relay *asked);

#endif
