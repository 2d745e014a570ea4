/* The next session of an expired mount gets back the locks that nobody took
 * (rule F49). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>

#include "storaged/core/session/lock_claims.h"
#include "storaged/core/session/locks.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, set_up, testfs_teardown)

#define LEASE_NS INT64_C(1000000000000)

static const struct lock whole = {.last = LOCKTABLE_END, .exclusive = true};

static struct testfs *fs;
static uint64_t ino;
static uint64_t mount, other; /* sessions */

static uint64_t join(const char *label, int64_t lease_ns)
{
	struct command open = {.op = COMMAND_OPEN_KEEPER,
			       .lease_ns = lease_ns,
			       .name = testfs_text(label)};

	assert_int_equal(testfs_apply(fs, &open), RFS_ERR_OK);
	return fs->result.value;
}

static uint64_t join_mount(void)
{
	return join("mount", LEASE_NS);
}

static void make_file(void)
{
	char name[24];

	snprintf(name, sizeof(name), "%llu", (unsigned long long)fs->index);
	assert_int_equal(
		testfs_make(fs, COMMAND_CREATE, INODE_ROOT, name, 0644, &ino),
		RFS_ERR_OK);
}

static int set_up(void **state)
{
	*state = fs = testfs_new();
	mount = join_mount();
	other = join("other", INT64_MAX);
	make_file();
	return 0;
}

/* lock: NULL if the command has none. */
static enum rfs_err ask(uint64_t session, struct command command,
			const struct lock *lock)
{
	struct lock copy = lock != NULL ? *lock : whole;
	const struct locktable table = {.locks = &copy, .count = lock != NULL};
	uint8_t image[LOCKTABLE_LOCK_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	locktable_write(&w, &table);
	command.data = (struct bytes){image, writer_bytes(&w)};
	command.ino = ino;
	command.session = session;
	if (command_has_seq(command.op))
		command.seq = command.acked_below = fs->index;
	return testfs_apply(fs, &command);
}

static enum rfs_err change(uint64_t session, uint32_t flags, struct lock lock)
{
	return ask(session,
		   (struct command){.op = COMMAND_LOCK,
				    .flags = flags,
				    .linux_locks = true},
		   &lock);
}

static void take(uint64_t session, struct lock lock)
{
	assert_int_equal(change(session, 0, lock), RFS_ERR_OK);
}

static void take_and_release(struct lock lock)
{
	take(other, lock);
	assert_int_equal(change(other, COMMAND_LOCK_RELEASE, lock), RFS_ERR_OK);
}

static enum rfs_err borrow(uint64_t session)
{
	return ask(session, (struct command){.op = COMMAND_LOCK_BORROW}, NULL);
}

static void expire_by(enum command_op op, uint64_t session)
{
	fs->ts_ns += 2 * LEASE_NS;
	assert_int_equal(testfs_apply(fs, &(struct command){.op = op,
							    .target = session}),
			 RFS_ERR_OK);
	assert_int_equal(fs->result.value, 1);
}

static void expire(uint64_t session)
{
	expire_by(COMMAND_EXPIRE_CLAIMING, session);
}

static enum rfs_err reclaim_with(uint64_t heir, uint32_t flags,
				 struct lock lock)
{
	return ask(heir,
		   (struct command){.op = COMMAND_LOCK_RECLAIM,
				    .target = mount,
				    .flags = flags},
		   &lock);
}

static enum rfs_err reclaim(uint64_t heir, struct lock lock)
{
	return reclaim_with(heir, 0, lock);
}

static bool has_claim(void)
{
	struct kv kv = testfs_begin_read(fs);
	const bool has = lock_claims_exist(&kv, ino);

	testfs_end_read(fs);
	return has;
}

static struct lock bytes(uint64_t first, uint64_t last)
{
	return (struct lock){.first = first, .last = last, .exclusive = true};
}

static struct lock shared(struct lock lock)
{
	lock.exclusive = false;
	return lock;
}

/* On a new file, a new mount has this lock and expires. */
static void leave_claim(struct lock lock)
{
	make_file();
	mount = join_mount();
	take(mount, lock);
	expire(mount);
}

static void a_lock_that_nobody_took_comes_back(void **state)
{
	(void)state;
	leave_claim(whole);
	assert_int_equal(reclaim(join_mount(), whole), RFS_ERR_OK);
	assert_int_equal(change(other, 0, shared(whole)), RFS_ERR_LOCKED);
}

static void only_a_conflicting_lock_ends_the_claim(void **state)
{
	const struct lock file = {
		.last = LOCKTABLE_END, .kind = LOCK_FILE, .exclusive = true};
	const struct {
		struct lock had, taken;
		bool is_kept;
	} cases[] = {
		{bytes(5, 9), bytes(0, 4), true},
		{bytes(5, 9), bytes(10, 20), true},
		{bytes(5, 9), bytes(0, 5), false},
		{bytes(5, 9), bytes(9, 20), false},
		{whole, file, true},
		{file, whole, true},
		{file, file, false},
		{shared(whole), shared(whole), true},
		{shared(file), shared(file), true},
		{shared(whole), whole, false},
		{whole, shared(whole), false},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		leave_claim(cases[i].had);
		take_and_release(cases[i].taken);
		if (reclaim(join_mount(), cases[i].had) !=
		    (cases[i].is_kept ? RFS_ERR_OK : RFS_ERR_LOCKED))
			fail_msg("case %zu", i);
	}
}

static void a_harmless_lock_hides_no_later_one(void **state)
{
	const struct lock harmless[] = {
		shared(whole),
		{.last = LOCKTABLE_END, .kind = LOCK_FILE, .exclusive = true},
		bytes(0, 4),
		bytes(6, 9),
	};

	(void)state;
	for (size_t i = 0; i < sizeof(harmless) / sizeof(harmless[0]); i++) {
		leave_claim(shared(bytes(5, 5)));
		take_and_release(harmless[i]);
		take_and_release(bytes(4, 6));
		assert_int_equal(reclaim(join_mount(), shared(bytes(5, 5))),
				 RFS_ERR_LOCKED);
	}
}

static void mapped_changes_need_a_file_that_nobody_locked(void **state)
{
	(void)state;
	leave_claim(bytes(0, 0));
	assert_int_equal(
		reclaim_with(join_mount(), COMMAND_LOCK_UNTOUCHED, bytes(0, 0)),
		RFS_ERR_OK);
	leave_claim(bytes(0, 0));
	take_and_release(shared(bytes(1, 1)));
	assert_int_equal(
		reclaim_with(join_mount(), COMMAND_LOCK_UNTOUCHED, bytes(0, 0)),
		RFS_ERR_LOCKED);
}

static void another_sharer_may_have_taken_any_shared_lock(void **state)
{
	const struct command share = {.op = COMMAND_LOCK_SHARE};
	const struct lock held = shared(bytes(101, 101));

	(void)state;
	assert_int_equal(ask(mount, share, NULL), RFS_ERR_OK);
	assert_int_equal(ask(other, share, NULL), RFS_ERR_OK);
	expire(mount);
	assert_int_equal(
		ask(other, (struct command){.op = COMMAND_LOCK_RESET}, NULL),
		RFS_ERR_OK);
	assert_int_equal(ask(other, share, NULL), RFS_ERR_LOCKED);
	const uint64_t heir = join_mount();

	assert_int_equal(reclaim_with(heir, COMMAND_LOCK_UNTOUCHED, held),
			 RFS_ERR_LOCKED);
	assert_int_equal(reclaim(heir, held), RFS_ERR_OK);
}

static void a_waiter_takes_the_lock_at_the_expiry(void **state)
{
	(void)state;
	take(mount, whole);
	assert_int_equal(change(other, COMMAND_LOCK_WAIT, whole), RFS_ERR_OK);
	assert_int_not_equal(fs->result.value, 0);
	expire(mount);
	assert_int_equal(change(other, COMMAND_LOCK_RELEASE, whole),
			 RFS_ERR_OK);
	assert_int_equal(reclaim(join_mount(), whole), RFS_ERR_LOCKED);
}

static void a_request_that_still_waits_has_taken_nothing(void **state)
{
	(void)state;
	leave_claim(bytes(0, 0));
	take(join("third", INT64_MAX), bytes(1, 1));
	assert_int_equal(change(other, COMMAND_LOCK_WAIT, whole), RFS_ERR_OK);
	assert_int_not_equal(fs->result.value, 0);
	assert_int_equal(reclaim(join_mount(), bytes(0, 0)), RFS_ERR_OK);
}

static void locks_under_a_delegation_come_back(void **state)
{
	(void)state;
	assert_int_equal(borrow(mount), RFS_ERR_OK);
	expire(mount);
	assert_int_equal(reclaim(join_mount(), whole), RFS_ERR_OK);
	assert_int_equal(change(other, 0, whole), RFS_ERR_LOCKED);
}

/* An entry gives up the locks of only a few files. */
static void a_reclaim_may_come_before_the_locks_are_given_up(void **state)
{
	(void)state;
	for (int i = 0; i < 300; i++) {
		make_file();
		take(mount, whole);
	}
	expire(mount);
	const uint64_t heir = join_mount();

	assert_false(has_claim());
	assert_int_equal(reclaim(heir, whole), RFS_ERR_OK);
	assert_int_equal(change(other, 0, whole), RFS_ERR_LOCKED);
}

static void a_file_with_a_claim_has_no_lock_delegation(void **state)
{
	const struct command reset = {.op = COMMAND_LOCK_RESET,
				      .flags = COMMAND_LOCK_BORROWS};
	const struct lock lock = bytes(1, 1);

	(void)state;
	leave_claim(bytes(0, 0));
	assert_int_equal(borrow(other), RFS_ERR_LOCKED);
	take(other, lock);
	assert_int_equal(ask(other, reset, &lock), RFS_ERR_OK);
	assert_int_equal(fs->result.value, 0);
}

static void the_first_lock_command_of_the_heir_ends_the_claim(void **state)
{
	(void)state;
	leave_claim(whole);
	const uint64_t heir = join_mount();

	assert_int_equal(reclaim(heir, whole), RFS_ERR_OK);
	assert_true(has_claim());
	assert_int_equal(change(heir, COMMAND_LOCK_RELEASE, whole), RFS_ERR_OK);
	assert_false(has_claim());
	/* A duplicate that comes late must not bring the lock back. */
	assert_int_equal(reclaim(heir, whole), RFS_ERR_LOCKED);
	assert_int_equal(borrow(other), RFS_ERR_OK);
}

static void a_claim_ends_after_many_changes(void **state)
{
	(void)state;
	leave_claim(bytes(0, 0));
	for (uint32_t i = 1; i < LOCK_CLAIMS_CHANGES_MAX / 2; i++)
		take_and_release(bytes(1, 1));
	assert_true(has_claim());
	take_and_release(bytes(1, 1));
	assert_int_equal(reclaim(join_mount(), bytes(0, 0)), RFS_ERR_LOCKED);
	assert_int_equal(borrow(other), RFS_ERR_OK);
}

static void a_claim_ends_before_it_would_forget_a_lock(void **state)
{
	(void)state;
	leave_claim(bytes(0, 0));
	for (uint64_t i = 1; i <= LOCK_CLAIMS_LOCKS_MAX; i++)
		take_and_release(bytes(i, i));
	assert_true(has_claim());
	take_and_release(bytes(0, 0));
	assert_int_equal(reclaim(join_mount(), bytes(0, 0)), RFS_ERR_LOCKED);
}

static void end(uint64_t session)
{
	assert_int_equal(
		testfs_apply(fs, &(struct command){.op = COMMAND_END_SESSION,
						   .session = session}),
		RFS_ERR_OK);
}

static void an_abandoned_heir_leaves_the_claim_to_the_next(void **state)
{
	(void)state;
	leave_claim(whole);
	const uint64_t first = join_mount(), second = join_mount();

	assert_int_equal(reclaim(first, whole), RFS_ERR_OK);
	assert_int_equal(reclaim(second, whole), RFS_ERR_LOCKED);
	end(first);
	assert_int_equal(reclaim(second, whole), RFS_ERR_OK);
	end(second);
	take_and_release(whole);
	assert_int_equal(reclaim(join_mount(), whole), RFS_ERR_LOCKED);
}

static void an_earlier_session_takes_nothing_from_the_heir(void **state)
{
	(void)state;
	leave_claim(shared(whole));
	const uint64_t earlier = join_mount();

	assert_int_equal(reclaim(join_mount(), shared(whole)), RFS_ERR_OK);
	assert_int_equal(reclaim(earlier, shared(whole)), RFS_ERR_LOCKED);
}

static void a_repeated_reclaim_changes_nothing(void **state)
{
	(void)state;
	leave_claim(bytes(0, 0));
	const uint64_t heir = join_mount();

	assert_int_equal(reclaim(heir, bytes(0, 0)), RFS_ERR_OK);
	take_and_release(bytes(1, 1));
	assert_int_equal(
		reclaim_with(heir, COMMAND_LOCK_UNTOUCHED, bytes(0, 5)),
		RFS_ERR_OK);
	take(other, bytes(1, 5));
	assert_int_equal(change(other, 0, bytes(0, 0)), RFS_ERR_LOCKED);
}

static void an_heir_that_expires_leaves_a_claim_too(void **state)
{
	(void)state;
	leave_claim(whole);
	const uint64_t heir = join_mount();

	assert_int_equal(reclaim(heir, whole), RFS_ERR_OK);
	expire(mount = heir);
	assert_int_equal(reclaim(join_mount(), whole), RFS_ERR_OK);
}

static void only_the_same_client_inherits(void **state)
{
	(void)state;
	leave_claim(whole);
	assert_int_equal(reclaim(other, whole), RFS_ERR_LOCKED);
	assert_int_equal(reclaim(join("mount2", LEASE_NS), whole),
			 RFS_ERR_LOCKED);
	assert_int_equal(reclaim(mount, whole), RFS_ERR_NO_SESSION);
	assert_int_equal(reclaim(join_mount(), whole), RFS_ERR_OK);
}

static void a_file_without_locks_has_no_claim(void **state)
{
	(void)state;
	leave_claim(whole);
	make_file();
	assert_int_equal(reclaim(join_mount(), whole), RFS_ERR_LOCKED);
}

static void a_claim_ends_with_its_file(void **state)
{
	(void)state;
	assert_int_equal(
		testfs_make(fs, COMMAND_CREATE, INODE_ROOT, "f", 0644, &ino),
		RFS_ERR_OK);
	take(mount, whole);
	expire(mount);
	assert_true(has_claim());
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "f"),
			 RFS_ERR_OK);
	/* The file stays until no mount can have it open. */
	end(other);
	assert_int_equal(
		testfs_apply(fs, &(struct command){.op = COMMAND_NOOP}),
		RFS_ERR_OK);
	assert_false(has_claim());
	assert_int_equal(reclaim(join_mount(), whole), RFS_ERR_LOCKED);
}

static void an_old_expiry_and_an_orderly_end_leave_no_claim(void **state)
{
	(void)state;
	take(mount, whole);
	expire_by(COMMAND_EXPIRE_KEEPING, mount);
	assert_false(has_claim());
	mount = join_mount();
	take(mount, whole);
	end(mount);
	assert_false(has_claim());
	assert_int_equal(borrow(other), RFS_ERR_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_lock_that_nobody_took_comes_back),
		TEST(only_a_conflicting_lock_ends_the_claim),
		TEST(a_harmless_lock_hides_no_later_one),
		TEST(mapped_changes_need_a_file_that_nobody_locked),
		TEST(another_sharer_may_have_taken_any_shared_lock),
		TEST(a_waiter_takes_the_lock_at_the_expiry),
		TEST(a_request_that_still_waits_has_taken_nothing),
		TEST(locks_under_a_delegation_come_back),
		TEST(a_reclaim_may_come_before_the_locks_are_given_up),
		TEST(a_file_with_a_claim_has_no_lock_delegation),
		TEST(the_first_lock_command_of_the_heir_ends_the_claim),
		TEST(a_claim_ends_after_many_changes),
		TEST(a_claim_ends_before_it_would_forget_a_lock),
		TEST(an_abandoned_heir_leaves_the_claim_to_the_next),
		TEST(an_earlier_session_takes_nothing_from_the_heir),
		TEST(a_repeated_reclaim_changes_nothing),
		TEST(an_heir_that_expires_leaves_a_claim_too),
		TEST(only_the_same_client_inherits),
		TEST(a_file_without_locks_has_no_claim),
		TEST(a_claim_ends_with_its_file),
		TEST(an_old_expiry_and_an_orderly_end_leave_no_claim),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
