/* Cross-readings of the three clocks, and what they show. */
#include "timesyncd/net/stamps.h"

#include <stdlib.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include "common/os/clock.h"
#include "common/os/vmclock.h"
#include "common/units.h"

/* Kernel stamps are used up to this slew: twice the limit of ntpd. */
#define SLEW_MAX_PPB 1000000
/* This much of it is for the process's own steering. */
#define SLEW_OWN_PPB 900000
/* The most that adjtimex(2) allows: 10 % by the tick, and the frequency. */
#define SLEW_FAST_PPB 101000000
/* Close readings cannot show a fast slew, so one is remembered this long. */
#define SLEW_MEMORY_NS NS_PER_SEC
/* Two cross-readings may each have been interrupted for this long. */
#define READING_SLACK_NS (200 * NS_PER_US)
/* Boot time and raw differ by slewing only; a raw clock that jumps, as after a
 * restore of the machine, shows as more. */
#define JUMP_MIN_NS (5 * NS_PER_MS)
#define STAMP_AGE_MAX_NS NS_PER_SEC

/* Of the process, as the clock is. */
static int64_t pace_ppb; /* of the wall clock against raw, but for a slew */
static int64_t paced_raw_ns = INT64_MIN; /* since then */
static int64_t slewed_until_raw_ns;

void stamps_note_slew(const struct stamps *now)
{
	slewed_until_raw_ns = now->raw_ns + SLEW_MEMORY_NS;
}

void stamps_note_rate(int64_t rate_ppb, int64_t raw_ns)
{
	/* The inner half returns to 0, so that a usual host has one pace. */
	const bool is_usual = llabs(rate_ppb) <= SLEW_OWN_PPB / 2;

	if (is_usual ? pace_ppb == 0
		     : llabs(rate_ppb - pace_ppb) <= SLEW_OWN_PPB)
		return;
	pace_ppb = is_usual ? 0 : rate_ppb;
	paced_raw_ns = raw_ns;
}

/* A span of the wall clock, as one of raw. */
static int64_t unpaced_ns(int64_t wall_ns)
{
	if (pace_ppb == 0)
		return wall_ns;
	return (int64_t)((__int128)wall_ns * PPB / (PPB + pace_ppb));
}

void stamps_read(struct stamps *now)
{
	struct stamps best = { 0 };

	/* The least interrupted of three: the rest is queueing of ours. */
	for (int i = 0; i < 3; i++) {
		struct stamps try = { 0 };

		try.raw_ns = clock_raw_ns();
		try.wall_ns = clock_wall_ns();
		try.boot_ns = clock_slewed_boot_ns();
		try.raw_after_ns = clock_raw_ns();
		if (i == 0 || try.raw_after_ns - try.raw_ns <
				      best.raw_after_ns - best.raw_ns)
			best = try;
	}
	best.paused_ns = clock_paused_ns();
	best.slept_ns = clock_suspended_ns() + best.paused_ns;
	best.vm_marker = vmclock_marker();
	*now = best;
}

/* By how much `now - last` differs on two clocks beyond what slewing may do,
 * 0 if not at all. */
static int64_t came_apart_ns(int64_t a_ns, int64_t raw_ns, int64_t slack_ns)
{
	int64_t apart_ns = llabs(a_ns - raw_ns);
	int64_t allowed_ns =
		slack_ns +
		units_scale_ppb(raw_ns > 0 ? raw_ns : 0, SLEW_MAX_PPB);

	return apart_ns > allowed_ns ? apart_ns : 0;
}

enum stamps_finding stamps_compare(const struct stamps *last,
				   const struct stamps *now)
{
	int64_t raw_ns = now->raw_ns - last->raw_ns;
	int64_t boot_ns = now->boot_ns - last->boot_ns;
	int64_t wall_ns = now->wall_ns - last->wall_ns;
	int64_t jump_ns = JUMP_MIN_NS;
	int64_t slack_ns = READING_SLACK_NS +
			   (now->raw_after_ns - now->raw_ns) +
			   (last->raw_after_ns - last->raw_ns);

	if (now->slept_ns - last->slept_ns > CLOCK_SLEEP_UNSEEN_NS ||
	    now->vm_marker != last->vm_marker)
		return STAMPS_RAW_DISRUPTED;
	/* Without the time slept, a fast slew cannot be told from a suspend. */
	if (now->slept_ns != 0)
		jump_ns += units_scale_ppb(raw_ns, SLEW_FAST_PPB);
	if (raw_ns < 0 || came_apart_ns(boot_ns, raw_ns, slack_ns + jump_ns) > 0)
		return STAMPS_RAW_DISRUPTED;
	if (last->raw_ns < paced_raw_ns ||
	    came_apart_ns(unpaced_ns(wall_ns), raw_ns, slack_ns) == 0)
		return STAMPS_FINE;
	/* A slew moves boot time too, a step does not. */
	return llabs(wall_ns - boot_ns) > slack_ns ? STAMPS_WALL_STEPPED
						   : STAMPS_WALL_SLEWED;
}

/* How long ago by raw, but for a slew; negative: not to be believed. */
static int64_t believed_age_ns(const struct stamps *last,
			       const struct stamps *now, int64_t wall_stamp_ns)
{
	int64_t age_ns = unpaced_ns(now->wall_ns - wall_stamp_ns);

	if (wall_stamp_ns == 0 || age_ns > STAMP_AGE_MAX_NS ||
	    last->raw_ns < paced_raw_ns || now->raw_ns - age_ns < paced_raw_ns ||
	    now->raw_ns < slewed_until_raw_ns ||
	    stamps_compare(last, now) != STAMPS_FINE)
		return -1;
	return age_ns;
}

bool stamps_arrival(const struct stamps *last, const struct stamps *now,
		    int64_t wall_stamp_ns, int64_t *raw_ns)
{
	int64_t age_ns = believed_age_ns(last, now, wall_stamp_ns);

	*raw_ns = now->raw_ns;
	if (age_ns < 0)
		return false;

	/* Wall was read after raw_ns and before raw_after_ns. */
	int64_t late_ns = now->raw_after_ns - age_ns +
			  units_scale_ppb(age_ns, SLEW_MAX_PPB) + 1;
	if (late_ns < *raw_ns)
		*raw_ns = late_ns;
	return true;
}

bool stamps_departure(const struct stamps *last, const struct stamps *now,
		      int64_t wall_stamp_ns, int64_t *raw_ns)
{
	int64_t age_ns = believed_age_ns(last, now, wall_stamp_ns);

	if (age_ns < 0)
		return false;
	*raw_ns = now->raw_ns - age_ns -
		  units_scale_ppb(age_ns, SLEW_MAX_PPB) - 1;
	return true;
}

static int64_t width_ns(const struct stamps *stamps)
{
	return stamps->raw_after_ns - stamps->raw_ns;
}

bool stamps_wall_jumped(const struct stamps *last, const struct stamps *now)
{
	int64_t wall_ns = now->wall_ns - last->wall_ns;
	int64_t boot_ns = now->boot_ns - last->boot_ns;
	int64_t slack_ns = 2 * (width_ns(last) + width_ns(now)) + NS_PER_US;

	/* Without boot time, raw stands in for it and is not slewed. */
	if (now->slept_ns == 0)
		slack_ns += units_scale_ppb(boot_ns, SLEW_FAST_PPB);
	return llabs(wall_ns - boot_ns) > slack_ns ||
	       now->slept_ns - last->slept_ns > CLOCK_SLEEP_UNSEEN_NS;
}

int64_t stamps_raw_of(const struct stamps *last, const struct stamps *now,
		      int64_t wall_ns, int64_t *error_ns)
{
	/* The wall clock is the second of four readings. */
	int64_t now_raw_ns = now->raw_ns + width_ns(now) / 3;
	int64_t last_raw_ns = last->raw_ns + width_ns(last) / 3;
	int64_t span_ns = unpaced_ns(now->wall_ns - last->wall_ns);
	int64_t age_ns = unpaced_ns(now->wall_ns - wall_ns);
	const bool is_steady = now->raw_ns - age_ns >= paced_raw_ns &&
			       now->raw_ns >= slewed_until_raw_ns;
	const int64_t fast_ppb = SLEW_FAST_PPB + llabs(pace_ppb);
	int64_t slewed_ns = 0;

	/* The mean rate since `last` estimates the slew, and counts as error. */
	if (span_ns > 0 && span_ns >= llabs(age_ns))
		slewed_ns = (int64_t)((__int128)age_ns *
				      (span_ns - (now_raw_ns - last_raw_ns)) /
				      span_ns);
	*error_ns = width_ns(now) + llabs(slewed_ns) + 1 +
		    units_scale_ppb(llabs(age_ns),
				    is_steady ? SLEW_MAX_PPB
					      : fast_ppb + fast_ppb / 8);
	return now_raw_ns - age_ns + slewed_ns;
}

int64_t stamps_precision_ns(void)
{
	int64_t least_ns = INT64_MAX;

	for (int i = 0; i < 100; i++) {
		int64_t before_ns = clock_raw_ns();
		int64_t cost_ns = clock_raw_ns() - before_ns;

		if (cost_ns > 0 && cost_ns < least_ns)
			least_ns = cost_ns;
	}
	return least_ns < NS_PER_MS ? least_ns : NS_PER_MS;
}

int stamps_open_breaks(void)
{
	const struct itimerspec never = {.it_value.tv_sec = INT64_MAX};
	int fd = timerfd_create(CLOCK_REALTIME, TFD_NONBLOCK | TFD_CLOEXEC);

	if (fd < 0 ||
	    timerfd_settime(fd, TFD_TIMER_ABSTIME | TFD_TIMER_CANCEL_ON_SET,
			    &never, NULL) == 0)
		return fd;
	close(fd);
	return -1;
}
