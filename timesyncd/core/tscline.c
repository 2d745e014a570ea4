/* Measures the raw clock's rate against the TSC, by intersecting the ranges of
 * rates that the readings allow. */
#include "timesyncd/core/tscline.h"

#include "common/units.h"

/* No rate is computed from points closer than this, because it would be too
 * inexact. */
#define BASELINE_MIN_NS NS_PER_SEC
/* A reading of the clocks that took more TSC cycles than this was interrupted,
 * and is ignored. */
#define WIDTH_MAX_CYCLES 20000u
/* A slow TSC's cycles are multiplied by at most 2 to this power. That is enough
 * for counters of 80 MHz or more. */
#define SHIFT_MAX 4u

void tscline_reset(struct tscline *line)
{
	*line = (struct tscline){ .breaks = line->breaks };
}

static bool breaks(struct tscline *line, const struct tscline_reading *reading)
{
	tscline_reset(line);
	line->breaks++;
	line->has_first = true;
	line->first = *reading;
	return false;
}

static uint64_t rate_of(int64_t ns, uint64_t cycles)
{
	return (uint64_t)(((unsigned __int128)(uint64_t)ns << 64) / cycles);
}

/* The TSC has counted `cycles` in `ns` nanoseconds. Returns by how many bits
 * its values must be shifted left to count at least 1.25 units per nanosecond.
 * The format of the rate needs more than one unit per nanosecond. The extra
 * quarter leaves room for the drift that is added to the rate later. */
static uint32_t shift_for(int64_t ns, uint64_t cycles)
{
	uint32_t shift = 0;

	while (shift < SHIFT_MAX && cycles << shift < (uint64_t)(ns + ns / 4))
		shift++;
	return shift;
}

bool tscline_add(struct tscline *line, const struct tscline_reading *reading)
{
	const struct tscline_reading *first = &line->first;
	int64_t elapsed_ns = reading->raw_ns - first->raw_ns;

	if (reading->after - reading->before > WIDTH_MAX_CYCLES)
		return true;
	if (!line->has_first) {
		line->has_first = true;
		line->first = *reading;
		return true;
	}
	if (reading->before <= first->after || elapsed_ns < 0)
		return breaks(line, reading);
	if (elapsed_ns < BASELINE_MIN_NS)
		return true;

	uint64_t least = reading->before - first->after;
	uint64_t most = reading->after - first->before;

	if (!line->known)
		line->shift = shift_for(elapsed_ns, least);
	least <<= line->shift;
	most <<= line->shift;
	/* The counter is too slow: even after the shift, one unit is not safely
	 * below a nanosecond. If a rate was known before, the counter has
	 * changed, so start anew. */
	if (shift_for(elapsed_ns - elapsed_ns / 8, least) > 0)
		return !line->known || breaks(line, reading);

	/* Both readings of raw time are cut to whole nanoseconds. */
	uint64_t low = rate_of(elapsed_ns - 1, most);
	uint64_t high = rate_of(elapsed_ns + 1, least) + 1;

	if (line->known && line->rate_low > low)
		low = line->rate_low;
	if (line->known && line->rate_high < high)
		high = line->rate_high;
	if (low > high)
		return breaks(line, reading);
	line->known = true;
	line->rate_low = low;
	line->rate_high = high;
	return true;
}

enum rfs_err tscline_at(const struct tscline *line,
			const struct tscline_reading *reading,
			struct tscline_point *point)
{
	uint64_t width = reading->after - reading->before;

	if (!line->known || width > WIDTH_MAX_CYCLES)
		return RFS_ERR_BUSY;
	width <<= line->shift;

	/* The raw clock was read at some instant between two TSC readings that
	 * are `width` apart. Convert that uncertainty to nanoseconds. Add 1,
	 * because raw time is truncated to whole nanoseconds. */
	int64_t width_ns = 1 + (int64_t)((unsigned __int128)width *
						 line->rate_high >>
					 64);

	*point = (struct tscline_point){
		.base = reading->before << line->shift,
		.shift = line->shift,
		.raw_ns = reading->raw_ns - width_ns / 2,
		.error_ns = width_ns / 2 + 2,
		.rate = line->rate_low +
			(line->rate_high - line->rate_low) / 2,
		.rate_error = (line->rate_high - line->rate_low) / 2 + 1,
	};
	return RFS_ERR_OK;
}
