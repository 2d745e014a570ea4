/* The nodes that -s, -d or -c name, for commands that use control sockets. */
#ifndef RAFTFS_CLIENT_CLI_TARGET_H
#define RAFTFS_CLIENT_CLI_TARGET_H

#include "client/cli/cli.h"
#include "health/collect.h"

/* Finds the nodes that -s, -d, -c or the default names. Returns CLI_OK, or the
 * exit code after printing the reason. */
RFS_MUST_USE int target_find(const struct cli *cli,
			     struct collect_nodes *nodes);

/* The path, if the target is a configuration that does not exist; else NULL. */
const char *target_missing_config(const struct cli *cli);

/* As target_find(); the configuration may also be that of a follower of the
 * clock. */
RFS_MUST_USE int target_find_clocks(const struct cli *cli,
				    struct collect_nodes *nodes);
/* Returns false if the target is neither a time follower nor a single host. */
bool target_find_lone_clock(const struct cli *cli, struct collect_nodes *nodes);

/* Call when no timesyncd has answered. On a remote client it prints that a
 * follower is needed. Returns the exit code. */
int target_no_clock(const struct cli *cli);

/* Find all daemons and ask them. CLI_OK, or the exit code after the reason was
 * printed. Free the result with collect_nodes_free(). */
RFS_MUST_USE int target_collect(struct cli *cli, struct collect_nodes *nodes);
/* Like target_collect(), but with collect_cluster(). */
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
