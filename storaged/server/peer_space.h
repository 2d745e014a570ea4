/* How much data a majority of the disks can still take, as far as this node
 * knows. All nodes store the same data. So for a write, it is enough to know
 * how much less room a peer has than this node, which changes slowly. That also
 * holds for a witness whenever it is needed. An excused witness counts as
 * having room. Requests that need an exact figure wait for new reports. */
#ifndef RAFTFS_STORAGED_SERVER_PEER_SPACE_H
#define RAFTFS_STORAGED_SERVER_PEER_SPACE_H

#include "common/holders.h"
#include "storaged/peer/cluster.h"

/* is_stopped says that storaged is ending, and that the request must fail. */
typedef void peer_space_resume(void *ctx, void *request, bool is_stopped);

struct peer_space {
	struct cluster *cluster;
	const struct members *members;
	const struct runtime *rt;
	const struct state *state;
	struct raftd_link *raftd_link;

	/* The rest is zero at first. */
	/* This disk is full, and no majority without this node has room. */
	bool is_majority_full;
	/* Consecutive ticks in which this disk was full while a majority
	 * without this node had room. */
	uint32_t full_ticks;
	int64_t asked_raw_ns;
	struct peer_space_waiter *waiters;
	struct ev_timer wait;
	struct peer_space_report {
		struct peer_space *space;
		uint32_t node;
		bool is_asked;
		int64_t asked_raw_ns;
		int64_t fresh_until_raw_ns;
		/* How much less room the peer has than this node; UINT64_MAX if
		 * the peer's disk is full. */
		uint64_t lack_bytes;
		uint64_t unused_bytes; /* free space that metadata may use */
		struct holders_space room;
		/* Free space beyond a reserve of the same size as this
		 * node's. */
		uint64_t room_bytes;
		/* size of the disk for chunks; 0 if unknown */
		uint64_t disk_bytes;
		bool has_chunk_dir;
		/* indexed by the place in the list of members */
	} reports[CONFIG_NODES_MAX];
};

/* Asks the peers for reports. *space must stay valid until the cluster module
 * is stopped. */
void peer_space_ask(struct peer_space *space);

/* Returns by how much the room of the best connected majority is below this
 * node's room. It does not wait, but asks the peers again if their reports are
 * old. */
uint64_t peer_space_lack_bytes(struct peer_space *space);

/* Returns true if a majority is connected, but every such majority includes a
 * disk that is full and has less than `bytes` left for metadata. own_is_short
 * says whether this node's disk is like that. */
bool peer_space_is_short(struct peer_space *space, uint64_t bytes,
			 bool own_is_short);

/* Returns true if a majority is connected, but every such majority includes a
 * node whose chunk_dir has failed. own_is_out says whether this node's
 * chunk_dir has failed. */
bool peer_space_lacks_disks(struct peer_space *space, bool own_is_out);

/* The free space that metadata may use. It leaves half of the extra reserve of
 * a disk that copies on write (D25). */
uint64_t peer_space_for_metadata(uint64_t unused_bytes, uint64_t extra_bytes);

/* Returns true if a majority is connected. Without a majority, data waits and
 * is not refused. */
bool peer_space_has_majority(const struct peer_space *space);

/* As holders_space(), from the last reports and this node's own space. */
struct holders_space peer_space_of_cluster(const struct peer_space *space,
					   struct holders_space own);

/* Returns the least room among this node and the connected data nodes that are
 * not full. own_bytes is UINT64_MAX on a witness, whose disk does not fill
 * along with those of the data nodes. */
uint64_t peer_space_least_room_bytes(struct peer_space *space,
				     uint64_t own_bytes);

/* Returns the size of the smallest disk for chunks among the peers that keep
 * data, or UINT64_MAX if no such peer has reported. */
uint64_t peer_space_least_disk_bytes(const struct peer_space *space);

bool peer_space_has_chunk_dir(const struct peer_space *space);

/* Returns false if the reports are fresh, or cannot be obtained soon. Otherwise
 * returns true, and calls resume() from the loop when the reports have come,
 * after at most half a second. */
bool peer_space_await(struct peer_space *space, peer_space_resume *resume,
		      void *ctx, void *request);
/* Ends all waiting requests. */
void peer_space_stop(struct peer_space *space);

/* Call it once a second, so that a report of a full disk ends soon after that
 * disk has room. If this node leads and is full, and a majority without it has
 * room, the node hands over before its log stops. */
void peer_space_tick(struct peer_space *space, bool is_full, bool leads);

#endif
