/* A host that is no node: which nodes and relays it follows, and in which
 * epoch.
 *
 * A follower runs the same clock core as a node (timesync.h), with the chosen
 * sources as its peers. A relay is a follower that serves others; a leaf serves
 * nobody. Nodes never ask followers, so a follower has no vote among them.
 *
 * Candidates are all nodes and relays of the configuration. Those that are not
 * sources are probed now and then, which tells their round trip and their
 * offer. The best min_peers candidates become the sources, in this order:
 *
 *	1. those that get time from above, then those that only hold over
 *	2. for a relay the lowest tier; for a leaf relays before nodes
 *	3. SYNCED before HOLDOVER; then the carrier of the timeline
 *	4. the same site; then the least delay from the nodes to here
 *
 * Candidates that differ in 1 or 2 are never mixed. So leaves put no load on
 * the nodes while one relay works, and the tiers stay as flat as the network
 * allows.
 *
 * Loops: an offer names the relays above its sender, and a relay never follows
 * one that names it. FOLLOWER_TIER_MAX ends a loop that this list cannot show.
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
	uint32_t tier; /* 0: a relay that has no source at present */
	enum timesync_quality quality;
	uint64_t epoch;
	uint32_t carrier;    /* of the epoch, if a node knows it; else 0 */
	uint32_t site;	     /* 0: none */
	int64_t distance_ns; /* sum of the half round trips from a node */
	uint32_t above[FOLLOWER_ABOVE_MAX];
	uint32_t above_count;
	uint32_t
		line_carrier; /* of the timeline, also where the epoch is UTC */
};

/* From worst to best. */
enum follower_grade {
	FOLLOWER_USELESS, /* silent, in a loop, or found lying */
	FOLLOWER_WAITING, /* it answers, but has no bound */
	FOLLOWER_STALE,	  /* a bound, but no source, or an earlier epoch */
	FOLLOWER_HOLDOVER,
	FOLLOWER_SYNCED,
};

struct follower_candidate {
	uint32_t id;  /* as a peer of the clock core */
	uint32_t tag; /* 0: a node */
	/* The rest is the follower's own. */
	struct follower_offer offer;
	enum follower_grade grade;
	bool chosen;
	bool probed;	 /* a probe is under way */
	uint32_t heard;	 /* answers since it was last silent */
	uint32_t missed; /* in a row */
	int64_t rtt_ns;
	int64_t lot_ns; /* added to its cost, so that equals share the load */
	int64_t probe_ns, probe_gap_ns;
	int64_t worse_since_ns, wrong_since_ns; /* 0: it is not */
	int64_t shunned_until_ns;
};

struct follower_config {
	uint32_t tag; /* of this relay; 0: this host is a leaf */
	uint32_t site;
};

struct follower {
	struct follower_config config;
	struct prng prng;
	struct follower_candidate candidates[FOLLOWER_CANDIDATES_MAX];
	uint32_t count;
	uint32_t line_carrier;	  /* set by tierline.h; 0: not known */
	int64_t lacking_since_ns; /* no candidate of the first kind works */
	int64_t behind_since_ns;  /* the sources state an earlier epoch */
	bool second_kind;	  /* nodes for a leaf, relays for a relay */
};

void follower_init(struct follower *follower, uint64_t seed);

/* At the start and at each reload. Only id and tag of `list` are read; known
 * candidates keep their state. count <= FOLLOWER_CANDIDATES_MAX. */
void follower_configure(struct follower *follower,
			const struct follower_config *config,
			const struct follower_candidate *list, uint32_t count,
			int64_t raw_ns);

/* The answer to a probe or to a request. False: the sender follows this relay,
 * so its time must not reach the clock core. */
bool follower_heard(struct follower *follower, uint32_t id,
		    const struct follower_offer *offer, int64_t rtt_ns);

/* A probe or a request got no answer in time. */
void follower_missed(struct follower *follower, uint32_t id);

/* A source says that its offer has changed: the next step asks it. */
void follower_nudged(struct timesync *timesync, uint32_t id, int64_t raw_ns);

/* Call this after each of the functions above and after each step of the clock
 * core. It sets the core's peers. True: step the core by *event, and call
 * again.
 */
bool follower_step(struct follower *follower, struct timesync *timesync,
		   int64_t raw_ns, struct timesync_event *event);

/* The next candidate to probe now; 0: none. Exactly one of follower_heard() and
 * follower_missed() must follow, unless a request to it takes the probe's
 * place.
 */
uint32_t follower_next_probe(struct follower *follower,
			     const struct timesync *timesync, int64_t raw_ns);

/* The offer of this host. follower is NULL on a node, whose site the caller
 * fills in. */
struct follower_offer follower_offer(const struct follower *follower,
				     const struct timesync *timesync);

/* The best source of those that agree. NULL: they are no majority. */
const struct follower_candidate *
follower_parent(const struct follower *follower,
		const struct timesync *timesync);

/* The candidate was a falseticker, and is not asked for a while. */
bool follower_is_shunned(const struct follower_candidate *candidate,
			 int64_t raw_ns);

/* The reason why a candidate is not a source; static text. */
const char *follower_why_not(const struct follower *follower,
			     const struct follower_candidate *candidate,
			     int64_t raw_ns);

#endif
