/* Chooses the time sources of a follower, a host that keeps cluster time but is
 * no node.
 *
 * A follower runs the same clock core as a node (timesync.h), with the chosen
 * sources as its peers. A "relay" is a follower that serves others; a "leaf"
 * serves nobody. Nodes never ask followers, so a follower cannot affect their
 * time.
 *
 * The candidates are all nodes and relays of the configuration. Those that are
 * not sources get a test request (a probe) now and then. It gives their round
 * trip and their self-description, the "offer". The best min_peers candidates
 * become the sources, in this order:
 *
 *   1. those that have a working source, then those that have lost it
 *   2. for a relay the fewest hops from the nodes (the lowest tier);
 *      for a leaf relays before nodes
 *   3. SYNCED before HOLDOVER; then the node that defines the time
 *   4. the same site; then the least delay from the nodes to here
 *
 * Candidates that differ in 1 or 2 are never mixed. So leaves put no load on
 * the nodes while one relay works, and there are as few tiers as the network
 * allows.
 *
 * To prevent loops, an offer names the relays from which its sender gets time.
 * A relay never follows a sender whose offer names that relay.
 * FOLLOWER_TIER_MAX ends a loop that this list cannot show.
 *
 * The follower adopts the epoch, the numbered time scale, that more than half
 * of its sources state.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_FOLLOWER_H
#define RAFTFS_TIMESYNCD_CORE_FOLLOWER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/prng.h"
#include "timesyncd/core/timesync.h"

/* The most possible time sources: all nodes and all clients. */
#define FOLLOWER_CANDIDATES_MAX 137
#define FOLLOWER_ABOVE_MAX	16
#define FOLLOWER_NODE_TIER	1u
/* A source's tier is 1 for a node, and one more for each host that has passed
 * the time on. A source is not followed if its tier is this high. */
#define FOLLOWER_TIER_MAX 8u

/* The description that a time source gives of itself in every answer. A source
 * is a node, or a relay: another host that passes time on. Relays and sites are
 * named by tags: hashes of their names, never 0. */
struct follower_offer {
	/* 1 for a node, and one more for each relay on the way from the nodes;
	 * 0 for a relay that has no source at present. */
	uint32_t tier;
	enum timesync_quality quality;
	uint64_t epoch;
	/* The id of the node whose raw clock defines the time in `epoch`; 0
	 * unless the sender is a node that knows it. */
	uint32_t carrier;
	uint32_t site; /* the site's tag; 0 if there is no site */
	/* The sum of the half round trips from a node to the sender. */
	int64_t distance_ns;
	uint32_t above[FOLLOWER_ABOVE_MAX];
	uint32_t above_count;
	/* The id of the node whose raw clock defines the cluster's internal
	 * time. It is also set if the sender serves UTC and not the internal
	 * time. */
	uint32_t line_carrier;
};

/* How good a host is as a time source, from worst to best. */
enum follower_grade {
	/* The host does not answer, has given a wrong time, or gets its time
	 * from us. */
	FOLLOWER_USELESS,
	FOLLOWER_WAITING, /* answers, but has no usable time */
	/* The host has a usable time. But it has lost its own source, or it
	 * follows an older epoch of the cluster's clock than we do. */
	FOLLOWER_STALE,
	FOLLOWER_HOLDOVER,
	FOLLOWER_SYNCED,
};

struct follower_candidate {
	uint32_t id;  /* The candidate's id as a peer of the clock core. */
	uint32_t tag; /* The hash of its name if it is a relay; 0 for a node. */
	/* The caller sets only id and tag; follower.c keeps the other
	 * fields. */
	struct follower_offer offer;
	enum follower_grade grade;
	bool chosen;
	bool probed; /* a test request to it is under way */
	/* The number of answers from this candidate, counted up to
	 * FIRST_PROBES. It is reset when the candidate stops answering. */
	uint32_t heard;
	uint32_t missed; /* The number of unanswered requests in a row. */
	int64_t rtt_ns;
	/* A random amount that is added to this candidate's network delay when
	 * sources are chosen. It spreads the followers over equally good
	 * candidates. */
	int64_t lot_ns;
	int64_t probe_ns, probe_gap_ns;
	/* Raw times since which this source has deserved a lower `grade`, and
	 * since which it has contradicted our clock. Each is 0 while that is
	 * not so. */
	int64_t worse_since_ns, wrong_since_ns;
	int64_t shunned_until_ns;
};

struct follower_config {
	/* The hash of this host's name if it passes time on (is a relay);
	 * otherwise 0. */
	uint32_t tag;
	uint32_t site;
};

struct follower {
	struct follower_config config;
	struct prng prng;
	struct follower_candidate candidates[FOLLOWER_CANDIDATES_MAX];
	uint32_t count;
	/* The id of the node whose raw clock defines the cluster's internal
	 * time; 0 if it is unknown. tierline.c sets it. */
	uint32_t line_carrier;
	/* Raw time since which no source of the preferred kind works; 0 while
	 * one does. A relay, which passes time on, prefers nodes. Any other
	 * follower prefers relays. */
	int64_t lacking_since_ns;
	/* Raw time since which most sources state a lower epoch number than
	 * ours; 0 if they do not. */
	int64_t behind_since_ns;
	/* A follower prefers either nodes or relays as its sources. True if it
	 * now also asks the other kind, because no preferred source works. */
	bool second_kind;
};

void follower_init(struct follower *follower, uint64_t seed);

/* Sets the list of possible time sources, at the start and at each reload.
 * Reads only id and tag of each entry of `list`. Entries that were listed
 * before keep their state. count must be at most FOLLOWER_CANDIDATES_MAX. */
void follower_configure(struct follower *follower,
			const struct follower_config *config,
			const struct follower_candidate *list, uint32_t count,
			int64_t raw_ns);

/* Records an answer of the possible source `id`. Returns false if the sender's
 * time must not reach the clock core. That is so if the sender gets its time
 * from this host, is too many hops from the nodes, or is not listed. */
bool follower_heard(struct follower *follower, uint32_t id,
		    const struct follower_offer *offer, int64_t rtt_ns);

/* Records that a request to the possible source `id` got no answer in time. */
void follower_missed(struct follower *follower, uint32_t id);

/* Call when source `id` announces that its state has changed. The clock core's
 * next step then asks that source. */
void follower_nudged(struct timesync *timesync, uint32_t id, int64_t raw_ns);

/* Chooses the sources, and makes them the clock core's peers. Call it after
 * each of the functions above and after each step of the core. If it returns
 * true, pass *event to the core, and call it again. */
bool follower_step(struct follower *follower, struct timesync *timesync,
		   int64_t raw_ns, struct timesync_event *event);

/* Returns the id of an unused source to which a test request (a probe) is due
 * now; 0 if there is none. Exactly one call of follower_heard() or
 * follower_missed() must follow, unless an ordinary request to that source
 * replaces the probe. */
uint32_t follower_next_probe(struct follower *follower,
			     const struct timesync *timesync, int64_t raw_ns);

/* Returns the description of itself that this host sends in its answers. A node
 * passes NULL for `follower`, and fills in the site itself. */
struct follower_offer follower_offer(const struct follower *follower,
				     const struct timesync *timesync);

/* Returns the best of the sources that agree on the time; NULL if those are not
 * a majority of the sources. */
const struct follower_candidate *
follower_parent(const struct follower *follower,
		const struct timesync *timesync);

/* Returns true if the candidate was a falseticker, and so is not used for a
 * while. */
bool follower_is_shunned(const struct follower_candidate *candidate,
			 int64_t raw_ns);

/* Returns static text that says why this candidate is not used as a time
 * source. */
const char *follower_why_not(const struct follower *follower,
			     const struct follower_candidate *candidate,
			     int64_t raw_ns);

#endif
