/* Reads and writes the schedules of the cluster: see proto/schedules.h. */
#ifndef RAFTFS_CLIENT_CLI_FILES_SCHEDULE_H
#define RAFTFS_CLIENT_CLI_FILES_SCHEDULE_H

#include "client/cli/cli.h"
#include "health/usage_summary.h"
#include "proto/schedules.h"

/* The reports of the nodes. They need no quorum, and may be out of date. */
struct schedule_survey {
	struct collect_nodes nodes;
	struct usage_summary sum; /* sum.schedules is never NULL */
};

/* Returns an exit code; `what` begins a message. With `acts`, for a command
 * that changes something, it waits for a slow node as long as -t says. After
 * CLI_OK the caller frees survey->nodes. */
RFS_MUST_USE int schedule_survey(struct cli *cli, const char *what, bool acts,
				 struct schedule_survey *survey);

/* Read the current value of one part; it is empty if it was never written. Free
 * it with schedule_free(). Prints the error and returns NULL on failure. */
DistributedFs__Schedules *schedule_read(struct cli *cli, const char *name);
void schedule_free(DistributedFs__Schedules *part);

/* Replace one part, except in a dry run. */
RFS_MUST_USE enum rfs_err schedule_store(struct cli *cli, const char *name,
					 const DistributedFs__Schedules *part);
/* Like schedule_store(), but prints the error and returns an exit code. */
int schedule_write(struct cli *cli, const char *name,
		   const DistributedFs__Schedules *part);

/* Call when a restore, a rescue or a recovery has just made this cluster from
 * another one. It records that, stops the inherited backup schedule, and tells
 * the user how to continue it. Failures are only printed, because the next
 * scheduled backup notices the change too.
 *
 * `restored` has the fields that describe the origin, from the backup's head,
 * and the plan that the restore has set, if any. It is NULL if the cluster has
 * kept its state, and so its plan.
 */
void schedule_note_succession(struct cli *cli, const char *what,
			      const DistributedFs__Schedules *restored);

/* Takes the cluster's lineage from a raftd that has answered itself, not
 * through its shared page. Returns false if no raftd has answered. */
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
/* Returns the kind of an operand such as "daily=7", or SCHEDULE_KINDS if it
 * names none. */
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
