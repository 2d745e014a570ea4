/* Requests that wait for a reply: hands out their ids, and finds them again. */
#ifndef RAFTFS_STORAGED_PEER_PENDING_H
#define RAFTFS_STORAGED_PEER_PENDING_H

#include <stdint.h>

#include "common/table.h"

/* Zero-initialised is empty. Ids rise and are never used twice. */
struct pending {
	uint64_t last_id;
	struct table items;
};

/* Part of each item, always at the same offset. */
struct pending_link {
	struct table_link link;
	uint64_t id;
};

/* The item is borrowed until it is taken. Returns its id, from 1. */
uint64_t pending_add(struct pending *pending, void *item,
		     struct pending_link *link);

/* NULL when that id is not (or no longer) here. */
void *pending_find(const struct pending *pending, uint64_t id);
/* The same, and take it out. */
void *pending_take(struct pending *pending, uint64_t id);

/* Take out the oldest one; NULL when none is left. */
void *pending_take_any(struct pending *pending);

/* Only when empty. */
void pending_fini(struct pending *pending);

#endif
