/* Runs work that may hang on a mount in a child process, so that no thread of
 * the driver can hang. The child has none of the driver's descriptors, and may
 * only call functions that are async-signal-safe. Any thread. */
#ifndef RAFTFS_SERVICES_VOLUME_CHILD_H
#define RAFTFS_SERVICES_VOLUME_CHILD_H

#include <stdbool.h>
#include <stdint.h>

#define CHILD_LATE (-1)

struct child {
	int (*run)(void *ctx); /* returns the exit status */
	void *ctx;
	int64_t limit_ns;
	/* if true, the child is not killed when limit_ns has passed */
	bool goes_on;
	/* If true, the child moves out of the driver's cgroups, so that it can
	 * outlive the driver (host.h). */
	bool leaves;
	char output[512]; /* a result: the start of its stdout and stderr */
};

/* Returns the child's exit status, or CHILD_LATE if it has not ended within
 * limit_ns. Returns an errno value if no child could be started. */
int child_run(struct child *child);

/* A function for child.run that executes a program. `ctx` is the program's
 * argument vector. */
int child_exec(void *ctx);

#endif
