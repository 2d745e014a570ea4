/* Fetches the next chunks of files that are read in order and are not on this
 * disk. The distance grows with what was read. fetch.h bounds the memory. */
#ifndef RAFTFS_STORAGED_SERVER_READ_AHEAD_H
#define RAFTFS_STORAGED_SERVER_READ_AHEAD_H

#include <stdint.h>

#include "storaged/core/record/kv.h"

#define READ_AHEAD_STREAMS 16u

struct read_stream {
	uint64_t ino; /* 0: a free one */
	uint64_t start;
	uint64_t read_end;
	uint64_t asked_end; /* chunks were requested up to here */
	uint64_t goal;	    /* and should be up to here */
	uint64_t used;	    /* read_ahead.uses at that time */
};

/* Set the first two members; the others begin as zeros. */
struct read_ahead {
	struct fetch *fetch;
	struct cache *cache;
	uint64_t uses;
	struct read_stream streams[READ_AHEAD_STREAMS];
};

/* This read needs a chunk from elsewhere: watch for those that follow it. */
void read_ahead_missed(struct read_ahead *ahead, uint64_t ino, uint64_t offset,
		       uint64_t end);

/* For each read. NULL: there is nothing to fetch ahead of it. */
struct read_stream *read_ahead_follow(struct read_ahead *ahead, uint64_t ino,
				      uint64_t offset, uint64_t end);

/* kv shows the file as `ino`, at least up to stream->goal. */
void read_ahead_fetch(struct read_ahead *ahead, struct read_stream *stream,
		      struct kv *kv, uint64_t ino);

#endif
