/* Hash tables with a list by use, one of each per part. */
#include "client/mount/cache/cachestore.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define PARTS	     16u
#define BUCKETS_MIN  64u
#define ITEM_BYTES   512u /* of memory for each bucket */
#define MALLOC_BYTES 16u  /* that malloc() adds to an item */

struct item {
	struct item *next;  /* in its bucket */
	struct item *newer; /* in the list by use */
	struct item *older;
	uint64_t hash;
	uint64_t ino;
	uint64_t index;
	uint32_t kind;
	uint32_t name_bytes;
	size_t value_bytes;
	uint8_t data[]; /* value, then name */
};

struct part {
	pthread_mutex_t lock;
	struct item **buckets;
	size_t bucket_mask;
	struct item *newest;
	struct item *oldest;
	size_t bytes;
} __attribute__((aligned(64)));

struct cachestore {
	size_t part_bytes_max;
	struct part parts[PARTS];
};

struct cachestore *cachestore_new(size_t bytes_max)
{
	struct cachestore *store = aligned_alloc(64, sizeof(struct cachestore));
	size_t buckets = BUCKETS_MIN;

	if (store == NULL)
		return NULL;
	memset(store, 0, sizeof(*store));
	store->part_bytes_max = bytes_max / PARTS;
	while (buckets < store->part_bytes_max / ITEM_BYTES)
		buckets *= 2;
	for (size_t i = 0; i < PARTS; i++) {
		struct part *part = &store->parts[i];

		pthread_mutex_init(&part->lock, NULL);
		part->bucket_mask = buckets - 1;
		part->buckets = calloc(buckets, sizeof(struct item *));
		if (part->buckets == NULL) {
			cachestore_free(store);
			return NULL;
		}
	}
	return store;
}

void cachestore_free(struct cachestore *store)
{
	if (store == NULL)
		return;
	for (size_t i = 0; i < PARTS; i++) {
		struct item *item = store->parts[i].newest;

		while (item != NULL) {
			struct item *older = item->older;

			free(item);
			item = older;
		}
		free(store->parts[i].buckets);
	}
	free(store);
}

/* The top four bits choose the part, the low ones the bucket. */
static struct part *part_of(struct cachestore *store, uint64_t hash)
{
	return &store->parts[hash >> 60];
}

static struct item **find(struct part *part, const struct cachestore_key *key)
{
	struct item **at = &part->buckets[key->hash & part->bucket_mask];

	for (; *at != NULL; at = &(*at)->next) {
		const struct item *item = *at;

		if (item->hash == key->hash && item->ino == key->ino &&
		    item->kind == key->kind &&
		    item->name_bytes == key->name_bytes &&
		    (key->name_bytes == 0 ||
		     memcmp(item->data + item->value_bytes, key->name,
			    key->name_bytes) == 0))
			break;
	}
	return at;
}

static size_t cost(size_t value_bytes, size_t name_bytes)
{
	return sizeof(struct item) + MALLOC_BYTES + value_bytes + name_bytes;
}

static void unlist(struct part *part, struct item *item)
{
	if (item->newer != NULL)
		item->newer->older = item->older;
	else
		part->newest = item->older;
	if (item->older != NULL)
		item->older->newer = item->newer;
	else
		part->oldest = item->newer;
}

static void list_newest(struct part *part, struct item *item)
{
	item->newer = NULL;
	item->older = part->newest;
	if (part->newest != NULL)
		part->newest->newer = item;
	else
		part->oldest = item;
	part->newest = item;
}

static void drop(struct part *part, struct item **at)
{
	struct item *item = *at;

	*at = item->next;
	unlist(part, item);
	part->bytes -= cost(item->value_bytes, item->name_bytes);
	free(item);
}

static void drop_oldest(struct part *part)
{
	struct item **at =
		&part->buckets[part->oldest->hash & part->bucket_mask];

	while (*at != part->oldest)
		at = &(*at)->next;
	drop(part, at);
}

static struct item *make(const struct cachestore_key *key, uint64_t index,
			 const void *value, size_t bytes)
{
	struct item *item =
		malloc(sizeof(struct item) + bytes + key->name_bytes);

	if (item == NULL)
		return NULL;
	item->hash = key->hash;
	item->ino = key->ino;
	item->index = index;
	item->kind = key->kind;
	item->name_bytes = key->name_bytes;
	item->value_bytes = bytes;
	if (bytes > 0)
		memcpy(item->data, value, bytes);
	if (key->name_bytes > 0)
		memcpy(item->data + bytes, key->name, key->name_bytes);
	return item;
}

void cachestore_put(struct cachestore *store, const struct cachestore_key *key,
		    uint64_t index, const void *value, size_t bytes)
{
	struct part *part = part_of(store, key->hash);
	size_t wanted = cost(bytes, key->name_bytes);

	if (wanted > store->part_bytes_max / 2)
		return;
	struct item *item = make(key, index, value, bytes);

	if (item == NULL)
		return;
	pthread_mutex_lock(&part->lock);
	struct item **at = find(part, key);

	if (*at != NULL && (*at)->index > index) {
		pthread_mutex_unlock(&part->lock);
		free(item);
		return;
	}
	if (*at != NULL)
		drop(part, at);
	while (part->bytes + wanted > store->part_bytes_max)
		drop_oldest(part);
	at = &part->buckets[key->hash & part->bucket_mask];
	item->next = *at;
	*at = item;
	list_newest(part, item);
	part->bytes += wanted;
	pthread_mutex_unlock(&part->lock);
}

/* Locked: under part->lock. NULL: not there. */
static struct item *use(struct part *part, const struct cachestore_key *key)
{
	struct item *item = *find(part, key);

	if (item != NULL && item != part->newest) {
		unlist(part, item);
		list_newest(part, item);
	}
	return item;
}

bool cachestore_get(struct cachestore *store, const struct cachestore_key *key,
		    uint64_t *index, void *value, size_t bytes)
{
	struct part *part = part_of(store, key->hash);

	pthread_mutex_lock(&part->lock);
	const struct item *item = use(part, key);
	bool found = item != NULL && item->value_bytes == bytes;

	if (found) {
		memcpy(value, item->data, bytes);
		*index = item->index;
	}
	pthread_mutex_unlock(&part->lock);
	return found;
}

void *cachestore_copy(struct cachestore *store,
		      const struct cachestore_key *key, uint64_t *index,
		      size_t *bytes)
{
	struct part *part = part_of(store, key->hash);
	void *copy = NULL;

	pthread_mutex_lock(&part->lock);
	const struct item *item = use(part, key);

	if (item != NULL)
		copy = malloc(item->value_bytes + 1);
	if (copy != NULL) {
		memcpy(copy, item->data, item->value_bytes);
		*bytes = item->value_bytes;
		*index = item->index;
	}
	pthread_mutex_unlock(&part->lock);
	return copy;
}

void cachestore_drop(struct cachestore *store, const struct cachestore_key *key)
{
	struct part *part = part_of(store, key->hash);

	pthread_mutex_lock(&part->lock);
	struct item **at = find(part, key);

	if (*at != NULL)
		drop(part, at);
	pthread_mutex_unlock(&part->lock);
}

size_t cachestore_bytes(struct cachestore *store)
{
	size_t bytes = 0;

	for (size_t i = 0; i < PARTS; i++) {
		pthread_mutex_lock(&store->parts[i].lock);
		bytes += store->parts[i].bytes;
		pthread_mutex_unlock(&store->parts[i].lock);
	}
	return bytes;
}
