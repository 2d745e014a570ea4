/* Derives the system clock's error from the status, maxerror and esterror that
 * common time daemons set in the kernel. */
#include "timesyncd/core/kernelclock.h"

#include <stdlib.h>

/* Each second the kernel adds this to maxerror. */
#define GROWTH_US 500

/* Returns true if the time daemon has stated no error. systemd-timesyncd sets
 * maxerror and esterror to 0 whatever its error is, and the kernel then raises
 * maxerror by GROWTH_US each second. */
static bool states_no_error(const struct timex *kernel)
{
	return kernel->esterror == 0 && kernel->maxerror % GROWTH_US == 0;
}

/* Returns true if the clock is synchronised although STA_UNSYNC is set, as
 * under chronyd without its directive rtcsync. That is assumed only if the
 * kernel's PLL and FLL are off, and TIME_ERROR has no other cause. ntpd uses
 * those loops, and sets a small maxerror before it has the time. */
static bool lacks_only_rtcsync(const struct timex *kernel)
{
	const int others =
		STA_PLL | STA_FLL | STA_PPSFREQ | STA_PPSTIME | STA_CLOCKERR;

	return (kernel->status & STA_UNSYNC) != 0 &&
	       (kernel->status & others) == 0 && !states_no_error(kernel);
}

static const char *fault_of(int state, const struct timex *kernel)
{
	if (state < 0)
		return "adjtimex(2) fails";
	if (kernel->maxerror < 0 || kernel->maxerror >= NS_PER_SEC / NS_PER_US)
		return "not synchronised: the kernel's maxerror is 1 s or "
		       "more; "
		       "check this host's time daemon";
	if ((state == TIME_ERROR || (kernel->status & STA_UNSYNC) != 0) &&
	    !lacks_only_rtcsync(kernel))
		return "not synchronised, says this host's time daemon; check "
		       "it, and that the hardware clock is on UTC";
	return NULL;
}

/* Returns the pending leap second. If adjtimex(2) returns TIME_ERROR, `state`
 * does not show it, but the flags in `status` do. */
static enum timesync_leap leap_of(int state, int status)
{
	if (state == TIME_INS || state == TIME_OOP ||
	    (state == TIME_ERROR && (status & STA_INS) != 0))
		return TIMESYNC_LEAP_INSERT;
	if (state == TIME_DEL ||
	    (state == TIME_ERROR && (status & STA_DEL) != 0))
		return TIMESYNC_LEAP_DELETE;
	return TIMESYNC_LEAP_NONE;
}

struct kernelclock kernelclock_judge(int state, const struct timex *kernel)
{
	struct kernelclock clock = {.fault = fault_of(state, kernel)};

	if (clock.fault != NULL)
		return clock;
	/* maxerror is in microseconds, and the kernel updates it only once a
	 * second. Add a margin. */
	clock.error_ns = (int64_t)kernel->maxerror * NS_PER_US + 1500;
	clock.assumed = states_no_error(kernel);
	clock.leap = leap_of(state, kernel->status);
	if (clock.assumed)
		clock.error_ns +=
			KERNELCLOCK_ASSUMED_NS +
			llabs(kernel->offset) *
				(kernel->status & STA_NANO ? 1 : NS_PER_US);
	return clock;
}
