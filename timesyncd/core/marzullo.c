/* Finds the smallest interval around all points that a majority of the given
 * intervals contains. */
#include "timesyncd/core/marzullo.h"

#include "common/check.h"

static uint32_t coverage(const struct interval *claims, uint32_t count,
			 int64_t t_ns)
{
	uint32_t covered = 0;

	for (uint32_t i = 0; i < count; i++)
		covered += interval_contains(claims[i], t_ns);
	return covered;
}

static void stretch(struct interval *hull, int64_t t_ns)
{
	if (t_ns < hull->low_ns)
		hull->low_ns = t_ns;
	if (t_ns > hull->high_ns)
		hull->high_ns = t_ns;
}

/* Returns the smallest interval around all points that `needed` of the `claims`
 * contain. The claims are closed intervals, so only their end points need to
 * be tested. */
static struct interval hull_of(const struct interval *claims, uint32_t count,
			       uint32_t needed)
{
	struct interval hull = { .low_ns = INT64_MAX, .high_ns = INT64_MIN };

	for (uint32_t i = 0; i < count; i++) {
		if (interval_is_empty(claims[i]))
			continue;
		if (coverage(claims, count, claims[i].low_ns) >= needed)
			stretch(&hull, claims[i].low_ns);
		if (coverage(claims, count, claims[i].high_ns) >= needed)
			stretch(&hull, claims[i].high_ns);
	}
	return hull;
}

struct interval marzullo_possible(const struct interval *claims, uint32_t count,
				  uint32_t voters)
{
	CHECK(count <= voters);

	const uint32_t majority = voters / 2 + 1, absent = voters - count;

	return absent >= majority ? MARZULLO_ANY
				  : hull_of(claims, count, majority - absent);
}

struct selection marzullo_select(const struct interval *claims, uint32_t count)
{
	struct selection got = { 0 };

	CHECK(count <= MARZULLO_CLAIMS_MAX);
	got.interval = hull_of(claims, count, count / 2 + 1);
	for (uint32_t i = 0; i < count; i++) {
		if (interval_is_empty(claims[i]) ||
		    interval_is_empty(
			    interval_intersect(claims[i], got.interval)))
			continue;
		got.truechimer_mask |= UINT32_C(1) << i;
		got.truechimers++;
	}
	got.falsetickers = count - got.truechimers;
	return got;
}
