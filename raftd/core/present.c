/* Keeps this node's own lower and upper bound for the present cluster time (its
 * reckoning). Also chooses the cluster time from which a new leader continues.
 */
#include "raftd/core/present.h"

#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"
#include "raftd/core/internal.h"

/* The voters' wall clocks are a little old when their votes arrive. So a new
 * leader uses its own if that is ahead of theirs by at most this much. */
#define WALL_AGREES_NS NS_PER_SEC

static int64_t steady_ns(const struct raft *raft)
{
	return raft->now.raw_ns + raft->now.slept_ns;
}

static struct raft_reckoning known_now(const struct raft *raft)
{
	return reckoning_at(raft->present.known, steady_ns(raft),
			    raft->present.rates, &raft->config);
}

static void learn(struct raft *raft, struct raft_reckoning news)
{
	news.steady_ns = steady_ns(raft);
	raft->present.known = reckoning_merge(known_now(raft), news);
}

static struct raft_reckoning at_least(uint64_t epoch, int64_t ts_ns)
{
	return (struct raft_reckoning){
		.trust = RAFT_TRUST_AT_LEAST,
		.epoch = epoch,
		.time = {ts_ns, ts_ns},
	};
}

static bool has_page(const struct raft *raft)
{
	return raft->now.usable && raft->now.epoch != 0 &&
	       !interval_is_empty(raft->now.cluster);
}

static int64_t wall_ns(const struct raft *raft)
{
	return raft->now.utc_ns != 0 ? raft->now.utc_ns : raft->now.wall_ns;
}

void raft_memo(const struct raft *raft, struct raft_memo *memo)
{
	*memo = (struct raft_memo){.known = known_now(raft)};
}

static void load_memo(struct raft *raft, const struct raft_memo *memo,
		      bool same_boot)
{
	struct raft_reckoning *known = &raft->present.known;

	if (memo->known.trust == RAFT_TRUST_NONE ||
	    !reckoning_makes_sense(&memo->known) ||
	    memo->known.epoch > raft->term)
		return;
	if (!same_boot || memo->known.steady_ns < 0 ||
	    memo->known.steady_ns > steady_ns(raft) + RAFT_SLEEP_UNSEEN_NS) {
		learn(raft,
		      at_least(memo->known.epoch, memo->known.time.low_ns));
		return;
	}
	/* Widen the interval that the previous run saved, because each process
	 * measures the machine's suspended time with an error of its own. */
	*known = memo->known;
	known->time.high_ns += RAFT_SLEEP_UNSEEN_NS;
	reckoning_doubt(known);
}

void present_load(struct raft *raft, const struct raft_restart *restart)
{
	/* Start at a random number, so that answers to an earlier run of this
	 * node do not match. */
	raft->present.question = raft->config.seed >> 1;
	raft->present.answered = true;
	raft->present.rates.loss_ppb = raft->config.max_rate_ppb;
	raft->present.rates.gain_ppb = raft->config.max_rate_ppb;
	load_memo(raft, &restart->memo, restart->same_boot);
	present_take_stamp(raft, log_last_stamp(&raft->log));
}

/* `rates` limits how fast a leader's clock may drift from ours. Raises those
 * limits if timesyncd has measured a drift that is surely above the configured
 * max_rate_ppb. The limits never fall again, because the same node may lead
 * again. */
static void widen_rates(struct reckoning_rates *rates,
			const struct raft_now *now)
{
	const int64_t loss_ppb = (int64_t)now->growth_ppb - now->drift_ppb;
	const int64_t gain_ppb = (int64_t)now->growth_ppb + now->drift_ppb;

	if (loss_ppb >= 0 && gain_ppb >= 0)
		return;
	rates->loss_ppb = MAX(rates->loss_ppb, loss_ppb);
	rates->gain_ppb = MAX(rates->gain_ppb, gain_ppb);
}

void present_take_now(struct raft *raft, bool disrupted, bool slept)
{
	struct present *present = &raft->present;

	if (has_page(raft))
		widen_rates(&present->rates, &raft->now);
	if (disrupted) {
		reckoning_doubt(&present->known);
		present->disrupted = true;
	}
	if (slept && reckoning_is_bounded(&present->known))
		present->known.time.high_ns += RAFT_SLEEP_UNSEEN_NS;
	if (raft->role != RAFT_LEADER && has_page(raft) &&
	    raft->now.epoch <= raft->term)
		learn(raft, (struct raft_reckoning){
				    .trust = RAFT_TRUST_SURE,
				    .epoch = raft->now.epoch,
				    .time = raft->now.cluster,
			    });
}

void present_take_stamp(struct raft *raft, struct raft_stamp stamp)
{
	struct raft_reckoning reached = at_least(stamp.epoch, stamp.ts_ns);

	if (stamp.epoch == 0 || !reckoning_makes_sense(&reached))
		return;
	learn(raft, at_least(stamp.epoch, stamp.ts_ns - TIMESTAMP_LEAD_MAX_NS));
}

/* ---- questions and answers ---- */

static void begin_question(struct raft *raft)
{
	struct present *present = &raft->present;

	present->question++;
	present->asked_term = raft->term;
	present->asked_steady_ns = steady_ns(raft);
	present->answered = false;
	present->disrupted = false;
}

void present_begin_campaign(struct raft *raft)
{
	begin_question(raft);
	raft->present.least_wall_ns = INT64_MAX;
}

void present_ask(struct raft *raft, struct raft_message *m)
{
	const struct present *present = &raft->present;

	if (m->type != RAFT_MSG_VOTE &&
	    (present->answered || present->disrupted ||
	     present->asked_term != raft->term))
		begin_question(raft);
	m->time.question = present->question;
	m->time.knows = reckoning_is_bounded(&present->known) &&
			present->known.epoch == raft->term;
}

void present_answer_candidate(const struct raft *raft,
			      const struct raft_message *request,
			      struct raft_message *reply)
{
	struct raft_reckoning known = known_now(raft);

	reply->time.answers = request->time.question;
	reply->time.trust = known.trust;
	reply->time.epoch = known.epoch;
	reply->time.low_ns = known.time.low_ns;
	reply->time.high_ns = known.time.high_ns;
	reply->time.wall_ns =
		known.trust == RAFT_TRUST_NONE ? wall_ns(raft) : 0;
}

void present_answer_follower(struct raft *raft, struct raft_message *append)
{
	const struct present_asker *asker = &peer_meet(raft, append->to)->asker;
	const struct timeline *timeline = &raft->timeline;

	append->time.answers = asker->question;
	append->time.trust = RAFT_TRUST_SURE;
	append->time.epoch = timeline->epoch;
	append->time.low_ns = timestamp_at(timeline, raft->now.raw_ns);
	append->time.high_ns = timeline->ts_ns;
	if (asker->heard_raw_ns > timeline->raw_ns)
		append->time.high_ns =
			timestamp_at(timeline, asker->heard_raw_ns);
}

static void look_at_quorum(struct raft *raft)
{
	uint32_t knowing = 0;

	for (uint32_t i = 0; i < raft->members.count; i++)
		if (i == raft->self_position ||
		    raft->peers[i].asker.knows_term == raft->term)
			knowing |= 1u << i;
	raft->present.shown = members_is_quorum(&raft->members, knowing);
}

void present_hear_follower(struct raft *raft, const struct raft_message *m)
{
	struct present_asker *asker = &peer_meet(raft, m->from)->asker;

	if (m->time.question != asker->question) {
		asker->question = m->time.question;
		asker->heard_raw_ns = raft->now.raw_ns;
	}
	if (m->time.knows)
		asker->knows_term = raft->term;
	if (raft->role == RAFT_LEADER && !raft->present.shown)
		look_at_quorum(raft);
}

/* Returns the peer's answer to our question for the cluster time, advanced to
 * the present instant. If the answer gives no valid upper bound, the result is
 * only a lower bound. */
static struct raft_reckoning read_answer(const struct raft *raft,
					 const struct raft_message *m)
{
	const struct present *present = &raft->present;
	struct raft_reckoning reached = at_least(m->time.epoch, m->time.low_ns);
	struct raft_reckoning told = at_least(m->time.epoch, m->time.high_ns);

	told.trust = m->time.trust;
	if (told.trust == RAFT_TRUST_NONE || told.epoch > m->term ||
	    !reckoning_makes_sense(&told) || !reckoning_makes_sense(&reached))
		return (struct raft_reckoning){.trust = RAFT_TRUST_NONE};
	if (!reckoning_is_bounded(&told) || m->time.answers == 0 ||
	    m->time.answers != present->question)
		return reached;
	told.steady_ns = present->asked_steady_ns;
	told = reckoning_at(told, steady_ns(raft), raft->present.rates,
			    &raft->config);
	told.time.low_ns = m->time.low_ns;
	if (present->disrupted) {
		told.time.high_ns += RAFT_SLEEP_UNSEEN_NS;
		reckoning_doubt(&told);
	}
	return interval_is_empty(told.time) ? reached : told;
}

void present_hear_voter(struct raft *raft, const struct raft_message *m)
{
	struct present *present = &raft->present;
	struct raft_reckoning told = at_least(0, m->time.wall_ns);

	learn(raft, read_answer(raft, m));
	if (m->time.wall_ns > 0 && reckoning_makes_sense(&told))
		present->least_wall_ns = MIN(present->least_wall_ns,
					     m->time.wall_ns - steady_ns(raft));
}

void present_hear_leader(struct raft *raft, const struct raft_message *m)
{
	struct present *present = &raft->present;
	struct raft_reckoning told = read_answer(raft, m);
	struct raft_reckoning known = known_now(raft);

	if (m->time.answers == present->question)
		present->answered = true;
	/* This node's own bounds for cluster time may contradict the leader's
	 * answer. The leader's clock defines cluster time, so our clock must
	 * then have jumped. Use the answer instead. */
	if (reckoning_is_bounded(&told) &&
	    known.time.low_ns > told.time.high_ns)
		present->known = told;
	else
		learn(raft, told);
}

/* ---- a new timeline ---- */

/* Returns the time at which a new cluster's timeline starts. Without UTC, that
 * is a time that the clocks of all voters in this election have reached. These
 * are a majority, so no minority can date the cluster ahead. */
static int64_t first_start_ns(const struct raft *raft)
{
	const int64_t own_ns = wall_ns(raft);
	const int64_t least_ns =
		units_add_sat(raft->present.least_wall_ns, steady_ns(raft));

	return raft->now.utc_ns != 0 || own_ns - WALL_AGREES_NS <= least_ns
		       ? own_ns
		       : least_ns;
}

int64_t present_start_ns(const struct raft *raft)
{
	const struct raft_reckoning known = known_now(raft);

	return known.trust == RAFT_TRUST_NONE ? first_start_ns(raft)
					      : known.time.high_ns;
}

void present_carry(struct raft *raft)
{
	CHECK(raft->timeline.epoch == raft->term);
	raft->present.known = (struct raft_reckoning){
		.trust = RAFT_TRUST_SURE,
		.carried = true,
		.epoch = raft->timeline.epoch,
		.steady_ns = steady_ns(raft),
		.time = {raft->timeline.ts_ns, raft->timeline.ts_ns},
	};
	look_at_quorum(raft);
}
