/* Sends the chunks that this node uploads to its peers. A chunk goes either
 * directly to each peer, or along a "cascade", in which each node passes it to
 * the next (core/copies/cascade.h).
 *
 * The cascade has one flow-control window (common/flow_window.h). A chunk
 * counts against that window until it has arrived at the last node, so the last
 * node cannot fall behind. Direct copies have a window for each peer, so a slow
 * peer delays no other.
 */
#ifndef RAFTFS_STORAGED_DATA_SPREAD_H
#define RAFTFS_STORAGED_DATA_SPREAD_H

#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"
#include "storaged/peer/put_lane.h"

struct spread;

/* A request to send one chunk to peers. It borrows the memory that it points to
 * until the last answer. */
struct spread_order {
	struct put_chunk chunk;
	struct loan data;
	const uint8_t *sha256;
	bool may_cascade;
	/* A deadline on CLOCK_MONOTONIC_RAW. A copy that is still queued then
	 * ends with CLOSED. The caller may move the deadline. */
	const int64_t *until_raw_ns;
	/* Called from the event loop once for each peer, with that peer's
	 * result and the hash of its copy, as for PUT_ANSWERED. */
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

/* Sends a chunk to these peers, which may be listed in any order. Chunks leave
 * in the order of these calls. */
void spread_put(struct spread *spread, const struct spread_order *order,
		const struct cascade_route *peers);

/* Sends the first arrived_bytes of a chunk that is still arriving from a
 * client, if flow control allows. spread_put() with the same memory sends the
 * rest. Without that call, the peers drop the data. */
void spread_preview(struct spread *spread, const struct loan *data,
		    size_t arrived_bytes);

/* Returns when data for this peer last made progress. Returns 0 if it never
 * has, or if the peer is not connected. */
int64_t spread_moved_ns(struct spread *spread, uint32_t node);

/* Returns false if the peer is not connected, or has left its chunks unanswered
 * for some seconds. */
bool spread_keeps_up(struct spread *spread, uint32_t node);

/* Reports that a chunk that another node uploads is arriving here, and so
 * competes with this node's uploads. */
void spread_note_rival(struct spread *spread, uint32_t bytes);

/* Returns the total size of the chunks that were passed from node to node (a
 * cascade), and that all those nodes have stored. */
uint64_t spread_cascaded_bytes(const struct spread *spread);
/* Returns the id of a peer that has proved to pass chunks on to other nodes
 * fast enough, or 0 if there is none. Of several such peers, it returns the
 * first in the circular order of the nodes. */
uint32_t spread_proven_peer(struct spread *spread);

#endif
