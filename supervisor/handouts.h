/* Sends the daemons the file descriptors that they need ("handouts"):
 * shared-memory pages, the socket between raftd and storaged, and the
 * configuration. */
#ifndef RAFTFS_SUPERVISOR_HANDOUTS_H
#define RAFTFS_SUPERVISOR_HANDOUTS_H

#include "supervisor/supervisor.h"

/* Sends a child that has just started its first descriptors, followed by
 * HANDOUT_START. Shared pages and sockets that must be new at each start of
 * this child are made first. They are afterwards also sent to the other
 * children that use them. Returns IO (logged) if a page could not be made; the
 * child should then not go on. */
RFS_MUST_USE enum rfs_err handouts_start(struct supervisor *supervisor,
					 enum order_child which);

/* Sends timesyncd the eBPF map with the TCP round-trip times, if the eBPF
 * probes run. */
void handouts_paths(struct supervisor *supervisor);

/* Sends the supervisor's status to raftd and storaged, which report it to other
 * nodes. Errors are logged. */
void handouts_status(struct supervisor *supervisor);

/* Send the configuration again, to all running children or to one child. */
void handouts_config(struct supervisor *supervisor);
void handouts_config_to(struct child *child);

/* Sends the supervisor's standard error to all running children. */
void handouts_log(struct supervisor *supervisor);

/* Sends the VMClock device, once it exists. Running children cannot open it
 * themselves, because their sandboxes hide it. */
void handouts_vmclock(struct supervisor *supervisor);

/* Put the effective configuration into a new sealed memfd. On failure, logs the
 * reason and returns -1. */
int handouts_make_config(const struct config *config);

/* Sends the addresses of host names, unless the child already has the present
 * addresses. */
void handouts_names(struct child *child);

#endif
