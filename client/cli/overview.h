/* The list of all commands, and the answer to a word that is none. */
#ifndef RAFTFS_CLIENT_CLI_OVERVIEW_H
#define RAFTFS_CLIENT_CLI_OVERVIEW_H

#include <stdio.h>

/* The text of raftfs --help. */
void overview_print(FILE *out);

/* The command line that the word may stand for, after "raftfs"; or NULL. */
const char *overview_suggest(const char *word);

#endif
