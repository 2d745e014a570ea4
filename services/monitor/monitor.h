/* The monitor's loop: when to survey the cluster, and what to serve. */
#ifndef RAFTFS_SERVICES_MONITOR_MONITOR_H
#define RAFTFS_SERVICES_MONITOR_MONITOR_H

/* Run as a child of the supervisor until it says stop; returns the exit status.
 * A survey may still run on its thread: end the process with _exit(). */
int monitor_run(void);

#endif
