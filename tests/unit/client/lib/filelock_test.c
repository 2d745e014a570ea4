/* raftfs_lock() against a scripted node: fences, doubts and silent borrowers.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/lib/raftfs.h"
#include "common/units.h"
#include "storaged/core/command.h"
#include "tests/unit/client/fake_server.h"

#define OP(name)   DISTRIBUTED_FS__FILE_OP__OP_##name
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

#define LOCKED_INO 5u
#define OTHER_INO  6u

static const struct raftfs_who root = {0, 0};

struct node {
	struct fake_server fake;
	struct raftfs *fs;
	_Atomic uint64_t session; /* the only one that is alive */
	_Atomic bool mute;	  /* to commands */
	_Atomic int lent;	  /* so many lock commands are BUSY */
	_Atomic int busy;	  /* so many commands of any kind are */
	_Atomic bool shared;	  /* another program has a shared lock */
	_Atomic int changes;	  /* of LOCKED_INO that have landed */
	_Atomic int resets;
	_Atomic int releases;
	DistributedFs__FileAttr attr;
};

static void answer_lock(struct node *node, uint32_t flags,
			DistributedFs__FileReply *reply)
{
	if (node->lent > 0) {
		node->lent--;
		reply->err = RFS_ERR_BUSY;
	} else if (flags == COMMAND_LOCK_RELEASE) {
		node->releases++;
		node->shared =
			false; /* it has waited to convert, and is done */
	} else if (node->shared) {
		reply->err = flags == 0 ? RFS_ERR_LOCKED : RFS_ERR_DEADLOCK;
	}
}

static enum fake_verdict answer(void *ctx,
				const DistributedFs__FileRequest *request,
				DistributedFs__FileReply *reply)
{
	struct node *node = ctx;

	reply->attr = &node->attr;
	if (request->op == OP(OPEN_SESSION)) {
		reply->session = ++node->session;
		reply->session_timeout_ms = 600000;
	} else if (request->seq == 0) {
		node->attr.ino = request->name.len == strlen("locked")
					 ? LOCKED_INO
					 : OTHER_INO;
		return FAKE_ANSWER;
	} else if (node->mute) {
		return FAKE_SILENT;
	} else if (request->session != node->session) {
		reply->err = RFS_ERR_NO_SESSION;
	} else if (node->busy > 0) {
		node->busy--;
		reply->err = RFS_ERR_BUSY;
	} else if (request->op == OP(LOCK)) {
		answer_lock(node, request->flags, reply);
	} else if (request->op == OP(LOCK_RESET)) {
		node->resets += request->data.len == 0;
	} else {
		node->changes += request->ino == LOCKED_INO;
	}
	return FAKE_ANSWER;
}

static int set_up(void **state)
{
	struct node *node = calloc(1, sizeof(*node));

	distributed_fs__file_attr__init(&node->attr);
	fake_start(&node->fake, answer, node);
	*state = node;
	return raftfs_open(node->fake.path, &node->fs) != RFS_ERR_OK;
}

static int tear_down(void **state)
{
	struct node *node = *state;

	raftfs_close(node->fs);
	fake_stop(&node->fake);
	free(node);
	return 0;
}

static enum rfs_err empty(struct node *node, uint64_t ino)
{
	struct raftfs_attr attr = {.size = 0};

	return raftfs_setattr(node->fs, root, ino, &attr, RAFTFS_SET_SIZE,
			      &attr);
}

static void no_change_lands_after_the_lock_is_lost(void **state)
{
	struct node *node = *state;
	struct raftfs *fs = node->fs;

	assert_int_equal(raftfs_lock(fs, LOCKED_INO, true, 0), RFS_ERR_OK);
	assert_int_equal(empty(node, LOCKED_INO), RFS_ERR_OK);
	node->session++;
	/* This one is under way when the library hears of the end. */
	assert_int_equal(empty(node, LOCKED_INO), RFS_ERR_IO);
	assert_int_equal(empty(node, OTHER_INO), RFS_ERR_OK);
	assert_int_equal(raftfs_fallocate(fs, root, LOCKED_INO, 0, 1, 0),
			 RFS_ERR_IO);
	assert_int_equal(raftfs_removexattr(fs, root, LOCKED_INO, "user.a"),
			 RFS_ERR_IO);
	assert_int_equal(node->changes, 1);
	assert_int_equal(raftfs_pin(fs, LOCKED_INO), RFS_ERR_OK);
	assert_int_equal(raftfs_unlock(fs, LOCKED_INO), RFS_ERR_OK);
	assert_int_equal(empty(node, LOCKED_INO), RFS_ERR_OK);
}

static void nor_does_a_change_of_its_names(void **state)
{
	struct node *node = *state;
	struct raftfs *fs = node->fs;
	struct raftfs_attr attr;

	assert_int_equal(raftfs_lock(fs, LOCKED_INO, true, 0), RFS_ERR_OK);
	assert_int_equal(raftfs_unlink(fs, root, 1, "locked"), RFS_ERR_OK);
	node->session++;
	assert_int_equal(raftfs_unlink(fs, root, 1, "locked"), RFS_ERR_IO);
	assert_int_equal(raftfs_lock(fs, OTHER_INO, true, 0), RFS_ERR_OK);
	assert_int_equal(raftfs_rename(fs, root, 1, "a", 1, "locked", 0),
			 RFS_ERR_IO);
	assert_int_equal(raftfs_rename(fs, root, 1, "locked", 1, "a", 0),
			 RFS_ERR_IO);
	assert_int_equal(raftfs_link(fs, root, LOCKED_INO, 1, "a", &attr),
			 RFS_ERR_IO);
	assert_int_equal(raftfs_rename(fs, root, 1, "a", 1, "b", 0),
			 RFS_ERR_OK);
	assert_int_equal(raftfs_lock(fs, LOCKED_INO, true, 0), RFS_ERR_OK);
	assert_int_equal(raftfs_unlink(fs, root, 1, "locked"), RFS_ERR_OK);
}

static void a_request_without_an_answer_is_taken_back_later(void **state)
{
	struct node *node = *state;

	assert_int_equal(empty(node, OTHER_INO), RFS_ERR_OK);
	node->mute = true;
	raftfs_set_timeout(node->fs, 200 * NS_PER_MS);
	assert_int_equal(raftfs_lock(node->fs, LOCKED_INO, true, 0),
			 RFS_ERR_UNKNOWN);
	node->mute = false;
	for (int i = 0; i < 3000 && node->resets == 0; i++)
		usleep(10000);
	assert_int_not_equal(node->resets, 0);
}

static void a_release_that_is_refused_is_repeated_later(void **state)
{
	struct node *node = *state;

	assert_int_equal(raftfs_lock(node->fs, LOCKED_INO, true, 0),
			 RFS_ERR_OK);
	node->busy = 2; /* the release, and the first attempt to repeat it */
	assert_int_equal(raftfs_unlock(node->fs, LOCKED_INO), RFS_ERR_BUSY);
	for (int i = 0; i < 3000 && node->resets == 0; i++)
		usleep(10000);
	assert_int_not_equal(node->resets, 0);
}

static void a_wait_for_a_borrower_outlasts_the_time_limit(void **state)
{
	struct node *node = *state;

	node->lent = 10; /* more than a second */
	raftfs_set_timeout(node->fs, NS_PER_SEC);
	assert_int_equal(raftfs_lock(node->fs, LOCKED_INO, true, INT64_MAX),
			 RFS_ERR_OK);
}

static void a_silent_borrower_counts_as_a_holder(void **state)
{
	struct node *node = *state;

	node->lent = INT32_MAX;
	assert_int_equal(raftfs_lock(node->fs, LOCKED_INO, true, 0),
			 RFS_ERR_LOCKED);
}

static void a_conversion_that_waits_gives_up_the_shared_lock(void **state)
{
	struct node *node = *state;
	struct raftfs *fs = node->fs;

	assert_int_equal(raftfs_lock(fs, LOCKED_INO, false, 0), RFS_ERR_OK);
	node->shared = true;
	assert_int_equal(raftfs_lock(fs, LOCKED_INO, true, 0), RFS_ERR_LOCKED);
	assert_int_equal(node->releases, 0);
	assert_int_equal(raftfs_lock(fs, LOCKED_INO, true, INT64_MAX),
			 RFS_ERR_OK);
	assert_int_equal(node->releases, 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(no_change_lands_after_the_lock_is_lost),
		TEST(nor_does_a_change_of_its_names),
		TEST(a_request_without_an_answer_is_taken_back_later),
		TEST(a_release_that_is_refused_is_repeated_later),
		TEST(a_wait_for_a_borrower_outlasts_the_time_limit),
		TEST(a_silent_borrower_counts_as_a_holder),
		TEST(a_conversion_that_waits_gives_up_the_shared_lock),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
