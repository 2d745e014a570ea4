/* Weighs what the peers say about their wall clocks, to grade the cluster's
 * date. Derives how long this host's clock waits before it is corrected. */
#include "timesyncd/core/standing.h"

#include <stdlib.h>
#include <sys/param.h>

#include "timesyncd/core/state.h"

/* Each answer of a node has bits that describe its wall clock (its "stance").
 * LATER and EARLIER say that this clock is ahead of or behind the cluster's
 * time. */
#define LATER	    (1u << 15)
#define EARLIER	    (1u << 16)
#define WORTH_SHIFT 17 /* three bits: enum evidence_worth plus 1 */
/* The node has lost its references, but its last estimate of UTC agrees with
 * the cluster's time. */
#define HOLDS_UTC (1u << 20)
/* The bits that are sent to followers. */
#define GRADE_SHIFT 20 /* two bits: enum standing_grade */
#define MOVED	    (1u << 22)
#define UNSERVED    (1u << 23)

/* The cluster's time may deviate from its extrapolated value at this rate. A
 * larger deviation means a jump, or a bad oscillator. */
#define APART_PPB 1000000

static const struct aim_wait at_once = {0};
static const struct aim_wait for_peers = {
	STANDING_BRIEF_NS, "it waits for the votes of the other clocks"};
static const struct aim_wait for_absent = {
	STANDING_PATIENCE_NS,
	"it may be right, and no majority of the nodes' clocks says otherwise"};
static const struct aim_wait for_date = {
	AIM_FOR_EVER,
	"the nodes have lost their date, or their clocks are tied; run on one: "
	"raftfs clock set TIME"};
static const struct aim_wait for_service = {
	AIM_FOR_EVER, "its sources would not serve their time by NTP; see "
		      "raftfs clock there"};

static bool is_own_time(const struct aim *aim)
{
	return aim->kind == AIM_CLUSTER && !aim->foreign;
}

/* -- a node ---------------------------------------------------------------- */

/* Returns the bits that describe this host's wall clock to the peers: its worth
 * as evidence, and whether it is ahead or behind. own_ns is that clock minus
 * the cluster's time. */
static uint32_t stance_of(enum evidence_worth worth, int64_t own_ns)
{
	const uint32_t side = own_ns > EVIDENCE_SAME_NS	   ? LATER
			      : own_ns < -EVIDENCE_SAME_NS ? EARLIER
							   : 0;

	return (worth + 1u) << WORTH_SHIFT |
	       (worth == EVIDENCE_STEERED || worth < EVIDENCE_BOOTED ? 0
								     : side);
}

bool standing_is_told(uint32_t hears)
{
	return (hears >> WORTH_SHIFT & 7) != 0;
}

static struct evidence_clock clock_of(uint32_t stance, int64_t time_ns)
{
	const uint32_t told = stance >> WORTH_SHIFT & 7;
	struct evidence_clock clock = {evidence_worth_of(told - 1),
				       {time_ns, time_ns}};

	if (stance & LATER)
		clock.date = (struct interval){time_ns + 2 * EVIDENCE_SAME_NS,
					       INT64_MAX};
	else if (stance & EARLIER)
		clock.date = (struct interval){INT64_MIN + 1,
					       time_ns - 2 * EVIDENCE_SAME_NS};
	return clock;
}

struct poll {
	struct evidence_verdict verdict;
	/* True if some node's wall clock knows the date and agrees with the
	 * cluster's time. */
	bool supported;
	bool lost;     /* Some clock has lost its date. */
	bool complete; /* no node is absent */
};

/* Polls the wall clocks of this node and of its peers, to judge whether the
 * cluster's date is right. `stance` has the bits that describe this node's wall
 * clock.
 *
 * The option max_peers may limit how many peers are asked. A majority is then
 * counted only among those that are asked. That is safe, because further peers
 * are asked while one of them is silent.
 */
static struct poll poll_nodes(const struct timesync *t, uint32_t stance,
			      int64_t time_ns, int64_t past_ns)
{
	struct evidence_clock clocks[TIMESYNC_PEERS_MAX + 1] = {
		clock_of(stance, time_ns)};
	struct evidence e = {.clocks = clocks,
			     .count = 1,
			     .host_count = 1,
			     .past_ns = MIN(past_ns, time_ns)};
	const struct interval time = {time_ns, time_ns};
	struct poll poll = {0};

	for (uint32_t i = 0; i < t->peer_count; i++) {
		const struct peer *peer = &t->peers[i];

		e.host_count += peer->chosen || peer->truechimer;
		if (!peer->truechimer)
			continue;
		clocks[e.count++] = clock_of(peer->stance, time_ns);
		if (peer->stance & HOLDS_UTC)
			e.utc = &time;
	}
	for (uint32_t i = 0; i < e.count; i++) {
		poll.lost |= clocks[i].worth == EVIDENCE_LOST;
		poll.supported |= clocks[i].worth >= EVIDENCE_BOOTED &&
				  interval_contains(clocks[i].date, time_ns);
	}
	poll.complete = e.count == e.host_count;
	poll.verdict = evidence_weigh(&e);
	return poll;
}

static void grade_node(struct standing *s, const struct poll *poll,
		       int64_t time_ns, const struct standing_facts *facts)
{
	const struct interval date = poll->verdict.date;
	const bool is_narrow = date.low_ns >= time_ns - EVIDENCE_SAME_NS &&
			       date.high_ns <= time_ns + EVIDENCE_SAME_NS;
	/* Standalone nodes confirm their common date once all hosts have voted
	 * on it. facts->open says that the date is not confirmed. If that is
	 * still so after all have voted, the vote is a tie. */
	const bool is_tied = facts->open && poll->complete && !is_narrow &&
			     interval_contains(date, time_ns);

	if (facts->abstains || facts->word == SHIFTLINE_WORD_HELD ||
	    (facts->meshed && !facts->open) || is_narrow)
		s->confirmed = true;
	else if (!interval_contains(date, time_ns))
		s->confirmed = false;
	if (s->confirmed && !facts->open)
		s->grade = STANDING_BACKED;
	else if (is_tied)
		s->grade = STANDING_DATELESS;
	else
		s->grade = poll->lost && !poll->supported ? STANDING_DATELESS
							  : STANDING_OPEN;
}

static struct aim_wait weigh_node(struct standing *s, const struct timesync *t,
				  struct evidence_clock own, int64_t time_ns,
				  const struct standing_facts *facts)
{
	const int64_t own_ns = own.date.low_ns;
	const bool is_near = llabs(own_ns - time_ns) <= EVIDENCE_FAR_NS;
	const struct poll poll =
		poll_nodes(t, s->stance, time_ns, facts->past_ns);

	s->confirmed |= own.worth == EVIDENCE_STEERED;
	grade_node(s, &poll, time_ns, facts);
	if (own.worth < EVIDENCE_BOOTED || own.worth == EVIDENCE_STEERED ||
	    own.worth == EVIDENCE_UNDONE)
		return at_once;
	if (s->grade == STANDING_BACKED)
		return own.worth == EVIDENCE_SET ? for_peers : at_once;
	if (own_ns < poll.verdict.floor_ns)
		return for_peers;
	/* Most wall clocks disagree with the cluster's time, so the cluster's
	 * time is expected to move to them. Do not correct this host's clock
	 * meanwhile. The wait has a limit if this clock is within
	 * EVIDENCE_FAR_NS of the cluster's time. A cluster with an external
	 * reference would not move for so small a difference. */
	if (!interval_contains(poll.verdict.date, time_ns))
		return (struct aim_wait){
			is_near ? STANDING_PATIENCE_NS : AIM_FOR_EVER,
			"most of the nodes' clocks differ so, and the "
			"cluster's time is to follow them"};
	if (is_near)
		return for_peers;
	return s->grade == STANDING_DATELESS ? for_date : for_absent;
}

/* Returns the stance (vote on the date) of a node that has lost its references.
 * If the node's last UTC agrees with the cluster's own time, the stance says so
 * with HOLDS_UTC. Otherwise the node casts no vote. */
static uint32_t stance_in_holdover(uint32_t stance, struct interval own_time,
				   int64_t utc_ns)
{
	if (interval_is_empty(own_time))
		return stance;
	return interval_contains(interval_widen(own_time, EVIDENCE_FAR_NS),
				 utc_ns)
		       ? stance | HOLDS_UTC
		       : stance_of(EVIDENCE_ABSENT, 0);
}

/* -- a follower ------------------------------------------------------------ */

/* Counts the sources that agree on the time, and whose `stance` bits under
 * `mask` have a value of at least `least`. */
static uint32_t count_sources(const struct timesync *t, uint32_t mask,
			      uint32_t least)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < t->peer_count; i++)
		count += t->peers[i].truechimer &&
			 (t->peers[i].stance & mask) >= least;
	return count;
}

static bool most_sources(const struct timesync *t, uint32_t mask,
			 uint32_t least)
{
	return 2 * count_sources(t, mask, least) > count_sources(t, 0, 0);
}

/* Sets s->grade, which says how certain the cluster's date is, on a host that
 * is no node. The host takes the grade that most of its agreeing sources state.
 * If no source agrees, as in holdover, the last grade stays. */
static void grade_follower(struct standing *s, const struct timesync *t)
{
	const uint32_t count = count_sources(t, 0, 0);

	if (count == 0)
		return;
	s->grade = STANDING_UNSERVED;
	if (count_sources(t, UNSERVED, UNSERVED) == count)
		return;
	while (!most_sources(t, 3u << GRADE_SHIFT,
			     (uint32_t)s->grade << GRADE_SHIFT))
		s->grade--;
}

static struct aim_wait weigh_follower(const struct standing *s,
				      enum evidence_worth worth,
				      int64_t ahead_ns)
{
	if (s->grade == STANDING_UNSERVED)
		return for_service;
	if (s->grade == STANDING_DATELESS)
		return ahead_ns > EVIDENCE_FAR_NS ? for_date : at_once;
	if (s->grade == STANDING_BACKED || worth == EVIDENCE_LOST)
		return at_once;
	return llabs(ahead_ns) > EVIDENCE_FAR_NS ? for_absent : for_peers;
}

/* -- jumps ----------------------------------------------------------------- */

static bool has_jumped(const struct timesync_clock *was,
		       const struct timesync_clock *is)
{
	const int64_t gap_ns = is->asof_ns - was->asof_ns;

	return is->epoch != was->epoch &&
	       llabs(is->offset_ns - was->offset_ns -
		     units_scale_ppb(gap_ns, was->drift_ppb)) >
		       EVIDENCE_SAME_NS + units_scale_ppb(gap_ns, APART_PPB);
}

/* Returns true if the cluster has moved its date on purpose. All hosts must
 * then follow the jump.
 *
 * Each deliberate move raises the counter facts->steps. A cold start also makes
 * the time jump, but leaves the counter unchanged. A host that follows
 * standalone nodes does not receive the counter. Its sources set the bit MOVED
 * instead, possibly one answer later than the jump.
 */
static bool is_ordered(const struct standing *s, const struct aim *aim,
		       const struct timesync *t,
		       const struct standing_facts *facts)
{
	const bool jumped =
		s->jumped_ns != 0 &&
		aim->line.asof_ns - s->jumped_ns < STANDING_PATIENCE_NS;

	if (facts->steps == s->steps)
		return jumped && t->config.follows &&
		       most_sources(t, MOVED, MOVED);
	return s->jumped_ns == aim->line.asof_ns || facts->meshed ||
	       facts->word != SHIFTLINE_WORD_NONE;
}

/* Detects a deliberate move of the cluster's date, and counts it in
 * aim->orders. Returns true once for each move, as soon as no absent host can
 * undo the move. */
static bool note_move(struct standing *s, struct aim *aim,
		      const struct timesync *t,
		      const struct standing_facts *facts)
{
	if (s->line.epoch != 0 && has_jumped(&s->line, &aim->line))
		s->jumped_ns = aim->line.asof_ns;
	if (s->line.epoch != 0 && is_ordered(s, aim, t, facts)) {
		s->jumped_ns = 0;
		s->moved = true;
		s->moved_ns = aim->line.asof_ns;
		aim->orders++;
	}
	s->line = aim->line;
	s->steps = facts->steps;
	if (!s->moved || facts->open)
		return false;
	s->moved = false;
	return true;
}

/* -- all hosts ------------------------------------------------------------- */

static struct evidence_clock own_clock(const struct hostdate *date,
				       const struct standing_facts *facts)
{
	struct evidence_clock own =
		hostdate_vote(date, date->last.raw_ns, date->last.wall_ns);

	if (evidence_is_lost(&own, facts->past_ns))
		own.worth = EVIDENCE_LOST;
	if (facts->abstains)
		own.worth = EVIDENCE_ABSENT;
	return own;
}

/* Handles a host that has no time to compare its clock with. The host then
 * tells its peers only whether its clock has lost its date. */
static void lack_aim(struct standing *s, struct hostdate *date,
		     const struct timesync *t, enum evidence_worth worth)
{
	const bool lost = worth == EVIDENCE_LOST;

	s->stance = stance_of(lost ? EVIDENCE_LOST : EVIDENCE_ABSENT, 0);
	if (t->config.follows || t->peer_count > 0)
		return;
	s->grade = lost ? STANDING_DATELESS : STANDING_BACKED;
	hostdate_alone(date);
}

void standing_update(struct standing *s, struct aim *aim, struct hostdate *date,
		     const struct timesync *t,
		     const struct standing_facts *facts)
{
	const struct hostdate_now now = date->last;
	const int64_t offset_ns =
		aim->line.offset_ns +
		units_scale_ppb(now.raw_ns - aim->line.asof_ns,
				aim->line.drift_ppb);
	const int64_t time_ns = now.raw_ns + offset_ns;
	struct evidence_clock own;

	/* If the previous update found the cluster's date confirmed, store that
	 * date in `date` now. The delay lets the code that steers the host's
	 * clock accept or refuse the date first. */
	if (s->backed_ns != 0 && aim->kind != AIM_NONE &&
	    (date->follows || !facts->steers))
		hostdate_settle(date, s->backed_ns, false);
	own = own_clock(date, facts);
	s->backed_ns = 0;
	aim->wait = at_once;
	/* aim->breaks counts the jumps of this host's raw clock, and normally
	 * so does t->disruptions. The exception is a host that is no node and
	 * gets UTC from its sources. There t->disruptions also counts jumps of
	 * the sources' UTC, so it is not copied. */
	if (!t->config.follows || is_own_time(aim))
		aim->breaks = t->disruptions;
	if (aim->kind == AIM_NONE) {
		lack_aim(s, date, t, own.worth);
		return;
	}
	if (!is_own_time(aim)) {
		s->line.epoch = 0;
	} else if (note_move(s, aim, t, facts)) {
		s->confirmed = true;
		date->follows = facts->steers;
		/* The cluster's date has moved. If somebody has set this host's
		 * clock by hand, the host still votes for the date that was
		 * set, because other hosts may be set soon too. It gives up
		 * that vote only if an administrator has given the cluster its
		 * date (facts->word). */
		hostdate_settle(date, offset_ns,
				facts->word != SHIFTLINE_WORD_NONE);
		own = own_clock(date, facts);
	}
	s->stance = stance_of(own.worth, own.date.low_ns - time_ns);
	if (t->config.follows) {
		if (!facts->is_old)
			grade_follower(s, t);
		aim->wait = weigh_follower(s, own.worth, now.wall_ns - time_ns);
	} else if (is_own_time(aim)) {
		aim->wait = weigh_node(s, t, own, time_ns, facts);
	} else {
		s->grade = STANDING_BACKED;
		if (facts->fallback != NULL)
			s->stance = stance_in_holdover(
				s->stance,
				timesync_clock_at(facts->fallback,
						  facts->fallback->asof_ns),
				time_ns);
	}
	if (s->grade == STANDING_BACKED && evidence_is_date(time_ns))
		s->backed_ns = offset_ns;
}

/* Returns true if NTP clients get about the same time (`served`) as followers
 * (`shown`). The two can differ: NTP clients may already get UTC while
 * followers still get the cluster's own time. */
static bool is_served(const struct timesync_clock *shown,
		      const struct timesync_clock *served, int64_t raw_ns)
{
	const struct interval told = timesync_clock_at(shown, raw_ns);
	const struct interval time = timesync_clock_at(served, raw_ns);

	return !interval_is_empty(told) && !interval_is_empty(time) &&
	       !interval_is_empty(interval_intersect(
		       interval_widen(told, EVIDENCE_SAME_NS), time));
}

uint32_t standing_for_followers(const struct standing *s,
				const struct timesync_clock *shown,
				const struct timesync_clock *served,
				int64_t raw_ns)
{
	const bool moved =
		s->moved_ns != 0 && raw_ns - s->moved_ns < STANDING_PATIENCE_NS;

	return (uint32_t)s->grade << GRADE_SHIFT | (moved ? MOVED : 0) |
	       (is_served(shown, served, raw_ns) ? 0 : UNSERVED);
}
