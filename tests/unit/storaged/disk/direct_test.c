/* Copies past the page cache: the same file, whatever the file system says. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>

#include "storaged/disk/chunks.h"
#include "storaged/disk/direct.h"
#include "tests/unit/storaged/scratch.h"

#define BYTES (1024u * 1024)

static struct {
	char dir[64];
	struct chunks *chunks;
	bool is_offered; /* the file system of dir gets direct writes */
	uint8_t data[BYTES];
	uint8_t got[BYTES];
	int direct_writes, cached_writes;
	int direct_errno; /* of direct writes */
	bool cuts_short;  /* they end after one block */
} f;

ssize_t pwrite(int fd, const void *data, size_t bytes, off_t offset)
{
	const bool direct = fcntl(fd, F_GETFL) & O_DIRECT;

	f.direct_writes += direct;
	f.cached_writes += !direct;
	if (direct && f.direct_errno != 0) {
		errno = f.direct_errno;
		return -1;
	}
	if (direct && f.cuts_short)
		bytes = DIRECT_ALIGN_BYTES;
	if (lseek(fd, offset, SEEK_SET) < 0)
		return -1;
	return write(fd, data, bytes);
}

static int open_chunks(void **state)
{
	(void)state;
	memset(&f, 0, sizeof(f));
	scratch_make(f.dir);
	assert_int_equal(chunks_open(f.dir, &f.chunks), RFS_ERR_OK);
	for (size_t i = 0; i < BYTES; i++)
		f.data[i] = (uint8_t)(i * 31 + (i >> 12));
	const int fd = openat(chunks_dir_fd(f.chunks), "probe",
			      O_CREAT | O_WRONLY | O_DIRECT | O_CLOEXEC, 0600);
	struct direct direct;

	direct_init(&direct, chunks_dir_fd(f.chunks));
	f.is_offered = fd >= 0 && !direct.is_unwanted;
	if (fd >= 0)
		close(fd);
	return 0;
}

static int close_chunks(void **state)
{
	(void)state;
	chunks_close(f.chunks);
	scratch_remove(f.dir);
	return 0;
}

/* A chunk that was accepted must be whole, and a refused one absent. */
static enum rfs_err put(uint64_t id, uint32_t bytes, bool uncached)
{
	struct chunk_put one = {
		.id = id, .data = f.data, .bytes = bytes, .uncached = uncached};
	struct chunk_put *const all[] = {&one};

	f.direct_writes = f.cached_writes = 0;
	chunks_put(f.chunks, all, 1);
	assert_int_equal(chunks_file_bytes(f.chunks, id),
			 one.err ? 0 : CHUNKFILE_HEAD_BYTES + bytes);
	if (one.err != RFS_ERR_OK)
		return one.err;
	assert_int_equal(chunks_read(f.chunks, id, one.sha256, 0, bytes, f.got),
			 RFS_ERR_OK);
	assert_memory_equal(f.got, f.data, bytes);
	return RFS_ERR_OK;
}

static void a_large_copy_for_others_is_one_direct_write(void **state)
{
	(void)state;
	for (uint32_t id = 1; id <= 2; id++) {
		f.data[5000]++;
		assert_int_equal(put(id, BYTES / id, true), RFS_ERR_OK);
		assert_int_equal(f.direct_writes, f.is_offered);
		assert_int_equal(f.cached_writes == 0, f.is_offered);
	}
}

static void own_small_and_unaligned_chunks_are_cached(void **state)
{
	(void)state;
	assert_int_equal(put(1, BYTES, false), RFS_ERR_OK);
	assert_int_equal(f.direct_writes, 0);
	assert_int_equal(put(2, DIRECT_MIN_BYTES / 2, true), RFS_ERR_OK);
	assert_int_equal(f.direct_writes, 0);
	assert_int_equal(put(3, BYTES - 1, true), RFS_ERR_OK);
	assert_int_equal(f.direct_writes, 0);
}

static void a_refused_or_short_direct_write_goes_to_the_cache(void **state)
{
	(void)state;
	f.cuts_short = true;
	assert_int_equal(put(1, BYTES, true), RFS_ERR_OK);
	assert_int_equal(f.direct_writes, f.is_offered);
	f.direct_errno = EINVAL;
	assert_int_equal(put(2, BYTES, true), RFS_ERR_OK);
	assert_int_equal(f.direct_writes, f.is_offered);
}

static void a_failed_direct_write_stores_nothing(void **state)
{
	(void)state;
	f.direct_errno = ENOSPC;
	assert_int_equal(put(1, BYTES, true),
			 f.is_offered ? RFS_ERR_NOSPC : RFS_ERR_OK);
	f.direct_errno = EIO;
	assert_int_equal(put(2, BYTES, true),
			 f.is_offered ? RFS_ERR_IO : RFS_ERR_OK);
}

int main(void)
{
#define TEST(name)                                                             \
	cmocka_unit_test_setup_teardown(name, open_chunks, close_chunks)
	const struct CMUnitTest tests[] = {
		TEST(a_large_copy_for_others_is_one_direct_write),
		TEST(own_small_and_unaligned_chunks_are_cached),
		TEST(a_refused_or_short_direct_write_goes_to_the_cache),
		TEST(a_failed_direct_write_stores_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
