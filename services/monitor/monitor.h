/* The monitor's loop: when to survey the cluster, and what to serve. */
#ifndef RAFTFS_SERVICES_MONITOR_MONITOR_H
#define RAFTFS_SERVICES_MONITOR_MONITOR_H

/* Runs as a child of the supervisor until the supervisor orders a stop, and
 * returns the exit status. A survey may still be running on its thread, so the
 * caller must end the process with _exit(). */
int monitor_run(void);

#endif
