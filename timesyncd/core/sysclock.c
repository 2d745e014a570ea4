/* Turns the difference between the host's clock and the time that it should
 * show (the aim) into a rate, a step or a leap second. */
#include "timesyncd/core/sysclock.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "common/evidence.h"

#define LOOK_EVERY_NS (900 * NS_PER_MS)
#define LOOK_FAST_NS  (200 * NS_PER_MS)
/* The longest time between two checks of the host's clock. A check is due about
 * once a second, but runs only when the time is published, so it may be late by
 * one publication. */
#define LOOK_LATEST_NS (2 * NS_PER_SEC)
/* The slew removes this fraction of the clock's error per second. */
#define SLEW_SHARE    0.5
#define FAST_SHARE    3.0
/* A fast slew slows down for the last milliseconds of the error. That adds
 * about this many seconds to its duration. */
#define SLEW_TAIL_S   4.0
#define LEARN_SHARE   0.125
/* The limit for base_ppb, the rate error that comes from the kernel's rounding.
 * A larger measured error is the work of another program, and is not learnt. */
#define BASE_MAX_PPB  100000.0
#define TICK_PPB      100000
#define TICK_USUAL    10000
#define TICKS_MAX     1000
#define DAY_NS	      (86400 * NS_PER_SEC)
/* Cluster time smears a leap second between these two times before and after
 * midnight. */
#define LEAP_BEFORE_NS (15 * NS_PER_SEC)
#define LEAP_AFTER_NS  (30 * NS_PER_SEC)

static double clip(double v, double limit)
{
	return v > limit ? limit : v < -limit ? -limit : v;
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

/* Detects that somebody has set the clock: it has moved further than its rate
 * explains. */
static void note_jump(struct sysclock *s, int64_t raw_ns, int64_t wall_ns)
{
	const int64_t elapsed_ns = raw_ns - s->raw_ns;
	const int64_t jump_ns = wall_ns - s->wall_ns - elapsed_ns -
				units_scale_ppb(elapsed_ns, s->rate_ppb);

	if (s->raw_ns == 0 || llabs(jump_ns) <= SYSCLOCK_WRONG_NS)
		return;
	s->own_ns = units_add_sat(s->own_ns, jump_ns);
	s->start.set_ns = raw_ns;
	s->wrong = s->told = false;
}

static void note_news(struct sysclock *s, const struct aim *aim)
{
	if (aim->breaks != s->aim_breaks)
		sysclock_was_stopped(s);
	if (aim->orders != s->aim_orders) {
		s->start = (struct sysclock_start){ 0 };
		s->astray_ns = aim->measured_ns;
	}
	s->aim_breaks = aim->breaks;
	s->aim_orders = aim->orders;
}

static bool exceeds_max_change(const struct sysclock *s, int64_t change_ns)
{
	return s->config.max_change_ns != 0 &&
	       llabs(change_ns) > s->config.max_change_ns;
}

/* Returns true if the time that we follow (the aim) has itself jumped by more
 * than max_change. away_ns is the aim minus the host's clock, and s->own_ns is
 * the host clock's own jump. */
static bool is_aim_wild(const struct sysclock *s, int64_t away_ns)
{
	return exceeds_max_change(s, away_ns) &&
	       exceeds_max_change(s, units_add_sat(away_ns, s->own_ns));
}

static void note_away(struct sysclock *s, const struct aim *aim, int64_t away_ns)
{
	if (!s->wrong)
		s->wrong_ns = s->raw_ns;
	s->wrong = llabs(away_ns) > SYSCLOCK_WRONG_NS;
	s->away_ns = away_ns;
	if (s->astray_ns != 0 || !is_aim_wild(s, away_ns))
		s->own_ns = exceeds_max_change(s, away_ns) ? -away_ns : 0;
	if (aim->measured_ns >= s->astray_ns)
		s->astray_ns = 0;
}

static int64_t waits_until_ns(const struct sysclock *s, const struct aim *aim)
{
	return units_add_sat(s->wrong_ns, aim->wait.ns);
}

/* Returns static text that says why the host's clock may be right, and the time
 * to follow (`aim`) wrong. Returns NULL if that time is certain. */
static const char *doubt_of(const struct sysclock *s, const struct aim *aim)
{
	if (!evidence_is_date(aim->line.asof_ns + aim->line.offset_ns))
		return "the cluster's date is over a year before this release; "
		       "run on a node: raftfs clock set TIME";
	if (aim->kind == AIM_UTC && !aim->proven)
		return "it waits for the references";
	if (s->wrong && s->raw_ns < waits_until_ns(s, aim))
		return aim->wait.why;
	return NULL;
}

static void note_far(struct sysclock *s, const struct aim *aim, int64_t away_ns)
{
	const bool too_far = s->wrong && (doubt_of(s, aim) != NULL ||
					  is_aim_wild(s, away_ns));
	const bool is_news = s->wrong && (!s->told || too_far != s->too_far);
	char remedy[SYSCLOCK_REMEDY_BYTES];

	s->too_far = too_far;
	s->told = s->wrong;
	if (is_news)
		story(&s->story, "this host's clock is %.3f s off; %s",
		      (double)away_ns / -1e9, sysclock_remedy(s, aim, remedy));
}

/* Returns true if the clock is so far off that it must be slewed fast. The fast
 * slew begins at SYSCLOCK_FAR_NS, but ends only at SYSCLOCK_NEAR_NS. So it
 * removes nearly all of the difference, and a slightly late reading does not
 * start it. */
static bool is_hurry(const struct sysclock *s, int64_t away_ns)
{
	if (s->too_far || s->leaping)
		return false;
	return llabs(away_ns) >
	       (s->hurry ? SYSCLOCK_NEAR_NS : SYSCLOCK_FAR_NS);
}

static void take_rate(struct sysclock *s, double rate_ppb)
{
	s->rate_ppb = llround(clip(rate_ppb, SYSCLOCK_RATE_MAX_PPB));
}

static void set_rate(struct sysclock *s, const struct aim *aim, int64_t away_ns)
{
	double slew_ppb = (double)(aim->line.drift_ppb - aim->rate_ppb);

	s->hurry = is_hurry(s, away_ns);
	if (s->too_far || s->leaping) {
		take_rate(s, (double)s->free_ppb);
		return;
	}
	s->free_ppb = llround((double)aim->rate_ppb - s->base_ppb);
	slew_ppb += s->hurry ? (double)away_ns * FAST_SHARE :
			       clip((double)away_ns * SLEW_SHARE,
				    (double)s->config.max_slew_ppb);
	take_rate(s, (double)s->free_ppb +
			     clip(slew_ppb, (double)s->config.hurry_ppb));
}

/* Returns orders for the kernel that set the rate and the leap second, and mark
 * the clock's error as unknown. */
static struct sysclock_orders plain_orders(struct sysclock *s)
{
	s->maxerror_us = SYSCLOCK_UNKNOWN_US;
	return (struct sysclock_orders){ .set = true,
					 .leap = s->leap,
					 .rate_ppb = s->rate_ppb,
					 .maxerror_us = SYSCLOCK_UNKNOWN_US,
					 .esterror_us = SYSCLOCK_UNKNOWN_US };
}

void sysclock_init(struct sysclock *s, int64_t rate_ppb, struct story story,
		   struct sysclock_orders *orders)
{
	*s = (struct sysclock){ .free_ppb = rate_ppb, .story = story };
	take_rate(s, (double)rate_ppb);
	*orders = plain_orders(s);
}

/* Returns the orders for when there is no time to follow: the clock keeps its
 * last rate, without the slew. */
static struct sysclock_orders coast(struct sysclock *s)
{
	take_rate(s, (double)s->free_ppb);
	s->hurry = false;
	s->steering = false;
	return plain_orders(s);
}

/* Updates s->leaping for a known leap second. Returns true if that leap second
 * has just ended. */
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

/* Records an announced leap second, to pass it to the kernel. The kernel
 * applies it at midnight by the host's clock, so it is told only if that clock
 * is right. The time sources may withdraw the announcement just before
 * midnight. So the record stays unchanged once the leap is under way
 * (s->leaping). */
static void note_leap(struct sysclock *s, const struct timesync_clock *clock,
		      int64_t raw_ns, int64_t utc_ns, int64_t away_ns)
{
	if (s->leaping)
		return;
	s->leap = llabs(away_ns) <= SYSCLOCK_WRONG_NS ? clock->leap :
							TIMESYNC_LEAP_NONE;
	s->midnight_raw_ns = raw_ns + DAY_NS - utc_ns % DAY_NS;
	(void)pass_leap(s, raw_ns);
}

static bool may_step(const struct sysclock *s)
{
	return s->config.step_limit < 0 ||
	       s->start.updates < s->config.step_limit;
}

/* Returns true if the host's clock has jumped by more than max_change, while
 * the time that it follows has not. The clock is then corrected by a step,
 * because a slew of the default max_change would need weeks. */
static bool needs_repair(const struct sysclock *s)
{
	return s->config.step_limit != 0 && exceeds_max_change(s, s->away_ns) &&
	       !is_aim_wild(s, s->away_ns);
}

/* Returns true if the options allow a step for the difference s->away_ns. */
static bool is_step_allowed(const struct sysclock *s, const struct aim *aim)
{
	const struct sysclock_config *config = &s->config;
	const bool unsettled = !s->start.settled && aim->wait.ns == 0 &&
			       config->unsettled_ns != 0 &&
			       llabs(s->proven_ns) > config->unsettled_ns;
	const int64_t behind_ns =
		unsettled ? 0 :
			    MAX(config->step_threshold_ns, SYSCLOCK_WRONG_NS);

	if (config->steps_forward && s->proven_ns > behind_ns &&
	    !is_aim_wild(s, s->away_ns))
		return true;
	return (unsettled || llabs(s->away_ns) > config->step_threshold_ns) &&
	       (may_step(s) || needs_repair(s));
}

/* Returns true if a step back of the host's clock must wait for a new
 * measurement. Somebody has set the clock ahead of the time that we follow
 * (`aim`), and may be right. If the machine was paused unnoticed, `aim` is
 * behind until it is measured again. */
static bool may_follow_pause(const struct sysclock *s, const struct aim *aim)
{
	return s->away_ns < 0 && aim->measured_ns < s->start.set_ns;
}

/* Returns true if the host's clock must be stepped by s->away_ns, instead of being
 * slewed. Also counts the clock's updates, because the option step_limit may
 * allow steps only in the first few. */
static bool takes_step(struct sysclock *s, const struct aim *aim)
{
	if (doubt_of(s, aim) != NULL || s->leaping || may_follow_pause(s, aim))
		return false;
	if (aim->kind == AIM_UTC && !s->start.had_utc) {
		s->start.had_utc = true;
		s->start.updates = 0;
		s->start.settled = false;
	}

	const bool steps = is_step_allowed(s, aim);

	s->start.settled |=
		s->astray_ns == 0 && llabs(s->away_ns) <= SYSCLOCK_RIGHT_NS;
	if (steps || s->start.updates == 0 ||
	    aim->measured_ns - s->start.updated_ns >= SYSCLOCK_UPDATE_NS) {
		s->start.updates++;
		s->start.updated_ns = aim->measured_ns;
	}
	return steps;
}

/* Returns how many seconds of real time the slew needs to remove the clock's
 * error s->away_ns. */
static double slew_s(const struct sysclock *s)
{
	const double free_ppb = (double)s->free_ppb;
	const double room_ppb =
		SYSCLOCK_RATE_MAX_PPB - (s->away_ns > 0 ? free_ppb : -free_ppb);

	return fabs((double)s->away_ns) * (1 + free_ppb / 1e9) /
		       fmin((double)s->config.hurry_ppb, room_ppb) +
	       SLEW_TAIL_S;
}

/* Formats a duration into `text`. Rounds up, because the user is told that the
 * clock is right within this time. */
static const char *say_span(double span_s, char text[32])
{
	if (span_s <= 120)
		snprintf(text, 32, "%.0f s", ceil(span_s));
	else if (span_s <= 7200)
		snprintf(text, 32, "%.0f min", ceil(span_s / 60));
	else if (span_s <= 172800)
		snprintf(text, 32, "%.0f h", ceil(span_s / 3600));
	else
		snprintf(text, 32, "%.0f d", ceil(span_s / 86400));
	return text;
}

#define SAY(...) snprintf(text, SYSCLOCK_REMEDY_BYTES, __VA_ARGS__)

const char *sysclock_remedy(const struct sysclock *s, const struct aim *aim,
			    char text[SYSCLOCK_REMEDY_BYTES])
{
	const char *doubt = doubt_of(s, aim);
	const bool is_large = llabs(s->away_ns) > s->config.step_threshold_ns;
	const bool steps = is_step_allowed(s, aim);
	const double wait_s = ((double)waits_until_ns(s, aim) -
			       (double)s->raw_ns + LOOK_LATEST_NS) / 1e9;
	char span[32];

	if (llabs(s->free_ppb) >= SYSCLOCK_RATE_MAX_PPB)
		return "the kernel cannot correct its oscillator; choose "
		       "another clocksource, or set step_limit = -1";
	if (doubt != NULL &&
	    (doubt != aim->wait.why || aim->wait.ns == AIM_FOR_EVER))
		return doubt;
	if (!steps && is_aim_wild(s, s->away_ns))
		return "that exceeds max_change, so it keeps its rate; if its "
		       "sources are right, set the clock";
	if (doubt != NULL)
		SAY("%s; unless the cluster's time moves, it is then %s, and "
		    "right within %s",
		    doubt, steps ? "stepped" : "slewed",
		    say_span(wait_s + (steps ? 0 : slew_s(s)), span));
	else if (steps)
		SAY("it is stepped at the next measurement%s",
		    may_follow_pause(s, aim) ?
			    ", because it may be right after a pause" :
			    "");
	else
		SAY("it is slewed, and right within %s, because %s",
		    say_span(slew_s(s), span),
		    !is_large		       ? "that is below step_threshold" :
		    s->config.step_limit == 0 ? "step_limit is 0" :
			    "step_limit allows no further step before a restart "
			    "of the service");
	return text;
}

/* Returns the clock with a proven bound from which the kernel's maxerror is
 * computed. */
static struct timesync_clock proof_of(const struct aim *aim, int64_t raw_ns)
{
	return aim->proven ? aim->line : aim_utc(aim, raw_ns);
}

static int64_t distance_ns(struct interval time, int64_t wall_ns)
{
	return MAX(llabs(wall_ns - time.low_ns), llabs(time.high_ns - wall_ns));
}

/* Fills in the maxerror and esterror for the kernel. The kernel adds only 500
 * us to maxerror, once a second. So our value must already include how far the
 * clock can drift at its new rate before our next check. */
static void state_errors(struct sysclock *s, const struct aim *aim,
			 int64_t away_ns, int64_t half_ns,
			 struct sysclock_orders *orders)
{
	const struct timesync_clock proof = proof_of(aim, s->raw_ns);
	const struct interval time = timesync_clock_at(&proof, s->raw_ns);

	if (interval_is_empty(time))
		return;

	const int64_t apart_ppb =
		llabs(s->rate_ppb + llround(s->base_ppb) - proof.drift_ppb);
	const int64_t error_ns =
		distance_ns(time, s->wall_ns) + half_ns +
		units_scale_ppb(LOOK_LATEST_NS, apart_ppb + proof.growth_ppb);
	const int64_t likely_ns =
		aim->sigma_ns + (s->leaping ? 0 : llabs(away_ns));

	if (error_ns / 1000 + 1 >= SYSCLOCK_UNKNOWN_US)
		return;
	s->maxerror_us = error_ns / 1000 + 1;
	orders->synchronised = true;
	orders->maxerror_us = s->maxerror_us;
	orders->esterror_us =
		(likely_ns < error_ns ? likely_ns : error_ns) / 1000 + 1;
}

/* Returns true if the host's clock must be compared with the time to follow
 * (`aim`) now. Besides the regular interval, that is so when the aim first
 * appears, because programs wait for the step. It is also so when the aim ends
 * or jumps, and when the kernel's maxerror has become untrue. */
static bool is_due(const struct sysclock *s, const struct aim *aim,
		   int64_t raw_ns, int64_t wall_ns)
{
	const struct interval now = aim_at(aim, raw_ns);
	const struct timesync_clock proof = proof_of(aim, raw_ns);
	const struct interval proven = timesync_clock_at(&proof, raw_ns);

	if (!s->looked || s->steering == interval_is_empty(now) ||
	    aim->orders != s->aim_orders)
		return true;
	if (s->steering && !s->too_far &&
	    llabs(interval_middle_ns(now) - wall_ns - s->away_ns) >
		    SYSCLOCK_WRONG_NS)
		return true;
	if (s->maxerror_us != SYSCLOCK_UNKNOWN_US &&
	    (interval_is_empty(proven) ||
	     distance_ns(proven, wall_ns) > s->maxerror_us * 1000))
		return true;
	return raw_ns - s->raw_ns >= (s->hurry ? LOOK_FAST_NS : LOOK_EVERY_NS);
}

void sysclock_follow(struct sysclock *s, const struct aim *aim, int64_t raw_ns,
		     int64_t wall_ns, int64_t half_ns,
		     struct sysclock_orders *orders)
{
	const struct interval now = aim_at(aim, raw_ns);
	int64_t away_ns, step_ns = 0;
	bool leap_ended;

	*orders = (struct sysclock_orders){ 0 };
	if (!is_due(s, aim, raw_ns, wall_ns))
		return;
	if (s->looked && raw_ns - s->raw_ns >= LOOK_FAST_NS)
		learn_base(s, raw_ns, wall_ns);
	note_jump(s, raw_ns, wall_ns);
	note_news(s, aim);
	s->looked = true;
	s->raw_ns = raw_ns;
	s->wall_ns = wall_ns;
	leap_ended = pass_leap(s, raw_ns);
	if (interval_is_empty(now)) {
		if (s->steering || leap_ended)
			*orders = coast(s);
		return;
	}

	away_ns = interval_middle_ns(now) - wall_ns;
	s->proven_ns = MIN(MAX(wall_ns, now.low_ns), now.high_ns) - wall_ns;
	note_away(s, aim, away_ns);
	if (takes_step(s, aim)) {
		step_ns = away_ns;
		s->wall_ns = wall_ns += step_ns;
		s->own_ns = away_ns = 0;
		s->looked = s->wrong = false;
	}
	if (aim->kind == AIM_UTC)
		note_leap(s, &aim->line, raw_ns, wall_ns + away_ns, away_ns);
	note_far(s, aim, away_ns);
	set_rate(s, aim, away_ns);
	s->steering = true;
	*orders = plain_orders(s);
	orders->step_ns = step_ns;
	if (step_ns == 0 && !s->wrong)
		state_errors(s, aim, away_ns, half_ns, orders);
}

void sysclock_was_set(struct sysclock *s)
{
	s->start.set_ns = s->raw_ns;
	s->looked = s->wrong = false;
}

void sysclock_was_stopped(struct sysclock *s)
{
	s->start.settled = false;
	if (!s->too_far || !is_aim_wild(s, s->away_ns))
		s->astray_ns = s->raw_ns + 1;
}

void sysclock_restart(struct sysclock *s)
{
	s->start = (struct sysclock_start){ 0 };
	s->leap = TIMESYNC_LEAP_NONE;
	s->looked = false;
}

void sysclock_leave(struct sysclock *s, struct sysclock_orders *orders)
{
	*orders = s->steering ? coast(s) : (struct sysclock_orders){ 0 };
}

int64_t sysclock_pace_ppb(const struct sysclock *s)
{
	return llabs(s->rate_ppb) + llround(fabs(s->base_ppb));
}

void sysclock_kernel_rate(int64_t rate_ppb, int64_t *tick, int64_t *freq)
{
	/* The kernel has two settings for the clock's rate: a fine frequency,
	 * limited to 500 ppm, and the coarse length of a tick. Change the tick
	 * only if the rate comes near that limit. */
	int64_t ticks = 0;

	if (llabs(rate_ppb) > 4 * TICK_PPB)
		ticks = (int64_t)clip((double)rate_ppb / TICK_PPB, TICKS_MAX);
	*tick = TICK_USUAL + ticks;
	*freq = (rate_ppb - ticks * TICK_PPB) * 65536 / 1000;
}

int64_t sysclock_rate_ppb(int64_t tick, int64_t freq)
{
	return (tick - TICK_USUAL) * TICK_PPB + freq * 1000 / 65536;
}
