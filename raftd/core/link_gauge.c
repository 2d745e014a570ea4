/* Computes the loss rate, MTU and speed of one link from the echoes of probes.
 */
#include "raftd/core/link_gauge.h"

#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/units.h"

#define LARGE_INDEX  1u
#define TRAIN_INDEX  4u
#define TRAIN_MAX    (LINK_GAUGE_PROBES_MAX - TRAIN_INDEX)
#define TRAIN_FIRST  (TRAIN_MAX / 4)
#define MEDIUM_BYTES 1200u
#define HEADER_BYTES 42u /* Ethernet, IPv4 and UDP */

#define ROUND_EVERY_NS (4 * NS_PER_SEC)
#define ECHO_WAIT_NS   (3 * NS_PER_SEC)
/* Even on an unused link, one in this many rounds has a train: a burst of
 * probes that measures the rate. */
#define IDLE_TRAIN_ROUNDS 8u
/* At most this many rounds of probes follow each other without a pause. */
#define HURRIED_ROUNDS	  16u
#define SILENT_ROUNDS	  3u
#define LARGE_LOST_ROUNDS 5u
#define OTHER_RATE_ROUNDS 3u
#define LOSSY_TRAINS	  4u
#define LOSSY_PERMILLE	  20u

/* A round trip that has grown by more than this shows a queue of other
 * traffic. */
#define QUEUE_NS     (300 * NS_PER_US)
#define OWN_QUEUE_NS (2 * NS_PER_MS)
/* A burst of probes (train) should queue no longer than this, because
 * heartbeats wait behind it. */
#define TRAIN_QUEUE_NS (10 * NS_PER_MS)
/* The estimate of the round trip without queueing (base_rtt_ns) may rise by
 * this much in each round of probes, because routes change. */
#define BASE_RISE_NS (2 * NS_PER_US)
/* The rate is measured by this many gaps between the last probes of a burst. A
 * traffic shaper lets the first probes pass at full speed. */
#define GAPS 7u
/* The gap between the arrivals of two back-to-back probes on a link of 165
 * Mbit/s. A smaller gap may show the speed of the hosts, and not that of the
 * link. */
#define NARROW_GAP_NS (60 * NS_PER_US)
/* 20 Mbit/s. If a link is slower, a doubtful measurement is repeated at once,
 * because a leader behind such a link must be found quickly. */
#define AMPLE_BYTES_PER_SEC 2500000u

int64_t link_gauge_due_raw_ns(const struct link_gauge *gauge)
{
	if (gauge->probe_count > 0)
		return INT64_MAX;
	if (!gauge->reading.settled && !gauge->doubt_can_wait &&
	    gauge->silent_rounds == 0 &&
	    gauge->unsettled_rounds < HURRIED_ROUNDS)
		return gauge->began_raw_ns;
	return gauge->began_raw_ns + ROUND_EVERY_NS;
}

void link_gauge_begin(struct link_gauge *gauge, bool in_use, int64_t raw_ns)
{
	const struct link_reading *reading = &gauge->reading;

	CHECK(gauge->probe_count == 0);
	gauge->round++;
	gauge->began_raw_ns = raw_ns;
	gauge->echo_count = gauge->echo_count_at_tick = 0;
	memset(gauge->probes, 0, sizeof(gauge->probes));
	if (gauge->train_length == 0)
		gauge->train_length = TRAIN_FIRST;
	gauge->probe_count = TRAIN_INDEX;
	if (gauge->silent_rounds < SILENT_ROUNDS &&
	    (in_use || !reading->settled || reading->lossy || reading->narrow ||
	     gauge->round % IDLE_TRAIN_ROUNDS == 0))
		gauge->probe_count += gauge->train_length;
}

uint32_t link_gauge_send(struct link_gauge *gauge, uint32_t index,
			 uint32_t full_bytes, int64_t wall_ns)
{
	CHECK(index < gauge->probe_count);
	gauge->probes[index].sent_wall_ns = wall_ns;
	gauge->large_bytes = MAX(full_bytes, LINK_GAUGE_SMALL_BYTES);
	if (index == LARGE_INDEX)
		return gauge->large_bytes;
	return index < TRAIN_INDEX ? LINK_GAUGE_SMALL_BYTES : MEDIUM_BYTES;
}

void link_gauge_echo(struct link_gauge *gauge, const struct link_echo *echo)
{
	if (echo->round != gauge->round || echo->index >= gauge->probe_count)
		return;
	struct link_probe *probe = &gauge->probes[echo->index];
	const int64_t took_ns = echo->returned_wall_ns - probe->sent_wall_ns;

	if (probe->echoed || echo->arrived_wall_ns < 0 || echo->held_ns < 0 ||
	    echo->held_ns >= took_ns)
		return;
	probe->echoed = true;
	probe->arrived_wall_ns = echo->arrived_wall_ns;
	probe->rtt_ns = took_ns - echo->held_ns;
	gauge->echo_count++;
}

/* ---- losses ---- */

/* Updates base_rtt_ns. Returns the longest round trip at which a probe of this
 * round counts as not queued; 0 if even the quickest probe met a queue. */
static int64_t note_round_trips(struct link_gauge *gauge)
{
	int64_t least_ns = INT64_MAX;

	for (uint32_t i = 0; i < gauge->probe_count; i++)
		if (gauge->probes[i].echoed)
			least_ns = MIN(least_ns, gauge->probes[i].rtt_ns);
	if (gauge->base_rtt_ns == 0)
		gauge->base_rtt_ns = least_ns;
	gauge->base_rtt_ns = MIN(gauge->base_rtt_ns + BASE_RISE_NS, least_ns);
	if (least_ns - gauge->base_rtt_ns > QUEUE_NS + gauge->base_rtt_ns / 4)
		return 0;
	return least_ns + OWN_QUEUE_NS;
}

/* Counts the losses that no queue explains. A full buffer drops many probes in
 * a row, so each run of lost probes counts once. */
static uint32_t count_holes(const struct link_gauge *gauge, int64_t unqueued_ns)
{
	uint32_t count = 0;

	for (uint32_t i = 1; i < gauge->probe_count; i++)
		count += i - 1 != LARGE_INDEX && !gauge->probes[i - 1].echoed &&
			 gauge->probes[i].echoed &&
			 gauge->probes[i].rtt_ns <= unqueued_ns;
	return count;
}

/* Updates the loss rate from this round. Like each judge_...() function,
 * returns true if this round agrees with gauge->reading. */
static bool judge_losses(struct link_gauge *gauge, int64_t unqueued_ns)
{
	const uint32_t hole_count = count_holes(gauge, unqueued_ns);
	struct link_reading *reading = &gauge->reading;
	uint32_t echoes = 0, holes = 0, lossy_trains = 0;

	gauge->trains[gauge->train_count++ % LINK_GAUGE_TRAINS] =
		(struct link_losses){gauge->echo_count, hole_count};
	for (uint32_t i = 0; i < LINK_GAUGE_TRAINS; i++) {
		echoes += gauge->trains[i].echo_count;
		holes += gauge->trains[i].hole_count;
		lossy_trains += gauge->trains[i].hole_count > 0;
	}
	CHECK(echoes > 0);
	reading->loss_permille = 1000 * holes / echoes;
	if (reading->loss_permille < LOSSY_PERMILLE / 4)
		reading->lossy = false;
	else if (reading->loss_permille >= LOSSY_PERMILLE &&
		 lossy_trains >= LOSSY_TRAINS)
		reading->lossy = true;
	return reading->lossy == (hole_count > 0);
}

static bool judge_large(struct link_gauge *gauge, int64_t unqueued_ns)
{
	if (gauge->probes[LARGE_INDEX].echoed)
		gauge->large_lost_rounds = 0;
	else if (gauge->probes[LARGE_INDEX + 1].echoed && unqueued_ns > 0)
		gauge->large_lost_rounds++;
	const bool drops = gauge->large_lost_rounds >= LARGE_LOST_ROUNDS;

	gauge->reading.dropped_bytes = drops ? gauge->large_bytes : 0;
	return drops || gauge->large_lost_rounds == 0;
}

/* ---- the rate ---- */

static void insert_sorted(int64_t *values, uint32_t count, int64_t value)
{
	for (; count > 0 && values[count - 1] > value; count--)
		values[count] = values[count - 1];
	values[count] = value;
}

/* Measures the rate by the median gap between probes, which ignores a pause of
 * a host. Returns false if too few probes arrived. */
static bool measure_rate(const struct link_gauge *gauge,
			 struct link_reading *found)
{
	const struct link_probe *next = NULL;
	int64_t sent_ns[GAPS], arrived_ns[GAPS];
	uint32_t count = 0;

	for (uint32_t i = gauge->probe_count;
	     i-- > TRAIN_INDEX && count < GAPS;) {
		const struct link_probe *probe = &gauge->probes[i];

		if (!probe->echoed)
			continue;
		if (next != NULL) {
			insert_sorted(sent_ns, count,
				      next->sent_wall_ns - probe->sent_wall_ns);
			insert_sorted(arrived_ns, count++,
				      next->arrived_wall_ns -
					      probe->arrived_wall_ns);
		}
		next = probe;
	}
	if (count < GAPS)
		return false;
	const int64_t gap_ns = MAX(arrived_ns[GAPS / 2], NS_PER_US);

	found->narrow =
		gap_ns >= NARROW_GAP_NS && gap_ns / 2 > sent_ns[GAPS / 2];
	found->bytes_per_sec =
		(uint32_t)((MEDIUM_BYTES + HEADER_BYTES) * NS_PER_SEC / gap_ns);
	return true;
}

bool link_gauge_differ(const struct link_reading *a,
		       const struct link_reading *b)
{
	return a->lossy != b->lossy || a->narrow != b->narrow ||
	       (a->dropped_bytes == 0) != (b->dropped_bytes == 0) ||
	       (a->narrow && (a->bytes_per_sec / 2 > b->bytes_per_sec ||
			      b->bytes_per_sec / 2 > a->bytes_per_sec));
}

static bool judge_rate(struct link_gauge *gauge, struct link_reading found)
{
	struct link_reading *reading = &gauge->reading;

	/* A short burst of probes may pass a traffic shaper at full speed, so
	 * it does not prove that the link is fast. */
	if (!found.narrow && gauge->train_length < TRAIN_MAX)
		return false;
	if (link_gauge_differ(reading, &found)) {
		if (++gauge->other_rate_rounds < OTHER_RATE_ROUNDS)
			return false;
	} else if (reading->bytes_per_sec != 0) {
		found.bytes_per_sec = reading->bytes_per_sec / 4 * 3 +
				      found.bytes_per_sec / 4;
	}
	gauge->other_rate_rounds = 0;
	*reading = found;
	return true;
}

static uint32_t next_train_length(const struct link_gauge *gauge)
{
	const struct link_probe *train = &gauge->probes[TRAIN_INDEX];
	int64_t least_ns = INT64_MAX;
	uint32_t unqueued = 0;

	for (uint32_t i = 0; i < gauge->train_length; i++) {
		if (!train[i].echoed)
			continue;
		least_ns = MIN(least_ns, train[i].rtt_ns);
		if (train[i].rtt_ns - least_ns <= TRAIN_QUEUE_NS)
			unqueued = i + 1;
		else if (gauge->reading.narrow || gauge->other_rate_rounds > 0)
			return MIN(unqueued + GAPS, TRAIN_MAX);
	}
	return MIN(2 * gauge->train_length, TRAIN_MAX);
}

/* Returns true if both the old reading and the new one (`found`) show at least
 * AMPLE_BYTES_PER_SEC. If there is no old reading, the new rate must be exact
 * and not just a lower bound. The reason is that a short burst of probes can
 * pass even a slow link at full speed. */
static bool is_ample(const struct link_reading *reading,
		     const struct link_reading *found)
{
	if (found->bytes_per_sec < AMPLE_BYTES_PER_SEC)
		return false;
	return reading->bytes_per_sec == 0
		       ? found->narrow
		       : reading->bytes_per_sec >= AMPLE_BYTES_PER_SEC;
}

/* ---- the end of a round ---- */

static bool judge_train(struct link_gauge *gauge, int64_t unqueued_ns,
			bool large_agrees)
{
	const bool rest_agrees =
		judge_losses(gauge, unqueued_ns) && large_agrees;
	struct link_reading found = gauge->reading;
	const bool is_measured = measure_rate(gauge, &found);
	const bool ample = is_measured && is_ample(&gauge->reading, &found);
	const bool rate_agrees = is_measured ? judge_rate(gauge, found)
					     : gauge->other_rate_rounds == 0;

	gauge->doubt_can_wait = ample && rest_agrees && !rate_agrees;
	/* A long burst of probes (a train) has two purposes: it uses up a
	 * traffic shaper's allowance, and it shows losses. Neither applies
	 * while other traffic fills the link's queue. That traffic has used up
	 * the allowance already, and losses behind a queue are not counted. So
	 * a short burst is enough then. */
	if (ample && found.narrow && unqueued_ns == 0)
		gauge->train_length = TRAIN_FIRST;
	else
		gauge->train_length = next_train_length(gauge);
	return rest_agrees && rate_agrees;
}

static void end_round(struct link_gauge *gauge)
{
	const int64_t unqueued_ns = note_round_trips(gauge);
	bool agrees = judge_large(gauge, unqueued_ns);

	if (gauge->probe_count > TRAIN_INDEX) {
		agrees = judge_train(gauge, unqueued_ns, agrees);
	} else {
		agrees &= gauge->reading.settled &&
			  gauge->echo_count + (gauge->large_lost_rounds > 0) ==
				  gauge->probe_count;
	}
	gauge->reading.settled = agrees;
	gauge->unsettled_rounds = agrees ? 0 : gauge->unsettled_rounds + 1;
	gauge->silent_rounds = 0;
}

/* Ends a round in which no probe was echoed. The peer is down or a firewall
 * drops UDP, so nothing is known of the link. */
static void end_silent_round(struct link_gauge *gauge)
{
	gauge->reading.settled = false;
	if (++gauge->silent_rounds >= SILENT_ROUNDS)
		*gauge = (struct link_gauge){
			.reading.peer = gauge->reading.peer,
			.round = gauge->round,
			.began_raw_ns = gauge->began_raw_ns,
			.silent_rounds = SILENT_ROUNDS,
		};
}

void link_gauge_tick(struct link_gauge *gauge, int64_t raw_ns)
{
	const bool ceased = gauge->echo_count == gauge->echo_count_at_tick;

	gauge->echo_count_at_tick = gauge->echo_count;
	if (gauge->probe_count == 0 || !ceased)
		return;
	if (gauge->echo_count > 0)
		end_round(gauge);
	else if (raw_ns - gauge->began_raw_ns >= ECHO_WAIT_NS)
		end_silent_round(gauge);
	else
		return;
	gauge->probe_count = 0;
}
