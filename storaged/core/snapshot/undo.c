/* Saves and finds undo records: the old values from which past states of the
 * tree are read. When a state ends, passes its records to the next older state.
 * Each undo record has two keys:
 *
 *	KEY_UNDO, key, 0, time	-> 0: there was no record; or 1, then its value
 *	KEY_UNDO_OF, time, key	-> empty; or 1: counts for the default window
 *
 * Names contain no zero byte, so undo records sort by their keys, and then by
 * time.
 */
#include "storaged/core/snapshot/undo.h"

#include <string.h>
#include <sys/param.h>

#include "common/check.h"
#include "storaged/core/record/quota_usage.h"

/* Size of a 64-bit time in a key, plus the byte before it, which is the key's
 * kind or 0. */
#define TIME_BYTES KEYS_HEAD_BYTES

/* The space that LMDB needs for the two keys of a record, beyond their
 * content. */
#define OVERHEAD_BYTES 48u

struct undo_key {
	uint8_t data[1 + KEYS_MAX_BYTES + 1 + TIME_BYTES];
};

static struct bytes record_key(struct undo_key *to, struct bytes key,
			       int64_t ts_ns)
{
	struct key time;

	CHECK(1 + key.bytes + TIME_BYTES <= sizeof(to->data));
	key_number(&time, KEY_UNDO, (uint64_t)ts_ns);
	time.data[0] = 0;
	to->data[0] = KEY_UNDO;
	memcpy(to->data + 1, key.data, key.bytes);
	memcpy(to->data + 1 + key.bytes, time.data, TIME_BYTES);
	return (struct bytes){to->data, 1 + key.bytes + TIME_BYTES};
}

static struct bytes list_key(struct undo_key *to, struct bytes key,
			     int64_t ts_ns)
{
	struct key time;

	key_number(&time, KEY_UNDO_OF, (uint64_t)ts_ns);
	memcpy(to->data, time.data, TIME_BYTES);
	memcpy(to->data + TIME_BYTES, key.data, key.bytes);
	return (struct bytes){to->data, TIME_BYTES + key.bytes};
}

bool undo_covers(struct bytes key)
{
	uint64_t quota;

	switch (key.data[0]) {
	case KEY_QUOTA:
		return key_is_pair(key, KEY_QUOTA, QUOTA_USAGE_DIR, &quota);
	case KEY_XATTR:
	case KEY_COOKIE:
	case KEY_NAME:
	case KEY_EXTENT:
	case KEY_INODE:
	case KEY_SYMLINK:
		return key.bytes >= KEYS_HEAD_BYTES &&
		       key.bytes <= KEYS_MAX_BYTES;
	default:
		return false;
	}
}

bool undo_is_newer(struct bytes key, const struct moment *moment)
{
	const uint64_t number = key_first_number(key.data);
	uint64_t cookie, quota;

	/* An inode or extent map that was created after the past state is not
	 * part of that state. Neither is extent map 0, which has extents only
	 * temporarily, during chunkmap_move(). */
	if (number == 0 || number >= moment->next_ino)
		return true;
	if (key_is_pair(key, KEY_QUOTA, number, &quota))
		return quota > moment->index;
	return key_is_pair(key, KEY_COOKIE, number, &cookie) &&
	       (cookie & MACHINE_INDEX_MASK) >
		       moment->index + QUERY_COOKIE_FIRST;
}

/* --- reading --- */

/* Finds the key's first saved old value (undo record) at or after the log time
 * ts_ns. Returns its log time and sets *image, or returns 0 if there is none.
 */
static int64_t find(struct kv *kv, struct bytes key, int64_t ts_ns,
		    struct bytes *image)
{
	struct undo_key room;
	const struct bytes from = record_key(&room, key, ts_ns);
	struct bytes found;

	if (kv_seek(kv, from, &found, image) != RFS_ERR_OK ||
	    found.bytes != from.bytes ||
	    memcmp(found.data, from.data, from.bytes - sizeof(ts_ns)) != 0)
		return 0;
	return (int64_t)key_first_number(found.data + 1 + key.bytes);
}

static enum rfs_err decode(struct kv *kv, struct bytes image,
			   struct bytes *value)
{
	if (image.bytes == 0)
		return kv_corrupt(kv);
	if (!image.data[0])
		return RFS_ERR_NOENT;
	*value = (struct bytes){image.data + 1, image.bytes - 1};
	return RFS_ERR_OK;
}

enum rfs_err undo_get(struct kv *kv, const struct moment *moment,
		      struct bytes key, struct bytes *value)
{
	struct bytes image;

	if (undo_is_newer(key, moment))
		return RFS_ERR_NOENT;
	if (find(kv, key, moment->ts_ns, &image))
		return decode(kv, image, value);
	return kv_get(kv, key, value);
}

int64_t undo_after(struct kv *kv, struct bytes key, int64_t ts_ns)
{
	struct bytes image;

	return find(kv, key, ts_ns + 1, &image);
}

static enum rfs_err take_record(struct kv *kv, struct bytes found,
				struct bytes image, struct undo_record *record)
{
	if (found.data[0] != KEY_UNDO)
		return RFS_ERR_NOENT;
	if (found.bytes <= 1 + TIME_BYTES)
		return kv_corrupt(kv);
	record->key =
		(struct bytes){found.data + 1, found.bytes - 1 - TIME_BYTES};
	record->ts_ns =
		(int64_t)key_first_number(found.data + 1 + record->key.bytes);
	record->has_value = decode(kv, image, &record->value) == RFS_ERR_OK;
	return kv->failed;
}

enum rfs_err undo_seek_record(struct kv *kv, struct bytes key, int64_t ts_ns,
			      struct undo_record *record)
{
	struct bytes found, image;
	struct undo_key room;
	const enum rfs_err err =
		kv_seek(kv, record_key(&room, key, ts_ns), &found, &image);

	return err ? err : take_record(kv, found, image, record);
}

enum rfs_err undo_next_record(struct kv *kv, struct undo_record *record)
{
	struct bytes found, image;
	const enum rfs_err err = kv_next(kv, &found, &image);

	return err ? err : take_record(kv, found, image, record);
}

enum rfs_err undo_seek(struct kv *kv, struct bytes from, struct bytes *key)
{
	struct undo_record record;
	const enum rfs_err err = undo_seek_record(kv, from, 0, &record);

	if (!err)
		*key = record.key;
	return err;
}

enum rfs_err undo_seek_since(struct kv *kv, struct bytes from, int64_t ts_ns,
			     uint64_t moments_max, struct bytes *key)
{
	struct bytes found, value, saved;
	enum rfs_err err = RFS_ERR_NOENT;
	struct undo_key room;

	for (uint64_t seeks = 0; seeks <= 2 * moments_max; seeks++) {
		if (kv_seek(kv, list_key(&room, from, ts_ns), &found, &value) ||
		    found.data[0] != KEY_UNDO_OF)
			return kv->failed ? kv->failed : err;
		if (found.bytes <= TIME_BYTES)
			return kv_corrupt(kv);
		if (!key_is_named(found, KEY_UNDO_OF, (uint64_t)ts_ns,
				  &saved)) {
			ts_ns = (int64_t)key_first_number(found.data);
			continue;
		}
		if (err || key_is_before(saved, *key))
			*key = saved;
		err = RFS_ERR_OK;
		ts_ns++;
	}
	return RFS_ERR_FULL;
}

enum rfs_err undo_seek_at(struct kv *kv, struct bytes from, int64_t ts_ns,
			  struct bytes *key)
{
	struct bytes found, value;
	struct undo_key room;
	const enum rfs_err err =
		kv_seek(kv, list_key(&room, from, ts_ns), &found, &value);

	if (err)
		return err;
	return key_is_named(found, KEY_UNDO_OF, (uint64_t)ts_ns, key)
		       ? RFS_ERR_OK
		       : RFS_ERR_NOENT;
}

/* --- extents --- */

/* Decodes the saved old value of an extent into *saved, except for
 * saved->ts_ns. Returns NOENT if the key is not that of an extent. */
static enum rfs_err decode_extent(struct kv *kv, struct bytes key,
				  struct bytes image, struct undo_extent *saved)
{
	struct bytes value;
	uint64_t end;

	if (!key_is_any_pair(key, KEY_EXTENT, &saved->map, &end))
		return RFS_ERR_NOENT;
	saved->extent = (struct chunkmap_extent){.start = end, .end = end};
	if (decode(kv, image, &value) != RFS_ERR_OK)
		return kv->failed;
	return chunkmap_extent_decode(kv, end, value, &saved->extent);
}

static struct bytes extent_key(struct undo_key *to,
			       const struct undo_extent *saved)
{
	struct key key;

	return record_key(
		to, key_pair(&key, KEY_EXTENT, saved->map, saved->extent.end),
		saved->ts_ns);
}

enum rfs_err undo_seek_extent(struct kv *kv, struct undo_extent *saved)
{
	struct bytes found, image;
	struct undo_key room;
	const struct bytes from = extent_key(&room, saved);
	enum rfs_err err = kv_seek(kv, from, &found, &image);

	if (err)
		return err;
	if (found.bytes != from.bytes || found.data[0] != KEY_UNDO)
		return RFS_ERR_NOENT;
	const struct bytes key = {found.data + 1, found.bytes - 1 - TIME_BYTES};

	saved->ts_ns = (int64_t)key_first_number(key.data + key.bytes);
	return decode_extent(kv, key, image, saved);
}

void undo_replace_extent(struct apply *a, const struct undo_extent *saved,
			 uint64_t old_chunk)
{
	uint8_t image[1 + CHUNKMAP_EXTENT_BYTES] = {1};
	struct undo_key room;

	chunkmap_extent_encode(&saved->extent, image + 1);
	kv_put(a->kv, extent_key(&room, saved),
	       (struct bytes){image, sizeof(image)});
	chunkmap_keep(a->kv, saved->extent.chunk);
	chunkmap_release(a, old_chunk);
}

/* --- saving --- */

static uint64_t stored_bytes(struct bytes key, struct bytes image)
{
	return 2 * (key.bytes + TIME_BYTES) + image.bytes + OVERHEAD_BYTES;
}

/* Saves `image` as the value that the key had in the past state `moment`.
 *
 * Unless record_bytes is NULL, adds the record's size to *record_bytes. That
 * total is the space taken by the history that the cluster keeps by default. So
 * nothing is added for a state that has a name, such as a snapshot.
 */
static void add(struct kv *kv, struct bytes key, const struct moment *moment,
		struct bytes image, uint64_t *record_bytes)
{
	static const uint8_t mark = 1;
	const bool counts = record_bytes != NULL && !moment->name[0];
	struct undo_key room;

	if (counts)
		*record_bytes += stored_bytes(key, image);
	kv_put(kv, record_key(&room, key, moment->ts_ns), image);
	kv_put(kv, list_key(&room, key, moment->ts_ns),
	       counts ? (struct bytes){&mark, 1} : (struct bytes){0});
}

static bool must_save(struct undo_writer *writer, struct bytes key)
{
	struct moment *newest = &writer->newest;
	struct bytes image;

	if (!writer->knows_newest &&
	    moment_up_to(writer->below, INT64_MAX, newest) != RFS_ERR_OK)
		*newest = (struct moment){.next_ino = 0};
	writer->knows_newest = true;
	return !undo_is_newer(key, newest) &&
	       !find(writer->below, key, newest->ts_ns, &image);
}

/* Encodes the key's present value as an undo record: a byte that says whether
 * the key exists, then the value. */
static struct bytes copy_present(struct undo_writer *writer, struct bytes key)
{
	struct bytes value = {0};

	writer->image[0] = kv_get(writer->below, key, &value) == RFS_ERR_OK;
	if (!writer->image[0])
		return (struct bytes){writer->image, 1};
	if (value.bytes >= sizeof(writer->image))
		kv_corrupt(writer->below);
	else if (value.bytes)
		memcpy(writer->image + 1, value.data, value.bytes);
	return (struct bytes){writer->image, 1 + value.bytes};
}

/* Writes the value, or deletes the key if `value` is NULL, and saves the old
 * value if a past state needs it. Key and value may point into kv, and the
 * first write invalidates such pointers. So the change is written before the
 * saved copy. */
static enum rfs_err change(struct undo_writer *writer, struct bytes key,
			   const struct bytes *value)
{
	struct kv *kv = writer->below;
	struct bytes image = {0};
	struct undo_extent old;
	struct key copy;

	if (undo_covers(key) &&
	    (key.data[0] != KEY_QUOTA || (writer->keeps_quotas && !value))) {
		writer->tree_changed = true;
		key.data = memcpy(copy.data, key.data, key.bytes);
		if (must_save(writer, key))
			image = copy_present(writer, key);
	}
	if (value)
		kv_put(kv, key, *value);
	else
		kv_del(kv, key);
	if (image.bytes == 0)
		return kv->failed;
	add(kv, key, &writer->newest, image, writer->record_bytes);
	if (!decode_extent(kv, key, image, &old) && old.extent.chunk)
		chunkmap_keep(kv, old.extent.chunk);
	return kv->failed;
}

static enum rfs_err op_put(void *txn, struct bytes key, struct bytes value)
{
	return change(txn, key, &value);
}

static enum rfs_err op_del(void *txn, struct bytes key)
{
	return change(txn, key, NULL);
}

static enum rfs_err op_get(void *txn, struct bytes key, struct bytes *value)
{
	return kv_get(((struct undo_writer *)txn)->below, key, value);
}

static enum rfs_err op_seek(void *txn, struct bytes key, struct bytes *found,
			    struct bytes *value)
{
	return kv_seek(((struct undo_writer *)txn)->below, key, found, value);
}

static enum rfs_err op_next(void *txn, struct bytes *found, struct bytes *value)
{
	return kv_next(((struct undo_writer *)txn)->below, found, value);
}

void undo_begin(struct undo_writer *writer, struct kv *below, bool keeps_quotas)
{
	static const struct kv_ops ops = {
		.get = op_get,
		.put = op_put,
		.del = op_del,
		.seek = op_seek,
		.next = op_next,
	};

	writer->kv = (struct kv){.ops = &ops, .txn = writer};
	writer->below = below;
	writer->keeps_quotas = keeps_quotas;
	writer->record_bytes = NULL;
	writer->tree_changed = false;
	writer->knows_newest = false;
}

/* --- passing records to older states --- */

/* Tells compaction that the saved old value of an extent was deleted, or passed
 * to an older past state. Its chunk may now have unused bytes, or its
 * neighbours may be joinable. */
static void note_extent(struct apply *a, const struct undo_extent *saved,
			bool is_lost)
{
	const uint64_t end = saved->extent.end,
		       bytes = end - saved->extent.start;

	apply_reshaped(
		a, (struct machine_range){saved->map, end - MAX(bytes, 1), end},
		is_lost ? bytes : 0);
}

static void hand_down(struct apply *a, struct bytes key, int64_t ts_ns,
		      const struct moment *older, bool counts)
{
	uint64_t *record_bytes = counts ? &a->meta.history.record_bytes : NULL;
	struct undo_key room;
	struct undo_extent old = {.map = 0};
	struct bytes image;
	bool is_lost = false;
	const bool is_extent = key.data[0] == KEY_EXTENT &&
			       find(a->kv, key, ts_ns, &image) &&
			       !decode_extent(a->kv, key, image, &old);

	if (counts && find(a->kv, key, ts_ns, &image))
		*record_bytes -= stored_bytes(key, image);
	if (!undo_is_newer(key, older) &&
	    find(a->kv, key, older->ts_ns, &image) == ts_ns)
		add(a->kv, key, older, image, record_bytes);
	else if (old.extent.chunk)
		is_lost = chunkmap_release(a, old.extent.chunk);
	if (is_extent)
		note_extent(a, &old, is_lost);
	kv_del(a->kv, record_key(&room, key, ts_ns));
	kv_del(a->kv, list_key(&room, key, ts_ns));
}

bool undo_hand_down(struct apply *a, int64_t ts_ns, uint32_t *budget)
{
	struct bytes found, value, key;
	struct key first, copy;
	const struct bytes from =
		key_number(&first, KEY_UNDO_OF, (uint64_t)ts_ns);
	struct moment older;

	if (moment_up_to(a->kv, ts_ns, &older) != RFS_ERR_OK)
		/* There is no older past state to take over the undo records.
		 * Use an empty state, which needs none of them. */
		older = (struct moment){.next_ino = 0};
	for (; *budget > 0; --*budget) {
		if (kv_seek(a->kv, from, &found, &value) != RFS_ERR_OK ||
		    !key_is_named(found, KEY_UNDO_OF, (uint64_t)ts_ns, &key))
			return true;
		if (key.bytes == 0 || !undo_covers(key)) {
			kv_corrupt(a->kv);
			break;
		}
		key.data = memcpy(copy.data, key.data, key.bytes);
		hand_down(a, key, ts_ns, &older, value.bytes > 0);
	}
	return false;
}
