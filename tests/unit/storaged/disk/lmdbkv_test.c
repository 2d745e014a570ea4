/* LMDB as the core's ordered transaction: the contract of kv.h, and copies. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <lmdb.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/units.h"
#include "storaged/disk/lmdbcheck.h"
#include "storaged/disk/lmdbkv.h"
#include "storaged/disk/lmdbtrial.h"
#include "tests/unit/storaged/scratch.h"

struct fixture {
	char dir[64];
	char path[128];
	struct lmdbkv *env;
};

static int open_one(void **state)
{
	struct fixture *f = calloc(1, sizeof(*f));

	scratch_make(f->dir);
	snprintf(f->path, sizeof(f->path), "%s/state.mdb", f->dir);
	assert_int_equal(lmdbkv_open(f->path, 64 * MIB, &f->env), RFS_ERR_OK);
	*state = f;
	return 0;
}

static int close_one(void **state)
{
	struct fixture *f = *state;

	lmdbkv_close(f->env);
	scratch_remove(f->dir);
	free(f);
	return 0;
}

static struct bytes text(const char *s)
{
	return (struct bytes){.data = (const uint8_t *)s, .bytes = strlen(s)};
}

static void assert_text(struct bytes b, const char *s)
{
	assert_int_equal(b.bytes, strlen(s));
	assert_memory_equal(b.data, s, b.bytes);
}

static void put_one(struct fixture *f, const char *key, const char *value)
{
	struct kv kv;

	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	kv_put(&kv, text(key), text(value));
	assert_int_equal(kv.failed, RFS_ERR_OK);
	assert_int_equal(lmdbkv_commit(f->env, &kv), RFS_ERR_OK);
}

static void keys_come_in_order_from_where_one_seeks(void **state)
{
	struct fixture *f = *state;
	struct bytes key;
	struct bytes value;
	struct kv kv;

	put_one(f, "b", "2");
	put_one(f, "aa", "1");
	put_one(f, "a", "0");
	put_one(f, "c", "3");
	assert_int_equal(lmdbkv_begin_read(f->env, &kv), RFS_ERR_OK);
	assert_int_equal(kv_seek(&kv, text("aa"), &key, &value), RFS_ERR_OK);
	assert_text(key, "aa");
	assert_int_equal(kv_get(&kv, text("c"), &value), RFS_ERR_OK);
	assert_int_equal(kv_next(&kv, &key, &value), RFS_ERR_OK);
	assert_text(key, "b");
	assert_text(value, "2");
	assert_int_equal(kv_next(&kv, &key, &value), RFS_ERR_OK);
	assert_int_equal(kv_next(&kv, &key, &value), RFS_ERR_NOENT);
	assert_int_equal(kv_seek(&kv, text("d"), &key, &value), RFS_ERR_NOENT);
	lmdbkv_end_read(f->env, &kv);
}

/* A mapped file could not be written to on a full disk. */
static void the_lock_file_is_not_on_the_disk(void **state)
{
	struct fixture *f = *state;
	char lock[160];

	snprintf(lock, sizeof(lock), "%s-lock", f->path);
	assert_int_equal(access(lock, F_OK), -1);
	put_one(f, "a", "0");
}

static void an_abort_leaves_nothing(void **state)
{
	struct fixture *f = *state;
	struct bytes value;
	struct kv kv;

	put_one(f, "kept", "1");
	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	kv_put(&kv, text("lost"), text("1"));
	kv_del(&kv, text("kept"));
	lmdbkv_abort(f->env, &kv);
	assert_int_equal(lmdbkv_begin_read(f->env, &kv), RFS_ERR_OK);
	assert_int_equal(kv_get(&kv, text("lost"), &value), RFS_ERR_NOENT);
	assert_int_equal(kv_get(&kv, text("kept"), &value), RFS_ERR_OK);
	lmdbkv_end_read(f->env, &kv);
	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	assert_int_equal(kv_get(&kv, text("lost"), &value), RFS_ERR_NOENT);
	assert_int_equal(kv_get(&kv, text("kept"), &value), RFS_ERR_OK);
	lmdbkv_abort(f->env, &kv);
}

static void what_has_failed_cannot_be_committed(void **state)
{
	struct fixture *f = *state;
	struct bytes value;
	struct kv kv;

	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	kv_put(&kv, text("half"), text("1"));
	kv_del(&kv, text("missing"));
	assert_int_equal(lmdbkv_commit(f->env, &kv), RFS_ERR_CORRUPT);
	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	assert_int_equal(kv_get(&kv, text("half"), &value), RFS_ERR_NOENT);
	assert_int_equal(lmdbkv_commit(f->env, &kv), RFS_ERR_OK);
}

/* The page a view points into is the one LMDB rearranges under a put. */
static void a_view_may_be_put_back_under_other_keys(void **state)
{
	struct fixture *f = *state;
	struct bytes value;
	struct kv kv;
	char key[16];

	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	kv_put(&kv, text("source"), text("the very same value, some length"));
	for (int i = 0; i < 2000; i++) {
		assert_int_equal(kv_get(&kv, text("source"), &value),
				 RFS_ERR_OK);
		snprintf(key, sizeof(key), "k%05d", (i * 7919) % 2000);
		kv_put(&kv, text(key), value);
	}
	for (int i = 0; i < 2000; i++) {
		snprintf(key, sizeof(key), "k%05d", i);
		assert_int_equal(kv_get(&kv, text(key), &value), RFS_ERR_OK);
		assert_text(value, "the very same value, some length");
	}
	assert_int_equal(lmdbkv_commit(f->env, &kv), RFS_ERR_OK);
}

/* Records with such keys stay in memory for a while. */
static void keys_of_one_byte_are_found_in_their_order(void **state)
{
	struct fixture *f = *state;
	struct bytes found, value;
	struct kv kv;

	put_one(f, "k", "old");
	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	kv_put(&kv, text("a1"), text("1"));
	kv_put(&kv, text("z1"), text("2"));
	kv_put(&kv, text("k"), text("new"));
	assert_int_equal(kv_get(&kv, text("k"), &value), RFS_ERR_OK);
	assert_text(value, "new");
	assert_int_equal(kv_seek(&kv, text("b"), &found, &value), RFS_ERR_OK);
	assert_text(found, "k");
	assert_text(value, "new");
	assert_int_equal(kv_next(&kv, &found, &value), RFS_ERR_OK);
	assert_text(found, "z1");
	kv_put(&kv, text("k"), text("newer"));
	assert_int_equal(kv_seek(&kv, text("a"), &found, &value), RFS_ERR_OK);
	assert_text(found, "a1");
	assert_int_equal(kv_next(&kv, &found, &value), RFS_ERR_OK);
	assert_text(found, "k");
	assert_text(value, "newer");
	kv_put(&kv, text("k"), text("newest"));
	kv_del(&kv, text("k"));
	assert_int_equal(kv_seek(&kv, text("b"), &found, &value), RFS_ERR_OK);
	assert_text(found, "z1");
	kv_put(&kv, text("k"), text("last"));
	assert_int_equal(lmdbkv_commit(f->env, &kv), RFS_ERR_OK);
	assert_int_equal(lmdbkv_begin_read(f->env, &kv), RFS_ERR_OK);
	assert_int_equal(kv_get(&kv, text("k"), &value), RFS_ERR_OK);
	assert_text(value, "last");
	lmdbkv_end_read(f->env, &kv);
}

static void deleting_what_is_not_there_is_remembered_as_corrupt(void **state)
{
	struct fixture *f = *state;
	struct kv kv;

	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	kv_del(&kv, text("nothing"));
	assert_int_equal(kv.failed, RFS_ERR_CORRUPT);
	lmdbkv_abort(f->env, &kv);
}

static void what_was_committed_is_there_after_reopening(void **state)
{
	struct fixture *f = *state;
	struct bytes value;
	struct kv kv;

	put_one(f, "k", "v");
	lmdbkv_close(f->env);
	assert_int_equal(lmdbkv_open(f->path, 64 * MIB, &f->env), RFS_ERR_OK);
	assert_int_equal(lmdbkv_begin_read(f->env, &kv), RFS_ERR_OK);
	assert_int_equal(kv_get(&kv, text("k"), &value), RFS_ERR_OK);
	assert_text(value, "v");
	lmdbkv_end_read(f->env, &kv);
}

static enum rfs_err copy_now(struct lmdbkv *env, const char *path)
{
	struct lmdbkv_pin pin;

	assert_int_equal(lmdbkv_pin(env, &pin), RFS_ERR_OK);
	const enum rfs_err err = lmdbkv_copy(&pin, path, NULL);

	lmdbkv_unpin(&pin);
	return err;
}

static void users_of_a_pin_leave_the_file_offset_to_lmdb(void **state)
{
	struct fixture *f = *state;
	struct lmdbkv_pin pin;
	char path[160];

	put_one(f, "k", "v");
	snprintf(path, sizeof(path), "%s/copy", f->dir);
	assert_int_equal(lmdbkv_pin(f->env, &pin), RFS_ERR_OK);
	assert_int_equal(lseek(pin.fd, 123, SEEK_SET), 123);
	assert_int_equal(lmdbcheck_file(f->path, NULL), RFS_ERR_OK);
	assert_int_equal(lmdbkv_copy(&pin, path, NULL), RFS_ERR_OK);
	assert_int_equal(lseek(pin.fd, 0, SEEK_CUR), 123);
	lmdbkv_unpin(&pin);
}

static void a_copy_is_a_state_of_its_own(void **state)
{
	struct fixture *f = *state;
	struct lmdbkv *copy;
	struct bytes value;
	char path[160];
	struct kv kv;

	put_one(f, "k", "before");
	snprintf(path, sizeof(path), "%s/copy", f->dir);
	assert_int_equal(copy_now(f->env, path), RFS_ERR_OK);
	put_one(f, "k", "after");
	assert_int_equal(lmdbkv_open_readonly(path, &copy), RFS_ERR_OK);
	assert_int_equal(lmdbkv_begin_read(copy, &kv), RFS_ERR_OK);
	assert_int_equal(kv_get(&kv, text("k"), &value), RFS_ERR_OK);
	assert_text(value, "before");
	lmdbkv_end_read(copy, &kv);
	lmdbkv_close(copy);
}

/* Keys rise in front of another one, as those of inodes do. */
static void a_copy_is_hardly_larger_than_its_records(void **state)
{
	enum { RECORDS = 50000, VALUE_BYTES = 96, RECORD_BYTES = 120 };
	static const uint8_t value[VALUE_BYTES];
	struct fixture *f = *state;
	char path[160];
	char key[16];
	struct stat st;
	struct kv kv;

	put_one(f, "m", "behind");
	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	for (int i = 0; i < RECORDS; i++) {
		snprintf(key, sizeof(key), "i%08d", i);
		kv_put(&kv, text(key), (struct bytes){value, sizeof(value)});
	}
	assert_int_equal(lmdbkv_commit(f->env, &kv), RFS_ERR_OK);
	snprintf(path, sizeof(path), "%s/copy", f->dir);
	assert_int_equal(copy_now(f->env, path), RFS_ERR_OK);
	assert_int_equal(lmdbcheck_file(path, NULL), RFS_ERR_OK);
	assert_int_equal(stat(path, &st), 0);
	assert_in_range(st.st_size, RECORDS * VALUE_BYTES,
			RECORDS * RECORD_BYTES * 12 / 10);
}

static void the_map_grows_before_it_is_full(void **state)
{
	struct fixture *f = *state;
	static uint8_t value[256 * 1024];
	char key[16];
	struct kv kv;

	for (int i = 0; i < 600; i++) { /* 150 MiB into a map of 64 */
		snprintf(key, sizeof(key), "k%d", i);
		assert_int_equal(lmdbkv_make_room(f->env, 4 * MIB), RFS_ERR_OK);
		assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
		kv_put(&kv, text(key),
		       (struct bytes){.data = value, .bytes = sizeof(value)});
		assert_int_equal(kv.failed, RFS_ERR_OK);
		assert_int_equal(lmdbkv_commit(f->env, &kv), RFS_ERR_OK);
	}
}

/* LMDB takes the page size of an existing file from its two meta pages. */
static void open_with_page_size(struct fixture *f, uint32_t page_bytes)
{
	uint32_t meta[64];
	MDB_env *empty;

	lmdbkv_close(f->env);
	assert_int_equal(unlink(f->path), 0);
	assert_int_equal(mdb_env_create(&empty), 0);
	assert_int_equal(
		mdb_env_open(empty, f->path, MDB_NOSUBDIR | MDB_NOLOCK, 0600),
		0);
	mdb_env_close(empty);
	const int fd = open(f->path, O_RDWR);

	assert_int_equal(read(fd, meta, sizeof(meta)), sizeof(meta));
	meta[10] = page_bytes;
	for (off_t page = 0; page < 2; page++)
		assert_int_equal(
			pwrite(fd, meta, sizeof(meta), page * page_bytes),
			sizeof(meta));
	close(fd);
	assert_int_equal(lmdbkv_open(f->path, MIB, &f->env), RFS_ERR_OK);
}

/* A host with pages of 64 KiB writes such a file. With pages of 4 KiB these
 * records take 43 MiB, and here more than the first map of 64 MiB. */
static void a_state_with_larger_pages_gets_more_room(void **state)
{
	struct fixture *f = *state;
	static uint8_t value[17000];
	char key[16];
	char spare[160];
	struct kv kv;

	snprintf(spare, sizeof(spare), "%s/spare", f->dir);
	open_with_page_size(f, 32768);
	assert_int_equal(lmdbkv_make_room(f->env, 48 * MIB), RFS_ERR_OK);
	assert_int_equal(lmdbkv_begin_write(f->env, &kv), RFS_ERR_OK);
	for (int i = 0; i < 2200; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		kv_put(&kv, text(key), (struct bytes){value, sizeof(value)});
	}
	assert_int_equal(lmdbkv_commit(f->env, &kv), RFS_ERR_OK);
	assert_int_equal(lmdbtrial_file(f->path, spare), RFS_ERR_OK);
	assert_int_equal(access(spare, F_OK), -1);
}

static void a_file_that_is_no_environment_is_refused(void **state)
{
	struct fixture *f = *state;
	struct lmdbkv *env;
	char path[160];

	snprintf(path, sizeof(path), "%s/junk", f->dir);
	FILE *file = fopen(path, "w");
	for (int i = 0; i < 10000; i++)
		fputs("not a database ", file);
	fclose(file);
	assert_int_equal(lmdbkv_open(path, 64 * MIB, &env), RFS_ERR_CORRUPT);
}

int main(void)
{
#define ENV_TEST(name)                                                         \
	cmocka_unit_test_setup_teardown(name, open_one, close_one)
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(
			the_lock_file_is_not_on_the_disk, open_one, close_one),
		ENV_TEST(keys_come_in_order_from_where_one_seeks),
		ENV_TEST(an_abort_leaves_nothing),
		ENV_TEST(what_has_failed_cannot_be_committed),
		ENV_TEST(a_view_may_be_put_back_under_other_keys),
		ENV_TEST(keys_of_one_byte_are_found_in_their_order),
		ENV_TEST(deleting_what_is_not_there_is_remembered_as_corrupt),
		ENV_TEST(what_was_committed_is_there_after_reopening),
		ENV_TEST(users_of_a_pin_leave_the_file_offset_to_lmdb),
		ENV_TEST(a_copy_is_a_state_of_its_own),
		ENV_TEST(a_copy_is_hardly_larger_than_its_records),
		ENV_TEST(the_map_grows_before_it_is_full),
		ENV_TEST(a_state_with_larger_pages_gets_more_room),
		ENV_TEST(a_file_that_is_no_environment_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
