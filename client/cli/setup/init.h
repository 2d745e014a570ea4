/* The steps of init that a recovery shares. All return an exit code. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_INIT_H
#define RAFTFS_CLIENT_CLI_SETUP_INIT_H

#include "client/cli/setup/newhost.h"

#define INIT_TEXT_BYTES 1024

/* newhost_open() for --replace. A node is not changed, and host->is_configured
 * is then true: init_describe() and newhost_write() carry its description and
 * settings over. Any other host leaves now. */
RFS_MUST_USE int init_open_used(struct cli *cli, struct newhost *host,
				bool is_forced);

/* Take that node out of its cluster, and set its data and key aside. Call it
 * after init_describe() and all other checks, before anything is written. */
RFS_MUST_USE int init_end_predecessor(struct cli *cli, struct newhost *host,
				      bool is_forced);

/* After that, or in its place: --force sets any other node's chunks aside. */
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
