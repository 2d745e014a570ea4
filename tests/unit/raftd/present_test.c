/* The start of a new timeline, without clock pages and with a quiet log. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "common/units.h"
#include "raftd/core/raft.h"

#define NODES	    3
#define WAY_NS	    (50 * NS_PER_US)
#define UTC_NS	    (1800000000 * NS_PER_SEC)
#define HOUR_NS	    (3600 * NS_PER_SEC)
#define DAY_NS	    (24 * HOUR_NS)
#define ENTRIES_MAX 256
#define FLIGHTS_MAX 64

struct node {
	struct raft *raft; /* NULL: stopped */
	bool frozen;	   /* it makes no step, and messages to it are lost */
	bool mute;	   /* its requests for votes are lost */
	bool untimed;	   /* its messages carry no time */
	struct raft_now ahead; /* its clocks less true time */
	struct raft_restart disk;
	struct raft_entry entries[ENTRIES_MAX];
	uint8_t data[ENTRIES_MAX][256];
};

struct flight {
	int64_t at_ns;
	struct raft_message message;
};

struct world {
	int64_t now_ns;
	uint32_t count;
	uint64_t starts;
	struct node nodes[NODES + 1]; /* by id */
	struct flight flights[FLIGHTS_MAX];
	uint32_t flight_count;
	bool deaf; /* append replies are lost */
};

static struct raft_now now_of(const struct world *w, uint32_t id)
{
	struct raft_now now = w->nodes[id].ahead;

	now.raw_ns += w->now_ns;
	now.wall_ns += UTC_NS + w->now_ns;
	return now;
}

static struct raft_view view_of(const struct world *w, uint32_t id)
{
	struct raft_view view;

	raft_view(w->nodes[id].raft, &view);
	return view;
}

static void store(struct node *node, const struct raft_effects *effects)
{
	node->disk.term = effects->term;
	node->disk.voted_for = effects->voted_for;
	node->disk.founding = effects->founding;
	for (uint32_t i = 0; i < effects->append_count; i++) {
		const struct raft_entry *entry = &effects->append[i];
		uint64_t at = entry->index - 1;

		assert_true(at < ENTRIES_MAX &&
			    entry->bytes <= sizeof(node->data[0]));
		node->entries[at] = *entry;
		if (entry->bytes > 0)
			memcpy(node->data[at], entry->data, entry->bytes);
		node->entries[at].data = node->data[at];
		node->disk.entry_count = entry->index;
	}
}

static void post(struct world *w, struct raft_message message)
{
	if (w->deaf && message.type == RAFT_MSG_APPEND_REPLY)
		return;
	if (w->nodes[message.from].mute && message.type == RAFT_MSG_VOTE)
		return;
	if (w->nodes[message.from].untimed || w->nodes[message.to].untimed)
		message.time = (struct raft_time){.knows = true};
	if (message.type == RAFT_MSG_APPEND)
		message.append.entries =
			&w->nodes[message.from]
				 .entries[message.append.previous_index];
	assert_true(w->flight_count < FLIGHTS_MAX);
	w->flights[w->flight_count++] =
		(struct flight){w->now_ns + WAY_NS, message};
}

static void step(struct world *w, uint32_t id, struct raft_event event)
{
	struct node *node = &w->nodes[id];
	struct raft_effects effects;
	const struct raft_entry *last;

	if (!node->raft || node->frozen)
		return;
	event.now = now_of(w, id);
	raft_step(node->raft, &event, &effects);
	store(node, &effects);
	for (uint32_t i = 0; i < effects.send_count; i++)
		post(w, effects.send[i]);
	if (effects.append_count == 0)
		return;
	last = &node->entries[node->disk.entry_count - 1];
	step(w, id,
	     (struct raft_event){.type = RAFT_EV_PERSISTED,
				 .persisted = {last->index, last->term}});
}

static void deliver(struct world *w)
{
	struct raft_message message = w->flights[0].message;

	memmove(w->flights, w->flights + 1,
		--w->flight_count * sizeof(w->flights[0]));
	step(w, message.to,
	     (struct raft_event){.type = RAFT_EV_RECEIVE, .message = &message});
}

static void run(struct world *w, int64_t ns)
{
	for (int64_t end_ns = w->now_ns + ns;;) {
		int64_t next_ns =
			w->flight_count ? w->flights[0].at_ns : INT64_MAX;
		uint32_t due = 0;

		for (uint32_t id = 1; id <= w->count; id++) {
			const struct node *node = &w->nodes[id];
			int64_t at_ns;

			if (!node->raft || node->frozen)
				continue;
			at_ns = raft_deadline_ns(node->raft) -
				node->ahead.raw_ns;
			if (at_ns < next_ns) {
				next_ns = at_ns;
				due = id;
			}
		}
		if (next_ns > w->now_ns)
			w->now_ns = next_ns < end_ns ? next_ns : end_ns;
		if (next_ns > end_ns)
			return;
		if (due)
			step(w, due, (struct raft_event){.type = RAFT_EV_TICK});
		else
			deliver(w);
	}
}

static void start(struct world *w, uint32_t id)
{
	struct node *node = &w->nodes[id];
	struct raft_now now = now_of(w, id);
	struct raft_config config = {
		.self = id,
		.member_count = w->count,
		.members = {{.id = 1}, {.id = 2}, {.id = 3}},
		.election_timeout_min_ns = 400 * NS_PER_MS,
		.election_timeout_max_ns = 400 * NS_PER_MS,
		.heartbeat_min_ns = 100 * NS_PER_MS,
		.max_rate_ppb = 200000,
		.holdover_ns = 600 * NS_PER_SEC,
		.inflight_entries_max = 16,
		.inflight_bytes_max = 64 * KIB,
		.log_entries_max = ENTRIES_MAX,
		.log_bytes_max = 64 * KIB,
		.seed = ++w->starts << 32,
	};

	node->disk.entries = node->entries;
	node->raft = raft_new(&config, &node->disk, &now);
	assert_non_null(node->raft);
}

static void stop(struct world *w, uint32_t id, bool reboot)
{
	struct node *node = &w->nodes[id];

	step(w, id, (struct raft_event){.type = RAFT_EV_HOST});
	raft_memo(node->raft, &node->disk.memo);
	node->disk.same_boot = !reboot;
	raft_free(node->raft);
	node->raft = NULL;
}

static void restart_all(struct world *w, int64_t after_ns, bool reboot)
{
	for (uint32_t id = 1; id <= w->count; id++)
		stop(w, id, reboot);
	run(w, after_ns);
	for (uint32_t id = 1; id <= w->count; id++)
		start(w, id);
}

/* 0: no node that runs leads. */
static uint32_t leader_of(const struct world *w)
{
	for (uint32_t id = 1; id <= w->count; id++)
		if (w->nodes[id].raft && !w->nodes[id].frozen &&
		    view_of(w, id).role == RAFT_LEADER)
			return id;
	return 0;
}

static uint32_t other_than(uint32_t id)
{
	return id % NODES + 1;
}

/* After the next election: the leader's timeline less true time. */
static int64_t ahead_ns(struct world *w)
{
	struct raft_view view;
	uint32_t id;

	run(w, 3 * NS_PER_SEC);
	id = leader_of(w);
	assert_int_not_equal(id, 0);
	view = view_of(w, id);
	assert_false(view.epoch_hidden);
	return view.epoch_ts_ns + now_of(w, id).raw_ns - view.epoch_raw_ns -
	       (UTC_NS + w->now_ns);
}

#define assert_ahead(w, least_ns, most_ns)                                     \
	assert_in_range(ahead_ns(w) - (least_ns), 0, (most_ns) - (least_ns))

/* The last entry is 20 s old, and the timeline shows true time. */
static struct world *begin(void **state, uint32_t count)
{
	struct world *w = *state;

	w->count = count;
	for (uint32_t id = 1; id <= count; id++) {
		w->nodes[id].ahead.raw_ns = id * 7 * DAY_NS;
		start(w, id);
	}
	assert_ahead(w, 0, NS_PER_MS);
	run(w, 17 * NS_PER_SEC);
	return w;
}

/* The node stands at once, and only `voter` answers. */
static void elect(struct world *w, uint32_t id, uint32_t voter)
{
	uint32_t leader = NODES * (NODES + 1) / 2 - id - voter;
	struct raft_event lost = {.type = RAFT_EV_PEER_LOST, .peer = leader};

	w->nodes[leader].frozen = true;
	w->flight_count = 0;
	step(w, voter, lost);
	w->flight_count = 0;
	step(w, id, lost);
	/* Of two equal rivals the lower id goes on. */
	run(w, 10 * WAY_NS);
}

/* Their pages once showed that the timeline gains a tenth on their clocks. */
static void slow_oscillators_lose_no_time(void **state)
{
	struct world *w = begin(state, NODES);
	const uint32_t leader = leader_of(w);

	for (uint32_t id = other_than(leader); id != leader;
	     id = other_than(id)) {
		struct raft_now *ahead = &w->nodes[id].ahead;

		ahead->usable = true;
		ahead->epoch = view_of(w, leader).term;
		ahead->cluster = (struct interval){UTC_NS, UTC_NS + HOUR_NS};
		ahead->drift_ppb = PPB / 10;
		step(w, id, (struct raft_event){.type = RAFT_EV_HOST});
		ahead->usable = false;
		ahead->raw_ns -= NS_PER_SEC;
	}
	w->nodes[leader].frozen = true;
	w->flight_count = 0;
	w->now_ns += 11 * NS_PER_SEC;
	assert_ahead(w, 0, NS_PER_SEC / 2);
}

static void a_disruption_of_a_single_node_loses_no_time(void **state)
{
	struct world *w = begin(state, 1);

	w->nodes[1].ahead.disruptions++;
	assert_ahead(w, 0, 0);
	assert_int_equal(view_of(w, 1).term, 2);
}

static void a_disruption_of_all_nodes_loses_no_time(void **state)
{
	struct world *w = begin(state, NODES);
	uint64_t term = view_of(w, 1).term;

	for (uint32_t id = 1; id <= NODES; id++) {
		w->nodes[id].ahead.disruptions++;
		w->nodes[id].ahead.wall_ns = DAY_NS;
	}
	assert_ahead(w, 0, NS_PER_MS);
	assert_true(view_of(w, 1).term > term);
}

static void a_suspend_is_made_up(void **state)
{
	struct world *w = begin(state, NODES);

	w->flight_count = 0;
	w->now_ns += 60 * NS_PER_SEC;
	for (uint32_t id = 1; id <= NODES; id++) {
		w->nodes[id].ahead.raw_ns -= 60 * NS_PER_SEC;
		w->nodes[id].ahead.slept_ns += 60 * NS_PER_SEC;
	}
	assert_ahead(w, 0, 14 * NS_PER_MS); /* rho x 60 s */
}

static void a_restart_of_all_daemons_needs_no_wall_clock(void **state)
{
	struct world *w = begin(state, NODES);

	for (uint32_t id = 1; id <= NODES; id++)
		w->nodes[id].ahead.wall_ns = DAY_NS;
	restart_all(w, 10 * NS_PER_SEC, false);
	assert_ahead(w, 0, 4 * NS_PER_MS);
}

static void a_long_stop_adds_rho_for_the_holdover_only(void **state)
{
	struct world *w = begin(state, NODES);
	uint32_t leader = leader_of(w);

	restart_all(w, 7 * DAY_NS, false);
	w->nodes[leader].frozen = true;
	assert_ahead(w, 0, 122 * NS_PER_MS);
}

static void elections_add_one_way_each(void **state)
{
	struct world *w = begin(state, NODES);
	uint64_t term = view_of(w, 1).term;

	for (int i = 0; i < 100; i++) {
		uint32_t leader = leader_of(w);

		step(w, leader,
		     (struct raft_event){.type = RAFT_EV_TRANSFER,
					 .peer = other_than(leader)});
		run(w, 5 * NS_PER_MS);
	}
	assert_int_equal(view_of(w, 1).term, term + 100);
	assert_ahead(w, 0, 100 * (WAY_NS + 2 * NS_PER_US));
}

/* With these two left, `low` wins the next election. */
static void pick(const struct world *w, uint32_t *low, uint32_t *high)
{
	*low = leader_of(w) == 1 ? 2 : 1;
	*high = leader_of(w) == 3 ? 2 : 3;
}

static void a_voter_corrects_a_machine_that_was_restored(void **state)
{
	struct world *w = begin(state, NODES);
	uint32_t restored, voter;

	pick(w, &restored, &voter);
	w->nodes[restored].frozen = true;
	run(w, 30 * NS_PER_SEC);
	w->nodes[restored].ahead.raw_ns -= 30 * NS_PER_SEC;
	w->nodes[restored].frozen = false;
	elect(w, restored, voter);
	assert_int_equal(leader_of(w), restored);
	assert_ahead(w, 0, NS_PER_MS);
}

/* The candidate sees the same as above. No page has shown the voter's rate. */
static void a_fast_voter_moves_time_by_its_gain_only(void **state)
{
	struct world *w = begin(state, NODES);
	uint32_t candidate, fast;

	pick(w, &candidate, &fast);
	w->nodes[fast].frozen = true;
	run(w, 10 * NS_PER_SEC);
	w->nodes[fast].ahead.raw_ns += NS_PER_SEC;
	w->nodes[fast].frozen = false;
	elect(w, candidate, fast);
	assert_int_equal(leader_of(w), candidate);
	assert_ahead(w, NS_PER_SEC, NS_PER_SEC + 4 * NS_PER_MS);
}

static void a_voter_corrects_a_clock_that_leapt(void **state)
{
	struct world *w = begin(state, NODES);
	uint32_t leapt, voter;

	pick(w, &leapt, &voter);
	w->nodes[leapt].ahead.raw_ns += 60 * NS_PER_SEC;
	w->nodes[leapt].ahead.disruptions++;
	elect(w, leapt, voter);
	assert_int_equal(leader_of(w), leapt);
	assert_ahead(w, 0, NS_PER_MS);
}

static void the_leader_corrects_a_leap_that_nobody_noticed(void **state)
{
	struct world *w = begin(state, NODES);
	uint32_t leapt, voter;

	pick(w, &leapt, &voter);
	w->nodes[leapt].ahead.raw_ns += 60 * NS_PER_SEC;
	run(w, NS_PER_SEC);
	elect(w, leapt, voter);
	assert_ahead(w, 0, NS_PER_MS);
}

static void a_rebooted_node_with_a_wrong_wall_clock_moves_nothing(void **state)
{
	struct world *w = begin(state, NODES);
	uint32_t rebooted, voter;

	pick(w, &rebooted, &voter);
	stop(w, rebooted, true);
	run(w, 5 * NS_PER_SEC);
	w->nodes[rebooted].ahead.wall_ns = DAY_NS;
	start(w, rebooted);
	w->nodes[leader_of(w)].frozen = true;
	assert_ahead(w, 0, NS_PER_MS);
}

static void a_rescue_goes_on_from_the_present(void **state)
{
	struct world *w = begin(state, NODES);
	uint32_t leader = leader_of(w), left = other_than(leader);

	w->nodes[leader].frozen = w->nodes[other_than(left)].frozen = true;
	run(w, 10 * NS_PER_SEC);
	step(w, left, (struct raft_event){.type = RAFT_EV_RESCUE});
	assert_ahead(w, 0, 3 * NS_PER_MS);
}

static void no_wall_clock_moves_the_timeline_after_a_reboot(void **state)
{
	struct world *w = begin(state, NODES);

	restart_all(w, HOUR_NS, true);
	for (uint32_t id = 1; id <= NODES; id++)
		w->nodes[id].ahead.wall_ns = DAY_NS;
	assert_ahead(w, -HOUR_NS - NS_PER_MS, -HOUR_NS + NS_PER_MS);
}

/* Node 1 has waited longer, and wins the first election. */
static void one_wrong_wall_clock_does_not_date_a_new_cluster(void **state)
{
	struct world *w = *state;

	w->count = NODES;
	w->nodes[1].ahead.wall_ns = DAY_NS;
	start(w, 1);
	run(w, 3 * NS_PER_SEC);
	start(w, 2);
	assert_ahead(w, -NS_PER_MS, NS_PER_MS);
}

static void wall_clocks_that_went_back_do_not_take_time_along(void **state)
{
	struct world *w = begin(state, 1);

	stop(w, 1, true);
	w->nodes[1].ahead.wall_ns = -DAY_NS;
	start(w, 1);
	assert_ahead(w, 0, 0);
}

/* No node has an upper bound then. `cold` has just started, the other has not.
 */
static void follow_without_a_bound(struct world *w, bool candidate_is_cold)
{
	uint32_t candidate, voter, cold;

	for (uint32_t id = 1; id <= NODES; id++) {
		w->nodes[id].untimed = true;
		w->nodes[id].ahead.raw_ns = id * DAY_NS;
	}
	w->count = NODES;
	for (uint32_t id = 1; id <= NODES; id++)
		start(w, id);
	assert_ahead(w, 0, NS_PER_MS);
	run(w, 17 * NS_PER_SEC);
	pick(w, &candidate, &voter);
	cold = candidate_is_cold ? candidate : voter;
	stop(w, cold, true);
	w->nodes[leader_of(w)].frozen = true;
	w->flight_count = 0;
	w->nodes[candidate].untimed = w->nodes[voter].untimed = false;
	w->nodes[candidate].ahead.wall_ns = DAY_NS;
	w->nodes[voter].ahead.wall_ns = DAY_NS;
	w->nodes[voter].mute = true;
	start(w, cold);
	assert_ahead(w, -NS_PER_MS, 0);
	assert_int_equal(leader_of(w), candidate);
}

static void a_warm_voter_counts_from_an_entry_without_a_bound(void **state)
{
	follow_without_a_bound(*state, true);
}

static void a_warm_candidate_counts_from_an_entry_without_a_bound(void **state)
{
	follow_without_a_bound(*state, false);
}

static void a_timeline_is_hidden_until_a_quorum_can_bound_it(void **state)
{
	struct world *w = begin(state, NODES);
	uint32_t candidate, voter;

	pick(w, &candidate, &voter);
	w->deaf = true;
	elect(w, candidate, voter);
	assert_true(view_of(w, candidate).epoch_hidden);
	w->deaf = false;
	assert_ahead(w, 0, NS_PER_MS);
}

static void nonsense_in_an_answer_is_ignored(void **state)
{
	static const struct raft_time times[] = {
		{.trust = 9, .low_ns = 2 * UTC_NS, .high_ns = 2 * UTC_NS},
		{.trust = RAFT_TRUST_SURE, .low_ns = INT64_MAX},
		{.trust = RAFT_TRUST_SURE, .low_ns = INT64_MIN},
		{.trust = RAFT_TRUST_SURE, .epoch = 99, .low_ns = 2 * UTC_NS},
	};
	struct world *w = begin(state, NODES);
	uint32_t candidate, voter;
	struct raft_message m = {.type = RAFT_MSG_APPEND, .from = leader_of(w)};

	pick(w, &candidate, &voter);
	m.to = candidate;
	m.term = view_of(w, candidate).term;
	for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
		m.time = times[i];
		step(w, candidate,
		     (struct raft_event){.type = RAFT_EV_RECEIVE,
					 .message = &m});
	}
	elect(w, candidate, voter);
	assert_ahead(w, 0, NS_PER_MS);
}

static int set_up(void **state)
{
	*state = calloc(1, sizeof(struct world));
	return *state == NULL;
}

static int tear_down(void **state)
{
	struct world *w = *state;

	for (uint32_t id = 1; id <= NODES; id++)
		raft_free(w->nodes[id].raft);
	free(w);
	return 0;
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_disruption_of_a_single_node_loses_no_time),
		TEST(a_disruption_of_all_nodes_loses_no_time),
		TEST(a_suspend_is_made_up),
		TEST(a_restart_of_all_daemons_needs_no_wall_clock),
		TEST(a_long_stop_adds_rho_for_the_holdover_only),
		TEST(elections_add_one_way_each),
		TEST(a_voter_corrects_a_machine_that_was_restored),
		TEST(a_voter_corrects_a_clock_that_leapt),
		TEST(the_leader_corrects_a_leap_that_nobody_noticed),
		TEST(a_rebooted_node_with_a_wrong_wall_clock_moves_nothing),
		TEST(a_rescue_goes_on_from_the_present),
		TEST(no_wall_clock_moves_the_timeline_after_a_reboot),
		TEST(one_wrong_wall_clock_does_not_date_a_new_cluster),
		TEST(wall_clocks_that_went_back_do_not_take_time_along),
		TEST(a_warm_voter_counts_from_an_entry_without_a_bound),
		TEST(a_warm_candidate_counts_from_an_entry_without_a_bound),
		TEST(a_timeline_is_hidden_until_a_quorum_can_bound_it),
		TEST(a_fast_voter_moves_time_by_its_gain_only),
		TEST(slow_oscillators_lose_no_time),
		TEST(nonsense_in_an_answer_is_ignored),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
