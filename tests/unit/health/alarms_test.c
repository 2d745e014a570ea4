/* When a fault becomes an alarm, and when that ends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "health/alarms.h"
#include "health/findings.h"

static struct alarms alarms;
static struct collect_nodes nodes;
static struct verdict verdict;
static int64_t now_ns;
static int begins, ends;

static int reset(void **state)
{
	(void)state;
	alarms = (struct alarms){};
	nodes = (struct collect_nodes){};
	verdict = (struct verdict){.has_topics = true};
	begins = ends = 0;
	return 0;
}

static struct verdict_fault *add(enum fault_code code, const char *node)
{
	struct verdict_fault *fault = &verdict.faults[verdict.fault_count++];

	*fault = (struct verdict_fault){.code = code, .effect = "effect"};
	SAY(fault->node, "%s", node);
	SAY(fault->next, "repair %s", node);
	return fault;
}

static void check_after(int64_t step_ns)
{
	nodes.wall_ns = now_ns += step_ns;
	alarms_check(&alarms, &nodes, &verdict, now_ns);
	for (size_t i = 0; i < ALARMS_MAX; i++) {
		begins += alarms.alarm[i].has_changed && alarms.alarm[i].is_on;
		ends += alarms.alarm[i].has_changed && !alarms.alarm[i].is_on;
	}
}

static void pass(int seconds)
{
	for (int i = 0; i < seconds; i += 3)
		check_after(3 * NS_PER_SEC);
}

static void flap(enum fault_code code, int down_sec, int up_sec, int times)
{
	for (int i = 0; i < times; i++) {
		add(code, "n3");
		pass(down_sec);
		verdict.fault_count = 0;
		pass(up_sec);
	}
}

static void a_lasting_fault_begins_and_ends_once(void **state)
{
	(void)state;
	add(FAULT_NODE_DOWN, "n3");
	const int64_t first_ns = now_ns + 3 * NS_PER_SEC;

	pass(30);
	assert_int_equal(begins, 1);
	assert_false(alarms_are_in_doubt(&alarms));
	pass(3600);
	verdict.fault_count = 0;
	pass(18);
	assert_true(begins == 1 && ends == 1);
	assert_int_equal(alarms.alarm[0].began_wall_ns, first_ns);
	assert_int_equal(alarms.alarm[0].ended_wall_ns,
			 first_ns + 3630 * NS_PER_SEC);
	pass(7300);
	assert_null(alarms_find(&alarms, FAULT_NODE_DOWN, "n3"));
}

static void a_rolling_restart_is_no_alarm(void **state)
{
	char name[8];

	(void)state;
	for (int n = 1; n <= 9; n++) {
		SAY(name, "n%d", n);
		add(FAULT_NODE_DOWN, name);
		pass(21);
		verdict.fault_count = 0;
		add(FAULT_DAEMON_RESTARTED, name);
		pass(30);
		verdict.fault_count = 0;
	}
	assert_int_equal(begins, 0);
}

static void a_pause_of_the_checker_proves_nothing(void **state)
{
	(void)state;
	add(FAULT_NO_QUORUM, "");
	pass(3);
	check_after(3600 * NS_PER_SEC);
	assert_int_equal(begins, 0);
}

static void mutes_and_consequences_are_only_for_the_log(void **state)
{
	(void)state;
	add(FAULT_NODE_DOWN, "n3")->muted = true;
	add(FAULT_LINK_DOWN, "n3")->is_consequence = true;
	pass(600);
	assert_int_equal(begins, 0);
	alarms.takes_all = true;
	pass(30);
	assert_int_equal(begins, 2);
}

static void a_mute_or_a_cause_does_not_end_an_alarm(void **state)
{
	struct verdict_fault *fault = add(FAULT_DISK_FULL, "n3");

	(void)state;
	pass(30);
	fault->muted = fault->is_consequence = true;
	fault->next[0] = '\0';
	pass(600);
	assert_true(begins == 1 && ends == 0);
	assert_string_equal(alarms.alarm[0].next, "repair n3");
}

static void the_stages_of_one_failure_are_one_alarm(void **state)
{
	struct verdict_fault *fault = add(FAULT_NODE_SILENT, "n3");

	(void)state;
	pass(15);
	fault->code = FAULT_NODE_DOWN;
	pass(15);
	assert_int_equal(begins, 1);
	fault->code = FAULT_NODE_SILENT;
	pass(600);
	assert_true(begins == 1 && ends == 0);
}

static void a_fault_out_of_sight_has_not_ended(void **state)
{
	(void)state;
	add(FAULT_DISK_FULL, "n3");
	pass(30);
	verdict.fault_count = 0;
	collect_add_node(&nodes, "n3", ""); /* no daemon has answered */
	pass(600);
	nodes.count = 0;
	verdict.has_topics = false;
	pass(600);
	verdict.has_topics = true;
	verdict.faults_dropped = 1;
	pass(600);
	assert_int_equal(ends, 0);
	verdict.faults_dropped = 0;
	pass(18);
	assert_int_equal(ends, 1);
}

static void a_flapping_link_is_told_but_does_not_flood(void **state)
{
	static const int periods[][2] = {{6, 12},   {30, 21},  {45, 45},
					 {60, 120}, {30, 600}, {120, 1800}};

	for (size_t i = 0; i < sizeof(periods) / sizeof(periods[0]); i++) {
		reset(state);
		flap(FAULT_LINK_DOWN, periods[i][0], periods[i][1],
		     86400 / (periods[i][0] + periods[i][1]));
		assert_in_range(begins, 1, 6);
		pass(3606);
		assert_int_equal(ends, begins);
	}
}

static void a_fault_that_stays_worse_begins_again(void **state)
{
	struct verdict_fault *fault = add(FAULT_DATA_LOST, "");

	(void)state;
	fault->weight = 2;
	pass(30);
	fault->weight = 3;
	pass(21);
	fault->weight = 2;
	pass(600);
	assert_int_equal(begins, 1);
	fault->weight = 3;
	pass(30);
	assert_int_equal(begins, 2);
	for (int minute = 0; minute < 1440; minute++, fault->weight++)
		pass(60);
	pass(3606);
	assert_in_range(begins, 3, 5);
	assert_int_equal(alarms.alarm[0].weight, fault->weight);
}

static void a_lost_majority_is_one_alarm(void **state)
{
	(void)state;
	add(FAULT_NODE_DOWN, "n2");
	add(FAULT_NODE_SILENT, "n3");
	add(FAULT_NO_QUORUM, "");
	verdict.exit = CLI_NO_QUORUM;
	pass(600);
	assert_int_equal(begins, 1);
	assert_string_equal(alarms.alarm[0].fault, "; no answer from n2, n3");
	verdict.fault_count = 1;
	verdict.exit = CLI_FAILED;
	pass(30);
	assert_true(begins == 2 && ends == 1);
}

static void only_a_backup_ends_a_failure_of_backups(void **state)
{
	(void)state;
	add(FAULT_BACKUP_FAILING, "n1");
	pass(30);
	verdict.fault_count = 0;
	verdict.awaits_backup = true;
	pass(600);
	assert_int_equal(ends, 0);
	verdict.awaits_backup = false;
	pass(18);
	assert_int_equal(ends, 1);
}

static void ended_alarms_make_room_for_new_ones(void **state)
{
	char name[8];

	(void)state;
	for (int i = 0; i < ALARMS_MAX + 10; i++) {
		SAY(name, "n%d", i);
		add(FAULT_NODE_DOWN, name);
		pass(30);
		verdict.fault_count = 0;
	}
	assert_int_equal(begins, ALARMS_MAX + 10);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, reset)
	const struct CMUnitTest tests[] = {
		TEST(a_lasting_fault_begins_and_ends_once),
		TEST(a_rolling_restart_is_no_alarm),
		TEST(a_pause_of_the_checker_proves_nothing),
		TEST(mutes_and_consequences_are_only_for_the_log),
		TEST(a_mute_or_a_cause_does_not_end_an_alarm),
		TEST(the_stages_of_one_failure_are_one_alarm),
		TEST(a_fault_out_of_sight_has_not_ended),
		TEST(a_flapping_link_is_told_but_does_not_flood),
		TEST(a_fault_that_stays_worse_begins_again),
		TEST(a_lost_majority_is_one_alarm),
		TEST(only_a_backup_ends_a_failure_of_backups),
		TEST(ended_alarms_make_room_for_new_ones),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
