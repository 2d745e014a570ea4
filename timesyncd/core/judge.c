/* Selects the peers whose times agree, and publishes the clock that results
 * from them. */
#include "timesyncd/core/judge.h"

#include <inttypes.h>
#include <sys/param.h>

#include "common/units.h"
#include "timesyncd/core/forget.h"
#include "timesyncd/core/pace.h"
#include "timesyncd/core/publication.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/schedule.h"
#include "timesyncd/core/select.h"
#include "timesyncd/core/vote.h"

/* The shared clock page is rewritten this often while a fast slew corrects a
 * large error. The published error bound then grows as fast as the slew moves
 * the clock. */
#define CATCH_UP_REFRESH_NS (100 * NS_PER_MS)
/* A source counts as distant if its stated error plus its path's delay reaches
 * this. Such a source alone would nearly use up BOUND_USABLE_NS, the limit for
 * a usable error bound. So that limit is raised for it. */
#define FAR_LEAST_NS (750 * NS_PER_MS)

static int leader_index(const struct timesync *t, int64_t raw_ns)
{
	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (peer->id == t->epoch.leader && peer->claim.exact &&
		    !dispute_defers(t, i) &&
		    peer_bears_witness(peer, t->epoch.number, raw_ns))
			return (int)i;
	}
	return -1;
}

static void hear(const struct timesync *t, int64_t raw_ns,
		 struct select_voice *self, struct select_voice *peers)
{
	*self = (struct select_voice){.heard = t->has_truth};
	if (t->has_truth)
		self->claim = bound_truth_at(&t->truth, raw_ns, t->rate);
	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		peers[i] = (struct select_voice){.heard = false};
		if (!peer_bears_witness(peer, t->epoch.number, raw_ns) ||
		    dispute_defers(t, i))
			continue;
		peers[i].heard = true;
		peers[i].claim =
			bound_truth_at(&peer->claim.witness, raw_ns, t->rate);
	}
}

static const char falseticker[] = "falseticker: disagrees with the majority";
static const char contradicted[] =
	"falseticker: most nodes contradict this host's clock";

bool judge_is_falseticker(const struct peer *peer)
{
	return peer->why == falseticker || peer->why == contradicted;
}

static const char *why_silent(const struct timesync *t, const struct peer *peer,
			      int64_t raw_ns)
{
	if (!peer->chosen)
		return "not among the max_peers asked now";
	if (t->polling.resting && t->config.peer_public[peer - t->peers])
		return "another node asks it for the cluster";
	if (peer->refusal != NULL)
		return peer->refusal;
	if (peer->schedule.answered == 0 && peer->schedule.timeouts > 0)
		return peer->rejected > 0 ? "does not answer"
					  : "has never answered";
	if (peer->heard_ns == 0)
		return peer->why;
	if (!schedule_is_reachable(&peer->schedule))
		return "does not answer";
	if (peer->party.recalled)
		return "asked again, because a source contradicted the bound";
	if (!peer->claim.valid)
		return "is not synchronised itself";
	if (peer->claim.epoch != t->epoch.number)
		return "follows another epoch";
	if (!peer_bears_witness(peer, t->epoch.number, raw_ns))
		return "not heard recently";
	if (t->polling.resting)
		return "the node that asks all servers is followed";
	return t->config.min_references > 1
		       ? "no majority of the servers agrees with it, or fewer "
			 "than min_peers"
		       : "no majority of the servers agrees with it";
}

static void name_voices(struct timesync *t, int64_t raw_ns,
			const struct select_voice *voices,
			uint32_t agreeing_mask)
{
	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct peer *peer = &t->peers[i];
		bool agrees = (agreeing_mask >> i & 1) != 0;
		bool lies = voices[i].heard && !agrees;

		/* Log a new falseticker, unless our own raw clock has jumped:
		 * we then cannot tell which peers are wrong. */
		if (lies && !t->disrupted && state_is_news(t, raw_ns, peer) &&
		    peer->why != falseticker)
			story(&t->config.story,
			      "node %" PRIu32 " is a falseticker", peer->id);
		peer->party.agreed |= agrees && !peer->truechimer;
		peer->truechimer = agrees;
		peer->party.agreed &= !lies;
		if (agrees)
			peer->why = "";
		else if (lies)
			peer->why = falseticker;
		else
			peer->why = why_silent(t, peer, raw_ns);
	}
}

static void keep_truth(struct timesync *t, int64_t raw_ns,
		       struct interval truth, const struct peer *guide)
{
	if (guide == NULL)
		return;
	if (!t->has_truth)
		t->majority_ns = raw_ns;
	t->has_truth = true;
	t->truth = guide->claim.witness;
	t->truth.at_ns = raw_ns;
	t->truth.truth = truth;
}

static void name_denied(struct timesync *t, int denied)
{
	if (denied != t->denied && denied >= 0)
		story(&t->config.story, "most nodes contradict this host's "
					"clock: not following it");
	t->denied = denied;
	if (denied >= 0)
		t->peers[denied].why = contradicted;
}

/* An external reference may be asked only at a certain minimum interval. Extend
 * patience_ns, the time for which its last answer counts, well beyond that
 * interval. Silence between two requests says nothing about the reference. */
static void allow_for_gaps(struct timesync *t)
{
	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct schedule *schedule = &t->peers[i].schedule;
		int64_t least_ns = t->config.peer_public[i]
					   ? POLLING_PATIENCE_NS
					   : 4 * t->config.peer_gap_ns[i];

		if (schedule->patience_ns < least_ns)
			schedule->patience_ns = least_ns;
	}
}

static const char *why_not_synced(const struct timesync *t, const char *few)
{
	if (t->dispute.open)
		return "a source contradicts the bound: asking all sources";
	return state_keeps_utc(t)
		       ? "no majority of the references answers and agrees"
		       : few;
}

/* Returns the part of our error bound that is due to distant sources of UTC and
 * their network paths; 0 if no source is distant. The limit for a usable bound
 * is raised by this much. */
static int64_t far_ns(const struct timesync *t)
{
	bool by_references = state_keeps_utc(t) && t->utc.relay == 0;
	int64_t most_ns = 0;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];
		const int64_t path_ns = MAX(peer->coarse_ns, peer->delay_ns);

		if (peer->truechimer &&
		    (t->config.peer_gap_ns[i] > 0) == by_references)
			most_ns = MAX(most_ns, peer->clock.bound_ns + path_ns);
	}
	most_ns = MIN(most_ns,
		      (t->truth.truth.high_ns - t->truth.truth.low_ns) / 2);
	if (t->epoch.number != REFERENCE_EPOCH || most_ns < FAR_LEAST_NS)
		return 0;
	return MIN(most_ns, BOUND_FAR_MAX_NS);
}

static void take_agreed(struct timesync *t, int64_t raw_ns,
			const struct select_result *got,
			const struct peer *guide)
{
	uint32_t sources = 1 + got->agreeing_count;
	bool confirmed = state_keeps_utc(t) ? t->utc.backed
					    : sources >= state_majority(t);

	keep_truth(t, raw_ns, got->truth, guide);
	if (confirmed) {
		t->majority_ns = raw_ns;
		t->clock.far_ns = far_ns(t);
		ageing_measure(t);
	}
	dispute_settle(t, raw_ns, confirmed);
	publication_measured(t, raw_ns, guide, sources,
			     why_not_synced(t, vote_why_few(t)));
	pace_set(t, guide);
}

static void follow(struct timesync *t, int64_t raw_ns)
{
	struct select_voice self, voices[TIMESYNC_PEERS_MAX] = {0};
	int leader = leader_index(t, raw_ns);
	int denied = -1;
	struct select_result got;

	hear(t, raw_ns, &self, voices);
	if (t->epoch.number == REFERENCE_EPOCH) {
		struct utc_verdict verdict = utc_judge(t, raw_ns, voices);

		got = verdict.selected;
		leader = verdict.reference;
		denied = verdict.denied;
	} else {
		got = vote_judge(t, &self, voices, leader);
		if (got.verdict == SELECT_SELF_BROKE &&
		    state_suspects_carrier(t, raw_ns))
			got.verdict = SELECT_LEADER_BROKE;
		if (got.verdict == SELECT_AGREED || got.verdict == SELECT_ALONE)
			discipline_aim(&t->discipline, got.truth);
	}
	name_voices(t, raw_ns, voices, got.agreeing_mask);
	name_denied(t, denied);
	ageing_derive(t, raw_ns, leader_index(t, raw_ns));

	const struct peer *guide =
		publication_guide(t, leader, voices, got.agreeing_mask);

	switch (got.verdict) {
	case SELECT_NOTHING:
		publication_none(t, raw_ns, "no source has given the time of this epoch yet");
		break;
	case SELECT_LEADER_BROKE:
		publication_none(t, raw_ns,
				 "the majority contradicts the leader");
		break;
	case SELECT_SELF_BROKE:
		if (!relapse_is_habit(&t->relapse, raw_ns))
			story(&t->config.story,
			      "the timeline was in [%" PRId64 ", %" PRId64
			      "], the others say [%" PRId64 ", %" PRId64 "]",
			      got.held.low_ns, got.held.high_ns, got.met.low_ns,
			      got.met.high_ns);
		forget_clock(t, raw_ns, "this node's clock is in the minority");
		publication_none(t, raw_ns, t->why);
		break;
	case SELECT_ALONE:
		dispute_settle(t, raw_ns, false);
		publication_measured(t, raw_ns, NULL, 1,
				     why_not_synced(t, "nobody answers"));
		break;
	case SELECT_AGREED:
		take_agreed(t, raw_ns, &got, guide);
		break;
	}
}

/* Publishes the clock while this node's raw clock defines the cluster's time.
 * The other nodes' answers only show whether they agree with it. If a majority
 * contradicts our time, our own clock has jumped. */
static void carry(struct timesync *t, int64_t raw_ns)
{
	struct select_voice self, voices[TIMESYNC_PEERS_MAX];
	uint32_t against = 0, agreeing_mask = 0;

	hear(t, raw_ns, &self, voices);
	for (uint32_t i = 0; i < t->peer_count; i++) {
		if (!voices[i].heard)
			continue;
		if (interval_contains(voices[i].claim, t->epoch.offset_ns))
			agreeing_mask |= UINT32_C(1) << i;
		else
			against++;
	}
	name_voices(t, raw_ns, voices, agreeing_mask);
	if (!t->disrupted && against >= state_majority(t))
		forget_clock(t, raw_ns,
			    "the majority contradicts this "
			    "node's clock");
	if (t->disrupted)
		publication_none(t, raw_ns, t->why);
	else
		publication_carried(t, raw_ns);
}

void judge_clock(struct timesync *t, int64_t raw_ns)
{
	t->refresh_ns = raw_ns + JUDGE_REFRESH_NS;
	allow_for_gaps(t);
	if (t->epoch.number == 0) {
		struct select_voice none[TIMESYNC_PEERS_MAX] = {0};

		name_voices(t, raw_ns, none, 0);
		publication_none(t, raw_ns,
				 t->config.follows
					 ? "no timeline yet: no source gives one"
					 : "no timeline yet: nobody carries it");
	} else if (t->epoch.broken) {
		publication_none(t, raw_ns, "the leader's clock is disrupted");
	} else if (t->epoch.carried) {
		carry(t, raw_ns);
	} else {
		follow(t, raw_ns);
		if (t->epoch.number == REFERENCE_EPOCH)
			utc_published(t, raw_ns);
		if (t->discipline.catching_up)
			t->refresh_ns = raw_ns + CATCH_UP_REFRESH_NS;
	}
}
