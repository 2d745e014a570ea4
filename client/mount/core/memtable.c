/* A skip list (Pugh, 1990): a quarter of the records of one level is in the
 * next one as well. */
#include "client/mount/core/memtable.h"

#include <stdlib.h>
#include <string.h>

#include "common/prng.h"

#define LEVELS 12u

struct record {
	uint8_t *value;
	uint32_t value_bytes;
	uint16_t key_bytes;
	uint16_t levels;
	struct record *next[]; /* on each level; the key follows */
};

struct memtable {
	struct record *first[LEVELS];
	struct record *cursor;
	struct prng prng;
	size_t bytes;
};

static uint8_t *key_of(struct record *record)
{
	return (uint8_t *)&record->next[record->levels];
}

static int compare(struct record *record, struct bytes key)
{
	const size_t shared =
		record->key_bytes < key.bytes ? record->key_bytes : key.bytes;
	const int order = memcmp(key_of(record), key.data, shared);

	if (order != 0)
		return order;
	return (record->key_bytes > key.bytes) -
	       (record->key_bytes < key.bytes);
}

/* The first record that is not before key. links: what points at it, or past
 * it, on each level; may be NULL. */
static struct record *find(struct memtable *store, struct bytes key,
			   struct record **links[LEVELS])
{
	struct record **next = store->first;

	for (size_t level = LEVELS; level-- > 0;) {
		while (next[level] != NULL && compare(next[level], key) < 0)
			next = next[level]->next;
		if (links != NULL)
			links[level] = &next[level];
	}
	return next[0];
}

static bool is_found(struct record *record, struct bytes key)
{
	return record != NULL && compare(record, key) == 0;
}

static struct bytes value_of(const struct record *record)
{
	return (struct bytes){record->value, record->value_bytes};
}

static enum rfs_err get(void *txn, struct bytes key, struct bytes *value)
{
	struct record *record = find(txn, key, NULL);

	if (!is_found(record, key))
		return RFS_ERR_NOENT;
	*value = value_of(record);
	return RFS_ERR_OK;
}

static struct record *add(struct memtable *store, struct bytes key,
			  struct record **links[LEVELS])
{
	uint16_t levels = 1;

	while (levels < LEVELS && prng_below(&store->prng, 4) == 0)
		levels++;
	const size_t bytes = sizeof(struct record) +
			     levels * sizeof(struct record *) + key.bytes;
	struct record *record = calloc(1, bytes);

	if (record == NULL)
		return NULL;
	record->levels = levels;
	record->key_bytes = (uint16_t)key.bytes;
	memcpy(key_of(record), key.data, key.bytes);
	for (size_t level = 0; level < levels; level++) {
		record->next[level] = *links[level];
		*links[level] = record;
	}
	store->bytes += bytes;
	return record;
}

/* The new value may be a view of the old one, and the key of another record. */
static enum rfs_err put(void *txn, struct bytes key, struct bytes value)
{
	struct memtable *store = txn;
	struct record **links[LEVELS];
	struct record *record = find(store, key, links);
	uint8_t *copy = malloc(value.bytes + 1);

	if (copy != NULL && !is_found(record, key))
		record = add(store, key, links);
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

static void discard(struct record *record)
{
	free(record->value);
	free(record);
}

static enum rfs_err del(void *txn, struct bytes key)
{
	struct memtable *store = txn;
	struct record **links[LEVELS];
	struct record *record = find(store, key, links);

	if (!is_found(record, key))
		return RFS_ERR_NOENT;
	for (size_t level = 0; level < record->levels; level++)
		*links[level] = record->next[level];
	store->bytes -= sizeof(*record) +
			record->levels * sizeof(struct record *) +
			record->key_bytes + record->value_bytes;
	discard(record);
	return RFS_ERR_OK;
}

static enum rfs_err give(struct memtable *store, struct bytes *found,
			 struct bytes *value)
{
	struct record *record = store->cursor;

	if (record == NULL)
		return RFS_ERR_NOENT;
	*found = (struct bytes){key_of(record), record->key_bytes};
	*value = value_of(record);
	return RFS_ERR_OK;
}

static enum rfs_err seek(void *txn, struct bytes key, struct bytes *found,
			 struct bytes *value)
{
	struct memtable *store = txn;

	store->cursor = find(store, key, NULL);
	return give(store, found, value);
}

static enum rfs_err next(void *txn, struct bytes *found, struct bytes *value)
{
	struct memtable *store = txn;

	if (store->cursor != NULL)
		store->cursor = store->cursor->next[0];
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

	if (store != NULL)
		prng_seed(&store->prng, 1);
	return store;
}

void memtable_free(struct memtable *store)
{
	struct record *next;

	if (store == NULL)
		return;
	for (struct record *record = store->first[0]; record != NULL;
	     record = next) {
		next = record->next[0];
		discard(record);
	}
	free(store);
}

size_t memtable_bytes(const struct memtable *store)
{
	return store->bytes;
}
