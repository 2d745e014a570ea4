/* The life of a raftfs-objectd that serves. Both return the exit status. */
#ifndef RAFTFS_SERVICES_OBJECTD_LOOP_H
#define RAFTFS_SERVICES_OBJECTD_LOOP_H

#include "common/config/config.h"

/* On run_dir's socket, until the supervisor ends it. */
int loop_serve_node(void);

/* On one connected socket, until it closes. */
int loop_serve_socket(const struct config *config, int fd);

#endif
