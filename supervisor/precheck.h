/* Checks of raftfs-supervisor -t beyond the configuration's text. */
#ifndef RAFTFS_SUPERVISOR_PRECHECK_H
#define RAFTFS_SUPERVISOR_PRECHECK_H

#include <stdbool.h>

#include "common/config/config.h"

/* Returns true if a node with this configuration can start. It needs real keys,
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

/* Returns true if the optional services raftfs-grpc and raftfs-objectd pass
 * their own checks of the files that they read. A service that is turned off is
 * not checked. This is separate from precheck(), because a node can start
 * without these services. */
bool precheck_optional(const struct config *config);

#endif
