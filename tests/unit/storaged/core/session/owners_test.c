/* The owner of a directory in the state machine (F39). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/session/owners.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

#define AS(who, ...)  run_as(who, (struct command){__VA_ARGS__})
#define RUN(who, ...) assert_int_equal(AS(who, __VA_ARGS__), RFS_ERR_OK)

static struct testfs *fs;
static uint64_t dir, first, token; /* the session `first` has taken `dir` */

static enum rfs_err run_as(uint64_t session, struct command command)
{
	command.session = session;
	if (command_has_seq(command.op))
		command.seq = command.acked_below = ++fs->seq;
	return testfs_apply(fs, &command);
}

static uint64_t join(void)
{
	RUN(0, .op = COMMAND_OPEN_SESSION, .lease_ns = INT64_MAX);
	return fs->result.value;
}

static enum rfs_err own(uint64_t session, uint64_t with)
{
	return AS(session, .op = COMMAND_OWN, .ino = dir, .target = with,
		  .name = testfs_text("host"));
}

static int set_up(void **state)
{
	(void)state;
	fs = testfs_new();
	first = join();
	RUN(first, .op = COMMAND_MKDIR, .ino = INODE_ROOT,
	    .name = testfs_text("dir"), .mode = 0755);
	dir = fs->result.attr.ino;
	assert_int_equal(own(first, 0), RFS_ERR_OK);
	token = fs->result.value;
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	testfs_free(fs);
	return 0;
}

static void a_repeated_take_keeps_its_token(void **state)
{
	(void)state;
	assert_int_equal(own(first, 0), RFS_ERR_OK);
	assert_int_equal(fs->result.value, token);
}

static void a_refusal_shows_whether_the_owner_renews(void **state)
{
	(void)state;
	assert_int_equal(own(join(), 0), RFS_ERR_LOCKED);
	const uint64_t renewed = fs->result.value;

	assert_int_equal(own(join(), 0), RFS_ERR_LOCKED);
	assert_int_equal(fs->result.value, renewed);
	RUN(first, .op = COMMAND_RENEW_SESSION);
	assert_int_equal(own(join(), 0), RFS_ERR_LOCKED);
	assert_int_not_equal(fs->result.value, renewed);
}

static void a_take_over_is_final(void **state)
{
	const uint64_t second = join();

	(void)state;
	RUN(first, .op = COMMAND_END_SESSION);
	assert_int_equal(own(second, 0), RFS_ERR_OK);
	assert_int_equal(own(join(), token), RFS_ERR_NOT_OWNER);
	RUN(second, .op = COMMAND_END_SESSION);
	assert_int_equal(own(first, 0), RFS_ERR_NO_SESSION);
	assert_int_equal(own(join(), token), RFS_ERR_NOT_OWNER);
}

static void an_abandoned_session_does_not_displace_a_later_one(void **state)
{
	const uint64_t abandoned = join();

	(void)state;
	RUN(first, .op = COMMAND_END_SESSION);
	assert_int_equal(own(abandoned, token), RFS_ERR_OK);
	assert_int_equal(own(join(), token), RFS_ERR_OK);
	assert_int_equal(own(abandoned, token), RFS_ERR_STALE);
	RUN(abandoned, .op = COMMAND_END_SESSION);
	assert_int_equal(own(abandoned, 0), RFS_ERR_NO_SESSION);
	assert_int_equal(own(join(), 0), RFS_ERR_LOCKED);
}

static void the_record_ends_with_its_directory(void **state)
{
	(void)state;
	RUN(first, .op = COMMAND_RMDIR, .ino = INODE_ROOT,
	    .name = testfs_text("dir"));
	assert_int_equal(own(join(), token), RFS_ERR_NOT_OWNER);
	assert_int_equal(own(join(), 0), RFS_ERR_NOENT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_repeated_take_keeps_its_token),
		TEST(a_refusal_shows_whether_the_owner_renews),
		TEST(a_take_over_is_final),
		TEST(an_abandoned_session_does_not_displace_a_later_one),
		TEST(the_record_ends_with_its_directory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
