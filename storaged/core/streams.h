/* Counts the remote clients that compete for this node's link (rule F45).
 *
 * A connection becomes a stream when it has read 256 KiB more than 2 MiB/s
 * explain. It ends at most half a second after its last such read, unless data
 * still waits for it. Each stream is told how many older ones there are, and
 * client/lib/core/balance.h acts on that. Times are of the raw clock.
 */
#ifndef RAFTFS_STORAGED_CORE_STREAMS_H
#define RAFTFS_STORAGED_CORE_STREAMS_H

#include <stdbool.h>
#include <stdint.h>

/* One for each connection. Zero at first. */
struct stream {
	struct stream *prev, *next; /* prev NULL: it is no stream now */
	int64_t since_ns;
	int64_t until_ns;
	int64_t read_ns;
	int64_t count_ns; /* the older streams are not counted again before */
	uint32_t older_count;
};

struct streams {
	struct stream *oldest;
	bool (*has_backlog)(const struct stream *stream);
};

/* The node answers a read. True: tell the client stream->older_count first. */
bool streams_read(struct streams *streams, struct stream *stream,
		  uint32_t bytes, int64_t now_ns);

uint32_t streams_count(struct streams *streams, int64_t now_ns);

/* Makes the connection a stream if there are fewer than `below`. So of two
 * clients that have seen the same free place, only one gets it. */
bool streams_claim(struct streams *streams, struct stream *stream,
		   uint32_t below, int64_t now_ns);

/* Call it when any connection closes. */
void streams_remove(struct streams *streams, struct stream *stream);

#endif
