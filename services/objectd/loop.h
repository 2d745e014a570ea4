/* The main loop of raftfs-objectd. Both functions return the exit status. */
#ifndef RAFTFS_SERVICES_OBJECTD_LOOP_H
#define RAFTFS_SERVICES_OBJECTD_LOOP_H

#include "common/config/config.h"

/* Serves the socket in run_dir, until the supervisor ends the process. */
int loop_serve_node(void);

/* Serves one connected socket, until that socket closes. */
int loop_serve_socket(const struct config *config, int fd);

#endif
