/* Used space, clients and schedules of the whole cluster. Pure. */
#ifndef RAFTFS_HEALTH_USAGE_SUMMARY_H
#define RAFTFS_HEALTH_USAGE_SUMMARY_H

#include "health/collect.h"

struct usage_summary {
	bool is_known;	       /* a storaged has answered */
	uint64_t used_bytes;   /* file data, counted once */
	uint64_t client_count; /* connections to the nodes that answered */
	/* The present time by the cluster's clock, which gives files their
	 * times. Without a leader, it is this host's wall time. */
	int64_t now_ns;
	int64_t backup_age_ns; /* age of the last backup; -1 if none is known */
	/* The owner's programs copy the scheduled backups to another site. */
	bool has_offsite;
	int64_t offsite_age_ns; /* of the last backup that they have; or -1 */
	/* How far back in time the cluster keeps past states of the file tree;
	 * -1 if it keeps no such history. */
	int64_t window_reach_ns;
	/* Why the window reaches back less far than it should, borrowed from
	 * the nodes' answers; NULL if it has not been shortened. */
	const char *window_shortened;
	int64_t window_shortened_ns; /* cluster time of the last shortening */
	/* The schedules in the newest state, borrowed from the nodes' answers;
	 * NULL if they are unknown. */
	const DistributedFs__Schedules *schedules;
};

struct usage_summary usage_summary_of(const struct collect_nodes *nodes);

/* Returns the shortest period of the scheduled snapshots, or 0 if no snapshots
 * are scheduled. */
int64_t usage_summary_snapshot_period_ns(const DistributedFs__Schedules *plan);

/* usage_summary_shrunk() writes a warning into `text`, and returns `text`. The
 * warning says that the backup run->large_backup will expire, although it may
 * hold data that the newer backups lack. */
#define USAGE_SUMMARY_SHRUNK_BYTES 288
const char *usage_summary_shrunk(const DistributedFs__Schedules *run,
				 char text[USAGE_SUMMARY_SHRUNK_BYTES]);

#endif
