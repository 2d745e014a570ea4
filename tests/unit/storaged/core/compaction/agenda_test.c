/* When the leader looks for waste, and when it does not. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "tests/unit/storaged/rewriter.h"

#define SOON_NS (AGENDA_QUIET_NS + 2 * NS_PER_SEC)

static uint64_t make_file(struct rewriter *r)
{
	const uint64_t ino = rewriter_create(r, "a");

	rewriter_write(r, ino, 0, NULL, MIB);
	return ino;
}

static uint64_t chunk_bytes(struct rewriter *r)
{
	return rewriter_meta(r).chunk_bytes;
}

static void assert_idle(struct rewriter *r)
{
	const uint64_t steps = r->steps;

	assert_false(agenda_has_work(r->agenda));
	rewriter_run(r, 100 * NS_PER_SEC);
	assert_int_equal(r->steps, steps);
}

static void a_cut_file_is_rewritten_once_it_is_quiet(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r);

	assert_idle(r);
	rewriter_truncate(r, ino, 100);
	rewriter_run(r, AGENDA_QUIET_NS - NS_PER_SEC);
	assert_int_equal(chunk_bytes(r), MIB);
	rewriter_run(r, 5 * NS_PER_SEC);
	assert_int_equal(chunk_bytes(r), 100);
	assert_idle(r);
}

static void a_new_leader_finds_old_waste(void **state)
{
	struct rewriter *r = *state;

	rewriter_truncate(r, make_file(r), 100);
	rewriter_restart(r);
	rewriter_run(r, SOON_NS);
	assert_int_equal(chunk_bytes(r), 100);
	assert_idle(r);
}

static void keep_busy(struct rewriter *r, uint64_t ino, int64_t ns)
{
	for (; ns > 0; ns -= 5 * NS_PER_SEC) {
		rewriter_write(r, ino, 0, NULL, 10);
		rewriter_run(r, 5 * NS_PER_SEC);
	}
}

static void a_busy_file_gives_space_back_but_keeps_its_seams(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r);

	rewriter_write(r, ino, 5 * MIB, NULL, MIB);
	rewriter_write(r, ino, 5 * MIB, NULL, 10);
	rewriter_write(r, ino, 9 * MIB, NULL, MIB);
	rewriter_truncate(r, ino, 9 * MIB + 100);
	keep_busy(r, ino, 3 * AGENDA_BUSY_NS);
	assert_int_equal(r->rewritten_bytes, 100);
	rewriter_run(r, SOON_NS);
	assert_int_equal(r->rewritten_bytes, 2 * MIB + 100);
}

static void waste_goes_after_the_snapshot_that_kept_it(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r);

	rewriter_snapshot(r, COMMAND_SNAPSHOT, "s");
	rewriter_truncate(r, ino, 100);
	rewriter_settle(r);
	assert_idle(r);
	rewriter_snapshot(r, COMMAND_REMOVE_SNAPSHOT, "s");
	rewriter_run(r, SOON_NS);
	assert_int_equal(chunk_bytes(r), 100);
}

static void waste_goes_after_the_file_that_shared_it(void **state)
{
	struct rewriter *r = *state;
	const uint64_t source = make_file(r);

	rewriter_copy(r, source, 0, rewriter_create(r, "b"), 0, MIB / 2);
	rewriter_settle(r);
	assert_int_equal(r->rewritten_bytes, 0);
	rewriter_unlink(r, "a");
	rewriter_run(r, SOON_NS);
	assert_int_equal(chunk_bytes(r), MIB / 2);
}

/* While both use the chunk, its dead bytes are too few for either window. */
static void a_small_share_is_judged_again_when_the_other_goes(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = rewriter_create(r, "a");

	rewriter_write(r, ino, 0, NULL, 1000);
	rewriter_copy(r, ino, 0, rewriter_create(r, "b"), 0, 300);
	rewriter_truncate(r, ino, 300);
	rewriter_settle(r);
	assert_int_equal(chunk_bytes(r), 1000);
	rewriter_unlink(r, "a");
	rewriter_settle(r);
	assert_int_equal(chunk_bytes(r), 300);
}

static void waste_that_a_remap_leaves_later_is_found(void **state)
{
	struct rewriter *r = *state;
	struct command adopt = {.op = COMMAND_ADOPT_BOUNDS};
	const uint64_t ino = rewriter_create(r, "a");

	assert_int_equal(rewriter_apply(r, &adopt), RFS_ERR_OK);
	for (uint64_t at = 0; at < 600; at++)
		rewriter_write(r, ino, 2 * at, NULL, 1);
	rewriter_write(r, ino, MIB, NULL, MIB);
	rewriter_punch(r, ino, 0, 2 * MIB - 100);
	/* Its first scan sees a whole chunk. */
	rewriter_restart(r);
	r->now_ns += SOON_NS;
	struct kv kv = testfs_begin_read(r->fs);

	while (agenda_step(r->agenda, &kv, r->now_ns, &r->plan) == RFS_ERR_OK)
		assert_int_equal(r->plan.need, WASTE_NONE);
	testfs_end_read(r->fs);
	rewriter_settle(r);
	assert_int_equal(chunk_bytes(r), 100);
}

static void a_full_table_loses_nothing(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r);
	struct machine_reshape change = {.range = {1000, 0, 1}};
	const struct machine_effects effects = {.reshaped = &change,
						.reshaped_count = 1};

	for (uint32_t i = 0; i < AGENDA_AREAS_MAX; i++) {
		change.range.map += 4;
		agenda_note(r->agenda, &effects, r->now_ns);
	}
	rewriter_truncate(r, ino, 100);
	rewriter_settle(r);
	assert_int_equal(chunk_bytes(r), 100);
}

/* Until the agenda has a plan with a need, which is not carried out. */
static void take_plan(struct rewriter *r)
{
	struct kv kv = testfs_begin_read(r->fs);

	r->now_ns += SOON_NS;
	do
		assert_int_equal(
			agenda_step(r->agenda, &kv, r->now_ns, &r->plan),
			RFS_ERR_OK);
	while (r->plan.need == WASTE_NONE);
	testfs_end_read(r->fs);
}

static void a_failed_rewrite_is_tried_again(void **state)
{
	struct rewriter *r = *state;

	rewriter_truncate(r, make_file(r), 100);
	take_plan(r);
	agenda_failed(r->agenda, &r->plan, r->now_ns);
	rewriter_run(r, SOON_NS);
	assert_int_equal(chunk_bytes(r), 100);
}

static void postponed_work_returns_when_it_is_allowed(void **state)
{
	struct rewriter *r = *state;

	rewriter_truncate(r, make_file(r), MIB / 2);
	agenda_allow(r->agenda, WASTE_HOLLOW);
	rewriter_settle(r);
	assert_int_equal(chunk_bytes(r), MIB);
	assert_true(agenda_has_postponed(r->agenda));
	agenda_allow(r->agenda, WASTE_DEAD);
	rewriter_run(r, SOON_NS);
	assert_int_equal(chunk_bytes(r), MIB / 2);
	assert_false(agenda_has_postponed(r->agenda));
}

static void seams_wait_when_their_allowance_is_used_up(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r);

	rewriter_write(r, ino, 0, NULL, 10);
	take_plan(r);
	assert_int_equal(r->plan.need, WASTE_SEAMS);
	for (uint64_t i = 0; i < AGENDA_SEAMS_BYTES / MIB * 3 / 2; i++)
		assert_true(agenda_admit(r->agenda, &r->plan, r->now_ns));
	agenda_failed(r->agenda, &r->plan, r->now_ns);
	rewriter_run(r, AGENDA_SEAMS_NS / 2 - SOON_NS);
	assert_int_equal(r->rewritten_bytes, 0);
	rewriter_run(r, 2 * SOON_NS);
	assert_int_equal(r->rewritten_bytes, MIB);
	assert_idle(r);
}

#define WINDOWS UINT64_C(2000)

/* A small chunk in each of many windows, and nothing left to do. */
static uint64_t make_long_file(struct rewriter *r)
{
	const uint64_t ino = rewriter_create(r, "long");

	for (uint64_t i = 0; i < WINDOWS; i++)
		rewriter_write(r, ino, i * MIB, NULL, 1000);
	rewriter_settle(r);
	r->steps = 0;
	return ino;
}

static void changes_and_expiry_cost_looks_only_at_their_windows(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_long_file(r);

	rewriter_snapshot(r, COMMAND_SNAPSHOT, "s");
	rewriter_punch(r, ino, 0, 900);
	rewriter_punch(r, ino, (WINDOWS - 1) * MIB, 900);
	rewriter_settle(r);
	rewriter_snapshot(r, COMMAND_REMOVE_SNAPSHOT, "s");
	rewriter_settle(r);
	assert_int_equal(r->rewritten_bytes, 200);
	assert_in_range(r->steps, 1, 10);
}

static void a_follower_that_begins_to_lead_scans_nothing(void **state)
{
	struct rewriter *r = *state;

	agenda_allow(r->agenda, WASTE_NEEDS);
	rewriter_punch(r, make_long_file(r), 7 * MIB, 900);
	rewriter_settle(r);
	assert_int_equal(r->rewritten_bytes, 0);
	agenda_allow(r->agenda, WASTE_SEAMS);
	rewriter_settle(r);
	assert_int_equal(r->rewritten_bytes, 100);
	assert_in_range(r->steps, 1, 10);
}

static void a_restart_with_a_sound_image_scans_nothing(void **state)
{
	static uint8_t image[AGENDA_IMAGE_MAX_BYTES];
	struct rewriter *r = *state;

	rewriter_punch(r, make_long_file(r), 7 * MIB, 900);
	const struct bytes saved = {image, agenda_encode(r->agenda, 77, image)};

	agenda_free(r->agenda);
	r->agenda = agenda_new(MIB);
	for (size_t i = 0; i < saved.bytes; i++) {
		assert_int_equal(agenda_decode(r->agenda,
					       (struct bytes){image, i},
					       r->now_ns),
				 0);
		image[i] ^= 1;
		assert_int_equal(agenda_decode(r->agenda, saved, r->now_ns), 0);
		image[i] ^= 1;
	}
	assert_int_equal(agenda_decode(r->agenda, saved, r->now_ns), 77);
	agenda_allow(r->agenda, WASTE_SEAMS);
	rewriter_settle(r);
	assert_int_equal(r->rewritten_bytes, 100);
	assert_in_range(r->steps, 1, 10);
}

static void a_small_loss_does_not_judge_all_shared_windows(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_long_file(r), clone = rewriter_create(r, "b");

	for (uint64_t i = 0; i < WINDOWS; i++)
		rewriter_copy(r, ino, i * MIB, clone, i * MIB, 600);
	rewriter_settle(r);
	r->steps = 0;
	rewriter_punch(r, ino, 0, 10);
	rewriter_settle(r);
	assert_in_range(r->steps, 1, WINDOWS / 4);
}

static void many_small_clones_are_judged_after_their_source(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = rewriter_create(r, "a"),
		       clone = rewriter_create(r, "b");

	for (uint64_t i = 0; i < 1000; i++) {
		rewriter_write(r, ino, i * MIB, NULL, 4000);
		rewriter_copy(r, ino, i * MIB, clone, i * MIB, 2000);
	}
	rewriter_settle(r);
	rewriter_unlink(r, "a");
	rewriter_settle(r);
	assert_int_equal(chunk_bytes(r), 1000 * 2000);
}

static void a_fast_writer_is_followed_closely(void **state)
{
	struct rewriter *r = *state;
	const uint64_t ino = make_file(r);

	for (uint64_t at = 1; at < 8; at++)
		rewriter_write(r, ino, at, NULL, MIB - at);
	rewriter_run(r, AGENDA_HURRY_NS);
	assert_int_equal(chunk_bytes(r), MIB);
}

int main(void)
{
#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, rewriter_setup, rewriter_teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_cut_file_is_rewritten_once_it_is_quiet),
		TEST(a_new_leader_finds_old_waste),
		TEST(a_busy_file_gives_space_back_but_keeps_its_seams),
		TEST(waste_goes_after_the_snapshot_that_kept_it),
		TEST(waste_goes_after_the_file_that_shared_it),
		TEST(a_small_share_is_judged_again_when_the_other_goes),
		TEST(waste_that_a_remap_leaves_later_is_found),
		TEST(changes_and_expiry_cost_looks_only_at_their_windows),
		TEST(a_follower_that_begins_to_lead_scans_nothing),
		TEST(a_restart_with_a_sound_image_scans_nothing),
		TEST(a_small_loss_does_not_judge_all_shared_windows),
		TEST(many_small_clones_are_judged_after_their_source),
		TEST(a_fast_writer_is_followed_closely),
		TEST(a_full_table_loses_nothing),
		TEST(a_failed_rewrite_is_tried_again),
		TEST(postponed_work_returns_when_it_is_allowed),
		TEST(seams_wait_when_their_allowance_is_used_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
