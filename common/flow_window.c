/* Adapts the limit and the measured pace at each arrival. */
#include "common/flow_window.h"

#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"

#define FORGET_NS (60 * NS_PER_SEC)
/* Faster paths count as equal, so that they share the load. */
#define FAST_NS_PER_BYTE 8
/* The time of a smaller transfer is mostly latency. */
#define SAMPLE_MIN_BYTES (64 * KIB)

void flow_window_init(struct flow_window *window,
		      const struct flow_window_limits *limits)
{
	CHECK(limits->min_bytes > 0 && limits->min_bytes <= limits->max_bytes);
	CHECK(limits->delay_ns > 0);
	*window = (struct flow_window){.limits = *limits,
				       .limit_bytes = limits->min_bytes};
}

bool flow_window_has_room(const struct flow_window *window)
{
	return window->flight_bytes < window->limit_bytes;
}

static bool knows_pace(const struct flow_window *window, int64_t now_ns)
{
	return window->pace_bytes > 0 &&
	       (window->flight_bytes > 0 ||
		now_ns - window->moved_ns < FORGET_NS);
}

void flow_window_begin(struct flow_window *window, uint64_t bytes,
		       int64_t now_ns)
{
	if (!knows_pace(window, now_ns)) {
		window->pace_ns = 0;
		window->pace_bytes = 0;
	}
	if (window->flight_bytes == 0)
		window->served_ns = now_ns;
	window->flight_bytes += bytes;
	window->filled_bytes = window->flight_bytes;
}

/* A window that is less than half used says nothing about a larger one. */
static uint64_t next_limit(const struct flow_window *window, uint64_t bytes,
			   int64_t took_ns)
{
	const int64_t delay_ns = window->limits.delay_ns;
	const uint64_t used = MIN(window->limit_bytes, window->flight_bytes);

	if (took_ns <= delay_ns)
		return window->limit_bytes +
		       (2 * window->filled_bytes > window->limit_bytes ? bytes
								       : 0);
	const double late = 1. - (double)delay_ns / (double)took_ns;

	return used - MIN(used, (uint64_t)((double)bytes * late));
}

void flow_window_arrived(struct flow_window *window, uint64_t bytes,
			 int64_t begun_ns, int64_t now_ns)
{
	const uint64_t limit = next_limit(window, bytes, now_ns - begun_ns);

	window->limit_bytes = MIN(MAX(limit, window->limits.min_bytes),
				  window->limits.max_bytes);
	window->pace_ns = window->pace_ns / 2 + now_ns - window->served_ns;
	window->pace_bytes =
		window->pace_bytes / 2 + MAX(bytes, SAMPLE_MIN_BYTES);
	window->newest_ns = MAX(window->newest_ns, begun_ns);
	window->served_ns = window->moved_ns = now_ns;
	flow_window_dropped(window, bytes);
}

void flow_window_dropped(struct flow_window *window, uint64_t bytes)
{
	CHECK(bytes <= window->flight_bytes);
	window->flight_bytes -= bytes;
}

void flow_window_moved(struct flow_window *window, int64_t now_ns)
{
	window->moved_ns = now_ns;
}

int64_t flow_window_silent_ns(const struct flow_window *window,
			      int64_t begun_ns, int64_t now_ns)
{
	if (window->newest_ns - begun_ns > window->limits.delay_ns)
		return now_ns - begun_ns;
	return now_ns - MAX(begun_ns, window->moved_ns);
}

int64_t flow_window_wait_ns(const struct flow_window *window, uint64_t bytes,
			    int64_t now_ns)
{
	const int64_t ns_per_byte =
		knows_pace(window, now_ns)
			? window->pace_ns / (int64_t)window->pace_bytes
			: 0;
	const int64_t wait_ns = MAX(ns_per_byte, FAST_NS_PER_BYTE) *
				(int64_t)(window->flight_bytes + bytes);

	if (window->flight_bytes == 0)
		return wait_ns;
	return MAX(wait_ns, now_ns - window->served_ns);
}
