/* The main loop of raftfs-monitor. It decides when to ask the daemons for their
 * status, and which documents to serve. */
#ifndef RAFTFS_SERVICES_MONITOR_MONITOR_H
#define RAFTFS_SERVICES_MONITOR_MONITOR_H

/* Runs as a child of the supervisor until the supervisor orders a stop, and
 * returns the exit status. Another thread may still be asking the daemons for
 * their status, so the caller must end the process with _exit(). */
int monitor_run(void);

#endif
