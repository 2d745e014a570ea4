/* Which work is a burst, with commits of 1, 10, 50 and 200 ms (H19). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "client/mount/core/deleg_bursts.h"
#include "common/units.h"

#define KEY 7u
#define DIR 2u

static struct burst_runs runs;
static int64_t now_ns, cost_ns;
static uint64_t ino = 100, description;
static bool sweeps;	/* the program has the directory open */
static uint32_t waited; /* changes outside a burst */
static bool was_burst;

static void note(struct command command)
{
	deleg_bursts_note(&runs, KEY, &command, description, cost_ns, now_ns);
	if (sweeps)
		deleg_bursts_note_sweep(&runs, KEY, now_ns);
	if (deleg_bursts_changes(&runs, KEY, now_ns) > 0) {
		was_burst = true;
		return;
	}
	waited++;
	now_ns += cost_ns;
}

static struct bytes bytes_of(const char *name)
{
	return (struct bytes){(const uint8_t *)name, strlen(name)};
}

static void change_name(enum command_op op, const char *name)
{
	note((struct command){.op = op, .ino = DIR, .name = bytes_of(name)});
}

static void change_file(enum command_op op)
{
	note((struct command){.op = op, .ino = ino});
}

static void make_file(const char *name)
{
	ino++;
	description++;
	change_name(COMMAND_CREATE, name);
	change_file(COMMAND_WRITE);
}

static void make_new_file(void)
{
	char name[32];

	snprintf(name, sizeof(name), "%llu", (unsigned long long)ino);
	make_file(name);
}

static void move(const char *from, const char *to)
{
	note((struct command){.op = COMMAND_RENAME,
			      .ino = DIR,
			      .name = bytes_of(from),
			      .target = DIR,
			      .target_name = bytes_of(to)});
}

/* As :wq of vim. */
static void save(void)
{
	make_file("4913");
	change_name(COMMAND_UNLINK, "4913");
	move("text", "text~");
	make_file("text");
	change_file(COMMAND_SETATTR);
	change_file(COMMAND_SETXATTR);
	change_name(COMMAND_UNLINK, "text~");
	make_file(".viminfo.tmp");
	change_name(COMMAND_UNLINK, ".viminfo");
	move(".viminfo.tmp", ".viminfo");
	change_name(COMMAND_UNLINK, ".text.swp");
}

static void date_file(void)
{
	note((struct command){.op = COMMAND_SETATTR,
			      .ino = ino,
			      .set_mask = COMMAND_SET_MTIME});
}

/* The backup gets the time of the original, which is then overwritten. */
static void save_in_place(void)
{
	make_file("text~");
	date_file();
	date_file();
	ino++;
	change_file(COMMAND_SETATTR);
	change_file(COMMAND_WRITE);
	change_name(COMMAND_UNLINK, "text~");
}

/* As tar -x by root. */
static void extract_file(void)
{
	make_new_file();
	date_file();
	change_file(COMMAND_SETATTR);
	change_file(COMMAND_SETATTR);
}

static void lock(void)
{
	make_file("index.lock");
	move("index.lock", "index");
}

static void make_and_remove(void)
{
	change_name(COMMAND_CREATE, "journal");
	change_name(COMMAND_UNLINK, "journal");
}

static void remove_old_file(void)
{
	char name[32];

	snprintf(name, sizeof(name), "%llu", (unsigned long long)ino++);
	change_name(COMMAND_UNLINK, name);
}

static void make_and_link_unnamed(void)
{
	deleg_bursts_end(&runs, KEY);
	make_new_file();
}

static void log_line(void)
{
	description++;
	change_file(COMMAND_WRITE);
}

static void write_large_file(void)
{
	make_new_file();
	for (int i = 0; i < 1000; i++) {
		change_file(COMMAND_WRITE);
		now_ns += 10 * NS_PER_MS;
	}
}

static const int64_t costs_ms[] = {1, 10, 50, 200};
#define COSTS (sizeof(costs_ms) / sizeof(costs_ms[0]))

static bool is_burst(void (*work)(void), int64_t cost_ms, int64_t pause_ms)
{
	runs = (struct burst_runs){0};
	now_ns = NS_PER_SEC;
	cost_ns = cost_ms * NS_PER_MS;
	was_burst = false;
	waited = 0;
	for (int i = 0; i < 200; i++) {
		work();
		now_ns += pause_ms * NS_PER_MS;
	}
	return was_burst;
}

static void saves_locks_logs_and_large_files_are_no_burst(void **state)
{
	(void)state;
	for (size_t i = 0; i < COSTS; i++) {
		assert_false(is_burst(save, costs_ms[i], 1500));
		assert_false(is_burst(save_in_place, costs_ms[i], 1500));
		assert_false(is_burst(lock, costs_ms[i], 1500));
		assert_false(is_burst(log_line, costs_ms[i], 1500));
		assert_false(is_burst(write_large_file, costs_ms[i], 0));
	}
}

static void a_copy_waits_for_50_ms_or_four_files(void **state)
{
	(void)state;
	for (size_t i = 0; i < COSTS; i++) {
		assert_true(is_burst(make_new_file, costs_ms[i], 0));
		assert_int_equal(waited, costs_ms[i] == 1 ? 50 : 8);
	}
}

static void a_copy_with_times_waits_for_50_ms_or_its_second_file(void **state)
{
	(void)state;
	for (size_t i = 0; i < COSTS; i++) {
		assert_true(is_burst(extract_file, costs_ms[i], 0));
		assert_int_equal(waited, costs_ms[i] == 1 ? 50 : 7);
	}
}

static void a_loop_on_one_name_is_a_burst(void **state)
{
	(void)state;
	assert_true(is_burst(make_and_remove, 10, 0));
	assert_int_equal(waited, 23);
	assert_true(is_burst(make_and_remove, 0, 0));
	assert_int_equal(waited, DELEG_BURST_CERTAIN - 1);
}

static void appends_in_a_loop_wait_for_50_ms_or_four_lines(void **state)
{
	(void)state;
	assert_true(is_burst(log_line, 1, 0));
	assert_int_equal(waited, 50);
	assert_true(is_burst(log_line, 50, 0));
	assert_int_equal(waited, 4);
}

static void removals_in_an_open_directory_wait_once(void **state)
{
	(void)state;
	sweeps = true;
	for (size_t i = 0; i < COSTS; i++) {
		assert_true(is_burst(remove_old_file, costs_ms[i], 0));
		assert_int_equal(waited, 1);
		assert_false(is_burst(remove_old_file, costs_ms[i], 1500));
	}
	sweeps = false;
}

static void a_run_that_is_ended_begins_anew(void **state)
{
	(void)state;
	assert_false(is_burst(make_and_link_unnamed, 10, 0));
}

static void a_build_is_a_burst_if_commits_slow_it_down(void **state)
{
	(void)state;
	assert_false(is_burst(make_new_file, 1, 300));
	assert_true(is_burst(make_new_file, 10, 300));
	assert_true(is_burst(make_new_file, 50, 900));
}

static void one_late_commit_hardly_changes_the_cost(void **state)
{
	(void)state;
	assert_int_equal(deleg_bursts_cost_ns(0, NS_PER_MS), NS_PER_MS);
	assert_in_range(deleg_bursts_cost_ns(NS_PER_MS, 30 * NS_PER_SEC),
			NS_PER_MS + 1, 2 * NS_PER_MS);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(saves_locks_logs_and_large_files_are_no_burst),
		cmocka_unit_test(a_copy_waits_for_50_ms_or_four_files),
		cmocka_unit_test(
			a_copy_with_times_waits_for_50_ms_or_its_second_file),
		cmocka_unit_test(a_loop_on_one_name_is_a_burst),
		cmocka_unit_test(
			appends_in_a_loop_wait_for_50_ms_or_four_lines),
		cmocka_unit_test(removals_in_an_open_directory_wait_once),
		cmocka_unit_test(a_run_that_is_ended_begins_anew),
		cmocka_unit_test(a_build_is_a_burst_if_commits_slow_it_down),
		cmocka_unit_test(one_late_commit_hardly_changes_the_cost),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
