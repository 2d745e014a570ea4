/* Sends chunks to one peer, over a connection that is used only for that (a
 * "lane"). The peer may pass a chunk on to further nodes, along a route called
 * a cascade. The receiving side is storaged/data/arrivals.h.
 *
 * A "pass" is the transfer of one chunk on this lane. The chunk is sent in
 * slices, which alternate with the slices of other passes. The lane checks that
 * its peer makes progress (core/copies/cascade.h). If the peer is slow or gone,
 * the result for the later nodes of the route is CLOSED (STORAGE.md F44).
 */
#ifndef RAFTFS_STORAGED_PEER_PUT_LANE_H
#define RAFTFS_STORAGED_PEER_PUT_LANE_H

#include "proto/links.h"
#include "proto/outqueue.h"
#include "proto/storage.pb-c.h"
#include "storaged/core/copies/cascade.h"

/* The limit for the bytes of chunks that a node has sent to one peer, and that
 * the peer has not answered yet. */
#define PUT_LANE_OWED_BYTES (UINT64_C(48) << 20)

struct put_lane;
struct pass;

struct put_chunk {
	uint64_t id;
	uint32_t bytes;
	uint32_t uploader;
	/* This node is still receiving the chunk, and forwards each slice as
	 * soon as it arrives. */
	bool is_arriving;
	/* The receiver writes the chunk without a sync; cluster_sync() makes it
	 * durable later. */
	bool staged;
	/* A program's write(2) has already returned for this data, so a refusal
	 * would lose it. */
	bool is_accepted;
	/* Optional: the header of the chunk's file on disk, already computed
	 * for this data. With it, the receiver need not compute the SHA-256. */
	struct bytes head;
};

/* What a node reports about a chunk that was sent to it. The numbers are those
 * of ChunkPutDone.kind on the wire. */
enum put_news_kind {
	/* The final result for one node. It comes once for each node that the
	 * chunk is routed to. */
	PUT_ANSWERED = 0,
	PUT_ARRIVED = 1, /* the node has the whole chunk in memory */
	PUT_SLOW = 2,	 /* the network link that leads to the node is slow */
};

struct put_news {
	enum put_news_kind kind;
	uint32_t node;
	/* Only for PUT_ANSWERED. OK means that the node has written its copy,
	 * which has the hash `sha256`. BUSY means that the node has no room
	 * yet, or has not yet applied the log entry that granted the chunk's
	 * id. CLOSED means that the outcome is unknown. Other errors: NOSPC,
	 * IO. */
	enum rfs_err err;
	const uint8_t *sha256;
	/* This is the last report for the chunk; its struct pass is freed. */
	bool is_last;
	/* A byte count from which the sender computes the link's speed. It is
	 * what the directly connected peer has received since put_lane_open()
	 * was called for this chunk. Bytes of other chunks on the connection
	 * count too. The field is set only in that peer's PUT_ARRIVED. */
	uint64_t carried_bytes;
};

/* Receives the reports about the transfer of one chunk. It must not call
 * put_lane_open() or put_lane_cancel(). */
typedef void put_news_taker(void *ctx, const struct put_news *news);

/* Creates a sender of chunks on `conn`, a connection to the peer of `link`. The
 * link must have completed its handshake. */
struct put_lane *put_lane_new(struct ev_loop *loop, struct link *link,
			      struct conn *conn);
/* Frees the lane. Unfinished chunk transfers end with CLOSED. The connection
 * may already be gone. Accepts NULL. */
void put_lane_free(struct put_lane *lane);

void put_lane_take(struct put_lane *lane,
		   const DistributedFs__ChunkPutDone *done);

void put_lane_set_pace(struct put_lane *lane, uint64_t bytes_per_sec);
/* Returns the time at which TCP last delivered bulk data on this connection. */
int64_t put_lane_moved_ns(const struct put_lane *lane);

/* Begins the transfer of one chunk to the nodes of `route`, which must begin
 * with the lane's peer. take() gets their reports. Returns NULL if the lane's
 * queue is full.
 *
 * *chunk is borrowed until the last slice is sent. Before that slice, only its
 * fields `bytes` and is_arriving are read.
 */
struct pass *put_lane_open(struct put_lane *lane, const struct put_chunk *chunk,
			   const struct cascade_route *route,
			   put_news_taker *take, void *ctx);
/* Sends the next bytes of the chunk. It calls no callback. */
void put_lane_send(struct pass *pass, const struct loan *slice);
/* Ends the transfer of a chunk without sending its remaining slices. Its
 * put_news_taker is not called again. */
void put_lane_cancel(struct pass *pass);

#endif
