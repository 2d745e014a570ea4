/* Computes the rows of `raftfs top` from two successive status reports of the
 * cluster.
 *
 * Daemons report totals since their start, so a rate comes from the difference.
 * A daemon that has restarted between the reports counts from zero. A daemon
 * that appears in only one report has no rates.
 */
#ifndef RAFTFS_CLIENT_CLI_STATUS_TOP_RATES_H
#define RAFTFS_CLIENT_CLI_STATUS_TOP_RATES_H

#include "health/collect.h"
#include "client/cli/status/top_table.h"

/* Replaces the rows of all tables. The status `before` was collected
 * interval_ns before the status `now`, and may have no nodes. */
void top_rates(const struct collect_nodes *before,
	       const struct collect_nodes *now, int64_t interval_ns,
	       struct top_table tables[TOP_KINDS]);

#endif
