/* Decides when a scrub begins its next pass over all data, and how fast it
 * reads. */
#include "storaged/core/copies/pass.h"

#include "common/check.h"
#include "common/units.h"

#define YIELD_DIVISOR 4
/* A late pass reads at most this many times as fast as configured. */
#define LATE_FACTOR 16

static void begin(struct pass *pass, enum pass_state state, int64_t wall_ns)
{
	pass->state = state;
	pass->number++;
	pass->cursor = pass->done_bytes = pass->bad_count = 0;
	pass->began_wall_ns = wall_ns;
	pass->next_raw_ns = 0;
}

bool pass_tick(struct pass *pass, const struct pass_limits *limits,
	       int64_t wall_ns)
{
	/* Reset an end date that is unset or in the future, as after a step of
	 * the clock. A future date would postpone every pass until then. */
	if (pass->ended_wall_ns == 0 || pass->ended_wall_ns > wall_ns)
		pass->ended_wall_ns = wall_ns;
	if (pass->state != PASS_IDLE || limits->interval_ns == 0 ||
	    (pass->has_ended &&
	     pass_age_ns(pass, wall_ns) < limits->interval_ns / 2))
		return false;
	begin(pass, PASS_BACKGROUND, wall_ns);
	return true;
}

bool pass_hurry(struct pass *pass, int64_t wall_ns)
{
	if (pass->state == PASS_HURRIED)
		return false;
	begin(pass, PASS_HURRIED, wall_ns);
	return true;
}

void pass_begin_again(struct pass *pass, int64_t wall_ns)
{
	begin(pass,
	      pass->state == PASS_HURRIED ? PASS_HURRIED : PASS_BACKGROUND,
	      wall_ns);
}

int64_t pass_wait_ns(const struct pass *pass, int64_t raw_ns)
{
	return pass->next_raw_ns > raw_ns ? pass->next_raw_ns - raw_ns : 0;
}

/* Returns the bytes per second that a pass of the scrub must read to finish in
 * time. The deadline is one interval after the previous pass ended. The pass
 * aims to finish after 90 % of that interval. */
static double needed_per_sec(const struct pass *pass,
			     const struct pass_limits *limits, int64_t wall_ns)
{
	const int64_t left_ns =
		limits->interval_ns / 10 * 9 - pass_age_ns(pass, wall_ns);
	const double most = (double)limits->bytes_per_sec * LATE_FACTOR;

	if (limits->interval_ns == 0)
		return 0;
	if (left_ns <= 0)
		return most;
	if (pass->done_bytes >= pass->total_bytes)
		return 0;
	const double needed = (double)(pass->total_bytes - pass->done_bytes) *
			      NS_PER_SEC / (double)left_ns;

	return needed < most ? needed : most;
}

void pass_spend(struct pass *pass, const struct pass_limits *limits,
		uint64_t bytes, bool serves_clients, int64_t wall_ns,
		int64_t raw_ns)
{
	CHECK(limits->bytes_per_sec > 0);
	pass->done_bytes += bytes;
	if (pass->state == PASS_HURRIED)
		return;
	const double needed = needed_per_sec(pass, limits, wall_ns);
	const double allowed = (double)limits->bytes_per_sec /
			       (serves_clients ? YIELD_DIVISOR : 1);

	pass->next_raw_ns =
		raw_ns + (int64_t)((double)bytes * NS_PER_SEC /
				   (needed > allowed ? needed : allowed));
}

void pass_end(struct pass *pass, const struct pass_limits *limits,
	      int64_t wall_ns)
{
	CHECK(pass->state != PASS_IDLE);
	pass->last_was_hurried = pass->state == PASS_HURRIED;
	pass->state = PASS_IDLE;
	pass->has_ended = true;
	pass->ended_wall_ns = wall_ns;
	pass->last_took_ns = wall_ns > pass->began_wall_ns
				     ? wall_ns - pass->began_wall_ns
				     : 0;
	/* If a pass took longer than an interval, as after a long downtime, its
	 * early results are already old. So record an earlier end, one interval
	 * after the start. That makes the next pass due sooner. */
	if (limits->interval_ns != 0 && pass->began_wall_ns != 0 &&
	    pass->last_took_ns > limits->interval_ns)
		pass->ended_wall_ns = pass->began_wall_ns + limits->interval_ns;
	pass->last_bytes = pass->done_bytes;
	pass->last_bad_count = pass->bad_count;
}

int64_t pass_age_ns(const struct pass *pass, int64_t wall_ns)
{
	return pass->ended_wall_ns != 0 && wall_ns > pass->ended_wall_ns
		       ? wall_ns - pass->ended_wall_ns
		       : 0;
}

bool pass_is_overdue(const struct pass *pass, const struct pass_limits *limits,
		     int64_t wall_ns)
{
	return limits->interval_ns != 0 &&
	       pass_age_ns(pass, wall_ns) > limits->interval_ns;
}
