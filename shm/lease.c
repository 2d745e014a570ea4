/* Rules G3 and L4 over the two pages. */
#include "shm/lease.h"

#include "common/os/clock.h"
#include "common/os/vmclock.h"
#include "common/oscillator.h"

bool lease_holds(const struct cons_sample *cons,
		 const struct clock_sample *clock, int64_t raw_now_ns,
		 bool slept)
{
	return cons->lease_valid && !slept && raw_now_ns < cons->lease_until_raw_ns &&
	       clock->disruptions == cons->lease_disruptions &&
	       clock->quality != CLOCK_DISRUPTED;
}

bool lease_check(const struct conspage *cons_page,
		 const struct clockpage *clock_page, struct lease_point *point)
{
	struct cons_sample cons;
	struct clock_sample clock;

	if (!cons_page || !clock_page)
		return false;
	/* STALE (revoked, superseded), BUSY, VERSION: all mean no lease. */
	if (conspage_read(cons_page, &cons) != RFS_ERR_OK ||
	    clockpage_read(clock_page, &clock) != RFS_ERR_OK)
		return false;
	/* In this order: a suspend after the look at the raw clock is seen, one
	 * after that is a pause after the check. */
	int64_t now_ns = clock_raw_ns();
	bool slept = clock_suspended_since(cons.lease_slept_ns);

	/* Once timesyncd has seen a pause or a migration, its count of
	 * disruptions ends the lease. */
	if (clock_paused_since(&clock.pause, now_ns))
		return false;
	/* A process that lacks timesyncd's device has no lease at all. */
	if (clock.vm_marker != 0 && clock.vm_marker != vmclock_marker())
		return false;
	if (!lease_holds(&cons, &clock, now_ns, slept))
		return false;
	*point = (struct lease_point){
		.read_index = conspage_read_index(&cons),
		.term = cons.term,
		.left_ns = cons.lease_until_raw_ns - now_ns,
		.whole_ns = oscillator_least_ns(cons.lease_ns),
	};
	return true;
}
