/* Limits for things that repeat: token buckets, and a table of them for log
 * messages.
 *
 * Pure: time is passed in. Not thread-safe. */
#ifndef RAFTFS_COMMON_RATELIMIT_H
#define RAFTFS_COMMON_RATELIMIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A token bucket. It lets `capacity` events pass at once, and after that one
 * for each interval_ns. */
struct bucket {
	int64_t filled_ns; /* when the tokens below were counted */
	uint32_t tokens;
	uint32_t capacity;
	int64_t interval_ns; /* time to gain one token */
};

void bucket_init(struct bucket *bucket, uint32_t capacity, uint32_t per_second,
		 int64_t now_ns);
bool bucket_take(struct bucket *bucket, int64_t now_ns);

/* Each source of log messages, such as one place in the code, has its own token
 * bucket. Suppressed messages are counted. The count is reported with the next
 * message of that source, or by ratelimit_overdue(). */
#define RATELIMIT_SOURCES 64u
#define RATELIMIT_BURST	  30u
#define RATELIMIT_PER_S	  1u

struct ratelimit_source {
	/* A pointer that identifies the source of the messages; NULL for a free
	 * slot. */
	const void *source;
	struct bucket bucket;
	int64_t last_ns;   /* time of the last message, logged or not */
	uint64_t left_out; /* messages left out since the last logged one */
};

struct ratelimit {
	struct ratelimit_source sources[RATELIMIT_SOURCES];
};

/* Returns true if this message may be logged. *left_out is then the number of
 * messages of the same source that were left out since the last logged one. */
bool ratelimit_pass(struct ratelimit *limit, const void *source, int64_t now_ns,
		    uint64_t *left_out);

/* Returns a source that has been silent for 10 s and has suppressed messages
 * that were not reported yet; NULL if there is none. Their number is written to
 * *left_out, and then reset. */
const void *ratelimit_overdue(struct ratelimit *limit, int64_t now_ns,
			      uint64_t *left_out);

#endif
