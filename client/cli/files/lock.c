/* raftfs lock: run a command while no other program of the cluster has the
 * lock. */
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "client/cli/cli.h"
#include "client/cli/files/job.h"
#include "client/cli/files/host_paths.h"
#include "client/cli/who/inquiry.h"
#include "client/lib/session.h"
#include "common/claims.h"
#include "common/os/clock.h"
#include "common/units.h"
#include "common/value.h"

#define LOOK_MS 100
/* Before the session can end. */
#define TERM_BEFORE_NS (10 * NS_PER_SEC)
#define KILL_BEFORE_NS (2 * NS_PER_SEC)

struct lock_options {
	bool shared;
	int64_t wait_ns;
};

static bool take_option(void *ctx, int letter, const char *value)
{
	struct lock_options *options = ctx;

	if (letter == 'w')
		return value_duration(value, 0, VALUE_DURATION_MAX_NS,
				      &options->wait_ns);
	if (letter == 'n')
		options->wait_ns = 0;
	else
		options->shared = true;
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

/* The note tells raftfs locks where the file is, which saves it a search. */
static enum rfs_err take_lock(struct cli *cli, const char *path, uint64_t ino,
			      const struct lock_options *options)
{
	char name[RAFTFS_NAME_MAX + 1];
	uint8_t note[CLAIMS_BRIEF_BYTES];
	struct raftfs fs = *cli->fs;
	struct raftfs_attr dir;
	struct writer w;

	writer_init(&w, note, sizeof(note));
	if (raftfs_walk_parent(&fs, path, &dir, name) == RFS_ERR_OK) {
		const struct claims_head head = {
			.dir = dir.ino,
			.name = {(uint8_t *)name, strlen(name)}};

		claims_write_head(&w, &head);
	}
	fs.note = (struct bytes){note, writer_bytes(&w)};
	const enum rfs_err err =
		raftfs_lock(&fs, ino, !options->shared, options->wait_ns);

	if (err == RFS_ERR_LOCKED)
		inquiry_name_holder(cli->fs, ino);
	return err;
}

static int exit_code(int status)
{
	return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

static _Atomic int pending_signal;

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

/* The job must be gone when the cluster may give the lock to another. */
static struct job_limits limits_of(struct raftfs *fs, uint64_t session)
{
	const int64_t raw_ns = clock_raw_ns();
	const bool is_doubted = session_doubted(fs) == session;
	const int64_t end_ns = session_end_boot_ns(fs, session);
	const int64_t life_ns = session_life_ns(fs);

	return (struct job_limits){
		.term_boot_ns = end_ns - MIN(life_ns / 16 * 3, TERM_BEFORE_NS),
		.kill_boot_ns = end_ns - MIN(life_ns / 16, KILL_BEFORE_NS),
		.asof_raw_ns = is_doubted ? 0 : raw_ns,
	};
}

/* After a long wait for the lock, little of the session may be left. */
static enum rfs_err renew_if_short(struct raftfs *fs, uint64_t session)
{
	const int64_t left_ns =
		session_end_boot_ns(fs, session) - clock_boot_ns();

	return left_ns > session_life_ns(fs) / 2 ? session_confirm(fs, session)
						 : session_renew(fs, session);
}

static int run(struct cli *cli, const char *path, uint64_t ino, char **command)
{
	const uint64_t session = session_file_fence(cli->fs, ino);
	enum rfs_err err = renew_if_short(cli->fs, session);
	enum job_state state;
	struct job job;
	int status;

	if (err != RFS_ERR_OK)
		return cli_fail(path, err);
	session_renew_eagerly(cli->fs);
	catch_signals();
	if (!job_start(&job, command, limits_of(cli->fs, session)))
		return cli_fail_errno("fork");
	while ((state = job_wait(&job, LOOK_MS, &status)) == JOB_RUNS)
		job_tell(&job, limits_of(cli->fs, session),
			 atomic_exchange(&pending_signal, 0));
	if (state == JOB_ENDED) {
		(void)!raftfs_unlock(cli->fs, ino);
		return exit_code(status);
	}
	fprintf(stderr,
		"raftfs: %s: the lock is lost, because the cluster did not "
		"hear of this program in time, or an administrator has ended "
		"its session; the command was ended\n",
		path);
	return CLI_NO_QUORUM;
}

int command_lock(struct cli *cli, int argc, char **argv)
{
	static const struct option longs[] = {
		{"help", no_argument, NULL, 'h'},
		{NULL, 0, NULL, 0},
	};
	struct lock_options options = {.wait_ns = INT64_MAX};
	uint64_t ino;
	int status = cli_long_options(cli, "lock", &argc, &argv,
				      "+hnsw:", longs, take_option, &options);

	if (status != CLI_OK)
		return status;
	if (argc >= 2 && strcmp(argv[1], "--") == 0) {
		argv[1] = argv[0];
		argv++;
		argc--;
	}
	if (argc < 2)
		return cli_usage("lock",
				 "lock: a path and a command are needed");
	status = host_paths_open(cli, argv, 1);
	if (status != CLI_OK)
		return status;
	enum rfs_err err = find_file(cli, argv[0], &ino);

	if (err == RFS_ERR_OK)
		err = take_lock(cli, argv[0], ino, &options);
	if (err != RFS_ERR_OK)
		return cli_fail(argv[0], err);
	return run(cli, argv[0], ino, argv + 1);
}
