/* Makes the heads of new chunks on workers: their hashes and block sums. Where
 * that is quicker, the chunks of streams are hashed several at once
 * (store/hash_lanes.h). Chunks wait for announced ones while they come fast. */
#ifndef RAFTFS_STORAGED_DATA_HEADS_H
#define RAFTFS_STORAGED_DATA_HEADS_H

#include <ev.h>

#include "common/os/work.h"
#include "storaged/store/chunkfile.h"

struct head {
	uint64_t chunk;
	struct bytes data;
	bool may_wait;	  /* for the end of an earlier job */
	bool is_followed; /* and then also for the next chunk */
	void (*done)(struct head *head);
	/* results */
	uint8_t sha256[HASH_BYTES];
	uint8_t image[CHUNKFILE_HEAD_BYTES];
	size_t image_bytes;
	struct head *prev, *next; /* the queue's */
};

struct heads {
	struct ev_loop *loop;
	struct ev_timer gap; /* runs after a chunk that is followed */
	struct work_pool *pool;
	struct head *waiting;
	uint32_t waiting_count;
	uint32_t job_count;
};

void heads_init(struct heads *heads, struct ev_loop *loop,
		struct work_pool *pool);

/* No chunk waits for another one any longer. Call this before the end. */
void heads_hurry(struct heads *heads);

/* head and its data stay until done(), which comes from the loop. */
void heads_make(struct heads *heads, struct head *head);

#endif
