/* Chunk files: whole and verified, or not there. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <dirent.h>
#include <glob.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>

#include "storaged/disk/chunks.h"
#include "tests/unit/storaged/scratch.h"

#define BYTES 300001u

struct fixture {
	char dir[64];
	struct chunks *chunks;
	uint8_t data[BYTES];
	uint8_t got[BYTES];
	atomic_bool is_done;
};

static int open_chunks(void **state)
{
	struct fixture *f = calloc(1, sizeof(*f));

	scratch_make(f->dir);
	assert_int_equal(chunks_open(f->dir, &f->chunks), RFS_ERR_OK);
	for (size_t i = 0; i < BYTES; i++)
		f->data[i] = (uint8_t)(i * 31 + (i >> 12));
	*state = f;
	return 0;
}

static int close_chunks(void **state)
{
	struct fixture *f = *state;

	chunks_close(f->chunks);
	scratch_remove(f->dir);
	free(f);
	return 0;
}

static struct chunk_put put(struct fixture *f, uint64_t id)
{
	struct chunk_put one = {.id = id, .data = f->data, .bytes = BYTES};
	struct chunk_put *const all[] = {&one};

	chunks_put(f->chunks, all, 1);
	return one;
}

static void path_of(struct fixture *f, uint64_t id, char path[128])
{
	snprintf(path, 128, "%s/%02x/%03x/%016lx.chunk", f->dir,
		 (unsigned)(id >> 20 & 0xff), (unsigned)(id >> 8 & 0xfff), id);
}

static void any_stretch_of_a_chunk_can_be_read(void **state)
{
	struct fixture *f = *state;
	const uint32_t offsets[] = {0, 1, 4095, 4096, 299999};

	assert_int_equal(put(f, 42).err, RFS_ERR_OK);
	for (size_t i = 0; i < 5; i++)
		for (uint32_t bytes = 0; bytes <= BYTES - offsets[i];
		     bytes = bytes * 3 + 1) {
			assert_int_equal(chunks_read(f->chunks, 42, NULL,
						     offsets[i], bytes, f->got),
					 RFS_ERR_OK);
			assert_memory_equal(f->got, f->data + offsets[i],
					    bytes);
		}
	assert_int_equal(chunks_read(f->chunks, 42, NULL, 1, BYTES, f->got),
			 RFS_ERR_CORRUPT);
}

static void a_batch_over_many_directories_is_stored(void **state)
{
	struct fixture *f = *state;
	struct chunk_put puts[40];
	struct chunk_put *all[40];

	for (uint32_t i = 0; i < 40; i++) {
		puts[i] = (struct chunk_put){
			.id = i * 100, .data = f->data + i, .bytes = 5000};
		all[i] = &puts[i];
	}
	chunks_put(f->chunks, all, 40);
	for (uint32_t i = 0; i < 40; i++) {
		assert_int_equal(puts[i].err, RFS_ERR_OK);
		assert_int_equal(chunks_read(f->chunks, i * 100, puts[i].sha256,
					     0, 5000, f->got),
				 RFS_ERR_OK);
		assert_memory_equal(f->got, f->data + i, 5000);
	}
}

static void a_flip_anywhere_is_seen_and_only_where_it_is(void **state)
{
	struct fixture *f = *state;
	char path[128];

	put(f, 9);
	path_of(f, 9, path);
	scratch_flip(path, 4096 + 10 * 4096 + 17);
	assert_int_equal(chunks_read(f->chunks, 9, NULL, 40960, 1, f->got),
			 RFS_ERR_CORRUPT);
	assert_int_equal(chunks_read(f->chunks, 9, NULL, 0, 40960, f->got),
			 RFS_ERR_OK);
	scratch_flip(path, 70); /* the table of sums */
	assert_int_equal(chunks_read(f->chunks, 9, NULL, 0, 1, f->got),
			 RFS_ERR_CORRUPT);
}

static void another_hash_than_expected_is_corrupt(void **state)
{
	struct fixture *f = *state;
	struct chunk_put stored = put(f, 9);

	stored.sha256[3] ^= 1;
	assert_int_equal(chunks_read(f->chunks, 9, stored.sha256, 0, 1, f->got),
			 RFS_ERR_CORRUPT);
}

static void a_chunk_under_another_chunks_name_is_corrupt(void **state)
{
	struct fixture *f = *state;
	char from[128];
	char to[128];

	put(f, 9);
	path_of(f, 9, from);
	path_of(f, 10, to);
	assert_int_equal(rename(from, to), 0);
	assert_int_equal(chunks_read(f->chunks, 10, NULL, 0, 1, f->got),
			 RFS_ERR_CORRUPT);
}

static void the_same_again_is_fine_and_other_content_is_refused(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(put(f, 9).err, RFS_ERR_OK);
	assert_int_equal(put(f, 9).err, RFS_ERR_OK);
	f->data[0] ^= 1;
	assert_int_equal(put(f, 9).err, RFS_ERR_EXIST);
	f->data[0] ^= 1;
	assert_int_equal(chunks_read(f->chunks, 9, NULL, 0, BYTES, f->got),
			 RFS_ERR_OK);
	assert_memory_equal(f->got, f->data, BYTES);
}

static void putting_again_heals_a_damaged_chunk(void **state)
{
	struct fixture *f = *state;
	char path[128];

	put(f, 9);
	path_of(f, 9, path);
	scratch_flip(path, 5000);
	assert_int_equal(put(f, 9).err, RFS_ERR_OK);
	assert_int_equal(chunks_read(f->chunks, 9, NULL, 0, BYTES, f->got),
			 RFS_ERR_OK);
	assert_memory_equal(f->got, f->data, BYTES);
}

static void other_content_does_not_replace_the_sound_blocks(void **state)
{
	struct fixture *f = *state;
	const uint32_t block = CHUNKFILE_BLOCK_BYTES;
	char path[128];

	put(f, 9);
	path_of(f, 9, path);
	scratch_flip(path, CHUNKFILE_HEAD_BYTES + block);
	f->data[0] ^= 1;
	assert_int_equal(put(f, 9).err, RFS_ERR_EXIST);
	f->data[0] ^= 1;
	assert_int_equal(chunks_read(f->chunks, 9, NULL, 0, block, f->got),
			 RFS_ERR_OK);
	assert_memory_equal(f->got, f->data, block);
}

/* The head's hash is all sevens, so a result with that hash shows that none was
 * computed. */
static bool is_head_believed(struct fixture *f, uint64_t id, uint32_t bytes,
			     struct bytes head)
{
	struct chunk_put one = {
		.id = id, .data = f->data, .bytes = bytes, .head = head};
	struct chunk_put *const all[] = {&one};
	uint8_t sha256[HASH_BYTES];

	chunks_put(f->chunks, all, 1);
	assert_int_equal(one.err, RFS_ERR_OK);
	assert_int_equal(
		chunks_read(f->chunks, id, one.sha256, 0, bytes, f->got),
		RFS_ERR_OK);
	assert_memory_equal(f->got, f->data, bytes);
	chunks_delete(f->chunks, id);
	hash_bytes(f->data, bytes, sha256);
	if (memcmp(one.sha256, sha256, HASH_BYTES) == 0)
		return false;
	memset(sha256, 7, HASH_BYTES);
	assert_memory_equal(one.sha256, sha256, HASH_BYTES);
	return true;
}

static void a_head_is_believed_only_for_its_own_data(void **state)
{
	struct fixture *f = *state;
	uint8_t image[CHUNKFILE_HEAD_BYTES + 1] = {0};
	struct chunkfile file;

	chunkfile_describe(&file, 9, f->data, BYTES);
	memset(file.sha256, 7, HASH_BYTES);
	const struct bytes head = {image, chunkfile_encode(&file, image)};
	const struct bytes cut = {image, head.bytes - 4};
	const struct bytes too_long = {image, sizeof(image)};

	assert_true(is_head_believed(f, 9, BYTES, head));
	assert_false(is_head_believed(f, 10, BYTES, head));
	assert_false(is_head_believed(f, 9, 2 * CHUNKFILE_BLOCK_BYTES, head));
	assert_false(is_head_believed(f, 9, BYTES, cut));
	assert_false(is_head_believed(f, 9, BYTES, too_long));
	image[30] ^= 1; /* in the hash */
	assert_false(is_head_believed(f, 9, BYTES, head));
	image[30] ^= 1;
	f->data[BYTES - 1] ^= 1;
	assert_false(is_head_believed(f, 9, BYTES, head));
}

static bool count_one(void *ctx, uint64_t id, uint64_t file_bytes)
{
	uint64_t *sum = ctx;

	assert_int_equal(file_bytes, 4096 + BYTES);
	*sum += id;
	return true;
}

static void a_walk_meets_every_chunk_and_no_leftover(void **state)
{
	struct fixture *f = *state;
	uint64_t sum = 0;
	char path[128];

	put(f, 3);
	put(f, 70000);
	put(f, UINT64_C(1) << 40);
	chunks_delete(f->chunks, 3);
	assert_false(chunks_has(f->chunks, 3));
	chunks_close(f->chunks);
	snprintf(path, sizeof(path), "%s/tmp/0000000000000005.0", f->dir);
	fclose(fopen(path, "w"));
	assert_int_equal(chunks_open(f->dir, &f->chunks), RFS_ERR_OK);
	assert_int_equal(access(path, F_OK), -1);
	chunks_each(f->chunks, count_one, &sum);
	assert_int_equal(sum, 70000 + (UINT64_C(1) << 40));
}

static size_t dir_count(const struct fixture *f)
{
	char pattern[128];
	glob_t found = {0};

	snprintf(pattern, sizeof(pattern), "%s/0?/*", f->dir);
	glob(pattern, 0, NULL, &found);
	const size_t count = found.gl_pathc;

	globfree(&found);
	return count;
}

static void a_directory_goes_with_its_last_chunk(void **state)
{
	struct fixture *f = *state;
	const uint64_t ids[] = {3, 4, 70000, 300};

	for (size_t i = 0; i < 4; i++)
		assert_int_equal(put(f, ids[i]).err, RFS_ERR_OK);
	for (size_t i = 0; i < 3; i++)
		chunks_delete(f->chunks, ids[i]);
	assert_int_equal(chunks_sync_names(f->chunks, ids, 4), RFS_ERR_OK);
	assert_int_equal(dir_count(f), 1);
	assert_true(chunks_has(f->chunks, 300));
}

static void add_id(void *ctx, uint64_t id)
{
	*(uint64_t *)ctx += id;
}

static void a_walk_removes_empty_directories(void **state)
{
	struct fixture *f = *state;
	uint64_t sum = 0;
	char path[128];

	put(f, 300);
	put(f, 70000);
	path_of(f, 70000, path);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(chunks_walk(f->chunks, 0, add_id, &sum), 0);
	assert_int_equal(sum, 300);
	assert_int_equal(dir_count(f), 1);
}

static void *keep_pruning(void *ctx)
{
	struct fixture *f = ctx;

	while (!f->is_done)
		chunks_delete(f->chunks, 1);
	return NULL;
}

static void no_put_fails_because_its_directory_is_pruned(void **state)
{
	struct fixture *f = *state;
	uint32_t stored_count = 0;
	pthread_t thread;

	assert_int_equal(pthread_create(&thread, NULL, keep_pruning, f), 0);
	for (uint64_t id = 100; id < 150; id++) {
		stored_count += put(f, id).err == RFS_ERR_OK &&
				chunks_has(f->chunks, id);
		chunks_delete(f->chunks, id);
	}
	f->is_done = true;
	pthread_join(thread, NULL);
	assert_int_equal(stored_count, 50);
}

int main(void)
{
#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, open_chunks, close_chunks)
	const struct CMUnitTest tests[] = {
		TEST(any_stretch_of_a_chunk_can_be_read),
		TEST(a_batch_over_many_directories_is_stored),
		TEST(a_flip_anywhere_is_seen_and_only_where_it_is),
		TEST(another_hash_than_expected_is_corrupt),
		TEST(a_chunk_under_another_chunks_name_is_corrupt),
		TEST(the_same_again_is_fine_and_other_content_is_refused),
		TEST(putting_again_heals_a_damaged_chunk),
		TEST(other_content_does_not_replace_the_sound_blocks),
		TEST(a_head_is_believed_only_for_its_own_data),
		TEST(a_walk_meets_every_chunk_and_no_leftover),
		TEST(a_directory_goes_with_its_last_chunk),
		TEST(a_walk_removes_empty_directories),
		TEST(no_put_fails_because_its_directory_is_pruned),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
