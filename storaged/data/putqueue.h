/* Makes chunks durable on this disk. All waiting chunks are synced as one
 * group. */
#ifndef RAFTFS_STORAGED_DATA_PUTQUEUE_H
#define RAFTFS_STORAGED_DATA_PUTQUEUE_H

#include "storaged/data/put.h"

struct putqueue;

struct putqueue_deps {
	struct work_pool *pool;
	struct chunks *chunks;
	struct chunk_gc *chunk_gc;
	struct cache *cache;
	struct staging *staging;
	bool has_chunk_dir;
};

struct putqueue *putqueue_new(const struct putqueue_deps *deps);
void putqueue_free(struct putqueue *queue);

/* *put and its data must stay valid until done(), which is called from the loop
 * and never from inside this call. */
void putqueue_add(struct putqueue *queue, struct put *put);

/* Returns true if the disk of chunk_dir has finished no write for some seconds.
 * The disk may hang, but it may also just be spinning up. So it stays in
 * service, and its chunks still count as present. */
bool putqueue_is_stalled(const struct putqueue *queue);

#endif
