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

/* Both return NULL if there is no such command. */
const struct usage_command *usage_at(size_t index);
const struct usage_command *usage_find(const char *name);

/* Returns true if the command prints JSON with --json, which its list of
 * options shows. */
bool usage_has_json(const struct usage_command *command);

/* Writes "TERM: MEANING" of a command's option, such as "-w"; or "". */
void usage_explain(const char *name, const char *option, char *text,
		   size_t bytes);

/* Prints one command's synopsis, or the program's if name is NULL. */
void usage_print(const char *name, FILE *out);

/* Prints the synopsis on stdout, and then the command's options and
 * examples. */
void usage_help(const char *name);

/* Prints one command's help as JSON, or that of all commands if name is
 * NULL. */
void usage_print_json(const char *name);

#endif
