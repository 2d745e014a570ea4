/* Collects the usage of quotas, volumes and snapshots, for the node's status.
 */
#ifndef RAFTFS_STORAGED_STATUS_TREE_USAGE_H
#define RAFTFS_STORAGED_STATUS_TREE_USAGE_H

#include "proto/usage.pb-c.h"

struct members;
struct state;
struct tree_usage;

/* Returns NULL if out of memory. */
struct tree_usage *tree_usage_new(struct state *state,
				  const struct members *members);
void tree_usage_free(struct tree_usage *usage); /* may be NULL */

/* Begins a scan of the quotas, and returns a report. If the scan does not
 * finish within this call, the report has the results of the last complete
 * scan. The report is valid until the next call, and is NULL if the state
 * cannot be read. now_ns is the cluster's time, or 0 if the node does not know
 * it. */
DistributedFs__TreeUsage *tree_usage_report(struct tree_usage *usage,
					    int64_t now_ns);

/* Call it once a second. It continues a scan. */
void tree_usage_tick(struct tree_usage *usage);

#endif
