/* Polling intervals, reach and retries of one peer. */
#include "timesyncd/core/schedule.h"

#include <sys/param.h>

/* This many timeouts in a row may be lost packets. More mean that the peer or
 * the path has failed. */
#define RETRIES_AT_ONCE 2
#define PATIENCE_NS	(3 * NS_PER_SEC)

void schedule_init(struct schedule *schedule, int64_t raw_ns)
{
	*schedule = (struct schedule){.patience_ns = PATIENCE_NS};
	schedule_hurry(schedule, raw_ns);
}

void schedule_hurry(struct schedule *schedule, int64_t raw_ns)
{
	schedule->next_ns = raw_ns;
	schedule->interval_ns = SCHEDULE_FASTEST_NS;
	schedule->burst_left = SCHEDULE_BURST;
	schedule->between_rounds = false;
	schedule->missed = 0;
}

void schedule_sent(struct schedule *schedule, int64_t raw_ns)
{
	schedule->outstanding = true;
	schedule->between_rounds = false;
	schedule->sent_ns = raw_ns;
	schedule->asked++;
	schedule->reach = (uint8_t)(schedule->reach << 1);
}

/* Varies an interval by up to 5 % either way, so that nodes that started
 * together do not stay in step. */
static int64_t jittered(int64_t interval_ns, struct prng *prng)
{
	int64_t span_ns = interval_ns / 10;

	return interval_ns - span_ns / 2 +
	       (int64_t)prng_below(prng, (uint64_t)span_ns + 1);
}

void schedule_answered(struct schedule *schedule, int64_t raw_ns,
		       int64_t steady_ns, bool wanting, struct prng *prng)
{
	schedule->outstanding = false;
	schedule->answered++;
	schedule->reach |= 1;
	/* The peer was unreachable, so our measurements of it are old. */
	if (schedule->missed > RETRIES_AT_ONCE)
		schedule_hurry(schedule, raw_ns);
	schedule->missed = 0;
	if (schedule->burst_left > 0) {
		schedule->burst_left--;
		schedule->next_ns = raw_ns + SCHEDULE_GAP_NS;
		return;
	}
	schedule->interval_ns =
		wanting ? SCHEDULE_FASTEST_NS
			: MIN(2 * schedule->interval_ns, steady_ns);
	schedule->patience_ns = PATIENCE_NS + 4 * schedule->interval_ns;
	schedule->next_ns = raw_ns + jittered(schedule->interval_ns, prng);
	schedule->between_rounds = true;
	if (schedule->round > 1)
		schedule->burst_left = schedule->round - 1;
}

void schedule_move(struct schedule *schedule, int64_t interval_ns)
{
	if (!schedule->between_rounds)
		return;
	schedule->interval_ns = interval_ns;
	schedule->next_ns = schedule->sent_ns + interval_ns;
}

bool schedule_timed_out(struct schedule *schedule, int64_t raw_ns,
			struct prng *prng)
{
	if (!schedule->outstanding)
		return false;
	schedule->outstanding = false;
	schedule->timeouts++;
	/* Retry twice at once, in case only a packet was lost. Then back
	 * off. */
	int64_t wait_ns = schedule->missed < RETRIES_AT_ONCE
				  ? SCHEDULE_GAP_NS
				  : SCHEDULE_FASTEST_NS
					    << MIN(schedule->missed, 10);

	schedule->missed++;
	schedule->next_ns =
		raw_ns + jittered(MIN(wait_ns, SCHEDULE_RETRY_MAX_NS), prng);
	return true;
}

bool schedule_is_reachable(const struct schedule *schedule)
{
	/* `reach` has a bit for each recent request, which is set if it was
	 * answered. Test the last three finished requests. A request under way
	 * already has its bit, still 0, so then test four bits. */
	return (schedule->reach & (schedule->outstanding ? 0x0f : 0x07)) != 0;
}

int64_t schedule_fast_ns(int64_t fixed_ns, int64_t growth_ppb,
			 int64_t target_bound_ns)
{
	int64_t budget_ns = MAX(target_bound_ns - fixed_ns, fixed_ns / 4);
	__int128 interval_ns = growth_ppb > 0
				       ? (__int128)budget_ns * PPB / growth_ppb
				       : INT64_MAX;

	if (interval_ns > INT64_MAX)
		return INT64_MAX;
	return MAX((int64_t)interval_ns, SCHEDULE_GAP_NS);
}

int64_t schedule_steady_ns(int64_t fixed_ns, int64_t growth_ppb,
			   int64_t target_bound_ns, int64_t sync_interval_ns)
{
	int64_t needed_ns =
		schedule_fast_ns(fixed_ns, growth_ppb, target_bound_ns);

	return MIN(MAX(needed_ns, SCHEDULE_FASTEST_NS), sync_interval_ns);
}
