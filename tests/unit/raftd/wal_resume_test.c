/* The log on a disk that forgets: a failed sync leaves what was written in the
 * page cache, readable and marked clean, and a power cut then loses it. pwrite(2)
 * and the sync calls are this file's own, so that it knows what is on the disk. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/check.h"
#include "common/prng.h"
#include "raftd/disk/wal.h"

#define SEGMENT	      WAL_SEGMENT_BYTES_MIN
#define SECTOR	      512u
#define SECTOR_COUNT  (SEGMENT / SECTOR)
#define FILES_MAX     4
#define BODY	      6000

/* One file as the disk has it, and the sectors that only the cache has. */
struct platter {
	ino_t inode;
	uint8_t *data;
	bool dirty[SECTOR_COUNT];
};

enum sync_mode {
	SYNC_WORKS,
	SYNC_FAILS,   /* nothing reached the disk */
	SYNC_IN_PART, /* any of the sectors did: a power cut in the middle */
};

static struct platter platters[FILES_MAX];
static enum sync_mode sync_mode;
static int sync_errno;
static bool writes_fail; /* ENOSPC, as where each write needs new blocks */
static struct prng prng;
static size_t written_bytes;

static struct platter *platter_of(int fd)
{
	struct stat st;

	assert_int_equal(fstat(fd, &st), 0);
	if (!S_ISREG(st.st_mode))
		return NULL;
	for (size_t i = 0; i < FILES_MAX; i++) {
		struct platter *platter = &platters[i];

		if (platter->inode == 0) {
			platter->inode = st.st_ino;
			platter->data = calloc(1, SEGMENT);
		}
		if (platter->inode == st.st_ino)
			return platter;
	}
	fail_msg("more files than platters");
	return NULL;
}

ssize_t pwrite(int fd, const void *data, size_t bytes, off_t at)
{
	struct platter *platter = platter_of(fd);
	ssize_t n;

	if (writes_fail) {
		errno = ENOSPC;
		return -1;
	}
	n = syscall(SYS_pwrite64, fd, data, bytes, at);

	for (size_t i = (size_t)at / SECTOR;
	     n > 0 && i <= ((size_t)(at + n) - 1) / SECTOR; i++)
		platter->dirty[i] = true;
	written_bytes += n > 0 ? (size_t)n : 0;
	return n;
}

static int sync_file(int fd)
{
	struct platter *platter = platter_of(fd);

	for (size_t i = 0; platter != NULL && i < SECTOR_COUNT; i++) {
		bool taken = sync_mode == SYNC_WORKS ||
			     (sync_mode == SYNC_IN_PART &&
			      prng_next(&prng) % 2 == 0);

		if (platter->dirty[i] && taken)
			assert_int_equal(pread(fd, platter->data + i * SECTOR,
					       SECTOR, (off_t)(i * SECTOR)),
					 SECTOR);
		platter->dirty[i] = false;
	}
	if (sync_mode == SYNC_WORKS || platter == NULL)
		return 0;
	errno = sync_errno;
	return -1;
}

int fdatasync(int fd)
{
	return sync_file(fd);
}

int fsync(int fd)
{
	return sync_file(fd);
}

struct fixture {
	char dir[64];
	struct wal *wal;
	struct wal_log log;
	uint8_t body[BODY];
};

static int setup(void **state)
{
	struct fixture *f = calloc(1, sizeof(*f));

	strcpy(f->dir, "/tmp/raftfs-resume-XXXXXX");
	assert_non_null(mkdtemp(f->dir));
	for (size_t i = 0; i < sizeof(f->body); i++)
		f->body[i] = (uint8_t)(i * 7 + i / 256 + 1);
	sync_mode = SYNC_WORKS;
	sync_errno = EIO;
	prng_seed(&prng, 1);
	*state = f;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *f = *state;
	char command[96];

	sync_mode = SYNC_WORKS;
	wal_close(f->wal);
	wal_log_free(&f->log);
	for (size_t i = 0; i < FILES_MAX; i++)
		free(platters[i].data);
	memset(platters, 0, sizeof(platters));
	snprintf(command, sizeof(command), "rm -rf %s", f->dir);
	assert_int_equal(system(command), 0);
	free(f);
	return 0;
}

/* As if killed: what was written stays in the cache. */
static void kill_writer(struct fixture *f)
{
	static struct wal *left_behind[256]; /* no leak: reachable */
	static size_t count;

	left_behind[count++] = f->wal;
	assert_non_null(left_behind[count - 1]);
	f->wal = NULL;
}

/* The cache is gone; files are what the disk holds. */
static void cut_power(struct fixture *f)
{
	DIR *dir = opendir(f->dir);
	struct dirent *found;

	CHECK(dir != NULL);
	while ((found = readdir(dir)) != NULL) {
		int fd = openat(dirfd(dir), found->d_name, O_RDWR);

		if (fd < 0)
			continue; /* "." */
		struct platter *platter = platter_of(fd);

		CHECK(platter != NULL);
		assert_int_equal(syscall(SYS_pwrite64, fd, platter->data,
					 SEGMENT, 0),
				 SEGMENT);
		memset(platter->dirty, 0, SECTOR_COUNT);
		close(fd);
	}
	closedir(dir);
}

static enum rfs_err open_log(struct fixture *f)
{
	const struct wal_known known = { 0 };

	wal_log_free(&f->log);
	return wal_open(f->dir, SEGMENT, &known, &f->wal, &f->log);
}

static enum rfs_err append(struct fixture *f, uint64_t index)
{
	uint8_t record[BODY + WAL_RECORD_HEAD_BYTES];
	size_t done;

	wal_encode_entry(&(struct raft_entry){ .index = index,
					       .term = 3,
					       .kind = RAFT_ENTRY_COMMAND,
					       .data = f->body,
					       .bytes = BODY },
			 record);
	return wal_write(f->wal, record, sizeof(record), &done);
}

static void append_many(struct fixture *f, uint64_t first, uint64_t last)
{
	for (uint64_t index = first; index <= last; index++)
		assert_int_equal(append(f, index), RFS_ERR_OK);
}

static void assert_outlasts_power_cut(struct fixture *f, size_t entries)
{
	cut_power(f);
	assert_int_equal(open_log(f), RFS_ERR_OK);
	assert_false(f->log.damaged);
	assert_int_equal(f->log.entry_count, entries);
	assert_memory_equal(f->log.entries[3].data, f->body, BODY);
}

static void what_a_failed_sync_left_in_the_cache_is_written_again(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(open_log(f), RFS_ERR_OK);
	append_many(f, 1, 3);
	sync_mode = SYNC_FAILS;
	assert_int_equal(append(f, 4), RFS_ERR_IO);
	kill_writer(f);

	sync_mode = SYNC_WORKS;
	assert_int_equal(open_log(f), RFS_ERR_OK);
	assert_int_equal(f->log.entry_count, 4); /* and may be acknowledged */
	kill_writer(f);

	assert_outlasts_power_cut(f, 4);
}

/* The new segment's header is what the failed sync was for. */
static void a_header_that_only_the_cache_has_is_written_again(void **state)
{
	struct fixture *f = *state;
	const uint64_t fitting =
		(SEGMENT - WAL_DATA_OFFSET) / wal_record_bytes(BODY);
	int fd;

	assert_int_equal(open_log(f), RFS_ERR_OK);
	append_many(f, 1, fitting);
	assert_int_equal(wal_create_spare(f->dir, SEGMENT, &fd), RFS_ERR_OK);
	wal_give_spare(f->wal, fd);
	sync_mode = SYNC_FAILS;
	assert_int_equal(append(f, fitting + 1), RFS_ERR_IO);
	kill_writer(f);

	sync_mode = SYNC_WORKS;
	assert_int_equal(open_log(f), RFS_ERR_OK);
	append_many(f, fitting + 1, fitting + 2);
	kill_writer(f);

	cut_power(f);
	assert_int_equal(open_log(f), RFS_ERR_OK);
	assert_false(f->log.damaged);
	assert_int_equal(f->log.entry_count, fitting + 2);
}

static void a_power_cut_while_writing_again_loses_nothing_durable(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(open_log(f), RFS_ERR_OK);
	append_many(f, 1, 5);
	for (int i = 0; i < 30; i++) {
		kill_writer(f);
		sync_mode = SYNC_IN_PART;
		assert_int_equal(open_log(f), RFS_ERR_IO);

		cut_power(f);
		sync_mode = SYNC_WORKS;
		assert_int_equal(open_log(f), RFS_ERR_OK);
		assert_false(f->log.damaged);
		assert_int_equal(f->log.entry_count, 5 + i);
		append_many(f, 6 + (uint64_t)i, 6 + (uint64_t)i);
	}
}

/* A quota, or a file system that copies on write: blocks that exist are no room. */
static void a_batch_that_found_no_room_is_written_whole_later(void **state)
{
	struct fixture *f = *state;
	uint8_t record[BODY + WAL_RECORD_HEAD_BYTES];
	size_t done;

	assert_int_equal(open_log(f), RFS_ERR_OK);
	append_many(f, 1, 3);
	wal_encode_entry(&(struct raft_entry){ .index = 4,
					       .term = 3,
					       .data = f->body,
					       .bytes = BODY },
			 record);
	writes_fail = true;
	assert_int_equal(wal_write(f->wal, record, sizeof(record), &done),
			 RFS_ERR_NOSPC);
	writes_fail = false;
	sync_errno = EDQUOT;
	sync_mode = SYNC_FAILS;
	assert_int_equal(wal_write(f->wal, record, sizeof(record), &done),
			 RFS_ERR_NOSPC);
	assert_int_equal(done, 0);
	sync_mode = SYNC_WORKS;
	assert_int_equal(wal_write(f->wal, record, sizeof(record), &done),
			 RFS_ERR_OK);
	assert_int_equal(done, sizeof(record));
	append_many(f, 5, 6);
	kill_writer(f);

	assert_outlasts_power_cut(f, 6);
}

static void a_new_segment_that_found_no_room_begins_later(void **state)
{
	struct fixture *f = *state;
	const uint64_t fitting =
		(SEGMENT - WAL_DATA_OFFSET) / wal_record_bytes(BODY);
	int fd;

	assert_int_equal(open_log(f), RFS_ERR_OK);
	append_many(f, 1, fitting);
	assert_int_equal(wal_create_spare(f->dir, SEGMENT, &fd), RFS_ERR_OK);
	wal_give_spare(f->wal, fd);
	sync_errno = ENOSPC;
	sync_mode = SYNC_FAILS;
	assert_int_equal(append(f, fitting + 1), RFS_ERR_NOSPC);
	writes_fail = true;
	assert_int_equal(append(f, fitting + 1), RFS_ERR_NOSPC);
	writes_fail = false;
	sync_mode = SYNC_WORKS;
	append_many(f, fitting + 1, fitting + 2);
	kill_writer(f);

	cut_power(f);
	assert_int_equal(open_log(f), RFS_ERR_OK);
	assert_false(f->log.damaged);
	assert_int_equal(f->log.entry_count, fitting + 2);
}

static void a_log_opens_once_there_is_room(void **state)
{
	struct fixture *f = *state;

	assert_int_equal(open_log(f), RFS_ERR_OK);
	append_many(f, 1, 3);
	kill_writer(f);
	writes_fail = true;
	assert_int_equal(open_log(f), RFS_ERR_NOSPC);
	writes_fail = false;
	assert_int_equal(open_log(f), RFS_ERR_OK);
	assert_int_equal(f->log.entry_count, 3);
	append_many(f, 4, 4);
}

/* A start stays quick, however much the segment holds. */
static void only_what_no_mark_covers_is_written_again(void **state)
{
	struct fixture *f = *state;
	bool synced;

	assert_int_equal(open_log(f), RFS_ERR_OK);
	append_many(f, 1, 500);
	assert_int_equal(wal_mark(f->wal, &synced), RFS_ERR_OK);
	append_many(f, 501, 501);
	kill_writer(f);

	written_bytes = 0;
	assert_int_equal(open_log(f), RFS_ERR_OK);
	assert_in_range(written_bytes, BODY, 3 * BODY);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			what_a_failed_sync_left_in_the_cache_is_written_again,
			setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_header_that_only_the_cache_has_is_written_again,
			setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_power_cut_while_writing_again_loses_nothing_durable,
			setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_batch_that_found_no_room_is_written_whole_later,
			setup, teardown),
		cmocka_unit_test_setup_teardown(
			a_new_segment_that_found_no_room_begins_later, setup,
			teardown),
		cmocka_unit_test_setup_teardown(a_log_opens_once_there_is_room,
						setup, teardown),
		cmocka_unit_test_setup_teardown(
			only_what_no_mark_covers_is_written_again, setup,
			teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
