/* Quotas, volumes and snapshots for the status. */
#ifndef RAFTFS_STORAGED_STATUS_TREE_USAGE_H
#define RAFTFS_STORAGED_STATUS_TREE_USAGE_H

#include "proto/usage.pb-c.h"

struct state;
struct tree_usage;

/* Returns NULL if out of memory. */
struct tree_usage *tree_usage_new(struct state *state);
void tree_usage_free(struct tree_usage *usage); /* may be NULL */

/* Begins a scan of the quotas. If that needs more than one step, the report has
 * the last complete scan. The report is valid until the next call, and is NULL
 * if the state cannot be read. now_ns is cluster time, or 0 if the node does
 * not know it. */
DistributedFs__TreeUsage *tree_usage_report(struct tree_usage *usage,
					    int64_t now_ns);

/* Call it once a second. It continues a scan. */
void tree_usage_tick(struct tree_usage *usage);

#endif
