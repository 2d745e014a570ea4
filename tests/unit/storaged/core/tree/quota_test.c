/* Quotas: what they refuse, and that they count exactly. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>

#include "common/prng.h"
#include "storaged/core/auth/acl.h"
#include "storaged/core/record/quota_usage.h"
#include "tests/unit/storaged/testfs.h"

#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, testfs_setup, testfs_teardown)
#define ROOT INODE_ROOT
#define USER 1000u
#define MANY 1500

static const uint8_t data[4096];

static enum rfs_err set(struct testfs *fs, uint32_t flags, uint64_t target,
			uint64_t bytes, uint64_t files)
{
	struct command command = {.op = COMMAND_SET_QUOTA,
				  .flags = flags,
				  .target = target,
				  .size_bytes = bytes,
				  .length = files};

	return testfs_apply(fs, &command);
}

static enum rfs_err clear(struct testfs *fs, uint32_t flags, uint64_t target)
{
	return set(fs, flags | COMMAND_QUOTA_CLEAR, target, 0, 0);
}

static uint64_t make(struct testfs *fs, enum command_op op, uint64_t parent,
		     const char *name)
{
	uint64_t ino = 0;

	assert_int_equal(testfs_make(fs, op, parent, name, 0755, &ino),
			 RFS_ERR_OK);
	return ino;
}

static enum rfs_err own(struct testfs *fs, uint64_t ino, uint32_t uid)
{
	struct command command = {.op = COMMAND_SETATTR,
				  .ino = ino,
				  .set_mask = COMMAND_SET_UID,
				  .uid = uid};

	return testfs_apply(fs, &command);
}

/* Entries without a command, until everything is counted. */
static void settle(struct testfs *fs)
{
	struct command noop = {.op = COMMAND_NOOP};

	for (int i = 0; testfs_state(fs).trash_count > 0; i++) {
		assert_true(i < 1000);
		testfs_apply(fs, &noop);
	}
}

static struct quota_usage quota_at(struct testfs *fs, uint64_t ino)
{
	struct quota_usage ledger = {0};
	struct inode inode;
	struct kv kv = testfs_begin_read(fs);

	assert_int_equal(inode_load(&kv, ino, &inode), RFS_ERR_OK);
	assert_int_equal(quota_usage_of(&kv, &inode, &ledger), RFS_ERR_OK);
	testfs_end_read(fs);
	return ledger;
}

static uint64_t bytes_of(struct kv *kv, const struct inode *inode)
{
	struct meta meta;

	assert_int_equal(meta_load(kv, &meta), RFS_ERR_OK);
	if (inode->ino >= meta.recounted_below)
		return inode->allocated_bytes;
	return inode->allocated_bytes + inode->xattr_bytes +
	       (inode_is(inode, INODE_TYPE_SYMLINK) ? inode->size_bytes : 0);
}

/* What inode records say, against what is booked. While a quota still counts, a
 * directory quota is right for the inodes that carry its number, and a user's
 * for those that were looked at. */
static void check_sums(struct testfs *fs)
{
	struct kv kv = testfs_begin_read(fs);

	for (int kind = QUOTA_USAGE_DIR; kind <= QUOTA_USAGE_USER; kind++) {
		struct quota_usage l = {.number = 0};

		while (quota_usage_seek(&kv, kind, l.number, &l) ==
		       RFS_ERR_OK) {
			uint64_t files = 0, bytes = 0;

			for (uint64_t ino = 1; ino < 2000; ino++) {
				struct inode inode;

				if (inode_load(&kv, ino, &inode) != RFS_ERR_OK)
					continue;
				if (kind == QUOTA_USAGE_DIR
					    ? inode.quota != l.number
					    : inode.uid != l.number ||
						      ino >= l.uncounted)
					continue;
				files++;
				bytes += bytes_of(&kv, &inode);
			}
			assert_int_equal(l.files, files);
			assert_int_equal(l.bytes, bytes);
			l.number++;
		}
	}
	testfs_end_read(fs);
}

/* ---- rules ----------------------------------------------------------- */

static void a_directory_holds_no_more_than_its_quota(void **state)
{
	struct testfs *fs = *state;
	uint64_t dir = make(fs, COMMAND_MKDIR, ROOT, "d");
	uint64_t deep = make(fs, COMMAND_MKDIR, dir, "deep");
	uint64_t file, ino;

	assert_int_equal(set(fs, 0, dir, 10000, 4), RFS_ERR_OK);
	settle(fs);
	file = make(fs, COMMAND_CREATE, deep, "f");
	assert_int_equal(testfs_write(fs, file, 0, data, 4096), RFS_ERR_OK);
	assert_int_equal(testfs_append(fs, file, data, 4096), RFS_ERR_OK);
	assert_int_equal(testfs_append(fs, file, data, 4096), RFS_ERR_DQUOT);
	/* Data that replaces other data, and holes, need no room. */
	assert_int_equal(testfs_write(fs, file, 4096, data, 4096), RFS_ERR_OK);
	assert_int_equal(testfs_write(fs, file, 8192, data, 1808), RFS_ERR_OK);
	assert_int_equal(testfs_write(fs, file, 8192, data, 1809),
			 RFS_ERR_DQUOT);
	assert_int_equal(testfs_truncate(fs, file, 1000000), RFS_ERR_OK);

	make(fs, COMMAND_CREATE, dir, "g");
	assert_int_equal(testfs_make(fs, COMMAND_MKDIR, deep, "h", 0755, &ino),
			 RFS_ERR_DQUOT);
	make(fs, COMMAND_CREATE, ROOT, "outside");
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, dir, "g"),
			 RFS_ERR_OK);
	make(fs, COMMAND_CREATE, dir, "g");
	check_sums(fs);
	assert_int_equal(quota_at(fs, file).files, 4);
	assert_int_equal(quota_at(fs, file).bytes, 10000);

	assert_int_equal(set(fs, 0, dir, 20000, 0), RFS_ERR_OK);
	assert_int_equal(testfs_write(fs, file, 8192, data, 4096), RFS_ERR_OK);
}

static void a_user_owns_no_more_than_the_quota(void **state)
{
	struct testfs *fs = *state;
	uint64_t old = make(fs, COMMAND_CREATE, ROOT, "old"), file;

	testfs_write(fs, old, 0, data, 1000);
	assert_int_equal(own(fs, old, USER), RFS_ERR_OK);
	assert_int_equal(set(fs, COMMAND_QUOTA_USER, USER, 2000, 2),
			 RFS_ERR_OK);
	settle(fs);
	assert_int_equal(testfs_append(fs, old, data, 1001), RFS_ERR_DQUOT);
	file = make(fs, COMMAND_CREATE, ROOT, "new");
	testfs_write(fs, file, 0, data, 1001);
	assert_int_equal(own(fs, file, USER), RFS_ERR_DQUOT);
	testfs_truncate(fs, file, 1000);
	assert_int_equal(own(fs, file, USER), RFS_ERR_OK);
	check_sums(fs);
	assert_int_equal(own(fs, file, 0), RFS_ERR_OK);
	check_sums(fs);
	assert_int_equal(clear(fs, COMMAND_QUOTA_USER, USER), RFS_ERR_OK);
	assert_int_equal(clear(fs, COMMAND_QUOTA_USER, USER), RFS_ERR_NODATA);
	assert_int_equal(testfs_append(fs, old, data, 4096), RFS_ERR_OK);
	assert_int_equal(set(fs, COMMAND_QUOTA_USER, 0, 1, 1), RFS_ERR_INVALID);
}

static void names_stay_on_their_side_of_a_border(void **state)
{
	struct testfs *fs = *state;
	uint64_t dir = make(fs, COMMAND_MKDIR, ROOT, "d");
	uint64_t tree = make(fs, COMMAND_MKDIR, ROOT, "tree");
	uint64_t file = make(fs, COMMAND_CREATE, ROOT, "f");

	make(fs, COMMAND_CREATE, tree, "x");
	make(fs, COMMAND_MKDIR, ROOT, "empty");
	testfs_write(fs, file, 0, data, 3000);
	assert_int_equal(set(fs, 0, dir, 4000, 0), RFS_ERR_OK);
	settle(fs);
	assert_int_equal(testfs_link(fs, dir, "f", file), RFS_ERR_XDEV);
	assert_int_equal(testfs_rename(fs, ROOT, "tree", dir, "tree", 0),
			 RFS_ERR_XDEV);
	assert_int_equal(testfs_rename(fs, ROOT, "empty", dir, "empty", 0),
			 RFS_ERR_OK);
	assert_int_equal(testfs_rename(fs, ROOT, "f", dir, "f", 0), RFS_ERR_OK);
	assert_int_equal(quota_at(fs, dir).bytes, 3000);
	assert_int_equal(quota_at(fs, dir).files, 3);
	file = make(fs, COMMAND_CREATE, ROOT, "g");
	testfs_write(fs, file, 0, data, 3000);
	assert_int_equal(testfs_rename(fs, ROOT, "g", dir, "g", 0),
			 RFS_ERR_DQUOT);
	assert_int_equal(testfs_rename(fs, dir, "f", ROOT, "f", 0), RFS_ERR_OK);
	assert_int_equal(quota_at(fs, dir).bytes, 0);
	/* The directory with the quota goes where it likes. */
	assert_int_equal(testfs_rename(fs, ROOT, "d", tree, "d", 0),
			 RFS_ERR_OK);
	check_sums(fs);
}

static void an_inner_quota_counts_alone_until_it_is_cleared(void **state)
{
	struct testfs *fs = *state;
	uint64_t outer = make(fs, COMMAND_MKDIR, ROOT, "o");
	uint64_t inner = make(fs, COMMAND_MKDIR, outer, "i");
	uint64_t deep = make(fs, COMMAND_MKDIR, inner, "deep");

	make(fs, COMMAND_CREATE, deep, "f");
	assert_int_equal(set(fs, 0, outer, 0, 100), RFS_ERR_OK);
	settle(fs);
	assert_int_equal(quota_at(fs, outer).files, 4);
	assert_int_equal(set(fs, 0, inner, 0, 100), RFS_ERR_OK);
	settle(fs);
	assert_int_equal(quota_at(fs, outer).files, 1);
	assert_int_equal(quota_at(fs, deep).files, 3);
	assert_int_equal(clear(fs, 0, inner), RFS_ERR_OK);
	settle(fs);
	assert_int_equal(quota_at(fs, deep).files, 4);
	assert_int_equal(clear(fs, 0, inner), RFS_ERR_NODATA);
	check_sums(fs);
	assert_int_equal(clear(fs, 0, outer), RFS_ERR_OK);
	make(fs, COMMAND_CREATE, deep, "g");
	/* A removed directory takes its quota along. */
	assert_int_equal(set(fs, 0, make(fs, COMMAND_MKDIR, ROOT, "r"), 1, 1),
			 RFS_ERR_OK);
	assert_int_equal(testfs_remove(fs, COMMAND_RMDIR, ROOT, "r"),
			 RFS_ERR_OK);
	settle(fs);
	check_sums(fs);
}

static void an_existing_tree_is_counted_in_steps(void **state)
{
	struct testfs *fs = *state;
	uint64_t dir = make(fs, COMMAND_MKDIR, ROOT, "d"), sub = dir;
	size_t most = 0;
	char name[16];

	for (int i = 0; i < 900; i++) {
		snprintf(name, sizeof(name), "%d", i);
		if (i % 100 == 0)
			sub = make(fs, COMMAND_MKDIR, dir, name);
		else
			make(fs, COMMAND_CREATE, sub, name);
	}
	assert_int_equal(set(fs, 0, dir, 0, 10000), RFS_ERR_OK);
	while (testfs_state(fs).trash_count > 0) {
		struct command noop = {.op = COMMAND_NOOP};

		testfs_apply(fs, &noop);
		most = fs->writes > most ? fs->writes : most;
		check_sums(fs);
	}
	assert_int_equal(quota_at(fs, sub).files, 901);
	/* Two bookings and the inode for each name, for both states. */
	assert_true(most < 2 * 6 * 256);
}

/* More files than one entry counts. Returns the last. */
static uint64_t make_many(struct testfs *fs, uint64_t dir)
{
	uint64_t file = 0;
	char name[16];

	for (int i = 0; i < MANY; i++) {
		snprintf(name, sizeof(name), "%d", i);
		file = make(fs, COMMAND_CREATE, dir, name);
	}
	return file;
}

static void a_large_directory_is_counted_in_steps(void **state)
{
	struct testfs *fs = *state;
	struct command noop = {.op = COMMAND_NOOP};
	uint64_t dir = make(fs, COMMAND_MKDIR, ROOT, "d");

	make_many(fs, dir);
	assert_int_equal(set(fs, 0, dir, 0, 10000), RFS_ERR_OK);
	testfs_apply(fs, &noop);
	assert_in_range(quota_at(fs, dir).files, 2, MANY - 1);
	settle(fs);
	assert_int_equal(quota_at(fs, dir).files, MANY + 1);
}

static void a_file_that_changes_during_the_count_counts_once(void **state)
{
	struct testfs *fs = *state;
	uint64_t last = make_many(fs, ROOT);

	assert_int_equal(set(fs, COMMAND_QUOTA_USER, USER, 2000, 2),
			 RFS_ERR_OK);
	assert_int_equal(own(fs, last, USER), RFS_ERR_OK);
	assert_true(testfs_state(fs).trash_count > 0);
	settle(fs);
	check_sums(fs);
}

/* ---- attributes ------------------------------------------------------ */

static void adopt_bounds(struct testfs *fs)
{
	struct command command = {.op = COMMAND_ADOPT_BOUNDS};

	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
}

/* The name has 6 bytes. */
static enum rfs_err set_xattr(struct testfs *fs, uint64_t ino, size_t bytes)
{
	struct command command = {.op = COMMAND_SETXATTR,
				  .ino = ino,
				  .name = testfs_text("user.a"),
				  .data = {data, bytes}};

	return testfs_apply(fs, &command);
}

static void attributes_and_link_targets_count(void **state)
{
	struct testfs *fs = *state;
	uint64_t dir = make(fs, COMMAND_MKDIR, ROOT, "d"), file;

	adopt_bounds(fs);
	set(fs, 0, dir, 1000, 0);
	file = make(fs, COMMAND_CREATE, dir, "f");
	assert_int_equal(set_xattr(fs, file, 995), RFS_ERR_DQUOT);
	assert_int_equal(set_xattr(fs, file, 994), RFS_ERR_OK);
	assert_int_equal(testfs_append(fs, file, data, 1), RFS_ERR_DQUOT);
	assert_int_equal(set_xattr(fs, file, 990), RFS_ERR_OK);
	assert_int_equal(testfs_symlink(fs, dir, "l", "1234"), RFS_ERR_OK);
	assert_int_equal(testfs_symlink(fs, dir, "m", "1"), RFS_ERR_DQUOT);

	/* They go with their inode to another owner or directory. */
	set(fs, COMMAND_QUOTA_USER, USER, 995, 0);
	assert_int_equal(own(fs, file, USER), RFS_ERR_DQUOT);
	set_xattr(fs, make(fs, COMMAND_CREATE, ROOT, "g"), 0);
	assert_int_equal(testfs_rename(fs, ROOT, "g", dir, "g", 0),
			 RFS_ERR_DQUOT);
	testfs_remove(fs, COMMAND_UNLINK, dir, "f");
	assert_int_equal(quota_at(fs, dir).bytes, 4);
}

static void inherited_acls_need_room(void **state)
{
	struct testfs *fs = *state;
	const struct acl acl = {.count = 4,
				.entries = {{.tag = ACL_OWNER},
					    {.tag = ACL_OWNING_GROUP},
					    {.tag = ACL_MASK},
					    {.tag = ACL_OTHER}}};
	uint8_t image[ACL_IMAGE_MAX_BYTES];
	struct command command = {.op = COMMAND_SET_ACL,
				  .ino = ROOT,
				  .name = testfs_text(ACL_DEFAULT_NAME),
				  .data = {image, acl_encode(&acl, image)}};
	const uint64_t of_default = 24 + 36, of_access = 23 + 36;

	adopt_bounds(fs);
	set(fs, 0, ROOT, of_default - 1, 0);
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_DQUOT);
	set(fs, 0, ROOT, of_default + of_access, 0);
	command.seq = 0;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(testfs_make(fs, COMMAND_MKDIR, ROOT, "d", 0755, NULL),
			 RFS_ERR_DQUOT);
	make(fs, COMMAND_CREATE, ROOT, "f");
	assert_true(fs->result.attr.traits & INODE_HAS_ACL);
	assert_int_equal(testfs_make(fs, COMMAND_CREATE, ROOT, "g", 0644, NULL),
			 RFS_ERR_DQUOT);
}

static void quotas_of_earlier_releases_are_counted_again(void **state)
{
	struct testfs *fs = *state;
	uint64_t dir = make(fs, COMMAND_MKDIR, ROOT, "d");
	uint64_t last = make_many(fs, dir), first = dir + 1;

	set(fs, 0, dir, 100, 0);
	set(fs, COMMAND_QUOTA_USER, USER, 100, 0);
	for (uint64_t ino = first; ino <= last; ino += 100) {
		own(fs, ino, USER);
		assert_int_equal(set_xattr(fs, ino, 994), RFS_ERR_OK);
	}
	set_xattr(fs, last, 994);
	settle(fs);
	assert_int_equal(quota_at(fs, dir).bytes, 0);

	/* One inode that the recount has passed, and two ahead of it. */
	adopt_bounds(fs);
	assert_int_equal(set_xattr(fs, first, 494), RFS_ERR_OK);
	assert_int_equal(set_xattr(fs, last, 494), RFS_ERR_OK);
	assert_int_equal(testfs_remove(fs, COMMAND_UNLINK, dir, "1400"),
			 RFS_ERR_OK);
	assert_true(testfs_state(fs).trash_count > 0);
	check_sums(fs);
	settle(fs);
	check_sums(fs);
	assert_int_equal(quota_at(fs, dir).bytes, 14000);
}

/* ---- removed files --------------------------------------------------- */

struct removal {
	uint64_t keeper;
	uint64_t removed;
	struct command write; /* fits only without the removed file */
};

static struct removal remove_under_a_mount(struct testfs *fs, uint32_t flags)
{
	struct command open = {.op = COMMAND_OPEN_KEEPER,
			       .lease_ns = INT64_MAX};
	struct removal r = {
		.write = {.op = COMMAND_WRITE, .data = {data, 3000}}};

	adopt_bounds(fs);
	testfs_apply(fs, &open);
	r.keeper = fs->result.value;
	set(fs, flags, flags ? USER : ROOT, 4000, 0);
	r.removed = make(fs, COMMAND_CREATE, ROOT, "f");
	own(fs, r.removed, USER);
	testfs_write(fs, r.removed, 0, data, 3000);
	testfs_remove(fs, COMMAND_UNLINK, ROOT, "f");
	r.write.ino = make(fs, COMMAND_CREATE, ROOT, "f");
	own(fs, r.write.ino, USER);
	testfs_sha256(data, 3000, r.write.sha256);
	assert_int_equal(testfs_write(fs, r.write.ino, 0, data, 4001),
			 RFS_ERR_DQUOT);
	assert_int_equal(testfs_apply(fs, &r.write), RFS_ERR_HELD);
	assert_int_equal(fs->result.wait, MACHINE_WAIT_ROOM);
	return r;
}

static void as_keeper(struct testfs *fs, const struct removal *r,
		      enum command_op op)
{
	struct command command = {.op = op,
				  .session = r->keeper,
				  .ino = r->removed,
				  .target = fs->index};

	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
}

static void a_write_waits_for_the_room_of_a_removed_file(void **state)
{
	(void)state;
	for (uint32_t flags = 0; flags <= COMMAND_QUOTA_USER; flags++) {
		struct testfs *fs = testfs_new();
		struct removal r = remove_under_a_mount(fs, flags);

		as_keeper(fs, &r, COMMAND_SETTLE);
		assert_int_equal(testfs_apply(fs, &r.write), RFS_ERR_OK);
		assert_int_equal(testfs_append(fs, r.write.ino, data, 1001),
				 RFS_ERR_DQUOT);
		testfs_free(fs);
	}
}

static void a_removed_file_that_is_open_keeps_its_room(void **state)
{
	struct testfs *fs = *state;
	struct removal r = remove_under_a_mount(fs, 0);

	as_keeper(fs, &r, COMMAND_OPEN);
	assert_int_equal(testfs_apply(fs, &r.write), RFS_ERR_DQUOT);
	as_keeper(fs, &r, COMMAND_RELEASE);
	r.write.seq = 0;
	assert_int_equal(testfs_apply(fs, &r.write), RFS_ERR_HELD);
	as_keeper(fs, &r, COMMAND_SETTLE);
	assert_int_equal(testfs_apply(fs, &r.write), RFS_ERR_OK);
}

static void a_mount_that_never_settles_ends_the_wait(void **state)
{
	struct testfs *fs = *state;
	struct removal r = remove_under_a_mount(fs, 0);

	fs->ts_ns += QUOTA_USAGE_PATIENCE_NS;
	assert_int_equal(testfs_apply(fs, &r.write), RFS_ERR_DQUOT);
}

static void a_new_file_waits_for_a_removed_one(void **state)
{
	struct testfs *fs = *state;
	struct removal r = remove_under_a_mount(fs, 0);

	set(fs, 0, ROOT, 0, 3);
	assert_int_equal(testfs_make(fs, COMMAND_CREATE, ROOT, "g", 0644, NULL),
			 RFS_ERR_HELD);
	as_keeper(fs, &r, COMMAND_SETTLE);
	make(fs, COMMAND_CREATE, ROOT, "g");
}

/* ---- against a model ------------------------------------------------- */

/* The tree as the file system shows it: count what lies below a directory, but
 * not what is below others with a quota. */
struct sum {
	struct kv *kv;
	uint64_t number;
	uint64_t files;
	uint64_t bytes;
	uint64_t dirs[600];
	uint32_t dir_count;
};

static bool add_name(void *ctx, const struct query_name *name)
{
	struct sum *sum = ctx;

	sum->dirs[sum->dir_count++] = name->ino;
	return sum->dir_count < 600;
}

static void add_tree(struct sum *sum, uint64_t top)
{
	bool end;

	sum->dirs[sum->dir_count++] = top;
	while (sum->dir_count > 0) {
		uint64_t ino = sum->dirs[--sum->dir_count];
		struct quota_usage ledger;
		struct inode inode;

		assert_int_equal(inode_load(sum->kv, ino, &inode), RFS_ERR_OK);
		if (ino != top && inode_is(&inode, INODE_TYPE_DIR) &&
		    quota_usage_of(sum->kv, &inode, &ledger) == RFS_ERR_OK &&
		    ledger.ino == ino)
			continue;
		sum->files++;
		sum->bytes += bytes_of(sum->kv, &inode);
		if (inode_is(&inode, INODE_TYPE_DIR))
			assert_int_equal(query_readdir(sum->kv, ino, 0,
						       add_name, sum, &end),
					 RFS_ERR_OK);
	}
}

static void check_trees(struct testfs *fs)
{
	struct kv kv = testfs_begin_read(fs);
	struct quota_usage l = {.number = 0};

	while (quota_usage_seek(&kv, QUOTA_USAGE_DIR, l.number, &l) ==
	       RFS_ERR_OK) {
		struct sum sum = {.kv = &kv};

		assert_false(quota_usage_is_counting(&l));
		add_tree(&sum, l.ino);
		assert_int_equal(l.files, sum.files);
		assert_int_equal(l.bytes, sum.bytes);
		l.number++;
	}
	testfs_end_read(fs);
}

#define DIRS 12

struct play {
	struct testfs *fs;
	struct prng prng;
	uint64_t dirs[DIRS]; /* 0: removed */
};

static uint32_t draw(struct play *play, uint32_t below)
{
	return (uint32_t)prng_below(&play->prng, below);
}

static uint64_t any_dir(struct play *play)
{
	uint64_t dir = play->dirs[draw(play, DIRS)];

	return dir ? dir : ROOT;
}

static void change_file(struct play *play, uint64_t dir, const char *name)
{
	struct testfs *fs = play->fs;
	struct inode inode;

	if (testfs_lookup(fs, dir, name, &inode) != RFS_ERR_OK)
		return;
	if (inode_is(&inode, INODE_TYPE_DIR))
		return;
	switch (draw(play, 5)) {
	case 4:
		set_xattr(fs, inode.ino, draw(play, 2000));
		return;
	case 0:
		testfs_truncate(fs, inode.ino, draw(play, 3000));
		return;
	case 1:
		own(fs, inode.ino, USER + draw(play, 2));
		return;
	default:
		testfs_write(fs, inode.ino, draw(play, 5000), data,
			     1 + draw(play, 4000));
	}
}

static void step(struct play *play)
{
	struct testfs *fs = play->fs;
	uint64_t dir = any_dir(play);
	uint32_t slot = draw(play, DIRS);
	char name[4] = {(char)('a' + draw(play, 6)), '\0'};
	char other[4] = {(char)('a' + draw(play, 6)), '\0'};
	char sub[4] = {'D', (char)('a' + slot), '\0'};
	uint64_t ino;

	switch (draw(play, 12)) {
	case 0:
		if (!play->dirs[slot] &&
		    testfs_make(fs, COMMAND_MKDIR, dir, sub, 0755, &ino) ==
			    RFS_ERR_OK)
			play->dirs[slot] = ino;
		return;
	case 1:
		if (testfs_remove(fs, COMMAND_RMDIR, dir, sub) == RFS_ERR_OK)
			play->dirs[slot] = 0;
		return;
	case 2:
		testfs_rename(fs, dir, sub, any_dir(play), sub, 0);
		return;
	case 3:
		testfs_rename(fs, dir, name, any_dir(play), other,
			      draw(play, 3) ? 0 : COMMAND_EXCHANGE);
		return;
	case 4:
		set(fs, 0, dir, draw(play, 2) ? 0 : 20000, draw(play, 40));
		return;
	case 5:
		clear(fs, 0, dir);
		return;
	case 6:
		set(fs,
		    draw(play, 3) ? COMMAND_QUOTA_USER
				  : COMMAND_QUOTA_USER | COMMAND_QUOTA_CLEAR,
		    USER + draw(play, 2), draw(play, 30000), 0);
		return;
	case 7:
		testfs_remove(fs, COMMAND_UNLINK, dir, name);
		return;
	case 8:
	case 9:
		testfs_make(fs, COMMAND_CREATE, dir, name, 0644, &ino);
		return;
	default:
		change_file(play, dir, name);
	}
}

static void sums_are_exact_whatever_happens(void **state)
{
	const char *seed = getenv("RAFTFS_SEED");
	uint64_t first = seed ? strtoull(seed, NULL, 10) : 1;

	(void)state;
	for (uint64_t n = first; n < first + (seed ? 1 : 8); n++) {
		struct play play = {.fs = testfs_new()};

		prng_seed(&play.prng, n);
		for (int i = 0; i < 400; i++) {
			if (i == (int)(n % 4) * 110)
				adopt_bounds(play.fs);
			step(&play);
			check_sums(play.fs);
			if (i % 50 == 49) {
				settle(play.fs);
				check_trees(play.fs);
			}
		}
		testfs_free(play.fs);
	}
}

static void one_limit_changes_alone(void **state)
{
	const uint32_t bytes = COMMAND_QUOTA_KEEP_BYTES;
	const uint32_t files = COMMAND_QUOTA_KEEP_FILES;
	const uint32_t user = COMMAND_QUOTA_USER;
	struct testfs *fs = *state;
	const uint64_t dir = make(fs, COMMAND_MKDIR, ROOT, "dir");

	assert_int_equal(set(fs, bytes, dir, 0, 0), RFS_ERR_NODATA);
	assert_int_equal(set(fs, files, dir, 500, 0), RFS_ERR_OK);
	assert_int_equal(set(fs, bytes, dir, 0, 7), RFS_ERR_OK);
	assert_int_equal(quota_at(fs, dir).bytes_max, 500);
	assert_int_equal(set(fs, files, dir, 0, 0), RFS_ERR_OK);
	assert_int_equal(quota_at(fs, dir).bytes_max, 0);
	assert_int_equal(quota_at(fs, dir).files_max, 7);
	assert_int_equal(set(fs, bytes, dir, 0, 0), RFS_ERR_OK);
	assert_int_equal(clear(fs, 0, dir), RFS_ERR_NODATA);

	assert_int_equal(set(fs, user, USER, 500, 7), RFS_ERR_OK);
	assert_int_equal(set(fs, user | bytes, USER, 0, 0), RFS_ERR_OK);
	assert_int_equal(set(fs, user | files, USER, 0, 0), RFS_ERR_OK);
	assert_int_equal(clear(fs, user, USER), RFS_ERR_NODATA);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(one_limit_changes_alone),
		TEST(a_directory_holds_no_more_than_its_quota),
		TEST(a_user_owns_no_more_than_the_quota),
		TEST(names_stay_on_their_side_of_a_border),
		TEST(an_inner_quota_counts_alone_until_it_is_cleared),
		TEST(an_existing_tree_is_counted_in_steps),
		TEST(a_large_directory_is_counted_in_steps),
		TEST(a_file_that_changes_during_the_count_counts_once),
		TEST(attributes_and_link_targets_count),
		TEST(inherited_acls_need_room),
		TEST(quotas_of_earlier_releases_are_counted_again),
		cmocka_unit_test(a_write_waits_for_the_room_of_a_removed_file),
		TEST(a_removed_file_that_is_open_keeps_its_room),
		TEST(a_mount_that_never_settles_ends_the_wait),
		TEST(a_new_file_waits_for_a_removed_one),
		cmocka_unit_test(sums_are_exact_whatever_happens),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
