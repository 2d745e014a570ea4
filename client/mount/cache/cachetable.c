/* The cache's storage: for each part one hash table, in the order of use. */
#include "client/mount/cache/cachetable.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "common/os/keyhash.h"
#include "common/table.h"

#define PARTS	    16u
#define EXTRA_BYTES 32u /* of malloc() and a bucket, for each item */

/* A key as one string of bytes, which ends with the name. */
struct packed {
	uint64_t ino;
	uint32_t kind;
	char name[CACHETABLE_NAME_MAX];
};

struct place {
	struct part *part;
	uint64_t hash;
	size_t key_bytes;
	struct packed key;
};

struct item {
	struct table_link in_table;
	uint64_t index;
	uint32_t key_bytes;
	uint32_t value_bytes;
	uint8_t data[]; /* key, then value */
};

struct part {
	pthread_mutex_t lock;
	struct table items; /* least recently used first */
	size_t bytes;
} __attribute__((aligned(64)));

struct cachetable {
	size_t part_bytes_max;
	struct part parts[PARTS];
};

struct cachetable *cachetable_new(size_t bytes_max)
{
	struct cachetable *table = aligned_alloc(64, sizeof(struct cachetable));

	if (table == NULL)
		return NULL;
	memset(table, 0, sizeof(*table));
	table->part_bytes_max = bytes_max / PARTS;
	for (size_t i = 0; i < PARTS; i++)
		pthread_mutex_init(&table->parts[i].lock, NULL);
	return table;
}

void cachetable_free(struct cachetable *table)
{
	struct item *item;

	if (table == NULL)
		return;
	for (size_t i = 0; i < PARTS; i++) {
		table_for_each (&table->parts[i].items, item)
			free(item);
		table_fini(&table->parts[i].items);
	}
	free(table);
}

/* The top four bits of the hash choose the part, the low ones the bucket. Users
 * choose names, and could find many with one key->hash. False: the name is too
 * long to be kept. */
static bool locate(struct cachetable *table, const struct cachetable_key *key,
		   struct place *place)
{
	if (key->name_bytes > CACHETABLE_NAME_MAX)
		return false;
	place->key.ino = key->ino;
	place->key.kind = key->kind;
	place->key_bytes = offsetof(struct packed, name) + key->name_bytes;
	place->hash = key->hash;
	if (key->name_bytes > 0) {
		memcpy(place->key.name, key->name, key->name_bytes);
		place->hash = keyhash(&place->key, place->key_bytes);
	}
	place->part = &table->parts[place->hash >> 60];
	return true;
}

static struct item *find(const struct place *place)
{
	return table_find_key(&place->part->items, &place->key,
			      place->key_bytes, place->hash);
}

static size_t cost(size_t key_bytes, size_t value_bytes)
{
	return sizeof(struct item) + EXTRA_BYTES + key_bytes + value_bytes;
}

static void drop(struct part *part, struct item *item)
{
	table_remove(&part->items, item);
	part->bytes -= cost(item->key_bytes, item->value_bytes);
	free(item);
}

static struct item *make(const struct place *place, uint64_t index,
			 const void *value, size_t bytes)
{
	struct item *item = malloc(sizeof(*item) + place->key_bytes + bytes);

	if (item == NULL)
		return NULL;
	item->index = index;
	item->key_bytes = (uint32_t)place->key_bytes;
	item->value_bytes = (uint32_t)bytes;
	memcpy(item->data, &place->key, place->key_bytes);
	if (bytes > 0)
		memcpy(item->data + place->key_bytes, value, bytes);
	return item;
}

/* Under the part's lock. False: the item stays the caller's. */
static bool keep(struct cachetable *table, const struct place *place,
		 struct item *item)
{
	const size_t wanted = cost(item->key_bytes, item->value_bytes);
	struct part *part = place->part;
	struct item *known = find(place);

	if (known != NULL && known->index > item->index)
		return false;
	if (known != NULL)
		drop(part, known);
	while (part->bytes + wanted > table->part_bytes_max)
		drop(part, table_first(&part->items));
	if (!table_add_key(&part->items, item, &item->in_table, item->data,
			   item->key_bytes, place->hash))
		return false;
	part->bytes += wanted;
	return true;
}

void cachetable_put(struct cachetable *table, const struct cachetable_key *key,
		    uint64_t index, const void *value, size_t bytes)
{
	struct place place;

	if (!locate(table, key, &place) || bytes > UINT32_MAX ||
	    cost(place.key_bytes, bytes) > table->part_bytes_max / 2)
		return;
	struct item *item = make(&place, index, value, bytes);

	if (item == NULL)
		return;
	pthread_mutex_lock(&place.part->lock);
	const bool kept = keep(table, &place, item);

	pthread_mutex_unlock(&place.part->lock);
	if (!kept)
		free(item);
}

/* Under the part's lock. NULL: not there. */
static struct item *use(const struct place *place)
{
	struct item *item = find(place);

	if (item != NULL)
		table_move_last(&place->part->items, item);
	return item;
}

bool cachetable_get(struct cachetable *table, const struct cachetable_key *key,
		    uint64_t *index, void *value, size_t bytes)
{
	struct place place;

	if (!locate(table, key, &place))
		return false;
	pthread_mutex_lock(&place.part->lock);
	const struct item *item = use(&place);
	bool found = item != NULL && item->value_bytes == bytes;

	if (found) {
		memcpy(value, item->data + item->key_bytes, bytes);
		*index = item->index;
	}
	pthread_mutex_unlock(&place.part->lock);
	return found;
}

void *cachetable_copy(struct cachetable *table,
		      const struct cachetable_key *key, uint64_t *index,
		      size_t *bytes)
{
	struct place place;
	void *copy = NULL;

	if (!locate(table, key, &place))
		return NULL;
	pthread_mutex_lock(&place.part->lock);
	const struct item *item = use(&place);

	if (item != NULL)
		copy = malloc((size_t)item->value_bytes + 1);
	if (copy != NULL) {
		memcpy(copy, item->data + item->key_bytes, item->value_bytes);
		*bytes = item->value_bytes;
		*index = item->index;
	}
	pthread_mutex_unlock(&place.part->lock);
	return copy;
}

size_t cachetable_bytes(struct cachetable *table)
{
	size_t bytes = 0;

	for (size_t i = 0; i < PARTS; i++) {
		pthread_mutex_lock(&table->parts[i].lock);
		bytes += table->parts[i].bytes;
		pthread_mutex_unlock(&table->parts[i].lock);
	}
	return bytes;
}
