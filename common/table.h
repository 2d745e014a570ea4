/* A hash table: functions that wrap the macros of uthash.
 *
 * An item embeds its key and a `struct table_link`, always at the same offset.
 * The table borrows both, so they must not move or change while the item is in
 * the table. Keys must be unique, and the caller must check that before adding.
 * A zeroed table is empty.
 *
 * The table keeps its items in the order in which they were added, so no result
 * depends on a hash or an address. It has at least one bucket for each item,
 * and frees buckets when most items have left. Only the first add can fail.
 * Later, without memory for more buckets, the buckets' lists just get longer.
 *
 * Not thread-safe; functions that take a const table only read.
 */
#ifndef RAFTFS_COMMON_TABLE_H
#define RAFTFS_COMMON_TABLE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

#include "common/err.h"

struct table_link {
	UT_hash_handle hh;
};

struct table {
	struct table_link *anchor; /* NULL until the first add */
	size_t link_offset;
};

/* Forget all items without touching them. The table is empty afterwards. */
void table_fini(struct table *table);

/* For keys that are numbers which users cannot choose freely: inodes, chunks,
 * users. table_add() returns false if memory is lacking, and table_find()
 * returns NULL if there is no such item. */
RFS_MUST_USE bool table_add(struct table *table, void *item,
			    struct table_link *link, const uint64_t *number);
void *table_find(const struct table *table, uint64_t number);

/* For any other key, which must have no padding. If a user can choose the key,
 * the hash must be unpredictable: see common/os/keyhash.h. */
RFS_MUST_USE bool table_add_key(struct table *table, void *item,
				struct table_link *link, const void *key,
				size_t key_bytes, uint64_t hash);
void *table_find_key(const struct table *table, const void *key,
		     size_t key_bytes, uint64_t hash);

void table_remove(struct table *table, void *item);

/* Moves the item to the end of the table's order, as if it was added last. */
void table_move_last(struct table *table, void *item);

size_t table_count(const struct table *table);

/* Return the oldest item, and the item that was added after `item`, or NULL if
 * there is none. */
void *table_first(const struct table *table);
void *table_next(const struct table *table, const void *item);

/* Removes the oldest item and returns it, or NULL if the table is empty. */
void *table_shift(struct table *table);

/* Loops over all items, the oldest first. The loop body may remove and free
 * `item`, but no other item. */
#define table_for_each(table, item)                                            \
	for (void *after_##item = table_first(table);                          \
	     ((item) = after_##item) != NULL &&                                \
	     (after_##item = table_next(table, item), true);)

#endif
