/* The steps of `raftfs init` that `raftfs objects recover` uses too. All that
 * return an int return an exit code. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_INIT_H
#define RAFTFS_CLIENT_CLI_SETUP_INIT_H

#include "client/cli/setup/newhost.h"

#define INIT_TEXT_BYTES 1024

/* Reads the host's files like newhost_open(), for the option --replace. If the
 * host is a node, nothing is changed yet, and host->is_configured is true.
 * init_describe() and newhost_write() later carry that node's description and
 * settings over to the new node. A host that is not a node, such as a client,
 * leaves its cluster at once. */
RFS_MUST_USE int init_open_used(struct cli *cli, struct newhost *host,
				bool is_forced);

/* For --replace: takes the host's present node out of its cluster, and sets its
 * data and key aside. Call it after init_describe() and all other checks,
 * before anything is written. */
RFS_MUST_USE int init_end_predecessor(struct cli *cli, struct newhost *host,
				      bool is_forced);

/* If --force was given, moves aside the file data (chunks) that an earlier node
 * has left in chunk_dir, whichever node that was. Call it after
 * init_end_predecessor(), or instead of it. */
RFS_MUST_USE int init_clear_chunk_dir(const struct newhost *host);

/* Completes the new node's description in host->node with newhost_describe().
 * The default address is this host's best one. Also refuses directories and
 * disks that cannot take a node. */
RFS_MUST_USE int init_describe(struct newhost *host);

/* Writes into `text` the configuration of a cluster that has only this node.
 * Cannot fail. */
void init_config_text(const struct config_node *node, const char *cluster,
		      char text[INIT_TEXT_BYTES]);

/* Starts the node, waits until it serves, and prints the command that the user
 * should run next. */
RFS_MUST_USE int init_start(struct cli *cli, const struct newhost *host);

#endif
