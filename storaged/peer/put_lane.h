/* Sends chunks to one peer, for that peer and for the nodes behind it in a
 * cascade. The other end is storaged/data/arrivals.h.
 *
 * A pass is the transfer of one chunk on this lane. It is sent in slices, which
 * alternate with the slices of other passes. The lane watches its peer
 * (core/copies/cascade.h). If the peer is slow or gone, the nodes behind it get
 * the answer CLOSED (STORAGE.md F44).
 */
#ifndef RAFTFS_STORAGED_PEER_PUT_LANE_H
#define RAFTFS_STORAGED_PEER_PUT_LANE_H

#include "proto/links.h"
#include "proto/outqueue.h"
#include "proto/storage.pb-c.h"
#include "storaged/core/copies/cascade.h"

/* The most data that an uploader leaves unanswered at one peer. */
#define PUT_LANE_OWED_BYTES (UINT64_C(48) << 20)

struct put_lane;
struct pass;

struct put_chunk {
	uint64_t id;
	uint32_t bytes;
	uint32_t uploader;
	/* each slice is sent as soon as it reaches this node */
	bool is_arriving;
	bool staged;	   /* as in struct put */
	bool is_accepted;  /* as in struct upload_mode */
	struct bytes head; /* as in struct chunk_put */
};

/* The numbers are those of ChunkPutDone.kind. */
enum put_news_kind {
	/* the result; comes once for each node of the route */
	PUT_ANSWERED = 0,
	PUT_ARRIVED = 1, /* the node has the whole chunk in memory */
	PUT_SLOW = 2,	 /* the hop to the node is slow */
};

struct put_news {
	enum put_news_kind kind;
	uint32_t node;
	/* Only for PUT_ANSWERED. OK means that the node's copy is stored, and
	 * has the hash `sha256`. BUSY means that the node has no room yet, or
	 * does not know the grant. CLOSED means that the outcome is unknown.
	 * Other errors: NOSPC, IO. */
	enum rfs_err err;
	const uint8_t *sha256;
	bool is_last; /* no more news follows, and the pass is freed */
	/* Only for PUT_ARRIVED at the lane's own peer: the bytes that this peer
	 * has received on the lane since the pass was opened. */
	uint64_t carried_bytes;
};

/* The callback must not open or cancel a pass. */
typedef void put_news_taker(void *ctx, const struct put_news *news);

/* The link must be ready. */
struct put_lane *put_lane_new(struct ev_loop *loop, struct link *link,
			      struct conn *conn);
/* Open passes end with CLOSED. The connection may be gone. Accepts NULL. */
void put_lane_free(struct put_lane *lane);

void put_lane_take(struct put_lane *lane,
		   const DistributedFs__ChunkPutDone *done);

void put_lane_set_pace(struct put_lane *lane, uint64_t bytes_per_sec);
/* When TCP has last delivered bulk data. */
int64_t put_lane_moved_ns(const struct put_lane *lane);

/* The route must begin with the lane's peer. *chunk is borrowed until the last
 * slice is sent; before that, only its fields `bytes` and is_arriving are read.
 * Returns NULL if the lane's queue is full. */
struct pass *put_lane_open(struct put_lane *lane, const struct put_chunk *chunk,
			   const struct cascade_route *route,
			   put_news_taker *take, void *ctx);
/* Sends the next bytes of the chunk. It calls no callback. */
void put_lane_send(struct pass *pass, const struct loan *slice);
/* Ends a pass without sending its remaining slices. No news follows. */
void put_lane_cancel(struct pass *pass);

#endif
