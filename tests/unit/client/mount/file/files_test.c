/* Open inodes of a mount: shared, written back in time, kept while open. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/mount/file/files.h"
#include "tests/unit/client/fake_tree.h"

static const struct raftfs_who root = {0, 0};
static struct inodes inodes;

struct scene {
	struct tree tree;
	struct fake_server fake;
	struct raftfs *fs;
	struct files files;
	uint64_t ino;
};

static int set_up(void **state)
{
	struct scene *scene = calloc(1, sizeof(*scene));
	const struct raftfs_new as = {.mode = 0644};
	struct raftfs_attr attr;

	tree_init(&scene->tree);
	fake_start(&scene->fake, tree_answer, &scene->tree);
	if (raftfs_open(scene->fake.path, &scene->fs) != RFS_ERR_OK ||
	    raftfs_create(scene->fs, 1, "f", &as, &attr) != RFS_ERR_OK)
		return -1;
	scene->ino = attr.ino;
	inodes_init(&inodes);
	files_init(&scene->files, &inodes);
	if (!inodes_count(&inodes, scene->ino, false, RAFTFS_ROOT_INO))
		return -1;
	*state = scene;
	return 0;
}

static int tear_down(void **state)
{
	struct scene *scene = *state;

	/* The write-back thread may have been at a file when it was closed. */
	(void)files_drain_all(&scene->files, scene->fs);
	assert_int_equal(scene->files.count, 0);
	files_fini(&scene->files);
	inodes_fini(&inodes);
	raftfs_close(scene->fs);
	fake_stop(&scene->fake);
	tree_fini(&scene->tree);
	free(scene);
	return 0;
}

static enum rfs_err put_at(struct scene *scene, struct handle *handle,
			   uint64_t offset, const char *text)
{
	const struct write_cache_write write = {
		.who = root,
		.offset = offset,
		.data = text,
		.bytes = strlen(text),
	};

	return files_write(&scene->files, scene->fs, handle, getpid(), &write);
}

static void put(struct scene *scene, struct handle *handle, const char *text)
{
	assert_int_equal(put_at(scene, handle, 0, text), RFS_ERR_OK);
}

static struct handle *open_file(struct scene *scene)
{
	struct handle *handle =
		files_open(&scene->files, scene->fs, scene->ino, 0);

	assert_non_null(handle);
	return handle;
}

static void all_handles_of_an_inode_share_one_file(void **state)
{
	struct scene *s = *state;
	struct handle *a = open_file(s);
	struct handle *b = open_file(s);
	/* The same bucket, another inode. */
	struct handle *c = files_open(&s->files, s->fs, s->ino + 1024, 0);

	assert_ptr_not_equal(a, b);
	assert_ptr_equal(a->file, b->file);
	assert_ptr_not_equal(a->file, c->file);
	assert_int_equal(s->files.count, 2);
	files_close(&s->files, s->fs, a);
	assert_int_equal(s->files.count, 2);
	files_close(&s->files, s->fs, b);
	files_close(&s->files, s->fs, c);
}

static void a_look_writes_what_waits(void **state)
{
	struct scene *s = *state;
	struct handle *file = open_file(s);

	put(s, file, "abc");
	assert_int_equal(files_show(&s->files, s->fs, s->ino + 1), RFS_ERR_OK);
	assert_int_equal(s->tree.writes, 0);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(files_show(&s->files, s->fs, s->ino),
				 RFS_ERR_OK);
		assert_int_equal(s->tree.writes, 1);
	}
	files_close(&s->files, s->fs, file);
}

static void closing_writes_what_waits(void **state)
{
	struct scene *s = *state;
	struct handle *file = open_file(s);

	put(s, file, "abc");
	files_close(&s->files, s->fs, file);
	assert_int_equal(s->tree.writes, 1);
	assert_int_equal(s->tree.inode[s->ino].size, 3);
}

/* Change the mode while data waits. Returns whether one request did both. */
static bool set_mode(struct scene *s, enum rfs_err expected)
{
	const struct change_set set = {
		.who = root,
		.want = {.mode = 0600},
		.set = RAFTFS_SET_MODE,
	};
	struct raftfs_attr attr;
	bool done;

	assert_int_equal(
		files_set(&s->files, s->fs, s->ino, &set, &attr, &done),
		expected);
	if (done && expected == RFS_ERR_OK) {
		assert_int_equal(attr.mode & 07777, 0600);
		assert_int_equal(attr.size, s->tree.inode[s->ino].size);
	}
	return done;
}

static void attributes_go_with_what_waits(void **state)
{
	struct scene *s = *state;
	struct handle *file = open_file(s);
	const int before = s->tree.requests;

	put(s, file, "abc");
	assert_true(set_mode(s, RFS_ERR_OK));
	assert_int_equal(s->tree.requests, before + 1);
	assert_int_equal(s->tree.inode[s->ino].size, 3);
	/* Nothing waits any more. */
	assert_false(set_mode(s, RFS_ERR_OK));
	files_close(&s->files, s->fs, file);
	assert_int_equal(s->tree.requests, before + 1);
	assert_false(set_mode(s, RFS_ERR_OK));
}

static void after_a_refusal_the_data_goes_first(void **state)
{
	struct scene *s = *state;
	struct handle *file = open_file(s);

	s->tree.cannot_deposit = true;
	put(s, file, "abc");
	assert_false(set_mode(s, RFS_ERR_OK));
	assert_int_equal(s->tree.setattrs, 0);
	assert_int_equal(s->tree.inode[s->ino].size, 3);
	files_close(&s->files, s->fs, file);
}

static void data_that_fails_with_attributes_is_reported(void **state)
{
	struct scene *s = *state;
	struct handle *file = open_file(s);

	s->tree.refuse_writes = RFS_ERR_NOSPC;
	put(s, file, "abc");
	assert_false(set_mode(s, RFS_ERR_NOSPC));
	assert_int_equal(s->tree.setattrs, 0);
	assert_int_equal(stops_rely_on(&s->files.stops, s->ino), RFS_ERR_NOSPC);
	files_close(&s->files, s->fs, file);
}

static bool stops_mount(struct scene *s, enum rfs_err refusal, uint64_t fence)
{
	struct handle *file = open_file(s);
	const struct write_cache_write write = {
		.who = root, .session = fence, .data = "abc", .bytes = 3};

	s->files.stops_mount = true;
	s->tree.refuse_writes = refusal;
	assert_int_equal(files_write(&s->files, s->fs, file, getpid(), &write),
			 RFS_ERR_OK);
	assert_int_equal(files_drain(&s->files, s->fs, s->ino), refusal);
	assert_int_not_equal(stops_rely_on(&s->files.stops, s->ino),
			     RFS_ERR_OK);
	stops_emptied(&s->files.stops, s->ino);
	files_close(&s->files, s->fs, file);
	return owner_is_stopped(&s->fs->shared->owner);
}

static void a_refusal_stops_its_file_and_a_fence_stops_the_mount(void **state)
{
	static const enum rfs_err refusals[] = {
		RFS_ERR_NOSPC, RFS_ERR_DQUOT, RFS_ERR_ACCESS, RFS_ERR_PERM,
		RFS_ERR_NOENT, RFS_ERR_FBIG,  RFS_ERR_IO};
	static struct ownership ownership;
	struct scene *s = *state;

	s->fs->shared->owner.state = &ownership;
	s->fs->shared->owner.channel = &s->fs->shared->channel;
	for (size_t i = 0; i < sizeof(refusals) / sizeof(*refusals); i++)
		assert_false(stops_mount(s, refusals[i], 0));
	assert_true(stops_mount(s, RFS_ERR_IO, UINT32_MAX));
}

static void only_an_open_inode_is_pinned_and_only_once(void **state)
{
	struct scene *s = *state;

	assert_int_equal(files_pin(&s->files, s->fs, s->ino), RFS_ERR_OK);
	assert_int_equal(s->tree.pins, 0);
	struct handle *a = open_file(s);
	struct handle *b = open_file(s);

	assert_int_equal(files_pin(&s->files, s->fs, s->ino), RFS_ERR_OK);
	assert_int_equal(files_pin(&s->files, s->fs, s->ino), RFS_ERR_OK);
	assert_int_equal(s->tree.pins, 1);
	files_close(&s->files, s->fs, a);
	assert_int_equal(s->tree.pins, 1);
	files_close(&s->files, s->fs, b);
	assert_int_equal(s->tree.pins, 0);
}

static void the_end_of_the_mount_writes_everything(void **state)
{
	struct scene *s = *state;
	struct handle *file = open_file(s);

	put(s, file, "abc");
	assert_int_equal(files_drain_all(&s->files, s->fs), 0);
	assert_int_equal(s->tree.writes, 1);
	files_close(&s->files, s->fs, file);
}

static void the_end_of_the_mount_does_not_wait_for_ever(void **state)
{
	struct scene *s = *state;
	struct handle *handles[3];

	/* Nothing is written before the end. */
	flush_queue_stop(&s->files.flushes, FLUSH_DATA);
	for (int i = 0; i < 3; i++) {
		const struct raftfs_new as = {.mode = 0644};
		const char name[] = {(char)('a' + i), '\0'};
		struct raftfs_attr attr;

		assert_int_equal(raftfs_create(s->fs, 1, name, &as, &attr),
				 RFS_ERR_OK);
		handles[i] = files_open(&s->files, s->fs, attr.ino, 0);
		put(s, handles[i], "abc");
	}
	raftfs_set_timeout(s->fs, 100 * 1000 * 1000);
	s->tree.hold_writes = true;
	assert_int_equal(files_drain_all(&s->files, s->fs), 3);
	s->tree.hold_writes = false;
	for (int i = 0; i < 3; i++)
		files_close(&s->files, s->fs, handles[i]);
}

static void await_writes(struct scene *s, int count)
{
	while (s->tree.writes < count)
		usleep(1000);
}

static void data_is_written_back_though_nobody_asks(void **state)
{
	struct scene *s = *state;
	struct handle *file = open_file(s);

	for (int i = 0; i < 2; i++) {
		put(s, file, "abc");
		await_writes(s, i + 1);
		while (file->file->flush.is_queued ||
		       files_has_dirty(&s->files, s->ino))
			usleep(1000);
	}
	assert_int_equal(s->tree.writes, 2);
	files_close(&s->files, s->fs, file);
}

static void a_steady_writer_does_not_put_off_the_write_back(void **state)
{
	struct scene *s = *state;
	struct handle *file = open_file(s);

	for (uint64_t i = 0; s->tree.writes < 2; i++) {
		assert_int_equal(put_at(s, file, i, "x"), RFS_ERR_OK);
		usleep(1000);
	}
	files_close(&s->files, s->fs, file);
}

static void a_failure_nobody_was_told_of_waits_for_the_next_open(void **state)
{
	struct scene *s = *state;
	struct handle *file = open_file(s);

	s->tree.refuse_writes = RFS_ERR_NOSPC;
	put(s, file, "abc");
	files_close(&s->files, s->fs, file);
	for (int i = 0; i < 2; i++) {
		struct mountstate_open open = {.ino = s->ino,
					       .opener = getpid()};

		stops_open(&s->files.stops, &open);
		assert_int_equal(stops_check(&s->files.stops, &open, LOSS_USE,
					     getpid(), 0),
				 i == 0 ? RFS_ERR_NOSPC : RFS_ERR_OK);
	}
}

int main(void)
{
#define IN_SCENE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		IN_SCENE(all_handles_of_an_inode_share_one_file),
		IN_SCENE(a_look_writes_what_waits),
		IN_SCENE(closing_writes_what_waits),
		IN_SCENE(attributes_go_with_what_waits),
		IN_SCENE(after_a_refusal_the_data_goes_first),
		IN_SCENE(data_that_fails_with_attributes_is_reported),
		IN_SCENE(a_refusal_stops_its_file_and_a_fence_stops_the_mount),
		IN_SCENE(only_an_open_inode_is_pinned_and_only_once),
		IN_SCENE(the_end_of_the_mount_writes_everything),
		IN_SCENE(the_end_of_the_mount_does_not_wait_for_ever),
		IN_SCENE(data_is_written_back_though_nobody_asks),
		IN_SCENE(a_steady_writer_does_not_put_off_the_write_back),
		IN_SCENE(a_failure_nobody_was_told_of_waits_for_the_next_open),
	};

	if (mountstate_create() != RFS_ERR_OK)
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
