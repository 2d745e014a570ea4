/* Reads the file tree as it was at an earlier "moment", such as a snapshot. An
 * undo record holds the old value of a key that has changed since. A walk
 * merges the present keys with those that have undo records, and skips keys
 * that had no value at the moment. */
#include "storaged/core/snapshot/past.h"

#include <string.h>

#include "common/pastino.h"
#include "storaged/core/snapshot/history.h"

#define LEAP_MIN 8u

static enum rfs_err op_get(void *txn, struct bytes key, struct bytes *value)
{
	struct past *past = txn;

	return undo_covers(key)
		       ? undo_get(past->present, &past->moment, key, value)
		       : kv_get(past->present, key, value);
}

static bool is_in_walk(const struct past *past, struct bytes key)
{
	uint64_t map, end;

	if (!undo_covers(key) ||
	    memcmp(key.data, past->from, KEYS_HEAD_BYTES) != 0)
		return false;
	return !key_is_any_pair(key, KEY_EXTENT, &map, &end) ||
	       end < past->offset_max + past->shift + COMMAND_CHUNK_MAX_BYTES;
}

/* Finds the next key that has an undo record, a saved old value. `passed` is
 * the number of keys that the caller has just skipped one by one.
 *
 * Many names may have been removed before the past state that is being read.
 * undo_seek_since() skips them all at once, but its cost grows with the number
 * of later states. So it is tried each time `passed` has doubled, with `passed`
 * as its limit. The total cost is then close to that of the cheaper method.
 *
 * Extents are always skipped one by one. The result of COMMAND_COPY depends on
 * how many were skipped, and must not change (F4).
 */
static enum rfs_err next_saved(struct past *past, struct bytes from,
			       uint64_t passed, struct bytes *key)
{
	if (passed >= LEAP_MIN && (passed & (passed - 1)) == 0 &&
	    from.data[0] != KEY_EXTENT) {
		const enum rfs_err err = undo_seek_since(
			past->present, from, past->moment.ts_ns, passed, key);

		if (err != RFS_ERR_FULL)
			return err;
	}
	return undo_seek(past->present, from, key);
}

/* Finds the next key that may have had a value in the past state being read.
 * `passed` is the number of keys that were just skipped. */
static bool next_key(struct past *past, uint64_t passed, struct bytes *key)
{
	const struct bytes from = {past->from, past->from_bytes};
	struct bytes saved, value;
	bool any = kv_seek(past->present, from, key, &value) == RFS_ERR_OK;

	if (next_saved(past, from, passed, &saved) == RFS_ERR_OK &&
	    (!any || key_is_before(saved, *key))) {
		*key = saved;
		any = true;
	}
	return any && is_in_walk(past, *key);
}

static void go_to(struct past *past, struct bytes key)
{
	memcpy(past->from, key.data, key.bytes);
	past->from_bytes = key.bytes;
}

/* Moves the walk behind the key. The key's saved old values are stored under
 * the key plus a 0 byte, so appending a 1 skips those too. */
static void go_after(struct past *past, struct bytes key)
{
	go_to(past, key);
	past->from[past->from_bytes++] = 1;
}

/* Skips a key that did not exist in the past state being read. Returns false if
 * a limit on skipped keys ends the walk here. */
static bool pass(struct past *past, struct bytes key)
{
	uint64_t dir, cookie, map, end;
	struct key last;

	if (key_is_any_pair(key, KEY_EXTENT, &map, &end) &&
	    --past->extent_passes_left == 0) {
		past->stop_offset = end;
		return false;
	}
	if (!key_is_any_pair(key, KEY_COOKIE, &dir, &cookie))
		return true;
	/* This directory entry is newer than the past state. A readdir cookie
	 * has the command's position in its batch in the high bits, and the log
	 * index in the low bits. So the following entries with the same high
	 * bits are newer too. Skip them all. */
	if (undo_is_newer(key, &past->moment))
		go_after(past, key_pair(&last, KEY_COOKIE, dir,
					cookie | MACHINE_INDEX_MASK));
	if (--past->passes_left > 0)
		return true;
	past->resume_cookie = cookie;
	return false;
}

static enum rfs_err op_next(void *txn, struct bytes *found, struct bytes *value)
{
	struct past *past = txn;

	for (uint64_t passed = 0;
	     !past->stop_offset && next_key(past, passed, found); passed++) {
		enum rfs_err err = op_get(past, *found, value);

		go_after(past, *found);
		if (err != RFS_ERR_NOENT || !pass(past, *found))
			return err;
	}
	return past->present->failed ? past->present->failed : RFS_ERR_NOENT;
}

static enum rfs_err op_seek(void *txn, struct bytes key, struct bytes *found,
			    struct bytes *value)
{
	if (!undo_covers(key))
		return RFS_ERR_NOTSUP;
	go_to(txn, key);
	return op_next(txn, found, value);
}

static void lift_limits(struct past *past)
{
	past->offset_max = INODE_SIZE_MAX;
	past->passes_left = UINT64_MAX;
	past->resume_cookie = 0;
	past->extent_passes_left = UINT64_MAX;
	past->stop_offset = past->shift = 0;
}

bool past_is_private(const struct meta *meta, const struct moment *moment)
{
	const bool is_snapshot = moment_is_snapshot(moment);

	return !is_snapshot && history_was_default(meta, moment->ts_ns);
}

struct kv *past_enter(struct past *past, struct kv *present,
		      const struct meta *meta)
{
	static const struct kv_ops ops = {
		.get = op_get,
		.seek = op_seek,
		.next = op_next,
	};
	const struct moment *moment = &past->moment;

	lift_limits(past);
	past->is_private = past_is_private(meta, moment);
	past->is_forgotten =
		!moment->name[0] && moment->ts_ns < meta->history.since_ns;
	past->kv = (struct kv){.ops = &ops, .txn = past};
	past->present = present;
	return &past->kv;
}

enum rfs_err past_open(struct past *past, struct kv *present, uint64_t ino,
		       struct kv **kv)
{
	struct inode inode;
	struct meta meta;

	lift_limits(past);
	past->is_private = past->is_forgotten = false;
	*kv = present;
	if (!pastino_is(ino))
		return RFS_ERR_OK;
	enum rfs_err err =
		moment_by_tag(present, pastino_tag(ino), &past->moment);

	if (!err)
		err = meta_load(present, &meta);
	if (err)
		return err == RFS_ERR_NOENT ? RFS_ERR_STALE : err;
	*kv = past_enter(past, present, &meta);
	if (inode_load(*kv, pastino_own(ino), &inode) == RFS_ERR_OK) {
		past->offset_max = inode.size_bytes;
		if (inode.remap.shift > 0)
			past->shift = (uint64_t)inode.remap.shift;
	}
	return past->kv.failed;
}
