/* The steps of init that a recovery shares. All return an exit code. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_INIT_H
#define RAFTFS_CLIENT_CLI_SETUP_INIT_H

#include "client/cli/setup/newhost.h"

#define INIT_TEXT_BYTES 1024

/* newhost_open() for --replace. If the host is a node, it is not changed yet,
 * and host->is_configured is true; init_describe() and newhost_write() then
 * carry its description and settings over. Any other host leaves its cluster
 * now. */
RFS_MUST_USE int init_open_used(struct cli *cli, struct newhost *host,
				bool is_forced);

/* Take the node that --replace replaces out of its cluster, and set its data
 * and key aside. Call it after init_describe() and all other checks, before
 * anything is written. */
RFS_MUST_USE int init_end_predecessor(struct cli *cli, struct newhost *host,
				      bool is_forced);

/* With --force, sets aside the chunks that any other node has left in
 * chunk_dir. Call it after init_end_predecessor(), or instead of it. */
RFS_MUST_USE int init_clear_chunk_dir(const struct newhost *host);

/* newhost_describe(), with this host's best address as the default. Also
 * refuses directories and disks that cannot take a node. */
RFS_MUST_USE int init_describe(struct newhost *host);

/* The configuration of a cluster that has only this node. Cannot fail. */
void init_config_text(const struct config_node *node, const char *cluster,
		      char text[INIT_TEXT_BYTES]);

/* Start the node, wait until it serves, and print the next command. */
RFS_MUST_USE int init_start(struct cli *cli, const struct newhost *host);

#endif
