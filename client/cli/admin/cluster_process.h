/* The processes of a node on this machine: start, find, signal.
 *
 * A signal takes effect later than kill(2) returns, and daemons stop later than
 * their supervisor dies. These functions wait for both, so that the caller may
 * then move the node's files.
 */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_CLUSTER_PROCESS_H
#define RAFTFS_CLIENT_CLI_ADMIN_CLUSTER_PROCESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/config/config.h"

/* The pid of the node's supervisor if it runs: its pid file is locked by it
 * and the process is a raftfs-supervisor; else 0. */
pid_t cluster_process_find(const struct config *config);

/* Fails, with the reason said, if cluster_process_find() may be wrong: the pid
 * file cannot be read, or another supervisor has locked data_dir. */
int cluster_process_check(const struct config *config);

/* The pid of "supervisor", or of the daemon raftfs-NAME, even if paused; else
 * 0. */
pid_t cluster_process_daemon(const struct config *config, const char *name);

/* Start the supervisor, detached, output appended to DIR/nX/log. Returns its
 * pid, or -1 with the reason said. */
pid_t cluster_process_start(const struct config *config);

/* Whether the supervisor runs, or a daemon that has outlived it uses data_dir.
 */
bool cluster_process_any(const struct config *config);

/* SIGTERM, wait at most limit_ns, then SIGKILL to what is left of the node.
 * True when it went by itself (or did not run). begin_stop() does not wait. */
bool cluster_process_stop(const struct config *config, int64_t limit_ns);
void cluster_process_begin_stop(const struct config *config);

/* SIGKILL to one process. Its children get limit_ns to end, and then SIGKILL.
 * Returns 0 or an errno; ETIMEDOUT: a process hangs in the kernel. */
int cluster_process_kill(pid_t pid, int64_t limit_ns);

/* SIGSTOP to the supervisor and then its children; *count processes got it.
 * False if one of them hangs in the kernel for limit_ns. */
bool cluster_process_pause(pid_t supervisor, int64_t limit_ns, int *count);

/* SIGCONT to the children and then the supervisor. Returns how many got it. */
int cluster_process_resume(pid_t supervisor);

/* The path of a daemon's program in this build directory or installation. If it
 * is in neither, the name alone, for a search in PATH. */
void cluster_process_program(const char *name, char *path, size_t size);

/* The path of DIR/nX/log. Static buffer, one thread. */
const char *cluster_process_log(const struct config *config);

#endif
