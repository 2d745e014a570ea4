/* A state of storage format 1, without checksums, opens whole. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <lmdb.h>
#include <string.h>

#include "common/units.h"
#include "storaged/disk/lmdbcheck.h"
#include "storaged/disk/lmdbkv.h"
#include "storaged/disk/migrate.h"
#include "tests/unit/storaged/scratch.h"

#define RECORDS 50000 /* more than one batch */

static void key_of(int number, char text[16])
{
	snprintf(text, 16, "key-%08d", number);
}

/* As format 1 did: key and value, nothing else. */
static void write_old(const char *path)
{
	MDB_env *env;
	MDB_txn *txn;
	MDB_dbi dbi;
	char text[16];

	assert_int_equal(mdb_env_create(&env), 0);
	assert_int_equal(mdb_env_set_mapsize(env, 64 * MIB), 0);
	assert_int_equal(
		mdb_env_open(env, path, MDB_NOSUBDIR | MDB_NOSYNC, 0600), 0);
	assert_int_equal(mdb_txn_begin(env, NULL, 0, &txn), 0);
	assert_int_equal(mdb_dbi_open(txn, NULL, 0, &dbi), 0);
	for (int i = 0; i < RECORDS; i++) {
		MDB_val key = {12, text};
		MDB_val value = {sizeof(i), &i};

		key_of(i, text);
		assert_int_equal(mdb_put(txn, dbi, &key, &value, 0), 0);
	}
	assert_int_equal(mdb_txn_commit(txn), 0);
	mdb_env_close(env);
}

static void check_all(struct lmdbkv *env)
{
	static const uint8_t first = 0;
	struct bytes key = {&first, 1};
	struct bytes value;
	struct kv kv;
	char text[16];
	int count = 0;

	assert_int_equal(lmdbkv_begin_read(env, &kv), RFS_ERR_OK);
	enum rfs_err err = kv_seek(&kv, key, &key, &value);
	for (; err == RFS_ERR_OK; err = kv_next(&kv, &key, &value)) {
		key_of(count, text);
		assert_int_equal(key.bytes, 12);
		assert_memory_equal(key.data, text, 12);
		assert_int_equal(value.bytes, sizeof(count));
		assert_memory_equal(value.data, &count, sizeof(count));
		count++;
	}
	assert_int_equal(err, RFS_ERR_NOENT);
	assert_int_equal(count, RECORDS);
	lmdbkv_end_read(env, &kv);
}

static void every_record_gets_its_checksum(void **state)
{
	struct lmdbkv *env;
	char dir[64];
	char path[96];

	(void)state;
	scratch_make(dir);
	snprintf(path, sizeof(path), "%s/state.mdb", dir);
	write_old(path);
	assert_int_equal(lmdbcheck_file(path, NULL), RFS_ERR_VERSION);
	assert_int_equal(lmdbkv_open(path, 64 * MIB, &env), RFS_ERR_VERSION);
	assert_int_equal(lmdbkv_open_readonly(path, &env), RFS_ERR_OK);
	check_all(env);
	lmdbkv_close(env);

	assert_int_equal(migrate_add_checksums(path), RFS_ERR_OK);
	assert_int_equal(lmdbcheck_file(path, NULL), RFS_ERR_OK);
	assert_int_equal(lmdbkv_open(path, 64 * MIB, &env), RFS_ERR_OK);
	check_all(env);
	lmdbkv_close(env);
	scratch_remove(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_record_gets_its_checksum),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
