/* Base and changes give the state back: after a power cut, a kill, damage, and
 * an upgrade. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <unistd.h>

#include "storaged/core/record/inode.h"
#include "storaged/disk/deltas.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/replay.h"
#include "tests/unit/storaged/statedir.h"

static const struct changefile_mark *tail(struct statedir *d)
{
	return deltas_tail(state_deltas(d->state));
}

static void name_dirs(struct statedir *d, enum command_op op, int first,
		      int count)
{
	for (int i = first; i < first + count; i++) {
		char name[208];
		const int bytes = snprintf(name, sizeof(name), "%0200d", i);
		struct command command = {
			.op = op,
			.ino = INODE_ROOT,
			.acked_below = d->seq + 1,
			.name = {(uint8_t *)name, (size_t)bytes}};

		assert_int_equal(statedir_do(d, &command), RFS_ERR_OK);
	}
}

static void rebuild(struct statedir *d)
{
	statedir_close(d, false);
	statedir_open(d);
}

/* As after a clean stop that has made no checkpoint. */
static void restart(struct statedir *d)
{
	static const char mark[] = "- clean 0\n";

	assert_int_equal(disk_replace(state_dir_fd(d->state), "mark", mark,
				      sizeof(mark) - 1),
			 RFS_ERR_OK);
	rebuild(d);
}

static void assert_comes_back(struct statedir *d)
{
	const struct totals totals = lmdbkv_totals(state_env(d->state));

	statedir_checkpoint(d);
	rebuild(d);
	assert_int_equal(state_applied(d->state), d->index);
	assert_true(totals_equal(totals, lmdbkv_totals(state_env(d->state))));
	assert_false(deltas_have_gap(state_deltas(d->state)));
}

static void flip(struct statedir *d, uint64_t file, uint64_t offset)
{
	uint8_t byte = 0;
	int fd = -1;

	assert_int_equal(
		changefile_open(snapshots_dir_fd(d->snapshots), file, 0, &fd),
		RFS_ERR_OK);
	assert_int_equal(pread(fd, &byte, 1, (off_t)offset), 1);
	byte ^= 4;
	assert_int_equal(pwrite(fd, &byte, 1, (off_t)offset), 1);
	close(fd);
}

static enum rfs_err verify(struct statedir *d)
{
	const struct deltas *deltas = state_deltas(d->state);
	const atomic_bool stop = false;

	return replay_verify(d->snapshots, deltas_base(deltas),
			     deltas_checkpoint(deltas)->index, &stop);
}

static void a_rebuild_ends_at_the_checkpoint(void **state)
{
	struct statedir *d = *state;

	statedir_mkdir(d, "before");
	statedir_checkpoint(d);
	statedir_mkdir(d, "after");
	rebuild(d);
	assert_true(statedir_has(d, "before"));
	assert_false(statedir_has(d, "after"));
}

static void changes_go_on_after_restarts_and_unfinished_bases(void **state)
{
	struct statedir *d = *state;
	struct snapshot_meta base;

	name_dirs(d, COMMAND_MKDIR, 0, 20);
	statedir_base(d, &base);
	for (int i = 0; i < 4; i++) {
		name_dirs(d, COMMAND_RMDIR, i, 1);
		assert_int_equal(deltas_split(state_deltas(d->state)),
				 RFS_ERR_OK);
		if (i & 1)
			statedir_checkpoint(d);
		name_dirs(d, COMMAND_MKDIR, 100 * i + 100, i & 2);
		restart(d);
	}
	assert_comes_back(d);
	assert_int_equal(deltas_base(state_deltas(d->state))->index,
			 base.index);
}

static void a_change_costs_the_same_in_a_larger_tree(void **state)
{
	struct statedir *d = *state;
	struct snapshot_meta base;
	uint64_t bytes[2];

	for (int i = 0; i < 2; i++) {
		name_dirs(d, COMMAND_MKDIR, 1000 * i, i ? 928 : 32);
		bytes[i] = tail(d)->offset;
		name_dirs(d, COMMAND_RMDIR, 1000 * i, 32);
		bytes[i] = tail(d)->offset - bytes[i];
	}
	assert_int_equal(bytes[0], bytes[1]);

	/* The estimate decides how much room is kept for a base. */
	const uint64_t live_bytes = tail(d)->live_bytes;

	statedir_base(d, &base);
	assert_in_range(base.bytes, live_bytes - live_bytes / 16,
			live_bytes + live_bytes / 16 + 16384);
	assert_int_equal(tail(d)->dead_bytes, 0);
}

static void a_state_of_an_earlier_release_needs_no_new_base(void **state)
{
	struct statedir *d = *state;
	struct snapshot_meta base;

	/* Without a base at first. The difference has several parts. */
	for (int i = 0; i < 2; i++) {
		name_dirs(d, COMMAND_MKDIR, 1000 * i, 700);
		name_dirs(d, COMMAND_RMDIR, 100 * i, 50);
		changefile_keep(snapshots_dir_fd(d->snapshots), UINT64_MAX, 0);
		restart(d);
		assert_comes_back(d);
		statedir_base(d, &base);
	}
}

static void one_copy_of_the_note_is_enough(void **state)
{
	struct statedir *d = *state;

	statedir_checkpoint(d);
	for (uint64_t copy = 0; copy < 2; copy++) {
		flip(d, 0, copy * CHANGEFILE_HEAD_BYTES / 2 + 24);
		rebuild(d);
		assert_int_equal(state_applied(d->state), d->index);
	}
}

/* The base stands in for a state whose last commit was lost. */
static void a_state_that_lost_a_write_gets_no_note(void **state)
{
	struct statedir *d = *state;
	struct deltas *deltas = state_deltas(d->state);
	struct snapshot_meta base;
	struct deltas_sync sync;
	struct lmdbkv *old = NULL;

	statedir_base(d, &base);
	statedir_mkdir(d, "lost");
	assert_int_equal(snapshots_open_checked(d->snapshots, &base, &old),
			 RFS_ERR_OK);
	deltas_sync_begin(deltas, old, &sync);
	lmdbkv_close(old);
	assert_int_equal(sync.err, RFS_ERR_CORRUPT);
	deltas_sync_run(&sync);
	rebuild(d);
	assert_int_equal(state_applied(d->state), base.index);
}

static void a_note_with_an_old_meta_record_is_repaired(void **state)
{
	struct statedir *d = *state;
	struct deltas_sync sync;

	deltas_sync_begin(state_deltas(d->state), state_env(d->state), &sync);
	statedir_mkdir(d, "newer");
	sync.note.mark = *tail(d);
	deltas_sync_run(&sync);
	assert_int_equal(sync.err, RFS_ERR_OK);
	rebuild(d);
	assert_true(statedir_has(d, "newer"));
	statedir_mkdir(d, "later");
	restart(d);
	assert_comes_back(d);
}

static void each_byte_of_a_frame_is_verified(void **state)
{
	struct statedir *d = *state;

	statedir_checkpoint(d);
	for (uint64_t at = CHANGEFILE_HEAD_BYTES; at < tail(d)->offset;
	     at += 3) {
		flip(d, 0, at);
		assert_int_equal(verify(d), RFS_ERR_CORRUPT);
		flip(d, 0, at);
	}
	assert_int_equal(verify(d), RFS_ERR_OK);
}

static void unreadable_changes_stay_for_the_next_start(void **state)
{
	struct statedir *d = *state;
	struct snapshot_meta base;

	statedir_base(d, &base);
	name_dirs(d, COMMAND_MKDIR, 0, 3);
	statedir_checkpoint(d);
	const uint64_t last = tail(d)->offset - 1;

	flip(d, base.index, last);
	statedir_lose(d);
	statedir_open(d);
	assert_int_equal(state_applied(d->state), base.index);
	assert_true(deltas_have_gap(state_deltas(d->state)));
	flip(d, base.index, last);
	restart(d);
	assert_int_equal(state_applied(d->state), d->index);
}

static void a_base_closes_a_gap(void **state)
{
	struct statedir *d = *state;
	struct snapshot_meta base;

	statedir_checkpoint(d);
	statedir_mkdir(d, "lost frame");
	flip(d, 0, tail(d)->offset - 1);
	restart(d);
	assert_true(deltas_have_gap(state_deltas(d->state)));
	statedir_mkdir(d, "no frame");
	statedir_base(d, &base);
	statedir_mkdir(d, "later");
	assert_comes_back(d);
}

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, statedir_setup, statedir_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_rebuild_ends_at_the_checkpoint),
		TEST(changes_go_on_after_restarts_and_unfinished_bases),
		TEST(a_change_costs_the_same_in_a_larger_tree),
		TEST(a_state_of_an_earlier_release_needs_no_new_base),
		TEST(one_copy_of_the_note_is_enough),
		TEST(a_state_that_lost_a_write_gets_no_note),
		TEST(a_note_with_an_old_meta_record_is_repaired),
		TEST(each_byte_of_a_frame_is_verified),
		TEST(unreadable_changes_stay_for_the_next_start),
		TEST(a_base_closes_a_gap),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
