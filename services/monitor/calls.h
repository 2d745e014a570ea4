/* The system calls that the monitor needs once it runs. */
#ifndef RAFTFS_SERVICES_MONITOR_CALLS_H
#define RAFTFS_SERVICES_MONITOR_CALLS_H

/* Forbids all other system calls: see confine_calls(). */
void calls_confine_monitor(void);

#endif
