/* Quotas, volumes and snapshots for the status. */
#ifndef RAFTFS_STORAGED_STATUS_TREE_USAGE_H
#define RAFTFS_STORAGED_STATUS_TREE_USAGE_H

#include "proto/usage.pb-c.h"

struct state;
struct tree_usage;

/* NULL: no memory. */
struct tree_usage *tree_usage_new(struct state *state);
void tree_usage_free(struct tree_usage *usage); /* may be NULL */

/* Begins a scan of the quotas. If that needs more than one step, the report has
 * the last complete scan. Valid until the next call; NULL: no state.
 * now_ns is cluster time, or 0 if the node does not know it. */
DistributedFs__TreeUsage *tree_usage_report(struct tree_usage *usage,
					    int64_t now_ns);

/* Once a second: continues a scan. */
void tree_usage_tick(struct tree_usage *usage);

#endif
