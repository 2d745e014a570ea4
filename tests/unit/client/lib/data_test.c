/* File contents through libraftfs: cut at windows, joined at reading. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "client/lib/raftfs.h"
#include "client/lib/window.h"
#include "tests/unit/client/fake_tree.h"

#define BIG (5u * 1024 * 1024 + 12345)

static const struct raftfs_who root = {0, 0};

struct scene {
	struct tree tree;
	struct fake_server fake;
	struct raftfs *fs;
	uint64_t ino;
	uint8_t *bytes;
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
	scene->bytes = malloc(BIG);
	for (size_t i = 0; i < BIG; i++)
		scene->bytes[i] = (uint8_t)(i * 31 + i / 4096);
	*state = scene;
	return 0;
}

static int tear_down(void **state)
{
	struct scene *scene = *state;

	raftfs_close(scene->fs);
	fake_stop(&scene->fake);
	tree_fini(&scene->tree);
	free(scene->bytes);
	free(scene);
	return 0;
}

static void a_large_write_is_cut_at_windows_and_reads_back(void **state)
{
	struct scene *scene = *state;
	uint8_t *back = malloc(BIG + 10);
	size_t got;

	assert_int_equal(raftfs_write(scene->fs, root, scene->ino, 1000,
				      scene->bytes, BIG),
			 RFS_ERR_OK);
	assert_int_equal(scene->tree.writes, 6);
	assert_false(scene->tree.crossed_window);
	assert_int_equal(
		raftfs_read(scene->fs, scene->ino, 1000, back, BIG + 10, &got),
		RFS_ERR_OK);
	assert_int_equal(got, BIG);
	assert_memory_equal(back, scene->bytes, BIG);
	free(back);
}

static void a_large_write_tells_the_node_when_it_waits(void **state)
{
	struct scene *scene = *state;

	scene->tree.holds_streams = true;
	assert_int_equal(
		raftfs_write(scene->fs, root, scene->ino, 0, scene->bytes, BIG),
		RFS_ERR_OK);
	assert_int_equal(scene->tree.held_count, BIG / RAFTFS_WINDOW_BYTES);
}

static void only_large_data_comes_in_the_spare(void **state)
{
	struct scene *scene = *state;
	struct link_buffer spare = {NULL, 0};
	uint8_t *back = malloc(RAFTFS_WINDOW_BYTES);
	const size_t sizes[] = {100, RAFTFS_WINDOW_BYTES, 100000, 4096};

	assert_int_equal(
		raftfs_write(scene->fs, root, scene->ino, 0, scene->bytes, BIG),
		RFS_ERR_OK);
	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		const struct window_room room = {back, sizes[i], &spare};
		const size_t offset = i * RAFTFS_WINDOW_BYTES;
		struct window_answer answer;
		struct raftfs_attr attr;

		assert_int_equal(window_read(scene->fs, scene->ino, offset,
					     room, 0, &answer),
				 RFS_ERR_OK);
		/* The link receives again meanwhile. */
		assert_int_equal(raftfs_getattr(scene->fs, scene->ino, &attr),
				 RFS_ERR_OK);
		assert_int_equal(answer.got, sizes[i]);
		assert_int_equal(answer.data == back, sizes[i] <= 4096);
		assert_memory_equal(answer.data, scene->bytes + offset,
				    sizes[i]);
	}
	free(spare.data);
	free(back);
}

static void reading_at_the_end_gives_nothing(void **state)
{
	struct scene *scene = *state;
	uint8_t byte;
	size_t got = 7;

	assert_int_equal(raftfs_read(scene->fs, scene->ino, 99, &byte, 1, &got),
			 RFS_ERR_OK);
	assert_int_equal(got, 0);
}

static void one_refused_piece_fails_the_whole_write(void **state)
{
	struct scene *scene = *state;

	scene->tree.refuse_writes = RFS_ERR_NOSPC;
	assert_int_equal(
		raftfs_write(scene->fs, root, scene->ino, 0, scene->bytes, BIG),
		RFS_ERR_NOSPC);
}

static void appends_land_one_after_the_other(void **state)
{
	struct scene *scene = *state;
	uint8_t back[10];
	size_t got;

	assert_int_equal(raftfs_append(scene->fs, root, scene->ino, "abc", 3),
			 RFS_ERR_OK);
	assert_int_equal(raftfs_append(scene->fs, root, scene->ino, "def", 3),
			 RFS_ERR_OK);
	assert_int_equal(raftfs_read(scene->fs, scene->ino, 0, back, 10, &got),
			 RFS_ERR_OK);
	assert_int_equal(got, 6);
	assert_memory_equal(back, "abcdef", 6);
}

static void a_large_append_is_one_step(void **state)
{
	struct scene *scene = *state;
	uint8_t *back = malloc(BIG + 3);
	size_t got;

	assert_int_equal(raftfs_append(scene->fs, root, scene->ino, "abc", 3),
			 RFS_ERR_OK);
	assert_int_equal(
		raftfs_append(scene->fs, root, scene->ino, scene->bytes, BIG),
		RFS_ERR_OK);
	assert_int_equal(scene->tree.writes, 2);
	assert_int_equal(
		raftfs_read(scene->fs, scene->ino, 0, back, BIG + 3, &got),
		RFS_ERR_OK);
	assert_int_equal(got, BIG + 3);
	assert_memory_equal(back + 3, scene->bytes, BIG);
	assert_int_equal(raftfs_append(scene->fs, root, scene->ino,
				       scene->bytes,
				       (size_t)RAFTFS_APPEND_BYTES_MAX + 1),
			 RFS_ERR_FBIG);
	free(back);
}

int main(void)
{
#define IN_SCENE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		IN_SCENE(a_large_write_is_cut_at_windows_and_reads_back),
		IN_SCENE(a_large_write_tells_the_node_when_it_waits),
		IN_SCENE(only_large_data_comes_in_the_spare),
		IN_SCENE(reading_at_the_end_gives_nothing),
		IN_SCENE(one_refused_piece_fails_the_whole_write),
		IN_SCENE(appends_land_one_after_the_other),
		IN_SCENE(a_large_append_is_one_step),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
