/* Estimates how much data a majority of the nodes can still take, from the
 * peers' reports of their disk space.
 *
 * All nodes keep the same data, so the difference between a peer's free space
 * and this node's changes slowly. To admit a write, it is enough to know that
 * difference. Requests that need an exact figure wait for new reports.
 *
 * A witness keeps only data that a data node lacks, but the same reasoning
 * holds whenever it is needed. An excused witness, which need keep no copy,
 * counts as having room.
 */
#ifndef RAFTFS_STORAGED_SERVER_PEER_SPACE_H
#define RAFTFS_STORAGED_SERVER_PEER_SPACE_H

#include "common/holders.h"
#include "storaged/peer/cluster.h"

/* Continues a request that has waited in peer_space_await(). is_stopped says
 * that storaged is ending, so the request must fail. */
typedef void peer_space_resume(void *ctx, void *request, bool is_stopped);

/* The disk of a peer that is nearest to its reserve. */
struct peer_space_disk {
	uint32_t node;
	uint64_t total_bytes, free_bytes, reserve_bytes;
	bool has_data_dir, has_chunks; /* both are true on a single disk */
};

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
		/* the peer's free space that metadata may use */
		uint64_t unused_bytes;
		struct holders_space room;
		/* The peer's free space beyond its reserve. The size of that
		 * reserve is assumed to equal this node's. */
		uint64_t room_bytes;
		/* size of the peer's disk for chunks; 0 if unknown */
		uint64_t disk_bytes;
		bool has_chunk_dir;
		struct peer_space_disk fullest;
		/* `reports` is indexed by the peer's position in the list of
		 * members. */
	} reports[CONFIG_NODES_MAX];
};

/* Asks the peers how much disk space they have. *space must stay valid until
 * the cluster module is stopped. */
void peer_space_ask(struct peer_space *space);

/* Returns how many bytes less a majority of the nodes can store than this node
 * can. Of all connected majorities, the one with the most room counts. Returns
 * 0 if no majority is connected. If the peers' reports are old, it asks for new
 * ones, but does not wait for them. */
uint64_t peer_space_lack_bytes(struct peer_space *space);

/* Returns true if no majority has room for `bytes` of metadata. A disk is
 * "short" if it is full and has less than `bytes` left for metadata. The result
 * is true if a majority is connected, and every connected majority includes a
 * short disk. own_is_short says whether this node's disk is short. */
bool peer_space_is_short(struct peer_space *space, uint64_t bytes,
			 bool own_is_short);

/* Returns true if a majority is connected, but every such majority includes a
 * node whose chunk_dir has failed. own_is_out says whether this node's
 * chunk_dir has failed. */
bool peer_space_lacks_disks(struct peer_space *space, bool own_is_out);

/* Returns how much of a disk's free space (unused_bytes) metadata may use.
 * extra_bytes is the additional reserve of a copy-on-write file system; half of
 * it is left free (rule D25). */
uint64_t peer_space_for_metadata(uint64_t unused_bytes, uint64_t extra_bytes);

/* Returns true if a majority of the nodes is connected. Without a majority, a
 * write waits; it is not refused for lack of space. */
bool peer_space_has_majority(const struct peer_space *space);

/* Returns the cluster's total and free space, as df shows them
 * (holders_space()). It uses the peers' last reports, and `own` for this node.
 */
struct holders_space peer_space_of_cluster(const struct peer_space *space,
					   struct holders_space own);

/* Returns the least free space among this node (own_bytes) and the connected
 * data nodes that are not full. On a witness, pass UINT64_MAX as own_bytes,
 * because its disk does not fill along with those of the data nodes. */
uint64_t peer_space_least_room_bytes(struct peer_space *space,
				     uint64_t own_bytes);

/* Returns the size of the smallest disk for chunks among the peers that keep
 * data, or UINT64_MAX if no such peer has reported. */
uint64_t peer_space_least_disk_bytes(const struct peer_space *space);

/* Describes the fullest disk of the member at this position in the list of
 * members. own_room_bytes is as for peer_space_least_room_bytes(). Returns
 * false for this node, and for a peer that is away or has not reported. */
bool peer_space_fullest(const struct peer_space *space, uint32_t position,
			uint64_t own_room_bytes, struct peer_space_disk *disk);

bool peer_space_has_chunk_dir(const struct peer_space *space);

/* Lets `request` wait for fresh reports of the peers' disk space. Returns false
 * if the reports are fresh already, or cannot be obtained soon. Otherwise
 * returns true, and calls resume() from the event loop when the reports have
 * come, after at most half a second. */
bool peer_space_await(struct peer_space *space, peer_space_resume *resume,
		      void *ctx, void *request);
/* Ends all waiting requests. */
void peer_space_stop(struct peer_space *space);

/* Call it once a second, so that this node soon learns when a full peer has
 * room again. is_full says whether this node's disk is full. A full leader may
 * soon be unable to append to its log. So it transfers the leadership if the
 * other nodes form a majority that has room. */
void peer_space_tick(struct peer_space *space, bool is_full, bool leads);

#endif
