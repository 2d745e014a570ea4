/* The health checks that health.c runs on the status of each node. A check adds
 * the faults that it finds to `found`, each with the command that repairs it.
 * The checks do no I/O. */
#ifndef RAFTFS_HEALTH_CHECKS_H
#define RAFTFS_HEALTH_CHECKS_H

#include "health/findings.h"

typedef void checks_of_node(struct findings *found,
			    const struct collect_node *node);

/* checks_daemons.c: processes that do not run or do not answer. */
checks_of_node checks_supervisor, checks_daemons, checks_services,
	checks_restarts, checks_sandboxes, checks_address;

/* checks_links.c: the connections from this node to the others. */
checks_of_node checks_peers, checks_links, checks_link_flaws, checks_time_links;

/* checks_clones.c: cloned machines, which claim to be an existing node.
 * checks_own_clone() returns true if only one node was asked for its status,
 * and that node is a clone. The function has then filled in the whole result of
 * the health check. */
checks_of_node checks_clones;
bool checks_own_clone(struct findings *found);

/* checks_disks.c: the disk and the data on it. */
checks_of_node checks_lost_log, checks_disk, checks_storage, checks_disk_errors;
checks_of_node checks_disk_room;
/* Run it before all other checks: they ask findings_has_failed_disk(). */
void checks_failed_disks(struct findings *found);
/* Returns true if the node's disk has no room even for its log. */
bool checks_cannot_log(const struct findings *found, const char *name);
/* Returns true if the cluster has no witness, and no majority of its nodes has
 * a working chunk_dir. */
bool checks_too_few_chunk_disks(const struct findings *found);
void checks_advise_lost_log(const struct findings *found,
			    struct verdict_fault *fault, const char *name);

/* checks_progress.c: whether the node applies log entries and answers reads,
 * and whether it has gone back to an older state. */
checks_of_node checks_progress, checks_going_back;

/* checks_agreement.c: whether the node's state equals that of the others. */
checks_of_node checks_agreement;

/* checks_copies.c: whether file data is intact and has enough copies. */
checks_of_node checks_scrub;
void checks_lost_data(struct findings *found);
void checks_excuses(struct findings *found);

/* checks_objects.c: one node's access to the object store, and the state of the
 * object store for the whole cluster. */
checks_of_node checks_store_access;
void checks_store(struct findings *found);

/* checks_mounts.c: the mounts that use this node. */
checks_of_node checks_mounts;

/* checks_alarms.c: the programs that tell the owner of faults. */
checks_of_node checks_alarms;

/* checks_schedules.c: scheduled backups and snapshots. */
#define CHECKS_PART_OVERDUE "overdue" /* of a copy that has not failed */
void checks_schedules(struct findings *found);

/* checks_time.c: the cluster's clock, which also gives files their times, and
 * the clocks of the hosts. */
#define CHECKS_PART_REFERENCE "reference" /* of a fault that is about one */
checks_of_node checks_drift, checks_clock_quality, checks_file_time;
checks_of_node checks_host_clock, checks_clock_devices;

#endif
