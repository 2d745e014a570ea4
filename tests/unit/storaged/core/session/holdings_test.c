/* The list of holdings: its ages, its pages, and notes that are cut short. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>

#include "common/units.h"
#include "storaged/core/session/holdings.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)
#define UID 7u

struct seen {
	uint32_t count;
	struct holding last;
};

static void see(void *ctx, const struct holding *holding)
{
	struct seen *seen = ctx;

	seen->count++;
	seen->last = *holding;
}

static struct seen list_all(struct testfs *fs)
{
	struct kv kv = testfs_begin_read(fs);
	struct holdings_cursor cursor = {.stage = 0};
	struct seen seen = {.count = 0};
	struct holdings list = {
		.kv = &kv, .now_ts_ns = fs->ts_ns, .each = see, .ctx = &seen};

	while (!holdings_go_on(&list, &cursor, 3))
		list.work = 0;
	assert_int_equal(kv.failed, RFS_ERR_OK);
	testfs_end_read(fs);
	return seen;
}

static uint64_t open_session(struct testfs *fs)
{
	struct command open = {.op = COMMAND_OPEN_SESSION,
			       .lease_ns = INT64_MAX};

	assert_int_equal(testfs_apply(fs, &open), RFS_ERR_OK);
	return fs->result.value;
}

/* With a lock of the whole file, and a note that lacks its last bytes. */
static enum rfs_err ask(struct testfs *fs, struct command command,
			size_t missing_bytes)
{
	struct claim claim = {.lock = {.last = LOCKTABLE_END,
				       .kind = LOCK_FILE,
				       .exclusive = true},
			      .uid = UID,
			      .since_sec = 1,
			      .waits = true,
			      .is_next = true};
	uint8_t lock[LOCKTABLE_LOCK_BYTES], note[CLAIMS_BRIEF_BYTES];
	struct writer w;

	writer_init(&w, lock, sizeof(lock));
	locktable_write(&w,
			&(struct locktable){.locks = &claim.lock, .count = 1});
	command.data = (struct bytes){lock, sizeof(lock)};
	writer_init(&w, note, sizeof(note));
	claims_write_head(&w, &(struct claims_head){.now_sec = 1});
	assert_true(claims_write(&w, &claim));
	command.note = (struct bytes){note, writer_bytes(&w) - missing_bytes};
	command.seq = command.acked_below = ++fs->seq;
	return testfs_apply(fs, &command);
}

static struct command waiting(uint64_t session, uint64_t ino)
{
	return (struct command){.op = COMMAND_LOCK,
				.session = session,
				.ino = ino,
				.flags = COMMAND_LOCK_WAIT};
}

static void the_age_of_a_lock_begins_with_its_grant(void **state)
{
	struct testfs *fs = *state;
	struct command first = waiting(open_session(fs), INODE_ROOT);

	assert_int_equal(ask(fs, first, 0), RFS_ERR_OK);
	assert_int_equal(ask(fs, waiting(fs->session, INODE_ROOT), 0),
			 RFS_ERR_OK);
	fs->ts_ns += 60 * NS_PER_SEC;
	assert_true(list_all(fs).last.claim.waits);
	assert_int_equal(list_all(fs).last.age_ns, 60 * NS_PER_SEC);
	first.flags = COMMAND_LOCK_RELEASE;
	assert_int_equal(ask(fs, first, 0), RFS_ERR_OK);
	fs->ts_ns += NS_PER_SEC;
	assert_false(list_all(fs).last.claim.waits);
	assert_int_equal(list_all(fs).last.age_ns, NS_PER_SEC);
}

static void a_waiter_for_a_delegation_is_listed_while_it_tries(void **state)
{
	struct testfs *fs = *state;
	const struct command borrow = {.op = COMMAND_LOCK_BORROW,
				       .session = open_session(fs),
				       .ino = INODE_ROOT};

	assert_int_equal(ask(fs, borrow, 0), RFS_ERR_OK);
	for (int i = 0; i < 2; i++)
		assert_int_equal(ask(fs, waiting(fs->session, INODE_ROOT), 0),
				 RFS_ERR_BUSY);
	assert_int_equal(list_all(fs).count, 2);
	assert_true(list_all(fs).last.claim.waits);
	fs->ts_ns += 60 * NS_PER_SEC;
	assert_int_equal(list_all(fs).count, 1);
	assert_false(list_all(fs).last.claim.waits);
}

static void each_lock_is_listed_once_however_short_its_note_is(void **state)
{
	struct testfs *fs = *state;
	char name[16];
	uint64_t ino;

	for (uint32_t i = 0; i < 66; i++) {
		snprintf(name, sizeof(name), "%u", i);
		assert_int_equal(testfs_make(fs, COMMAND_CREATE, INODE_ROOT,
					     name, 0644, &ino),
				 RFS_ERR_OK);
		assert_int_equal(ask(fs, waiting(fs->session, ino), i),
				 RFS_ERR_OK);
		const struct seen seen = list_all(fs);

		assert_int_equal(seen.count, i + 1);
		assert_int_equal(seen.last.claim.uid,
				 i == 0 ? UID : CLAIMS_NO_UID);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_age_of_a_lock_begins_with_its_grant),
		TEST(a_waiter_for_a_delegation_is_listed_while_it_tries),
		TEST(each_lock_is_listed_once_however_short_its_note_is),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
