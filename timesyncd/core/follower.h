/* Decides which nodes and relays a follower follows, and in which epoch. A
 * follower is a host that keeps cluster time but is no node.
 *
 * A follower runs the same clock core as a node (timesync.h), with the chosen
 * sources as its peers. A relay is a follower that serves others; a leaf serves
 * nobody. Nodes never ask followers, so a follower has no vote among them.
 *
 * Candidates are all nodes and relays of the configuration. Candidates that are
 * not sources are probed now and then, to learn their round trip and their
 * offer (struct follower_offer). The best min_peers candidates become the
 * sources, in this order:
 *
 *	1. those that have a working source, then those that have lost it
 *	2. for a relay the lowest tier; for a leaf relays before nodes
 *	3. SYNCED before HOLDOVER; then the carrier of the timeline
 *	4. the same site; then the least delay from the nodes to here
 *
 * Candidates that differ in 1 or 2 are never mixed. So leaves put no load on
 * the nodes while one relay works, and the tiers stay as flat as the network
 * allows.
 *
 * To prevent loops, an offer names the relays above its sender. A relay never
 * follows a sender whose offer names that relay. FOLLOWER_TIER_MAX ends a loop
 * that this list cannot show.
 *
 * The epoch is the one that more than half of the sources state.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_FOLLOWER_H
#define RAFTFS_TIMESYNCD_CORE_FOLLOWER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/prng.h"
#include "timesyncd/core/timesync.h"

#define FOLLOWER_CANDIDATES_MAX 137 /* all nodes and all clients */
#define FOLLOWER_ABOVE_MAX	16
#define FOLLOWER_NODE_TIER	1u
#define FOLLOWER_TIER_MAX	8u /* a relay of this tier is not followed */

/* The description that a node or relay gives of itself in every answer. Relays
 * and sites are named by tags: hashes of their names, never 0. */
struct follower_offer {
	/* 1 for a node, and one more for each relay; 0 for a relay that has no
	 * source now. */
	uint32_t tier;
	enum timesync_quality quality;
	uint64_t epoch;
	/* The id of the epoch's carrier; 0 unless the sender is a node that
	 * knows it. */
	uint32_t carrier;
	uint32_t site; /* the site's tag; 0 if there is no site */
	/* The sum of the half round trips from a node to the sender. */
	int64_t distance_ns;
	uint32_t above[FOLLOWER_ABOVE_MAX];
	uint32_t above_count;
	uint32_t
		/* The id of the timeline's carrier, even if `epoch` is UTC. */
		line_carrier;
};

/* From worst to best. */
enum follower_grade {
	FOLLOWER_USELESS, /* silent, in a loop, or found lying */
	FOLLOWER_WAITING, /* answers, but has no bound */
	/* Has a bound, but has no source or is in an earlier epoch. */
	FOLLOWER_STALE,
	FOLLOWER_HOLDOVER,
	FOLLOWER_SYNCED,
};

struct follower_candidate {
	uint32_t id;  /* The candidate's id as a peer of the clock core. */
	uint32_t tag; /* the relay's tag; 0 for a node */
	/* The caller sets only id and tag; follower.c keeps the other
	 * fields. */
	struct follower_offer offer;
	enum follower_grade grade;
	bool chosen;
	bool probed; /* a probe is under way */
	/* The number of answers since it was last silent, up to
	 * FIRST_PROBES. */
	uint32_t heard;
	uint32_t missed; /* The number of unanswered requests in a row. */
	int64_t rtt_ns;
	/* A random amount that is added to its distance, so that equal
	 * candidates share the load. */
	int64_t lot_ns;
	int64_t probe_ns, probe_gap_ns;
	/* Raw times since which this source has deserved a lower grade, and has
	 * been wrong; 0 while that is not so. */
	int64_t worse_since_ns, wrong_since_ns;
	int64_t shunned_until_ns;
};

struct follower_config {
	uint32_t tag; /* this relay's tag; 0 if this host is a leaf */
	uint32_t site;
};

struct follower {
	struct follower_config config;
	struct prng prng;
	struct follower_candidate candidates[FOLLOWER_CANDIDATES_MAX];
	uint32_t count;
	/* The id of the timeline's carrier; 0 if it is unknown. tierline.c sets
	 * it. */
	uint32_t line_carrier;
	/* Raw time since which no candidate of the preferred kind works; 0
	 * while one does. A leaf prefers relays, and a relay prefers nodes. */
	int64_t lacking_since_ns;
	/* Raw time since which most sources state an earlier epoch than ours; 0
	 * if they do not. */
	int64_t behind_since_ns;
	/* The other kind of candidates is asked too: nodes by a leaf, relays by
	 * a relay. */
	bool second_kind;
};

void follower_init(struct follower *follower, uint64_t seed);

/* Sets the candidates, at the start and at each reload. Reads only id and tag
 * of each entry of `list`. Known candidates keep their state. count must be at
 * most FOLLOWER_CANDIDATES_MAX. */
void follower_configure(struct follower *follower,
			const struct follower_config *config,
			const struct follower_candidate *list, uint32_t count,
			int64_t raw_ns);

/* Records the answer to a probe or a request. Returns false if the sender's
 * time must not reach the clock core: the sender follows this relay, is too
 * many tiers down, or is no candidate. */
bool follower_heard(struct follower *follower, uint32_t id,
		    const struct follower_offer *offer, int64_t rtt_ns);

/* A probe or a request got no answer in time. */
void follower_missed(struct follower *follower, uint32_t id);

/* Call when a source says that its offer has changed. The next step then asks
 * that source. */
void follower_nudged(struct timesync *timesync, uint32_t id, int64_t raw_ns);

/* Call this after each of the functions above and after each step of the clock
 * core. It sets the core's peers. If it returns true, pass *event to the core,
 * and call it again. */
bool follower_step(struct follower *follower, struct timesync *timesync,
		   int64_t raw_ns, struct timesync_event *event);

/* Returns the id of a candidate to probe now; 0 if no probe is due. Exactly one
 * call of follower_heard() or follower_missed() must follow, unless a request
 * to that candidate replaces the probe. */
uint32_t follower_next_probe(struct follower *follower,
			     const struct timesync *timesync, int64_t raw_ns);

/* Returns this host's offer. A node passes NULL for `follower`, and fills in
 * the site itself. */
struct follower_offer follower_offer(const struct follower *follower,
				     const struct timesync *timesync);

/* Returns the best of the sources that agree; NULL if those are not a
 * majority. */
const struct follower_candidate *
follower_parent(const struct follower *follower,
		const struct timesync *timesync);

/* Returns true if the candidate was a falseticker, and so is not used for a
 * while. */
bool follower_is_shunned(const struct follower_candidate *candidate,
			 int64_t raw_ns);

/* The reason why a candidate is not a source; static text. */
const char *follower_why_not(const struct follower *follower,
			     const struct follower_candidate *candidate,
			     int64_t raw_ns);

#endif
