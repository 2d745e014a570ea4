/* Decides when users get UTC, and when they get the cluster's own time instead
 * (the fall-back). Each change raises the clock's disruption counter, which
 * tells readers that the time may have jumped. */
#include "timesyncd/core/fallback.h"

#include <stddef.h>

#include "timesyncd/core/bound.h"
#include "timesyncd/core/reference.h"

/* Users are switched to the cluster's own time this long before the UTC clock
 * expires. The shared clock page is rewritten once a second, and must not
 * expire in between. */
#define LEAVE_BEFORE_NS (3 * NS_PER_SEC / 2)
/* Users are switched back to UTC only if the UTC clock will stay usable for
 * this long. That is more than LEAVE_BEFORE_NS, so that a clock near its expiry
 * does not cause switching back and forth. */
#define RETURN_FOR_NS (8 * NS_PER_SEC)
/* Readers may still get the old leader's time shortly after a change of leader.
 * The new leader's time may then be slightly behind what they have read. A
 * difference up to this limit does not count as a step back. */
#define HANDOVER_NS (500 * NS_PER_MS)

/* Returns true if the clock `utc` will stay usable for more than for_ns. New
 * answers keep postponing the expiry of a SYNCED clock, so for such a clock
 * only the growth of its error bound counts. */
static bool lasts(const struct timesync_clock *utc, int64_t raw_ns,
		  int64_t for_ns)
{
	if (!timesync_has_bound(utc, raw_ns))
		return false;
	const int64_t end_ns = utc->quality == TIMESYNC_SYNCED
				       ? bound_useless_at_ns(utc)
				       : utc->void_after_ns;

	return end_ns - raw_ns > for_ns;
}

static bool falls_back(struct fallback *f, const struct timesync_clock *shifted,
		       const struct timesync_clock *utc, bool stepping,
		       int64_t raw_ns)
{
	if (!f->began || utc->disruptions != f->utc_disruptions)
		f->patient_until_ns = raw_ns + FALLBACK_PATIENCE_NS;
	f->began = true;
	f->utc_disruptions = utc->disruptions;
	if (timesync_has_bound(utc, raw_ns))
		f->bounded_ns = raw_ns;
	if (f->on)
		return !lasts(utc, raw_ns, RETURN_FOR_NS);
	if (raw_ns < f->patient_until_ns ||
	    (stepping && raw_ns - f->bounded_ns < FALLBACK_STEP_NS))
		return false;
	return !lasts(utc, raw_ns, LEAVE_BEFORE_NS) &&
	       timesync_has_bound(shifted, raw_ns);
}

/* Returns how much to add to the counter of clock jumps (disruptions) that
 * users see. That counter must never fall.
 *
 * `count` is the jump counter of the clock that is being shown, which is UTC or
 * the cluster's own time. These two have separate counters. So the result is 0
 * at a switch between them (same_source is false).
 *
 * On a host that only follows the nodes, `count` can fall. It includes the
 * steps of the cluster's date, but only while the host applies the cluster's
 * date correction. A fall counts as one jump.
 */
static uint32_t new_disruptions(struct fallback *f, uint32_t count,
				bool same_source)
{
	const int32_t more = (int32_t)(count - f->source_disruptions);

	f->source_disruptions = count;
	if (!same_source)
		return 0;
	return more >= 0 ? (uint32_t)more : 1;
}

/* Returns true if the clock that is shown has just changed to or from UTC. */
static bool note_change(struct fallback *f)
{
	const bool is_utc = f->shown.epoch == REFERENCE_EPOCH;
	const bool changed = f->bounded_epoch != 0 &&
			     is_utc != (f->bounded_epoch == REFERENCE_EPOCH);

	f->bounded_epoch = f->shown.epoch;
	/* f->lost means that UTC is configured, but no longer available. A
	 * clock may also be SYNCED to a time other than UTC. Its sources then
	 * have no UTC reference configured, so nothing was lost. */
	f->lost = !is_utc && (f->lost || changed || f->sources_lost) &&
		  f->shown.quality != TIMESYNC_SYNCED;
	return changed;
}

/* Returns true if the clock f->shown is behind a time that it showed before. On
 * a host that only follows the nodes, this is the only sign that the nodes have
 * restarted their time. `was` is the previous clock's reading at raw_ns.
 * `counted` means that this update already counts as a clock jump, so that no
 * check is needed. */
static bool note_return(struct fallback *f, struct interval was, bool counted,
			int64_t raw_ns)
{
	const struct interval now = timesync_clock_at(&f->shown, raw_ns);

	if (counted)
		f->floor_ns = 0;
	else if (!interval_is_empty(was))
		f->floor_ns = was.low_ns;
	if (interval_is_empty(now))
		return false;
	const bool is_back =
		now.high_ns <
		f->floor_ns - (interval_is_empty(was) ? 0 : HANDOVER_NS);

	f->floor_ns = now.low_ns;
	return is_back;
}

static void cap_quality(struct timesync_clock *clock)
{
	if (clock->quality == TIMESYNC_SYNCED)
		clock->quality = TIMESYNC_HOLDOVER;
}

const struct timesync_clock *fallback_show(struct fallback *f,
					   const struct timesync_clock *shifted,
					   const struct timesync_clock *utc,
					   bool stepping, int64_t raw_ns)
{
	const bool was_on = f->on;
	const struct interval was = timesync_clock_at(&f->shown, raw_ns);
	const uint32_t before = f->shown.disruptions;
	uint32_t disruptions = before;

	f->on = utc != NULL && falls_back(f, shifted, utc, stepping, raw_ns);
	if (utc != NULL && !f->on) {
		f->shown = *utc;
		f->shown.disruptions += utc->steps_back;
	} else {
		f->shown = *shifted;
	}
	if (f->on)
		cap_quality(&f->shown);
	disruptions +=
		new_disruptions(f, f->shown.disruptions, f->on == was_on);
	if (timesync_has_bound(&f->shown, raw_ns))
		disruptions += note_change(f);
	disruptions += note_return(f, was, disruptions != before, raw_ns);
	f->lost |= f->on;
	f->shown.disruptions = disruptions;
	return &f->shown;
}

void fallback_doubt(struct fallback *f)
{
	cap_quality(&f->shown);
}

struct timesync_clock fallback_served(const struct fallback *f,
				      const struct timesync_clock *timeline,
				      const struct timesync_clock *utc)
{
	struct timesync_clock served = utc == NULL || f->on ? *timeline : *utc;

	if (f->on)
		cap_quality(&served);
	/* Add the jump counters of both clocks, so that a switch between the
	 * clocks cannot hide a jump of the raw clock. */
	if (utc != NULL)
		served.disruptions = timeline->disruptions + utc->disruptions;
	return served;
}
