/* Gauges the backlogs of this node and its followers, and runs of failed reads.
 */
#include "raftd/lag.h"

#include <sys/param.h>

#include "common/units.h"

#define ENTRY_BYTES	48u /* of an entry, beside its payload */
#define MARK_STEP_BYTES (128 * KIB)

/* Two of the largest messages. A node that stores none of them is stalled. */
#define ARRIVED_BYTES_MAX (2 * MIB)

#define PROMPT_NS  NS_PER_SEC
#define YOUNG_NS   (2 * NS_PER_SEC) /* a sound node may stall for so long */
#define AVERAGE_NS (3 * NS_PER_SEC)
#define LAG_MAX_NS (24 * 3600 * NS_PER_SEC)

#define FIRST_BYTES_PER_SEC (512 * KIB) /* assumed until more is shown */
#define BUDGET_MIN	    (64 * KIB)
#define BUDGET_MAX	    (1024 * MIB)
#define SILENT_NS	    (2 * NS_PER_SEC)
#define HOPELESS_NS	    (15 * NS_PER_SEC)
#define HOPELESS_STALLED_NS (5 * NS_PER_SEC)

/* storaged repeats an unanswered request for a read index after 3 s. */
#define REFUSALS_APART_NS (4 * NS_PER_SEC)

/* --- the size of the log --- */

/* The last mark follows the commit index until it is a step from the one
 * before. A full table loses every second mark, except for the newest ones. */
static void mark_commit(struct lag *lag, const struct raft_view *view)
{
	const struct lag_mark now = {view->commit_index, view->commit_bytes};
	struct lag_mark *marks = lag->marks;
	uint32_t count = lag->mark_count;

	if (count == 0 || now.index < marks[count - 1].index ||
	    now.bytes < marks[count - 1].bytes) {
		marks[0] = (struct lag_mark){view->first_index - 1,
					     view->first_bytes};
		count = 1;
	}
	if (count == LAG_MARKS_MAX) {
		count = 0;
		for (uint32_t i = 0; i < LAG_MARKS_MAX; i++)
			if (i % 2 == 0 || i >= LAG_MARKS_MAX * 3 / 4)
				marks[count++] = marks[i];
	}
	if (now.index > marks[count - 1].index) {
		if (count < 2 ||
		    marks[count - 1].bytes - marks[count - 2].bytes >=
			    MARK_STEP_BYTES)
			count++;
		marks[count - 1] = now;
	}
	lag->mark_count = count;
}

/* Entries between two marks count as equal, and so do all before the second
 * mark. The result is negative before the start of this process. */
static double position_of(const struct lag *lag, uint64_t index)
{
	uint32_t i = lag->mark_count - 1;

	while (i > 1 && lag->marks[i - 1].index >= index)
		i--;
	const struct lag_mark *after = &lag->marks[i];
	double entry_bytes = 0;

	if (i > 0)
		entry_bytes = (double)(after->bytes - after[-1].bytes) /
			      (double)(after->index - after[-1].index);
	return (double)after->bytes -
	       entry_bytes * (double)(after->index - index);
}

/* Of the committed entries after `from`, up to `to`. */
static uint64_t bytes_between(const struct lag *lag, uint64_t from, uint64_t to)
{
	to = MIN(to, lag->marks[lag->mark_count - 1].index);
	if (from >= to)
		return 0;
	return (uint64_t)(position_of(lag, to) - position_of(lag, from)) +
	       (to - from) * ENTRY_BYTES;
}

/* --- one consumer --- */

/* A node that ran out of work has shown only a lower bound of its rate. */
static void measure_rate(struct lag_gauge *gauge, uint64_t taken_bytes,
			 int64_t took_ns)
{
	const double rate = (double)taken_bytes * 1e9 / (double)took_ns;
	const double old = (double)gauge->bytes_per_sec;

	if (taken_bytes >= gauge->behind_bytes) {
		gauge->bytes_per_sec = (uint64_t)MAX(
			rate,
			gauge->bytes_per_sec != 0 ? old : FIRST_BYTES_PER_SEC);
		gauge->measured_ns = 0;
		return;
	}
	gauge->measured_ns += took_ns;
	gauge->bytes_per_sec =
		1 + (uint64_t)(old + (rate - old) * (double)took_ns /
					     (double)gauge->measured_ns);
	gauge->measured_ns = MIN(gauge->measured_ns, AVERAGE_NS);
}

static uint64_t rate_of(const struct lag_gauge *gauge)
{
	return gauge->bytes_per_sec != 0 ? gauge->bytes_per_sec
					 : FIRST_BYTES_PER_SEC;
}

static int64_t estimate_ns(const struct lag_gauge *gauge)
{
	const double ns =
		(double)gauge->behind_bytes * 1e9 / (double)rate_of(gauge);

	return gauge->stalled_ns + (int64_t)MIN(ns, (double)LAG_MAX_NS);
}

/* A burst is not judged by the rate from before it. Nor is a short stall by the
 * one step that has ended it. */
static void judge(struct lag_gauge *gauge, int64_t now_raw_ns)
{
	const int64_t age_ns = now_raw_ns - gauge->current_raw_ns;

	gauge->stalled_ns = now_raw_ns - gauge->moved_raw_ns;
	gauge->has_stalled |= gauge->stalled_ns >= HOPELESS_STALLED_NS;
	gauge->lag_ns = estimate_ns(gauge);
	if (age_ns < YOUNG_NS || gauge->step_count < 2)
		gauge->lag_ns = MIN(gauge->lag_ns, age_ns);
}

static void pursue(struct lag_gauge *gauge, uint64_t taken_bytes,
		   uint64_t behind_bytes, int64_t now_raw_ns)
{
	if (taken_bytes > 0 && now_raw_ns > gauge->moved_raw_ns)
		measure_rate(gauge, taken_bytes,
			     now_raw_ns - gauge->moved_raw_ns);
	if (taken_bytes > 0 || gauge->behind_bytes == 0 || behind_bytes == 0)
		gauge->moved_raw_ns = now_raw_ns;
	gauge->step_count += taken_bytes > 0;
	if (taken_bytes >= gauge->goal_bytes || behind_bytes == 0) {
		if (gauge->goal_bytes == 0 || behind_bytes == 0 ||
		    now_raw_ns - gauge->goal_raw_ns < PROMPT_NS) {
			gauge->current_raw_ns = now_raw_ns;
			gauge->step_count = 0;
			gauge->has_stalled = false;
		}
		gauge->goal_bytes = behind_bytes;
		gauge->goal_raw_ns = now_raw_ns;
	} else {
		gauge->goal_bytes -= taken_bytes;
	}
	gauge->behind_bytes = behind_bytes;
	judge(gauge, now_raw_ns);
}

/* Index 0 means that the node has not told its position. The link has carried
 * `carried_bytes` of entries since the last note. They count as taken, but the
 * last byte is missing until the node has stored its entry. */
static void follow_log(const struct lag *lag, struct lag_gauge *gauge,
		       uint64_t index, uint64_t carried_bytes,
		       int64_t now_raw_ns)
{
	const uint64_t lacked_bytes = bytes_between(lag, index, UINT64_MAX);
	const uint64_t before_bytes = gauge->arrived_bytes;
	uint64_t reached_bytes = 0;

	if (gauge->index == 0 && index != 0)
		gauge->behind_bytes = gauge->goal_bytes = 0;
	gauge->arrived_bytes =
		index != gauge->index
			? 0
			: MIN(before_bytes + carried_bytes, ARRIVED_BYTES_MAX);
	const uint64_t part_bytes =
		MIN(gauge->arrived_bytes, MAX(lacked_bytes, 1) - 1);

	if (gauge->index != 0)
		reached_bytes =
			bytes_between(lag, gauge->index, index) + part_bytes;
	/* A stored entry is progress, even if all its bytes have counted. */
	if (gauge->index != 0 && index > gauge->index && before_bytes > 0)
		reached_bytes = MAX(reached_bytes, before_bytes + 1);
	pursue(gauge, reached_bytes - MIN(before_bytes, reached_bytes),
	       lacked_bytes - part_bytes, now_raw_ns);
	gauge->index = index;
	gauge->base_sent_bytes = 0;
}

static void follow_base(struct lag_gauge *gauge, uint64_t sent_bytes,
			uint64_t total_bytes, int64_t now_raw_ns)
{
	pursue(gauge, sent_bytes - MIN(gauge->base_sent_bytes, sent_bytes),
	       MAX(total_bytes, sent_bytes + 1) - sent_bytes, now_raw_ns);
	gauge->index = gauge->arrived_bytes = 0;
	gauge->base_sent_bytes = sent_bytes;
}

/* A follower that gets no entries does not know that it lacks any. */
static void note_peers(struct lag *lag, const struct raft_view *view,
		       const struct lag_facts *facts, int64_t now_raw_ns)
{
	const bool leads = view->role == RAFT_LEADER;

	for (uint32_t i = 0; i < view->peer_count; i++) {
		const struct raft_peer_view *peer = &view->peers[i];
		struct lag_gauge *gauge = &lag->peers[i];
		uint64_t carried_bytes = facts->carried_bytes[i];

		carried_bytes -=
			MIN(lag->facts.carried_bytes[i], carried_bytes);
		if (!leads || view->term != lag->term ||
		    gauge->node != peer->id) {
			*gauge = (struct lag_gauge){.node = peer->id};
			carried_bytes = 0;
		}
		if (leads && peer->snapshotting)
			follow_base(gauge, facts->base_sent_bytes[i],
				    facts->base_bytes + view->log_bytes,
				    now_raw_ns);
		else if (leads)
			follow_log(lag, gauge, peer->match_index, carried_bytes,
				   now_raw_ns);
	}
}

/* --- the budget beside a witness (N10) --- */

/* Each node may use the whole budget, so it falls with the lag: it is twice the
 * rate without one, the rate at 1 s, and an eighth of it from 4 s on. */
static struct raft_budget budget_of(const struct lag_gauge *gauge)
{
	const double lag_sec = (double)estimate_ns(gauge) / 1e9;
	const double bytes = (double)rate_of(gauge) *
			     MAX(2 / (1 + lag_sec * lag_sec), 0.125);
	/* One step after a long stall does not make a hopeless witness sound.
	 */
	const int64_t lag_ns =
		gauge->has_stalled ? estimate_ns(gauge) : gauge->lag_ns;

	return (struct raft_budget){
		.bytes_per_sec = (uint32_t)MAX(MIN(bytes, (double)BUDGET_MAX),
					       (double)BUDGET_MIN),
		.slows_writers = lag_ns < HOPELESS_NS &&
				 gauge->stalled_ns < HOPELESS_STALLED_NS,
	};
}

/* A limit that slows writers goes before one that does not. */
static struct raft_budget stricter(struct raft_budget a, struct raft_budget b)
{
	if (a.bytes_per_sec == 0 || b.bytes_per_sec == 0)
		return a.bytes_per_sec == 0 ? b : a;
	if (a.slows_writers != b.slows_writers)
		return a.slows_writers ? a : b;
	return a.bytes_per_sec < b.bytes_per_sec ? a : b;
}

static bool is_heard(const struct raft_view *view,
		     const struct raft_peer_view *peer, int64_t now_raw_ns)
{
	return now_raw_ns - peer->last_heard_raw_ns < SILENT_NS + view->rest_ns;
}

/* The witness itself tells how fast its storaged applies. */
static struct raft_budget witness_budget(struct lag_gauge *gauge,
					 const struct raft_peer_view *peer,
					 bool was_heard)
{
	const struct raft_budget received = budget_of(gauge);
	struct raft_budget budget = stricter(received, peer->budget);

	gauge->is_away = !was_heard || peer->snapshotting ||
			 !received.slows_writers ||
			 (peer->budget.bytes_per_sec != 0 &&
			  !peer->budget.slows_writers);
	if (gauge->is_away)
		budget = (struct raft_budget){
			MIN(budget.bytes_per_sec, received.bytes_per_sec),
			false};
	return budget;
}

/* Commits wait for a witness that is needed, so it then needs no budget. A
 * witness that does not vote yet gets a budget too; under load it would
 * otherwise never catch up. */
static struct raft_budget
find_budget(struct lag *lag, const struct raft_view *view, int64_t now_raw_ns)
{
	struct raft_budget budget = {0};
	uint32_t voter_count = 0, data_count = 0;

	if (view->role != RAFT_LEADER)
		return view->condition & RAFT_UNFIT_WITNESS
			       ? budget_of(&lag->applied)
			       : budget;
	for (uint32_t i = 0; i < view->peer_count; i++) {
		const struct raft_peer_view *peer = &view->peers[i];
		const bool was_heard = is_heard(view, peer, now_raw_ns);
		const uint32_t condition = peer->id == view->leader
						   ? view->condition
						   : peer->condition;

		lag->peers[i].is_away = false;
		voter_count += peer->voter;
		if (condition & RAFT_UNFIT_WITNESS)
			budget = stricter(budget,
					  witness_budget(&lag->peers[i], peer,
							 was_heard));
		else
			data_count += peer->voter && was_heard;
	}
	return 2 * data_count > voter_count ? budget : (struct raft_budget){0};
}

/* --- reads --- */

static void note_reads(struct lag *lag, const struct raft_view *view,
		       const struct lag_facts *facts, int64_t now_raw_ns)
{
	const bool unable = view->leader == RAFT_NOBODY || facts->in_doubt;

	if (!unable)
		lag->unable_raw_ns = 0;
	else if (lag->unable_raw_ns == 0)
		lag->unable_raw_ns = now_raw_ns;
	if (facts->reads_refused != lag->facts.reads_refused) {
		lag->last_refusal_raw_ns = now_raw_ns;
		if (lag->first_refusal_raw_ns == 0)
			lag->first_refusal_raw_ns = now_raw_ns;
	}
	if (unable || facts->reads_granted != lag->facts.reads_granted ||
	    now_raw_ns - lag->last_refusal_raw_ns > REFUSALS_APART_NS)
		lag->first_refusal_raw_ns = lag->last_refusal_raw_ns = 0;
	lag->unread_ns =
		unable ? now_raw_ns - lag->unable_raw_ns
		       : lag->last_refusal_raw_ns - lag->first_refusal_raw_ns;
}

bool lag_note(struct lag *lag, const struct raft_view *view,
	      const struct lag_facts *facts, int64_t now_raw_ns)
{
	const struct raft_budget before = lag->budget;

	mark_commit(lag, view);
	follow_log(lag, &lag->applied, facts->applied_index, 0, now_raw_ns);
	note_peers(lag, view, facts, now_raw_ns);
	note_reads(lag, view, facts, now_raw_ns);
	lag->budget = find_budget(lag, view, now_raw_ns);
	lag->facts = *facts;
	lag->term = view->term;
	return lag->budget.bytes_per_sec != before.bytes_per_sec ||
	       lag->budget.slows_writers != before.slows_writers;
}

void lag_describe(const struct lag_gauge *gauge, DistributedFs__RaftPeer *peer)
{
	peer->lag_ns = gauge->lag_ns;
	peer->stalled_ns = gauge->stalled_ns;
	peer->behind_bytes = gauge->behind_bytes;
	peer->taken_bytes_per_sec = gauge->bytes_per_sec;
	peer->counts_as_away = gauge->is_away;
}
