/* Decides whose time to believe: our own, the leader's, or the majority's. Uses
 * Marzullo's intersection; select.h lists the cases. */
#include "timesyncd/core/select.h"

#include <sys/param.h>

#include "common/check.h"
#include "timesyncd/core/marzullo.h"

/* The intervals that this node and its peers claim for the time, in one array
 * for marzullo_select(). Our own interval, if there is one, is first. */
struct bench {
	struct interval claims[TIMESYNC_PEERS_MAX + 1];
	/* Each peer's index in `claims`; -1 if the peer is not heard. */
	int claim_of_peer[TIMESYNC_PEERS_MAX];
	int claim_of_self;
	uint32_t count;
	/* The times that the claims do not rule out (marzullo_possible()). */
	struct interval possible;
	uint32_t voters;
};

static void seat(struct bench *bench, const struct select_voice *self,
		 const struct select_voice *peers, uint32_t peer_count,
		 uint32_t voters)
{
	CHECK(peer_count <= TIMESYNC_PEERS_MAX);
	bench->count = 0;
	bench->claim_of_self = -1;
	if (self->heard) {
		bench->claim_of_self = (int)bench->count;
		bench->claims[bench->count++] = self->claim;
	}
	for (uint32_t i = 0; i < peer_count; i++) {
		bench->claim_of_peer[i] = -1;
		if (!peers[i].heard)
			continue;
		bench->claim_of_peer[i] = (int)bench->count;
		bench->claims[bench->count++] = peers[i].claim;
	}
	bench->voters = MAX(voters, bench->count);
	bench->possible =
		marzullo_possible(bench->claims, bench->count, bench->voters);
}

static bool agrees(const struct selection *selection, int claim)
{
	return claim >= 0 && selection_has(selection, (uint32_t)claim);
}

static void decide(struct select_result *result, enum select_verdict verdict,
		   struct interval truth)
{
	result->verdict = verdict;
	result->truth = truth;
}

/* Records that our own interval contradicts `met`, the interval of the
 * others. */
static void blame_self(struct select_result *result, const struct bench *bench,
		       struct interval met)
{
	result->verdict = SELECT_SELF_BROKE;
	if (bench->claim_of_self >= 0)
		result->held = bench->claims[bench->claim_of_self];
	result->met = met;
}

static void judge_with_leader(struct select_result *result,
			      const struct bench *bench,
			      const struct selection *selection,
			      struct interval leader, bool leader_agrees)
{
	bool majority = !interval_is_empty(selection->interval);
	struct interval truth = leader;

	if (majority && !leader_agrees) {
		result->verdict = SELECT_LEADER_BROKE;
		return;
	}
	if (bench->claim_of_self >= 0)
		truth = interval_intersect(
			truth, bench->claims[bench->claim_of_self]);
	if (interval_is_empty(truth)) {
		blame_self(result, bench, leader);
		return;
	}
	decide(result, SELECT_AGREED, truth);
}

/* Returns true if the peers alone give a bound: at least half of the voters
 * agree, and so many cannot all be wrong. */
static bool founds(const struct bench *bench, const struct selection *selection)
{
	const bool enough = 2 * selection->truechimers >= bench->voters;

	CHECK(!enough || bench->possible.low_ns != MARZULLO_ANY.low_ns);
	return enough;
}

/* The majority of those who answer decides who agrees, and whether our own
 * interval is dropped. It may be a minority of the voters, so only
 * bench->possible founds or narrows the bound. */
static void judge_without_leader(struct select_result *result,
				 const struct bench *bench,
				 const struct selection *selection)
{
	bool majority = !interval_is_empty(selection->interval);

	CHECK(!majority ||
	      (bench->possible.low_ns <= selection->interval.low_ns &&
	       bench->possible.high_ns >= selection->interval.high_ns));
	if (bench->claim_of_self < 0) {
		if (majority && founds(bench, selection))
			decide(result, SELECT_AGREED, bench->possible);
		return;
	}

	struct interval own = bench->claims[bench->claim_of_self];

	if (!majority || bench->count == 1)
		decide(result, SELECT_ALONE, own);
	else if (agrees(selection, bench->claim_of_self))
		decide(result, SELECT_AGREED,
		       interval_intersect(own, bench->possible));
	else
		blame_self(result, bench, selection->interval);
}

static void count_agreeing(struct select_result *result,
			   const struct select_voice *peers,
			   uint32_t peer_count, struct interval with)
{
	for (uint32_t i = 0; i < peer_count; i++) {
		if (!peers[i].heard || !interval_meets(peers[i].claim, with))
			continue;
		result->agreeing_mask |= UINT32_C(1) << i;
		result->agreeing_count++;
	}
}

struct select_result select_undecided(const struct select_voice *self,
				      const struct select_voice *peers,
				      uint32_t peer_count)
{
	struct select_result result = {
		.verdict = self->heard ? SELECT_ALONE : SELECT_NOTHING,
		.truth = self->claim,
	};

	count_agreeing(&result, peers, peer_count,
		       self->heard ? self->claim : MARZULLO_ANY);
	result.agreeing_count = 0;
	return result;
}

struct select_result select_judge(const struct select_voice *self,
				  const struct select_voice *peers,
				  uint32_t peer_count, uint32_t voters,
				  int leader_index)
{
	const bool led = leader_index >= 0 && peers[leader_index].heard;
	struct select_result result = { .verdict = SELECT_NOTHING };
	struct selection selection;
	struct bench bench;

	seat(&bench, self, peers, peer_count, voters);
	selection = marzullo_select(bench.claims, bench.count);
	if (led)
		judge_with_leader(
			&result, &bench, &selection,
			peers[leader_index].claim,
			agrees(&selection, bench.claim_of_peer[leader_index]));
	else
		judge_without_leader(&result, &bench, &selection);
	if (result.verdict == SELECT_NOTHING || result.verdict == SELECT_ALONE)
		return select_undecided(self, peers, peer_count);
	if (result.verdict == SELECT_AGREED)
		count_agreeing(&result, peers, peer_count,
			       led ? result.truth
				   : interval_intersect(result.truth,
							selection.interval));
	return result;
}
