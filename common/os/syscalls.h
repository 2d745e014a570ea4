/* Families of system calls, for seccomp filters. A family contains the calls
 * that do the same work, among which the C library chooses by its version and
 * by the architecture. So a program's list of allowed calls (its calls.c) names
 * the family, and not the one call that strace showed. */
#ifndef RAFTFS_COMMON_OS_SYSCALLS_H
#define RAFTFS_COMMON_OS_SYSCALLS_H

/* The calls of a family such as "@stat", on all architectures, ended by NULL.
 * Returns NULL if there is no such family. */
const char *const *syscalls_family(const char *name);

/* The families that every process has, ended by NULL. The C library uses them
 * by itself: for malloc(), locks, clocks, abort() and the life of a thread. */
extern const char *const syscalls_basic[];

#endif
