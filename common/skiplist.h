/* The skip list (Pugh, 1990): items in the order of their keys.
 *
 * The list allocates the items, because their links lie in front of them and
 * differ in number. An item is aligned for pointers and 64-bit numbers. A list
 * is its head: an item without a key that comes before all others.
 *
 * A change needs a path: the last item before the place, on each level. Any
 * other change makes a path invalid. Not thread-safe.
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

/* Returns the zeroed head, or NULL if memory is lacking. */
void *skiplist_new(size_t head_bytes);

/* Free all items but the head; release() gets each of them first. */
void skiplist_clear(void *head, void (*release)(void *item));
/* Like skiplist_clear(), and then frees the head, for which release() is not
 * called. `head` may be NULL. */
void skiplist_free(void *head, void (*release)(void *item));

/* An item's link to the next one on a level. Its number of levels lies between
 * the links and the item. */
static inline void **skiplist_link(const void *item, size_t level)
{
	return (void **)((const uint64_t *)item - 1) - 1 - level;
}

/* Returns NULL after the last item. */
static inline void *skiplist_next(const void *item)
{
	return *skiplist_link(item, 0);
}

/* Sets the path to the first item that is not below the key. Returns that item,
 * or NULL. Inline, so that is_below() is inlined too. */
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

/* skiplist_rewind() sets the path to the first item. skiplist_pass() moves it
 * past the item that it leads to. */
void skiplist_rewind(void *head, struct skiplist_path *path);
void skiplist_pass(struct skiplist_path *path);

/* Inserts an uninitialized item at the place of the path. The low 18 bits of
 * `random` choose its levels. Returns NULL if memory is lacking. */
void *skiplist_insert(const struct skiplist_path *path, size_t item_bytes,
		      uint64_t random);

/* Free the item that the path leads to. The path leads to the next one then. */
void skiplist_remove(const struct skiplist_path *path);

/* The memory that the list has added to an item. */
size_t skiplist_overhead_bytes(const void *item);

#endif
