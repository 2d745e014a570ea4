/* The operations of a key-value table, on a skip list. */
#include "client/mount/core/memtable.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "common/prng.h"
#include "common/skiplist.h"
#include "common/treehash.h"

#define RECENT 256u

struct record {
	uint8_t *value;
	uint32_t value_bytes;
	uint16_t key_bytes;
	uint8_t key[];
};

struct memtable {
	void *list;
	struct record *cursor;
	/* Recently read records, by their key's hash. */
	struct record *recent[RECENT];
	struct prng prng;
	size_t bytes;
};

/* Compares the record's key with `key`, like memcmp(). Keys are short, so a
 * call of memcmp() would cost more than these loops. */
static int compare(const struct record *record, struct bytes key)
{
	const size_t shared =
		record->key_bytes < key.bytes ? record->key_bytes : key.bytes;
	size_t at = 0;

	for (uint64_t left, right; at + 8 <= shared; at += 8) {
		memcpy(&left, record->key + at, 8);
		memcpy(&right, key.data + at, 8);
		if (left != right)
			return be64toh(left) < be64toh(right) ? -1 : 1;
	}
	for (; at < shared; at++)
		if (record->key[at] != key.data[at])
			return record->key[at] < key.data[at] ? -1 : 1;
	return (record->key_bytes > key.bytes) -
	       (record->key_bytes < key.bytes);
}

static bool is_below(const void *record, const void *key)
{
	return compare(record, *(const struct bytes *)key) < 0;
}

/* Returns the first record whose key is not below `key`. */
static struct record *find(struct memtable *table, struct bytes key,
			   struct skiplist_path *path)
{
	return skiplist_search(table->list, &key, is_below, path);
}

static bool is_found(const struct record *record, struct bytes key)
{
	return record != NULL && compare(record, key) == 0;
}

static size_t cost(const struct record *record)
{
	return skiplist_overhead_bytes(record) + sizeof(*record) +
	       record->key_bytes + record->value_bytes;
}

static struct bytes value_of(const struct record *record)
{
	return (struct bytes){record->value, record->value_bytes};
}

static struct record **recent_of(struct memtable *table, struct bytes key)
{
	return &table->recent[treehash_name(0, key.data, key.bytes) % RECENT];
}

static enum rfs_err get(void *txn, struct bytes key, struct bytes *value)
{
	struct record **recent = recent_of(txn, key);
	struct skiplist_path path;
	struct record *record =
		is_found(*recent, key) ? *recent : find(txn, key, &path);

	if (!is_found(record, key))
		return RFS_ERR_NOENT;
	*recent = record;
	*value = value_of(record);
	return RFS_ERR_OK;
}

static struct record *add(struct memtable *table, struct bytes key,
			  const struct skiplist_path *path)
{
	struct record *record = skiplist_insert(
		path, sizeof(*record) + key.bytes, prng_next(&table->prng));

	if (record == NULL)
		return NULL;
	*record = (struct record){.key_bytes = (uint16_t)key.bytes};
	memcpy(record->key, key.data, key.bytes);
	table->bytes += cost(record);
	return record;
}

/* Sets the key's value. `value` may point into the record's old value, and
 * `key` may point into another record. */
static enum rfs_err put(void *txn, struct bytes key, struct bytes value)
{
	struct memtable *table = txn;
	struct skiplist_path path;
	struct record *recent = *recent_of(table, key);
	struct record *record =
		is_found(recent, key) ? recent : find(table, key, &path);
	uint8_t *copy = malloc(value.bytes + 1);

	if (copy != NULL && !is_found(record, key))
		record = add(table, key, &path);
	if (copy == NULL || record == NULL) {
		free(copy);
		return RFS_ERR_NOMEM;
	}
	if (value.bytes > 0)
		memcpy(copy, value.data, value.bytes);
	free(record->value);
	table->bytes += value.bytes;
	table->bytes -= record->value_bytes;
	record->value = copy;
	record->value_bytes = (uint32_t)value.bytes;
	return RFS_ERR_OK;
}

static void release(void *record)
{
	free(((struct record *)record)->value);
}

static enum rfs_err del(void *txn, struct bytes key)
{
	struct memtable *table = txn;
	struct skiplist_path path;
	struct record *record = find(table, key, &path);

	if (!is_found(record, key))
		return RFS_ERR_NOENT;
	*recent_of(table, key) = NULL;
	table->bytes -= cost(record);
	release(record);
	skiplist_remove(&path);
	return RFS_ERR_OK;
}

static enum rfs_err give(struct memtable *table, struct bytes *found,
			 struct bytes *value)
{
	struct record *record = table->cursor;

	if (record == NULL)
		return RFS_ERR_NOENT;
	*found = (struct bytes){record->key, record->key_bytes};
	*value = value_of(record);
	return RFS_ERR_OK;
}

static enum rfs_err seek(void *txn, struct bytes key, struct bytes *found,
			 struct bytes *value)
{
	struct memtable *table = txn;
	struct skiplist_path path;

	table->cursor = find(table, key, &path);
	return give(table, found, value);
}

static enum rfs_err next(void *txn, struct bytes *found, struct bytes *value)
{
	struct memtable *table = txn;

	if (table->cursor != NULL)
		table->cursor = skiplist_next(table->cursor);
	return give(table, found, value);
}

static const struct kv_ops ops = {
	.get = get,
	.put = put,
	.del = del,
	.seek = seek,
	.next = next,
};

struct kv memtable_open(struct memtable *table)
{
	return (struct kv){.ops = &ops, .txn = table};
}

struct memtable *memtable_new(void)
{
	struct memtable *table = calloc(1, sizeof(*table));

	if (table == NULL)
		return NULL;
	prng_seed(&table->prng, 1);
	table->list = skiplist_new(0);
	if (table->list != NULL)
		return table;
	free(table);
	return NULL;
}

void memtable_free(struct memtable *table)
{
	if (table == NULL)
		return;
	skiplist_free(table->list, release);
	free(table);
}

size_t memtable_bytes(const struct memtable *table)
{
	return table->bytes;
}
