/* Computes the range of shifts that no majority of wall clocks contradicts. */
#include "storaged/core/time/wallvote.h"

/* `needed` clocks are surely at or after the low end, and as many at or before
 * the high end. With fewer votes the range is unlimited. */
static struct interval allowed_by(const struct wallvote *votes, uint32_t count,
				  uint32_t needed)
{
	struct interval range = {INT64_MIN, INT64_MAX};

	for (uint32_t i = 0; i < count; i++) {
		const struct interval own = votes[i].shift;
		uint32_t later = 0, earlier = 0;

		for (uint32_t k = 0; k < count; k++) {
			later += votes[k].shift.low_ns >= own.low_ns;
			earlier += votes[k].shift.high_ns <= own.high_ns;
		}
		if (later >= needed && own.low_ns > range.low_ns)
			range.low_ns = own.low_ns;
		if (earlier >= needed && own.high_ns < range.high_ns)
			range.high_ns = own.high_ns;
	}
	return range;
}

bool wallvote_any_set_back(const struct wallvote *votes, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		if (votes[i].set_back)
			return true;
	return false;
}

struct interval wallvote_majority(const struct wallvote *votes, uint32_t count,
				  uint32_t voter_count)
{
	return allowed_by(votes, count, voter_count / 2 + 1);
}

bool wallvote_all_earlier(const struct wallvote *votes, uint32_t count,
			  uint32_t voter_count, int64_t shift_ns)
{
	const struct interval all = allowed_by(votes, count, voter_count);

	return all.high_ns < shift_ns - FILETIME_WRONG_NS &&
	       !wallvote_any_set_back(votes, count);
}
