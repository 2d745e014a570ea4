/* Decides the route of a chunk from the node that uploads it to its peers
 * (STORAGE.md F43, F44). Pure: the caller passes the time of one monotonic
 * clock.
 *
 * A chain follows the ring of node ids. Each node then sends to one peer and
 * receives from one, however many nodes upload. An uploader without rivals puts
 * the leader last instead, because that node's link also sends the log.
 *
 * The uploader measures the pace: the best recent rate of a first hop. A hop
 * that stays far below the pace is slow. Its receiver is set aside for a while,
 * and gets its copies directly.
 *
 * A slow first peer looks like a slow link of the uploader. So now and then one
 * chunk, the probe, begins at the second peer. It disturbs the chain, so probes
 * become rare until the pace drops.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_CHAIN_H
#define RAFTFS_STORAGED_CORE_COPIES_CHAIN_H

#include <stdbool.h>
#include <stdint.h>

#define CHAIN_NODES_MAX 8u

struct chain_route {
	uint32_t nodes[CHAIN_NODES_MAX];
	uint32_t count;
};

/* Of the uploader. All three structs begin as zeros. */
struct chain {
	uint64_t pace_bytes_per_sec; /* 0: not known */
	int64_t pace_until_ns;	     /* then a lower rate replaces it */
	int64_t probe_ns;	     /* when the next one is due */
	int64_t pause_ns;	     /* before that */
	uint32_t probe_gap;	     /* chunks until then, at least */
	int64_t rivals_until_ns;
};

/* The uploader's opinion of a peer. */
struct chain_peer {
	int64_t aside_until_ns;
	int64_t aside_ns;
	uint64_t credit_count; /* since then */
};

/* The sender's end of a hop. Positions count bytes. */
struct chain_hop {
	uint64_t sent, received; /* the caller advances both */
	uint64_t pace_bytes_per_sec;
	uint64_t start, goal; /* `received` at the last look, and at the next */
	uint32_t miss_count;  /* in a row; a wide miss counts several times */
};

/* False: a node of `part` is not in the route, which stays as it is. */
bool chain_route_remove(struct chain_route *route,
			const struct chain_route *part);

/* Is a chain better for an upload, while others of direct_bytes go directly? */
bool chain_is_worthwhile(uint64_t bytes, uint64_t direct_bytes);

/* A chunk of another uploader arrives while own ones are under way. */
void chain_note_rival(struct chain *chain, uint64_t bytes, int64_t now_ns);

/* Sorts the peers of `self` along the ring. */
void chain_sort(uint32_t self, struct chain_route *route);

/* Sorts two or more peers of `self` into the order for the next chunk. leader:
 * 0 if it is not known. */
void chain_order(struct chain *chain, uint32_t self, uint32_t leader,
		 struct chain_route *route, int64_t now_ns);

/* A first hop has carried so much between the start of a chunk and its arrival.
 */
void chain_measure(struct chain *chain, uint64_t bytes, int64_t took_ns,
		   int64_t now_ns);

/* A node passes a chunk on in slices of this size. */
uint64_t chain_slice_bytes(const struct chain *chain);

void chain_set_aside(struct chain_peer *peer, int64_t now_ns);
/* A chunk has reached the peer along a chain. */
void chain_credit(struct chain_peer *peer);
/* Several have, since it was last set aside. */
bool chain_is_proven(const struct chain_peer *peer);
bool chain_is_aside(const struct chain_peer *peer, int64_t now_ns);

/* Call it every CHAIN_LOOK_MS while the hop is in use. */
#define CHAIN_LOOK_MS 100
bool chain_hop_is_slow(struct chain_hop *hop);

#endif
