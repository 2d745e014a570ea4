/* SIGHUP with an answer: whether the configuration is in force.
 *
 * A process that sends SIGHUP by sigqueue(3) gets the answer as a signal. It
 * needs only the supervisor's pid. The control socket would not do: its path is
 * in the configuration file, which may be the one that has errors.
 */
#ifndef RAFTFS_SUPERVISOR_HANGUP_H
#define RAFTFS_SUPERVISOR_HANGUP_H

#include <stdbool.h>
#include <sys/types.h>

/* The numbers are sent, also by a supervisor of an earlier release. */
enum hangup_outcome {
	HANGUP_REFUSED,
	HANGUP_APPLIED,
	HANGUP_RAFT_DEFERRED,
	HANGUP_OBJECTS_FAILED,
	HANGUP_GRPC_FAILED,
	HANGUP_METRICS_FAILED,
};

/* Block SIGHUP, and return a descriptor that receives it. -1: logged. */
int hangup_open(void);

/* False: no signal is pending. *asker is 0 if the sender wants no answer. */
bool hangup_receive(int fd, pid_t *asker);
void hangup_answer(pid_t asker, enum hangup_outcome outcome);

/* The other end: wait for the answer of that supervisor, at most a minute.
 * False: the reason was printed. */
bool hangup_ask(pid_t supervisor);

#endif
