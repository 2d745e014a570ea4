/* Disk notices: read back, and bound to their key, cluster and time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "proto/disk_notice.h"

#define NOW_NS (1800000000 * NS_PER_SEC)

static struct config config = {.node_count = 1, .nodes = {{.id = 7}}};
static struct node_key key;
static uint8_t image[DISK_NOTICE_BYTES_MAX];

static int set_up(void **state)
{
	(void)state;
	return keys_generate(&key) == RFS_ERR_OK ? 0 : -1;
}

/* dir NULL: the status has no failure. */
static size_t encode(const char *dir)
{
	DistributedFs__SupervisorStatus status =
		DISTRIBUTED_FS__SUPERVISOR_STATUS__INIT;
	DistributedFs__DiskFailure disk = DISTRIBUTED_FS__DISK_FAILURE__INIT;

	disk.dir = (char *)dir;
	status.disk_failure = dir != NULL ? &disk : NULL;
	return disk_notice_encode(&config, &key, NOW_NS, &status, image);
}

static bool is_taken(size_t bytes, int64_t wall_ns)
{
	DistributedFs__SupervisorStatus *status = disk_notice_decode(
		&config, key.public_key, wall_ns, image, bytes);

	if (status == NULL)
		return false;
	assert_string_equal(status->disk_failure->dir, "/srv");
	distributed_fs__supervisor_status__free_unpacked(status, NULL);
	return true;
}

static void only_the_whole_notice_is_taken(void **state)
{
	(void)state;
	const size_t bytes = encode("/srv");
	uint32_t node;

	assert_true(disk_notice_peek(image, bytes, &node));
	assert_int_equal(node, 7);
	assert_true(is_taken(bytes, NOW_NS));
	for (size_t i = 0; i < bytes; i++) {
		assert_false(is_taken(i, NOW_NS));
		image[i] ^= 1;
		assert_false(is_taken(bytes, NOW_NS));
		image[i] ^= 1;
	}
}

static void another_time_or_cluster_does_not_take_it(void **state)
{
	(void)state;
	const size_t bytes = encode("/srv");

	assert_true(is_taken(bytes, NOW_NS + DISK_NOTICE_SKEW_NS));
	assert_false(is_taken(bytes, NOW_NS + DISK_NOTICE_SKEW_NS + 1));
	assert_false(is_taken(bytes, NOW_NS - DISK_NOTICE_SKEW_NS - 1));
	config.digest[0] ^= 1;
	assert_false(is_taken(bytes, NOW_NS));
}

static void it_needs_a_failure_that_fits(void **state)
{
	(void)state;
	char dir[DISK_NOTICE_BYTES_MAX] = "";

	assert_false(is_taken(encode(NULL), NOW_NS));
	memset(dir, 'x', sizeof(dir) - 1);
	assert_int_equal(encode(dir), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_whole_notice_is_taken),
		cmocka_unit_test(another_time_or_cluster_does_not_take_it),
		cmocka_unit_test(it_needs_a_failure_that_fits),
	};

	return cmocka_run_group_tests(tests, set_up, NULL);
}
