/* Runs the program that loads the eBPF probes. The probes only observe; the
 * node works the same without them. */
#ifndef RAFTFS_SUPERVISOR_PROBES_H
#define RAFTFS_SUPERVISOR_PROBES_H

#include "supervisor/supervisor.h"

/* Runs `raftfs-bpf -c CONFIG -g CGROUP`. CGROUP is the node's cgroup directory,
 * and each child must already be in its subdirectory. raftfs-bpf loads,
 * attaches and pins the probes, and exits. If it is absent or fails, one log
 * line says so. */
void probes_start(struct supervisor *supervisor);

/* The peers or their addresses have changed: load the probes again. */
void probes_follow_peers(struct supervisor *supervisor);

/* Call probes_stop() at an orderly stop. If the probes were ever started, it
 * removes their pins with `raftfs-bpf -c CONFIG -u`, and blocks for at most
 * PROBES_UNLOAD_MS. If the supervisor dies instead, the probes stay and go on
 * counting. */
#define PROBES_UNLOAD_MS 2000
void probes_stop(struct supervisor *supervisor);

#endif
