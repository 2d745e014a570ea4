/* Reads and writes the cluster's schedules of backups and snapshots, and the
 * results of their runs. They are stored in several parts, each an extended
 * attribute of the root directory (proto/schedules.h). */
#ifndef RAFTFS_CLIENT_CLI_FILES_SCHEDULE_H
#define RAFTFS_CLIENT_CLI_FILES_SCHEDULE_H

#include "client/cli/cli.h"
#include "health/usage_summary.h"
#include "proto/schedules.h"

/* The schedules as the nodes report them in their status. These reports need no
 * quorum, and may be out of date. */
struct schedule_survey {
	struct collect_nodes nodes;
	struct usage_summary sum; /* sum.schedules is never NULL */
};

/* Asks the nodes for the schedules. Set `acts` for a command that changes
 * something; a slow node is then awaited as long as -t says. Returns an exit
 * code; error messages begin with `what`. After CLI_OK the caller frees
 * survey->nodes. */
RFS_MUST_USE int schedule_survey(struct cli *cli, const char *what, bool acts,
				 struct schedule_survey *survey);

/* Reads one stored part of the schedules, such as SCHEDULES_BACKUP_PLAN. The
 * result is empty if the part was never written. Free it with schedule_free().
 * Prints the error and returns NULL on failure. */
DistributedFs__Schedules *schedule_read(struct cli *cli, const char *name);
void schedule_free(DistributedFs__Schedules *part);

/* Replaces the stored part `name` of the schedules. A dry run changes nothing.
 */
RFS_MUST_USE enum rfs_err schedule_store(struct cli *cli, const char *name,
					 const DistributedFs__Schedules *part);
/* Like schedule_store(), but prints the error and returns an exit code. */
int schedule_write(struct cli *cli, const char *name,
		   const DistributedFs__Schedules *part);

/* Records that this cluster has just been made from another one, by a restore,
 * a rescue or a recovery. Stops the backup schedule that it has inherited, and
 * tells the user how to continue that schedule. Failures are only printed,
 * because the next scheduled backup notices the change too.
 *
 * After a restore, `restored` describes the original cluster, from the backup's
 * header. It also has the schedule that the restore has set, if any. `restored`
 * is NULL if the new cluster has kept the old one's state, which includes the
 * schedule.
 */
void schedule_note_succession(struct cli *cli, const char *what,
			      const DistributedFs__Schedules *restored);

/* Gets the cluster's lineage (its random id) from the status of a raftd. Only a
 * direct answer counts, not a status read from shared memory. Returns false if
 * no raftd has answered. */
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

/* The largest time in seconds that fits into an int64_t as nanoseconds. */
#define SCHEDULE_SEC_MAX (INT64_MAX / 1000000000)

const char *schedule_kind_name(enum schedule_kind kind);
/* Returns the kind of an operand such as "daily=7", or SCHEDULE_KINDS if it
 * names none. */
enum schedule_kind schedule_kind_of(const char *operand);
int64_t schedule_period_start(enum schedule_kind kind, int64_t time_sec);
/* Returns a pointer to the field of `plan` that says how many backups of this
 * kind are kept. */
uint32_t *schedule_backup_count(DistributedFs__Schedules *plan,
				enum schedule_kind kind);

/* Parse how many snapshots or backups to keep: 0 to SCHEDULE_KEEP_MAX. */
#define SCHEDULE_KEEP_MAX 10000
bool schedule_parse_count(const char *text, uint32_t *count);

/* Parses an interval of whole hours into *ns. The text is a duration, or a word
 * such as "daily". */
bool schedule_parse_period(const char *text, int64_t *ns);

#endif
