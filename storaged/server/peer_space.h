/* How much data a majority of the disks can still take, as far as this node
 * knows. All nodes store the same data. So it is enough to know how much less a
 * peer has free than this node, which changes slowly. That also holds for a
 * witness whenever it is needed. An excused one counts as having room. */
#ifndef RAFTFS_STORAGED_SERVER_PEER_SPACE_H
#define RAFTFS_STORAGED_SERVER_PEER_SPACE_H

#include "storaged/peer/cluster.h"

struct peer_space {
	struct cluster *cluster;
	const struct members *members;
	const struct runtime *rt;
	const struct state *state;
	struct raftd_link *raftd_link;

	/* The rest is zero at first. */
	bool is_majority_full; /* this disk is, and no majority without it has
				  room */
	uint32_t full_ticks;   /* in a row, with such a majority */
	int64_t asked_raw_ns;
	struct peer_space_report {
		const struct peer_space *space;
		uint32_t node;
		bool is_asked;
		uint64_t lack_bytes; /* UINT64_MAX: its disk is full */
		uint64_t unused_bytes;
		uint64_t capacity_bytes, available_bytes; /* 0 without roles */
	} reports[CONFIG_NODES_MAX]; /* by the place among the members */
};

/* Asks the peers. The struct must stay until the cluster is stopped. */
void peer_space_ask(struct peer_space *space);

/* By how much the room of the best connected majority is below this node's. It
 * does not wait, and asks again if the answers are old. */
uint64_t peer_space_lack_bytes(struct peer_space *space);

/* A majority is connected, but none can do without a disk that is full and has
 * less than so many bytes. own_is_short says that of this node. */
bool peer_space_is_short(struct peer_space *space, uint64_t bytes,
			 bool own_is_short);

/* A connected majority without this node is not full, and has so much free. */
bool peer_space_others_have_room(struct peer_space *space, uint64_t bytes);

/* For a witness: the space of the connected data node with the least room.
 * False: none has reported. */
bool peer_space_of_data_nodes(const struct peer_space *space,
			      uint64_t *capacity_bytes,
			      uint64_t *available_bytes);

/* Once a second: the report of a full disk must not outlast it. A full leader
 * hands over if a majority without it has room, before its log stops. */
void peer_space_tick(struct peer_space *space, bool is_full, bool leads);

#endif
