/* Finds the nodes that the user has selected with -s, -d or -c, for commands
 * that talk to the daemons' control sockets. */
#ifndef RAFTFS_CLIENT_CLI_TARGET_H
#define RAFTFS_CLIENT_CLI_TARGET_H

#include "client/cli/cli.h"
#include "health/collect.h"

/* Finds the nodes that -s, -d, -c or the default names. Returns CLI_OK, or the
 * exit code after printing the reason. */
RFS_MUST_USE int target_find(const struct cli *cli,
			     struct collect_nodes *nodes);

/* Loads the configuration of the selected node. `name` chooses among the nodes
 * of a cluster directory, and may be NULL. Returns false if that gives no
 * node's configuration. A failure is not printed. */
bool target_try_config(const struct cli *cli, const char *name,
		       struct config *config);
/* Like target_try_config() without a name. Returns CLI_OK, or the exit code
 * after printing the reason. */
RFS_MUST_USE int target_load_config(const struct cli *cli,
				    struct config *config);

/* If the selected cluster is given by a configuration file that does not exist,
 * returns that file's path. Otherwise returns NULL. */
const char *target_missing_config(const struct cli *cli);

/* Finds the selected nodes like target_find(). It also accepts the
 * configuration of a host that only follows cluster time and is no node. */
RFS_MUST_USE int target_find_clocks(const struct cli *cli,
				    struct collect_nodes *nodes);
/* If the selected configuration is that of a client, or of a host that only
 * keeps time and has no cluster, sets *nodes to this one host and returns true.
 * Otherwise returns false. */
bool target_find_lone_clock(const struct cli *cli, struct collect_nodes *nodes);

/* Call when no timesyncd has answered. On a remote client it tells the user
 * that this host needs a daemon that follows cluster time. Returns the exit
 * code. */
int target_no_clock(const struct cli *cli);

/* Finds the selected nodes, and asks all their daemons for their status.
 * Returns CLI_OK, or the exit code after printing the reason. Free the result
 * with collect_nodes_free(). */
RFS_MUST_USE int target_collect(struct cli *cli, struct collect_nodes *nodes);
/* Collects the daemons' status like target_collect(). If only one node is
 * selected, its reports about the other nodes are added too. */
RFS_MUST_USE int target_collect_cluster(struct cli *cli,
					struct collect_nodes *nodes);
/* Like target_collect_cluster(), for a command that changes something. It waits
 * for the daemons in `needs`, a set of enum collect_need, as long as -t
 * says. */
RFS_MUST_USE int target_await_cluster(struct cli *cli, unsigned int needs,
				      struct collect_nodes *nodes);
/* Like target_await_cluster(), for a command that also works without a cluster.
 * A failure is not printed. */
bool target_try_cluster(const struct cli *cli, unsigned int needs,
			struct collect_nodes *nodes);
/* Returns true if a member is a witness or has a chunk_dir, according to the
 * first storaged that answers. A failure is not printed. */
bool target_has_special_disks(const struct cli *cli);

#endif
