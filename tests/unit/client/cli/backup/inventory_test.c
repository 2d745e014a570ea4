/* The inventory against models, with seeded random changes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/cli/backup/backup_content.h"
#include "client/cli/backup/backup_index.h"
#include "client/cli/backup/backup_write.h"

#define CHUNKS	    3u
#define CHUNK_BYTES 3000u
#define FILES	    40u
#define ROUNDS	    8u

static char dir[] = "/tmp/inventory_test.XXXXXX";
static uint8_t chunks[CHUNKS][CHUNK_BYTES];
static struct view_extent files[FILES]; /* bytes 0: it does not exist */
static unsigned int seed = 1;

static uint32_t below(uint32_t limit)
{
	return (uint32_t)rand_r(&seed) % limit;
}

static char *path_of(unsigned int round)
{
	static char path[64];

	snprintf(path, sizeof(path), "%s/%u", dir, round);
	return path;
}

static uint8_t *data_of(const struct view_extent *extent)
{
	return chunks[extent->chunk[0]] + extent->chunk_offset;
}

static void put_tree(struct backup_write *write)
{
	struct backup_piece piece = {
		.first = true,
		.last = true,
		.parent_ino = 1,
		.entry = {.path = strdup("."),
			  .attr = {.ino = 1, .mode = S_IFDIR}}};

	assert_true(backup_write_piece(write, &piece));
	for (unsigned int i = 0; i < FILES; i++) {
		if (files[i].bytes == 0)
			continue;
		assert_true(asprintf(&piece.entry.path, "%u", i) > 0);
		piece.entry.attr = (struct raftfs_attr){
			.ino = i + 2, .mode = S_IFREG, .size = files[i].bytes};
		piece.data = data_of(&files[i]);
		piece.bytes = files[i].bytes;
		piece.extents = &files[i];
		piece.extent_count = 1;
		assert_true(backup_write_piece(write, &piece));
	}
}

/* Returns the bytes of data that it has stored. */
static uint64_t back_up(const struct backup_set *before, unsigned int round)
{
	struct manifest_head head = {.cluster = "c",
				     .index = round + 1,
				     .since = round,
				     .is_compact = true};
	struct backup_out *out = backup_out_new(path_of(round));
	struct transfer transfer = {.cli = NULL};

	if (round > 0)
		head.follows_crc64 = backup_set_head(before)->file_crc64;
	struct backup_write *write =
		backup_write_new(out, &head, before->map, &transfer);

	put_tree(write);
	assert_true(backup_write_finish(write));
	backup_write_free(write);
	backup_out_free(out);
	return transfer.done_bytes;
}

static bool copy_data(void *ctx, uint64_t offset, const void *data,
		      size_t bytes)
{
	memcpy((uint8_t *)ctx + offset, data, bytes);
	return true;
}

static void check_tree(const struct backup_set *set)
{
	struct backup_content *content = backup_content_new(set);
	struct manifest tree = {.count = 0};

	assert_true(backup_set_walk(set, manifest_add, &tree));
	assert_int_equal(tree.count, backup_set_head(set)->name_count);
	for (size_t i = 1; i < tree.count; i++) {
		const struct manifest_entry *entry = &tree.entries[i];
		const struct view_extent *file = &files[entry->attr.ino - 2];
		uint8_t data[CHUNK_BYTES] = {0};

		assert_int_equal(entry->attr.size, file->bytes);
		assert_null(backup_content_read(content, entry, NULL, copy_data,
						data));
		assert_memory_equal(data, data_of(file), file->bytes);
	}
	manifest_free(&tree);
	backup_content_free(content);
}

/* Returns the bytes of chunks that no file has shown before. */
static uint64_t change_files(void)
{
	static bool was_shown[CHUNKS][CHUNK_BYTES];
	uint64_t new_bytes = 0;

	for (struct view_extent *file = files; file < files + FILES; file++) {
		if (below(2) == 0)
			continue;
		file->bytes = 100 * below(4);
		file->chunk[0] = (uint8_t)below(CHUNKS);
		file->chunk_offset = below(CHUNK_BYTES - file->bytes);
		bool *shown = was_shown[file->chunk[0]] + file->chunk_offset;

		for (uint32_t i = 0; i < file->bytes; i++) {
			new_bytes += !shown[i];
			shown[i] = true;
		}
	}
	return new_bytes;
}

static void a_chain_stores_each_byte_once_and_gives_each_tree(void **state)
{
	struct backup_set set = {.map = scratch_new()};

	(void)state;
	for (unsigned int round = 0; round < ROUNDS; round++) {
		const uint64_t new_bytes = change_files();

		assert_int_equal(back_up(&set, round), new_bytes);
		backup_set_free(&set);
		assert_true(backup_set_open_chain(&set, path_of(round)));
		assert_true(backup_set_is_chain(&set));
		assert_true(backup_set_load_inventory(&set));
		check_tree(&set);
	}
	backup_set_free(&set);
}

/* This test and the next ones use the chain of the first. */
static void a_wrong_base_is_refused(void **state)
{
	char *path = path_of(1);
	struct backup_set set;

	(void)state;
	assert_true(backup_set_open_chain(&set, path));
	set.manifests[0].head.file_crc64++;
	assert_false(backup_set_is_chain(&set));
	backup_set_free(&set);
	assert_true(backup_set_open(&set, &path, 1));
	assert_false(backup_set_load_inventory(&set));
	backup_set_free(&set);
}

static void other_bytes_do_not_pass_for_a_span(void **state)
{
	struct inventory_span span;
	uint8_t data[CHUNK_BYTES];
	struct backup_set set;

	(void)state;
	assert_true(backup_set_open_chain(&set, path_of(0)));
	FILE *in = tar_in_open(set.files[0], &backup_set_head(&set)->inventory);

	assert_true(inventory_read_span(in, &span));
	assert_true(backup_content_read_span(set.files[0], &span, data));
	span.at++;
	assert_false(backup_content_read_span(set.files[0], &span, data));
	fclose(in);
	backup_set_free(&set);
}

static void flip(int fd, uint64_t bit)
{
	uint8_t byte;

	assert_int_equal(pread(fd, &byte, 1, (off_t)(bit / 8)), 1);
	byte ^= (uint8_t)(1u << bit % 8);
	assert_int_equal(pwrite(fd, &byte, 1, (off_t)(bit / 8)), 1);
}

static void one_wrong_bit_in_the_only_index_is_corrected(void **state)
{
	char *index = backup_index_path(path_of(0));
	const int fd = open(path_of(0), O_RDWR);
	struct manifest_head head;
	struct backup_seal spare;
	struct backup_set set;

	(void)state;
	assert_int_equal(unlink(index), 0);
	free(index);
	assert_true(backup_head_of(path_of(0), &head));
	assert_true(backup_index_find_spare(fd, head.inventory.at, &spare));
	flip(fd, 8 * spare.at);
	for (uint64_t bit = 0; bit < 8 * head.inventory.bytes; bit += 2001) {
		flip(fd, 8 * head.inventory.at + bit);
		assert_true(backup_set_open_chain(&set, path_of(ROUNDS - 1)));
		assert_true(backup_set_load_inventory(&set));
		assert_non_null(backup_in_damage(set.files[0]));
		check_tree(&set);
		backup_set_free(&set);
		flip(fd, 8 * head.inventory.at + bit);
	}
	flip(fd, 8 * (uint64_t)lseek(fd, -1100, SEEK_END)); /* in raftfs-end */
	assert_true(backup_file_has_index(path_of(0)));
	flip(fd, 8 * head.inventory.at);
	flip(fd, 8 * head.inventory.at + 1);
	assert_false(backup_file_has_index(path_of(0)));
	close(fd);
}

static int begin(void **state)
{
	(void)state;
	for (unsigned int i = 0; i < CHUNKS * CHUNK_BYTES; i++)
		chunks[i % CHUNKS][i / CHUNKS] = (uint8_t)below(256);
	return mkdtemp(dir) == NULL;
}

static int end(void **state)
{
	(void)state;
	for (unsigned int round = 0; round < ROUNDS; round++)
		backup_file_remove(path_of(round));
	return remove(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			a_chain_stores_each_byte_once_and_gives_each_tree),
		cmocka_unit_test(a_wrong_base_is_refused),
		cmocka_unit_test(other_bytes_do_not_pass_for_a_span),
		cmocka_unit_test(one_wrong_bit_in_the_only_index_is_corrected),
	};

	return cmocka_run_group_tests(tests, begin, end);
}
