/* Times find their trees while cluster time slews and steps. The model is the
 * list of all changes with the times that their file got. RAFTFS_SEED=N plays
 * one seed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>

#include "common/pastino.h"
#include "common/prng.h"
#include "storaged/core/time/entrytime.h"
#include "storaged/core/snapshot/past.h"
#include "storaged/core/snapshot/timetravel.h"
#include "tests/unit/storaged/testfs.h"

#define SEEDS	20u
#define STEPS	300u
#define S	NS_PER_SEC
#define DAY	(86400 * S)
#define STEP_NS (100 * NS_PER_MS)

struct world {
	struct testfs *fs;
	uint64_t ino;
	uint64_t size; /* of the file: each change adds 1 */
	struct meta followed;
	struct timetravel_answer answer;
};

static struct meta meta_of(const struct world *w)
{
	struct kv kv = testfs_begin_read(w->fs);
	struct meta meta;

	assert_int_equal(meta_load(&kv, &meta), RFS_ERR_OK);
	testfs_end_read(w->fs);
	return meta;
}

static int64_t now_ns(const struct world *w)
{
	const struct meta meta = meta_of(w);

	return meta_time_ns(&meta);
}

/* Each entry also checks that a reader of the log gets the same time. */
static void run(struct world *w, struct command command)
{
	static uint8_t image[COMMAND_IMAGE_MAX_BYTES];
	struct machine_entry entry = {.command.data = image};

	(void)testfs_apply(w->fs, &command);
	const struct meta meta = meta_of(w);

	assert_int_equal(command_encode(&command, image, sizeof(image),
					&entry.command.bytes),
			 RFS_ERR_OK);
	entry.index = meta.applied_index;
	entry.epoch = meta.epoch;
	entry.ts_ns = meta.ts_ns;
	entrytime_follow(&w->followed, &entry);
	assert_int_equal(meta_time_ns(&w->followed), meta_time_ns(&meta));
	assert_int_equal(w->fs->result.time_ns, meta_time_ns(&meta));
}

#define RUN(w, ...) run(w, (struct command){__VA_ARGS__})

static void pass(struct world *w, int64_t ns)
{
	w->fs->ts_ns += ns;
	RUN(w, .op = COMMAND_NOOP);
}

/* Returns the time that the file got. */
static int64_t change(struct world *w)
{
	RUN(w, .op = COMMAND_SETATTR, .ino = w->ino,
	    .set_mask = COMMAND_SET_SIZE, .size_bytes = ++w->size);
	assert_int_equal(w->fs->result.err, RFS_ERR_OK);
	assert_int_equal(w->fs->result.attr.ctime_ns, now_ns(w));
	return w->fs->result.attr.ctime_ns;
}

static void aim(struct world *w, int64_t by_ns, uint32_t flags)
{
	const struct meta meta = meta_of(w);

	RUN(w, .op = COMMAND_SHIFT_TIME, .target = meta.epoch, .flags = flags,
	    .offset = (uint64_t)(meta.filetime.shift_ns + by_ns));
}

static void steer(struct world *w, enum filetime_move move, int64_t amount_ns,
		  int32_t slew_ppb)
{
	const struct meta meta = meta_of(w);
	const struct filetime_order order = {
		.move = move,
		.serial = meta.filetime.line.serial,
		.amount_ns =
			amount_ns +
			(move >= FILETIME_STEP ? meta.filetime.shift_ns : 0),
		.slew_ppb = slew_ppb,
		.cruise_ppb = 20000,
	};
	uint8_t image[FILETIME_ORDER_BYTES];

	filetime_order_encode(&order, image);
	RUN(w, .op = COMMAND_STEER_TIME, .target = meta.epoch,
	    .data = {image, sizeof(image)});
}

static void set_window(struct world *w, int64_t window_ns)
{
	RUN(w, .op = COMMAND_SET_WINDOW, .length = (uint64_t)window_ns,
	    .offset = STEP_NS);
}

static void begin(struct world *w, bool dated)
{
	*w = (struct world){.fs = testfs_new()};
	w->fs->ts_ns = 1000 * DAY;
	assert_int_equal(testfs_make(w->fs, COMMAND_CREATE, INODE_ROOT, "f",
				     0600, &w->ino),
			 RFS_ERR_OK);
	w->followed = meta_of(w);
	if (dated)
		RUN(w, .op = COMMAND_DATE_MOMENTS);
}

/* The size of the file at that time, or minus the error. */
static int64_t ask(struct world *w, int64_t at_ns, bool relative)
{
	const struct timetravel_question question = {at_ns, relative, true};
	const struct meta meta = meta_of(w);
	struct kv present = testfs_begin_read(w->fs), *kv;
	struct inode inode = {.size_bytes = 0};
	struct past past;
	enum rfs_err err =
		timetravel_find(&present, &meta, &question, &w->answer);

	if (!err)
		err = past_open(&past, &present,
				pastino_make(w->answer.moment.tag, w->ino),
				&kv);
	if (!err)
		err = inode_load(kv, w->ino, &inode);
	testfs_end_read(w->fs);
	return err ? -(int64_t)err : (int64_t)inode.size_bytes;
}

static void expect(struct world *w, int64_t at_ns, int64_t size,
		   enum timetravel_doubt doubt)
{
	assert_int_equal(ask(w, at_ns, false), size);
	assert_int_equal(w->answer.doubt, doubt);
}

/* ---- the model ---- */

struct model {
	struct world w;
	struct prng prng;
	uint64_t seed;
	int64_t times_ns[STEPS + 1]; /* by the size that the change made */
	uint64_t era_size;	     /* of the file at the last step back */
	int64_t from_ns; /* of that step, or of the window's start */
	int64_t named_ns[4];
	uint64_t named_size[4];
};

#define WINDOW_NS (8 * S)

static int64_t below(struct model *m, int64_t limit)
{
	return (int64_t)prng_below(&m->prng, (uint64_t)limit);
}

static void require(const struct model *m, bool holds, const char *what)
{
	if (!holds)
		fail_msg("seed %ju, entry %ju: %s", (uintmax_t)m->seed,
			 (uintmax_t)m->w.fs->index, what);
}

static void move_time(struct model *m)
{
	const int64_t before_ns = now_ns(&m->w), kind = below(m, 3);
	const int64_t by_ns = 1 + below(m, 4 * S);

	if (m->seed % 2)
		aim(&m->w, kind ? -by_ns : by_ns,
		    kind == 2 ? COMMAND_STEP_BACK : 0);
	else if (kind == 1)
		steer(&m->w, FILETIME_BEND, by_ns,
		      (int32_t)below(m, 1000000) - 500000);
	else
		steer(&m->w, kind ? FILETIME_STEP_BACK : FILETIME_STEP,
		      kind ? -by_ns : by_ns, 0);
	if (now_ns(&m->w) < before_ns) {
		m->from_ns = now_ns(&m->w);
		m->era_size = m->w.size;
	}
}

static void renew_snapshot(struct model *m)
{
	static const char *const names[] = {"a", "b", "c", "d"};
	const int64_t i = below(m, 4);

	RUN(&m->w, .op = COMMAND_REMOVE_SNAPSHOT,
	    .name = testfs_text(names[i]));
	RUN(&m->w, .op = COMMAND_SNAPSHOT, .name = testfs_text(names[i]));
	m->named_ns[i] = now_ns(&m->w);
	m->named_size[i] = m->w.size;
}

static void check_time(struct model *m, int64_t at_ns)
{
	const struct timetravel_answer *answer = &m->w.answer;
	const int64_t shown = ask(&m->w, at_ns, false);
	uint64_t size = m->era_size;

	while (size < m->w.size && m->times_ns[size + 1] <= at_ns)
		size++;
	require(m, shown >= 0, "a time is missing");
	require(m, (uint64_t)shown <= size, "a later change is shown");
	require(m,
		answer->behind_ns ==
			((uint64_t)shown == size
				 ? 0
				 : at_ns - m->times_ns[shown + 1] + 1),
		"the error is wrong");
	require(m, answer->behind_ns <= at_ns % STEP_NS,
		"a change of an earlier step is missing");
}

static void check(struct model *m)
{
	const int64_t end_ns = now_ns(&m->w), i = below(m, 4);
	const int64_t from_ns = m->from_ns > end_ns - WINDOW_NS
					? m->from_ns
					: end_ns - WINDOW_NS;

	if (m->named_ns[i])
		require(m,
			ask(&m->w, m->named_ns[i], false) ==
				(int64_t)m->named_size[i],
			"a snapshot is not found by its time");
	if (from_ns >= end_ns)
		return;
	const int64_t at_ns = from_ns + below(m, end_ns - from_ns);
	const int64_t last_ns = m->times_ns[m->w.size];

	check_time(m, at_ns);
	if (at_ns - at_ns % STEP_NS >= from_ns)
		check_time(m, at_ns - at_ns % STEP_NS);
	if (m->w.size > m->era_size && last_ns > from_ns && last_ns < end_ns) {
		check_time(m, last_ns - 1);
		check_time(m, last_ns);
	}
}

static void play(uint64_t seed)
{
	struct model m = {.seed = seed};

	prng_seed(&m.prng, seed);
	begin(&m.w, true);
	set_window(&m.w, WINDOW_NS);
	m.from_ns = now_ns(&m.w);
	for (uint32_t i = 0; i < STEPS; i++) {
		const int64_t choice = below(&m, 100);

		m.w.fs->ts_ns += below(&m, 3) ? below(&m, 2 * STEP_NS) : 0;
		if (choice < 5) {
			move_time(&m);
		} else if (choice < 9) {
			renew_snapshot(&m);
		} else if (choice < 40) {
			pass(&m.w, 0);
		} else {
			const int64_t time_ns = change(&m.w);

			m.times_ns[m.w.size] = time_ns;
		}
		check(&m);
	}
	testfs_free(m.w.fs);
}

static void a_time_shows_the_changes_dated_up_to_it(void **state)
{
	const char *one = getenv("RAFTFS_SEED");

	(void)state;
	if (one)
		play(strtoull(one, NULL, 10));
	for (uint64_t seed = 1; !one && seed <= SEEDS; seed++)
		play(seed);
}

/* ---- single rules ---- */

static void a_step_forward_keeps_the_window_and_is_named(void **state)
{
	struct world w;

	(void)state;
	begin(&w, true);
	set_window(&w, 60 * S);
	const int64_t first_ns = change(&w);

	pass(&w, 2 * S);
	change(&w);
	pass(&w, S);
	steer(&w, FILETIME_STEP, DAY + 12345, 0);
	const int64_t third_ns = change(&w);

	pass(&w, S);
	expect(&w, first_ns + S, 1, TIMETRAVEL_SURE);
	expect(&w, first_ns + DAY / 2, 2, TIMETRAVEL_SKIPPED);
	assert_int_equal(w.answer.offset_ns, DAY + 12345);
	expect(&w, third_ns + STEP_NS, 3, TIMETRAVEL_SURE);
	assert_int_equal(w.answer.moment.time_ns % STEP_NS, 0);
	pass(&w, 61 * S);
	assert_int_equal(ask(&w, first_ns + S, false), -RFS_ERR_NOENT);
	testfs_free(w.fs);
}

static void a_skipped_time_has_the_change_just_before_the_step(void **state)
{
	struct world w;

	(void)state;
	begin(&w, true);
	set_window(&w, 60 * S);
	const int64_t changed_ns = change(&w);

	steer(&w, FILETIME_STEP, DAY, 0);
	change(&w);
	pass(&w, S);
	expect(&w, changed_ns + DAY / 2, 1, TIMETRAVEL_SKIPPED);
	assert_int_equal(w.answer.behind_ns, 0);
	testfs_free(w.fs);
}

static void the_window_goes_on_after_a_day_ahead_is_corrected(void **state)
{
	struct world w;

	(void)state;
	begin(&w, true);
	set_window(&w, 3 * DAY);
	const int64_t before_ns = change(&w);

	pass(&w, 5 * S);
	change(&w);
	pass(&w, DAY);
	const int64_t ahead_ns = change(&w);

	pass(&w, 10 * S);
	aim(&w, -DAY, COMMAND_STEP_BACK);
	const int64_t after_ns = change(&w);

	pass(&w, 2 * S);
	expect(&w, before_ns + S, 1, TIMETRAVEL_SURE);
	expect(&w, ahead_ns - DAY + S, 2, TIMETRAVEL_SET_BACK);
	expect(&w, ahead_ns + S, 3, TIMETRAVEL_SET_BACK);
	expect(&w, after_ns + S, 4, TIMETRAVEL_SURE);
	assert_int_equal(ask(&w, ahead_ns + 20 * S, false), -RFS_ERR_BUSY);
	pass(&w, DAY);
	expect(&w, ahead_ns + S, 4, TIMETRAVEL_SET_BACK);
	testfs_free(w.fs);
}

static void the_window_begins_at_its_earliest_time(void **state)
{
	struct world w;

	(void)state;
	begin(&w, true);
	set_window(&w, DAY);
	aim(&w, -DAY, COMMAND_STEP_BACK);
	const struct meta meta = meta_of(&w);
	struct kv kv = testfs_begin_read(w.fs);

	assert_int_equal(timetravel_oldest_ns(&kv, &meta), meta_time_ns(&meta));
	testfs_end_read(w.fs);
	testfs_free(w.fs);
}

static void a_time_during_a_long_slew_stays_in_doubt(void **state)
{
	struct world w;

	(void)state;
	begin(&w, true);
	set_window(&w, DAY);
	steer(&w, FILETIME_BEND, 2000 * S, -480000);
	const int64_t during_ns = change(&w);

	pass(&w, 2100 * S);
	const int64_t after_ns = change(&w);

	pass(&w, 2 * S);
	expect(&w, during_ns + S, 1, TIMETRAVEL_SLEWING);
	assert_in_range(w.answer.offset_ns, S - NS_PER_MS, S + NS_PER_MS);
	expect(&w, after_ns + S, 2, TIMETRAVEL_SURE);
	testfs_free(w.fs);
}

static void a_step_ends_by_cluster_time_although_the_stamps_lag(void **state)
{
	struct world w;

	(void)state;
	begin(&w, true);
	set_window(&w, DAY);
	steer(&w, FILETIME_BEND, 100 * S, 500000);
	pass(&w, STEP_NS - now_ns(&w) % STEP_NS);
	const int64_t first_ns = change(&w);
	const int64_t end_ns = first_ns - first_ns % STEP_NS + STEP_NS;

	w.fs->ts_ns += end_ns - first_ns - 25 * NS_PER_US;
	assert_true(change(&w) > end_ns);
	pass(&w, S);
	expect(&w, end_ns, 1, TIMETRAVEL_SURE);
	testfs_free(w.fs);
}

static void a_slow_cluster_time_does_not_shorten_the_window(void **state)
{
	struct world w;

	(void)state;
	begin(&w, true);
	set_window(&w, 10000 * S);
	aim(&w, -DAY, 0);
	const int64_t first_ns = change(&w);

	pass(&w, S);
	change(&w);
	pass(&w, S);
	pass(&w, 10002 * S);
	assert_true(now_ns(&w) - 10000 * S < first_ns);
	assert_int_equal(ask(&w, first_ns + S / 2, false), 1);
	testfs_free(w.fs);
}

static void play_upgrade(int64_t shift_ns)
{
	struct world w;

	begin(&w, false);
	aim(&w, shift_ns, COMMAND_STEP_BACK);
	set_window(&w, DAY);
	change(&w);
	const int64_t first_ns = w.fs->ts_ns;

	pass(&w, 2 * S);
	RUN(&w, .op = COMMAND_SNAPSHOT, .name = testfs_text("s"));
	const int64_t listed_ns = w.fs->ts_ns;

	change(&w);
	pass(&w, 2 * S);
	RUN(&w, .op = COMMAND_DATE_MOMENTS);
	change(&w);
	pass(&w, 30 * S);
	const int64_t last_ns = change(&w);

	pass(&w, 2 * S);
	expect(&w, first_ns + S, 1, TIMETRAVEL_STAMPS);
	expect(&w, listed_ns, 1, TIMETRAVEL_SURE);
	assert_string_equal(w.answer.moment.name, "s");
	expect(&w, listed_ns + S, 2, TIMETRAVEL_STAMPS);
	expect(&w, last_ns + S, 4, TIMETRAVEL_SURE);
	if (shift_ns == -12 * S)
		assert_int_equal(ask(&w, first_ns + S, true), 3);
	testfs_free(w.fs);
}

static void times_of_an_earlier_release_keep_their_trees(void **state)
{
	(void)state;
	play_upgrade(0);
	play_upgrade(12 * S);
	play_upgrade(-12 * S);
	play_upgrade(-DAY);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_time_shows_the_changes_dated_up_to_it),
		cmocka_unit_test(a_step_forward_keeps_the_window_and_is_named),
		cmocka_unit_test(
			a_skipped_time_has_the_change_just_before_the_step),
		cmocka_unit_test(
			the_window_goes_on_after_a_day_ahead_is_corrected),
		cmocka_unit_test(the_window_begins_at_its_earliest_time),
		cmocka_unit_test(a_time_during_a_long_slew_stays_in_doubt),
		cmocka_unit_test(
			a_slow_cluster_time_does_not_shorten_the_window),
		cmocka_unit_test(
			a_step_ends_by_cluster_time_although_the_stamps_lag),
		cmocka_unit_test(times_of_an_earlier_release_keep_their_trees),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
