/* The list of all commands, and suggestions for a word that is not a
 * command. */
#ifndef RAFTFS_CLIENT_CLI_OVERVIEW_H
#define RAFTFS_CLIENT_CLI_OVERVIEW_H

#include <stdio.h>

/* Prints the text of `raftfs --help`. */
void overview_list(FILE *out);

/* For a word that is not a command, returns the command that the user may have
 * meant, without the leading "raftfs". Returns NULL if there is no suggestion.
 */
const char *overview_suggest(const char *word);

/* Prints the subcommand that a mistyped word is nearest to, if there is one. */
void overview_suggest_verb(const char *command, const char *word, FILE *out);

#endif
