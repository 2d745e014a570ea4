/* Answers of a mount under a hold agree with the later state of the cluster:
 * the same changes, in a held tree and, by batches of an outbox, in a state of
 * the cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/mount/core/deleg_tree.h"
#include "client/mount/core/outbox.h"
#include "common/prng.h"
#include "storaged/core/auth/acl.h"
#include "storaged/core/batch.h"
#include "storaged/core/op_table.h"
#include "storaged/core/session/hold_terms.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)

#define SEEDS	     80
#define STEPS	     400
#define INOS	     64
#define NAMES	     6
#define DATA_BYTES   900u
#define BUFFER_BYTES 8192u

static const char *const names[NAMES] = {"a", "b", "c", "d", "e", "f"};

/* A client with a hold, as client/mount/delegation/deleg.c works. */
struct mounted {
	struct testfs *fs;
	struct prng prng;
	struct deleg_tree *tree;
	struct outbox outbox;
	uint64_t hold;
	uint64_t next_ino;
	uint64_t done;
	int64_t ts_ns;
	uint64_t inos[INOS]; /* all there is, or was */
	uint8_t old_content[INOS][BUFFER_BYTES];
	size_t count;
	size_t changes;
	size_t taken;
	size_t unreserved; /* changes that found no room */
};

static struct raftfs_attr attr_of(const struct inode *inode)
{
	return (struct raftfs_attr){
		.ino = inode->ino,
		.mode = inode->mode,
		.nlink = inode->nlink,
		.uid = inode->uid,
		.gid = inode->gid,
		.size = inode->size_bytes,
		.blocks = (inode->allocated_bytes + 511) / 512,
		.atime_ns = inode->atime_ns,
		.mtime_ns = inode->mtime_ns,
		.ctime_ns = inode->ctime_ns,
	};
}

static uint64_t below(struct mounted *m, uint64_t limit)
{
	return prng_below(&m->prng, limit);
}

/* --- taking --- */

struct loading {
	struct mounted *m;
	struct kv *kv;
	uint64_t dir;
};

static bool load_name(void *ctx, const struct query_name *found)
{
	const struct loading *loading = ctx;
	char name[INODE_NAME_MAX + 1] = "";
	struct raftfs_entry entry = {
		.ino = found->ino, .mode = found->mode, .name = name};
	struct inode inode;

	memcpy(name, found->name.data, found->name.bytes);
	assert_int_equal(query_getattr(loading->kv, found->ino, &inode),
			 RFS_ERR_OK);
	entry.attr = attr_of(&inode);
	deleg_tree_add_name(loading->m->tree, loading->dir, &entry);
	return true;
}

static void take(struct mounted *m, uint64_t dir)
{
	struct command command = {.op = COMMAND_HOLD,
				  .hold_traits = HOLD_UP_TO(HOLD_RESERVING),
				  .ino = dir,
				  .target = m->hold};

	enum rfs_err err = testfs_apply(m->fs, &command);

	/* Something that was removed. */
	if (err == RFS_ERR_NOENT || err == RFS_ERR_NOTDIR)
		return;
	assert_int_equal(err, RFS_ERR_OK);
	assert_int_equal(m->fs->result.value, 0);
	if (m->hold == 0)
		m->hold = m->fs->result.raft_index;
	struct raftfs_attr attr = attr_of(&m->fs->result.attr);
	struct kv kv = testfs_begin_read(m->fs);
	struct loading loading = {.m = m, .kv = &kv, .dir = dir};
	uint8_t *terms;
	size_t bytes;
	bool end;

	assert_int_equal(hold_terms_encode(&kv, dir, true, &terms, &bytes),
			 RFS_ERR_OK);
	deleg_tree_add_dir(m->tree, &attr, (struct bytes){terms, bytes});
	free(terms);
	assert_int_equal(query_readdir(&kv, dir, 0, load_name, &loading, &end),
			 RFS_ERR_OK);
	testfs_end_read(m->fs);
	m->taken++;
}

static void take_numbers(struct mounted *m)
{
	struct command command = {
		.op = COMMAND_HOLD_NUMBERS, .target = m->hold, .length = 1000};

	assert_int_equal(testfs_apply(m->fs, &command), RFS_ERR_OK);
	m->next_ino = m->fs->result.value;
}

/* --- changes --- */

/* Whatever was answered happens. */
static void send(struct mounted *m, bool all)
{
	const struct outbatch *batch;

	while ((batch = outbox_next(&m->outbox, all)) != NULL) {
		struct command command = {
			.op = COMMAND_BATCH,
			.target = m->hold,
			.offset = m->done,
			.flags = batch->has_xattrs ? COMMAND_HOLD_XATTRS : 0,
			.data = {batch->data, batch->bytes}};

		assert_int_equal(testfs_apply(m->fs, &command), RFS_ERR_OK);
		assert_int_equal(m->fs->result.value, batch->parts);
		m->done += batch->parts;
		outbox_sent(&m->outbox, batch->parts);
	}
}

static void know(struct mounted *m, uint64_t ino)
{
	if (m->count < INOS)
		m->inos[m->count++] = ino;
}

static enum rfs_err carry_out(struct mounted *m, const struct command *command)
{
	const bool makes = op_has(command->op, OP_MAKES_NAMED);
	const struct deleg_tree_change what = {
		.command = command,
		.new_ino = makes ? m->next_ino : 0,
		.ts_ns = ++m->ts_ns,
	};
	struct outchange change = {
		.command = command,
		.new_ino = what.new_ino,
		.ts_ns = what.ts_ns,
		.raw_ns = 1,
	};
	struct raftfs_attr attr;
	enum rfs_err err = deleg_tree_do(m->tree, &what, &attr, &change.change);

	assert_false(deleg_tree_is_broken(m->tree));
	if (err != RFS_ERR_OK)
		return err;
	assert_int_equal(outbox_add(&m->outbox, &change), RFS_ERR_OK);
	m->changes++;
	if (makes) {
		assert_int_equal(attr.ino, m->next_ino);
		know(m, m->next_ino++);
	}
	return err;
}

/* As a change outside: everything before it is in the cluster. */
static void leave(struct mounted *m, struct command command)
{
	send(m, true);
	if (op_class(command.op) != OP_CLASS_NAME) {
		if (deleg_tree_is_adopted(m->tree, command.ino))
			deleg_tree_send_away(m->tree, command.ino);
	} else if (command.op == COMMAND_UNLINK) {
		deleg_tree_disown_linked(m->tree);
	} else {
		return;
	}
	(void)testfs_apply(m->fs, &command);
}

static uint8_t *content_at_adoption(struct mounted *m, uint64_t ino)
{
	size_t i = 0;

	while (m->inos[i] != ino)
		i++;
	return m->old_content[i];
}

/* As before a change of a file that is away. */
static void adopt(struct mounted *m, uint64_t ino)
{
	struct inode inode;
	uint64_t since;

	if (deleg_tree_place(m->tree, ino, &since) != DELEG_TREE_AWAY ||
	    deleg_tree_is_adopted(m->tree, ino))
		return;
	send(m, true);
	if (testfs_getattr(m->fs, ino, &inode) != RFS_ERR_OK)
		return;
	const struct raftfs_attr attr = attr_of(&inode);
	struct kv kv = testfs_begin_read(m->fs);
	uint8_t *terms;
	size_t bytes;

	assert_int_equal(hold_terms_encode(&kv, ino, true, &terms, &bytes),
			 RFS_ERR_OK);
	testfs_end_read(m->fs);
	deleg_tree_adopt(m->tree, &attr, (struct bytes){terms, bytes});
	free(terms);
	if (inode_is(&inode, INODE_TYPE_REGULAR))
		(void)testfs_read(m->fs, ino, 0, content_at_adoption(m, ino),
				  BUFFER_BYTES);
}

/* False: the mount would leave the change to the cluster. */
static bool reserve(struct mounted *m, const struct command *command)
{
	struct reservation lack;

	while (deleg_tree_lacks_room(m->tree, command, &lack)) {
		struct command asking = {
			.op = COMMAND_RESERVE,
			.target = m->hold,
			.flags = lack.kind == QUOTA_USAGE_USER
					 ? COMMAND_QUOTA_USER
					 : 0,
			.offset = lack.number,
			.size_bytes = lack.bytes,
			.length = lack.files,
		};

		if (testfs_apply(m->fs, &asking) != RFS_ERR_OK) {
			assert_int_equal(m->fs->result.err, RFS_ERR_DQUOT);
			m->unreserved++;
			return false;
		}
		deleg_tree_add_room(m->tree, &lack, m->fs->result.value);
	}
	return true;
}

static void change(struct mounted *m, const struct command *command)
{
	uint64_t dir, since;

	switch (deleg_tree_judge(m->tree, command, &dir)) {
	case DELEG_TREE_DO:
		if (reserve(m, command))
			(void)carry_out(m, command);
		return;
	case DELEG_TREE_WANTS:
		if (deleg_tree_place(m->tree, dir, &since) != DELEG_TREE_AWAY)
			take(m, dir);
		return;
	case DELEG_TREE_LEAVE:
		leave(m, *command);
		return;
	case DELEG_TREE_CANNOT:
		return;
	}
}

static void draw_xattr(struct mounted *m, struct command *command,
		       uint8_t data[DATA_BYTES])
{
	static struct acl acl = {5,
				 {{ACL_OWNER, 6, UINT32_MAX},
				  {ACL_USER, 4, 8},
				  {ACL_OWNING_GROUP, 4, UINT32_MAX},
				  {ACL_MASK, 6, UINT32_MAX},
				  {ACL_OTHER, 0, UINT32_MAX}}};
	uint8_t image[ACL_IMAGE_MAX_BYTES];

	command->name = testfs_text("trusted.b");
	if (below(m, 3) == 0) {
		command->op = COMMAND_REMOVEXATTR;
		return;
	}
	command->data = (struct bytes){data, acl_encode(&acl, image)};
	memcpy(data, image, command->data.bytes);
	if (below(m, 2) == 0) {
		command->op = COMMAND_SET_ACL;
		command->name = testfs_text(ACL_ACCESS_NAME);
	}
}

static struct command draw(struct mounted *m, uint8_t data[DATA_BYTES])
{
	static const enum command_op ops[] = {
		COMMAND_CREATE,	 COMMAND_CREATE,  COMMAND_MKDIR,
		COMMAND_SYMLINK, COMMAND_LINK,	  COMMAND_UNLINK,
		COMMAND_UNLINK,	 COMMAND_RMDIR,	  COMMAND_RENAME,
		COMMAND_RENAME,	 COMMAND_WRITE,	  COMMAND_WRITE,
		COMMAND_WRITE,	 COMMAND_SETATTR, COMMAND_SETATTR,
		COMMAND_SETXATTR};
	struct command command = {
		.op = ops[below(m, sizeof(ops) / sizeof(ops[0]))],
		.ino = m->inos[below(m, m->count)],
	};

	if (op_class(command.op) == OP_CLASS_NAME)
		command.name = testfs_text(names[below(m, NAMES)]);
	if (command.op == COMMAND_CREATE || command.op == COMMAND_MKDIR) {
		command.mode = 0755;
		command.masked = below(m, 2) ? 0022 : 0;
	}
	if (op_has(command.op, OP_MAKES_NAMED))
		command.uid = (uint32_t)below(m, 3);
	if (command.op == COMMAND_CREATE)
		command.flags = COMMAND_EXCL;
	if (command.op == COMMAND_SYMLINK)
		command.data = testfs_text("target");
	if (command.op == COMMAND_LINK || command.op == COMMAND_RENAME)
		command.target = m->inos[below(m, m->count)];
	if (command.op == COMMAND_RENAME) {
		command.target_name = testfs_text(names[below(m, NAMES)]);
		command.flags = below(m, 8) == 0 ? COMMAND_EXCHANGE : 0;
	}
	if (command.op == COMMAND_WRITE) {
		memset(data, 'a' + (int)below(m, 26), DATA_BYTES);
		command.offset = DATA_BYTES * below(m, 3) + below(m, 2);
		command.data = (struct bytes){data, 1 + below(m, DATA_BYTES)};
		testfs_sha256(data, command.data.bytes, command.sha256);
	}
	if (command.op == COMMAND_SETATTR && below(m, 3) == 0) {
		command.set_mask = COMMAND_SET_UID;
		command.uid = (uint32_t)below(m, 3);
	} else if (command.op == COMMAND_SETATTR && below(m, 2)) {
		command.set_mask = COMMAND_SET_MODE;
		command.mode = 0600;
	} else if (command.op == COMMAND_SETATTR) {
		command.set_mask = COMMAND_SET_SIZE;
		command.size_bytes = below(m, 3) ? below(m, 3 * DATA_BYTES) : 0;
	}
	if (command.op == COMMAND_SETXATTR)
		draw_xattr(m, &command, data);
	return command;
}

/* --- comparing --- */

static void same_content(struct mounted *m, uint64_t ino)
{
	static uint8_t here[BUFFER_BYTES], there[BUFFER_BYTES];
	size_t got;

	memcpy(here, content_at_adoption(m, ino), BUFFER_BYTES);
	assert_int_equal(
		deleg_tree_read(m->tree, ino, 0, here, BUFFER_BYTES, &got),
		RFS_ERR_OK);
	assert_int_equal(testfs_read(m->fs, ino, 0, there, BUFFER_BYTES), got);
	assert_memory_equal(here, there, got);
}

static void same_names(struct mounted *m, uint64_t dir)
{
	struct inode inode;
	uint64_t ino;

	for (size_t i = 0; i < NAMES; i++) {
		enum rfs_err err = testfs_lookup(m->fs, dir, names[i], &inode);

		assert_int_equal(
			deleg_tree_lookup(m->tree, dir, names[i], &ino), err);
		if (err == RFS_ERR_OK)
			assert_int_equal(ino, inode.ino);
	}
}

static void same_xattrs(struct mounted *m, uint64_t ino)
{
	static const char *const xattrs[] = {ACL_ACCESS_NAME, ACL_DEFAULT_NAME,
					     "user.a", "trusted.b"};
	struct kv kv = testfs_begin_read(m->fs);
	size_t bytes, list_bytes = 0;
	struct bytes there;
	char here[100];

	for (size_t i = 0; i < sizeof(xattrs) / sizeof(xattrs[0]); i++) {
		const enum rfs_err err = query_getxattr(
			&kv, ino, testfs_text(xattrs[i]), &there);

		assert_int_equal(deleg_tree_getxattr(m->tree, ino, xattrs[i],
						     here, sizeof(here),
						     &bytes),
				 err);
		if (err != RFS_ERR_OK)
			continue;
		assert_int_equal(bytes, there.bytes);
		assert_memory_equal(here, there.data, bytes);
		assert_int_equal(deleg_tree_getxattr(m->tree, ino, xattrs[i],
						     here, 1, &bytes),
				 RFS_ERR_RANGE);
		list_bytes += strlen(xattrs[i]) + 1;
	}
	testfs_end_read(m->fs);
	assert_int_equal(
		deleg_tree_listxattr(m->tree, ino, here, sizeof(here), &bytes),
		RFS_ERR_OK);
	assert_int_equal(bytes, list_bytes);
}

static void within_limits(struct mounted *m, enum quota_usage_kind kind)
{
	struct kv kv = testfs_begin_read(m->fs);
	struct quota_usage q = {.number = 0};

	while (quota_usage_seek(&kv, kind, q.number + 1, &q) == RFS_ERR_OK) {
		assert_in_range(q.files + q.reserved.files, 0, q.files_max);
		assert_in_range(q.bytes + q.reserved.bytes, 0, q.bytes_max);
	}
	testfs_end_read(m->fs);
}

static void same_attr(const struct raftfs_attr *here, const struct inode *there)
{
	assert_int_equal(here->mode, there->mode);
	assert_int_equal(here->uid, there->uid);
	assert_int_equal(here->nlink, there->nlink);
	assert_int_equal(here->size, there->size_bytes);
	/* Of an adopted file, the mount knows only whole blocks. */
	assert_in_range(here->blocks, (there->allocated_bytes + 511) / 512,
			(there->allocated_bytes + 511) / 512 + 1);
	assert_int_equal(here->atime_ns, there->atime_ns);
	assert_int_equal(here->mtime_ns, there->mtime_ns);
	assert_int_equal(here->ctime_ns, there->ctime_ns);
}

static size_t compare(struct mounted *m)
{
	struct raftfs_attr attr;
	struct inode inode;
	uint64_t since;
	size_t here = 0;

	within_limits(m, QUOTA_USAGE_DIR);
	within_limits(m, QUOTA_USAGE_USER);
	for (size_t i = 0; i < m->count; i++) {
		const uint64_t ino = m->inos[i];
		const bool adopted = deleg_tree_is_adopted(m->tree, ino);

		if (deleg_tree_place(m->tree, ino, &since) != DELEG_TREE_HERE &&
		    !adopted)
			continue;
		here++;
		deleg_tree_getattr(m->tree, ino, &attr);
		assert_int_equal(testfs_getattr(m->fs, ino, &inode),
				 RFS_ERR_OK);
		same_attr(&attr, &inode);
		same_xattrs(m, ino);
		if (inode_is(&inode, INODE_TYPE_DIR))
			same_names(m, ino);
		if (inode_is(&inode, INODE_TYPE_REGULAR))
			same_content(m, ino);
	}
	return here;
}

/* --- playing --- */

static uint64_t make(struct mounted *m, enum command_op op, uint64_t dir,
		     const char *name)
{
	uint64_t ino;

	assert_int_equal(testfs_make(m->fs, op, dir, name, 0755, &ino),
			 RFS_ERR_OK);
	know(m, ino);
	return ino;
}

static void run(struct mounted *m, struct command command)
{
	assert_int_equal(testfs_apply(m->fs, &command), RFS_ERR_OK);
}

static void limit(struct mounted *m, uint32_t flags, uint64_t target,
		  uint64_t bytes)
{
	run(m, (struct command){.op = COMMAND_SET_QUOTA,
				.flags = flags,
				.target = target,
				.size_bytes = bytes + below(m, 6000),
				.length = 8 + below(m, 20)});
}

/* Two nested quotas, two of users, and a default ACL. User 2 has much room. */
static void restrict_tree(struct mounted *m, uint64_t top, uint64_t inner)
{
	static struct acl acl = {5,
				 {{ACL_OWNER, 7, UINT32_MAX},
				  {ACL_USER, 6, 9},
				  {ACL_OWNING_GROUP, 5, UINT32_MAX},
				  {ACL_MASK, 7, UINT32_MAX},
				  {ACL_OTHER, 2, UINT32_MAX}}};
	uint8_t image[ACL_IMAGE_MAX_BYTES];

	run(m, (struct command){.op = COMMAND_ADOPT_BOUNDS});
	run(m, (struct command){.op = COMMAND_SET_ACL,
				.ino = top,
				.name = testfs_text(ACL_DEFAULT_NAME),
				.data = {image, acl_encode(&acl, image)}});
	for (size_t i = 0; i < m->count; i++)
		run(m, (struct command){.op = COMMAND_SETXATTR,
					.ino = m->inos[i],
					.name = testfs_text("user.a"),
					.data = testfs_text("value")});
	limit(m, 0, top, 500);
	limit(m, 0, inner, 500);
	limit(m, COMMAND_QUOTA_USER, 1, 500);
	limit(m, COMMAND_QUOTA_USER, 2, 300000);
	while (testfs_state(m->fs).trash_count > 0)
		run(m, (struct command){.op = COMMAND_NOOP});
}

/* What is there before: a directory with files, of which one has a name
 * elsewhere, and others in it. Even seeds have quotas and ACLs. */
static struct mounted *mount(struct testfs *fs, uint64_t seed)
{
	struct mounted *m = calloc(1, sizeof(*m));

	assert_non_null(m);
	m->fs = fs;
	prng_seed(&m->prng, seed);
	uint64_t top = make(m, COMMAND_MKDIR, INODE_ROOT, "top");
	uint64_t sub = make(m, COMMAND_MKDIR, top, "a");
	uint64_t file = make(m, COMMAND_CREATE, top, "b");

	make(m, COMMAND_CREATE, sub, "c");
	const uint64_t inner = make(m, COMMAND_MKDIR, sub, "d");

	assert_int_equal(testfs_link(fs, sub, "e", file), RFS_ERR_OK);
	assert_int_equal(testfs_symlink(fs, top, "f", "nowhere"), RFS_ERR_OK);
	if (seed % 2 == 0)
		restrict_tree(m, top, inner);
	m->tree = deleg_tree_new(0);
	assert_non_null(m->tree);
	assert_true(outbox_init(&m->outbox, fs->session));
	take(m, top);
	take_numbers(m);
	m->ts_ns = fs->ts_ns;
	return m;
}

static void unmount(struct mounted *m)
{
	outbox_fini(&m->outbox);
	deleg_tree_free(m->tree);
	free(m);
}

static void what_was_answered_happens(void **state)
{
	static uint8_t data[DATA_BYTES];
	size_t here = 0, changes = 0, taken = 0, unreserved = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct testfs *fs = testfs_new();
		struct mounted *m = mount(fs, seed);

		for (int i = 0; i < STEPS && m->count < INOS; i++) {
			const struct command command = draw(m, data);

			if (i % 2 == 0)
				adopt(m, command.ino);
			change(m, &command);
			if (below(m, 30) == 0) {
				send(m, true);
				here += compare(m);
			}
		}
		send(m, true);
		here += compare(m);
		changes += m->changes;
		taken += m->taken;
		unreserved += m->unreserved;
		unmount(m);
		testfs_free(fs);
	}
	assert_true(here > 1000);
	assert_true(changes > 2000);
	assert_true(taken > 2 * SEEDS);
	assert_true(unreserved > SEEDS);
}

/* The cluster removes many extents in steps, and counts them until then. */
static void a_new_owner_pays_for_data_that_was_cut_off(void **state)
{
	static uint8_t data[DATA_BYTES];
	struct mounted *m = mount(*state, 2);
	const uint64_t ino = m->next_ino;
	const struct command write = {
		.op = COMMAND_WRITE, .ino = ino, .data = {data, 1}};
	const struct command chown = {.op = COMMAND_SETATTR,
				      .ino = ino,
				      .set_mask = COMMAND_SET_UID,
				      .uid = 1};

	change(m, &(struct command){.op = COMMAND_CREATE,
				    .ino = m->inos[0],
				    .name = testfs_text("new")});
	change(m, &write);
	assert_true(reserve(m, &chown));
	change(m, &write);
	assert_false(reserve(m, &chown));
	assert_int_equal(m->changes, 3);
	unmount(m);
}

static void a_name_outside_ends_the_adoption_of_a_linked_file(void **state)
{
	struct mounted *m = mount(*state, 1);
	const uint64_t sub = m->inos[1], file = m->inos[2];

	adopt(m, file);
	assert_true(deleg_tree_is_adopted(m->tree, file));
	change(m, &(struct command){.op = COMMAND_UNLINK,
				    .ino = sub,
				    .name = testfs_text("e")});
	assert_int_equal(compare(m), 1);
	adopt(m, file);
	assert_int_equal(compare(m), 2);
	unmount(m);
}

/* --- the outbox --- */

static struct command write_at(uint64_t ino, uint64_t offset, struct bytes data)
{
	return (struct command){.op = COMMAND_WRITE,
				.ino = ino,
				.offset = offset,
				.data = data};
}

static void add(struct outbox *outbox, struct command command, uint64_t change)
{
	const struct outchange what = {.command = &command,
				       .ts_ns = 5,
				       .change = change,
				       .raw_ns = (int64_t)change};

	assert_int_equal(outbox_add(outbox, &what), RFS_ERR_OK);
}

/* With a wrong hash, no node would keep the data. */
static void writes_with_flags_keep_them_and_get_a_hash(void **state)
{
	const struct bytes data = testfs_text("12345");
	uint8_t hash[COMMAND_HASH_BYTES];
	struct command write = write_at(7, 0, data);
	struct batch_part part;
	struct outbox outbox;
	size_t at = 0;

	(void)state;
	assert_true(outbox_init(&outbox, 1));
	write.flags = COMMAND_KILLPRIV;
	add(&outbox, write, 1);
	write.offset = 5;
	add(&outbox, write, 2);
	add(&outbox, write_at(7, 10, data), 3);
	const struct outbatch *batch = outbox_next(&outbox, true);

	assert_int_equal(batch->parts, 2);
	assert_true(batch_next((struct bytes){batch->data, batch->bytes}, &at,
			       &part));
	assert_int_equal(
		command_decode(part.image.data, part.image.bytes, &write),
		RFS_ERR_OK);
	assert_int_equal(write.flags, COMMAND_KILLPRIV);
	SHA256((const uint8_t *)"1234512345", 10, hash);
	assert_memory_equal(write.sha256, hash, sizeof(hash));
	outbox_fini(&outbox);
}

static void writes_that_follow_one_another_are_one(void **state)
{
	const struct bytes data = testfs_text("12345");
	struct outbox outbox;

	(void)state;
	assert_true(outbox_init(&outbox, 1));
	add(&outbox, write_at(7, 0, data), 1);
	add(&outbox, write_at(7, 5, data), 2);
	add(&outbox, write_at(7, 10, data), 3);
	assert_null(outbox_next(&outbox, false));
	assert_false(outbox_is_empty(&outbox));
	assert_int_equal(outbox_since(&outbox), 1);
	const struct outbatch *batch = outbox_next(&outbox, true);

	assert_int_equal(batch->parts, 1);
	assert_int_equal(batch->changes[0], 3);
	/* What comes while it is sent is another batch. */
	add(&outbox, write_at(7, 15, data), 4);
	outbox_sent(&outbox, 1);
	assert_false(outbox_is_empty(&outbox));
	add(&outbox, write_at(7, 40, data), 5);
	add(&outbox, write_at(8, 45, data), 6);
	assert_int_equal(outbox_next(&outbox, true)->parts, 3);
	outbox_sent(&outbox, 3);
	assert_true(outbox_is_empty(&outbox));
	outbox_fini(&outbox);
}

static void a_full_batch_does_not_wait(void **state)
{
	static uint8_t data[OUTBOX_WRITE_BYTES_MAX];
	struct outbox outbox;

	(void)state;
	assert_true(outbox_init(&outbox, 1));
	for (uint64_t i = 1; !outbox_has_full(&outbox); i++)
		add(&outbox, write_at(i, 0, (struct bytes){data, sizeof(data)}),
		    i);
	assert_int_equal(outbox_next(&outbox, false)->parts, 1);
	outbox_sent(&outbox, 1);
	assert_null(outbox_next(&outbox, false));
	outbox_fini(&outbox);
}

/* --- data --- */

static void old_data_makes_room_for_new(void **state)
{
	static uint8_t data[OUTBOX_WRITE_BYTES_MAX];
	struct mounted *m = mount(*state, 1);
	const size_t files = DELEG_TREE_DATA_BYTES_MAX / sizeof(data) + 5;
	char name[16];
	uint64_t since;
	size_t away = 0;

	take_numbers(m);
	const uint64_t first = m->next_ino;

	for (size_t i = 0; i < files; i++) {
		struct command command = {
			.op = COMMAND_CREATE, .ino = m->inos[0], .mode = 0644};

		(void)snprintf(name, sizeof(name), "n%zu", i);
		command.name = testfs_text(name);
		assert_int_equal(carry_out(m, &command), RFS_ERR_OK);
		command = write_at(first + i, 0,
				   (struct bytes){data, sizeof(data)});
		assert_int_equal(carry_out(m, &command), RFS_ERR_OK);
		if (i % 64 == 0)
			send(m, true);
	}
	for (size_t i = 0; i < files; i++)
		away += deleg_tree_place(m->tree, first + i, &since) ==
			DELEG_TREE_AWAY;
	assert_true(away >= 5);
	assert_true(away < files / 2);
	assert_int_equal(deleg_tree_place(m->tree, first, &since),
			 DELEG_TREE_AWAY);
	unmount(m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_was_answered_happens),
		cmocka_unit_test(writes_that_follow_one_another_are_one),
		cmocka_unit_test(writes_with_flags_keep_them_and_get_a_hash),
		cmocka_unit_test(a_full_batch_does_not_wait),
		TEST(a_new_owner_pays_for_data_that_was_cut_off),
		TEST(a_name_outside_ends_the_adoption_of_a_linked_file),
		TEST(old_data_makes_room_for_new),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
