/* Advice that the user can paste into a shell. */
#ifndef RAFTFS_COMMON_OUTPUT_HINT_H
#define RAFTFS_COMMON_OUTPUT_HINT_H

/* hint_print() prints advice that contains commands. If this program is not
 * found in PATH, it replaces "raftfs " in the text by the program's path.
 * hint_set_program() supplies that path; argv0 must stay valid for ever. */
void hint_set_program(const char *argv0);
void hint_print(const char *text);
const char *hint_program(void);

#endif
