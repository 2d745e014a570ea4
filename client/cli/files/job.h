/* The command of raftfs lock, with all processes that it starts (rule F22).
 *
 *	raftfs lock -- socket --> guard ---> command ---> its children
 *
 * The guard is a process of its own, so it also works when raftfs is killed or
 * stopped. It hears from raftfs until when the lock is certain, and ends
 * the job before that time: by SIGTERM, then by SIGKILL. As a subreaper it
 * finds processes that have left their parent or process group. The job stays
 * in the caller's group, so it keeps the terminal.
 */
#ifndef RAFTFS_CLIENT_CLI_FILES_JOB_H
#define RAFTFS_CLIENT_CLI_FILES_JOB_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

/* Times of clock_boot_ns(). */
struct job_limits {
	int64_t term_boot_ns;
	int64_t kill_boot_ns;
};

struct job {
	pid_t guard;
	int fd; /* to the guard, and back */
};

enum job_state {
	JOB_RUNS,
	JOB_ENDED,
	JOB_EXPIRED, /* the guard has ended it because of its limits */
};

/* False: errno says why. */
bool job_start(struct job *job, char **command, struct job_limits limits);

/* New limits; signal_number is 0, or is passed on to the command. */
void job_tell(struct job *job, struct job_limits limits, int signal_number);

/* Waits at most so long for the end. *status: of the command, as of wait(2).
 * A command that exits by itself may leave processes behind; after a signal
 * none is left. */
enum job_state job_wait(struct job *job, int wait_ms, int *status);

#endif
