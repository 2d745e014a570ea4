/* raftfs: the command a person uses. */
#include <getopt.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include "client/cli/cli.h"
#include "client/cli/commands.h"
#include "client/cli/files/host_paths.h"
#include "client/cli/overview.h"
#include "common/output/hint.h"
#include "client/cli/status/status.h"
#include "client/cli/usage.h"
#include "common/os/escape.h"
#include "common/os/journal.h"
#include "common/os/log.h"
#include "common/value.h"
#include "common/version.h"

/* Global options, up to the command. -1: go on; else the exit code. */
static int parse_options(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"json", no_argument, NULL, 'j'},
		{"yes", no_argument, NULL, 'y'},
		{"help", no_argument, NULL, 'h'},
		{"version", no_argument, NULL, 'V'},
		{NULL, 0, NULL, 0},
	};
	int letter;

	while ((letter = getopt_long(argc, argv, "+s:d:c:t:hV", longs, NULL)) !=
	       -1) {
		switch (letter) {
		case 's':
		case 'd':
		case 'c':
			cli->where = optarg;
			break;
		case 't':
			if (!value_duration(optarg, 0, VALUE_DURATION_MAX_NS,
					    &cli->timeout_ns))
				return cli_usage(NULL, "-t %s: expected %s",
						 optarg, value_expected());
			cli->has_timeout = true;
			if (cli->timeout_ns == 0)
				fputs("raftfs: -t 0 gives requests no time; "
				      "for a long wait, use -t 1d\n",
				      stderr);
			break;
		case 'j':
			cli_use_json(cli);
			break;
		case 'y':
			cli->assumes_yes = true;
			break;
		case 'h':
			overview_list(stdout);
			return CLI_OK;
		case 'V':
			result_print("version", "raftfs {version}",
				     result_text("version", RAFTFS_VERSION));
			return CLI_OK;
		default:
			usage_print(NULL, stderr);
			return CLI_USAGE;
		}
	}
	return -1;
}

static bool take_early_option(struct cli *cli, const char *word)
{
	if (strcmp(word, "--json") == 0)
		cli_use_json(cli);
	else if (strcmp(word, "--yes") == 0)
		cli->assumes_yes = true;
	else
		return false;
	return true;
}

/* mount(8) calls the type "fuse.raftfs", which /proc/mounts shows for our
 * mounts, as: raftfs SOURCE MOUNTPOINT -o OPTIONS. On the way _netdev is
 * dropped, so the mount always waits for its node. */
static int mount_for_fstab(int argc, char **argv)
{
	char path[512];
	ssize_t length = readlink("/proc/self/exe", path, sizeof(path) - 8);
	char **args = calloc((size_t)argc + 3, sizeof(*args));

	if (length > 0 && args != NULL) {
		strcpy(path + length, "-mount");
		args[0] = path;
		args[1] = "-o_netdev";
		memcpy(args + 2, argv, (size_t)argc * sizeof(*args));
		execv(path, args);
	}
	free(args);
	return cli_fail_errno("raftfs-mount");
}

static int refuse_command(const char *word)
{
	const char *meant = overview_suggest(word);

	if (strstr(word, "mount") != NULL)
		return cli_usage(NULL,
				 "there is no command \"%s\"; use \"mount -t "
				 "raftfs\" and \"umount\": see raftfs-mount(8)",
				 word);
	if (meant == NULL)
		return cli_usage(NULL, "there is no command \"%s\"", word);
	return cli_usage(NULL,
			 "there is no command \"%s\"; is it \"raftfs %s\"?",
			 word, meant);
}

static void print_help(const struct cli *cli, const char *name)
{
	if (cli->json)
		usage_print_json(name);
	else if (name == NULL || name[0] == '-' || strcmp(name, "help") == 0)
		overview_list(stdout);
	else if (usage_find(name) != NULL)
		usage_help(name);
	else
		refuse_command(name);
}

static int run_command(struct cli *cli, cli_command *command, int argc,
		       char **argv)
{
	const char *name = argv[0], *verb = argv[1]; /* getopt moves them */
	const int status = command(cli, argc, argv);

	if (status == CLI_USAGE && verb != NULL)
		overview_suggest_verb(name, verb, stderr);
	return status;
}

int main(int argc, char **argv)
{
	struct cli cli = {
		.timeout_ns = RAFTFS_TIMEOUT_NS,
		.who = {(uint32_t)geteuid(), (uint32_t)getegid()},
	};

	escape_stderr();
	journal_set_unnamed(LOG_NOTICE); /* progress and summaries */
	int status = parse_options(&cli, argc, argv);

	hint_set_program(argv[0]);
	if (status >= 0)
		return status;
	setlocale(LC_CTYPE, ""); /* which characters a terminal can show */
	log_init("raftfs", NULL);
	signal(SIGPIPE, SIG_IGN);
	argc -= optind;
	argv += optind;
	if (argc == 0) {
		overview_list(stderr);
		return CLI_USAGE;
	}
	if (strcmp(argv[0], "help") == 0) {
		print_help(&cli, argv[1]);
		return CLI_OK;
	}
	cli_command *command = commands_find(argv[0]);

	/* At a remount the source is what the option fsname said. */
	if (command == NULL && argc >= 2 &&
	    (strchr(argv[0], '/') != NULL ||
	     (argc == 4 && strcmp(argv[2], "-o") == 0)))
		return mount_for_fstab(argc, argv);
	if (command == NULL)
		return refuse_command(argv[0]);
	/* Some commands look for their verb before they read any option. */
	for (; argc > 1 && take_early_option(&cli, argv[1]); argc--, argv++)
		argv[1] = argv[0];
	cli.reading = commands_reading(argv[0]);
	status = run_command(&cli, command, argc, argv);
	host_paths_end(&cli, status);
	raftfs_close(cli.fs);
	if (cli_has_timed_out())
		status = status_if_no_quorum(&cli, status);
	if (fflush(stdout) != 0)
		status = cli_worst(status, cli_fail_errno("stdout"));
	return status < 0 ? CLI_OK : status;
}
