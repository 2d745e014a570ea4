/* What the step works on: all that is known of the clock at one time. Internal to
 * timesyncd/core; hosts see struct timesync of timesync.h only. */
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
	uint64_t number; /* 0: no timeline yet */
	uint32_t leader; /* 0: none known */
	bool leads;	 /* this node is the reference */
	bool carried;	 /* by our raw clock: we lead, or led, this epoch */
	bool meshed;	 /* the leader is the carrier of a mesh */
	bool broken;	 /* its carrier said so itself */
	int64_t offset_ns; /* carried: cluster minus raw, exactly */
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

	bool has_truth; /* of this epoch, by our own extrapolation */
	struct bound_witness truth;
	struct rate_range rate; /* by which it ages, and every claim */
	struct ageing ageing;
	struct dispute dispute;

	bool disrupted;
	uint32_t disruptions;
	struct relapse relapse;
	int64_t trust_since_ns; /* exchanges begun earlier are void */

	int64_t majority_ns; /* when a majority last agreed, in this epoch */
	int64_t refresh_ns;
	int denied; /* index of a host's clock that is not believed; -1: none */
	int64_t choose_ns; /* raw: when whom to ask is chosen anew */
	uint32_t chosen_leader;
	uint32_t chosen_silent; /* bits by index: did not answer then */
	bool asks_all;		/* whatever max_peers says */
	int64_t lacking_ns;	/* raw: in HOLDOVER since; 0: it is not */
	int64_t steady_ns; /* between rounds with the master */
	struct {
		uint32_t master; /* its id; 0: none yet */
		bool fast;	 /* it is asked far more often than the others */
		bool busy;	 /* as the host last said */
		int64_t others_ns;
	} pace; /* pace.h */

	struct timesync_clock clock;
	const char *why;
};

/* What counts as a majority of the nodes this one may ask, itself included, and
 * how many nodes' agreement SYNCED takes. */
uint32_t state_majority(const struct timesync *t);
uint32_t state_sources_needed(const struct timesync *t);

/* This node, and the peers that agreed when the clock was last judged. */
uint32_t state_sources(const struct timesync *t);

/* NULL: not listed. */
struct peer *state_peer(struct timesync *t, uint32_t id);

/* What a broken clock shows, ours or the peer's, is told, and bursts are asked
 * for it, a few times only. */
bool state_is_news(const struct timesync *t, int64_t raw_ns,
		   const struct peer *peer);

/* In a mesh, the carrier's raw clock has just jumped against ours, and the clocks
 * of a majority have not. They count without a claim: a node withdraws its claim
 * when it sees that jump. */
bool state_suspects_carrier(const struct timesync *t, int64_t raw_ns);

/* The peer is a reference, and counts for their majority. A silent one does so
 * until another has answered since. Otherwise, when all fall silent, the old
 * answer of the last would decide alone. */
bool state_has_vote(const struct timesync *t, const struct peer *peer);

/* This is a node in the epoch of the references. A follower is none. */
bool state_keeps_utc(const struct timesync *t);

/* The raw instant at which void_after ends the bound. */
int64_t state_void_at_ns(const struct timesync *t);

/* Everybody but public servers is asked at once, in a burst. */
void state_hurry(struct timesync *t, int64_t raw_ns);

/* A public server is asked as soon as polling.h allows it. */
void state_hurry_public(struct peer *peer, int64_t raw_ns);

/* Both, for all peers. */
void state_hurry_all(struct timesync *t, int64_t raw_ns);

/* The peer at that index is a node, and was a relay when it last answered. */
bool state_is_relay(const struct timesync *t, uint32_t index);

#endif
