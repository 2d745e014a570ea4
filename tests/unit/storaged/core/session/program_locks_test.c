/* No session writes a file that another runs, and a lock in the way counts only
 * once its holder has confirmed it (rule F54). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/session/program_locks.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, set_up, testfs_teardown)

#define RUNS   COMMAND_PROGRAM_RUNS
#define WRITES COMMAND_PROGRAM_WRITES
#define BREAKS COMMAND_PROGRAM_BREAKS

static struct testfs *fs;
static uint64_t ino;
static uint64_t a, b, c; /* sessions */

static uint64_t join(void)
{
	struct command open = {.op = COMMAND_OPEN_SESSION,
			       .lease_ns = INT64_MAX};

	assert_int_equal(testfs_apply(fs, &open), RFS_ERR_OK);
	return fs->result.value;
}

static int set_up(void **state)
{
	*state = fs = testfs_new();
	a = join();
	b = join();
	c = join();
	return testfs_make(fs, COMMAND_CREATE, INODE_ROOT, "f", 0711, &ino);
}

static enum rfs_err send(uint64_t session, struct command command)
{
	command.session = session;
	command.seq = command.acked_below = fs->index;
	return testfs_apply(fs, &command);
}

static enum rfs_err ask(uint64_t session, uint32_t flags, uint64_t asked_index)
{
	return send(session, (struct command){.op = COMMAND_LOCK_PROGRAM,
					      .ino = ino,
					      .flags = flags,
					      .target = asked_index});
}

static void gets(uint64_t session, uint32_t flags, uint64_t asked_index)
{
	assert_int_equal(ask(session, flags, asked_index), RFS_ERR_OK);
	assert_int_equal(fs->result.value, 0);
}

static uint64_t must_wait(uint64_t session, uint32_t flags,
			  uint64_t asked_index)
{
	assert_int_equal(ask(session, flags, asked_index), RFS_ERR_OK);
	assert_int_equal(fs->result.value, fs->result.raft_index);
	return fs->result.value;
}

static void release(uint64_t session)
{
	uint8_t list[sizeof(ino)];
	struct writer w;

	writer_init(&w, list, sizeof(list));
	writer_u64le(&w, ino);
	assert_int_equal(
		send(session, (struct command){.op = COMMAND_UNLOCK_PROGRAMS,
					       .data = {list, sizeof(list)}}),
		RFS_ERR_OK);
}

static bool is_asked(uint64_t session)
{
	struct kv kv = testfs_begin_read(fs);
	const uint64_t wanted = program_locks_wanted(&kv, session);

	testfs_end_read(fs);
	return wanted == ino;
}

static bool has_any(uint64_t session)
{
	struct kv kv = testfs_begin_read(fs);
	const bool has = program_locks_any(&kv, session);

	testfs_end_read(fs);
	return has;
}

static void the_same_use_is_shared(void **state)
{
	(void)state;
	gets(a, RUNS, 0);
	gets(b, RUNS, 0);
	release(a);
	gets(b, WRITES, 0);
	gets(c, WRITES, 0);
	assert_false(is_asked(b));
}

static void an_idle_lock_gives_way(void **state)
{
	(void)state;
	gets(a, RUNS, 0);
	gets(b, RUNS, 0);
	const uint64_t index = must_wait(c, WRITES, 0);

	assert_true(is_asked(a) && is_asked(b));
	release(a);
	assert_false(is_asked(a));
	(void)must_wait(c, WRITES, index);
	release(b);
	gets(c, WRITES, index);
}

static void a_confirmed_lock_is_not_broken(void **state)
{
	(void)state;
	gets(a, WRITES, 0);
	const uint64_t index = must_wait(b, RUNS, 0);

	gets(a, WRITES, 0);
	assert_false(is_asked(a));
	assert_int_equal(ask(b, RUNS, index), RFS_ERR_LOCKED);
	assert_int_equal(ask(b, RUNS | BREAKS, index), RFS_ERR_LOCKED);
	(void)must_wait(b, RUNS, 0);
}

static void a_silent_holder_hears_of_the_break_later(void **state)
{
	(void)state;
	gets(a, RUNS, 0);
	gets(b, WRITES | BREAKS, must_wait(b, WRITES, 0));
	gets(c, WRITES, 0);
	assert_true(is_asked(a));
	(void)must_wait(a, RUNS, 0);
	assert_false(is_asked(a));
}

static void a_silent_holder_is_awaited_only_once(void **state)
{
	const uint64_t first = ino;
	uint64_t second;

	(void)state;
	assert_int_equal(
		testfs_make(fs, COMMAND_CREATE, INODE_ROOT, "g", 0711, &second),
		RFS_ERR_OK);
	ino = second;
	gets(a, RUNS, 0);
	ino = first;
	gets(a, RUNS, 0);
	gets(b, WRITES | BREAKS, must_wait(b, WRITES, 0));
	ino = second;
	gets(b, WRITES, 0);

	/* A new lock shows that the holder is back. */
	release(b);
	gets(a, RUNS, 0);
	(void)must_wait(b, WRITES, 0);
}

static void a_lock_ends_with_its_session_and_its_file(void **state)
{
	(void)state;
	gets(a, RUNS, 0);
	(void)must_wait(b, WRITES, 0);
	assert_int_equal(
		testfs_apply(fs, &(struct command){.op = COMMAND_END_SESSION,
						   .session = a}),
		RFS_ERR_OK);
	assert_false(has_any(a) || is_asked(a));
	gets(b, WRITES, 0);
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "f"),
			 RFS_ERR_OK);
	assert_false(has_any(b));
}

static void a_user_needs_the_permission_for_the_use(void **state)
{
	struct command command = {.op = COMMAND_LOCK_PROGRAM,
				  .ino = ino,
				  .flags = WRITES,
				  .user = {.uid = 4242, .gid = 4242}};

	(void)state;
	assert_int_equal(send(a, command), RFS_ERR_ACCESS);
	command.flags = RUNS;
	assert_int_equal(send(a, command), RFS_ERR_OK);
}

static void unsound_commands_are_refused(void **state)
{
	(void)state;
	assert_int_equal(ask(a, 0, 0), RFS_ERR_INVALID);
	assert_int_equal(ask(a, RUNS | WRITES, 0), RFS_ERR_INVALID);
	assert_int_equal(send(a, (struct command){.op = COMMAND_UNLOCK_PROGRAMS,
						  .data = testfs_text("odd")}),
			 RFS_ERR_INVALID);
	ino = INODE_ROOT;
	assert_int_equal(ask(a, RUNS, 0), RFS_ERR_INVALID);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_same_use_is_shared),
		TEST(an_idle_lock_gives_way),
		TEST(a_confirmed_lock_is_not_broken),
		TEST(a_silent_holder_hears_of_the_break_later),
		TEST(a_silent_holder_is_awaited_only_once),
		TEST(a_lock_ends_with_its_session_and_its_file),
		TEST(a_user_needs_the_permission_for_the_use),
		TEST(unsound_commands_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
