/* Reservations in quotas: what a hold gets, what others must wait for, and when
 * no hold begins. deleg_tree_test has the holder's side. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "storaged/core/batch.h"
#include "storaged/core/record/overdraft.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/hold_terms.h"
#include "storaged/core/session/reservations.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
#define USER	   7u

/* The directory top has a quota of 13 files and 1000 bytes, and uses 3 files.
 * The holder has `mine` in it; the session of the testfs works in `theirs`. */
struct scene {
	struct testfs *fs;
	uint64_t top, mine, theirs;
	uint64_t quota;
	uint64_t session, seq, hold, done, next_ino;
	uint32_t batch_flags;
	uint32_t names;
	char name[16];
};

static enum rfs_err other(struct scene *s, struct command command)
{
	return testfs_apply(s->fs, &command);
}

static enum rfs_err holder(struct scene *s, struct command command)
{
	command.session = s->session;
	command.seq = command.acked_below = ++s->seq;
	return testfs_apply(s->fs, &command);
}

static uint64_t make(struct scene *s, enum command_op op, uint64_t dir,
		     const char *name)
{
	uint64_t ino;

	assert_int_equal(testfs_make(s->fs, op, dir, name, 0755, &ino),
			 RFS_ERR_OK);
	return ino;
}

static enum rfs_err limit(struct scene *s, uint32_t flags, uint64_t target,
			  uint64_t files)
{
	return other(s, (struct command){.op = COMMAND_SET_QUOTA,
					 .flags = flags,
					 .target = target,
					 .size_bytes = 1000,
					 .length = files});
}

static void count(struct scene *s)
{
	while (testfs_state(s->fs).trash_count > 0)
		assert_int_equal(other(s, (struct command){0}), RFS_ERR_OK);
}

static enum rfs_err take(struct scene *s, uint64_t dir)
{
	const uint32_t traits = s->batch_flags & COMMAND_HOLD_LATE
					? HOLD_UP_TO(HOLD_LAPSING)
					: HOLD_UP_TO(HOLD_RESERVING);
	const enum rfs_err err =
		holder(s, (struct command){.op = COMMAND_HOLD,
					   .hold_traits = traits,
					   .ino = dir});

	if (err != RFS_ERR_OK)
		return err;
	s->hold = s->fs->result.raft_index;
	s->done = 0;
	assert_int_equal(holder(s, (struct command){.op = COMMAND_HOLD_NUMBERS,
						    .target = s->hold,
						    .length = 100}),
			 RFS_ERR_OK);
	s->next_ino = s->fs->result.value;
	return err;
}

static void give_back(struct scene *s)
{
	(void)holder(s, (struct command){.op = COMMAND_BATCH,
					 .target = s->hold,
					 .offset = s->done,
					 .flags = COMMAND_HOLD_END});
}

static int set_up(void **state)
{
	struct scene *s = calloc(1, sizeof(*s));

	s->fs = testfs_new();
	(void)other(s, (struct command){.op = COMMAND_ADOPT_BOUNDS});
	s->top = make(s, COMMAND_MKDIR, INODE_ROOT, "top");
	s->mine = make(s, COMMAND_MKDIR, s->top, "mine");
	s->theirs = make(s, COMMAND_MKDIR, s->top, "theirs");
	assert_int_equal(limit(s, 0, s->top, 13), RFS_ERR_OK);
	s->quota = s->fs->index;
	assert_int_equal(limit(s, COMMAND_QUOTA_USER, USER, 2), RFS_ERR_OK);
	count(s);
	(void)other(s, (struct command){.op = COMMAND_OPEN_SESSION,
					.lease_ns = INT64_MAX});
	s->session = s->fs->result.value;
	assert_int_equal(take(s, s->mine), RFS_ERR_OK);
	*state = s;
	return 0;
}

static int tear_down(void **state)
{
	struct scene *s = *state;

	testfs_free(s->fs);
	free(s);
	return 0;
}

static enum rfs_err reserve(struct scene *s, uint32_t flags, uint64_t number,
			    uint64_t files, uint64_t bytes)
{
	return holder(s, (struct command){.op = COMMAND_RESERVE,
					  .target = s->hold,
					  .flags = flags,
					  .offset = number,
					  .length = files,
					  .size_bytes = bytes});
}

static void assert_granted(struct scene *s, uint64_t files, uint64_t bytes)
{
	assert_int_equal(s->fs->result.err, RFS_ERR_OK);
	assert_int_equal(s->fs->result.value,
			 files << RESERVATIONS_BYTES_BITS | bytes);
}

static struct command new_file(struct scene *s, uint64_t dir, uint32_t uid)
{
	(void)snprintf(s->name, sizeof(s->name), "n%u", s->names++);
	return (struct command){.op = COMMAND_CREATE,
				.ino = dir,
				.name = testfs_text(s->name),
				.uid = uid};
}

/* As the only part of a batch. */
static enum rfs_err held(struct scene *s, struct command command)
{
	uint8_t image[256], data[512];
	struct batch_part part = {.image.data = image, .ts_ns = 1};
	struct writer w;

	command.session = s->session;
	command.seq = 1;
	part.new_ino = command.op == COMMAND_CREATE ? s->next_ino++ : 0;
	assert_int_equal(command_encode(&command, image, sizeof(image),
					&part.image.bytes),
			 RFS_ERR_OK);
	writer_init(&w, data, sizeof(data));
	batch_put(&w, &part);
	const enum rfs_err err =
		holder(s, (struct command){.op = COMMAND_BATCH,
					   .target = s->hold,
					   .flags = s->batch_flags,
					   .offset = s->done,
					   .data = {data, writer_bytes(&w)}});

	s->done += err == RFS_ERR_OK;
	return err;
}

static bool is_recalled(struct scene *s)
{
	struct kv kv = testfs_begin_read(s->fs);
	uint64_t wanted;
	const uint64_t hold = delegations_recalled(&kv, s->session, &wanted);

	testfs_end_read(s->fs);
	return hold != 0;
}

/* Returns how many files the other session makes before this answer. */
static uint32_t fill(struct scene *s, uint32_t uid, enum rfs_err end)
{
	uint32_t made = 0;

	while (other(s, new_file(s, s->theirs, uid)) == RFS_ERR_OK)
		made++;
	assert_int_equal(s->fs->result.err, end);
	return made;
}

/* --- granting --- */

static void a_hold_gets_half_of_the_room_or_what_it_needs(void **state)
{
	struct scene *s = *state;

	(void)reserve(s, 0, s->quota, 1, 0);
	assert_granted(s, 5, 500);
	(void)reserve(s, 0, s->quota, 1, 0);
	assert_granted(s, 2, 0);
	assert_int_equal(reserve(s, 0, s->quota, 0, 501), RFS_ERR_DQUOT);
	assert_int_equal(reserve(s, 0, s->quota, UINT64_MAX, 0), RFS_ERR_DQUOT);
	(void)reserve(s, 0, s->quota, 3, 500);
	assert_granted(s, 3, 500);
	assert_int_equal(reserve(s, 0, s->quota, 1, 0), RFS_ERR_DQUOT);
	(void)reserve(s, COMMAND_QUOTA_USER, USER + 1, 1, 0);
	assert_granted(s, RESERVATIONS_ANY_FILES, RESERVATIONS_ANY_BYTES);
}

static void only_the_holder_reserves(void **state)
{
	struct scene *s = *state;

	assert_int_equal(other(s, (struct command){.op = COMMAND_RESERVE,
						   .target = s->hold,
						   .offset = s->quota}),
			 RFS_ERR_HOLD_LOST);
	give_back(s);
	assert_int_equal(reserve(s, 0, s->quota, 1, 0), RFS_ERR_HOLD_LOST);
}

static void a_hold_has_a_limited_number_of_reservations(void **state)
{
	struct scene *s = *state;

	give_back(s);
	for (uint32_t uid = 1; uid <= RESERVATIONS_MAX + 1; uid++)
		assert_int_equal(limit(s, COMMAND_QUOTA_USER, uid, 0),
				 RFS_ERR_OK);
	count(s);
	assert_int_equal(take(s, s->mine), RFS_ERR_OK);
	for (uint32_t uid = 1; uid <= RESERVATIONS_MAX; uid++) {
		(void)reserve(s, COMMAND_QUOTA_USER, uid, 1, 0);
		assert_granted(s, RESERVATIONS_ANY_FILES, 500);
	}
	assert_int_equal(
		reserve(s, COMMAND_QUOTA_USER, RESERVATIONS_MAX + 1, 1, 0),
		RFS_ERR_NOSPC);
}

/* --- others --- */

static void reserved_room_is_for_the_holder_until_it_is_recalled(void **state)
{
	struct scene *s = *state;

	assert_int_equal(reserve(s, 0, s->quota, 1, 0), RFS_ERR_OK);
	assert_int_equal(held(s, new_file(s, s->mine, 0)), RFS_ERR_OK);
	assert_false(is_recalled(s));
	assert_int_equal(fill(s, 0, RFS_ERR_HELD), 5);
	assert_int_equal(s->fs->result.wait, MACHINE_WAIT_ROOM);
	assert_true(is_recalled(s));
	assert_int_equal(held(s, new_file(s, s->mine, 0)), RFS_ERR_OK);
	give_back(s);
	assert_int_equal(fill(s, 0, RFS_ERR_DQUOT), 3);
}

static void chown_waits_for_a_reservation_of_the_new_owner(void **state)
{
	struct scene *s = *state;
	const struct command chown = {.op = COMMAND_SETATTR,
				      .ino = s->theirs,
				      .set_mask = COMMAND_SET_UID,
				      .uid = USER};

	assert_int_equal(reserve(s, COMMAND_QUOTA_USER, USER, 2, 0),
			 RFS_ERR_OK);
	assert_int_equal(other(s, chown), RFS_ERR_HELD);
	assert_true(is_recalled(s));
	give_back(s);
	assert_int_equal(other(s, chown), RFS_ERR_OK);
}

static void a_full_quota_waits_for_a_holder_that_may_free_room(void **state)
{
	struct scene *s = *state;
	struct command file = new_file(s, s->mine, USER);

	assert_int_equal(holder(s, file), RFS_ERR_OK);
	assert_int_equal(fill(s, USER, RFS_ERR_DQUOT), 1);
	assert_false(is_recalled(s));
	assert_int_equal(reserve(s, COMMAND_QUOTA_USER, USER, 0, 0),
			 RFS_ERR_OK);
	assert_int_equal(fill(s, USER, RFS_ERR_HELD), 0);
	assert_true(is_recalled(s));
}

static void a_command_that_waits_gets_the_room_first(void **state)
{
	struct scene *s = *state;

	assert_int_equal(reserve(s, 0, s->quota, 10, 0), RFS_ERR_OK);
	assert_int_equal(fill(s, 0, RFS_ERR_HELD), 0);
	give_back(s);
	assert_int_equal(take(s, s->mine), RFS_ERR_OK);
	assert_int_equal(reserve(s, 0, s->quota, 1, 0), RFS_ERR_DQUOT);
	s->fs->ts_ns += RESERVATIONS_PAUSE_NS;
	assert_int_equal(reserve(s, 0, s->quota, 1, 0), RFS_ERR_OK);
}

static void a_silent_holder_loses_its_reservation(void **state)
{
	struct scene *s = *state;

	assert_int_equal(reserve(s, 0, s->quota, 10, 0), RFS_ERR_OK);
	assert_int_equal(fill(s, 0, RFS_ERR_HELD), 0);
	s->fs->ts_ns += DELEGATIONS_SILENCE_NS;
	assert_int_equal(fill(s, 0, RFS_ERR_HELD), 0);
	assert_int_equal(fill(s, 0, RFS_ERR_DQUOT), 10);
}

static void a_part_without_a_reservation_cannot_exceed_the_quota(void **state)
{
	struct scene *s = *state;

	assert_int_equal(fill(s, 0, RFS_ERR_DQUOT), 10);
	assert_int_equal(held(s, new_file(s, s->mine, 0)), RFS_ERR_DQUOT);
}

/* --- limits and borders stay --- */

static void a_quota_changes_only_without_holds(void **state)
{
	struct scene *s = *state;

	assert_int_equal(limit(s, 0, s->top, 1), RFS_ERR_BUSY);
	assert_true(is_recalled(s));
	give_back(s);
	assert_int_equal(limit(s, 0, s->top, 1), RFS_ERR_OK);
	assert_int_equal(take(s, s->mine), RFS_ERR_OK);
	assert_int_equal(reserve(s, 0, s->quota, 1, 0), RFS_ERR_DQUOT);
}

static void no_hold_begins_while_a_quota_is_counted(void **state)
{
	struct scene *s = *state;
	const uint64_t dir = make(s, COMMAND_MKDIR, INODE_ROOT, "large");

	give_back(s);
	for (uint32_t i = 0; i < 100; i++)
		assert_int_equal(other(s, new_file(s, dir, 0)), RFS_ERR_OK);
	assert_int_equal(limit(s, 0, dir, 0), RFS_ERR_OK);
	assert_int_equal(take(s, dir), RFS_ERR_NOTSUP);
	assert_int_equal(s->fs->result.value, RESERVATIONS_COUNTING);
	count(s);
	assert_int_equal(take(s, dir), RFS_ERR_OK);
}

static void a_file_of_another_quota_is_not_held(void **state)
{
	struct scene *s = *state;
	const uint64_t dir = make(s, COMMAND_MKDIR, INODE_ROOT, "dir");
	const uint64_t file = make(s, COMMAND_CREATE, dir, "file");

	give_back(s);
	assert_int_equal(testfs_link(s->fs, INODE_ROOT, "link", file),
			 RFS_ERR_OK);
	assert_int_equal(limit(s, 0, dir, 0), RFS_ERR_OK);
	count(s);
	assert_int_equal(take(s, INODE_ROOT), RFS_ERR_NOTSUP);
	assert_int_equal(s->fs->result.value, RESERVATIONS_FOREIGN_FILE);
	assert_int_equal(take(s, dir), RFS_ERR_OK);
}

/* The holder has neither parent, so it leaves the rename to the cluster. */
static void a_held_directory_moves_to_another_quota_after_its_hold(void **state)
{
	struct scene *s = *state;
	const struct command rename = {.op = COMMAND_RENAME,
				       .ino = s->top,
				       .name = testfs_text("mine"),
				       .target = INODE_ROOT,
				       .target_name = testfs_text("mine")};

	assert_int_equal(holder(s, rename), RFS_ERR_HELD);
	assert_true(is_recalled(s));
	give_back(s);
	assert_int_equal(holder(s, rename), RFS_ERR_OK);
}

/* --- late parts --- */

#define LATE (COMMAND_HOLD_LATE | COMMAND_ACCEPTED)

/* The holder has dir and the list `more`, which ends with 0. Then an empty late
 * batch breaks its hold. */
static void lapse(struct scene *s, uint32_t flags, uint64_t dir,
		  const uint64_t *more)
{
	give_back(s);
	s->batch_flags = flags;
	assert_int_equal(take(s, dir), RFS_ERR_OK);
	for (; *more != 0; more++)
		assert_int_equal(
			holder(s, (struct command){.op = COMMAND_HOLD,
						   .hold_traits = HOLD_UP_TO(
							   HOLD_LAPSING),
						   .ino = *more,
						   .target = s->hold}),
			RFS_ERR_OK);
	assert_int_equal(holder(s, (struct command){.op = COMMAND_BATCH,
						    .target = s->hold,
						    .flags = flags}),
			 RFS_ERR_OK);
}

static void late_parts_overdraw_full_and_lowered_quotas(void **state)
{
	struct scene *s = *state;
	struct command chown = {.op = COMMAND_SETATTR,
				.set_mask = COMMAND_SET_UID,
				.uid = USER};

	lapse(s, LATE | COMMAND_METERED, s->mine, (uint64_t[]){0});
	assert_int_equal(fill(s, 0, RFS_ERR_DQUOT), 10);
	for (int i = 0; i < 3; i++)
		assert_int_equal(held(s, new_file(s, s->mine, USER)),
				 RFS_ERR_OK);
	assert_int_equal(limit(s, 0, s->top, 1), RFS_ERR_OK);
	chown.ino = s->next_ino;
	assert_int_equal(held(s, new_file(s, s->mine, 0)), RFS_ERR_OK);
	assert_int_equal(held(s, chown), RFS_ERR_OK);
	assert_int_equal(fill(s, 0, RFS_ERR_DQUOT), 0);
}

static void a_late_batch_of_an_earlier_format_is_refused(void **state)
{
	struct scene *s = *state;

	lapse(s, COMMAND_HOLD_LATE, s->mine, (uint64_t[]){0});
	assert_int_equal(fill(s, 0, RFS_ERR_DQUOT), 10);
	assert_int_equal(held(s, new_file(s, s->mine, 0)), RFS_ERR_DQUOT);
}

/* An earlier release could not decode the part. */
static void a_part_has_no_flag_of_an_overdraft(void **state)
{
	struct scene *s = *state;
	const struct command write = {.op = COMMAND_WRITE,
				      .ino = s->next_ino,
				      .flags = COMMAND_ACCEPTED};

	assert_int_equal(held(s, new_file(s, s->mine, 0)), RFS_ERR_OK);
	assert_int_equal(held(s, write), RFS_ERR_INVALID);
}

enum border { BORDER_OLD, BORDER_NEW, BORDER_NEW_INNER };

/* A late part links a file into a directory with a quota. */
static enum rfs_err cross(struct scene *s, uint32_t flags, enum border border)
{
	const uint64_t base =
		make(s, COMMAND_MKDIR,
		     border == BORDER_NEW_INNER ? s->top : INODE_ROOT,
		     (const char *)new_file(s, 0, 0).name.data);
	const uint64_t from = make(s, COMMAND_MKDIR, base, "from");
	const uint64_t to = make(s, COMMAND_MKDIR, base, "to");
	const struct command link = {
		.op = COMMAND_LINK,
		.ino = to,
		.name = testfs_text("link"),
		.target = make(s, COMMAND_CREATE, from, "file")};

	give_back(s);
	if (border == BORDER_OLD)
		assert_int_equal(limit(s, 0, to, 5), RFS_ERR_OK);
	lapse(s, flags, from, (uint64_t[]){to, 0});
	assert_int_equal(limit(s, 0, to, 5), RFS_ERR_OK);
	return held(s, link);
}

static void a_late_part_crosses_a_border_that_is_newer(void **state)
{
	struct scene *s = *state;
	const uint32_t metered = LATE | COMMAND_METERED;

	assert_int_equal(cross(s, LATE, BORDER_NEW_INNER), RFS_ERR_OK);
	assert_int_equal(cross(s, metered, BORDER_NEW), RFS_ERR_OK);
	assert_int_equal(cross(s, metered, BORDER_OLD), RFS_ERR_XDEV);
	assert_int_equal(cross(s, metered, BORDER_NEW_INNER), RFS_ERR_OK);
	assert_int_equal(cross(s, COMMAND_HOLD_LATE, BORDER_NEW), RFS_ERR_XDEV);
}

/* Copies share their data, so the file needs little memory. */
static void grow_beyond(struct scene *s, uint64_t file, uint64_t bytes)
{
	static const uint8_t data[1 << 20];
	struct command command = {.op = COMMAND_WRITE, .ino = file};

	testfs_pieces(s->fs, &command, data, sizeof(data), sizeof(data));
	assert_int_equal(other(s, command), RFS_ERR_OK);
	for (uint64_t size = sizeof(data); size <= bytes;
	     size += s->fs->result.value)
		assert_int_equal(other(s, (struct command){.op = COMMAND_COPY,
							   .ino = file,
							   .target = file,
							   .offset = size,
							   .length = size}),
				 RFS_ERR_OK);
}

/* A late part moves /from/sub, with a file of more than so many bytes, to /to.
 * /from has got a quota meanwhile. *file: that file at the end. */
static enum rfs_err move_subtree(struct scene *s, uint64_t bytes,
				 bool has_two_quotas, struct inode *file)
{
	const uint64_t from = make(s, COMMAND_MKDIR, INODE_ROOT, "from");
	const uint64_t to = make(s, COMMAND_MKDIR, INODE_ROOT, "to");
	const uint64_t sub = make(s, COMMAND_MKDIR, from, "sub");

	grow_beyond(s, make(s, COMMAND_CREATE, sub, "file"), bytes);
	lapse(s, LATE | COMMAND_METERED, from, (uint64_t[]){to, sub, 0});
	assert_int_equal(limit(s, 0, from, 5), RFS_ERR_OK);
	if (has_two_quotas)
		assert_int_equal(limit(s, 0, to, 5), RFS_ERR_OK);
	count(s);
	const enum rfs_err err =
		held(s, (struct command){.op = COMMAND_RENAME,
					 .ino = from,
					 .name = testfs_text("sub"),
					 .target = to,
					 .target_name = testfs_text("sub")});

	count(s);
	assert_int_equal(testfs_lookup(s->fs, sub, "file", file), RFS_ERR_OK);
	return err;
}

static void a_subtree_that_leaves_late_counts_for_no_quota(void **state)
{
	struct inode file;

	assert_int_equal(move_subtree(*state, 0, false, &file), RFS_ERR_OK);
	assert_int_equal(file.quota, 0);
}

static void a_subtree_moves_late_between_two_new_quotas(void **state)
{
	struct scene *s = *state;
	struct inode file, to;

	assert_int_equal(move_subtree(s, 0, true, &file), RFS_ERR_OK);
	assert_int_equal(testfs_lookup(s->fs, INODE_ROOT, "to", &to),
			 RFS_ERR_OK);
	assert_int_equal(file.quota, to.quota);
}

static void a_metered_sender_piles_up_no_subtrees(void **state)
{
	struct inode file;

	assert_int_equal(move_subtree(*state, OVERDRAFT_BYTES_MAX, true, &file),
			 RFS_ERR_XDEV);
}

/* --- terms --- */

static bool terms_show(struct scene *s, bool for_root, const char *text)
{
	struct kv kv = testfs_begin_read(s->fs);
	uint8_t *terms;
	size_t bytes;

	assert_int_equal(
		hold_terms_encode(&kv, s->theirs, for_root, &terms, &bytes),
		RFS_ERR_OK);
	testfs_end_read(s->fs);
	const bool found = memmem(terms, bytes, text, strlen(text)) != NULL;

	free(terms);
	return found;
}

static void trusted_attributes_go_to_root_alone(void **state)
{
	struct scene *s = *state;

	assert_int_equal(
		other(s, (struct command){.op = COMMAND_SETXATTR,
					  .ino = s->theirs,
					  .name = testfs_text("trusted.a"),
					  .data = testfs_text("secret")}),
		RFS_ERR_OK);
	assert_true(terms_show(s, true, "secret"));
	assert_false(terms_show(s, false, "secret"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_hold_gets_half_of_the_room_or_what_it_needs),
		TEST(only_the_holder_reserves),
		TEST(a_hold_has_a_limited_number_of_reservations),
		TEST(reserved_room_is_for_the_holder_until_it_is_recalled),
		TEST(chown_waits_for_a_reservation_of_the_new_owner),
		TEST(a_full_quota_waits_for_a_holder_that_may_free_room),
		TEST(a_command_that_waits_gets_the_room_first),
		TEST(a_silent_holder_loses_its_reservation),
		TEST(a_part_without_a_reservation_cannot_exceed_the_quota),
		TEST(a_quota_changes_only_without_holds),
		TEST(no_hold_begins_while_a_quota_is_counted),
		TEST(a_file_of_another_quota_is_not_held),
		TEST(a_held_directory_moves_to_another_quota_after_its_hold),
		TEST(late_parts_overdraw_full_and_lowered_quotas),
		TEST(a_late_batch_of_an_earlier_format_is_refused),
		TEST(a_part_has_no_flag_of_an_overdraft),
		TEST(a_late_part_crosses_a_border_that_is_newer),
		TEST(a_subtree_that_leaves_late_counts_for_no_quota),
		TEST(a_subtree_moves_late_between_two_new_quotas),
		TEST(a_metered_sender_piles_up_no_subtrees),
		TEST(trusted_attributes_go_to_root_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
