/* The main loop of raftfs-grpc, with reloads and shutdown. */
#ifndef RAFTFS_SERVICES_GRPC_SERVER_H
#define RAFTFS_SERVICES_GRPC_SERVER_H

#include "common/config/config.h"
#include "proto/supervised.h"

/* Serves until SIGTERM or SIGINT, or until the supervisor is gone. Then waits
 * for the accepted calls to end.
 *
 *   config      already read and checked; grpc.port is not 0
 *   supervised  the link on which new configurations arrive. If it is NULL,
 *               there is no supervisor, and SIGHUP reads config->path again
 *
 * In both cases, certificates are read again at each reload. Returns the
 * process's exit status. Call it only once in a process.
 */
int server_run(const struct config *config, struct supervised *supervised);

#endif
