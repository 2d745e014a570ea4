/* Keeps this node from adding to the log faster than a witness can receive it
 * (STORAGE.md N10). A witness is a member that gets the log, but normally no
 * chunks. The leader computes the allowed rate.
 *
 * Each command adds its size to a debt, which shrinks at the allowed rate. As
 * the debt grows, smaller and smaller writes are stored as chunks, which bypass
 * the witness. Commands wait only if the debt still grows. A light writer
 * causes no debt, and notices nothing.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_LOG_BUDGET_H
#define RAFTFS_STORAGED_CORE_COPIES_LOG_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

#define LOG_BUDGET_DELAY_MAX_NS (2 * NS_PER_SEC)

/* Initially all zero. */
struct log_budget {
	uint64_t bytes_per_sec; /* the allowed rate; 0 if there is no limit */
	bool slows_writers;
	uint64_t debt_bytes;
	int64_t paid_raw_ns;
	/* The last time at which this node's writes to the log were at most
	 * slightly ahead of the allowed rate. */
	int64_t ample_raw_ns;
	int64_t scarce_until_raw_ns;
};

/* Call this before the other functions, with the latest values from the
 * leader. */
void log_budget_update(struct log_budget *budget, uint64_t bytes_per_sec,
		       bool slows_writers, int64_t now_raw_ns);

/* Returns the most bytes of file data that a command should carry inline
 * now. */
uint64_t log_budget_inline_bytes(const struct log_budget *budget);

/* Charges a command with data_bytes of file data against the allowed rate.
 * Returns how long the command should wait, in nanoseconds. */
int64_t log_budget_spend(struct log_budget *budget, uint64_t data_bytes);

/* Returns true if the log lacks bandwidth for a long time. That is so if the
 * allowed rate is low, and this node has recently exceeded it for a while. The
 * leader would have raised the rate by then if it could.
 *
 * Clients that collect changes in batches should then send their data as
 * chunks, outside the log. Delaying their commands would not help, because they
 * would notice the delay only after they have collected much data.
 */
bool log_budget_is_scarce(const struct log_budget *budget);

#endif
