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

/* Keys are short, so a call of memcmp() would cost more than the comparison. */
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
static struct record *find(struct memtable *store, struct bytes key,
			   struct skiplist_path *path)
{
	return skiplist_search(store->list, &key, is_below, path);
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

static struct record **recent_of(struct memtable *store, struct bytes key)
{
	return &store->recent[treehash_name(0, key.data, key.bytes) % RECENT];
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

static struct record *add(struct memtable *store, struct bytes key,
			  const struct skiplist_path *path)
{
	struct record *record = skiplist_insert(
		path, sizeof(*record) + key.bytes, prng_next(&store->prng));

	if (record == NULL)
		return NULL;
	*record = (struct record){.key_bytes = (uint16_t)key.bytes};
	memcpy(record->key, key.data, key.bytes);
	store->bytes += cost(record);
	return record;
}

/* `value` may point into the record's old value, and `key` may point into
 * another record. */
static enum rfs_err put(void *txn, struct bytes key, struct bytes value)
{
	struct memtable *store = txn;
	struct skiplist_path path;
	struct record *recent = *recent_of(store, key);
	struct record *record =
		is_found(recent, key) ? recent : find(store, key, &path);
	uint8_t *copy = malloc(value.bytes + 1);

	if (copy != NULL && !is_found(record, key))
		record = add(store, key, &path);
	if (copy == NULL || record == NULL) {
		free(copy);
		return RFS_ERR_NOMEM;
	}
	if (value.bytes > 0)
		memcpy(copy, value.data, value.bytes);
	free(record->value);
	store->bytes += value.bytes;
	store->bytes -= record->value_bytes;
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
	struct memtable *store = txn;
	struct skiplist_path path;
	struct record *record = find(store, key, &path);

	if (!is_found(record, key))
		return RFS_ERR_NOENT;
	*recent_of(store, key) = NULL;
	store->bytes -= cost(record);
	release(record);
	skiplist_remove(&path);
	return RFS_ERR_OK;
}

static enum rfs_err give(struct memtable *store, struct bytes *found,
			 struct bytes *value)
{
	struct record *record = store->cursor;

	if (record == NULL)
		return RFS_ERR_NOENT;
	*found = (struct bytes){record->key, record->key_bytes};
	*value = value_of(record);
	return RFS_ERR_OK;
}

static enum rfs_err seek(void *txn, struct bytes key, struct bytes *found,
			 struct bytes *value)
{
	struct memtable *store = txn;
	struct skiplist_path path;

	store->cursor = find(store, key, &path);
	return give(store, found, value);
}

static enum rfs_err next(void *txn, struct bytes *found, struct bytes *value)
{
	struct memtable *store = txn;

	if (store->cursor != NULL)
		store->cursor = skiplist_next(store->cursor);
	return give(store, found, value);
}

static const struct kv_ops ops = {
	.get = get,
	.put = put,
	.del = del,
	.seek = seek,
	.next = next,
};

struct kv memtable_open(struct memtable *store)
{
	return (struct kv){.ops = &ops, .txn = store};
}

struct memtable *memtable_new(void)
{
	struct memtable *store = calloc(1, sizeof(*store));

	if (store == NULL)
		return NULL;
	prng_seed(&store->prng, 1);
	store->list = skiplist_new(0);
	if (store->list != NULL)
		return store;
	free(store);
	return NULL;
}

void memtable_free(struct memtable *store)
{
	if (store == NULL)
		return;
	skiplist_free(store->list, release);
	free(store);
}

size_t memtable_bytes(const struct memtable *store)
{
	return store->bytes;
}
