/* The memory limit, from a made-up /proc and /sys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/os/memory.h"
#include "common/os/process.h"
#include "common/units.h"
#include "tests/unit/storaged/scratch.h"

static void put(const char *root, const char *dir, const char *name,
		const char *text)
{
	char path[256];

	snprintf(path, sizeof(path), "%s/%s", root, dir);
	assert_int_equal(process_make_dir(path), RFS_ERR_OK);
	snprintf(path, sizeof(path), "%s/%s/%s", root, dir, name);
	FILE *file = fopen(path, "we");

	assert_non_null(file);
	fputs(text, file);
	fclose(file);
}

static void the_lowest_limit_above_the_process_counts(void **state)
{
	char root[64];

	(void)state;
	scratch_make(root);
	const uint64_t machine = memory_limit_bytes(root);

	assert_true(machine > 16 * MIB);
	put(root, "proc/self", "cgroup", "1:cpu:/other\n0::/a/b\n");
	put(root, "sys/fs/cgroup/other", "memory.max", "4096\n");
	put(root, "sys/fs/cgroup/a/b", "memory.max", "max\n");
	assert_int_equal(memory_limit_bytes(root), machine);
	put(root, "sys/fs/cgroup", "memory.max", "2097152\n");
	assert_int_equal(memory_limit_bytes(root), 2 * MIB);
	put(root, "sys/fs/cgroup/a", "memory.max", "1048576\n");
	assert_int_equal(memory_limit_bytes(root), MIB);
	scratch_remove(root);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_lowest_limit_above_the_process_counts),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
