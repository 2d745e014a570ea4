/* The table of commands: name, function, how to call it. */
#ifndef RAFTFS_CLIENT_CLI_USAGE_H
#define RAFTFS_CLIENT_CLI_USAGE_H

#include <stdio.h>

struct cli;

/* One command: its own arguments from argv[0] (its name) on. */
typedef int cli_command(struct cli *cli, int argc, char **argv);

cli_command command_mute, command_unmute, command_probes;
cli_command command_put, command_get, command_cat, command_ls, command_stat,
	command_mkdir, command_rm, command_mv, command_cp, command_ln,
	command_df, command_lock, command_watch, command_status, command_clock,
	command_members, command_leader, command_log, command_metrics,
	command_top, command_keygen, command_cluster, command_config,
	command_backup, command_restore, command_quota, command_snapshot;

struct usage_command {
	const char *name;
	cli_command *run;
	const char *operands;
	const char *purpose;
};

/* NULL when there is none of that name. */
const struct usage_command *usage_find(const char *name);

/* One command's lines, or with NULL all of them. */
void usage_print(const char *name, FILE *out);

#endif
