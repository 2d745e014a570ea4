/* One chunk on its way to this disk: putqueue.h. */
#ifndef RAFTFS_STORAGED_DATA_PUT_H
#define RAFTFS_STORAGED_DATA_PUT_H

#include "storaged/store/chunks.h"

struct put {
	struct chunk_put chunk; /* results in here when done() is called */
	bool staged; /* OK then only says that it is written: staging.h */
	void (*done)(struct put *put);
	struct put *prev, *next; /* the queue's */
};

#endif
