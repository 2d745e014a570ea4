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

struct cli {
	const char *where; /* -s, -d or -c; NULL: the default */
	const char *at;	   /* --at, for commands with the letter '@'; or NULL */
	bool json;
	bool is_dry;	  /* --dry-run, for commands with the letter '%' */
	bool watch;	  /* the output is repeated */
	bool assumes_yes; /* --yes */
	int64_t timeout_ns;
	bool has_timeout;  /* by -t */
	struct raftfs *fs; /* after cli_open() */
	struct raftfs_who who;
};

/* One command: its own arguments from argv[0] (its name) on. */
typedef int cli_command(struct cli *cli, int argc, char **argv);

cli_command command_history;
cli_command command_du, command_chmod, command_chown;
cli_command command_init, command_join, command_invite, command_client;
cli_command command_undelete;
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

/* For --json. */
void cli_use_json(struct cli *cli);

/* Connect, once. CLI_OK, or the exit code after the reason was printed. */
RFS_MUST_USE int cli_open(struct cli *cli);

/* Call it before each change. True: this is a dry run, so the change is printed
 * instead. The actions are "create", "replace", "change" and "remove". */
bool cli_skips(const struct cli *cli, const char *action, const char *name);

/* Whether a request has run into its time limit; then status_if_no_quorum()
 * knows more. */
bool cli_has_timed_out(void);

/* "raftfs: PATH: text (reason)" on stderr; returns the exit code for err. The
 * reason is this thread's last raftfs_reason(). Any thread. */
int cli_fail(const char *path, enum rfs_err err);

#define CLI_UNSENT_BYTES 160u /* for the hosts of inquiry_warn_of_unsent() */

/* As cli_fail(), for a failed system call; errno is read. Returns CLI_FAILED.
 */
int cli_fail_errno(const char *path);

/* "raftfs: text" on stderr, then how to call it. Returns CLI_USAGE. */
int cli_usage(const char *command, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

/* The worse of two exit codes: the first that is not CLI_OK. */
static inline int cli_worst(int a, int b)
{
	return a != CLI_OK ? a : b;
}

/* Takes one option of a command; false: its value is wrong. */
typedef bool cli_take(void *ctx, int letter, const char *value);

/* A command's own options: letters as for getopt(3), plus --json, --yes and
 * -h, and -R beside -r.
 * Calls `take` for each letter; false from it, or a wrong option, is a usage
 * error (said). Leaves the operands in *argc, *argv. */
RFS_MUST_USE int cli_options(struct cli *cli, int *argc, char ***argv,
			     const char *letters, cli_take *take, void *ctx);

/* The value of "help" in the table of a command whose -h means something else.
 */
#define CLI_HELP 256

/* The same with a table of long options for getopt_long(3), to which --json is
 * added as 'j'. '@' is --at, and the option named "help" prints the help. The
 * result is -1 then, which main() turns into CLI_OK. */
RFS_MUST_USE int cli_long_options(struct cli *cli, const char *command,
				  int *argc, char ***argv, const char *letters,
				  const struct option *own, cli_take *take,
				  void *ctx);

/* For cli_options() of a command with one letter that takes no value: ctx is a
 * bool, set when it is given. */
bool cli_flag(void *ctx, int letter, const char *value);

/* Like cli_fail(), after an error of handle.h. */
int cli_fail_handle(const char *path, enum rfs_err err);

/* One object: the name under `key`, then every attribute. */
void cli_attr_json(struct json *json, const char *key, const char *name,
		   const struct raftfs_attr *attr);

#endif
