/* Checks of raftfs-supervisor -t beyond the configuration's text. */
#ifndef RAFTFS_SUPERVISOR_PRECHECK_H
#define RAFTFS_SUPERVISOR_PRECHECK_H

#include <stdbool.h>

#include "common/config/config.h"

/*
 * Returns true if a node with this configuration can start. It needs real keys,
 * a readable key file that belongs to this node, an existing user, and an
 * address and ports that can be bound (endpoint.h). Ports are not checked while
 * the node runs. Every fault is printed on stderr.
 *
 * With address_may_come, an address that this host lacks is printed but is not
 * a failure, because the host may still be booting.
 */
bool precheck(const struct config *config, bool address_may_come);

/* A part of precheck(): returns true if data_dir and run_dir can be written. */
bool precheck_dirs(const struct config *config);

/* Whether raftfs-grpc and raftfs-objectd, if they are on, accept their files.
 * Separate from precheck(), because a node starts without them. */
bool precheck_optional(const struct config *config);

#endif
