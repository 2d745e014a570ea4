/* The help texts of the commands. */
#ifndef RAFTFS_CLIENT_CLI_USAGE_H
#define RAFTFS_CLIENT_CLI_USAGE_H

#include <stdbool.h>
#include <stdio.h>

#define USAGE_COLUMNS 79

struct usage_command {
	const char *name;
	const char *operands;
	const char *purpose;
	/* Lines of "TERM\tMEANING\n", for each option and subcommand. */
	const char *options;
	const char *examples; /* lines for a shell, each ended by \n */
};

/* NULL: there is no such command. */
const struct usage_command *usage_at(size_t index);
const struct usage_command *usage_find(const char *name);

/* Whether the command prints JSON with --json: its options explain that. */
bool usage_has_json(const struct usage_command *command);

/* Writes "TERM: MEANING" of a command's option, such as "-w"; or "". */
void usage_explain(const char *name, const char *option, char *text,
		   size_t bytes);

/* One command's synopsis, or with NULL that of the program. */
void usage_print(const char *name, FILE *out);

/* The same on stdout, and then the command's options and examples. */
void usage_help(const char *name);

/* With --json: the row of one command, or with NULL all rows. */
void usage_print_json(const char *name);

#endif
