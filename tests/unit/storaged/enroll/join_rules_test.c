/* The place of a joining host among the members, in races and repeats. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/member.h"
#include "storaged/core/command.h"
#include "storaged/enroll/join_rules.h"

static struct config config;
static struct join_case join;
static struct config_node nodes[CONFIG_NODES_MAX];
static DistributedFs__Member abouts[CONFIG_NODES_MAX];
static DistributedFs__MemberStatus members[CONFIG_NODES_MAX];
static DistributedFs__MemberStatus *pointers[CONFIG_NODES_MAX];
static DistributedFs__MembersStatus status;

static struct config_node host(uint32_t number)
{
	struct config_node node = {
		.raft_port = 1, .storage_port = 2, .time_port = 3};

	snprintf(node.name, sizeof(node.name), "n%u", number);
	snprintf(node.address, sizeof(node.address), "192.0.2.%u", number);
	node.key[0] = (uint8_t)number;
	return node;
}

static void add_member(uint32_t number, bool votes)
{
	const size_t at = status.n_members++;

	nodes[at] = host(number);
	member_describe(&nodes[at], &abouts[at]);
	distributed_fs__member_status__init(&members[at]);
	members[at].node = ++status.last_id;
	members[at].about = &abouts[at];
	members[at].voter = votes;
	pointers[at] = &members[at];
}

/* Host 20 wants to join node 1. */
static int setup(void **state)
{
	(void)state;
	distributed_fs__members_status__init(&status);
	status.members = pointers;
	status.committed = true;
	add_member(1, true);
	config.client_count = 0;
	join = (struct join_case){.is_node = true, .node = host(20)};
	return 0;
}

static enum rfs_err place(void)
{
	return join_rules_place(&join, &config, &status);
}

static void a_node_waits_until_its_addition_is_committed(void **state)
{
	(void)state;
	assert_int_equal(place(), RFS_ERR_OK);
	assert_int_equal(join.node.id, 2);
	assert_false(join.is_member);
	add_member(20, false);
	status.committed = false;
	assert_int_equal(place(), RFS_ERR_BUSY);
	status.committed = true;
	assert_int_equal(place(), RFS_ERR_OK);
	assert_true(join.is_member);
}

static void the_loser_of_a_race_gets_the_next_id(void **state)
{
	(void)state;
	join.invitation.node = 2;
	add_member(2, false);
	assert_int_equal(place(), RFS_ERR_OK);
	assert_int_equal(join.node.id, 3);
}

static void an_id_of_a_lost_entry_is_kept(void **state)
{
	(void)state;
	join.invitation.node = 3;
	assert_int_equal(place(), RFS_ERR_OK);
	assert_int_equal(join.node.id, 3);
}

static void a_removed_node_cannot_use_its_token_again(void **state)
{
	(void)state;
	join.invitation.node = status.last_id = 2;
	assert_int_equal(place(), RFS_ERR_DENIED);
	assert_non_null(strstr(join.reason, "already used"));
}

static void a_voter_does_not_begin_with_an_empty_disk(void **state)
{
	(void)state;
	add_member(20, true);
	assert_int_equal(place(), RFS_ERR_EXIST);
	join.is_configured = true;
	assert_int_equal(place(), RFS_ERR_OK);
}

static void a_configured_node_is_never_added(void **state)
{
	(void)state;
	join.is_configured = true;
	assert_int_equal(place(), RFS_ERR_EXIST);
}

static void names_and_keys_stand_for_one_host(void **state)
{
	(void)state;
	strcpy(join.node.name, "n1");
	assert_int_equal(place(), RFS_ERR_EXIST);
	assert_non_null(strstr(join.reason, "--name"));
	join.node = host(20);
	config.clients[config.client_count++].key[0] = 20;
	assert_int_equal(place(), RFS_ERR_EXIST);
	join.is_node = false;
	assert_int_equal(place(), RFS_ERR_EXIST);
	join.node = host(1);
	assert_int_equal(place(), RFS_ERR_EXIST);
	join.node = host(21);
	assert_int_equal(place(), RFS_ERR_OK);
}

static void a_full_cluster_takes_no_node(void **state)
{
	(void)state;
	while (status.n_members < CONFIG_NODES_MAX)
		add_member(status.last_id + 1, true);
	assert_int_equal(place(), RFS_ERR_FULL);
}

static void a_host_replaces_the_member_that_it_was(void **state)
{
	(void)state;
	while (status.n_members < CONFIG_NODES_MAX)
		add_member(status.last_id + 1, true);
	join.node = host(2);
	join.node.key[0] = 20;
	join.previous_key = nodes[1].key;
	join.is_configured = true;
	members[1].connected = true;
	assert_int_equal(place(), RFS_ERR_EXIST);
	join.replaces = true;
	assert_int_equal(place(), RFS_ERR_OK);
	assert_int_equal(join.leaving->id, 2);
	assert_int_equal(join.node.id, CONFIG_NODES_MAX + 1);
	strcpy(join.node.name, "n1");
	assert_int_equal(place(), RFS_ERR_EXIST);
}

static void a_clone_never_removes_its_node(void **state)
{
	(void)state;
	add_member(2, true);
	join.previous_key = nodes[1].key;
	join.is_configured = join.is_detached = join.replaces = true;
	assert_int_equal(place(), RFS_ERR_EXIST);
	assert_non_null(strstr(join.reason, "may be a clone"));
	members[1].connected = join.is_forced = true;
	assert_int_equal(place(), RFS_ERR_OK);
	assert_null(join.leaving);
	strcpy(join.node.name, "n2");
	assert_int_equal(place(), RFS_ERR_EXIST);
}

static void only_a_dead_member_is_replaced_by_its_name(void **state)
{
	(void)state;
	add_member(2, true);
	strcpy(join.node.name, "n2");
	join.replaces = true;
	assert_int_equal(place(), RFS_ERR_OK);
	assert_int_equal(join.leaving->id, 2);
	members[1].connected = true;
	assert_int_equal(place(), RFS_ERR_EXIST);
}

static void the_last_copy_leaves_only_by_force(void **state)
{
	struct copy_count_removal copy_count = {.verdict = COPY_COUNT_WAIT};

	(void)state;
	join.leaving = &nodes[0];
	assert_int_equal(join_rules_removal(&join, &copy_count), RFS_ERR_BUSY);
	copy_count.verdict = COPY_COUNT_MAY_LEAVE;
	assert_int_equal(join_rules_removal(&join, &copy_count), RFS_ERR_OK);
	copy_count.verdict = COPY_COUNT_MUST_STAY;
	assert_int_equal(join_rules_removal(&join, &copy_count), RFS_ERR_EXIST);
	join.is_forced = true;
	assert_int_equal(join_rules_removal(&join, &copy_count), RFS_ERR_OK);
}

static bool keeps(DistributedFs__OldChunks *old)
{
	join.old_chunks = old;
	join.leaving = NULL;
	assert_int_equal(place(), RFS_ERR_OK);
	return join.keeps_chunks;
}

static void only_chunks_of_a_former_member_stay(void **state)
{
	DistributedFs__OldChunks old = {.node = 2,
					.cluster_id = (char *)"office"};

	(void)state;
	strcpy(config.cluster_id, "office");
	assert_false(keeps(&old));
	add_member(2, true);
	assert_false(keeps(&old));
	join.node = host(2);
	join.node.key[0] = 20;
	join.replaces = true;
	assert_true(keeps(&old));
	status.n_members--;
	assert_true(keeps(&old));
	join.has_other_history = true;
	assert_false(keeps(&old));
	join.has_other_history = false;
	old.cluster_id = (char *)"home";
	assert_false(keeps(&old));
	old.must_stay = true;
	assert_int_equal(place(), RFS_ERR_EXIST);
	join.is_forced = true;
	assert_false(keeps(&old));
}

static void the_keys_of_members_tell_clusters_of_one_name_apart(void **state)
{
	uint8_t keys[2][CONFIG_KEY_BYTES] = {{7}, {8}};
	DistributedFs__OldChunks old = {
		.node = 2,
		.cluster_id = (char *)"office",
		.member_keys = {sizeof(keys), (uint8_t *)keys}};

	(void)state;
	strcpy(config.cluster_id, "office");
	status.last_id = 5;
	assert_false(keeps(&old));
	keys[1][0] = 1;
	old.cluster_id = (char *)"";
	assert_true(keeps(&old));
}

static void only_the_node_itself_can_say_that_it_is_empty(void **state)
{
	(void)state;
	join.leaving = &nodes[0];
	join.node = host(1);
	join.has_lost_data = true;
	assert_false(join_rules_loses_nothing(&join));
	DistributedFs__OldChunks old = {.node = join.leaving->id + 1};

	join.old_chunks = &old;
	join.keeps_chunks = true;
	assert_false(join_rules_loses_nothing(&join));
	old.node--;
	assert_true(join_rules_loses_nothing(&join));
	join.old_chunks = NULL;
	join.previous_key = nodes[0].key;
	assert_true(join_rules_loses_nothing(&join));
	join.node = host(20);
	assert_false(join_rules_loses_nothing(&join));
}

#define TEST(name) cmocka_unit_test_setup(name, setup)

static void a_disk_needs_room_for_what_no_store_takes(void **state)
{
	struct join_sizes sizes = {.room_bytes = 111,
				   .chunk_bytes = 100,
				   .metadata_bytes = 10,
				   .reserve_bytes = 1};

	(void)state;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_OK);
	sizes.room_bytes = 110;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_RANGE);
	sizes.has_store = true;
	sizes.room_bytes = 11;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_OK);
	sizes.room_bytes = 10;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_RANGE);
	join.invitation.is_used = true;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_OK);
}

static void the_room_follows_role_and_disks(void **state)
{
	struct join_sizes sizes = {.room_bytes = 11,
				   .chunk_bytes = 100,
				   .packed_bytes = 20,
				   .metadata_bytes = 10,
				   .reserve_bytes = 1};

	(void)state;
	join.node.role = ROLE_WITNESS;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_OK);
	join.node.role = ROLE_KEEP_ALL;
	sizes.has_store = true;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_RANGE);
	sizes.room_bytes = 31 + 81;
	sizes.chunk_room_bytes = 81;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_OK);
	sizes.data_reserve_bytes = 2;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_RANGE);
	sizes.data_reserve_bytes = 0;
	sizes.chunk_reserve_bytes = 2;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_RANGE);
	sizes.chunk_reserve_bytes = 0;
	sizes.chunk_room_bytes = 80;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_RANGE);
	assert_non_null(strstr(join.reason, "in chunk_dir"));
	sizes.chunk_room_bytes = 82;
	assert_int_equal(join_rules_room(&join, &sizes), RFS_ERR_RANGE);
	assert_non_null(strstr(join.reason, "in data_dir"));
}

static void a_witness_needs_a_data_node(void **state)
{
	(void)state;
	join.node.role = ROLE_WITNESS;
	assert_int_equal(place(), RFS_ERR_OK);
	add_member(2, true);
	add_member(3, true);
	abouts[2].role = ROLE_WITNESS;
	assert_int_equal(place(), RFS_ERR_OK);
	abouts[1].role = ROLE_WITNESS;
	assert_int_equal(place(), RFS_ERR_EXIST);
}

static void a_replacement_inherits_the_role(void **state)
{
	(void)state;
	add_member(2, true);
	abouts[1].role = ROLE_WITNESS;
	strcpy(join.node.name, "n2");
	join.replaces = true;
	assert_int_equal(place(), RFS_ERR_OK);
	assert_int_equal(join.node.role, ROLE_WITNESS);
	join.has_role = true;
	join.node.role = ROLE_KEEP_ALL;
	assert_int_equal(place(), RFS_ERR_OK);
	assert_int_equal(join.node.role, ROLE_KEEP_ALL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_clone_never_removes_its_node, setup),
		TEST(a_node_waits_until_its_addition_is_committed),
		TEST(the_loser_of_a_race_gets_the_next_id),
		TEST(an_id_of_a_lost_entry_is_kept),
		TEST(a_removed_node_cannot_use_its_token_again),
		TEST(a_voter_does_not_begin_with_an_empty_disk),
		TEST(a_configured_node_is_never_added),
		TEST(names_and_keys_stand_for_one_host),
		TEST(a_full_cluster_takes_no_node),
		TEST(a_host_replaces_the_member_that_it_was),
		TEST(only_a_dead_member_is_replaced_by_its_name),
		TEST(the_last_copy_leaves_only_by_force),
		TEST(a_disk_needs_room_for_what_no_store_takes),
		TEST(the_room_follows_role_and_disks),
		TEST(a_witness_needs_a_data_node),
		TEST(a_replacement_inherits_the_role),
		TEST(only_chunks_of_a_former_member_stay),
		TEST(the_keys_of_members_tell_clusters_of_one_name_apart),
		TEST(only_the_node_itself_can_say_that_it_is_empty),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
