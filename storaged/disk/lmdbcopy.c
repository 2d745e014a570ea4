/* Appends the records of one read transaction to a new environment. */
#include "storaged/disk/lmdbcopy.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>

#include "common/units.h"

/* LMDB keeps the pages of a transaction in memory until its commit. */
#define TRANSACTION_BYTES (4 * MIB)

static int append_some(MDB_cursor *from, MDB_cursor *to, bool *done)
{
	for (size_t bytes = 0; bytes < TRANSACTION_BYTES;) {
		MDB_val key;
		MDB_val value;
		int code = mdb_cursor_get(from, &key, &value, MDB_NEXT);

		*done = code == MDB_NOTFOUND;
		if (*done)
			break;
		if (code == MDB_SUCCESS)
			code = mdb_cursor_put(to, &key, &value, MDB_APPEND);
		/* The map of the copy has room for all sound records. */
		if (code == MDB_KEYEXIST || code == MDB_BAD_VALSIZE ||
		    code == MDB_MAP_FULL)
			return MDB_CORRUPTED;
		if (code != MDB_SUCCESS)
			return code;
		bytes += key.mv_size + value.mv_size;
	}
	return MDB_SUCCESS;
}

static int commit_some(MDB_cursor *from, MDB_env *to, bool *done)
{
	MDB_txn *txn;
	MDB_cursor *cursor;
	MDB_dbi dbi;
	int code = mdb_txn_begin(to, NULL, 0, &txn);

	if (code != MDB_SUCCESS)
		return code;
	code = mdb_dbi_open(txn, NULL, 0, &dbi);
	if (code == MDB_SUCCESS)
		code = mdb_cursor_open(txn, dbi, &cursor);
	if (code == MDB_SUCCESS)
		code = append_some(from, cursor, done);
	if (code == MDB_SUCCESS)
		return mdb_txn_commit(txn);
	mdb_txn_abort(txn);
	return code;
}

/* The disk works while the copy goes on. Errors are left for the fsync. */
static void start_writing(MDB_env *env)
{
	mdb_filehandle_t fd;

	if (mdb_env_get_fd(env, &fd) == MDB_SUCCESS)
		(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
}

static int write_file(MDB_cursor *from, size_t map_bytes, const char *path,
		      const atomic_bool *stop)
{
	MDB_env *to;
	bool done = false;
	int code = mdb_env_create(&to);

	if (code != MDB_SUCCESS)
		return code;
	code = mdb_env_set_mapsize(to, map_bytes);
	if (code == MDB_SUCCESS)
		code = mdb_env_open(
			to, path, MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC, 0600);
	while (code == MDB_SUCCESS && !done) {
		code = stop && atomic_load(stop) ? ECANCELED
						 : commit_some(from, to, &done);
		start_writing(to);
	}
	mdb_env_close(to);
	return code;
}

int lmdbcopy_packed(MDB_txn *from, MDB_dbi dbi, const char *path,
		    const atomic_bool *stop)
{
	MDB_envinfo info;
	MDB_cursor *cursor;
	int code = mdb_cursor_open(from, dbi, &cursor);

	if (code != MDB_SUCCESS)
		return code;
	mdb_env_info(mdb_txn_env(from), &info);
	code = write_file(cursor, info.me_mapsize + 64 * MIB, path, stop);
	mdb_cursor_close(cursor);
	return code;
}
