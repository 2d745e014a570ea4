/* The state of the clock core, on which timesync_step() works. It is internal
 * to timesyncd/core; other code sees only the opaque struct timesync of
 * timesync.h. */
#ifndef RAFTFS_TIMESYNCD_CORE_STATE_H
#define RAFTFS_TIMESYNCD_CORE_STATE_H

#include "common/prng.h"
#include "timesyncd/core/ageing.h"
#include "timesyncd/core/bound.h"
#include "timesyncd/core/discipline.h"
#include "timesyncd/core/exchange.h"
#include "timesyncd/core/peer.h"
#include "timesyncd/core/relapse.h"
#include "timesyncd/core/timesync.h"
#include "timesyncd/core/utc.h"

struct epoch {
	/* The epoch's number; 0 before the first epoch. An epoch is a period in
	 * which one leader's raw clock defines the cluster's internal time (the
	 * timeline). */
	uint64_t number;
	/* The id of the node whose raw clock defines the timeline; 0 if it is
	 * unknown. */
	uint32_t leader;
	bool leads;	 /* This node is the leader now. */
	/* True if our raw clock defines the timeline: we lead this epoch, or
	 * have led it. */
	bool carried;
	/* True if standalone nodes chose the leader, without Raft. */
	bool meshed;
	/* True if the leader has reported that its own clock is disrupted. */
	bool broken;
	/* The cluster's internal time minus our raw clock. It is valid only if
	 * `carried` is set, and is then exact. */
	int64_t offset_ns;
};

struct timesync {
	struct timesync_config config;
	struct exchange_limits limits;
	struct prng prng;
	struct peer peers[TIMESYNC_PEERS_MAX];
	uint32_t peer_count;
	struct epoch epoch;
	struct discipline discipline;
	bool budget_spent;
	struct utc utc;
	struct polling polling;
	/* Raw time until which a program on some host counts as a reader of the
	 * bound (polling.h). */
	int64_t read_until_ns;

	/* True if `truth` holds our last proven interval for the time in this
	 * epoch. */
	bool has_truth;
	struct bound_witness truth;
	/* The possible rates of the cluster's internal time against our raw
	 * clock. An interval for that time, such as `truth`, widens by this
	 * range as it gets older. */
	struct rate_range rate;
	struct ageing ageing;
	struct dispute dispute;

	bool disrupted;
	uint32_t disruptions;
	struct relapse relapse;
	/* Exchanges that began before this raw time are refused. */
	int64_t trust_since_ns;

	/* Raw time at which a majority last agreed, in this epoch. */
	int64_t majority_ns;
	int64_t refresh_ns;
	/* The index in `peers` of the host's wall clock, if that clock is a
	 * time source and the other nodes contradict it. Otherwise -1. */
	int denied;
	/* Raw time at which the peers to ask are chosen anew. */
	int64_t choose_ns;
	uint32_t chosen_leader;
	/* A bit for each peer index that was silent when the peers to ask were
	 * last chosen. */
	uint32_t chosen_silent;
	/* All peers are asked, whatever max_peers says. */
	bool asks_all;
	/* Raw time since which the clock is in HOLDOVER; 0 if it is not. */
	int64_t lacking_ns;
	/* The polling interval for the time master, the peer from which our
	 * bound comes. */
	int64_t steady_ns;
	/* The polling of the time master and of the other peers (pace.h). */
	struct {
		/* the time master's id; 0 if there is none yet */
		uint32_t master;
		/* The master is asked far more often than the others. */
		bool fast;
		/* True while the node is busy, so that busy_bound applies. */
		bool busy;
		int64_t others_ns;
	} pace;

	struct timesync_clock clock;
	const char *why;
};

/* Returns the number of nodes among which a majority is counted: this node, and
 * at most max_peers others. While a node is silent, all nodes count, because
 * those that answer may be the smaller side of a partition. */
uint32_t state_voters(const struct timesync *t);

/* state_majority() returns the size of a majority of this node and the nodes
 * that it may ask. state_sources_needed() returns how many nodes must agree for
 * SYNCED. */
uint32_t state_majority(const struct timesync *t);
uint32_t state_sources_needed(const struct timesync *t);

/* Counts this node and the peers that agreed when the clock was last judged. */
uint32_t state_sources(const struct timesync *t);

/* Returns NULL if no peer has that id. */
struct peer *state_peer(struct timesync *t, uint32_t id);

/* Returns true if a jump of a clock deserves a log line and a burst of
 * requests. Returns false while our clock or the peer's jumps again and again.
 */
bool state_is_news(const struct timesync *t, int64_t raw_ns,
		   const struct peer *peer);

/* Returns true if the leader's raw clock seems to have jumped. That is so if it
 * has just jumped against our clock, and the clocks of a majority have not. A
 * node that answers counts for that majority even if it gives no usable time.
 * Such a node may have stopped giving its time because it saw the same jump.
 * This check is only for standalone nodes, which run without Raft. */
bool state_suspects_carrier(const struct timesync *t, int64_t raw_ns);

/* References, the time sources outside the cluster, decide by majority. Returns
 * true if the peer is a reference that counts as a voter. A reference that has
 * fallen silent still counts until another reference has answered after that.
 * Otherwise, if all references fell silent, the old answer of the last one
 * would decide alone. */
bool state_has_vote(const struct timesync *t, const struct peer *peer);

/* Returns true if this instance of the clock core measures UTC for a node of
 * the cluster. Returns false on a follower, a host that only takes its time
 * from others. */
bool state_keeps_utc(const struct timesync *t);

/* Returns the raw time at which the published clock expires, because no
 * majority has confirmed it for the time void_after. */
int64_t state_void_at_ns(const struct timesync *t);

/* Begins a burst of requests to all peers but public servers. */
void state_hurry(struct timesync *t, int64_t raw_ns);

/* Makes a public server due as soon as the limits of polling.h allow. */
void state_hurry_public(struct peer *peer, int64_t raw_ns);

/* Calls state_hurry(), and state_hurry_public() for each public server. */
void state_hurry_all(struct timesync *t, int64_t raw_ns);

/* Returns true if t->peers[index] is a relay for UTC: a node that, in its last
 * answer, was SYNCED directly to external references. */
bool state_is_relay(const struct timesync *t, uint32_t index);

#endif
