/* Decides up to which size the data of a synced write travels inside the Raft
 * log, instead of being stored as chunks first.
 *
 * Using the log saves one disk sync. But the leader must send the data to each
 * follower, and its heartbeats wait behind the entry. So the limit is the size
 * whose transfer takes about as long as the saved sync. The duration of each
 * synced write adjusts the limit.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_LOG_LIMIT_H
#define RAFTFS_STORAGED_CORE_COPIES_LOG_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

struct log_limit {
	uint64_t bytes;	       /* the limit for the data of one write */
	uint64_t flying_bytes; /* data of the writes that have not ended */
	int64_t commit_ns; /* duration of the latest commit of a short entry */
	/* A score that rises with each entry that took too long for its size,
	 * and falls with each other entry. */
	uint32_t lateness;
};

struct log_limit log_limit_initial(void);

/* Returns the size of the largest write that should go into the log now. */
uint64_t log_limit_room_bytes(const struct log_limit *limit);

/* Report that a write of this size enters the log, and that it has ended. */
void log_limit_begin(struct log_limit *limit, uint64_t bytes);
void log_limit_end(struct log_limit *limit, uint64_t bytes, int64_t took_ns);

/* Reports how long the commit of a short entry took. */
void log_limit_note_commit(struct log_limit *limit, int64_t took_ns);

/* Reports a synced write that was stored as chunks. took_ns excludes its
 * commit. */
void log_limit_note_upload(struct log_limit *limit, uint64_t bytes,
			   int64_t took_ns);

#endif
