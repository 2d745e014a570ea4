/* The first and last steps of every daemon: readiness, limits, privileges. */
#ifndef RAFTFS_COMMON_OS_PROCESS_H
#define RAFTFS_COMMON_OS_PROCESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/err.h"

/* Sends one sd_notify(3) datagram, such as "READY=1", to NOTIFY_SOCKET. Does
 * nothing if that variable is unset. The call does not block, so the datagram
 * is lost if the receiver's queue is full. The exception is READY=1, which is
 * sent only once: the call then waits for room, up to a second at a time. */
void process_notify(const char *state);

/* Forbids core dumps, which would have secrets, unless RAFTFS_DUMPABLE is set.
 * That lasts until execve(2), and also closes most of /proc/PID to processes
 * without CAP_SYS_PTRACE. */
void process_forbid_dumps(void);

/* Sets umask 077 and no_new_privs, takes stdin from /dev/null, ignores SIGPIPE,
 * and calls process_forbid_dumps(). */
void process_harden(void);

/* Switches permanently to `user`: all ids, no supplementary groups, no
 * capabilities. Also returns OK if user is empty or is the present user. The
 * errors DENIED and NOENT are logged. */
RFS_MUST_USE enum rfs_err process_become(const char *user);

/* Like process_become(), but keeps `capabilities` (bits 1 << CAP_...), also for
 * the program that is executed next. If the process lacks one of them, it logs
 * that and continues without it. */
RFS_MUST_USE enum rfs_err process_become_with(const char *user,
					      uint64_t capabilities);

/* Reduces this process's ambient capabilities, so that the program that it
 * executes next gets only `capabilities` (bits 1 << CAP_...). */
void process_hand_down(uint64_t capabilities);

/* Returns false if the text is not a possible process id. */
bool process_parse_pid(const char *text, pid_t *pid);

/* Asks the scheduler for short time slices for this thread, which does little
 * but urgent work. The thread then runs sooner, but gets no more CPU time
 * (Linux 6.12; older kernels ignore it). Needs no privilege, and never
 * fails. */
void process_wake_soon(void);

/* Gives a thread of this process priority over all ordinary threads, of any
 * session or control group, until it calls process_wake_soon(). Returns false
 * if RLIMIT_RTPRIO forbids it. */
bool process_go_first(pid_t thread);

/* Like mkdir -p. New directories get mode 0700, and their parents are synced.
 * The errors IO and NOSPC are logged with the path. */
RFS_MUST_USE enum rfs_err process_make_dir(const char *path);

#endif
