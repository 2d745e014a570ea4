/* Each timeline against those before it, and each reading against earlier ones.
 */
#include "tests/sim/timeline.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "common/oscillator.h"

#define ROUNDING_NS 100

struct epoch {
	const struct node *leader; /* NULL: it has not begun */
	int64_t ahead_ns;	   /* its time less its leader's oscillator */
	int64_t outlived_ns; /* true time at which a later one began; 0: none */
	bool shown;
	bool forgetful;	    /* one of its voters had lost its reckoning */
	uint64_t passed_by; /* a later epoch that began behind it */
	int64_t seen_ns;    /* the latest `earliest` of it and those before */
};

struct timeline_checks {
	struct epoch *epochs;
	uint64_t count;
	uint64_t newest;
	uint64_t anew; /* the checks begin at this epoch */
	int64_t leaps_ns;
};

void timeline_init(struct world *world)
{
	world->timeline = calloc(1, sizeof(*world->timeline));
	CHECK(world->timeline);
}

static struct epoch *epoch_of(struct world *world, uint64_t term)
{
	struct timeline_checks *t = world->timeline;

	if (term >= t->count) {
		uint64_t count = term * 2 + 64;

		t->epochs = realloc(t->epochs, count * sizeof(*t->epochs));
		CHECK(t->epochs);
		memset(t->epochs + t->count, 0,
		       (count - t->count) * sizeof(*t->epochs));
		t->count = count;
	}
	return &t->epochs[term];
}

/* The most that two oscillators gain on each other in a true duration. */
static int64_t skew_ns(const struct world *world, int64_t ns)
{
	int64_t once_ns = units_scale_ppb(ns, world->profile.rho_ppb);

	if (world->profile.odd_clocks)
		return oscillator_most_ns(ns) - ns + ROUNDING_NS;
	return once_ns + units_scale_ppb(once_ns, world->profile.rho_ppb) +
	       ROUNDING_NS;
}

static int64_t gained_ns(const struct world *world, const struct epoch *epoch,
			 int64_t at_ns)
{
	if (epoch->outlived_ns == 0 || at_ns < epoch->outlived_ns)
		return ROUNDING_NS;
	return skew_ns(world, at_ns - epoch->outlived_ns);
}

void timeline_start(struct node *node, struct raft_restart *restart)
{
	struct time_host *time = &node->time;

	restart->memo = time->memo;
	restart->same_boot = time->memo_boot == node->timing.boot;
	if (!restart->same_boot || time->memo.known.epoch < time->newest_epoch)
		time->lost_epoch = time->newest_epoch;
	time->question = 0;
	time->timed_epoch = 0;
}

static void show(struct world *world, const struct node *node)
{
	struct epoch *epoch = epoch_of(world, node->host.view.term);

	epoch->shown = true;
	if (epoch->passed_by != 0 && !world->clock_rule_broken)
		world_violate(world, node->id, "time-made-up",
			      "shows epoch %" PRIu64 "; epoch %" PRIu64
			      " began behind it",
			      node->host.view.term, epoch->passed_by);
}

void timeline_step(struct world *world, struct node *node)
{
	const struct raft_view *view = &node->host.view;
	struct time_host *time = &node->time;

	if (view->reckoned_epoch >= time->lost_epoch)
		time->lost_epoch = 0;
	if (view->reckoned_epoch > time->newest_epoch)
		time->newest_epoch = view->reckoned_epoch;
	if (view->reckoned_epoch > time->memo.known.epoch ||
	    (view->reckoned_epoch != 0 &&
	     (time->memo_boot != node->timing.boot ||
	      world->now_ns - time->memo_at_ns > 5 * NS_PER_SEC))) {
		raft_memo(node->host.raft, &time->memo);
		time->memo_boot = node->timing.boot;
		time->memo_at_ns = world->now_ns;
	}
	if (view->role == RAFT_LEADER && !view->epoch_hidden)
		show(world, node);
}

/* The time of an epoch at the step that the node has made. */
static int64_t truth_ns(const struct epoch *epoch, const struct node *node)
{
	return node->host.decided_oscillator_ns[epoch->leader->index] +
	       epoch->ahead_ns;
}

/* How far this time is above all timelines before `term`, at the node's step.
 * INT64_MAX: there is none. */
static int64_t lead_of(const struct timeline_checks *t, const struct node *node,
		       uint64_t term, int64_t ts_ns)
{
	int64_t lead_ns = INT64_MAX;

	for (uint64_t i = 0; i < term && i < t->count; i++)
		if (t->epochs[i].leader)
			lead_ns = MIN(lead_ns,
				      ts_ns - truth_ns(&t->epochs[i], node));
	return lead_ns;
}

static void note_vote(struct world *world, const struct node *voter,
		      const struct raft_message *vote)
{
	struct time_host *candidate = &world->nodes[vote->to - 1].time;
	const int64_t lead_ns =
		lead_of(world->timeline, voter, UINT64_MAX, vote->time.high_ns);

	if (vote->time.trust == RAFT_TRUST_NONE || lead_ns == INT64_MAX)
		return;
	candidate->voter_lead_ns = MAX(candidate->voter_lead_ns, lead_ns);
	/* Within rho, such a bound would be a fault. */
	if (world->profile.odd_clocks &&
	    lead_ns > vote->time.high_ns - vote->time.low_ns)
		candidate->has_fast_voter = true;
}

static bool is_vote(const struct raft_message *message)
{
	return message->type == RAFT_MSG_VOTE_REPLY &&
	       message->vote_reply.granted;
}

void timeline_send(struct world *world, struct node *node,
		   const struct raft_message *message)
{
	struct time_host *time = &node->time;

	if (is_vote(message))
		note_vote(world, node, message);
	if (is_vote(message) && !message->vote_reply.pre &&
	    time->lost_epoch != 0)
		epoch_of(world, message->term)->forgetful = true;
	if (message->time.question == 0 ||
	    message->time.question == time->question)
		return;
	time->question = message->time.question;
	time->asked = (struct time_asked){
		.at_ns = node->host.decided_at_ns,
		.disruptions = node->host.view.lease_disruptions,
		.slept_ns = node->host.view.lease_slept_ns,
	};
}

void timeline_receive(const struct world *world, struct node *node,
		      const struct raft_message *message)
{
	struct time_host *time = &node->time;
	const int64_t waited_ns = world->now_ns - time->asked.at_ns;

	if (time->question == 0 || message->time.answers != time->question)
		return;
	if (is_vote(message))
		time->vote_ns = MAX(time->vote_ns, waited_ns);
	if (message->type != RAFT_MSG_APPEND ||
	    message->term < node->host.view.term)
		return;
	time->timed_epoch = message->term;
	time->timed = time->asked;
	time->voter_lead_ns = time->vote_ns = 0;
	time->has_fast_voter = false;
	time->timed_ns = waited_ns;
	time->question = 0;
}

static void check_made_up(struct world *world, const struct node *node,
			  uint64_t term)
{
	struct timeline_checks *t = world->timeline;
	/* I13 covers odd clocks only once the pages have proven their rates. */
	bool excused = t->epochs[term].forgetful ||
		       node->time.lost_epoch != 0 || world->profile.odd_clocks;

	for (uint64_t i = t->anew; i < term; i++) {
		struct epoch *old = &t->epochs[i];
		int64_t behind_ns;

		if (!old->leader)
			continue;
		behind_ns = truth_ns(old, node) - node->host.view.epoch_ts_ns;
		if (behind_ns <=
		    gained_ns(world, old, node->host.decided_at_ns))
			continue;
		if (excused) {
			world_cover(world, COVER_TIME_LOST);
			t->anew = term;
			t->epochs[term].seen_ns = 0;
			return;
		}
		old->passed_by = term;
		if (old->shown)
			world_violate(world, node->id, "time-made-up",
				      "epoch %" PRIu64 " begins %" PRId64
				      " ns behind epoch %" PRIu64,
				      term, behind_ns, i);
	}
}

/* An older epoch can be ahead: no reader saw it, or its oscillator is faster.
 * A voter that still follows it overrules the candidate's own exchange, and
 * brings the delay of its answer. */
static bool is_overtaken(const struct timeline_checks *t,
			 const struct node *node, uint64_t epoch)
{
	for (uint64_t i = 0; i < epoch; i++)
		if (t->epochs[i].leader &&
		    truth_ns(&t->epochs[i], node) >
			    truth_ns(&t->epochs[epoch], node))
			return true;
	return false;
}

static void check_lead(struct world *world, const struct node *node,
		       uint64_t term)
{
	const struct timeline_checks *t = world->timeline;
	const struct time_host *time = &node->time;
	const struct raft_view *view = &node->host.view;
	const int64_t lead_ns = lead_of(t, node, term, view->epoch_ts_ns);
	int64_t most_ns = time->timed_ns;
	uint64_t before = 0;

	for (uint64_t i = 0; i < term; i++)
		if (t->epochs[i].leader)
			before = i;
	if (before == 0 || view->last_index == 1)
		return;
	if (lead_ns > 2 * world->now_ns + t->leaps_ns + NS_PER_SEC)
		world_violate(world, node->id, "cold-start",
			      "the wall clock moved the timeline by %" PRId64
			      " ns",
			      lead_ns);
	if (time->timed_epoch != before || t->leaps_ns != 0 ||
	    time->timed.disruptions != view->lease_disruptions ||
	    time->timed.slept_ns != view->lease_slept_ns)
		return;
	world_cover(world, COVER_TIME_LEADS);
	if (is_overtaken(t, node, before) || time->has_fast_voter) {
		world_cover(world, COVER_TIME_OVERTAKEN);
		most_ns = MAX(most_ns, time->voter_lead_ns + time->vote_ns);
	}
	most_ns +=
		2 * skew_ns(world, node->host.decided_at_ns -
					   time->timed.at_ns + time->timed_ns);
	if (lead_ns > most_ns)
		world_violate(
			world, node->id, "time-not-ahead",
			"epoch %" PRIu64 " begins %" PRId64
			" ns ahead; its leader's exchanges allow %" PRId64,
			term, lead_ns, most_ns);
}

void timeline_open(struct world *world, struct node *node, bool cold)
{
	struct timeline_checks *t = world->timeline;
	const struct raft_host *host = &node->host;
	uint64_t term = host->view.term;
	struct epoch *epoch = epoch_of(world, term);

	for (uint64_t i = t->anew; i < term; i++) {
		struct epoch *old = &t->epochs[i];

		if (old->outlived_ns == 0 ||
		    old->outlived_ns > host->decided_at_ns)
			old->outlived_ns = host->decided_at_ns;
		if (epoch->seen_ns < old->seen_ns)
			epoch->seen_ns = old->seen_ns;
	}
	if (cold && node->time.lost_epoch != 0)
		world_cover(world, COVER_COLD_STARTS);
	if (world->profile.external)
		world_cover(world, COVER_TIME_EXTERNAL);
	if (!world->clock_rule_broken) {
		check_made_up(world, node, term);
		check_lead(world, node, term);
	}
	epoch->leader = node;
	epoch->ahead_ns = host->view.epoch_ts_ns -
			  host->decided_oscillator_ns[node->index];
	if (t->newest < term)
		t->newest = term;
}

void timeline_read(struct world *world, struct node *node, struct interval told)
{
	struct timeline_checks *t = world->timeline;
	uint64_t term = node->clock_page.epoch;
	struct epoch *epoch = epoch_of(world, term);
	int64_t seen_ns = told.low_ns - gained_ns(world, epoch, world->now_ns);

	if (told.high_ns < epoch->seen_ns)
		world_violate(
			world, node->id, "time-goes-on",
			"epoch %" PRIu64 " shows %" PRId64 " at most, %" PRId64
			" ns before an earlier reading",
			term, told.high_ns, epoch->seen_ns - told.high_ns);
	if (term < t->anew)
		return;
	for (uint64_t i = term; i <= t->newest; i++)
		if (t->epochs[i].seen_ns < seen_ns)
			t->epochs[i].seen_ns = seen_ns;
}

void timeline_leap(struct world *world, int64_t leap_ns)
{
	world->timeline->leaps_ns += leap_ns;
}
