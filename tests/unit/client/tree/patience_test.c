/* Reads wait for absent data only once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/tree/patience.h"
#include "common/units.h"

static enum rfs_err answer;
static bool was_brief;
static int64_t now_ns = NS_PER_SEC;

#define READ_PARAMETERS                                                        \
	struct raftfs *fs, uint64_t ino, uint64_t offset, void *data,          \
		size_t bytes, size_t *got

enum rfs_err __wrap_raftfs_read(READ_PARAMETERS);
enum rfs_err __wrap_view_read_briefly(READ_PARAMETERS);
int64_t __wrap_clock_raw_ns(void);

enum rfs_err __wrap_raftfs_read(READ_PARAMETERS)
{
	(void)fs, (void)ino, (void)offset, (void)data;
	*got = bytes;
	return answer;
}

enum rfs_err __wrap_view_read_briefly(READ_PARAMETERS)
{
	was_brief = true;
	return __wrap_raftfs_read(fs, ino, offset, data, bytes, got);
}

int64_t __wrap_clock_raw_ns(void)
{
	return now_ns;
}

static bool is_brief(int64_t pause_sec, enum rfs_err result)
{
	size_t got;

	now_ns += pause_sec * NS_PER_SEC;
	was_brief = false;
	answer = result;
	assert_int_equal(patience_read(NULL, 2, 0, NULL, 0, &got), result);
	return was_brief;
}

static void reads_are_brief_while_data_is_away(void **state)
{
	(void)state;
	assert_false(is_brief(0, RFS_ERR_IO));
	assert_false(is_brief(1, RFS_ERR_NO_QUORUM));
	assert_true(is_brief(200, RFS_ERR_IO));
	assert_true(is_brief(200, RFS_ERR_OK));
	assert_false(is_brief(200, RFS_ERR_OK));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(reads_are_brief_while_data_is_away),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
