/* Tells a pause from the other reasons for which two clocks come apart. */
#include "common/pause.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"

/* Two readings may be inexact by this much together. */
#define READING_SLACK_NS (500 * NS_PER_US)
/* Over a longer time, the error of the rate could hide a short pause. */
#define CLEAR_SPAN_NS (2 * NS_PER_SEC)
/* A counter that restarts while the reader changes its CPU looks like a skew.
 * So a skew is forgotten unless it shows again. */
#define SKEW_MEMORY_NS (600 * NS_PER_SEC)
/* Leaves room for sums with readings of the clocks. */
#define PAUSED_SUM_MAX_NS (INT64_MAX / 4)

uint32_t pause_rate_khz(const struct pause_reading *first,
			const struct pause_reading *second)
{
	const int64_t span_ns = second->raw_ns - first->raw_ns;

	if (span_ns <= 0 || first->cpu != second->cpu)
		return 0;
	const __int128 khz = (__int128)(second->cycles - first->cycles) *
			     NS_PER_MS / span_ns;

	return khz >= PAUSE_KHZ_MIN && khz <= PAUSE_KHZ_MAX ? (uint32_t)khz : 0;
}

void pause_watch_init(struct pause_watch *watch,
		      const struct pause_reading *now, uint32_t khz)
{
	CHECK(khz != 0);
	*watch = (struct pause_watch){
		.last = *now, .khz = khz, .clear_raw_ns = now->raw_ns};
}

/* By how much a counter of this rate has gained on the raw clock. */
static int64_t gap_ns(const struct pause_reading *last,
		      const struct pause_reading *now, uint32_t khz)
{
	const int64_t cycles = (int64_t)(now->cycles - last->cycles);
	const __int128 gap = (__int128)cycles * NS_PER_MS / khz -
			     (now->raw_ns - last->raw_ns);

	return (int64_t)MAX(MIN(gap, PAUSED_SUM_MAX_NS), -PAUSED_SUM_MAX_NS);
}

bool pause_watch_fits(const struct pause_watch *watch,
		      const struct pause_reading *now)
{
	const int64_t span_ns = now->raw_ns - watch->last.raw_ns;

	return llabs(gap_ns(&watch->last, now, watch->khz)) <=
	       READING_SLACK_NS + span_ns / PAUSE_RATE_SHARE / 2;
}

void pause_watch_look(struct pause_watch *watch,
		      const struct pause_reading *now, uint32_t khz)
{
	CHECK(khz != 0);
	const struct pause_reading last = watch->last;
	const int64_t span_ns = now->raw_ns - last.raw_ns;
	const int64_t allowed_ns =
		PAUSE_GAP_MIN_NS + span_ns / PAUSE_RATE_SHARE;
	const int64_t ahead_ns = gap_ns(&last, now, MAX(khz, watch->khz));
	const int64_t behind_ns = -gap_ns(&last, now, MIN(khz, watch->khz));
	const bool has_moved = now->cpu != last.cpu;

	watch->last = *now;
	watch->khz = khz;
	if (now->raw_ns >= watch->skew_until_raw_ns)
		watch->skew_ns = 0;
	if (span_ns > CLEAR_SPAN_NS)
		watch->clear_raw_ns = now->raw_ns;
	if (now->suspended_ns != last.suspended_ns) {
		/* In a suspend, a counter may run on, stop or restart. */
		watch->clear_raw_ns = now->raw_ns;
	} else if (has_moved && behind_ns > allowed_ns) {
		watch->skew_ns = MAX(watch->skew_ns, behind_ns);
		watch->skew_until_raw_ns = now->raw_ns + SKEW_MEMORY_NS;
	} else if (ahead_ns > allowed_ns + (has_moved ? watch->skew_ns : 0)) {
		watch->paused_ns =
			MIN(watch->paused_ns + MIN(ahead_ns, PAUSE_GAP_MAX_NS),
			    PAUSED_SUM_MAX_NS);
		watch->clear_raw_ns = now->raw_ns;
	}
}

/* A reader may run on the CPU whose counter is furthest ahead. */
struct pause_mark pause_watch_mark(const struct pause_watch *watch)
{
	const uint64_t skew_ms = (uint64_t)(watch->skew_ns / NS_PER_MS);

	return (struct pause_mark){
		.cycles = watch->last.cycles + skew_ms * watch->khz,
		.raw_ns = watch->last.raw_ns,
		.khz = watch->khz,
	};
}

bool pause_watch_since(const struct pause_watch *watch,
		       const struct pause_mark *mark)
{
	return mark->khz != 0 && watch->clear_raw_ns >= mark->raw_ns &&
	       pause_shows(mark, watch->last.cycles, watch->last.raw_ns);
}
