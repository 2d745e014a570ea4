/* Questions to other nodes' storageds by way of both raftds, for when
 * storaged's own port is blocked there or here (relay.proto). serve_relay.h
 * answers them.
 *
 * Slower than a connection of our own, and it shares raftd's links: so few
 * chunks at a time, and only what somebody waits to read.
 */
#ifndef RAFTFS_STORAGED_PEER_RELAY_H
#define RAFTFS_STORAGED_PEER_RELAY_H

#include <stdint.h>

#include "common/err.h"
#include "relay.pb-c.h"
#include "storaged/peer/cluster.h"
#include "storaged/storaged.h"

#define RELAY_CHUNKS_MAX    4u /* asked for by us, under way */
#define RELAY_QUESTIONS_MAX 64u

struct relay;

/* NULL: out of memory. */
struct relay *relay_new(struct storaged *s);
/* s->relay, before the link to raftd; who waits is told CLOSED. */
void relay_free(struct storaged *s);

/* As cluster_get(). FULL: enough are under way; ask again later. */
RFS_MUST_USE enum rfs_err relay_get(struct storaged *s, uint32_t node,
				    uint64_t chunk, cluster_get_done *done,
				    void *ctx);

/* As cluster_forward(). */
RFS_MUST_USE enum rfs_err relay_forward(struct storaged *s, uint32_t node,
					struct bytes command,
					raftd_link_proposed *proposed,
					void *ctx);

/* An answer came over the link to raftd. */
void relay_answered(struct relay *relay, const DistributedFs__Relay *answer);

#endif
