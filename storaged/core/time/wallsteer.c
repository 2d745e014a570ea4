/* Corrects cluster time ("file time") from the nodes' votes on the date. The
 * result is a new rate, a slew or a step of the "shift", the offset from the
 * log's time to cluster time. */
#include "storaged/core/time/wallsteer.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"

/* The largest frequency correction that an ordinary oscillator needs. It is
 * half of the largest normal rate, so that a slew can always be added to it. A
 * worse oscillator may need a change of rate that is not announced ahead (a
 * "turn"). */
#define CRUISE_ORDINARY_PPB (SHIFTLINE_RATE_MAX_PPB / 2)
#define CRUISE_MAX_PPB	    (SHIFTLINE_STEEPEST_PPB / 2)
/* The rates of two ordinary oscillators differ by less than this. */
#define UNLIKE_PPB 400000
/* A change of rate is normally announced SHIFTLINE_LEAD_NS before it takes
 * effect. If the rate is wrong by this much, the clock's error reaches the
 * tolerated limit during that wait. */
#define LEAD_SPOILS_PPB 80000
/* The fastest slew for a correction that begins at once (FILETIME_TURN). The
 * clock that programs read from shared memory catches up at the same rate. */
#define TURN_SLEW_PPB  (PPB / 12)
#define SHORT_TREND_NS (30 * NS_PER_SEC)
/* A clock error is slewed away over this time, unless that would exceed the
 * largest rate. For example, an error of 10 ms gives a slew of 40 ppm, which
 * NTP clients follow without a step. */
#define SPREAD_NS	    (256 * NS_PER_SEC)
#define SPREAD_REFERENCE_NS (8 * NS_PER_SEC)
#define SPREAD_URGENT_NS    NS_PER_SEC

static int64_t clip(int64_t value, int64_t low, int64_t high)
{
	return value < low ? low : value > high ? high : value;
}

/* Returns a * b / c, clamped to plus or minus FILETIME_SHIFT_MAX_NS. */
static int64_t ratio(int64_t a, int64_t b, int64_t c)
{
	CHECK(c != 0);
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

int64_t wallsteer_room_ns(int64_t bound_ns)
{
	return clip(bound_ns / 2, WALLSTEER_REFERENCE_NS / 10,
		    WALLSTEER_REFERENCE_NS);
}

static bool has_own(const struct wallsteer_round *round)
{
	return round->of_reference && round->own_bound_ns > 0;
}

/* `most` is the range of clock offsets that the majority of nodes supports. If
 * the leader has its own reading of UTC, returns that reading, because it has
 * no error from a round trip. Returns `most` if there is no such reading, if
 * the majority contradicts it, or if the majority's clocks are far apart. */
static struct interval narrow(const struct wallsteer_round *round,
			      struct interval most)
{
	if (!has_own(round) ||
	    most.high_ns > most.low_ns + 2 * round->own_bound_ns + NS_PER_SEC)
		return most;
	const struct interval both = interval_intersect(
		most,
		interval_widen(round->own,
			       round->own_bound_ns + WALLSTEER_REFERENCE_NS));

	return interval_is_empty(both) ? most : round->own;
}

/* --- the rate --- */

static int64_t trend_ppb(const struct wallsteer *steer)
{
	return ratio(steer->last.shift_ns - steer->first.shift_ns, PPB,
		     steer->last.ts_ns - steer->first.ts_ns);
}

static int64_t span_ns(const struct wallsteer *steer)
{
	return steer->last.ts_ns - steer->first.ts_ns;
}

static int64_t trend_error_ppb(const struct wallsteer *steer, int64_t noise_ns)
{
	return ratio(steer->first.half_ns + steer->last.half_ns + noise_ns, PPB,
		     span_ns(steer));
}

static void extend(struct wallsteer *steer, struct wallsteer_point point)
{
	if (steer->count++ == 0)
		steer->first = point;
	steer->last = point;
}

/* Adds a round's measured clock offset to the series from which the rate is
 * estimated. A point far off the trend begins a new series, because a clock
 * that was set says nothing about the rate. */
static void add_point(struct wallsteer *steer,
		      const struct wallsteer_round *round, struct interval most)
{
	const int64_t half_ns = (most.high_ns - most.low_ns) / 2;
	const struct wallsteer_point point = {round->ts_ns,
					      most.low_ns + half_ns, half_ns};

	if (half_ns > tolerance_ns(round) ||
	    (steer->count > 0 && point.ts_ns <= steer->last.ts_ns))
		return;
	/* With only two points, a jump of the clocks between them looks like a
	 * rate. A third point reveals that only if it comes late enough after
	 * the second. This one comes too early, so drop the first point. */
	if (steer->count == 2 &&
	    point.ts_ns - steer->last.ts_ns < span_ns(steer) / 2)
		*steer = (struct wallsteer){1, steer->last, steer->last};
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
	extend(steer, point);
}

/* Returns the rate that the clock offset should keep in the long run. That is
 * the measured trend, if it differs from the present rate was_ppb by more than
 * its measurement error. Otherwise returns was_ppb. */
static int32_t cruise_ppb(const struct wallsteer *steer,
			  const struct wallsteer_round *round, int32_t was_ppb)
{
	if (steer->count < 3)
		return was_ppb;
	const int64_t ppb =
		clip(trend_ppb(steer), -CRUISE_MAX_PPB, CRUISE_MAX_PPB);
	int64_t error_ppb = trend_error_ppb(steer, tolerance_ns(round) / 10);

	/* Without a time reference, a new rate is announced ahead and stays for
	 * minutes. So a short measurement changes the rate only if the
	 * difference is large. */
	if (!round->of_reference && span_ns(steer) < SHORT_TREND_NS)
		error_ppb = UNLIKE_PPB + 4 * error_ppb;
	return llabs(ppb - was_ppb) > error_ppb ? (int32_t)ppb : was_ppb;
}

void wallsteer_pace_add(struct wallsteer_pace *pace, uint64_t epoch,
			uint32_t disruptions, int64_t raw_ns,
			struct interval stamp, const struct shiftline *line)
{
	const int64_t half_ns = (stamp.high_ns - stamp.low_ns) / 2;
	const int64_t line_ppb = line->rate_ppb[SHIFTLINE_BENDS];

	if (half_ns > FILETIME_STEP_NS)
		return;
	/* Restart the measurement after a new epoch or a clock disruption. Also
	 * restart if the first reading was far less precise than this one, as
	 * happens early in an epoch. */
	if (epoch != pace->epoch || disruptions != pace->disruptions ||
	    pace->trend.first.half_ns > 2 * half_ns + NS_PER_MS)
		pace->trend.count = 0;
	pace->epoch = epoch;
	pace->disruptions = disruptions;
	extend(&pace->trend,
	       (struct wallsteer_point){raw_ns, stamp.low_ns + half_ns - raw_ns,
					half_ns});
	if (span_ns(&pace->trend) < 2 * NS_PER_SEC)
		return;
	const int64_t ppb = clip(trend_ppb(&pace->trend), -PPB, PPB);

	pace->ppb = ppb + line_ppb + units_scale_ppb(ppb, line_ppb);
	pace->error_ppb = trend_error_ppb(&pace->trend, 0);
}

bool wallsteer_take_over(const struct wallsteer_pace *pace,
			 const struct shiftline *line,
			 struct filetime_order *order)
{
	/* A rate within the error of the measurement counts as 0. */
	const int32_t ppb = llabs(pace->ppb) <= pace->error_ppb
				    ? 0
				    : (int32_t)clip(pace->ppb, -CRUISE_MAX_PPB,
						    CRUISE_MAX_PPB);

	*order = (struct filetime_order){.move = FILETIME_TURN,
					 .serial = line->serial,
					 .cruise_ppb = ppb};
	order->slew_ppb = shiftline_mark_ppb(ppb, shiftline_word(line));
	return llabs(pace->ppb - line->rate_ppb[SHIFTLINE_BENDS]) >
	       UNLIKE_PPB + pace->error_ppb;
}

/* --- orders: log commands that correct cluster time --- */

/* Returns an order (a log command that corrects cluster time) that only records
 * `word`. That value says whether an administrator has set the date. The order
 * keeps the long-term rate of `line`, and does not slew. So its field slew_ppb
 * is free to encode `word`. */
static struct filetime_order marking(const struct shiftline *line,
				     enum filetime_move move,
				     enum shiftline_word word)
{
	const int32_t ppb = line->rate_ppb[SHIFTLINE_BENDS];

	return (struct filetime_order){
		.move = move,
		.serial = line->serial,
		.slew_ppb = shiftline_mark_ppb(ppb, word),
		.cruise_ppb = ppb,
	};
}

bool wallsteer_set(struct filetime time, int64_t ts_ns, int64_t by_ns,
		   struct filetime_order *order)
{
	*order = marking(&time.line, FILETIME_STEP_BACK, SHIFTLINE_WORD_HELD);
	order->amount_ns = units_add_sat(time.shift_ns, by_ns);
	const int64_t date_ns = units_add_sat(ts_ns, order->amount_ns);

	return evidence_is_date(date_ns) && date_ns < FILETIME_SET_MAX_NS &&
	       filetime_is_shift(order->amount_ns);
}

bool wallsteer_follow_counts(const struct wallvote_verdict *counts,
			     struct filetime time, struct filetime_order *order)
{
	*order = marking(&time.line, FILETIME_STEP, shiftline_word(&time.line));
	order->amount_ns = counts->most.low_ns;
	return filetime_is_shift(order->amount_ns) &&
	       order->amount_ns > time.shift_ns + FILETIME_STEP_NS;
}

/* Fills *order with a step of cluster time if the error is too large to slew;
 * otherwise returns false. `most` is the range of offsets that the majority of
 * clocks supports. A step goes to the low end of `most`, because a clock that
 * is late can be repaired by another step forward. Only a step back goes to the
 * high end, and only if the clocks disagree widely. */
static bool order_step(const struct wallvote_verdict *verdict,
		       struct interval most, int64_t shift_ns,
		       struct filetime_order *order)
{
	const bool is_word = verdict->rank == EVIDENCE_WORD;
	const bool is_divided = most.high_ns > most.low_ns + FILETIME_STEP_NS;

	if (MAX(most.high_ns, verdict->floor_ns) <
	    shift_ns - verdict->slewed_ns) {
		order->move = FILETIME_STEP_BACK;
		order->amount_ns = MAX(is_divided ? most.high_ns : most.low_ns,
				       verdict->floor_ns);
	} else if (most.low_ns > shift_ns + FILETIME_STEP_NS) {
		order->move = FILETIME_STEP;
		order->amount_ns = most.low_ns;
	} else {
		return false;
	}
	order->slew_ppb = shiftline_mark_ppb(order->cruise_ppb,
					     is_word ? SHIFTLINE_WORD_SET
						     : SHIFTLINE_WORD_NONE);
	return true;
}

/* Returns the offset of cluster time (the shift) at the log time ts_ns, as if
 * the present slew were complete already. */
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

static bool has_one_band(const struct shiftline *line)
{
	const int64_t band_ppb =
		shiftline_band_ppb(line->rate_ppb[SHIFTLINE_BENDS]);

	return shiftline_band_ppb(line->rate_ppb[0]) == band_ppb &&
	       shiftline_band_ppb(line->rate_ppb[1]) == band_ppb;
}

/* The rate of cluster time may normally change only within a range of 1000 ppm,
 * its band. This function returns extra_ppb, limited so that rate_ppb +
 * extra_ppb stays in the band of rate_ppb. */
static int64_t fit_band_ppb(int64_t rate_ppb, int64_t extra_ppb)
{
	const int64_t band_ppb = shiftline_band_ppb(rate_ppb);
	const int64_t low_ppb =
		band_ppb - SHIFTLINE_RATE_MAX_PPB + (band_ppb > 0);
	const int64_t high_ppb =
		band_ppb + SHIFTLINE_RATE_MAX_PPB - (band_ppb < 0);

	return clip(extra_ppb, low_ppb - rate_ppb, high_ppb - rate_ppb);
}

/* The facts from which a slew of cluster time is planned, as of the log time
 * ts_ns. Cluster time is log time plus an offset. `time` has the offset in use,
 * and `most` is the range of offsets that the clocks of most nodes support. */
struct course {
	struct interval most;
	struct filetime time;
	int64_t ts_ns;
	int64_t room_ns;
	/* The rate of the majority's clocks relative to log time. */
	int32_t cruise_ppb;
};

static struct interval most_after(const struct course *c, int64_t after_ns)
{
	return wallsteer_moved(c->most, 0, after_ns, c->cruise_ppb);
}

/* Returns the correction that cluster time needs after_ns from now. It aims at
 * the middle of the range that the majority of clocks supports. If that range
 * is wide, it aims a little inside the nearer end. */
static int64_t error_after_ns(const struct course *c, int64_t after_ns)
{
	const struct interval then = most_after(c, after_ns);
	const int64_t inside_ns =
		clip((then.high_ns - then.low_ns) / 2, 0, c->room_ns / 2);

	return clip(aim_ns(c->time, c->ts_ns + after_ns),
		    then.low_ns + inside_ns, then.high_ns - inside_ns) -
	       filetime_advance(c->time, after_ns).shift_ns;
}

/* Returns true if cluster time needs no new correction.
 *
 * A fast slew always misses its aim a little, because its log entry takes time
 * to commit. So a larger error is allowed while much of the slew remains.
 */
static bool is_on_course(const struct course *c, int64_t after_ns)
{
	const struct shiftline *line = &c->time.line;
	int64_t room_ns = c->room_ns;

	if (!has_one_band(line))
		room_ns += llabs(aim_ns(c->time, c->ts_ns) / 4 -
				 c->time.shift_ns / 4);
	return interval_contains(
		interval_widen(most_after(c, after_ns), room_ns),
		aim_ns(c->time, c->ts_ns + after_ns));
}

/* Returns true if the rate of cluster time must change at once (a "turn"),
 * instead of being announced ahead. Programs that read cluster time see a turn
 * as a disruption. With an external time reference they read that reference
 * instead, so a turn does no harm. Without one, a turn is used only for an
 * unusual oscillator that an announced change cannot correct. */
static bool needs_turn(const struct wallsteer_round *round,
		       const struct course *c)
{
	const int64_t was_ppb = c->time.line.rate_ppb[SHIFTLINE_BENDS];
	const int64_t wanted_ppb = clip(
		ratio(error_after_ns(c, SHIFTLINE_LEAD_NS), PPB, SPREAD_NS),
		-LEAD_SPOILS_PPB, LEAD_SPOILS_PPB);

	if (round->of_reference)
		return true;
	if (llabs(was_ppb) <= CRUISE_ORDINARY_PPB &&
	    llabs(c->cruise_ppb) <= CRUISE_ORDINARY_PPB)
		return false;
	return llabs(c->cruise_ppb - was_ppb) > LEAD_SPOILS_PPB ||
	       shiftline_band_ppb(c->cruise_ppb) !=
		       shiftline_band_ppb(was_ppb) ||
	       llabs(fit_band_ppb(c->cruise_ppb, wanted_ppb)) <
		       llabs(wanted_ppb) / 4;
}

/* Fills *order with a slew towards the majority's clocks. Returns false if none
 * is needed or possible. The error is computed for the time at which the slew
 * would begin. */
static bool order_slew(const struct wallsteer_round *round, struct course c,
		       struct filetime_order *order)
{
	const int64_t spread_ns =
		round->of_reference ? SPREAD_REFERENCE_NS : SPREAD_NS;
	int64_t error_ns, extra_ppb;

	if (is_on_course(&c, round->of_reference ? SPREAD_URGENT_NS
						 : SHIFTLINE_LEAD_NS))
		return false;
	order->move = round->of_reference ? FILETIME_BEND : FILETIME_ANNOUNCE;
	if (needs_turn(round, &c))
		order->move = FILETIME_TURN;
	error_ns = error_after_ns(
		&c, order->move == FILETIME_ANNOUNCE ? SHIFTLINE_LEAD_NS : 0);
	extra_ppb = fit_band_ppb(c.cruise_ppb, ratio(error_ns, PPB, spread_ns));
	if (order->move == FILETIME_TURN &&
	    (llabs(error_ns) > 2 * c.room_ns ||
	     (llabs(error_ns) > c.room_ns / 2 &&
	      llabs(c.cruise_ppb) > CRUISE_ORDINARY_PPB)))
		extra_ppb = clip(ratio(error_ns, PPB, SPREAD_URGENT_NS),
				 -TURN_SLEW_PPB, TURN_SLEW_PPB);
	order->slew_ppb = c.cruise_ppb + (int32_t)extra_ppb;
	order->amount_ns = extra_ppb ? ratio(error_ns, PPB, extra_ppb) : 0;
	return filetime_steer(&c.time, c.ts_ns, order) == RFS_ERR_OK;
}

bool wallsteer_decide(struct wallsteer *steer,
		      const struct wallsteer_round *round, struct filetime time,
		      int64_t ts_ns, struct filetime_order *order)
{
	struct interval most = round->verdict.most;
	const int32_t was_ppb = time.line.rate_ppb[SHIFTLINE_BENDS];

	if (round->verdict.is_held || !filetime_is_shift(most.low_ns) ||
	    !filetime_is_shift(most.high_ns))
		return false;
	/* The hosts' clocks have caught up with the date that the administrator
	 * set, so that date need not override them any more. This command
	 * changes neither offset nor rate, so it need not be announced ahead.
	 */
	if (shiftline_word(&time.line) == SHIFTLINE_WORD_HELD &&
	    round->verdict.rank != EVIDENCE_WORD) {
		*order = marking(&time.line, FILETIME_BEND, SHIFTLINE_WORD_SET);
		return true;
	}
	most = narrow(round, most);
	add_point(steer, round, most);
	const int32_t ppb = cruise_ppb(steer, round, was_ppb);
	const int64_t room_ns = has_own(round)
					? wallsteer_room_ns(round->own_bound_ns)
					: tolerance_ns(round);

	most = wallsteer_moved(most, round->ts_ns, ts_ns, ppb);
	*order = (struct filetime_order){.serial = time.line.serial,
					 .cruise_ppb = ppb};
	if (!order_step(&round->verdict, most, time.shift_ns, order) &&
	    !order_slew(round, (struct course){most, time, ts_ns, room_ns, ppb},
			order))
		return false;
	/* The rate has changed. Oscillators wander, so compute the next rate
	 * from later measurements only. */
	if (order->cruise_ppb != was_ppb)
		*steer = (struct wallsteer){1, steer->last, steer->last};
	return true;
}
