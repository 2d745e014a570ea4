/* The default window: which moments it loses, and what the others then say. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "common/pastino.h"
#include "common/units.h"
#include "storaged/core/snapshot/give_way.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/snapshot/thinning.h"
#include "storaged/core/snapshot/timetravel.h"
#include "storaged/core/snapshot/unshared.h"
#include "tests/unit/storaged/rewriter.h"

#define IMAGE_BYTES (10 * KIB)
#define DAY_NS	    (86400 * NS_PER_SEC)

static void set_window(struct rewriter *r, enum command_op op)
{
	struct command open = {.op = COMMAND_OPEN_SESSION,
			       .lease_ns = 100 * DAY_NS};
	struct command date = {.op = COMMAND_DATE_MOMENTS};
	struct command set = {.op = op, .length = DAY_NS, .offset = NS_PER_SEC};

	assert_int_equal(rewriter_apply(r, &open), RFS_ERR_OK);
	r->fs->session = r->fs->result.value;
	r->fs->seq = 0;
	assert_int_equal(rewriter_apply(r, &date), RFS_ERR_OK);
	assert_int_equal(rewriter_apply(r, &set), RFS_ERR_OK);
}

/* Returns a time at which the tree is as it is now. */
static int64_t end_step(struct rewriter *r)
{
	r->fs->ts_ns += 2 * NS_PER_SEC;
	assert_int_equal(testfs_apply_image(r->fs, NULL, 0), RFS_ERR_OK);
	return r->fs->ts_ns - 1;
}

static void clear_away(struct rewriter *r)
{
	for (int64_t ns;
	     (ns = testfs_state(r->fs).history_work_ns) && ns <= r->fs->ts_ns;)
		assert_int_equal(testfs_apply_image(r->fs, NULL, 0),
				 RFS_ERR_OK);
}

/* As a node does. */
static void thin(struct rewriter *r, enum thinning_reach reach)
{
	static struct thinning thinning;

	thinning_begin(&thinning, reach);
	for (;;) {
		const struct meta meta = rewriter_meta(r);
		struct kv kv = testfs_begin_read(r->fs);
		const enum thinning_result result =
			thinning_step(&thinning, &kv, &meta);
		struct command command = thinning_command(&thinning);

		testfs_end_read(r->fs);
		if (result == THINNING_DONE)
			return;
		if (result == THINNING_BUSY)
			continue;
		assert_int_equal(rewriter_apply(r, &command), RFS_ERR_OK);
		assert_int_equal(r->fs->result.value, thinning.item_count);
		thinning_applied(&thinning, r->fs->result.value);
		clear_away(r);
	}
}

static enum rfs_err find(struct rewriter *r, int64_t at_ns,
			 struct timetravel_answer *answer)
{
	const struct meta meta = rewriter_meta(r);
	struct kv kv = testfs_begin_read(r->fs);
	const enum rfs_err err = timetravel_find(
		&kv, &meta, &(struct timetravel_question){.at_ns = at_ns},
		answer);

	testfs_end_read(r->fs);
	return err;
}

static struct timetravel_answer found(struct rewriter *r, int64_t at_ns)
{
	struct timetravel_answer answer;

	assert_int_equal(find(r, at_ns, &answer), RFS_ERR_OK);
	return answer;
}

static void overwrite(struct rewriter *r, uint64_t image, int steps)
{
	for (int i = 0; i < steps; i++) {
		rewriter_write(r, image, 0, NULL, IMAGE_BYTES);
		end_step(r);
		thin(r, THINNING_GENTLY);
	}
}

static void assert_final(struct rewriter *r, int64_t at_ns, uint64_t ino)
{
	const uint64_t tag = found(r, at_ns).moment.tag;
	char data[8];

	assert_int_equal(rewriter_read(r, pastino_make(tag, ino), data, 8), 5);
	assert_memory_equal(data, "final", 5);
}

/* The search of one moment takes several steps, because 100 other files have
 * changed in it. */
static void a_busy_image_spares_the_last_version_of_a_file(void **state)
{
	struct rewriter *r = *state;
	const uint64_t image = rewriter_create(r, "image");
	char name[16];

	set_window(r, COMMAND_DEFAULT_WINDOW);
	overwrite(r, image, 20);
	for (int i = 0; i < 100; i++) {
		snprintf(name, sizeof(name), "%d", i);
		rewriter_create(r, name);
	}
	const uint64_t ino = rewriter_create(r, "file");

	rewriter_write(r, ino, 0, "draft", 5);
	end_step(r);
	rewriter_write(r, ino, 0, "final", 5);
	const int64_t before_ns = end_step(r);

	for (uint64_t other = ino - 100; other < ino; other++)
		rewriter_write(r, other, 0, "x", 1);
	rewriter_unlink(r, "file");
	overwrite(r, image, 200);
	assert_final(r, before_ns, ino);
	assert_in_range(rewriter_meta(r).history.kept_bytes, 0,
			50 * IMAGE_BYTES);
}

static void so_it_does_for_a_file_from_before_the_window(void **state)
{
	struct rewriter *r = *state;
	const uint64_t image = rewriter_create(r, "image");
	const uint64_t ino = rewriter_create(r, "old");

	rewriter_write(r, ino, 0, "draft", 5);
	set_window(r, COMMAND_DEFAULT_WINDOW);
	overwrite(r, image, 1);
	rewriter_write(r, ino, 0, "final", 5);
	const int64_t before_ns = end_step(r);

	rewriter_unlink(r, "old");
	overwrite(r, image, 100);
	assert_final(r, before_ns, ino);
}

#define STEPS 400

/* Overwrites a file once in each pause_ns, for a window of a week. */
static void make_steps(struct rewriter *r, int64_t pause_ns,
		       int64_t times_ns[STEPS])
{
	struct command week = {.op = COMMAND_DEFAULT_WINDOW,
			       .length = 7 * DAY_NS,
			       .offset = NS_PER_SEC};
	const uint64_t image = rewriter_create(r, "image");

	set_window(r, COMMAND_DEFAULT_WINDOW);
	assert_int_equal(rewriter_apply(r, &week), RFS_ERR_OK);
	for (int i = 0; i < STEPS; i++) {
		r->fs->ts_ns += pause_ns;
		rewriter_write(r, image, 0, NULL, KIB);
		times_ns[i] = end_step(r);
	}
}

/* Returns how many of the times have lost their own tree. */
static int count_coarse(struct rewriter *r, const int64_t times_ns[STEPS],
			int64_t exact_ns, int64_t share)
{
	int count = 0;

	for (int i = 0; i < STEPS; i++) {
		const struct timetravel_answer answer = found(r, times_ns[i]);
		const int64_t age_ns = r->fs->ts_ns - times_ns[i];
		const bool is_own =
			times_ns[i] - answer.moment.time_ns < 2 * NS_PER_SEC;

		assert_int_equal(answer.behind_ns == 0, is_own);
		assert_in_range(answer.behind_ns, 0,
				age_ns <= exact_ns ? 0 : age_ns / share);
		count += !is_own;
	}
	return count;
}

static void steps_get_coarser_with_their_age(void **state)
{
	int64_t times_ns[STEPS];

	make_steps(*state, 0, times_ns);
	thin(*state, THINNING_AT_ONCE);
	assert_in_range(count_coarse(*state, times_ns, 0, 4), 350, STEPS);
}

/* The steps span two days. */
static void with_room_the_last_day_keeps_every_step(void **state)
{
	int64_t times_ns[STEPS];

	make_steps(*state, 2 * DAY_NS / STEPS, times_ns);
	thin(*state, THINNING_OLD);
	assert_in_range(count_coarse(*state, times_ns, DAY_NS, 64), 100,
			STEPS / 2);
}

static void shorten(struct rewriter *r, uint32_t flags)
{
	struct command all = {.op = COMMAND_SHORTEN_WINDOW,
			      .offset = INT64_MAX,
			      .flags = flags,
			      .target = GIVE_WAY_CHUNK_DIR,
			      .node = 2};

	assert_int_equal(rewriter_apply(r, &all), RFS_ERR_OK);
	clear_away(r);
}

static void pin(struct rewriter *r, int64_t at_ns, uint32_t flags)
{
	struct command command = {.op = COMMAND_PIN_WINDOW,
				  .target = found(r, at_ns).moment.tag,
				  .flags = flags};

	assert_int_equal(rewriter_apply(r, &command), RFS_ERR_OK);
}

static bool is_gone(struct rewriter *r, int64_t at_ns)
{
	return find(r, at_ns, &(struct timetravel_answer){0}) == RFS_ERR_NOENT;
}

static void a_pin_keeps_its_trees_while_its_session_lives(void **state)
{
	struct rewriter *r = *state;
	struct command end = {.op = COMMAND_END_SESSION};
	int64_t times_ns[STEPS];

	make_steps(r, 0, times_ns);
	pin(r, times_ns[100], COMMAND_PIN_LATER);
	thin(r, THINNING_AT_ONCE);
	shorten(r, 0);
	assert_true(is_gone(r, times_ns[99]));
	for (int i = 100; i < STEPS; i++)
		assert_int_equal(found(r, times_ns[i]).behind_ns, 0);
	assert_int_equal(rewriter_meta(r).history.shortened.node, 2);
	assert_int_equal(rewriter_meta(r).history.shortened.cause,
			 GIVE_WAY_CHUNK_DIR);

	pin(r, times_ns[200], 0);
	thin(r, THINNING_AT_ONCE);
	assert_int_equal(found(r, times_ns[200]).behind_ns, 0);
	assert_in_range(rewriter_meta(r).history.moment_count, 3, 50);

	assert_int_equal(rewriter_apply(r, &end), RFS_ERR_OK);
	shorten(r, 0);
	assert_true(is_gone(r, times_ns[200]));
}

static void a_writer_and_forget_end_pinned_trees(void **state)
{
	struct rewriter *r = *state;
	struct command forget = {.op = COMMAND_FORGET};
	int64_t times_ns[STEPS];

	make_steps(r, 0, times_ns);
	pin(r, times_ns[0], 0);
	shorten(r, COMMAND_END_PINS);
	assert_true(is_gone(r, times_ns[0]));

	rewriter_create(r, "later");
	const int64_t later_ns = end_step(r);

	pin(r, later_ns, 0);
	assert_int_equal(rewriter_apply(r, &forget), RFS_ERR_OK);
	assert_true(is_gone(r, later_ns));
	assert_int_equal(rewriter_meta(r).history.shortened.time_ns, 0);
}

static void a_pin_delays_the_expiry_by_a_day(void **state)
{
	struct rewriter *r = *state;
	int64_t times_ns[STEPS];

	make_steps(r, 0, times_ns);
	pin(r, times_ns[0], 0);
	r->fs->ts_ns += 7 * DAY_NS;
	end_step(r);
	assert_false(is_gone(r, times_ns[0]));
	r->fs->ts_ns += DAY_NS;
	end_step(r);
	assert_true(is_gone(r, times_ns[0]));
}

/* Returns whether the moment has ended. */
static bool take(struct rewriter *r, const int64_t stamps_ns[3])
{
	uint8_t item[COMMAND_THINNED_BYTES];
	struct command command = {.op = COMMAND_THIN_WINDOW,
				  .data = {item, sizeof(item)}};
	struct writer w;

	writer_init(&w, item, sizeof(item));
	for (int i = 0; i < 3; i++)
		writer_u64le(&w, (uint64_t)stamps_ns[i]);
	assert_int_equal(rewriter_apply(r, &command), RFS_ERR_OK);
	return r->fs->result.value == 1;
}

/* Five moments, of which the first two show the same tree. Returns a time at
 * which the tree had changed. */
static int64_t make_moments(struct rewriter *r, enum command_op op,
			    int64_t stamps_ns[5])
{
	const uint64_t ino = rewriter_create(r, "f");
	int64_t changed_ns = 0, ts_ns = 0;

	set_window(r, op);
	set_window(r, op);
	for (int i = 0; i < 3; i++) {
		rewriter_write(r, ino, 0, NULL, 10);
		changed_ns = changed_ns ? changed_ns : r->fs->ts_ns;
		end_step(r);
	}
	struct kv kv = testfs_begin_read(r->fs);

	for (int i = 0; i < 5; i++)
		stamps_ns[i] = ts_ns = moment_after(&kv, KEY_WINDOW, ts_ns);
	testfs_end_read(r->fs);
	return changed_ns;
}

static void a_thinned_time_is_not_called_exact(void **state)
{
	int64_t stamps_ns[5];
	const int64_t changed_ns =
		make_moments(*state, COMMAND_DEFAULT_WINDOW, stamps_ns);

	assert_true(take(*state, stamps_ns));
	assert_int_equal(found(*state, changed_ns + 5).behind_ns, 6);
}

static void two_nodes_cannot_take_two_neighbours(void **state)
{
	int64_t stamps_ns[5];

	make_moments(*state, COMMAND_DEFAULT_WINDOW, stamps_ns);
	assert_true(take(*state, stamps_ns + 1));
	assert_false(take(*state, stamps_ns));
	assert_false(take(*state, stamps_ns + 2));
}

static void no_node_thins_an_administrators_window(void **state)
{
	struct command all = {.op = COMMAND_THIN_WINDOW, .offset = INT64_MAX};
	int64_t stamps_ns[5];
	const int64_t changed_ns =
		make_moments(*state, COMMAND_SET_WINDOW, stamps_ns);

	assert_false(take(*state, stamps_ns));
	assert_int_equal(rewriter_apply(*state, &all), RFS_ERR_OK);
	found(*state, changed_ns);
}

/* The steps span ten hours, and expire one after the other. */
static void an_idle_cluster_needs_one_entry_an_hour(void **state)
{
	struct rewriter *r = *state;
	int64_t times_ns[STEPS], due_ns;
	int count = 0;

	make_steps(r, 88 * NS_PER_SEC, times_ns);
	for (; (due_ns = testfs_state(r->fs).history_work_ns) != 0; count++) {
		assert_true(due_ns >= r->fs->ts_ns + 3600 * NS_PER_SEC);
		r->fs->ts_ns = due_ns + 1;
		assert_int_equal(testfs_apply_image(r->fs, NULL, 0),
				 RFS_ERR_OK);
	}
	assert_in_range(count, 10, 12);
	assert_int_equal(rewriter_meta(r).history.kept_bytes, 0);
	assert_int_equal(rewriter_meta(r).history.record_bytes, 0);
}

static void the_count_leaves_out_what_a_snapshot_shows(void **state)
{
	struct rewriter *r = *state;
	const uint64_t image = rewriter_create(r, "image");
	struct unshared *u = unshared_new(1000);

	rewriter_write(r, image, 0, NULL, 1000);
	set_window(r, COMMAND_DEFAULT_WINDOW);
	rewriter_snapshot(r, COMMAND_SNAPSHOT, "s");
	const uint64_t later = rewriter_create(r, "later");

	rewriter_write(r, later, 0, NULL, 500);
	end_step(r);
	rewriter_unlink(r, "image");
	rewriter_write(r, later, 100, NULL, 70);
	struct kv kv = testfs_begin_read(r->fs);

	while (unshared_step(u, &kv) == RFS_ERR_BUSY)
		;
	testfs_end_read(r->fs);
	assert_int_equal(unshared_window_bytes(u), 70);
	unshared_free(u);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, rewriter_setup, rewriter_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_busy_image_spares_the_last_version_of_a_file),
		TEST(so_it_does_for_a_file_from_before_the_window),
		TEST(steps_get_coarser_with_their_age),
		TEST(with_room_the_last_day_keeps_every_step),
		TEST(a_pin_keeps_its_trees_while_its_session_lives),
		TEST(a_writer_and_forget_end_pinned_trees),
		TEST(a_pin_delays_the_expiry_by_a_day),
		TEST(a_thinned_time_is_not_called_exact),
		TEST(two_nodes_cannot_take_two_neighbours),
		TEST(no_node_thins_an_administrators_window),
		TEST(an_idle_cluster_needs_one_entry_an_hour),
		TEST(the_count_leaves_out_what_a_snapshot_shows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
