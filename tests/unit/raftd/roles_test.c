/* Which changes of members the roles allow, and when an excuse ends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "common/units.h"
#include "raftd/roles.h"
#include "raftd/roster.h"

#define NOW_NS (100 * NS_PER_SEC)

/* Letters: d a data node, w a witness, x an excused one. A capital one votes,
 * and a small one is a learner that will. Ids count from 1. */
static struct raft_member member_of(uint32_t id, char letter)
{
	struct config_node node = {
		.id = id,
		.address = "192.0.2.1",
		.raft_port = 1,
		.storage_port = 2,
		.time_port = 3,
		.role = strchr("dD", letter) ? ROLE_DATA : ROLE_WITNESS,
		.is_excused = letter == 'X',
	};
	struct raft_member member = {.voter = letter < 'a',
				     .promote = letter >= 'a'};

	snprintf(node.name, sizeof(node.name), "n%u", id);
	roster_about(&node, &member);
	return member;
}

static struct raft_membership members_of(const char *letters)
{
	struct raft_membership membership = {.count = 0};

	for (uint32_t i = 0; letters[i] != '\0'; i++)
		membership.members[membership.count++] =
			member_of(i + 1, letters[i]);
	return membership;
}

/* letter: the node's new description, or 0. */
static bool allows_in(const struct raft_membership *membership,
		      struct raft_configure change, char letter)
{
	const struct raft_member member =
		member_of(change.node, letter != 0 ? letter : 'd');

	if (letter != 0) {
		change.about = member.about;
		change.about_bytes = member.about_bytes;
	}
	return roles_refusal(membership, &change) == NULL;
}

static bool allows(const char *letters, enum raft_change kind, uint32_t node,
		   char letter)
{
	const struct raft_membership membership = members_of(letters);

	return allows_in(&membership,
			 (struct raft_configure){.change = kind, .node = node},
			 letter);
}

static void every_majority_keeps_a_data_node(void **state)
{
	(void)state;
	assert_true(allows("D", RAFT_CHANGE_ADD, 2, 'w'));
	assert_true(allows("DDDW", RAFT_CHANGE_ADD, 5, 'w'));
	assert_false(allows("DDWW", RAFT_CHANGE_ADD, 5, 'w'));
	assert_true(allows("DDD", RAFT_CHANGE_ABOUT, 3, 'w'));
	assert_false(allows("DDW", RAFT_CHANGE_ABOUT, 2, 'w'));
	assert_false(allows("DDDWW", RAFT_CHANGE_ABOUT, 3, 'w'));
	assert_true(allows("DDW", RAFT_CHANGE_REMOVE, 2, 0));
	assert_false(allows("DW", RAFT_CHANGE_REMOVE, 1, 0));
}

static void learners_may_be_promoted_in_any_order(void **state)
{
	(void)state;
	assert_false(allows("DWd", RAFT_CHANGE_ADD, 4, 'w'));
	assert_false(allows("Dw", RAFT_CHANGE_ADD, 3, 'w'));
	assert_false(allows("DWd", RAFT_CHANGE_REMOVE, 1, 0));
	assert_true(allows("DW", RAFT_CHANGE_ADD_LEARNER, 3, 'w'));
}

static void a_witness_replaces_only_a_witness(void **state)
{
	struct raft_membership membership = members_of("DW");
	struct raft_configure change = {
		.change = RAFT_CHANGE_REPLACE, .node = 9, .replaces = 2};

	(void)state;
	assert_true(allows_in(&membership, change, 'w'));
	membership = members_of("DDD");
	assert_false(allows_in(&membership, change, 'w'));
	membership = members_of("DDDd");
	membership.members[3].replaces = 2;
	change =
		(struct raft_configure){.change = RAFT_CHANGE_ABOUT, .node = 4};
	assert_false(allows_in(&membership, change, 'w'));
}

static void an_excuse_ends_when_two_data_nodes_are_well(void **state)
{
	const struct raft_membership excused = members_of("DDX");
	const struct raft_membership alone = members_of("DX");
	const struct raft_peer_view well = {
		.id = 2, .match_index = 7, .last_heard_raw_ns = NOW_NS};
	static struct raft_view view = {.commit_index = 7, .peer_count = 1};
	struct raft_peer_view unwell[] = {well, well, well, well};

	(void)state;
	view.peers[0] = well;
	assert_int_equal(roles_needless_excuse(&excused, &view, 1, NOW_NS), 3);
	assert_int_equal(roles_needless_excuse(&alone, &view, 1, NOW_NS),
			 RAFT_NOBODY);
	unwell[0].filling = true;
	unwell[1].match_index = 6;
	unwell[2].last_heard_raw_ns -= 2 * NS_PER_SEC;
	unwell[3].condition = RAFT_UNFIT_UNSERVED;
	for (size_t i = 0; i < sizeof(unwell) / sizeof(*unwell); i++) {
		view.peers[0] = unwell[i];
		assert_int_equal(
			roles_needless_excuse(&excused, &view, 1, NOW_NS),
			RAFT_NOBODY);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_majority_keeps_a_data_node),
		cmocka_unit_test(learners_may_be_promoted_in_any_order),
		cmocka_unit_test(a_witness_replaces_only_a_witness),
		cmocka_unit_test(an_excuse_ends_when_two_data_nodes_are_well),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
