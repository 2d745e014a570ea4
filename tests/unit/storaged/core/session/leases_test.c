/* Leases in the state machine: granted, recalled, returned and broken, beside
 * holds. The tree: /dir/file, /dir/twin and /other. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "common/locktable.h"
#include "common/prng.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/leases.h"
#include "tests/unit/storaged/mixed.h"
#include "tests/unit/storaged/testfs.h"

#define AS(who, ...) run_as(who, (struct command){__VA_ARGS__})
#define NUMBERS	     64u

static struct testfs *fs;
static uint64_t ann, bob, writer; /* sessions */
static uint64_t dir, file, twin, other;
static bool yields; /* the format of LEASE */

static enum rfs_err run_as(uint64_t session, struct command command)
{
	command.session = session;
	if (command_has_seq(command.op))
		command.seq = command.acked_below = ++fs->seq;
	return testfs_apply(fs, &command);
}

static uint64_t join(void)
{
	assert_int_equal(
		AS(0, .op = COMMAND_OPEN_SESSION, .lease_ns = INT64_MAX),
		RFS_ERR_OK);
	return fs->result.value;
}

static uint64_t make(enum command_op op, uint64_t parent, const char *name)
{
	assert_int_equal(AS(writer, .op = op, .ino = parent,
			    .name = testfs_text(name), .mode = 0755),
			 RFS_ERR_OK);
	return fs->result.attr.ino;
}

static int set_up(void **state)
{
	(void)state;
	fs = testfs_new();
	yields = true;
	ann = join();
	bob = join();
	writer = join();
	dir = make(COMMAND_MKDIR, INODE_ROOT, "dir");
	file = make(COMMAND_CREATE, dir, "file");
	twin = make(COMMAND_CREATE, dir, "twin");
	other = make(COMMAND_MKDIR, INODE_ROOT, "other");
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	testfs_free(fs);
	return 0;
}

static enum rfs_err send_run(uint64_t session, enum command_op op,
			     struct hold_run run)
{
	uint8_t image[COMMAND_RUN_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, run.first);
	writer_u64le(&w, run.last);
	return AS(session, .op = op, .data = {image, sizeof(image)},
		  .yields = yields && op == COMMAND_LEASE);
}

static void take(uint64_t session, uint64_t first, uint64_t last)
{
	assert_int_equal(send_run(session, COMMAND_LEASE,
				  (struct hold_run){first, last}),
			 RFS_ERR_OK);
}

static void give(uint64_t session, uint64_t first, uint64_t last)
{
	assert_int_equal(send_run(session, COMMAND_LEASE_RETURN,
				  (struct hold_run){first, last}),
			 RFS_ERR_OK);
}

static enum rfs_err end_lease(uint64_t session)
{
	return AS(session, .op = COMMAND_LEASE_RETURN,
		  .flags = COMMAND_HOLD_END);
}

static void break_up_to(uint64_t index)
{
	assert_int_equal(AS(0, .op = COMMAND_LEASE_BREAK, .offset = index),
			 RFS_ERR_OK);
}

/* number 0: it has none. */
static struct hold lease_of(uint64_t session)
{
	struct kv kv = testfs_begin_read(fs);
	struct hold lease;

	if (!leases_find(&kv, session, &lease))
		lease = (struct hold){.number = 0};
	testfs_end_read(fs);
	return lease;
}

static bool has(uint64_t session, uint64_t ino)
{
	const uint64_t number = lease_of(session).number;
	struct kv kv = testfs_begin_read(fs);
	const bool found = number != 0 && delegations_have(&kv, number, ino);

	testfs_end_read(fs);
	return found;
}

static uint64_t oldest_recall(void)
{
	struct kv kv = testfs_begin_read(fs);
	const uint64_t index = leases_oldest_recall(&kv);

	testfs_end_read(fs);
	return index;
}

static enum rfs_err touch(uint64_t session, uint64_t ino)
{
	return AS(session, .op = COMMAND_SETATTR, .ino = ino,
		  .set_mask = COMMAND_SET_MTIME_NOW);
}

/* --- recalls --- */

static void a_change_waits_for_all_lessees(void **state)
{
	(void)state;
	take(ann, file, twin);
	take(bob, file, file);
	assert_int_equal(touch(writer, other), RFS_ERR_OK);
	assert_int_equal(touch(writer, file), RFS_ERR_HELD);
	assert_true(fs->effects.holds_recalled);
	assert_true(lease_of(ann).recalled && lease_of(bob).recalled);
	assert_int_equal(lease_of(ann).wanted, file);
	give(ann, twin, twin);
	assert_true(lease_of(ann).recalled);
	give(ann, file, file);
	assert_false(lease_of(ann).recalled);
	assert_int_equal(touch(writer, file), RFS_ERR_HELD);
	assert_int_equal(end_lease(bob), RFS_ERR_OK);
	assert_int_equal(touch(writer, file), RFS_ERR_OK);
}

static void own_changes_keep_the_lease(void **state)
{
	(void)state;
	take(ann, file, file);
	assert_int_equal(touch(ann, file), RFS_ERR_OK);
	assert_true(has(ann, file));
	assert_false(lease_of(ann).recalled);
}

static void each_inode_of_a_rename_is_recalled(void **state)
{
	(void)state;
	const uint64_t replaced = make(COMMAND_CREATE, other, "new");
	const uint64_t inos[] = {dir, other, file, replaced};

	yields = false; /* or the rename would keep all four from ann */
	for (size_t i = 0; i < 4; i++) {
		take(ann, inos[i], inos[i]);
		assert_int_equal(AS(writer, .op = COMMAND_RENAME, .ino = dir,
				    .name = testfs_text("file"),
				    .target = other,
				    .target_name = testfs_text("new")),
				 RFS_ERR_HELD);
		assert_int_equal(lease_of(ann).wanted, inos[i]);
		give(ann, inos[i], inos[i]);
	}
}

static void readers_recall_nothing(void **state)
{
	(void)state;
	take(ann, file, file);
	assert_int_equal(AS(writer, .op = COMMAND_OPEN, .ino = file),
			 RFS_ERR_OK);
	assert_int_equal(AS(writer, .op = COMMAND_COPY, .ino = twin,
			    .target = file, .length = 1),
			 RFS_ERR_OK);
	assert_int_equal(AS(0, .op = COMMAND_HOLD_RECALL, .target = file),
			 RFS_ERR_OK);
	assert_false(lease_of(ann).recalled);
}

static void a_quota_recalls_its_directory(void **state)
{
	(void)state;
	take(ann, dir, dir);
	assert_int_equal(AS(0, .op = COMMAND_SET_QUOTA, .target = dir,
			    .flags = COMMAND_QUOTA_USER, .length = 9),
			 RFS_ERR_OK);
	assert_int_equal(
		AS(0, .op = COMMAND_SET_QUOTA, .target = dir, .length = 9),
		RFS_ERR_BUSY);
	assert_int_equal(lease_of(ann).wanted, dir);
}

/* --- ends --- */

static void a_break_ends_only_leases_that_were_recalled_in_time(void **state)
{
	(void)state;
	take(ann, file, other);
	take(bob, dir, dir);
	break_up_to(fs->index);
	assert_int_equal(oldest_recall(), 0);
	assert_int_equal(touch(writer, file), RFS_ERR_HELD);
	const uint64_t first = fs->index;

	assert_int_equal(touch(writer, twin), RFS_ERR_HELD);
	assert_int_equal(lease_of(ann).wanted, file);
	assert_int_equal(touch(writer, dir), RFS_ERR_HELD);
	assert_int_equal(oldest_recall(), first);
	break_up_to(first - 1);
	assert_true(has(ann, file));
	break_up_to(first);
	assert_false(has(ann, other));
	assert_true(has(bob, dir));
	assert_int_equal(touch(writer, file), RFS_ERR_OK);
}

static void a_late_break_spares_a_lease_that_has_answered(void **state)
{
	(void)state;
	take(ann, file, twin);
	assert_int_equal(touch(writer, file), RFS_ERR_HELD);
	const uint64_t first = fs->index;

	give(ann, file, file);
	break_up_to(first);
	assert_int_equal(touch(writer, twin), RFS_ERR_HELD);
	break_up_to(first);
	assert_true(has(ann, twin));
}

static void a_lease_outlasts_its_session_until_it_is_broken(void **state)
{
	(void)state;
	take(ann, file, file);
	take(bob, twin, twin);
	assert_int_equal(touch(writer, twin), RFS_ERR_HELD);
	const uint64_t recalled = fs->index;

	assert_int_equal(AS(ann, .op = COMMAND_END_SESSION), RFS_ERR_OK);
	assert_true(lease_of(ann).recalled);
	assert_int_equal(AS(bob, .op = COMMAND_END_SESSION), RFS_ERR_OK);
	assert_int_equal(lease_of(bob).wanted, 0);
	assert_int_equal(lease_of(bob).recall_index, recalled);
	assert_int_equal(touch(writer, file), RFS_ERR_HELD);
	break_up_to(fs->index);
	assert_int_equal(touch(writer, file), RFS_ERR_OK);
}

static void the_next_lease_has_another_number(void **state)
{
	(void)state;
	take(ann, file, file);
	const uint64_t number = lease_of(ann).number;

	take(ann, twin, twin);
	assert_int_equal(lease_of(ann).number, number);
	assert_int_equal(end_lease(ann), RFS_ERR_OK);
	assert_int_equal(end_lease(ann), RFS_ERR_OK);
	take(ann, twin, twin);
	assert_true(lease_of(ann).number > number);
	assert_false(has(ann, file));
}

/* --- grants --- */

static void numbers_of_future_inodes_are_not_leased(void **state)
{
	(void)state;
	take(ann, other, other + 9);
	take(ann, other + 5, other + 9);
	assert_true(has(ann, other));
	assert_false(has(ann, make(COMMAND_CREATE, dir, "new")));
}

static void a_hold_recalls_leases_and_is_left_out_of_them(void **state)
{
	(void)state;
	take(ann, twin, twin);
	assert_int_equal(AS(bob, .op = COMMAND_HOLD, .ino = dir),
			 RFS_ERR_LOCKED);
	assert_int_equal(lease_of(ann).wanted, twin);
	give(ann, twin, twin);
	take(bob, dir, file);
	assert_int_equal(AS(bob, .op = COMMAND_HOLD, .ino = dir), RFS_ERR_OK);
	take(ann, INODE_ROOT, other);
	assert_true(has(ann, INODE_ROOT) && has(ann, other));
	assert_false(has(ann, dir) || has(ann, file) || has(ann, twin));
	take(bob, twin, twin);
	assert_true(has(bob, twin));
}

static void a_lease_is_no_hold_for_a_batch(void **state)
{
	(void)state;
	take(ann, dir, file);
	assert_int_equal(
		AS(ann, .op = COMMAND_BATCH, .target = lease_of(ann).number),
		RFS_ERR_HOLD_LOST);
}

/* The count of rows is forged: so many real ones would take seconds. */
static void a_lease_with_too_many_rows_does_not_grow(void **state)
{
	(void)state;
	take(ann, file, file);
	struct hold lease = lease_of(ann);

	lease.row_count = LEASES_ROWS_MAX;
	for (size_t i = 0; i < 2; i++) {
		struct kv kv;

		memkv_begin(fs->memkv[i], &kv);
		hold_records_save(&(struct apply){.kv = &kv}, &lease);
		memkv_commit(fs->memkv[i]);
	}
	assert_int_equal(
		send_run(ann, COMMAND_LEASE, (struct hold_run){other, other}),
		RFS_ERR_LIMIT);
	give(ann, file, file);
	take(ann, other, other);
}

/* --- random courses --- */

static void rows_are_the_runs_of_a_set(void **state)
{
	bool set[NUMBERS + 1] = {false};
	struct prng prng;

	(void)state;
	while (make(COMMAND_MAKE_UNNAMED, dir, "") < NUMBERS)
		continue;
	take(ann, 1, 1);
	set[1] = true;
	prng_seed(&prng, 1);
	for (int turn = 0; turn < 400; turn++) {
		const uint64_t first = 1 + prng_below(&prng, NUMBERS - 8);
		const uint64_t last = first + prng_below(&prng, 8);
		const bool takes = prng_below(&prng, 2);
		uint64_t row_count = 0;

		(takes ? take : give)(ann, first, last);
		for (uint64_t ino = 1; ino <= NUMBERS; ino++) {
			if (first <= ino && ino <= last)
				set[ino] = takes;
			assert_int_equal(has(ann, ino), set[ino]);
			row_count += set[ino] && !set[ino - 1];
		}
		assert_int_equal(lease_of(ann).row_count, row_count);
	}
}

/* Later entries free the dead extents of a remap without a recall. */
static void assert_looks_same(const struct inode *a, const struct inode *b)
{
	assert_int_equal(a->version, b->version);
	assert_int_equal(a->mode, b->mode);
	assert_int_equal(a->nlink, b->nlink);
	assert_int_equal(a->size_bytes, b->size_bytes);
	if (a->remap.to == 0)
		assert_int_equal(a->allocated_bytes, b->allocated_bytes);
	assert_int_equal(a->mtime_ns, b->mtime_ns);
	assert_int_equal(a->ctime_ns, b->ctime_ns);
}

/* True: it stayed leased throughout. */
static bool watch(struct mixed *m, uint64_t ino)
{
	struct inode before, after;

	if (!mixed_load(m, ino, &before) || before.nlink == 0)
		return false;
	if (send_run(ann, COMMAND_LEASE, (struct hold_run){ino, ino}))
		ann = join();
	if (!has(ann, ino) || !mixed_load(m, ino, &before))
		return false;
	for (int i = 0; i < 8; i++)
		mixed_step(m);
	if (!has(ann, ino))
		return false;
	assert_true(mixed_load(m, ino, &after));
	assert_looks_same(&before, &after);
	return true;
}

static void no_command_changes_a_leased_inode(void **state)
{
	static struct mixed_counts counts;
	struct testfs *own = fs;
	uint64_t watched_count = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 6; seed++) {
		struct mixed *m = mixed_new(seed, &counts);

		fs = m->fs;
		ann = join();
		for (int turn = 0; turn < 100; turn++) {
			const uint64_t inos[] = {m->file, m->file, m->marked,
						 INODE_ROOT};

			for (int i = 0; i < 8; i++)
				mixed_step(m);
			watched_count += watch(m, inos[turn % 4]);
			(void)end_lease(ann);
		}
		mixed_free(m);
	}
	fs = own;
	assert_true(watched_count > 50);
}

/* --- waiting writers --- */

static void hold_up_writer(void)
{
	take(ann, file, file);
	assert_int_equal(touch(writer, file), RFS_ERR_HELD);
	assert_int_equal(fs->result.wait, MACHINE_WAIT_LEASE);
	give(ann, file, file);
}

static bool can_lease(uint64_t session, uint64_t ino)
{
	take(session, ino, ino);
	return has(session, ino);
}

static void a_waiting_writer_comes_before_new_leases(void **state)
{
	(void)state;
	hold_up_writer();
	take(bob, dir, other);
	assert_true(has(bob, dir) && has(bob, twin) && has(bob, other));
	assert_false(has(bob, file));
	assert_false(can_lease(ann, file));
	assert_true(can_lease(writer, file));
	assert_int_equal(touch(writer, file), RFS_ERR_OK);
	assert_true(can_lease(ann, file));
}

static void a_waiting_writer_takes_nothing_from_a_lease(void **state)
{
	(void)state;
	take(ann, file, file);
	assert_int_equal(touch(writer, file), RFS_ERR_HELD);
	assert_true(can_lease(ann, file));
}

static void a_lessee_learns_what_writers_wait_for(void **state)
{
	uint64_t inos[LEASES_AWAITED_MAX];

	(void)state;
	take(ann, dir, other);
	take(bob, other, other);
	assert_int_equal(touch(writer, file), RFS_ERR_HELD);
	const struct hold anns = lease_of(ann), bobs = lease_of(bob);
	struct kv kv = testfs_begin_read(fs);

	assert_int_equal(leases_awaited(&kv, &bobs, inos), 0);
	assert_int_equal(leases_awaited(&kv, &anns, inos), 1);
	assert_int_equal(inos[0], file);
	testfs_end_read(fs);
}

static void each_writer_has_its_turn(void **state)
{
	(void)state;
	take(ann, file, file);
	assert_int_equal(touch(bob, file), RFS_ERR_HELD);
	hold_up_writer();
	assert_int_equal(touch(writer, twin), RFS_ERR_OK);
	assert_int_equal(touch(bob, file), RFS_ERR_OK);
	assert_false(can_lease(ann, file));
}

static void a_silent_writer_loses_its_turn(void **state)
{
	(void)state;
	hold_up_writer();
	fs->ts_ns += HOLD_WRITER_SILENCE_NS / 4 * 3;
	assert_false(can_lease(ann, file));
	assert_false(can_lease(ann, file));
	fs->ts_ns += HOLD_WRITER_SILENCE_NS / 2;
	assert_int_equal(AS(0, .op = COMMAND_NOOP), RFS_ERR_OK);
	assert_true(can_lease(ann, file));
}

static void a_turn_ends_with_the_session(void **state)
{
	(void)state;
	hold_up_writer();
	assert_int_equal(AS(writer, .op = COMMAND_END_SESSION), RFS_ERR_OK);
	assert_true(can_lease(ann, file));
}

static void a_waiting_quota_comes_before_new_leases(void **state)
{
	const struct command quota = {
		.op = COMMAND_SET_QUOTA, .target = other, .length = 10};

	(void)state;
	take(ann, other, other);
	assert_int_equal(run_as(0, quota), RFS_ERR_BUSY);
	give(ann, other, other);
	assert_false(can_lease(ann, other));
	assert_int_equal(run_as(0, quota), RFS_ERR_OK);
	assert_true(can_lease(ann, other));
}

static void a_lease_of_the_older_format_records_no_writer(void **state)
{
	(void)state;
	yields = false;
	hold_up_writer();
	assert_true(can_lease(ann, file));
}

static enum rfs_err lock_shared(uint64_t session, uint64_t ino)
{
	struct lock lock = {.last = LOCKTABLE_END, .kind = LOCK_FILE};
	uint8_t image[LOCKTABLE_LOCK_BYTES];
	struct writer w;

	writer_init(&w, image, sizeof(image));
	locktable_write(&w, &(struct locktable){.locks = &lock, .count = 1});
	return AS(session, .op = COMMAND_LOCK, .ino = ino,
		  .data = {image, sizeof(image)}, .linux_locks = true,
		  .shows_lock = true);
}

static void the_first_lock_of_a_directory_recalls_it(void **state)
{
	(void)state;
	take(ann, dir, file);
	assert_int_equal(lock_shared(writer, file), RFS_ERR_OK);
	assert_false(lease_of(ann).recalled);
	assert_int_not_equal(lock_shared(writer, dir), RFS_ERR_OK);
	assert_true(lease_of(ann).recalled);
	give(ann, dir, dir);
	assert_int_equal(lock_shared(writer, dir), RFS_ERR_OK);
	take(ann, dir, dir);
	assert_int_equal(lock_shared(bob, dir), RFS_ERR_OK);
	assert_true(has(ann, dir) && !lease_of(ann).recalled);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_change_waits_for_all_lessees),
		TEST(own_changes_keep_the_lease),
		TEST(each_inode_of_a_rename_is_recalled),
		TEST(readers_recall_nothing),
		TEST(a_quota_recalls_its_directory),
		TEST(the_first_lock_of_a_directory_recalls_it),
		TEST(a_break_ends_only_leases_that_were_recalled_in_time),
		TEST(a_late_break_spares_a_lease_that_has_answered),
		TEST(a_lease_outlasts_its_session_until_it_is_broken),
		TEST(the_next_lease_has_another_number),
		TEST(numbers_of_future_inodes_are_not_leased),
		TEST(a_hold_recalls_leases_and_is_left_out_of_them),
		TEST(a_lease_is_no_hold_for_a_batch),
		TEST(a_lease_with_too_many_rows_does_not_grow),
		TEST(rows_are_the_runs_of_a_set),
		TEST(no_command_changes_a_leased_inode),
		TEST(a_waiting_writer_comes_before_new_leases),
		TEST(a_waiting_writer_takes_nothing_from_a_lease),
		TEST(a_lessee_learns_what_writers_wait_for),
		TEST(each_writer_has_its_turn),
		TEST(a_silent_writer_loses_its_turn),
		TEST(a_turn_ends_with_the_session),
		TEST(a_waiting_quota_comes_before_new_leases),
		TEST(a_lease_of_the_older_format_records_no_writer),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
