/* raftfs-grpc at work: the loop, reloads, the end. */
#ifndef RAFTFS_SERVICES_GRPC_SERVER_H
#define RAFTFS_SERVICES_GRPC_SERVER_H

#include "common/config/config.h"
#include "proto/supervised.h"

/* Serve until TERM or INT, or until the supervisor is gone; then let the calls
 * end that were taken.
 *
 *   config      read and checked, grpc.port is not 0
 *   supervised  sends new configurations; NULL: alone, SIGHUP reads
 *		 config->path again
 *
 * Either way certificates are read again at each reload. Returns the process's
 * exit status. Once per process. */
int server_run(const struct config *config, struct supervised *supervised);

#endif
