/* A request to write one chunk to this disk, for the queue in putqueue.h. */
#ifndef RAFTFS_STORAGED_DATA_PUT_H
#define RAFTFS_STORAGED_DATA_PUT_H

#include "storaged/disk/chunks.h"

struct put {
	struct chunk_put chunk; /* has the results when done() is called */
	/* If true, the chunk is written but not synced, and the result OK means
	 * only that. staging.h syncs it later. */
	bool staged;
	void (*done)(struct put *put);
	struct put *prev, *next; /* private to the queue */
};

#endif
