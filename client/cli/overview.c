/* The commands in groups, with those of daily operation first. */
#include "client/cli/overview.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client/cli/usage.h"
#include "client/lib/raftfs.h"
#include "common/nearest.h"

#define GROUP_NAMES_MAX 16

static const struct group {
	const char *title;
	const char *names[GROUP_NAMES_MAX]; /* NULL ends them */
} groups[] = {
	{"Daily operation",
	 {"status", "top", "df", "history", "undelete", "snapshot", "backup",
	  "restore", "quota", "clock"}},
	{"Files",
	 {"put", "get", "cat", "ls", "stat", "du", "mkdir", "cp", "mv", "ln",
	  "rm", "chmod", "chown", "watch", "lock"}},
	{"Nodes and clients",
	 {"init", "invite", "join", "leave", "client", "members", "leader",
	  "rekey", "objects"}},
	{"Finding faults",
	 {"locks", "sessions", "log", "scrub", "alarm", "mute", "unmute",
	  "metrics", "probes"}},
	{"Configuration and trials", {"config", "keygen", "cluster"}},
	{NULL, {NULL}},
};

/* Words that other programs use. */
static const char *const synonyms[][2] = {
	{"list", "ls"},
	{"remove", "rm"},
	{"delete", "rm"},
	{"rmdir", "rm -r"},
	{"copy", "cp"},
	{"move", "mv"},
	{"rename", "mv"},
	{"health", "status"},
	{"alert", "alarm"},
	{"notify", "alarm"},
	{"nodes", "status nodes"},
	{"time", "clock"},
	{"fsck", "scrub"},
	{"verify", "backup verify"},
	{"version", "--version"},
	{"help", "help"},
};

static void print_json_commands(FILE *out)
{
	const struct usage_command *command;
	int column = fprintf(out, "  --json      for");

	for (size_t i = 0; (command = usage_at(i)) != NULL; i++) {
		if (!usage_has_json(command))
			continue;
		if (column + 1 + (int)strlen(command->name) > USAGE_COLUMNS)
			column = fprintf(out, "\n%13s", "") - 1;
		column += fprintf(out, " %s", command->name);
	}
	fputc('\n', out);
}

void overview_list(FILE *out)
{
	fputs("usage: raftfs [options] COMMAND ...\n", out);
	for (const struct group *group = groups; group->title; group++) {
		fprintf(out, "\n%s:\n", group->title);
		for (const char *const *name = group->names; *name; name++)
			fprintf(out, "  %-8s %s\n", *name,
				usage_find(*name)->purpose);
	}
	fputs("\nOptions:\n"
	      "  -s SOCKET   a node's files.sock (or several, with commas)\n"
	      "  -d DIR      a cluster made by \"raftfs cluster up\"\n"
	      "  -c CONF     a configuration; " RAFTFS_CONF " by default\n"
	      "  -t SECONDS  time limit of each request (30)\n"
	      "  --yes       ask nothing on a terminal\n",
	      out);
	print_json_commands(out);
	fputs("\n\"raftfs help COMMAND\" explains its options, with examples.\n"
	      "\nexit: 0 done, healthy; 1 failed, degraded; 2 usage; "
	      "3 no quorum; 4 cannot connect\n",
	      out);
}

const char *overview_suggest(const char *word)
{
	const size_t bytes = strlen(word);
	struct nearest nearest = nearest_to(word, (bytes + 2) / 4);
	const char *meant;

	for (const struct group *group = groups; group->title; group++) {
		for (const char *const *name = group->names; *name; name++) {
			if (bytes > 1 && strncasecmp(*name, word, bytes) == 0)
				return *name;
			nearest_offer(&nearest, *name);
		}
	}
	meant = nearest.word;
	for (size_t i = 0; i < sizeof(synonyms) / sizeof(synonyms[0]); i++) {
		nearest_offer(&nearest, synonyms[i][0]);
		if (nearest.word == synonyms[i][0])
			meant = synonyms[i][1];
	}
	return meant;
}

/* The words of a synopsis that begin in lower case are subcommands. */
void overview_suggest_verb(const char *command, const char *word, FILE *out)
{
	struct nearest nearest = nearest_to(word, (strlen(word) + 2) / 4);
	char *words = strdup(usage_find(command)->operands);

	for (char *rest = words; rest != NULL;) {
		const char *each = strsep(&rest, " []|\t\n");

		if (each[0] >= 'a' && each[0] <= 'z')
			nearest_offer(&nearest, each);
	}
	if (nearest.word != NULL && nearest.edits > 0)
		fprintf(out, "raftfs: is it \"raftfs %s %s\"?\n", command,
			nearest.word);
	free(words);
}
