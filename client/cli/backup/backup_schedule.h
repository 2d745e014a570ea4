/* backup schedule: sets, shows and runs the schedule.
 *
 * The cluster knows the node, the directory and the interval. The directory has
 * a label: a file that names the cluster and the retention. Nothing is written
 * or removed where that label is missing, such as below a bare mount point.
 */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SCHEDULE_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_SCHEDULE_H

#include "client/cli/cli.h"
#include "client/cli/files/schedule.h"

/* 0: the option was not given, so that setting stays. */
struct backup_schedule_options {
	int64_t every_ns;
	uint32_t keep;
	bool allows_root_disk;
	bool has_period[SCHEDULE_KINDS]; /* then 0 is a count too */
	uint32_t periods[SCHEDULE_KINDS];
};

enum backup_schedule_question {
	BACKUP_SCHEDULE_SHOW,
	BACKUP_SCHEDULE_STATUS,
};

/* Each function returns an exit code. */
int backup_schedule_ask(struct cli *cli,
			enum backup_schedule_question question);
/* For a command without DIR, such as "restore". It needs no cli_open(). If the
 * directory is not on this host, the reason is reported. */
int backup_schedule_find_directory(struct cli *cli, const char *command,
				   char dir[SCHEDULES_DIR_MAX]);
/* dir: also "off", or NULL for the present one. */
int backup_schedule_set(struct cli *cli, const char *dir,
			const struct backup_schedule_options *options);
/* if_due: do nothing unless this node has to make a backup now. */
int backup_schedule_run(struct cli *cli, bool if_due);

/* Call it after backups were read. If they are those of this node's schedule,
 * the cluster learns their state. Without a cluster it does nothing. */
void backup_schedule_review(struct cli *cli);

#endif
