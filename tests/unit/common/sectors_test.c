/* A bad sector on a host whose pages have several sectors. The linker replaces
 * the page size, and the page cache by one that fails whole pages. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/os/sectors.h"

#define TEST(name, page_bytes)                                                 \
	cmocka_unit_test_prestate_setup_teardown(name, set_up, tear_down,      \
						 &(int){page_bytes})

#define BAD_OFFSET (65536 + 2 * SECTORS_BYTES)
#define FILE_BYTES 150000

static int page_bytes, file;
static uint8_t content[FILE_BYTES], found[FILE_BYTES];
static off_t dropped_from, dropped_to;

int large_page(void) __asm__("__wrap_getpagesize");
int note_drop(int fd, off_t offset, off_t bytes,
	      int advice) __asm__("__wrap_posix_fadvise");
ssize_t read_until_bad(int fd, void *data, size_t bytes,
		       off_t offset) __asm__("__wrap_pread");
ssize_t real_pread(int fd, void *data, size_t bytes,
		   off_t offset) __asm__("__real_pread");

int large_page(void)
{
	return page_bytes;
}

int note_drop(int fd, off_t offset, off_t bytes, int advice)
{
	(void)fd;
	(void)advice;
	dropped_from = offset;
	dropped_to = offset + bytes;
	return 0;
}

ssize_t read_until_bad(int fd, void *data, size_t bytes, off_t offset)
{
	const off_t unit =
		(fcntl(fd, F_GETFL) & O_DIRECT) ? SECTORS_BYTES : page_bytes;
	const off_t bad = BAD_OFFSET - BAD_OFFSET % unit;

	if (offset < bad) {
		bytes = MIN(bytes, (size_t)(bad - offset));
	} else if (offset < bad + unit) {
		errno = EIO;
		return -1;
	}
	return real_pread(fd, data, bytes, offset);
}

/* /tmp may be a tmpfs without O_DIRECT. */
static int set_up(void **state)
{
	char path[] = "/var/tmp/raftfs-sectors.XXXXXX";

	page_bytes = *(int *)*state;
	for (size_t i = 0; i < FILE_BYTES; i++)
		content[i] = (uint8_t)(i % 251);
	file = mkstemp(path);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(write(file, content, FILE_BYTES), FILE_BYTES);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	return close(file);
}

static void only_the_bad_sector_is_lost(void **state)
{
	uint32_t bad_count = 0;

	(void)state;
	assert_int_equal(
		sectors_read_remains(file, found, FILE_BYTES, 0, &bad_count),
		FILE_BYTES);
	assert_int_equal(bad_count, 1);
	memset(content + BAD_OFFSET, 0xff, SECTORS_BYTES);
	assert_memory_equal(found, content, FILE_BYTES);
	assert_int_equal(sectors_pread(file, found, 5000, 65543), 5000);
	assert_memory_equal(found, content + 65543, 5000);
}

/* With large pages, reads of its neighbours fail at first, too. The inode may
 * be that of an earlier test, so this one runs first. */
static void a_bad_sector_counts_once(void **state)
{
	(void)state;
	for (int round = 0; round < 3; round++)
		for (off_t at = 0; at < FILE_BYTES; at += 100)
			(void)sectors_pread(file, found, 100, at);
	sectors_note_bad(file, BAD_OFFSET);
	assert_int_equal(sectors_bad_count(), 1);
	sectors_note_bad(file, BAD_OFFSET + SECTORS_BYTES);
	assert_int_equal(sectors_bad_count(), 2);
}

static void a_truncation_keeps_a_sound_neighbour(void **state)
{
	const off_t bytes = BAD_OFFSET - 100;

	(void)state;
	assert_int_equal(sectors_ftruncate(file, bytes), 0);
	assert_int_equal(real_pread(file, found, FILE_BYTES, 0), bytes);
	assert_memory_equal(found, content, bytes);
}

static void a_dropped_range_has_whole_pages(void **state)
{
	(void)state;
	sectors_drop_range(file, page_bytes + SECTORS_BYTES, page_bytes);
	assert_int_equal(dropped_from, page_bytes);
	assert_int_equal(dropped_to, 3 * page_bytes);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_bad_sector_counts_once, 16384),
		TEST(only_the_bad_sector_is_lost, 16384),
		TEST(only_the_bad_sector_is_lost, 65536),
		TEST(a_truncation_keeps_a_sound_neighbour, 16384),
		TEST(a_dropped_range_has_whole_pages, 16384),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
