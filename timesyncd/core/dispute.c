/* Handles a "dispute": a time source that used to agree gives a time outside
 * our error bound, so all sources are asked again. */
#include "timesyncd/core/dispute.h"

#include <inttypes.h>
#include <sys/param.h>

#include "timesyncd/core/state.h"

#define WAIT_LEAST_NS (64 * NS_PER_SEC)
#define WAIT_MOST_NS  (256 * WAIT_LEAST_NS)

static bool is_reference(const struct timesync *t, const struct peer *peer)
{
	return t->config.peer_gap_ns[peer - t->peers] > 0;
}

static struct interval claim_at(const struct timesync *t,
				const struct bound_witness *claim,
				int64_t raw_ns)
{
	return leap_cover(&t->utc.leap, bound_truth_at(claim, raw_ns, t->rate),
			  claim->measured_ns);
}

/* Makes the peer's last answer invalid, and asks the peer again. */
static void recall(struct timesync *t, struct peer *peer, int64_t raw_ns)
{
	peer->party.recalled |= peer->claim.valid;
	peer->claim.valid = false;
	peer->schedule.next_ns = MIN(peer->schedule.next_ns, raw_ns);
	if (t->config.peer_public[peer - t->peers] &&
	    !peer->schedule.outstanding)
		state_hurry_public(peer, raw_ns);
}

/* Opens a dispute, because `source` contradicts our error bound. An answer
 * stays valid only if its request left with that of `source`, or later. A pause
 * may lie between an earlier request and the answer of `source`. */
static void open_dispute(struct timesync *t, const struct peer *source,
			 int64_t asked_ns, int64_t raw_ns)
{
	t->dispute.open = true;
	t->dispute.by_reference = is_reference(t, source);
	t->dispute.source = source->id;
	t->dispute.claim = source->claim.witness;
	t->dispute.round_ns = t->dispute.by_reference
				      ? MIN(asked_ns, source->schedule.sent_ns)
				      : 0;
	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct peer *peer = &t->peers[i];

		if (peer->heard_ns < asked_ns ||
		    peer->schedule.sent_ns < t->dispute.round_ns)
			recall(t, peer, raw_ns);
	}
	if (!state_is_news(t, raw_ns, source))
		return;
	story(&t->config.story,
	      "node %" PRIu32 " contradicts the bound: asking all sources",
	      source->id);
	state_hurry(t, raw_ns);
}

/* Call it for a peer that contradicts our error bound. Returns true if that may
 * open a dispute, in which all sources are asked again. On a node, a
 * contradiction by the leader opens no dispute, because it ends the state
 * SYNCED anyway (select.h). */
static bool may_open(const struct timesync *t, const struct peer *peer,
		     int64_t raw_ns)
{
	const struct dispute_party *party = &peer->party;

	if (t->dispute.open &&
	    (t->dispute.by_reference || !is_reference(t, peer)))
		return false;
	return party->agreed &&
	       (t->config.follows || peer->id != t->epoch.leader) &&
	       (party->wait_ns == 0 ||
		raw_ns - party->lost_ns >= party->wait_ns);
}

static bool most_references_dissent(const struct timesync *t)
{
	uint32_t voters = 0, against = 0;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (!state_has_vote(t, peer))
			continue;
		voters++;
		against += peer->claim.valid && peer->party.dissents &&
			   peer->outvoted_ns == 0;
	}
	return against > 1 && 2 * against > voters;
}

void dispute_note_answer(struct timesync *t, struct peer *peer,
			 int64_t asked_ns, int64_t raw_ns)
{
	struct dispute_party *party = &peer->party;

	if (!peer->claim.valid || peer->claim.epoch != t->epoch.number ||
	    t->epoch.carried)
		return;
	party->dissents =
		t->has_truth &&
		!interval_meets(claim_at(t, &peer->claim.witness, raw_ns),
				bound_truth_at(&t->truth, raw_ns, t->rate));
	if (party->dissents && may_open(t, peer, raw_ns))
		open_dispute(t, peer, asked_ns, raw_ns);
	party->agreed = !party->dissents;
	if (t->dispute.open && party->agreed && asked_ns < t->dispute.round_ns)
		recall(t, peer, raw_ns);
	/* If most references contradict us, our oscillator's rate may have
	 * changed, so forget the measured rate. Answers that are extrapolated
	 * at the old rate would never agree with each other. */
	if (!t->dispute.overruled && most_references_dissent(t)) {
		t->dispute.overruled = true;
		ageing_forget(t);
	}
}

bool dispute_defers(const struct timesync *t, uint32_t index)
{
	const struct peer *node = &t->peers[index];

	if (t->config.follows || !node->party.dissents || is_reference(t, node))
		return false;
	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (peer->party.recalled && peer->chosen && peer->misses == 0 &&
		    !(t->config.peer_public[i] && t->polling.resting))
			return true;
	}
	return false;
}

/* One source has contradicted our error bound, and all sources were asked
 * again. Returns true if their answers show that this source is wrong. If it is
 * an external reference, only other references count, because the nodes may
 * have been paused together with us. */
static bool is_refuted(const struct timesync *t, int64_t raw_ns)
{
	const struct dispute *dispute = &t->dispute;
	uint32_t backing = 0, against = 0;

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (!peer_bears_witness(peer, t->epoch.number, raw_ns) ||
		    (dispute->by_reference && !is_reference(t, peer)))
			continue;
		if (peer->party.dissents)
			against++;
		else if (peer->outvoted_ns == 0)
			backing += !interval_meets(
				claim_at(t, &peer->claim.witness, raw_ns),
				claim_at(t, &dispute->claim, raw_ns));
	}
	return !dispute->overruled && backing >= MAX(against, 1);
}

void dispute_settle(struct timesync *t, int64_t raw_ns, bool confirmed)
{
	if (!t->dispute.open || !(confirmed || is_refuted(t, raw_ns)))
		return;

	struct peer *source = state_peer(t, t->dispute.source);
	/* In an outage, our interval may widen until it covers the source's
	 * time. A source whose time the majority then confirms has not lost. */
	const bool was_right =
		confirmed &&
		interval_meets(claim_at(t, &t->dispute.claim, raw_ns),
			       bound_truth_at(&t->truth, raw_ns, t->rate));

	t->dispute = (struct dispute){0};
	if (source == NULL || was_right)
		return;

	struct dispute_party *party = &source->party;

	if (raw_ns - party->lost_ns > 2 * WAIT_MOST_NS)
		party->wait_ns = 0;
	party->wait_ns =
		MIN(MAX(4 * party->wait_ns, WAIT_LEAST_NS), WAIT_MOST_NS);
	party->lost_ns = raw_ns;
}

void dispute_drop(struct timesync *t)
{
	t->dispute = (struct dispute){0};
	for (uint32_t i = 0; i < t->peer_count; i++) {
		struct dispute_party *party = &t->peers[i].party;

		/* We have dropped our own interval for the time. So the sources
		 * that contradicted that interval were right, and now count as
		 * having agreed. A source that does not answer has taken
		 * neither side, so its `agreed` stays as it is. */
		party->agreed = party->dissents ||
				(party->agreed && t->peers[i].misses > 0);
		party->dissents = false;
	}
}

static void cover(struct interval *hull, struct interval other)
{
	hull->low_ns = MIN(hull->low_ns, other.low_ns);
	hull->high_ns = MAX(hull->high_ns, other.high_ns);
}

struct bound_witness dispute_cover(const struct timesync *t, int64_t raw_ns)
{
	struct bound_witness both = t->truth;

	if (!t->dispute.open)
		return both;

	both.truth = bound_truth_at(&both, raw_ns, t->rate);
	both.at_ns = raw_ns;
	cover(&both.truth, claim_at(t, &t->dispute.claim, raw_ns));
	/* The source that opened the dispute may be a liar, and a later one
	 * right. */
	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		if (is_reference(t, peer) && peer->claim.valid &&
		    peer->party.dissents && peer->outvoted_ns == 0)
			cover(&both.truth,
			      claim_at(t, &peer->claim.witness, raw_ns));
	}
	return both;
}
