/* Advice that the user can paste into a shell. */
#ifndef RAFTFS_COMMON_OUTPUT_HINT_H
#define RAFTFS_COMMON_OUTPUT_HINT_H

/* hint_print() prints a text, and replaces "raftfs " by the way in which the
 * user can call this program: by its path if it is not found in PATH. argv0 is
 * borrowed for ever. */
void hint_set_program(const char *argv0);
void hint_print(const char *text);
const char *hint_program(void);

#endif
