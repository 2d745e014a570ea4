/* The advice for scheduled backups that have stopped. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "common/units.h"
#include "health/checks.h"
#include "proto/schedules.h"

/* n1 leads and was asked; it reports n2. */
struct scene {
	struct collect_nodes nodes;
	DistributedFs__ControlReply replies[2];
	DistributedFs__StorageStatus storages[2];
	DistributedFs__RaftStatus leader;
	DistributedFs__RaftPeer peer, *peers[1];
	DistributedFs__MemberRole role, *roles[1];
	DistributedFs__Schedules plan;
	struct verdict verdict;
};

static struct scene *begin(const char *node, const char *failure)
{
	static struct scene scene;

	scene = (struct scene){
		.nodes.count = 2,
		.leader = {.node = (char *)"n1",
			   .peers = scene.peers,
			   .n_peers = 1},
		.peer.name = (char *)"n2",
		.peers = {&scene.peer},
		.role = {.name = (char *)"n1", .role = ROLE_DATA},
		.roles = {&scene.role},
		.plan = DISTRIBUTED_FS__SCHEDULES__INIT,
	};
	scene.plan.backup_node = (char *)node;
	scene.plan.backup_dir = (char *)"/my backups";
	scene.plan.backup_failure = (char *)failure;
	for (size_t i = 0; i < 2; i++) {
		struct collect_node *one = &scene.nodes.node[i];

		snprintf(one->name, sizeof(one->name), "n%zu", i + 1);
		one->reported = i > 0;
		one->storage = &scene.replies[i];
		scene.replies[i].storage = &scene.storages[i];
		scene.storages[i] =
			(DistributedFs__StorageStatus){.node = one->name,
						       .schedules = &scene.plan,
						       .roles = scene.roles,
						       .n_roles = 1};
	}
	return &scene;
}

static void assert_advice(struct scene *scene, const char *expected)
{
	struct findings found = {.nodes = &scene->nodes,
				 .raftfs = "raftfs -c n1.conf",
				 .verdict = &scene->verdict,
				 .leader = &scene->leader};

	checks_schedules(&found);
	assert_int_equal(scene->verdict.fault_count, 1);
	assert_int_equal(scene->verdict.faults[0].code, FAULT_BACKUP_FAILING);
	const char *command = strstr(scene->verdict.faults[0].next, " on n");

	assert_non_null(command);
	assert_string_equal(command + 1, expected);
}

static void a_witness_hands_the_schedule_to_a_data_node(void **state)
{
	struct scene *scene = begin("n1", "");

	(void)state;
	scene->role.role = ROLE_WITNESS;
	assert_advice(scene, "on n2: raftfs backup schedule '/my backups'");
}

static void a_successor_that_lacks_the_node_names_another(void **state)
{
	(void)state;
	assert_advice(begin("n9", SCHEDULES_OTHER_CLUSTER),
		      "on n1: raftfs -c n1.conf backup schedule '/my backups'");
}

static void no_advice_repeats_a_refused_command(void **state)
{
	(void)state;
	assert_advice(begin("n2", SCHEDULES_IN_USE),
		      "on n2: raftfs backup schedule off");
	assert_advice(begin("n2", SCHEDULES_UNRELATED),
		      "on n2: raftfs backup schedule off");
	assert_advice(begin("n2", SCHEDULES_NO_LABEL),
		      "on n2: raftfs backup schedule '/my backups'");
	assert_advice(begin("n2", SCHEDULES_ROOT_FULL),
		      "on n2: raftfs backup schedule run");
}

static void a_copy_at_another_site_becomes_overdue(void **state)
{
	const int64_t hour_ns = 3600 * NS_PER_SEC;

	(void)state;
	for (int i = 0; i < 4; i++) {
		struct scene *scene = begin("n1", "");
		const bool is_late = i % 2 == 1, has_one = i >= 2;
		struct findings found = {.nodes = &scene->nodes,
					 .verdict = &scene->verdict,
					 .leader = &scene->leader};
		const int64_t last_ns = (is_late ? 62 : 63) * hour_ns;

		scene->nodes.wall_ns = scene->plan.backup_run_ns =
			100 * hour_ns;
		scene->plan.backup_every_ns = 24 * hour_ns;
		scene->plan.offsite_since_ns = has_one ? hour_ns : last_ns;
		scene->plan.offsite_ns = has_one ? last_ns : 0;
		checks_schedules(&found);
		assert_int_equal(verdict_has(&scene->verdict,
					     FAULT_OFFSITE_FAILING, "n1"),
				 is_late);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_copy_at_another_site_becomes_overdue),
		cmocka_unit_test(a_witness_hands_the_schedule_to_a_data_node),
		cmocka_unit_test(a_successor_that_lacks_the_node_names_another),
		cmocka_unit_test(no_advice_repeats_a_refused_command),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
