/* One chunk on its way to this disk: putqueue.h. */
#ifndef RAFTFS_STORAGED_DATA_PUT_H
#define RAFTFS_STORAGED_DATA_PUT_H

#include "storaged/disk/chunks.h"

struct put {
	struct chunk_put chunk; /* has the results when done() is called */
	/* The chunk is only staged (staging.h). The result OK then means
	 * written, but not synced. */
	bool staged;
	void (*done)(struct put *put);
	struct put *prev, *next; /* private to the queue */
};

#endif
