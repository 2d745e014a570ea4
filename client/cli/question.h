/* Asks the user to confirm a change that may not be what was meant.
 *
 * Only a person at a terminal is asked, so that scripts never stop at a
 * question.
 */
#ifndef RAFTFS_CLIENT_CLI_QUESTION_H
#define RAFTFS_CLIENT_CLI_QUESTION_H

#include "client/cli/cli.h"

/* Returns true if the command runs in the foreground of a terminal that is its
 * stdin and stderr, and has neither --yes nor --dry-run. */
bool question_is_possible(const struct cli *cli);

/* Prints "raftfs: TEXT [y/N] " and reads a line. Returns CLI_OK if the answer
 * is yes, or if no question is possible. Otherwise it prints a message and
 * returns CLI_FAILED. */
RFS_MUST_USE int question_ask(const struct cli *cli, const char *format, ...)
	__attribute__((format(printf, 2, 3)));

#endif
