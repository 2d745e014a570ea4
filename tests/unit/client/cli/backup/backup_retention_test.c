/* Which scheduled backups stay, in fixed calendars and in seeded histories. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "client/cli/backup/backup_retention.h"
#include "common/prng.h"

#define HOUR_SEC   3600
#define DAY_SEC	   (24 * HOUR_SEC)
#define START_SEC  1767225900 /* Thursday 2026-01-01 00:05 UTC */
#define ITEMS_MAX  1024
#define SEED_COUNT 120
#define RUN_COUNT  300
#define TREE_BYTES 1000000

struct shelf {
	struct backup_retention rules;
	struct backup_retention_item items[ITEMS_MAX];
	size_t count;
	int64_t now_sec;
};

static void add(struct shelf *shelf, uint64_t data_bytes)
{
	struct backup_retention_item next = backup_retention_next(
		&shelf->rules, shelf->items, shelf->count, shelf->now_sec);

	assert_true(shelf->count < ITEMS_MAX);
	next.data_bytes = data_bytes;
	next.name_count = 1;
	shelf->items[shelf->count++] = next;
	backup_retention_choose(&shelf->rules, shelf->items, shelf->count,
				shelf->now_sec);
}

static void expire(struct shelf *shelf)
{
	size_t count = 0;

	for (size_t i = 0; i < shelf->count; i++)
		if (shelf->items[i].stays)
			shelf->items[count++] = shelf->items[i];
	shelf->count = count;
}

static void run_days(struct shelf *shelf, int count, uint64_t data_bytes)
{
	while (count-- > 0) {
		shelf->now_sec += DAY_SEC;
		add(shelf, data_bytes);
		expire(shelf);
	}
}

static struct shelf *begin(struct backup_retention rules)
{
	static struct shelf shelf;

	shelf = (struct shelf){.rules = rules, .now_sec = START_SEC - DAY_SEC};
	return &shelf;
}

/* "0301f 0302i": month, day and kind. */
static void assert_has(const struct shelf *shelf, const char *expected)
{
	char text[ITEMS_MAX * 6] = "", *at = text;

	for (size_t i = 0; i < shelf->count; i++) {
		const time_t sec = shelf->items[i].made_sec;
		struct tm tm;

		at += strftime(at, 8, i > 0 ? " %m%d" : "%m%d",
			       gmtime_r(&sec, &tm));
		at = stpcpy(at, shelf->items[i].is_full ? "f" : "i");
	}
	assert_string_equal(text, expected);
}

static size_t find_large(const struct shelf *shelf)
{
	return backup_retention_find_large(&shelf->rules, shelf->items,
					   shelf->count, shelf->now_sec);
}

/* --- calendars --- */

static void a_count_alone_keeps_whole_chains(void **state)
{
	struct shelf *shelf = begin((struct backup_retention){.newest = 7});

	(void)state;
	run_days(shelf, 9, TREE_BYTES);
	assert_has(shelf,
		   "0101f 0102i 0103i 0104f 0105i 0106i 0107i 0108i 0109i");
	run_days(shelf, 2, TREE_BYTES);
	assert_has(shelf, "0104f 0105i 0106i 0107i 0108i 0109i 0110i 0111f");
}

static void weeks_and_months_cost_one_file_each(void **state)
{
	struct shelf *shelf = begin(
		(struct backup_retention){.newest = 1,
					  .periods = {[SCHEDULE_DAILY] = 7,
						      [SCHEDULE_WEEKLY] = 3,
						      [SCHEDULE_MONTHLY] = 3}});

	(void)state;
	run_days(shelf, 116, TREE_BYTES);
	assert_has(shelf, "0201f 0301f 0401f 0406f 0413f "
			  "0420f 0421i 0422i 0423i 0424i 0425i 0426i");
}

static void a_wrong_clock_costs_no_period(void **state)
{
	struct shelf *shelf = begin((struct backup_retention){
		.newest = 1, .periods[SCHEDULE_MONTHLY] = 2});
	const int64_t shift_sec = (int64_t)365 * DAY_SEC;

	(void)state;
	run_days(shelf, 40, TREE_BYTES);
	shelf->now_sec -= shift_sec;
	run_days(shelf, 60, TREE_BYTES);
	assert_has(shelf, "0101f 0201f 0301f 0401f 0410f");
}

static void a_successor_begins_a_chain_and_leaves_the_others(void **state)
{
	struct shelf *shelf = begin((struct backup_retention){.newest = 2});

	(void)state;
	run_days(shelf, 5, TREE_BYTES);
	assert_has(shelf, "0103f 0104i 0105f");
	shelf->rules.first_own = 6;
	shelf->rules.held_until_sec = shelf->now_sec + 7 * DAY_SEC;
	run_days(shelf, 1, TREE_BYTES);
	assert_has(shelf, "0103f 0104i 0105f 0106f");
	run_days(shelf, 5, TREE_BYTES);
	assert_has(shelf, "0103f 0104i 0105f 0108f 0109i 0110f 0111i");
	run_days(shelf, 1, TREE_BYTES);
	assert_has(shelf, "0110f 0111i 0112f");
}

static void shrinking_is_told_before_the_large_backup_expires(void **state)
{
	struct shelf *shelf = begin((struct backup_retention){.newest = 1});

	(void)state;
	run_days(shelf, 1, TREE_BYTES);
	run_days(shelf, 1, TREE_BYTES / 2);
	assert_int_equal(find_large(shelf), shelf->count);
	run_days(shelf, 1, TREE_BYTES / 4 - 1);
	assert_has(shelf, "0102f 0103f");
	assert_int_equal(find_large(shelf), 0);
	run_days(shelf, 1, TREE_BYTES / 4 - 1);
	assert_int_equal(find_large(shelf), shelf->count);
}

static void old_months_do_not_prolong_the_warning(void **state)
{
	struct shelf *shelf = begin((struct backup_retention){
		.newest = 7, .periods[SCHEDULE_MONTHLY] = 12});

	(void)state;
	run_days(shelf, 70, TREE_BYTES);
	run_days(shelf, 20, 0);
	assert_int_equal(shelf->items[find_large(shelf)].made_sec,
			 START_SEC + 59 * DAY_SEC);
	run_days(shelf, 2, 0);
	assert_int_equal(find_large(shelf), shelf->count);
}

static void losing_most_names_is_shrinking_too(void **state)
{
	struct shelf *shelf = begin((struct backup_retention){.newest = 7});

	(void)state;
	run_days(shelf, 2, TREE_BYTES);
	shelf->items[0].name_count = 100;
	assert_int_equal(find_large(shelf), 0);
}

/* --- histories --- */

/* It does not share the calendar of the code. */
static void name_period(enum schedule_kind kind, time_t sec, char name[16])
{
	static const char *const formats[] = {"%Y%j%H", "%Y%j", "%G%V", "%Y%m",
					      "%Y"};
	struct tm tm;

	strftime(name, 16, formats[kind], gmtime_r(&sec, &tm));
}

static void check_chains(const struct shelf *shelf)
{
	size_t length = 0;

	for (size_t i = 0; i < shelf->count; i++) {
		const struct backup_retention_item *item = &shelf->items[i];

		length = item->is_full ? 1 : length + 1;
		assert_true(length <= BACKUP_RETENTION_CHAIN_MAX);
		if (!item->stays || item->is_full)
			continue;
		assert_true(i > 0 && item[-1].stays);
		assert_int_equal(item[-1].number + 1, item->number);
	}
}

static void check_newest(const struct shelf *shelf)
{
	uint32_t backup_count = 0, chain_count = 0;

	for (size_t i = shelf->count; i-- > 0;) {
		const struct backup_retention_item *item = &shelf->items[i];

		if (!item->is_sound)
			continue;
		if (backup_count++ < shelf->rules.newest)
			assert_true(item->stays && item->is_relied_on);
		if (item->is_full &&
		    chain_count++ < MIN(shelf->rules.newest, 2))
			assert_true(item->stays);
	}
}

/* The first sound backup of a period stays, and is read before another one of
 * that period goes. */
static void check_periods(const struct shelf *shelf, enum schedule_kind kind)
{
	const struct backup_retention_item *first = NULL;
	char period[16] = "", name[16];
	uint32_t period_count = 0;
	bool loses_one = false;

	for (size_t i = shelf->count + 1;
	     i-- > 0 && period_count < shelf->rules.periods[kind];) {
		const struct backup_retention_item *item =
			i > 0 ? &shelf->items[i - 1] : NULL;

		name_period(kind, item != NULL ? item->made_sec : 0, name);
		if (strcmp(name, period) != 0) {
			assert_true(first == NULL ||
				    (first->stays &&
				     (first->is_relied_on || !loses_one)));
			period_count += first != NULL;
			strcpy(period, name);
			first = NULL;
			loses_one = false;
		}
		if (item != NULL && item->is_sound)
			first = item;
		loses_one |= item != NULL && !item->stays;
	}
}

/* Without damage: the chains of the newest backups, at most a chain for each
 * hour and day, and a single file for each longer period. */
static void check_bounds(const struct shelf *shelf)
{
	const uint32_t *periods = shelf->rules.periods;
	const size_t short_count =
		periods[SCHEDULE_HOURLY] + periods[SCHEDULE_DAILY];
	const size_t long_count = periods[SCHEDULE_WEEKLY] +
				  periods[SCHEDULE_MONTHLY] +
				  periods[SCHEDULE_YEARLY];
	size_t full_count = 0;

	for (size_t i = 0; i < shelf->count; i++)
		full_count += shelf->items[i].is_full;
	assert_true(full_count <=
		    shelf->rules.newest + 1 + short_count + long_count);
	assert_true(shelf->count <=
		    shelf->rules.newest + long_count +
			    (2 + short_count) * BACKUP_RETENTION_CHAIN_MAX);
}

static void damage(struct shelf *shelf, size_t at)
{
	do
		shelf->items[at].is_sound = false;
	while (++at < shelf->count && !shelf->items[at].is_full);
}

static struct shelf *begin_seed(struct prng *prng, uint64_t seed,
				int64_t *every_sec)
{
	static const int hours[] = {1, 6, 24, 24, 72, 168};
	struct backup_retention rules = {.newest = 1};

	prng_seed(prng, seed);
	rules.newest += (uint32_t)prng_below(prng, 12);
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
		if (prng_below(prng, 2) == 0)
			rules.periods[kind] = (uint32_t)prng_below(prng, 9);
	*every_sec = hours[prng_below(prng, 6)] * HOUR_SEC;
	return begin(rules);
}

static void play(uint64_t seed, bool has_damage)
{
	struct prng prng;
	int64_t every_sec;
	struct shelf *shelf = begin_seed(&prng, seed, &every_sec);

	for (int run = 0; run < RUN_COUNT; run++) {
		/* Some runs are made by hand, and some follow an outage. */
		const int64_t steps[] = {60, every_sec, every_sec, every_sec,
					 9 * every_sec};

		shelf->now_sec += steps[prng_below(&prng, 5)];
		if (has_damage && shelf->count > 0 &&
		    prng_below(&prng, 10) == 0)
			damage(shelf, prng_below(&prng, shelf->count));
		add(shelf, TREE_BYTES);
		check_chains(shelf);
		check_newest(shelf);
		for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
			check_periods(shelf, kind);
		expire(shelf);
		assert_int_equal(
			backup_retention_choose(&shelf->rules, shelf->items,
						shelf->count, shelf->now_sec),
			0);
		if (!has_damage)
			check_bounds(shelf);
	}
	assert_true(shelf->count < RUN_COUNT / 2);
}

static void histories_keep_what_is_asked_and_no_more(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEED_COUNT; seed++)
		play(seed, false);
}

static void damaged_backups_displace_no_sound_ones(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEED_COUNT; seed++)
		play(seed, true);
}

static bool has_number(const struct shelf *shelf, unsigned long number)
{
	for (size_t i = 0; i < shelf->count; i++)
		if (shelf->items[i].number == number)
			return true;
	return false;
}

static void the_forecast_names_the_run_that_removes_a_backup(void **state)
{
	size_t forecast_count = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= SEED_COUNT; seed++) {
		struct prng prng;
		int64_t every_sec;
		struct shelf *shelf = begin_seed(&prng, seed, &every_sec);

		if (every_sec < DAY_SEC)
			continue;
		shelf->rules.periods[SCHEDULE_YEARLY] = 0;
		run_days(shelf, 50, TREE_BYTES);
		const size_t index = prng_below(&prng, shelf->count);
		const unsigned long number = shelf->items[index].number;
		const int64_t expiry_sec = backup_retention_expiry(
			&shelf->rules, shelf->items, shelf->count, index,
			shelf->now_sec, every_sec);

		while (has_number(shelf, number)) {
			shelf->now_sec +=
				every_sec - shelf->now_sec % every_sec;
			add(shelf, TREE_BYTES);
			expire(shelf);
		}
		assert_int_equal(shelf->now_sec, expiry_sec);
		forecast_count++;
	}
	assert_true(forecast_count > 0);
}

static struct backup_retention_item sized(uint64_t data_bytes)
{
	return (struct backup_retention_item){.data_bytes = data_bytes,
					      .name_count = 1};
}

static void the_work_of_an_incomplete_backup_stays(void **state)
{
	static struct shelf shelf = {.rules.newest = 1, .now_sec = START_SEC};

	(void)state;
	assert_true(backup_retention_loses_much(sized(900000), sized(900000),
						sized(400000)));
	assert_true(backup_retention_loses_much(sized(900000), sized(1000000),
						sized(940000)));
	assert_false(backup_retention_loses_much(sized(900000), sized(1000000),
						 sized(960000)));
	add(&shelf, TREE_BYTES);
	shelf.items[0].held_until_sec = START_SEC + DAY_SEC;
	add(&shelf, TREE_BYTES);
	add(&shelf, TREE_BYTES);
	assert_true(shelf.items[0].stays && !shelf.items[1].stays);
	shelf.now_sec += DAY_SEC;
	add(&shelf, TREE_BYTES);
	assert_false(shelf.items[0].stays);
}

static void a_hold_lasts_for_a_week_of_backups_at_any_date(void **state)
{
	struct shelf *shelf = begin((struct backup_retention){.newest = 30});

	(void)state;
	run_days(shelf, 3, TREE_BYTES);
	const int64_t until_sec =
		shelf->now_sec + DAY_SEC + BACKUP_RETENTION_HELD_SEC;

	shelf->now_sec += 34 * 365 * DAY_SEC;
	for (int day = 1; day <= 8; day++) {
		run_days(shelf, 1, TREE_BYTES);
		assert_int_equal(
			backup_retention_hold_end(shelf->items, shelf->count,
						  until_sec, shelf->now_sec,
						  DAY_SEC) > shelf->now_sec,
			day < 7);
	}
}

/* Three periods of each kind have a backup before the jump, and two after it.
 */
static void a_jump_of_the_date_costs_one_backup_of_each_kind(void **state)
{
	(void)state;
	for (int years = -34; years <= 34; years += 68) {
		struct shelf *shelf = begin((struct backup_retention){
			.newest = 1, .periods = {0, 3, 3, 3, 3}});

		run_days(shelf, 800, TREE_BYTES);
		const struct shelf before = *shelf;

		shelf->now_sec += (int64_t)years * 365 * DAY_SEC;
		run_days(shelf, 1, TREE_BYTES);
		for (enum schedule_kind kind = SCHEDULE_DAILY;
		     kind < SCHEDULE_KINDS; kind++) {
			const int64_t last_sec =
				schedule_period_start(kind, before.now_sec);
			const int64_t other_sec =
				schedule_period_start(kind, last_sec - 1);
			int found = 0;

			for (size_t i = 0; i < shelf->count; i++) {
				const int64_t start_sec = schedule_period_start(
					kind, shelf->items[i].made_sec);

				found |= (start_sec == last_sec) |
					 (start_sec == other_sec) << 1;
			}
			assert_int_equal(found, 3);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_hold_lasts_for_a_week_of_backups_at_any_date),
		cmocka_unit_test(
			a_jump_of_the_date_costs_one_backup_of_each_kind),
		cmocka_unit_test(the_work_of_an_incomplete_backup_stays),
		cmocka_unit_test(a_count_alone_keeps_whole_chains),
		cmocka_unit_test(weeks_and_months_cost_one_file_each),
		cmocka_unit_test(a_wrong_clock_costs_no_period),
		cmocka_unit_test(
			a_successor_begins_a_chain_and_leaves_the_others),
		cmocka_unit_test(
			shrinking_is_told_before_the_large_backup_expires),
		cmocka_unit_test(old_months_do_not_prolong_the_warning),
		cmocka_unit_test(losing_most_names_is_shrinking_too),
		cmocka_unit_test(histories_keep_what_is_asked_and_no_more),
		cmocka_unit_test(damaged_backups_displace_no_sound_ones),
		cmocka_unit_test(
			the_forecast_names_the_run_that_removes_a_backup),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
