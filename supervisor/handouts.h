/* Sends pages, the link and the configuration to the daemons. */
#ifndef RAFTFS_SUPERVISOR_HANDOUTS_H
#define RAFTFS_SUPERVISOR_HANDOUTS_H

#include "supervisor/supervisor.h"

/* To a child just started: make new what its start makes new, hand it its
 * first batch, ending in HANDOUT_START, then the siblings their share of what
 * is new. IO (logged): a page could not be made; the child should not go on. */
RFS_MUST_USE enum rfs_err handouts_start(struct supervisor *supervisor,
					 enum order_child which);

/* TCP's round trips, to timesyncd, once the probes count. */
void handouts_paths(struct supervisor *supervisor);

/* This node's state, to the daemons that report it to other nodes. Errors are
 * logged. */
void handouts_status(struct supervisor *supervisor);

/* The configuration again, to all who run or to one. */
void handouts_config(struct supervisor *supervisor);
void handouts_config_to(struct child *child);

/* Our standard error, to all who run. */
void handouts_log(struct supervisor *supervisor);

/* The VMClock device, once it exists: the sandboxes of those who run hide it.
 */
void handouts_vmclock(struct supervisor *supervisor);

/* Put the effective configuration into a new sealed memfd. -1: logged. */
int handouts_make_config(const struct config *config);

/* The addresses of host names, unless the child has the present ones. */
void handouts_names(struct child *child);

#endif
