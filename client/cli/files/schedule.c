/* Keeps the parts of the schedules in attributes of the root directory. */
#include "client/cli/files/schedule.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/target.h"
#include "client/lib/endpoints.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/output/quote.h"
#include "common/units.h"

int schedule_survey(struct cli *cli, const char *what, bool acts,
		    struct schedule_survey *survey)
{
	if (endpoints_are_remote(cli->where))
		return cli_usage(what, "%s: schedules work only on a node",
				 what);
	const int status = target_await_cluster(
		cli, acts ? COLLECT_RAFTD | COLLECT_STORAGED : 0,
		&survey->nodes);

	if (status != CLI_OK)
		return status;
	survey->sum = usage_summary_of(&survey->nodes);
	if (survey->sum.schedules != NULL)
		return CLI_OK;
	collect_nodes_free(&survey->nodes);
	fprintf(stderr, "raftfs: %s: no storaged answers; see: raftfs status\n",
		what);
	return CLI_FAILED;
}

DistributedFs__Schedules *schedule_read(struct cli *cli, const char *name)
{
	uint8_t value[SCHEDULES_PART_BYTES] = {0};
	DistributedFs__Schedules *part = NULL;
	size_t bytes = 0;
	enum rfs_err err = raftfs_getxattr(cli->fs, RAFTFS_ROOT_INO, name,
					   value, sizeof(value), &bytes);

	if (err == RFS_ERR_OK || err == RFS_ERR_NODATA) {
		part = distributed_fs__schedules__unpack(NULL, err ? 0 : bytes,
							 value);
		err = RFS_ERR_CORRUPT;
	}
	if (part == NULL)
		cli_fail(name, err);
	return part;
}

void schedule_free(DistributedFs__Schedules *part)
{
	if (part != NULL)
		distributed_fs__schedules__free_unpacked(part, NULL);
}

enum rfs_err schedule_store(struct cli *cli, const char *name,
			    const DistributedFs__Schedules *part)
{
	uint8_t value[SCHEDULES_PART_BYTES];

	if (cli->is_dry)
		return RFS_ERR_OK;
	CHECK(distributed_fs__schedules__get_packed_size(part) <=
	      sizeof(value));
	const size_t bytes = distributed_fs__schedules__pack(part, value);

	return raftfs_setxattr(cli->fs, cli->who, RAFTFS_ROOT_INO, name, value,
			       bytes, 0);
}

int schedule_write(struct cli *cli, const char *name,
		   const DistributedFs__Schedules *part)
{
	const enum rfs_err err = schedule_store(cli, name, part);

	return err == RFS_ERR_OK ? CLI_OK : cli_fail(name, err);
}

/* --- succession --- */

bool schedule_find_lineage(const struct collect_nodes *nodes, uint64_t *lineage)
{
	for (size_t i = 0; i < nodes->count; i++) {
		const DistributedFs__RaftStatus *raft =
			collect_raft(&nodes->node[i]);

		if (raft != NULL && !raft->from_page) {
			*lineage = raft->lineage;
			return true;
		}
	}
	return false;
}

static void stop_backups(struct cli *cli, const char *what, const char *dir)
{
	DistributedFs__Schedules *last =
		schedule_read(cli, SCHEDULES_BACKUP_RUN);

	if (last == NULL)
		return;
	DistributedFs__Schedules run = *last;
	char *word = quote_name(dir);

	CHECK(word != NULL);
	run.backup_failure = (char *)SCHEDULES_OTHER_CLUSTER;
	schedule_write(cli, SCHEDULES_BACKUP_RUN, &run);
	fprintf(stderr,
		"%s: the backup schedule has stopped; if the old cluster is "
		"lost, continue with: raftfs backup schedule %s\n",
		what, word);
	free(word);
	schedule_free(last);
}

static void write_origin(struct cli *cli, const DistributedFs__Schedules *from,
			 uint64_t lineage)
{
	DistributedFs__Schedules origin = DISTRIBUTED_FS__SCHEDULES__INIT;

	origin.origin_cluster = from->origin_cluster;
	origin.origin_ns = from->origin_ns;
	origin.restored_ns = clock_wall_ns();
	origin.origin_lineage = lineage;
	schedule_write(cli, SCHEDULES_ORIGIN, &origin);
}

static void note(struct cli *cli, const char *what,
		 const DistributedFs__Schedules *origin,
		 const DistributedFs__Schedules *plan)
{
	struct collect_nodes nodes;
	uint64_t lineage = 0;

	if (target_try_cluster(cli, COLLECT_RAFTD, &nodes)) {
		schedule_find_lineage(&nodes, &lineage);
		collect_nodes_free(&nodes);
	}
	write_origin(cli, origin, lineage);
	if (plan->backup_node[0] != '\0')
		stop_backups(cli, what, plan->backup_dir);
}

/* The report of a node that has just started may not have the plan yet. */
static void note_kept_state(struct cli *cli, const char *what)
{
	DistributedFs__Schedules *plan = NULL, *origin = NULL;
	struct schedule_survey survey;

	if (schedule_survey(cli, what, true, &survey) != CLI_OK)
		return;
	collect_nodes_free(&survey.nodes);
	if (cli_open(cli) == CLI_OK)
		plan = schedule_read(cli, SCHEDULES_BACKUP_PLAN);
	if (plan != NULL && plan->backup_node[0] != '\0')
		origin = schedule_read(cli, SCHEDULES_ORIGIN);
	if (origin != NULL)
		note(cli, what, origin, plan);
	schedule_free(origin);
	schedule_free(plan);
}

void schedule_note_succession(struct cli *cli, const char *what,
			      const DistributedFs__Schedules *restored)
{
	if (restored != NULL)
		note(cli, what, restored, restored);
	else
		note_kept_state(cli, what);
}

/* --- periods --- */

const char *schedule_kind_name(enum schedule_kind kind)
{
	static const char *const names[SCHEDULE_KINDS] = {
		"hourly", "daily", "weekly", "monthly", "yearly"};

	return names[kind];
}

enum schedule_kind schedule_kind_of(const char *operand)
{
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++) {
		const char *name = schedule_kind_name(kind);

		if (strncasecmp(operand, name, strlen(name)) == 0 &&
		    operand[strlen(name)] == '=')
			return kind;
	}
	return SCHEDULE_KINDS;
}

int64_t schedule_period_start(enum schedule_kind kind, int64_t time_sec)
{
	const time_t seconds = time_sec;
	struct tm tm;

	CHECK(gmtime_r(&seconds, &tm) != NULL);
	const int days_back[SCHEDULE_KINDS] = {
		[SCHEDULE_WEEKLY] = (tm.tm_wday + 6) % 7,
		[SCHEDULE_MONTHLY] = tm.tm_mday - 1,
		[SCHEDULE_YEARLY] = tm.tm_yday,
	};
	const int64_t hours_back =
		kind == SCHEDULE_HOURLY ? 0 : days_back[kind] * 24 + tm.tm_hour;

	return time_sec - (hours_back * 60 + tm.tm_min) * 60 - tm.tm_sec;
}

uint32_t *schedule_backup_count(DistributedFs__Schedules *plan,
				enum schedule_kind kind)
{
	uint32_t *const counts[SCHEDULE_KINDS] = {
		&plan->backup_hourly, &plan->backup_daily, &plan->backup_weekly,
		&plan->backup_monthly, &plan->backup_yearly};

	return counts[kind];
}

bool schedule_parse_count(const char *text, uint32_t *count)
{
	if (text[0] == '\0' || text[strspn(text, "0123456789")] != '\0' ||
	    strtoull(text, NULL, 10) > SCHEDULE_KEEP_MAX)
		return false;
	*count = (uint32_t)strtoull(text, NULL, 10);
	return true;
}

bool schedule_parse_period(const char *text, int64_t *ns)
{
	static const char *const words[][2] = {
		{"hourly", "1h"}, {"daily", "1d"}, {"weekly", "1w"}};

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++)
		if (strcasecmp(text, words[i][0]) == 0)
			text = words[i][1];
	return units_parse_duration(text, ns) == RFS_ERR_OK && *ns > 0 &&
	       *ns % (3600 * NS_PER_SEC) == 0;
}
