/* Computes the headers ("heads") of new chunks on worker threads: the SHA-256
 * and a checksum for each block. Chunks of sequential writes are hashed several
 * at once if that is quicker (disk/hash_lanes.h). While chunks arrive fast,
 * hashing waits for further chunks that the writer has announced. */
#ifndef RAFTFS_STORAGED_DATA_HEADS_H
#define RAFTFS_STORAGED_DATA_HEADS_H

#include <ev.h>

#include "common/os/work.h"
#include "storaged/disk/chunkfile.h"

struct head {
	uint64_t chunk;
	struct bytes data;
	/* If true, hashing may wait for an earlier job to end, so that several
	 * chunks are hashed together. */
	bool may_wait;
	/* True if the writer has announced another chunk. Hashing may then wait
	 * for that chunk too. */
	bool is_followed;
	void (*done)(struct head *head);
	/* results */
	uint8_t sha256[HASH_BYTES];
	uint8_t image[CHUNKFILE_HEAD_BYTES];
	size_t image_bytes;
	struct head *prev, *next; /* private to heads.c */
};

struct heads {
	struct ev_loop *loop;
	/* Limits how long hashing waits for the next chunk after a chunk with
	 * is_followed. */
	struct ev_timer gap;
	struct work_pool *pool;
	struct head *waiting;
	uint32_t waiting_count;
	uint32_t job_count;
};

void heads_init(struct heads *heads, struct ev_loop *loop,
		struct work_pool *pool);

/* Stops waiting for further chunks. Call this before shutdown. */
void heads_hurry(struct heads *heads);

/* Starts to compute a chunk's header. *head and its data must stay valid until
 * done(), which is called from the event loop. */
void heads_make(struct heads *heads, struct head *head);

#endif
