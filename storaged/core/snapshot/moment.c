/* Stores the records of "moments", the kept past states of the tree, and their
 * indexes. */
#include "storaged/core/snapshot/moment.h"

#include <string.h>

#include "common/check.h"

#define HEAD_BYTES 32u
/* The size of an optional part of a stored struct moment. That part follows the
 * name, and consists of a zero byte and four 64-bit times. It is left out if
 * era_ns is 0. */
#define DATE_BYTES 33u
/* The record of an undo point ends with a zero byte and end_ns. */
#define END_BYTES   9u
#define IMAGE_BYTES (HEAD_BYTES + INODE_NAME_MAX + DATE_BYTES + END_BYTES)

/* The time in the key is inverted so that the newest moment sorts first,
 * because kv seeks only forwards. */
static struct bytes key_of(struct key *key, int64_t ts_ns)
{
	return key_number(key, KEY_MOMENT, ~(uint64_t)ts_ns);
}

static struct bytes name_key(struct key *key, const struct moment *moment)
{
	const struct bytes name = {(const uint8_t *)moment->name,
				   strlen(moment->name)};

	return key_named(key, KEY_SNAPSHOT, 0, name);
}

static bool decode_date(struct reader *r, struct moment *moment)
{
	const bool is_marked = reader_u8(r) == 0;

	moment->time_ns = (int64_t)reader_u64le(r);
	moment->era_ns = (int64_t)reader_u64le(r);
	moment->stepped_from_ns = (int64_t)reader_u64le(r);
	moment->unslewed_ns = (int64_t)reader_u64le(r);
	return is_marked && moment->era_ns > 0 &&
	       moment->era_ns <= moment->ts_ns;
}

static enum rfs_err decode(struct kv *kv, int64_t ts_ns, struct bytes value,
			   struct moment *moment)
{
	struct reader r;

	if (value.bytes < HEAD_BYTES || value.bytes > IMAGE_BYTES)
		return kv_corrupt(kv);
	reader_init(&r, value.data, value.bytes);
	*moment = (struct moment){.ts_ns = ts_ns, .time_ns = ts_ns};
	moment->changed_ns = (int64_t)reader_u64le(&r);
	moment->index = reader_u64le(&r);
	moment->next_ino = reader_u64le(&r);
	moment->tag = reader_u64le(&r);
	for (size_t i = 0; reader_left(&r) > 0 && *r.at; i++) {
		if (i == INODE_NAME_MAX)
			return kv_corrupt(kv);
		moment->name[i] = (char)reader_u8(&r);
	}
	if (reader_left(&r) >= DATE_BYTES && !decode_date(&r, moment))
		return kv_corrupt(kv);
	if (reader_left(&r) == END_BYTES && reader_u8(&r) == 0)
		moment->end_ns = (int64_t)reader_u64le(&r);
	return reader_left(&r) == 0 ? RFS_ERR_OK : kv_corrupt(kv);
}

enum rfs_err moment_up_to(struct kv *kv, int64_t ts_ns, struct moment *moment)
{
	struct bytes found, value;
	struct key key;
	uint64_t number;

	if (ts_ns <= 0)
		return RFS_ERR_NOENT;
	enum rfs_err err = kv_seek(kv, key_of(&key, ts_ns), &found, &value);

	if (err)
		return err;
	if (!key_is_number(found, KEY_MOMENT, &number))
		return RFS_ERR_NOENT;
	return decode(kv, (int64_t)~number, value, moment);
}

enum rfs_err moment_load(struct kv *kv, int64_t ts_ns, struct moment *moment)
{
	struct bytes value;
	struct key key;

	if (kv_get(kv, key_of(&key, ts_ns), &value) != RFS_ERR_OK)
		return kv_corrupt(kv);
	return decode(kv, ts_ns, value, moment);
}

static enum rfs_err load_through(struct kv *kv, struct bytes key,
				 struct moment *moment)
{
	struct bytes value;
	struct reader r;
	enum rfs_err err = kv_get(kv, key, &value);

	if (err)
		return err;
	reader_init(&r, value.data, value.bytes);
	return moment_load(kv, (int64_t)reader_u64le(&r), moment);
}

enum rfs_err moment_by_tag(struct kv *kv, uint64_t tag, struct moment *moment)
{
	struct key key;

	return load_through(kv, key_number(&key, KEY_TAG, tag), moment);
}

enum rfs_err moment_by_name(struct kv *kv, struct bytes name,
			    struct moment *moment)
{
	struct key key;

	if (name.bytes > INODE_NAME_MAX)
		return RFS_ERR_NOENT;
	return load_through(kv, key_named(&key, KEY_SNAPSHOT, 0, name), moment);
}

enum rfs_err moment_of_member(struct kv *kv, enum key_kind set,
			      int64_t member_ns, struct moment *moment)
{
	struct key key;

	if (set != KEY_EXPIRING)
		return moment_load(kv, member_ns, moment);
	return load_through(kv, key_number(&key, set, (uint64_t)member_ns),
			    moment);
}

uint32_t moment_count_names(struct kv *kv, struct bytes start,
			    uint32_t count_max)
{
	struct bytes found, value;
	struct key key;
	const struct bytes first = key_named(&key, KEY_SNAPSHOT, 0, start);
	enum rfs_err err = kv_seek(kv, first, &found, &value);
	uint32_t count = 0;

	while (!err && count < count_max && found.bytes >= first.bytes &&
	       memcmp(found.data, first.data, first.bytes) == 0) {
		count++;
		err = kv_next(kv, &found, &value);
	}
	return count;
}

void moment_save(struct kv *kv, const struct moment *moment)
{
	uint8_t image[IMAGE_BYTES];
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, (uint64_t)moment->changed_ns);
	writer_u64le(&w, moment->index);
	writer_u64le(&w, moment->next_ino);
	writer_u64le(&w, moment->tag);
	writer_put(&w, moment->name, strlen(moment->name));
	if (moment->era_ns) {
		writer_u8(&w, 0);
		writer_u64le(&w, (uint64_t)moment->time_ns);
		writer_u64le(&w, (uint64_t)moment->era_ns);
		writer_u64le(&w, (uint64_t)moment->stepped_from_ns);
		writer_u64le(&w, (uint64_t)moment->unslewed_ns);
	}
	if (moment->end_ns) {
		writer_u8(&w, 0);
		writer_u64le(&w, (uint64_t)moment->end_ns);
	}
	kv_put(kv, key_of(&key, moment->ts_ns),
	       (struct bytes){image, writer_bytes(&w)});
}

void moment_add(struct kv *kv, const struct moment *moment)
{
	uint8_t image[sizeof(uint64_t)];
	const struct bytes time = {image, sizeof(image)};
	struct writer w;
	struct key key;

	writer_init(&w, image, sizeof(image));
	writer_u64le(&w, (uint64_t)moment->ts_ns);
	moment_save(kv, moment);
	kv_put(kv, key_number(&key, KEY_TAG, moment->tag), time);
	if (!moment->name[0])
		return;
	kv_put(kv, name_key(&key, moment), time);
	if (moment->end_ns)
		kv_put(kv,
		       key_number(&key, KEY_EXPIRING, (uint64_t)moment->end_ns),
		       time);
	else
		moment_join(kv, KEY_NAMED, moment->ts_ns);
}

void moment_drop_name(struct kv *kv, struct moment *moment)
{
	struct key key;

	kv_del(kv, name_key(&key, moment));
	if (moment->end_ns)
		moment_leave(kv, KEY_EXPIRING, moment->end_ns);
	else
		moment_leave(kv, KEY_NAMED, moment->ts_ns);
	moment->end_ns = 0;
	moment->name[0] = '\0';
	moment_save(kv, moment);
}

void moment_erase(struct kv *kv, const struct moment *moment)
{
	struct key key;

	CHECK(moment->name[0] == '\0');
	kv_del(kv, key_of(&key, moment->ts_ns));
	kv_del(kv, key_number(&key, KEY_TAG, moment->tag));
}

/* --- sets --- */

void moment_join(struct kv *kv, enum key_kind set, int64_t ts_ns)
{
	struct key key;

	kv_put(kv, key_number(&key, set, (uint64_t)ts_ns), (struct bytes){0});
}

void moment_leave(struct kv *kv, enum key_kind set, int64_t ts_ns)
{
	struct key key;

	kv_del(kv, key_number(&key, set, (uint64_t)ts_ns));
}

bool moment_is_in(struct kv *kv, enum key_kind set, int64_t ts_ns)
{
	struct bytes value;
	struct key key;

	return kv_get(kv, key_number(&key, set, (uint64_t)ts_ns), &value) ==
	       RFS_ERR_OK;
}

int64_t moment_after(struct kv *kv, enum key_kind set, int64_t ts_ns)
{
	struct bytes found, value;
	struct key key;
	uint64_t number;

	if (kv_seek(kv, key_number(&key, set, (uint64_t)ts_ns + 1), &found,
		    &value) != RFS_ERR_OK ||
	    !key_is_number(found, set, &number))
		return 0;
	return (int64_t)number;
}
