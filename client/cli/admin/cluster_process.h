/* Starts, finds and signals the processes of a node on this machine.
 *
 * A signal takes effect some time after kill(2) returns, and daemons end some
 * time after their supervisor. These functions wait for both, so that the
 * caller may then move the node's files.
 */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_CLUSTER_PROCESS_H
#define RAFTFS_CLIENT_CLI_ADMIN_CLUSTER_PROCESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/config/config.h"

/* Returns the pid of the node's supervisor, or 0 if it does not run. The
 * process must hold the lock of the pid file and be a raftfs-supervisor. */
pid_t cluster_process_find(const struct config *config);

/* Fails, with a message, if cluster_process_find() may be wrong: the pid file
 * cannot be read, or another supervisor has locked data_dir. */
int cluster_process_check(const struct config *config);

/* Returns the pid of the daemon raftfs-NAME (name may be "supervisor"), even if
 * it is paused; 0 if it does not run. */
pid_t cluster_process_daemon(const struct config *config, const char *name);

/* Start the supervisor, detached, output appended to DIR/nX/log. Returns its
 * pid, or -1 after printing the reason. */
pid_t cluster_process_start(const struct config *config);

/* Returns true if the node's supervisor runs, or if a daemon that has outlived
 * the supervisor still uses data_dir. */
bool cluster_process_any(const struct config *config);

/* Sends SIGTERM, waits at most limit_ns, and then sends SIGKILL to the node's
 * remaining processes. Returns true if no SIGKILL was needed.
 * cluster_process_begin_stop() does not wait. */
bool cluster_process_stop(const struct config *config, int64_t limit_ns);
void cluster_process_begin_stop(const struct config *config);

/* Sends SIGKILL to one process. Its children get limit_ns to end by themselves,
 * and are then killed too. Returns 0 or an errno; ETIMEDOUT means that a
 * process hangs in the kernel. */
int cluster_process_kill(pid_t pid, int64_t limit_ns);

/* Sends SIGSTOP to the supervisor and then to its children, and sets *count to
 * the number of these processes. Returns false if one of them hangs in the
 * kernel for limit_ns. */
bool cluster_process_pause(pid_t supervisor, int64_t limit_ns, int *count);

/* Sends SIGCONT to the supervisor's children, and then to the supervisor.
 * Returns how many processes got the signal. */
int cluster_process_resume(pid_t supervisor);

/* Stores in `path` where the program `name` is, in this build directory or
 * installation. If it is in neither, stores the name alone, for a search in
 * PATH. */
void cluster_process_program(const char *name, char *path, size_t size);

/* Returns the path DIR/nX/log in a static buffer. Not thread-safe. */
const char *cluster_process_log(const struct config *config);

#endif
