/* Describes a command of the log in one line. */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_LOG_FORMAT_H
#define RAFTFS_CLIENT_CLI_ADMIN_LOG_FORMAT_H

#include "storaged/core/command.h"

/* Size of a description: room for two file names with every byte escaped. */
#define LOG_FORMAT_BYTES 2400

/* Describes a command in `text`, and returns `text`: 'create "a" in 1, mode
 * 0644, owner 0:0'. The log does not say whether the command succeeded, because
 * that was decided when it was applied. Names are quoted; bytes that are not
 * printable ASCII appear as \xNN. */
const char *log_format_command(const struct command *command,
			       char text[LOG_FORMAT_BYTES]);

#endif
