/* Runs a job: the command of `raftfs lock`, with all processes that it starts.
 * All of them are killed before the lock's session can expire (F22).
 *
 *	raftfs lock -- socket --> guard ---> command ---> its children
 *
 * The guard is a process of its own, so it also works when raftfs is killed or
 * stopped. raftfs tells the guard until when the lock is certainly held, and
 * the guard ends the job before that time: by SIGTERM, then by SIGKILL. As a
 * subreaper it finds processes that have left their parent or process group.
 * The job stays in the caller's group, so it keeps the terminal.
 *
 * A pause of the virtual machine may use up the time. The guard then stops the
 * job, until raftfs has heard from the cluster whether the lock is still held.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_JOB_H
#define RAFTFS_CLIENT_CLI_FILES_JOB_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* When the guard, the process that supervises the job, sends it SIGTERM and
 * SIGKILL. Both are times of clock_boot_ns(). */
struct job_limits {
	int64_t term_boot_ns;
	int64_t kill_boot_ns;
	/* Raw time just before the limits were computed. 0 if they do not hold,
	 * because the session is in doubt after a pause. */
	int64_t asof_raw_ns;
};

struct job {
	pid_t guard;
	int fd; /* socket to `guard`, the process that supervises the job */
};

enum job_state {
	JOB_RUNS,
	JOB_ENDED,
	/* The job was killed at its time limits, because its lock could have
	 * expired. */
	JOB_EXPIRED,
};

/* Starts the command under a supervising process, the guard. Returns false and
 * sets errno on failure. */
bool job_start(struct job *job, char **command, struct job_limits limits);

/* Sends new time limits to the process that supervises the job. A signal_number
 * other than 0 is passed on to the command. */
void job_tell(struct job *job, struct job_limits limits, int signal_number);

/* Waits at most wait_ms for the job to end. *status gets the command's status,
 * as from wait(2). A command that exits by itself may leave processes behind;
 * after a signal, no process is left. */
enum job_state job_wait(struct job *job, int wait_ms, int *status);

#endif
