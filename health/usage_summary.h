/* Used space, clients and schedules of the whole cluster. Pure. */
#ifndef RAFTFS_HEALTH_USAGE_SUMMARY_H
#define RAFTFS_HEALTH_USAGE_SUMMARY_H

#include "health/collect.h"

struct usage_summary {
	bool is_known;	       /* a storaged has answered */
	uint64_t used_bytes;   /* file data, counted once */
	uint64_t client_count; /* connections to the nodes that answered */
	int64_t now_ns;	       /* file time; without a leader, wall time */
	int64_t backup_age_ns; /* -1: no backup is known */
	/* How far back the window reaches; -1: there is none. */
	int64_t window_reach_ns;
	/* Of the newest state; borrowed from the nodes. NULL: not known. */
	const DistributedFs__Schedules *schedules;
};

struct usage_summary usage_summary_of(const struct collect_nodes *nodes);

/* The shortest period of which snapshots are kept; 0: none are scheduled. */
int64_t usage_summary_snapshot_period_ns(const DistributedFs__Schedules *plan);

/* The warning for a run that has a large_backup, into text; returned. */
#define USAGE_SUMMARY_SHRUNK_BYTES 288
const char *usage_summary_shrunk(const DistributedFs__Schedules *run,
				 char text[USAGE_SUMMARY_SHRUNK_BYTES]);

#endif
