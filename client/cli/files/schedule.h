/* Reads and writes the schedules of the cluster: see proto/schedules.h. */
#ifndef RAFTFS_CLIENT_CLI_FILES_SCHEDULE_H
#define RAFTFS_CLIENT_CLI_FILES_SCHEDULE_H

#include "client/cli/cli.h"
#include "health/usage_summary.h"
#include "proto/schedules.h"

/* The reports of the nodes. They need no quorum, and may be out of date. */
struct schedule_survey {
	struct collect_nodes nodes;
	struct usage_summary sum; /* its schedules are never NULL */
};

/* Returns an exit code; `what` begins a message. A command that acts waits
 * for a slow node as long as -t says. After CLI_OK the caller
 * frees survey->nodes. */
RFS_MUST_USE int schedule_survey(struct cli *cli, const char *what, bool acts,
				 struct schedule_survey *survey);

/* Read the current value of one part; it is empty if it was never written.
 * Free it with schedule_free(). NULL: the error is reported. */
DistributedFs__Schedules *schedule_read(struct cli *cli, const char *name);
void schedule_free(DistributedFs__Schedules *part);

/* Replace one part, except in a dry run. */
RFS_MUST_USE enum rfs_err schedule_store(struct cli *cli, const char *name,
					 const DistributedFs__Schedules *part);
/* The same; it reports the error, and returns an exit code. */
int schedule_write(struct cli *cli, const char *name,
		   const DistributedFs__Schedules *part);

/* This cluster has just come from another one by a restore, a rescue or a
 * recovery. Record that, stop the schedule of backups that it has inherited,
 * and say how to continue it. Failures are only reported: the next scheduled
 * backup notices the same.
 *
 * restored: the head's fields of the origin, and the plan that the restore has
 * set, if any. NULL: the cluster has kept its state, and so its plan. */
void schedule_note_succession(struct cli *cli, const char *what,
			      const DistributedFs__Schedules *restored);

/* By a raftd that was asked itself. False: none answers. */
bool schedule_find_lineage(const struct collect_nodes *nodes,
			   uint64_t *lineage);

/* The periods of UTC for which snapshots and backups are kept. */
enum schedule_kind {
	SCHEDULE_HOURLY,
	SCHEDULE_DAILY,
	SCHEDULE_WEEKLY, /* begins on Monday */
	SCHEDULE_MONTHLY,
	SCHEDULE_YEARLY,
	SCHEDULE_KINDS
};

/* The last second that fits a time in nanoseconds. */
#define SCHEDULE_SEC_MAX (INT64_MAX / 1000000000)

const char *schedule_kind_name(enum schedule_kind kind);
/* Of an operand such as "daily=7". SCHEDULE_KINDS: it names none. */
enum schedule_kind schedule_kind_of(const char *operand);
int64_t schedule_period_start(enum schedule_kind kind, int64_t time_sec);
/* The count of backups of this kind in a plan. */
uint32_t *schedule_backup_count(DistributedFs__Schedules *plan,
				enum schedule_kind kind);

/* Parse how many snapshots or backups to keep: 0 to SCHEDULE_KEEP_MAX. */
#define SCHEDULE_KEEP_MAX 10000
bool schedule_parse_count(const char *text, uint32_t *count);

/* Whole hours, as a duration or as a word such as "daily". */
bool schedule_parse_period(const char *text, int64_t *ns);

#endif
