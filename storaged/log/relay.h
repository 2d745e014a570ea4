/* Sends requests to another node's storaged through the raftd of both nodes
 * (relay.proto). This route is used if storaged's own port is blocked on either
 * node. serve_relay.h answers the requests.
 *
 * The route is slower than storaged's own connections, and shares raftd's
 * links. Therefore it carries few chunks at a time, and only chunks that a
 * reader waits for.
 */
#ifndef RAFTFS_STORAGED_LOG_RELAY_H
#define RAFTFS_STORAGED_LOG_RELAY_H

#include <stdint.h>

#include "common/err.h"
#include "relay.pb-c.h"
#include "storaged/log/raftd_link.h"
#include "storaged/peer/cluster.h"
#include "storaged/runtime.h"

#define RELAY_QUESTIONS_MAX 64u

struct relay;

struct relay_deps {
	const struct runtime *rt;
	struct raftd_link *raftd_link;
};

/* Returns NULL if out of memory. */
struct relay *relay_new(const struct relay_deps *deps);
/* Ends the open requests with CLOSED; later requests also fail with CLOSED.
 * This function and relay_free() accept NULL. */
void relay_stop(struct relay *relay);
void relay_free(struct relay *relay); /* after relay_stop() */

/* Fetches a chunk from `node` like cluster_get(), but through raftd. Returns
 * FULL if too many requests are under way; ask again later. */
RFS_MUST_USE enum rfs_err relay_get(struct relay *relay, uint32_t node,
				    uint64_t chunk, uint32_t bytes,
				    cluster_get_done *done, void *ctx);

/* Returns the flow-control window, which limits the data in flight for all
 * relay_get() calls together. The window sees progress only when a whole chunk
 * has arrived. */
const struct flow_window *relay_window(const struct relay *relay);

/* Sends a log command to the leader `node`, which proposes it. Like
 * cluster_forward(), but through raftd. */
RFS_MUST_USE enum rfs_err relay_forward(struct relay *relay, uint32_t node,
					struct bytes command,
					raftd_link_proposed *proposed,
					void *ctx);

/* Takes an answer that came over the link to raftd. */
void relay_answered(struct relay *relay, const DistributedFs__Relay *answer);

#endif
