/* A running daemon gives up files that it never opens and system calls that it
 * never makes. An attacker who controls it can use only the rest.
 *
 * Both are promises to the kernel that cannot be taken back. Where the kernel
 * knows one of them not, one line says so and the daemon goes on; the same
 * where there is code in the process that nobody made a list for: sanitizers,
 * or a library of LD_PRELOAD.
 */
#ifndef RAFTFS_COMMON_OS_CONFINE_H
#define RAFTFS_COMMON_OS_CONFINE_H

#include <stddef.h>
#include <stdint.h>

/* From now on only what lies below these directories can be made, changed and
 * opened, and what lies below /dev, /etc, /proc and /sys be read; descriptors
 * that are open stay. A directory that is not there is made.
 *
 *   dirs  ended by NULL
 *
 * By Landlock, hence for this thread and those it starts later: call it before
 * there are others. Needs no_new_privs (process_harden()). */
void confine_files(const char *const *dirs);

/* From now on, in every thread, only these system calls; any other fails with
 * EPERM. execve(2), ptrace(2) and others that no daemon needs end the process.
 * socket(2) is limited to unix, IPv4 and IPv6, and no memory can be made
 * executable. A call that is newer than libseccomp fails with ENOSYS.
 *
 *   calls  families of syscalls.h ("@stat") and single calls, ended by NULL;
 *          those of syscalls_basic are added
 *
 * By seccomp. Needs no_new_privs. */
void confine_calls(const char *const *calls);

/* The limits in force, for the status: "35 system calls; files by landlock 7".
 * It also names parts that are off. Never NULL. */
const char *confine_text(void);

#endif
