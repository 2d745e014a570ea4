/* The note of the newest snapshot, and the check of one received. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include "raftd/disk/hardstate.h"
#include "raftd/disk/snapfile.h"

static char dir[] = "/tmp/raftfs-snap-XXXXXX";
static char path[64];

static int setup(void **state)
{
	(void)state;
	strcpy(dir + strlen(dir) - 6, "XXXXXX");
	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/file", dir);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	unlink(path);
	return rmdir(dir);
}

static const struct snapfile_meta some = {
	.at = { .index = 123456789, .term = 7, .stamp = { 6, -5 } },
	.bytes = 1 << 20,
	.sha256 = { 1, 2, 3, [31] = 9 },
};

static void a_note_comes_back(void **state)
{
	struct snapfile_meta got;

	(void)state;
	assert_int_equal(snapfile_load_meta(path, &got), RFS_ERR_NOENT);
	assert_int_equal(snapfile_save_meta(path, &some), RFS_ERR_OK);
	assert_int_equal(snapfile_load_meta(path, &got), RFS_ERR_OK);
	assert_int_equal(got.at.index, some.at.index);
	assert_int_equal(got.at.term, some.at.term);
	assert_int_equal(got.at.stamp.epoch, 6);
	assert_int_equal(got.at.stamp.ts_ns, -5);
	assert_int_equal(got.bytes, some.bytes);
	assert_memory_equal(got.sha256, some.sha256, sizeof(got.sha256));
}

/* Every member there can be, described at full length. */
static void fill(struct raft_membership *full)
{
	memset(full, 0, sizeof(*full));
	full->index = 77;
	full->last_id = 40;
	full->count = RAFT_NODES_MAX;
	for (uint32_t i = 0; i < RAFT_NODES_MAX; i++) {
		full->members[i].id = 2 * i + 1;
		full->members[i].voter = true;
		full->members[i].about_bytes = RAFT_ABOUT_MAX;
		memset(full->members[i].about, (int)i, RAFT_ABOUT_MAX);
	}
}

static void the_members_at_its_index_come_back(void **state)
{
	static struct raft_membership full, read;
	static struct snapfile_meta meta, got;
	uint8_t image[RAFT_MEMBERSHIP_BYTES_MAX];

	(void)state;
	meta = some;
	fill(&full);
	assert_int_equal(snapfile_set_membership(
				 &meta, image,
				 raft_membership_encode(&full, image)),
			 RFS_ERR_OK);
	assert_int_equal(snapfile_save_meta(path, &meta), RFS_ERR_OK);
	assert_int_equal(snapfile_load_meta(path, &got), RFS_ERR_OK);
	snapfile_membership(&got, &read);
	assert_memory_equal(&read, &full, sizeof(read));

	assert_int_equal(snapfile_save_meta(path, &some), RFS_ERR_OK);
	assert_int_equal(snapfile_load_meta(path, &got), RFS_ERR_OK);
	snapfile_membership(&got, &read);
	assert_int_equal(read.count, 0);
}

static void what_is_no_membership_is_not_taken(void **state)
{
	static struct snapfile_meta meta;
	uint8_t image[RAFT_MEMBERSHIP_BYTES_MAX + 1] = { 1, 0, 1 };

	(void)state;
	meta = some;
	assert_int_equal(snapfile_set_membership(&meta, image, 5),
			 RFS_ERR_CORRUPT);
	assert_int_equal(snapfile_set_membership(&meta, image, sizeof(image)),
			 RFS_ERR_CORRUPT);
	assert_int_equal(meta.membership_bytes, 0);
}

static void flip_at(off_t at)
{
	int fd = open(path, O_RDWR);
	uint8_t byte;

	assert_int_equal(pread(fd, &byte, 1, at), 1);
	byte ^= 4;
	assert_int_equal(pwrite(fd, &byte, 1, at), 1);
	close(fd);
}

static void one_bad_copy_of_a_note_is_survived_two_are_not(void **state)
{
	struct snapfile_meta got;

	(void)state;
	for (off_t at = 0; at < 88; at += 7) {
		assert_int_equal(snapfile_save_meta(path, &some), RFS_ERR_OK);
		flip_at(at);
		assert_int_equal(snapfile_load_meta(path, &got), RFS_ERR_OK);
		assert_memory_equal(&got, &some, sizeof(some));
		/* It is whole again, so the other one may go next. */
		flip_at(4096 + at);
		assert_int_equal(snapfile_load_meta(path, &got), RFS_ERR_OK);
		assert_memory_equal(&got, &some, sizeof(some));
		flip_at(at);
		flip_at(4096 + at);
		assert_int_equal(snapfile_load_meta(path, &got),
				 RFS_ERR_CORRUPT);
	}
	assert_int_equal(truncate(path, 10), 0);
	assert_int_equal(snapfile_load_meta(path, &got), RFS_ERR_CORRUPT);
}

static void a_note_needs_no_free_space(void **state)
{
	char full[] = "/tmp/raftfs-note-XXXXXX", note[64], votes[64];
	struct snapfile_meta meta = some, got;
	struct hardstate_file *file;
	struct hardstate hard;

	(void)state;
	assert_non_null(mkdtemp(full));
	if (mount("none", full, "tmpfs", 0, "size=8k") != 0) {
		rmdir(full);
		skip();
	}
	snprintf(note, sizeof(note), "%s/snapshot.meta", full);
	snprintf(votes, sizeof(votes), "%s/hardstate", full);
	/* Twice without its file; then there is room for that file alone. */
	for (uint64_t round = 0; round < 4; round++) {
		assert_int_equal(hardstate_open(votes, &file, &hard), RFS_ERR_OK);
		assert_int_equal(hard.term++, round);
		meta.at.index++;
		assert_int_equal(snapfile_save_meta(note, &meta), RFS_ERR_OK);
		assert_int_equal(hardstate_write(file, &hard), RFS_ERR_OK);
		hardstate_close(file);
		assert_int_equal(snapfile_load_meta(note, &got), RFS_ERR_OK);
		assert_int_equal(got.at.index, meta.at.index);
		assert_int_equal(access(note, F_OK) == 0, round >= 2);
		if (round == 1)
			assert_int_equal(mount("none", full, "tmpfs", MS_REMOUNT,
					       "size=16k"), 0);
	}
	assert_int_equal(unlink(note), 0);
	assert_int_equal(snapfile_load_meta(note, &got), RFS_ERR_NOENT);
	assert_int_equal(umount2(full, MNT_DETACH), 0);
	rmdir(full);
}

/* The power fails at this sync, and tears what was written since the last. */
static int syncs_until_cut = -1;
static uint8_t synced[8192];

int __wrap_fdatasync(int fd);
int __wrap_fdatasync(int fd)
{
	uint8_t now[sizeof(synced)];

	if (syncs_until_cut < 0 || pread(fd, now, sizeof(now), 0) < 0)
		return 0;
	if (syncs_until_cut-- > 0) {
		memcpy(synced, now, sizeof(now));
		return 0;
	}
	for (off_t at = 0; at < 8192; at += 4096)
		if (memcmp(now + at, synced + at, 4096) != 0)
			flip_at(at + 20);
	_exit(0);
}

static void save_until_cut(int syncs)
{
	struct snapfile_meta next = some;
	const int fd = open(path, O_RDONLY);
	int status;

	assert_int_equal(read(fd, synced, sizeof(synced)), sizeof(synced));
	close(fd);
	next.at.index++;
	if (fork() == 0) {
		syncs_until_cut = syncs;
		_exit(1 + (int)snapfile_save_meta(path, &next));
	}
	assert_true(wait(&status) > 0 && status == 0);
}

static void a_power_cut_leaves_the_old_note_or_the_new(void **state)
{
	struct snapfile_meta got;

	(void)state;
	for (int i = 0; i < 6; i++) {
		assert_int_equal(snapfile_save_meta(path, &some), RFS_ERR_OK);
		if (i < 4) /* one copy is bad already */
			flip_at(i / 2 * 4096 + 30);
		save_until_cut(i % 2);
		assert_int_equal(snapfile_load_meta(path, &got), RFS_ERR_OK);
		assert_int_equal(got.at.index, some.at.index + (uint64_t)i % 2);
	}
}

/* sha256("abc"), FIPS 180-2, appendix B.1. */
static const uint8_t abc_sha256[] = {
	0xba, 0x78, 0x16, 0xbf, 0x8f, 0x01, 0xcf, 0xea, 0x41, 0x41, 0x40,
	0xde, 0x5d, 0xae, 0x22, 0x23, 0xb0, 0x03, 0x61, 0xa3, 0x96, 0x17,
	0x7a, 0x9c, 0xb4, 0x10, 0xff, 0x61, 0xf2, 0x00, 0x15, 0xad,
};

static void what_was_received_is_compared(void **state)
{
	struct snapfile_meta meta = { .bytes = 3 };
	int fd;

	(void)state;
	memcpy(meta.sha256, abc_sha256, sizeof(abc_sha256));
	fd = snapfile_create(path);
	assert_int_equal(write(fd, "abc", 3), 3);
	assert_int_equal(snapfile_finish(fd, &meta), RFS_ERR_OK);
	meta.bytes = 4;
	assert_int_equal(snapfile_finish(fd, &meta), RFS_ERR_CORRUPT);
	meta.bytes = 3;
	assert_int_equal(pwrite(fd, "b", 1, 0), 1);
	assert_int_equal(snapfile_finish(fd, &meta), RFS_ERR_CORRUPT);
	close(fd);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_note_comes_back),
		TEST(the_members_at_its_index_come_back),
		TEST(what_is_no_membership_is_not_taken),
		TEST(one_bad_copy_of_a_note_is_survived_two_are_not),
		TEST(a_note_needs_no_free_space),
		TEST(a_power_cut_leaves_the_old_note_or_the_new),
		TEST(what_was_received_is_compared),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
