/* Descriptions from before a revival, and the generations of their files (M12).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <linux/fuse.h>

#include "client/mount/base/old_opens.h"
#include "client/mount/base/opens.h"

struct request {
	struct fuse_in_header head;
	union {
		uint64_t handle;
		struct fuse_getattr_in getattr;
		struct fuse_setattr_in setattr;
		struct fuse_copy_file_range_in copy;
		struct fuse_link_in link;
	};
};

static uint64_t open_inode(uint64_t ino, bool is_dir)
{
	return opens_add(
		&(struct mountstate_open){.ino = ino, .is_dir = is_dir});
}

static int serve(struct request request)
{
	const int eno = old_opens_refusal(&request, sizeof(request));

	if (eno != 0)
		old_opens_refused(&request, sizeof(request));
	return eno;
}

static int ask(uint32_t opcode, uint64_t ino, uint64_t handle)
{
	return serve((struct request){.head = {.opcode = opcode, .nodeid = ino},
				      .handle = handle});
}

static void only_old_handles_fail(void **state)
{
	const uint64_t file = open_inode(10, false), dir = open_inode(11, true);

	(void)state;
	assert_int_equal(ask(FUSE_WRITE, 10, file), 0);
	old_opens_take_all();
	assert_int_equal(old_opens_generation(10), 1);
	const uint64_t fresh = open_inode(10, false);

	assert_null(opens_find(file));
	assert_int_equal(ask(FUSE_WRITE, 10, file), EIO);
	assert_int_equal(ask(FUSE_READDIR, 11, dir), EIO);
	assert_int_equal(ask(FUSE_WRITE, 10, fresh), 0);
	assert_int_equal(ask(FUSE_LOOKUP, 11, dir), 0);
	assert_int_equal(old_opens_generation(11), 0);
	assert_int_equal(serve((struct request){
				 .head = {.opcode = FUSE_COPY_FILE_RANGE},
				 .copy = {.fh_in = fresh, .fh_out = file}}),
			 EIO);
	assert_int_equal(serve((struct request){
				 .head = {.opcode = FUSE_SETATTR},
				 .setattr = {.valid = FATTR_FH, .fh = file}}),
			 EIO);
	assert_int_equal(serve((struct request){
				 .head = {.opcode = FUSE_GETATTR},
				 .getattr = {.getattr_flags = FUSE_GETATTR_FH,
					     .fh = file}}),
			 EIO);
	opens_remove(fresh);
}

static void an_old_inode_fails_until_a_lookup_replaces_it(void **state)
{
	(void)state;
	(void)open_inode(20, false);
	old_opens_take_all();
	assert_int_equal(ask(FUSE_SETATTR, 20, 0), EIO);
	assert_int_equal(ask(FUSE_LINK, 1, 20), EIO);
	assert_int_equal(ask(FUSE_OPEN, 20, 0), ESTALE);
	assert_int_equal(ask(FUSE_FORGET, 20, 0), 0);
	assert_int_equal(old_opens_generation(20), 1);
	assert_int_equal(old_opens_generation(20), 1);
	assert_int_equal(ask(FUSE_OPEN, 20, 0), 0);
}

static void a_file_that_is_closed_first_keeps_its_generation(void **state)
{
	const uint64_t one = open_inode(30, false), two = open_inode(30, false);

	(void)state;
	old_opens_take_all();
	assert_int_equal(ask(FUSE_RELEASE, 30, one), EIO);
	assert_int_equal(ask(FUSE_OPEN, 30, 0), ESTALE);
	assert_int_equal(ask(FUSE_RELEASE, 30, two), EIO);
	assert_int_equal(ask(FUSE_OPEN, 30, 0), 0);
	assert_int_equal(old_opens_generation(30), 0);
}

static void a_release_counts_only_for_its_own_generation(void **state)
{
	const uint64_t first = open_inode(40, false);

	(void)state;
	old_opens_take_all();
	assert_int_equal(old_opens_generation(40), 1);
	(void)open_inode(40, false);
	old_opens_take_all();
	assert_int_equal(ask(FUSE_RELEASE, 40, first), EIO);
	assert_int_equal(old_opens_generation(40), 2);
}

static void a_directory_whose_removal_is_lost_gets_a_new_inode(void **state)
{
	struct mountstate_inode *record = mountstate_take(MOUNTSTATE_INODE);

	(void)state;
	record->is_dir = MOUNTSTATE_REMOVED_DIR;
	record->ino = 50;
	old_opens_take_all();
	assert_int_equal(old_opens_generation(50), 1);
	old_opens_take_all();
	assert_int_equal(old_opens_generation(50), 1);
}

static int set_up(void **state)
{
	(void)state;
	return mountstate_create() == RFS_ERR_OK ? 0 : -1;
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_old_handles_fail),
		cmocka_unit_test(an_old_inode_fails_until_a_lookup_replaces_it),
		cmocka_unit_test(
			a_file_that_is_closed_first_keeps_its_generation),
		cmocka_unit_test(a_release_counts_only_for_its_own_generation),
		cmocka_unit_test(
			a_directory_whose_removal_is_lost_gets_a_new_inode),
	};

	return cmocka_run_group_tests(tests, set_up, NULL);
}
