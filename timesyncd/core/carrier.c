/* Chooses the "carrier" among standalone nodes, which run without Raft. The
 * carrier is the node whose raw clock defines the common time. The choice rests
 * on a count of which nodes a majority hears. */
#include "timesyncd/core/carrier.h"

#include <inttypes.h>
#include <stdlib.h>

#include "common/check.h"

#define RANKS 16u
/* The highest valid round. Each new time leader begins an epoch with the number
 * round * RANKS + rank + 1, where rank is the leader's index among the nodes.
 * The round is roughly Unix time in quarters of a second. Unix seconds need
 * only 31 bits, so no honest node reaches this limit. */
#define ROUND_MAX (UINT64_C(1) << 56)
/* The least time between two epochs that one node begins. Each epoch has a
 * round number, which is higher than the previous one and at least the wall
 * clock's time divided by ROUND_NS. Without this pause, round numbers could run
 * ahead of the wall clock. */
#define ROUND_NS (CARRIER_SETTLE_NS / 2)
/* While no node's raw clock defines the time, all nodes are polled at a short
 * interval. HURRY_LOST_NS applies after that node was lost, and HURRY_START_NS
 * before the first one is chosen. */
#define HURRY_LOST_NS  (2 * NS_PER_SEC)
#define HURRY_START_NS (300 * NS_PER_MS)
/* A clock that is 200 ppm off needs this time to drift from UTC by
 * CARRIER_ASTRAY_NS. */
#define ASTRAY_LEAST_NS (500 * NS_PER_SEC)

_Static_assert(CARRIER_NODES_MAX < RANKS, "a rank fits an epoch number");

/* How suitable a node is as the carrier, whose raw clock defines the time; from
 * worst to best. */
enum level {
	/* The node's raw clock has jumped, and the node has not synchronised
	 * since. */
	LEVEL_BROKEN,
	LEVEL_LOST,	/* The node has no usable time. */
	LEVEL_ON_TIMELINE,
};

void carrier_init(struct carrier *c, uint32_t self, const uint32_t *ids,
		  uint32_t count, int64_t raw_ns, struct story story)
{
	CHECK(count >= 1 && count <= CARRIER_NODES_MAX);
	*c = (struct carrier){
		.count = count,
		.hurried_ns = raw_ns,
		.story = story,
	};
	for (uint32_t i = 0; i < count; i++) {
		uint32_t at = i;

		for (; at > 0 && c->ids[at - 1] > ids[i]; at--)
			c->ids[at] = c->ids[at - 1];
		c->ids[at] = ids[i];
	}
	while (c->rank < count && c->ids[c->rank] != self)
		c->rank++;
	CHECK(c->rank < count);
	meshdate_init(&c->date, count, c->rank, raw_ns);
}

void carrier_recall(struct carrier *c, uint64_t highest)
{
	if (highest / RANKS <= ROUND_MAX)
		c->highest = highest;
}

static uint32_t rank_of_id(const struct carrier *c, uint32_t id)
{
	uint32_t rank = 0;

	while (rank < c->count && c->ids[rank] != id)
		rank++;
	return rank;
}

/* Returns the index in c->ids of the node that began this epoch, which the
 * epoch's number encodes. Returns c->count or more if the number is no valid
 * epoch. */
static uint32_t rank_of_epoch(const struct carrier *c, uint64_t epoch)
{
	uint32_t low = (uint32_t)(epoch % RANKS);

	return low == 0 || epoch / RANKS > ROUND_MAX ? c->count : low - 1;
}

/* Returns the id of the node whose raw clock defines the time in `epoch`; 0 if
 * the number is no valid epoch. */
static uint32_t carrier_of(const struct carrier *c, uint64_t epoch)
{
	uint32_t rank = rank_of_epoch(c, epoch);

	return rank < c->count ? c->ids[rank] : 0;
}

static uint32_t majority(const struct carrier *c)
{
	return c->count / 2 + 1;
}

void carrier_heard(struct carrier *c, uint32_t id,
		   const struct timesync_clock *clock, uint32_t hears)
{
	uint32_t rank = rank_of_id(c, id);

	if (rank >= c->count || rank == c->rank)
		return;
	c->reports[rank] = (struct carrier_report){
		.told = true,
		.heard = true,
		.quality = clock->quality,
		.epoch = carrier_of(c, clock->epoch) != 0 ? clock->epoch : 0,
		.hears = hears,
	};
	if (c->reports[rank].epoch > c->highest)
		c->highest = clock->epoch;
}

const struct meshdate_ballot *carrier_vote(struct carrier *c,
					   const struct meshdate_host *host,
					   const struct timesync_clock *clock,
					   int64_t raw_ns)
{
	meshdate_look(&c->date, host, clock, raw_ns);
	return meshdate_ballot(&c->date);
}

void carrier_asked(struct carrier *c, uint32_t id,
		   const struct meshdate_ballot *ballot, int64_t raw_ns)
{
	const uint32_t rank = rank_of_id(c, id);

	if (rank < c->count && rank != c->rank)
		meshdate_heard(&c->date, rank, ballot, raw_ns);
}

uint32_t carrier_hears(const struct carrier *c)
{
	uint32_t mask = UINT32_C(1) << c->rank;

	for (uint32_t i = 0; i < c->count; i++)
		if (c->reports[i].heard)
			mask |= UINT32_C(1) << i;
	return mask;
}

/* -- what is known --------------------------------------------------------- */

static void look_who_answers(struct carrier *c,
			     const struct timesync_peer_view *views,
			     uint32_t count)
{
	for (uint32_t i = 0; i < count; i++) {
		uint32_t rank = rank_of_id(c, views[i].id);

		/* Reachable means that one of the last three polls was
		 * answered. */
		if (rank < c->count)
			c->reports[rank].heard = c->reports[rank].told &&
						 views[i].reachable;
	}
}

/* Saves our last usable clock in c->last. If this node must take over, that
 * clock tells from which value the time continues, even after the clock has
 * expired. It is dropped when our raw clock jumps. */
static void remember(struct carrier *c, int64_t raw_ns,
		     const struct timesync_clock *clock)
{
	if (clock->disruptions != c->disruptions) {
		c->disruptions = clock->disruptions;
		c->remembers = false;
	}
	if (!interval_is_empty(timesync_clock_at(clock, raw_ns))) {
		c->last = *clock;
		c->remembers = true;
	}
}

static bool majority_hears(const struct carrier *c, uint32_t rank)
{
	uint32_t count = 1; /* a node hears itself */

	for (uint32_t i = 0; i < c->count; i++) {
		uint32_t hears = i == c->rank	      ? carrier_hears(c) :
				 c->reports[i].heard ? c->reports[i].hears :
						       0;

		if (i != rank)
			count += hears >> rank & 1;
	}
	return count >= majority(c);
}

static bool is_usable(enum timesync_quality quality)
{
	return quality == TIMESYNC_SYNCED || quality == TIMESYNC_HOLDOVER;
}

static enum level level_of(const struct carrier *c, uint32_t rank,
			   const struct timesync_clock *own, int64_t raw_ns)
{
	const struct carrier_report *report = &c->reports[rank];
	enum timesync_quality quality = report->quality;

	if (rank == c->rank)
		quality = interval_is_empty(timesync_clock_at(own, raw_ns)) &&
					  is_usable(own->quality) ?
				  TIMESYNC_UNSYNCED :
				  own->quality;
	/* We get no answers from the node `rank`, so its state is unknown. If
	 * it is the present time leader, assume that it is synchronised.
	 * Otherwise another node would replace it as the leader. */
	else if (!report->heard)
		return rank == rank_of_epoch(c, c->epoch) ? LEVEL_ON_TIMELINE :
							    LEVEL_LOST;
	if (quality == TIMESYNC_DISRUPTED)
		return LEVEL_BROKEN;
	return is_usable(quality) ? LEVEL_ON_TIMELINE : LEVEL_LOST;
}

/* Returns the index in c->ids of the node whose raw clock should define the
 * time. Returns c->count if no node is heard by a majority. */
static uint32_t find_candidate(const struct carrier *c, int64_t raw_ns,
			       const struct timesync_clock *own)
{
	uint32_t best = c->count;
	enum level best_level = LEVEL_BROKEN;

	for (uint32_t i = 0; i < c->count; i++) {
		enum level level = level_of(c, i, own, raw_ns);

		if (!majority_hears(c, i))
			continue;
		if (best < c->count && level <= best_level)
			continue;
		best = i;
		best_level = level;
	}
	return best;
}

static bool carrier_works(const struct carrier *c)
{
	uint32_t rank = rank_of_epoch(c, c->epoch);
	const struct carrier_report *report = &c->reports[rank];

	if (c->epoch == 0 || rank == c->rank || !majority_hears(c, rank))
		return false;
	return !report->heard ||
	       (report->epoch == c->epoch && is_usable(report->quality));
}

bool carrier_has_majority(const struct carrier *c)
{
	return c->leads || carrier_works(c);
}

/* Returns the epoch (the numbered time scale) that this node should follow. An
 * epoch qualifies if a majority follows it, or if the preferred leader has
 * begun it. `candidate` is that leader's index in c->ids. The highest such
 * epoch wins; the result is never below c->epoch. */
static uint64_t epoch_to_follow(const struct carrier *c, uint32_t candidate)
{
	uint64_t best = c->epoch;

	for (uint32_t i = 0; i < c->count; i++) {
		const struct carrier_report *report = &c->reports[i];
		uint32_t followers = 0;

		if (!report->heard || report->epoch <= best ||
		    rank_of_epoch(c, report->epoch) == c->rank)
			continue;
		for (uint32_t k = 0; k < c->count; k++)
			followers += c->reports[k].heard &&
				     c->reports[k].epoch == report->epoch;
		if (rank_of_epoch(c, report->epoch) == candidate ||
		    followers >= majority(c))
			best = report->epoch;
	}
	return best;
}

/* -- decisions ------------------------------------------------------------- */

static bool tell(const struct carrier *c, int64_t raw_ns,
		 struct timesync_event *event)
{
	*event = (struct timesync_event){
		.type = TIMESYNC_EV_EPOCH,
		.raw_ns = raw_ns,
		.epoch = {
			.leader = c->leads || rank_of_epoch(c, c->epoch) !=
						      c->rank ?
					  carrier_of(c, c->epoch) :
					  0,
			.epoch = c->epoch,
			.self = c->leads,
			.meshed = true,
			.anchor_raw_ns = c->anchor_raw_ns,
			.anchor_ts_ns = c->anchor_ts_ns,
		},
	};
	return true;
}

/* Returns the highest value that the true time can have at raw_ns, according to
 * `clock`: its estimate plus its error bound. */
static int64_t upper_ns(const struct timesync_clock *clock, int64_t raw_ns)
{
	int64_t age_ns = raw_ns - clock->asof_ns;
	int64_t pace_ppb = (int64_t)clock->drift_ppb + clock->growth_ppb;
	/* The clock of the node that defines the time is exact, so it needs no
	 * allowance for rounding. */
	int64_t rounding_ns = clock->bound_ns == 0 && pace_ppb == 0 ? 0 : 3;

	return raw_ns + clock->offset_ns + clock->bound_ns +
	       units_scale_ppb(age_ns, pace_ppb) + rounding_ns;
}

static void begin_round(struct carrier *c, int64_t wall_ns)
{
	uint64_t highest = c->epoch > c->highest ? c->epoch : c->highest;
	uint64_t round = highest / RANKS + 1;
	uint64_t by_wall = wall_ns > 0 ? (uint64_t)wall_ns / ROUND_NS : 0;

	if (round < by_wall)
		round = by_wall;
	c->epoch = round * RANKS + c->rank + 1;
	c->highest = c->epoch;
}

static bool take_over(struct carrier *c, int64_t raw_ns, int64_t wall_ns,
		      struct timesync_event *event)
{
	begin_round(c, wall_ns);
	c->leads = true;
	c->hopeful = false;
	c->anchor_raw_ns = raw_ns;
	if (c->remembers) {
		c->anchor_ts_ns = upper_ns(&c->last, raw_ns);
		meshdate_continued(&c->date, c->last.epoch, c->epoch);
	} else {
		c->anchor_ts_ns = meshdate_first_ns(&c->date, carrier_hears(c),
						    raw_ns, wall_ns);
		meshdate_moved(&c->date, c->epoch, EVIDENCE_NONE);
	}
	story(&c->story, "carries the timeline from now on, epoch %" PRIu64
	      ", %s", c->epoch, c->remembers ? "continued" :
					       "seeded from the wall clocks");
	return tell(c, raw_ns, event);
}

static int64_t carried_ns(const struct carrier *c, int64_t raw_ns)
{
	return c->anchor_ts_ns + (raw_ns - c->anchor_raw_ns);
}

/* Makes the time jump if the hosts' wall clocks, or an administrator, give
 * another date. No error bound covers such a jump, so it begins a new epoch.
 * Returns true, with *event set, if the time has jumped. */
static bool move_date(struct carrier *c, int64_t raw_ns, int64_t wall_ns,
		      struct timesync_event *event)
{
	const int64_t now_ns = carried_ns(c, raw_ns);
	int64_t to_ns;
	const enum evidence_rank by =
		meshdate_judge(&c->date, carrier_hears(c), c->anchor_ts_ns, now_ns, &to_ns);

	if (by == EVIDENCE_NONE || raw_ns - c->anchor_raw_ns < ROUND_NS)
		return false;
	begin_round(c, wall_ns);
	c->anchor_raw_ns = raw_ns;
	c->anchor_ts_ns = to_ns;
	meshdate_moved(&c->date, c->epoch, by);
	story(&c->story, "moves the date by %+.3f s, %s; epoch %" PRIu64,
	      (double)(to_ns - now_ns) / 1e9,
	      by == EVIDENCE_WORD ? "as it was set" : "to the hosts' clocks",
	      c->epoch);
	return tell(c, raw_ns, event);
}

/* The nodes' common time is reset to UTC when it lies too far outside UTC's
 * error bound. This function returns the allowed distance. age_ns is the age of
 * the current epoch; each reset begins a new epoch. In a young epoch, the
 * allowed distance also includes the drift during age_ns. So a bad oscillator
 * does not cause a reset every few seconds. */
static int64_t astray_ns(const struct timesync_clock *utc, int64_t age_ns)
{
	int64_t drift_ppb = llabs(utc->drift_ppb);

	if (age_ns >= ASTRAY_LEAST_NS || drift_ppb <= utc->growth_ppb)
		return CARRIER_ASTRAY_NS;
	return CARRIER_ASTRAY_NS +
	       units_scale_ppb(age_ns, drift_ppb + utc->growth_ppb);
}

bool carrier_follow_utc(struct carrier *c, int64_t raw_ns, int64_t wall_ns,
			const struct timesync_clock *utc,
			struct timesync_event *event)
{
	if (utc == NULL || utc->quality != TIMESYNC_SYNCED || !c->leads ||
	    raw_ns - c->anchor_raw_ns < CARRIER_START_NS)
		return false;
	const struct interval now = timesync_clock_at(utc, raw_ns);

	if (interval_is_empty(now) ||
	    interval_contains(
		    interval_widen(now,
				   astray_ns(utc, raw_ns - c->anchor_raw_ns)),
		    carried_ns(c, raw_ns)))
		return false;
	const uint64_t before = c->epoch;

	begin_round(c, wall_ns);
	meshdate_continued(&c->date, before, c->epoch);
	c->anchor_raw_ns = raw_ns;
	c->anchor_ts_ns = now.low_ns + (now.high_ns - now.low_ns) / 2;
	story(&c->story,
	      "begins the timeline anew at its reference, epoch %" PRIu64,
	      c->epoch);
	return tell(c, raw_ns, event);
}

static bool follow(struct carrier *c, int64_t raw_ns, uint64_t epoch,
		   struct timesync_event *event)
{
	c->epoch = epoch;
	c->leads = false;
	c->hopeful = false;
	story(&c->story, "node %" PRIu32 " carries the timeline, epoch %" PRIu64,
	      carrier_of(c, epoch), epoch);
	return tell(c, raw_ns, event);
}

/* Returns how long this node waits before it takes over as the time leader. At
 * the first start, some nodes may not have answered or voted yet. The wait is
 * then long enough to ask every node three times. */
static int64_t settle_ns(const struct carrier *c)
{
	for (uint32_t i = 0; c->epoch == 0 && i < c->rank; i++)
		if (!c->reports[i].told)
			return CARRIER_START_NS;
	if (!c->remembers && meshdate_awaits(&c->date, carrier_hears(c)))
		return CARRIER_START_NS;
	return CARRIER_SETTLE_NS;
}

/* Called while this node is the best choice to define the time. Returns true
 * once that has been so for long enough to take over. `sound` is false if our
 * raw clock has jumped. */
static bool is_settled(struct carrier *c, int64_t raw_ns, bool sound)
{
	/* This node takes over only after the long wait CARRIER_RETURN_NS in
	 * two cases:
	 *
	 * - It would displace a working leader.
	 * - It already leads and its clock has not jumped, but another node has
	 *   used a higher epoch number. This node then needs a still higher
	 *   number, which the other node may outbid again.
	 */
	bool returning = c->leads ? sound : carrier_works(c);

	if (!c->hopeful || c->returning != returning) {
		c->hopeful = true;
		c->returning = returning;
		c->since_ns = raw_ns;
	}
	return raw_ns - c->since_ns >=
	       (returning ? CARRIER_RETURN_NS : settle_ns(c));
}

static uint32_t heard_count(const struct carrier *c)
{
	uint32_t count = 1;

	for (uint32_t i = 0; i < c->count; i++)
		count += c->reports[i].heard;
	return count;
}

/* While there is no working time leader, this function makes the core ask all
 * nodes again at short intervals. That is needed because their old answers may
 * still show the lost leader as working. Returns true, and sets *event, if such
 * a round of requests is due. */
static bool hurry(struct carrier *c, int64_t raw_ns,
		  struct timesync_event *event)
{
	uint32_t rank = rank_of_epoch(c, c->epoch);
	int64_t gap_ns = c->epoch == 0 ? HURRY_START_NS : HURRY_LOST_NS;

	if (c->leads || heard_count(c) < majority(c) ||
	    raw_ns - c->hurried_ns < gap_ns)
		return false;
	if (c->epoch != 0 && rank != c->rank && c->reports[rank].heard &&
	    c->reports[rank].epoch == c->epoch)
		return false;
	c->hurried_ns = raw_ns;
	*event = (struct timesync_event){ .type = TIMESYNC_EV_HURRY,
					  .raw_ns = raw_ns };
	return true;
}

/* Returns true, with an event that makes the core ask all nodes, if our vote on
 * the date has changed. Votes are sent only inside requests. */
static bool spread_news(struct carrier *c, int64_t raw_ns,
			struct timesync_event *event)
{
	if (!c->date.has_news)
		return false;
	c->date.has_news = false;
	*event = (struct timesync_event){.type = TIMESYNC_EV_HURRY,
					 .raw_ns = raw_ns};
	return true;
}

/* Decides whether the clock core must poll all nodes. Returns true, and sets
 * *event, if that decision has changed. */
static bool choose_whom(struct carrier *c, int64_t raw_ns,
			struct timesync_event *event)
{
	uint32_t rank = rank_of_epoch(c, c->epoch);
	bool all =
		!carrier_works(c) || !c->reports[rank].heard || c->rank < rank;

	if (all == c->asks_all)
		return false;
	c->asks_all = all;
	*event = (struct timesync_event){
		.type = TIMESYNC_EV_ASK_ALL, .raw_ns = raw_ns, .all = all};
	return true;
}

bool carrier_step(struct carrier *c, int64_t raw_ns, int64_t wall_ns,
		  const struct timesync_clock *clock,
		  const struct timesync_peer_view *views, uint32_t view_count,
		  struct timesync_event *event)
{
	uint32_t candidate;
	uint64_t epoch;
	bool carries, heard, sound, highest;

	remember(c, raw_ns, clock);
	look_who_answers(c, views, view_count);
	candidate = find_candidate(c, raw_ns, clock);
	epoch = epoch_to_follow(c, candidate);
	if (epoch != c->epoch)
		return follow(c, raw_ns, epoch, event);

	/* This node continues to define the time in its epoch while a majority
	 * hears it, its raw clock has not jumped, and no higher epoch is known.
	 */
	carries = c->epoch != 0 && rank_of_epoch(c, c->epoch) == c->rank;
	heard = majority_hears(c, c->rank);
	sound = clock->quality != TIMESYNC_DISRUPTED;
	highest = c->highest <= c->epoch;
	if (carries && c->leads != heard) {
		c->leads = heard;
		return tell(c, raw_ns, event);
	}
	if (candidate == c->rank && !(carries && sound && highest)) {
		if (is_settled(c, raw_ns, sound))
			return take_over(c, raw_ns, wall_ns, event);
	} else {
		c->hopeful = false;
	}
	if (c->leads && sound && highest &&
	    meshdate_ballot(&c->date)->epoch == c->epoch &&
	    move_date(c, raw_ns, wall_ns, event))
		return true;
	return choose_whom(c, raw_ns, event) || hurry(c, raw_ns, event) ||
	       spread_news(c, raw_ns, event);
}
