/* Collects processes of this machine into small sets, signals them and waits
 * for them. The processes need not be children of the caller. */
#ifndef RAFTFS_CLIENT_CLI_ADMIN_PROCESSES_H
#define RAFTFS_CLIENT_CLI_ADMIN_PROCESSES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define PROCESSES_MAX 32

/* States of a thread, as in proc_pid_stat(5). */
#define PROCESSES_ENDED	 "ZX"
#define PROCESSES_PAUSED "ZXTt"

struct processes {
	pid_t pid[PROCESSES_MAX];
	size_t count;
};

struct process {
	/* The state letter of proc_pid_stat(5); 'X' if there is no such
	 * process. */
	char state;
	pid_t parent;
	pid_t session;
};

struct process processes_read(pid_t pid);
bool processes_is_program(pid_t pid, const char *program);

/* These ignore pids below 2, and add nothing to a full set.
 * processes_add_family() adds the children first, and then their parent. */
void processes_add(struct processes *processes, pid_t pid);
void processes_add_family(struct processes *processes, pid_t parent);
void processes_add_session(struct processes *processes, pid_t session);

/* Signals the processes in the order of the set. Returns how many got the
 * signal. */
int processes_signal(const struct processes *processes, int signal);

/* Waits until all threads of all processes are in one of `states`; returns
 * false after limit_ns. A process that reaches such a state leaves the set,
 * because its pid may be reused. */
bool processes_wait(struct processes *processes, const char *states,
		    int64_t limit_ns);

#endif
