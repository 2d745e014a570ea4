/* Detects a failed leader. It learns how long the leader is normally silent,
 * and derives a limit for the silence from that. */
#include "raftd/core/detector.h"

#include <sys/param.h>

#include "common/units.h"

#define DETECTOR_BLOCK_NS (100 * NS_PER_MS)
/* The detector divides time into blocks of DETECTOR_BLOCK_NS, and notes the
 * leader's longest silence in each. It remembers this many recent blocks. */
#define DETECTOR_WINDOW 300
/* This many blocks must have ended before the detector gives a limit for the
 * leader's silence. */
#define DETECTOR_BEFORE 10
#define DETECTOR_FACTOR 2

static void end_block(struct detector *detector, int64_t raw_ns)
{
	struct latency *longest = &detector->longest;

	longest->window = DETECTOR_WINDOW;
	latency_add(longest, detector->block_longest_ns);
	detector->block_from_raw_ns = raw_ns;
	detector->block_longest_ns = 0;
	if (longest->count >= DETECTOR_BEFORE)
		detector->high_ns = latency_high_ns(longest, 990);
}

void detector_heard(struct detector *detector, uint64_t term, int64_t raw_ns)
{
	int64_t silence_ns = raw_ns - detector->heard_raw_ns;

	detector->heard_raw_ns = raw_ns;
	if (term != detector->term) {
		detector->term = term;
		detector->block_from_raw_ns = raw_ns;
		detector->block_longest_ns = 0;
		detector->most_ns = 0;
		return;
	}
	/* The leader announced a pause of its heartbeats, but was heard before
	 * the pause ended. */
	if (silence_ns < 0)
		return;
	silence_ns -= MAX(
		MIN(silence_ns, detector->interval_ns) - detector->usual_ns, 0);
	if (silence_ns > detector->most_ns)
		detector->most_ns = silence_ns;
	if (silence_ns > detector->block_longest_ns)
		detector->block_longest_ns = silence_ns;
	if (raw_ns - detector->block_from_raw_ns >= DETECTOR_BLOCK_NS)
		end_block(detector, raw_ns);
}

void detector_excuse(struct detector *detector, int64_t rest_ns)
{
	detector->heard_raw_ns += rest_ns;
}

void detector_expect(struct detector *detector, int64_t usual_ns,
		     int64_t interval_ns)
{
	detector->usual_ns = usual_ns;
	detector->interval_ns = interval_ns;
}

int64_t detector_limit_ns(const struct detector *detector)
{
	return DETECTOR_FACTOR * detector->high_ns;
}
