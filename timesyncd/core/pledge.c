/* In a pledge, a node promises that a private clock, which never goes back,
 * stays between a lower and an upper limit for some seconds. This file makes
 * our pledges, converts those of other nodes to our raw clock, and finds the
 * interval that covers a majority of them. */
#include "timesyncd/core/pledge.h"

#include <sys/param.h>

#include "timesyncd/core/reference.h"
#include "timesyncd/core/state.h"
#include "timesyncd/core/wallbound.h"

/* A node announces a lower and an upper limit for its clock (a pledge). The
 * lower limit runs slower than the wall clock's likely rate by this much, and
 * the upper limit faster. While the wall clock stays between the limits, the
 * node's next pledge need not be wider. */
#define SPREAD_PPB 250000
/* How long a ClockBound client may keep using a bound that we wrote. The client
 * counts WALLBOUND_LIFE_NS on a clock that may be 10 % slow. */
#define BELIEVED_NS (WALLBOUND_LIFE_NS + WALLBOUND_LIFE_NS / 8)
/* Valid times end at TIME_MAX_NS, in 2096. An offset of plus or minus OPEN_NS
 * stands for "no limit". Values from other nodes must be below TOLD_MAX_NS.
 * These limits keep sums from overflowing. */
#define TIME_MAX_NS (4000000000 * NS_PER_SEC)
#define OPEN_NS	    (5000000000 * NS_PER_SEC)
#define TOLD_MAX_NS (6000000000 * NS_PER_SEC)
#define NODES_MAX   (TIMESYNC_PEERS_MAX + 1)

static int64_t line_ns(int64_t offset_ns, int64_t ppb, int64_t asof_ns,
		       int64_t raw_ns)
{
	return raw_ns + offset_ns + units_scale_ppb(raw_ns - asof_ns, ppb);
}

static int64_t low_at(const struct pledge *p, int64_t raw_ns)
{
	return line_ns(p->offset.low_ns, p->rate.low_ppb, p->asof_ns, raw_ns);
}

static int64_t high_at(const struct pledge *p, int64_t raw_ns)
{
	return line_ns(p->offset.high_ns, p->rate.high_ppb, p->asof_ns, raw_ns);
}

static int64_t wall_at(const struct pledge *p, int64_t raw_ns)
{
	return line_ns(p->wall_offset_ns, p->rate.high_ppb, p->asof_ns, raw_ns);
}

/* -- majorities ------------------------------------------------------------ */

static uint32_t majority(const struct timesync *timeline)
{
	uint32_t nodes = 1;

	for (uint32_t i = 0; i < timeline->peer_count; i++)
		nodes += !reference_is_id(timeline->peers[i].id);
	return nodes / 2 + 1;
}

/* Fills `list` with the pledges (announced limits of a node's clock) that are
 * valid beyond raw_ns: `own`, and those of the present peers. Returns their
 * number. */
static uint32_t list_lasting(const struct pledges *pledges,
			     const struct pledge *own,
			     const struct timesync *timeline, int64_t raw_ns,
			     const struct pledge *list[NODES_MAX])
{
	uint32_t count = 0;

	if (own->until_ns > raw_ns)
		list[count++] = own;
	for (uint32_t i = 0; i < timeline->peer_count; i++)
		if (pledges->heard[i].node == timeline->peers[i].id &&
		    pledges->heard[i].until_ns > raw_ns)
			list[count++] = &pledges->heard[i];
	return count;
}

/* Returns the largest value that at least `needed` of the values reach;
 * -OPEN_NS if there are fewer values. */
static int64_t reached_by(const int64_t *values, uint32_t count,
			  uint32_t needed)
{
	int64_t best = -OPEN_NS;

	for (uint32_t i = 0; i < count; i++) {
		uint32_t reaching = 0;

		for (uint32_t k = 0; k < count; k++)
			reaching += values[k] >= values[i];
		if (reaching >= needed)
			best = MAX(best, values[i]);
	}
	return best;
}

struct timesync_clock pledge_clock(const struct pledges *pledges,
				   const struct timesync *timeline,
				   int64_t raw_ns)
{
	const struct pledge *list[NODES_MAX];
	const uint32_t count =
		list_lasting(pledges, &pledges->own[pledges->newest], timeline,
			     raw_ns + BELIEVED_NS, list);
	int64_t lows[NODES_MAX] = {0}, negated_highs[NODES_MAX] = {0};
	struct rate_range rate = {PPB, -PPB};

	for (uint32_t i = 0; i < count; i++) {
		lows[i] = low_at(list[i], raw_ns);
		negated_highs[i] = -high_at(list[i], raw_ns);
	}
	const int64_t low_ns = reached_by(lows, count, majority(timeline));
	const int64_t high_ns =
		-reached_by(negated_highs, count, majority(timeline));

	if (low_ns < 0 || high_ns > TIME_MAX_NS || low_ns > high_ns)
		return (struct timesync_clock){.quality = TIMESYNC_UNSYNCED};
	for (uint32_t i = 0; i < count; i++) {
		if (lows[i] >= low_ns)
			rate.low_ppb = MIN(rate.low_ppb, list[i]->rate.low_ppb);
		if (-negated_highs[i] <= high_ns)
			rate.high_ppb =
				MAX(rate.high_ppb, list[i]->rate.high_ppb);
	}
	return (struct timesync_clock){
		.quality = TIMESYNC_SYNCED,
		.asof_ns = raw_ns,
		.offset_ns = (low_ns + high_ns) / 2 - raw_ns,
		.bound_ns = (high_ns - low_ns) / 2 + 1,
		.drift_ppb = (int32_t)((rate.low_ppb + rate.high_ppb) / 2),
		.growth_ppb = (uint32_t)(rate_width_ppb(rate) / 2 + 1),
		.void_after_ns = raw_ns + BELIEVED_NS,
	};
}

/* -- this node's pledges --------------------------------------------------- */

static int64_t floor_at(const struct pledges *pledges, int64_t raw_ns)
{
	int64_t floor_ns = pledges->floor_ns;

	/* A pledge announces limits for our clock. When our raw clock last
	 * jumped, we forgot our pledges. dropped_ns is the highest time that
	 * their lower limits can reach. Use that value only after those pledges
	 * have expired. Earlier it lies in the future, and would widen the
	 * intervals of all nodes by seconds. */
	if (raw_ns - PLEDGE_LIFE_NS >= pledges->started_raw_ns)
		floor_ns = MAX(floor_ns, pledges->dropped_ns);
	for (uint32_t i = 0; i < PLEDGE_KEPT; i++) {
		const struct pledge *own = &pledges->own[i];
		const int64_t low_ns = low_at(own, MIN(raw_ns, own->until_ns));

		floor_ns = MAX(floor_ns, low_ns);
	}
	return floor_ns;
}

void pledge_restart(struct pledges *pledges, int64_t raw_ns)
{
	*pledges = (struct pledges){.started_raw_ns = raw_ns,
				    .floor_ns = pledges->floor_ns,
				    .dropped_ns = floor_at(pledges, INT64_MAX)};
}

/* Widens `next` until its range of times touches that of `old` at raw_ns. */
static void meet(struct pledge *next, const struct pledge *old, int64_t raw_ns)
{
	if (low_at(next, raw_ns) > high_at(old, raw_ns))
		next->offset.low_ns -=
			low_at(next, raw_ns) - high_at(old, raw_ns);
	if (high_at(next, raw_ns) < low_at(old, raw_ns))
		next->offset.high_ns +=
			low_at(old, raw_ns) - high_at(next, raw_ns);
}

/* Returns the latest time that the wall clocks of a majority of the nodes have
 * reached. The nodes report their wall clocks with their pledges (announced
 * clock limits). The result is negative until a majority has sent a report that
 * counts.
 *
 * A report counts only if it was made at least PLEDGE_LIFE_NS after
 * pledge_restart(). That call forgets our earlier pledges, although they stay
 * in force for so long.
 */
static int64_t most_walls_ns(const struct pledges *pledges,
			     const struct pledge *next,
			     const struct timesync *timeline)
{
	const struct pledge *list[NODES_MAX];
	const uint32_t count =
		list_lasting(pledges, next, timeline, next->asof_ns, list);
	int64_t walls[NODES_MAX] = {0};
	uint32_t spoken = 0;

	for (uint32_t i = 0; i < count; i++)
		if (list[i]->asof_ns >=
		    pledges->started_raw_ns + PLEDGE_LIFE_NS)
			walls[spoken++] = wall_at(list[i], next->asof_ns);
	return reached_by(walls, spoken, majority(timeline));
}

void pledge_renew(struct pledges *pledges, const struct timesync *timeline,
		  int64_t raw_ns, int64_t wall_ns, int64_t rate_ppb)
{
	const uint32_t slot = (pledges->newest + 1) % PLEDGE_KEPT;
	const int64_t ppb =
		rate_nearest_ppb(rate_within(RATE_UTC_MAX_PPB), rate_ppb);
	struct pledge next = {
		.asof_ns = raw_ns,
		.until_ns = raw_ns + PLEDGE_LIFE_NS,
		.offset = {-OPEN_NS, OPEN_NS},
		.rate = {ppb - SPREAD_PPB, ppb + SPREAD_PPB},
		.wall_offset_ns = wall_ns - raw_ns,
	};

	if (pledges->own[slot].until_ns > raw_ns || wall_ns > TIME_MAX_NS)
		return;
	const int64_t most_ns = most_walls_ns(pledges, &next, timeline);

	pledges->floor_ns = floor_at(pledges, raw_ns);
	/* Our announced lower limit must not exceed the time that most wall
	 * clocks have reached. Otherwise a single wall clock that is ahead
	 * would push all nodes ahead for good. The reason is that each lower
	 * limit raises floor_ns on all nodes, and floor_ns never falls. */
	if (most_ns >= 0) {
		next.offset.low_ns = MIN(wall_ns, most_ns) - raw_ns;
		next.offset.high_ns = MAX(wall_ns, pledges->floor_ns) - raw_ns;
	}
	for (uint32_t i = 0; i < PLEDGE_KEPT; i++) {
		const struct pledge *old = &pledges->own[i];

		if (old->until_ns <= raw_ns)
			continue;
		meet(&next, old, raw_ns);
		meet(&next, old, old->until_ns);
	}
	pledges->own[slot] = next;
	pledges->newest = slot;
}

/* -- exchanges ------------------------------------------------------------- */

/* A pledge on the wire has these values as i64, and then its two rates as i32.
 * All are little-endian. */
enum {
	TOLD_LOW,
	TOLD_HIGH,
	TOLD_WALL,
	TOLD_FLOOR,
	TOLD_LIFE,
	TOLD_T2,
	TOLD_T3,
	TOLD_STARTED,
	TOLD_COUNT
};

bool pledge_tell(const struct pledges *pledges, int64_t t2_ns, int64_t t3_ns,
		 uint8_t image[PLEDGE_BYTES])
{
	const struct pledge *own = &pledges->own[pledges->newest];
	const int64_t told[TOLD_COUNT] = {
		[TOLD_LOW] = low_at(own, t3_ns),
		[TOLD_HIGH] = high_at(own, t2_ns),
		[TOLD_WALL] = wall_at(own, t2_ns),
		[TOLD_FLOOR] = floor_at(pledges, t3_ns),
		[TOLD_LIFE] = own->until_ns - t3_ns,
		[TOLD_T2] = t2_ns,
		[TOLD_T3] = t3_ns,
		[TOLD_STARTED] = pledges->started_raw_ns,
	};
	struct writer w;

	writer_init(&w, image, PLEDGE_BYTES);
	for (int i = 0; i < TOLD_COUNT; i++)
		writer_u64le(&w, (uint64_t)told[i]);
	writer_u32le(&w, (uint32_t)own->rate.low_ppb);
	writer_u32le(&w, (uint32_t)own->rate.high_ppb);
	return told[TOLD_LIFE] > 0;
}

static bool decode(struct bytes image, int64_t told[TOLD_COUNT],
		   struct rate_range *rate)
{
	struct reader r;
	bool good = true;

	reader_init(&r, image.data, image.bytes);
	for (int i = 0; i < TOLD_COUNT; i++) {
		told[i] = (int64_t)reader_u64le(&r);
		good &= told[i] > -TOLD_MAX_NS && told[i] < TOLD_MAX_NS;
	}
	rate->low_ppb = (int32_t)reader_u32le(&r);
	rate->high_ppb = (int32_t)reader_u32le(&r);
	return good && !r.bad && told[TOLD_LIFE] > 0 &&
	       rate_width_ppb(*rate) >= 0 &&
	       rate_reach_ppb(*rate, 0) <= RATE_PAIR_MAX_PPB;
}

/* Adds the sample, and returns the possible rates of the other node's raw clock
 * against ours. A sample that contradicts the previous one restarts the
 * measurement. */
static struct rate_range measure_rate(struct pledge_gauge *gauge,
				      const struct exchange_sample *sample,
				      int64_t rho_ppb)
{
	const struct interval expected = exchange_proven_at(
		&gauge->last, sample->at_ns,
		rate_allow(rate_gauge_mean(&gauge->rate), rho_ppb, rho_ppb));

	if (interval_is_empty(interval_intersect(expected, sample->proven)))
		gauge->rate = (struct rate_gauge){0};
	gauge->last = *sample;
	rate_gauge_add(&gauge->rate, sample->at_ns, sample->proven, rho_ppb);
	return rate_allow(rate_gauge_mean(&gauge->rate), rho_ppb, rho_ppb);
}

void pledge_hear(struct pledges *pledges, const struct timesync *timeline,
		 uint32_t node, int64_t t1_ns, int64_t t4_ns,
		 struct bytes image)
{
	const struct exchange_limits limits = {
		.rho_ppb = RATE_PAIR_MAX_PPB,
		.precision_ns = timeline->limits.precision_ns,
		.max_rtt_ns = PLEDGE_LIFE_NS,
	};
	struct exchange_sample sample;
	int64_t told[TOLD_COUNT];
	struct rate_range rate;
	uint32_t i = 0;

	while (i < timeline->peer_count && timeline->peers[i].id != node)
		i++;
	if (i == timeline->peer_count || t1_ns < pledges->started_raw_ns ||
	    !decode(image, told, &rate) ||
	    exchange_measure(&limits, t1_ns, told[TOLD_T2], told[TOLD_T3],
			     t4_ns, &sample) != RFS_ERR_OK)
		return;
	struct pledge_gauge *gauge = &pledges->gauges[i];

	if (pledges->heard[i].node != node ||
	    gauge->started_raw_ns != told[TOLD_STARTED])
		*gauge = (struct pledge_gauge){.started_raw_ns =
						       told[TOLD_STARTED]};
	const struct rate_range raw_rate =
		measure_rate(gauge, &sample, timeline->limits.rho_ppb);
	const int64_t life_ns = MIN(told[TOLD_LIFE], PLEDGE_LIFE_NS);
	struct pledge *heard = &pledges->heard[i];

	*heard = (struct pledge){
		.node = node,
		.asof_ns = t1_ns,
		.until_ns = t1_ns + life_ns -
			    units_scale_ppb(life_ns, raw_rate.high_ppb),
		.offset.high_ns = told[TOLD_HIGH] - t1_ns,
		.rate = rate_join(raw_rate, rate),
		.wall_offset_ns = told[TOLD_WALL] - t1_ns,
	};
	/* To be safe, the upper limit grows from the sending of our question
	 * (T1), and the lower limit only from the arrival of the answer (T4).
	 */
	heard->offset.low_ns = told[TOLD_LOW] - low_at(heard, t4_ns);
	heard->offset = interval_widen(heard->offset, 2 * limits.precision_ns);
	pledges->floor_ns = MAX(pledges->floor_ns, told[TOLD_FLOOR]);
}
