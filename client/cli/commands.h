/* Finds the function of a command by its name. */
#ifndef RAFTFS_CLIENT_CLI_COMMANDS_H
#define RAFTFS_CLIENT_CLI_COMMANDS_H

#include "client/cli/cli.h"

/* Returns NULL if there is no command of that name. */
cli_command *commands_find(const char *name);

enum cli_reading commands_reading(const char *name);

#endif
