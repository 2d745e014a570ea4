/* The clocks of a host, and adjtimex(2). */
#include <time.h>

#include "common/check.h"
#include "common/os/boot.h"
#include "common/os/clock.h"
#include "common/os/tsc.h"
#include "tests/sim/clock/site_parts.h"
#include "timesyncd/core/sysclock.h"

#define BOOTED_NS (5 * NS_PER_SEC) /* the uptime when the daemons start */

REPLACE(clock_raw_ns, site_raw_ns);
REPLACE(clock_boot_ns, site_lease_ns);
REPLACE(clock_wall_ns, site_wall_ns);
REPLACE(clock_slewed_boot_ns, site_boot_ns);
REPLACE(clock_suspended_ns, site_slept_ns);
REPLACE(clock_suspended_since, site_suspended_since);
REPLACE(clock_paused_ns, site_paused_ns);
REPLACE(clock_pause_mark, site_pause_mark);
REPLACE(clock_sees_pauses, site_sees_pauses);
REPLACE(clock_slept_since, site_slept_since);
REPLACE(boot_hash, site_boot_hash);
REPLACE(tsc_is_invariant, site_has_tsc);
REPLACE(stamps_precision_ns, site_precision_ns);
REPLACE(stamps_open_breaks, site_open_breaks);
REPLACE(stamps_note_rate, site_note_rate);

uint32_t site_boot_hash(void)
{
	return (uint32_t)site_running->boot_count;
}

int64_t site_raw_ns(void)
{
	return site_running->raw_ns;
}

int64_t site_lease_ns(void)
{
	return site_running->raw_ns + site_running->slept_ns;
}

int64_t site_wall_ns(void)
{
	return site_running->wall_ns;
}

int64_t site_boot_ns(void)
{
	return site_running->boot_ns;
}

/* 0 would mean that the host cannot tell. */
int64_t site_slept_ns(void)
{
	return 1 + site_running->slept_ns;
}

bool site_slept_since(int64_t slept_ns)
{
	return slept_ns != 0 && site_slept_ns() > slept_ns;
}

bool site_suspended_since(int64_t suspended_ns)
{
	return site_slept_since(suspended_ns);
}

/* These hosts have no counter that shows a pause. */
bool site_sees_pauses(void)
{
	return false;
}

int64_t site_paused_ns(void)
{
	return 0;
}

struct pause_mark site_pause_mark(void)
{
	return (struct pause_mark){.khz = 0};
}

bool site_has_tsc(void)
{
	return false;
}

int64_t site_precision_ns(void)
{
	return 50;
}

int site_open_breaks(void)
{
	return -1;
}

/* All hosts would share the rate. It only serves the kernel's packet stamps. */
void site_note_rate(int64_t rate_ppb, int64_t raw_ns)
{
	(void)rate_ppb;
	(void)raw_ns;
}

static void step_clock(struct site_host *host, const struct timex *change)
{
	const int64_t by_ns =
		change->time.tv_sec * NS_PER_SEC +
		change->time.tv_usec *
			(change->modes & ADJ_NANO ? 1 : NS_PER_US);

	host->step_count++;
	site_set_clock(host, host->wall_ns + by_ns - host->site->utc_ns);
	host->site->stepped(host, by_ns);
}

/* This and adjtimex() are defined, not replaced: no mistake in the linker's
 * options may let a test set the real clock. */
int clock_adjtime(clockid_t clock, struct timex *change)
{
	struct timex *kernel = &site_running->kernel;
	const unsigned modes =
		change->modes == ADJ_OFFSET_SINGLESHOT ? 0 : change->modes;

	CHECK(clock == CLOCK_REALTIME);
	if (modes & ADJ_SETOFFSET)
		step_clock(site_running, change);
	if (modes & ADJ_FREQUENCY)
		kernel->freq = change->freq;
	if (modes & ADJ_TICK)
		kernel->tick = change->tick;
	if (modes & ADJ_STATUS)
		kernel->status = change->status;
	if (modes & ADJ_MAXERROR)
		kernel->maxerror = change->maxerror;
	if (modes & ADJ_ESTERROR)
		kernel->esterror = change->esterror;
	if (modes & ADJ_TAI)
		kernel->tai = (int)change->constant;
	site_running->rate_ppb = sysclock_rate_ppb(kernel->tick, kernel->freq);
	*change = *kernel;
	return kernel->status & STA_UNSYNC ? TIME_ERROR : TIME_OK;
}

int adjtimex(struct timex *change)
{
	return clock_adjtime(CLOCK_REALTIME, change);
}

/* Linux withdraws the errors of a clock that is set. */
void site_set_clock(struct site_host *host, int64_t off_ns)
{
	host->wall_ns = host->site->utc_ns + off_ns;
	host->kernel.status |= STA_UNSYNC;
	host->kernel.maxerror = host->kernel.esterror = SYSCLOCK_UNKNOWN_US;
}

void site_kernel_boot(struct site_host *host, int64_t wall_ns)
{
	host->boot_count++;
	host->raw_ns = host->boot_ns = BOOTED_NS;
	host->kernel = (struct timex){.tick = 10000};
	host->rate_ppb = host->step_count = 0;
	host->paused_until_ns = host->slept_ns = 0;
	site_set_clock(host, wall_ns - host->site->utc_ns);
	if (host->boots_synchronised)
		host->kernel =
			(struct timex){.tick = 10000, .maxerror = 500000};
}

void site_kernel_pass(struct site_host *host, int64_t by_ns)
{
	const int64_t raw_ns =
		by_ns + units_scale_ppb(by_ns, host->oscillator_ppb);
	const int64_t slewed_ns =
		raw_ns + units_scale_ppb(raw_ns, host->rate_ppb);

	host->raw_ns += raw_ns;
	host->boot_ns += slewed_ns;
	host->wall_ns += slewed_ns;
}
