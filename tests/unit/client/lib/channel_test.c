/* Which of several nodes a client asks when one hangs: see channel.h. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/lib/raftfs.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "tests/unit/client/fake_server.h"

/* A node that hangs, or does not, and counts what it is asked. */
struct node {
	struct fake_server fake;
	_Atomic bool hangs;
	_Atomic int requests;
	DistributedFs__FileAttr attr;
};

static enum fake_verdict answer(void *ctx,
				const DistributedFs__FileRequest *request,
				DistributedFs__FileReply *reply)
{
	struct node *node = ctx;

	node->requests++;
	if (node->hangs)
		return FAKE_SILENT;
	distributed_fs__file_attr__init(&node->attr);
	node->attr.ino = request->ino;
	reply->attr = &node->attr;
	return FAKE_ANSWER;
}

/* Two nodes; the first hangs. Requests end after limit_ns. */
static struct raftfs *set_up(struct node nodes[2], int64_t limit_ns)
{
	struct raftfs *fs;
	char both[256];

	memset(nodes, 0, 2 * sizeof(*nodes));
	nodes[0].hangs = true;
	for (int i = 0; i < 2; i++)
		fake_start(&nodes[i].fake, answer, &nodes[i]);
	snprintf(both, sizeof(both), "%s,%s", nodes[0].fake.path,
		 nodes[1].fake.path);
	assert_int_equal(raftfs_open(both, &fs), RFS_ERR_OK);
	raftfs_set_timeout(fs, limit_ns);
	return fs;
}

static void tear_down(struct node nodes[2], struct raftfs *fs)
{
	raftfs_close(fs);
	fake_stop(&nodes[0].fake);
	fake_stop(&nodes[1].fake);
}

static void another_node_answers_within_the_time_limit(void **state)
{
	static const int64_t limits_ns[] = {NS_PER_SEC, 2 * NS_PER_SEC,
					    5 * NS_PER_SEC};

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		struct node nodes[2];
		struct raftfs *fs = set_up(nodes, limits_ns[i]);
		struct raftfs_attr attr;

		assert_int_equal(raftfs_getattr(fs, 5, &attr), RFS_ERR_OK);
		assert_int_equal(attr.ino, 5);
		tear_down(nodes, fs);
	}
}

/* Requests that end before anybody could be called silent add up. */
static void a_silence_lasts_from_the_first_unanswered_request(void **state)
{
	struct node nodes[2];
	struct raftfs *fs = set_up(nodes, 60 * NS_PER_SEC);
	struct raftfs_attr attr;
	int64_t began_ns = clock_raw_ns();
	enum rfs_err err = RFS_ERR_TIMEDOUT;

	(void)state;
	nodes[1].hangs = true;
	raftfs_set_timeout(fs, 30 * NS_PER_MS);
	assert_int_equal(raftfs_getattr(fs, 5, &attr), RFS_ERR_TIMEDOUT);
	nodes[1].hangs = false;
	while (err != RFS_ERR_OK && clock_raw_ns() - began_ns < 60 * NS_PER_SEC)
		err = raftfs_getattr(fs, 5, &attr);
	assert_int_equal(err, RFS_ERR_OK);
	tear_down(nodes, fs);
}

static void a_node_that_hung_is_avoided_but_not_for_ever(void **state)
{
	struct node nodes[2];
	struct raftfs *fs = set_up(nodes, 9 * NS_PER_SEC);
	struct raftfs_attr attr;

	(void)state;
	assert_int_equal(raftfs_getattr(fs, 5, &attr), RFS_ERR_OK);
	/* The link to the second breaks; the first would take a new one. */
	shutdown(nodes[1].fake.current, SHUT_RDWR);
	assert_int_equal(raftfs_getattr(fs, 6, &attr), RFS_ERR_OK);
	assert_int_equal(nodes[0].requests, 1);
	assert_string_equal(raftfs_endpoint(fs), nodes[1].fake.path);

	/* Nobody else is left, and it is well again. */
	nodes[0].hangs = false;
	fake_stop(&nodes[1].fake);
	assert_int_equal(raftfs_getattr(fs, 7, &attr), RFS_ERR_OK);
	assert_string_equal(raftfs_endpoint(fs), nodes[0].fake.path);
	raftfs_close(fs);
	fake_stop(&nodes[0].fake);
}

/* As storaged does it: a notice, then the end of the connection. */
static enum fake_verdict refuse(void *ctx,
				const DistributedFs__FileRequest *request,
				DistributedFs__FileReply *reply)
{
	struct fake_server *fake = ctx;

	(void)request;
	reply->id = 0;
	reply->err = RFS_ERR_LIMIT;
	reply->reason = "uid 7 may have 1 connection";
	fake_send(fake->current, reply);
	return FAKE_HANG_UP;
}

static void a_refused_connection_ends_its_requests_at_once(void **state)
{
	struct fake_server fake;
	struct raftfs_attr attr;
	struct raftfs *fs;

	(void)state;
	fake_start(&fake, refuse, &fake);
	assert_int_equal(raftfs_open(fake.path, &fs), RFS_ERR_OK);
	assert_int_equal(raftfs_getattr(fs, 5, &attr), RFS_ERR_LIMIT);
	assert_string_equal(raftfs_reason(), "uid 7 may have 1 connection");
	assert_int_equal(fake.connections, 1);
	raftfs_close(fs);
	fake_stop(&fake);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(another_node_answers_within_the_time_limit),
		cmocka_unit_test(
			a_silence_lasts_from_the_first_unanswered_request),
		cmocka_unit_test(a_node_that_hung_is_avoided_but_not_for_ever),
		cmocka_unit_test(
			a_refused_connection_ends_its_requests_at_once),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
