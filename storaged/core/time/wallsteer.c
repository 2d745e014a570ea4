/* Turns rounds of wall clock votes into a rate, a slew or a step. */
#include "storaged/core/time/wallsteer.h"

#include <stdlib.h>

/* Half of the line's range, so that a slew always has room. */
#define CRUISE_MAX_PPB (SHIFTLINE_RATE_MAX_PPB / 2)
/* An error is spread over this time, if the largest rate allows. NTP clients
 * follow 10 ms in 256 s, or 40 ppm, without a step. */
#define SPREAD_NS	    (256 * NS_PER_SEC)
#define SPREAD_REFERENCE_NS (16 * NS_PER_SEC)

static int64_t clip(int64_t value, int64_t low, int64_t high)
{
	return value < low ? low : value > high ? high : value;
}

/* a * b / c, saturated at the largest shift. */
static int64_t ratio(int64_t a, int64_t b, int64_t c)
{
	const __int128 whole = (__int128)a * b / c;

	if (whole > FILETIME_SHIFT_MAX_NS)
		return FILETIME_SHIFT_MAX_NS;
	return whole < -FILETIME_SHIFT_MAX_NS ? -FILETIME_SHIFT_MAX_NS
					      : (int64_t)whole;
}

static int64_t tolerance_ns(const struct wallsteer_round *round)
{
	return round->of_reference ? WALLSTEER_REFERENCE_NS
				   : WALLVOTE_TOLERANCE_NS;
}

/* --- the rate --- */

static int64_t trend_ppb(const struct wallsteer *steer)
{
	return ratio(steer->last.shift_ns - steer->first.shift_ns, PPB,
		     steer->last.ts_ns - steer->first.ts_ns);
}

/* A point off the trend begins a new one: clocks that were set tell no rate. */
static void add_point(struct wallsteer *steer,
		      const struct wallsteer_round *round, struct interval most)
{
	const int64_t half_ns = (most.high_ns - most.low_ns) / 2;
	const struct wallsteer_point point = {round->ts_ns,
					      most.low_ns + half_ns, half_ns};

	if (half_ns > tolerance_ns(round) ||
	    (steer->count > 0 && point.ts_ns <= steer->last.ts_ns))
		return;
	if (steer->count >= 2) {
		const int64_t expected_ns =
			units_add_sat(steer->last.shift_ns,
				      ratio(point.ts_ns - steer->last.ts_ns,
					    trend_ppb(steer), PPB));
		const int64_t room_ns =
			tolerance_ns(round) / 4 + half_ns + steer->last.half_ns;

		if (expected_ns > point.shift_ns + room_ns ||
		    expected_ns < point.shift_ns - room_ns)
			steer->count = 0;
	}
	if (steer->count++ == 0)
		steer->first = point;
	steer->last = point;
}

/* The trend, if it differs from the present rate by more than its own error. */
static int32_t cruise_ppb(const struct wallsteer *steer,
			  const struct wallsteer_round *round, int32_t was_ppb)
{
	if (steer->count < 3)
		return was_ppb;
	const int64_t ppb =
		clip(trend_ppb(steer), -CRUISE_MAX_PPB, CRUISE_MAX_PPB);
	const int64_t error_ppb =
		ratio(steer->first.half_ns + steer->last.half_ns +
			      tolerance_ns(round) / 10,
		      PPB, steer->last.ts_ns - steer->first.ts_ns);

	return llabs(ppb - was_ppb) > error_ppb ? (int32_t)ppb : was_ppb;
}

/* --- orders --- */

static bool may_step_back(const struct wallsteer_round *round,
			  struct interval most, struct filetime time,
			  int64_t ts_ns)
{
	if (most.high_ns >= time.shift_ns - FILETIME_WRONG_NS ||
	    wallvote_any_set_back(round->votes, round->count))
		return false;
	return units_add_sat(ts_ns, most.low_ns) > round->floor_ns ||
	       wallvote_all_earlier(round->votes, round->count,
				    round->voter_count, time.shift_ns);
}

/* The shift that the line would have at ts_ns if its slew were over. */
static int64_t aim_ns(struct filetime time, int64_t ts_ns)
{
	const int64_t end_ns = time.line.bend_ts_ns[SHIFTLINE_BENDS - 1];

	if (time.line.serial == 0)
		return time.shift_ns;
	if (ts_ns >= end_ns)
		return shiftline_at(&time.line, ts_ns);
	return shiftline_at(&time.line, end_ns) -
	       units_scale_ppb(end_ns - ts_ns,
			       time.line.rate_ppb[SHIFTLINE_BENDS]);
}

static void plan_slew(int64_t error_ns, int64_t spread_ns,
		      struct filetime_order *order)
{
	const int64_t extra_ppb =
		clip(ratio(error_ns, PPB, spread_ns),
		     -SHIFTLINE_RATE_MAX_PPB - order->cruise_ppb,
		     SHIFTLINE_RATE_MAX_PPB - order->cruise_ppb);

	order->slew_ppb = order->cruise_ppb + (int32_t)extra_ppb;
	order->amount_ns = extra_ppb ? ratio(error_ns, PPB, extra_ppb) : 0;
}

/* The majority and the line are compared where an order would take effect. */
static bool order_slew(const struct wallsteer_round *round,
		       struct interval most, struct filetime time,
		       int64_t ts_ns, struct filetime_order *order)
{
	const int64_t from_ns =
		ts_ns + (round->of_reference ? 0 : SHIFTLINE_LEAD_NS);
	const struct interval then =
		interval_shift(most, units_scale_ppb(from_ns - round->ts_ns,
						     order->cruise_ppb));
	const int64_t aimed_ns = aim_ns(time, from_ns);
	const int64_t room_ns = tolerance_ns(round);
	/* The middle of the majority, or a little inside its nearer end. */
	const int64_t inside_ns =
		clip((then.high_ns - then.low_ns) / 2, 0, room_ns / 2);
	const int64_t at_ns = filetime_advance(time, from_ns - ts_ns).shift_ns;

	if (interval_contains(interval_widen(then, room_ns), aimed_ns))
		return false;
	order->move = round->of_reference ? FILETIME_BEND : FILETIME_ANNOUNCE;
	plan_slew(clip(aimed_ns, then.low_ns + inside_ns,
		       then.high_ns - inside_ns) -
			  at_ns,
		  round->of_reference ? SPREAD_REFERENCE_NS : SPREAD_NS, order);
	return filetime_steer(&time, ts_ns, order) == RFS_ERR_OK;
}

bool wallsteer_decide(struct wallsteer *steer,
		      const struct wallsteer_round *round, struct filetime time,
		      int64_t ts_ns, struct filetime_order *order)
{
	const struct interval most = wallvote_majority(
		round->votes, round->count, round->voter_count);
	const int32_t was_ppb = time.line.rate_ppb[SHIFTLINE_BENDS];

	if (!filetime_is_shift(most.low_ns) || !filetime_is_shift(most.high_ns))
		return false;
	add_point(steer, round, most);
	/* A step goes to the low end: being late is the error that a step
	 * repairs. */
	*order = (struct filetime_order){
		.move = FILETIME_STEP,
		.serial = time.line.serial,
		.amount_ns = most.low_ns,
		.cruise_ppb = cruise_ppb(steer, round, was_ppb),
	};
	if (may_step_back(round, most, time, ts_ns))
		order->move = FILETIME_STEP_BACK;
	else if (most.low_ns <= time.shift_ns + FILETIME_STEP_NS &&
		 !order_slew(round, most, time, ts_ns, order))
		return false;
	/* Oscillators wander, so the next rate rests on later rounds alone. */
	if (order->cruise_ppb != was_ppb)
		*steer = (struct wallsteer){1, steer->last, steer->last};
	return true;
}
