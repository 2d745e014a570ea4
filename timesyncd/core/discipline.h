/* The discipline: how the published estimate approaches the measured one.
 *
 * The published estimate is a line over the raw clock. The line is slewed,
 * never stepped: each update ("bend") changes only its slope. The slew corrects
 * a fraction of the residual each second (adjustment_rate), and is at most
 * max_slew. So the published clock is continuous, and never goes back, because
 * its rate stays near 1.
 *
 * Those limits guard against a wrong estimate. A line that lies outside the
 * proven interval is wrong for certain, so it catches up: by a twelfth of a
 * second each second, whatever max_slew and max_correction say.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_DISCIPLINE_H
#define RAFTFS_TIMESYNCD_CORE_DISCIPLINE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/interval.h"
#include "timesyncd/core/guard.h"

/* At this rate, an error of one second is corrected in twelve seconds. */
#define DISCIPLINE_CATCH_UP_PPB 83333333
/* Catching up begins when the line is this far outside `aim`, and ends when it
 * is this near to the target. */
#define DISCIPLINE_NEAR_NS 1000000
/* Readers stay on the old line until the page is written. So after a large
 * bend, the new line is raised to stay at or above the old line for this
 * time. */
#define DISCIPLINE_LAG_NS 100000000

/* The published line: cluster time minus raw time is offset_ns at the raw time
 * asof_ns, and changes by drift_ppb. */
struct discipline {
	/* If false, the line jumps to the next target, without a slew. */
	bool started;
	int64_t asof_ns;
	int64_t offset_ns;
	/* The line's slope: the target's drift plus the slew. */
	int32_t drift_ppb;
	double coast_ppb;   /* The last target's drift, without the slew. */
	/* The slew that is added to coast_ppb, apart from catching up. */
	int32_t slew_ppb;
	/* The line's likely error when it got its last target. */
	double sigma_ns;
	struct guard_budget budget;
	uint64_t held_back; /* Counts the slews that `budget` has limited. */
	bool aimed;
	/* If `aimed`: the offsets between which the line belongs at the next
	 * bend. */
	struct interval aim;
	bool catching_up;
	/* The arguments of discipline_calm(), for the next bend only. A
	 * noise_ns of 0 means that no part is slewed slowly. */
	double noise_ns, calm_s;
	/* settings */
	/* The fraction of the residual that is corrected each second. */
	double adjustment_rate;
	int64_t max_slew_ppb;
	int64_t max_rate_ppb;
	/* The limit for the sum of all slews in an hour. */
	int64_t max_correction_ns;
};

/* Changes the settings; may be called at any time. A struct of zeros is a
 * discipline that has not started. */
void discipline_configure(struct discipline *discipline, double adjustment_rate,
			  int64_t max_slew_ppb, int64_t max_rate_ppb,
			  int64_t max_correction_ns);

/* Makes the line jump to the next target. Call it for a new timeline, or when
 * our own clock broke. */
void discipline_restart(struct discipline *discipline);

/* Sets the line to offset_ns at raw_ns, wherever the line was before. */
void discipline_resume(struct discipline *discipline, int64_t raw_ns,
		       int64_t offset_ns);

/* Tells the next bend that the line's offset belongs within `aim`. The interval
 * must not be empty. */
void discipline_aim(struct discipline *discipline, struct interval aim);

/* Narrows the interval of discipline_aim(). Has no effect if none was given, or
 * if the two intervals do not overlap. */
void discipline_narrow(struct discipline *discipline, struct interval aim);

/* Makes the next bend slew up to noise_ns of the residual slowly, with the time
 * constant calm_s. Has no effect if adjustment_rate is at least as slow. */
void discipline_calm(struct discipline *discipline, double noise_ns,
		     double calm_s);

/* Returns the line's offset at raw_ns, which must not be before asof_ns. */
int64_t discipline_offset_at(const struct discipline *discipline,
			     int64_t raw_ns);

/* Bends the line at raw_ns towards a target. The target has the offset
 * offset_ns at that time, the likely error sigma_ns, and the drift drift_ppb. A
 * residual far beyond sigma_ns is slewed faster than adjustment_rate says. The
 * slew is computed for the next second, so call this at least once a second
 * while the slew matters. */
void discipline_steer(struct discipline *discipline, int64_t raw_ns,
		      int64_t offset_ns, double drift_ppb, double sigma_ns);

/* Continues the line at the last target's drift, without a slew. Call it when
 * there is no target, and only after the discipline has started. */
void discipline_coast(struct discipline *discipline, int64_t raw_ns);

#endif
