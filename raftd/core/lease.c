/* Computes bounds for the age of a log entry: from its timestamp and an
 * interval for the present time, or from the time since this node received the
 * entry.
 *
 * Every rounding is on the safe side: "surely older" begins later, and "surely
 * younger" ends earlier.
 */
#include "raftd/core/lease.h"

#include "common/check.h"
#include "common/oscillator.h"
#include "common/units.h"
#include "raftd/core/timestamp.h"

#define ROUNDING_NS 5 /* the rounding error of oscillator_least_ns() */

void lease_clock_init(struct lease_clock *clock, uint32_t max_rate_ppb)
{
	*clock = (struct lease_clock){ .max_rate_ppb = max_rate_ppb };
}

/* Returns by how much two raw clocks may drift apart within `ns`, rounded up.
 */
static int64_t lease_skew_ns(const struct lease_clock *clock, int64_t ns)
{
	return units_scale_ppb(ns, clock->max_rate_ppb) + 1;
}

/* `time` is an interval for another node's clock at an earlier instant. Since
 * then, a second clock has advanced by between low_ns and high_ns. Returns the
 * interval for the first clock now, allowing for any difference in the two
 * clocks' rates. */
static struct interval advance(struct interval time, int64_t low_ns,
			       int64_t high_ns)
{
	return (struct interval){time.low_ns + oscillator_least_ns(low_ns),
				 time.high_ns + oscillator_most_ns(high_ns)};
}

/* Returns `ns` plus twice the drift that two raw clocks may have in that time,
 * rounded up. */
static int64_t lease_padded_ns(const struct lease_clock *clock, int64_t ns)
{
	return units_add_sat(ns, 2 * lease_skew_ns(clock, ns));
}

void lease_clock_note(struct lease_clock *clock, uint64_t epoch, int64_t raw_ns,
		      struct interval time)
{
	struct lease_reading *at = &clock->readings[0];

	CHECK(epoch != 0);
	CHECK(!interval_is_empty(time));
	for (uint32_t i = 0; i < LEASE_EPOCHS_MAX; i++) {
		struct lease_reading *one = &clock->readings[i];

		if (one->epoch == epoch) {
			at = one;
			break;
		}
		if (one->epoch < at->epoch)
			at = one;
	}
	*at = (struct lease_reading){ epoch, raw_ns, time };
}

void lease_clock_forget(struct lease_clock *clock)
{
	const struct raft_window *window = clock->window;

	lease_clock_init(clock, clock->max_rate_ppb);
	clock->window = window;
}

static const struct interval unknown = { .low_ns = 1, .high_ns = 0 };

static struct interval read_at(const struct lease_clock *clock, uint64_t epoch,
			       int64_t raw_ns)
{
	for (uint32_t i = 0; i < LEASE_EPOCHS_MAX; i++) {
		const struct lease_reading *one = &clock->readings[i];
		int64_t elapsed_ns = raw_ns - one->raw_ns;

		if (one->epoch != epoch)
			continue;
		CHECK(elapsed_ns >= 0);
		return advance(one->time, elapsed_ns, elapsed_ns);
	}
	return unknown;
}

/* Each leader's clock defines its own time scale. `now` is the present time by
 * a new leader's clock. This function returns the present time by the previous
 * leader's clock. That is the previous clock's time at the change of leader,
 * plus the time that has passed since. */
static struct interval convert(const struct raft_handover *record,
			       struct interval now)
{
	int64_t low_ns = now.low_ns - record->new_ts_ns;
	int64_t high_ns = now.high_ns - record->new_ts_ns;

	if (low_ns < 0)
		low_ns = 0;
	if (high_ns < 0)
		high_ns = 0;
	return advance(record->old, low_ns, high_ns);
}

/* Each leader's clock defines the time for its term (epoch). If this node has
 * no reading of that clock, the time is converted from a later leader's clock,
 * by the record of that change of leader. The recursion ends, because each such
 * record leads to a newer epoch. */
struct interval lease_clock_at(const struct lease_clock *clock, uint64_t epoch,
			       int64_t raw_ns)
{
	struct interval time;

	if (epoch == 0)
		return unknown;
	time = read_at(clock, epoch, raw_ns);
	if (!interval_is_empty(time) || !clock->window)
		return time;
	for (uint32_t i = clock->window->handover_count; i-- > 0;) {
		const struct raft_handover *record =
			&clock->window->handovers[i].record;

		if (record->old_epoch != epoch)
			continue;
		time = lease_clock_at(clock, clock->window->handovers[i].epoch,
				      raw_ns);
		if (!interval_is_empty(time))
			return convert(record, time);
	}
	return unknown;
}

uint64_t lease_clock_newest(const struct lease_clock *clock)
{
	uint64_t newest = 0;

	for (uint32_t i = 0; i < LEASE_EPOCHS_MAX; i++)
		if (clock->readings[i].epoch > newest)
			newest = clock->readings[i].epoch;
	return newest;
}

/* Returns the raw time at which the entry is needed_ns old, even if the clock
 * that stamped it runs as slowly as possible; INT64_MAX if the time of that
 * clock is unknown. */
static int64_t lease_by_interval_from(const struct lease_clock *clock,
				      const struct lease_entry *entry,
				      int64_t needed_ns, int64_t raw_ns)
{
	struct interval now =
		lease_clock_at(clock, entry->stamp.epoch, raw_ns);

	if (interval_is_empty(now))
		return INT64_MAX;

	int64_t left_ns = needed_ns - (now.low_ns - entry->stamp.ts_ns);

	if (left_ns < 0)
		return raw_ns;
	return units_add_sat(raw_ns, oscillator_most_ns(left_ns + ROUNDING_NS));
}

int64_t lease_older_from(const struct lease_clock *clock,
			 const struct lease_entry *entry, int64_t duration_ns,
			 int64_t raw_ns)
{
	int64_t needed_ns = lease_padded_ns(clock, duration_ns);
	int64_t by_duration_ns =
		units_add_sat(entry->received_raw_ns, needed_ns);
	int64_t by_interval_ns =
		lease_by_interval_from(clock, entry, needed_ns, raw_ns);
	int64_t from = by_duration_ns < by_interval_ns ? by_duration_ns
						       : by_interval_ns;

	return from > raw_ns ? from : raw_ns;
}

int64_t lease_own_until(int64_t created_raw_ns, int64_t duration_ns)
{
	return units_add_sat(created_raw_ns, duration_ns - 1);
}

int64_t lease_granted_until(const struct lease_clock *clock,
			    int64_t asked_raw_ns, int64_t remaining_ns)
{
	return units_add_sat(asked_raw_ns,
			     remaining_ns -
				     2 * lease_skew_ns(clock, remaining_ns));
}

bool lease_inherited_until(const struct lease_clock *clock,
			   const struct lease_entry *entry,
			   int64_t duration_ns, int64_t raw_ns,
			   int64_t *until_raw_ns)
{
	struct interval now =
		lease_clock_at(clock, entry->stamp.epoch, raw_ns);

	if (interval_is_empty(now))
		return false;

	/* An entry's timestamp may be up to TIMESTAMP_LEAD_MAX_NS ahead of its
	 * leader's clock. That makes the entry look younger than it is. */
	int64_t age_ns =
		now.high_ns - entry->stamp.ts_ns + TIMESTAMP_LEAD_MAX_NS;
	int64_t left_ns = duration_ns - age_ns;

	left_ns = oscillator_least_ns(left_ns) - 1;
	if (left_ns < 0)
		return false;
	*until_raw_ns = units_add_sat(raw_ns, left_ns);
	return true;
}
