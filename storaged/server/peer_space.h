/* How much data a majority of the disks can still take, as far as this node
 * knows. All nodes store the same data. So for a write, it is enough to know
 * how much less room a peer has than this node, which changes slowly. That also
 * holds for a witness whenever it is needed. An excused one counts as having
 * room. Requests that need an exact figure wait for new reports. */
#ifndef RAFTFS_STORAGED_SERVER_PEER_SPACE_H
#define RAFTFS_STORAGED_SERVER_PEER_SPACE_H

#include "common/holders.h"
#include "storaged/peer/cluster.h"

/* is_stopped: storaged is ending, and the request must fail. */
typedef void peer_space_resume(void *ctx, void *request, bool is_stopped);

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
	struct peer_space_waiter *waiters;
	struct ev_timer wait;
	struct peer_space_report {
		struct peer_space *space;
		uint32_t node;
		bool is_asked;
		int64_t asked_raw_ns;
		int64_t fresh_until_raw_ns;
		uint64_t lack_bytes;   /* UINT64_MAX: its disk is full */
		uint64_t unused_bytes; /* for metadata */
		struct holders_space room;
		uint64_t room_bytes; /* free beyond a reserve like ours */
		uint64_t disk_bytes; /* for chunks; 0: not known */
		bool has_chunk_dir;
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

/* A majority is connected, but none can do without a chunk_dir whose disk has
 * failed. own_is_out says that of this node. */
bool peer_space_lacks_disks(struct peer_space *space, bool own_is_out);

/* The free space that metadata may use. It leaves half of the extra reserve of
 * a disk that copies on write (D25). */
uint64_t peer_space_for_metadata(uint64_t unused_bytes, uint64_t extra_bytes);

/* Without a connected majority, data waits and is not refused. */
bool peer_space_has_majority(const struct peer_space *space);

/* As holders_space(), from the last reports and this node's own space. */
struct holders_space peer_space_of_cluster(const struct peer_space *space,
					   struct holders_space own);

/* The least room of this node and the connected data nodes that are not full.
 * own_bytes is UINT64_MAX on a witness, whose disk does not fill with theirs.
 */
uint64_t peer_space_least_room_bytes(struct peer_space *space,
				     uint64_t own_bytes);

/* The smallest disk for chunks among the peers with data; UINT64_MAX: none has
 * reported. */
uint64_t peer_space_least_disk_bytes(const struct peer_space *space);

bool peer_space_has_chunk_dir(const struct peer_space *space);

/* False: the reports are fresh, or cannot be had soon. True: `resume` is called
 * from the loop when they have come, after half a second at most. */
bool peer_space_await(struct peer_space *space, peer_space_resume *resume,
		      void *ctx, void *request);
/* Ends all that wait. */
void peer_space_stop(struct peer_space *space);

/* Once a second: the report of a full disk must not outlast it. A full leader
 * hands over if a majority without it has room, before its log stops. */
void peer_space_tick(struct peer_space *space, bool is_full, bool leads);

#endif
