/* One pass over all records, in batches. */
#include "storaged/disk/migrate.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/units.h"
#include "storaged/core/query.h"
#include "storaged/disk/lmdbkv.h"

#define BATCH_RECORDS 20000u
#define ROOM_BYTES    (128 * MIB) /* more than one batch can take */

struct copy {
	struct lmdbkv *to;
	struct kv from_kv;
	struct kv to_kv;
	uint64_t records;
};

static enum rfs_err begin_batch(struct copy *copy)
{
	enum rfs_err err = lmdbkv_make_room(copy->to, ROOM_BYTES);

	return err == RFS_ERR_OK ? lmdbkv_begin_write(copy->to, &copy->to_kv)
				 : err;
}

/* With a batch of `to` open, which it leaves open, too, unless it fails. */
static enum rfs_err copy_records(struct copy *copy)
{
	static const uint8_t first = 0;
	struct bytes key = { &first, 1 };
	struct bytes value;
	enum rfs_err err = kv_seek(&copy->from_kv, key, &key, &value);

	while (err == RFS_ERR_OK) {
		kv_put(&copy->to_kv, key, value);
		err = copy->to_kv.failed;
		if (err == RFS_ERR_OK &&
		    ++copy->records % BATCH_RECORDS == 0) {
			err = lmdbkv_commit(copy->to, &copy->to_kv);
			if (err == RFS_ERR_OK)
				err = begin_batch(copy);
			if (err != RFS_ERR_OK)
				return err;
		}
		if (err == RFS_ERR_OK)
			err = kv_next(&copy->from_kv, &key, &value);
	}
	if (err == RFS_ERR_NOENT)
		return lmdbkv_commit(copy->to, &copy->to_kv);
	lmdbkv_abort(copy->to, &copy->to_kv);
	return err;
}

static enum rfs_err copy_all(struct lmdbkv *from, struct lmdbkv *to,
			     uint64_t *records)
{
	struct copy copy = { .to = to };
	enum rfs_err err = lmdbkv_begin_read(from, &copy.from_kv);

	if (err != RFS_ERR_OK)
		return err;
	err = begin_batch(&copy);
	if (err == RFS_ERR_OK)
		err = copy_records(&copy);
	lmdbkv_end_read(from, &copy.from_kv);
	*records = copy.records;
	return err == RFS_ERR_OK ? lmdbkv_sync(to) : err;
}

enum rfs_err migrate_add_checksums(const char *path)
{
	char aside[640];
	char lock[656];
	struct lmdbkv *from = NULL;
	struct lmdbkv *to = NULL;
	uint64_t records = 0;

	snprintf(aside, sizeof(aside), "%s.new", path);
	snprintf(lock, sizeof(lock), "%s-lock", aside);
	unlink(aside);
	enum rfs_err err = lmdbkv_open_readonly(path, &from);
	if (err == RFS_ERR_OK)
		err = lmdbkv_open(aside, 64 * MIB, &to);
	if (err == RFS_ERR_OK)
		err = copy_all(from, to, &records);
	lmdbkv_close(to);
	lmdbkv_close(from);
	unlink(lock);
	if (err == RFS_ERR_OK && rename(aside, path) != 0) {
		log_errno("state: rename %s", aside);
		err = rfs_err_from_errno(errno);
	}
	if (err != RFS_ERR_OK)
		unlink(aside);
	else
		log_notice("%s: %" PRIu64 " records of an older version were "
			   "given checksums",
			   path, records);
	return err;
}

/* --- from whole checkpoints to changes --- */

#define PART_BYTES (256 * KIB)

/* The records of one file, in order. */
struct records {
	struct lmdbkv *env; /* NULL: no read is open */
	struct kv kv;
	struct bytes key; /* empty: at the end */
	struct bytes value;
	struct query_state at;
};

static enum rfs_err begin_records(struct records *records, struct lmdbkv *env)
{
	static const uint8_t first = 0;
	enum rfs_err err = lmdbkv_begin_read(env, &records->kv);

	if (err != RFS_ERR_OK)
		return err;
	records->env = env;
	lmdbkv_prefetch(env);
	err = query_state(&records->kv, &records->at);
	return err ? err
		   : kv_seek(&records->kv, (struct bytes){&first, 1},
			     &records->key, &records->value);
}

static void next_record(struct records *records)
{
	if (kv_next(&records->kv, &records->key, &records->value) != RFS_ERR_OK)
		records->key.bytes = 0;
}

static int compare(struct bytes a, struct bytes b)
{
	const int order = memcmp(a.data, b.data, MIN(a.bytes, b.bytes));

	return order ? order : (a.bytes > b.bytes) - (a.bytes < b.bytes);
}

/* Passes the lower of the two keys. */
static void compare_next(struct records *base, struct records *state,
			 struct changeset *set, struct totals *seen)
{
	const int order = base->key.bytes == 0	  ? 1
			  : state->key.bytes == 0 ? -1
						  : compare(base->key, state->key);
	const bool differs = order != 0 || compare(base->value, state->value) != 0;

	if (order < 0)
		changeset_delete(set, base->key);
	else if (differs)
		changeset_put(set, state->key, state->value);
	if (order <= 0 && differs)
		changeset_outdate(set, base->key, base->value);
	if (order <= 0)
		next_record(base);
	if (order >= 0) {
		totals_add(seen, totals_crc(state->key, state->value));
		next_record(state);
	}
}

static enum rfs_err compare_all(struct records *base, struct records *state,
				migrate_take *take, void *ctx)
{
	struct changeset set = {.dead_bytes = 0};
	struct totals seen = {0, 0};
	enum rfs_err err = RFS_ERR_OK;
	struct bytes key = {NULL, 0}, value = key;

	while (!err && (base->key.bytes > 0 || state->key.bytes > 0)) {
		if (state->key.bytes > 0) {
			key = state->key;
			value = state->value;
		}
		compare_next(base, state, &set, &seen);
		err = base->kv.failed ? RFS_ERR_IO : state->kv.failed;
		if (err || set.bytes < PART_BYTES)
			continue;
		err = take(ctx, &set, base->at.applied_index,
			   (struct totals){0, 0});
		changeset_clear(&set);
	}
	if (!err && !totals_equal(seen, lmdbkv_totals(state->env)))
		err = RFS_ERR_CORRUPT;
	/* A frame needs a record, so the last part repeats one. */
	changeset_put(&set, key, value);
	if (!err)
		err = take(ctx, &set, state->at.applied_index, seen);
	changeset_clear(&set);
	return err;
}

enum rfs_err migrate_difference(struct lmdbkv *base, struct lmdbkv *state,
				migrate_take *take, void *ctx)
{
	struct records from = {.env = NULL}, to = {.env = NULL};
	enum rfs_err err = base ? begin_records(&from, base) : RFS_ERR_OK;

	if (err == RFS_ERR_OK)
		err = begin_records(&to, state);
	if (err == RFS_ERR_OK)
		err = compare_all(&from, &to, take, ctx);
	if (from.env)
		lmdbkv_end_read(from.env, &from.kv);
	if (to.env)
		lmdbkv_end_read(to.env, &to.kv);
	return err;
}
