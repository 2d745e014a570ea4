/* Applies members.conf, which raftd writes, on top of the node sections of
 * raftfs.conf. */
#ifndef RAFTFS_SUPERVISOR_MEMBERS_H
#define RAFTFS_SUPERVISOR_MEMBERS_H

#include <stdint.h>

#include "supervisor/supervisor.h"

/* Replaces the nodes in *config by those of members.conf. Also records in
 * *supervisor this node's standing in that file. An unusable file is logged and
 * ignored, because raftd takes the members from its log and writes a new file.
 *
 * This node gets the address and ports that endpoint_choose() finds. `in_use`
 * has the address and ports at which the daemons listen now. Before the daemons
 * start, `in_use` is NULL, and the call also waits until host names are
 * resolved (names_await()).
 */
void members_overlay(struct supervisor *supervisor, struct config *config,
		     const struct config_node *in_use);

/* Checks again at which address this node should listen. Call it regularly,
 * because the host may have gained or lost an address. */
void members_check_endpoint(struct supervisor *supervisor);

/* Call it when raftd has written members.conf as of the log entry `index`.
 * Unless that index is already known, the children get the resulting
 * configuration. */
void members_changed(struct supervisor *supervisor, uint64_t index);

/* Returns true if a reload may use the node sections of `fresh`. The nodes that
 * founded the cluster must not change once it has started. A node that is still
 * joining may be given other nodes to contact. */
bool members_may_reload(const struct supervisor *supervisor,
			const struct config *fresh);

/* Returns false if `fresh` has a new address or port in this node's section,
 * but the node would not listen there. That happens if the cluster's member
 * list has other values for this node, or if the new ones cannot be bound. */
bool members_would_listen(const struct supervisor *supervisor,
			  const struct config *fresh);

#endif
