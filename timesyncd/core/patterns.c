/* Writes the log lines about a peer's drift, wander, steps and path. */
#include "timesyncd/core/patterns.h"

#include <inttypes.h>
#include <math.h>
#include <sys/param.h>

#include "common/units.h"
#include "timesyncd/core/guard.h"

/* The end of an excessive drift is logged only when the drift is below this
 * fraction of the threshold. So a drift near the threshold does not flood the
 * log. */
#define OVER 0.9
/* Thresholds for wander, the random change of a clock's rate, in ppb per square
 * root of a second. A crystal has about 1. Wander is reported above
 * RESTLESS_PPB, and its end below QUIET_PPB. */
#define RESTLESS_PPB 100.0
#define QUIET_PPB    20.0
/* A drift is reported after this many measurements in a row show it, each over
 * at least STRETCH_NS. In a single measurement, a jump of a clock looks like a
 * drift. */
#define STRETCHES      4
#define STRETCH_NS     NS_PER_SEC
#define STRETCH_MOST_S 600.0
/* A delay of time packets counts as steady, and not as jitter, if many round
 * trips are near the shortest one. The test takes SAMPLE_COUNT round trips, and
 * FLOOR_COUNT of them must be near. */
#define SAMPLE_COUNT 128
#define FLOOR_COUNT  10

static void note_drift(struct patterns *patterns, double drift_ppb, uint32_t id,
		       const struct story *to)
{
	if (!patterns->drifting)
		story(to,
		      "node %" PRIu32 " drifts by %.1f ppm, beyond "
		      "drift_threshold",
		      id, drift_ppb / 1000);
	patterns->drifting = true;
	patterns->drift_ppb = drift_ppb;
}

static void watch_drift(struct patterns *patterns, const struct filter *filter,
			double limit_ppb, uint32_t id, const struct story *to)
{
	double drift_ppb = filter_drift_ppb(filter);

	if (!filter->drift_known)
		return;
	if (fabs(drift_ppb) > limit_ppb) {
		note_drift(patterns, drift_ppb, id, to);
	} else if (patterns->drifting && patterns->beyond == 0 &&
		   fabs(drift_ppb) < OVER * limit_ppb) {
		patterns->drifting = false;
		story(to, "node %" PRIu32 " drifts by %.1f ppm again", id,
		      drift_ppb / 1000);
	}
}

static double half_width_ns(struct interval proven)
{
	return (double)(proven.high_ns - proven.low_ns) / 2;
}

void patterns_watch_proofs(struct patterns *patterns,
			   const struct filter *filter, double drift_limit_ppb,
			   uint32_t id, const struct story *to)
{
	const struct exchange_sample *now = filter_newest(filter);
	const struct exchange_sample *mark = &patterns->mark;

	if (now == NULL || now->at_ns - mark->at_ns < STRETCH_NS)
		return;

	double span_s = (double)(now->at_ns - mark->at_ns) / 1e9;
	double drift_ppb =
		((double)now->proven.low_ns + half_width_ns(now->proven) -
		 (double)mark->proven.low_ns - half_width_ns(mark->proven)) /
		span_s;
	double error_ppb =
		(half_width_ns(now->proven) + half_width_ns(mark->proven)) /
		span_s;

	if (mark->at_ns != 0 && fabs(drift_ppb) - error_ppb > drift_limit_ppb)
		patterns->beyond++;
	else if (mark->at_ns == 0 || error_ppb < drift_limit_ppb / 2 ||
		 span_s > STRETCH_MOST_S)
		patterns->beyond = 0;
	else
		/* The span is still too short to prove or rule out a drift. */
		return;
	patterns->mark = *now;
	if (patterns->beyond >= STRETCHES && !filter->drift_known)
		note_drift(patterns, MAX(-1e9, MIN(drift_ppb, 1e9)), id, to);
}

static void watch_wander(struct patterns *patterns, const struct filter *filter,
			 int64_t raw_ns, uint32_t id, const struct story *to)
{
	double wander_ppb = filter->corridor.wander_ppb;

	if (patterns->restless && wander_ppb > patterns->worst_ppb)
		patterns->worst_ppb = wander_ppb;
	if (!patterns->restless && wander_ppb > RESTLESS_PPB) {
		patterns->restless = true;
		patterns->since_ns = raw_ns;
		patterns->worst_ppb = wander_ppb;
		story(to,
		      "node %" PRIu32 ": its rate wanders by %.0f ppb a "
		      "second",
		      id, wander_ppb);
	} else if (patterns->restless && wander_ppb < QUIET_PPB) {
		patterns->restless = false;
		story(to,
		      "node %" PRIu32 ": its rate is steady again; it wandered "
		      "for %" PRId64 " s, by up to %.0f ppb a second",
		      id, (raw_ns - patterns->since_ns) / NS_PER_SEC,
		      patterns->worst_ppb);
	}
}

/* Logs a sudden change of the peer's rate or of the path, but not while the
 * peer's drift is still being learnt. */
static void watch_steps(struct patterns *patterns, const struct filter *filter,
			uint32_t id, const struct story *to)
{
	uint64_t steps = filter->corridor.surprises;

	if (steps > patterns->steps_told && patterns->drift_known)
		story(to, "node %" PRIu32 ": its rate or the way to it changed",
		      id);
	patterns->steps_told = steps;
	patterns->drift_known = filter->drift_known;
}

/* Returns true if the round trips show a steady extra delay. `doubtful` means
 * that time packets are far slower than TCP's best round trip. Jitter alone can
 * cause that, because TCP's best is taken from far more packets. With jitter,
 * few round trips lie near the shortest one. With an added delay, many do. */
static bool has_raised_floor(struct patterns *patterns, bool doubtful,
			     int64_t delay_ns, int64_t tcp_rtt_ns)
{
	const int64_t near_ns =
		guard_doubt_ns(patterns->floor_ns, tcp_rtt_ns) / 8;

	if (patterns->sample_left == 0 ||
	    delay_ns < patterns->floor_ns - near_ns) {
		patterns->floor_ns = delay_ns;
		patterns->floor_count = 1;
	} else if (delay_ns < patterns->floor_ns + near_ns) {
		patterns->floor_count++;
	}
	if (patterns->sample_left > 0)
		patterns->sample_left--;
	else if (doubtful)
		patterns->sample_left = SAMPLE_COUNT - 1;
	return doubtful && patterns->floor_count >= FLOOR_COUNT;
}

void patterns_watch_path(struct patterns *patterns, bool doubtful,
			 int64_t delay_ns, int64_t tcp_rtt_ns, int64_t raw_ns,
			 uint32_t id, const struct story *to)
{
	if (!patterns->doubting &&
	    has_raised_floor(patterns, doubtful, delay_ns, tcp_rtt_ns)) {
		patterns->doubting = true;
		patterns->sample_left = 0;
		patterns->doubt_since_ns = raw_ns;
		patterns->slowest_ns = 0;
		story(to,
		      "node %" PRIu32 ": time packets take %.3f ms, TCP takes "
		      "%.3f ms: a steady extra delay; the path is in doubt",
		      id, (double)delay_ns / NS_PER_MS,
		      (double)tcp_rtt_ns / NS_PER_MS);
	} else if (!doubtful && patterns->doubting) {
		patterns->doubting = false;
		story(to,
		      "node %" PRIu32 ": time packets are no longer far slower "
		      "than TCP; they were for %" PRId64 " s, up to %.3f ms",
		      id, (raw_ns - patterns->doubt_since_ns) / NS_PER_SEC,
		      (double)patterns->slowest_ns / NS_PER_MS);
	}
	if (delay_ns > patterns->slowest_ns)
		patterns->slowest_ns = delay_ns;
}

void patterns_watch(struct patterns *patterns, const struct filter *filter,
		    double drift_limit_ppb, int64_t raw_ns, uint32_t id,
		    const struct story *to)
{
	watch_drift(patterns, filter, drift_limit_ppb, id, to);
	watch_wander(patterns, filter, raw_ns, id, to);
	watch_steps(patterns, filter, id, to);
}

double patterns_drift_ppb(const struct patterns *patterns,
			  const struct filter *filter)
{
	return patterns->drifting && !filter->drift_known
		       ? patterns->drift_ppb
		       : filter_drift_ppb(filter);
}
