/* A position belongs to the cluster that gave it: rule W4. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "tests/unit/storaged/trio.h"

#define FLAG(name) DISTRIBUTED_FS__WATCH_FLAG__WATCH_##name
#define TRIES_MAX  1000

struct position {
	uint64_t index;
	uint64_t cluster;
};

/* BUSY is asked again, as by libraftfs. */
static enum rfs_err watch(struct trio *trio, uint32_t node, uint32_t flags,
			  struct position since)
{
	DistributedFs__FileRequest request = DISTRIBUTED_FS__FILE_REQUEST__INIT;
	enum rfs_err err = RFS_ERR_BUSY;

	request.op = DISTRIBUTED_FS__FILE_OP__OP_WATCH;
	request.ino = 1;
	request.flags = flags;
	request.cookie = since.index;
	request.cluster = since.cluster;
	for (int i = 0; i < TRIES_MAX && err == RFS_ERR_BUSY; i++) {
		err = trio_ask(trio, node, &request);
		trio_until(trio, trio_all_applied);
	}
	return err;
}

/* All of them have the same configuration. */
static struct trio *found_cluster(void)
{
	struct trio *trio = trio_new(3);

	trio_until(trio, trio_all_connected);
	return trio;
}

static struct position now(struct trio *trio)
{
	assert_int_equal(watch(trio, 1, FLAG(NOW), (struct position){0, 0}),
			 RFS_ERR_OK);
	assert_int_not_equal(trio->reply->cluster, 0);
	return (struct position){trio->reply->raft_index, trio->reply->cluster};
}

static void every_node_continues_after_a_position(void **state)
{
	struct trio *trio = found_cluster();
	const struct position begin = now(trio);

	(void)state;
	assert_int_equal(trio_put(trio, 1, "f", "x", 1), RFS_ERR_OK);
	for (uint32_t node = 1; node <= 3; node++) {
		assert_int_equal(watch(trio, node, FLAG(SINCE), begin),
				 RFS_ERR_OK);
		assert_int_equal(watch(trio, node, FLAG(NEXT), begin),
				 RFS_ERR_OK);
		assert_int_equal(trio->reply->cluster, begin.cluster);
	}
	trio_free(trio);
}

static void another_cluster_refuses_it(void **state)
{
	struct trio *trio = found_cluster();
	struct position foreign = now(trio);

	(void)state;
	trio_free(trio);
	trio = found_cluster();
	/* While its log is shorter, and when it is longer. */
	for (int i = 0; i < 4; i++) {
		assert_int_equal(watch(trio, 2, FLAG(SINCE), foreign),
				 RFS_ERR_FORGOTTEN);
		assert_int_equal(watch(trio, 3, FLAG(NEXT), foreign),
				 RFS_ERR_FORGOTTEN);
		assert_int_equal(trio_put(trio, 1, "f", "x", 1), RFS_ERR_OK);
	}
	/* As an earlier release has printed it. */
	foreign.cluster = 0;
	assert_int_equal(watch(trio, 2, FLAG(SINCE), foreign), RFS_ERR_OK);
	trio_free(trio);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_node_continues_after_a_position),
		cmocka_unit_test(another_cluster_refuses_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
