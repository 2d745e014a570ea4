/* Requests that wait for a reply: hands out their ids, and finds them again. */
#ifndef RAFTFS_STORAGED_PEER_PENDING_H
#define RAFTFS_STORAGED_PEER_PENDING_H

#include <stdint.h>

#include "common/table.h"

/* A zeroed struct is empty. Ids rise and are never used twice. */
struct pending {
	uint64_t last_id;
	struct table items;
};

/* Each item embeds this struct. Its offset must be the same in all items. */
struct pending_link {
	struct table_link link;
	uint64_t id;
};

/* Adds `item`, which embeds `link`, and returns its new id, which is at least
 * 1. The item is borrowed until pending_take() or pending_take_any() returns
 * it. */
uint64_t pending_add(struct pending *pending, void *item,
		     struct pending_link *link);

/* Returns the item with this id, or NULL if there is none. */
void *pending_find(const struct pending *pending, uint64_t id);
/* Like pending_find(), and removes the item. */
void *pending_take(struct pending *pending, uint64_t id);

/* Removes and returns the oldest item, or returns NULL if no item is left. */
void *pending_take_any(struct pending *pending);

/* Frees the table. Call it only when no item is left. */
void pending_fini(struct pending *pending);

#endif
