/* Rates from two answers, and the tables that show them. */
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "client/cli/status/top_rates.h"
#include "common/units.h"
#include "proto/activity.h"

/* The answer of one storaged with one client. */
struct answer {
	struct collect_nodes nodes;
	DistributedFs__ControlReply reply;
	DistributedFs__StorageStatus status;
	DistributedFs__Activity activity;
	DistributedFs__Durations durations;
	DistributedFs__ClientActivity client, *clients;
	DistributedFs__RequestTotals writes;
	struct latency latency;
};

static struct answer before, now;
static struct top_table tables[TOP_KINDS];

static void add_writes(struct answer *answer, int count, int64_t each_ns)
{
	for (int i = 0; i < count; i++)
		latency_add(&answer->latency, each_ns);
	activity_begin();
	answer->durations = *activity_durations(&answer->latency);
	answer->status.writes = answer->writes.count = answer->latency.count;
	answer->writes.sum_ns = answer->latency.sum_ns;
}

static void make_answer(struct answer *answer, int64_t raw_ns)
{
	*answer = (struct answer){
		.nodes = {.node = {{.name = "n1", .storage = &answer->reply}},
			  .count = 1},
		.reply = {.storage = &answer->status,
			  .activity = &answer->activity},
		.activity = {.raw_ns = raw_ns,
			     .write = &answer->durations,
			     .clients = &answer->clients,
			     .n_clients = 1},
		.client = {.name = (char *)"a\033[2J",
			   .writes = &answer->writes},
		.clients = &answer->client,
	};
	add_writes(answer, 100, NS_PER_SEC);
}

/* 100 slow writes long ago; 20 fast ones in the last 2 s. */
static void set_scene(void)
{
	for (enum top_kind kind = 0; kind < TOP_KINDS; kind++) {
		top_table_fini(&tables[kind]);
		top_table_init(&tables[kind], kind);
	}
	make_answer(&before, NS_PER_SEC);
	make_answer(&now, 3 * NS_PER_SEC);
	add_writes(&now, 20, 1000);
}

/* The questions were 4 s apart. -1: not known. */
static long shown(enum top_kind kind, enum top_field field)
{
	top_rates(&before.nodes, &now.nodes, 4 * NS_PER_SEC, tables);
	assert_int_equal(tables[kind].count, 1);
	return lround(fmax(tables[kind].rows[0].number[field], -1));
}

static void only_the_interval_counts_by_the_daemons_clock(void **state)
{
	(void)state;
	set_scene();
	assert_int_equal(shown(TOP_NODES, TOP_WRITES), 10);
	assert_int_equal(shown(TOP_NODES, TOP_WRITE_P99), 1024);
	assert_int_equal(shown(TOP_NODES, TOP_READS), 0);
	assert_int_equal(shown(TOP_NODES, TOP_READ_P99), -1);
	assert_int_equal(shown(TOP_CLIENTS, TOP_WRITE_MEAN), 1000);
	assert_string_equal(tables[TOP_CLIENTS].rows[0].text[TOP_NAME],
			    "a?[2J");
}

static void a_restart_counts_from_zero_though_totals_grew(void **state)
{
	(void)state;
	set_scene();
	now.activity.instance++;
	assert_int_equal(shown(TOP_NODES, TOP_WRITES), 30);
	assert_int_equal(shown(TOP_CLIENTS, TOP_WRITES), 30);
}

static void one_answer_gives_no_rates(void **state)
{
	(void)state;
	set_scene();
	before.nodes.node[0].storage = NULL;
	assert_int_equal(shown(TOP_NODES, TOP_WRITES), -1);
	assert_int_equal(shown(TOP_NODES, TOP_WRITE_P99), -1);
	assert_int_equal(tables[TOP_CLIENTS].count, 0);
}

static void rows_are_sorted_scaled_and_cut(void **state)
{
	const struct top_window window = {.rows = 9, .width = 21};
	struct top_table *table = &tables[TOP_NODES];
	char text[256] = "";
	FILE *out = fmemopen(text, sizeof(text), "w");

	(void)state;
	set_scene();
	top_table_add(table, "n1");
	top_table_add(table, "n10")->number[TOP_READS] = 0;
	top_table_add(table, "n2")->number[TOP_READS] = 0;
	top_table_add(table, "n3")->number[TOP_READS] = 999.6;
	assert_false(top_table_choose(table, "cpu"));
	assert_true(top_table_choose(table, "r"));
	top_table_sort(table);
	top_table_print(table, &window, out);
	fclose(out);
	assert_string_equal(text, "NODE STATE   R/s\n"
				  "n3   -      1.0k\n"
				  "n2   -         0\n"
				  "n10  -         0\n"
				  "n1   -         -\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_interval_counts_by_the_daemons_clock),
		cmocka_unit_test(a_restart_counts_from_zero_though_totals_grew),
		cmocka_unit_test(one_answer_gives_no_rates),
		cmocka_unit_test(rows_are_sorted_scaled_and_cut),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
