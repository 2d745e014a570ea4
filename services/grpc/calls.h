/* The files and system calls of the two processes of raftfs-grpc. Each function
 * gives up all others: see common/os/confine.h. */
#ifndef RAFTFS_SERVICES_GRPC_CALLS_H
#define RAFTFS_SERVICES_GRPC_CALLS_H

#include <stdbool.h>

#include "common/config/config.h"

/* alone: no supervisor has started it. */
void calls_confine_server(const struct config *config, bool alone);
void calls_confine_keeper(void);

#endif
