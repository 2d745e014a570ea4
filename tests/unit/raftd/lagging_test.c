/* A leader and a follower that lags behind its memory. The test is their hosts.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <sys/param.h>

#include "common/units.h"
#include "raftd/core/internal.h"

#define COVERED 5000 /* by the leader's snapshot */
#define QUEUE	4096

struct fixture {
	struct raft *rafts[4]; /* 1 leads, 2 is up to date, 3 lags */
	struct raft_view views[4];
	struct raft_now now;
	struct raft_message queue[QUEUE];
	size_t head, tail;
	struct raft_recall recall; /* peer 0: none */
	uint64_t disk_first;
	bool disk_stalls; /* the leader's */
	uint64_t recall_count, snapshot_count, entries_to_3;
	struct raft_entry history[COVERED + 1], other[COVERED + 1];
};

static struct raft_snapshot_meta meta_at(const struct fixture *f,
					 uint64_t index)
{
	return (struct raft_snapshot_meta){index, f->history[index].term,
					   f->history[index].stamp};
}

static void start(struct fixture *f, uint32_t id, struct raft_restart restart,
		  uint64_t entries_max)
{
	const int64_t timeout_ns = (id == 1 ? 100 : 100000) * NS_PER_MS;
	const struct raft_config config = {
		.self = id,
		.members = {{.id = 1}, {.id = 2}, {.id = 3}},
		.member_count = 3,
		.election_timeout_min_ns = timeout_ns,
		.election_timeout_max_ns = timeout_ns,
		.heartbeat_min_ns = 10 * NS_PER_MS,
		.inflight_entries_max = 256,
		.inflight_bytes_max = MIB,
		.log_entries_max = entries_max,
		.log_entries_capacity = 2 * COVERED,
		.log_bytes_max = MIB,
		.recalls = true,
	};

	restart.term = 2;
	raft_free(f->rafts[id]);
	f->rafts[id] = raft_new(&config, &restart, &f->now);
}

/* Node 3 has so many entries, of which 100 are the leader's. */
static void start_behind(struct fixture *f, uint64_t count,
			 uint64_t entries_max)
{
	start(f, 3,
	      (struct raft_restart){.entries = f->other + 1,
				    .entry_count = count},
	      entries_max);
}

static int setup(void **state)
{
	struct fixture *f = calloc(1, sizeof(*f));

	f->now.raw_ns = NS_PER_SEC;
	for (uint64_t i = 1; i <= COVERED; i++) {
		f->other[i] = (struct raft_entry){.index = i,
						  .term = 1,
						  .stamp = {1, (int64_t)i},
						  .kind = RAFT_ENTRY_COMMAND};
		f->history[i] = f->other[i];
		f->history[i].term = f->history[i].stamp.epoch = 1 + (i > 100);
	}
	for (uint32_t id = 1; id <= 2; id++)
		start(f, id,
		      (struct raft_restart){.snapshot = meta_at(f, COVERED)},
		      COVERED);
	*state = f;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *f = *state;

	for (uint32_t id = 1; id <= 3; id++)
		raft_free(f->rafts[id]);
	free(f);
	return 0;
}

/* Messages may keep their entries, because the leader's log never moves here.
 */
static void step(struct fixture *f, uint32_t id, struct raft_event event)
{
	struct raft_effects effects;

	if (f->rafts[id] == NULL)
		return;
	event.now = f->now;
	raft_step(f->rafts[id], &event, &effects);
	raft_view(f->rafts[id], &f->views[id]);
	for (uint32_t i = 0; i < effects.send_count; i++) {
		const struct raft_message *m = &effects.send[i];

		f->queue[f->tail++ % QUEUE] = *m;
		f->snapshot_count += m->type == RAFT_MSG_SNAPSHOT;
		if (m->type == RAFT_MSG_APPEND && m->to == 3)
			f->entries_to_3 += m->append.count;
	}
	if (id == 1 && effects.recall_count > 0)
		f->recall = effects.recalls[0];
}

static void answer_recall(struct fixture *f)
{
	const uint64_t previous = f->recall.previous_index;
	const struct raft_recalled answer = {
		f->recall, meta_at(f, previous), f->history + previous + 1,
		previous < f->disk_first
			? 0
			: (uint32_t)MIN(300, COVERED - previous)};

	f->recall.peer = RAFT_NOBODY;
	f->recall_count++;
	step(f, 1,
	     (struct raft_event){.type = RAFT_EV_RECALLED,
				 .recalled = &answer});
}

static void run(struct fixture *f, int seconds)
{
	for (int turn = 0; turn < 100 * seconds; turn++) {
		f->now.raw_ns += 10 * NS_PER_MS;
		step(f, 1, (struct raft_event){.type = RAFT_EV_TICK});
		while (f->head < f->tail) {
			const struct raft_message m =
				f->queue[f->head++ % QUEUE];

			step(f, m.to,
			     (struct raft_event){.type = RAFT_EV_RECEIVE,
						 .message = &m});
		}
		for (uint32_t id = 1 + f->disk_stalls; id <= 3 && f->rafts[id];
		     id++) {
			const struct log *log = &f->rafts[id]->log;

			step(f, id,
			     (struct raft_event){
				     .type = RAFT_EV_PERSISTED,
				     .persisted = {log_last_index(log),
						   log_last_term(log)}});
		}
		if (f->recall.peer != RAFT_NOBODY)
			answer_recall(f);
	}
}

static void assert_caught_up(const struct fixture *f)
{
	assert_true(f->views[3].commit_index > COVERED);
	assert_int_equal(f->views[1].catchup_index, UINT64_MAX);
	assert_true(f->views[2].needed_index > COVERED);
}

static void it_gets_what_it_missed_and_no_more(void **state)
{
	struct fixture *f = *state;

	start_behind(f, 100, COVERED);
	run(f, 2);
	assert_caught_up(f);
	assert_int_equal(f->snapshot_count, 0);
	assert_in_range(f->entries_to_3, COVERED - 100, COVERED - 90);
}

static void a_long_conflict_takes_few_reads(void **state)
{
	struct fixture *f = *state;

	start_behind(f, 4000, COVERED);
	run(f, 2);
	assert_caught_up(f);
	assert_in_range(f->recall_count, 1, 60);
}

static void the_disk_is_read_only_when_it_holds_this_term(void **state)
{
	struct fixture *f = *state;

	f->disk_stalls = true;
	start_behind(f, 100, COVERED);
	run(f, 1);
	assert_true(f->entries_to_3 > 0);
	assert_int_equal(f->recall_count, 0);
}

static void need_snapshot(struct fixture *f)
{
	f->disk_first = 2000;
	start_behind(f, 100, COVERED);
	run(f, 2);
	assert_true(f->snapshot_count > 0);
	assert_in_range(f->views[1].catchup_index, 0, 100);
	assert_in_range(f->views[2].needed_index, 1, 100);
}

static void the_disk_continues_an_old_snapshot(void **state)
{
	struct fixture *f = *state;

	need_snapshot(f);
	step(f, 3,
	     (struct raft_event){.type = RAFT_EV_SNAPSHOT_INSTALLED,
				 .snapshot = meta_at(f, 2000)});
	run(f, 1);
	assert_caught_up(f);
}

static void also_if_the_follower_restarts_before_it_answers(void **state)
{
	struct fixture *f = *state;

	need_snapshot(f);
	start(f, 3, (struct raft_restart){.snapshot = meta_at(f, 2000)},
	      COVERED);
	run(f, 2);
	assert_caught_up(f);
}

static void its_claim_outlasts_only_a_short_silence(void **state)
{
	struct fixture *f = *state;

	need_snapshot(f);
	raft_free(f->rafts[3]);
	f->rafts[3] = NULL;
	run(f, 200);
	assert_in_range(f->views[1].catchup_index, 0, 100);
	run(f, 200);
	assert_int_equal(f->views[1].catchup_index, UINT64_MAX);
}

/* Its storaged has lost its state, and then gets a snapshot from a peer. */
static void a_full_follower_gets_nothing_until_its_snapshot(void **state)
{
	struct fixture *f = *state;

	start_behind(f, 100, 2000);
	run(f, 3);
	assert_in_range(f->entries_to_3, 2000, 4000);
	step(f, 3,
	     (struct raft_event){.type = RAFT_EV_SNAPSHOT_INSTALLED,
				 .snapshot = meta_at(f, 2900)});
	run(f, 1);
	assert_caught_up(f);
}

static void a_follower_takes_all_that_the_first_commit_needs(void **state)
{
	struct fixture *f = *state;

	start(f, 1,
	      (struct raft_restart){.entries = f->history + 1,
				    .entry_count = COVERED},
	      100);
	start(f, 2, (struct raft_restart){0}, 100);
	run(f, 2);
	assert_true(f->views[1].commit_index > COVERED);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(it_gets_what_it_missed_and_no_more),
		TEST(a_long_conflict_takes_few_reads),
		TEST(the_disk_is_read_only_when_it_holds_this_term),
		TEST(the_disk_continues_an_old_snapshot),
		TEST(also_if_the_follower_restarts_before_it_answers),
		TEST(its_claim_outlasts_only_a_short_silence),
		TEST(a_full_follower_gets_nothing_until_its_snapshot),
		TEST(a_follower_takes_all_that_the_first_commit_needs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
