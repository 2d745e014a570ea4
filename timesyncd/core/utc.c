/* Follows UTC: weighs references against nodes, counts the votes on leap
 * seconds, and resumes the published clock after the references have stepped.
 */
#include "timesyncd/core/utc.h"

#include <string.h>

#include "timesyncd/core/forget.h"
#include "timesyncd/core/reference.h"
#include "timesyncd/core/state.h"
#include "timesyncd/core/vote.h"

static const struct interval nothing = {INT64_MAX, INT64_MIN};

static bool is_reference(const struct timesync *t, uint32_t index)
{
	return t->config.peer_gap_ns[index] > 0;
}

static struct select_voice own_voice(const struct timesync *t, int64_t raw_ns)
{
	if (!t->has_truth)
		return (struct select_voice){.heard = false};
	return (struct select_voice){
		.heard = true,
		.claim = bound_truth_at(&t->truth, raw_ns, t->rate),
	};
}

/* -- whom to believe ------------------------------------------------------- */

static bool is_silent(const struct peer *peer)
{
	return peer->misses >= REFERENCE_SILENT_MISSES;
}

static struct reference_roll call_roll(const struct timesync *t,
				       const struct select_voice *voices)
{
	struct reference_roll roll = {.least = t->config.min_references};

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];
		uint32_t bit = UINT32_C(1) << i;

		if (!is_reference(t, i))
			continue;
		if (t->config.peer_public[i] && t->polling.resting)
			roll.resting |= bit;
		else if (!voices[i].heard && !is_silent(peer))
			roll.awaited |= bit;
		else if (!voices[i].heard && state_has_vote(t, peer))
			roll.resting |= bit;
		if (is_silent(peer) && !voices[i].heard && peer->heard_ns != 0)
			roll.lost |= bit;
		if (peer->truechimer && !t->dispute.open)
			roll.trusted |= bit;
		if (peer->outvoted_ns != 0)
			roll.outvoted |= bit;
	}
	return roll;
}

static bool can_ask_references(const struct timesync *t)
{
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (is_reference(t, i) && !is_silent(&t->peers[i]))
			return true;
	return false;
}

/* Returns true if the node has no vote, because our references have outvoted it
 * (note_stale()). A relay votes again when we can ask no reference, because it
 * is then the only way to UTC. */
static bool is_stale(const struct timesync *t, uint32_t index)
{
	return !is_reference(t, index) && t->peers[index].outvoted_ns != 0 &&
	       (can_ask_references(t) || !state_is_relay(t, index));
}

/* Chooses a relay to follow. A relay is a node that gets UTC directly from
 * external references. Returns the index of the best relay, or -1 if no
 * majority of the relays agrees. The best relay's interval in `voices` is
 * replaced by the interval on which that majority agrees.
 *
 * A relay that contradicts our own last interval (`self`) may be broken. It is
 * ignored, unless this node has no references with which to check it.
 */
static int choose_relay(const struct timesync *t,
			const struct select_voice *self,
			struct select_voice *voices)
{
	static const struct reference_roll all_heard = {0};
	struct select_voice relays[TIMESYNC_PEERS_MAX];
	int64_t marks[TIMESYNC_PEERS_MAX];
	bool checks = self->heard && can_ask_references(t);
	int chosen;

	if (checks && t->dispute.by_reference)
		return -1;
	for (uint32_t i = 0; i < t->peer_count; i++) {
		relays[i] = voices[i];
		marks[i] = voices[i].heard && state_is_relay(t, i) &&
			   !is_stale(t, i) &&
			   (!checks ||
			    interval_meets(self->claim, voices[i].claim));
	}
	chosen = reference_choose(relays, marks, t->peer_count, &all_heard);
	if (chosen >= 0)
		voices[chosen] = relays[chosen];
	return chosen;
}

/* Copies `voices` to `witnesses`, for a vote on whether the other nodes
 * contradict our references. Only nodes that get UTC directly from references
 * keep their intervals. The remaining nodes only copy each other's time, so
 * they could go on confirming a time that no reference gives any more. They
 * still count as voters, but get an empty interval. */
static void find_witnesses(const struct timesync *t,
			   const struct select_voice *voices,
			   struct select_voice *witnesses)
{
	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		witnesses[i] = voices[i];
		if (is_reference(t, i) ||
		    (voices[i].heard && peer->clock.stratum <= 2))
			continue;
		witnesses[i].claim = nothing;
		witnesses[i].heard = peer->chosen && peer->heard_ns != 0 &&
				     schedule_is_reachable(&peer->schedule);
	}
}

/* Returns true if most nodes have lost their error bound through a disruption
 * of their clock, such as a pause. Such nodes must not wait for each other to
 * confirm the time. */
static bool most_are_disrupted(const struct timesync *t)
{
	uint32_t nodes = 1, disrupted = 1;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (is_reference(t, i) || !peer->chosen)
			continue;
		nodes++;
		disrupted += peer->heard_ns >= t->trust_since_ns &&
			     peer->clock.quality == TIMESYNC_DISRUPTED;
	}
	return disrupted > nodes / 2;
}

struct weighed {
	struct utc_verdict verdict;
	/* The interval for UTC on which most nodes agree, if it contradicts
	 * this node's time servers; otherwise empty. */
	struct interval against;
	/* True if the sources contradict our own last interval. */
	bool stepped;
};

/* Finds the time on which the sources agree. `voices` has each source's
 * interval for UTC. If reference >= 0, that source is trusted, and all sources
 * that contradict it are ignored. */
static struct select_result select_under(const struct timesync *t,
					 const struct select_voice *self,
					 const struct select_voice *voices,
					 uint32_t count, int reference)
{
	struct select_voice loyal[TIMESYNC_PEERS_MAX];

	for (uint32_t i = 0; i < count; i++) {
		loyal[i] = voices[i];
		loyal[i].heard &= !is_stale(t, i);
		if (reference >= 0 && loyal[i].heard)
			loyal[i].heard = interval_meets(
				voices[i].claim, voices[reference].claim);
	}
	return vote_judge(t, self, loyal, reference);
}

/* Checks that the references really agree. While our clock's rate is hardly
 * known, their intervals widen so fast with age that any two soon overlap. So
 * this widens the intervals again, assuming only the likely rate. Returns false
 * if no majority agrees then. */
static bool likely_agree(const struct timesync *t, int64_t raw_ns,
			 const struct select_voice *voices,
			 const struct reference_roll *roll)
{
	const struct rate_range likely = {
		t->ageing.likely_ppb - t->limits.rho_ppb,
		t->ageing.likely_ppb + t->limits.rho_ppb};
	struct select_voice narrow[TIMESYNC_PEERS_MAX];

	if (t->utc.backed ||
	    rate_width_ppb(t->rate) < 2 * rate_width_ppb(likely))
		return true;
	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct bound_witness *claim = &t->peers[i].claim.witness;

		narrow[i] = voices[i];
		if (voices[i].heard)
			narrow[i].claim = leap_cover(
				&t->utc.leap,
				bound_truth_at(claim, raw_ns, likely),
				claim->measured_ns);
	}
	return reference_choose(narrow, t->config.peer_gap_ns, t->peer_count,
				roll) >= 0;
}

/* Decides which references or nodes to believe about UTC. Changes no state of
 * the core, only `voices`. */
static struct weighed weigh(const struct timesync *t, int64_t raw_ns,
			    struct select_voice *voices)
{
	const int64_t *gap_ns = t->config.peer_gap_ns;
	struct select_voice witnesses[TIMESYNC_PEERS_MAX];
	struct select_voice self = own_voice(t, raw_ns);
	struct weighed got = {.verdict.denied = -1, .against = nothing};
	struct reference_roll roll = call_roll(t, voices);
	uint32_t count = t->peer_count;
	int chosen;

	for (uint32_t i = 0; i < count; i++)
		if (voices[i].heard)
			voices[i].claim = leap_cover(
				&t->utc.leap, voices[i].claim,
				t->peers[i].claim.witness.measured_ns);
	if (!likely_agree(t, raw_ns, voices, &roll))
		for (uint32_t i = 0; i < count; i++)
			voices[i].heard &= !is_reference(t, i);
	chosen = reference_choose(voices, gap_ns, count, &roll);
	find_witnesses(t, voices, witnesses);
	if (chosen >= 0 && t->peers[chosen].id != REFERENCE_SYSTEM_ID) {
		got.against =
			reference_opposition(witnesses, gap_ns, count, chosen);
	} else if (chosen >= 0 &&
		   reference_denies_host(witnesses, gap_ns, count, chosen,
					 t->disrupted &&
						 !most_are_disrupted(t))) {
		voices[chosen].heard = false;
		got.verdict.denied = chosen;
		chosen = -1;
	}
	if (chosen < 0 && state_keeps_utc(t))
		chosen = choose_relay(t, &self, voices);
	got.verdict.reference = chosen;
	got.verdict.selected = select_under(t, &self, voices, count, chosen);
	got.stepped = got.verdict.selected.verdict == SELECT_SELF_BROKE ||
		      got.verdict.selected.verdict == SELECT_LEADER_BROKE ||
		      (chosen >= 0 && t->dispute.overruled);
	if (got.stepped) {
		self.heard = false;
		got.verdict.selected =
			select_under(t, &self, voices, count, chosen);
	}
	return got;
}

/* Marks the references that contradict the majority as outvoted. Intervals
 * widen with age, so such a reference's old interval soon overlaps UTC again.
 * The reference therefore stays outvoted until a new answer of it agrees. */
static void note_outvoted(struct timesync *t, int64_t raw_ns,
			  const struct select_voice *voices,
			  struct weighed *got)
{
	struct select_result *selected = &got->verdict.selected;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct peer *peer = &t->peers[i];

		if (!is_reference(t, i) ||
		    !peer_bears_witness(peer, t->epoch.number, raw_ns))
			continue;
		if (!interval_meets(voices[i].claim, selected->truth)) {
			if (got->verdict.reference >= 0)
				peer->outvoted_ns = raw_ns;
		} else if (peer->heard_ns > peer->outvoted_ns || got->stepped ||
			   (int)i == got->verdict.reference) {
			peer->outvoted_ns = 0;
		} else if ((selected->agreeing_mask >> i & 1) != 0) {
			selected->agreeing_mask &= ~(UINT32_C(1) << i);
			selected->agreeing_count--;
		}
	}
}

/* Marks the nodes whose time our servers have refuted as outvoted: those that
 * contradict the servers, and after a step those that shared our old time. All
 * nodes may have been paused together, so even most of them can be wrong.
 *
 * A later overlap clears the mark only if our rate is confirmed. Until then our
 * interval widens so fast that it soon covers their wrong time again. A jump of
 * the node's own time clears the mark too (peer.c). */
static void note_stale(struct timesync *t, int64_t raw_ns,
		       const struct select_voice *voices,
		       const struct weighed *got)
{
	const int chosen = got->verdict.reference;

	if (chosen < 0)
		return;

	const bool by_servers = is_reference(t, (uint32_t)chosen) &&
				t->peers[chosen].id != REFERENCE_SYSTEM_ID;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct peer *node = &t->peers[i];
		const bool differs =
			voices[i].heard &&
			!interval_meets(voices[i].claim,
					got->verdict.selected.truth);

		if (is_reference(t, i))
			continue;
		if (differs || (got->stepped && !node->party.dissents)) {
			if (by_servers)
				node->outvoted_ns = raw_ns;
		} else if (got->stepped ||
			   (t->ageing.stage == AGEING_CONFIRMED &&
			    voices[i].heard &&
			    node->heard_ns > node->outvoted_ns)) {
			node->outvoted_ns = 0;
		}
	}
}

/* -- leap seconds ---------------------------------------------------------- */

enum voters { VOTERS_REFERENCES, VOTERS_RELAYS, VOTERS_NODES };

static bool has_vote(const struct timesync *t, uint32_t index, bool heard,
		     enum voters who)
{
	if (who == VOTERS_REFERENCES)
		return is_reference(t, index) &&
		       (heard || !is_silent(&t->peers[index]));
	if (who == VOTERS_RELAYS)
		return heard && state_is_relay(t, index);
	return heard && !is_reference(t, index);
}

/* Sets *kind to the leap second that most of the voters `who` announce. Returns
 * false if there is no majority. */
static bool count_votes(const struct timesync *t,
			const struct select_voice *voices, enum voters who,
			enum timesync_leap *kind)
{
	static const enum timesync_leap kinds[] = {
		TIMESYNC_LEAP_NONE, TIMESYNC_LEAP_INSERT, TIMESYNC_LEAP_DELETE};

	for (size_t k = 0; k < sizeof(kinds) / sizeof(kinds[0]); k++) {
		uint32_t voters = 0, votes = 0;

		for (uint32_t i = 0; i < t->peer_count; i++) {
			if (!has_vote(t, i, voices[i].heard, who))
				continue;
			voters++;
			votes += voices[i].heard &&
				 t->peers[i].clock.leap == kinds[k];
		}
		*kind = kinds[k];
		if (votes > voters / 2)
			return true;
	}
	return false;
}

static bool has_references(const struct timesync *t)
{
	for (uint32_t i = 0; i < t->peer_count; i++)
		if (is_reference(t, i))
			return true;
	return false;
}

/* Decides whether a leap second is announced. The references vote first. If
 * they have no majority, the nodes that have references of their own (relays)
 * vote. If those have none either, all nodes vote.
 *
 * The other nodes cannot withdraw a leap second that this node's own references
 * have announced. The reason is that a node also votes "no leap second" if it
 * has not heard of the leap second.
 */
static void take_votes(struct timesync *t, const struct select_voice *voices,
		       int64_t utc_ns)
{
	static const char *const news[] = {
		[TIMESYNC_LEAP_NONE] = "the leap second was withdrawn",
		[TIMESYNC_LEAP_INSERT] =
			"a leap second will be inserted at midnight UTC",
		[TIMESYNC_LEAP_DELETE] =
			"a leap second will be deleted at midnight UTC",
	};
	enum timesync_leap kind;
	bool decided = count_votes(t, voices, VOTERS_REFERENCES, &kind) ||
		       (count_votes(t, voices, VOTERS_RELAYS, &kind) &&
			(kind != TIMESYNC_LEAP_NONE || t->polling.resting ||
			 (!has_references(t) && state_keeps_utc(t)))) ||
		       (count_votes(t, voices, VOTERS_NODES, &kind) &&
			(kind != TIMESYNC_LEAP_NONE || !has_references(t)));

	if (decided && leap_announce(&t->utc.leap, kind, utc_ns))
		story(&t->config.story, "%s", news[t->utc.leap.armed]);
}

static void open_window(struct timesync *t, int64_t raw_ns, int64_t offset_ns)
{
	if (leap_open(&t->utc.leap, raw_ns, offset_ns) && t->has_truth)
		t->truth.truth = leap_cover(&t->utc.leap, t->truth.truth,
					    t->truth.measured_ns);
}

static void heed_leap(struct timesync *t, int64_t raw_ns,
		      const struct select_voice *voices)
{
	struct select_voice copy[TIMESYNC_PEERS_MAX];
	struct select_voice known = own_voice(t, raw_ns);

	if (!known.heard) {
		memcpy(copy, voices, t->peer_count * sizeof(*copy));
		struct select_result got =
			weigh(t, raw_ns, copy).verdict.selected;

		if (got.verdict != SELECT_AGREED)
			return;
		known.claim = got.truth;
	}
	/* open_window() begins to handle a leap second that is due. It is
	 * called before the vote too, because sources stop announcing the leap
	 * second after midnight. If this daemon was stalled past midnight, the
	 * vote would otherwise withdraw the leap second. */
	open_window(t, raw_ns, interval_middle_ns(known.claim));
	take_votes(t, voices, raw_ns + interval_middle_ns(known.claim));
	open_window(t, raw_ns, interval_middle_ns(known.claim));
	if (leap_close(&t->utc.leap, raw_ns, &t->truth.truth)) {
		story(&t->config.story, "the leap second is over");
		t->ageing.gauge.marked = false;
		/* Forget which sources agreed before the leap. Otherwise a
		 * source that ignores the leap second would contradict us now,
		 * and look like a sign that this machine was paused
		 * (dispute.h). */
		for (uint32_t i = 0; i < t->peer_count; i++)
			t->peers[i].party.agreed = false;
		state_hurry_all(t, raw_ns);
	}
}

/* -- the line -------------------------------------------------------------- */

/* Records in seen_ns the latest time that readers may have got from the
 * published clock. Returns true if readers can use that clock now, because it
 * has a bound. */
static bool note_seen(struct timesync *t, int64_t raw_ns)
{
	int64_t last_ns = t->clock.void_after_ns - 1;
	struct interval at = timesync_clock_at(
		&t->clock, raw_ns < last_ns ? raw_ns : last_ns);

	/* Ignore the published clock if it does not show UTC. That happens on a
	 * host whose sources have lost UTC; it shows the cluster's own time
	 * instead. Its return to UTC may go back in time, because readers are
	 * told of the jump. */
	if (interval_is_empty(at) || t->clock.epoch != t->epoch.number)
		return false;
	if (interval_middle_ns(at) > t->utc.seen_ns)
		t->utc.seen_ns = interval_middle_ns(at);
	return raw_ns <= last_ns;
}

/* Returns true while a large step of UTC is not believed yet; `wild` means that
 * such a step is seen now. The step must last for UTC_CONFIRM_NS, and a later
 * answer must confirm it. */
static bool waits(struct utc *utc, int64_t raw_ns, int64_t heard_ns, bool wild)
{
	if (wild && !utc->wild)
		utc->wild_since_ns = raw_ns;
	utc->wild = wild;
	return wild && (raw_ns - utc->wild_since_ns < UTC_CONFIRM_NS ||
			heard_ns <= utc->wild_since_ns);
}

static bool is_within(const struct discipline *line, int64_t raw_ns,
		      struct interval aim)
{
	return line->started &&
	       interval_contains(aim, discipline_offset_at(line, raw_ns));
}

static void resume_line(struct timesync *t, int64_t raw_ns, int reference,
			struct interval aim)
{
	struct discipline *line = &t->discipline;
	struct utc *utc = &t->utc;
	int64_t heard_ns =
		reference >= 0 ? t->peers[reference].heard_ns : raw_ns;
	int64_t floor_ns = utc->seen_ns - raw_ns;
	bool far_back = floor_ns - aim.high_ns > UTC_STANDSTILL_NS;
	bool far_ahead = line->started &&
			 aim.low_ns - discipline_offset_at(line, raw_ns) >
				 UTC_FORWARD_SURE_NS;

	if (waits(utc, raw_ns, heard_ns, far_back || far_ahead)) {
		if (far_ahead)
			return;
	} else if (far_back) {
		story(&t->config.story,
		      "cluster time steps back by %.3f s, which is too long to "
		      "wait for; readers see a disruption",
		      (double)(floor_ns - aim.high_ns) / 1e9);
		t->clock.steps_back++;
		utc->seen_ns = 0;
		floor_ns = INT64_MIN;
	}
	if (floor_ns > aim.high_ns + DISCIPLINE_NEAR_NS)
		floor_ns += DISCIPLINE_LAG_NS;
	if (floor_ns <= aim.low_ns)
		discipline_restart(line);
	/* If the published clock already lies in the allowed range, keep it. It
	 * is a better estimate than the middle of a wide interval. */
	else if (!is_within(line, raw_ns,
			    (struct interval){floor_ns, aim.high_ns}))
		discipline_resume(line, raw_ns,
				  floor_ns > interval_middle_ns(aim)
					  ? floor_ns
					  : interval_middle_ns(aim));
}

static void tell_step(struct timesync *t, int64_t raw_ns, struct interval truth)
{
	int64_t by_ns = interval_middle_ns(truth) -
			interval_middle_ns(own_voice(t, raw_ns).claim);

	if (relapse_note(&t->utc.steps, raw_ns))
		story(&t->config.story, "the reference time steps repeatedly");
	else if (!relapse_is_habit(&t->utc.steps, raw_ns))
		story(&t->config.story,
		      "the reference time has stepped by %+.6f s: following it",
		      (double)by_ns / 1e9);
}

/* Restarts the measurement of the references' rates after a step. A reference
 * whose rate was not known yet would mistake the step for a rate. */
static void forget_rates(struct timesync *t)
{
	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct peer *peer = &t->peers[i];

		if (!is_reference(t, i))
			continue;
		if (peer->party.dissents)
			filter_keep_newest(&peer->filter);
		else
			peer->filter.gauge.marked = false;
	}
}

/* Recomputes selected->truth after UTC has stepped. Each source's interval was
 * extrapolated to the present with the rate from before the step. But the rate
 * may have changed too. So this extrapolates them again with t->rate, which now
 * allows any rate. */
static void widen_for_any_rate(const struct timesync *t, int64_t raw_ns,
			       struct select_result *selected)
{
	struct select_voice voices[TIMESYNC_PEERS_MAX] = {0};

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct bound_witness *claim = &t->peers[i].claim.witness;

		voices[i].heard = (selected->agreeing_mask >> i & 1) != 0;
		if (voices[i].heard)
			voices[i].claim = leap_cover(
				&t->utc.leap,
				bound_truth_at(claim, raw_ns, t->rate),
				claim->measured_ns);
	}

	struct reference_roll roll = call_roll(t, voices);
	int chosen = reference_choose(voices, t->config.peer_gap_ns,
				      t->peer_count, &roll);

	if (chosen >= 0)
		selected->truth = voices[chosen].claim;
}

struct utc_verdict utc_judge(struct timesync *t, int64_t raw_ns,
			     struct select_voice *voices)
{
	bool is_read = note_seen(t, raw_ns) && t->discipline.started;

	heed_leap(t, raw_ns, voices);

	struct weighed got = weigh(t, raw_ns, voices);
	struct select_result *selected = &got.verdict.selected;
	int chosen = got.verdict.reference;

	t->utc.backed = chosen >= 0 && selected->verdict == SELECT_AGREED;
	t->utc.relay = t->utc.backed && !is_reference(t, (uint32_t)chosen)
			       ? t->peers[chosen].id
			       : 0;
	if (selected->verdict != SELECT_AGREED &&
	    selected->verdict != SELECT_ALONE)
		return got.verdict;
	note_outvoted(t, raw_ns, voices, &got);
	note_stale(t, raw_ns, voices, &got);
	if (got.stepped) {
		tell_step(t, raw_ns, selected->truth);
		polling_note_step(t, raw_ns);
		forget_rates(t);
		forget_truth(t);
		if (chosen >= 0)
			widen_for_any_rate(t, raw_ns, selected);
	}
	if (got.verdict.reference >= 0 &&
	    !relapse_is_habit(&t->relapse, raw_ns))
		t->disrupted = false;

	struct interval aim = leap_aim(&t->utc.leap, raw_ns, selected->truth);

	/* The published clock must not jump while readers can use it. It need
	 * not jump either if it still lies within `aim`, and neither the
	 * references nor the nodes that relay them have a majority. */
	if (is_read ||
	    (chosen < 0 && is_within(&t->discipline, raw_ns, aim) &&
	     (state_keeps_utc(t) || selected->verdict == SELECT_ALONE)))
		t->utc.wild = false;
	else
		resume_line(t, raw_ns, got.verdict.reference, aim);
	discipline_aim(&t->discipline, aim);
	/* got.against is the interval of most nodes if it contradicts our
	 * servers; otherwise it is empty. Either the servers have stepped and
	 * those nodes have not asked since, or the servers mislead this node
	 * alone. Widen the bound to cover both cases. */
	if (got.against.low_ns < selected->truth.low_ns)
		selected->truth.low_ns = got.against.low_ns;
	if (got.against.high_ns > selected->truth.high_ns)
		selected->truth.high_ns = got.against.high_ns;
	return got.verdict;
}

void utc_published(struct timesync *t, int64_t raw_ns)
{
	t->clock.leap = TIMESYNC_LEAP_NONE;
	if (!t->has_truth)
		return;
	leap_mark(&t->utc.leap, own_voice(t, raw_ns).claim, &t->clock);
	if (t->clock.quality != TIMESYNC_UNSYNCED || !t->discipline.catching_up)
		return;
	t->why = t->utc.wild
			 ? "the reference time has stepped far: waiting for "
			   "further answers"
			 : "the reference time has stepped: the clock is "
			   "more than one second from it";
}
