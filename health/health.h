/* Checks the health of a cluster: each fault, its effect, and the next step.
 *
 * The check is a pure function from the daemons' answers to a verdict, so that
 * every case can be tested without a cluster.
 */
#ifndef RAFTFS_HEALTH_HEALTH_H
#define RAFTFS_HEALTH_HEALTH_H

#include "health/collect.h"
#include "health/verdict.h"

/* `target` holds the options with which the user named the cluster, such as "-d
 * run", or "" for the default. It is inserted into the advised commands. If no
 * daemon has answered, the verdict says why, with CLI_UNREACHABLE. */
void health_check(const struct collect_nodes *nodes, const char *target,
		  struct verdict *verdict);

/* The verdict of a host that lacks this configuration file. */
void health_check_bare_host(const char *path, struct verdict *verdict);

/* On a remote client: adds the fault of a stopped mount of this host. */
void health_add_own_mount(struct verdict *verdict,
			  const DistributedFs__StoppedFiles *mount);

/* Returns the freshest status that names the leader: that of the raftd that
 * says it leads, or else that of the raftd with the highest term. Returns NULL
 * if no raftd knows a leader. */
const DistributedFs__RaftStatus *
health_leader(const struct collect_nodes *nodes, const char **name);

#endif
