/* Writes that a mount has accepted, in quotas without room. reservations_test
 * has the late parts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>

#include "storaged/core/record/overdraft.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)  cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define LIMIT_BYTES 10u
#define USER	    7u

/* --- commands: `dir` has a quota, and `file` is in it --- */

static struct testfs *fs;
static uint64_t dir, file;

static uint64_t make(enum command_op op, uint64_t parent, const char *name)
{
	uint64_t ino;

	assert_int_equal(testfs_make(fs, op, parent, name, 0755, &ino),
			 RFS_ERR_OK);
	return ino;
}

static void set_quota(uint64_t target, uint32_t flags)
{
	struct command command = {.op = COMMAND_SET_QUOTA,
				  .target = target,
				  .flags = flags,
				  .size_bytes = LIMIT_BYTES};

	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
}

static int set_up(void **state)
{
	(void)state;
	fs = testfs_new();
	dir = make(COMMAND_MKDIR, INODE_ROOT, "dir");
	set_quota(dir, 0);
	file = make(COMMAND_CREATE, dir, "file");
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	testfs_free(fs);
	return 0;
}

/* Writes more than the limit. */
static enum rfs_err overfill(struct command command)
{
	command.ino = file;
	command.data = testfs_text("twelve bytes");
	testfs_sha256(command.data.data, command.data.bytes, command.sha256);
	return testfs_apply(fs, &command);
}

static enum rfs_err append(uint32_t flags)
{
	return overfill((struct command){.op = COMMAND_WRITE,
					 .flags = COMMAND_APPEND | flags});
}

static uint64_t debt_bytes(uint64_t number)
{
	const struct quota_usage ledger = {.kind = QUOTA_USAGE_DIR,
					   .number = number};
	struct kv kv = testfs_begin_read(fs);
	const uint64_t sum = overdraft_sum(&kv, &ledger, OVERDRAFT_BYTES);

	testfs_end_read(fs);
	return sum;
}

static void accepted_data_is_counted_and_not_refused(void **state)
{
	static const enum command_op ops[] = {COMMAND_WRITE, COMMAND_WRITE_SET,
					      COMMAND_WRITE_RANGES};

	(void)state;
	for (size_t i = 0; i < sizeof(ops) / sizeof(*ops); i++) {
		struct command command = {.op = ops[i], .offset = 100 * i};

		assert_int_equal(overfill(command), RFS_ERR_DQUOT);
		command.flags = COMMAND_ACCEPTED;
		assert_int_equal(command_version(&command),
				 COMMAND_VERSION_OVERDRAFT);
		assert_int_equal(overfill(command), RFS_ERR_OK);
		assert_int_equal(debt_bytes(fs->result.attr.quota),
				 12 * (i + 1));
	}
	assert_int_equal(testfs_append(fs, file, "x", 1), RFS_ERR_DQUOT);
}

static void a_chown_with_accepted_data_needs_room(void **state)
{
	(void)state;
	set_quota(USER, COMMAND_QUOTA_USER);
	assert_int_equal(append(COMMAND_ACCEPTED), RFS_ERR_OK);
	assert_int_equal(overfill((struct command){.op = COMMAND_WRITE_SET,
						   .flags = COMMAND_ACCEPTED,
						   .set_mask = COMMAND_SET_UID,
						   .uid = USER}),
			 RFS_ERR_DQUOT);
}

static void no_file_moves_into_an_overdrawn_quota(void **state)
{
	(void)state;
	(void)make(COMMAND_CREATE, INODE_ROOT, "empty");
	assert_int_equal(append(COMMAND_ACCEPTED), RFS_ERR_OK);
	assert_int_equal(testfs_rename(fs, INODE_ROOT, "empty", dir, "e", 0),
			 RFS_ERR_DQUOT);
	assert_int_equal(testfs_truncate(fs, file, 0), RFS_ERR_OK);
	assert_int_equal(testfs_rename(fs, INODE_ROOT, "empty", dir, "e", 0),
			 RFS_ERR_OK);
}

static void debts_end_when_the_quota_changes_or_ends(void **state)
{
	(void)state;
	assert_int_equal(append(COMMAND_OVERDRAFT), RFS_ERR_OK);
	const uint64_t quota = fs->result.attr.quota;
	struct command lower = {
		.op = COMMAND_SET_QUOTA, .target = dir, .size_bytes = 1};

	set_quota(dir, 0);
	assert_int_equal(debt_bytes(quota), 12);
	assert_int_equal(testfs_apply(fs, &lower), RFS_ERR_OK);
	assert_int_equal(debt_bytes(quota), 0);
	assert_int_equal(append(COMMAND_OVERDRAFT), RFS_ERR_OK);
	assert_int_equal(debt_bytes(quota), 12);
	set_quota(dir, COMMAND_QUOTA_CLEAR);
	assert_int_equal(debt_bytes(quota), 0);
}

/* --- limits: a ledger without files, so that amounts can be large --- */

static struct quota_usage ledger;
static struct kv kv;

static void set_usage(uint64_t files, uint64_t bytes)
{
	ledger.files = files;
	ledger.bytes = bytes;
	quota_usage_save(&kv, &ledger);
}

static int set_up_ledger(void **state)
{
	*state = memkv_new();
	memkv_begin(*state, &kv);
	ledger = (struct quota_usage){.kind = QUOTA_USAGE_USER,
				      .number = USER,
				      .files_max = 1,
				      .bytes_max = 1};
	set_usage(1, 1);
	return 0;
}

static int tear_down_ledger(void **state)
{
	memkv_commit(*state);
	memkv_free(*state);
	return 0;
}

/* label NULL: the sender is not metered. */
static bool draw(const char *label, uint64_t files, uint64_t bytes)
{
	const struct command command = {.flags = label ? COMMAND_OVERDRAFT
						       : COMMAND_ACCEPTED};
	struct apply a = {.kv = &kv, .command = &command};

	overdraft_begin(&a, testfs_text(label ? label : "root"));
	if (!overdraft_take(&a, ledger.kind, ledger.number, files, bytes))
		return false;
	overdraft_book(&a);
	set_usage(ledger.files + files, ledger.bytes + bytes);
	return true;
}

static void each_metered_sender_has_its_own_limit(void **state)
{
	(void)state;
	assert_false(draw("a", 0, OVERDRAFT_BYTES_MAX + 1));
	assert_true(draw("a", 1, OVERDRAFT_BYTES_MAX - 1));
	assert_true(draw("a", OVERDRAFT_FILES_MAX - 1, 1));
	assert_false(draw("a", 0, 1));
	assert_false(draw("a", 1, 0));
	assert_true(draw("b", OVERDRAFT_FILES_MAX, OVERDRAFT_BYTES_MAX));
	assert_true(draw(NULL, 0, 2 * OVERDRAFT_BYTES_MAX));
	assert_false(draw("a", 0, 1));
}

static void a_debt_stays_until_the_quota_is_within_its_limit(void **state)
{
	(void)state;
	assert_true(draw("a", 0, OVERDRAFT_BYTES_MAX));
	set_usage(5, 2);
	assert_false(draw("a", 0, 1));
	set_usage(5, 1);
	assert_true(draw("b", 0, 1));
	assert_true(draw("a", 0, OVERDRAFT_BYTES_MAX));
}

static void a_quota_has_a_limited_number_of_senders(void **state)
{
	char label[16];

	(void)state;
	for (uint32_t i = 0; i < OVERDRAFT_SENDERS_MAX; i++) {
		(void)snprintf(label, sizeof(label), "%u", i);
		assert_true(draw(label, 0, 1));
	}
	assert_false(draw("new", 0, 1));
	assert_true(draw("0", 0, 1));
}

#define LEDGER(name)                                                           \
	cmocka_unit_test_setup_teardown(name, set_up_ledger, tear_down_ledger)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(accepted_data_is_counted_and_not_refused),
		TEST(a_chown_with_accepted_data_needs_room),
		TEST(no_file_moves_into_an_overdrawn_quota),
		TEST(debts_end_when_the_quota_changes_or_ends),
		LEDGER(each_metered_sender_has_its_own_limit),
		LEDGER(a_debt_stays_until_the_quota_is_within_its_limit),
		LEDGER(a_quota_has_a_limited_number_of_senders),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
