/* Makes the published clock approach the measured time smoothly.
 *
 * The published clock is a "line": a linear function of the raw clock. The line
 * is slewed, never stepped: each update ("bend") changes only its slope. The
 * residual is the line's distance from the measured time. The slew corrects a
 * fraction of the residual each second (adjustment_rate), and is at most
 * max_slew. So the published clock is continuous, and never goes back, because
 * its rate stays near 1.
 *
 * Those limits guard against a wrong estimate. But a line outside the interval
 * that certainly contains the true time is surely wrong. It then catches up by
 * a twelfth of a second each second, whatever max_slew and max_correction say.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_DISCIPLINE_H
#define RAFTFS_TIMESYNCD_CORE_DISCIPLINE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"
#include "timesyncd/core/guard.h"

/* At this rate, an error of one second is corrected in twelve seconds. */
#define DISCIPLINE_CATCH_UP_PPB 83333333
/* The fast slew ("catching up") begins when the published clock is this far
 * outside the interval in which it belongs. It ends when the clock is this near
 * to its target. */
#define DISCIPLINE_NEAR_NS 1000000
/* How long readers may go on using the old rate, before they see the rewritten
 * clock page in shared memory. If the rate drops sharply, the time must not go
 * back for them. So the new offset is raised by what the old rate gains in this
 * time. */
#define DISCIPLINE_LAG_NS 100000000

/* The published clock as a linear function (a "line"). Cluster time minus raw
 * time is offset_ns at the raw time asof_ns, and changes by drift_ppb. */
struct discipline {
	/* If false, the clock jumps to the next measured time (the target),
	 * without a slew. */
	bool started;
	int64_t asof_ns;
	int64_t offset_ns;
	/* The published rate: the measured drift plus the slew that corrects
	 * the offset. */
	int32_t drift_ppb;
	double coast_ppb;   /* The last measured drift, without the slew. */
	/* The ordinary slew that is added to coast_ppb. It does not include the
	 * fast slew while catching_up is set. */
	int32_t slew_ppb;
	/* The published clock's likely error at the last discipline_steer(). */
	double sigma_ns;
	struct guard_budget budget;
	uint64_t held_back; /* Counts the slews that `budget` has limited. */
	bool aimed;
	/* If `aimed` is set: the interval in which the published offset belongs
	 * at the next update. An offset far outside it is corrected by a fast
	 * slew. */
	struct interval aim;
	bool catching_up;
	/* The next update corrects up to noise_ns of the error slowly, with the
	 * time constant calm_s (discipline_calm()). A noise_ns of 0 turns that
	 * off. */
	double noise_ns, calm_s;
	/* settings */
	/* The fraction of the published clock's distance from the measured time
	 * that is corrected each second. */
	double adjustment_rate;
	int64_t max_slew_ppb;
	int64_t max_rate_ppb;
	/* The limit for the sum of all slews in an hour. */
	int64_t max_correction_ns;
};

/* Changes the settings; may be called at any time. A zeroed struct discipline
 * needs no other initialisation. */
void discipline_configure(struct discipline *discipline, double adjustment_rate,
			  int64_t max_slew_ppb, int64_t max_rate_ppb,
			  int64_t max_correction_ns);

/* Lets the published clock jump to the next measured time, instead of slewing.
 * Call it when a new time scale begins, or when our raw clock has jumped. */
void discipline_restart(struct discipline *discipline);

/* Sets the published clock to the offset offset_ns at raw_ns, wherever it was
 * before. */
void discipline_resume(struct discipline *discipline, int64_t raw_ns,
		       int64_t offset_ns);

/* States that the published offset belongs within `aim`, which must not be
 * empty. If the offset is far outside, the next update begins a fast slew. */
void discipline_aim(struct discipline *discipline, struct interval aim);

/* Intersects the interval that discipline_aim() has set with `aim`. Has no
 * effect if none was set, or if the two intervals do not overlap. */
void discipline_narrow(struct discipline *discipline, struct interval aim);

/* Makes the next update treat up to noise_ns of the clock's error as noise, and
 * correct that part slowly, with the time constant calm_s. Has no effect if
 * adjustment_rate is at least as slow. */
void discipline_calm(struct discipline *discipline, double noise_ns,
		     double calm_s);

/* Returns the published time minus raw time at raw_ns, which must not be before
 * asof_ns. */
int64_t discipline_offset_at(const struct discipline *discipline,
			     int64_t raw_ns);

/* Changes the published clock's rate at raw_ns, so that it approaches the
 * measured time. That time has the offset offset_ns from the raw clock, the
 * likely error sigma_ns, and the drift drift_ppb. A difference far beyond
 * sigma_ns is slewed faster than adjustment_rate says. The slew is computed for
 * the next second, so call this at least once a second while the slew matters.
 */
void discipline_steer(struct discipline *discipline, int64_t raw_ns,
		      int64_t offset_ns, double drift_ppb, double sigma_ns);

/* Continues the published clock at the last measured drift, without a slew.
 * Call it when there is no measurement to follow, and only if
 * discipline->started is set. */
void discipline_coast(struct discipline *discipline, int64_t raw_ns);

#endif
