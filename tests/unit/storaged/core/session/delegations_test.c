/* Holds of a session: taken, recalled and given back; and many
 * commands in one entry, which must leave the tree that they would leave one by
 * one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "common/prng.h"
#include "storaged/core/batch.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/op_table.h"
#include "storaged/core/coherence/conflicts.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/guards.h"
#include "storaged/core/session/hold_dirs.h"
#include "storaged/core/session/holdings.h"
#include "storaged/core/session/leases.h"
#include "storaged/core/session/lapsed.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)
#define BATCH_BYTES 65536u

struct client {
	struct testfs *fs;
	uint64_t session;
	uint64_t seq;
	uint64_t hold;
	uint64_t done;	   /* commands sent under it */
	uint64_t next_ino; /* of its numbers */
	uint8_t data[BATCH_BYTES];
	struct writer parts;
};

static struct client join_as(struct testfs *fs, enum command_op op)
{
	struct command open = {.op = op, .lease_ns = INT64_MAX};
	struct client client = {.fs = fs};

	assert_int_equal(testfs_apply(fs, &open), RFS_ERR_OK);
	client.session = fs->result.value;
	return client;
}

static struct client join(struct testfs *fs)
{
	return join_as(fs, COMMAND_OPEN_SESSION);
}

static enum rfs_err ask(struct client *client, struct command command)
{
	command.session = client->session;
	command.seq = client->seq + 1;
	command.acked_below = command.seq;
	enum rfs_err err = testfs_apply(client->fs, &command);

	if (err != RFS_ERR_BUSY && err != RFS_ERR_HELD)
		client->seq++;
	return err;
}

static enum rfs_err hold(struct client *client, uint64_t dir)
{
	const struct command command = {
		.op = COMMAND_HOLD, .ino = dir, .target = client->hold};
	enum rfs_err err = ask(client, command);

	if (err == RFS_ERR_OK && client->hold == 0) {
		client->hold = client->fs->result.raft_index;
		client->done = 0;
	}
	return err;
}

static void take_numbers(struct client *client)
{
	assert_int_equal(
		ask(client, (struct command){.op = COMMAND_HOLD_NUMBERS,
					     .target = client->hold,
					     .length = 1000}),
		RFS_ERR_OK);
	client->next_ino = client->fs->result.value;
}

static void begin(struct client *client)
{
	writer_init(&client->parts, client->data, sizeof(client->data));
}

static void add_at(struct client *client, struct command command,
		   uint64_t new_ino, int64_t ts_ns)
{
	uint8_t image[4096];
	struct batch_part part = {
		.new_ino = new_ino, .ts_ns = ts_ns, .image = {image, 0}};

	command.session = client->session;
	if (command.seq == 0)
		command.seq = BATCH_SEQ_PLAIN;
	assert_int_equal(command_encode(&command, image, sizeof(image),
					&part.image.bytes),
			 RFS_ERR_OK);
	batch_put(&client->parts, &part);
	assert_false(client->parts.bad);
}

static void add(struct client *client, struct command command, uint64_t new_ino)
{
	add_at(client, command, new_ino, client->fs->ts_ns + 1);
}

static enum rfs_err send(struct client *client, uint32_t flags)
{
	enum rfs_err err =
		ask(client,
		    (struct command){.op = COMMAND_BATCH,
				     .target = client->hold,
				     .offset = client->done,
				     .flags = flags,
				     .data = {client->data,
					      writer_bytes(&client->parts)}});

	if (err == RFS_ERR_OK)
		client->done += client->fs->result.value;
	return err;
}

static struct command named(enum command_op op, uint64_t dir, const char *name)
{
	return (struct command){
		.op = op,
		.ino = dir,
		.name = testfs_text(name),
		.mode = op == COMMAND_CREATE || op == COMMAND_MKDIR ? 0755 : 0};
}

static uint64_t make(struct testfs *fs, enum command_op op, uint64_t dir,
		     const char *name)
{
	uint64_t ino;

	assert_int_equal(testfs_make(fs, op, dir, name, 0755, &ino),
			 RFS_ERR_OK);
	return ino;
}

static bool in_way(const struct client *client, uint64_t ino)
{
	struct kv kv = testfs_begin_read(client->fs);
	const struct delegations_ask ask = {.session = client->session,
					    .ino = ino};
	struct delegations_obstacle found;
	const bool is_held = delegations_find(&kv, &ask, &found);

	testfs_end_read(client->fs);
	return is_held;
}

static uint64_t recalled_for(const struct client *client)
{
	struct kv kv = testfs_begin_read(client->fs);
	uint64_t wanted = 0;
	uint64_t number = delegations_recalled(&kv, client->session, &wanted);

	testfs_end_read(client->fs);
	return number ? wanted : 0;
}

/* Anything, since an entry up to this one? */
static bool is_held(struct testfs *fs, uint64_t index)
{
	struct kv kv = testfs_begin_read(fs);
	bool held = delegations_older(&kv, index);

	testfs_end_read(fs);
	return held;
}

/* --- who may look, and who must wait --- */

static void what_is_held_is_in_the_way_of_others_alone(void **state)
{
	struct client a = join(*state), b = join(*state);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	uint64_t file = make(a.fs, COMMAND_CREATE, dir, "f");
	uint64_t two_names = make(a.fs, COMMAND_CREATE, dir, "g");
	uint64_t sub = make(a.fs, COMMAND_MKDIR, dir, "s");

	assert_int_equal(testfs_link(a.fs, INODE_ROOT, "g", two_names),
			 RFS_ERR_OK);
	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	assert_true(a.fs->effects.changed_all);
	take_numbers(&a);
	assert_true(in_way(&b, dir));
	assert_true(in_way(&b, file));
	assert_true(in_way(&b, a.next_ino));
	assert_true(in_way(&b, two_names));
	assert_false(in_way(&b, sub));
	assert_false(in_way(&b, INODE_ROOT));
	assert_false(in_way(&a, dir));
}

static void another_session_has_it_recalled(void **state)
{
	struct client a = join(*state), b = join(*state);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	uint64_t file = make(a.fs, COMMAND_CREATE, dir, "f");
	const struct command asks[] = {
		named(COMMAND_CREATE, dir, "x"),
		named(COMMAND_RMDIR, INODE_ROOT, "d"),
		{.op = COMMAND_SETATTR,
		 .ino = file,
		 .set_mask = COMMAND_SET_UID},
		{.op = COMMAND_LINK,
		 .ino = INODE_ROOT,
		 .target = file,
		 .name = testfs_text("l")},
		{.op = COMMAND_RENAME,
		 .ino = INODE_ROOT,
		 .name = testfs_text("other"),
		 .target = dir,
		 .target_name = testfs_text("f")},
	};

	make(a.fs, COMMAND_CREATE, INODE_ROOT, "other");
	for (size_t i = 0; i < sizeof(asks) / sizeof(asks[0]); i++) {
		a.hold = 0;
		assert_int_equal(hold(&a, dir), RFS_ERR_OK);
		assert_int_equal(recalled_for(&a), 0);
		assert_int_equal(ask(&b, asks[i]), RFS_ERR_HELD);
		assert_true(a.fs->effects.holds_recalled);
		assert_true(recalled_for(&a) == dir ||
			    recalled_for(&a) == file);
		begin(&a);
		assert_int_equal(send(&a, COMMAND_HOLD_END), RFS_ERR_OK);
		assert_int_equal(recalled_for(&a), 0);
		assert_int_not_equal(ask(&b, asks[i]), RFS_ERR_HELD);
		if (asks[i].op == COMMAND_LINK)
			break; /* the file has another name now */
	}
}

static void a_hold_takes_nothing_from_another(void **state)
{
	struct client a = join(*state), b = join(*state);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	uint64_t other = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "e");
	uint64_t file = make(a.fs, COMMAND_CREATE, dir, "f");

	assert_int_equal(testfs_link(a.fs, other, "g", file), RFS_ERR_OK);
	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	assert_int_equal(hold(&b, dir), RFS_ERR_LOCKED);
	assert_int_equal(hold(&b, other), RFS_ERR_LOCKED);
	assert_int_equal(recalled_for(&a), 0);
	assert_int_equal(hold(&a, other), RFS_ERR_OK);
}

static void a_read_has_it_recalled(void **state)
{
	struct client a = join(*state);
	struct command recall = {.op = COMMAND_HOLD_RECALL, .target = 77};
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");

	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	assert_int_equal(testfs_apply(a.fs, &recall), RFS_ERR_OK);
	assert_int_equal(a.fs->result.value, 0);
	assert_int_equal(recalled_for(&a), 0);
	recall.target = dir;
	assert_int_equal(testfs_apply(a.fs, &recall), RFS_ERR_OK);
	assert_int_equal(a.fs->result.value, 1);
	assert_int_equal(recalled_for(&a), dir);
}

/* Whoever still sends changes has the time that it needs. */
static void a_silent_holder_loses_it(void **state)
{
	struct client a = join(*state), b = join(*state);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");

	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	take_numbers(&a);
	/* Nobody wants it: silence does no harm. */
	a.fs->ts_ns += 2 * DELEGATIONS_SILENCE_NS;
	assert_int_equal(ask(&b, named(COMMAND_CREATE, dir, "x")),
			 RFS_ERR_HELD);
	a.fs->ts_ns += DELEGATIONS_SILENCE_NS - 1000;
	begin(&a);
	add(&a, named(COMMAND_CREATE, dir, "y"), a.next_ino);
	assert_int_equal(send(&a, 0), RFS_ERR_OK);
	a.fs->ts_ns += DELEGATIONS_SILENCE_NS - 1000;
	assert_int_equal(ask(&b, named(COMMAND_CREATE, dir, "x")),
			 RFS_ERR_HELD);
	a.fs->ts_ns += 2000;
	assert_int_equal(ask(&b, named(COMMAND_CREATE, dir, "x")), RFS_ERR_OK);
	assert_int_equal(send(&a, 0), RFS_ERR_HOLD_LOST);
}

/* --- leased holds: rule H8 --- */

#define SESSION_NS INT64_C(8000000000)

/* It holds the root directory. */
static struct client join_and_lease(struct testfs *fs, int64_t session_ns)
{
	struct command open = {.op = COMMAND_OPEN_SESSION,
			       .lease_ns = session_ns};
	const struct command take = {.op = COMMAND_HOLD,
				     .hold_traits = HOLD_UP_TO(HOLD_LEASED),
				     .ino = INODE_ROOT};
	struct client client = {.fs = fs};

	assert_int_equal(testfs_apply(fs, &open), RFS_ERR_OK);
	client.session = fs->result.value;
	assert_int_equal(ask(&client, take), RFS_ERR_OK);
	client.hold = fs->result.raft_index;
	return client;
}

/* Each hundredth entry of testfs begins an epoch. The next one does, and its
 * stamp is far ahead, as after a restart of all nodes. */
static void jump_at_next_epoch(struct testfs *fs)
{
	struct command noop = {.op = COMMAND_NOOP};

	while ((fs->index + 1) % 100 != 0)
		assert_int_equal(testfs_apply(fs, &noop), RFS_ERR_OK);
	fs->ts_ns += 100 * DELEGATIONS_SILENCE_NS;
}

static enum rfs_err intrude(struct client *other)
{
	return ask(other, named(COMMAND_CREATE, INODE_ROOT, "x"));
}

static void expire_sessions(struct testfs *fs, uint64_t session)
{
	struct command expire = {.op = COMMAND_EXPIRE_SESSIONS,
				 .target = session};

	(void)testfs_apply(fs, &expire);
}

/* On a leader whose clock is 1 % faster, with the 50 ms of the kernel. */
static int64_t longest_use_ns(int64_t session_ns)
{
	return (delegations_lease_ns(session_ns) + 50000000) / 100 * 101;
}

static void a_recall_breaks_no_hold_during_its_lease(void **state)
{
	struct client b = join(*state), a = join_and_lease(*state, INT64_MAX);

	assert_int_equal(intrude(&b), RFS_ERR_HELD);
	for (int i = 0; i < 3; i++) {
		a.fs->ts_ns += longest_use_ns(INT64_MAX);
		assert_int_equal(intrude(&b), RFS_ERR_HELD);
		begin(&a);
		assert_int_equal(send(&a, 0), RFS_ERR_OK);
	}
	a.fs->ts_ns += DELEGATIONS_SILENCE_NS;
	assert_int_equal(intrude(&b), RFS_ERR_OK);
}

/* A batch renews the session only if that was not done shortly before. */
static void a_session_outlasts_the_lease_of_its_hold(void **state)
{
	struct client b = join(*state);

	for (int64_t after_ns = SESSION_NS / 8 - 1000000; after_ns < SESSION_NS;
	     after_ns += SESSION_NS / 8) {
		struct client a = join_and_lease(*state, SESSION_NS);

		a.fs->ts_ns += after_ns;
		begin(&a);
		assert_int_equal(send(&a, 0), RFS_ERR_OK);
		a.fs->ts_ns += longest_use_ns(SESSION_NS);
		expire_sessions(a.fs, a.session);
		assert_true(in_way(&b, INODE_ROOT));
		a.fs->ts_ns += SESSION_NS;
		expire_sessions(a.fs, a.session);
		assert_false(in_way(&b, INODE_ROOT));
	}
}

static void a_jump_of_log_time_is_no_silence(void **state)
{
	struct client b = join(*state);

	(void)join_and_lease(b.fs, INT64_MAX);
	assert_int_equal(intrude(&b), RFS_ERR_HELD);
	jump_at_next_epoch(b.fs);
	assert_int_equal(intrude(&b), RFS_ERR_HELD);
	b.fs->ts_ns += DELEGATIONS_SILENCE_NS;
	assert_int_equal(intrude(&b), RFS_ERR_OK);
}

static void a_jump_of_log_time_ends_no_session_of_a_holder(void **state)
{
	struct client b = join(*state), a = join_and_lease(*state, SESSION_NS);

	jump_at_next_epoch(a.fs);
	expire_sessions(a.fs, a.session);
	assert_true(in_way(&b, INODE_ROOT));
}

/* Old logs must give the results that they gave. */
static void a_hold_without_a_lease_is_broken_by_a_jump(void **state)
{
	struct client a = join(*state), b = join(*state);

	assert_int_equal(hold(&a, INODE_ROOT), RFS_ERR_OK);
	assert_int_equal(intrude(&b), RFS_ERR_HELD);
	jump_at_next_epoch(b.fs);
	assert_int_equal(intrude(&b), RFS_ERR_OK);
}

static void a_failed_hold_keeps_others_away_until_given_back(void **state)
{
	struct client b = join(*state), a = join_and_lease(*state, INT64_MAX);

	take_numbers(&a);
	begin(&a);
	add(&a, named(COMMAND_UNLINK, INODE_ROOT, "absent"), 0);
	assert_int_equal(send(&a, 0), RFS_ERR_NOENT);
	assert_int_equal(intrude(&b), RFS_ERR_HELD);
	begin(&a);
	add(&a, named(COMMAND_CREATE, INODE_ROOT, "x"), a.next_ino);
	assert_int_equal(send(&a, 0), RFS_ERR_HOLD_LOST);
	b.hold = a.hold;
	begin(&b);
	assert_int_equal(send(&b, COMMAND_HOLD_END), RFS_ERR_HOLD_LOST);
	assert_int_equal(intrude(&b), RFS_ERR_HELD);
	assert_int_equal(send(&a, COMMAND_HOLD_END), RFS_ERR_HOLD_LOST);
	assert_int_equal(intrude(&b), RFS_ERR_OK);
	assert_false(b.fs->result.existed);
}

static void locks_and_pins_need_no_recall(void **state)
{
	struct client a = join(*state), b = join(*state);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	uint64_t file = make(a.fs, COMMAND_CREATE, dir, "f");

	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	assert_int_equal(
		ask(&b, (struct command){.op = COMMAND_OPEN, .ino = file}),
		RFS_ERR_OK);
	assert_int_equal(recalled_for(&a), 0);
}

static void a_hold_ends_with_its_session(void **state)
{
	struct client a = join(*state), b = join(*state);
	struct command end = {.op = COMMAND_END_SESSION, .session = a.session};
	struct command noop = {.op = COMMAND_NOOP};
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");

	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	take_numbers(&a);
	assert_true(is_held(a.fs, a.hold));
	assert_false(is_held(a.fs, a.hold - 1));
	assert_int_equal(testfs_apply(a.fs, &end), RFS_ERR_OK);
	assert_false(in_way(&b, dir));
	assert_false(is_held(a.fs, a.fs->index));
	assert_int_equal(ask(&b, named(COMMAND_CREATE, dir, "x")), RFS_ERR_OK);
	for (int i = 0; i < 3; i++)
		assert_int_equal(testfs_apply(a.fs, &noop), RFS_ERR_OK);
	struct kv kv = testfs_begin_read(a.fs);
	struct meta meta;

	assert_int_equal(meta_load(&kv, &meta), RFS_ERR_OK);
	assert_int_equal(meta.hold_count, 0);
	testfs_end_read(a.fs);
}

/* A command that comes late, under a new session, must not change what others
 * have changed since. */
static void changes_of_a_lost_hold_are_refused(void **state)
{
	struct client a = join(*state), b = join(*state);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	uint64_t other = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "e");

	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	take_numbers(&a);
	begin(&a);
	add(&a, named(COMMAND_CREATE, dir, "x"), a.next_ino);
	b.hold = a.hold;
	memcpy(b.data, a.data, sizeof(b.data));
	b.parts = a.parts;
	assert_int_equal(send(&b, 0), RFS_ERR_HOLD_LOST);
	assert_int_equal(send(&a, COMMAND_HOLD_END), RFS_ERR_OK);
	assert_int_equal(send(&a, 0), RFS_ERR_HOLD_LOST);
	/* What is not held cannot be changed by a batch. */
	a.hold = 0;
	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	take_numbers(&a);
	begin(&a);
	add(&a, named(COMMAND_CREATE, other, "x"), a.next_ino);
	assert_int_equal(send(&a, 0), RFS_ERR_HOLD_LOST);
	assert_false(in_way(&b, dir));
}

static void quotas_and_holds_exclude_one_another(void **state)
{
	struct client a = join(*state);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	struct command quota = {
		.op = COMMAND_SET_QUOTA, .target = dir, .length = 10};

	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	assert_int_equal(testfs_apply(a.fs, &quota), RFS_ERR_BUSY);
	assert_int_not_equal(recalled_for(&a), 77);
	begin(&a);
	assert_int_equal(send(&a, COMMAND_HOLD_END), RFS_ERR_OK);
	assert_int_equal(testfs_apply(a.fs, &quota), RFS_ERR_OK);
	a.hold = 0;
	assert_int_equal(hold(&a, dir), RFS_ERR_NOTSUP);
}

static void a_large_directory_is_held_in_steps(void **state)
{
	struct client a = join(*state), b = join(*state);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	uint64_t inos[600];
	char name[16];

	/* Numbers with gaps: few rows fit into one entry. */
	for (int i = 0; i < 600; i++) {
		(void)snprintf(name, sizeof(name), "f%d", i);
		inos[i] = make(a.fs, COMMAND_CREATE, i % 2 ? dir : INODE_ROOT,
			       name);
	}
	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	int steps = 1;

	for (uint64_t cookie = a.fs->result.value; cookie; steps++) {
		assert_int_equal(ask(&a, (struct command){.op = COMMAND_HOLD,
							  .ino = dir,
							  .target = a.hold,
							  .offset = cookie}),
				 RFS_ERR_OK);
		cookie = a.fs->result.value;
	}
	assert_true(steps > 1);
	for (int i = 0; i < 600; i++)
		assert_int_equal(in_way(&b, inos[i]), i % 2);
}

/* --- batches --- */

static void a_batch_happens_once_and_in_order(void **state)
{
	struct client a = join(*state);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	struct inode inode;

	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	take_numbers(&a);
	uint64_t sub = a.next_ino + 5, file = a.next_ino + 3;
	struct command write = {.op = COMMAND_WRITE, .ino = file};

	write.data = testfs_text("content");
	testfs_sha256("content", 7, write.sha256);
	begin(&a);
	add_at(&a, named(COMMAND_MKDIR, dir, "sub"), sub, 501);
	add_at(&a, named(COMMAND_CREATE, sub, "file"), file, 502);
	add_at(&a, write, 0, 503);
	assert_int_equal(send(&a, 0), RFS_ERR_OK);
	assert_int_equal(a.fs->result.value, 3);
	assert_int_equal(testfs_lookup(a.fs, sub, "file", &inode), RFS_ERR_OK);
	assert_int_equal(inode.ino, file);
	assert_int_equal(inode.ctime_ns, 503);
	assert_int_equal(inode.atime_ns, 502);
	assert_int_equal(testfs_getattr(a.fs, dir, &inode), RFS_ERR_OK);
	assert_int_equal(inode.mtime_ns, 501);
	/* Sent again, because no answer came; also under another seq. */
	a.seq--;
	a.done = 0;
	assert_int_equal(send(&a, 0), RFS_ERR_OK);
	assert_true(a.fs->result.duplicate);
	assert_int_equal(a.done, 3);
	a.done = 0;
	assert_int_equal(send(&a, 0), RFS_ERR_OK);
	assert_int_equal(a.fs->result.value, 0);
	a.done = 4;
	assert_int_equal(send(&a, 0), RFS_ERR_BUSY);
}

static void only_root_may_hold(void **state)
{
	struct client a = join(*state);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	struct command command = {
		.op = COMMAND_HOLD, .ino = dir, .user = {.uid = 7, .gid = 7}};

	assert_int_equal(ask(&a, command), RFS_ERR_NOTSUP);
	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	command = (struct command){.op = COMMAND_BATCH,
				   .target = a.hold,
				   .user = {.uid = 7, .gid = 7}};
	assert_int_equal(ask(&a, command), RFS_ERR_PERM);
}

static void nothing_happens_after_a_part_that_fails(void **state)
{
	struct client a = join(*state);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	struct inode inode;

	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	take_numbers(&a);
	begin(&a);
	add(&a, named(COMMAND_CREATE, dir, "one"), a.next_ino);
	add(&a, named(COMMAND_UNLINK, dir, "none"), 0);
	add(&a, named(COMMAND_CREATE, dir, "two"), a.next_ino + 1);
	assert_int_equal(send(&a, COMMAND_HOLD_END), RFS_ERR_NOENT);
	assert_int_equal(a.fs->result.value, 1);
	assert_int_equal(testfs_lookup(a.fs, dir, "one", &inode), RFS_ERR_OK);
	assert_int_equal(testfs_lookup(a.fs, dir, "two", &inode),
			 RFS_ERR_NOENT);
	/* The client knows the tree wrongly: the hold has ended. */
	assert_int_equal(send(&a, 0), RFS_ERR_HOLD_LOST);
	/* A number is not used twice. */
	a.hold = 0;
	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	begin(&a);
	add(&a, named(COMMAND_CREATE, dir, "two"), a.next_ino);
	assert_int_equal(send(&a, 0), RFS_ERR_INVALID);
}

/* Each of them is an orphan of its own to the sessions that may have it open.
 */
static void files_removed_in_one_entry_are_all_settled(void **state)
{
	struct client a = join_as(*state, COMMAND_OPEN_KEEPER);
	uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	struct command noop = {.op = COMMAND_NOOP};
	struct inode inode;
	uint64_t inos[40];
	char name[40][16];

	for (int i = 0; i < 40; i++) {
		(void)snprintf(name[i], sizeof(name[i]), "f%d", i);
		inos[i] = make(a.fs, COMMAND_CREATE, dir, name[i]);
	}
	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	begin(&a);
	for (int i = 0; i < 40; i++)
		add(&a, named(COMMAND_UNLINK, dir, name[i]), 0);
	assert_int_equal(send(&a, 0), RFS_ERR_OK);
	testfs_check(a.fs);
	assert_int_equal(testfs_getattr(a.fs, inos[7], &inode), RFS_ERR_OK);
	struct command settle = {.op = COMMAND_SETTLE,
				 .session = a.session,
				 .target = a.fs->index};

	assert_int_equal(testfs_apply(a.fs, &settle), RFS_ERR_OK);
	for (int i = 0; i < 3; i++)
		assert_int_equal(testfs_apply(a.fs, &noop), RFS_ERR_OK);
	for (int i = 0; i < 40; i++)
		assert_int_equal(testfs_getattr(a.fs, inos[i], &inode),
				 RFS_ERR_NOENT);
}

/* --- the same tree --- */

#define SEEDS 40
#define STEPS 200
#define INOS  64
#define NAMES 6

/* One session does each change as an entry, another in batches of any length.
 */
struct twins {
	struct prng prng;
	struct client alone;
	struct client held;
	uint64_t inos[2][INOS]; /* the same things in both trees */
	size_t count;
};

static uint64_t below(struct twins *t, uint64_t limit)
{
	return prng_below(&t->prng, limit);
}

static struct command draw(struct twins *t, size_t *ino, size_t *target)
{
	static const char *const names[NAMES] = {"a", "b", "c", "d", "e", "f"};
	static const enum command_op ops[] = {
		COMMAND_CREATE, COMMAND_MKDIR,	COMMAND_CREATE, COMMAND_SYMLINK,
		COMMAND_LINK,	COMMAND_UNLINK, COMMAND_RMDIR,	COMMAND_RENAME,
		COMMAND_RENAME, COMMAND_WRITE,	COMMAND_SETATTR};
	enum command_op op = ops[below(t, sizeof(ops) / sizeof(ops[0]))];
	struct command command = {.op = op};

	*ino = below(t, t->count);
	*target = below(t, t->count);
	if (op_class(op) == OP_CLASS_NAME)
		command = named(op, 0, names[below(t, NAMES)]);
	if (op == COMMAND_CREATE)
		command.flags = COMMAND_EXCL;
	if (op == COMMAND_SYMLINK)
		command.data = testfs_text("target");
	if (op == COMMAND_RENAME)
		command.target_name = testfs_text(names[below(t, NAMES)]);
	if (op == COMMAND_WRITE) {
		command.offset = below(t, 100);
		command.data = testfs_text("some data");
		testfs_sha256("some data", 9, command.sha256);
	}
	if (op == COMMAND_SETATTR) {
		command.set_mask =
			below(t, 2) ? COMMAND_SET_MODE : COMMAND_SET_SIZE;
		command.mode = command.set_mask == COMMAND_SET_MODE ? 0600 : 0;
		command.size_bytes = command.set_mask == COMMAND_SET_SIZE
					     ? below(t, 100)
					     : 0;
	}
	return command;
}

static struct command on(const struct twins *t, int tree,
			 struct command command, size_t ino, size_t target)
{
	command.ino = t->inos[tree][ino];
	if (command.op == COMMAND_RENAME || command.op == COMMAND_LINK)
		command.target = t->inos[tree][target];
	return command;
}

static void same_inode(const struct inode *a, const struct inode *b)
{
	assert_int_equal(a->mode, b->mode);
	assert_int_equal(a->nlink, b->nlink);
	assert_int_equal(a->size_bytes, b->size_bytes);
	assert_int_equal(a->allocated_bytes, b->allocated_bytes);
	assert_int_equal(a->atime_ns, b->atime_ns);
	assert_int_equal(a->mtime_ns, b->mtime_ns);
	assert_int_equal(a->ctime_ns, b->ctime_ns);
}

static void compare(struct twins *t)
{
	struct inode a, b;

	for (size_t i = 1; i < t->count; i++) {
		enum rfs_err err =
			testfs_getattr(t->alone.fs, t->inos[0][i], &a);

		assert_int_equal(testfs_getattr(t->held.fs, t->inos[1][i], &b),
				 err);
		if (err == RFS_ERR_OK)
			same_inode(&a, &b);
	}
}

static void play(struct testfs *fs, uint64_t seed)
{
	struct twins t = {.alone = join(fs), .held = join(fs), .count = 1};
	uint64_t new_ino;
	size_t ino, target;

	prng_seed(&t.prng, seed);
	t.inos[0][0] = make(fs, COMMAND_MKDIR, INODE_ROOT, "alone");
	t.inos[1][0] = make(fs, COMMAND_MKDIR, INODE_ROOT, "held");
	assert_int_equal(hold(&t.held, t.inos[1][0]), RFS_ERR_OK);
	take_numbers(&t.held);
	begin(&t.held);
	for (int i = 0; i < STEPS && t.count < INOS; i++) {
		const struct command command = draw(&t, &ino, &target);
		/* A client under a hold sends only what can be done. */
		if (ask(&t.alone, on(&t, 0, command, ino, target)) !=
		    RFS_ERR_OK)
			continue;
		new_ino = op_has(command.op, OP_MAKES_NAMED) ? t.held.next_ino++
							     : 0;
		if (new_ino) {
			t.inos[0][t.count] = fs->result.attr.ino;
			t.inos[1][t.count++] = new_ino;
		}
		add_at(&t.held, on(&t, 1, command, ino, target), new_ino,
		       fs->result.ts_ns);
		if (below(&t, 20) == 0) {
			assert_int_equal(send(&t.held, 0), RFS_ERR_OK);
			compare(&t);
			begin(&t.held);
		}
	}
	assert_int_equal(send(&t.held, COMMAND_HOLD_END), RFS_ERR_OK);
	compare(&t);
}

static void add_extents(struct client *client, uint64_t ino, uint32_t count)
{
	struct command write = {
		.op = COMMAND_WRITE, .ino = ino, .data = testfs_text("x")};

	testfs_sha256("x", 1, write.sha256);
	for (; write.offset < count; write.offset++)
		add(client, write, 0);
}

/* Begin a batch that removes a long file and gives its number to a new one.
 * Returns the number. */
static uint64_t reuse_number(struct client *client)
{
	assert_int_equal(hold(client, INODE_ROOT), RFS_ERR_OK);
	take_numbers(client);
	const uint64_t ino = client->next_ino;

	begin(client);
	add(client, named(COMMAND_CREATE, INODE_ROOT, "f"), ino);
	add_extents(client, ino, 250);
	assert_int_equal(send(client, 0), RFS_ERR_OK);
	begin(client);
	add(client, named(COMMAND_UNLINK, INODE_ROOT, "f"), 0);
	add(client, named(COMMAND_CREATE, INODE_ROOT, "g"), ino);
	return ino;
}

/* The new file would show the old extents, and lose its own with them. */
static void a_number_is_not_free_while_its_trash_is_there(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs);
	struct command adopt = {.op = COMMAND_ADOPT_BOUNDS};

	assert_int_equal(testfs_apply(fs, &adopt), RFS_ERR_OK);
	reuse_number(&a);
	assert_int_equal(send(&a, 0), RFS_ERR_INVALID);
	assert_int_equal(fs->result.value, 1);
}

static void in_an_old_entry_a_map_may_become_trash_twice(void **state)
{
	struct testfs *fs = *state;
	struct client a = join(fs);
	const uint64_t ino = reuse_number(&a);

	add_extents(&a, ino, 1);
	add(&a, named(COMMAND_UNLINK, INODE_ROOT, "g"), 0);
	assert_int_equal(send(&a, 0), RFS_ERR_OK);
	while (testfs_state(fs).trash_count > 0)
		assert_int_equal(testfs_apply_image(fs, NULL, 0), RFS_ERR_OK);
}

static void batches_leave_the_tree_of_single_commands(void **state)
{
	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct testfs *fs = testfs_new();

		play(fs, seed);
		testfs_free(fs);
	}
}

/* --- late batches --- */

static void next_session(struct client *client)
{
	struct command end = {.op = COMMAND_END_SESSION,
			      .session = client->session};

	assert_int_equal(testfs_apply(client->fs, &end), RFS_ERR_OK);
	client->session = join(client->fs).session;
	client->seq = 0;
}

static void hold_with(struct client *client, uint32_t traits, uint64_t dir)
{
	const struct command take = {
		.op = COMMAND_HOLD, .hold_traits = traits, .ino = dir};

	assert_int_equal(ask(client, take), RFS_ERR_OK);
	client->hold = client->fs->result.raft_index;
	take_numbers(client);
	begin(client);
}

static void hold_lapsing(struct client *client)
{
	hold_with(client, HOLD_UP_TO(HOLD_LAPSING), INODE_ROOT);
}

static struct command chown_of(uint64_t ino)
{
	return (struct command){
		.op = COMMAND_SETATTR, .ino = ino, .set_mask = COMMAND_SET_UID};
}

static void late_parts_happen_once_beside_other_changes(void **state)
{
	struct client a = join(*state), b = join(*state);
	const uint64_t file = make(a.fs, COMMAND_CREATE, INODE_ROOT, "f");

	hold_lapsing(&a);
	add(&a, named(COMMAND_MKDIR, INODE_ROOT, "early"), a.next_ino++);
	assert_int_equal(
		testfs_apply(a.fs,
			     &(struct command){.op = COMMAND_ADOPT_BOUNDS}),
		RFS_ERR_OK);
	assert_int_equal(send(&a, 0), RFS_ERR_OK);
	a.done = 0; /* the answer is lost */
	add(&a, named(COMMAND_UNLINK, INODE_ROOT, "f"), 0);
	next_session(&a);
	assert_false(is_held(a.fs, UINT64_MAX));
	assert_int_equal(ask(&a, chown_of(file)), RFS_ERR_OK);
	assert_int_equal(
		ask(&b, (struct command){.op = COMMAND_OPEN, .ino = file}),
		RFS_ERR_OK);
	assert_int_equal(ask(&b, named(COMMAND_MKDIR, INODE_ROOT, "b")),
			 RFS_ERR_OK);
	assert_int_equal(hold(&b, INODE_ROOT), RFS_ERR_OK);
	assert_int_equal(send(&a, 0), RFS_ERR_HOLD_LOST);
	assert_int_equal(send(&a, COMMAND_HOLD_LATE), RFS_ERR_HELD);
	begin(&b);
	assert_int_equal(send(&b, COMMAND_HOLD_END), RFS_ERR_OK);
	assert_int_equal(send(&a, COMMAND_HOLD_LATE), RFS_ERR_OK);
	assert_int_equal(ask(&b, named(COMMAND_UNLINK, INODE_ROOT, "f")),
			 RFS_ERR_NOENT);
}

static void old_late_parts_stop_at_a_file_that_another_changed(void **state)
{
	struct client a = join(*state), b = join(*state);
	const uint64_t file = make(a.fs, COMMAND_CREATE, INODE_ROOT, "f");

	hold_lapsing(&a);
	add(&a, named(COMMAND_MKDIR, INODE_ROOT, "before"), a.next_ino++);
	add(&a, named(COMMAND_UNLINK, INODE_ROOT, "f"), 0);
	add(&a, named(COMMAND_MKDIR, INODE_ROOT, "after"), a.next_ino++);
	next_session(&a);
	assert_int_equal(ask(&b, chown_of(file)), RFS_ERR_OK);
	assert_int_equal(ask(&a, chown_of(file)), RFS_ERR_OK);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(send(&a, COMMAND_HOLD_LATE),
				 RFS_ERR_HOLD_LOST);
		assert_int_equal(a.fs->result.value, 1);
	}
	make(a.fs, COMMAND_MKDIR, INODE_ROOT, "after");
}

static void a_fenced_part_is_late_only_in_its_own_session(void **state)
{
	struct client a = join(*state);
	struct command fenced = chown_of(INODE_ROOT);

	fenced.seq = BATCH_SEQ_FENCED;
	hold_lapsing(&a);
	add(&a, fenced, 0);
	assert_int_equal(send(&a, COMMAND_HOLD_LATE), RFS_ERR_OK);
	next_session(&a);
	assert_int_equal(send(&a, COMMAND_HOLD_LATE), RFS_ERR_HOLD_LOST);
}

static enum rfs_err fence(const struct client *client, int64_t contact_ts_ns)
{
	struct command command = {.op = COMMAND_FENCE,
				  .target = client->session};

	command_set_contact(&command, contact_ts_ns);
	return testfs_apply(client->fs, &command);
}

static void a_fenced_holder_is_waited_out_and_sends_nothing(void **state)
{
	struct client a = join(*state), b = join(*state);

	hold_lapsing(&a);
	add(&a, chown_of(INODE_ROOT), 0);
	assert_int_equal(fence(&a, 1), RFS_ERR_STALE);
	assert_int_equal(fence(&a, 0), RFS_ERR_OK);
	assert_int_equal(send(&a, 0), RFS_ERR_NOT_OWNER);
	assert_int_equal(ask(&b, chown_of(INODE_ROOT)), RFS_ERR_HELD);
	a.fs->ts_ns += DELEGATIONS_SILENCE_NS;
	next_session(&b);
	assert_false(is_held(a.fs, UINT64_MAX));
	a.session = join(a.fs).session;
	assert_int_equal(send(&a, COMMAND_HOLD_LATE), RFS_ERR_HOLD_LOST);
}

static struct client expired_holder(struct testfs *fs)
{
	struct command open = {.op = COMMAND_OPEN_KEEPER,
			       .lease_ns = 1,
			       .note = testfs_text("a mount")};
	struct command expire = {.op = COMMAND_EXPIRE_KEEPING};
	struct client client = {.fs = fs};

	assert_int_equal(testfs_apply(fs, &open), RFS_ERR_OK);
	client.session = expire.target = fs->result.value;
	hold_lapsing(&client);
	fs->ts_ns += 1000;
	assert_int_equal(testfs_apply(fs, &expire), RFS_ERR_OK);
	return client;
}

static void an_expired_mount_can_be_fenced_until_it_is_back(void **state)
{
	struct client a = expired_holder(*state), b = expired_holder(*state);

	assert_int_equal(ask(&b, chown_of(INODE_ROOT)), RFS_ERR_NO_SESSION);
	assert_int_equal(fence(&b, 0), RFS_ERR_NOENT);
	assert_int_equal(fence(&a, 0), RFS_ERR_OK);
	assert_int_equal(ask(&a, chown_of(INODE_ROOT)), RFS_ERR_NOT_OWNER);
	a.session = join(a.fs).session;
	begin(&a);
	assert_int_equal(send(&a, COMMAND_HOLD_LATE), RFS_ERR_HOLD_LOST);
}

static void lapsed_holds_are_private_and_limited(void **state)
{
	struct command open = {.op = COMMAND_OPEN_SESSION,
			       .lease_ns = INT64_MAX,
			       .name = testfs_text("other")};
	struct client a = join(*state), b = {.fs = a.fs};

	assert_int_equal(testfs_apply(a.fs, &open), RFS_ERR_OK);
	b.session = a.fs->result.value;
	hold_lapsing(&b);
	assert_int_equal(send(&b, COMMAND_HOLD_LATE), RFS_ERR_OK);
	hold_lapsing(&a);
	const uint64_t first = a.hold;

	for (uint32_t i = 0; i < LAPSED_MAX; i++) {
		assert_int_equal(send(&a, COMMAND_HOLD_LATE), RFS_ERR_OK);
		hold_lapsing(&a);
	}
	a.hold = first;
	assert_int_equal(send(&a, COMMAND_HOLD_LATE), RFS_ERR_HOLD_LOST);
	a.hold = b.hold;
	assert_int_equal(send(&a, COMMAND_HOLD_LATE), RFS_ERR_HOLD_LOST);
	assert_int_equal(send(&a, COMMAND_HOLD_END), RFS_ERR_HOLD_LOST);
	a.fs->ts_ns += LAPSED_KEPT_NS;
	assert_int_equal(send(&b, COMMAND_HOLD_LATE), RFS_ERR_OK);
	assert_int_equal(send(&b, COMMAND_HOLD_LATE), RFS_ERR_HOLD_LOST);
}

/* --- delegations that lapse as a whole (H13) --- */

/* /d is held and has the file f. The directory /e has the file g. */
struct lapse {
	struct client holder, other;
	uint64_t dir, file, outside, outside_file;
};

/* The holder has not sent its mkdir of /d/late. */
static void hold_as(struct testfs *fs, struct lapse *l, uint32_t traits)
{
	l->holder = join(fs);
	l->other = join(fs);
	l->dir = make(fs, COMMAND_MKDIR, INODE_ROOT, "d");
	l->file = make(fs, COMMAND_CREATE, l->dir, "f");
	l->outside = make(fs, COMMAND_MKDIR, INODE_ROOT, "e");
	l->outside_file = make(fs, COMMAND_CREATE, l->outside, "g");
	hold_with(&l->holder, traits, l->dir);
	add(&l->holder, named(COMMAND_MKDIR, l->dir, "late"),
	    l->holder.next_ino++);
}

static void hold_whole(struct testfs *fs, struct lapse *l)
{
	hold_as(fs, l, HOLD_UP_TO(HOLD_WHOLE));
}

static bool has_name(struct testfs *fs, uint64_t dir, const char *name)
{
	struct inode inode;

	return testfs_lookup(fs, dir, name, &inode) == RFS_ERR_OK;
}

static struct command write_of(uint64_t ino)
{
	struct command write = {
		.op = COMMAND_WRITE, .ino = ino, .data = testfs_text("data")};

	testfs_sha256(write.data.data, write.data.bytes, write.sha256);
	return write;
}

static struct command rename_of(uint64_t dir, const char *name, uint64_t to_dir,
				const char *to_name)
{
	struct command command = named(COMMAND_RENAME, dir, name);

	command.target = to_dir;
	command.target_name = testfs_text(to_name);
	return command;
}

/* False: there are no more. */
static bool change_within(const struct lapse *l, size_t index,
			  struct command *change)
{
	const struct bytes name = testfs_text("user.x");
	const struct command changes[] = {
		write_of(l->file),
		chown_of(l->file),
		chown_of(l->dir),
		{.op = COMMAND_SETATTR,
		 .ino = l->file,
		 .set_mask = COMMAND_SET_SIZE,
		 .size_bytes = 9},
		{.op = COMMAND_FALLOCATE, .ino = l->file, .length = 9},
		{.op = COMMAND_SETXATTR, .ino = l->file, .name = name},
		{.op = COMMAND_PUT, .ino = l->dir, .name = name},
		{.op = COMMAND_PUT, .ino = l->dir, .name = testfs_text("f")},
		{.op = COMMAND_LINK,
		 .ino = l->outside,
		 .name = name,
		 .target = l->file},
		{.op = COMMAND_LINK,
		 .ino = l->dir,
		 .name = name,
		 .target = l->outside_file},
		named(COMMAND_CREATE, l->dir, "new"),
		named(COMMAND_MKDIR, l->dir, "new"),
		named(COMMAND_UNLINK, l->dir, "f"),
		rename_of(l->dir, "f", l->outside, "f"),
		rename_of(l->outside, "g", l->dir, "g"),
		rename_of(l->outside, "g", l->dir, "f"),
		rename_of(INODE_ROOT, "d", l->outside, "d"),
		rename_of(INODE_ROOT, "d", INODE_ROOT, "moved"),
	};

	if (index >= sizeof(changes) / sizeof(changes[0]))
		return false;
	*change = changes[index];
	return true;
}

static void any_change_by_another_refuses_all_late_parts(void **state)
{
	struct command change;
	struct lapse l;

	(void)state;
	for (size_t i = 0;; i++) {
		struct testfs *fs = testfs_new();

		hold_whole(fs, &l);
		next_session(&l.holder);
		if (!change_within(&l, i, &change)) {
			testfs_free(fs);
			return;
		}
		if (ask(&l.other, change) != RFS_ERR_OK)
			fail_msg("change %zu fails", i);
		for (int attempt = 0; attempt < 2; attempt++)
			if (send(&l.holder, COMMAND_HOLD_LATE) !=
				    RFS_ERR_HOLD_LOST ||
			    fs->result.value != 0)
				fail_msg("change %zu is not noticed", i);
		assert_false(has_name(fs, l.dir, "late"));
		testfs_free(fs);
	}
}

static void a_removed_directory_refuses_an_empty_late_batch(void **state)
{
	struct client a = join(*state), b = join(*state);

	hold_with(&a, HOLD_UP_TO(HOLD_WHOLE),
		  make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d"));
	next_session(&a);
	assert_int_equal(send(&a, COMMAND_HOLD_LATE), RFS_ERR_OK);
	assert_int_equal(ask(&b, named(COMMAND_RMDIR, INODE_ROOT, "d")),
			 RFS_ERR_OK);
	assert_int_equal(send(&a, COMMAND_HOLD_LATE), RFS_ERR_HOLD_LOST);
}

static void reads_and_changes_elsewhere_refuse_no_late_part(void **state)
{
	struct lapse l;

	hold_whole(*state, &l);
	next_session(&l.holder);
	const struct command harmless[] = {
		{.op = COMMAND_OPEN, .ino = l.file},
		{.op = COMMAND_RELEASE, .ino = l.file},
		{.op = COMMAND_LOCK_BORROW, .ino = l.file},
		{.op = COMMAND_COPY,
		 .ino = l.outside_file,
		 .target = l.file,
		 .length = 1},
		write_of(l.outside_file),
		named(COMMAND_MKDIR, INODE_ROOT, "beside"),
	};

	for (size_t i = 0; i < sizeof(harmless) / sizeof(harmless[0]); i++)
		assert_int_equal(ask(&l.other, harmless[i]), RFS_ERR_OK);
	assert_int_equal(ask(&l.other, named(COMMAND_MKDIR, l.dir, "f")),
			 RFS_ERR_EXIST);
	assert_int_equal(ask(&l.holder, chown_of(l.file)), RFS_ERR_OK);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_OK);
	assert_true(has_name(*state, l.dir, "late"));
}

/* The next holder has only the file, by its second name. */
static enum rfs_err send_beside_next_holder(struct testfs *fs, bool has_changed)
{
	struct lapse l;

	hold_whole(fs, &l);
	assert_int_equal(
		ask(&l.holder, (struct command){.op = COMMAND_LINK,
						.ino = l.outside,
						.name = testfs_text("f"),
						.target = l.file}),
		RFS_ERR_OK);
	next_session(&l.holder);
	hold_with(&l.other, HOLD_UP_TO(HOLD_WHOLE), l.outside);
	add(&l.other, chown_of(has_changed ? l.file : l.outside_file), 0);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_HELD);
	assert_true(fs->effects.holds_recalled);
	assert_false(has_name(fs, l.dir, "late"));
	assert_int_equal(send(&l.other, COMMAND_HOLD_END), RFS_ERR_OK);
	return send(&l.holder, COMMAND_HOLD_LATE);
}

static void unsent_changes_of_the_next_holder_come_first(void **state)
{
	assert_int_equal(send_beside_next_holder(*state, true),
			 RFS_ERR_HOLD_LOST);
}

static void a_next_holder_that_changed_nothing_only_delays(void **state)
{
	assert_int_equal(send_beside_next_holder(*state, false), RFS_ERR_OK);
}

static void a_holder_of_other_inodes_delays_no_late_part(void **state)
{
	struct lapse l;

	hold_whole(*state, &l);
	next_session(&l.holder);
	hold_with(&l.other, HOLD_UP_TO(HOLD_WHOLE), l.outside);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_OK);
}

static void a_refusal_counts_the_parts_that_were_done(void **state)
{
	struct lapse l;

	hold_whole(*state, &l);
	assert_int_equal(send(&l.holder, 0), RFS_ERR_OK);
	l.holder.done = 0; /* the answer is lost */
	add(&l.holder, named(COMMAND_UNLINK, l.dir, "f"), 0);
	next_session(&l.holder);
	assert_int_equal(ask(&l.other, chown_of(l.dir)), RFS_ERR_OK);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_HOLD_LOST);
	assert_int_equal(l.holder.fs->result.value, 1);
	assert_true(has_name(*state, l.dir, "f"));
}

static void late_parts_for_a_freed_file_are_passed_over(void **state)
{
	struct lapse l;

	hold_whole(*state, &l);
	assert_int_equal(ask(&l.holder, (struct command){.op = COMMAND_OPEN,
							 .ino = l.file}),
			 RFS_ERR_OK);
	add(&l.holder, named(COMMAND_UNLINK, l.dir, "f"), 0);
	assert_int_equal(send(&l.holder, 0), RFS_ERR_OK);
	begin(&l.holder);
	add(&l.holder, write_of(l.file), 0);
	add(&l.holder, named(COMMAND_RMDIR, l.dir, "late"), 0);
	next_session(&l.holder);
	assert_int_equal(testfs_getattr(*state, l.file, &(struct inode){0}),
			 RFS_ERR_NOENT);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_OK);
	assert_false(has_name(*state, l.dir, "late"));
}

static void a_holder_writes_only_after_it_returns_its_lapse(void **state)
{
	struct lapse l;

	hold_whole(*state, &l);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_OK);
	assert_int_equal(ask(&l.holder, write_of(l.file)), RFS_ERR_HELD);
	assert_int_equal(ask(&l.holder, write_of(l.outside_file)), RFS_ERR_OK);
	assert_int_equal(ask(&l.other, write_of(l.file)), RFS_ERR_OK);
	begin(&l.holder);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_END), RFS_ERR_OK);
	assert_int_equal(ask(&l.holder, write_of(l.file)), RFS_ERR_OK);
}

static void a_lapse_without_parts_or_of_an_old_op_stops_no_write(void **state)
{
	struct lapse l;

	hold_whole(*state, &l);
	begin(&l.holder);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_OK);
	assert_int_equal(ask(&l.holder, write_of(l.file)), RFS_ERR_OK);
	hold_with(&l.other, HOLD_UP_TO(HOLD_WALK), l.outside);
	add(&l.other, chown_of(l.outside), 0);
	assert_int_equal(send(&l.other, COMMAND_HOLD_LATE), RFS_ERR_OK);
	assert_int_equal(ask(&l.other, write_of(l.outside_file)), RFS_ERR_OK);
}

/* The holder has /top/middle/d, and has not sent its removal of f there. The
 * directory `outside` is /top/e. Returns /top. */
static uint64_t hold_deep_as(struct testfs *fs, struct lapse *l,
			     uint32_t traits)
{
	const uint64_t top = make(fs, COMMAND_MKDIR, INODE_ROOT, "top");

	l->holder = join(fs);
	l->other = join(fs);
	l->dir = make(fs, COMMAND_MKDIR, make(fs, COMMAND_MKDIR, top, "middle"),
		      "d");
	l->file = make(fs, COMMAND_CREATE, l->dir, "f");
	l->outside = make(fs, COMMAND_MKDIR, top, "e");
	hold_with(&l->holder, traits, l->dir);
	add(&l->holder, named(COMMAND_UNLINK, l->dir, "f"), 0);
	return top;
}

static uint64_t hold_deep(struct testfs *fs, struct lapse *l)
{
	return hold_deep_as(fs, l, HOLD_UP_TO(HOLD_WHOLE));
}

static void rename_in(struct client *client, uint64_t dir, const char *name)
{
	assert_int_equal(ask(client, rename_of(dir, name, dir, "safe")),
			 RFS_ERR_OK);
}

static void assert_removal_is_refused(struct lapse *l)
{
	assert_int_equal(send(&l->holder, COMMAND_HOLD_LATE),
			 RFS_ERR_HOLD_LOST);
	assert_true(has_name(l->holder.fs, l->dir, "f"));
}

static void a_moved_ancestor_refuses_late_parts(void **state)
{
	struct lapse l;

	(void)hold_deep(*state, &l);
	next_session(&l.holder);
	rename_in(&l.other, INODE_ROOT, "top");
	assert_removal_is_refused(&l);
}

static void an_ancestor_exchanged_before_the_lapse_counts(void **state)
{
	struct lapse l;
	const uint64_t top = hold_deep(*state, &l);
	struct command exchange = rename_of(top, "e", top, "middle");

	exchange.flags = COMMAND_EXCHANGE;
	assert_int_equal(ask(&l.other, exchange), RFS_ERR_OK);
	next_session(&l.holder);
	assert_removal_is_refused(&l);
}

static void a_moved_ancestor_only_recalls_a_holder_that_answers(void **state)
{
	struct lapse l;

	rename_in(&l.other, hold_deep(*state, &l), "middle");
	assert_true(l.other.fs->effects.holds_recalled);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_END), RFS_ERR_OK);
	assert_false(has_name(*state, l.dir, "f"));
}

static void ancestors_follow_a_move_by_the_holder(void **state)
{
	struct lapse l;
	const uint64_t top = hold_deep(*state, &l);

	assert_int_equal(
		ask(&l.holder, rename_of(top, "middle", l.outside, "middle")),
		RFS_ERR_OK);
	next_session(&l.holder);
	rename_in(&l.other, top, "e");
	assert_removal_is_refused(&l);
}

static void an_unsent_move_of_an_ancestor_comes_first(void **state)
{
	struct lapse l;

	hold_with(&l.other, HOLD_UP_TO(HOLD_WHOLE), hold_deep(*state, &l));
	assert_int_equal(hold(&l.other, INODE_ROOT), RFS_ERR_OK);
	next_session(&l.holder);
	add(&l.other, rename_of(INODE_ROOT, "top", INODE_ROOT, "safe"), 0);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_HELD);
	assert_int_equal(send(&l.other, COMMAND_HOLD_END), RFS_ERR_OK);
	assert_removal_is_refused(&l);
}

static void other_work_in_ancestors_refuses_no_late_part(void **state)
{
	struct lapse l;
	const uint64_t top = hold_deep(*state, &l);

	rename_in(&l.holder, INODE_ROOT, "top");
	next_session(&l.holder);
	rename_in(&l.other, top, "e");
	rename_in(&l.other, INODE_ROOT, "safe"); /* onto itself */
	assert_int_equal(ask(&l.other, chown_of(top)), RFS_ERR_OK);
	hold_with(&l.other, HOLD_UP_TO(HOLD_WHOLE), l.outside);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_OK);
	assert_false(has_name(*state, l.dir, "f"));
}

/* --- delegations that guard (H20 to H23) --- */

/* A reader recalls all delegations, and their holders stay silent. */
static void read_past_silence(struct testfs *fs)
{
	for (int i = 0; i < 2; i++) {
		struct command recall = {.op = COMMAND_HOLD_RECALL};

		assert_int_equal(testfs_apply(fs, &recall), RFS_ERR_OK);
		fs->ts_ns += DELEGATIONS_SILENCE_NS + 1;
	}
	assert_false(is_held(fs, UINT64_MAX));
}

static void guard(struct testfs *fs, struct lapse *l)
{
	hold_as(fs, l, HOLD_UP_TO(HOLD_GUARDING));
	read_past_silence(fs);
}

static void assert_waits(struct client *client, struct command change,
			 const struct client *holder)
{
	assert_int_equal(ask(client, change), RFS_ERR_HELD);
	assert_int_equal(client->fs->result.holder, holder->session);
}

static void deliver(struct client *holder)
{
	assert_int_equal(send(holder, COMMAND_HOLD_LATE), RFS_ERR_OK);
	begin(holder);
	assert_int_equal(send(holder, COMMAND_HOLD_END), RFS_ERR_OK);
}

static void admit_removals(struct testfs *fs)
{
	struct command admit = {.op = COMMAND_ADMIT_REMOVALS};

	assert_int_equal(testfs_apply(fs, &admit), RFS_ERR_OK);
}

static void each_change_waits_until_the_holder_has_delivered(void **state)
{
	struct command change;
	struct lapse l;

	(void)state;
	for (size_t i = 0;; i++) {
		struct testfs *fs = testfs_new();

		guard(fs, &l);
		if (!change_within(&l, i, &change)) {
			testfs_free(fs);
			return;
		}
		assert_waits(&l.other, change, &l.holder);
		fs->ts_ns += 2 * LAPSED_KEPT_NS;
		assert_waits(&l.other, change, &l.holder);
		assert_waits(&l.other, change, &l.holder);
		deliver(&l.holder);
		assert_true(has_name(fs, l.dir, "late"));
		assert_int_equal(ask(&l.other, change), RFS_ERR_OK);
		testfs_free(fs);
	}
}

static void the_change_that_breaks_a_delegation_waits_too(void **state)
{
	struct lapse l;

	hold_as(*state, &l, HOLD_UP_TO(HOLD_GUARDING));
	assert_waits(&l.other, chown_of(l.dir), &l.holder);
	l.other.fs->ts_ns += DELEGATIONS_SILENCE_NS + 1;
	assert_waits(&l.other, chown_of(l.dir), &l.holder);
	assert_false(is_held(*state, UINT64_MAX));
}

static void a_read_waits_until_the_guard_ends(void **state)
{
	(void)state;
	for (int delivers = 0; delivers < 2; delivers++) {
		struct testfs *fs = testfs_new();
		struct lapse l;

		guard(fs, &l);
		assert_true(in_way(&l.other, l.dir));
		assert_true(in_way(&l.other, l.file));
		assert_false(in_way(&l.other, l.outside_file));
		assert_false(in_way(&l.other, INODE_ROOT));
		assert_false(in_way(&l.holder, l.dir));
		if (delivers)
			deliver(&l.holder);
		else
			next_session(&l.holder);
		assert_false(in_way(&l.other, l.dir));
		testfs_free(fs);
	}
}

static void a_waiting_reader_is_recorded(void **state)
{
	struct testfs *fs = *state;
	struct guards_waiter waiter = {.session = 0};
	struct lapsed lapsed = {.number = 0};
	struct lapse l;

	guard(fs, &l);
	struct command await = {.op = COMMAND_AWAIT_HOLDER,
				.session = l.other.session,
				.target = l.file};

	assert_int_equal(testfs_apply(fs, &await), RFS_ERR_OK);
	struct kv kv = testfs_begin_read(fs);

	assert_true(lapsed_next(&kv, &lapsed));
	assert_true(guards_next_waiter(&kv, lapsed.number, fs->ts_ns, &waiter));
	testfs_end_read(fs);
	assert_int_equal(waiter.session, l.other.session);
	assert_int_equal(waiter.ino, l.file);
	await.session += 1000;
	assert_int_equal(testfs_apply(fs, &await), RFS_ERR_NO_SESSION);
}

static void a_guard_refuses_only_changes_of_its_inodes(void **state)
{
	struct lapse l;

	guard(*state, &l);
	const struct command harmless[] = {
		{.op = COMMAND_OPEN, .ino = l.file},
		{.op = COMMAND_RELEASE, .ino = l.file},
		{.op = COMMAND_LOCK_BORROW, .ino = l.file},
		{.op = COMMAND_MAKE_UNNAMED, .ino = l.dir},
		{.op = COMMAND_COPY,
		 .ino = l.outside_file,
		 .target = l.file,
		 .length = 1},
		named(COMMAND_CREATE, l.dir, "f"),
		write_of(l.outside_file),
		named(COMMAND_MKDIR, INODE_ROOT, "beside"),
	};

	for (size_t i = 0; i < sizeof(harmless) / sizeof(harmless[0]); i++)
		assert_int_equal(ask(&l.other, harmless[i]), RFS_ERR_OK);
	assert_int_equal(ask(&l.holder, chown_of(l.file)), RFS_ERR_OK);
	deliver(&l.holder);
}

static void nobody_else_gets_a_delegation_of_guarded_inodes(void **state)
{
	struct lapse l;

	guard(*state, &l);
	assert_int_equal(hold(&l.other, l.dir), RFS_ERR_LOCKED);
	assert_waits(&l.other,
		     (struct command){.op = COMMAND_HOLD_FILE, .ino = l.file},
		     &l.holder);
}

static void a_guard_ends_with_its_session_or_a_fence(void **state)
{
	(void)state;
	for (int fences = 0; fences < 2; fences++) {
		struct testfs *fs = testfs_new();
		struct lapse l;

		guard(fs, &l);
		struct command fence = {.op = COMMAND_FENCE,
					.target = l.holder.session};

		if (fences) {
			assert_int_equal(testfs_apply(fs, &fence), RFS_ERR_OK);
			l.holder.session = join(fs).session;
		} else {
			next_session(&l.holder);
		}
		assert_int_equal(ask(&l.other, chown_of(l.dir)), RFS_ERR_OK);
		assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE),
				 RFS_ERR_HOLD_LOST);
		testfs_free(fs);
	}
}

static void a_holder_that_delivers_in_a_new_session_guards_again(void **state)
{
	struct lapse l;

	guard(*state, &l);
	next_session(&l.holder);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_OK);
	assert_waits(&l.other, chown_of(l.dir), &l.holder);
}

#define HOUR_NS (3600 * NS_PER_SEC)

static struct lapsed_times times_at(const struct client *holder, int64_t now_ns)
{
	struct kv kv = testfs_begin_read(holder->fs);
	const struct lapsed_times times =
		lapsed_times_of(&kv, holder->hold, now_ns);

	testfs_end_read(holder->fs);
	return times;
}

/* Relative to the start of the hold, if it is now `age_ns` old. */
static int64_t earliest_part_ns(uint32_t traits, int64_t age_ns)
{
	struct testfs *fs = testfs_new();
	struct lapse l;

	hold_as(fs, &l, traits);
	const int64_t began_ns = fs->ts_ns;
	const struct lapsed_times held = times_at(&l.holder, began_ns + age_ns);

	next_session(&l.holder);
	const struct lapsed_times lapsed =
		times_at(&l.holder, began_ns + age_ns);

	assert_memory_equal(&held, &lapsed, sizeof(held));
	testfs_free(fs);
	return lapsed.earliest_ns - began_ns;
}

static void the_start_of_a_hold_bounds_the_times_of_its_parts(void **state)
{
	const int64_t margin_ns = LAPSED_TIME_MARGIN_NS;

	(void)state;
	assert_in_range(-earliest_part_ns(HOLD_UP_TO(HOLD_GUARDING), HOUR_NS),
			margin_ns, margin_ns + NS_PER_SEC);
	/* File time was stepped back. */
	assert_int_equal(earliest_part_ns(HOLD_UP_TO(HOLD_GUARDING), -HOUR_NS),
			 -HOUR_NS - margin_ns);
	/* The record of an older command has no start. */
	assert_int_equal(earliest_part_ns(HOLD_UP_TO(HOLD_WHOLE), HOUR_NS),
			 HOUR_NS - 600 * NS_PER_SEC);
}

static void a_hold_that_does_not_guard_can_record_its_start(void **state)
{
	struct testfs *fs = *state;
	struct client client = join(fs);
	const struct command take = {
		.op = COMMAND_HOLD,
		.hold_traits = HOLD_UP_TO(HOLD_TIMED),
		.ino = make(fs, COMMAND_MKDIR, INODE_ROOT, "d")};

	assert_int_equal(ask(&client, take), RFS_ERR_OK);
	client.hold = fs->index;
	assert_int_equal(times_at(&client, fs->ts_ns + HOUR_NS).earliest_ns,
			 fs->ts_ns - LAPSED_TIME_MARGIN_NS);
}

static void a_failed_part_ends_the_guard(void **state)
{
	struct lapse l;

	guard(*state, &l);
	add(&l.holder, named(COMMAND_UNLINK, l.dir, "none"), 0);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_NOENT);
	assert_int_equal(ask(&l.other, chown_of(l.dir)), RFS_ERR_OK);
}

/* The second holder got the directory while the first had no session. */
static void of_two_lapsed_holders_the_one_that_guards_comes_first(void **state)
{
	struct lapse l;

	guard(*state, &l);
	next_session(&l.holder);
	hold_with(&l.other, HOLD_UP_TO(HOLD_GUARDING), l.dir);
	add(&l.other, chown_of(l.dir), 0);
	read_past_silence(*state);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_HELD);
	deliver(&l.other);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_HOLD_LOST);
}

static void a_move_above_waits_before_and_after_the_lapse(void **state)
{
	struct lapse l;
	const uint64_t top =
		hold_deep_as(*state, &l, HOLD_UP_TO(HOLD_GUARDING));
	struct command exchange = rename_of(top, "e", top, "middle");

	exchange.flags = COMMAND_EXCHANGE;
	assert_waits(&l.other, exchange, &l.holder);
	read_past_silence(*state);
	assert_waits(&l.other, rename_of(INODE_ROOT, "top", INODE_ROOT, "x"),
		     &l.holder);
	rename_in(&l.other, top, "e");
	deliver(&l.holder);
	assert_false(has_name(*state, l.dir, "f"));
}

static void move_above_in_batch(struct testfs *fs, struct lapse *l)
{
	hold_with(&l->other, HOLD_UP_TO(HOLD_GUARDING),
		  hold_deep_as(fs, l, HOLD_UP_TO(HOLD_GUARDING)));
	assert_int_equal(hold(&l->other, INODE_ROOT), RFS_ERR_OK);
	add(&l->other, rename_of(INODE_ROOT, "top", INODE_ROOT, "safe"), 0);
	read_past_silence(fs);
	deliver(&l->other);
}

static void a_delegated_move_above_neither_waits_nor_spoils(void **state)
{
	struct lapse l;

	move_above_in_batch(*state, &l);
	deliver(&l.holder);
}

static void a_change_that_could_not_wait_counts_after_the_session(void **state)
{
	struct lapse l;

	move_above_in_batch(*state, &l);
	next_session(&l.holder);
	assert_removal_is_refused(&l);
}

static void only_removals_pass_on_a_full_cluster_and_spoil_nothing(void **state)
{
	struct lapse l;

	guard(*state, &l);
	admit_removals(*state);
	assert_waits(&l.other, chown_of(l.file), &l.holder);
	assert_int_equal(ask(&l.other, named(COMMAND_UNLINK, l.dir, "f")),
			 RFS_ERR_OK);
	add(&l.holder, write_of(l.file), 0);
	assert_int_equal(send(&l.holder, COMMAND_HOLD_LATE), RFS_ERR_OK);
	assert_waits(&l.other, named(COMMAND_RMDIR, l.dir, "late"), &l.holder);
}

static void many_lapses_push_out_no_guard(void **state)
{
	struct lapse l;

	guard(*state, &l);
	for (uint32_t i = 0; i <= LAPSED_MAX; i++) {
		hold_with(&l.other, HOLD_UP_TO(HOLD_GUARDING), l.outside);
		assert_int_equal(send(&l.other, COMMAND_HOLD_LATE), RFS_ERR_OK);
	}
	deliver(&l.holder);
}

static void a_holder_hears_of_a_guard_that_it_may_not_know(void **state)
{
	uint64_t wanted;
	struct lapse l;

	guard(*state, &l);
	struct kv kv = testfs_begin_read(*state);

	assert_int_equal(delegations_recalled(&kv, l.holder.session, &wanted),
			 l.holder.hold);
	testfs_end_read(*state);
}

struct listed {
	uint64_t holder, waiter, ino;
	uint32_t holder_rows, waiter_rows;
	int64_t waited_ns; /* of the last waiter */
};

static void list_holding(void *ctx, const struct holding *holding)
{
	struct listed *listed = ctx;

	assert_int_equal(holding->kind, HOLDING_CHANGES);
	*(holding->claim.waits ? &listed->waiter : &listed->holder) =
		holding->session;
	listed->ino = holding->inode->ino;
	listed->holder_rows += !holding->claim.waits;
	listed->waiter_rows += holding->claim.waits;
	if (holding->claim.waits)
		listed->waited_ns = holding->age_ns;
}

static struct listed list_holdings(struct testfs *fs)
{
	struct kv kv = testfs_begin_read(fs);
	struct holdings_cursor cursor = {0};
	struct listed listed = {0};
	struct holdings list = {.kv = &kv,
				.now_ts_ns = fs->ts_ns,
				.each = list_holding,
				.ctx = &listed};

	assert_true(holdings_go_on(&list, &cursor, 100));
	testfs_end_read(fs);
	return listed;
}

static void a_waiter_is_listed_beside_its_holder_until_it_gives_up(void **state)
{
	struct lapse l;

	guard(*state, &l);
	assert_waits(&l.other, write_of(l.file), &l.holder);
	struct listed listed = list_holdings(*state);

	assert_int_equal(listed.holder, l.holder.session);
	assert_int_equal(listed.waiter, l.other.session);
	assert_int_equal(listed.ino, l.file);
	l.other.fs->ts_ns += DELEGATIONS_SILENCE_NS;
	listed = list_holdings(*state);
	assert_int_equal(listed.waiter, 0);
	assert_int_equal(listed.ino, l.dir);
	next_session(&l.holder);
	assert_int_equal(list_holdings(*state).holder, 0);
}

static void a_waiter_is_listed_at_each_inode_that_it_wants(void **state)
{
	struct testfs *fs = *state;
	struct lapse l;

	guard(fs, &l);
	struct command chmod_dir = {.op = COMMAND_SETATTR,
				    .ino = l.dir,
				    .set_mask = COMMAND_SET_MODE,
				    .mode = 0700};

	assert_waits(&l.other, write_of(l.file), &l.holder);
	for (int i = 0; i < 2; i++) {
		assert_waits(&l.other, chmod_dir, &l.holder);
		assert_int_equal(list_holdings(fs).waiter_rows, 2);
		assert_int_equal(list_holdings(fs).holder_rows, 2);
		fs->ts_ns += 3 * NS_PER_SEC;
	}
	assert_int_equal(list_holdings(fs).waiter_rows, 1);
	assert_int_equal(list_holdings(fs).ino, l.dir);
	assert_true(list_holdings(fs).waited_ns >= 6 * NS_PER_SEC);
}

static uint64_t lacked_by_snapshot(struct client *client, const char *name)
{
	assert_int_equal(ask(client, named(COMMAND_SNAPSHOT, 0, name)),
			 RFS_ERR_OK);
	return client->fs->result.holder;
}

static void a_snapshot_names_a_holder_until_it_has_delivered(void **state)
{
	struct lapse l;

	guard(*state, &l);
	const uint64_t first = l.holder.session;

	assert_int_equal(lacked_by_snapshot(&l.other, "a"), first);
	next_session(&l.holder);
	assert_int_equal(lacked_by_snapshot(&l.other, "b"), first);
	deliver(&l.holder);
	assert_int_equal(lacked_by_snapshot(&l.other, "c"), 0);
}

/* --- trees (H15) --- */

static uint64_t make_in(struct testfs *fs, enum command_op op, uint64_t dir,
			const char *name)
{
	uint64_t ino;

	assert_int_equal(testfs_make(fs, op, dir, name, 0777, &ino),
			 RFS_ERR_OK);
	return ino;
}

static enum rfs_err hold_tree(struct client *client, uint64_t dir,
			      uint32_t levels, uint64_t root)
{
	struct command command = {.op = COMMAND_HOLD,
				  .hold_traits = HOLD_UP_TO(HOLD_TREE),
				  .user = {.uid = 1000},
				  .ino = dir,
				  .target = client->hold};

	command_set_reach(&command, (struct command_reach){levels, 0, root});
	const enum rfs_err err = ask(client, command);

	if (err == RFS_ERR_OK && client->hold == 0)
		client->hold = client->fs->result.raft_index;
	return err;
}

static bool has_dir(struct client *client, uint64_t ino)
{
	struct kv kv = testfs_begin_read(client->fs);
	struct inode dir;

	assert_int_equal(inode_load(&kv, ino, &dir), RFS_ERR_OK);
	const bool has = hold_dirs_has(&kv, client->hold, &dir);

	testfs_end_read(client->fs);
	return has;
}

static bool covers(struct testfs *fs, const struct hold_reader *reader,
		   const struct conflicts_query *query)
{
	struct kv kv = testfs_begin_read(fs);
	const bool does = hold_dirs_cover(&kv, reader, query);

	testfs_end_read(fs);
	return does;
}

static void only_reads_of_held_inodes_skip_the_barrier(void **state)
{
	struct testfs *fs = *state;
	struct client one = join(fs);
	const uint64_t top = make_in(fs, COMMAND_MKDIR, INODE_ROOT, "top");
	const uint64_t file = make_in(fs, COMMAND_CREATE, top, "f");
	const uint64_t below = make_in(fs, COMMAND_MKDIR, top, "d");
	const struct conflicts_query data = {.look = CONFLICTS_READ,
					     .ino = file};
	const struct conflicts_query of_below[] = {
		{.look = CONFLICTS_GETATTR, .ino = below},
		{.look = CONFLICTS_LOOKUP,
		 .ino = top,
		 .name = {(const uint8_t *)"d", 1}},
		{.look = CONFLICTS_READDIR,
		 .ino = top,
		 .with_attr = true,
		 .count = 2},
	};
	const size_t count = sizeof(of_below) / sizeof(of_below[0]);

	assert_int_equal(hold_tree(&one, top, 0, top), RFS_ERR_OK);
	struct hold_reader reader = {fs->result.session, one.hold, one.hold};

	assert_true(covers(fs, &reader, &data));
	for (size_t i = 0; i < count; i++)
		assert_false(covers(fs, &reader, &of_below[i]));
	reader.known_index++;
	assert_false(covers(fs, &reader, &data));
	assert_int_equal(hold_tree(&one, below, 0, top), RFS_ERR_OK);
	for (size_t i = 0; i < count; i++)
		assert_true(covers(fs, &reader, &of_below[i]));
	reader.session++;
	assert_false(covers(fs, &reader, &data));
}

static void a_tree_is_taken_as_far_as_it_may_be(void **state)
{
	struct testfs *fs = *state;
	struct client one = join(fs);
	const uint64_t above = make_in(fs, COMMAND_MKDIR, INODE_ROOT, "above");
	const uint64_t top = make_in(fs, COMMAND_MKDIR, above, "top");
	const uint64_t a = make_in(fs, COMMAND_MKDIR, top, "a");
	const uint64_t b = make_in(fs, COMMAND_MKDIR, top, "b");
	const uint64_t deep = make_in(fs, COMMAND_MKDIR, a, "deep");
	uint64_t shut;

	make_in(fs, COMMAND_CREATE, b, "file");
	assert_int_equal(
		testfs_make(fs, COMMAND_MKDIR, top, "shut", 0755, &shut),
		RFS_ERR_OK);
	assert_int_equal(hold_tree(&one, shut, 0, top), RFS_ERR_ACCESS);
	assert_int_equal(hold_tree(&one, a, 0, top), RFS_ERR_OK);
	assert_false(has_dir(&one, deep));
	assert_int_equal(hold_tree(&one, a, 1, top), RFS_ERR_OK);
	assert_true(has_dir(&one, deep) && !has_dir(&one, b));
	assert_int_equal(hold_tree(&one, a, 9, top), RFS_ERR_OK);
	assert_true(has_dir(&one, b) && has_dir(&one, top));
	assert_false(has_dir(&one, shut) || has_dir(&one, above));
	/* A change outside the batches makes a file that the hold lacks. */
	assert_int_equal(ask(&one, named(COMMAND_CREATE, b, "new")),
			 RFS_ERR_OK);
	assert_false(has_dir(&one, b));
}

static void a_tree_leaves_out_what_others_hold_or_lease(void **state)
{
	struct testfs *fs = *state;
	struct client one = join(fs), other = join(fs);
	const uint64_t top = make_in(fs, COMMAND_MKDIR, INODE_ROOT, "top");
	const uint64_t mine = make_in(fs, COMMAND_MKDIR, top, "mine");
	const uint64_t held = make_in(fs, COMMAND_MKDIR, top, "held");
	const uint64_t linked = make_in(fs, COMMAND_MKDIR, top, "linked");
	const uint64_t leased = make_in(fs, COMMAND_MKDIR, top, "leased");
	const uint64_t unused = make_in(fs, COMMAND_MKDIR, top, "unused");
	const uint64_t file = make_in(fs, COMMAND_CREATE, leased, "file");
	uint8_t run[COMMAND_RUN_BYTES];
	struct command lease = {.op = COMMAND_LEASE,
				.data = {run, sizeof(run)}};
	struct writer w;

	writer_init(&w, run, sizeof(run));
	writer_u64le(&w, file);
	writer_u64le(&w, file);
	assert_int_equal(testfs_link(fs, linked, "file",
				     make_in(fs, COMMAND_CREATE, held, "file")),
			 RFS_ERR_OK);
	assert_int_equal(hold(&other, held), RFS_ERR_OK);
	assert_int_equal(ask(&other, lease), RFS_ERR_OK);
	assert_int_equal(hold_tree(&one, mine, 2, top), RFS_ERR_OK);
	assert_true(has_dir(&one, unused));
	assert_false(has_dir(&one, held) || has_dir(&one, linked));
	assert_false(has_dir(&one, leased) || has_dir(&one, top));
	assert_int_equal(hold_tree(&one, leased, 0, top), RFS_ERR_HELD);
	lease.op = COMMAND_LEASE_RETURN;
	assert_int_equal(ask(&other, lease), RFS_ERR_OK);
	assert_int_equal(hold_tree(&one, leased, 0, top), RFS_ERR_OK);
}

/* How many blocks of the lease a writer waits for, from `first` on. */
static size_t count_awaited(struct testfs *fs, uint64_t session, uint64_t first)
{
	struct kv kv = testfs_begin_read(fs);
	uint64_t inos[LEASES_AWAITED_MAX];
	struct hold lease;

	assert_true(leases_find(&kv, session, &lease));
	const size_t count = leases_awaited(&kv, &lease, inos);

	assert_true(count > 0 && inos[0] == first);
	testfs_end_read(fs);
	return count;
}

static void a_walk_that_waits_recalls_the_leases_ahead(void **state)
{
	struct testfs *fs = *state;
	struct client one = join(fs), other = join(fs);
	const uint64_t top = make_in(fs, COMMAND_MKDIR, INODE_ROOT, "top");
	struct command walk = {.op = COMMAND_HOLD,
			       .hold_traits = HOLD_UP_TO(HOLD_WALK),
			       .ino = top};
	uint8_t run[COMMAND_RUN_BYTES];
	struct command lease = {.op = COMMAND_LEASE,
				.yields = true,
				.data = {run, sizeof(run)}};
	struct hold record = {.number = 0};
	struct writer w;

	for (uint32_t i = 0; i < LEASES_BLOCK; i++) {
		make_in(fs, COMMAND_CREATE, top, "f");
		assert_int_equal(ask(&one, named(COMMAND_UNLINK, top, "f")),
				 RFS_ERR_OK);
	}
	const uint64_t below = make_in(fs, COMMAND_MKDIR, top, "below");

	writer_init(&w, run, sizeof(run));
	writer_u64le(&w, INODE_ROOT);
	writer_u64le(&w, below);
	assert_int_equal(ask(&other, lease), RFS_ERR_OK);
	assert_int_equal(hold_tree(&one, top, 1, top), RFS_ERR_HELD);
	assert_int_equal(count_awaited(fs, other.session, top), 1);
	command_set_reach(&walk, (struct command_reach){1, 0, INODE_ROOT});
	assert_int_equal(ask(&one, walk), RFS_ERR_HELD);
	assert_int_equal(count_awaited(fs, other.session, INODE_ROOT), 2);
	lease.op = COMMAND_LEASE_RETURN;
	lease.yields = false;
	assert_int_equal(ask(&other, lease), RFS_ERR_OK);
	assert_int_equal(ask(&one, walk), RFS_ERR_OK);
	one.hold = fs->result.raft_index;
	assert_true(has_dir(&one, below));
	struct kv kv = testfs_begin_read(fs);

	while (hold_records_next(&kv, &record))
		assert_false(record.waits);
	testfs_end_read(fs);
}

static void only_a_long_batch_needs_the_newer_format(void **state)
{
	struct command batch = {.op = COMMAND_BATCH,
				.data.bytes = COMMAND_INLINE_MAX_BYTES};

	(void)state;
	assert_int_equal(command_version(&batch), COMMAND_VERSION_HOLDS);
	batch.data.bytes++;
	assert_int_equal(command_version(&batch), COMMAND_VERSION_WALKS);
}

/* A node of format 23 refuses such a part, so all nodes must. */
static void extended_attributes_need_the_flag_of_the_batch(void **state)
{
	struct client one = join(*state);

	assert_int_equal(hold(&one, INODE_ROOT), RFS_ERR_OK);
	begin(&one);
	add(&one, named(COMMAND_SETXATTR, INODE_ROOT, "user.a"), 0);
	assert_int_equal(send(&one, COMMAND_HOLD_XATTRS), RFS_ERR_OK);
	assert_int_equal(send(&one, 0), RFS_ERR_INVALID);
}

static void one_entry_takes_apart_what_a_batch_can_remove(void **state)
{
	struct testfs *fs = *state;
	struct client one = join_as(fs, COMMAND_OPEN_KEEPER);

	for (uint32_t i = 0; i < COMMAND_PARTS_MAX; i++) {
		make_in(fs, COMMAND_CREATE, INODE_ROOT, "f");
		assert_int_equal(
			ask(&one, named(COMMAND_UNLINK, INODE_ROOT, "f")),
			RFS_ERR_OK);
	}
	struct command settle = {.op = COMMAND_SETTLE, .session = one.session};
	struct command reap = {.op = COMMAND_REAP};

	command_set_log_index(&settle, fs->result.raft_index);
	assert_int_equal(testfs_apply(fs, &settle), RFS_ERR_OK);
	assert_true(testfs_state(fs).inode_count > COMMAND_PARTS_MAX / 2);
	assert_int_equal(testfs_apply(fs, &reap), RFS_ERR_OK);
	assert_int_equal(testfs_state(fs).inode_count, 1);
}

/* --- turns of readers (H27) --- */

static bool may_read(const struct client *client, uint64_t ino)
{
	struct kv kv = testfs_begin_read(client->fs);
	const struct delegations_ask ask = {
		.session = client->session, .ino = ino, .only_reads = true};
	struct delegations_obstacle found;
	const bool is_held = delegations_find(&kv, &ask, &found);

	testfs_end_read(client->fs);
	return !is_held;
}

static bool only_readers_wait(const struct client *holder)
{
	struct kv kv = testfs_begin_read(holder->fs);
	const bool only = delegations_only_readers(&kv, holder->hold);

	testfs_end_read(holder->fs);
	return only;
}

static void recall_to_read(struct testfs *fs, uint64_t ino)
{
	struct command recall = {.op = COMMAND_RECALL_TO_READ, .target = ino};

	assert_int_equal(testfs_apply(fs, &recall), RFS_ERR_OK);
}

static enum rfs_err take_turn(struct client *client, uint64_t number,
			      uint32_t flags)
{
	return ask(client, (struct command){.op = COMMAND_HOLD_TURN,
					    .target = number,
					    .flags = flags});
}

static void others_read_only_during_their_turn(void **state)
{
	struct client a = join(*state), b = join(*state);
	const uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");

	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	recall_to_read(a.fs, dir);
	assert_int_equal(recalled_for(&a), dir);
	assert_true(only_readers_wait(&a));
	assert_int_equal(take_turn(&b, a.hold, COMMAND_HOLD_SHOWS),
			 RFS_ERR_HOLD_LOST);
	assert_false(may_read(&b, dir));
	assert_int_equal(take_turn(&a, a.hold, COMMAND_HOLD_SHOWS), RFS_ERR_OK);
	assert_true(may_read(&b, dir));
	assert_true(in_way(&b, dir));
	recall_to_read(a.fs, dir);
	assert_int_equal(recalled_for(&a), 0);
	assert_int_equal(take_turn(&a, a.hold, 0), RFS_ERR_OK);
	assert_true(a.fs->effects.changed_all);
	assert_false(may_read(&b, dir));
}

static bool turn_delays_reads(struct testfs *fs, uint32_t flags)
{
	const struct command turn = {.op = COMMAND_HOLD_TURN,
				     .session = 1,
				     .seq = 1,
				     .target = 1,
				     .flags = flags};
	const struct conflicts_query read = {.look = CONFLICTS_GETATTR,
					     .ino = INODE_ROOT};
	struct conflicts *unapplied = conflicts_new();
	struct kv kv = testfs_begin_read(fs);
	uint8_t image[256];
	size_t bytes;

	assert_int_equal(command_encode(&turn, image, sizeof(image), &bytes),
			 RFS_ERR_OK);
	conflicts_begin(unapplied, &kv);
	conflicts_add(unapplied, &kv, (struct bytes){image, bytes});
	conflicts_end(unapplied);
	const bool delays = conflicts_may_change(unapplied, &kv, &read);

	testfs_end_read(fs);
	conflicts_free(unapplied);
	return delays;
}

static void reads_wait_for_the_unapplied_end_of_a_turn(void **state)
{
	const struct client a = join(*state);

	assert_false(turn_delays_reads(a.fs, COMMAND_HOLD_SHOWS));
	assert_true(turn_delays_reads(a.fs, 0));
}

static void a_turn_does_not_answer_a_writer(void **state)
{
	struct client a = join(*state), b = join(*state);
	const uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");

	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	recall_to_read(a.fs, dir);
	assert_int_equal(ask(&b, named(COMMAND_CREATE, dir, "x")),
			 RFS_ERR_HELD);
	recall_to_read(a.fs, dir);
	assert_false(only_readers_wait(&a));
	assert_int_equal(take_turn(&a, a.hold, COMMAND_HOLD_SHOWS), RFS_ERR_OK);
	assert_int_equal(recalled_for(&a), dir);
	assert_int_equal(ask(&b, named(COMMAND_CREATE, dir, "x")),
			 RFS_ERR_HELD);
}

static void readers_break_the_hold_of_a_silent_holder(void **state)
{
	struct client a = join(*state), b = join(*state);
	const uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");

	assert_int_equal(hold(&a, dir), RFS_ERR_OK);
	recall_to_read(a.fs, dir);
	recall_to_read(a.fs, dir);
	assert_true(only_readers_wait(&a));
	a.fs->ts_ns += DELEGATIONS_TURN_SILENCE_NS;
	recall_to_read(a.fs, dir);
	assert_false(only_readers_wait(&a));
	assert_false(may_read(&b, dir));
	a.fs->ts_ns += DELEGATIONS_SILENCE_NS;
	recall_to_read(a.fs, dir);
	assert_true(may_read(&b, dir));
}

/* --- files that join a hold alone (H28) --- */

static void hold_nothing(struct client *client)
{
	assert_int_equal(
		ask(client, (struct command){.op = COMMAND_HOLD_EMPTY}),
		RFS_ERR_OK);
	client->hold = client->fs->result.raft_index;
}

/* The batch first gives `chowned` to this uid, unless that inode is 0. */
static enum rfs_err create_held(struct client *client, uint64_t chowned,
				uint32_t uid, uint64_t dir, const char *name)
{
	struct command create = named(COMMAND_CREATE, dir, name);

	create.flags = COMMAND_EXCL;
	begin(client);
	if (chowned != 0)
		add(client,
		    (struct command){.op = COMMAND_SETATTR,
				     .ino = chowned,
				     .set_mask = COMMAND_SET_UID,
				     .uid = uid},
		    0);
	add(client, create, 0);
	return send(client, COMMAND_HOLD_CREATES);
}

static uint32_t uid_of(struct testfs *fs, uint64_t ino)
{
	struct inode inode;

	assert_int_equal(testfs_getattr(fs, ino, &inode), RFS_ERR_OK);
	return inode.uid;
}

static void a_create_adds_its_file_but_not_its_directory(void **state)
{
	struct client a = join(*state), b = join(*state);
	const uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");

	hold_nothing(&a);
	assert_int_equal(create_held(&a, 0, 0, dir, "f"), RFS_ERR_OK);
	const uint64_t first = a.fs->result.attr.ino;

	assert_true(in_way(&b, first));
	assert_false(in_way(&b, dir));
	assert_int_equal(ask(&b, named(COMMAND_CREATE, dir, "b")), RFS_ERR_OK);
	assert_int_equal(create_held(&a, first, 7, dir, "g"), RFS_ERR_OK);
	const uint64_t second = a.fs->result.attr.ino;

	assert_int_equal(uid_of(a.fs, first), 7);
	a.seq--; /* the answer was lost */
	assert_int_equal(create_held(&a, first, 7, dir, "g"), RFS_ERR_OK);
	assert_int_equal(a.fs->result.attr.ino, second);
	assert_int_equal(hold(&b, dir), RFS_ERR_LOCKED);
	assert_int_equal(ask(&b, named(COMMAND_UNLINK, dir, "g")),
			 RFS_ERR_HELD);
}

static void a_failed_create_leaves_its_batch_applied(void **state)
{
	struct client a = join(*state), b = join(*state);
	const uint64_t dir = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "d");
	const uint64_t others = make(a.fs, COMMAND_MKDIR, INODE_ROOT, "o");

	hold_nothing(&a);
	assert_int_equal(create_held(&a, 0, 0, dir, "f"), RFS_ERR_OK);
	const uint64_t file = a.fs->result.attr.ino;

	assert_int_equal(create_held(&a, file, 7, dir, "f"), RFS_ERR_EXIST);
	assert_int_equal(uid_of(a.fs, file), 7);
	/* It names too few earlier parts. */
	assert_int_equal(create_held(&a, file, 8, dir, "g"), RFS_ERR_LOCKED);
	assert_int_equal(uid_of(a.fs, file), 7);
	a.done = 1;
	assert_int_equal(hold(&b, others), RFS_ERR_OK);
	assert_int_equal(create_held(&a, file, 9, others, "g"), RFS_ERR_LOCKED);
	assert_int_equal(recalled_for(&b), others);
	assert_int_equal(uid_of(a.fs, file), 9);
	a.done = 2;
	assert_int_equal(create_held(&a, 0, 0, dir, "g"), RFS_ERR_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_entry_takes_apart_what_a_batch_can_remove),
		TEST(only_reads_of_held_inodes_skip_the_barrier),
		TEST(a_tree_is_taken_as_far_as_it_may_be),
		TEST(a_tree_leaves_out_what_others_hold_or_lease),
		TEST(a_walk_that_waits_recalls_the_leases_ahead),
		TEST(others_read_only_during_their_turn),
		TEST(reads_wait_for_the_unapplied_end_of_a_turn),
		TEST(a_turn_does_not_answer_a_writer),
		TEST(readers_break_the_hold_of_a_silent_holder),
		TEST(a_create_adds_its_file_but_not_its_directory),
		TEST(a_failed_create_leaves_its_batch_applied),
		TEST(only_a_long_batch_needs_the_newer_format),
		TEST(extended_attributes_need_the_flag_of_the_batch),
		TEST(what_is_held_is_in_the_way_of_others_alone),
		TEST(another_session_has_it_recalled),
		TEST(a_hold_takes_nothing_from_another),
		TEST(a_read_has_it_recalled),
		TEST(a_silent_holder_loses_it),
		TEST(a_recall_breaks_no_hold_during_its_lease),
		TEST(a_session_outlasts_the_lease_of_its_hold),
		TEST(a_jump_of_log_time_is_no_silence),
		TEST(a_jump_of_log_time_ends_no_session_of_a_holder),
		TEST(a_hold_without_a_lease_is_broken_by_a_jump),
		TEST(a_failed_hold_keeps_others_away_until_given_back),
		TEST(locks_and_pins_need_no_recall),
		TEST(a_hold_ends_with_its_session),
		TEST(changes_of_a_lost_hold_are_refused),
		TEST(quotas_and_holds_exclude_one_another),
		TEST(a_large_directory_is_held_in_steps),
		TEST(late_parts_happen_once_beside_other_changes),
		TEST(old_late_parts_stop_at_a_file_that_another_changed),
		TEST(a_fenced_part_is_late_only_in_its_own_session),
		TEST(a_fenced_holder_is_waited_out_and_sends_nothing),
		TEST(an_expired_mount_can_be_fenced_until_it_is_back),
		TEST(lapsed_holds_are_private_and_limited),
		TEST(any_change_by_another_refuses_all_late_parts),
		TEST(a_removed_directory_refuses_an_empty_late_batch),
		TEST(reads_and_changes_elsewhere_refuse_no_late_part),
		TEST(unsent_changes_of_the_next_holder_come_first),
		TEST(a_next_holder_that_changed_nothing_only_delays),
		TEST(a_holder_of_other_inodes_delays_no_late_part),
		TEST(a_refusal_counts_the_parts_that_were_done),
		TEST(late_parts_for_a_freed_file_are_passed_over),
		TEST(a_holder_writes_only_after_it_returns_its_lapse),
		TEST(a_lapse_without_parts_or_of_an_old_op_stops_no_write),
		TEST(a_moved_ancestor_refuses_late_parts),
		TEST(an_ancestor_exchanged_before_the_lapse_counts),
		TEST(a_moved_ancestor_only_recalls_a_holder_that_answers),
		TEST(ancestors_follow_a_move_by_the_holder),
		TEST(an_unsent_move_of_an_ancestor_comes_first),
		TEST(other_work_in_ancestors_refuses_no_late_part),
		TEST(each_change_waits_until_the_holder_has_delivered),
		TEST(the_change_that_breaks_a_delegation_waits_too),
		TEST(a_waiting_reader_is_recorded),
		TEST(a_read_waits_until_the_guard_ends),
		TEST(a_guard_refuses_only_changes_of_its_inodes),
		TEST(nobody_else_gets_a_delegation_of_guarded_inodes),
		TEST(a_guard_ends_with_its_session_or_a_fence),
		TEST(a_holder_that_delivers_in_a_new_session_guards_again),
		TEST(the_start_of_a_hold_bounds_the_times_of_its_parts),
		TEST(a_hold_that_does_not_guard_can_record_its_start),
		TEST(a_failed_part_ends_the_guard),
		TEST(of_two_lapsed_holders_the_one_that_guards_comes_first),
		TEST(a_move_above_waits_before_and_after_the_lapse),
		TEST(a_delegated_move_above_neither_waits_nor_spoils),
		TEST(a_change_that_could_not_wait_counts_after_the_session),
		TEST(only_removals_pass_on_a_full_cluster_and_spoil_nothing),
		TEST(many_lapses_push_out_no_guard),
		TEST(a_holder_hears_of_a_guard_that_it_may_not_know),
		TEST(a_waiter_is_listed_beside_its_holder_until_it_gives_up),
		TEST(a_waiter_is_listed_at_each_inode_that_it_wants),
		TEST(a_snapshot_names_a_holder_until_it_has_delivered),
		TEST(only_root_may_hold),
		TEST(a_batch_happens_once_and_in_order),
		TEST(nothing_happens_after_a_part_that_fails),
		TEST(files_removed_in_one_entry_are_all_settled),
		TEST(a_number_is_not_free_while_its_trash_is_there),
		TEST(in_an_old_entry_a_map_may_become_trash_twice),
		cmocka_unit_test(batches_leave_the_tree_of_single_commands),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
