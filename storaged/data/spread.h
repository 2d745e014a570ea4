/* Brings the chunks of this node's uploads to its peers: along a chain, or
 * directly (core/copies/chain.h).
 *
 * The chain has one window (common/flow_window.h), which a chunk leaves when it
 * has arrived at the last node. So that copy does not fall behind. Direct
 * copies have a window for each peer, so a slow peer delays no other.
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
	bool may_chain;
	/* A copy that still waits then ends with CLOSED. The time may change.
	 */
	const int64_t *until_raw_ns;
	/* Once for each node, from the loop; as PUT_ANSWERED. */
	void (*answered)(void *ctx, uint32_t node, enum rfs_err err,
			 const uint8_t *sha256);
	void *ctx;
};

/* NULL: out of memory. */
struct spread *spread_new(const struct runtime *rt,
			  const struct members *members,
			  struct cluster *cluster);
/* After cluster_stop_asking(). Waiting copies end with CLOSED. */
void spread_free(struct spread *spread);

/* False: that peer is not connected, or too much waits for it. */
bool spread_accepts(struct spread *spread, uint32_t node);

/* The peers may be in any order. Chunks leave in the order of these calls. */
void spread_put(struct spread *spread, const struct spread_order *order,
		const struct chain_route *peers);

/* If the chain has room, sends the bytes that are here of a chunk that is still
 * arriving. spread_put() of the same memory sends the rest. Without that call,
 * the peers drop the data. */
void spread_preview(struct spread *spread, const struct loan *data,
		    size_t arrived_bytes);

/* When data for that peer has last made progress; 0: never, or it is not
 * connected. */
int64_t spread_moved_ns(struct spread *spread, uint32_t node);

/* False: that peer is not connected, or has left its chunks unanswered for
 * seconds. */
bool spread_keeps_up(struct spread *spread, uint32_t node);

/* A chunk of another uploader arrives at this node. */
void spread_note_rival(struct spread *spread, uint32_t bytes);

/* The sum of the chunks that all nodes of their chain have stored. */
uint64_t spread_chained_bytes(const struct spread *spread);
/* The first peer in the ring that passes chunks on at the pace; 0: none. */
uint32_t spread_proven_peer(struct spread *spread);

#endif
