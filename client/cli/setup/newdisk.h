/* The directories of a new node. Functions that return an exit code have
 * printed the reason. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_NEWDISK_H
#define RAFTFS_CLIENT_CLI_SETUP_NEWDISK_H

#include "client/cli/setup/newhost.h"

/* By --data-dir, or else by the configuration. */
const char *newdisk_data_dir(const struct newhost *host);

/* Refuses directories that others use, unless the host's earlier node had them,
 * and a data_dir that cannot be written. Writes nothing. */
RFS_MUST_USE int newdisk_check(const struct newhost *host);

/* Free space for data_dir, which need not exist. UINT64_MAX: not known. */
uint64_t newdisk_free_bytes(const struct newhost *host);

/* Make data_dir, so that the daemons' user owns and reaches it. */
RFS_MUST_USE int newdisk_make(const struct newhost *host);

#endif
