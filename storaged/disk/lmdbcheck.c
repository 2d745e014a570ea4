/* One pass of a cursor, in a read-only environment of its own. */
#include "storaged/disk/lmdbcheck.h"

#include <errno.h>
#include <inttypes.h>
#include <lmdb.h>
#include <stdlib.h>

#include "common/os/log.h"
#include "common/units.h"
#include "storaged/core/record/kv.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/totals.h"

#define GO_ON_BYTES (512 * KIB) /* of records */

struct lmdbcheck {
	MDB_env *env;
	MDB_txn *txn;
	MDB_cursor *cursor;
	MDB_dbi dbi;

	MDB_val last_key; /* empty before the first record */
	struct totals counted;
};

static enum rfs_err damaged(const struct lmdbcheck *check, const char *what)
{
	const char *path = "";

	mdb_env_get_path(check->env, &path);
	log_error("state: %s is damaged after %" PRIu64 " records: %s", path,
		  check->counted.records, what);
	return RFS_ERR_CORRUPT;
}

static struct bytes to_bytes(MDB_val v)
{
	return (struct bytes){.data = v.mv_data, .bytes = v.mv_size};
}

static bool is_found(const struct lmdbcheck *check, MDB_val key)
{
	MDB_val value;

	return key.mv_size == 0 ||
	       mdb_get(check->txn, check->dbi, &key, &value) == MDB_SUCCESS;
}

/* A cursor's step ignores the keys that guide a search. If searches find the
 * first and the last key of a page, they also find those in between. */
static bool searches_arrive(const struct lmdbcheck *check, MDB_val key)
{
	return lmdbcheck_are_near(check->last_key.mv_data, key.mv_data) ||
	       (is_found(check, check->last_key) && is_found(check, key));
}

/* Rising keys also end a walk through pages that form a circle. */
static enum rfs_err check_record(struct lmdbcheck *check, MDB_val key,
				 MDB_val stored)
{
	struct bytes value;
	uint32_t crc;

	if (key.mv_size == 0 || key.mv_size > KV_KEY_MAX_BYTES ||
	    stored.mv_size > KV_VALUE_MAX_BYTES + TOTALS_CRC_BYTES)
		return damaged(check, "a record has an impossible size");
	if (!totals_check(to_bytes(key), to_bytes(stored), &value, &crc))
		return damaged(check, "a record does not fit its checksum");
	if (check->last_key.mv_size > 0 &&
	    mdb_cmp(check->txn, check->dbi, &check->last_key, &key) >= 0)
		return damaged(check, "its keys are out of order");
	if (!searches_arrive(check, key))
		return damaged(check, "a search does not find a record");
	check->last_key = key;
	if (!totals_is_key(to_bytes(key)))
		totals_add(&check->counted, crc);
	return RFS_ERR_OK;
}

static enum rfs_err check_records(struct lmdbcheck *check,
				  bool (*go_on)(void *ctx), void *ctx)
{
	size_t bytes = 0;
	MDB_val key;
	MDB_val stored;
	int code;

	while ((code = mdb_cursor_get(check->cursor, &key, &stored,
				      MDB_NEXT)) == MDB_SUCCESS) {
		const enum rfs_err err = check_record(check, key, stored);

		if (err != RFS_ERR_OK)
			return err;
		bytes += key.mv_size + stored.mv_size;
		if (bytes < GO_ON_BYTES)
			continue;
		bytes = 0;
		if (!go_on(ctx))
			return RFS_ERR_BUSY;
	}
	return code == MDB_NOTFOUND ? RFS_ERR_OK
				    : damaged(check, mdb_strerror(code));
}

/* NOENT: the file has none. */
static enum rfs_err load_totals(const struct lmdbcheck *check,
				struct totals *totals)
{
	uint8_t name = TOTALS_KEY;
	MDB_val key = {.mv_size = 1, .mv_data = &name};
	MDB_val stored;
	struct bytes value;
	uint32_t crc;
	const int code = mdb_get(check->txn, check->dbi, &key, &stored);

	if (code == MDB_NOTFOUND)
		return RFS_ERR_NOENT;
	if (code != MDB_SUCCESS)
		return damaged(check, mdb_strerror(code));
	if (stored.mv_size > KV_VALUE_MAX_BYTES ||
	    !totals_check(to_bytes(key), to_bytes(stored), &value, &crc))
		return damaged(check, "its totals do not fit their checksum");
	return totals_decode(value, totals) ? RFS_ERR_OK : RFS_ERR_VERSION;
}

/* A file without totals is empty, of an older version, or has lost them. */
static enum rfs_err explain_no_totals(const struct lmdbcheck *check,
				      size_t entries)
{
	MDB_val key;
	MDB_val stored;
	struct bytes value;
	uint32_t crc;
	const int code =
		mdb_cursor_get(check->cursor, &key, &stored, MDB_FIRST);

	if (code == MDB_NOTFOUND && entries == 0)
		return RFS_ERR_OK;
	if (code == MDB_SUCCESS &&
	    !totals_check(to_bytes(key), to_bytes(stored), &value, &crc))
		return RFS_ERR_VERSION;
	return damaged(check, "its totals are missing");
}

enum rfs_err lmdbcheck_run(struct lmdbcheck *check, bool (*go_on)(void *ctx),
			   void *ctx)
{
	struct totals stored = {0, 0};
	mdb_filehandle_t fd;
	unsigned int flags;
	MDB_stat stat_info;

	/* A flag would change how LMDB compares keys or reads records. */
	if (mdb_dbi_flags(check->txn, check->dbi, &flags) != MDB_SUCCESS ||
	    flags != 0 ||
	    mdb_stat(check->txn, check->dbi, &stat_info) != MDB_SUCCESS)
		return damaged(check, "its database has wrong flags");
	if (mdb_env_get_fd(check->env, &fd) == MDB_SUCCESS &&
	    !disk_prefetch(fd, go_on, ctx))
		return RFS_ERR_BUSY;
	enum rfs_err err = load_totals(check, &stored);

	if (err == RFS_ERR_NOENT)
		return explain_no_totals(check, stat_info.ms_entries);
	if (err == RFS_ERR_OK)
		err = check_records(check, go_on, ctx);
	if (err == RFS_ERR_OK && (!totals_equal(stored, check->counted) ||
				  stat_info.ms_entries != stored.records + 1))
		return damaged(check, "some records are missing or old");
	return err;
}

static int open_cursor(struct lmdbcheck *check, const char *path)
{
	int code = mdb_env_create(&check->env);

	/* LMDB enlarges the map to the pages in use. */
	if (code == MDB_SUCCESS)
		code = mdb_env_set_mapsize(check->env, MIB);
	if (code == MDB_SUCCESS)
		code = mdb_env_open(check->env, path,
				    MDB_RDONLY | MDB_NOSUBDIR | MDB_NOLOCK |
					    MDB_NOTLS | MDB_NORDAHEAD,
				    0);
	if (code == MDB_SUCCESS)
		code = mdb_txn_begin(check->env, NULL, MDB_RDONLY, &check->txn);
	if (code == MDB_SUCCESS)
		code = mdb_dbi_open(check->txn, NULL, 0, &check->dbi);
	return code ? code
		    : mdb_cursor_open(check->txn, check->dbi, &check->cursor);
}

enum rfs_err lmdbcheck_open(const char *path, struct lmdbcheck **out)
{
	struct lmdbcheck *check = calloc(1, sizeof(*check));
	const int code = check ? open_cursor(check, path) : ENOMEM;

	if (code == MDB_SUCCESS) {
		*out = check;
		return RFS_ERR_OK;
	}
	lmdbcheck_close(check);
	if (code != ENOENT)
		log_error("state: cannot open %s: %s", path,
			  mdb_strerror(code));
	if (code == MDB_INVALID || code == MDB_VERSION_MISMATCH)
		return RFS_ERR_NOTSUP;
	return code > 0 ? rfs_err_from_errno(code) : RFS_ERR_CORRUPT;
}

void lmdbcheck_close(struct lmdbcheck *check)
{
	if (!check)
		return;
	if (check->cursor)
		mdb_cursor_close(check->cursor);
	if (check->txn)
		mdb_txn_abort(check->txn);
	if (check->env)
		mdb_env_close(check->env);
	free(check);
}

bool lmdbcheck_unless_stopped(void *stop)
{
	return !stop || !atomic_load((atomic_bool *)stop);
}

enum rfs_err lmdbcheck_file(const char *path, const atomic_bool *stop)
{
	struct lmdbcheck *check = NULL;
	enum rfs_err err = lmdbcheck_open(path, &check);

	if (err == RFS_ERR_OK)
		err = lmdbcheck_run(check, lmdbcheck_unless_stopped,
				    (void *)stop);
	lmdbcheck_close(check);
	return err;
}
