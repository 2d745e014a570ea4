/* Keeps a sorted map in an LMDB file that is never synced. */
#include "client/cli/backup/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <lmdb.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/check.h"

/* A commit frees the changed pages, and a new mapping drops those that were
 * read. Linux maps 64 KiB for each fault, so these limits bound the memory. */
#define BATCH_CALLS 384u
#define BATCH_BYTES (4u << 20)
#define SPARE_BYTES ((size_t)256 << 20) /* of address space, for one batch */

struct scratch {
	pthread_mutex_t lock;
	MDB_env *env;
	MDB_txn *txn; /* NULL: between two batches */
	MDB_cursor *cursor;
	unsigned int batch_calls;
	size_t batch_bytes;
	atomic_bool has_failed;
};

static const char *directory(void)
{
	const char *dir = getenv("TMPDIR");

	return dir != NULL && dir[0] != '\0' ? dir : "/var/tmp";
}

void scratch_say(int error)
{
	fprintf(stderr,
		"raftfs: temporary file in %s: %s; set TMPDIR to a directory "
		"with 2 KiB of room for each file\n",
		directory(), mdb_strerror(error));
}

FILE *scratch_open_file(void)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/raftfs.XXXXXX", directory());
	const int fd = mkostemp(path, O_CLOEXEC);

	if (fd < 0) {
		scratch_say(errno);
		return NULL;
	}
	unlink(path);
	FILE *file = fdopen(fd, "w+");

	CHECK(file != NULL);
	return file;
}

static bool succeeds(struct scratch *scratch, int error)
{
	if (error != 0 && error != MDB_NOTFOUND &&
	    !atomic_exchange(&scratch->has_failed, true))
		scratch_say(error);
	return error == 0;
}

struct scratch *scratch_new(void)
{
	FILE *file = scratch_open_file();
	char path[32];

	if (file == NULL)
		return NULL;
	struct scratch *scratch = calloc(1, sizeof(*scratch));

	CHECK(scratch != NULL);
	CHECK(mdb_env_create(&scratch->env) == 0);
	pthread_mutex_init(&scratch->lock, NULL);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
	const int error = mdb_env_open(
		scratch->env, path,
		MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC | MDB_NORDAHEAD, 0600);

	fclose(file);
	if (succeeds(scratch, error))
		return scratch;
	scratch_free(scratch);
	return NULL;
}

void scratch_free(struct scratch *scratch)
{
	if (scratch == NULL)
		return;
	if (scratch->txn != NULL)
		mdb_txn_abort(scratch->txn);
	mdb_env_close(scratch->env);
	pthread_mutex_destroy(&scratch->lock);
	free(scratch);
}

bool scratch_has_failed(const struct scratch *scratch)
{
	return scratch->has_failed;
}

static int begin_batch(struct scratch *scratch)
{
	int error = scratch->txn != NULL ? mdb_txn_commit(scratch->txn) : 0;
	MDB_envinfo info;
	MDB_stat stat;
	MDB_dbi dbi = 0;

	scratch->txn = NULL;
	scratch->batch_calls = 0;
	scratch->batch_bytes = 0;
	mdb_env_info(scratch->env, &info);
	mdb_env_stat(scratch->env, &stat);
	if (error == 0)
		error = mdb_env_set_mapsize(scratch->env,
					    info.me_last_pgno * stat.ms_psize +
						    SPARE_BYTES);
	if (error == 0)
		error = mdb_txn_begin(scratch->env, NULL, 0, &scratch->txn);
	if (error == 0)
		error = mdb_dbi_open(scratch->txn, NULL, 0, &dbi);
	return error != 0
		       ? error
		       : mdb_cursor_open(scratch->txn, dbi, &scratch->cursor);
}

static bool is_ready(struct scratch *scratch)
{
	if (scratch->has_failed)
		return false;
	if (scratch->txn != NULL && ++scratch->batch_calls < BATCH_CALLS &&
	    scratch->batch_bytes < BATCH_BYTES)
		return true;
	return succeeds(scratch, begin_batch(scratch));
}

void scratch_key_add(struct scratch_key *key, const void *data, size_t bytes)
{
	CHECK(bytes <= SCRATCH_KEY_MAX - key->bytes);
	memcpy(key->data + key->bytes, data, bytes);
	key->bytes += bytes;
}

void scratch_key_add_number(struct scratch_key *key, uint64_t number)
{
	number = htobe64(number);
	scratch_key_add(key, &number, sizeof(number));
}

struct scratch_key scratch_key_of(char table, uint64_t number)
{
	struct scratch_key key = {1, {(uint8_t)table}};

	scratch_key_add_number(&key, number);
	return key;
}

static int change(MDB_cursor *cursor, MDB_val key, MDB_val value)
{
	if (value.mv_size > 0)
		return mdb_cursor_put(cursor, &key, &value, 0);
	const int error = mdb_cursor_get(cursor, &key, &value, MDB_SET);

	return error != 0 ? error : mdb_cursor_del(cursor, 0);
}

void scratch_put(struct scratch *scratch, const struct scratch_key *key,
		 const void *value, size_t bytes)
{
	pthread_mutex_lock(&scratch->lock);
	if (is_ready(scratch))
		succeeds(scratch,
			 change(scratch->cursor,
				(MDB_val){key->bytes, (void *)key->data},
				(MDB_val){bytes, (void *)value}));
	scratch->batch_bytes += bytes;
	pthread_mutex_unlock(&scratch->lock);
}

static bool find(struct scratch *scratch, struct scratch_record *record,
		 size_t prefix_bytes, MDB_cursor_op op)
{
	/* A key with a NUL appended is the smallest larger one. */
	uint8_t wanted[SCRATCH_KEY_MAX + 1] = {0};
	MDB_val key = {record->key.bytes + (op == MDB_SET_RANGE), wanted};
	MDB_val value;

	memcpy(wanted, record->key.data, record->key.bytes);
	pthread_mutex_lock(&scratch->lock);
	const bool is_found =
		is_ready(scratch) &&
		succeeds(scratch,
			 mdb_cursor_get(scratch->cursor, &key, &value, op)) &&
		key.mv_size >= prefix_bytes &&
		memcmp(key.mv_data, wanted, prefix_bytes) == 0;

	if (is_found) {
		record->key.bytes = 0;
		scratch_key_add(&record->key, key.mv_data, key.mv_size);
		free(record->value);
		record->value = calloc(1, value.mv_size + 1);
		CHECK(record->value != NULL);
		memcpy(record->value, value.mv_data, value.mv_size);
		record->bytes = value.mv_size;
		scratch->batch_bytes += value.mv_size;
	}
	pthread_mutex_unlock(&scratch->lock);
	return is_found;
}

bool scratch_get(struct scratch *scratch, struct scratch_record *record)
{
	return find(scratch, record, 0, MDB_SET);
}

bool scratch_next(struct scratch *scratch, struct scratch_record *record,
		  size_t prefix_bytes)
{
	return find(scratch, record, prefix_bytes, MDB_SET_RANGE);
}
