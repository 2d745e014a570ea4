/* Sends chunks to one peer, for that peer and for the nodes behind it in a
 * chain. The other end is storaged/data/arrivals.h.
 *
 * A pass is one chunk on this lane. It leaves in slices, between those of other
 * passes. The lane watches its peer (core/copies/chain.h). If that is slow or
 * gone, the nodes behind it get the answer CLOSED (STORAGE.md F44).
 */
#ifndef RAFTFS_STORAGED_PEER_PUT_LANE_H
#define RAFTFS_STORAGED_PEER_PUT_LANE_H

#include "proto/links.h"
#include "proto/outqueue.h"
#include "proto/storage.pb-c.h"
#include "storaged/core/copies/chain.h"

/* An uploader leaves at most so much unanswered at one peer. */
#define PUT_LANE_OWED_BYTES (UINT64_C(48) << 20)

struct put_lane;
struct pass;

struct put_chunk {
	uint64_t id;
	uint32_t bytes;
	uint32_t uploader;
	bool is_arriving;  /* its slices leave as they reach this node */
	bool staged;	   /* as in struct put */
	bool is_accepted;  /* as in struct upload_mode */
	struct bytes head; /* as in struct chunk_put */
};

/* The numbers are those of ChunkPutDone.kind. */
enum put_news_kind {
	PUT_ANSWERED = 0, /* once for each node of the route */
	PUT_ARRIVED = 1,  /* the node has the whole chunk in memory */
	PUT_SLOW = 2,	  /* the hop to the node */
};

struct put_news {
	enum put_news_kind kind;
	uint32_t node;
	/* ANSWERED. OK: its copy is stored, and has this hash. BUSY: it has no
	 * room yet, or does not know the grant. CLOSED: unknown. NOSPC, IO. */
	enum rfs_err err;
	const uint8_t *sha256;
	bool is_last; /* the pass is gone */
	/* ARRIVED at the lane's peer: its bytes since the pass was opened. */
	uint64_t carried_bytes;
};

/* It must not open or cancel a pass. */
typedef void put_news_taker(void *ctx, const struct put_news *news);

/* For a ready link. */
struct put_lane *put_lane_new(struct ev_loop *loop, struct link *link,
			      struct conn *conn);
/* Open passes end with CLOSED. The connection may be gone. Takes NULL. */
void put_lane_free(struct put_lane *lane);

void put_lane_take(struct put_lane *lane,
		   const DistributedFs__ChunkPutDone *done);

void put_lane_set_pace(struct put_lane *lane, uint64_t bytes_per_sec);
/* When TCP has last delivered bulk data. */
int64_t put_lane_moved_ns(const struct put_lane *lane);

/* The route begins with the lane's peer. *chunk is borrowed until the last
 * slice, and only bytes and is_arriving are read before. NULL: the lane's queue
 * is full. */
struct pass *put_lane_open(struct put_lane *lane, const struct put_chunk *chunk,
			   const struct chain_route *route,
			   put_news_taker *take, void *ctx);
/* The next bytes of the chunk. It does not call back. */
void put_lane_send(struct pass *pass, const struct loan *slice);
/* In place of the remaining slices. No news follows. */
void put_lane_cancel(struct pass *pass);

#endif
