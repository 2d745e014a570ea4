/* A reload: the supervisor checks the file, and passes it to the daemons.
 *
 * The services (objectd, grpc, monitor) bind ports and read files, so they may
 * fail to apply a sound configuration. The answer to --reload waits until each
 * has reported its outcome (supervised_tell_applied()), or has died. */
#ifndef RAFTFS_SUPERVISOR_RELOAD_H
#define RAFTFS_SUPERVISOR_RELOAD_H

#include "supervisor/supervisor.h"

/* From now on, SIGHUP reloads. */
void reload_watch(struct supervisor *supervisor);

/* Call it for each message of a child. */
void reload_hear(struct child *child, const struct notify *notify);

#endif
