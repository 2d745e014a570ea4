/* raftfs lock: run a command while no other program of the cluster has the
 * lock. */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/cli/cli.h"
#include "common/units.h"

#define LOOK_US 200000

struct lock_options {
	bool shared;
	int64_t wait_ns;
};

static bool take_options(int argc, char **argv, struct lock_options *options)
{
	int c;

	optind = 0;
	while ((c = getopt(argc, argv, "+nsw:")) != -1) {
		switch (c) {
		case 'n':
			options->wait_ns = 0;
			break;
		case 's':
			options->shared = true;
			break;
		case 'w':
			if (units_parse_duration(optarg, &options->wait_ns) ==
			    RFS_ERR_OK)
				break;
			return false;
		default:
			return false;
		}
	}
	return true;
}

/* The file that stands for the lock is made when it is not there. */
static enum rfs_err find_file(struct cli *cli, const char *path, uint64_t *ino)
{
	const struct raftfs_new as = {.who = cli->who, .mode = 0644};
	struct raftfs_attr attr;
	char name[RAFTFS_NAME_MAX + 1];
	enum rfs_err err = raftfs_walk(cli->fs, path, true, &attr);

	if (err == RFS_ERR_NOENT) {
		err = raftfs_walk_parent(cli->fs, path, &attr, name);
		if (err == RFS_ERR_OK)
			err = raftfs_create(cli->fs, attr.ino, name, &as,
					    &attr);
	}
	if (err == RFS_ERR_OK)
		*ino = attr.ino;
	return err;
}

static int exit_code(int status)
{
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static volatile sig_atomic_t pending_signal;

/* A signal from the terminal has reached the command already. */
static void on_signal(int number, siginfo_t *info, void *context)
{
	(void)context;
	if (info->si_code != SI_KERNEL)
		pending_signal = number;
}

/* The lock is held until the command has ended, so signals are for it. */
static void catch_signals(void)
{
	static const int numbers[] = {SIGHUP, SIGINT, SIGQUIT, SIGTERM};
	const struct sigaction action = {.sa_sigaction = on_signal,
					 .sa_flags = SA_SIGINFO};
	struct sigaction old;

	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		if (sigaction(numbers[i], NULL, &old) == 0 &&
		    old.sa_handler != SIG_IGN)
			sigaction(numbers[i], &action, NULL);
}

/* Without its session the lock is free for others: the command must end. */
static int watch(struct cli *cli, const char *path, uint64_t session, pid_t pid)
{
	bool lost = false;
	int status;

	while (waitpid(pid, &status, WNOHANG) == 0) {
		if (!lost && raftfs_session(cli->fs) != session) {
			fprintf(stderr,
				"raftfs: %s: the lock is lost, because the "
				"cluster did not hear of this program in time; "
				"ending the command\n",
				path);
			kill(pid, SIGTERM);
			lost = true;
		}
		if (pending_signal != 0) {
			kill(pid, pending_signal);
			pending_signal = 0;
		}
		usleep(LOOK_US);
	}
	return lost ? CLI_NO_QUORUM : exit_code(status);
}

static int run(struct cli *cli, const char *path, char **command)
{
	uint64_t session = raftfs_session(cli->fs);

	catch_signals();
	pid_t pid = fork();

	if (pid < 0)
		return cli_fail_errno("fork");
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGTERM);
		signal(SIGPIPE, SIG_DFL);
		execvp(command[0], command);
		fprintf(stderr, "raftfs: %s: %s\n", command[0],
			strerror(errno));
		_exit(errno == ENOENT ? 127 : 126);
	}
	return watch(cli, path, session, pid);
}

int command_lock(struct cli *cli, int argc, char **argv)
{
	struct lock_options options = {.wait_ns = INT64_MAX};
	uint64_t ino;

	if (!take_options(argc, argv, &options))
		return cli_usage("lock", "lock: bad option");
	argv += optind;
	argc -= optind;
	if (argc >= 2 && strcmp(argv[1], "--") == 0) {
		argv[1] = argv[0];
		argv++;
		argc--;
	}
	if (argc < 2)
		return cli_usage("lock",
				 "lock: a path and a command are needed");
	int status = cli_open(cli);

	if (status != CLI_OK)
		return status;
	enum rfs_err err = find_file(cli, argv[0], &ino);

	if (err == RFS_ERR_OK)
		err = raftfs_lock(cli->fs, ino, !options.shared,
				  options.wait_ns);
	if (err != RFS_ERR_OK)
		return cli_fail(argv[0], err);
	status = run(cli, argv[0], argv + 1);
	(void)!raftfs_unlock(cli->fs, ino);
	return status;
}
