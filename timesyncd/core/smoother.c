/* A bank of alpha-beta filters. */
#include "timesyncd/core/smoother.h"

#include <math.h>

/* The filters' predictions are compared over about this many points. */
#define JUDGED_POINTS 128.0

/* Updates one alpha-beta filter with a new point, which came age_s after the
 * previous point and differs from it by moved_ns. The gains are those of a
 * least-squares line through `points` points. */
static void correct(struct smoother_line *line, double points, double age_s,
		    double moved_ns)
{
	double miss_ns = moved_ns - line->offset_ns - line->drift_ppb * age_s;
	double alpha = 2 * (2 * points - 1) / (points * (points + 1));
	double beta = 6 / (points * (points + 1));

	line->offset_ns = (alpha - 1) * miss_ns;
	line->drift_ppb += beta * miss_ns / age_s;
	line->miss_ns2 += (miss_ns * miss_ns - line->miss_ns2) / JUDGED_POINTS;
}

void smoother_add(struct smoother *smoother, int64_t at_ns, int64_t offset_ns)
{
	double age_s = (double)(at_ns - smoother->at_ns) / 1e9;

	if (smoother->count > 0 && age_s <= 0)
		return;
	smoother->count++;
	smoother->best = 0;
	for (uint32_t i = 0; smoother->count > 1 && i < SMOOTHER_LINES; i++) {
		struct smoother_line *line = &smoother->lines[i];

		correct(line, fmin((double)smoother->count, 3 << i), age_s,
			(double)(offset_ns - smoother->base_ns));
		if (line->miss_ns2 < smoother->lines[smoother->best].miss_ns2)
			smoother->best = i;
	}
	smoother->at_ns = at_ns;
	smoother->base_ns = offset_ns;
}

double smoother_drift_ppb(const struct smoother *smoother)
{
	return smoother->lines[smoother->best].drift_ppb;
}

int64_t smoother_offset_at(const struct smoother *smoother, int64_t raw_ns)
{
	double age_s = (double)(raw_ns - smoother->at_ns) / 1e9;

	return smoother->base_ns +
	       llround(smoother->lines[smoother->best].offset_ns +
		       age_s * smoother_drift_ppb(smoother));
}
