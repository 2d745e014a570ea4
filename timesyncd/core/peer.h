/* One peer as the core sees it: its exchanges, its polls, and what it claims
 * about the timeline.
 *
 * An exchange yields two things. The first is the difference of the two raw
 * clocks. It goes to the filter, and stays valid when the leader changes. The
 * second is the claim: where the peer says the epoch's timeline is, converted
 * to our raw clock. A claim holds for one epoch:
 *
 *	cluster - ours = (peer's raw - ours) + (cluster - peer's raw)
 *
 * Both terms are proven intervals, so their sum is proven too. The claim
 * relates the carrier's clock to our raw clock, so it ages by the rate between
 * those two.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_PEER_H
#define RAFTFS_TIMESYNCD_CORE_PEER_H

#include <stdbool.h>
#include <stdint.h>

#include "timesyncd/core/bound.h"
#include "timesyncd/core/dispute.h"
#include "timesyncd/core/exchange.h"
#include "timesyncd/core/filter.h"
#include "timesyncd/core/guard.h"
#include "timesyncd/core/patterns.h"
#include "timesyncd/core/polling.h"
#include "timesyncd/core/relapse.h"
#include "timesyncd/core/schedule.h"
#include "timesyncd/core/timesync.h"

struct peer_claim {
	bool valid;
	uint64_t epoch;
	/* True if the peer's raw clock defines the cluster's time in `epoch`,
	 * so that the peer's time has no error. */
	bool exact;
	struct bound_witness witness;
};

struct peer {
	uint32_t id;
	/* The server_boot of the peer's last answer; 0 before the first answer.
	 * It changes when the peer's raw clock may have restarted. */
	uint64_t boot;
	struct filter filter;
	struct guard_path path;
	struct schedule schedule;
	/* For a public NTP server, this decides when to ask, in place of
	 * `schedule`. */
	struct polling_server polling;
	/* The number of requests in a row that brought no usable time. */
	uint32_t misses;
	/* Our raw time at which the first of those requests was sent. */
	int64_t missed_ns;
	/* The peer's published clock in its last answer. */
	struct timesync_clock clock;
	/* The peer's raw time of that answer (T3). */
	int64_t heard_raw_ns;
	/* Our raw time of that answer (T4); 0 if there was none. */
	int64_t heard_ns;
	struct peer_claim claim;
	struct dispute_party party;
	/* Our raw time at which an exchange last contradicted the earlier ones;
	 * 0 if none has. */
	int64_t contradicted_ns;
	/* Tracks how often we have seen the peer's clock jump or restart. */
	struct relapse relapse;
	struct patterns patterns;
	/* The peer is among those that are asked at present (asking.h). */
	bool chosen;
	/* Our raw time at which the peer last sent us a request; 0 if no
	 * request is noted. The value may be up to a second too early. */
	int64_t asked_us_ns;
	bool truechimer;
	/* Our raw time at which the references' majority last outvoted this
	 * peer, a reference or a node (utc.c). 0 while it is not outvoted. */
	int64_t outvoted_ns;
	/* Static text that says why the peer's time is not used. */
	const char *why;
	/* Why the peer's last answer was rejected; NULL if it was not. */
	const char *refusal;
	const char *told_refusal; /* The last refusal that was logged. */
	uint64_t rejected, contradictions;
	/* Counts the exchanges for which the peer later sent a more exact time
	 * of its answer's departure (T3). */
	uint64_t refined;
	/* Counts the exchanges that the peer began and then reported to us. */
	uint64_t served;
	/* Counts the exchanges that were accepted, but too slow to move the
	 * estimate. */
	uint64_t withheld;
	int64_t delay_ns;   /* round trip of the last answer */
	/* A copy of the field server_hears in the peer's last answer. Among
	 * other things, its bits say whether the peer's wall clock agrees with
	 * the cluster's time (standing.h). */
	uint32_t stance;
	/* An NTP server's timestamps have a limited precision. This is the part
	 * of the round trip delay_ns that comes from that limit. */
	int64_t coarse_ns;
	/* TCP's least round trip at the last answer; 0 if it is unknown. */
	int64_t tcp_rtt_ns;
	/* How far the estimate may be off if an attacker delays only the time
	 * packets; 0 if there is no sign of that (guard.h). */
	int64_t doubt_ns;
	/* Tracks whether this peer's time packets take far longer than TCP's
	 * packets do. That would suggest that an attacker delays them. */
	struct guard_doubt way;
	/* Counts the exchanges whose round trip was far longer than TCP's round
	 * trip to the same peer. */
	uint64_t doubted;
};

void peer_init(struct peer *peer, uint32_t id, uint32_t history_size,
	       int32_t drift_ppb, int64_t raw_ns);

/* Drops all measurements of the peer. Call it when our own raw clock has
 * jumped. */
void peer_forget(struct peer *peer);

enum peer_verdict {
	/* The exchange is invalid or unusable, and was dropped. */
	PEER_REFUSED,
	PEER_TAKEN,
	/* The exchange was accepted. The peer has restarted or its clock was
	 * disrupted, so earlier samples were dropped. */
	PEER_RESTARTED,
	/* The exchange was accepted, but it contradicts the earlier samples, so
	 * those were dropped. The output *held is the offset interval of the
	 * earlier samples, and *met is that of the new sample. */
	PEER_CONTRADICTED,
};

/* Takes one answer. Refuses an exchange that began before trust_since_ns. */
enum peer_verdict peer_take(struct peer *peer,
			    const struct timesync_exchange *exchange,
			    const struct exchange_limits *limits,
			    int64_t trust_since_ns, int64_t raw_ns,
			    struct interval *held, struct interval *met);

/* A peer may report later, and more exactly, when its last answer left (T3).
 * This function processes that exchange again with the better T3, which narrows
 * the peer's interval and improves the estimate. Returns PEER_REFUSED if
 * `exchange` is not the last exchange, and otherwise PEER_TAKEN or
 * PEER_CONTRADICTED. */
enum peer_verdict peer_refine(struct peer *peer,
			      const struct timesync_exchange *exchange,
			      const struct exchange_limits *limits,
			      int64_t trust_since_ns, int64_t raw_ns,
			      struct interval *held, struct interval *met);

/* Takes an exchange that the peer began. Returns PEER_REFUSED if the peer has
 * restarted or was disrupted since its last answer, or if the exchange is older
 * than the newest sample. Otherwise returns PEER_TAKEN or PEER_CONTRADICTED. */
enum peer_verdict peer_take_served(struct peer *peer,
				   const struct timesync_exchange *exchange,
				   const struct exchange_limits *limits,
				   int64_t trust_since_ns, int64_t raw_ns,
				   struct interval *held,
				   struct interval *met);

/* Returns true if an exchange of the last few seconds was PEER_CONTRADICTED. */
bool peer_just_contradicted(const struct peer *peer, int64_t raw_ns);

/* Returns true if the peer's last answer gave a usable time in this epoch, and
 * the peer still answers. */
bool peer_bears_witness(const struct peer *peer, uint64_t epoch,
			int64_t raw_ns);

/* The first function returns the cluster's time according to this peer, as an
 * offset from our raw clock. The second returns that offset's drift. */
int64_t peer_target_at(const struct peer *peer, int64_t raw_ns);
double peer_target_drift_ppb(const struct peer *peer);

/* Return the standard deviation of peer_target_at(). The first function counts
 * only noise. The second also counts peer->doubt_ns, the error that a
 * deliberate delay of time packets may have caused. */
double peer_target_sigma_ns(const struct peer *peer, int64_t raw_ns);
double peer_target_doubt_ns(const struct peer *peer, int64_t raw_ns);

#endif
