/* Chooses the carrier in a mesh of standalone nodes, where there is no Raft
 * leader. The carrier is the node whose raw clock defines the timeline. The
 * rule is:
 *
 *	The timeline is carried by the lowest-numbered node that a majority
 *	hears.
 *
 * Each answer says whom its sender hears (carrier_hears()), so every node can
 * work out this candidate. Nodes whose clock is on the timeline come first,
 * then nodes that have lost the timeline, then nodes whose raw clock has just
 * broken. The candidate takes over after a wait:
 *
 *  - If there is no carrier, the wait is CARRIER_SETTLE_NS. It is
 *    CARRIER_START_NS if a lower-numbered node was never heard, because that
 *    node's first answers may have been lost.
 *  - If the carrier is lost, the wait is CARRIER_SETTLE_NS after the other
 *    nodes have noticed the loss.
 *  - If a lower-numbered node returns, it must first be synchronised for
 *    CARRIER_RETURN_NS.
 *
 * A new carrier continues the old timeline from the upper end of its own
 * interval, so that no later stamp is below an earlier one. If there was no
 * timeline, the hosts' clocks give the date, and they may move it later
 * (meshdate.h).
 *
 * The new epoch's number is above all that the carrier has heard of: epoch =
 * round * 16 + rank + 1. The rank is the carrier's position among the sorted
 * ids, so two nodes never use one number for different timelines. A restarted
 * node is told its highest earlier epoch (carrier_recall()). In case that
 * record is lost, a round is also at least the wall clock's time in quarters of
 * a second. The wall clock must then not have gone back.
 *
 * A node follows a higher epoch if that epoch's carrier is the candidate by the
 * node's own count, or if a majority follows the epoch already. So a single
 * liar cannot draw other nodes away. A carrier that no majority hears stops
 * leading, and is in HOLDOVER.
 *
 * A count needs fresh answers of all nodes, which max_peers would prevent. So
 * the carrier and all lower-numbered nodes always ask every node. The other
 * nodes do so while they have no working carrier.
 *
 * This is not consensus. If links fail in one direction, two nodes may carry
 * for a while, each in its own epoch; every page names its epoch. Leases need
 * raftd.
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
	struct carrier_report reports[CARRIER_NODES_MAX]; /* by rank */

	/* The epoch that this node follows or carries; 0 if there is none. */
	uint64_t epoch;
	uint64_t highest; /* The highest epoch that this node has heard of. */
	bool leads;
	/* If this node carries the epoch: the raw time and the stamp at which
	 * it began. */
	int64_t anchor_raw_ns, anchor_ts_ns;

	/* `last` is our last clock with a bound, and there was no disruption
	 * since. */
	bool remembers;
	struct timesync_clock last;
	uint32_t disruptions;

	/* This node has been the candidate since the raw time since_ns. */
	bool hopeful;
	/* This node would take over from a working carrier, so it waits
	 * longer. */
	bool returning;
	int64_t since_ns;
	int64_t hurried_ns;
	/* The value of the last TIMESYNC_EV_ASK_ALL that the core got. */
	bool asks_all;
	struct meshdate date;
	struct story story;
};

/* ids: all nodes of the configuration, this one included, in any order. */
void carrier_init(struct carrier *carrier, uint32_t self, const uint32_t *ids,
		  uint32_t count, int64_t raw_ns, struct story story);

/* Tells the highest epoch that this node followed or carried before it
 * restarted. Call it before the first carrier_step(). */
void carrier_recall(struct carrier *carrier, uint64_t highest);

/* Records an answer of node `id`: its clock, and its value of
 * carrier_hears(). */
void carrier_heard(struct carrier *carrier, uint32_t id,
		   const struct timesync_clock *clock, uint32_t hears);

/* Renews and returns this host's ballot on the date. Call it before
 * carrier_step(), and for each request that is sent. A node that never calls it
 * begins timelines at its own wall clock. */
const struct meshdate_ballot *carrier_vote(struct carrier *carrier,
					   const struct meshdate_host *host,
					   const struct timesync_clock *clock,
					   int64_t raw_ns);

/* A request of node `id` has arrived at raw_ns; ballot may be NULL. */
void carrier_asked(struct carrier *carrier, uint32_t id,
		   const struct meshdate_ballot *ballot, int64_t raw_ns);

/* Returns the nodes that this node hears, itself included. Bit i is the node
 * with the i-th lowest id. Every answer must carry this value. */
uint32_t carrier_hears(const struct carrier *carrier);

/* Returns true if a node carries the timeline, and a majority hears that
 * node. */
bool carrier_has_majority(const struct carrier *carrier);

/* Call after every step of the core, and a few times a second. `views` comes
 * from timesync_peers(). If it returns true, pass *event (whose raw_ns is set)
 * to the core, and then call it again. */
bool carrier_step(struct carrier *carrier, int64_t raw_ns, int64_t wall_ns,
		  const struct timesync_clock *clock,
		  const struct timesync_peer_view *views, uint32_t view_count,
		  struct timesync_event *event);

/* Keeps the timeline near UTC, because a mesh has no shift. While UTC has a
 * bound, the carrier begins a new epoch at UTC whenever the timeline is
 * CARRIER_ASTRAY_NS outside that bound. Users read UTC meanwhile, so they see
 * no jump. `utc` may be NULL. The result means the same as that of
 * carrier_step(). */
bool carrier_follow_utc(struct carrier *carrier, int64_t raw_ns,
			int64_t wall_ns, const struct timesync_clock *utc,
			struct timesync_event *event);

#endif
