/* Decides when to change between UTC and the fall-back, and tells readers by
 * the disruption counter. */
#include "timesyncd/core/fallback.h"

#include <stddef.h>

#include "timesyncd/core/bound.h"
#include "timesyncd/core/reference.h"

/* The fall-back begins this long before UTC's bound ends. The page is rewritten
 * once a second, and must not expire in between. */
#define LEAVE_BEFORE_NS (3 * NS_PER_SEC / 2)
/* UTC returns only if its bound lasts this long. That is more than
 * LEAVE_BEFORE_NS, so that a bound near its end causes only one change. */
#define RETURN_FOR_NS (8 * NS_PER_SEC)
/* An old epoch that was shown for too long may be this far ahead of the next
 * epoch. */
#define HANDOVER_NS (500 * NS_PER_MS)

/* Returns true if UTC keeps a bound for more than for_ns. New answers keep
 * extending a SYNCED clock, so only a bound that grows too wide ends it. */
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

/* Returns by how much to raise the disruption counter that is shown, which
 * never falls. `count` is the source clock's counter. UTC and the timeline
 * count separately. A follower's count includes the steps of a shift, so it
 * falls when the follower leaves that shift. */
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
	/* Sources that are SYNCED without UTC have not lost it: they no longer
	 * have a reference configured. */
	f->lost = !is_utc && (f->lost || changed || f->sources_lost) &&
		  f->shown.quality != TIMESYNC_SYNCED;
	return changed;
}

/* Returns true if the clock is behind a time that it showed before. A follower
 * has no other sign that its sources have begun a new timeline. `counted` means
 * that the disruption counter rises anyway. */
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

struct timesync_clock fallback_served(const struct fallback *f,
				      const struct timesync_clock *timeline,
				      const struct timesync_clock *utc)
{
	struct timesync_clock served = utc == NULL || f->on ? *timeline : *utc;

	if (f->on)
		cap_quality(&served);
	/* Add both counters, so that a change between the clocks cannot hide a
	 * break of the raw clock. */
	if (utc != NULL)
		served.disruptions = timeline->disruptions + utc->disruptions;
	return served;
}
