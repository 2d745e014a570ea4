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
/* The node's estimate of UTC agrees with the cluster's own time. */
#define HOLDS_UTC (1u << 20)
/* With LATER or EARLIER: the difference is at most EVIDENCE_FAR_NS. */
#define NEAR (1u << 21)
/* The node has seen evidence for the cluster's date. */
#define CONFIRMED (1u << 22)
/* The bits that are sent to followers. */
#define GUESS	 (3u << 20) /* either bit */
#define MOVED	 (1u << 22)
#define UNSERVED (1u << 23)

/* The cluster's time may deviate from its extrapolated value at this rate. A
 * larger deviation means a jump, or a bad oscillator. */
#define APART_PPB 1000000

static const struct aim_wait at_once = {0};
static const struct aim_wait for_peers = {
	STANDING_BRIEF_NS, "it waits for the votes of the other clocks"};
static const struct aim_wait for_move = {
	STANDING_PATIENCE_NS,
	"most of the nodes' clocks differ so, and the cluster's time is to "
	"follow them"};
static const struct aim_wait for_date = {
	AIM_FOR_EVER, "the cluster's date is a guess; if no further node can "
		      "be started, run on one: raftfs clock set TIME"};
static const struct aim_wait for_service = {
	AIM_FOR_EVER, "its sources would not serve their time by NTP; see "
		      "raftfs clock there"};

static bool is_own_time(const struct aim *aim)
{
	return aim->kind == AIM_CLUSTER && !aim->foreign;
}

/* Empty if the cluster's own time has no bound. */
static struct interval own_time_of(const struct hostdate *date,
				   const struct standing_facts *facts)
{
	const int64_t raw_ns = MAX(date->last.raw_ns, facts->own->asof_ns);

	return timesync_clock_at(facts->own, raw_ns);
}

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

/* -- a node ---------------------------------------------------------------- */

/* Returns the bits that describe this host's wall clock to the peers: its worth
 * as evidence, and whether it is ahead or behind. own_ns is that clock minus
 * the cluster's time. */
static uint32_t stance_of(enum evidence_worth worth, int64_t own_ns)
{
	const uint32_t stance = (worth + 1u) << WORTH_SHIFT;

	if (worth == EVIDENCE_STEERED || worth < EVIDENCE_BOOTED ||
	    llabs(own_ns) <= EVIDENCE_SAME_NS)
		return stance;
	return stance | (own_ns > 0 ? LATER : EARLIER) |
	       (llabs(own_ns) <= EVIDENCE_FAR_NS ? NEAR : 0);
}

bool standing_is_told(uint32_t hears)
{
	return (hears >> WORTH_SHIFT & 7) != 0;
}

/* Returns a clock with this stance. Its range lies clearly on one side of the
 * limit EVIDENCE_FAR_NS. */
static struct evidence_clock clock_of(uint32_t stance, int64_t time_ns)
{
	const uint32_t told = stance >> WORTH_SHIFT & 7;
	const struct interval near = {EVIDENCE_SAME_NS,
				      EVIDENCE_FAR_NS - EVIDENCE_SAME_NS};
	const struct interval far = {2 * EVIDENCE_FAR_NS, INT64_MAX};
	struct interval off = {0, 0};

	if (stance & (LATER | EARLIER))
		off = stance & NEAR ? near : far;
	if (stance & EARLIER)
		off = (struct interval){-off.high_ns, -off.low_ns};
	return (struct evidence_clock){evidence_worth_of(told - 1),
				       {units_add_sat(time_ns, off.low_ns),
					units_add_sat(time_ns, off.high_ns)}};
}

struct poll {
	struct evidence_verdict verdict;
	bool vouched; /* a peer has seen evidence for the cluster's date */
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
		poll.vouched |= peer->stance & CONFIRMED;
	}
	poll.verdict = evidence_weigh(&e);
	return poll;
}

/* A date that has had evidence keeps it when nodes go away. After a cold start
 * most clocks are later, and confirm nothing until the date has followed. */
static bool is_confirmed(const struct standing *s, const struct poll *poll,
			 int64_t time_ns, const struct standing_facts *facts)
{
	if (!evidence_is_date(time_ns))
		return false;
	if (facts->meshed)
		return !facts->open;
	return s->confirmed || poll->vouched ||
	       (evidence_backs(&poll->verdict, time_ns) &&
		poll->verdict.date.low_ns <= time_ns);
}

/* Returns how long this node's clock `own` stays as it is, if it differs from a
 * confirmed date. `most` is the date by the clocks of most nodes. */
static struct aim_wait wait_of_node(struct interval most,
				    struct evidence_clock own, int64_t time_ns,
				    const struct standing_facts *facts)
{
	const bool may_move =
		!facts->meshed && facts->word != SHIFTLINE_WORD_HELD;

	if (own.worth == EVIDENCE_ABSENT || own.worth == EVIDENCE_STEERED ||
	    own.worth == EVIDENCE_UNDONE || evidence_is_lost(&own, time_ns))
		return at_once;
	if (may_move && !interval_contains(most, time_ns))
		return for_move;
	/* Other clocks may be set too, or may side with one that is ahead. */
	return own.worth == EVIDENCE_SET || MIN(own.date.low_ns, most.high_ns) >
						    time_ns + EVIDENCE_SAME_NS
		       ? for_peers
		       : at_once;
}

/* Returns this node's vote. A date that the hosts' clocks may not move is
 * compared with the hosts' counts instead. */
static struct evidence_clock vote_of(const struct hostdate *date,
				     struct evidence_clock own,
				     const struct standing_facts *facts)
{
	const int64_t count_ns = hostdate_count_ns(date);
	struct evidence_clock count = {EVIDENCE_BOOTED, {count_ns, count_ns}};

	if (evidence_is_lost(&count, facts->past_ns))
		count.worth = EVIDENCE_LOST;
	return facts->abstains || facts->word == SHIFTLINE_WORD_HELD ? count
								     : own;
}

static void weigh_node(struct standing *s, struct aim *aim,
		       const struct hostdate *date, const struct timesync *t,
		       int64_t time_ns, const struct standing_facts *facts)
{
	const struct evidence_clock own = own_clock(date, facts);
	const struct evidence_clock vote = vote_of(date, own, facts);
	const int64_t lag_ns = hostdate_count_ns(date) - time_ns;

	s->stance = stance_of(vote.worth, vote.date.low_ns - time_ns);
	const struct poll poll =
		poll_nodes(t, s->stance, time_ns, facts->past_ns);

	/* The evidence outlives a restart of this daemon. */
	s->confirmed |= date->record.had_date && lag_ns <= EVIDENCE_SAME_NS &&
			lag_ns >= -EVIDENCE_FAR_NS;
	s->confirmed = is_confirmed(s, &poll, time_ns, facts);
	s->grade = s->confirmed ? STANDING_BACKED : STANDING_GUESS;
	if (s->confirmed && !facts->is_old)
		s->stance |= CONFIRMED;
	aim->wait = wait_of_node(poll.verdict.date, own, time_ns, facts);
}

/* A node that follows UTC has no doubt about the date. It tells its peers
 * whether the cluster's own time has that date, and otherwise casts no vote. */
static void weigh_by_utc(struct standing *s, struct interval own_time,
			 int64_t utc_ns)
{
	const bool agrees =
		!interval_is_empty(own_time) &&
		interval_contains(interval_widen(own_time, EVIDENCE_FAR_NS),
				  utc_ns);

	s->grade = STANDING_BACKED;
	s->stance =
		agrees ? s->stance | HOLDS_UTC : stance_of(EVIDENCE_ABSENT, 0);
	if (!interval_is_empty(own_time))
		s->confirmed = agrees;
}

/* -- a follower ------------------------------------------------------------ */

/* Counts the sources that agree on the time, and whose stance has any of
 * `bits`. Without bits, it counts all that agree. */
static uint32_t count_sources(const struct timesync *t, uint32_t bits)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < t->peer_count; i++)
		count += t->peers[i].truechimer &&
			 (bits == 0 || (t->peers[i].stance & bits) != 0);
	return count;
}

static bool most_sources(const struct timesync *t, uint32_t bits)
{
	return 2 * count_sources(t, bits) > count_sources(t, 0);
}

/* Sets s->grade on a host that is no node, by what its agreeing sources state.
 * If no source agrees, as in holdover, the last grade stays. */
static void grade_follower(struct standing *s, const struct timesync *t)
{
	const uint32_t count = count_sources(t, 0);

	if (count == 0)
		return;
	if (2 * count_sources(t, GUESS) >= count)
		s->grade = STANDING_GUESS;
	else if (count_sources(t, UNSERVED) == count)
		s->grade = STANDING_UNSERVED;
	else
		s->grade = STANDING_BACKED;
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
		return jumped && t->config.follows && most_sources(t, MOVED);
	return s->jumped_ns == aim->line.asof_ns || facts->meshed ||
	       facts->word != SHIFTLINE_WORD_NONE;
}

/* The evidence for a date does not hold for another date. The administrator's
 * word is evidence itself. A jump back without a step is a cold start, which
 * has lost time. A jump forward without one is a suspend of this host. */
static void note_own_jump(struct standing *s,
			  const struct standing_facts *facts)
{
	const struct timesync_clock *own = facts->own;

	if (s->own.epoch != 0) {
		const bool jumped = has_jumped(&s->own, own);

		if (facts->steps != s->own_steps &&
		    (jumped || facts->word != s->own_word ||
		     facts->word == SHIFTLINE_WORD_HELD))
			s->confirmed = facts->word != SHIFTLINE_WORD_NONE;
		else if (jumped && own->offset_ns < s->own.offset_ns)
			s->confirmed = false;
	}
	s->own = *own;
	s->own_steps = facts->steps;
	s->own_word = facts->word;
}

/* Detects a deliberate move of the cluster's date, and counts it in
 * aim->orders. */
static void note_move(struct standing *s, struct aim *aim,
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
}

/* -- all hosts ------------------------------------------------------------- */

/* Handles a host that has no time to follow. A node may still show the
 * cluster's own time, and grades that. Otherwise it tells its peers only
 * whether its clock has lost its date. */
static void lack_aim(struct standing *s, struct aim *aim, struct hostdate *date,
		     const struct timesync *t,
		     const struct standing_facts *facts)
{
	const struct interval time = own_time_of(date, facts);
	const bool lost = own_clock(date, facts).worth == EVIDENCE_LOST;

	s->stance = stance_of(lost ? EVIDENCE_LOST : EVIDENCE_ABSENT, 0);
	if (t->config.follows)
		return;
	if (!interval_is_empty(time))
		weigh_node(s, aim, date, t, interval_middle_ns(time), facts);
	if (t->peer_count == 0)
		hostdate_alone(date);
}

/* Sets s->grade, s->stance and aim->wait. time_ns is the aim's present time. */
static void weigh(struct standing *s, struct aim *aim, struct hostdate *date,
		  const struct timesync *t, int64_t time_ns,
		  const struct standing_facts *facts)
{
	const struct evidence_clock own = own_clock(date, facts);

	s->stance = stance_of(own.worth, own.date.low_ns - time_ns);
	if (t->config.follows) {
		if (!facts->is_old)
			grade_follower(s, t);
		aim->wait =
			s->grade == STANDING_UNSERVED ? for_service : at_once;
	} else if (is_own_time(aim)) {
		weigh_node(s, aim, date, t, time_ns, facts);
	} else {
		weigh_by_utc(s, own_time_of(date, facts), time_ns);
	}
	if (s->grade != STANDING_GUESS)
		return;
	aim->wait = for_date;
	aim->proven = false;
	/* This clock was steered to a date that the cluster has lost. */
	if (own.worth == EVIDENCE_STEERED && !s->moved &&
	    own.date.low_ns > time_ns + EVIDENCE_SAME_NS)
		hostdate_unsteered(date, true);
}

static void follow_aim(struct standing *s, struct aim *aim,
		       struct hostdate *date, const struct timesync *t,
		       const struct standing_facts *facts)
{
	const struct hostdate_now now = date->last;
	const int64_t offset_ns =
		aim->line.offset_ns +
		units_scale_ppb(now.raw_ns - aim->line.asof_ns,
				aim->line.drift_ppb);
	const int64_t time_ns = now.raw_ns + offset_ns;

	/* If the previous update found the cluster's date confirmed, store that
	 * date in `date` now. The delay lets the code that steers the host's
	 * clock accept or refuse the date first. */
	if (s->backed_ns != 0 && aim->kind != AIM_NONE &&
	    (date->follows || !facts->steers))
		hostdate_settle(date, s->backed_ns, false);
	s->backed_ns = 0;
	aim->wait = at_once;
	/* aim->breaks counts the jumps of this host's raw clock, and normally
	 * so does t->disruptions. The exception is a host that is no node and
	 * gets UTC from its sources. There t->disruptions also counts jumps of
	 * the sources' UTC, so it is not copied. */
	if (!t->config.follows || is_own_time(aim))
		aim->breaks = t->disruptions;
	if (aim->kind == AIM_NONE) {
		lack_aim(s, aim, date, t, facts);
		return;
	}
	if (is_own_time(aim))
		note_move(s, aim, t, facts);
	else
		s->line.epoch = 0;
	s->moved &= is_own_time(aim);
	weigh(s, aim, date, t, time_ns, facts);
	/* The cluster's date has moved, and has evidence. If somebody has set
	 * this host's clock by hand, the host still votes for the date that was
	 * set, because other hosts may be set soon too. It gives up that vote
	 * only if an administrator has given the cluster its date. */
	if (s->moved && s->grade != STANDING_GUESS) {
		s->moved = false;
		date->follows = facts->steers;
		hostdate_settle(date, offset_ns,
				facts->word != SHIFTLINE_WORD_NONE);
		weigh(s, aim, date, t, time_ns, facts);
	}
	if (s->grade == STANDING_BACKED && evidence_is_date(time_ns))
		s->backed_ns = offset_ns;
}

void standing_update(struct standing *s, struct aim *aim, struct hostdate *date,
		     const struct timesync *t,
		     const struct standing_facts *facts)
{
	const struct interval own = own_time_of(date, facts);
	const bool has_own = !interval_is_empty(own) && !facts->is_old;

	if (has_own)
		note_own_jump(s, facts);
	follow_aim(s, aim, date, t, facts);
	aim->is_guess = s->grade == STANDING_GUESS;
	aim->has_word = !facts->meshed && facts->word != SHIFTLINE_WORD_NONE;
	if (has_own && s->confirmed && !t->config.follows)
		hostdate_count_from(date, interval_middle_ns(own));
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

	return (s->grade == STANDING_GUESS ? GUESS : 0) | (moved ? MOVED : 0) |
	       (is_served(shown, served, raw_ns) ? 0 : UNSERVED);
}
