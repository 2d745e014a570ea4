/* Temporary tables keep their content when their disk runs full. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "client/cli/backup/scratch.h"

#define COUNT 5000u

static bool is_full;
static int disk_fd = -1; /* the file, as it was when the disk ran full */
static off_t disk_bytes;

/* It takes the place of the C library's. */
int fstatvfs(int fd, struct statvfs *disk)
{
	*disk = (struct statvfs){.f_frsize = 4096,
				 .f_blocks = 1u << 20,
				 .f_bavail = is_full ? 0 : 1u << 19};
	if (is_full && disk_fd < 0) {
		struct stat file;

		disk_fd = dup(fd);
		assert_int_equal(fstat(fd, &file), 0);
		disk_bytes = file.st_size;
	}
	return 0;
}

static void assert_disk_took_no_more(void)
{
	struct stat file;

	assert_int_equal(fstat(disk_fd, &file), 0);
	assert_true(disk_bytes > 0);
	assert_int_equal(file.st_size, disk_bytes);
	close(disk_fd);
	disk_fd = -1;
}

static void a_map_moves_into_memory(void **state)
{
	(void)state;
	is_full = false;
	struct scratch *map = scratch_new();
	struct scratch_record record = {.value = NULL};

	for (uint64_t i = 0; i < COUNT; i++) {
		const struct scratch_key key = scratch_key_of('t', i);

		is_full = i > COUNT / 2;
		scratch_put(map, &key, &i, sizeof(i));
	}
	for (uint64_t i = 0; i < COUNT; i++) {
		record.key = scratch_key_of('t', i);
		assert_true(scratch_get(map, &record));
		assert_memory_equal(record.value, &i, sizeof(i));
	}
	free(record.value);
	scratch_free(map);
	assert_disk_took_no_more();
}

static void a_stream_moves_into_memory(void **state)
{
	(void)state;
	is_full = false;
	FILE *file = scratch_open_file();
	uint64_t number;

	for (uint64_t i = 0; i < COUNT; i++) {
		is_full = i > COUNT / 2;
		assert_int_equal(fwrite(&i, sizeof(i), 1, file), 1);
	}
	assert_int_equal(ftello(file), COUNT * sizeof(number));
	rewind(file);
	for (uint64_t i = 0; i < COUNT; i++) {
		assert_int_equal(fread(&number, sizeof(number), 1, file), 1);
		assert_int_equal(number, i);
	}
	fclose(file);
	assert_disk_took_no_more();
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_map_moves_into_memory),
		cmocka_unit_test(a_stream_moves_into_memory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
