/* Decides up to which size the data of a synced write travels in the log.
 *
 * The log saves one sync. But the leader sends the data to each follower, and
 * its heartbeats wait behind the entry. So the limit is the size whose transfer
 * costs about as much as it saves. Each synced write is a measurement.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_LOG_LIMIT_H
#define RAFTFS_STORAGED_CORE_COPIES_LOG_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

struct log_limit {
	uint64_t bytes;
	uint64_t flying_bytes;
	int64_t commit_ns; /* of the latest short entry */
	uint32_t lateness; /* rises with late entries, and falls with others */
};

struct log_limit log_limit_initial(void);

/* True: the data goes into the log, and log_limit_end() must follow. */
bool log_limit_take(struct log_limit *limit, uint64_t bytes);
void log_limit_end(struct log_limit *limit, uint64_t bytes, int64_t took_ns);

/* A short entry was committed. */
void log_limit_note_commit(struct log_limit *limit, int64_t took_ns);

/* A synced write was stored as chunks; took_ns excludes its commit. */
void log_limit_note_upload(struct log_limit *limit, uint64_t bytes,
			   int64_t took_ns);

#endif
