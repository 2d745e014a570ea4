/* The steps of leave that init and join share. All return an exit code. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_LEAVE_H
#define RAFTFS_CLIENT_CLI_SETUP_LEAVE_H

#include "client/cli/setup/newhost.h"

/* Take the configured host out of its cluster, stop it, and set its data, key
 * and configuration aside. is_forced: even if the cluster loses data by that,
 * or cannot be told. */
RFS_MUST_USE int leave_cluster(struct cli *cli, struct newhost *host,
			       bool is_forced);

/* The whole command, for a host that is not yet open and may be unused. */
RFS_MUST_USE int leave_host(struct cli *cli, struct newhost *host,
			    bool is_forced);

/* Move the node's files in data_dir into a new directory "old-TIME" there. It
 * stays on its disk, so this is quick and needs no space. Refused while a node
 * uses the directory. */
RFS_MUST_USE int leave_set_data_aside(const struct newhost *host,
				      const char *data_dir);

/* The same for this chunk_dir, if it has the label of the host's node. */
RFS_MUST_USE int leave_set_chunks_aside(const struct newhost *host,
					const char *chunk_dir);

#endif
