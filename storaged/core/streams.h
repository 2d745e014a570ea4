/* Counts the remote clients that compete for this node's network link, so that
 * they can spread over the nodes (rule F45).
 *
 * A connection becomes a "stream" when its reads are 256 KiB ahead of a rate of
 * 2 MiB/s. It stops being one at most half a second after its last such read,
 * unless data still waits for it. Each stream is told how many older ones there
 * are, and client/lib/core/balance.h acts on that.
 *
 * At the leader, a client that writes competes with the log for the link. That
 * client is sent to a follower once the followers have shown that they pass its
 * data on fast enough (F46).
 *
 * Times are of CLOCK_MONOTONIC_RAW.
 */
#ifndef RAFTFS_STORAGED_CORE_STREAMS_H
#define RAFTFS_STORAGED_CORE_STREAMS_H

#include <stdbool.h>
#include <stdint.h>

/* Counters of a node, which only grow. */
struct streams_totals {
	uint64_t log_bytes;
	/* Bytes of chunks that were passed from node to node (a cascade), and
	 * that all those nodes have stored. */
	uint64_t cascaded_bytes;
};

/* The traffic of one client connection. All zero at first. */
struct stream {
	/* Links in the list of fast readers; prev is NULL while not listed. */
	struct stream *prev, *next;
	int64_t since_ns;
	int64_t until_ns;
	int64_t read_ns;
	/* older_count is not computed again before this time. */
	int64_t count_ns;
	uint32_t older_count;
	/* These measure the client's present series of large writes. They hold
	 * the node's totals at the start of the series, the bytes written since
	 * then, and the time of the last write. */
	struct streams_totals before;
	uint64_t written_bytes;
	int64_t written_ns;
};

struct streams {
	struct stream *oldest;
	bool (*has_backlog)(const struct stream *stream);
};

/* Call it when the node answers a read. Returns true if the node must first
 * tell the client stream->older_count: how many other clients have been reading
 * at a high rate for longer. */
bool streams_read(struct streams *streams, struct stream *stream,
		  uint32_t bytes, int64_t now_ns);

/* Call it when a large write arrives at the leader. Returns true if the client
 * should move to a follower. */
bool streams_write(struct stream *stream, uint32_t bytes,
		   struct streams_totals totals, uint32_t follower_count,
		   int64_t now_ns);

uint32_t streams_count(struct streams *streams, int64_t now_ns);

/* Call it when a client wants to move to this node. If the node has fewer than
 * `below` fast readers (streams), adds the connection to them and returns true.
 * So if two clients want to move to the same lightly loaded node, only one
 * succeeds. */
bool streams_claim(struct streams *streams, struct stream *stream,
		   uint32_t below, int64_t now_ns);

/* Call it when any connection closes. */
void streams_remove(struct streams *streams, struct stream *stream);

#endif
