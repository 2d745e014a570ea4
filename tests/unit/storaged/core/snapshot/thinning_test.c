/* The default window: which moments it loses, and what the others then say. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "common/pastino.h"
#include "common/units.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/snapshot/thinning.h"
#include "storaged/core/snapshot/timetravel.h"
#include "storaged/core/snapshot/unshared.h"
#include "tests/unit/storaged/rewriter.h"

#define IMAGE_BYTES (10 * KIB)
#define LIMIT_BYTES (4 * IMAGE_BYTES)
#define DAY_NS	    (86400 * NS_PER_SEC)

static void set_window(struct rewriter *r, enum command_op op)
{
	struct command open = {.op = COMMAND_OPEN_SESSION,
			       .lease_ns = 10 * DAY_NS};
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
static void thin(struct rewriter *r, uint64_t limit_bytes, bool spares_worth)
{
	static struct thinning thinning;

	thinning = (struct thinning){.much_bytes = KIB,
				     .spares_worth = spares_worth};
	while (rewriter_meta(r).history.kept_bytes > limit_bytes) {
		const struct meta meta = rewriter_meta(r);
		struct kv kv = testfs_begin_read(r->fs);
		const enum thinning_result result =
			thinning_step(&thinning, &kv, &meta);
		struct command command = thinning_command(&thinning);

		testfs_end_read(r->fs);
		assert_int_not_equal(result, THINNING_LAST);
		if (result == THINNING_SPARED && spares_worth)
			return;
		if (result == THINNING_BUSY)
			continue;
		assert_int_equal(rewriter_apply(r, &command), RFS_ERR_OK);
		assert_int_equal(r->fs->result.value, thinning.item_count);
		thinning_applied(&thinning, r->fs->result.value);
		clear_away(r);
	}
}

static void thin_to(struct rewriter *r, uint64_t limit_bytes)
{
	thin(r, limit_bytes, false);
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

/* Each step also deletes a file of the step before, if has_scratch. */
static void overwrite(struct rewriter *r, uint64_t image, int steps,
		      bool has_scratch)
{
	for (int i = 0; i < steps; i++) {
		rewriter_write(r, image, 0, NULL, IMAGE_BYTES);
		if (has_scratch) {
			rewriter_unlink(r, "scratch");
			rewriter_create(r, "scratch");
		}
		end_step(r);
		thin_to(r, LIMIT_BYTES);
	}
}

static void delete_amid_overwrites(struct rewriter *r, int file_count,
				   bool has_scratch)
{
	const uint64_t image = rewriter_create(r, "image");
	uint64_t ino = 0;
	char name[16], data[8];

	rewriter_create(r, "scratch");
	set_window(r, COMMAND_DEFAULT_WINDOW);
	overwrite(r, image, 20, has_scratch);
	for (int i = 0; i < file_count; i++) {
		snprintf(name, sizeof(name), "%d", i);
		ino = rewriter_create(r, name);
		rewriter_write(r, ino, 0, "draft", 5);
	}
	end_step(r);
	for (int i = 0; i < file_count; i++)
		rewriter_write(r, ino - (uint64_t)i, 0, "final", 5);
	const int64_t before_ns = end_step(r);

	for (int i = 0; i < file_count; i++) {
		snprintf(name, sizeof(name), "%d", i);
		rewriter_unlink(r, name);
	}
	overwrite(r, image, 200, has_scratch);
	const uint64_t tag = found(r, before_ns).moment.tag;

	assert_int_equal(rewriter_read(r, pastino_make(tag, ino), data, 8), 5);
	assert_memory_equal(data, "final", 5);
}

static void a_busy_image_spares_the_last_version_of_a_file(void **state)
{
	delete_amid_overwrites(*state, 1, false);
}

static void so_it_does_for_a_file_from_before_the_window(void **state)
{
	struct rewriter *r = *state;
	const uint64_t image = rewriter_create(r, "image");
	const uint64_t ino = rewriter_create(r, "old");
	char data[8];

	rewriter_write(r, ino, 0, "draft", 5);
	rewriter_create(r, "first");
	set_window(r, COMMAND_DEFAULT_WINDOW);
	rewriter_unlink(r, "first"); /* so the oldest moment stays */
	overwrite(r, image, 1, false);
	rewriter_write(r, ino, 0, "final", 5);
	const int64_t before_ns = end_step(r);

	rewriter_unlink(r, "old");
	overwrite(r, image, 100, false);
	const uint64_t tag = found(r, before_ns).moment.tag;

	assert_int_equal(rewriter_read(r, pastino_make(tag, ino), data, 8), 5);
	assert_memory_equal(data, "final", 5);
}

static void a_large_folder_outlasts_scratch_files(void **state)
{
	delete_amid_overwrites(*state, 100, true);
}

static void assert_shows(struct rewriter *r, int64_t at_ns, uint64_t ino)
{
	const uint64_t tag = found(r, at_ns).moment.tag;
	char data[8];

	assert_int_equal(rewriter_read(r, pastino_make(tag, ino), data, 8), 5);
}

/* The oldest moment has no worth until the next one has gone. Both show the
 * first file. */
static void only_moments_without_worth_go_if_asked(void **state)
{
	struct rewriter *r = *state;
	const uint64_t image = rewriter_create(r, "image");
	const uint64_t first = rewriter_create(r, "first");

	rewriter_write(r, first, 0, "first", 5);
	rewriter_write(r, image, 0, NULL, IMAGE_BYTES);
	set_window(r, COMMAND_DEFAULT_WINDOW);
	rewriter_write(r, image, 0, NULL, IMAGE_BYTES);
	const int64_t first_ns = end_step(r);

	rewriter_unlink(r, "first");
	end_step(r);
	const uint64_t second = rewriter_create(r, "second");

	rewriter_write(r, second, 0, "other", 5);
	const int64_t second_ns = end_step(r);

	rewriter_unlink(r, "second");
	for (int i = 0; i < 50; i++) {
		rewriter_write(r, image, 0, NULL, IMAGE_BYTES);
		end_step(r);
	}
	thin(r, KIB, true);
	assert_shows(r, first_ns, first);
	assert_shows(r, second_ns, second);
	assert_in_range(rewriter_meta(r).history.kept_bytes, 0,
			2 * IMAGE_BYTES + KIB);
}

static void steps_get_coarser_with_their_age(void **state)
{
	struct rewriter *r = *state;
	const uint64_t image = rewriter_create(r, "image");
	int64_t times_ns[200];

	set_window(r, COMMAND_DEFAULT_WINDOW);
	for (int i = 0; i < 200; i++) {
		rewriter_write(r, image, 0, NULL, KIB);
		times_ns[i] = end_step(r);
	}
	thin_to(r, 60 * KIB);
	for (int i = 0; i < 200; i++) {
		const struct timetravel_answer answer = found(r, times_ns[i]);
		const bool is_own =
			times_ns[i] - answer.moment.time_ns < 2 * NS_PER_SEC;

		assert_int_equal(answer.behind_ns == 0, is_own);
		assert_in_range(answer.behind_ns, 0,
				(r->fs->ts_ns - times_ns[i]) / 4);
	}
	thin_to(r, 5 * KIB);
	assert_int_equal(find(r, times_ns[100], &(struct timetravel_answer){0}),
			 RFS_ERR_NOENT);
	assert_int_equal(found(r, times_ns[198]).behind_ns, 0);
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

static void an_idle_cluster_needs_no_entry(void **state)
{
	struct rewriter *r = *state;
	int64_t stamps_ns[5];

	make_moments(r, COMMAND_DEFAULT_WINDOW, stamps_ns);
	assert_int_equal(testfs_state(r->fs).history_work_ns, 0);
	r->fs->ts_ns += DAY_NS;
	end_step(r);
	clear_away(r);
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
		TEST(a_large_folder_outlasts_scratch_files),
		TEST(only_moments_without_worth_go_if_asked),
		TEST(steps_get_coarser_with_their_age),
		TEST(a_thinned_time_is_not_called_exact),
		TEST(two_nodes_cannot_take_two_neighbours),
		TEST(no_node_thins_an_administrators_window),
		TEST(an_idle_cluster_needs_no_entry),
		TEST(the_count_leaves_out_what_a_snapshot_shows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
