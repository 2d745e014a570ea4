/* Sends pages, the link and the configuration to the daemons. */
#ifndef RAFTFS_SUPERVISOR_HANDOUTS_H
#define RAFTFS_SUPERVISOR_HANDOUTS_H

#include "supervisor/supervisor.h"

/* Call it for a child that has just started. It makes the pages and links that
 * the child's start renews. It sends the child its first batch of handouts,
 * which ends with HANDOUT_START. Then it sends the new pages and links to the
 * other children that use them. Returns IO (logged) if a page could not be
 * made; the child should then not go on. */
RFS_MUST_USE enum rfs_err handouts_start(struct supervisor *supervisor,
					 enum order_child which);

/* Sends timesyncd the map of TCP round trips, if the probes run. */
void handouts_paths(struct supervisor *supervisor);

/* Sends this node's state to the daemons that report it to other nodes. Errors
 * are logged. */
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
