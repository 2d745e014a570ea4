/* The nodes vote on the date. This file chooses which clock a node votes with,
 * and lets the leader weigh a round of votes. */
#include "storaged/core/time/wallvote.h"

#include <stdlib.h>
#include <sys/param.h>

#include "common/check.h"

/* --- a voter --- */

static bool is_within(int64_t a_ns, int64_t b_ns, int64_t room_ns)
{
	return llabs(a_ns - b_ns) <= room_ns;
}

/* Returns the time that this node submits as its reading of UTC, or 0 if it has
 * none. Normally that is the time of its reference. A host whose wall clock is
 * steered to UTC submits the wall clock instead in two cases. Either the
 * reference is lost (holdover), or the reference has jumped and the wall clock
 * has not followed. So cluster time jumps only when the host's clock does. */
static int64_t utc_answer_ns(const struct wallvote_host *host)
{
	if (host->utc_ns != 0 &&
	    (!host->follows_utc ||
	     is_within(host->utc_ns, host->wall_ns, EVIDENCE_SAME_NS) ||
	     is_within(host->utc_ns, host->file_ns, EVIDENCE_SAME_NS)))
		return host->utc_ns;
	if (host->follows_utc &&
	    is_within(host->wall_ns, host->file_ns, EVIDENCE_FAR_NS))
		return host->wall_ns;
	return 0;
}

/* Returns true if the wall clock may vote in place of a configured time
 * reference that does not answer. Normally it may not: cluster time that has
 * once followed UTC is better than a wall clock that nothing corrects. But
 * before the first UTC, only the wall clocks can tell how long the power was
 * off. */
static bool may_stand_in(const struct wallvote_host *host)
{
	if (host->file_ns == 0 || host->age_ns < WALLVOTE_REFERENCE_PATIENCE_NS)
		return false;
	if (host->worth >= EVIDENCE_SET && !host->follows_utc)
		return true;
	return !host->had_utc &&
	       (host->own_ns > host->file_ns ||
		!is_within(host->own_ns, host->file_ns, EVIDENCE_FAR_NS));
}

/* Returns how much this host's wall clock counts as evidence for the date. A
 * clock that is steered to cluster time must not correct cluster time. The two
 * would preserve any error of the rate, and drift away together. */
static enum evidence_worth clock_worth(const struct wallvote_host *host)
{
	if (host->worth == EVIDENCE_LOST)
		return EVIDENCE_LOST;
	if (host->follows_files ||
	    ((host->steers || host->has_reference) &&
	     is_within(host->own_ns, host->file_ns, EVIDENCE_SAME_NS)))
		return EVIDENCE_STEERED;
	if (host->has_reference && !may_stand_in(host))
		return EVIDENCE_ABSENT;
	if (host->worth != EVIDENCE_ABSENT)
		return host->worth;
	return host->steers && host->file_ns == 0 ? EVIDENCE_ABSENT
						  : EVIDENCE_BOOTED;
}

struct wallvote_answer wallvote_answer(const struct wallvote_host *host)
{
	const int64_t utc_ns = host->has_reference ? utc_answer_ns(host) : 0;

	if (evidence_is_date(utc_ns))
		return (struct wallvote_answer){utc_ns, EVIDENCE_KEPT, true};
	return (struct wallvote_answer){host->own_ns, clock_worth(host), false};
}

/* --- the leader --- */

/* A round of clock votes, and the offset from log time to cluster time at its
 * beginning. */
struct count {
	const struct wallvote_round *round;
	int64_t shift_ns;
	/* Log time at which the administrator set the date, if that was recent
	 * or the date still overrides the clocks. Otherwise INT64_MIN. */
	int64_t word_ts_ns;
};

typedef bool admits_vote(const struct count *c, const struct wallvote *vote);

static bool is_near(struct interval a, struct interval b, int64_t room_ns)
{
	return !interval_is_empty(
		interval_intersect(interval_widen(a, room_ns), b));
}

static bool shows(const struct count *c, const struct wallvote *vote,
		  int64_t room_ns)
{
	return is_near((struct interval){c->shift_ns, c->shift_ns}, vote->shift,
		       room_ns);
}

static bool reads_utc(const struct count *c, const struct wallvote *vote)
{
	(void)c;
	return vote->is_utc;
}

/* Returns true if the voter's clock agrees with the date that the administrator
 * gave the cluster. If the voter's clock was itself set by hand after that, a
 * larger difference still counts as agreement. A steered clock only repeats
 * that date, and may boot with another one. */
static bool shows_word(const struct count *c, const struct wallvote *vote)
{
	return vote->worth != EVIDENCE_STEERED &&
	       shows(c, vote,
		     vote->set_ts_ns > c->word_ts_ns ? EVIDENCE_SAME_NS
						     : FILETIME_STEP_NS);
}

/* Returns true if some nodes have UTC and the vote is far from all of them. UTC
 * from a minority cannot move cluster time, but no wall clock may overrule it.
 */
static bool contradicts_utc(const struct count *c, const struct wallvote *vote)
{
	bool has_utc = false;

	for (uint32_t i = 0; i < c->round->count; i++) {
		const struct wallvote *other = &c->round->votes[i];

		if (other->is_utc &&
		    is_near(other->shift, vote->shift, EVIDENCE_FAR_NS))
			return false;
		has_utc |= other->is_utc;
	}
	return has_utc;
}

/* Returns false for clock votes that are out of date. A steered clock that has
 * not yet followed a step of cluster time must not undo that step. Nor may a
 * clock count that was set before the administrator last set the cluster's
 * date. */
static bool is_current(const struct count *c, const struct wallvote *vote)
{
	if (vote->worth == EVIDENCE_STEERED &&
	    !shows(c, vote, EVIDENCE_SAME_NS))
		return false;
	if (vote->worth >= EVIDENCE_SET && vote->set_ts_ns <= c->word_ts_ns)
		return false;
	return !contradicts_utc(c, vote);
}

static struct evidence_verdict weigh(const struct count *c, admits_vote *admits,
				     const struct interval *utc)
{
	const struct wallvote_round *round = c->round;
	struct evidence_clock clocks[WALLVOTE_VOTERS_MAX];
	struct evidence evidence = {
		.utc = utc,
		.clocks = clocks,
		.host_count = round->voter_count,
		.past_ns = units_add_sat(round->ts_ns, c->shift_ns),
	};

	for (uint32_t i = 0; i < round->count; i++)
		if (admits(c, &round->votes[i]))
			clocks[evidence.count++] = (struct evidence_clock){
				round->votes[i].worth,
				interval_shift(round->votes[i].shift,
					       round->ts_ns)};
	return evidence_weigh(&evidence);
}

bool wallvote_is_word_new(const struct shiftline *line, int64_t ts_ns)
{
	const int64_t seen_ns = 5 * NS_PER_SEC;

	return shiftline_word(line) != SHIFTLINE_WORD_NONE &&
	       ts_ns < line->origin_ts_ns + seen_ns;
}

struct wallvote_verdict wallvote_weigh(const struct wallvote_round *round,
				       const struct filetime *time)
{
	const struct shiftline *line = &time->line;
	const enum shiftline_word word = shiftline_word(line);
	const bool is_recent = word == SHIFTLINE_WORD_HELD ||
			       wallvote_is_word_new(line, round->ts_ns);
	const struct count c = {
		.round = round,
		.shift_ns = line->serial ? shiftline_at(line, round->ts_ns)
					 : time->shift_ns,
		.word_ts_ns = is_recent ? line->origin_ts_ns : INT64_MIN,
	};

	CHECK(round->count <= WALLVOTE_VOTERS_MAX);
	const struct evidence_verdict utc = weigh(&c, reads_utc, NULL);
	const struct evidence_verdict all =
		weigh(&c, is_current,
		      utc.rank >= EVIDENCE_MAJORITY ? &utc.date : NULL);
	struct wallvote_verdict verdict = {
		.rank = all.rank,
		.most = {units_add_sat(all.date.low_ns, -round->ts_ns),
			 units_add_sat(all.date.high_ns, -round->ts_ns)},
		.floor_ns = units_add_sat(all.floor_ns, -round->ts_ns),
		.is_held = word == SHIFTLINE_WORD_HELD &&
			   all.rank < EVIDENCE_WORD &&
			   weigh(&c, shows_word, NULL).rank < EVIDENCE_MAJORITY,
	};

	/* A step back breaks the order of ctimes (F6), so only the
	 * administrator's word makes a small one. */
	verdict.slewed_ns =
		all.rank == EVIDENCE_WORD ? EVIDENCE_SAME_NS : EVIDENCE_FAR_NS;
	return verdict;
}
