/* The points behind the page's charts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

#include "services/monitor/trend.h"

static struct trend trend;
static struct collect_nodes nodes;
static DistributedFs__StorageStatus storage;
static DistributedFs__TimesyncPeer peer;
static int64_t raw_ns;

/* n1 measures the clock of n2, whose storaged answers. */
static int set_up(void **state)
{
	static DistributedFs__TimesyncPeer *peers[] = {&peer};
	static DistributedFs__TimesyncStatus clock = {.node = "n1",
						      .quality = "SYNCED",
						      .bound_ns = 55,
						      .n_peers = 1,
						      .peers = peers};
	static DistributedFs__ControlReply reply = {.timesync = &clock,
						    .storage = &storage};

	(void)state;
	memset(&trend, 0, sizeof(trend));
	peer = (DistributedFs__TimesyncPeer){.name = "n2"};
	nodes = (struct collect_nodes){
		.node = {{.name = "n1", .timesync = &reply},
			 {.name = "n2", .storage = &reply}},
		.count = 2,
	};
	return 0;
}

static void add(uint64_t writes, int64_t after_ns)
{
	storage.writes = writes;
	raw_ns += after_ns;
	trend_add(&trend, &nodes, raw_ns);
}

static bool prints(const char *part)
{
	static char text[1 << 18];
	FILE *out = fmemopen(text, sizeof(text), "w");
	struct json json;

	assert_non_null(out);
	json_init(&json, out);
	trend_print(&trend, raw_ns, &json);
	assert_int_equal(fclose(out), 0);
	return strstr(text, part) != NULL;
}

static void a_claim_is_an_offset_and_silence_a_gap(void **state)
{
	(void)state;
	peer.reach = 1;
	peer.claims = true;
	peer.offset_ns = -10;
	peer.delay_ns = 7;
	nodes.node[1].timesync = nodes.node[0].timesync;
	add(0, TREND_STEP_NS);
	peer.reach = 4;
	nodes.node[1].timesync = NULL;
	add(0, TREND_STEP_NS);
	assert_true(prints("\"n2\":{\"offset_ns\":[-10,null],"
			   "\"bound_ns\":[55,null],\"rtt_ns\":[7,null]"));
}

static void frequent_surveys_add_no_points(void **state)
{
	(void)state;
	add(1, 0);
	add(2, TREND_STEP_NS - 1);
	add(3, 1);
	assert_true(prints("\"writes\":[1,3]"));
}

static void a_full_ring_drops_the_oldest_points(void **state)
{
	(void)state;
	for (uint64_t i = 0; i <= TREND_POINTS; i++)
		add(i, TREND_STEP_NS);
	nodes.count = 1;
	add(0, TREND_STEP_NS);
	assert_true(prints("\"writes\":[2,3,"));
	assert_true(prints(",400,null]"));
}

static void a_new_node_inherits_no_points(void **state)
{
	(void)state;
	for (int i = 0; i < CONFIG_NODES_MAX; i++) {
		nodes.node[1].name[1] = (char)('a' + i);
		add(i == 0 ? 77 : 1, TREND_STEP_NS);
	}
	assert_true(prints("\"n1\"") && prints("\"nb\"") && prints("\"ni\""));
	assert_false(prints("\"na\"") || prints("77"));
}

static void latency_is_of_the_requests_since_the_last_point(void **state)
{
	struct latency all = {.count = 0};
	DistributedFs__Durations durations = {.n_counts = LATENCY_BUCKETS,
					      .counts = all.in_bucket};
	DistributedFs__Activity activity = {.instance = 1, .write = &durations};

	(void)state;
	nodes.node[1].storage->activity = &activity;
	latency_add(&all, NS_PER_SEC);
	add(0, TREND_STEP_NS);
	latency_add(&all, 1000);
	add(0, TREND_STEP_NS);
	add(0, TREND_STEP_NS);
	activity.instance++;
	latency_add(&all, 1000);
	add(0, TREND_STEP_NS);
	nodes.node[1].storage->activity = NULL;
	assert_true(prints("\"write_p99_ns\":[null,1024,null,null]"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_claim_is_an_offset_and_silence_a_gap,
				       set_up),
		cmocka_unit_test_setup(
			latency_is_of_the_requests_since_the_last_point,
			set_up),
		cmocka_unit_test_setup(frequent_surveys_add_no_points, set_up),
		cmocka_unit_test_setup(a_full_ring_drops_the_oldest_points,
				       set_up),
		cmocka_unit_test_setup(a_new_node_inherits_no_points, set_up),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
