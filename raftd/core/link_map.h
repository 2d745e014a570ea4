/* Compares the links between all members, to judge whether this node's links
 * are good enough to lead (CONSENSUS.md E17).
 *
 * A node cannot tell from its own links which end is at fault, or whether all
 * links are like that. So each node measures its links (link_gauge.h), and
 * tells the readings to its peers.
 *
 * A link is bad if either direction is lossy, drops large packets, or is slow.
 * A link is slow if some node reaches a quorum at six times the link's rate. A
 * node is unfit if each of its quorums needs a bad link, while another node has
 * a quorum over links that are known to be good.
 */
#ifndef RAFTFS_RAFTD_CORE_LINK_MAP_H
#define RAFTFS_RAFTD_CORE_LINK_MAP_H

#include "raftd/core/link_gauge.h"
#include "raftd/core/members.h"

/* One node's readings of its links to all its peers. */
struct link_row {
	uint32_t count;
	struct link_reading readings[RAFT_NODES_MAX];
};

/* Begins as all zero, except for `self`. */
struct link_map {
	uint32_t self;
	uint32_t condition; /* RAFT_UNFIT_LINK, RAFT_LINKS_GOOD or 0 */
	struct members members;
	struct link_map_node {
		bool echoes; /* it has sent readings, so it answers probes */
		struct link_gauge gauge;
		/* The commit index when the last round of probes to this node
		 * began. */
		uint64_t commit_index;
		struct link_row row;
		int64_t row_raw_ns;
	} nodes[RAFT_NODES_MAX]; /* by member position */
	/* Each voter reaches a quorum at some data rate, which the slowest link
	 * to that quorum limits. This is the highest such rate of any voter. */
	uint32_t best_bytes_per_sec;
	/* The last raw time at which this node's links were good enough to
	 * lead. They are good enough if this node reaches a quorum without a
	 * bad link, or if no voter does. */
	int64_t well_raw_ns;
};

enum link_flaw {
	LINK_FLAW_NONE,
	LINK_FLAW_SLOW,
	LINK_FLAW_MTU,
	/* The link loses packets. This flaw comes last, which ranks it as the
	 * worst, because lost packets can look like the other two flaws. */
	LINK_FLAW_LOSSY,
};

struct link_verdict {
	enum link_flaw flaw;
	struct link_reading reading; /* the reading of the worse direction */
	/* This node has more bad links than the peer, so the fault is probably
	 * here. */
	bool here;
};

/* Call this four times a second. It updates map->condition. Returns a gauge
 * whose probes the host must send now, or NULL. */
struct link_gauge *link_map_tick(struct link_map *map,
				 const struct raft_membership *membership,
				 uint64_t commit_index, int64_t raw_ns);

/* Returns the gauge for a peer's echoes; NULL if the peer is no member. */
struct link_gauge *link_map_gauge(struct link_map *map, uint32_t peer);

/* Gets this node's readings of its links. The host sends them to all peers once
 * a second. */
void link_map_own_row(const struct link_map *map, struct link_row *row);

/* Records the readings that a peer has sent. */
void link_map_hear(struct link_map *map, uint32_t peer,
		   const struct link_row *row, int64_t raw_ns);

/* Judges the link between this node and a peer. */
struct link_verdict link_map_verdict(const struct link_map *map, uint32_t peer);

#endif
