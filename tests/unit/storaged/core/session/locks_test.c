/* Locks between sessions: granted, waited for, lent to one session and asked
 * back, and given up when a session ends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "common/prng.h"
#include "storaged/core/session/locks.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)

struct client {
	uint64_t session;
	uint64_t seq;
	bool is_old; /* its commands have format 7 */
};

static struct client join(struct testfs *fs)
{
	struct command open = {.op = COMMAND_OPEN_SESSION,
			       .lease_ns = INT64_MAX};

	assert_int_equal(testfs_apply(fs, &open), RFS_ERR_OK);
	return (struct client){.session = fs->result.value};
}

static uint64_t make_file(struct testfs *fs, const char *name)
{
	uint64_t ino;

	assert_int_equal(
		testfs_make(fs, COMMAND_CREATE, INODE_ROOT, name, 0644, &ino),
		RFS_ERR_OK);
	return ino;
}

static enum rfs_err ask(struct testfs *fs, struct client *client,
			struct command command)
{
	command.session = client->session;
	command.seq = client->seq + 1;
	command.acked_below = command.seq;
	enum rfs_err err = testfs_apply(fs, &command);

	if (err != RFS_ERR_BUSY)
		client->seq++;
	return err;
}

static enum rfs_err lock(struct testfs *fs, struct client *client, uint64_t ino,
			 uint32_t flags, struct lock wanted)
{
	struct locktable one = {.locks = &wanted, .count = 1, .capacity = 1};
	uint8_t image[LOCKTABLE_LOCK_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	locktable_write(&w, &one);
	return ask(fs, client,
		   (struct command){.op = COMMAND_LOCK,
				    .ino = ino,
				    .flags = flags,
				    .linux_locks = !client->is_old,
				    .data = {image, sizeof(image)}});
}

static const struct lock whole = {.last = LOCKTABLE_END, .exclusive = true};

static bool waits(struct testfs *fs, uint64_t ino, uint64_t ticket)
{
	struct locks_record record;
	struct kv kv;

	kv = testfs_begin_read(fs);
	assert_int_equal(locks_load(&kv, ino, &record), RFS_ERR_OK);
	bool is_waiting = locktable_is_waiting(&record.table, ticket);

	locktable_fini(&record.table);
	testfs_end_read(fs);
	return is_waiting;
}

static void two_sessions_exclude_each_other(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs);
	uint64_t ino = make_file(fs, "f");

	assert_int_equal(lock(fs, &a, ino, 0, whole), RFS_ERR_OK);
	assert_int_equal(lock(fs, &b, ino, 0, whole), RFS_ERR_LOCKED);
	assert_int_equal(lock(fs, &b, ino, COMMAND_LOCK_WAIT, whole),
			 RFS_ERR_OK);
	uint64_t ticket = fs->result.value;

	assert_true(ticket != 0 && waits(fs, ino, ticket));
	assert_int_equal(lock(fs, &a, ino, COMMAND_LOCK_RELEASE, whole),
			 RFS_ERR_OK);
	assert_false(waits(fs, ino, ticket));
	assert_int_equal(lock(fs, &a, ino, 0, whole), RFS_ERR_LOCKED);
}

static void in_an_old_entry_a_reader_waits_behind_a_writer(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs), c = join(fs);
	uint64_t ino = make_file(fs, "f");
	const struct lock shared = {.last = LOCKTABLE_END};

	a.is_old = b.is_old = c.is_old = true;
	assert_int_equal(lock(fs, &a, ino, 0, shared), RFS_ERR_OK);
	assert_int_equal(lock(fs, &b, ino, COMMAND_LOCK_WAIT, whole),
			 RFS_ERR_OK);
	assert_int_equal(lock(fs, &c, ino, COMMAND_LOCK_WAIT, shared),
			 RFS_ERR_OK);
	assert_true(waits(fs, ino, fs->result.value));
}

static uint64_t wait_for(struct testfs *fs, struct client *client, uint64_t ino,
			 struct lock wanted)
{
	assert_int_equal(lock(fs, client, ino, COMMAND_LOCK_WAIT, wanted),
			 RFS_ERR_OK);
	return fs->result.value;
}

static struct lock bytes(uint64_t first, uint64_t last)
{
	return (struct lock){.first = first, .last = last, .exclusive = true};
}

static void a_request_does_not_wait_behind_another(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs), c = join(fs), d = join(fs);
	struct command end = {.op = COMMAND_END_SESSION, .session = c.session};
	uint64_t ino = make_file(fs, "f");

	assert_int_equal(wait_for(fs, &a, ino, bytes(0, 0)), 0);
	assert_int_not_equal(wait_for(fs, &b, ino, whole), 0);
	assert_int_equal(wait_for(fs, &c, ino, bytes(1, 1)), 0);
	uint64_t ticket = wait_for(fs, &d, ino, bytes(1, 1));

	/* The entry that frees the lock is no lock command. */
	assert_true(waits(fs, ino, ticket));
	assert_int_equal(testfs_apply(fs, &end), RFS_ERR_OK);
	assert_false(waits(fs, ino, ticket));
}

/* kept: NULL, or the one lock that the client says it has. */
static enum rfs_err reset(struct testfs *fs, struct client *client,
			  uint64_t ino, uint32_t flags, const struct lock *kept)
{
	struct lock copy = kept != NULL ? *kept : whole;
	struct locktable table = {.locks = &copy, .count = kept != NULL};
	uint8_t image[LOCKTABLE_LOCK_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	locktable_write(&w, &table);
	return ask(fs, client,
		   (struct command){.op = COMMAND_LOCK_RESET,
				    .ino = ino,
				    .flags = flags,
				    .data = {image, writer_bytes(&w)}});
}

static void a_reset_leaves_only_the_listed_locks(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs);
	const struct lock kept = bytes(0, 0);
	uint64_t ino = make_file(fs, "f");

	assert_int_equal(wait_for(fs, &a, ino, bytes(0, 1)), 0);
	assert_int_equal(wait_for(fs, &b, ino, bytes(2, 2)), 0);
	struct lock other_owner = bytes(2, 2);

	other_owner.owner = 7;
	uint64_t ghost = wait_for(fs, &a, ino, other_owner);
	uint64_t ticket = wait_for(fs, &b, ino, bytes(1, 1));

	assert_int_equal(reset(fs, &a, ino, 0, &kept), RFS_ERR_OK);
	assert_false(waits(fs, ino, ghost) || waits(fs, ino, ticket));
	assert_int_equal(lock(fs, &b, ino, 0, kept), RFS_ERR_LOCKED);
	assert_int_equal(lock(fs, &b, ino, COMMAND_LOCK_RELEASE, whole),
			 RFS_ERR_OK);
	assert_int_equal(lock(fs, &b, ino, 0, bytes(1, 2)), RFS_ERR_OK);
}

static void a_reset_takes_nothing_from_others(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs);
	uint64_t ino = make_file(fs, "f");

	assert_int_equal(reset(fs, &b, ino, 0, &whole), RFS_ERR_NOENT);
	assert_int_equal(wait_for(fs, &a, ino, whole), 0);
	uint64_t ticket = wait_for(fs, &b, ino, whole);

	assert_int_equal(reset(fs, &b, ino, 0, &whole), RFS_ERR_LOCKED);
	assert_true(waits(fs, ino, ticket));
	assert_int_equal(reset(fs, &a, ino, COMMAND_LOCK_BORROWS, &whole),
			 RFS_ERR_OK);
	assert_int_equal(fs->result.value, 0);
	assert_true(waits(fs, ino, ticket));
}

static void a_reset_begins_and_ends_a_loan(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs);
	uint64_t ino = make_file(fs, "f");

	assert_int_equal(wait_for(fs, &a, ino, whole), 0);
	assert_int_equal(reset(fs, &a, ino, COMMAND_LOCK_BORROWS, &whole),
			 RFS_ERR_OK);
	assert_int_equal(fs->result.value, 1);
	assert_int_equal(reset(fs, &b, ino, 0, NULL), RFS_ERR_OK);
	assert_int_equal(lock(fs, &b, ino, 0, whole), RFS_ERR_BUSY);
	assert_int_equal(reset(fs, &a, ino, 0, NULL), RFS_ERR_OK);
	assert_int_equal(lock(fs, &b, ino, 0, whole), RFS_ERR_OK);
}

static bool needs_reaping(struct testfs *fs)
{
	struct kv kv = testfs_begin_read(fs);
	const bool needs = locks_need_reaping(&kv);

	testfs_end_read(fs);
	return needs;
}

static void a_waiting_request_can_be_taken_back(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs);
	uint64_t ino = make_file(fs, "f");
	struct lock cancelled = whole;

	assert_int_equal(lock(fs, &a, ino, 0, whole), RFS_ERR_OK);
	assert_int_equal(lock(fs, &b, ino, COMMAND_LOCK_WAIT, whole),
			 RFS_ERR_OK);
	cancelled.ticket = fs->result.value;
	assert_int_equal(lock(fs, &b, ino, COMMAND_LOCK_CANCEL, cancelled),
			 RFS_ERR_OK);
	assert_int_equal(fs->result.value, 1);
	assert_int_equal(lock(fs, &b, ino, COMMAND_LOCK_CANCEL, cancelled),
			 RFS_ERR_OK);
	assert_int_equal(fs->result.value, 0);
}

static void a_circle_of_waiting_sessions_is_refused(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs);
	uint64_t one = make_file(fs, "1"), two = make_file(fs, "2");

	assert_int_equal(lock(fs, &a, one, 0, whole), RFS_ERR_OK);
	assert_int_equal(lock(fs, &b, two, 0, whole), RFS_ERR_OK);
	assert_int_equal(lock(fs, &a, two, COMMAND_LOCK_WAIT, whole),
			 RFS_ERR_OK);
	assert_int_equal(lock(fs, &b, one, COMMAND_LOCK_WAIT, whole),
			 RFS_ERR_DEADLOCK);
}

static void a_borrowed_table_is_asked_back(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs);
	uint64_t ino = make_file(fs, "f");
	struct lock back[2] = {whole, whole};
	struct locktable table = {.locks = back, .count = 2, .capacity = 2};
	uint8_t image[2 * LOCKTABLE_LOCK_BYTES];
	struct writer w;
	struct kv kv;

	assert_int_equal(
		ask(fs, &a,
		    (struct command){.op = COMMAND_LOCK_BORROW, .ino = ino}),
		RFS_ERR_OK);
	assert_int_equal(lock(fs, &b, ino, 0, whole), RFS_ERR_BUSY);
	kv = testfs_begin_read(fs);
	assert_int_equal(locks_recalled(&kv, a.session), ino);
	assert_int_equal(locks_recalled(&kv, b.session), 0);
	testfs_end_read(fs);

	/* One is held, the other waits. */
	back[1].owner = 7;
	back[1].ticket = 3;
	writer_init(&w, image, sizeof(image));
	locktable_write(&w, &table);
	const struct command give = {.op = COMMAND_LOCK_RETURN,
				     .ino = ino,
				     .data = {image, sizeof(image)}};

	assert_int_equal(ask(fs, &b, give), RFS_ERR_INVALID);
	assert_int_equal(ask(fs, &a, give), RFS_ERR_OK);
	assert_true(waits(fs, ino,
			  (fs->result.raft_index << LOCKS_TICKET_BITS) + 2));
	assert_int_equal(lock(fs, &b, ino, 0, whole), RFS_ERR_LOCKED);
	kv = testfs_begin_read(fs);
	assert_int_equal(locks_recalled(&kv, a.session), 0);
	testfs_end_read(fs);
}

static enum rfs_err share(struct testfs *fs, struct client *client,
			  uint64_t ino)
{
	return ask(fs, client,
		   (struct command){.op = COMMAND_LOCK_SHARE, .ino = ino});
}

static uint64_t recalled(struct testfs *fs, const struct client *client)
{
	struct kv kv = testfs_begin_read(fs);
	const uint64_t ino = locks_recalled(&kv, client->session);

	testfs_end_read(fs);
	return ino;
}

static void only_an_exclusive_request_recalls_the_sharers(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs), c = join(fs);
	const struct lock shared = {.last = LOCKTABLE_END};
	const uint64_t ino = make_file(fs, "f");

	assert_int_equal(lock(fs, &a, ino, 0, shared), RFS_ERR_OK);
	assert_int_equal(share(fs, &a, ino), RFS_ERR_OK);
	assert_int_equal(share(fs, &b, ino), RFS_ERR_OK);
	assert_int_equal(lock(fs, &c, ino, 0, shared), RFS_ERR_OK);
	assert_int_equal(lock(fs, &c, ino, COMMAND_LOCK_RELEASE, whole),
			 RFS_ERR_OK);
	assert_int_equal(recalled(fs, &a), 0);

	assert_int_equal(lock(fs, &c, ino, 0, whole), RFS_ERR_BUSY);
	assert_true(recalled(fs, &a) == ino && recalled(fs, &b) == ino);
	assert_int_equal(reset(fs, &a, ino, 0, NULL), RFS_ERR_OK);
	assert_int_equal(recalled(fs, &a), 0);
	assert_int_equal(share(fs, &a, ino), RFS_ERR_LOCKED);
	assert_int_equal(lock(fs, &c, ino, 0, whole), RFS_ERR_BUSY);
	assert_int_equal(reset(fs, &b, ino, 0, &shared), RFS_ERR_OK);
	assert_int_equal(lock(fs, &c, ino, 0, whole), RFS_ERR_LOCKED);
}

static void nobody_has_more_than_shared_locks_beside_a_sharer(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs);
	const uint64_t ino = make_file(fs, "f");

	assert_int_equal(lock(fs, &a, ino, 0, bytes(3, 3)), RFS_ERR_OK);
	assert_int_equal(share(fs, &b, ino), RFS_ERR_LOCKED);
	assert_int_equal(reset(fs, &a, ino, 0, NULL), RFS_ERR_OK);
	assert_int_equal(share(fs, &a, ino), RFS_ERR_OK);
	assert_int_equal(share(fs, &b, ino), RFS_ERR_OK);
	assert_int_equal(reset(fs, &a, ino, 0, &whole), RFS_ERR_LOCKED);
	assert_int_equal(reset(fs, &a, ino, COMMAND_LOCK_BORROWS, NULL),
			 RFS_ERR_OK);
	assert_int_equal(fs->result.value, 0);
	assert_int_equal(
		ask(fs, &a,
		    (struct command){.op = COMMAND_LOCK_BORROW, .ino = ino}),
		RFS_ERR_LOCKED);
	assert_int_equal(share(fs, &a, INODE_ROOT), RFS_ERR_ISDIR);
}

static void a_sharer_may_hide_a_lock_from_an_exclusive_test(void **state)
{
	const struct locks_record record = {.sharers = {7}, .sharer_count = 1};

	(void)state;
	assert_true(locks_may_hide(&record, &whole));
	assert_false(locks_may_hide(&record, &(struct lock){.last = 1}));
}

static void a_file_has_a_limited_number_of_sharers(void **state)
{
	struct testfs *fs = *state;
	const uint64_t ino = make_file(fs, "f");
	struct client first = join(fs), other;

	assert_int_equal(share(fs, &first, ino), RFS_ERR_OK);
	for (uint32_t i = 1; i <= LOCKS_SHARERS_MAX; i++) {
		other = join(fs);
		assert_int_equal(share(fs, &other, ino),
				 i < LOCKS_SHARERS_MAX ? RFS_ERR_OK
						       : RFS_ERR_LOCKED);
	}
	assert_int_equal(lock(fs, &other, ino, 0, whole), RFS_ERR_BUSY);
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "f"),
			 RFS_ERR_OK);
	assert_int_equal(recalled(fs, &first), 0);
}

static void a_session_that_ends_gives_up_its_locks(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs);
	struct command end = {.op = COMMAND_CLOSE_SESSION,
			      .session = a.session};
	struct command noop = {.op = COMMAND_NOOP};
	uint64_t inos[3];

	for (int i = 0; i < 3; i++) {
		inos[i] = make_file(fs, (const char[]){(char)('a' + i), 0});
		if (i > 0)
			assert_int_equal(lock(fs, &a, inos[i], 0, whole),
					 RFS_ERR_OK);
	}
	assert_int_equal(ask(fs, &a,
			     (struct command){.op = COMMAND_LOCK_BORROW,
					      .ino = inos[0]}),
			 RFS_ERR_OK);
	assert_int_equal(lock(fs, &b, inos[0], 0, whole), RFS_ERR_BUSY);
	assert_int_equal(testfs_apply(fs, &end), RFS_ERR_OK);
	assert_true(needs_reaping(fs));
	for (int i = 0; i < 4; i++)
		assert_int_equal(testfs_apply(fs, &noop), RFS_ERR_OK);
	assert_false(needs_reaping(fs));
	for (int i = 0; i < 3; i++)
		assert_int_equal(lock(fs, &b, inos[i], 0, whole), RFS_ERR_OK);
}

static void a_removed_file_leaves_no_record(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs);
	uint64_t ino = make_file(fs, "f");
	struct kv kv;

	assert_int_equal(lock(fs, &a, ino, 0, whole), RFS_ERR_OK);
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "f"),
			 RFS_ERR_OK);
	kv = testfs_begin_read(fs);
	assert_false(locks_concern(&kv, a.session, ino));
	testfs_end_read(fs);
	assert_int_equal(lock(fs, &a, ino, 0, whole), RFS_ERR_NOENT);
}

static void a_file_goes_with_several_locks_of_one_session(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs);
	uint64_t ino = make_file(fs, "f");

	for (uint64_t at = 0; at < 20; at += 10)
		assert_int_equal(lock(fs, &a, ino, 0,
				      (struct lock){.first = at, .last = at}),
				 RFS_ERR_OK);
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, INODE_ROOT, "f"),
			 RFS_ERR_OK);
}

static void a_file_without_locks_can_be_unlocked(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs);
	uint64_t ino = make_file(fs, "f");

	assert_int_equal(lock(fs, &a, ino, COMMAND_LOCK_RELEASE, whole),
			 RFS_ERR_OK);
	a.is_old = true;
	assert_int_equal(lock(fs, &a, ino, COMMAND_LOCK_CANCEL, whole),
			 RFS_ERR_OK);
}

static enum rfs_err any_lock_command(struct testfs *fs, struct client *client,
				     uint64_t ino, struct prng *prng)
{
	static const uint32_t flags[] = {0, COMMAND_LOCK_WAIT,
					 COMMAND_LOCK_RELEASE,
					 COMMAND_LOCK_CANCEL};
	const uint64_t kind = prng_below(prng, 8);
	struct lock some = bytes(prng_below(prng, 3), 2 + prng_below(prng, 3));
	struct command loan = {.op = COMMAND_LOCK_BORROW, .ino = ino};

	some.owner = prng_below(prng, 2);
	some.exclusive = prng_below(prng, 2);
	client->is_old = prng_below(prng, 2);
	if (kind < 4)
		return lock(fs, client, ino, flags[kind], some);
	if (kind < 6)
		return reset(fs, client, ino, (uint32_t)prng_below(prng, 2),
			     kind == 4 ? &some : NULL);
	if (kind == 7)
		loan.op = COMMAND_LOCK_RETURN;
	return ask(fs, client, loan);
}

/* The waiter would take the end of its wait for a grant. */
static void a_session_cancels_only_its_own_wait(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs), b = join(fs);
	uint64_t ino = make_file(fs, "f");

	assert_int_equal(lock(fs, &a, ino, 0, whole), RFS_ERR_OK);
	assert_int_equal(lock(fs, &b, ino, COMMAND_LOCK_WAIT, whole),
			 RFS_ERR_OK);
	const struct lock waiting = {.ticket = fs->result.value};

	assert_int_equal(lock(fs, &a, ino, COMMAND_LOCK_CANCEL, waiting),
			 RFS_ERR_OK);
	assert_true(waits(fs, ino, waiting.ticket));
	assert_int_equal(lock(fs, &b, ino, COMMAND_LOCK_CANCEL, waiting),
			 RFS_ERR_OK);
	assert_false(waits(fs, ino, waiting.ticket));
}

/* An entry that cannot be applied stops every node. */
static void any_order_of_commands_can_be_applied(void **state)
{
	struct testfs *fs = *state;
	struct client clients[3] = {join(fs), join(fs), join(fs)};
	uint64_t ino = make_file(fs, "f");
	struct prng prng;

	prng_seed(&prng, 1);
	for (int i = 0; i < 5000; i++) {
		struct client *client = &clients[prng_below(&prng, 3)];
		struct command end = {.op = COMMAND_END_SESSION,
				      .session = client->session};

		assert_int_not_equal(any_lock_command(fs, client, ino, &prng),
				     RFS_ERR_CORRUPT);
		if (prng_below(&prng, 20) == 0) {
			assert_int_equal(testfs_apply(fs, &end), RFS_ERR_OK);
			*client = join(fs);
		}
		if (prng_below(&prng, 20) == 0) {
			assert_int_equal(testfs_remove(fs, COMMAND_UNLINK,
						       INODE_ROOT, "f"),
					 RFS_ERR_OK);
			ino = make_file(fs, "f");
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(two_sessions_exclude_each_other),
		TEST(in_an_old_entry_a_reader_waits_behind_a_writer),
		TEST(a_request_does_not_wait_behind_another),
		TEST(a_reset_leaves_only_the_listed_locks),
		TEST(a_reset_takes_nothing_from_others),
		TEST(a_reset_begins_and_ends_a_loan),
		TEST(a_waiting_request_can_be_taken_back),
		TEST(a_circle_of_waiting_sessions_is_refused),
		TEST(a_borrowed_table_is_asked_back),
		TEST(only_an_exclusive_request_recalls_the_sharers),
		TEST(nobody_has_more_than_shared_locks_beside_a_sharer),
		TEST(a_sharer_may_hide_a_lock_from_an_exclusive_test),
		TEST(a_file_has_a_limited_number_of_sharers),
		TEST(a_session_that_ends_gives_up_its_locks),
		TEST(a_removed_file_leaves_no_record),
		TEST(a_file_without_locks_can_be_unlocked),
		TEST(a_session_cancels_only_its_own_wait),
		TEST(any_order_of_commands_can_be_applied),
		TEST(a_file_goes_with_several_locks_of_one_session),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
