/* /metrics for a host that runs only timesyncd, and so has no supervisor. */
#ifndef RAFTFS_SERVICES_MONITOR_EXPORTER_H
#define RAFTFS_SERVICES_MONITOR_EXPORTER_H

/* Serves until a signal ends the process. Returns an exit status if it does not
 * start; the reason is logged. */
int exporter_run(const char *config_path);

#endif
