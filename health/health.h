/* Checks the health of a cluster: each fault, its effect, and the next step.
 *
 * The check is a pure function from the daemons' answers to a verdict, so that
 * every case can be tested without a cluster.
 */
#ifndef RAFTFS_HEALTH_HEALTH_H
#define RAFTFS_HEALTH_HEALTH_H

#include "health/collect.h"
#include "health/verdict.h"

/* Finds the faults in the daemons' answers, and fills *verdict. `target` holds
 * the options with which the user named the cluster, such as "-d run", or ""
 * for the default. It is inserted into the commands that the verdict advises.
 * If no daemon has answered, the verdict says why, and has the exit code
 * CLI_UNREACHABLE. */
void health_check(const struct collect_nodes *nodes, const char *target,
		  struct verdict *verdict);

/* Fills *verdict for a host on which the configuration file `path` does not
 * exist. */
void health_check_bare_host(const char *path, struct verdict *verdict);

/* Adds a fault for a mount of this host whose calls fail because changes were
 * lost. It is used on a remote client, a host that is not a node. */
void health_add_own_mount(struct verdict *verdict,
			  const DistributedFs__StoppedFiles *mount);

/* Returns the freshest status that names the leader: that of the raftd that
 * says it leads, or else that of the raftd with the highest term. Returns NULL
 * if no raftd knows a leader. */
const DistributedFs__RaftStatus *
health_leader(const struct collect_nodes *nodes, const char **name);

#endif
