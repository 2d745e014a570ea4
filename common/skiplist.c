/* Linking items into the levels of a skip list, and out of them. */
#include "common/skiplist.h"

#include <stdlib.h>
#include <string.h>

static size_t levels_of(const void *item)
{
	return (size_t)((const uint64_t *)item)[-1];
}

/* Rounded up, so that an item is aligned also where pointers have 32 bits. */
static size_t front_bytes(size_t levels)
{
	const size_t word = sizeof(uint64_t);

	return (levels * sizeof(void *) + word - 1) / word * word + word;
}

size_t skiplist_overhead_bytes(const void *item)
{
	return front_bytes(levels_of(item));
}

static void *item_new(size_t levels, size_t item_bytes)
{
	char *memory = malloc(front_bytes(levels) + item_bytes);

	if (memory == NULL)
		return NULL;
	uint64_t *item = (void *)(memory + front_bytes(levels));

	item[-1] = levels;
	/* cppcheck-suppress memleak ; the item lies inside the memory */
	return item;
}

static void item_free(void *item)
{
	free((char *)item - skiplist_overhead_bytes(item));
}

static void unlink_all(void *head)
{
	for (size_t level = 0; level < SKIPLIST_LEVELS; level++)
		*skiplist_link(head, level) = NULL;
}

void *skiplist_new(size_t head_bytes)
{
	void *head = item_new(SKIPLIST_LEVELS, head_bytes);

	if (head == NULL)
		return NULL;
	memset(head, 0, head_bytes);
	unlink_all(head);
	return head;
}

void skiplist_clear(void *head, void (*release)(void *item))
{
	void *next;

	for (void *item = skiplist_next(head); item != NULL; item = next) {
		next = skiplist_next(item);
		release(item);
		item_free(item);
	}
	unlink_all(head);
}

void skiplist_free(void *head, void (*release)(void *item))
{
	if (head == NULL)
		return;
	skiplist_clear(head, release);
	item_free(head);
}

void skiplist_rewind(void *head, struct skiplist_path *path)
{
	for (size_t level = 0; level < SKIPLIST_LEVELS; level++)
		path->before[level] = head;
}

void skiplist_pass(struct skiplist_path *path)
{
	void *item = skiplist_next(path->before[0]);

	for (size_t level = levels_of(item); level-- > 0;)
		path->before[level] = item;
}

void *skiplist_insert(const struct skiplist_path *path, size_t item_bytes,
		      uint64_t random)
{
	size_t levels = 1;

	for (; levels < SKIPLIST_LEVELS && (random & 3) == 0; random >>= 2)
		levels++;
	void *item = item_new(levels, item_bytes);

	for (size_t level = 0; item != NULL && level < levels; level++) {
		void **link = skiplist_link(path->before[level], level);

		*skiplist_link(item, level) = *link;
		*link = item;
	}
	return item;
}

void skiplist_remove(const struct skiplist_path *path)
{
	void *item = skiplist_next(path->before[0]);

	for (size_t level = levels_of(item); level-- > 0;)
		*skiplist_link(path->before[level], level) =
			*skiplist_link(item, level);
	item_free(item);
}
