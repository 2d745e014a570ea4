/* Files that are open outlive their last name without an entry for each open:
 * by hand, then random sessions, removals, pins and settles against a model. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/prng.h"
#include "storaged/core/session/orphans.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)
#define ROOT INODE_ROOT

static uint64_t open_session(struct testfs *fs, enum command_op op)
{
	struct command open = {.op = op, .lease_ns = INT64_MAX};

	assert_int_equal(testfs_apply(fs, &open), RFS_ERR_OK);
	return fs->result.value;
}

static enum rfs_err settle(struct testfs *fs, uint64_t session, uint64_t index)
{
	struct command command = {
		.op = COMMAND_SETTLE, .session = session, .target = index};

	return testfs_apply(fs, &command);
}

static enum rfs_err pin(struct testfs *fs, enum command_op op, uint64_t session,
			uint64_t seq, uint64_t ino)
{
	struct command command = {.op = op,
				  .session = session,
				  .seq = seq,
				  .acked_below = seq,
				  .ino = ino};

	return testfs_apply(fs, &command);
}

static void end_session(struct testfs *fs, uint64_t session)
{
	struct command command = {.op = COMMAND_CLOSE_SESSION,
				  .session = session};

	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
}

/* The entries of an idle leader. */
static void reap_all(struct testfs *fs)
{
	struct command noop = {.op = COMMAND_NOOP};

	while (testfs_state(fs).trash_count > 0)
		assert_int_equal(testfs_apply(fs, &noop), RFS_ERR_OK);
}

static bool exists(struct testfs *fs, uint64_t ino)
{
	struct inode inode;
	enum rfs_err err = testfs_getattr(fs, ino, &inode);

	assert_true(err == RFS_ERR_OK || err == RFS_ERR_NOENT);
	return err == RFS_ERR_OK;
}

static uint64_t make_file(struct testfs *fs, const char *name)
{
	uint64_t ino;

	assert_int_equal(
		testfs_make(fs, COMMAND_CREATE, ROOT, name, 0644, &ino),
		RFS_ERR_OK);
	return ino;
}

static void remove_file(struct testfs *fs, const char *name)
{
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, ROOT, name),
			 RFS_ERR_OK);
}

/* ---- by hand --------------------------------------------------------- */

static void
a_removed_file_stays_until_each_keeping_session_settled_it(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, "f"), removed;
	uint64_t first = open_session(fs, COMMAND_OPEN_KEEPER);
	uint64_t second = open_session(fs, COMMAND_OPEN_KEEPER);
	char content[8];

	testfs_write(fs, ino, 0, "content", 8);
	remove_file(fs, "f");
	removed = fs->index;
	assert_int_equal(testfs_read(fs, ino, 0, content, 8), 8);
	assert_string_equal(content, "content");
	assert_int_equal(settle(fs, first, removed), RFS_ERR_OK);
	reap_all(fs);
	assert_true(exists(fs, ino));
	assert_int_equal(settle(fs, second, removed - 1), RFS_ERR_OK);
	reap_all(fs);
	assert_true(exists(fs, ino));
	assert_int_equal(settle(fs, second, removed), RFS_ERR_OK);
	reap_all(fs);
	assert_false(exists(fs, ino));
}

static void a_replaced_file_and_a_removed_directory_stay_too(void **state)
{
	struct testfs *fs = *state;
	uint64_t old = make_file(fs, "f"), dir;
	uint64_t keeper = open_session(fs, COMMAND_OPEN_KEEPER);

	make_file(fs, "new");
	testfs_make(fs, COMMAND_MKDIR, ROOT, "d", 0755, &dir);
	assert_int_equal(testfs_rename(fs, ROOT, "new", ROOT, "f", 0),
			 RFS_ERR_OK);
	assert_int_equal(testfs_remove(fs, COMMAND_RMDIR, ROOT, "d"),
			 RFS_ERR_OK);
	assert_true(exists(fs, old));
	assert_true(exists(fs, dir));
	end_session(fs, keeper);
	reap_all(fs);
	assert_false(exists(fs, old));
	assert_false(exists(fs, dir));
}

static void
a_file_pinned_before_it_was_settled_stays_until_released(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, "f");
	uint64_t keeper = open_session(fs, COMMAND_OPEN_KEEPER);

	remove_file(fs, "f");
	assert_int_equal(pin(fs, COMMAND_OPEN, keeper, 1, ino), RFS_ERR_OK);
	assert_int_equal(settle(fs, keeper, fs->index), RFS_ERR_OK);
	reap_all(fs);
	assert_true(exists(fs, ino));
	assert_int_equal(pin(fs, COMMAND_RELEASE, keeper, 2, ino), RFS_ERR_OK);
	assert_false(exists(fs, ino));
}

static void
a_pin_given_back_early_leaves_the_file_to_other_sessions(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, "f");
	uint64_t keeper = open_session(fs, COMMAND_OPEN_KEEPER);

	testfs_open(fs, ino);
	remove_file(fs, "f");
	testfs_release(fs, ino);
	assert_true(exists(fs, ino));
	assert_int_equal(settle(fs, keeper, fs->index), RFS_ERR_OK);
	reap_all(fs);
	assert_false(exists(fs, ino));
}

static void without_a_keeping_session_a_removed_file_goes_at_once(void **state)
{
	struct testfs *fs = *state;
	uint64_t ino = make_file(fs, "f");

	open_session(fs, COMMAND_OPEN_SESSION);
	remove_file(fs, "f");
	assert_false(exists(fs, ino));
	/* One that comes later could not have had it open. */
	ino = make_file(fs, "f");
	remove_file(fs, "f");
	open_session(fs, COMMAND_OPEN_KEEPER);
	assert_false(exists(fs, ino));
}

static void
only_what_was_applied_can_be_settled_and_only_by_keepers(void **state)
{
	struct testfs *fs = *state;
	uint64_t keeper = open_session(fs, COMMAND_OPEN_KEEPER);

	assert_int_equal(settle(fs, keeper, fs->index + 1), RFS_ERR_INVALID);
	assert_int_equal(settle(fs, keeper, UINT64_MAX), RFS_ERR_INVALID);
	assert_int_equal(settle(fs, fs->session, fs->index), RFS_ERR_INVALID);
	assert_int_equal(settle(fs, 4711, fs->index), RFS_ERR_NO_SESSION);
	end_session(fs, keeper);
	assert_int_equal(settle(fs, keeper, fs->index), RFS_ERR_NO_SESSION);
}

static void thousands_of_removals_are_settled_by_one_command(void **state)
{
	struct testfs *fs = *state;
	uint64_t keeper = open_session(fs, COMMAND_OPEN_KEEPER);
	uint64_t before = testfs_state(fs).inode_count, last;
	char name[16];

	for (int i = 0; i < 3000; i++) {
		snprintf(name, sizeof(name), "f%d", i);
		make_file(fs, name);
		remove_file(fs, name);
	}
	assert_int_equal(testfs_state(fs).inode_count, before + 3000);
	last = fs->index;
	assert_int_equal(settle(fs, keeper, last), RFS_ERR_OK);
	/* No entry does more than its share. */
	assert_int_equal(testfs_state(fs).inode_count,
			 before + 3000 - ORPHANS_REAP_BUSY);
	reap_all(fs);
	assert_int_equal(testfs_state(fs).inode_count, before);
}

struct orphans {
	uint64_t ino[8];
	uint32_t count;
};

static bool take_orphan(void *ctx, const struct query_orphan *orphan)
{
	struct orphans *orphans = ctx;

	orphans->ino[orphans->count++] = orphan->ino;
	return orphans->count < 8;
}

static void
orphans_are_listed_in_the_order_in_which_they_lost_their_names(void **state)
{
	struct testfs *fs = *state;
	uint64_t a = make_file(fs, "a"), b = make_file(fs, "b"), first;
	struct orphans orphans = {.count = 0};
	struct kv kv;

	open_session(fs, COMMAND_OPEN_KEEPER);
	remove_file(fs, "b");
	first = fs->index;
	remove_file(fs, "a");
	kv = testfs_begin_read(fs);
	assert_int_equal(query_orphans(&kv, 0, take_orphan, &orphans),
			 RFS_ERR_OK);
	assert_int_equal(orphans.count, 2);
	assert_int_equal(orphans.ino[0], b);
	assert_int_equal(orphans.ino[1], a);
	orphans.count = 0;
	assert_int_equal(query_orphans(&kv, first, take_orphan, &orphans),
			 RFS_ERR_OK);
	assert_int_equal(orphans.count, 1);
	assert_int_equal(orphans.ino[0], a);
	testfs_end_read(fs);
}

/* ---- against a model ------------------------------------------------- */

#define SEEDS	 80
#define STEPS	 300
#define SESSIONS 6
#define FILES	 40

/* Each file remembers who may still have it open: the opposite of the core,
 * where each session remembers how far it looked. */
struct model {
	struct testfs *fs;
	struct prng prng;
	struct {
		uint64_t number; /* 0: none */
		uint64_t seq;
		bool keeps;
	} sessions[SESSIONS];
	struct {
		uint64_t ino;
		int links;
		uint64_t removed; /* index */
		bool awaited[SESSIONS];
		int pins[SESSIONS];
	} files[FILES];
	int count;
};

static int pick(struct model *m, int below)
{
	return (int)prng_below(&m->prng, (uint64_t)below);
}

static void name_of(int file, int link, char name[16])
{
	snprintf(name, 16, "%d.%d", file, link);
}

static bool should_exist(const struct model *m, int file)
{
	bool kept = m->files[file].links > 0;

	for (int s = 0; s < SESSIONS; s++)
		kept = kept || m->files[file].awaited[s] ||
		       m->files[file].pins[s] > 0;
	return kept;
}

static void do_session(struct model *m)
{
	int s = pick(m, SESSIONS);

	if (m->sessions[s].number == 0) {
		m->sessions[s].keeps = pick(m, 3) > 0;
		m->sessions[s].seq = 0;
		m->sessions[s].number = open_session(
			m->fs, m->sessions[s].keeps ? COMMAND_OPEN_KEEPER
						    : COMMAND_OPEN_SESSION);
		return;
	}
	end_session(m->fs, m->sessions[s].number);
	m->sessions[s].number = 0;
	for (int f = 0; f < m->count; f++) {
		m->files[f].awaited[s] = false;
		m->files[f].pins[s] = 0;
	}
}

static void do_make(struct model *m)
{
	char name[16], other[16];
	int f = m->count;

	if (f == FILES)
		return;
	m->count++;
	name_of(f, 0, name);
	m->files[f].ino = make_file(m->fs, name);
	m->files[f].links = 1 + pick(m, 2);
	if (m->files[f].links == 1)
		return;
	name_of(f, 1, other);
	assert_int_equal(testfs_link(m->fs, ROOT, other, m->files[f].ino),
			 RFS_ERR_OK);
}

static void do_remove(struct model *m)
{
	int f = pick(m, m->count + 1);
	char name[16];

	if (f == m->count || m->files[f].links == 0)
		return;
	name_of(f, --m->files[f].links, name);
	remove_file(m->fs, name);
	if (m->files[f].links > 0)
		return;
	m->files[f].removed = m->fs->index;
	for (int s = 0; s < SESSIONS; s++)
		m->files[f].awaited[s] =
			m->sessions[s].number != 0 && m->sessions[s].keeps;
}

/* Only what exists can be pinned, and only what is pinned released. */
static void do_pin(struct model *m)
{
	int s = pick(m, SESSIONS), f = pick(m, m->count + 1);
	bool release = pick(m, 2);
	enum rfs_err err = RFS_ERR_OK;

	if (f == m->count || m->sessions[s].number == 0)
		return;
	if (!release && !should_exist(m, f)) {
		reap_all(m->fs);
		err = RFS_ERR_NOENT;
	}
	if (release && m->files[f].pins[s] == 0)
		err = RFS_ERR_NOENT;
	assert_int_equal(pin(m->fs, release ? COMMAND_RELEASE : COMMAND_OPEN,
			     m->sessions[s].number, ++m->sessions[s].seq,
			     m->files[f].ino),
			 err);
	if (err == RFS_ERR_OK)
		m->files[f].pins[s] += release ? -1 : 1;
}

static void do_settle(struct model *m)
{
	int s = pick(m, SESSIONS);
	uint64_t index = prng_below(&m->prng, m->fs->index + 1);

	if (pick(m, 2))
		index = m->fs->index;
	if (m->sessions[s].number == 0)
		return;
	assert_int_equal(settle(m->fs, m->sessions[s].number, index),
			 m->sessions[s].keeps ? RFS_ERR_OK : RFS_ERR_INVALID);
	if (!m->sessions[s].keeps)
		return;
	for (int f = 0; f < m->count; f++)
		if (m->files[f].links == 0 && m->files[f].removed <= index)
			m->files[f].awaited[s] = false;
}

static void check_files(struct model *m, bool reaped)
{
	for (int f = 0; f < m->count; f++) {
		if (should_exist(m, f))
			assert_true(exists(m->fs, m->files[f].ino));
		else if (reaped)
			assert_false(exists(m->fs, m->files[f].ino));
	}
}

static void run_seed(uint64_t seed)
{
	static void (*const steps[])(struct model *m) = {
		do_session, do_make,   do_make, do_remove, do_remove,
		do_remove,  do_settle, do_pin,	do_pin,	   do_pin,
	};
	struct model *m = calloc(1, sizeof(*m));

	assert_non_null(m);
	m->fs = testfs_new();
	prng_seed(&m->prng, seed);
	for (int i = 0; i < STEPS; i++) {
		steps[pick(m, sizeof(steps) / sizeof(steps[0]))](m);
		check_files(m, false);
		if (pick(m, 10) == 0) {
			reap_all(m->fs);
			check_files(m, true);
			testfs_check(m->fs);
		}
	}
	testfs_free(m->fs);
	free(m);
}

static void
a_file_exists_exactly_as_long_as_somebody_may_have_it_open(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++)
		run_seed(seed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_removed_file_stays_until_each_keeping_session_settled_it),
		TEST(a_replaced_file_and_a_removed_directory_stay_too),
		TEST(a_file_pinned_before_it_was_settled_stays_until_released),
		TEST(a_pin_given_back_early_leaves_the_file_to_other_sessions),
		TEST(without_a_keeping_session_a_removed_file_goes_at_once),
		TEST(only_what_was_applied_can_be_settled_and_only_by_keepers),
		TEST(thousands_of_removals_are_settled_by_one_command),
		TEST(orphans_are_listed_in_the_order_in_which_they_lost_their_names),
		cmocka_unit_test(
			a_file_exists_exactly_as_long_as_somebody_may_have_it_open),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
