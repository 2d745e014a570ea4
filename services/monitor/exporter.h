/* Serves /metrics on a host that runs only timesyncd, without a supervisor. */
#ifndef RAFTFS_SERVICES_MONITOR_EXPORTER_H
#define RAFTFS_SERVICES_MONITOR_EXPORTER_H

/* Serves until a signal ends the process. If the server cannot start, logs the
 * reason and returns an exit status. */
int exporter_run(const char *config_path);

#endif
