/* The five operations on an MDB_txn, each verified, and the life of the
 * environment. */
#include "storaged/disk/lmdbkv.h"

#include <errno.h>
#include <fcntl.h>
#include <lmdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/check.h"
#include "common/os/log.h"
#include "common/units.h"
#include "storaged/disk/changeset.h"
#include "storaged/disk/disk.h"
#include "storaged/disk/lmdbcheck.h"
#include "storaged/disk/lmdbcopy.h"
#include "storaged/disk/totals.h"
#include "storaged/disk/writeback.h"

#define FULL_BYTES (4 * MIB)

struct lmdb_txn {
	struct lmdbkv *env;
	MDB_txn *txn;
	MDB_cursor *cursor; /* of seek and next; made at the first seek */
	MDB_cursor *look;   /* of everything else; made when it is needed */
	struct bytes last;  /* what seek or next gave last */
	struct totals totals; /* with what this transaction wrote */
};

struct lmdbkv {
	MDB_env *env;
	MDB_dbi dbi;
	struct lmdb_txn read; /* its txn stays, reset, between two reads */
	bool reading;
	struct lmdb_txn write;
	/* Of the last committed transaction. */
	struct totals totals;
	bool summed; /* false: read-only, of a version without checksums */
	bool damaged;
	bool said_full; /* since the last commit that worked */
	void (*busy)(void *ctx);
	void *busy_ctx;
	uint32_t write_lookups; /* since busy, or since the transaction began */
	/* A record and the checksum behind it. */
	uint8_t *scratch;
	size_t scratch_bytes;
	struct writeback *memory; /* of the write transaction */
	struct changeset *changed; /* by it; NULL: nobody asks */
	uint64_t room_end;
	uint32_t pin_count;
};

static enum rfs_err lmdb_err(int code)
{
	switch (code) {
	case MDB_SUCCESS:
		return RFS_ERR_OK;
	case MDB_NOTFOUND:
		return RFS_ERR_NOENT;
	case MDB_MAP_FULL:
	case ENOSPC:
		return RFS_ERR_NOSPC;
	case MDB_CORRUPTED:
	case MDB_PAGE_NOTFOUND:
	case MDB_INVALID:
	case MDB_INCOMPATIBLE:
		return RFS_ERR_CORRUPT;
	case MDB_VERSION_MISMATCH:
		return RFS_ERR_VERSION;
	case ENOMEM:
		return RFS_ERR_NOMEM;
	default:
		return RFS_ERR_IO;
	}
}

static enum rfs_err failed(int code, const char *doing)
{
	log_error("lmdb: %s: %s", doing, mdb_strerror(code));
	return lmdb_err(code);
}

static MDB_val to_val(struct bytes b)
{
	return (MDB_val){ .mv_size = b.bytes, .mv_data = (void *)b.data };
}

static struct bytes to_bytes(MDB_val v)
{
	return (struct bytes){ .data = v.mv_data, .bytes = v.mv_size };
}

/* LMDB has no checksums of its own: without these checks a flipped bit would
 * be served. */
static enum rfs_err damaged(struct lmdb_txn *t, const char *what)
{
	if (!t->env->damaged)
		log_error("lmdb: the state is damaged: %s", what);
	t->env->damaged = true;
	return RFS_ERR_CORRUPT;
}

/* Split what LMDB gave for this key into value and checksum. */
static enum rfs_err verify(struct lmdb_txn *t, struct bytes key, MDB_val stored,
			   struct bytes *value, uint32_t *crc)
{
	*value = to_bytes(stored);
	if (!t->env->summed || totals_check(key, to_bytes(stored), value, crc))
		return RFS_ERR_OK;
	return damaged(t, "a record does not fit its checksum");
}

static enum rfs_err open_cursor(struct lmdb_txn *t, MDB_cursor **cursor)
{
	int code = *cursor ? MDB_SUCCESS
			   : mdb_cursor_open(t->txn, t->env->dbi, cursor);

	return code == MDB_SUCCESS ? RFS_ERR_OK : failed(code, "open cursor");
}

static int compare(struct bytes a, struct bytes b)
{
	size_t least = a.bytes < b.bytes ? a.bytes : b.bytes;
	int order = least > 0 ? memcmp(a.data, b.data, least) : 0;

	return order ? order : a.bytes < b.bytes ? -1 : a.bytes > b.bytes;
}

/* Searches `from` from the root: does one step lead to `to`? An empty key stands
 * for the end of the records. */
static enum rfs_err verify_step(struct lmdb_txn *t, struct bytes from,
				MDB_cursor_op step, struct bytes to)
{
	MDB_cursor *cursor = NULL;
	MDB_val k = to_val(from);
	MDB_val v;

	if (from.bytes == 0)
		return RFS_ERR_OK;
	const enum rfs_err err = open_cursor(t, &cursor);

	if (err != RFS_ERR_OK)
		return err;
	const bool is_found = !mdb_cursor_get(cursor, &k, &v, MDB_SET_KEY);

	if (is_found && mdb_cursor_get(cursor, &k, &v, step) != MDB_SUCCESS)
		k.mv_size = 0;
	mdb_cursor_close(cursor);
	return is_found && compare(to_bytes(k), to) == 0
		       ? RFS_ERR_OK
		       : damaged(t, "a page is in the wrong place");
}

/* A cursor has found no record between these two. A sound page in the place of
 * another would hide records there; LMDB writes one if its list of free pages is
 * damaged. Searches for the keys of that page lead elsewhere. */
static enum rfs_err verify_gap(struct lmdb_txn *t, struct bytes before,
			       struct bytes after)
{
	if (!t->env->summed || lmdbcheck_are_near(before.data, after.data))
		return RFS_ERR_OK;
	const enum rfs_err err = verify_step(t, before, MDB_NEXT, after);

	return err ? err : verify_step(t, after, MDB_PREV, before);
}

/* The cursor stands on `after`, the first key above `key`, or at the end: is the
 * one before it below? With a damaged key or branch the search goes astray and
 * ends where this is not so. The cursor moves back only if it is asked to
 * return. */
static enum rfs_err verify_before(struct lmdb_txn *t, MDB_cursor *cursor,
				  struct bytes key, struct bytes after,
				  bool returns)
{
	MDB_val k;
	MDB_val v;
	struct bytes value;
	uint32_t crc;
	int code = mdb_cursor_get(cursor, &k, &v, MDB_PREV);

	if (code == MDB_NOTFOUND)
		return verify_gap(t, (struct bytes){NULL, 0}, after);
	if (code != MDB_SUCCESS)
		return failed(code, "look before");
	if (compare(to_bytes(k), key) >= 0)
		return damaged(t, "its keys are out of order");
	enum rfs_err err = verify(t, to_bytes(k), v, &value, &crc);
	if (err == RFS_ERR_OK)
		err = verify_gap(t, to_bytes(k), after);
	if (err != RFS_ERR_OK || !returns)
		return err;
	code = mdb_cursor_get(cursor, &k, &v, MDB_NEXT);
	return code == MDB_SUCCESS || code == MDB_NOTFOUND
		       ? RFS_ERR_OK
		       : failed(code, "look behind");
}

/* The key that a cursor has reached with this code; empty at the end. */
static struct bytes reached(int code, MDB_val k)
{
	return code == MDB_SUCCESS ? to_bytes(k) : (struct bytes){NULL, 0};
}

static void count_lookup(struct lmdb_txn *t)
{
	struct lmdbkv *env = t->env;

	if (t != &env->write || ++env->write_lookups < LMDBKV_BUSY_LOOKUPS)
		return;
	env->write_lookups = 0;
	if (env->busy)
		env->busy(env->busy_ctx);
}

/* One search by t->look: *stored is what LMDB has for the key. NOENT if the
 * neighbours prove that it is not there. */
static enum rfs_err look_up(struct lmdb_txn *t, struct bytes key, MDB_val *k,
			    MDB_val *stored)
{
	struct bytes value;
	uint32_t crc;
	enum rfs_err err = open_cursor(t, &t->look);

	if (err != RFS_ERR_OK)
		return err;
	count_lookup(t);
	*k = to_val(key);
	int code = mdb_cursor_get(t->look, k, stored, MDB_SET_RANGE);
	if (code != MDB_SUCCESS && code != MDB_NOTFOUND)
		return failed(code, "look up");
	int order = code == MDB_SUCCESS ? compare(to_bytes(*k), key) : 1;
	if (order == 0)
		return RFS_ERR_OK;
	if (!t->env->summed)
		return RFS_ERR_NOENT;
	if (order < 0)
		return damaged(t, "its keys are out of order");
	if (code == MDB_SUCCESS)
		err = verify(t, to_bytes(*k), *stored, &value, &crc);
	if (err == RFS_ERR_OK)
		err = verify_before(t, t->look, key, reached(code, *k), false);
	return err == RFS_ERR_OK ? RFS_ERR_NOENT : err;
}

static enum rfs_err op_get(void *ctx, struct bytes key, struct bytes *value)
{
	struct lmdb_txn *t = ctx;
	MDB_val k;
	MDB_val stored;
	uint32_t crc;
	enum rfs_err err = look_up(t, key, &k, &stored);

	return err == RFS_ERR_OK ? verify(t, to_bytes(k), stored, value, &crc)
				 : err;
}

static enum rfs_err scratch_grow(struct lmdbkv *env, size_t bytes)
{
	if (env->scratch_bytes >= bytes)
		return RFS_ERR_OK;
	uint8_t *scratch = realloc(env->scratch, bytes * 2);
	if (!scratch)
		return RFS_ERR_NOMEM;
	env->scratch = scratch;
	env->scratch_bytes = bytes * 2;
	return RFS_ERR_OK;
}

/* A record that LMDB has goes out of the totals. */
static enum rfs_err remove_sum(struct lmdb_txn *t, struct bytes key, MDB_val v)
{
	struct bytes value = {0};
	uint32_t crc = 0;
	enum rfs_err err = verify(t, key, v, &value, &crc);

	if (err != RFS_ERR_OK)
		return err;
	totals_remove(&t->totals, crc);
	if (t->env->changed)
		changeset_outdate(t->env->changed, key, value);
	return RFS_ERR_OK;
}

/* Place t->look on the key and take its record out of the totals. NOENT. */
static enum rfs_err count_out(struct lmdb_txn *t, struct bytes key)
{
	MDB_val k;
	MDB_val v;
	const enum rfs_err err = look_up(t, key, &k, &v);

	return err == RFS_ERR_OK ? remove_sum(t, to_bytes(k), v) : err;
}

/* The record with its checksum, laid out in scratch. */
static enum rfs_err make_record(struct lmdbkv *env, struct bytes key,
				struct bytes value, MDB_val *k, MDB_val *v,
				uint32_t *crc)
{
	struct writer w;

	if (scratch_grow(env, key.bytes + value.bytes + TOTALS_CRC_BYTES) !=
	    RFS_ERR_OK)
		return RFS_ERR_NOMEM;
	memcpy(env->scratch, key.data, key.bytes);
	if (value.bytes > 0)
		memcpy(env->scratch + key.bytes, value.data, value.bytes);
	key.data = env->scratch;
	value.data = env->scratch + key.bytes;
	*crc = totals_crc(key, value);
	writer_init(&w, env->scratch + key.bytes + value.bytes,
		    TOTALS_CRC_BYTES);
	writer_u32le(&w, *crc);
	*k = (MDB_val){ key.bytes, env->scratch };
	*v = (MDB_val){ value.bytes + TOTALS_CRC_BYTES,
			env->scratch + key.bytes };
	return RFS_ERR_OK;
}

/* One search: if the key exists, the first call leaves the cursor on it. */
static enum rfs_err op_put(void *ctx, struct bytes key, struct bytes value)
{
	struct lmdb_txn *t = ctx;
	MDB_val k;
	MDB_val v;
	uint32_t crc;
	enum rfs_err err = open_cursor(t, &t->look);

	if (err == RFS_ERR_OK)
		err = make_record(t->env, key, value, &k, &v, &crc);
	if (err != RFS_ERR_OK)
		return err;
	if (t->env->changed)
		changeset_put(t->env->changed, key, value);
	count_lookup(t);
	MDB_val there = v;
	int code = mdb_cursor_put(t->look, &k, &there, MDB_NOOVERWRITE);
	if (code == MDB_KEYEXIST) {
		err = remove_sum(t, to_bytes(k), there);
		if (err != RFS_ERR_OK)
			return err;
		code = mdb_cursor_put(t->look, &k, &v, MDB_CURRENT);
	}
	if (code != MDB_SUCCESS)
		return failed(code, "put");
	totals_add(&t->totals, crc);
	return RFS_ERR_OK;
}

static enum rfs_err op_del(void *ctx, struct bytes key)
{
	struct lmdb_txn *t = ctx;
	enum rfs_err err = count_out(t, key);

	if (err != RFS_ERR_OK)
		return err;
	if (t->env->changed)
		changeset_delete(t->env->changed, key);
	int code = mdb_cursor_del(t->look, 0);
	return code == MDB_SUCCESS ? RFS_ERR_OK : failed(code, "delete");
}

/* The record at the cursor. The core sees none from the totals on. */
static enum rfs_err found_at(struct lmdb_txn *t, int code, MDB_val k, MDB_val v,
			     struct bytes *found, struct bytes *value)
{
	uint32_t crc;

	if (code == MDB_NOTFOUND)
		return RFS_ERR_NOENT;
	if (code != MDB_SUCCESS)
		return failed(code, "cursor");
	if (totals_is_key(to_bytes(k)))
		return RFS_ERR_NOENT;
	*found = to_bytes(k);
	t->last = *found;
	return verify(t, *found, v, value, &crc);
}

static enum rfs_err op_seek(void *ctx, struct bytes key, struct bytes *found,
			    struct bytes *value)
{
	struct lmdb_txn *t = ctx;
	MDB_val k = to_val(key);
	MDB_val v;
	enum rfs_err err = open_cursor(t, &t->cursor);

	if (err != RFS_ERR_OK)
		return err;
	count_lookup(t);
	int code = mdb_cursor_get(t->cursor, &k, &v, MDB_SET_RANGE);
	int order = code == MDB_SUCCESS ? compare(to_bytes(k), key) : 1;
	if (order < 0)
		return damaged(t, "its keys are out of order");
	if (order > 0 && t->env->summed &&
	    (code == MDB_SUCCESS || code == MDB_NOTFOUND))
		err = verify_before(t, t->cursor, key, reached(code, k), true);
	return err == RFS_ERR_OK ? found_at(t, code, k, v, found, value) : err;
}

static enum rfs_err op_next(void *ctx, struct bytes *found,
			    struct bytes *value)
{
	struct lmdb_txn *t = ctx;
	struct bytes before = t->last;
	MDB_val k;
	MDB_val v;

	CHECK(t->cursor != NULL);
	int code = mdb_cursor_get(t->cursor, &k, &v, MDB_NEXT);
	if (code == MDB_SUCCESS && compare(before, to_bytes(k)) >= 0)
		return damaged(t, "its keys are out of order");
	const enum rfs_err err = verify_gap(t, before, reached(code, k));

	return err == RFS_ERR_OK ? found_at(t, code, k, v, found, value) : err;
}

static const struct kv_ops read_ops = {
	.get = op_get,
	.seek = op_seek,
	.next = op_next,
};

static const struct kv_ops write_ops = {
	.get = op_get,
	.put = op_put,
	.del = op_del,
	.seek = op_seek,
	.next = op_next,
};

/* Find the totals. An environment without them is new, or of a version that had
 * no checksums: that can only be read. */
static int load_totals(struct lmdbkv *env, MDB_txn *txn, bool readonly)
{
	static const uint8_t name = TOTALS_KEY;
	const struct bytes key = { &name, 1 };
	struct bytes value;
	MDB_val k = to_val(key);
	MDB_val v;
	MDB_stat stat_info;
	uint32_t crc;
	int code = mdb_stat(txn, env->dbi, &stat_info);

	env->summed = true;
	if (code != MDB_SUCCESS || stat_info.ms_entries == 0)
		return code;
	code = mdb_get(txn, env->dbi, &k, &v);
	if (code == MDB_NOTFOUND) {
		env->summed = false;
		return readonly ? MDB_SUCCESS : MDB_VERSION_MISMATCH;
	}
	if (code != MDB_SUCCESS)
		return code;
	return totals_check(key, to_bytes(v), &value, &crc) &&
			       totals_decode(value, &env->totals)
		       ? MDB_SUCCESS
		       : MDB_CORRUPTED;
}

static int open_dbi(struct lmdbkv *env, bool readonly)
{
	MDB_txn *txn;
	unsigned int flags = 0;
	int code = mdb_txn_begin(env->env, NULL, readonly ? MDB_RDONLY : 0,
				 &txn);

	if (code != MDB_SUCCESS)
		return code;
	code = mdb_dbi_open(txn, NULL, 0, &env->dbi);
	if (code == MDB_SUCCESS)
		code = mdb_dbi_flags(txn, env->dbi, &flags);
	if (code == MDB_SUCCESS)
		code = flags ? MDB_CORRUPTED : load_totals(env, txn, readonly);
	if (code != MDB_SUCCESS) {
		mdb_txn_abort(txn);
		return code;
	}
	return mdb_txn_commit(txn);
}

/* LMDB writes to its lock file through a mapping. On a full disk of a
 * copy-on-write file system that ends in a SIGBUS, so its name leads to memory
 * while LMDB opens it. -1: it does not, and a real file will do. */
static int lock_in_memory(const char *lock)
{
	char target[32];
	int fd = memfd_create("state.mdb-lock", MFD_CLOEXEC);

	if (fd < 0)
		return -1;
	snprintf(target, sizeof(target), "/proc/self/fd/%d", fd);
	unlink(lock);
	if (symlink(target, lock) == 0)
		return fd;
	close(fd);
	return -1;
}

static int open_file(MDB_env *env, const char *path, unsigned int flags)
{
	char lock[640];
	int fd = -1;

	snprintf(lock, sizeof(lock), "%s-lock", path);
	if (!(flags & MDB_NOLOCK))
		fd = lock_in_memory(lock);
	/* No thread-local slots: one thread holds several read transactions,
	 * and the copy runs on another. */
	int code = mdb_env_open(env, path,
				flags | MDB_NOSUBDIR | MDB_NOTLS | MDB_NORDAHEAD,
				0600);
	if (fd >= 0) {
		unlink(lock);
		close(fd);
	}
	return code;
}

static enum rfs_err open_env(const char *path, uint64_t map_bytes,
			     unsigned int flags, struct lmdbkv **out)
{
	struct lmdbkv *env = calloc(1, sizeof(*env));
	struct stat st;

	if (!env)
		return RFS_ERR_NOMEM;
	if (stat(path, &st) == 0 && (uint64_t)st.st_size + 64 * MIB > map_bytes)
		map_bytes = (uint64_t)st.st_size + 64 * MIB;
	map_bytes -= map_bytes % MIB;
	int code = mdb_env_create(&env->env);
	if (code == MDB_SUCCESS)
		code = mdb_env_set_mapsize(env->env, map_bytes);
	if (code == MDB_SUCCESS)
		code = open_file(env->env, path, flags);
	if (code == MDB_SUCCESS)
		code = open_dbi(env, flags & MDB_RDONLY);
	if (code != MDB_SUCCESS) {
		log_error("lmdb: open %s: %s", path, mdb_strerror(code));
		lmdbkv_close(env);
		return code == MDB_NOTFOUND ? RFS_ERR_CORRUPT : lmdb_err(code);
	}
	env->read.env = env;
	env->write.env = env;
	*out = env;
	return RFS_ERR_OK;
}

enum rfs_err lmdbkv_open(const char *path, uint64_t map_bytes,
			 struct lmdbkv **env)
{
	return open_env(path, map_bytes, MDB_NOSYNC, env);
}

enum rfs_err lmdbkv_open_readonly(const char *path, struct lmdbkv **env)
{
	return open_env(path, MIB, MDB_RDONLY | MDB_NOLOCK, env);
}

enum rfs_err lmdbkv_open_scratch(const char *path, struct lmdbkv **env)
{
	return open_env(path, MIB, MDB_NOSYNC | MDB_NOLOCK, env);
}

/* A write transaction's cursors are freed with it; a read one's are ours. */
static void drop_cursors(struct lmdb_txn *t)
{
	if (t->cursor)
		mdb_cursor_close(t->cursor);
	if (t->look)
		mdb_cursor_close(t->look);
	t->cursor = NULL;
	t->look = NULL;
}

void lmdbkv_close(struct lmdbkv *env)
{
	if (!env)
		return;
	CHECK(!env->reading);
	CHECK(env->write.txn == NULL);
	drop_cursors(&env->read);
	mdb_txn_abort(env->read.txn);
	mdb_env_close(env->env);
	writeback_free(env->memory);
	free(env->scratch);
	free(env);
}

void lmdbkv_on_busy(struct lmdbkv *env, void (*busy)(void *ctx), void *ctx)
{
	env->busy = busy;
	env->busy_ctx = ctx;
}

/* Only this process writes the file, so its pages cannot outgrow the map. */
static enum rfs_err verify_head(struct lmdbkv *env)
{
	MDB_envinfo info;

	mdb_env_info(env->env, &info);
	if (info.me_last_pgno < info.me_mapsize / lmdbkv_pages(env).page_bytes)
		return RFS_ERR_OK;
	return damaged(&env->read, "its head counts too many pages");
}

static enum rfs_err begin_failed(struct lmdbkv *env, int code)
{
	const enum rfs_err err = verify_head(env);

	return err ? err : failed(code, "begin");
}

static int begin_read(struct lmdbkv *env)
{
	struct lmdb_txn *t = &env->read;

	if (!t->txn)
		return mdb_txn_begin(env->env, NULL, MDB_RDONLY, &t->txn);
	int code = mdb_txn_renew(t->txn);
	if (code == MDB_SUCCESS && t->cursor)
		code = mdb_cursor_renew(t->txn, t->cursor);
	if (code == MDB_SUCCESS && t->look)
		code = mdb_cursor_renew(t->txn, t->look);
	return code;
}

enum rfs_err lmdbkv_begin_read(struct lmdbkv *env, struct kv *kv)
{
	CHECK(!env->reading);
	int code = begin_read(env);

	if (code != MDB_SUCCESS) {
		drop_cursors(&env->read);
		mdb_txn_abort(env->read.txn);
		env->read.txn = NULL;
		return begin_failed(env, code);
	}
	env->reading = true;
	*kv = (struct kv){ .ops = &read_ops, .txn = &env->read };
	return RFS_ERR_OK;
}

void lmdbkv_read_written(struct lmdbkv *env, struct kv *kv)
{
	CHECK(env->write.txn != NULL);
	*kv = (struct kv){.ops = &writeback_read_ops, .txn = env->memory};
}

void lmdbkv_end_read(struct lmdbkv *env, struct kv *kv)
{
	if (kv->txn == env->memory)
		return;
	CHECK(kv->txn == &env->read);
	mdb_txn_reset(env->read.txn);
	env->reading = false;
}

enum rfs_err lmdbkv_begin_write(struct lmdbkv *env, struct kv *kv)
{
	env->write.totals = env->totals;
	env->write_lookups = 0;
	CHECK(env->write.txn == NULL);
	enum rfs_err err =
		env->memory ? RFS_ERR_OK
			    : writeback_new(&write_ops, &env->write,
					    WRITEBACK_BYTES, &env->memory);
	if (err != RFS_ERR_OK)
		return err;
	int code = mdb_txn_begin(env->env, NULL, 0, &env->write.txn);
	if (code != MDB_SUCCESS) {
		env->write.txn = NULL;
		return begin_failed(env, code);
	}
	*kv = (struct kv){.ops = &writeback_ops, .txn = env->memory};
	return RFS_ERR_OK;
}

/* LMDB says EIO where the disk took only a part of a write. */
static enum rfs_err write_failed(struct lmdbkv *env, int code,
				 const char *doing)
{
	mdb_filehandle_t fd;

	if (code == EIO && mdb_env_get_fd(env->env, &fd) == MDB_SUCCESS &&
	    disk_unused_bytes(fd) < FULL_BYTES)
		code = ENOSPC;
	if (code == ENOSPC && env->said_full)
		return RFS_ERR_NOSPC;
	env->said_full = code == ENOSPC;
	return failed(code, doing);
}

/* Not through op_put(): the totals do not count themselves. */
static int save_totals(struct lmdb_txn *t)
{
	static const uint8_t name = TOTALS_KEY;
	uint8_t image[TOTALS_IMAGE_BYTES];
	MDB_val k;
	MDB_val v;
	uint32_t crc;

	totals_encode(&t->totals, image);
	if (make_record(t->env, (struct bytes){ &name, 1 },
			(struct bytes){ image, sizeof(image) }, &k, &v,
			&crc) != RFS_ERR_OK)
		return ENOMEM;
	return mdb_put(t->txn, t->env->dbi, &k, &v, 0);
}

void lmdbkv_record(struct lmdbkv *env, struct changeset *set)
{
	env->changed = set;
}

enum rfs_err lmdbkv_flush(struct lmdbkv *env, struct kv *kv)
{
	CHECK(kv->txn == env->memory);
	if (!kv->failed)
		kv->failed = writeback_flush(env->memory);
	return kv->failed;
}

static void end_write(struct lmdbkv *env)
{
	env->write.txn = NULL;
	if (env->changed)
		changeset_clear(env->changed);
}

enum rfs_err lmdbkv_commit(struct lmdbkv *env, struct kv *kv)
{
	struct lmdb_txn *t = &env->write;

	enum rfs_err err = lmdbkv_flush(env, kv);

	if (err != RFS_ERR_OK) {
		lmdbkv_abort(env, kv);
		return err;
	}
	drop_cursors(t);
	int code = save_totals(t);
	if (code == MDB_SUCCESS)
		code = mdb_txn_commit(t->txn);
	else
		mdb_txn_abort(t->txn);
	end_write(env);
	if (code != MDB_SUCCESS) {
		writeback_forget(env->memory);
		return write_failed(env, code, "commit");
	}
	env->said_full = false;
	env->totals = t->totals;
	return RFS_ERR_OK;
}

void lmdbkv_abort(struct lmdbkv *env, struct kv *kv)
{
	CHECK(kv->txn == env->memory);
	writeback_forget(env->memory);
	drop_cursors(&env->write);
	mdb_txn_abort(env->write.txn);
	end_write(env);
}

/* Callers reckon with pages of 4 KiB, and a change dirties whole ones. */
static uint64_t with_page_size(const struct lmdbkv *env, uint64_t bytes)
{
	return bytes * lmdbkv_pages(env).page_bytes / (4 * KIB);
}

struct lmdbkv_pages lmdbkv_pages(const struct lmdbkv *env)
{
	MDB_envinfo info;
	MDB_stat tree;

	mdb_env_info(env->env, &info);
	mdb_env_stat(env->env, &tree);
	return (struct lmdbkv_pages){
		.page_bytes = tree.ms_psize,
		.free_count = info.me_last_pgno + 1 - tree.ms_branch_pages -
			      tree.ms_leaf_pages - tree.ms_overflow_pages,
	};
}

bool lmdbkv_has_room(const struct lmdbkv *env, uint64_t spare_bytes)
{
	MDB_envinfo info;

	mdb_env_info(env->env, &info);
	const uint64_t used =
		(uint64_t)(info.me_last_pgno + 1) * lmdbkv_pages(env).page_bytes;

	return used + with_page_size(env, spare_bytes) <= info.me_mapsize;
}

enum rfs_err lmdbkv_make_room(struct lmdbkv *env, uint64_t spare_bytes)
{
	MDB_envinfo info;

	if (lmdbkv_has_room(env, spare_bytes))
		return RFS_ERR_OK;
	/* LMDB would try to map all those pages, and be left without a map. */
	if (verify_head(env) != RFS_ERR_OK)
		return RFS_ERR_CORRUPT;
	CHECK(env->pin_count == 0);
	mdb_env_info(env->env, &info);
	uint64_t wanted = info.me_mapsize + info.me_mapsize / 2 +
			  with_page_size(env, spare_bytes);
	wanted -= wanted % MIB;
	int code = mdb_env_set_mapsize(env->env, wanted);
	if (code != MDB_SUCCESS)
		return failed(code, "grow the map");
	log_info("lmdb: map grown to %ju MiB", (uintmax_t)(wanted / MIB));
	return RFS_ERR_OK;
}

void lmdbkv_prefetch(struct lmdbkv *env)
{
	mdb_filehandle_t fd;

	if (mdb_env_get_fd(env->env, &fd) == MDB_SUCCESS)
		disk_prefetch(fd, NULL, NULL);
}

void lmdbkv_keep_room(struct lmdbkv *env, uint64_t bytes)
{
	mdb_filehandle_t fd;
	struct stat st;

	if (mdb_env_get_fd(env->env, &fd) == MDB_SUCCESS && fstat(fd, &st) == 0)
		disk_keep_room(fd, (uint64_t)st.st_size, bytes, &env->room_end);
}

enum rfs_err lmdbkv_copy(const struct lmdbkv_pin *pin, const char *path,
			 const atomic_bool *stop)
{
	disk_prefetch(pin->fd, lmdbcheck_unless_stopped, (void *)stop);
	int code = lmdbcopy_packed(pin->txn, pin->env->dbi, path, stop);

	if (code == ECANCELED)
		return RFS_ERR_BUSY;
	return code == MDB_SUCCESS ? RFS_ERR_OK
				   : write_failed(pin->env, code, path);
}

enum rfs_err lmdbkv_sync(struct lmdbkv *env)
{
	int code = mdb_env_sync(env->env, 1);

	return code == MDB_SUCCESS ? RFS_ERR_OK : failed(code, "sync");
}

struct totals lmdbkv_totals(const struct lmdbkv *env)
{
	return env->write.txn ? env->write.totals : env->totals;
}

bool lmdbkv_is_damaged(const struct lmdbkv *env)
{
	return env->damaged;
}

enum rfs_err lmdbkv_pin(struct lmdbkv *env, struct lmdbkv_pin *pin)
{
	MDB_envinfo info;
	int code = mdb_txn_begin(env->env, NULL, MDB_RDONLY, &pin->txn);

	if (code != MDB_SUCCESS)
		return begin_failed(env, code);
	/* A lost write may have left the file at an earlier commit. */
	mdb_env_info(env->env, &info);
	if (info.me_last_txnid != mdb_txn_id(pin->txn)) {
		mdb_txn_abort(pin->txn);
		return damaged(&env->read, "its last commit is missing");
	}
	pin->env = env;
	mdb_env_get_fd(env->env, &pin->fd);
	env->pin_count++;
	return RFS_ERR_OK;
}

void lmdbkv_unpin(struct lmdbkv_pin *pin)
{
	mdb_txn_abort(pin->txn);
	pin->env->pin_count--;
}
