/* The table of commands. Their help texts are in usage.c, which every command
 * calls. */
#include "client/cli/commands.h"

#include <string.h>

static const struct {
	const char *name;
	cli_command *run;
} commands[] = {
	{"put", command_put},
	{"get", command_get},
	{"cat", command_cat},
	{"ls", command_ls},
	{"stat", command_stat},
	{"mkdir", command_mkdir},
	{"rm", command_rm},
	{"mv", command_mv},
	{"cp", command_cp},
	{"ln", command_ln},
	{"df", command_df},
	{"du", command_du},
	{"history", command_history},
	{"chmod", command_chmod},
	{"chown", command_chown},
	{"quota", command_quota},
	{"watch", command_watch},
	{"lock", command_lock},
	{"snapshot", command_snapshot},
	{"undelete", command_undelete},
	{"backup", command_backup},
	{"restore", command_restore},
	{"status", command_status},
	{"mute", command_mute},
	{"unmute", command_unmute},
	{"clock", command_clock},
	{"members", command_members},
	{"leader", command_leader},
	{"log", command_log},
	{"top", command_top},
	{"metrics", command_metrics},
	{"keygen", command_keygen},
	{"cluster", command_cluster},
	{"probes", command_probes},
	{"config", command_config},
	{"init", command_init},
	{"join", command_join},
	{"invite", command_invite},
	{"client", command_client},
	{"objects", command_objects},
	{"scrub", command_scrub},
	{"leave", command_leave},
	{"rekey", command_rekey},
	{"locks", command_locks},
	{"sessions", command_sessions},
};

cli_command *commands_find(const char *name)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		if (strcmp(commands[i].name, name) == 0)
			return commands[i].run;
	return NULL;
}
