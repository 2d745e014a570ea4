/* Scheduled snapshots: one for each hour, day, week, month and year of UTC.
 *
 * A snapshot's name follows from its period, so only one of several nodes can
 * create it. The name ends with a checksum, so that no other snapshot is
 * mistaken for a scheduled one.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_SNAPSHOT_SCHEDULE_H
#define RAFTFS_CLIENT_CLI_FILES_SNAPSHOT_SCHEDULE_H

#include "client/cli/files/schedule.h"

#define SNAPSHOT_SCHEDULE_NAME_BYTES 64

/* Write the name for the period that contains this time:
 * "daily-2026-12-27-000000-1a2b3c4d". */
void snapshot_schedule_name(enum schedule_kind kind, int64_t time_ns,
			    char name[SNAPSHOT_SCHEDULE_NAME_BYTES]);

/* Returns true if this is the name of a scheduled snapshot. */
bool snapshot_schedule_owns(const char *name);

/* Runs `raftfs snapshot schedule [KIND=COUNT... | off]`; `operands` ends with
 * NULL. Returns an exit code. */
int snapshot_schedule_set(struct cli *cli, char **operands);
/* Runs `raftfs snapshot run`: creates the snapshots that are due, and removes
 * expired ones. Returns an exit code. */
int snapshot_schedule_run(struct cli *cli);

#endif
