/* The time to catch up and the budget, for a leader whose third voter takes the
 * log at a given rate. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/param.h>
#include <cmocka.h>

#include "common/units.h"
#include "raftd/lag.h"

#define SEC	      NS_PER_SEC
#define LOOKS_PER_SEC 4
#define ENTRIES_MAX   100000
#define SLOW	      2 /* its place among the peers */

struct scene {
	struct lag lag;
	struct raft_view view;
	struct lag_facts facts;
	int64_t now_ns;
	uint64_t ends[ENTRIES_MAX]; /* the log's bytes up to each index */
	uint64_t credit_bytes;
	bool is_silent[3];
};

static struct scene s;

static const struct lag_gauge *slow(void)
{
	return &s.lag.peers[SLOW];
}

static void commit(uint64_t count, uint64_t entry_bytes)
{
	while (count-- > 0) {
		s.view.commit_bytes += entry_bytes;
		s.ends[++s.view.commit_index] = s.view.commit_bytes;
	}
}

static void look(uint64_t bytes_per_sec)
{
	uint64_t *match = &s.view.peers[SLOW].match_index;

	s.now_ns += SEC / LOOKS_PER_SEC;
	s.credit_bytes += bytes_per_sec / LOOKS_PER_SEC;
	while (*match < s.view.commit_index &&
	       s.ends[*match + 1] - s.ends[*match] <= s.credit_bytes) {
		s.credit_bytes -= s.ends[*match + 1] - s.ends[*match];
		++*match;
	}
	if (*match == s.view.commit_index)
		s.credit_bytes = 0;
	s.facts.applied_index = s.view.commit_index;
	s.view.peers[0].match_index = s.view.peers[1].match_index =
		s.view.commit_index;
	for (uint32_t i = 0; i < 3; i++)
		if (!s.is_silent[i])
			s.view.peers[i].last_heard_raw_ns = s.now_ns;
	lag_note(&s.lag, &s.view, &s.facts, s.now_ns);
}

static void run(int seconds, uint64_t bytes_per_sec)
{
	for (int i = 0; i < seconds * LOOKS_PER_SEC; i++)
		look(bytes_per_sec);
}

static int set_up(void **state)
{
	(void)state;
	s = (struct scene){
		.view = {.role = RAFT_LEADER,
			 .term = 1,
			 .leader = 1,
			 .first_index = 1,
			 .peer_count = 3},
	};
	for (uint32_t i = 0; i < 3; i++)
		s.view.peers[i] =
			(struct raft_peer_view){.id = i + 1, .voter = true};
	commit(1, 100);
	run(2, MIB);
	return 0;
}

static void assert_seconds(int64_t ns, int low, int high)
{
	assert_in_range(ns, low * SEC, high * SEC);
}

static void a_young_lag_may_need_minutes(void **state)
{
	(void)state;
	commit(2000, 60 * KIB);
	run(3, MIB);
	assert_seconds(slow()->lag_ns, 100, 130);
	assert_in_range(slow()->bytes_per_sec, MIB * 9 / 10, MIB * 11 / 10);
}

static void an_old_lag_may_end_at_once(void **state)
{
	(void)state;
	commit(2000, 60 * KIB);
	run(115, MIB);
	assert_seconds(slow()->lag_ns, 1, 4);
	run(5, MIB);
	assert_int_equal(slow()->lag_ns, 0);
}

static void entries_count_by_their_size(void **state)
{
	(void)state;
	commit(40000, 100);
	look(MIB);
	commit(100, MIB / 2);
	run(3, MIB);
	assert_seconds(slow()->lag_ns, 30, 60);
}

static void a_long_history_keeps_its_size(void **state)
{
	(void)state;
	for (int i = 0; i < 4 * LAG_MARKS_MAX; i++) {
		commit(4, i % 100 < 50 ? 64 * KIB : 192 * KIB);
		look(64 * KIB);
	}
	const uint64_t true_bytes =
		s.view.commit_bytes - s.ends[s.view.peers[SLOW].match_index];

	assert_in_range(slow()->behind_bytes, true_bytes * 9 / 10,
			true_bytes * 11 / 10);
}

static void a_sound_node_may_stall_in_a_burst(void **state)
{
	(void)state;
	for (int i = 0; i < 100; i++) {
		commit(400, 60 * KIB);
		look(i % 25 < 12 ? 0 : 400 * MIB);
		assert_seconds(slow()->lag_ns, 0, 4);
	}
}

static void one_entry_that_never_arrives_is_a_lag(void **state)
{
	(void)state;
	commit(1, 100);
	run(6, 0);
	assert_seconds(slow()->lag_ns, 5, 6);
	assert_seconds(slow()->stalled_ns, 5, 6);
}

/* The link carries `carried_per_sec`, and the node stores `stored_per_sec`. */
static void carry(uint64_t carried_per_sec, uint64_t stored_per_sec)
{
	s.facts.carried_bytes[SLOW] += carried_per_sec / LOOKS_PER_SEC;
	look(stored_per_sec);
}

static void a_part_of_an_entry_is_progress(void **state)
{
	(void)state;
	commit(1, 200 * KIB); /* a mark, after which all entries are equal */
	run(1, MIB);
	commit(6, MIB);
	for (int i = 0; i < 40 * LOOKS_PER_SEC; i++) {
		const int left_sec = 48 - i / LOOKS_PER_SEC;

		carry(128 * KIB, 128 * KIB);
		assert_seconds(slow()->stalled_ns, 0, 1);
		if (i > 3 * LOOKS_PER_SEC)
			assert_seconds(slow()->lag_ns, left_sec * 3 / 4,
				       left_sec * 5 / 4);
	}
}

static void a_node_that_stores_nothing_is_stalled(void **state)
{
	(void)state;
	commit(20, MIB);
	for (int i = 0; i < 8 * LOOKS_PER_SEC; i++)
		carry(MIB, 0);
	assert_seconds(slow()->stalled_ns, 5, 7);
}

static void a_snapshot_counts_by_its_size(void **state)
{
	(void)state;
	s.view.peers[SLOW].snapshotting = true;
	s.facts.base_bytes = 100 * MIB;
	for (int i = 0; i < 10 * LOOKS_PER_SEC; i++) {
		s.facts.base_sent_bytes[SLOW] += MIB / LOOKS_PER_SEC;
		look(0);
	}
	assert_seconds(slow()->lag_ns, 85, 95);
}

static void only_a_spare_witness_has_a_budget(void **state)
{
	(void)state;
	assert_int_equal(s.lag.budget.bytes_per_sec, 0);
	s.view.peers[SLOW].condition = RAFT_UNFIT_WITNESS;
	run(1, MIB);
	assert_true(s.lag.budget.bytes_per_sec > 0 &&
		    s.lag.budget.slows_writers);
	s.is_silent[1] = true;
	run(3, MIB);
	assert_int_equal(s.lag.budget.bytes_per_sec, 0);
}

/* Returns the longest lag of the second half. */
static int64_t use_budget(uint64_t node_count, uint64_t bytes_per_sec)
{
	int64_t most_ns = 0;

	s.view.peers[SLOW].condition = RAFT_UNFIT_WITNESS;
	for (int i = 0; i < 60 * LOOKS_PER_SEC; i++) {
		commit(10, node_count * s.lag.budget.bytes_per_sec /
				   LOOKS_PER_SEC / 10);
		look(bytes_per_sec);
		if (i > 30 * LOOKS_PER_SEC)
			most_ns = MAX(most_ns, slow()->lag_ns);
	}
	return most_ns;
}

static void the_budget_holds_the_lag_of_many_writers(void **state)
{
	for (uint64_t nodes = 1; nodes <= 3; nodes++) {
		for (uint64_t rate = 256 * KIB; rate < 100 * MIB; rate *= 4) {
			set_up(state);
			assert_seconds(use_budget(nodes, rate), 0, 4);
			assert_true(s.view.commit_bytes > 50 * rate);
			assert_false(slow()->is_away);
		}
	}
}

static void a_witness_that_does_not_vote_yet_has_a_budget(void **state)
{
	(void)state;
	s.view.peers[SLOW].voter = false;
	assert_seconds(use_budget(2, MIB), 0, 4);
	assert_true(s.lag.budget.bytes_per_sec > 0);
}

static void a_hopeless_or_silent_witness_is_away(void **state)
{
	use_budget(1, 16 * KIB);
	assert_true(slow()->is_away && !s.lag.budget.slows_writers);
	set_up(state);
	use_budget(1, MIB);
	s.is_silent[SLOW] = true;
	run(2, 0);
	assert_true(slow()->is_away && !s.lag.budget.slows_writers);
}

static void one_step_after_a_stall_slows_no_writer(void **state)
{
	(void)state;
	s.view.peers[SLOW].condition = RAFT_UNFIT_WITNESS;
	commit(300, 32 * KIB);
	run(6, 0);
	assert_true(slow()->is_away);
	look(32 * KIB * LOOKS_PER_SEC);
	assert_int_equal(slow()->stalled_ns, 0);
	assert_true(slow()->is_away && !s.lag.budget.slows_writers);
}

static void a_witness_tells_how_fast_it_applies(void **state)
{
	(void)state;
	use_budget(1, 10 * MIB);
	s.view.peers[SLOW].budget = (struct raft_budget){100 * KIB, true};
	look(10 * MIB);
	assert_int_equal(s.lag.budget.bytes_per_sec, 100 * KIB);
	s.view.peers[SLOW].budget.slows_writers = false;
	look(10 * MIB);
	assert_true(slow()->is_away && !s.lag.budget.slows_writers);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up)
	const struct CMUnitTest tests[] = {
		TEST(a_young_lag_may_need_minutes),
		TEST(an_old_lag_may_end_at_once),
		TEST(entries_count_by_their_size),
		TEST(a_long_history_keeps_its_size),
		TEST(a_sound_node_may_stall_in_a_burst),
		TEST(one_entry_that_never_arrives_is_a_lag),
		TEST(a_snapshot_counts_by_its_size),
		TEST(a_part_of_an_entry_is_progress),
		TEST(a_node_that_stores_nothing_is_stalled),
		TEST(only_a_spare_witness_has_a_budget),
		TEST(the_budget_holds_the_lag_of_many_writers),
		TEST(a_witness_that_does_not_vote_yet_has_a_budget),
		TEST(a_hopeless_or_silent_witness_is_away),
		TEST(one_step_after_a_stall_slows_no_writer),
		TEST(a_witness_tells_how_fast_it_applies),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
