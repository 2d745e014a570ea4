/* A skip list of records, a list of copies lent, and an undo list. */
#include "tests/unit/storaged/memkv.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "common/prng.h"
#include "common/skiplist.h"

struct record {
	uint8_t *value;
	size_t value_bytes;
	size_t key_bytes;
	uint8_t key[];
};

/* What a key was before a write; value NULL: it was not there. */
struct undo {
	struct bytes key;
	uint8_t *value;
	size_t value_bytes;
};

struct memkv {
	void *records;
	size_t count;
	struct prng levels;
	struct skiplist_path path; /* of the latest search */

	struct undo *undo;
	size_t undo_count;
	size_t undo_capacity;

	void **lent;
	size_t lent_count;
	size_t lent_capacity;

	bool is_plain;
	bool cursor_valid;
	const struct record *cursor;

	size_t operations;
	size_t writes;
	size_t fail_after;
};

static void *must(void *allocated)
{
	CHECK(allocated != NULL);
	return allocated;
}

static void *copy_of(const void *data, size_t bytes)
{
	void *copy = must(malloc(bytes ? bytes : 1));

	if (bytes)
		memcpy(copy, data, bytes);
	return copy;
}

static void lent_end(struct memkv *memkv)
{
	for (size_t i = 0; i < memkv->lent_count; i++)
		free(memkv->lent[i]);
	memkv->lent_count = 0;
}

static struct bytes lend(struct memkv *memkv, const void *data, size_t bytes)
{
	if (memkv->is_plain)
		return (struct bytes){ data, bytes };
	if (memkv->lent_count == memkv->lent_capacity) {
		memkv->lent_capacity = 2 * memkv->lent_capacity + 16;
		memkv->lent = must(realloc(memkv->lent,
					   memkv->lent_capacity *
						   sizeof(*memkv->lent)));
	}
	memkv->lent[memkv->lent_count] = copy_of(data, bytes);
	return (struct bytes){ memkv->lent[memkv->lent_count++], bytes };
}

static uint64_t number_at(const uint8_t *at)
{
	uint64_t number;

	memcpy(&number, at, sizeof(number));
	return be64toh(number);
}

/* As memcmp(), and faster for keys that are a letter and numbers. */
static inline int compare(const struct record *record, struct bytes key)
{
	size_t shared = record->key_bytes < key.bytes ? record->key_bytes :
							key.bytes;
	size_t at = 1;

	if (record->key[0] != key.data[0])
		return record->key[0] - key.data[0];
	for (; at + 8 <= shared; at += 8) {
		const uint64_t left = number_at(record->key + at);
		const uint64_t right = number_at(key.data + at);

		if (left != right)
			return left < right ? -1 : 1;
	}
	for (; at < shared; at++)
		if (record->key[at] != key.data[at])
			return record->key[at] - key.data[at];
	return (record->key_bytes > key.bytes) -
	       (record->key_bytes < key.bytes);
}

static inline bool is_below(const void *record, const void *key)
{
	return compare(record, *(const struct bytes *)key) < 0;
}

/* The first record >= key, or NULL. */
static struct record *search(struct memkv *memkv, struct bytes key)
{
	return skiplist_search(memkv->records, &key, is_below, &memkv->path);
}

static struct record *find(struct memkv *memkv, struct bytes key)
{
	struct record *record = search(memkv, key);

	return record && compare(record, key) == 0 ? record : NULL;
}

/* A new record has no value. */
static struct record *find_or_add(struct memkv *memkv, struct bytes key)
{
	struct record *record = find(memkv, key);

	if (record)
		return record;
	record = must(skiplist_insert(&memkv->path, sizeof(*record) + key.bytes,
				      prng_next(&memkv->levels)));
	*record = (struct record){ .key_bytes = key.bytes };
	memcpy(record->key, key.data, key.bytes);
	memkv->count++;
	return record;
}

static void remove_found(struct memkv *memkv)
{
	skiplist_remove(&memkv->path);
	memkv->count--;
}

/* The undo list owns the record's value afterwards. */
static void remember(struct memkv *memkv, const struct record *record)
{
	if (memkv->undo_count == memkv->undo_capacity) {
		memkv->undo_capacity = 2 * memkv->undo_capacity + 16;
		memkv->undo = must(realloc(memkv->undo,
					   memkv->undo_capacity *
						   sizeof(*memkv->undo)));
	}
	memkv->undo[memkv->undo_count++] = (struct undo){
		{ copy_of(record->key, record->key_bytes), record->key_bytes },
		record->value, record->value_bytes
	};
}

/* ---- operations ------------------------------------------------------ */

static bool fails(struct memkv *memkv)
{
	return memkv->operations++ >= memkv->fail_after;
}

static enum rfs_err op_get(void *txn, struct bytes key, struct bytes *value)
{
	struct memkv *memkv = txn;
	const struct record *record;

	CHECK(key.bytes > 0);
	CHECK(key.bytes <= KV_KEY_MAX_BYTES);
	if (fails(memkv))
		return RFS_ERR_IO;
	record = find(memkv, key);
	if (!record)
		return RFS_ERR_NOENT;
	*value = lend(memkv, record->value, record->value_bytes);
	return RFS_ERR_OK;
}

static enum rfs_err op_put(void *txn, struct bytes key, struct bytes value)
{
	struct memkv *memkv = txn;
	struct record *record;

	CHECK(key.bytes > 0);
	CHECK(key.bytes <= KV_KEY_MAX_BYTES);
	CHECK(value.bytes <= KV_VALUE_MAX_BYTES);
	if (fails(memkv))
		return RFS_ERR_IO;
	memkv->writes++;
	memkv->cursor_valid = false;
	record = find_or_add(memkv, key);
	if (memkv->is_plain && record->value &&
	    record->value_bytes == value.bytes && value.bytes > 0) {
		memmove(record->value, value.data, value.bytes);
		return RFS_ERR_OK;
	}
	if (record->value || !memkv->is_plain)
		remember(memkv, record);
	record->value = copy_of(value.data, value.bytes);
	record->value_bytes = value.bytes;
	lent_end(memkv);
	return RFS_ERR_OK;
}

static enum rfs_err op_del(void *txn, struct bytes key)
{
	struct memkv *memkv = txn;
	const struct record *record;

	if (fails(memkv))
		return RFS_ERR_IO;
	memkv->writes++;
	memkv->cursor_valid = false;
	record = find(memkv, key);
	if (!record)
		return RFS_ERR_NOENT;
	remember(memkv, record);
	remove_found(memkv);
	lent_end(memkv);
	return RFS_ERR_OK;
}

static enum rfs_err give_cursor(struct memkv *memkv, struct bytes *found,
				struct bytes *value)
{
	const struct record *record = memkv->cursor;

	if (!record)
		return RFS_ERR_NOENT;
	*found = lend(memkv, record->key, record->key_bytes);
	*value = lend(memkv, record->value, record->value_bytes);
	return RFS_ERR_OK;
}

static enum rfs_err op_seek(void *txn, struct bytes key, struct bytes *found,
			    struct bytes *value)
{
	struct memkv *memkv = txn;

	CHECK(key.bytes > 0);
	if (fails(memkv))
		return RFS_ERR_IO;
	memkv->cursor = search(memkv, key);
	memkv->cursor_valid = true;
	return give_cursor(memkv, found, value);
}

static enum rfs_err op_next(void *txn, struct bytes *found,
			    struct bytes *value)
{
	struct memkv *memkv = txn;

	CHECK(memkv->cursor_valid);
	if (fails(memkv))
		return RFS_ERR_IO;
	if (memkv->cursor)
		memkv->cursor = skiplist_next(memkv->cursor);
	return give_cursor(memkv, found, value);
}

static const struct kv_ops memkv_ops = {
	.get = op_get,
	.put = op_put,
	.del = op_del,
	.seek = op_seek,
	.next = op_next,
};

/* ---- transactions ---------------------------------------------------- */

struct memkv *memkv_new(void)
{
	struct memkv *memkv = must(calloc(1, sizeof(*memkv)));

	memkv->records = must(skiplist_new(0));
	prng_seed(&memkv->levels, 1);
	memkv->fail_after = SIZE_MAX;
	return memkv;
}

struct memkv *memkv_new_plain(void)
{
	struct memkv *memkv = memkv_new();

	memkv->is_plain = true;
	return memkv;
}

static void free_value(void *record)
{
	free(((struct record *)record)->value);
}

void memkv_free(struct memkv *memkv)
{
	memkv_commit(memkv);
	skiplist_free(memkv->records, free_value);
	free(memkv->undo);
	free(memkv->lent);
	free(memkv);
}

void memkv_begin(struct memkv *memkv, struct kv *kv)
{
	CHECK(memkv->undo_count == 0);
	memkv->operations = 0;
	memkv->writes = 0;
	*kv = (struct kv){ .ops = &memkv_ops, .txn = memkv };
}

static void end(struct memkv *memkv)
{
	lent_end(memkv);
	memkv->undo_count = 0;
	memkv->cursor_valid = false;
	memkv->fail_after = SIZE_MAX;
}

void memkv_commit(struct memkv *memkv)
{
	for (size_t i = 0; i < memkv->undo_count; i++) {
		free((void *)memkv->undo[i].key.data);
		free(memkv->undo[i].value);
	}
	end(memkv);
}

void memkv_abort(struct memkv *memkv)
{
	CHECK(!memkv->is_plain);
	while (memkv->undo_count > 0) {
		const struct undo before = memkv->undo[--memkv->undo_count];
		struct record *record = find_or_add(memkv, before.key);

		free(record->value);
		record->value = before.value;
		record->value_bytes = before.value_bytes;
		if (!before.value)
			remove_found(memkv);
		free((void *)before.key.data);
	}
	end(memkv);
}

void memkv_fail_after(struct memkv *memkv, size_t count)
{
	memkv->fail_after = memkv->operations + count;
}

size_t memkv_operations(const struct memkv *memkv)
{
	return memkv->operations;
}

size_t memkv_writes(const struct memkv *memkv)
{
	return memkv->writes;
}

size_t memkv_count(const struct memkv *memkv)
{
	return memkv->count;
}
