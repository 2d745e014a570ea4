/* Keeps what this node puts into the log within the rate that a witness can
 * take (STORAGE.md N10). The leader names that rate.
 *
 * Each command adds to a debt, which the rate pays off. As the debt grows, ever
 * smaller file data becomes chunks, which bypass the witness. Commands wait
 * only if the debt still grows. A light writer causes no debt, and notices
 * nothing.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_LOG_BUDGET_H
#define RAFTFS_STORAGED_CORE_COPIES_LOG_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

#define LOG_BUDGET_DELAY_MAX_NS (2 * NS_PER_SEC)

/* All zero at first. */
struct log_budget {
	uint64_t bytes_per_sec; /* 0: there is no limit */
	bool slows_writers;
	uint64_t debt_bytes;
	int64_t paid_raw_ns;
	int64_t ample_raw_ns; /* the debt was last small */
	int64_t scarce_until_raw_ns;
};

/* Call this before the others, with the leader's present word. */
void log_budget_update(struct log_budget *budget, uint64_t bytes_per_sec,
		       bool slows_writers, int64_t now_raw_ns);

/* The longest file data that a command should carry now. */
uint64_t log_budget_inline_bytes(const struct log_budget *budget);

/* Count a command with so much data. Returns how long it should wait. */
int64_t log_budget_spend(struct log_budget *budget, uint64_t data_bytes);

/* The rate is low, and a debt has lately lasted for longer than the rate of a
 * fast witness needs to rise. Clients that gather data in batches should then
 * store it as chunks: they gather much before a delay can tell them. */
bool log_budget_is_scarce(const struct log_budget *budget);

#endif
