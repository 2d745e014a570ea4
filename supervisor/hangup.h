/* Lets the sender of a SIGHUP learn whether the supervisor has put the reloaded
 * configuration in force.
 *
 * A process that sends SIGHUP by sigqueue(3) gets the answer as a signal. It
 * needs only the supervisor's pid. The control socket cannot be used for this,
 * because its path is in the configuration file, which may have errors.
 */
#ifndef RAFTFS_SUPERVISOR_HANGUP_H
#define RAFTFS_SUPERVISOR_HANGUP_H

#include <stdbool.h>
#include <sys/types.h>

/* These numbers are sent between processes, also by supervisors of earlier
 * releases, so they must not change. */
enum hangup_outcome {
	HANGUP_REFUSED,
	HANGUP_APPLIED,
	HANGUP_RAFT_DEFERRED,
	HANGUP_OBJECTS_FAILED,
	HANGUP_GRPC_FAILED,
	HANGUP_METRICS_FAILED,
};

/* Block SIGHUP, and return a descriptor that receives it. On failure, logs the
 * reason and returns -1. */
int hangup_open(void);

/* Reads one SIGHUP from `fd`, and returns false if none is pending. Sets *asker
 * to the sender's pid, or to 0 if the sender wants no answer. */
bool hangup_receive(int fd, pid_t *asker);
void hangup_answer(pid_t asker, enum hangup_outcome outcome);

/* The sender's side: sends SIGHUP to `supervisor`, and waits at most a minute
 * for the answer. On failure, prints the reason and returns false. */
bool hangup_ask(pid_t supervisor);

#endif
