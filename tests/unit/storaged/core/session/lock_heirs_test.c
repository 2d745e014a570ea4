/* An heir of locks keeps other sessions away (rules F21 and F49). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/session/locks.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, set_up, testfs_teardown)

#define LEASE_NS INT64_C(1000000000000)

static struct testfs *fs;
static uint64_t ino;
static uint64_t expired; /* the session that had the lock delegation */

static uint64_t join(void)
{
	struct command open = {.op = COMMAND_OPEN_KEEPER,
			       .lease_ns = LEASE_NS,
			       .name = testfs_text("mount")};

	assert_int_equal(testfs_apply(fs, &open), RFS_ERR_OK);
	return fs->result.value;
}

/* With no lock, or with an exclusive one of the whole file. */
static enum rfs_err ask(uint64_t session, enum command_op op, uint32_t flags,
			bool has_lock)
{
	struct lock lock = {.last = LOCKTABLE_END, .exclusive = true};
	const struct locktable table = {.locks = &lock, .count = has_lock};
	struct command command = {
		.op = op, .flags = flags, .ino = ino, .session = session};
	uint8_t image[LOCKTABLE_LOCK_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	locktable_write(&w, &table);
	command.data = (struct bytes){image, writer_bytes(&w)};
	if (op == COMMAND_LOCK_RECLAIM)
		command.target = expired;
	else
		command.seq = command.acked_below = fs->index;
	return testfs_apply(fs, &command);
}

static int set_up(void **state)
{
	*state = fs = testfs_new();
	expired = join();
	assert_int_equal(
		testfs_make(fs, COMMAND_CREATE, INODE_ROOT, "f", 0644, &ino),
		RFS_ERR_OK);
	assert_int_equal(ask(expired, COMMAND_LOCK_BORROW, 0, false),
			 RFS_ERR_OK);
	struct command expire = {.op = COMMAND_EXPIRE_CLAIMING,
				 .target = expired};

	fs->ts_ns += 2 * LEASE_NS;
	assert_int_equal(testfs_apply(fs, &expire), RFS_ERR_OK);
	return 0;
}

static uint64_t inherit(uint32_t flags, bool has_lock)
{
	const uint64_t heir = join();

	assert_int_equal(ask(heir, COMMAND_LOCK_RECLAIM, flags, has_lock),
			 RFS_ERR_OK);
	return heir;
}

static void others_wait_until_mapped_changes_are_written(void **state)
{
	const uint64_t heir = inherit(COMMAND_LOCK_UNTOUCHED, false);
	const uint64_t other = join();

	(void)state;
	assert_int_equal(ask(other, COMMAND_LOCK, 0, true), RFS_ERR_BUSY);
	assert_int_equal(ask(heir, COMMAND_LOCK_RESET, 0, false), RFS_ERR_OK);
	assert_int_equal(ask(other, COMMAND_LOCK, 0, true), RFS_ERR_OK);
}

static void a_living_heir_keeps_its_lock_from_the_next(void **state)
{
	(void)state;
	(void)inherit(0, true);
	assert_int_equal(ask(join(), COMMAND_LOCK_RECLAIM, 0, true),
			 RFS_ERR_LOCKED);
}

static void a_living_heir_keeps_its_delegation_from_the_next(void **state)
{
	(void)state;
	(void)inherit(COMMAND_LOCK_UNTOUCHED, false);
	assert_int_equal(ask(join(), COMMAND_LOCK_RECLAIM, 0, true),
			 RFS_ERR_LOCKED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(others_wait_until_mapped_changes_are_written),
		TEST(a_living_heir_keeps_its_lock_from_the_next),
		TEST(a_living_heir_keeps_its_delegation_from_the_next),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
