/* The library's side of keeping removed files that are open: notice, pause,
 * question to the program, settle. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdatomic.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "tests/unit/client/fake_server.h"

#define OP(name) DISTRIBUTED_FS__FILE_OP__OP_##name
#define SESSION	 100u
#define ORPHANS	 4u

/* A node with orphans 11, 12, ... that lost their names at 101, 102, ... */
struct node {
	struct fake_server fake;
	DistributedFs__DirEntry entry[ORPHANS];
	DistributedFs__DirEntry *entries[ORPHANS];
	uint32_t page; /* entries in one answer; 0: all */
	_Atomic uint64_t applied;
	_Atomic int sessions; /* opened as keeping */
	_Atomic bool forgets; /* the session that was opened last */
	_Atomic uint64_t settled;
	_Atomic int settles;
	_Atomic int introductions; /* requests that ask for notices */
	_Atomic bool hangs_up;	   /* at the next request */

	struct raftfs *fs;
	_Atomic int asked[ORPHANS]; /* how often, of each */
	_Atomic uint32_t refuse;    /* inode that cannot be pinned yet */
	_Atomic int reopened;
};

static void list_orphans(struct node *node, uint64_t after,
			 DistributedFs__FileReply *reply)
{
	reply->entries = node->entries;
	for (uint32_t i = 0; i < ORPHANS; i++) {
		if (101 + i <= after || 101 + i > node->applied ||
		    (node->page > 0 && reply->n_entries == node->page))
			continue;
		distributed_fs__dir_entry__init(&node->entry[i]);
		node->entry[i].ino = 11 + i;
		node->entry[i].cookie = 101 + i;
		node->entries[reply->n_entries++] = &node->entry[i];
	}
	reply->end = node->page == 0 || reply->n_entries < node->page;
	reply->raft_index = node->applied;
}

static enum fake_verdict answer(void *ctx,
				const DistributedFs__FileRequest *request,
				DistributedFs__FileReply *reply)
{
	struct node *node = ctx;

	if (atomic_exchange(&node->hangs_up, false))
		return FAKE_HANG_UP;
	if (request->op == OP(OPEN_SESSION)) {
		node->sessions +=
			request->flags ==
			DISTRIBUTED_FS__SESSION_FLAG__SESSION_KEEPS_FILES;
		node->forgets = false;
		reply->session = SESSION + (uint64_t)node->sessions - 1;
		reply->session_timeout_ms = 1000;
		reply->keeps_files = true;
	} else if (request->op == OP(ORPHANS)) {
		node->introductions += request->session == SESSION;
		list_orphans(node, request->cookie, reply);
	} else if (request->op == OP(SETTLE)) {
		node->settled = request->cookie;
		node->settles++;
	} else if (request->op == OP(RENEW_SESSION) && node->forgets) {
		reply->err = RFS_ERR_NO_SESSION;
	}
	return FAKE_ANSWER;
}

static enum rfs_err removed(void *ctx, uint64_t ino)
{
	struct node *node = ctx;

	node->asked[ino - 11]++;
	return ino == node->refuse ? RFS_ERR_TIMEDOUT : RFS_ERR_OK;
}

static void reopened(void *ctx)
{
	struct node *node = ctx;

	node->reopened++;
}

static int set_up(void **state)
{
	struct node *node = calloc(1, sizeof(*node));
	const struct raftfs_keeper keeper = {removed, reopened, node};

	node->applied = 110;
	fake_start(&node->fake, answer, node);
	if (raftfs_open(node->fake.path, &node->fs) != RFS_ERR_OK ||
	    raftfs_keep_files(node->fs, &keeper) != RFS_ERR_OK)
		return -1;
	*state = node;
	return 0;
}

static int tear_down(void **state)
{
	struct node *node = *state;

	raftfs_close(node->fs);
	fake_stop(&node->fake);
	free(node);
	return 0;
}

static void give_notice(struct node *node, uint64_t index)
{
	DistributedFs__FileReply notice = DISTRIBUTED_FS__FILE_REPLY__INIT;

	notice.orphans_index = index;
	assert_true(fake_send(node->fake.current, &notice));
}

static void await_settled(struct node *node, uint64_t index)
{
	while (node->settled != index)
		usleep(1000);
}

static void what_is_open_is_asked_for_and_all_settled_at_once(void **state)
{
	struct node *node = *state;

	assert_int_equal(node->sessions, 1);
	give_notice(node, 110);
	await_settled(node, 110);
	assert_int_equal(node->settles, 1);
	for (uint32_t i = 0; i < ORPHANS; i++)
		assert_int_equal(node->asked[i], 1);
	assert_int_equal(node->reopened, 0);
}

static void an_orphan_newer_than_the_notice_has_its_time(void **state)
{
	struct node *node = *state;

	give_notice(node, 102);
	await_settled(node, 102);
	assert_int_equal(node->asked[1], 1);
	assert_int_equal(node->asked[2], 0);
}

static void many_orphans_come_in_pages(void **state)
{
	struct node *node = *state;

	node->page = 1;
	give_notice(node, 110);
	await_settled(node, 110);
	for (uint32_t i = 0; i < ORPHANS; i++)
		assert_int_equal(node->asked[i], 1);
}

static void what_cannot_be_pinned_is_not_settled(void **state)
{
	struct node *node = *state;

	node->refuse = 13;
	give_notice(node, 110);
	await_settled(node, 102);
	assert_int_equal(node->asked[3], 0);
	node->refuse = 0;
	give_notice(node, 110);
	await_settled(node, 110);
	assert_int_equal(node->asked[0], 1);
	assert_int_equal(node->asked[2], 2);
	assert_int_equal(node->asked[3], 1);
}

static void a_node_that_lags_settles_no_more_than_it_knows(void **state)
{
	struct node *node = *state;

	node->applied = 103;
	give_notice(node, 110);
	await_settled(node, 103);
	assert_int_equal(node->asked[3], 0);
}

static void a_lost_session_is_replaced_and_the_program_told(void **state)
{
	struct node *node = *state;

	node->forgets = true;
	while (node->reopened == 0)
		usleep(1000);
	assert_int_equal(node->sessions, 2);
}

static void each_connection_names_its_session(void **state)
{
	struct node *node = *state;

	while (node->introductions < 1)
		usleep(1000);
	node->hangs_up = true;
	while (node->introductions < 2)
		usleep(1000);
	assert_int_equal(node->sessions, 1);
}

int main(void)
{
#define WITH_NODE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		WITH_NODE(what_is_open_is_asked_for_and_all_settled_at_once),
		WITH_NODE(an_orphan_newer_than_the_notice_has_its_time),
		WITH_NODE(each_connection_names_its_session),
		WITH_NODE(many_orphans_come_in_pages),
		WITH_NODE(what_cannot_be_pinned_is_not_settled),
		WITH_NODE(a_node_that_lags_settles_no_more_than_it_knows),
		WITH_NODE(a_lost_session_is_replaced_and_the_program_told),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
