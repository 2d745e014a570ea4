/* Episodes of faults, through restarts and damaged files. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "health/fault_history.h"

static struct place {
	char dir[32];
	char file[64];
} run, data;
static struct fault_history *history;

static void make_place(struct place *place)
{
	char dir[] = "/tmp/raftfs-history.XXXXXX";

	assert_non_null(mkdtemp(dir));
	snprintf(place->dir, sizeof(place->dir), "%s", dir);
	snprintf(place->file, sizeof(place->file), "%s/" FAULT_HISTORY_FILE,
		 dir);
}

static int setup(void **state)
{
	(void)state;
	make_place(&run);
	make_place(&data);
	history = fault_history_open(run.dir, data.dir);
	return history == NULL;
}

static int teardown(void **state)
{
	(void)state;
	fault_history_free(history);
	return unlink(run.file) || unlink(data.file) || rmdir(run.dir) ||
	       rmdir(data.dir);
}

/* Each letter is a node whose disk is full. */
static void record(const char *nodes, int64_t wall_ns)
{
	struct verdict verdict = {.fault_count = strlen(nodes)};

	for (size_t i = 0; i < verdict.fault_count; i++) {
		verdict.faults[i].code = FAULT_DISK_FULL;
		verdict.faults[i].node[0] = nodes[i];
		memset(verdict.faults[i].fault, 'x', VERDICT_TEXT_MAX - 1);
	}
	fault_history_record(history, &verdict, wall_ns);
}

/* Check the length and the beginning of the history, as a reader sees it. */
static void expect(size_t count, const char *begins)
{
	struct fault_history *copy = fault_history_read(run.dir);
	const struct fault_episode *episode;
	char text[8192] = "";
	size_t i;

	assert_non_null(copy);
	for (i = 0; (episode = fault_history_at(copy, i)) != NULL; i++)
		snprintf(text + strlen(text), 30, "%c %d-%d ", episode->node[0],
			 (int)episode->began_wall_ns,
			 (int)episode->ended_wall_ns);
	fault_history_free(copy);
	text[strlen(begins)] = '\0';
	assert_string_equal(text, begins);
	assert_int_equal(i, count);
}

static void restart(void)
{
	fault_history_free(history);
	history = fault_history_open(run.dir, data.dir);
}

static void a_fault_is_one_episode_while_it_lasts(void **state)
{
	(void)state;
	record("a", 1);
	record("ab", 2);
	record("b", 3);
	record("ab", 4);
	expect(3, "a 1-3 b 2-0 a 4-0 ");
}

static void episodes_outlive_a_reboot(void **state)
{
	(void)state;
	record("ab", 1);
	assert_int_equal(unlink(run.file), 0);
	restart();
	record("bc", 5);
	expect(3, "a 1-5 b 1-0 c 5-0 ");
}

static void a_damaged_record_is_skipped_and_restored(void **state)
{
	int fd = open(run.file, O_WRONLY);

	(void)state;
	record("ab", 1);
	assert_int_equal(pwrite(fd, "?", 1, 17), 1);
	close(fd);
	expect(1, "b 1-0 ");
	restart();
	expect(2, "a 1-0 b 1-0 ");
}

static void a_full_history_keeps_the_faults_that_last(void **state)
{
	(void)state;
	for (int i = 1; i <= FAULT_HISTORY_MAX + 1; i++)
		record(i % 2 != 0 ? "ab" : "ac", i);
	expect(FAULT_HISTORY_MAX, "a 1-0 b 3-4 c 4-5 ");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_fault_is_one_episode_while_it_lasts),
		TEST(episodes_outlive_a_reboot),
		TEST(a_damaged_record_is_skipped_and_restored),
		TEST(a_full_history_keeps_the_faults_that_last),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
