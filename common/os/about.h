/* --help and --version, the same in every daemon. */
#ifndef RAFTFS_COMMON_OS_ABOUT_H
#define RAFTFS_COMMON_OS_ABOUT_H

#include <stdbool.h>

/* Print the usage for -h or --help, or the version for -V or --version, to
 * standard output. Returns true if it printed either; the caller then exits
 * with 0. */
bool about_print(int argc, char **argv, const char *program, const char *usage);

#endif
