/* Applies members.conf, which raftd writes, on top of the node sections of
 * raftfs.conf. */
#ifndef RAFTFS_SUPERVISOR_MEMBERS_H
#define RAFTFS_SUPERVISOR_MEMBERS_H

#include <stdint.h>

#include "supervisor/supervisor.h"

/* Applies members.conf to *config, and notes what the file says about this
 * node. An unusable file is logged and left alone, because raftd follows its
 * log and writes a new file.
 *
 * This node gets the endpoint that endpoint_choose() finds. `in_use` is the
 * present endpoint, or NULL before the daemons start. With NULL, the call also
 * waits for the addresses of host names (names_await()).
 */
void members_overlay(struct supervisor *supervisor, struct config *config,
		     const struct config_node *in_use);

/* Call it regularly, because the host may have gained or lost an address. */
void members_check_endpoint(struct supervisor *supervisor);

/* Call it when raftd has written members.conf as of the log entry `index`.
 * Unless that index is already known, the children get the resulting
 * configuration. */
void members_changed(struct supervisor *supervisor, uint64_t index);

/* A reload may not change the founders once the cluster has started. A joining
 * node may get other nodes to contact. */
bool members_may_reload(const struct supervisor *supervisor,
			const struct config *fresh);

/* Returns false if `fresh` has a new address or port in this node's section,
 * but the node would not listen there. That happens if the log has another
 * endpoint, or if the new endpoint cannot be bound. */
bool members_would_listen(const struct supervisor *supervisor,
			  const struct config *fresh);

#endif
