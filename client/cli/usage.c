/* The synopsis and purpose of each command. */
#include "client/cli/usage.h"

#include <string.h>

#include "client/lib/raftfs.h"

static const struct usage_command commands[] = {
	{"put", "[-r] LOCAL... PATH",
	 "copy files into the cluster; - is stdin"},
	{"get", "[-r] [--at WHEN] PATH... LOCAL",
	 "copy files out of the cluster; - is stdout"},
	{"cat", "[--at WHEN] PATH...", "write files to stdout"},
	{"ls", "[-al0] [--at WHEN] [PATH...]", "list directories"},
	{"stat", "[--at WHEN] PATH...", "show the attributes of files"},
	{"mkdir", "[-p] [-m MODE] PATH...", "make directories"},
	{"rm", "[-fr] PATH...", "remove names"},
	{"mv", "[-n] PATH... PATH", "rename, atomically"},
	{"cp", "[-r] PATH... PATH", "copy inside the cluster"},
	{"ln", "[-s] TARGET PATH", "make a link"},
	{"df", "[PATH]", "show free space; with a path, that of its quota"},
	{"quota",
	 "[list [DIR|user=NAME]]\n"
	 "	       set DIR|user=NAME [bytes=SIZE] [files=NUMBER]\n"
	 "	       clear DIR|user=NAME",
	 "limit the space and files of a directory or a user"},
	{"watch", "[--since POSITION] [--no-wait] [--json] PATH",
	 "print each change below a path, made through any node"},
	{"lock", "[-ns] [-w TIME] PATH COMMAND [ARG...]",
	 "run a command under a lock that holds in the whole cluster"},
	{"snapshot",
	 "[list] | create NAME | remove NAME...\n"
	 "	       restore [--keep] [--to NEW] [--] WHEN [PATH]\n"
	 "	       window [LENGTH [--step LENGTH] | off]\n"
	 "	       WHEN: a NAME, or a time in the window",
	 "keep earlier states of the tree, and bring files back"},
	{"backup",
	 "[--since EARLIER] FILE\n"
	 "	       verify FILE...",
	 "write all files of one instant to a tar archive; - is stdout"},
	{"restore", "[--into DIR] FILE...",
	 "restore a backup and its increments into a new cluster"},
	{"status",
	 "[raft] [--json] [--watch]\n"
	 "	       nodes | history",
	 "show health, and the next command when something is wrong"},
	{"mute", "[[--for TIME] CODE [NODE]]",
	 "let a known fault not count in status; list such mutes"},
	{"unmute", "CODE [NODE]", "let a fault count again"},
	{"clock",
	 "[--json] [--watch]\n"
	 "	       [tracking|sources|sourcestats|selectdata|tree]\n"
	 "	       wait [--bound TIME] [--timeout TIME]\n"
	 "	       history | plot [--svg FILE]",
	 "show cluster time: quality, bound, peers, history"},
	{"members",
	 "[--json]\n"
	 "	       add NAME [--learner] DESCRIPTION\n"
	 "	       replace OLD NAME DESCRIPTION\n"
	 "	       remove NAME | promote NAME | update NAME DESCRIPTION\n"
	 "	       [--no-wait] [--timeout TIME]\n"
	 "	       rescue [--give-up NAME,...]\n"
	 "	       DESCRIPTION: --config FILE, or [--id N] --address A\n"
	 "	       --raft-port P --storage-port P --time-port P --key KEY\n"
	 "	       (update: only those that change)",
	 "show the members and their progress; add, remove, replace"},
	{"leader", "[transfer [--force] NODE]",
	 "show the leader, or transfer leadership"},
	{"log", "[--since TIME] [--until TIME] [--follow]",
	 "show committed changes with their time and client"},
	{"top",
	 "[--batch] [--count N] [--interval TIME] [--sort COLUMN] [--json]",
	 "show live rates and latencies of nodes, daemons and clients"},
	{"metrics", "", "print metrics of this node's daemons for Prometheus"},
	{"keygen", "FILE", "make a node key; prints the line for raftfs.conf"},
	{"cluster",
	 "up [--nodes N] [--dir D] [--base-port P]\n"
	 "	       down|status [--dir D]\n"
	 "	       kill NODE [DAEMON] | pause|resume|restart NODE "
	 "[--dir D]\n"
	 "	       add [NODE] | remove NODE [--dir D]",
	 "run a cluster on this machine for trials and development"},
	{"probes", "[show|on|off]",
	 "draw what the eBPF probes measure, or switch the costly ones"},
	{"config", "check [FILE] | show [-u] [FILE] | diff FILE FILE",
	 "check a configuration, show it with all defaults, compare two"},
};

const struct usage_command *usage_at(size_t index)
{
	return index < sizeof(commands) / sizeof(commands[0]) ? &commands[index]
							      : NULL;
}

static const struct usage_command *usage_find(const char *name)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		if (strcmp(commands[i].name, name) == 0)
			return &commands[i];
	return NULL;
}

void usage_print(const char *name, FILE *out)
{
	if (name != NULL && usage_find(name) != NULL) {
		fprintf(out, "usage: raftfs [options] %s %s\n", name,
			usage_find(name)->operands);
		return;
	}
	fprintf(out,
		"usage: raftfs [-s SOCKET | -d DIR | -c CONF] [-t SECONDS] "
		"[--json] COMMAND ...\n\n"
		"  -s SOCKET   a node's files.sock (or several, with commas)\n"
		"  -d DIR      a cluster made by \"raftfs cluster up\"\n"
		"  -c CONF     a configuration; " RAFTFS_CONF " by default\n"
		"  -t SECONDS  time limit of each request (30)\n"
		"  --json      for status clock members leader log stat ls df "
		"top\n\n");
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		fprintf(out, "  %-8s %s\n", commands[i].name,
			commands[i].purpose);
	fprintf(out, "\nexit: 0 done, healthy; 1 failed, degraded; 2 usage; "
		     "3 no quorum; 4 cannot connect\n");
}
