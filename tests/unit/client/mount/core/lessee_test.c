/* The mount's side of a lease: what it asks for, lends and returns. */
#include "tests/unit/client/mount/core/test_lessee.h"

#include "common/pastino.h"
#include "common/prng.h"
#include "common/treehash.h"

#define FILE_INO 5u
#define FAR_INO	 (3 * LESSEE_BLOCK + 1)

static int set_up(void **state)
{
	(void)state;
	test_lessee_begin(false);
	return 0;
}

static int64_t lend(uint64_t ino)
{
	const struct lessee_look look = look_at(ino);

	return lessee_lend(lessee, &look);
}

static bool proves(uint64_t index)
{
	return lessee_proves(lessee, FILE_INO, treehash_inode(FILE_INO), index,
			     now_ns);
}

static bool step_has(uint64_t ino)
{
	for (size_t i = 0; i < step.run_count; i++)
		if (step.runs[i].first <= ino && ino <= step.runs[i].last)
			return true;
	return false;
}

/* --- asking --- */

static void only_a_checked_grant_is_lent(void **state)
{
	(void)state;
	see(FILE_INO);
	assert_int_equal(lend(FILE_INO), 0);
	succeed(LESSEE_ASK);
	assert_true(step_has(1) && step_has(LESSEE_BLOCK - 1));
	assert_false(step_has(0) || step_has(LESSEE_BLOCK));
	assert_int_equal(lend(FILE_INO), 0);
	succeed(LESSEE_CHECK);
	assert_int_equal(lend(FILE_INO), LEASES_TIMEOUT_NS);
	assert_int_equal(lend(FAR_INO), 0);
}

static void an_inode_that_was_not_asked_for_is_not_adopted(void **state)
{
	(void)state;
	test_lessee_begin(true);
	see(FILE_INO);
	succeed(LESSEE_ASK);
	assert_int_equal(next(), LESSEE_CHECK);
	step.runs[0].first = 1;
	end_step((struct lessee_answer){.number = TEST_LEASE});
	assert_true(lend(FILE_INO) > 0);
	assert_int_equal(lend(1), 0);
}

static void work_under_a_delegation_asks_once_a_second(void **state)
{
	(void)state;
	test_lessee_begin(true);
	lease(FILE_INO);
	lessee_note_held(lessee, now_ns);
	lease(FILE_INO + 1);
	assert_int_equal(lend(FILE_INO + 1), 0);
	now_ns += NS_PER_SEC;
	settle();
	assert_true(lend(FILE_INO + 1) > 0);
}

static void a_remote_client_asks_for_single_inodes(void **state)
{
	(void)state;
	test_lessee_begin(true);
	for (uint64_t ino = 1; ino <= 3; ino++)
		see(ino);
	succeed(LESSEE_ASK);
	assert_int_equal(step.run_count, 3);
	succeed(LESSEE_CHECK);
	hear_recall(2);
	succeed(LESSEE_RETURN);
	assert_int_equal(step.run_count, 2);
	assert_int_equal(step.runs[0].last, INODE_ROOT);
}

static void the_past_is_not_asked_for(void **state)
{
	(void)state;
	see(pastino_make(1, FILE_INO));
	assert_int_equal(lessee_due_ns(lessee), INT64_MAX);
}

static void asks_are_spaced_unless_a_program_waits(void **state)
{
	const struct lessee_look look = look_at(FAR_INO);

	(void)state;
	lease(FILE_INO);
	see(FAR_INO);
	assert_int_equal(next(), LESSEE_WAIT);
	lessee_hurry(lessee, &look);
	assert_int_equal(next(), LESSEE_ASK);
}

static void a_listing_asks_at_once_for_what_is_not_leased(void **state)
{
	const struct lessee_seen seen = {.is_known = false};

	(void)state;
	lease(FILE_INO);
	const struct lessee_look leased = look_at(FILE_INO),
				 other = look_at(FAR_INO);

	assert_false(lessee_want_listed(lessee, &leased, &seen));
	assert_true(lessee_want_listed(lessee, &other, &seen));
	assert_int_equal(next(), LESSEE_WAIT);
	lessee_hurry_wanted(lessee);
	assert_int_equal(next(), LESSEE_ASK);
}

static bool is_leased_for_a_walk_after_a_recall(uint64_t dir)
{
	hear_recall(dir);
	settle();
	const struct lessee_look look = look_at(dir);

	lessee_want_passed(lessee, &look);
	settle();
	return lend(dir) > 0;
}

static void walks_take_a_changing_directory_once_a_second(void **state)
{
	(void)state;
	lease(INODE_ROOT);
	assert_true(is_leased_for_a_walk_after_a_recall(INODE_ROOT));
	assert_false(is_leased_for_a_walk_after_a_recall(INODE_ROOT));
}

static void a_refusal_is_not_repeated_soon(void **state)
{
	(void)state;
	see(FILE_INO);
	assert_int_equal(next(), LESSEE_ASK);
	end_step((struct lessee_answer){.err = RFS_ERR_NOTSUP});
	now_ns += NS_PER_SEC;
	see(FILE_INO);
	assert_int_equal(next(), LESSEE_WAIT);
	now_ns += 10 * NS_PER_SEC;
	assert_int_equal(next(), LESSEE_ASK);
}

/* --- lending --- */

static void a_look_from_before_the_grant_lends_nothing(void **state)
{
	struct lessee_look early = look_at(FILE_INO);

	(void)state;
	lease(FILE_INO);
	early.now_ns = now_ns;
	assert_int_equal(lessee_lend(lessee, &early), 0);
}

static void timeouts_count_from_the_start_of_a_check(void **state)
{
	const int64_t slow_ns = 300 * NS_PER_MS;

	(void)state;
	see(FILE_INO);
	succeed(LESSEE_ASK);
	assert_int_equal(next(), LESSEE_CHECK);
	now_ns += slow_ns;
	end_step((struct lessee_answer){.number = TEST_LEASE});
	assert_int_equal(lend(FILE_INO), LEASES_TIMEOUT_NS - slow_ns);
	now_ns += LEASES_TIMEOUT_NS - slow_ns;
	assert_int_equal(lessee_lapse_ns(lessee), now_ns + LEASES_MARGIN_NS);
	assert_false(proves(TEST_VERSION));
	now_ns++;
	assert_int_equal(lend(FILE_INO), 0);
	succeed(LESSEE_CHECK);
	assert_int_equal(lend(FILE_INO), LEASES_TIMEOUT_NS);
}

static void a_check_with_a_recall_confirms_nothing(void **state)
{
	(void)state;
	see(FAR_INO);
	lease(FILE_INO);
	now_ns += LEASES_TIMEOUT_NS - 1;
	hear_recall(FILE_INO);
	assert_int_equal(lend(FAR_INO), 1);
}

static void new_attributes_settle_before_they_are_lent(void **state)
{
	struct lessee_seen seen = {0};
	struct lessee_look look = look_at(FILE_INO);

	(void)state;
	assert_true(lessee_see(lessee, &look, &seen));
	look.digest++;
	assert_false(lessee_see(lessee, &look, &seen));
	look.now_ns += NS_PER_SEC;
	assert_false(lessee_see(lessee, &look, &seen));
	look.is_getattr = true;
	assert_false(lessee_see(lessee, &look, &seen));
	look.now_ns += NS_PER_MS;
	assert_false(lessee_see(lessee, &look, &seen));
	look.now_ns += 10 * NS_PER_MS;
	assert_true(lessee_see(lessee, &look, &seen));
}

static void only_the_thread_that_was_told_settles_them_early(void **state)
{
	struct lessee_seen seen = {0};
	struct lessee_look look = look_at(FILE_INO);

	(void)state;
	look.is_getattr = true;
	look.caller = 7;
	assert_true(lessee_see(lessee, &look, &seen));
	look.digest++;
	assert_false(lessee_see(lessee, &look, &seen));
	look.caller = 8;
	assert_false(lessee_see(lessee, &look, &seen));
	look.caller = 7;
	assert_true(lessee_see(lessee, &look, &seen));
}

static void an_answer_from_before_a_change_is_not_proven(void **state)
{
	(void)state;
	assert_false(proves(TEST_VERSION));
	lease(FILE_INO);
	assert_true(proves(TEST_VERSION));
	assert_false(proves(TEST_VERSION - 1));
}

static void a_newer_neighbour_leaves_a_proof_alone(void **state)
{
	const uint64_t stretch[] = {FILE_INO + 1, FILE_INO + 2};

	(void)state;
	lessee->singly = true;
	lease(FILE_INO);
	see(FILE_INO + 1);
	now_ns += 100 * NS_PER_MS;
	succeed(LESSEE_ASK);
	assert_int_equal(next(), LESSEE_CHECK);
	lessee_done(lessee, &step,
		    &(struct lessee_answer){.number = TEST_LEASE,
					    .count = 1,
					    .stretches = stretch,
					    .versions = &(uint64_t){50}},
		    now_ns);
	assert_true(lend(FILE_INO + 1) > 0);
	assert_true(proves(TEST_VERSION));
}

/* --- own changes --- */

static void an_own_change_voids_looks_and_proofs(void **state)
{
	(void)state;
	lease(FILE_INO);
	lessee_change_begin(lessee, treehash_inode(FILE_INO));
	const struct lessee_look during = look_at(FILE_INO);

	assert_int_equal(lend(FILE_INO), 0);
	assert_false(proves(50));
	assert_true(lend(FILE_INO + 1) > 0);
	lessee_change_end(lessee, treehash_inode(FILE_INO), 50);
	assert_int_equal(lessee_lend(lessee, &during), 0);
	assert_true(lend(FILE_INO) > 0);
	assert_false(proves(49));
	assert_true(proves(50));
}

static void a_change_without_an_index_counts_as_the_newest(void **state)
{
	(void)state;
	lease(FILE_INO);
	lessee_change_begin(lessee, treehash_inode(FILE_INO));
	lessee_change_begin(lessee, treehash_inode(FAR_INO));
	lessee_change_end(lessee, treehash_inode(FAR_INO), 50);
	lessee_change_end(lessee, treehash_inode(FILE_INO), 0);
	assert_false(proves(49));
}

static void change(uint64_t ino)
{
	lessee_change_begin(lessee, treehash_inode(ino));
	lessee_change_end(lessee, treehash_inode(ino), 0);
}

static void a_batch_voids_what_its_delegation_has_changed(void **state)
{
	(void)state;
	lease(FILE_INO);
	change(FILE_INO + 1);
	lessee_sent_batch(lessee, 40, false);
	assert_true(proves(TEST_VERSION));
	change(FILE_INO);
	lessee_sent_batch(lessee, 50, false);
	assert_false(proves(49));
	lessee_sent_batch(lessee, 60, true);
	assert_false(proves(59));
	lessee_sent_batch(lessee, 70, false);
	assert_true(proves(60));
}

static void the_reply_to_an_own_change_settles_its_values(void **state)
{
	struct lessee_seen seen = {0};
	struct lessee_look look = look_at(FILE_INO);

	(void)state;
	look.caller = 7;
	assert_true(lessee_see(lessee, &look, &seen));
	look.digest++;
	lessee_note_told(&look, &seen);
	look.version++;
	look.caller = 8;
	assert_false(lessee_see(lessee, &look, &seen));
	look.caller = 7;
	assert_true(lessee_see(lessee, &look, &seen));
	look.digest++;
	assert_false(lessee_see(lessee, &look, &seen));
}

static void a_reply_to_another_thread_may_be_under_way(void **state)
{
	struct lessee_look look = look_at(FILE_INO);
	struct lessee_seen seen = {0};

	(void)state;
	look.caller = 7;
	lessee_note_lent(&look, &seen);
	assert_true(lessee_is_taken(&seen, 7, now_ns));
	assert_false(lessee_is_taken(&seen, 8, now_ns));
	look.caller = 8;
	lessee_note_lent(&look, &seen);
	assert_false(lessee_is_taken(&seen, 8, now_ns));
	assert_false(lessee_is_taken(&seen, 0, now_ns));
	assert_true(lessee_is_taken(&seen, 8, now_ns + LEASES_MARGIN_NS));
}

static void a_grant_waits_for_older_changes_of_names(void **state)
{
	const unsigned int older = lessee_naming_begin(lessee);

	(void)state;
	lease(FILE_INO);
	(void)lessee_naming_begin(lessee);
	assert_int_equal(lend(FILE_INO), 0);
	lessee_naming_end(lessee, older);
	settle();
	assert_true(lend(FILE_INO) > 0);
}

/* --- recalls and ends --- */

static void a_recall_returns_the_block_but_for_open_files(void **state)
{
	const uint64_t inos[] = {FILE_INO, FILE_INO + 1};

	(void)state;
	open_files = (struct lessee_open){inos, 2};
	see(FAR_INO);
	lease(FILE_INO);
	const uint64_t tick = lessee->tick;

	assert_true(lend(FILE_INO) > 0);
	hear_recall(FILE_INO);
	assert_int_equal(next(), LESSEE_RETURN);
	assert_true(step_has(FILE_INO) && step_has(FILE_INO + 2));
	assert_false(step_has(FILE_INO + 1) || step_has(FAR_INO));
	assert_int_equal(lend(FILE_INO), 0);
	assert_true(lend(FILE_INO + 1) > 0);
	assert_true(lessee_has_kept(lessee, FAR_INO, tick, now_ns));
	assert_int_equal(lessee_first_lent(lessee, (struct hold_run){1, 99}),
			 FILE_INO);
	lessee_taken_back(lessee, FILE_INO);
	assert_int_equal(lessee_first_lent(lessee, (struct hold_run){1, 99}),
			 FILE_INO + 1);
}

static void one_return_has_all_blocks_that_writers_wait_for(void **state)
{
	const uint64_t awaited[] = {FILE_INO, FILE_INO + LESSEE_BLOCK};

	(void)state;
	open_files = (struct lessee_open){&awaited[1], 1};
	see(awaited[1]);
	see(awaited[1] + LESSEE_BLOCK);
	lease(FILE_INO);
	lessee_heard(lessee);
	assert_int_equal(next(), LESSEE_CHECK);
	end_step((struct lessee_answer){.number = TEST_LEASE,
					.recalled = true,
					.wanted = FILE_INO,
					.awaited = awaited,
					.awaited_count = 2});
	assert_int_equal(next(), LESSEE_RETURN);
	assert_true(step_has(FILE_INO) && step_has(awaited[1] + 1));
	assert_false(step_has(awaited[1]) ||
		     step_has(awaited[1] + LESSEE_BLOCK));
	assert_int_equal(lend(awaited[1] + 1), 0);
}

static void a_recalled_inode_is_left_to_its_writer_for_a_while(void **state)
{
	(void)state;
	lease(FILE_INO);
	const uint64_t tick = lessee->tick;

	hear_recall(FILE_INO);
	succeed(LESSEE_RETURN);
	lease(FILE_INO + 1);
	assert_int_equal(lend(FILE_INO + 1), 0);
	settle();
	see(FILE_INO);
	lease(FILE_INO + 1);
	assert_true(lend(FILE_INO + 1) > 0);
	assert_int_equal(lend(FILE_INO) + lend(FILE_INO + 2), 0);
	now_ns += LESSEE_QUIET_NS;
	lease(FILE_INO);
	assert_true(lend(FILE_INO) > 0);
	assert_false(lessee_has_kept(lessee, FILE_INO, tick, now_ns));
}

static void a_writer_that_missed_its_turn_gets_a_longer_one(void **state)
{
	int64_t last_turn_ns = 0;

	(void)state;
	lease(FILE_INO);
	for (int i = 0; i < 3; i++) {
		const int64_t recalled_ns = now_ns;

		hear_recall(FILE_INO);
		assert_int_equal(next(), LESSEE_RETURN);
		end_step((struct lessee_answer){.index = TEST_VERSION + 1});
		while (lend(FILE_INO) == 0) {
			const struct lessee_look look = look_at(FILE_INO);

			lessee_hurry(lessee, &look);
			settle();
		}
		assert_true(now_ns - recalled_ns > last_turn_ns);
		last_turn_ns = now_ns - recalled_ns;
	}
}

static void another_lease_than_the_known_one_ends_it(void **state)
{
	const struct lessee_answer answers[] = {
		{.number = 0},
		{.number = TEST_LEASE + 1},
		{.number = TEST_LEASE, .recalled = true, .wanted = 0},
	};
	struct hold_run run;

	(void)state;
	for (size_t i = 0; i < sizeof(answers) / sizeof(*answers); i++) {
		lease(FILE_INO);
		assert_true(lend(FILE_INO) > 0);
		lessee_heard(lessee);
		assert_int_equal(next(), LESSEE_CHECK);
		end_step(answers[i]);
		assert_int_equal(lend(FILE_INO), 0);
		assert_true(lessee_lent_block(lessee, &run));
		assert_int_equal(lessee_first_lent(lessee, run), FILE_INO);
		succeed(LESSEE_END);
		assert_int_equal(lessee_due_ns(lessee), INT64_MAX);
	}
}

static void a_command_with_an_unknown_outcome_ends_it(void **state)
{
	(void)state;
	lease(FILE_INO);
	see(FAR_INO);
	now_ns += 100 * NS_PER_MS;
	assert_int_equal(next(), LESSEE_ASK);
	end_step((struct lessee_answer){.err = RFS_ERR_UNKNOWN});
	assert_int_equal(lend(FILE_INO), 0);
	now_ns += NS_PER_SEC;
	assert_int_equal(next(), LESSEE_END);
}

static void a_reset_during_a_step_outlasts_it(void **state)
{
	(void)state;
	see(FILE_INO);
	succeed(LESSEE_ASK);
	assert_int_equal(next(), LESSEE_CHECK);
	lessee_reset(lessee);
	end_step((struct lessee_answer){.number = TEST_LEASE});
	assert_int_equal(lend(FILE_INO), 0);
	assert_int_equal(next(), LESSEE_END);
	lessee_reset(lessee);
	end_step((struct lessee_answer){0});
	succeed(LESSEE_END);
	assert_int_equal(next(), LESSEE_WAIT);
}

static void an_unused_lease_is_returned(void **state)
{
	(void)state;
	lease(FILE_INO);
	now_ns += 10 * NS_PER_SEC;
	succeed(LESSEE_CHECK);
	succeed(LESSEE_END);
	assert_int_equal(lessee_due_ns(lessee), INT64_MAX);
}

static void too_many_blocks_end_the_lease(void **state)
{
	(void)state;
	for (uint64_t i = 0; i <= LESSEE_BLOCKS_MAX; i++)
		see(i * LESSEE_BLOCK + 1);
	succeed(LESSEE_END);
	assert_int_equal(table_count(&lessee->blocks), 0);
}

/* --- dormant inodes --- */

static bool regains(uint64_t ino)
{
	return lessee_regain(lessee, ino, now_ns);
}

static void lease_two_remotely(void)
{
	test_lessee_begin(true);
	see(FAR_INO);
	lease(FILE_INO);
}

static void let_lease_end(void)
{
	now_ns += 14 * NS_PER_SEC;
	settle();
	assert_false(lessee->may_have);
}

static void the_next_use_asks_for_all_that_an_idle_lease_had(void **state)
{
	(void)state;
	lease_two_remotely();
	let_lease_end();
	assert_int_equal(lessee_due_ns(lessee), INT64_MAX);
	assert_false(proves(TEST_VERSION));
	assert_false(regains(FILE_INO + 1));
	assert_true(regains(FILE_INO));
	succeed(LESSEE_ASK);
	assert_true(step_has(FILE_INO) && step_has(FAR_INO));
	assert_true(regains(FAR_INO));
	assert_false(proves(TEST_VERSION));
	succeed(LESSEE_CHECK);
	assert_false(regains(FILE_INO) || regains(FAR_INO));
	assert_true(proves(TEST_VERSION));
	assert_int_equal(next(), LESSEE_WAIT);
}

static void a_change_during_the_pause_voids_the_proof(void **state)
{
	const uint64_t stretch[] = {FILE_INO, FILE_INO + 1};

	(void)state;
	lease_two_remotely();
	let_lease_end();
	assert_true(regains(FILE_INO));
	succeed(LESSEE_ASK);
	assert_int_equal(next(), LESSEE_CHECK);
	lessee_done(lessee, &step,
		    &(struct lessee_answer){.number = TEST_LEASE + 1,
					    .count = 1,
					    .stretches = stretch,
					    .versions = &(uint64_t){50}},
		    now_ns);
	assert_false(proves(49));
	assert_true(proves(50));
	/* It was not granted, so nobody waits for it again. */
	assert_false(regains(FAR_INO));
}

static void a_lease_that_was_broken_in_a_sleep_comes_back(void **state)
{
	(void)state;
	lease_two_remotely();
	now_ns += 5 * NS_PER_SEC;
	assert_true(regains(FILE_INO));
	assert_int_equal(next(), LESSEE_CHECK);
	end_step((struct lessee_answer){.number = 0});
	assert_true(regains(FILE_INO));
	succeed(LESSEE_END);
	assert_true(regains(FILE_INO));
	settle();
	assert_true(lend(FAR_INO) > 0);
}

static void a_block_that_is_recalled_twice_stays_away_longer(void **state)
{
	(void)state;
	lease_two_remotely();
	lease(FILE_INO + 1);
	for (int turn = 0; turn < 2; turn++) {
		hear_recall(FILE_INO);
		succeed(LESSEE_RETURN);
		assert_false(regains(FILE_INO + 1));
		now_ns += LESSEE_TURN_NS;
		assert_int_equal(regains(FILE_INO + 1), turn == 0);
		settle();
		assert_int_equal(lend(FILE_INO) > 0, turn == 0);
	}
	now_ns += LESSEE_QUIET_NS;
	assert_true(regains(FILE_INO + 1));
	settle();
	assert_true(lend(FILE_INO + 1) > 0);
	assert_int_equal(lend(FILE_INO), 0);
}

static void one_use_wakes_a_bounded_number_of_recent_inodes(void **state)
{
	const uint64_t count = 8 * LESSEE_BLOCK;

	(void)state;
	test_lessee_begin(true);
	for (uint64_t ino = 1; ino < count; ino++)
		see(ino);
	for (int i = 0; i < 4; i++)
		settle();
	let_lease_end();
	assert_true(regains(count - 1));
	settle();
	assert_in_range(lessee_leased_blocks(lessee), 2, 4);
	assert_true(lend(count - 1) > 0);
	let_lease_end();
	now_ns += 7200 * NS_PER_SEC;
	assert_true(regains(1));
	settle();
	assert_int_equal(lessee_leased_blocks(lessee), 1);
}

static void neighbours_are_the_nearest_leased_inodes(void **state)
{
	uint64_t inos[3];

	(void)state;
	lease_two_remotely();
	see(FILE_INO + 7);
	lease(9 * LESSEE_BLOCK);
	assert_int_equal(lessee_leased_beside(lessee, FILE_INO, true, inos, 2),
			 2);
	assert_true(inos[0] == FILE_INO + 7 && inos[1] == FAR_INO);
	assert_int_equal(lessee_leased_beside(lessee, FAR_INO, false, inos, 3),
			 2);
	assert_true(inos[0] == FILE_INO + 7 && inos[1] == FILE_INO);
}

/* --- random courses --- */

#define NUMBERS (uint64_t)(100 * LESSEE_BLOCK)

static bool in_cluster[NUMBERS];

static void apply_step(void)
{
	static uint8_t image[COMMAND_RUNS_MAX * COMMAND_RUN_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	for (size_t i = 0; i < step.run_count; i++) {
		writer_u64le(&w, step.runs[i].first);
		writer_u64le(&w, step.runs[i].last);
		for (uint64_t ino = step.runs[i].first;
		     step.kind != LESSEE_CHECK && ino <= step.runs[i].last;
		     ino++)
			in_cluster[ino] = step.kind == LESSEE_ASK;
	}
	assert_false(w.bad);
	assert_int_equal(
		command_check_runs((struct bytes){image, writer_bytes(&w)}),
		RFS_ERR_OK);
	for (uint64_t ino = 0; step.kind == LESSEE_END && ino < NUMBERS; ino++)
		in_cluster[ino] = false;
}

static void take_random_step(struct prng *prng)
{
	struct lessee_answer answer = {.number = TEST_LEASE};

	if (next() == LESSEE_WAIT) {
		assert_true(step.until_ns > now_ns);
		return;
	}
	if (prng_below(prng, 60) == 0)
		answer.err = RFS_ERR_UNKNOWN;
	if (answer.err == RFS_ERR_OK || prng_below(prng, 2) == 0)
		apply_step();
	answer.wanted = 1 + prng_below(prng, NUMBERS - 1);
	answer.recalled = in_cluster[answer.wanted] && prng_below(prng, 2) == 0;
	end_step(answer);
}

/* Bursts of looks fill steps to their limits. */
static void steps_are_sound_and_only_leased_inodes_are_lent(void **state)
{
	const uint64_t open_ino = FILE_INO;
	uint64_t lent_count = 0;
	struct prng prng;

	(void)state;
	for (uint64_t seed = 1; seed <= 8; seed++) {
		prng_seed(&prng, seed);
		test_lessee_begin(seed % 2);
		open_files = (struct lessee_open){&open_ino, seed / 2 % 2};
		for (int turn = 0; turn < 300; turn++) {
			const uint64_t looks = turn % 100 == 0	 ? 12000
					       : turn % 100 < 60 ? 50
								 : 0;

			for (uint64_t i = 0; i < looks; i++)
				see(1 + prng_below(&prng, NUMBERS - 1));
			(void)regains(1 + prng_below(&prng, NUMBERS - 1));
			now_ns += looks > 0 ? 60 * NS_PER_MS : NS_PER_SEC;
			take_random_step(&prng);
			for (uint64_t ino = 1 + turn % 97; ino < NUMBERS;
			     ino += 97) {
				lent_count += lend(ino) > 0;
				assert_true(in_cluster[ino] || lend(ino) == 0);
			}
		}
	}
	assert_true(lent_count > 1000);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up)
	const struct CMUnitTest tests[] = {
		TEST(only_a_checked_grant_is_lent),
		TEST(an_inode_that_was_not_asked_for_is_not_adopted),
		TEST(work_under_a_delegation_asks_once_a_second),
		TEST(a_remote_client_asks_for_single_inodes),
		TEST(the_past_is_not_asked_for),
		TEST(asks_are_spaced_unless_a_program_waits),
		TEST(a_listing_asks_at_once_for_what_is_not_leased),
		TEST(walks_take_a_changing_directory_once_a_second),
		TEST(a_refusal_is_not_repeated_soon),
		TEST(a_look_from_before_the_grant_lends_nothing),
		TEST(timeouts_count_from_the_start_of_a_check),
		TEST(a_check_with_a_recall_confirms_nothing),
		TEST(new_attributes_settle_before_they_are_lent),
		TEST(only_the_thread_that_was_told_settles_them_early),
		TEST(an_answer_from_before_a_change_is_not_proven),
		TEST(a_newer_neighbour_leaves_a_proof_alone),
		TEST(an_own_change_voids_looks_and_proofs),
		TEST(a_change_without_an_index_counts_as_the_newest),
		TEST(a_batch_voids_what_its_delegation_has_changed),
		TEST(the_reply_to_an_own_change_settles_its_values),
		TEST(a_reply_to_another_thread_may_be_under_way),
		TEST(a_grant_waits_for_older_changes_of_names),
		TEST(a_recall_returns_the_block_but_for_open_files),
		TEST(one_return_has_all_blocks_that_writers_wait_for),
		TEST(a_recalled_inode_is_left_to_its_writer_for_a_while),
		TEST(a_writer_that_missed_its_turn_gets_a_longer_one),
		TEST(another_lease_than_the_known_one_ends_it),
		TEST(a_command_with_an_unknown_outcome_ends_it),
		TEST(a_reset_during_a_step_outlasts_it),
		TEST(an_unused_lease_is_returned),
		TEST(too_many_blocks_end_the_lease),
		TEST(the_next_use_asks_for_all_that_an_idle_lease_had),
		TEST(a_change_during_the_pause_voids_the_proof),
		TEST(a_lease_that_was_broken_in_a_sleep_comes_back),
		TEST(a_block_that_is_recalled_twice_stays_away_longer),
		TEST(one_use_wakes_a_bounded_number_of_recent_inodes),
		TEST(neighbours_are_the_nearest_leased_inodes),
		TEST(steps_are_sound_and_only_leased_inodes_are_lent),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
