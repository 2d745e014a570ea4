/* From a difference to a rate, a step or a leap second. */
#include "timesyncd/core/sysclock.h"

#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "timesyncd/core/reference.h"

#define LOOK_EVERY_NS (900 * NS_PER_MS)
#define LOOK_FAST_NS  (200 * NS_PER_MS)
#define SLEW_SHARE    0.5 /* of the difference, per second */
#define FAST_SHARE    3.0
#define LEARN_SHARE   0.125
/* Beyond this it was not the kernel's rounding but somebody's hand. */
#define BASE_MAX_PPB  100000.0
#define TICK_PPB      100000
#define TICK_USUAL    10000
#define DAY_NS	      (86400 * NS_PER_SEC)
/* Around midnight; cluster time spreads a leap second within this span. */
#define LEAP_BEFORE_NS (15 * NS_PER_SEC)
#define LEAP_AFTER_NS  (30 * NS_PER_SEC)

void sysclock_init(struct sysclock *s, int64_t max_slew_ppb, int64_t rate_ppb,
		   struct story story)
{
	*s = (struct sysclock){ .max_slew_ppb = max_slew_ppb,
				.rate_ppb = rate_ppb,
				.free_ppb = rate_ppb,
				.story = story };
}

static double clip(double v, double limit)
{
	return v > limit ? limit : v < -limit ? -limit : v;
}

static int64_t larger(int64_t a, int64_t b)
{
	return a > b ? a : b;
}

static void learn_base(struct sysclock *s, int64_t raw_ns, int64_t wall_ns)
{
	double elapsed_ns = (double)(raw_ns - s->raw_ns);
	double gained_ns = (double)((wall_ns - s->wall_ns) -
				    (raw_ns - s->raw_ns));
	double base_ppb = gained_ns / elapsed_ns * 1e9 - (double)s->rate_ppb;

	if (elapsed_ns > 10e9 || fabs(base_ppb) > BASE_MAX_PPB)
		return;
	s->base_ppb += LEARN_SHARE * (base_ppb - s->base_ppb);
}

bool sysclock_is_utc(const struct timesync_clock *clock)
{
	return clock->epoch == REFERENCE_EPOCH;
}

struct interval sysclock_aim(const struct sysclock *s,
			     const struct timesync_clock *clock, int64_t raw_ns)
{
	if (!sysclock_is_utc(clock) && !s->was_synced &&
	    clock->quality != TIMESYNC_SYNCED)
		return (struct interval){ 1, 0 };
	return timesync_clock_at(clock, raw_ns);
}

static void note_far(struct sysclock *s, bool is_utc, int64_t away_ns)
{
	bool too_far = !is_utc && llabs(away_ns) > SYSCLOCK_STEP_NS;

	if (too_far && !s->too_far)
		story(&s->story,
		      "this host's clock is %.3f s off, which is too much to "
		      "slew: set it once",
		      (double)away_ns / -1e9);
	s->too_far = too_far;
}

/* Begun far away and ended near, so that what lies between is slewed in either
 * way, and no reading that was a little late starts it. */
static bool is_hurry(const struct sysclock *s, int64_t away_ns)
{
	if (s->too_far || s->leaping)
		return false;
	return llabs(away_ns) >
	       (s->hurry ? SYSCLOCK_NEAR_NS : SYSCLOCK_FAR_NS);
}

static void take_rate(struct sysclock *s, double rate_ppb, double limit_ppb)
{
	bool was_fast = llabs(s->rate_ppb) > SYSCLOCK_RATE_MAX_PPB;

	s->rate_ppb = llround(clip(rate_ppb, limit_ppb));
	s->fast = was_fast || llabs(s->rate_ppb) > SYSCLOCK_RATE_MAX_PPB;
}

static void set_rate(struct sysclock *s, const struct timesync_clock *clock,
		     int64_t away_ns)
{
	double own_ppb = (double)clock->drift_ppb - s->base_ppb;
	double limit_ppb = SYSCLOCK_RATE_MAX_PPB;
	double slew_ppb = clip((double)away_ns * SLEW_SHARE,
			       (double)s->max_slew_ppb);

	s->hurry = is_hurry(s, away_ns);
	if (s->too_far || s->leaping) {
		take_rate(s, (double)s->free_ppb, limit_ppb);
		return;
	}
	s->free_ppb = llround(own_ppb);
	if (s->hurry) {
		limit_ppb = SYSCLOCK_RATE_FAST_PPB;
		slew_ppb = (double)away_ns * FAST_SHARE;
	}
	take_rate(s, own_ppb + slew_ppb, limit_ppb);
}

static void end_slew(struct sysclock *s)
{
	s->rate_ppb = llround(clip((double)s->free_ppb, SYSCLOCK_RATE_MAX_PPB));
	s->hurry = false;
	s->fast = false;
	s->steering = false;
}

/* No bound: go on at cluster time's last rate, without the slew. The kernel
 * itself lets maxerror grow meanwhile. */
static void coast(struct sysclock *s, const struct timesync_clock *clock,
		  bool leap_ended, struct sysclock_orders *orders)
{
	if (!s->steering && !leap_ended && clock->quality != TIMESYNC_DISRUPTED)
		return;
	end_slew(s);
	*orders = (struct sysclock_orders){ .set = true,
					    .leap = s->leap,
					    .rate_ppb = s->rate_ppb };
}

/* Follows the time of a known leap second. True: it is over now. */
static bool pass_leap(struct sysclock *s, int64_t raw_ns)
{
	const bool known = s->leap != TIMESYNC_LEAP_NONE;
	const bool over = known && raw_ns >= s->midnight_raw_ns + LEAP_AFTER_NS;

	s->leaping = known && !over &&
		     raw_ns >= s->midnight_raw_ns - LEAP_BEFORE_NS;
	if (over)
		s->leap = TIMESYNC_LEAP_NONE;
	return over;
}

/* The kernel leaps at its own midnight, so its clock must be right. The
 * announcement may end a moment before that midnight, and is then kept. */
static void note_leap(struct sysclock *s, const struct timesync_clock *clock,
		      int64_t raw_ns, int64_t utc_ns, int64_t away_ns)
{
	if (s->leaping)
		return;
	s->leap = llabs(away_ns) <= SYSCLOCK_STEP_NS ? clock->leap :
						       TIMESYNC_LEAP_NONE;
	s->midnight_raw_ns = raw_ns + DAY_NS - utc_ns % DAY_NS;
	(void)pass_leap(s, raw_ns);
}

/* True: the clock is to be stepped by away_ns. The start lasts until it is
 * near, because the first estimates may still move across the limit. */
static bool is_first_step(struct sysclock *s, int64_t away_ns)
{
	const bool steps = !s->started && llabs(away_ns) > SYSCLOCK_STEP_NS;

	s->started |= steps || llabs(away_ns) <= SYSCLOCK_FAR_NS;
	return steps;
}

void sysclock_follow(struct sysclock *s, const struct timesync_clock *clock,
		     int64_t raw_ns, int64_t wall_ns, int64_t half_ns,
		     struct sysclock_orders *orders)
{
	struct interval now = sysclock_aim(s, clock, raw_ns);
	int64_t away_ns, error_ns, step_ns = 0;
	const bool is_utc = sysclock_is_utc(clock);
	bool leap_ended;

	*orders = (struct sysclock_orders){ 0 };
	/* The first bound is used at once: programs wait for the step. */
	if (s->looked && (s->steering || interval_is_empty(now)) &&
	    raw_ns - s->raw_ns < (s->hurry ? LOOK_FAST_NS : LOOK_EVERY_NS))
		return;
	if (s->looked && raw_ns - s->raw_ns >= LOOK_FAST_NS)
		learn_base(s, raw_ns, wall_ns);
	s->looked = true;
	s->was_synced |= !is_utc && clock->quality == TIMESYNC_SYNCED;
	s->raw_ns = raw_ns;
	s->wall_ns = wall_ns;
	leap_ended = pass_leap(s, raw_ns);
	if (interval_is_empty(now)) {
		coast(s, clock, leap_ended, orders);
		return;
	}

	away_ns = now.low_ns + (now.high_ns - now.low_ns) / 2 - wall_ns;
	if (is_utc && is_first_step(s, away_ns)) {
		step_ns = away_ns;
		wall_ns += step_ns;
		away_ns = 0;
		s->looked = false;
	}
	if (is_utc)
		note_leap(s, clock, raw_ns, wall_ns + away_ns, away_ns);
	note_far(s, is_utc, away_ns);
	set_rate(s, clock, away_ns);
	s->steering = true;
	error_ns = larger(llabs(wall_ns - now.low_ns),
			  llabs(now.high_ns - wall_ns));
	*orders = (struct sysclock_orders){
		.set = true,
		.step_ns = step_ns,
		.leap = s->leap,
		.rate_ppb = s->rate_ppb,
		.synchronised = step_ns == 0 &&
				llabs(away_ns) <= SYSCLOCK_STEP_NS,
		.maxerror_us = (error_ns + half_ns) / 1000 + 1,
		.esterror_us = llabs(away_ns) / 1000 + 1,
	};
}

void sysclock_was_set(struct sysclock *s)
{
	s->looked = false;
}

void sysclock_leave(struct sysclock *s, struct sysclock_orders *orders)
{
	const bool was_steering = s->steering;

	end_slew(s);
	*orders = (struct sysclock_orders){ .set = was_steering,
					    .leap = s->leap,
					    .rate_ppb = s->rate_ppb };
}

int64_t sysclock_pace_ppb(const struct sysclock *s)
{
	return llabs(s->rate_ppb) + llround(fabs(s->base_ppb));
}

void sysclock_kernel_rate(int64_t rate_ppb, int64_t *tick, int64_t *freq)
{
	/* Whole ticks only where the frequency alone does not reach: its range
	 * is 500 ppm. */
	int64_t ticks = 0;

	if (llabs(rate_ppb) > 4 * TICK_PPB)
		ticks = rate_ppb / TICK_PPB;
	*tick = TICK_USUAL + ticks;
	*freq = (rate_ppb - ticks * TICK_PPB) * 65536 / 1000;
}

int64_t sysclock_rate_ppb(int64_t tick, int64_t freq)
{
	return (tick - TICK_USUAL) * TICK_PPB + freq * 1000 / 65536;
}
