/* raftfs backup: its options and subcommands. */
#include <string.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_schedule.h"
#include "client/cli/files/schedule.h"
#include "client/lib/endpoints.h"
#include "common/os/clock.h"
#include "common/units.h"

struct options {
	char *since;
	bool if_due;
	bool has_schedule;
	struct backup_schedule_options schedule;
};

static bool take_option(void *ctx, int letter, const char *value)
{
	struct options *options = ctx;
	struct backup_schedule_options *schedule = &options->schedule;

	options->has_schedule |= letter != 'S' && letter != 'i';
	options->if_due |= letter == 'i';
	schedule->allows_root_disk |= letter == 'r';
	if (letter == 'S')
		options->since = (char *)value;
	if (letter == 'k')
		return schedule_parse_count(value, &schedule->keep) &&
		       schedule->keep > 0;
	if (letter == 'e')
		return units_parse_duration(value, &schedule->every_ns) ==
			       RFS_ERR_OK &&
		       schedule->every_ns > 0 &&
		       schedule->every_ns % (3600 * NS_PER_SEC) == 0;
	return true;
}

static int backup_to(struct cli *cli, const char *path, char *since)
{
	const int64_t began_ns = clock_wall_ns();
	struct backup_set before = {.count = 0};
	int status = CLI_OK;

	if (endpoints_are_remote(cli->where))
		return cli_usage("backup", "backup: this works only on a node");
	if (since != NULL && !backup_set_open(&before, &since, 1))
		status = CLI_FAILED;
	if (status == CLI_OK)
		status = cli_open(cli);
	if (status == CLI_OK)
		status = backup_make(cli, path, &before, BACKUP_OR_FAIL);
	if (status == CLI_OK)
		backup_note(cli, began_ns);
	backup_set_free(&before);
	return status;
}

int command_backup(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"since", required_argument, NULL, 'S'},
		{"every", required_argument, NULL, 'e'},
		{"keep", required_argument, NULL, 'k'},
		{"root-disk", no_argument, NULL, 'r'},
		{"if-due", no_argument, NULL, 'i'},
		{"json", no_argument, NULL, 'j'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	struct options options = {.since = NULL};
	const int status =
		cli_long_options(cli, "backup", &argc, &argv, "hS:", longs,
				 take_option, &options);

	if (status != CLI_OK)
		return status;
	const char *verb = argc > 0 ? argv[0] : "";
	/* A single operand is a file, whatever its name. */
	const bool schedules = argc > 1 && strcmp(verb, "schedule") == 0;
	const bool runs = schedules && strcmp(argv[1], "run") == 0;
	const bool shows = schedules && strcmp(argv[1], "show") == 0;
	const bool turns_on =
		schedules && !runs && !shows && strcmp(argv[1], "off") != 0;

	if ((options.has_schedule && !turns_on) || (options.if_due && !runs) ||
	    (options.since != NULL && schedules))
		return cli_usage("backup",
				 "backup %s does not take that option", verb);
	if (schedules && argc > 2)
		return cli_usage("backup",
				 "backup schedule: too many operands");
	if (runs)
		return backup_schedule_run(cli, options.if_due);
	if (schedules)
		return backup_schedule_set(cli, shows ? NULL : argv[1],
					   &options.schedule);
	if (strcmp(verb, "verify") == 0)
		return argc > 1 && options.since == NULL
			       ? backup_verify(argv + 1, (size_t)argc - 1)
			       : cli_usage("backup",
					   "backup verify: FILE is missing");
	return argc == 1 ? backup_to(cli, verb, options.since)
			 : cli_usage("backup", "backup: FILE is missing");
}
