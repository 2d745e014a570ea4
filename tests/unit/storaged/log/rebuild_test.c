/* A rebuild outlives the process that began it, and keeps one wrong state. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include <sys/stat.h>

#include "storaged/log/rebuild.h"
#include "storaged/disk/disk.h"
#include "tests/unit/storaged/scratch.h"

static void on_fail(void *ctx, enum rfs_err why)
{
	*(enum rfs_err *)ctx = why;
}

static void assert_file(int dir_fd, const char *name, const char *text)
{
	char got[32] = "";
	size_t bytes;

	assert_int_equal(disk_load(dir_fd, name, got, sizeof(got) - 1, &bytes),
			 text ? RFS_ERR_OK : RFS_ERR_NOENT);
	if (text)
		assert_string_equal(got, text);
}

static void only_the_last_wrong_state_is_kept(void **state)
{
	static const char *const states[] = {"first", "second"};
	char data_dir[64], dir[80];
	enum rfs_err why;
	const struct runtime rt = {.on_fail = on_fail, .ctx = &why};
	struct rebuild rebuild = {.rt = &rt, .data_dir = data_dir};
	int fd;

	(void)state;
	scratch_make(data_dir);
	snprintf(dir, sizeof(dir), "%s/storaged", data_dir);
	assert_int_equal(disk_open_dir(AT_FDCWD, dir, &fd), RFS_ERR_OK);
	for (size_t i = 0; i < 2; i++) {
		assert_int_equal(disk_replace(fd, "state.mdb", states[i],
					      strlen(states[i])),
				 RFS_ERR_OK);
		assert_int_equal(rebuild_resume(dir), RFS_ERR_OK);
		assert_file(fd, "state.mdb", states[i]);

		why = RFS_ERR_OK;
		rebuild_begin(&rebuild, "it differs");
		assert_int_equal(why, RFS_ERR_CORRUPT);
		assert_int_equal(rebuild_resume(dir), RFS_ERR_OK);
		assert_file(fd, "state.mdb", NULL);
		assert_file(fd, "wrong.mdb", states[i]);
		assert_file(fd, "wrong.reason", "it differs\n");
	}
	close(fd);
	scratch_remove(data_dir);
}

static void checkpoints_stay_aside_until_the_end(void **state)
{
	char data_dir[64], dir[80];
	struct rebuild rebuild;
	int fd;

	(void)state;
	scratch_make(data_dir);
	snprintf(dir, sizeof(dir), "%s/storaged", data_dir);
	assert_int_equal(disk_open_dir(AT_FDCWD, dir, &fd), RFS_ERR_OK);
	/* The second rebuild begins before the first has ended. */
	for (size_t i = 0; i < 2; i++) {
		assert_int_equal(mkdirat(fd, "snapshots", 0700), 0);
		close(openat(fd, i ? "snapshots/b" : "snapshots/a", O_CREAT,
			     0600));
		assert_int_equal(disk_replace(fd, "rebuild", "why\n", 4),
				 RFS_ERR_OK);
		assert_int_equal(rebuild_resume(dir), RFS_ERR_OK);
		assert_file(fd, "wrong.snapshots/a", "");
		assert_file(fd, "snapshots/b", NULL);
	}
	rebuild_init(&rebuild, NULL, data_dir);
	assert_true(rebuild.is_under_way);
	rebuild_end(&rebuild);
	rebuild_init(&rebuild, NULL, data_dir);
	assert_false(rebuild.is_under_way);
	assert_string_equal(rebuild.reason, "why");
	close(fd);
	scratch_remove(data_dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_last_wrong_state_is_kept),
		cmocka_unit_test(checkpoints_stay_aside_until_the_end),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
