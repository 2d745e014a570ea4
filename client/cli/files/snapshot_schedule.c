/* snapshot schedule, snapshot run. */
#include "client/cli/files/snapshot_schedule.h"

#include <isa-l/crc.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "client/cli/who/inquiry.h"
#include "common/output/json.h"
#include "common/check.h"
#include "common/units.h"

#define SUFFIX_BYTES 9 /* "-1a2b3c4d" */
#define NO_PERIOD    INT64_MAX

static uint32_t *keep_of(DistributedFs__Schedules *plan,
			 enum schedule_kind kind)
{
	uint32_t *const counts[SCHEDULE_KINDS] = {
		&plan->keep_hourly, &plan->keep_daily, &plan->keep_weekly,
		&plan->keep_monthly, &plan->keep_yearly};

	return counts[kind];
}

/* --- names --- */

/* Samba's shadow_copy2 takes a single form of date. The first form is that of
 * contrib/samba/smb.conf. Releases before it gave snapshots the second. */
static const char *const date_forms[] = {"%Y-%m-%d-%H%M%S", "%Y-%m-%dT%HZ"};
#define DATE_FORMS (sizeof(date_forms) / sizeof(date_forms[0]))

static void write_name(enum schedule_kind kind, time_t start_sec, size_t form,
		       char name[SNAPSHOT_SCHEDULE_NAME_BYTES])
{
	char date[32];
	struct tm tm;

	CHECK(gmtime_r(&start_sec, &tm) != NULL);
	strftime(date, sizeof(date), date_forms[form], &tm);
	const int bytes = snprintf(name, SNAPSHOT_SCHEDULE_NAME_BYTES, "%s-%s",
				   schedule_kind_name(kind), date);

	snprintf(name + bytes, SUFFIX_BYTES + 1, "-%08x",
		 crc32_gzip_refl(0, (const uint8_t *)name, (uint64_t)bytes));
}

void snapshot_schedule_name(enum schedule_kind kind, int64_t time_ns,
			    char name[SNAPSHOT_SCHEDULE_NAME_BYTES])
{
	write_name(kind, schedule_period_start(kind, time_ns / NS_PER_SEC), 0,
		   name);
}

/* Returns the start of the snapshot's period in seconds, or NO_PERIOD if this
 * is no scheduled snapshot of that kind. */
static int64_t period_of(const char *name, enum schedule_kind kind)
{
	const char *date = strchr(name, '-');
	char expected[SNAPSHOT_SCHEDULE_NAME_BYTES];

	for (size_t form = 0; date != NULL && form < DATE_FORMS; form++) {
		struct tm tm = {};

		if (strptime(date + 1, date_forms[form], &tm) == NULL)
			continue;
		const time_t start_sec = timegm(&tm);

		write_name(kind, start_sec, form, expected);
		if (strcmp(name, expected) == 0)
			return start_sec;
	}
	return NO_PERIOD;
}

bool snapshot_schedule_owns(const char *name)
{
	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
		if (period_of(name, kind) != NO_PERIOD)
			return true;
	return false;
}

/* --- run --- */

static int by_period_falling(const void *a, const void *b, void *ctx)
{
	const enum schedule_kind *kind = ctx;
	const int64_t a_sec =
		period_of(((const struct raftfs_snapshot *)a)->name, *kind);
	const int64_t b_sec =
		period_of(((const struct raftfs_snapshot *)b)->name, *kind);

	return (a_sec < b_sec) - (a_sec > b_sec);
}

static enum rfs_err find_period(struct cli *cli, enum schedule_kind kind,
				int64_t start_sec)
{
	char name[SNAPSHOT_SCHEDULE_NAME_BYTES];
	struct raftfs_snapshot found;
	enum rfs_err err = RFS_ERR_NOENT;

	for (size_t form = 0; form < DATE_FORMS && err == RFS_ERR_NOENT;
	     form++) {
		write_name(kind, start_sec, form, name);
		err = raftfs_snapshot_find(cli->fs, name, &found);
	}
	return err;
}

static enum rfs_err create_if_missing(struct cli *cli, enum schedule_kind kind,
				      const char *name)
{
	char unsent[CLI_UNSENT_BYTES];
	enum rfs_err err = find_period(cli, kind, period_of(name, kind));

	if (err != RFS_ERR_NOENT)
		return err;
	if (cli_skips(cli, "create", name))
		return RFS_ERR_OK;
	err = raftfs_snapshot_create(cli->fs, name);
	if (err != RFS_ERR_OK)
		return err == RFS_ERR_EXIST ? RFS_ERR_OK : err;
	snprintf(unsent, sizeof(unsent), "%s", raftfs_reason());
	inquiry_warn_of_unsent(cli->fs, name, unsent);
	result_print("created", "created {name}", result_text("name", name));
	return RFS_ERR_OK;
}

/* Later periods than the current one do not count: after a wrong clock they
 * would displace each new snapshot. Another node may be doing the same work.
 * During an upgrade, a period can get a snapshot in each form of date. */
static int rotate(struct cli *cli, enum schedule_kind kind, uint32_t keep,
		  int64_t now_ns)
{
	char name[SNAPSHOT_SCHEDULE_NAME_BYTES];
	struct raftfs_snapshot *list;
	size_t count, period_count = 0;
	int status = CLI_OK;

	snapshot_schedule_name(kind, now_ns, name);
	enum rfs_err err = create_if_missing(cli, kind, name);

	if (err == RFS_ERR_OK)
		err = raftfs_snapshots(cli->fs, &list, &count);
	if (err != RFS_ERR_OK)
		return cli_fail(name, err);
	if (count > 0)
		qsort_r(list, count, sizeof(*list), by_period_falling, &kind);
	int64_t oldest_sec = period_of(name, kind);

	for (size_t i = 0; i < count && status == CLI_OK; i++) {
		const int64_t start_sec = period_of(list[i].name, kind);

		if (start_sec < oldest_sec) {
			oldest_sec = start_sec;
			period_count++;
		}
		if (period_count < keep ||
		    cli_skips(cli, "remove", list[i].name))
			continue;
		err = raftfs_snapshot_remove(cli->fs, list[i].name);
		if (err == RFS_ERR_OK)
			result_print("removed", "removed {name}",
				     result_text("name", list[i].name));
		else if (err != RFS_ERR_NOENT)
			status = cli_fail(list[i].name, err);
	}
	free(list);
	return status;
}

static int rotate_all(struct cli *cli, DistributedFs__Schedules *plan,
		      int64_t now_ns)
{
	int status = CLI_OK;

	for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
		if (*keep_of(plan, kind) > 0)
			status = cli_worst(status, rotate(cli, kind,
							  *keep_of(plan, kind),
							  now_ns));
	return status;
}

static int note_run(struct cli *cli, int64_t now_ns)
{
	DistributedFs__Schedules run = DISTRIBUTED_FS__SCHEDULES__INIT;

	run.snapshot_run_ns = now_ns;
	return schedule_write(cli, SCHEDULES_SNAPSHOT_RUN, &run);
}

/* The counts of the survey may be old, so they do not decide a removal. */
static int run_plan(struct cli *cli, int64_t now_ns)
{
	int status = cli_open(cli);

	if (status != CLI_OK)
		return status;
	DistributedFs__Schedules *plan =
		schedule_read(cli, SCHEDULES_SNAPSHOT_PLAN);

	if (plan == NULL)
		return CLI_FAILED;
	status = rotate_all(cli, plan, now_ns);
	schedule_free(plan);
	return status == CLI_OK ? note_run(cli, now_ns) : status;
}

int snapshot_schedule_run(struct cli *cli)
{
	struct schedule_survey survey;
	int status = schedule_survey(cli, "snapshot", true, &survey);

	if (status != CLI_OK)
		return status;
	if (usage_summary_snapshot_period_ns(survey.sum.schedules) > 0)
		status = run_plan(cli, survey.sum.now_ns);
	collect_nodes_free(&survey.nodes);
	return status;
}

/* --- schedule --- */

static bool take_operand(DistributedFs__Schedules *plan, const char *operand)
{
	const enum schedule_kind kind = schedule_kind_of(operand);

	return kind != SCHEDULE_KINDS &&
	       schedule_parse_count(strchr(operand, '=') + 1,
				    keep_of(plan, kind));
}

static int change_plan(struct cli *cli, DistributedFs__Schedules *plan,
		       char **operands, int64_t now_ns)
{
	if (strcasecmp(operands[0], "off") == 0 && operands[1] == NULL) {
		for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
			*keep_of(plan, kind) = 0;
		operands++;
	}
	for (; *operands != NULL; operands++)
		if (!take_operand(plan, *operands))
			return cli_usage(
				"snapshot",
				"snapshot schedule: %s: expected hourly=N, "
				"daily=N, weekly=N, monthly=N or "
				"yearly=N with N up to %d, or only \"off\"",
				*operands, SCHEDULE_KEEP_MAX);
	/* A new schedule is not overdue. */
	const int status = note_run(cli, now_ns);

	return status == CLI_OK
		       ? schedule_write(cli, SCHEDULES_SNAPSHOT_PLAN, plan)
		       : status;
}

static void print_plan(const struct cli *cli, DistributedFs__Schedules *plan)
{
	struct json json;

	if (cli->json) {
		json_init(&json, stdout);
		json_open(&json, NULL, '{');
		for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
			json_uint(&json, schedule_kind_name(kind),
				  *keep_of(plan, kind));
		json_close(&json, '}');
	} else if (usage_summary_snapshot_period_ns(plan) == 0) {
		puts("off");
	} else {
		/* Scripts expect just the first three, unless they set more. */
		for (enum schedule_kind kind = 0; kind < SCHEDULE_KINDS; kind++)
			if (kind <= SCHEDULE_WEEKLY || *keep_of(plan, kind) > 0)
				printf("%s%s=%u", kind > 0 ? " " : "",
				       schedule_kind_name(kind),
				       *keep_of(plan, kind));
		putchar('\n');
	}
}

int snapshot_schedule_set(struct cli *cli, char **operands)
{
	struct schedule_survey survey;
	int status = schedule_survey(cli, "snapshot", true, &survey);

	if (status != CLI_OK)
		return status;
	collect_nodes_free(&survey.nodes);
	DistributedFs__Schedules *plan =
		schedule_read(cli, SCHEDULES_SNAPSHOT_PLAN);

	if (plan == NULL)
		return CLI_FAILED;
	if (operands[0] != NULL)
		status = change_plan(cli, plan, operands, survey.sum.now_ns);
	if (status == CLI_OK)
		print_plan(cli, plan);
	if (status == CLI_OK && cli->is_dry)
		status = rotate_all(cli, plan, survey.sum.now_ns);
	schedule_free(plan);
	return status;
}
