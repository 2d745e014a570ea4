/* Processor time, memory and name of another process, without allocation.
 * Name and memory come from /proc, which may hide a process (hidepid). */
#ifndef RAFTFS_COMMON_OS_PROCINFO_H
#define RAFTFS_COMMON_OS_PROCINFO_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

/* Returns the CPU time of all threads of the process, or -1 if it does not
 * exist. */
int64_t procinfo_cpu_ns(pid_t pid);

/* Returns true if a thread of the process is running or waits for a processor,
 * also because its cgroup has used up its CPU quota. Returns false if that is
 * not known. This call allocates memory. */
bool procinfo_is_busy(pid_t pid);

/* Returns 0 if unknown. */
uint64_t procinfo_resident_bytes(pid_t pid);

/* Gets the name that the process gives itself, which may have any bytes; "" if
 * unknown. */
void procinfo_name(pid_t pid, char *name, size_t size);

#endif
