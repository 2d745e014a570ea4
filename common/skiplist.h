/* A skip list (Pugh, 1990), which keeps items in the order of their keys.
 *
 * The list allocates the items, because each item has a varying number of links
 * in front of it. An item is aligned for pointers and 64-bit numbers. A list is
 * represented by its head: an item without a key that comes before all others.
 *
 * To insert or remove an item, the caller needs a path (struct skiplist_path).
 * A path marks a position: on each level, it holds the last item before that
 * position. A change of the list invalidates all paths except the one used for
 * the change. Not thread-safe.
 */
#ifndef RAFTFS_COMMON_SKIPLIST_H
#define RAFTFS_COMMON_SKIPLIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Each level has a quarter of the items of the level below. */
#define SKIPLIST_LEVELS 10

struct skiplist_path {
	void *before[SKIPLIST_LEVELS];
};

/* Creates an empty list. Returns its head, an item of head_bytes zeroed bytes,
 * or NULL if memory is lacking. */
void *skiplist_new(size_t head_bytes);

/* Free all items but the head; release() gets each of them first. */
void skiplist_clear(void *head, void (*release)(void *item));
/* Like skiplist_clear(), and then frees the head, for which release() is not
 * called. `head` may be NULL. */
void skiplist_free(void *head, void (*release)(void *item));

/* Returns the address of the item's link to the next item on `level`. In
 * memory, the links come first, then a 64-bit word with the item's number of
 * levels, then the item. */
static inline void **skiplist_link(const void *item, size_t level)
{
	return (void **)((const uint64_t *)item - 1) - 1 - level;
}

/* Returns NULL after the last item. */
static inline void *skiplist_next(const void *item)
{
	return *skiplist_link(item, 0);
}

/* Finds the first item whose key is not below `key`, and sets *path to the
 * position just before that item. Returns the item, or NULL if there is none.
 * The function is inline so that is_below() is inlined too. */
static inline __attribute__((always_inline)) void *
skiplist_search(void *head, const void *key,
		bool (*is_below)(const void *item, const void *key),
		struct skiplist_path *path)
{
	void *item = head;
	void *next = NULL;

	for (size_t level = SKIPLIST_LEVELS; level-- > 0;) {
		while ((next = *skiplist_link(item, level)) != NULL &&
		       is_below(next, key))
			item = next;
		path->before[level] = item;
	}
	return next;
}

/* skiplist_rewind() sets the path to the position before the first item.
 * skiplist_pass() advances the path by one item. */
void skiplist_rewind(void *head, struct skiplist_path *path);
void skiplist_pass(struct skiplist_path *path);

/* Inserts an uninitialized item at the position that `path` marks, and returns
 * the item. The low 18 bits of `random` choose the item's number of levels.
 * Returns NULL if memory is lacking. */
void *skiplist_insert(const struct skiplist_path *path, size_t item_bytes,
		      uint64_t random);

/* Unlinks and frees the item at the position that `path` marks. Afterwards the
 * path marks the following item. */
void skiplist_remove(const struct skiplist_path *path);

/* Returns the bytes that the list has allocated for an item in addition to
 * item_bytes. */
size_t skiplist_overhead_bytes(const void *item);

#endif
