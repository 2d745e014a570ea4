/* A backup file by itself: whole it is read again, changed anywhere it is not
 * taken for whole. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/cli.h"
#include "client/cli/backup/content_hash.h"
#include "client/cli/backup/tar_in.h"
#include "client/cli/backup/tar_out.h"

static char dir[] = "/tmp/backup_test.XXXXXX";
static char path[64], index_path[64];

static struct manifest_head head = {.cluster = "c", .index = 10};

static void hash(struct manifest_entry *entry, uint64_t offset,
		 const char *data)
{
	struct content_hash content;

	content_hash_begin(&content);
	content_hash_add(&content, offset, data, strlen(data));
	content_hash_end(&content, entry->sha256);
}

/* A file, and one that has five bytes behind a hole of 6 GiB. */
static void put_files(struct tar_out *tar, FILE *manifest)
{
	const struct raftfs_stretch stretch = {UINT64_C(6) << 30,
					       (UINT64_C(6) << 30) + 5};
	struct manifest_entry entry = {
		.path = (char *)"some",
		.attr = {.ino = 2, .mode = S_IFREG | 0644, .size = 5},
		.from = 10,
		.at = tar_out_at(tar),
	};

	hash(&entry, 0, "hello");
	assert_true(tar_out_entry(tar, &entry, NULL, 0, NULL));
	assert_true(tar_out_data(tar, 0, "hello", 5));
	manifest_write(manifest, &entry);
	entry.path = (char *)"sparse\xff";
	entry.attr.ino = 3;
	entry.attr.size = UINT64_C(7) << 30;
	entry.at = tar_out_at(tar);
	hash(&entry, stretch.start, "world");
	assert_true(tar_out_entry(tar, &entry, &stretch, 1, NULL));
	assert_true(tar_out_data(tar, stretch.start, "world", 5));
	assert_true(tar_out_data(tar, entry.attr.size, "", 0));
	manifest_write(manifest, &entry);
}

static bool write_backup(bool finish)
{
	const struct manifest_entry root = {
		.path = (char *)".",
		.attr = {.ino = 1, .mode = S_IFDIR | 0755}};
	struct backup_out *out = backup_out_new(path);
	struct tar_out *tar = out != NULL ? tar_out_new(out) : NULL;

	if (tar == NULL)
		return false;
	FILE *manifest = tmpfile(), *records = tmpfile();
	char *text = manifest_head_text(&head);

	assert_true(tar_out_text(tar, TAR_FIRST_NAME, text, strlen(text)));
	free(text);
	assert_true(tar_out_entry(tar, &root, NULL, 0, NULL));
	manifest_write(manifest, &root);
	put_files(tar, manifest);
	assert_true(tar_out_end(tar, &head, records, manifest));
	fclose(records);
	fclose(manifest);
	bool ok = finish && backup_out_finish(out);

	tar_out_free(tar);
	backup_out_free(out);
	return ok;
}

/* Refusals are printed on stderr: here thousands of them. */
static int verify(void)
{
	char *paths[] = {path};
	int err = dup(STDERR_FILENO);
	int null = open("/dev/null", O_WRONLY);

	dup2(null, STDERR_FILENO);
	int status = backup_verify(paths, 1, BACKUP_BASES_NAMED);

	dup2(err, STDERR_FILENO);
	close(err);
	close(null);
	return status;
}

static int begin(void **state)
{
	(void)state;
	backup_file_remove(path);
	return 0;
}

static void a_backup_is_whole_and_holes_take_no_room(void **state)
{
	struct stat st;

	(void)state;
	assert_true(write_backup(true));
	assert_int_equal(verify(), CLI_OK);
	assert_int_equal(stat(path, &st), 0);
	assert_in_range(st.st_size, 1, 30000);
}

static void an_unfinished_backup_never_has_its_name(void **state)
{
	char unfinished[80];

	(void)state;
	assert_false(write_backup(false));
	assert_int_not_equal(access(path, F_OK), 0);
	snprintf(unfinished, sizeof(unfinished), "%s.unfinished", path);
	assert_int_not_equal(access(unfinished, F_OK), 0);
}

static void a_file_that_is_there_is_not_replaced(void **state)
{
	(void)state;
	assert_true(write_backup(true));
	assert_false(write_backup(true));
	assert_int_equal(verify(), CLI_OK);
}

static void two_backups_do_not_write_one_file(void **state)
{
	struct backup_out *first = backup_out_new(path);

	(void)state;
	assert_non_null(first);
	assert_null(backup_out_new(path));
	assert_true(backup_out_write(first, "x", 1));
	assert_true(backup_out_finish(first));
	assert_null(backup_out_new(path));
	backup_out_free(first);
}

/* A file that a killed backup left; returns a descriptor. */
static int leave_unfinished(char unfinished[80])
{
	snprintf(unfinished, 80, "%s.unfinished", path);
	int fd = open(unfinished, O_RDONLY | O_CREAT | O_EXCL, 0644);

	assert_true(fd >= 0);
	return fd;
}

static void a_leftover_is_replaced_and_never_written(void **state)
{
	char unfinished[80];
	struct stat st;
	int fd = leave_unfinished(unfinished);

	(void)state;
	assert_true(write_backup(true));
	assert_int_equal(read(fd, unfinished, 1), 0);
	assert_int_equal(stat(path, &st), 0);
	assert_int_equal(st.st_mode & 077, 0);
	close(fd);
}

static void a_signal_that_is_ignored_does_not_end_it(void **state)
{
	(void)state;
	signal(SIGHUP, SIG_IGN);
	struct backup_out *out = backup_out_new(path);

	assert_non_null(out);
	assert_true(signal(SIGHUP, SIG_DFL) == SIG_IGN);
	backup_out_free(out);
}

static void one_changed_bit_anywhere_is_found(void **state)
{
	struct stat st;

	(void)state;
	assert_true(write_backup(true));
	int fd = open(path, O_RDWR);

	assert_int_equal(fstat(fd, &st), 0);
	for (off_t at = 0; at < st.st_size; at++) {
		uint8_t byte, changed;

		assert_int_equal(pread(fd, &byte, 1, at), 1);
		changed = byte ^ (uint8_t)(1u << (at % 8));
		assert_int_equal(pwrite(fd, &changed, 1, at), 1);
		if (verify() == CLI_OK)
			fail_msg("byte %jd changed, and nobody noticed",
				 (intmax_t)at);
		assert_int_equal(pwrite(fd, &byte, 1, at), 1);
	}
	close(fd);
	assert_int_equal(verify(), CLI_OK);
}

/* The contents that can be read; -1: not even the manifest. */
static int count_whole(void)
{
	struct backup_in *in = backup_in_open(path);
	struct manifest manifest = {.count = 0};
	int count = -1;

	if (in != NULL && tar_in_names(in, manifest_add, &manifest)) {
		count = 0;
		for (size_t i = 1; i < manifest.count; i++)
			count += !tar_in_content(in, &manifest.entries[i], NULL,
						 NULL);
		manifest_free(&manifest);
	}
	backup_in_close(in);
	return count;
}

static void a_lost_block_costs_one_file_at_most(void **state)
{
	static const uint8_t fillings[] = {0, '7', 0xff};
	char block[512], lost[sizeof(block)];
	int costly = 0;

	(void)state;
	assert_true(write_backup(true));
	assert_int_equal(count_whole(), 2);
	int fd = open(path, O_RDWR);

	assert_int_equal(unlink(index_path), 0);
	for (off_t at = 0; pread(fd, block, sizeof(block), at) > 0; at += 512) {
		for (size_t i = 0; i < sizeof(fillings); i++) {
			memset(lost, fillings[i], sizeof(lost));
			assert_int_equal(pwrite(fd, lost, 512, at), 512);
			int whole = count_whole();

			assert_in_range(whole, 1, 2);
			costly += whole == 1;
		}
		assert_int_equal(pwrite(fd, block, 512, at), 512);
	}
	close(fd);
	/* The data of one file; of the other, all that describes its holes too.
	 */
	assert_int_equal(costly, (1 + 5) * sizeof(fillings));
}

/* Increments find their base by this CRC. */
static void a_changed_end_does_not_change_the_checksum(void **state)
{
	(void)state;
	assert_true(write_backup(true));
	assert_int_equal(unlink(index_path), 0);
	struct backup_in *in = backup_in_open(path);
	const struct backup_end end = *backup_in_end(in);
	struct backup_end changed = end;
	char text[BACKUP_END_BYTES];
	int fd = open(path, O_RDWR);

	backup_in_close(in);
	changed.crc64++;
	backup_end_format(&changed, text);
	assert_int_equal(pwrite(fd, text, 512, (off_t)end.bytes + 512), 512);
	close(fd);
	assert_true(backup_in_has_crc64(path, end.crc64));
}

static void the_index_file_of_another_backup_is_not_used(void **state)
{
	char aside[80];

	(void)state;
	snprintf(aside, sizeof(aside), "%s/aside", dir);
	assert_true(write_backup(true));
	assert_int_equal(rename(index_path, aside), 0);
	assert_int_equal(unlink(path), 0);
	head.ts_ns++;
	assert_true(write_backup(true));
	assert_int_equal(rename(aside, index_path), 0);
	assert_int_equal(verify(), CLI_OK);
	assert_int_equal(truncate(path, 3000), 0);
	assert_int_equal(count_whole(), -1);
}

static void stretches_become_whole_blocks_within_the_file(void **state)
{
	struct raftfs_stretch stretches[] = {
		{1, 2}, {510, 513}, {1024, 1025}, {2560, 3072}, {4999, 5000}};
	const struct raftfs_stretch aligned[] = {
		{0, 1536}, {2560, 3072}, {4608, 5001}};

	(void)state;
	assert_int_equal(tar_out_align(stretches, 5, 5001), 3);
	assert_memory_equal(stretches, aligned, sizeof(aligned));
}

static void a_cut_costs_only_the_files_behind_it(void **state)
{
	struct stat st;

	(void)state;
	assert_true(write_backup(true));
	assert_int_equal(stat(path, &st), 0);
	for (off_t size = st.st_size - 1; size > 0; size -= 500) {
		assert_int_equal(truncate(path, size), 0);
		assert_int_not_equal(verify(), CLI_OK);
		/* The data of the files begins in the blocks 4 and 9. */
		assert_int_equal(count_whole(),
				 (size >= 4 * 512 + 5) + (size >= 9 * 512 + 5));
	}
}

static void a_new_backup_makes_only_index_files_visible(void **state)
{
	char hidden[64], shown[64], foreign[64];

	(void)state;
	snprintf(hidden, sizeof(hidden), "%s/.old.tar.index", dir);
	snprintf(shown, sizeof(shown), "%s/index-old.tar.idx", dir);
	snprintf(foreign, sizeof(foreign), "%s/.mail.index", dir);
	assert_true(write_backup(true));
	assert_int_equal(rename(index_path, hidden), 0);
	assert_int_equal(rename(path, foreign), 0);
	assert_true(write_backup(true));
	assert_int_equal(unlink(shown), 0);
	assert_int_equal(unlink(foreign), 0);
}

static void operands_lose_their_index_files(void **state)
{
	char index[] = "d/index-b.tar.idx", label[] = "d/raftfs-backups";
	char archive[] = "d/a.tar";
	char *all[] = {index, archive, label}, *no_archive[] = {label, index};

	(void)state;
	assert_int_equal(backup_index_filter(all, 3), 1);
	assert_string_equal(all[0], "d/a.tar");
	assert_int_equal(backup_index_filter(no_archive, 2), 1);
	assert_string_equal(no_archive[0], "d/b.tar");
}

static int make_dir(void **state)
{
	(void)state;
	if (mkdtemp(dir) == NULL)
		return -1;
	snprintf(path, sizeof(path), "%s/x.tar", dir);
	snprintf(index_path, sizeof(index_path), "%s/index-x.tar.idx", dir);
	return 0;
}

static int remove_dir(void **state)
{
	(void)state;
	backup_file_remove(path);
	return rmdir(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(a_backup_is_whole_and_holes_take_no_room,
				       begin),
		cmocka_unit_test_setup(an_unfinished_backup_never_has_its_name,
				       begin),
		cmocka_unit_test_setup(a_file_that_is_there_is_not_replaced,
				       begin),
		cmocka_unit_test_setup(two_backups_do_not_write_one_file,
				       begin),
		cmocka_unit_test_setup(a_leftover_is_replaced_and_never_written,
				       begin),
		cmocka_unit_test_setup(a_signal_that_is_ignored_does_not_end_it,
				       begin),
		cmocka_unit_test_setup(one_changed_bit_anywhere_is_found,
				       begin),
		cmocka_unit_test_setup(a_lost_block_costs_one_file_at_most,
				       begin),
		cmocka_unit_test_setup(
			a_changed_end_does_not_change_the_checksum, begin),
		cmocka_unit_test_setup(
			the_index_file_of_another_backup_is_not_used, begin),
		cmocka_unit_test_setup(
			a_new_backup_makes_only_index_files_visible, begin),
		cmocka_unit_test(operands_lose_their_index_files),
		cmocka_unit_test(stretches_become_whole_blocks_within_the_file),
		cmocka_unit_test_setup(a_cut_costs_only_the_files_behind_it,
				       begin),
	};

	return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
