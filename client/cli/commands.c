/* The table of commands. Their help texts are in usage.c, which every command
 * calls. */
#include "client/cli/commands.h"

#include <string.h>

static const struct {
	const char *name;
	cli_command *run;
	enum cli_reading reading;
} commands[] = {
	{"put", command_put, CLI_READS_FILES},
	{"get", command_get, CLI_READS_FILES},
	{"cat", command_cat, CLI_READS_FILES},
	{"ls", command_ls, CLI_READS_FILES},
	{"stat", command_stat, CLI_READS_FILES},
	{"mkdir", command_mkdir, CLI_READS_FILES},
	{"rm", command_rm, CLI_REMOVES},
	{"mv", command_mv, CLI_READS_FILES},
	{"cp", command_cp, CLI_READS_FILES},
	{"ln", command_ln, CLI_READS_FILES},
	{"df", command_df, CLI_ADMINISTERS},
	{"du", command_du, CLI_READS_FILES},
	{"history", command_history, CLI_READS_FILES},
	{"chmod", command_chmod, CLI_READS_FILES},
	{"chown", command_chown, CLI_READS_FILES},
	{"quota", command_quota, CLI_ADMINISTERS},
	{"watch", command_watch, CLI_READS_FILES},
	{"lock", command_lock, CLI_READS_FILES},
	{"snapshot", command_snapshot, CLI_ADMINISTERS},
	{"undelete", command_undelete, CLI_READS_FILES},
	{"backup", command_backup, CLI_ADMINISTERS},
	{"restore", command_restore, CLI_READS_FILES},
	{"status", command_status, CLI_ADMINISTERS},
	{"alarm", command_alarm, CLI_ADMINISTERS},
	{"mute", command_mute, CLI_ADMINISTERS},
	{"unmute", command_unmute, CLI_ADMINISTERS},
	{"clock", command_clock, CLI_ADMINISTERS},
	{"members", command_members, CLI_ADMINISTERS},
	{"leader", command_leader, CLI_ADMINISTERS},
	{"log", command_log, CLI_ADMINISTERS},
	{"top", command_top, CLI_ADMINISTERS},
	{"metrics", command_metrics, CLI_ADMINISTERS},
	{"keygen", command_keygen, CLI_ADMINISTERS},
	{"cluster", command_cluster, CLI_ADMINISTERS},
	{"probes", command_probes, CLI_ADMINISTERS},
	{"config", command_config, CLI_ADMINISTERS},
	{"init", command_init, CLI_ADMINISTERS},
	{"join", command_join, CLI_ADMINISTERS},
	{"invite", command_invite, CLI_ADMINISTERS},
	{"client", command_client, CLI_ADMINISTERS},
	{"objects", command_objects, CLI_ADMINISTERS},
	{"scrub", command_scrub, CLI_ADMINISTERS},
	{"leave", command_leave, CLI_ADMINISTERS},
	{"rekey", command_rekey, CLI_ADMINISTERS},
	{"locks", command_locks, CLI_ADMINISTERS},
	{"sessions", command_sessions, CLI_ADMINISTERS},
};

cli_command *commands_find(const char *name)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		if (strcmp(commands[i].name, name) == 0)
			return commands[i].run;
	return NULL;
}

enum cli_reading commands_reading(const char *name)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		if (strcmp(commands[i].name, name) == 0)
			return commands[i].reading;
	return CLI_ADMINISTERS;
}
