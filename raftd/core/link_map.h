/* The links between all members, and whether this node's allow it to lead
 * (CONSENSUS.md E17).
 *
 * A node cannot tell from its own links which end is at fault, or whether all
 * links are like that. So each node measures its links (link_gauge.h), and
 * tells the readings to its peers.
 *
 * A link is bad if either direction is lossy, drops large packets, or is slow.
 * Slow is relative: some node reaches a quorum at six times that rate.
 * A node is unfit if each of its quorums needs a bad link, while another node
 * has a quorum over links that are known to be good.
 */
#ifndef RAFTFS_RAFTD_CORE_LINK_MAP_H
#define RAFTFS_RAFTD_CORE_LINK_MAP_H

#include "raftd/core/link_gauge.h"
#include "raftd/core/members.h"

/* The readings of one node. */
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
		bool echoes; /* its release answers probes */
		struct link_gauge gauge;
		uint64_t commit_index; /* when the last round began */
		struct link_row row;
		int64_t row_raw_ns;
	} nodes[RAFT_NODES_MAX];     /* by position */
	uint32_t best_bytes_per_sec; /* at which any node reaches a quorum */
	int64_t well_raw_ns; /* when this node last needed no bad link */
};

enum link_flaw {
	LINK_FLAW_NONE,
	LINK_FLAW_SLOW,
	LINK_FLAW_MTU,
	LINK_FLAW_LOSSY, /* last: it can look like the two others */
};

struct link_verdict {
	enum link_flaw flaw;
	struct link_reading reading; /* of the worse direction */
	bool here; /* this end has more bad links than the other */
};

/* Call this four times a second. It updates map->condition. Returns a gauge
 * whose probes the host must send now, or NULL. */
struct link_gauge *link_map_tick(struct link_map *map,
				 const struct raft_membership *membership,
				 uint64_t commit_index, int64_t raw_ns);

/* The gauge for the echoes of a peer; NULL: it is no member. */
struct link_gauge *link_map_gauge(struct link_map *map, uint32_t peer);

/* The host tells this row to all peers once a second. */
void link_map_own_row(const struct link_map *map, struct link_row *row);

/* A peer has told its row; NULL: its release knows no probes. */
void link_map_hear(struct link_map *map, uint32_t peer,
		   const struct link_row *row, int64_t raw_ns);

/* The link between this node and a peer. */
struct link_verdict link_map_verdict(const struct link_map *map, uint32_t peer);

#endif
