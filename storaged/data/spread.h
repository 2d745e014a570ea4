/* Brings the chunks of this node's uploads to its peers: along a cascade, or
 * directly (core/copies/cascade.h).
 *
 * The cascade has one window (common/flow_window.h), which a chunk leaves when
 * it has arrived at the last node. This keeps the last node from falling
 * behind. Direct copies have a window for each peer, so a slow peer delays no
 * other.
 */
#ifndef RAFTFS_STORAGED_DATA_SPREAD_H
#define RAFTFS_STORAGED_DATA_SPREAD_H

#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"
#include "storaged/peer/put_lane.h"

struct spread;

/* An order borrows the memory that it points to until the last answer. */
struct spread_order {
	struct put_chunk chunk;
	struct loan data;
	const uint8_t *sha256;
	bool may_cascade;
	/* A copy that is still waiting at this raw time ends with CLOSED. The
	 * owner may change the time. */
	const int64_t *until_raw_ns;
	/* Called from the loop, once for each node. The arguments are as for
	 * PUT_ANSWERED. */
	void (*answered)(void *ctx, uint32_t node, enum rfs_err err,
			 const uint8_t *sha256);
	void *ctx;
};

/* Returns NULL if out of memory. */
struct spread *spread_new(const struct runtime *rt,
			  const struct members *members,
			  struct cluster *cluster);
/* Call it after cluster_stop_asking(). Waiting copies end with CLOSED. */
void spread_free(struct spread *spread);

/* Returns false if the peer is not connected, or if too much data waits for
 * it. */
bool spread_accepts(struct spread *spread, uint32_t node);

/* The peers may be in any order. Chunks leave in the order of these calls. */
void spread_put(struct spread *spread, const struct spread_order *order,
		const struct cascade_route *peers);

/* If the cascade has room, sends the first arrived_bytes of a chunk that is
 * still arriving. spread_put() with the same memory sends the rest. Without
 * that call, the peers drop the data. */
void spread_preview(struct spread *spread, const struct loan *data,
		    size_t arrived_bytes);

/* Returns when data for this peer last made progress. Returns 0 if it never
 * has, or if the peer is not connected. */
int64_t spread_moved_ns(struct spread *spread, uint32_t node);

/* Returns false if the peer is not connected, or has left its chunks unanswered
 * for some seconds. */
bool spread_keeps_up(struct spread *spread, uint32_t node);

/* Reports that a chunk of another uploader arrives at this node. */
void spread_note_rival(struct spread *spread, uint32_t bytes);

/* Returns the total size of the chunks that all nodes of their cascade have
 * stored. */
uint64_t spread_cascaded_bytes(const struct spread *spread);
/* Returns the first peer in the ring that has proved to pass chunks on fast
 * enough, or 0 if there is none. */
uint32_t spread_proven_peer(struct spread *spread);

#endif
