/* `raftfs backup schedule`: sets, shows and runs the schedule of backups.
 *
 * The cluster records the node, the directory and the interval. The directory
 * has a label: a file that names the cluster and says how many backups to keep.
 * Nothing is written or removed where that label is missing, such as below a
 * mount point whose disk is not mounted.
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
	/* True where the user has given the matching count in `periods`, even
	 * as 0. */
	bool has_period[SCHEDULE_KINDS];
	uint32_t periods[SCHEDULE_KINDS];
};

enum backup_schedule_question {
	BACKUP_SCHEDULE_SHOW,
	BACKUP_SCHEDULE_STATUS,
};

/* Each of the following functions that returns an int returns an exit code. */
int backup_schedule_ask(struct cli *cli,
			enum backup_schedule_question question);
/* Finds the schedule's directory, for a command such as "restore" that was
 * given no DIR. It needs no cli_open(). It fails with a message if the
 * directory is not on this host. */
int backup_schedule_find_directory(struct cli *cli, const char *command,
				   char dir[SCHEDULES_DIR_MAX]);
/* Sets the schedule to write its backups into `dir`. `dir` may also be "off" to
 * end the schedule, or NULL to keep the present directory. */
int backup_schedule_set(struct cli *cli, const char *dir,
			const struct backup_schedule_options *options);
/* Makes one scheduled backup. With if_due, it does so only if a backup is due
 * on this node now. */
int backup_schedule_run(struct cli *cli, bool if_due);

/* Call after a command has read backups. If they belong to this node's
 * schedule, it tells the cluster whether they are damaged. If there is no
 * cluster, it does nothing. */
void backup_schedule_review(struct cli *cli);

#endif
