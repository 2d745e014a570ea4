/* Reloads the configuration: the supervisor checks the file, and passes it to
 * the daemons.
 *
 * The services (objectd, grpc, monitor) bind ports and read files, so they may
 * fail to apply a valid configuration. The answer to --reload therefore waits
 * until each service has reported its outcome (supervised_tell_applied()), or
 * has died. */
#ifndef RAFTFS_SUPERVISOR_RELOAD_H
#define RAFTFS_SUPERVISOR_RELOAD_H

#include "supervisor/supervisor.h"

/* After this call, SIGHUP starts a reload. */
void reload_watch(struct supervisor *supervisor);

/* Call it for each sd_notify message of a child. It notes whether the child has
 * applied the reloaded configuration. */
void reload_hear(struct child *child, const struct notify *notify);

#endif
