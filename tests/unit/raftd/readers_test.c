/* Reader leases as the leader grants them, by single messages: late, repeated
 * and forgotten ones. Whole clusters are the simulator's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "common/oscillator.h"
#include "common/units.h"
#include "raftd/core/raft.h"

#define LEASE_NS (100 * NS_PER_MS)

struct fixture {
	struct raft *raft;
	struct raft_effects effects;
	int64_t now_ns;
	uint64_t last;	    /* entry of the leader's log */
	uint32_t condition; /* that node 2 reports */
};

static void step(struct fixture *f, struct raft_event *event)
{
	event->now = (struct raft_now){
		.raw_ns = f->now_ns,
		.wall_ns = f->now_ns,
		.usable = true,
		.epoch = 1,
		.cluster = {f->now_ns, f->now_ns},
	};
	raft_step(f->raft, event, &f->effects);
	f->last = raft_log_last(f->raft);
}

static void receive(struct fixture *f, struct raft_message *message)
{
	message->to = 1;
	message->term = 1;
	step(f,
	     &(struct raft_event){.type = RAFT_EV_RECEIVE, .message = message});
}

/* Node `from` has everything durable, and received it in that session. */
static void acknowledge(struct fixture *f, uint32_t from, uint64_t session)
{
	receive(f, &(struct raft_message){
			   .type = RAFT_MSG_APPEND_REPLY,
			   .from = from,
			   .append_reply = {
				   .accepted = true,
				   .match_index = f->last,
				   .condition = from == 2 ? f->condition : 0,
				   .session = session,
				   .received_index = f->last}});
}

static void persist(struct fixture *f)
{
	step(f, &(struct raft_event){.type = RAFT_EV_PERSISTED,
				     .persisted = {f->last, 1}});
}

static void propose(struct fixture *f)
{
	const struct raft_proposal proposal = {
		.id = 1, .data = "x", .bytes = 1};

	step(f, &(struct raft_event){.type = RAFT_EV_PROPOSE,
				     .propose = {&proposal, 1}});
	persist(f);
}

/* A read at node 2. The lease that it gets; 0: none. */
static int64_t ask(struct fixture *f, uint64_t session, uint64_t received)
{
	receive(f, &(struct raft_message){
			   .type = RAFT_MSG_READ_INDEX,
			   .from = 2,
			   .read_index = {.id = 9,
					  .session = session,
					  .raw_ns = 5000,
					  .received_index = received}});
	for (uint32_t i = 0; i < f->effects.send_count; i++) {
		const struct raft_message *m = &f->effects.send[i];

		if (m->type != RAFT_MSG_READ_INDEX_REPLY)
			continue;
		if (m->read_index_reply.session != 0) {
			assert_int_equal(m->read_index_reply.session, session);
			assert_int_equal(m->read_index_reply.raw_ns, 5000);
		}
		return m->read_index_reply.remaining_ns;
	}
	return 0;
}

/* Leads term 1 of three, with everything committed and a fresh lease. */
static int setup(void **state)
{
	const struct raft_config config = {
		.self = 1,
		.members = {{.id = 1}, {.id = 2}, {.id = 3}},
		.member_count = 3,
		.election_timeout_min_ns = 1000 * NS_PER_MS,
		.election_timeout_max_ns = 1000 * NS_PER_MS,
		.heartbeat_min_ns = 20 * NS_PER_MS,
		.lease_ns = LEASE_NS,
		.inflight_entries_max = 64,
		.inflight_bytes_max = MIB,
		.log_entries_max = 64,
		.log_bytes_max = MIB,
	};
	const struct raft_restart restart = {0};
	struct raft_now now = {.raw_ns = 1};
	struct fixture *f = calloc(1, sizeof(*f));
	struct raft_message vote = {.type = RAFT_MSG_VOTE_REPLY,
				    .from = 3,
				    .vote_reply = {true, true, 0, false}};

	f->raft = raft_new(&config, &restart, &now);
	assert_non_null(f->raft);
	f->now_ns = raft_deadline_ns(f->raft);
	step(f, &(struct raft_event){.type = RAFT_EV_TICK});
	receive(f, &vote);
	vote.vote_reply.pre = false;
	receive(f, &vote);
	for (int i = 0; i < 2; i++) { /* the term's first, the lease setting */
		persist(f);
		acknowledge(f, 3, 0);
	}
	assert_int_equal(f->effects.commit_index, 2);
	acknowledge(f, 2, 0);
	*state = f;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *f = *state;

	raft_free(f->raft);
	free(f);
	return 0;
}

static void a_commit_waits_until_the_reader_has_the_entry(void **state)
{
	struct fixture *f = *state;

	assert_in_range(ask(f, 7, 2), 1, LEASE_NS);
	propose(f);
	acknowledge(f, 3, 0);
	assert_int_equal(f->effects.commit_index, 2);
	acknowledge(f, 2, 7);
	assert_int_equal(f->effects.commit_index, 3);
}

static void or_until_the_lease_is_over(void **state)
{
	struct fixture *f = *state;
	int64_t left_ns = ask(f, 7, 2);

	propose(f);
	acknowledge(f, 3, 0);
	f->now_ns += oscillator_most_ns(left_ns);
	step(f, &(struct raft_event){.type = RAFT_EV_TICK});
	assert_int_equal(f->effects.commit_index, 2);
	assert_int_equal(f->effects.deadline_raw_ns, f->now_ns + 1);
	f->now_ns++;
	step(f, &(struct raft_event){.type = RAFT_EV_TICK});
	assert_int_equal(f->effects.commit_index, 3);
}

static void a_receipt_of_another_life_does_not_count(void **state)
{
	struct fixture *f = *state;

	ask(f, 7, 2);
	propose(f);
	acknowledge(f, 3, 0);
	acknowledge(f, 2, 6);
	assert_int_equal(f->effects.commit_index, 2);
}

/* The question of an earlier life comes late, or node 2 has restarted: the
 * lease of the other session still counts. */
static void one_session_at_a_time(void **state)
{
	struct fixture *f = *state;

	ask(f, 7, 2);
	assert_int_equal(ask(f, 6, 2), 0);
	propose(f);
	acknowledge(f, 3, 0);
	acknowledge(f, 2, 6);
	assert_int_equal(f->effects.commit_index, 2);
	acknowledge(f, 2, 7);
	assert_int_equal(f->effects.commit_index, 3);
}

/* Nodes 1 and 3 commit an entry after that time. */
static void write_after(struct fixture *f, int64_t pause_ns)
{
	f->now_ns += pause_ns;
	propose(f);
	acknowledge(f, 3, 0);
}

static void a_reader_with_bad_links_delays_writers_once(void **state)
{
	struct fixture *f = *state;

	f->condition = RAFT_UNFIT_LINK;
	acknowledge(f, 2, 0);
	assert_true(ask(f, 7, 2) > 0);
	write_after(f, 0);
	f->now_ns += 3 * NS_PER_MS;
	acknowledge(f, 2, 7);
	for (int i = 0; i < 3; i++) {
		write_after(f, 900 * NS_PER_MS);
		acknowledge(f, 2, 7);
	}
	assert_int_equal(ask(f, 7, f->last), 0);
	for (int i = 0; i < 40; i++) {
		acknowledge(f, 2, 7);
		write_after(f, 900 * NS_PER_MS);
	}
	acknowledge(f, 2, 7);
	assert_true(ask(f, 7, f->last) > 0);
}

static void a_reader_with_a_frozen_disk_gets_no_lease(void **state)
{
	struct fixture *f = *state;
	struct raft_message alive = {
		.type = RAFT_MSG_APPEND_REPLY,
		.from = 2,
		.append_reply = {.accepted = true, .match_index = 2}};

	for (int i = 0; i < 3; i++) {
		write_after(f, 600 * NS_PER_MS);
		receive(f, &alive);
	}
	assert_int_equal(ask(f, 7, f->last), 0);
	acknowledge(f, 2, 7);
	assert_true(ask(f, 7, f->last) > 0);
}

/* It costs writers one lease, once. */
static void a_reader_that_fell_behind_has_to_keep_up_first(void **state)
{
	struct fixture *f = *state;

	ask(f, 7, 2);
	propose(f);
	acknowledge(f, 3, 0);
	f->now_ns += LEASE_NS;
	step(f, &(struct raft_event){.type = RAFT_EV_TICK});
	assert_int_equal(f->effects.commit_index, 3);
	acknowledge(f, 2, 7);
	propose(f);
	acknowledge(f, 3, 7);
	assert_int_equal(f->effects.commit_index, 4);
	acknowledge(f, 2, 7);
	assert_int_equal(ask(f, 7, 4), 0);
	for (int i = 0; i < 20; i++) {
		f->now_ns += 100 * NS_PER_MS;
		propose(f);
		acknowledge(f, 3, 0);
		acknowledge(f, 2, 7);
	}
	assert_in_range(ask(f, 7, f->last), 1, LEASE_NS);
}

static void a_reader_that_stops_is_not_waited_for(void **state)
{
	struct fixture *f = *state;

	ask(f, 7, 2);
	receive(f, &(struct raft_message){
			   .type = RAFT_MSG_APPEND_REPLY,
			   .from = 2,
			   .append_reply = {.accepted = true,
					    .match_index = 2,
					    .session = 7,
					    .received_index = UINT64_MAX}});
	propose(f);
	acknowledge(f, 3, 0);
	assert_int_equal(f->effects.commit_index, 3);
}

/* Node 2 follows node 1, and asks for a read. */
static struct raft *follower(struct fixture *f, uint64_t *session)
{
	const struct raft_config config = {
		.self = 2,
		.members = {{.id = 1}, {.id = 2}, {.id = 3}},
		.member_count = 3,
		.election_timeout_min_ns = 1000 * NS_PER_MS,
		.election_timeout_max_ns = 1000 * NS_PER_MS,
		.heartbeat_min_ns = 20 * NS_PER_MS,
		.inflight_entries_max = 64,
		.inflight_bytes_max = MIB,
		.log_entries_max = 64,
		.log_bytes_max = MIB,
	};
	const struct raft_restart restart = {.term = 1};
	struct raft_now now = {.raw_ns = f->now_ns};
	struct raft_message heartbeat = {.type = RAFT_MSG_APPEND,
					 .from = 1,
					 .to = 2,
					 .term = 1,
					 .append = {.round = 1}};
	struct raft *raft = raft_new(&config, &restart, &now);

	assert_non_null(raft);
	raft_step(raft,
		  &(struct raft_event){.type = RAFT_EV_RECEIVE,
				       .now = now,
				       .message = &heartbeat},
		  &f->effects);
	raft_step(raft,
		  &(struct raft_event){
			  .type = RAFT_EV_READ, .now = now, .read = {.id = 4}},
		  &f->effects);
	assert_int_equal(f->effects.send_count, 1);
	*session = f->effects.send[0].read_index.session;
	return raft;
}

static bool takes_lease(struct fixture *f, uint64_t session_off, uint64_t index)
{
	uint64_t session;
	struct raft *raft = follower(f, &session);
	struct raft_message grant = {
		.type = RAFT_MSG_READ_INDEX_REPLY,
		.from = 1,
		.to = 2,
		.term = 1,
		.read_index_reply = {.id = 4,
				     .index = index,
				     .session = session + session_off,
				     .raw_ns = f->now_ns,
				     .remaining_ns = LEASE_NS}};
	struct raft_view view;

	raft_step(raft,
		  &(struct raft_event){.type = RAFT_EV_RECEIVE,
				       .now = {.raw_ns = f->now_ns},
				       .message = &grant},
		  &f->effects);
	raft_view(raft, &view);
	raft_free(raft);
	return view.lease_valid;
}

static void a_lease_for_an_earlier_life_is_not_taken(void **state)
{
	assert_true(takes_lease(*state, 0, 0));
	assert_false(takes_lease(*state, 2, 0));
}

static void a_lease_is_not_used_without_the_entries_before_it(void **state)
{
	assert_false(takes_lease(*state, 0, 1));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_commit_waits_until_the_reader_has_the_entry),
		TEST(or_until_the_lease_is_over),
		TEST(a_receipt_of_another_life_does_not_count),
		TEST(one_session_at_a_time),
		TEST(a_reader_that_fell_behind_has_to_keep_up_first),
		TEST(a_reader_with_bad_links_delays_writers_once),
		TEST(a_reader_with_a_frozen_disk_gets_no_lease),
		TEST(a_reader_that_stops_is_not_waited_for),
		TEST(a_lease_for_an_earlier_life_is_not_taken),
		TEST(a_lease_is_not_used_without_the_entries_before_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
