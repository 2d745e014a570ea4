/* Read-ahead for files that are read sequentially and whose chunks are not on
 * this node's disk. It fetches the next chunks early. The more of a file was
 * read, the further ahead it fetches. fetch.h limits the memory. */
#ifndef RAFTFS_STORAGED_SERVER_READ_AHEAD_H
#define RAFTFS_STORAGED_SERVER_READ_AHEAD_H

#include <stdint.h>

#include "storaged/core/record/kv.h"

#define READ_AHEAD_STREAMS 16u

struct read_stream {
	uint64_t ino; /* 0 if this slot is free */
	uint64_t start;
	uint64_t read_end;
	uint64_t asked_end; /* chunks were requested up to this file offset */
	uint64_t goal;	    /* chunks should be requested up to this offset */
	/* The value of the counter read_ahead.uses at this stream's last read.
	 * The slot with the lowest value is the least recently used. */
	uint64_t used;
};

/* Set the first two members; the others begin as zeros. */
struct read_ahead {
	struct fetch *fetch;
	struct cache *cache;
	uint64_t uses;
	struct read_stream streams[READ_AHEAD_STREAMS];
};

/* Call it when a read needs a chunk that is not on this disk. The module then
 * watches for reads that continue this read. */
void read_ahead_missed(struct read_ahead *ahead, uint64_t ino, uint64_t offset,
		       uint64_t end);

/* Call it for each read of the bytes from `offset` to `end`. If the read
 * continues a sequential stream that needs more chunks, returns that stream for
 * read_ahead_fetch(). Otherwise returns NULL. */
struct read_stream *read_ahead_follow(struct read_ahead *ahead, uint64_t ino,
				      uint64_t offset, uint64_t end);

/* Requests the stream's chunks up to the file offset stream->goal. `ino` is the
 * file's inode number in `kv`. `kv` must have the file's extents at least up to
 * that offset. */
void read_ahead_fetch(struct read_ahead *ahead, struct read_stream *stream,
		      struct kv *kv, uint64_t ino);

#endif
