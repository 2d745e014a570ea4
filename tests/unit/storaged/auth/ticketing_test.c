/* Which inodes a user may address by number. The clients of a trio are the user
 * who runs it, so other users are made up here, and asked about directly. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>

#include "storaged/auth/ticketing.h"
#include "tests/unit/storaged/trio.h"

#define INO 77

static const struct command_user root = {.uid = 0};
static const struct command_user ann = {.uid = 1000, .gid = 1000};
static const struct command_user bob = {.uid = 1001, .gid = 1001};

static struct ticketing *ticketing_of(struct trio *trio, uint32_t node)
{
	return trio->nodes[node - 1].s.ticketing;
}

static enum rfs_err ask(struct trio *trio, uint32_t node,
			const struct command_user *who, uint64_t ticket)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;

	request.ino = INO;
	request.ticket = ticket;
	return ticketing_check(ticketing_of(trio, node), who, NULL, &request);
}

static uint64_t ticket_for(struct trio *trio, uint32_t node,
			   const struct command_user *who)
{
	struct reached *reached = NULL;
	uint64_t ticket =
		ticketing_list(ticketing_of(trio, node), who, &reached, INO);

	free(reached);
	return ticket;
}

/* The first question of a user has the secret made. */
static bool all_sign(struct trio *trio)
{
	for (uint32_t node = 1; node <= trio->count; node++) {
		(void)!ask(trio, node, &ann, 0);
		if (ticket_for(trio, node, &ann) == 0)
			return false;
	}
	return true;
}

static int three(void **state)
{
	struct trio *trio = trio_new(3);

	*state = trio;
	trio_until(trio, trio_all_connected);
	trio_until(trio, all_sign);
	return 0;
}

static int end(void **state)
{
	trio_free(*state);
	return 0;
}

static void a_ticket_serves_its_user_on_every_node(void **state)
{
	struct trio *trio = *state;
	uint64_t ticket = ticket_for(trio, 1, &ann);

	for (uint32_t node = 1; node <= 3; node++) {
		assert_int_equal(ask(trio, node, &ann, ticket), RFS_ERR_OK);
		assert_int_equal(ask(trio, node, &bob, ticket), RFS_ERR_STALE);
		assert_int_equal(ask(trio, node, &ann, 0), RFS_ERR_STALE);
		assert_int_equal(ask(trio, node, &ann, ticket + 1),
				 RFS_ERR_STALE);
		assert_int_equal(ask(trio, node, &root, 0), RFS_ERR_OK);
	}
}

static void both_inodes_of_a_request_need_one(void **state)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	struct trio *trio = *state;

	request.ino = 1; /* the root directory is everybody's */
	request.target_ino = INO;
	assert_int_equal(
		ticketing_check(ticketing_of(trio, 1), &ann, NULL, &request),
		RFS_ERR_STALE);
	request.target_ticket = ticket_for(trio, 2, &ann);
	assert_int_equal(
		ticketing_check(ticketing_of(trio, 1), &ann, NULL, &request),
		RFS_ERR_OK);
}

static void a_connection_without_tickets_may_use_what_it_was_shown(void **state)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	DistributedFs__FileAttr attr = DISTRIBUTED_FS__FILE_ATTR__INIT;
	struct reached *reached = NULL;
	struct trio *trio = *state;

	attr.ino = INO;
	ticketing_show(ticketing_of(trio, 1), &ann, &reached, &attr);
	assert_int_equal(attr.ticket, ticket_for(trio, 1, &ann));
	request.ino = INO;
	assert_int_equal(
		ticketing_check(ticketing_of(trio, 1), &ann, reached, &request),
		RFS_ERR_OK);
	request.ino = INO + 1;
	assert_int_equal(
		ticketing_check(ticketing_of(trio, 1), &ann, reached, &request),
		RFS_ERR_STALE);
	free(reached);
}

static void
only_the_session_that_made_a_file_writes_whatever_its_mode(void **state)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	struct trio *trio = *state;

	request.ino = INO;
	request.session = 5;
	request.writer_ticket =
		ticketing_writer(ticketing_of(trio, 1), &ann, INO, 5);
	assert_true(ticketing_is_writer(ticketing_of(trio, 2), &ann, &request));
	assert_false(
		ticketing_is_writer(ticketing_of(trio, 2), &bob, &request));
	request.session = 6;
	assert_false(
		ticketing_is_writer(ticketing_of(trio, 2), &ann, &request));
	/* The ticket to address it is none to write. */
	request.session = 0;
	request.writer_ticket = ticket_for(trio, 1, &ann);
	assert_false(
		ticketing_is_writer(ticketing_of(trio, 2), &ann, &request));
}

static void no_inode_is_shown_before_it_can_have_a_ticket(void **state)
{
	DistributedFs__FileRequest find = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	DistributedFs__FileRequest lookup = find;
	struct trio *trio = trio_new(3);
	struct ticketing *ticketing = ticketing_of(trio, 1);

	*state = trio;
	find.op = DISTRIBUTED_FS__FILE_OP__OP_FIND_MOMENT;
	lookup.op = DISTRIBUTED_FS__FILE_OP__OP_LOOKUP;
	lookup.ino = 1;
	assert_int_equal(ticketing_check(ticketing, &ann, NULL, &find),
			 RFS_ERR_BUSY);
	assert_int_equal(ticketing_check(ticketing, &ann, NULL, &lookup),
			 RFS_ERR_BUSY);
	trio_until(trio, all_sign);
	assert_int_equal(ticketing_check(ticketing, &ann, NULL, &find),
			 RFS_ERR_OK);
}

int main(void)
{
#define OF_THREE(test) cmocka_unit_test_setup_teardown(test, three, end)
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(
			no_inode_is_shown_before_it_can_have_a_ticket, end),
		OF_THREE(a_ticket_serves_its_user_on_every_node),
		OF_THREE(both_inodes_of_a_request_need_one),
		OF_THREE(
			a_connection_without_tickets_may_use_what_it_was_shown),
		OF_THREE(
			only_the_session_that_made_a_file_writes_whatever_its_mode),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
