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

/* A field is 0 if its option was not given; that setting then stays as it
 * is. */
struct backup_schedule_options {
	int64_t every_ns;
	uint32_t keep;
	bool allows_root_disk;
	/* The count in `periods` was given, even if it is 0. */
	bool has_period[SCHEDULE_KINDS];
	uint32_t periods[SCHEDULE_KINDS];
};

enum backup_schedule_question {
	BACKUP_SCHEDULE_SHOW,
	BACKUP_SCHEDULE_STATUS,
};

/* Each function returns an exit code. */
int backup_schedule_ask(struct cli *cli,
			enum backup_schedule_question question);
/* Finds the schedule's directory, for a command such as "restore" that was
 * given no DIR. It needs no cli_open(). It fails with a message if the
 * directory is not on this host. */
int backup_schedule_find_directory(struct cli *cli, const char *command,
				   char dir[SCHEDULES_DIR_MAX]);
/* dir may also be "off", or NULL to keep the present directory. */
int backup_schedule_set(struct cli *cli, const char *dir,
			const struct backup_schedule_options *options);
/* With if_due, it does nothing unless this node has to make a backup now. */
int backup_schedule_run(struct cli *cli, bool if_due);

/* Call after backups were read. If they belong to this node's schedule, it
 * tells the cluster their state. Without a cluster it does nothing. */
void backup_schedule_review(struct cli *cli);

#endif
