/* raftfs backup: its options and subcommands. */
#include <fcntl.h>
#include <linux/magic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "client/cli/backup/backup.h"
#include "client/cli/backup/backup_below.h"
#include "client/cli/backup/backup_damage.h"
#include "client/cli/backup/backup_list.h"
#include "client/cli/backup/backup_schedule.h"
#include "client/cli/backup/backup_search.h"
#include "client/cli/files/schedule.h"
#include "client/cli/question.h"
#include "client/lib/endpoints.h"
#include "common/check.h"
#include "common/os/clock.h"

struct options {
	char *since;
	enum backup_form form;
	bool if_due;
	bool lists_files;
	const char *pattern;
	bool has_schedule;
	struct backup_schedule_options schedule;
};

static bool take_option(void *ctx, int letter, const char *value)
{
	struct options *options = ctx;
	struct backup_schedule_options *schedule = &options->schedule;

	options->has_schedule |= strchr("ekr", letter) != NULL;
	options->if_due |= letter == 'i';
	schedule->allows_root_disk |= letter == 'r';
	options->lists_files |= letter == 'F' || letter == 'f';
	if (letter == 'f' && options->pattern != NULL)
		return false;
	if (letter == 'f')
		options->pattern = value;
	if (letter == 'C')
		options->form = BACKUP_COMPACT;
	if (letter == 'S')
		options->since = (char *)value;
	if (letter == 'k')
		return schedule_parse_count(value, &schedule->keep) &&
		       schedule->keep > 0;
	if (letter == 'e')
		return schedule_parse_period(value, &schedule->every_ns);
	return true;
}

/* A mount shows the inode numbers of its cluster. */
static bool is_in_cluster(const struct cli *cli, int fd)
{
	struct raftfs_attr attr;
	struct statfs space;
	struct stat file;

	return fstatfs(fd, &space) == 0 && space.f_type == FUSE_SUPER_MAGIC &&
	       fstat(fd, &file) == 0 && S_ISREG(file.st_mode) &&
	       raftfs_getattr(cli->fs, file.st_ino, &attr) == RFS_ERR_OK &&
	       attr.size == (uint64_t)file.st_size;
}

static bool is_null_device(int fd)
{
	struct stat file, null;

	return fstat(fd, &file) == 0 && S_ISCHR(file.st_mode) &&
	       stat("/dev/null", &null) == 0 && file.st_rdev == null.st_rdev;
}

/* False: the finished backup would not outlive the cluster, which is reported.
 */
static bool counts(const struct cli *cli, const char *path)
{
	const int fd = strcmp(path, "-") == 0
			       ? fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)
			       : open(path, O_PATH | O_CLOEXEC);
	const char *reason = NULL;

	if (fd < 0)
		return true;
	if (is_in_cluster(cli, fd))
		reason = "it is in the cluster itself, so it does not count as "
			 "a "
			 "backup; write to another file system";
	else if (is_null_device(fd))
		reason = "the output is discarded, so it does not count as a "
			 "backup";
	close(fd);
	if (reason != NULL)
		backup_say("backup", path, reason);
	return reason == NULL;
}

/* A bare word may be a subcommand that was guessed or mistyped. */
static int confirm_name(const struct cli *cli, const char *path)
{
	if (path[0] == '-' ||
	    path[strspn(path, "abcdefghijklmnopqrstuvwxyz-")] != '\0')
		return CLI_OK;
	const bool is_of_schedule = strcmp(path, "run") == 0 ||
				    strcmp(path, "show") == 0 ||
				    strcmp(path, "off") == 0;

	return question_ask(cli,
			    "\"%s\" is no subcommand; see \"raftfs backup "
			    "%s%s\". Write a backup into the file ./%s?",
			    path, is_of_schedule ? "schedule " : "--help",
			    is_of_schedule ? path : "", path);
}

static int backup_to(struct cli *cli, const char *path, char *since,
		     enum backup_form form)
{
	const int64_t began_ns = clock_wall_ns();
	struct backup_set before = {.count = 0};
	struct backup_outcome outcome;
	int status = CLI_OK;

	if (endpoints_are_remote(cli->where))
		return cli_usage("backup", "backup: this works only on a node");
	if (confirm_name(cli, path) != CLI_OK)
		return CLI_FAILED;
	if (since != NULL && !backup_in_take_streams(&since, 1))
		return CLI_FAILED;
	if (since != NULL)
		backup_index_filter(&since, 1);
	if (since != NULL && backup_damage_of(since) != BACKUP_DAMAGE_UNKNOWN)
		backup_say("warning", since,
			   "it is marked as damaged; verify it, or make a full "
			   "backup");
	if (since != NULL && !backup_set_open(&before, &since, 1))
		status = CLI_FAILED;
	if (status == CLI_OK)
		status = cli_open(cli);
	if (status == CLI_OK)
		status = backup_make(cli, path, &before, form, &outcome);
	if (status == CLI_OK)
		backup_damage_forget(path);
	if (status == CLI_OK && counts(cli, path))
		backup_note(cli, began_ns);
	backup_set_free(&before);
	return status;
}

static int verify_directory(char *dir)
{
	struct backup_list list;
	int status = CLI_FAILED;

	if (backup_list_read(&list, &dir, 1, BACKUP_LIST_WITH_INCOMPLETE) &&
	    list.count > 0) {
		char **paths = calloc(list.count, sizeof(*paths));

		CHECK(paths != NULL);
		for (size_t i = 0; i < list.count; i++)
			paths[i] = list.items[i].path;
		status = backup_verify(paths, list.count, BACKUP_BASES_NAMED);
		free(paths);
	} else {
		backup_say("backup verify", dir, "found no backups");
	}
	backup_list_free(&list);
	return status;
}

static int verify_scheduled(struct cli *cli)
{
	char dir[SCHEDULES_DIR_MAX];
	const int status =
		backup_schedule_find_directory(cli, "backup verify", dir);

	return status == CLI_OK ? verify_directory(dir) : status;
}

/* A schedule keeps each chain in one directory. */
static int verify(struct cli *cli, char **paths, size_t count)
{
	enum backup_bases bases = BACKUP_BASES_ANYWHERE;
	size_t file_count = 0;
	int status = CLI_OK;
	struct stat file;

	if (count == 0)
		return verify_scheduled(cli);
	count = backup_index_filter(paths, count);
	for (size_t i = 0; i < count; i++)
		if (stat(paths[i], &file) == 0 && S_ISDIR(file.st_mode))
			status = cli_worst(status, verify_directory(paths[i]));
		else
			paths[file_count++] = paths[i];
	if (file_count > 1 && backup_list_is_scheduled(paths[0]))
		bases = BACKUP_BASES_BESIDE;
	return cli_worst(status, backup_verify(paths, file_count, bases));
}

/* A directory stands for its newest backup. */
static int export_backup(char **from, size_t count, const char *to)
{
	struct backup_list_item *newest = NULL;
	struct backup_list list;
	struct stat file;
	int status = CLI_FAILED;

	count = backup_index_filter(from, count);
	if (count > 1 || stat(from[0], &file) != 0 || !S_ISDIR(file.st_mode))
		return backup_export(from, count, to);
	if (backup_list_read(&list, from, 1, BACKUP_LIST_ALL))
		for (size_t i = 0; i < list.count; i++)
			if (!backup_list_is_foreign(&list.items[i]))
				newest = &list.items[i];
	if (backup_below_is_newer(&list, INT64_MAX) ||
	    (newest != NULL &&
	     backup_list_has_packed(&list, newest, INT64_MAX))) {
		backup_list_free(&list);
		return CLI_FAILED;
	}
	if (newest != NULL) {
		char **chain = backup_list_chain(newest, &count);

		fprintf(stderr, "backup export: from %s\n", newest->path);
		status = backup_export(chain, count, to);
		free(chain);
	} else {
		backup_say("backup export", from[0], "found no backups");
	}
	if (list.incomplete != NULL) {
		backup_say(
			"backup export", list.incomplete,
			"newer, but NOT EXPORTED: it lacks unreadable files; "
			"to use it, name it instead of the directory");
		status = CLI_FAILED;
	}
	backup_list_free(&list);
	return status;
}

static int list_backups(struct cli *cli, const struct options *options,
			char **paths, size_t count)
{
	char dir[SCHEDULES_DIR_MAX], *scheduled = dir;

	if (count == 0) {
		const int status =
			backup_schedule_find_directory(cli, "backup list", dir);

		if (status != CLI_OK)
			return status;
		paths = &scheduled;
		count = 1;
	}
	return options->lists_files
		       ? backup_search(cli, paths, count, options->pattern)
		       : backup_list_show(cli, paths, count);
}

static int after_reading(struct cli *cli, int status)
{
	backup_schedule_review(cli);
	return status;
}

static int refuse_option(const char *verb)
{
	return cli_usage("backup", "backup %s does not take that option", verb);
}

/* Takes the operands such as daily=7, and leaves the others. */
static int take_periods(struct options *options, char **operands, size_t *count)
{
	struct backup_schedule_options *schedule = &options->schedule;
	size_t other_count = 0;

	for (size_t i = 0; i < *count; i++) {
		const char *word = operands[i];
		const enum schedule_kind kind = schedule_kind_of(word);
		const bool is_count = strchr(word, '=') != NULL &&
				      strchr(word, '/') == NULL &&
				      access(word, F_OK) != 0;

		if (kind == SCHEDULE_KINDS && !is_count) {
			operands[other_count++] = operands[i];
			continue;
		}
		if (kind == SCHEDULE_KINDS ||
		    !schedule_parse_count(strchr(word, '=') + 1,
					  &schedule->periods[kind]))
			return cli_usage("backup",
					 "backup schedule: %s: expected "
					 "hourly=N, daily=N, "
					 "weekly=N, monthly=N or yearly=N with "
					 "N up to %d",
					 word, SCHEDULE_KEEP_MAX);
		schedule->has_period[kind] = options->has_schedule = true;
	}
	*count = other_count;
	return CLI_OK;
}

static int schedule(struct cli *cli, struct options *options, char **operands,
		    size_t count)
{
	const int status = take_periods(options, operands, &count);

	if (status != CLI_OK)
		return status;
	const char *word = count > 0 ? operands[0] : "";
	const bool runs = strcmp(word, "run") == 0;
	const bool shows =
		count > 0 ? strcmp(word, "show") == 0 : !options->has_schedule;
	const bool changes = !runs && !shows && strcmp(word, "off") != 0;

	if ((options->has_schedule && !changes) ||
	    ((options->if_due || cli->is_dry) && !runs) ||
	    options->since != NULL)
		return refuse_option("schedule");
	if (count > 1)
		return cli_usage("backup",
				 "backup schedule: too many operands");
	if (runs)
		return backup_schedule_run(cli, options->if_due);
	return shows ? backup_schedule_ask(cli, BACKUP_SCHEDULE_SHOW)
		     : backup_schedule_set(cli, count > 0 ? word : NULL,
					   &options->schedule);
}

int command_backup(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"since", required_argument, NULL, 'S'},
		{"compact", no_argument, NULL, 'C'},
		{"files", no_argument, NULL, 'F'},
		{"find", required_argument, NULL, 'f'},
		{"every", required_argument, NULL, 'e'},
		{"keep", required_argument, NULL, 'k'},
		{"root-disk", no_argument, NULL, 'r'},
		{"dry-run", no_argument, NULL, '%'},
		{"if-due", no_argument, NULL, 'i'},
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	struct options options = {.since = NULL};
	const int status =
		cli_long_options(cli, "backup", &argc, &argv, "hS:", longs,
				 take_option, &options);

	if (status != CLI_OK)
		return status;
	if (argc == 0)
		return cli_usage("backup", "backup: FILE is missing");
	const char *verb = argv[0];
	const size_t count = (size_t)argc - 1;
	const bool verifies = strcmp(verb, "verify") == 0;
	const bool lists = strcmp(verb, "list") == 0;
	const bool exports = strcmp(verb, "export") == 0;
	const bool asks = strcmp(verb, "status") == 0;

	if (options.lists_files && !lists)
		return refuse_option(verb);
	if (strcmp(verb, "schedule") == 0)
		return schedule(cli, &options, argv + 1, count);
	if (options.has_schedule || options.if_due || cli->is_dry ||
	    ((options.since != NULL || options.form == BACKUP_COMPACT) &&
	     (verifies || lists || asks || exports)))
		return refuse_option(verb);
	/* The last operand of an export is its output. */
	if ((verifies || lists || exports) && count > 0 &&
	    !backup_in_take_streams(argv + 1, exports ? count - 1 : count))
		return CLI_FAILED;
	if (verifies)
		return after_reading(cli, verify(cli, argv + 1, count));
	if (exports)
		return count >= 2
			       ? after_reading(cli, export_backup(argv + 1,
								  count - 1,
								  argv[count]))
			       : cli_usage("backup", "backup export: needs "
						     "BACKUP and FILE");
	if (lists)
		return list_backups(cli, &options, argv + 1,
				    backup_index_filter(argv + 1, count));
	if (count > 0)
		return cli_usage("backup", "backup %s: too many operands",
				 verb);
	return asks ? backup_schedule_ask(cli, BACKUP_SCHEDULE_STATUS)
		    : backup_to(cli, verb, options.since, options.form);
}
