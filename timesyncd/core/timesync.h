/* The cluster clock, without any I/O: exchanges go in, and a published clock
 * comes out.
 *
 * The same object code runs in raftfs-timesyncd (driven by timesyncd/step.c)
 * and in the simulator (driven by tests/sim). It reads no clock, takes all
 * randomness from its seed, and allocates only in timesync_new().
 *
 * There are two outputs, which are computed separately. The estimate (offset
 * and drift) is as good as statistics allow. The bound is proven to contain the
 * epoch's timeline, if only that timeline's rate stays within growth_ppb of the
 * measured rate (core/rate.h).
 *
 * The Raft leader carries the timeline, and its term is the epoch. The timeline
 * is anchor_ts + (the leader's raw time - anchor_raw), so the leader's own
 * error is 0. The other nodes measure the timeline. The vocabulary is that of
 * RFC 5905, and shm/clockpage.h describes the published page.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_TIMESYNC_H
#define RAFTFS_TIMESYNCD_CORE_TIMESYNC_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "common/interval.h"
#include "common/story.h"
#include "timesyncd/core/rate.h"

/* The most peers: other nodes, plus references outside the cluster. */
#define TIMESYNC_PEERS_MAX 20

struct timesync;

/* Same values as enum clock_quality of shm/clockpage.h (asserted there). */
enum timesync_quality {
	TIMESYNC_UNSYNCED = 0,	/* no usable bound */
	/* Too few sources agree now. The error bound still holds, and grows. */
	TIMESYNC_HOLDOVER = 1,
	TIMESYNC_SYNCED = 2,
	/* This node's own raw clock has jumped, or left the limits of its
	 * rate. */
	TIMESYNC_DISRUPTED = 3,
};

/* A leap second at the end of this UTC day; the values are those of NTP. */
enum timesync_leap {
	TIMESYNC_LEAP_NONE = 0,
	TIMESYNC_LEAP_INSERT = 1,
	TIMESYNC_LEAP_DELETE = 2,
};

/* A clock as of the raw time asof_ns. A node publishes it, and sends it in each
 * reply. For raw t >= asof_ns:
 *	cluster(t) = t + offset_ns + drift_ppb * (t - asof_ns) / 1e9
 *	|cluster(t) - true(t)| <= bound_ns + growth_ppb * (t - asof_ns) / 1e9
 */
struct timesync_clock {
	enum timesync_quality quality;
	uint64_t epoch;
	int64_t asof_ns;
	int64_t offset_ns;
	int64_t bound_ns;
	int32_t drift_ppb;
	uint32_t growth_ppb;
	int64_t void_after_ns; /* Raw time from which the clock is UNSYNCED. */
	uint32_t disruptions;
	/* 1 for the node whose raw clock defines the cluster's time, and one
	 * more for each hop from that node; 0 if it is not stated. */
	uint32_t stratum;
	enum timesync_leap leap;
	/* Counts the steps back of UTC. Readers see them as disruptions. */
	uint32_t steps_back;
	/* The error that distant time sources state for their own time. A clock
	 * is normally unusable once its error bound exceeds 1 s. That limit is
	 * raised to allow for this error. */
	int64_t far_ns;
	/* The error that is reported to NTP clients (core/dispersion.h). If it
	 * is 0, they get bound_ns instead. */
	int64_t stated_ns;
	/* The parts of bound_ns; they add up to it. */
	int64_t part_delay_ns;	    /* half the round trip */
	/* The server's own bound, plus the precision of the stamps. */
	int64_t part_dispersion_ns;
	int64_t part_drift_ns;	    /* the growth since the measurement */
	/* The distance of the published time from the middle of the proven
	 * interval. */
	int64_t part_unslewed_ns;
	/* The error bound is symmetric, but the proven interval need not be.
	 * The low and the high end of that interval lie inside the bound by
	 * these distances, the insets (core/bound.h). An inset is *_inset_ns at
	 * asof_ns, and grows by *_inset_ppb. 0 means that the end is at the
	 * bound. */
	uint32_t low_inset_ns, high_inset_ns;
	uint32_t low_inset_ppb, high_inset_ppb;
};

/* The stamps T1..T4 of one exchange. t1 and t4 are on our raw clock, t2 and t3
 * on the server's. server_clock is the server's published clock, as of t3 or
 * before.
 *
 * A departure stamp (t1, t3) may be early, and an arrival stamp (t2, t4) may be
 * late. The bound holds only if no stamp errs in the other direction by more
 * than config.precision_ns.
 */
struct timesync_exchange {
	uint32_t peer;
	int64_t t1_ns, t2_ns, t3_ns, t4_ns;
	/* How far t1 was moved back to allow for an NTP server's precision. */
	int64_t coarse_ns;
	struct timesync_clock server_clock;
	/* server_clock is another cluster's own time, not UTC (layers.h). */
	bool foreign;
	/* A number that changes when the server's raw clock may have
	 * restarted. */
	uint64_t server_boot;
	/* Bits that say which nodes the server hears (core/carrier.h), and how
	 * its wall clock compares with the cluster's time (core/standing.h). */
	uint32_t server_hears;
	/* The shortest of TCP's recent round trips to the peer, as the kernel
	 * saw them, and the age of that value (core/guard.h). tcp_rtt_ns is 0
	 * if it is unknown. */
	int64_t tcp_rtt_ns;
	int64_t tcp_age_ns;
};

enum timesync_event_type {
	TIMESYNC_EV_TICK,	/* the deadline has passed */
	TIMESYNC_EV_REPLY,	/* an authenticated answer to our request */
	/* The peer has reported a later and more exact departure time (T3) for
	 * its last answer. The event repeats that answer's exchange with the
	 * new T3. It comes just before the next REPLY. */
	TIMESYNC_EV_REFINED,
	/* A follow-up packet has given a more exact departure time (T3) for the
	 * REPLY just before it. It is handled like REFINED, but the result is
	 * published at once. */
	TIMESYNC_EV_FOLLOW_UP,
	/* The node has become busy or idle. While it is busy, the tighter
	 * target busy_bound_ns applies. */
	TIMESYNC_EV_DEMAND,
	/* The peer has asked us for the time earlier, and now reports the
	 * stamps of that exchange. T2 and T3 are on our raw clock, and T1 and
	 * T4 on the peer's. The event comes just before the REPLY that carried
	 * the report. */
	TIMESYNC_EV_SERVED,
	TIMESYNC_EV_TIMEOUT,	/* no answer within config.timeout_ns */
	/* A leader and its epoch were named, by raftd or by standalone nodes.
	 */
	TIMESYNC_EV_EPOCH,
	/* Our raw clock broke, as in a suspend or a pause of the machine. */
	TIMESYNC_EV_DISRUPTION,
	/* Ask all peers now, because their last answers are outdated. */
	TIMESYNC_EV_HURRY,
	/* Turns on or off a mode in which all nodes are polled, regardless of
	 * max_peers. Nodes that run without Raft need all answers to choose
	 * their leader. */
	TIMESYNC_EV_ASK_ALL,
};

struct timesync_event {
	enum timesync_event_type type;
	int64_t raw_ns; /* the present raw time */
	/* With TIMEOUT: static text that says why an answer was rejected; NULL
	 * if no answer came. */
	const char *refusal;
	union {
		struct timesync_exchange reply;
		uint32_t peer; /* with TIMEOUT */
		bool all;      /* with ASK_ALL */
		bool busy;     /* with DEMAND */
		struct {
			/* the leader's id; 0 if it is unknown */
			uint32_t leader;
			uint64_t epoch;
			/* True if this node is the leader. Only then are
			 * anchor_raw_ns and anchor_ts_ns used. */
			bool self;
			/* True if the nodes run without Raft, and have chosen
			 * the leader by themselves (core/carrier.h). */
			bool meshed;
			int64_t anchor_raw_ns;
			int64_t anchor_ts_ns;
		} epoch;
	};
};

struct timesync_effects {
	/* The ids of the peers to which a request must be sent now. */
	uint32_t ask[TIMESYNC_PEERS_MAX];
	uint32_t ask_count;
	/* True if the clock has changed, so the caller must write it to the
	 * shared clock page. */
	bool publish;
	struct timesync_clock clock;
	int64_t deadline_ns; /* Raw time of the next TICK; always set. */
};

/* The settings, mostly from raftfs.conf, which raftfs.conf(5) explains. */
struct timesync_config {
	uint32_t self;
	/* The ids of all other nodes, and of the references. */
	uint32_t peers[TIMESYNC_PEERS_MAX];
	uint32_t peer_count;
	/* This host is a follower, not a node. The peers are its sources
	 * (core/follower.h). */
	bool follows;
	/* The longest polling interval; 60 s by default. */
	int64_t sync_interval_ns;
	/* How many nodes, this one included, must agree for SYNCED, if the
	 * cluster has that many; 3 by default. */
	uint32_t min_peers;
	/* How many references must agree; 0 if any majority is enough. */
	uint32_t min_references;
	/* The most nodes that are asked (core/asking.h); 5 by default. */
	uint32_t max_peers;
	int64_t timeout_ns;	   /* the wait for an answer; 1 s by default */
	/* A drift beyond this many milliseconds per second is reported; 0.1
	 * (100 ppm) by default. */
	double drift_threshold;
	/* The fraction of the published clock's error that is corrected each
	 * second; 0.1 by default. */
	double adjustment_rate;
	/* The samples that are kept for each peer; 10 by default. */
	uint32_t history_size;
	/* The number of exchanges in each poll of a peer; 0 means 1. */
	uint32_t burst;
	/* By how much the rates of two ordinary raw clocks may differ. Other
	 * comments call this rho. */
	uint32_t max_rate_ppb;
	/* How far a clock's rate may be from its measured mean; 0 means
	 * max_rate_ppb. */
	uint32_t growth_ppb;
	/* True if Raft's leases rely on this clock. The error bound then grows
	 * at max_rate_ppb, even if growth_ppb is smaller. */
	bool has_leases;
	uint32_t max_slew_ppb;
	/* The limit for the sum of all slews in an hour. */
	int64_t max_correction_ns;
	/* The wanted error bound. Peers are polled often enough to keep within
	 * it. */
	int64_t target_bound_ns;
	/* A tighter target while the node is busy; 0 if there is none. */
	int64_t busy_bound_ns;
	/* After a holdover of this length, the clock is UNSYNCED. */
	int64_t void_after_ns;
	int64_t max_rtt_ns;	   /* slower answers are refused */
	bool utc_never_void;	   /* void_after_ns does not apply to UTC */
	bool utc_at_any_rtt;	   /* max_rtt_ns does not apply to UTC */
	/* The precision of one reading of the raw clock, measured at the
	 * start. */
	int64_t precision_ns;
	/* The remembered drift of peers[i] against us; 0 if it is unknown. It
	 * is only a first guess for the estimate: no bound ever rests on it. */
	int32_t peer_drift_ppb[TIMESYNC_PEERS_MAX];
	/* The shortest time between two requests to peers[i]. It is above 0
	 * only for a reference outside the cluster, which is asked whatever
	 * max_peers says. */
	int64_t peer_gap_ns[TIMESYNC_PEERS_MAX];
	/* The configured polling interval of a server; 0 for automatic. */
	int64_t peer_poll_ns[TIMESYNC_PEERS_MAX];
	/* peers[i] is a public server, which belongs to somebody else. One node
	 * asks it for the whole cluster, every 64 s or less often
	 * (core/polling.h). */
	bool peer_public[TIMESYNC_PEERS_MAX];
	/* The longest interval for public servers; 0 for the default. */
	int64_t public_interval_ns;
	uint64_t seed;
	struct story story;
};

/* Returns a new core, which is UNSYNCED and which the caller must free; NULL if
 * memory runs out. Send it a TICK at once, to get the first effects and
 * requests. */
struct timesync *timesync_new(const struct timesync_config *config,
			      int64_t raw_ns);
void timesync_free(struct timesync *timesync);

/* Changes the settings from the next step on; make that step at once.
 * config->self must stay the same, and the peers' ids must be distinct. Peers
 * that are still listed keep their measurements and their requests under way.
 * New peers are asked, and unlisted ones are forgotten. The published clock
 * continues. */
void timesync_configure(struct timesync *timesync,
			const struct timesync_config *config);

/* Handles one event. It cannot fail: invalid input is counted and dropped. */
void timesync_step(struct timesync *timesync,
		   const struct timesync_event *event,
		   struct timesync_effects *effects);

/* Call when the peer has sent a request, which shows that it is alive.
 * `unsynced` means that the peer has no usable cluster time. The caller need
 * not call timesync_step() afterwards. */
void timesync_asked_by(struct timesync *timesync, uint32_t peer, bool unsynced);

/* Call when somebody has set the host's clock. The next step then asks all
 * sources, but public servers only within their limits. */
void timesync_recheck(struct timesync *timesync, int64_t raw_ns);

/* Returns the clock that was last published. */
const struct timesync_clock *timesync_clock(const struct timesync *timesync);

/* Returns an interval that certainly contains cluster time at raw_ns. Its
 * middle is the estimate. It is empty if the clock is not usable then. */
struct interval timesync_clock_at(const struct timesync_clock *clock,
				  int64_t raw_ns);

/* Returns true if the clock is usable at raw_ns. */
static inline bool timesync_has_bound(const struct timesync_clock *clock,
				      int64_t raw_ns)
{
	return !interval_is_empty(timesync_clock_at(clock, raw_ns));
}

/* Like timesync_clock_at(), but returns the exact proven interval, which may be
 * narrower. The middle of this interval is not the estimate. */
struct interval timesync_clock_ends_at(const struct timesync_clock *clock,
				       int64_t raw_ns);

/* One row per peer, for `raftfs clock` and metrics. */
struct timesync_peer_view {
	uint32_t id;
	bool reachable; /* one of the last three polls was answered */
	uint8_t reach; /* RFC 5905: last eight polls, newest in bit 0 */
	bool truechimer;
	/* The peer is among the max_peers that are asked at present. */
	bool chosen;
	/* The peer is a public server, and this node does not poll it. Another
	 * node polls it for the whole cluster. */
	bool shared;
	/* The peer's time minus our published time; 0 unless `claims` is
	 * set. */
	int64_t offset_ns;
	int64_t delay_ns;
	int64_t jitter_ns;
	int32_t drift_ppb;
	int64_t last_heard_ns; /* raw time of the last answer; 0 if none */
	uint64_t asked, answered, timeouts, rejected;
	/* Counts the answers for which the peer later sent a more exact
	 * departure time (T3). */
	uint64_t refined;
	/* Counts the exchanges that the peer began and then reported to us. */
	uint64_t served;
	/* Counts the exchanges that were kept out of the estimate because their
	 * round trip was too long (core/guard.h). */
	uint64_t withheld;
	/* The shortest of the recent round trips; 0 if there is none yet. */
	int64_t floor_ns;
	/* TCP's shortest round trip to the peer; 0 if it is unknown or too old.
	 */
	int64_t tcp_rtt_ns;
	/* How far the estimate may be off if an attacker delays only the time
	 * packets. It is 0 if their round trip is about as long as TCP's, which
	 * shows no such attack. */
	int64_t doubt_ns;
	uint64_t doubted; /* counts exchanges far slower than TCP */
	/* True if several exchanges in a row had a far longer round trip than
	 * TCP has to this peer. Somebody may be delaying the time packets. */
	bool doubtful_path;
	bool drifting; /* drift_ppb is beyond drift_threshold */
	/* Counts the answers that did not fit the peer's earlier ones. */
	uint64_t contradictions;
	/* The number of exchanges on which the estimate rests. */
	uint32_t points;
	/* The time from the oldest to the newest exchange on which the estimate
	 * rests. */
	int64_t span_ns;
	uint32_t skew_ppb; /* one sigma of drift_ppb */
	bool claims;
	/* The peer's proven interval for cluster time, minus our published
	 * time. */
	struct interval claim;
	bool falseticker;
	/* Static text that says why the peer's time is not used; "" if it is
	 * used. */
	const char *why;
};
uint32_t timesync_peers(const struct timesync *timesync,
			struct timesync_peer_view views[TIMESYNC_PEERS_MAX]);

/* Statistics on the corrections of the published clock. spent_ns is their sum
 * in the last hour, which config.max_correction_ns limits. held_back counts the
 * slews that were reduced because of that limit. */
struct timesync_corrections {
	int64_t spent_ns;
	uint64_t held_back;
};
struct timesync_corrections
timesync_corrections(const struct timesync *timesync, int64_t raw_ns);

/* Returns true if the next request to this peer should ask for a follow-up
 * packet, which tells the exact departure time of the answer (core/pace.h). */
bool timesync_wants_follow_up(const struct timesync *timesync, uint32_t peer);

/* Returns the range of rates that the measured time may have against our raw
 * clock. The error bound assumes this range. */
struct rate_range timesync_rate(const struct timesync *timesync);

/* Returns the present polling interval for the time master, the peer from which
 * our bound comes. */
int64_t timesync_poll_ns(const struct timesync *timesync);

/* Returns the reason for the clock's quality, as static text; never NULL. */
const char *timesync_why(const struct timesync *timesync);

#endif
