/* Encodes changed records, and estimates their size in a base. */
#include "storaged/disk/changeset.h"

#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "storaged/disk/totals.h"

#define HEAD_BYTES 6u
#define DELETED	   UINT32_MAX

/* LMDB's layout. A new file has the host's page size, up to 32 KiB. A value of
 * about half a page or more gets pages of its own. */
#define PAGE_BYTES	MIN((size_t)getpagesize(), 32768u)
#define PAGE_HEAD_BYTES 16u
#define NODE_BYTES	11u

static uint64_t base_bytes(struct bytes key, struct bytes value)
{
	const uint64_t node = NODE_BYTES + key.bytes;
	const uint64_t data = value.bytes + TOTALS_CRC_BYTES;
	const uint64_t in_page = (PAGE_BYTES - PAGE_HEAD_BYTES) / (node + data);

	return in_page >= 2
		       ? PAGE_BYTES / in_page
		       : node + roundup(PAGE_HEAD_BYTES + data, PAGE_BYTES);
}

static bool make_room(struct changeset *set, size_t bytes)
{
	if (set->bytes + bytes <= set->room_bytes)
		return true;
	const size_t room_bytes = 2 * set->room_bytes + bytes + PAGE_BYTES;
	uint8_t *records = realloc(set->records, room_bytes);

	if (!records)
		return false;
	set->records = records;
	set->room_bytes = room_bytes;
	return true;
}

static void add(struct changeset *set, struct bytes key, struct bytes value,
		uint32_t length)
{
	const size_t bytes = HEAD_BYTES + key.bytes + value.bytes;
	struct writer w;

	if (!make_room(set, bytes)) {
		set->is_incomplete = true;
		return;
	}
	writer_init(&w, set->records + set->bytes, bytes);
	writer_u16le(&w, (uint16_t)key.bytes);
	writer_u32le(&w, length);
	writer_put(&w, key.data, key.bytes);
	writer_put(&w, value.data, value.bytes);
	set->bytes += bytes;
}

void changeset_put(struct changeset *set, struct bytes key, struct bytes value)
{
	add(set, key, value, (uint32_t)value.bytes);
	set->grown_bytes += (int64_t)base_bytes(key, value);
}

void changeset_delete(struct changeset *set, struct bytes key)
{
	add(set, key, (struct bytes){NULL, 0}, DELETED);
	set->dead_bytes += HEAD_BYTES + key.bytes;
}

void changeset_outdate(struct changeset *set, struct bytes key,
		       struct bytes value)
{
	const uint64_t bytes = base_bytes(key, value);

	set->grown_bytes -= (int64_t)bytes;
	set->dead_bytes += bytes;
}

void changeset_clear(struct changeset *set)
{
	free(set->records);
	*set = (struct changeset){.dead_bytes = 0};
}

enum rfs_err changeset_apply(struct bytes records, struct kv *kv)
{
	struct reader r;

	reader_init(&r, records.data, records.bytes);
	while (reader_left(&r) > 0 && !kv->failed) {
		struct bytes key = {.bytes = reader_u16le(&r)};
		const uint32_t length = reader_u32le(&r);
		struct bytes value = {.bytes = length == DELETED ? 0 : length};

		key.data = reader_take(&r, key.bytes);
		value.data = reader_take(&r, value.bytes);
		if (r.bad || key.bytes == 0 || key.bytes > KV_KEY_MAX_BYTES ||
		    value.bytes > KV_VALUE_MAX_BYTES)
			return RFS_ERR_CORRUPT;
		if (length != DELETED)
			kv_put(kv, key, value);
		else if (kv_get(kv, key, &value) == RFS_ERR_OK)
			kv_del(kv, key);
	}
	return kv->failed;
}
