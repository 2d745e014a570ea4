/* The nodes that -s, -d or -c name, for commands that use control sockets. */
#ifndef RAFTFS_CLIENT_CLI_TARGET_H
#define RAFTFS_CLIENT_CLI_TARGET_H

#include "client/cli/cli.h"
#include "health/collect.h"

/* From -s, -d, -c or the default. CLI_OK, or the exit code after the reason was
 * printed. */
RFS_MUST_USE int target_find(const struct cli *cli,
			     struct collect_nodes *nodes);

/* The path, if the target is a configuration that does not exist; else NULL. */
const char *target_missing_config(const struct cli *cli);

/* As target_find(); the configuration may also be that of a follower of the
 * clock. */
RFS_MUST_USE int target_find_clocks(const struct cli *cli,
				    struct collect_nodes *nodes);
/* False: the target is neither a follower nor a single host. */
bool target_find_lone_clock(const struct cli *cli, struct collect_nodes *nodes);

/* None of these answers: tell a remote client what it lacks. Returns the exit
 * code. */
int target_no_clock(const struct cli *cli);

/* Find all daemons and ask them. CLI_OK, or the exit code after the reason was
 * printed. Free the result with collect_nodes_free(). */
RFS_MUST_USE int target_collect(struct cli *cli, struct collect_nodes *nodes);
/* The same by collect_cluster(). */
RFS_MUST_USE int target_collect_cluster(struct cli *cli,
					struct collect_nodes *nodes);
/* The same for a command that acts: it waits for the daemons of `needs`, a set
 * of enum collect_need, as long as -t says. */
RFS_MUST_USE int target_await_cluster(struct cli *cli, unsigned int needs,
				      struct collect_nodes *nodes);
/* The same for a command that needs no cluster: a failure is not reported. */
bool target_try_cluster(const struct cli *cli, unsigned int needs,
			struct collect_nodes *nodes);
/* Some member is a witness or has a chunk_dir, by the first storaged that
 * answers. A failure is not reported. */
bool target_has_special_disks(const struct cli *cli);

#endif
