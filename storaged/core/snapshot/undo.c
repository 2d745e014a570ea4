/* Saving, finding and handing down undo records. Each has two keys:
 *
 *	KEY_UNDO, key, 0, time	-> 0: there was no record; or 1, then its value
 *	KEY_UNDO_OF, time, key	-> nothing
 *
 * Names contain no 0, so undo records sort as their keys do, then by time.
 */
#include "storaged/core/snapshot/undo.h"

#include <string.h>

#include "common/check.h"
#include "storaged/core/record/chunkmap.h"

#define TIME_BYTES KEYS_HEAD_BYTES /* with the letter, or the 0, before it */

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
	switch (key.data[0]) {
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
	uint64_t cookie;

	/* Map 0 has extents only during chunkmap_move(). */
	if (number == 0 || number >= moment->next_ino)
		return true;
	return key_is_pair(key, KEY_COOKIE, number, &cookie) &&
	       (cookie & MACHINE_INDEX_MASK) >
		       moment->index + QUERY_COOKIE_FIRST;
}

/* --- reading --- */

/* The time of the key's first undo record at or after ts_ns; 0: none. */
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

enum rfs_err undo_seek(struct kv *kv, struct bytes from, struct bytes *key)
{
	struct bytes found, image;
	struct undo_key room;
	enum rfs_err err =
		kv_seek(kv, record_key(&room, from, 0), &found, &image);

	if (err)
		return err;
	if (found.data[0] != KEY_UNDO)
		return RFS_ERR_NOENT;
	if (found.bytes <= 1 + TIME_BYTES)
		return kv_corrupt(kv);
	*key = (struct bytes){found.data + 1, found.bytes - 1 - TIME_BYTES};
	return RFS_ERR_OK;
}

/* --- saving --- */

static void add(struct kv *kv, struct bytes key, int64_t ts_ns,
		struct bytes image)
{
	struct undo_key room;

	kv_put(kv, record_key(&room, key, ts_ns), image);
	kv_put(kv, list_key(&room, key, ts_ns), (struct bytes){0});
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

/* Make the image of an undo record from the present value. */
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

/* value NULL: delete. Key and value may be views that the first write ends, so
 * the change comes before its undo record. */
static enum rfs_err change(struct undo_writer *writer, struct bytes key,
			   const struct bytes *value)
{
	struct kv *kv = writer->below;
	struct bytes image = {0}, old;
	struct key copy;

	if (undo_covers(key)) {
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
	add(kv, key, writer->newest.ts_ns, image);
	if (key.data[0] == KEY_EXTENT && decode(kv, image, &old) == RFS_ERR_OK)
		chunkmap_keep(kv, old);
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

void undo_begin(struct undo_writer *writer, struct kv *below)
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
	writer->tree_changed = false;
	writer->knows_newest = false;
}

/* --- handing down --- */

static void hand_down(struct apply *a, struct bytes key, int64_t ts_ns,
		      const struct moment *older)
{
	struct undo_key room;
	struct bytes image, old;

	if (!undo_is_newer(key, older) &&
	    find(a->kv, key, older->ts_ns, &image) == ts_ns)
		add(a->kv, key, older->ts_ns, image);
	else if (key.data[0] == KEY_EXTENT && find(a->kv, key, ts_ns, &image) &&
		 decode(a->kv, image, &old) == RFS_ERR_OK)
		chunkmap_release(a, old);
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
		older = (struct moment){.next_ino = 0}; /* all keys are newer */
	for (; *budget > 0; --*budget) {
		if (kv_seek(a->kv, from, &found, &value) != RFS_ERR_OK ||
		    !key_is_named(found, KEY_UNDO_OF, (uint64_t)ts_ns, &key))
			return true;
		if (key.bytes == 0 || !undo_covers(key)) {
			kv_corrupt(a->kv);
			break;
		}
		key.data = memcpy(copy.data, key.data, key.bytes);
		hand_down(a, key, ts_ns, &older);
	}
	return false;
}
