/* Keeps the last clock of each recent epoch, and widens the present clock's
 * interval to contain those clocks. */
#include "timesyncd/core/ordering.h"

#include <sys/param.h>

#include "common/check.h"
#include "timesyncd/core/state.h"

/* The clock stays usable for this long after a majority of the nodes last
 * agreed with it. A planned change of leader takes less time. */
#define CONFIRMED_NS NS_PER_SEC
/* The time may jump when the leader changes. A jump up to this size is hidden
 * by widening the error interval. A larger jump is reported to readers as a
 * disruption instead. The reason is that some programs wait until the interval
 * has passed, and a wide interval would stall them. */
#define JUMP_NS NS_PER_SEC

/* Returns true if this node leads, but no majority agrees with its clock. That
 * can happen among standalone nodes without Raft. There a node leads while a
 * majority hears it, even if that majority follows another leader. */
static bool leads_alone(const struct timesync *t)
{
	return t->epoch.leads && state_sources(t) < state_majority(t);
}

struct timesync_clock ordering_confirmed(const struct timesync *t)
{
	struct timesync_clock clock = t->clock;

	if (clock.quality != TIMESYNC_DISRUPTED &&
	    (clock.asof_ns - t->majority_ns > CONFIRMED_NS || leads_alone(t)))
		clock.quality = TIMESYNC_UNSYNCED;
	return clock;
}

static int64_t slowest_ppb(const struct timesync_clock *c)
{
	return (int64_t)c->drift_ppb - c->growth_ppb + c->low_inset_ppb;
}

static int64_t fastest_ppb(const struct timesync_clock *c)
{
	return (int64_t)c->drift_ppb + c->growth_ppb - c->high_inset_ppb;
}

/* Returns `clock`, widened to contain `other` from raw_ns on. Both clocks must
 * have a bound. */
static struct timesync_clock hull(const struct timesync_clock *clock,
				  const struct timesync_clock *other,
				  int64_t raw_ns)
{
	const struct interval a = timesync_clock_ends_at(clock, raw_ns);
	const struct interval b = timesync_clock_ends_at(other, raw_ns);
	const int64_t low_ns = MIN(a.low_ns, b.low_ns);
	const int64_t half_ns = (MAX(a.high_ns, b.high_ns) - low_ns + 1) / 2;
	const int64_t low_ppb = MIN(slowest_ppb(clock), slowest_ppb(other));
	const int64_t half_ppb =
		(MAX(fastest_ppb(clock), fastest_ppb(other)) - low_ppb + 1) / 2;

	return (struct timesync_clock){
		.quality = clock->quality,
		.epoch = clock->epoch,
		.asof_ns = raw_ns,
		.offset_ns = low_ns + half_ns - raw_ns,
		.bound_ns = half_ns,
		.drift_ppb = (int32_t)(low_ppb + half_ppb),
		.growth_ppb = (uint32_t)half_ppb,
		.void_after_ns = clock->void_after_ns,
	};
}

static void drop_ended(struct ordering *o, int64_t raw_ns)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < o->earlier_count; i++)
		if (timesync_has_bound(&o->earlier[i], raw_ns))
			o->earlier[kept++] = o->earlier[i];
	o->earlier_count = kept;
}

/* Call it when a new leader's clock, `next`, replaces o->newest. `next` must
 * have an error bound. Normally the old clock is kept in o->earlier. If the two
 * clocks are far apart, the function instead counts a jump, and forgets the
 * clocks of all earlier leaders. */
static void retire_newest(struct ordering *o, const struct timesync_clock *next,
			  int64_t raw_ns)
{
	struct timesync_clock *last = &o->earlier[ORDERING_EPOCHS - 1];
	struct timesync_clock old = o->newest;
	const struct interval near =
		interval_widen(timesync_clock_at(next, raw_ns), JUMP_NS);

	CHECK(timesync_has_bound(next, raw_ns));
	if (interval_is_empty(interval_intersect(
		    near, timesync_clock_at(&old, raw_ns)))) {
		o->jumps++;
		o->earlier_count = 0;
		return;
	}
	old.void_after_ns = old.asof_ns + ORDERING_OVERLAP_NS;
	if (!timesync_has_bound(&old, raw_ns))
		return;
	if (o->earlier_count < ORDERING_EPOCHS)
		o->earlier[o->earlier_count++] = old;
	else
		*last = hull(&old, last, raw_ns);
}

/* Chooses the clock that readers get (o->shown) while `timeline`, the cluster's
 * internal clock, has no error bound. Just after a change of leader, the new
 * leader's time may not be measured yet. Readers then keep the previous
 * leader's clock until it expires. */
static void show_without_bound(struct ordering *o,
			       const struct timesync_clock *timeline,
			       int64_t raw_ns)
{
	if (timesync_has_bound(&o->newest, raw_ns) &&
	    timesync_has_bound(&o->shown, raw_ns) &&
	    timeline->epoch != o->newest.epoch)
		o->shown.quality = TIMESYNC_HOLDOVER;
	else
		o->shown = *timeline;
}

static void show_with_bound(struct ordering *o,
			    const struct timesync_clock *timeline,
			    int64_t raw_ns)
{
	drop_ended(o, raw_ns);
	if (timeline->epoch != o->newest.epoch &&
	    timesync_has_bound(&o->newest, raw_ns))
		retire_newest(o, timeline, raw_ns);
	o->newest = *timeline;
	o->newest.void_after_ns = INT64_MAX;
	o->shown = *timeline;
	for (uint32_t i = 0; i < o->earlier_count; i++)
		o->shown = hull(&o->shown, &o->earlier[i], raw_ns);
	o->shown.void_after_ns = MIN(timeline->void_after_ns,
				     timeline->asof_ns + ORDERING_LIFE_NS);
}

const struct timesync_clock *
ordering_show(struct ordering *o, const struct timesync_clock *timeline,
	      int64_t raw_ns)
{
	if (timeline->disruptions != o->newest.disruptions)
		*o = (struct ordering){.jumps = o->jumps};
	if (timesync_has_bound(timeline, raw_ns))
		show_with_bound(o, timeline, raw_ns);
	else
		show_without_bound(o, timeline, raw_ns);
	o->shown.disruptions = timeline->disruptions + o->jumps;
	return &o->shown;
}
