/* Runs the owner's programs after a scheduled backup, for the copy to another
 * site, and records the result in the cluster. */
#ifndef RAFTFS_CLIENT_CLI_BACKUP_BACKUP_OFFSITE_H
#define RAFTFS_CLIENT_CLI_BACKUP_BACKUP_OFFSITE_H

#include "client/cli/cli.h"

#include "proto/control.pb-c.h"

/* Copies the backup that was made at backup_ns, unless that has succeeded. The
 * caller holds the lock of the plan's directory, so no run changes it
 * meanwhile. Returns an exit code. */
int backup_offsite_run(struct cli *cli, const DistributedFs__Schedules *plan,
		       int64_t backup_ns);

/* Forgets the results, because the schedule has ended. Returns an exit code. */
int backup_offsite_forget(struct cli *cli);

#endif
