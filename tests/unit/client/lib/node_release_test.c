/* libraftfs uses nodes of the previous release, and refuses older ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/lib/raftfs.h"
#include "tests/unit/client/fake_tree.h"

static const struct raftfs_new as = {.mode = 0644};

static struct {
	struct tree tree;
	struct fake_server fake;
	char *release;
	/* How the node answers OP_VERSIONS. */
	enum rfs_err err;
	char *reason;
	_Atomic int question_count, change_count;
} node;
static struct raftfs *fs;

static enum fake_verdict answer(void *ctx,
				const DistributedFs__FileRequest *request,
				DistributedFs__FileReply *reply)
{
	reply->release = node.release;
	node.change_count += request->seq != 0;
	if (request->op != DISTRIBUTED_FS__FILE_OP__OP_VERSIONS)
		return tree_answer(ctx, request, reply);
	node.question_count++;
	reply->err = node.err;
	reply->reason = node.reason;
	return FAKE_ANSWER;
}

static void connect_to(char *release, enum rfs_err err, char *reason)
{
	node.release = release;
	node.err = err;
	node.reason = reason;
	node.question_count = node.change_count = 0;
	tree_init(&node.tree);
	fake_start(&node.fake, answer, &node.tree);
	assert_int_equal(raftfs_open(node.fake.path, &fs), RFS_ERR_OK);
}

static int tear_down(void **state)
{
	(void)state;
	raftfs_close(fs);
	fake_stop(&node.fake);
	tree_fini(&node.tree);
	return 0;
}

static void assert_serves(void)
{
	struct raftfs_attr attr;

	assert_int_equal(raftfs_getattr(fs, 1, &attr), RFS_ERR_OK);
	assert_int_equal(raftfs_create(fs, 1, "f", &as, &attr), RFS_ERR_OK);
}

static void assert_is_refused(void)
{
	struct raftfs_attr attr;

	assert_int_equal(raftfs_getattr(fs, 1, &attr), RFS_ERR_VERSION);
	assert_int_equal(raftfs_create(fs, 1, "f", &as, &attr),
			 RFS_ERR_VERSION);
	assert_non_null(strstr(raftfs_reason(), "upgrade the nodes first"));
	assert_int_equal(node.change_count, 0);
}

static void a_node_that_names_its_release_is_asked_nothing(void **state)
{
	(void)state;
	connect_to(RAFTFS_VERSION, RFS_ERR_INVALID, "");
	assert_serves();
	assert_int_equal(node.question_count, 0);
}

static void the_previous_release_is_asked_once(void **state)
{
	(void)state;
	connect_to("", RFS_ERR_INVALID, "invalid argument or message");
	assert_serves();
	assert_int_equal(node.question_count, 1);
}

static void a_node_that_names_an_older_release_is_refused(void **state)
{
	(void)state;
	connect_to("0.24.0", RFS_ERR_INVALID, "");
	assert_is_refused();
}

static void an_older_node_is_refused_until_its_upgrade(void **state)
{
	(void)state;
	connect_to("", RFS_ERR_INVALID, "no such operation");
	assert_is_refused();
	node.release = RAFTFS_VERSION;
	assert_serves();
}

static void an_older_node_is_refused_by_a_remote_client(void **state)
{
	(void)state;
	connect_to("", RFS_ERR_PERM, "");
	assert_is_refused();
}

#define TEST(name) cmocka_unit_test_teardown(name, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_node_that_names_its_release_is_asked_nothing),
		TEST(the_previous_release_is_asked_once),
		TEST(a_node_that_names_an_older_release_is_refused),
		TEST(an_older_node_is_refused_until_its_upgrade),
		TEST(an_older_node_is_refused_by_a_remote_client),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
