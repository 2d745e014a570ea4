/* ACLs as images: which are sound, and what earlier releases left. Who may do
 * what by an ACL is tested against a model: users_test.c. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "storaged/core/auth/acl.h"
#include "tests/unit/storaged/testfs.h"

#define ENTRY(tag, perm, id) tag, 0, perm, 0, id, 0, 0, 0
#define BEGIN		     2, 0, 0, 0
#define NAME		     "system.posix_acl_access"

static const uint8_t sound[] = {
	BEGIN,		ENTRY(1, 7, 0),	   ENTRY(2, 6, 9),
	ENTRY(4, 0, 0), ENTRY(0x10, 7, 0), ENTRY(0x20, 0, 0),
};

static void an_image_comes_back_as_it_was(void **state)
{
	uint8_t image[ACL_IMAGE_MAX_BYTES];
	struct acl acl, again;

	(void)state;
	assert_int_equal(acl_decode((struct bytes){sound, sizeof(sound)}, &acl),
			 RFS_ERR_OK);
	assert_int_equal(acl.count, 5);
	assert_int_equal(acl.entries[1].id, 9);
	assert_int_equal(acl.entries[2].id, UINT32_MAX);
	size_t bytes = acl_encode(&acl, image);

	assert_int_equal(bytes, sizeof(sound));
	assert_int_equal(acl_decode((struct bytes){image, bytes}, &again),
			 RFS_ERR_OK);
	assert_memory_equal(&again, &acl, 8 + 8 * acl.count - 4);
}

#define BAD(what, err, ...)                                                    \
	{what, err, (const uint8_t[]){__VA_ARGS__},                            \
	 sizeof((const uint8_t[]){__VA_ARGS__})}

static const struct {
	const char *what;
	enum rfs_err err;
	const uint8_t *image;
	size_t bytes;
} bad[] = {
	BAD("another version", RFS_ERR_NOTSUP, 1, 0, 0, 0),
	BAD("half a version", RFS_ERR_INVALID, 2, 0),
	BAD("half an entry", RFS_ERR_INVALID, BEGIN, 1, 0, 7, 0),
	BAD("no others", RFS_ERR_INVALID, BEGIN, ENTRY(1, 7, 0),
	    ENTRY(4, 7, 0)),
	BAD("a named user and no mask", RFS_ERR_INVALID, BEGIN, ENTRY(1, 7, 0),
	    ENTRY(2, 7, 9), ENTRY(4, 7, 0), ENTRY(0x20, 7, 0)),
	BAD("out of order", RFS_ERR_INVALID, BEGIN, ENTRY(4, 7, 0),
	    ENTRY(1, 7, 0), ENTRY(0x20, 7, 0)),
	BAD("two owners", RFS_ERR_INVALID, BEGIN, ENTRY(1, 7, 0),
	    ENTRY(1, 7, 0), ENTRY(4, 7, 0), ENTRY(0x20, 7, 0)),
	BAD("no such tag", RFS_ERR_INVALID, BEGIN, ENTRY(1, 7, 0),
	    ENTRY(3, 7, 0), ENTRY(4, 7, 0), ENTRY(0x20, 7, 0)),
	BAD("no such permission", RFS_ERR_INVALID, BEGIN, ENTRY(1, 8, 0),
	    ENTRY(4, 7, 0), ENTRY(0x20, 7, 0)),
};

static void what_is_no_acl_is_refused(void **state)
{
	static uint8_t long_one[4 + 8 * (ACL_ENTRIES_MAX + 1)] = {2};
	struct acl acl;

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		print_message("%s\n", bad[i].what);
		assert_int_equal(
			acl_decode((struct bytes){bad[i].image, bad[i].bytes},
				   &acl),
			bad[i].err);
	}
	assert_int_equal(
		acl_decode((struct bytes){long_one, sizeof(long_one)}, &acl),
		RFS_ERR_RANGE);
}

static enum rfs_err look(struct testfs *fs, uint64_t ino)
{
	struct kv kv = testfs_begin_read(fs);
	struct bytes got;
	enum rfs_err err = query_getxattr(&kv, ino, testfs_text(NAME), &got);

	testfs_end_read(fs);
	return err;
}

static bool any(void *ctx, struct bytes name)
{
	(void)name;
	*(bool *)ctx = true;
	return true;
}

static bool has_attributes(struct testfs *fs, uint64_t ino)
{
	struct kv kv = testfs_begin_read(fs);
	bool found = false;

	assert_int_equal(query_listxattr(&kv, ino, any, &found), RFS_ERR_OK);
	testfs_end_read(fs);
	return found;
}

/* Through the library root could set an attribute with the name of an ACL. It
 * never counted, and must not begin to. */
static void an_acl_of_an_earlier_release_has_no_effect(void **state)
{
	struct testfs *fs = *state;
	struct inode attr;
	uint64_t ino;

	testfs_make(fs, COMMAND_CREATE, INODE_ROOT, "f", 0640, &ino);
	struct command command = {.op = COMMAND_SETXATTR,
				  .ino = ino,
				  .name = testfs_text(NAME),
				  .data = {sound, sizeof(sound)}};

	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(look(fs, ino), RFS_ERR_NODATA);
	assert_false(has_attributes(fs, ino));
	assert_int_equal(testfs_getattr(fs, ino, &attr), RFS_ERR_OK);
	assert_int_equal(attr.mode & 0777, 0640);
	assert_int_equal(attr.traits, 0);

	/* A new one takes its place. */
	command.op = COMMAND_SET_ACL;
	command.seq = 0;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(look(fs, ino), RFS_ERR_OK);
	assert_int_equal(testfs_getattr(fs, ino, &attr), RFS_ERR_OK);
	assert_int_equal(attr.mode & 0777, 0770);
	command.flags = COMMAND_ACL_REMOVE;
	command.data = (struct bytes){0};
	command.seq = 0;
	assert_int_equal(testfs_apply(fs, &command), RFS_ERR_OK);
	assert_int_equal(testfs_getattr(fs, ino, &attr), RFS_ERR_OK);
	assert_int_equal(attr.xattr_bytes, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_image_comes_back_as_it_was),
		cmocka_unit_test(what_is_no_acl_is_refused),
		cmocka_unit_test_setup_teardown(
			an_acl_of_an_earlier_release_has_no_effect,
			testfs_setup, testfs_teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
