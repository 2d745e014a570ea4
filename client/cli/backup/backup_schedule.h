/* backup schedule: sets, shows and runs the schedule.
 *
 * The cluster knows the node, the directory and the interval. The directory has
 * a label: a file that names the cluster and the retention. Nothing is written
 * or removed where that label is missing, such as below a bare mount point.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SCHEDULE_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SCHEDULE_H

#include "client/cli/cli.h"

/* 0: the option was not given. */
struct backup_schedule_options {
	int64_t every_ns;
	uint32_t keep;
	bool allows_root_disk;
};

/* dir: "off", or NULL to show the schedule. Both return an exit code. */
int backup_schedule_set(struct cli *cli, const char *dir,
			const struct backup_schedule_options *options);
/* if_due: do nothing unless this node has to make a backup now. */
int backup_schedule_run(struct cli *cli, bool if_due);

#endif
