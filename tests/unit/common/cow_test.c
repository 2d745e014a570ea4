/* The default reserve on file systems that copy on write. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <linux/magic.h>
#include <sys/statfs.h>

#include "common/os/cow.h"
#include "common/units.h"

#define ZFS 0x2fc12fc1u

static uint64_t reserve_of(struct cow_disk *disk, uint32_t type, uint64_t bytes)
{
	const struct statfs fs = {
		.f_type = type, .f_bsize = 4096, .f_blocks = bytes / 4096};

	cow_measure(disk, &fs);
	return disk->reserve_bytes;
}

static void it_is_a_hundredth_up_to_a_limit(void **state)
{
	struct cow_disk disk = {0, 0};

	(void)state;
	assert_int_equal(reserve_of(&disk, EXT4_SUPER_MAGIC, 500 * GIB), 0);
	assert_int_equal(reserve_of(&disk, BTRFS_SUPER_MAGIC, 100 * GIB), GIB);
	assert_int_equal(reserve_of(&disk, ZFS, 500 * GIB), 5 * GIB);
	assert_int_equal(reserve_of(&disk, ZFS, 9000 * GIB), 8 * GIB);
}

static void it_stays_while_others_fill_the_pool(void **state)
{
	struct cow_disk disk = {0, 0};

	(void)state;
	assert_int_equal(reserve_of(&disk, ZFS, 500 * GIB), 5 * GIB);
	assert_int_equal(reserve_of(&disk, ZFS, 30 * GIB), 5 * GIB);
	assert_int_equal(reserve_of(&disk, ZFS, 4 * GIB), GIB);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(it_is_a_hundredth_up_to_a_limit),
		cmocka_unit_test(it_stays_while_others_fill_the_pool),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
