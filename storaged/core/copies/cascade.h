/* Decides the route of a chunk from the node that uploads it to its peers
 * (STORAGE.md F43, F44). Pure: the caller passes the time of one monotonic
 * clock.
 *
 * In a cascade, each node passes the chunk on to the next. The cascade follows
 * the ring of node ids. Each node then sends to one peer and receives from one,
 * however many nodes upload. If no other node uploads, the uploader puts the
 * leader last instead, because that node's link also sends the log.
 *
 * The uploader measures the pace: the best recent rate of a first hop. A hop
 * that stays far below the pace is slow. Its receiver is set aside for a while,
 * and gets its copies directly.
 *
 * A slow first peer looks like a slow link of the uploader. So now and then one
 * chunk, the probe, begins at the second peer. A probe disturbs the cascade, so
 * probes become rare until the pace drops.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_CASCADE_H
#define RAFTFS_STORAGED_CORE_COPIES_CASCADE_H

#include <stdbool.h>
#include <stdint.h>

#define CASCADE_NODES_MAX 8u

struct cascade_route {
	uint32_t nodes[CASCADE_NODES_MAX];
	uint32_t count;
};

/* The state of a node that sends new chunks to its peers. This struct,
 * cascade_peer and cascade_hop are initially all zero. */
struct cascade {
	/* The "pace": the best recent rate to the first peer; 0 if not measured
	 * yet. */
	uint64_t pace_bytes_per_sec;
	/* Until this time, only a higher measured rate replaces
	 * pace_bytes_per_sec. */
	int64_t pace_until_ns;
	/* When the next probe is due. A probe is a chunk whose route begins at
	 * another peer than usual, to compare the rates. */
	int64_t probe_ns;
	int64_t pause_ns; /* the present interval between probes */
	/* the fewest chunks before the next probe */
	uint32_t probe_gap;
	int64_t rivals_until_ns;
};

/* What the uploader has learned about one peer. */
struct cascade_peer {
	int64_t aside_until_ns;
	int64_t aside_ns;
	/* The number of chunks that have reached the peer through other peers
	 * since it was last taken out of the route (set aside). */
	uint64_t credit_count;
};

/* The sender's view of the transfer to the next node. sent, received, start and
 * goal are running totals of bytes. */
struct cascade_hop {
	uint64_t sent, received; /* the caller advances both */
	uint64_t pace_bytes_per_sec;
	/* The value of `received` at the last check, and the value that it
	 * should have at the next check. */
	uint64_t start, goal;
	/* The number of consecutive checks at which `received` was below
	 * `goal`. A check that is far below counts several times. */
	uint32_t miss_count;
};

/* Removes the nodes of `part` from the route. Returns false, and changes
 * nothing, if one of them is not in the route. */
bool cascade_route_remove(struct cascade_route *route,
			  const struct cascade_route *part);

/* Returns true if an upload of `bytes` should be passed on from peer to peer,
 * instead of being sent to each peer directly. direct_bytes is the size of the
 * other uploads that are being sent directly. */
bool cascade_is_worthwhile(uint64_t bytes, uint64_t direct_bytes);

/* Call this when a chunk of another uploader arrives while this node is
 * uploading too. */
void cascade_note_rival(struct cascade *cascade, uint64_t bytes,
			int64_t now_ns);

/* Sorts the peers in `route` by node id, beginning after `self` and wrapping
 * around. */
void cascade_sort(uint32_t self, struct cascade_route *route);

/* Sorts two or more peers of `self` into the order for the next chunk. `leader`
 * is the leader's node id, or 0 if unknown. */
void cascade_order(struct cascade *cascade, uint32_t self, uint32_t leader,
		   struct cascade_route *route, int64_t now_ns);

/* Updates the measured rate with one sample: `bytes` of a chunk took took_ns to
 * reach the first peer of the route. */
void cascade_measure(struct cascade *cascade, uint64_t bytes, int64_t took_ns,
		     int64_t now_ns);

/* Returns the size of the slices in which a node passes a chunk on. */
uint64_t cascade_slice_bytes(const struct cascade *cascade);

void cascade_set_aside(struct cascade_peer *peer, int64_t now_ns);
/* Notes that a chunk has reached the peer through a cascade. */
void cascade_credit(struct cascade_peer *peer);
/* Returns true if the peer has lately received several chunks through other
 * peers. cascade_set_aside(), which takes a failing peer out of the route,
 * resets that count. */
bool cascade_is_proven(const struct cascade_peer *peer);
bool cascade_is_aside(const struct cascade_peer *peer, int64_t now_ns);

/* Call cascade_hop_is_slow() every CASCADE_LOOK_MS while the hop is in use. */
#define CASCADE_LOOK_MS 100
bool cascade_hop_is_slow(struct cascade_hop *hop);

#endif
