/* Advances and compares reckonings: a node's own intervals for cluster time. */
#include "raftd/core/reckoning.h"

#include "common/check.h"
#include "common/units.h"

/* The latest valid cluster time, in the year 2189. Decades can be added to it
 * without an overflow. */
#define RECKONING_TIME_MAX_NS (INT64_MAX / 4 * 3)

struct raft_reckoning reckoning_at(struct raft_reckoning reckoning,
				   int64_t steady_ns,
				   struct reckoning_rates rates,
				   const struct raft_config *config)
{
	int64_t elapsed_ns = steady_ns - reckoning.steady_ns;
	int64_t left_ns = config->holdover_ns - reckoning.age_ns;

	reckoning.steady_ns = steady_ns;
	if (reckoning.trust == RAFT_TRUST_NONE || elapsed_ns <= 0)
		return reckoning;
	reckoning.time = interval_shift(reckoning.time, elapsed_ns);
	if (!reckoning_is_bounded(&reckoning) || reckoning.carried)
		return reckoning;
	if (config->holdover_ns != 0 && elapsed_ns > left_ns) {
		elapsed_ns = left_ns > 0 ? left_ns : 0;
		reckoning_doubt(&reckoning);
	}
	reckoning.age_ns += elapsed_ns;
	reckoning.time.low_ns -=
		units_scale_ppb(elapsed_ns, rates.loss_ppb) + 1;
	reckoning.time.high_ns +=
		units_scale_ppb(elapsed_ns, rates.gain_ppb) + 1;
	return reckoning;
}

void reckoning_doubt(struct raft_reckoning *reckoning)
{
	if (reckoning->trust == RAFT_TRUST_SURE)
		reckoning->trust = RAFT_TRUST_DOUBTED;
}

static bool is_better(const struct raft_reckoning *a,
		      const struct raft_reckoning *b)
{
	if (reckoning_is_bounded(a) && reckoning_is_bounded(b) &&
	    a->epoch != b->epoch)
		return a->epoch > b->epoch;
	if (a->trust != b->trust)
		return a->trust > b->trust;
	return a->time.high_ns <= b->time.high_ns;
}

/* Returns true if `other` lies wholly after the interval `best`, and should
 * replace it. The later time normally wins: a machine that was paused has too
 * early a time, and does not know it. The exception is that `best` is sure and
 * `other` is not. */
static bool overrules(const struct raft_reckoning *other,
		      const struct raft_reckoning *best)
{
	if (best->trust == RAFT_TRUST_SURE && other->trust != RAFT_TRUST_SURE &&
	    best->epoch >= other->epoch)
		return false;
	return other->time.low_ns > best->time.high_ns;
}

struct raft_reckoning reckoning_merge(struct raft_reckoning a,
				      struct raft_reckoning b)
{
	bool first = is_better(&a, &b);
	struct raft_reckoning best = first ? a : b;
	struct raft_reckoning other = first ? b : a;

	CHECK(a.steady_ns == b.steady_ns);
	if (other.trust == RAFT_TRUST_NONE)
		return best;
	if (overrules(&other, &best) && reckoning_is_bounded(&best) &&
	    !reckoning_is_bounded(&other)) {
		/* `other` is only a lower bound for the time, but it lies above
		 * the whole interval `best`. So it serves as an upper bound for
		 * the time that `best` describes. Take the time of `other`, and
		 * mark the result as doubted. */
		best.time = other.time;
		best.carried = false;
		reckoning_doubt(&best);
		return best;
	}
	if (overrules(&other, &best)) {
		/* `other` has the later time, but may have an older epoch
		 * (leader's term). Give it the newer epoch. That is safe,
		 * because each leader's clock starts above the times of earlier
		 * leaders. */
		if (other.epoch < best.epoch) {
			other.epoch = best.epoch;
			other.carried = false;
		}
		return other;
	}
	if (other.epoch == best.epoch && other.trust == best.trust &&
	    interval_contains(best.time, other.time.low_ns))
		best.time.low_ns = other.time.low_ns;
	return best;
}

bool reckoning_makes_sense(const struct raft_reckoning *reckoning)
{
	return reckoning->trust <= RAFT_TRUST_SURE && reckoning->age_ns >= 0 &&
	       reckoning->time.low_ns >= -RECKONING_TIME_MAX_NS / 4 &&
	       reckoning->time.low_ns <= reckoning->time.high_ns &&
	       reckoning->time.high_ns <= RECKONING_TIME_MAX_NS;
}
