/* The list of all commands, and suggestions for a word that is not a
 * command. */
#ifndef RAFTFS_CLIENT_CLI_OVERVIEW_H
#define RAFTFS_CLIENT_CLI_OVERVIEW_H

#include <stdio.h>

/* The text of raftfs --help. */
void overview_list(FILE *out);

/* The command line that the word may stand for, after "raftfs"; or NULL. */
const char *overview_suggest(const char *word);

/* Prints the subcommand that a mistyped word is nearest to, if there is one. */
void overview_suggest_verb(const char *command, const char *word, FILE *out);

#endif
