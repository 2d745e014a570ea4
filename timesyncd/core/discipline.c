/* Moves the published clock towards the measured time by changing its rate
 * (slewing), never by a step. */
#include "timesyncd/core/discipline.h"

#include <math.h>
#include <stdlib.h>

#include "common/check.h"
#include "common/units.h"
#include "timesyncd/core/sigma.h"

/* If the published clock is further than this many sigmas from the measured
 * time, the difference (the residual) is not noise. */
#define SURE_SIGMAS 3.0
/* The largest fraction of the clock's error that is corrected in one second,
 * when that error is too large to be noise. */
#define FASTEST_RATE 0.7

void discipline_configure(struct discipline *discipline, double adjustment_rate,
			  int64_t max_slew_ppb, int64_t max_rate_ppb,
			  int64_t max_correction_ns)
{
	/* adjustment_rate is the fraction of the clock's error that is
	 * corrected each second. More than 1 would overshoot. */
	discipline->adjustment_rate = adjustment_rate < 1 ? adjustment_rate : 1;
	discipline->max_slew_ppb = max_slew_ppb;
	discipline->max_rate_ppb = max_rate_ppb;
	discipline->max_correction_ns = max_correction_ns;
}

void discipline_restart(struct discipline *discipline)
{
	discipline->started = false;
	discipline->catching_up = false;
}

void discipline_resume(struct discipline *discipline, int64_t raw_ns,
		       int64_t offset_ns)
{
	discipline->started = true;
	discipline->asof_ns = raw_ns;
	discipline->offset_ns = offset_ns;
}

void discipline_aim(struct discipline *discipline, struct interval aim)
{
	CHECK(!interval_is_empty(aim));
	discipline->aimed = true;
	discipline->aim = aim;
}

void discipline_narrow(struct discipline *discipline, struct interval aim)
{
	aim = interval_intersect(aim, discipline->aim);
	if (!interval_is_empty(aim))
		discipline->aim = aim;
}

void discipline_calm(struct discipline *discipline, double noise_ns,
		     double calm_s)
{
	if (calm_s * discipline->adjustment_rate <= 1)
		return;
	discipline->noise_ns = noise_ns;
	discipline->calm_s = calm_s;
}

int64_t discipline_offset_at(const struct discipline *discipline,
			     int64_t raw_ns)
{
	return discipline->offset_ns +
	       units_scale_ppb(raw_ns - discipline->asof_ns,
			       discipline->drift_ppb);
}

static double clip(double v, double limit)
{
	return v > limit ? limit : v < -limit ? -limit : v;
}

/* Slewing may correct only a limited amount in each hour. This function charges
 * the amount slewed between the last update and raw_ns to that budget. */
static void settle(struct discipline *discipline, int64_t raw_ns)
{
	guard_budget_spend(&discipline->budget, raw_ns,
			   units_scale_ppb(raw_ns - discipline->asof_ns,
					   discipline->slew_ppb));
}

/* Returns the largest slew for the next second, in ppb (ns per second). It is
 * limited by max_slew, and by what is left of the hourly budget max_correction.
 */
static double slew_limit_ppb(struct discipline *discipline, int64_t raw_ns,
			     double wanted_ppb)
{
	int64_t left_ns = discipline->max_correction_ns -
			  guard_budget_spent_ns(&discipline->budget, raw_ns);
	double limit_ppb = (double)discipline->max_slew_ppb;

	if ((double)left_ns >= limit_ppb)
		return limit_ppb;
	limit_ppb = left_ns > 0 ? (double)left_ns : 0;
	discipline->held_back += fabs(wanted_ppb) > limit_ppb;
	return limit_ppb;
}

/* Sets the published clock's offset at raw_ns, and its rate: drift_ppb plus
 * slew_ppb, each cut to its limit. The drift is cut to max_rate, because two
 * raw clocks cannot drift apart faster, whatever a few noisy measurements say.
 */
static void set_line(struct discipline *discipline, int64_t raw_ns,
		     int64_t offset_ns, double drift_ppb, double slew_ppb)
{
	discipline->asof_ns = raw_ns;
	discipline->offset_ns = offset_ns;
	discipline->noise_ns = 0;
	discipline->coast_ppb =
		clip(drift_ppb, (double)discipline->max_rate_ppb);
	slew_ppb = clip(slew_ppb, slew_limit_ppb(discipline, raw_ns, slew_ppb));
	discipline->slew_ppb = (int32_t)lround(slew_ppb);
	discipline->drift_ppb =
		(int32_t)lround(discipline->coast_ppb + slew_ppb);
}

/* Returns the fraction of residual_ns, the published clock's distance from the
 * measured time, to correct in the next second. That is adjustment_rate if the
 * residual may be noise. A larger residual is corrected faster, up to
 * FASTEST_RATE. */
static double pull(const struct discipline *discipline, double residual_ns,
		   double sigma_ns)
{
	double slow = discipline->adjustment_rate;
	double fast = slow > FASTEST_RATE ? slow : FASTEST_RATE;
	double sure = fabs(residual_ns) / (SURE_SIGMAS * sigma_ns + 1);

	return sure > 1 && slow * sure < fast ? slow * sure :
	       sure > 1			      ? fast :
						slow;
}

/* Returns the slew for the next second, in ppb, which is ns per second. */
static double slew_for(const struct discipline *discipline, double residual_ns,
		       double sigma_ns)
{
	double noise_ns = clip(residual_ns, discipline->noise_ns);
	double rest_ns = residual_ns - noise_ns;

	return noise_ns / fmax(discipline->calm_s, 1) +
	       rest_ns * pull(discipline, rest_ns, sigma_ns);
}

static int64_t into_aim(const struct discipline *discipline, int64_t offset_ns)
{
	if (!discipline->aimed)
		return offset_ns;
	if (offset_ns < discipline->aim.low_ns)
		return discipline->aim.low_ns;
	return offset_ns > discipline->aim.high_ns ? discipline->aim.high_ns
						   : offset_ns;
}

/* Changes the published clock's rate at raw_ns to drift_ppb plus slew_ppb. The
 * clock's offset should lie within the interval discipline->aim. If it is too
 * far outside, a much faster slew replaces slew_ppb. That slew moves the offset
 * towards target_ns, which lies within the interval. */
static void bend(struct discipline *discipline, int64_t raw_ns,
		 int64_t target_ns, double drift_ppb, double slew_ppb)
{
	int64_t here_ns = discipline_offset_at(discipline, raw_ns);
	int64_t goal_ns = discipline->catching_up
				  ? target_ns
				  : into_aim(discipline, here_ns);
	bool was_catching_up = discipline->catching_up;
	int32_t was_ppb = discipline->drift_ppb;

	discipline->catching_up = llabs(goal_ns - here_ns) > DISCIPLINE_NEAR_NS;
	discipline->aimed = false;
	settle(discipline, raw_ns);
	set_line(discipline, raw_ns, here_ns, drift_ppb,
		 discipline->catching_up ? 0 : slew_ppb);
	if (discipline->catching_up)
		discipline->drift_ppb += (int32_t)clip(
			(double)(target_ns - here_ns), DISCIPLINE_CATCH_UP_PPB);
	if ((was_catching_up || discipline->catching_up) &&
	    discipline->drift_ppb < was_ppb)
		discipline->offset_ns += units_scale_ppb(
			DISCIPLINE_LAG_NS, was_ppb - discipline->drift_ppb);
}

void discipline_steer(struct discipline *discipline, int64_t raw_ns,
		      int64_t offset_ns, double drift_ppb, double sigma_ns)
{
	offset_ns = into_aim(discipline, offset_ns);
	discipline->sigma_ns = sigma_ns;
	if (!discipline->started) {
		discipline->started = true;
		discipline->aimed = false;
		set_line(discipline, raw_ns, offset_ns, drift_ppb, 0);
		return;
	}
	CHECK(raw_ns >= discipline->asof_ns);

	int64_t here_ns = discipline_offset_at(discipline, raw_ns);
	double residual_ns = (double)(offset_ns - here_ns);

	discipline->sigma_ns = sigma_sum_ns(sigma_ns, residual_ns);
	bend(discipline, raw_ns, offset_ns, drift_ppb,
	     slew_for(discipline, residual_ns, sigma_ns));
}

void discipline_coast(struct discipline *discipline, int64_t raw_ns)
{
	CHECK(discipline->started);
	bend(discipline, raw_ns,
	     into_aim(discipline, discipline_offset_at(discipline, raw_ns)),
	     discipline->coast_ppb, 0);
}
