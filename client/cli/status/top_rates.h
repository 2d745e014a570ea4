/* Turns two answers of a cluster into the rows of raftfs top.
 *
 * Daemons report totals since their start, so a rate is a difference. A daemon
 * that has restarted between the answers counts from zero. A daemon that gave
 * only one of the answers has no rates.
 */
#ifndef RAFTFS_CLIENT_CLI_STATUS_TOP_RATES_H
#define RAFTFS_CLIENT_CLI_STATUS_TOP_RATES_H

#include "health/collect.h"
#include "client/cli/status/top_table.h"

/* Replace the rows of all tables. `before` was asked interval_ns before `now`,
 * and may have no nodes. */
void top_rates(const struct collect_nodes *before,
	       const struct collect_nodes *now, int64_t interval_ns,
	       struct top_table tables[TOP_KINDS]);

#endif
