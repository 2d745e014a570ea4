/* Hash tables with chains, which grow and shrink with the kernel's cache. */
#include "client/mount/cache/inodes.h"

#include <stdlib.h>

#include "common/treehash.h"

#define BUCKETS_MIN 16u

void inodes_init(struct inodes *inodes)
{
	*inodes = (struct inodes){
		.root = {.ino = RAFTFS_ROOT_INO, .is_dir = true},
	};
	for (size_t i = 0; i < INODES_PARTS; i++)
		pthread_mutex_init(&inodes->parts[i].lock, NULL);
}

static void free_entry(struct inodes_entry *entry)
{
	if (entry->is_dir)
		free(entry->dir.removed);
	free(entry);
}

void inodes_fini(struct inodes *inodes)
{
	for (size_t i = 0; i < INODES_PARTS; i++) {
		struct inodes_part *part = &inodes->parts[i];
		struct inodes_entry *entry;

		for (size_t b = 0; b < part->bucket_count; b++)
			while ((entry = part->buckets[b]) != NULL) {
				part->buckets[b] = entry->next;
				free_entry(entry);
			}
		free(part->buckets);
		pthread_mutex_destroy(&part->lock);
	}
}

static struct inodes_part *part_of(struct inodes *inodes, uint64_t ino)
{
	return &inodes->parts[treehash_inode(ino) % INODES_PARTS];
}

static size_t bucket_of(uint64_t ino, size_t bucket_count)
{
	return (size_t)(treehash_inode(ino) / INODES_PARTS) &
	       (bucket_count - 1);
}

/* The part must have buckets. */
static struct inodes_entry **link_to(struct inodes_part *part, uint64_t ino)
{
	struct inodes_entry **link =
		&part->buckets[bucket_of(ino, part->bucket_count)];

	while (*link != NULL && (*link)->ino != ino)
		link = &(*link)->next;
	return link;
}

static struct inodes_entry *find(struct inodes_part *part, uint64_t ino)
{
	return part->count > 0 ? *link_to(part, ino) : NULL;
}

/* Without memory the old buckets stay, and their chains get longer. */
static void resize(struct inodes_part *part, size_t bucket_count)
{
	struct inodes_entry **buckets =
		calloc(bucket_count, sizeof(struct inodes_entry *));
	struct inodes_entry *entry;

	if (buckets == NULL)
		return;
	for (size_t b = 0; b < part->bucket_count; b++)
		while ((entry = part->buckets[b]) != NULL) {
			const size_t to = bucket_of(entry->ino, bucket_count);

			part->buckets[b] = entry->next;
			entry->next = buckets[to];
			buckets[to] = entry;
		}
	free(part->buckets);
	part->buckets = buckets;
	part->bucket_count = bucket_count;
}

static struct inodes_entry *add(struct inodes_part *part, uint64_t ino,
				bool is_dir)
{
	if (part->count >= part->bucket_count)
		resize(part, part->bucket_count > 0 ? 2 * part->bucket_count
						    : BUCKETS_MIN);
	struct inodes_entry *entry =
		part->bucket_count > 0 ? calloc(1, sizeof(*entry)) : NULL;

	if (entry == NULL)
		return NULL;
	entry->ino = ino;
	entry->is_dir = is_dir;
	*link_to(part, ino) = entry;
	part->count++;
	return entry;
}

bool inodes_count(struct inodes *inodes, uint64_t ino, bool is_dir,
		  uint64_t parent)
{
	struct inodes_part *part = part_of(inodes, ino);

	if (ino == RAFTFS_ROOT_INO)
		return true;
	pthread_mutex_lock(&part->lock);
	struct inodes_entry *entry = find(part, ino);

	if (entry == NULL)
		entry = add(part, ino, is_dir);
	if (entry != NULL) {
		entry->lookups++;
		entry->parent = parent;
	}
	pthread_mutex_unlock(&part->lock);
	return entry != NULL;
}

static void take_out(struct inodes_part *part, struct inodes_entry *entry)
{
	*link_to(part, entry->ino) = entry->next;
	free_entry(entry);
	part->count--;
	if (part->bucket_count > BUCKETS_MIN &&
	    part->count < part->bucket_count / 4)
		resize(part, part->bucket_count / 2);
}

void inodes_forget(struct inodes *inodes, uint64_t ino, uint64_t lookups)
{
	struct inodes_part *part = part_of(inodes, ino);

	pthread_mutex_lock(&part->lock);
	struct inodes_entry *entry = find(part, ino);

	if (entry != NULL && entry->is_dir)
		entry->dir.may_renew = false;
	if (entry != NULL && entry->lookups > lookups)
		entry->lookups -= lookups;
	else if (entry != NULL)
		take_out(part, entry);
	pthread_mutex_unlock(&part->lock);
}

struct inodes_entry *inodes_lock(struct inodes *inodes, uint64_t ino)
{
	struct inodes_part *part = part_of(inodes, ino);

	pthread_mutex_lock(&part->lock);
	struct inodes_entry *entry =
		ino == RAFTFS_ROOT_INO ? &inodes->root : find(part, ino);

	if (entry == NULL)
		pthread_mutex_unlock(&part->lock);
	return entry;
}

void inodes_unlock(struct inodes *inodes, struct inodes_entry *entry)
{
	pthread_mutex_unlock(&part_of(inodes, entry->ino)->lock);
}

static struct inodes_entry *lock_kind(struct inodes *inodes, uint64_t ino,
				      bool is_dir)
{
	struct inodes_entry *entry = inodes_lock(inodes, ino);

	if (entry == NULL || entry->is_dir == is_dir)
		return entry;
	inodes_unlock(inodes, entry);
	return NULL;
}

struct inodes_entry *inodes_lock_dir(struct inodes *inodes, uint64_t ino)
{
	return lock_kind(inodes, ino, true);
}

struct inodes_entry *inodes_lock_file(struct inodes *inodes, uint64_t ino)
{
	return lock_kind(inodes, ino, false);
}

bool inodes_has(struct inodes *inodes, uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock(inodes, ino);

	if (entry != NULL)
		inodes_unlock(inodes, entry);
	return entry != NULL;
}

size_t inodes_total(struct inodes *inodes)
{
	size_t total = 0;

	for (size_t i = 0; i < INODES_PARTS; i++) {
		pthread_mutex_lock(&inodes->parts[i].lock);
		total += inodes->parts[i].count;
		pthread_mutex_unlock(&inodes->parts[i].lock);
	}
	return total;
}
