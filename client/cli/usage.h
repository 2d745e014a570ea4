/* The help texts of the commands. */
#ifndef RAFTFS_CLIENT_CLI_USAGE_H
#define RAFTFS_CLIENT_CLI_USAGE_H

#include <stdio.h>

struct usage_command {
	const char *name;
	const char *operands;
	const char *purpose;
};

/* In the order of the help text. NULL: past the last one. */
const struct usage_command *usage_at(size_t index);

/* One command's lines, or with NULL all of them. */
void usage_print(const char *name, FILE *out);

#endif
