/* Asks the user before a change that can have two meanings.
 *
 * Only a person at a terminal is asked, so that scripts run as they always did.
 */
#ifndef RAFTFS_CLIENT_CLI_QUESTION_H
#define RAFTFS_CLIENT_CLI_QUESTION_H

#include "client/cli/cli.h"

/* The command runs in the foreground of the terminal that is its stdin and
 * stderr, without --yes and --dry-run. */
bool question_is_possible(const struct cli *cli);

/* Prints "raftfs: TEXT [y/N] " and reads a line. CLI_OK: the answer was yes, or
 * no question is possible. Otherwise CLI_FAILED, which is reported. */
RFS_MUST_USE int question_ask(const struct cli *cli, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
