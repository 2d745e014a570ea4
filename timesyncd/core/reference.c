/* Finds the majority of the references. */
#include "timesyncd/core/reference.h"

#include <sys/param.h>

#include "common/check.h"
#include "timesyncd/core/marzullo.h"

static uint32_t count_of(uint32_t mask)
{
	return (uint32_t)__builtin_popcount(mask);
}

/* Returns true if the agreeing references are a majority that may decide.
 * agreeing, heard and all have one bit for each peer index. */
static bool decides(uint32_t agreeing, uint32_t heard, uint32_t all,
		    const struct reference_roll *roll)
{
	uint32_t voters = heard | roll->resting;

	if (count_of(agreeing) < roll->least)
		return false;
	if (count_of(agreeing) > count_of(all) / 2)
		return true;
	if ((agreeing & roll->trusted) == 0)
		voters |= roll->awaited;
	return (agreeing & ~roll->outvoted) != 0 &&
	       count_of(agreeing) > count_of(voters) / 2;
}

static int narrowest(const struct select_voice *voices, uint32_t count,
		     uint32_t among)
{
	int64_t narrowest_ns = INT64_MAX;
	int chosen = -1;

	for (uint32_t i = 0; i < count; i++) {
		if ((among >> i & 1) == 0 ||
		    voices[i].claim.high_ns - voices[i].claim.low_ns >=
			    narrowest_ns)
			continue;
		narrowest_ns = voices[i].claim.high_ns - voices[i].claim.low_ns;
		chosen = (int)i;
	}
	return chosen;
}

/* Returns the interval on which a majority of the references may agree. The
 * first `heard` elements of `claims` are the answers; each of the `absent`
 * references is assumed to agree with any time. Without that assumption, one
 * liar and one wide interval could form the majority. If most are absent, the
 * result covers all answers. */
static struct interval allow_for_absent(const struct interval *claims,
					uint32_t heard, uint32_t absent)
{
	return marzullo_possible(claims, heard, heard + MIN(absent, heard - 1));
}

int reference_choose(struct select_voice *voices, const int64_t *gap_ns,
		     uint32_t count, const struct reference_roll *roll)
{
	struct interval claims[TIMESYNC_PEERS_MAX] = { 0 };
	uint32_t index_of[TIMESYNC_PEERS_MAX];
	uint32_t all = 0, heard = 0, agreeing = 0, claim_count = 0;
	struct selection got;
	int chosen;

	CHECK(count <= TIMESYNC_PEERS_MAX);
	for (uint32_t i = 0; i < count; i++) {
		if (gap_ns[i] == 0)
			continue;
		all |= UINT32_C(1) << i;
		if (!voices[i].heard)
			continue;
		heard |= UINT32_C(1) << i;
		index_of[claim_count] = i;
		claims[claim_count++] = voices[i].claim;
	}
	got = marzullo_select(claims, claim_count);
	for (uint32_t k = 0; k < claim_count; k++)
		if (!interval_is_empty(got.interval) && selection_has(&got, k))
			agreeing |= UINT32_C(1) << index_of[k];
	if (!decides(agreeing, heard, all, roll)) {
		for (uint32_t k = 0; k < claim_count; k++)
			voices[index_of[k]].heard = false;
		return -1;
	}
	if ((agreeing & ~roll->outvoted) != 0)
		agreeing &= ~roll->outvoted;
	chosen = narrowest(voices, count, agreeing);
	if (chosen >= 0)
		voices[chosen].claim =
			allow_for_absent(claims, claim_count,
					 count_of(roll->awaited | roll->lost));
	return chosen;
}

/* Finds the time interval on which most voters agree. The voters are the
 * external time source voices[reference], and the nodes that have answered. In
 * the result, the external source has the index 0. */
static struct selection select_with_nodes(const struct select_voice *voices,
					  const int64_t *gap_ns, uint32_t count,
					  int reference)
{
	struct interval claims[TIMESYNC_PEERS_MAX] = { voices[reference].claim };
	uint32_t heard = 1;

	for (uint32_t i = 0; i < count; i++)
		if (gap_ns[i] == 0 && voices[i].heard)
			claims[heard++] = voices[i].claim;
	return marzullo_select(claims, heard);
}

struct interval reference_opposition(const struct select_voice *voices,
				     const int64_t *gap_ns, uint32_t count,
				     int chosen)
{
	struct selection got = select_with_nodes(voices, gap_ns, count, chosen);

	if (interval_is_empty(got.interval) || selection_has(&got, 0))
		return (struct interval){ INT64_MAX, INT64_MIN };
	return got.interval;
}

bool reference_denies_host(const struct select_voice *voices,
			   const int64_t *gap_ns, uint32_t count, int host,
			   bool disrupted)
{
	uint32_t nodes = 1;
	struct selection got;

	if (!disrupted)
		return !interval_is_empty(
			reference_opposition(voices, gap_ns, count, host));
	for (uint32_t i = 0; i < count; i++)
		nodes += gap_ns[i] == 0;
	got = select_with_nodes(voices, gap_ns, count, host);
	return !selection_has(&got, 0) || got.truechimers <= nodes / 2;
}
