/* Checks the health of a cluster: each fault, its effect, and the next step.
 *
 * Pure: from what the daemons said to a verdict, so that every case can be
 * tested without a cluster.
 */
#ifndef RAFTFS_HEALTH_HEALTH_H
#define RAFTFS_HEALTH_HEALTH_H

#include "health/collect.h"
#include "health/verdict.h"

/* target: how the person named the cluster, e.g. "-d run", "" for the
 * default; it is put into the commands to run next. If no daemon has answered,
 * the verdict says why, with CLI_UNREACHABLE. */
void health_check(const struct collect_nodes *nodes, const char *target,
		  struct verdict *verdict);

/* The verdict of a host that lacks this configuration file. */
void health_check_bare_host(const char *path, struct verdict *verdict);

/* On a remote client: adds the fault of a stopped mount of this host. */
void health_add_own_mount(struct verdict *verdict,
			  const DistributedFs__StoppedFiles *mount);

/* The freshest view of who leads: the raftd that says so itself, else what
 * the others say at the highest term. NULL: nobody. */
const DistributedFs__RaftStatus *
health_leader(const struct collect_nodes *nodes, const char **name);

#endif
