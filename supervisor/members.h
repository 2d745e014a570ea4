/* The members as raftd has written them, laid over the node sections of
 * raftfs.conf. */
#ifndef RAFTFS_SUPERVISOR_MEMBERS_H
#define RAFTFS_SUPERVISOR_MEMBERS_H

#include <stdint.h>

#include "supervisor/supervisor.h"

/* Lay members.conf over config and note what it says of this node. A file that
 * cannot be used is told and left alone: raftd goes by its log, and writes a
 * new one. This node gets the endpoint that endpoint_choose() finds; in_use is
 * the present one, NULL before the daemons start: then this also waits for the
 * addresses of host names (names_await()). */
void members_overlay(struct supervisor *supervisor, struct config *config,
		     const struct config_node *in_use);

/* Call it regularly: the host may have got or lost an address. */
void members_check_endpoint(struct supervisor *supervisor);

/* raftd wrote members.conf as of this log entry. Children are handed what
 * follows from it, unless it is no news. */
void members_changed(struct supervisor *supervisor, uint64_t index);

/* A reload may not change the founders once the cluster has started. A joining
 * node may get other nodes to contact. */
bool members_may_reload(const struct supervisor *supervisor,
			const struct config *fresh);

/* False: `fresh` has a new address or port in this node's section, and the node
 * would not listen there: the log says otherwise, or it cannot be bound. */
bool members_would_listen(const struct supervisor *supervisor,
			  const struct config *fresh);

#endif
