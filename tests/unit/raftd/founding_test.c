/* Founders and joining nodes: messages that the stories do not show. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/units.h"
#include "raftd/core/raft.h"

static struct raft_effects effects;
static struct raft_now now = { .raw_ns = 1000 * NS_PER_SEC };

static struct raft *make(uint32_t members, enum raft_founding_phase phase,
			 uint64_t lineage)
{
	struct raft_config config = {
		.self = 1,
		.member_count = members,
		.election_timeout_min_ns = 100 * NS_PER_MS,
		.election_timeout_max_ns = 200 * NS_PER_MS,
		.heartbeat_min_ns = 20 * NS_PER_MS,
		.inflight_entries_max = 64,
		.inflight_bytes_max = MIB,
		.log_entries_max = 64,
		.log_bytes_max = MIB,
		.seed = 7,
	};
	const struct raft_restart restart = {
		.founding = { .phase = phase, .lineage = lineage },
	};
	struct raft *raft;

	for (uint32_t i = 0; i < members; i++)
		config.members[i].id = i + 1;
	raft = raft_new(&config, &restart, &now);
	assert_non_null(raft);
	return raft;
}

static void receive(struct raft *raft, struct raft_message message)
{
	message.to = 1;
	raft_step(raft,
		  &(struct raft_event){ .type = RAFT_EV_RECEIVE,
					.now = now,
					.message = &message },
		  &effects);
}

static struct raft_message vote(uint64_t lineage)
{
	return (struct raft_message){
		.type = RAFT_MSG_VOTE,
		.from = 2,
		.term = 5,
		.lineage = lineage,
	};
}

static bool grants(void)
{
	return effects.send_count == 1 &&
	       effects.send[0].type == RAFT_MSG_VOTE_REPLY &&
	       effects.send[0].vote_reply.granted;
}

static void a_candidate_of_another_lineage_gets_no_vote(void **state)
{
	struct raft *raft = make(3, RAFT_FOUNDED, 77);

	(void)state;
	receive(raft, vote(78));
	assert_int_equal(effects.send_count, 0);
	assert_int_equal(effects.term, 0);
	receive(raft, vote(77));
	assert_true(grants());
	assert_int_equal(effects.send[0].lineage, 77);
	raft_free(raft);
}

static void a_fresh_founder_that_is_asked_for_a_vote_is_shut_out(void **state)
{
	struct raft *raft = make(3, RAFT_FRESH, 0);
	struct raft_view view;

	(void)state;
	receive(raft, vote(77));
	assert_false(effects.hard_state_changed);
	raft_view(raft, &view);
	assert_true(view.shut_out);
	assert_int_equal(view.term, 0);
	raft_free(raft);
}

/* The candidate may vote, so every founder has its mark: ours is one of them. */
static void a_marked_founder_that_is_asked_for_a_vote_gives_it(void **state)
{
	struct raft *raft = make(3, RAFT_MARKED, 77);

	(void)state;
	receive(raft, vote(77));
	assert_int_equal(effects.founding.phase, RAFT_FOUNDED);
	assert_int_equal(effects.founding.lineage, 77);
	assert_true(effects.hard_state_changed);
	assert_int_equal(effects.voted_for, 2);
	raft_free(raft);
}

static void a_mark_of_another_founding_counts_as_a_lost_disk(void **state)
{
	struct raft *raft = make(3, RAFT_MARKED, 77);
	struct raft_view view;

	(void)state;
	receive(raft, vote(78));
	raft_view(raft, &view);
	assert_true(view.shut_out);
	raft_free(raft);
}

/* The number of the question that this node asks node 2. */
static uint64_t question(struct raft *raft)
{
	now.raw_ns += 100 * NS_PER_MS;
	raft_step(raft, &(struct raft_event){ .type = RAFT_EV_TICK, .now = now },
		  &effects);
	assert_int_equal(effects.send_count, 1);
	assert_true(effects.send[0].founding.ask);
	return effects.send[0].founding.round;
}

static struct raft_message answer(uint64_t to, enum raft_founding_phase phase,
				  uint64_t lineage)
{
	return (struct raft_message){
		.type = RAFT_MSG_FOUNDING,
		.from = 2,
		.lineage = lineage,
		.founding = { .phase = phase, .round = 9, .answers = to },
	};
}

/* It was given to a node with the same id that has lost its disk since. */
static void an_answer_to_another_question_does_not_count(void **state)
{
	struct raft *raft = make(2, RAFT_FRESH, 0);
	uint64_t asked = question(raft);

	(void)state;
	receive(raft, answer(asked + 1, RAFT_FRESH, 5));
	assert_false(effects.hard_state_changed);
	receive(raft, answer(asked, RAFT_FRESH, 5));
	assert_true(effects.hard_state_changed);
	assert_int_equal(effects.founding.phase, RAFT_MARKED);
	raft_free(raft);
}

static void of_two_marks_the_greater_stays(void **state)
{
	struct raft *raft = make(2, RAFT_MARKED, 77);

	(void)state;
	receive(raft, answer(question(raft), RAFT_MARKED, 5));
	assert_false(effects.hard_state_changed);
	receive(raft, answer(question(raft), RAFT_MARKED, 99));
	assert_int_equal(effects.founding.lineage, 99);
	assert_int_equal(effects.founding.phase, RAFT_MARKED);
	receive(raft, answer(question(raft), RAFT_MARKED, 99));
	assert_int_equal(effects.founding.phase, RAFT_FOUNDED);
	raft_free(raft);
}

static void a_joining_node_takes_the_lineage_of_its_first_leader(void **state)
{
	struct raft *raft = make(0, RAFT_FRESH, 0);

	(void)state;
	receive(raft, (struct raft_message){ .type = RAFT_MSG_APPEND,
					     .from = 2,
					     .term = 5,
					     .lineage = 77 });
	assert_true(effects.hard_state_changed);
	assert_int_equal(effects.founding.lineage, 77);
	assert_int_equal(effects.founding.phase, RAFT_FOUNDED);
	raft_free(raft);
}

/* It was never asked to begin a cluster, and must not say that one exists. */
static void a_joining_node_answers_no_founder(void **state)
{
	struct raft *raft = make(0, RAFT_FOUNDED, 0);

	(void)state;
	receive(raft, (struct raft_message){
			      .type = RAFT_MSG_FOUNDING,
			      .from = 2,
			      .founding = { .phase = RAFT_FRESH,
					    .round = 9,
					    .ask = true } });
	assert_int_equal(effects.send_count, 0);
	raft_free(raft);
}

/* A node that answered "alone" still is alone after any crash. */
static void a_rescue_is_durable_at_once(void **state)
{
	struct raft *raft = make(3, RAFT_FOUNDED, 77);

	(void)state;
	raft_step(raft,
		  &(struct raft_event){ .type = RAFT_EV_RESCUE, .now = now },
		  &effects);
	assert_true(effects.hard_state_changed);
	assert_int_equal(effects.founding.phase, RAFT_ALONE);
	assert_int_not_equal(effects.founding.lineage, 77);
	assert_int_equal(raft_membership(raft)->count, 1);
	raft_free(raft);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_candidate_of_another_lineage_gets_no_vote),
		cmocka_unit_test(
			a_fresh_founder_that_is_asked_for_a_vote_is_shut_out),
		cmocka_unit_test(
			a_marked_founder_that_is_asked_for_a_vote_gives_it),
		cmocka_unit_test(
			a_mark_of_another_founding_counts_as_a_lost_disk),
		cmocka_unit_test(an_answer_to_another_question_does_not_count),
		cmocka_unit_test(of_two_marks_the_greater_stays),
		cmocka_unit_test(
			a_joining_node_takes_the_lineage_of_its_first_leader),
		cmocka_unit_test(a_joining_node_answers_no_founder),
		cmocka_unit_test(a_rescue_is_durable_at_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
