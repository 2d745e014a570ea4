/* Chooses the "carrier" among standalone nodes (a mesh), where there is no Raft
 * leader. The carrier is the node whose raw clock defines the common time, the
 * "timeline". Each carrier's part of the timeline is a numbered "epoch". The
 * rule is:
 *
 *   The carrier is the lowest-numbered node that a majority hears.
 *
 * Each answer says whom its sender hears (carrier_hears()), so every node can
 * work out this candidate. Synchronised nodes are preferred, then come
 * unsynchronised nodes, and last those whose raw clock has just jumped. The
 * candidate takes over after a wait:
 *
 * - If there is no carrier, the wait is CARRIER_SETTLE_NS. It is
 *   CARRIER_START_NS if a lower-numbered node was never heard, because that
 *   node's first answers may have been lost.
 * - If the carrier is lost, the wait is CARRIER_SETTLE_NS after the other nodes
 *   have noticed the loss.
 * - If a lower-numbered node returns, it must first be synchronised for
 *   CARRIER_RETURN_NS.
 *
 * A new carrier continues the old timeline from its own estimate plus its error
 * bound, so that time never goes back. If there was no timeline, the hosts'
 * wall clocks give the date, and they may move it later (meshdate.h).
 *
 * The new epoch's number is above all that the carrier has heard of: epoch =
 * round * 16 + rank + 1. The round rises with each epoch. The rank is the
 * carrier's position among the sorted ids, so two nodes never use one number
 * for different timelines. A restarted node is told its highest earlier epoch
 * (carrier_recall()). In case that record is lost, a round is also at least the
 * wall clock's time in quarters of a second. The wall clock must then not have
 * gone back.
 *
 * A node follows a higher epoch if that epoch's carrier is the candidate by the
 * node's own count, or if a majority follows the epoch already. So a single
 * liar cannot draw other nodes away. A carrier that no majority hears stops
 * leading, and is in HOLDOVER.
 *
 * To count who hears whom, a node needs fresh answers of all nodes, but the
 * option max_peers limits how many it asks. So the carrier and all
 * lower-numbered nodes ignore that limit. The other nodes do so while they have
 * no working carrier.
 *
 * This is not consensus. If links fail in one direction, there may be two
 * carriers for a while, each in its own epoch. Every published clock names its
 * epoch. Leases need raftd.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_CARRIER_H
#define RAFTFS_TIMESYNCD_CORE_CARRIER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"
#include "timesyncd/core/meshdate.h"
#include "timesyncd/core/timesync.h"

#define CARRIER_NODES_MAX MESHDATE_HOSTS_MAX
#define CARRIER_SETTLE_NS (500 * NS_PER_MS)
#define CARRIER_START_NS  (2500 * NS_PER_MS)
#define CARRIER_RETURN_NS (10 * NS_PER_SEC)
#define CARRIER_ASTRAY_NS (100 * NS_PER_MS)

/* What another node said in its last answer. */
struct carrier_report {
	/* The node has answered at least once. If not, the other fields are
	 * unused. */
	bool told;
	bool heard; /* The node still answers. */
	enum timesync_quality quality;
	uint64_t epoch;
	uint32_t hears;
};

struct carrier {
	uint32_t ids[CARRIER_NODES_MAX]; /* all nodes, ascending */
	uint32_t count;
	uint32_t rank; /* This node's index in `ids`. */
	/* indexed like `ids` */
	struct carrier_report reports[CARRIER_NODES_MAX];

	/* The epoch (the numbered time scale) that this node follows or
	 * defines; 0 if there is none. */
	uint64_t epoch;
	uint64_t highest; /* The highest epoch that this node has heard of. */
	bool leads;
	/* If this node's raw clock defines the time: the raw time at which its
	 * epoch began, and the epoch's time at that instant. */
	int64_t anchor_raw_ns, anchor_ts_ns;

	/* True if `last` is our last usable clock, and our raw clock has not
	 * jumped since. */
	bool remembers;
	struct timesync_clock last;
	uint32_t disruptions;

	/* True if this node waits to take over as the node whose raw clock
	 * defines the time. It has been the best candidate since the raw time
	 * since_ns. */
	bool hopeful;
	/* True if this node would take over from a node that still works. It
	 * then waits longer before it takes over. */
	bool returning;
	int64_t since_ns;
	int64_t hurried_ns;
	/* True if the clock core was last told to ask all nodes, whatever
	 * max_peers says (TIMESYNC_EV_ASK_ALL). */
	bool asks_all;
	struct meshdate date;
	struct story story;
};

/* ids: all nodes of the configuration, this one included, in any order. */
void carrier_init(struct carrier *carrier, uint32_t self, const uint32_t *ids,
		  uint32_t count, int64_t raw_ns, struct story story);

/* Restores the highest epoch number that this node had used or followed before
 * it restarted, so that new epochs get higher numbers. Call it before the first
 * carrier_step(). */
void carrier_recall(struct carrier *carrier, uint64_t highest);

/* Records an answer of node `id`: its clock, and the bit mask of the nodes that
 * it hears (its carrier_hears()). */
void carrier_heard(struct carrier *carrier, uint32_t id,
		   const struct timesync_clock *clock, uint32_t hears);

/* Standalone nodes agree on the time of day by a vote among their wall clocks
 * (meshdate.h). This function updates and returns this host's vote. Call it
 * before carrier_step(), and for each request that is sent. A node that never
 * calls it uses only its own wall clock when it has to start the common time.
 */
const struct meshdate_ballot *carrier_vote(struct carrier *carrier,
					   const struct meshdate_host *host,
					   const struct timesync_clock *clock,
					   int64_t raw_ns);

/* Call it when a request of node `id` has arrived at raw_ns. `ballot` is that
 * node's vote on the time of day, which its wall clock gives (meshdate.h). The
 * function records the vote. `ballot` may be NULL. */
void carrier_asked(struct carrier *carrier, uint32_t id,
		   const struct meshdate_ballot *ballot, int64_t raw_ns);

/* Returns the nodes that this node hears, itself included. Bit i is the node
 * with the i-th lowest id. Every answer must carry this value. */
uint32_t carrier_hears(const struct carrier *carrier);

/* Returns true if some node's raw clock defines the common time, and a majority
 * hears that node. */
bool carrier_has_majority(const struct carrier *carrier);

/* Decides which node defines the common time. Call it after every step of the
 * clock core, and a few times a second. `views` comes from timesync_peers(). If
 * it returns true, pass *event (whose raw_ns is set) to the core, and then call
 * it again. */
bool carrier_step(struct carrier *carrier, int64_t raw_ns, int64_t wall_ns,
		  const struct timesync_clock *clock,
		  const struct timesync_peer_view *views, uint32_t view_count,
		  struct timesync_event *event);

/* Keeps the standalone nodes' common time near UTC; nothing else does that. It
 * acts only on the node whose raw clock defines that time. If the time is
 * CARRIER_ASTRAY_NS outside UTC's error bound, the node resets it to UTC in a
 * new epoch. Users read UTC meanwhile, so they see no jump. `utc` may be NULL.
 * If this returns true, pass *event to the clock core. */
bool carrier_follow_utc(struct carrier *carrier, int64_t raw_ns,
			int64_t wall_ns, const struct timesync_clock *utc,
			struct timesync_event *event);

#endif
