/* The inode table: one hash table and one lock for each part. */
#include "client/mount/cache/inodes.h"

#include <stdlib.h>
#include <string.h>

#include "client/mount/cache/forgotten.h"
#include "common/check.h"
#include "common/path_build.h"
#include "common/treehash.h"

void inodes_init(struct inodes *inodes)
{
	*inodes = (struct inodes){
		.root = {.ino = RAFTFS_ROOT_INO, .is_dir = true},
	};
	for (size_t i = 0; i < INODES_PARTS; i++)
		pthread_mutex_init(&inodes->parts[i].lock, NULL);
}

static void free_dir(struct inodes_dir *dir)
{
	free(dir->removed);
	free(dir->name);
	free(dir->left);
}

static void free_entry(struct inodes_entry *entry)
{
	if (entry->is_dir)
		free_dir(&entry->dir);
	free(entry->file_name);
	free(entry);
}

void inodes_fini(struct inodes *inodes)
{
	for (size_t i = 0; i < INODES_PARTS; i++) {
		struct inodes_part *part = &inodes->parts[i];
		struct inodes_entry *entry;

		table_for_each (&part->entries, entry)
			free_entry(entry);
		table_fini(&part->entries);
		pthread_mutex_destroy(&part->lock);
	}
	free_dir(&inodes->root.dir);
}

/* The low bits of the hash choose the bucket. */
static struct inodes_part *part_of(struct inodes *inodes, uint64_t ino)
{
	return &inodes->parts[(treehash_inode(ino) >> 32) % INODES_PARTS];
}

static struct inodes_entry *find(struct inodes_part *part, uint64_t ino)
{
	return table_find(&part->entries, ino);
}

static struct inodes_entry *add(struct inodes_part *part, uint64_t ino,
				bool is_dir)
{
	struct inodes_entry *entry = calloc(1, sizeof(*entry));

	if (entry == NULL)
		return NULL;
	entry->ino = ino;
	entry->is_dir = is_dir;
	if (table_add(&part->entries, entry, &entry->in_table, &entry->ino))
		return entry;
	free(entry);
	return NULL;
}

/* NULL: it has no room. */
static uint64_t *saved_size(const struct inodes_entry *entry)
{
	const size_t index = (size_t)(entry->saved - mountstate->inodes);

	return index < MOUNTSTATE_SIZES_MAX ? &mountstate->sizes[index] : NULL;
}

/* A directory of the past has a larger number, and nothing moves out of it. */
static void save_parent_and_size(const struct inodes_entry *entry)
{
	const uint64_t parent =
		entry->parent <= PASTINO_OWN_MAX ? entry->parent : 0;
	uint64_t *size = saved_size(entry);

	entry->saved->parent_high = (uint8_t)(parent >> 32);
	entry->saved->parent_low = (uint32_t)parent;
	if (size != NULL && !entry->is_dir && !entry->pages.is_inherited)
		*size = entry->pages.size;
}

static struct bytes value_of(const struct inodes_dir *dir,
			     enum dir_notes_kind kind)
{
	if (kind == DIR_NOTES_NAME && dir->name != NULL)
		return (struct bytes){(const uint8_t *)dir->name,
				      strlen(dir->name)};
	if (kind == DIR_NOTES_LEFT && dir->left != NULL)
		return (struct bytes){(const uint8_t *)dir->left,
				      sizeof(*dir->left) +
					      strlen(dir->left->name)};
	if (kind == DIR_NOTES_PROXY && dir->has_proxy)
		return (struct bytes){(const uint8_t *)&dir->has_proxy, 1};
	if (kind == DIR_NOTES_REMOVED && dir->removed != NULL)
		return (struct bytes){(const uint8_t *)dir->removed,
				      sizeof(*dir->removed)};
	return (struct bytes){NULL, 0};
}

void inodes_save_dir(struct inodes_entry *entry, enum dir_notes_kind kind)
{
	dir_notes_set(&entry->dir.notes[kind], kind, entry->ino,
		      value_of(&entry->dir, kind));
}

static bool restore(struct inodes_dir *dir, struct mountstate_note *note)
{
	if (note->kind >= DIR_NOTES_INODE_KINDS ||
	    dir->notes[note->kind] != NULL)
		return false;
	if (note->kind == DIR_NOTES_NAME)
		dir->name = dir_notes_value(note);
	if (note->kind == DIR_NOTES_LEFT && note->bytes > sizeof(*dir->left))
		dir->left = dir_notes_value(note);
	if (note->kind == DIR_NOTES_PROXY)
		dir->has_proxy = true;
	if (note->kind == DIR_NOTES_REMOVED &&
	    note->bytes == sizeof(*dir->removed))
		dir->removed = dir_notes_value(note);
	dir->notes[note->kind] = note;
	return true;
}

bool inodes_adopt(struct inodes *inodes, struct mountstate_note *note)
{
	struct inodes_entry *entry = inodes_lock_dir(inodes, note->owner);

	if (entry == NULL)
		return false;
	const bool is_taken = restore(&entry->dir, note);

	inodes_unlock(inodes, entry);
	return is_taken;
}

static void save(struct inodes_entry *entry)
{
	if (entry->saved == NULL)
		entry->saved = mountstate_take(MOUNTSTATE_INODE);
	if (entry->saved == NULL)
		return;
	if (entry->saved->ino == 0)
		entry->saved->is_dir = entry->is_dir;
	entry->saved->lookups = entry->lookups;
	save_parent_and_size(entry);
	if (entry->saved->ino == 0)
		entry->saved->ino = entry->ino;
}

bool inodes_resume(struct inodes *inodes)
{
	struct mountstate_inode *record;

	mountstate_for_each (MOUNTSTATE_INODE, record) {
		struct inodes_entry *entry = add(part_of(inodes, record->ino),
						 record->ino, record->is_dir);

		if (entry == NULL)
			return false;
		entry->saved = record;
		entry->lookups = record->lookups;
		if (!entry->is_dir) /* the kernel may have the last page */
			entry->pages = (struct inodes_pages){
				.is_inherited = true, .tail_reads = 1};
		if (!entry->is_dir && saved_size(entry) != NULL)
			entry->pages.earlier_size = *saved_size(entry);
		entry->parent = (uint64_t)record->parent_high << 32 |
				record->parent_low;
		if (entry->is_dir)
			entry->dir.is_unplaced = entry->parent == 0;
	}
	return true;
}

bool inodes_count(struct inodes *inodes, uint64_t ino, bool is_dir,
		  uint64_t parent)
{
	struct inodes_part *part = part_of(inodes, ino);

	if (ino == inodes->root.ino)
		return true;
	pthread_mutex_lock(&part->lock);
	struct inodes_entry *entry = find(part, ino);

	if (entry == NULL)
		entry = add(part, ino, is_dir);
	if (entry != NULL) {
		entry->lookups++;
		if (parent != 0)
			entry->parent = parent;
		save(entry);
		if (parent != 0 && entry->is_dir && entry->dir.has_proxy) {
			entry->dir.has_proxy = false;
			inodes_save_dir(entry, DIR_NOTES_PROXY);
		}
	}
	pthread_mutex_unlock(&part->lock);
	return entry != NULL;
}

static void take_out(struct inodes_part *part, struct inodes_entry *entry)
{
	table_remove(&part->entries, entry);
	for (size_t i = 0; entry->is_dir && i < DIR_NOTES_INODE_KINDS; i++)
		dir_notes_drop(&entry->dir.notes[i]);
	mountstate_give(MOUNTSTATE_INODE, entry->saved);
	free_entry(entry);
}

void inodes_forget(struct inodes *inodes, uint64_t ino, uint64_t lookups)
{
	struct inodes_part *part = part_of(inodes, ino);

	pthread_mutex_lock(&part->lock);
	struct inodes_entry *entry = find(part, ino);

	if (entry != NULL && entry->lookups > lookups) {
		entry->lookups -= lookups;
		save(entry);
	} else if (entry != NULL) {
		forgotten_add(ino, entry->parent,
			      entry->is_dir ? entry->dir.name
					    : entry->file_name);
		take_out(part, entry);
	}
	pthread_mutex_unlock(&part->lock);
}

struct inodes_entry *inodes_lock(struct inodes *inodes, uint64_t ino)
{
	struct inodes_part *part = part_of(inodes, ino);

	pthread_mutex_lock(&part->lock);
	struct inodes_entry *entry =
		ino == inodes->root.ino ? &inodes->root : find(part, ino);

	if (entry == NULL)
		pthread_mutex_unlock(&part->lock);
	return entry;
}

void inodes_unlock(struct inodes *inodes, struct inodes_entry *entry)
{
	if (entry->saved != NULL)
		save_parent_and_size(entry);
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

bool inodes_path(struct inodes *inodes, uint64_t ino, char *path, size_t size)
{
	struct inodes_entry *entry;
	bool is_whole = true;

	memcpy(path, "/", 2);
	for (uint32_t depth = 0; ino != inodes->root.ino; depth++) {
		if (depth == PATH_BUILD_DEPTH_MAX ||
		    (entry = inodes_lock(inodes, ino)) == NULL) {
			path[1] = '\0';
			return false;
		}
		const char *name =
			entry->is_dir ? entry->dir.name : entry->file_name;

		if (name != NULL)
			path_build_prepend(path, size, name);
		else
			path[1] = '\0';
		is_whole &= name != NULL;
		ino = entry->parent;
		inodes_unlock(inodes, entry);
	}
	return is_whole;
}

void inodes_note_removed(struct inodes *inodes, uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock_dir(inodes, ino);

	if (entry == NULL)
		return;
	if (entry->saved != NULL)
		entry->saved->is_dir = MOUNTSTATE_REMOVED_DIR;
	inodes_unlock(inodes, entry);
}

bool inodes_has(struct inodes *inodes, uint64_t ino)
{
	struct inodes_entry *entry = inodes_lock(inodes, ino);

	if (entry != NULL)
		inodes_unlock(inodes, entry);
	return entry != NULL;
}

bool inodes_has_child(struct inodes *inodes, uint64_t dir)
{
	bool found = false;

	for (size_t i = 0; i < INODES_PARTS && !found; i++) {
		struct inodes_part *part = &inodes->parts[i];
		struct inodes_entry *entry;

		pthread_mutex_lock(&part->lock);
		table_for_each (&part->entries, entry)
			found = found || entry->parent == dir;
		pthread_mutex_unlock(&part->lock);
	}
	return found;
}

size_t inodes_list(struct inodes *inodes, uint64_t **inos)
{
	size_t count = 0;

	*inos = malloc(sizeof(**inos));
	CHECK(*inos != NULL);
	(*inos)[count++] = inodes->root.ino;
	for (size_t i = 0; i < INODES_PARTS; i++) {
		struct inodes_part *part = &inodes->parts[i];
		const struct inodes_entry *entry;

		pthread_mutex_lock(&part->lock);
		*inos = reallocarray(*inos, count + table_count(&part->entries),
				     sizeof(**inos));
		CHECK(*inos != NULL);
		table_for_each (&part->entries, entry)
			(*inos)[count++] = entry->ino;
		pthread_mutex_unlock(&part->lock);
	}
	return count;
}

size_t inodes_total(struct inodes *inodes)
{
	size_t total = 0;

	for (size_t i = 0; i < INODES_PARTS; i++) {
		pthread_mutex_lock(&inodes->parts[i].lock);
		total += table_count(&inodes->parts[i].entries);
		pthread_mutex_unlock(&inodes->parts[i].lock);
	}
	return total;
}
