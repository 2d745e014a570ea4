/* Five hosts with one program each, in steps of a second. Their clocks have
 * nothing in common. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "client/cli/alarm/alarm_message.h"
#include "client/cli/alarm/alarm_state.h"
#include "health/findings.h"
#include "proto/alarm_status.h"
#include "supervisor/alarm_report.h"

#define HOSTS 5

static struct host {
	struct alarm_state state;
	char name[4];
	int64_t boot_ns; /* is added to the true time */
	int64_t asked_ns;
	int phase;
	bool is_off, is_alone, is_blind, fails;
	DistributedFs__AlarmStatus *report;
	int64_t reported_sec;
} hosts[HOSTS];

static int64_t now_sec;
static bool has_fault;
static uint64_t weight;
static char told[256]; /* such as "B1E2": the event, and the sender */
static int64_t told_sec;

static int64_t clock_of(const struct host *host)
{
	return host->boot_ns + now_sec * NS_PER_SEC;
}

static int drop_reports(void **state)
{
	(void)state;
	for (int i = 0; i < HOSTS; i++) {
		if (hosts[i].report != NULL)
			distributed_fs__alarm_status__free_unpacked(
				hosts[i].report, NULL);
		hosts[i].report = NULL;
	}
	return 0;
}

static int reset(void **state)
{
	drop_reports(state);
	for (int i = 0; i < HOSTS; i++) {
		hosts[i] = (struct host){.boot_ns = (1 + random() % 1000000) *
						    NS_PER_SEC,
					 .phase = (int)(random() % 3)};
		SAY(hosts[i].name, "n%d", i + 1);
		SAY(hosts[i].state.relay[0].name, "mail");
	}
	has_fault = false;
	told[0] = '\0';
	return 0;
}

static void check(struct host *host)
{
	static DistributedFs__ControlReply replies[HOSTS];
	static DistributedFs__SupervisorStatus statuses[HOSTS];
	static struct collect_nodes nodes;
	static struct verdict verdict = {
		.has_topics = true,
		.faults = {{FAULT_DISK_FULL, "n9", .effect = "effect"}}};

	nodes.count = 0;
	collect_add_node(&nodes, host->name, "");
	for (int i = 0; i < HOSTS; i++) {
		struct host *other = &hosts[i];

		if (other == host || other->is_off || other->is_alone ||
		    host->is_alone || other->report == NULL)
			continue;
		other->report->age_ns =
			(now_sec - other->reported_sec) * NS_PER_SEC;
		statuses[i].alarms = other->report;
		replies[i].supervisor = &statuses[i];
		collect_add_node(&nodes, other->name, "");
		nodes.node[nodes.count - 1].supervisor = &replies[i];
	}
	host->asked_ns = clock_of(host);
	verdict.faults[0].weight = weight;
	verdict.fault_count = has_fault && !host->is_blind;
	alarms_check(&host->state.alarms, &nodes, &verdict, host->asked_ns);
	relay_hear(host->state.relay, &host->state.alarms, &nodes,
		   host->asked_ns);
}

static void deliver(struct host *host)
{
	struct relay *relay = host->state.relay;
	const struct relay_message message = relay_next(
		relay, &host->state.alarms, host->asked_ns, clock_of(host));

	if (message.event == RELAY_NOTHING)
		return;
	relay_note(relay, &message, host->fails ? "failed" : "",
		   clock_of(host));
	if (host->fails)
		return;
	SAY_MORE(told, "%c%c", " BET"[message.event], host -> name[1]);
	told_sec = now_sec;
}

static void report(struct host *host)
{
	uint8_t image[ALARM_STATUS_BYTES_MAX];
	const size_t bytes = distributed_fs__alarm_status__pack(
		alarm_state_report(&host->state, clock_of(host)), image);

	if (host->report != NULL)
		distributed_fs__alarm_status__free_unpacked(host->report, NULL);
	host->report = distributed_fs__alarm_status__unpack(NULL, bytes, image);
	host->reported_sec = now_sec;
}

static void pass(int seconds)
{
	for (int n = 0; n < seconds * HOSTS; n++) {
		struct host *host = &hosts[n % HOSTS];

		now_sec += n % HOSTS == 0;
		if (host->is_off)
			continue;
		if (now_sec % 3 == host->phase)
			check(host);
		deliver(host);
		report(host);
	}
}

static void turn_fault(bool is_on, int seconds)
{
	has_fault = is_on;
	pass(seconds);
}

static void reboot(struct host *host, int seconds)
{
	char path[] = "/tmp/raftfs-relay.XXXXXX";

	close(mkstemp(path));
	assert_true(alarm_state_save(&host->state, path, clock_of(host),
				     now_sec * NS_PER_SEC));
	host->is_off = true;
	pass(seconds);
	host->state = (struct alarm_state){};
	host->boot_ns = NS_PER_SEC - now_sec * NS_PER_SEC;
	alarm_state_load(&host->state, path, clock_of(host),
			 now_sec * NS_PER_SEC);
	host->is_off = false;
	check(host);
	unlink(path);
}

static void the_first_host_tells_each_message(void **state)
{
	(void)state;
	turn_fault(true, 600);
	turn_fault(false, 600);
	turn_fault(true, 600);
	assert_string_equal(told, "B1E1B1");
}

static void one_host_tells_that_a_fault_is_worse(void **state)
{
	(void)state;
	turn_fault(true, 600);
	weight++;
	pass(600);
	reboot(&hosts[0], 60);
	pass(600);
	turn_fault(false, 600);
	assert_string_equal(told, "B1B1E1");
}

static void another_host_ends_what_a_lost_one_began(void **state)
{
	(void)state;
	turn_fault(true, 60);
	hosts[0].is_off = true;
	turn_fault(false, 60);
	hosts[0].is_off = false;
	pass(600);
	assert_string_equal(told, "B1E2");
}

static void a_reboot_repeats_and_omits_nothing(void **state)
{
	(void)state;
	for (int i = 1; i < HOSTS; i++)
		hosts[i].is_off = true;
	turn_fault(true, 60);
	reboot(&hosts[0], 300);
	pass(600);
	has_fault = false;
	reboot(&hosts[0], 300);
	pass(600);
	assert_string_equal(told, "B1E1");
}

static void a_watcher_that_keeps_restarting_still_tells(void **state)
{
	(void)state;
	for (int i = 1; i < HOSTS; i++)
		hosts[i].is_off = true;
	has_fault = true;
	for (int i = 0; i < 10; i++) {
		reboot(&hosts[0], 1);
		pass(4);
	}
	assert_string_equal(told, "B1");
}

static void the_third_host_still_tells_within_a_minute(void **state)
{
	(void)state;
	hosts[0].is_blind = hosts[1].fails = true;
	hosts[3].is_off = hosts[4].is_off = true;
	turn_fault(true, 55);
	assert_string_equal(told, "B3");
}

static void a_failing_program_is_tried_until_it_works(void **state)
{
	(void)state;
	hosts[0].fails = true;
	turn_fault(true, 3600);
	assert_string_equal(told, "B2");
	assert_string_equal(hosts[0].state.relay->failure, "failed");
	hosts[0].fails = false;
	pass(301);
	assert_string_equal(told, "B2T1");
	assert_string_equal(hosts[0].state.relay->failure, "");
}

static void a_fault_that_nobody_could_tell_is_told_late(void **state)
{
	(void)state;
	for (int i = 0; i < HOSTS; i++)
		hosts[i].fails = true;
	turn_fault(true, 600);
	turn_fault(false, 600);
	hosts[3].fails = false;
	pass(900);
	assert_string_equal(told, "B4E4");
}

static void hosts_that_disagree_do_not_answer_each_other(void **state)
{
	(void)state;
	turn_fault(true, 60);
	hosts[0].is_blind = true;
	pass(7000);
	assert_string_equal(told, "B1E1B2");
	turn_fault(false, 600);
	assert_string_equal(told, "B1E1B2E2");
}

static void a_new_program_gets_only_present_faults(void **state)
{
	struct host *host = &hosts[0];

	(void)state;
	turn_fault(true, 60);
	turn_fault(false, 60);
	*host->state.relay =
		(struct relay){.name = "pager", .since_ns = clock_of(host)};
	pass(600);
	assert_string_equal(told, "B1E1");
}

/* One host always works. The owner hears of each change within a minute, the
 * last message is true, and all fall silent. */
static void random_outages_lose_no_message(void **state)
{
	for (unsigned int seed = 1; seed <= 40; seed++) {
		srandom(seed);
		reset(state);
		const struct host *sound = &hosts[random() % HOSTS];

		for (int round = 0; round < 2; round++) {
			for (struct host *host = hosts; host < hosts + HOSTS;
			     host++) {
				host->is_off =
					host != sound && random() % 3 == 0;
				host->fails =
					host != sound && random() % 3 == 0;
				host->is_alone = random() % 5 == 0;
			}
			told[0] = '\0';
			turn_fault(round == 0, 58);
			assert_non_null(strchr(told, round == 0 ? 'B' : 'E'));
			pass(120);
		}
		for (int i = 0; i < HOSTS; i++)
			hosts[i].is_off = hosts[i].fails = hosts[i].is_alone =
				0;
		pass(600);
		assert_true(now_sec - told_sec > 200);
		const char *begin = strrchr(told, 'B');

		assert_true(begin == NULL || begin < strrchr(told, 'E'));
	}
}

static void the_largest_report_fits_into_the_supervisor(void **state)
{
	struct alarm_state *full = &hosts[0].state;
	char node[CONFIG_NAME_MAX];

	(void)state;
	for (size_t slot = 0; slot < ALARMS_MAX; slot++) {
		SAY(node, "%031zu", slot);
		const struct relay_message message = {
			RELAY_BEGIN, slot,
			alarms_add(&full->alarms, FAULT_CHECKPOINT_FAILING,
				   node)
				->serial};

		for (size_t at = 0; at < HOOKS_MAX; at++) {
			SAY(full->relay[at].name, "%047zu", at);
			(void)relay_next(&full->relay[at], &full->alarms, 0, 0);
			relay_note(&full->relay[at], &message, "",
				   (int64_t)slot);
			SAY(full->relay[at].failure, "%0199d", 0);
		}
	}
	assert_int_equal(
		alarm_report_take(alarm_state_report(full, ALARMS_MAX), 5),
		RFS_ERR_OK);
	assert_int_equal(alarm_report_get(7)->age_ns, 2);
	assert_in_range(alarm_report_get(7)->programs[7]->n_told, 1,
			ALARMS_MAX - 1);
}

static void no_text_begins_a_line_of_a_message(void **state)
{
	static struct config config = {.cluster_id = "office", .self = "n1"};
	static struct alarm alarm = {.code = FAULT_DATA_LOST,
				     .node = "n2\nBcc: x",
				     .fault = "'a' $(b)\nnext:   rm -r /"};
	static struct alarm_message message;

	(void)state;
	alarm_message_make(&config, RELAY_BEGIN, &alarm, "degraded", &message);
	assert_null(strchr(message.subject, '\n'));
	assert_non_null(
		strstr(message.text, "fault:  'a' $(b)\\012next:   rm -r /\n"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, reset, drop_reports)
	const struct CMUnitTest tests[] = {
		TEST(the_first_host_tells_each_message),
		TEST(one_host_tells_that_a_fault_is_worse),
		TEST(another_host_ends_what_a_lost_one_began),
		TEST(a_reboot_repeats_and_omits_nothing),
		TEST(a_watcher_that_keeps_restarting_still_tells),
		TEST(the_third_host_still_tells_within_a_minute),
		TEST(a_failing_program_is_tried_until_it_works),
		TEST(a_fault_that_nobody_could_tell_is_told_late),
		TEST(hosts_that_disagree_do_not_answer_each_other),
		TEST(a_new_program_gets_only_present_faults),
		TEST(random_outages_lose_no_message),
		TEST(the_largest_report_fits_into_the_supervisor),
		TEST(no_text_begins_a_line_of_a_message),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
