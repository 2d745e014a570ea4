/* The sandboxes of the two processes of raftfs-grpc: the server, and the
 * keeper, which reads files for the server. Each function allows the files and
 * system calls that its process needs, and forbids all others
 * (common/os/confine.h). */
#ifndef RAFTFS_SERVICES_GRPC_CALLS_H
#define RAFTFS_SERVICES_GRPC_CALLS_H

#include <stdbool.h>

#include "common/config/config.h"

/* `alone` is true if no supervisor has started the process. */
void calls_confine_server(const struct config *config, bool alone);
void calls_confine_keeper(void);

#endif
