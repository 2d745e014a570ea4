/* Shared by all commands of raftfs(1): global options, the connection, and
 * error messages. */
#ifndef RAFTFS_CLIENT_CLI_CLI_H
#define RAFTFS_CLIENT_CLI_CLI_H

#include <getopt.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/output/exit_code.h"
#include "common/output/json.h"
#include "common/output/result.h"
#include "client/lib/raftfs.h"
#include "common/err.h"

/* How a command reads where a mount has unsent changes (H25, H26). */
enum cli_reading {
	/* It does not wait for a lapsed delegation, so that an administrator
	 * can see and end such a wait, and so that backups go on. */
	CLI_ADMINISTERS = 0,
	CLI_READS_FILES, /* it waits */
	CLI_REMOVES,	 /* it waits, unless the cluster is full */
};

struct cli {
	/* Which cluster to use: the value of -s, -d or -c; NULL for the
	 * default. */
	const char *where;
	/* The value of --at (a snapshot or a time), or NULL. A command accepts
	 * --at if its option letters contain '@'. */
	const char *at;
	bool json;
	/* True if --dry-run was given. A command accepts --dry-run if its
	 * option letters contain '%'. */
	bool is_dry;
	bool watch;	  /* the command repeats its output periodically */
	bool assumes_yes; /* --yes */
	int64_t timeout_ns;
	bool has_timeout; /* -t was given */
	enum cli_reading reading;
	struct raftfs *fs; /* the connection; set by cli_open() */
	struct raftfs_who who;
	struct host_paths *host_paths; /* private to files/host_paths.c */
};

/* The function of one command. argv[0] is the command's name, and its own
 * arguments follow. Returns the exit code. */
typedef int cli_command(struct cli *cli, int argc, char **argv);

cli_command command_history;
cli_command command_du, command_chmod, command_chown;
cli_command command_init, command_join, command_invite, command_client;
cli_command command_undelete, command_alarm;
cli_command command_leave, command_rekey;
cli_command command_locks, command_sessions;
cli_command command_mute, command_unmute, command_probes, command_objects,
	command_scrub;
cli_command command_put, command_get, command_cat, command_ls, command_stat,
	command_mkdir, command_rm, command_mv, command_cp, command_ln,
	command_df, command_lock, command_watch, command_status, command_clock,
	command_members, command_leader, command_log, command_metrics,
	command_top, command_keygen, command_cluster, command_config,
	command_backup, command_restore, command_quota, command_snapshot;

/* Switches the command's output to JSON, as the option --json asks. */
void cli_use_json(struct cli *cli);

/* Connects, unless already connected. Returns CLI_OK, or the exit code after
 * printing the reason. */
RFS_MUST_USE int cli_open(struct cli *cli);

/* Makes a new connection read as cli->reading says. Without -t, a read waits
 * for a mount's unsent changes without a time limit, and says so once. */
void cli_set_reading(const struct cli *cli, struct raftfs *fs);

/* Call before each change. In a dry run it prints the change and returns true,
 * and the caller must skip the change. The actions are "create", "replace",
 * "change" and "remove". */
bool cli_skips(const struct cli *cli, const char *action, const char *name);

/* Returns true if a request of this process has failed at its time limit. The
 * caller can then use status_if_no_quorum() to tell the user why. */
bool cli_has_timed_out(void);

/* Prints "raftfs: PATH: text (reason)" on stderr, and returns the exit code for
 * err. The reason is this thread's last raftfs_reason(). Any thread may call
 * it. */
int cli_fail(const char *path, enum rfs_err err);

/* Size of a buffer for a list of host names. The list names the hosts whose
 * mounts have not yet sent all their changes to the cluster; see
 * inquiry_warn_of_unsent(). */
#define CLI_UNSENT_BYTES 160u

/* Prints the path and the text of errno on stderr, after a failed system call.
 * Returns CLI_FAILED. */
int cli_fail_errno(const char *path);

/* Prints "raftfs: text" and the command's usage on stderr. Returns
 * CLI_USAGE. */
int cli_usage(const char *command, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* The worse of two exit codes: the first that is not CLI_OK. */
static inline int cli_worst(int a, int b)
{
	return a != CLI_OK ? a : b;
}

/* Handles one option of a command. Returns false if its value is invalid. */
typedef bool cli_take(void *ctx, int letter, const char *value);

/* Parses a command's own options: `letters` as for getopt(3), plus --json,
 * --yes, -h, and -R as a synonym of -r. Calls `take` for each letter. An
 * unknown option, or false from `take`, prints a usage error. Leaves the
 * operands in *argc and *argv. */
RFS_MUST_USE int cli_options(struct cli *cli, int *argc, char ***argv,
			     const char *letters, cli_take *take, void *ctx);

/* The getopt_long(3) value for --help, in the option table of a command whose
 * -h means something else. */
#define CLI_HELP 256

/* Parses a command's own options like cli_options(), and also the long options
 * in `own`, a table for getopt_long(3). --json is added to that table as 'j'. A
 * '@' in `letters` allows --at. The option named "help" prints the help and
 * makes the result -1, which main() turns into CLI_OK. */
RFS_MUST_USE int cli_long_options(struct cli *cli, const char *command,
				  int *argc, char ***argv, const char *letters,
				  const struct option *own, cli_take *take,
				  void *ctx);

/* An option callback (cli_take) for a command with a single option that has no
 * value. ctx points to a bool, which is set if the option is given. */
bool cli_flag(void *ctx, int letter, const char *value);

/* Prints the error of an operation on a struct handle (client/tree/handle.h),
 * in the form of cli_fail(). Returns the exit code for err. */
int cli_fail_handle(const char *path, enum rfs_err err);

/* Writes one JSON object: the name under `key`, then every attribute. */
void cli_attr_json(struct json *json, const char *key, const char *name,
		   const struct raftfs_attr *attr);

/* Returns `path` as root on a node has to type it: quoted, and with the
 * directory of a remote client before it. The caller frees the result. */
char *cli_word_on_node(struct raftfs *fs, const char *path);

#endif
