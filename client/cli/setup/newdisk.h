/* The directories of a new node. Functions that return an exit code have
 * printed the reason. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_NEWDISK_H
#define RAFTFS_CLIENT_CLI_SETUP_NEWDISK_H

#include "client/cli/setup/newhost.h"

/* The directories from the options, or else from the configuration. */
const char *newdisk_data_dir(const struct newhost *host);
const char *newdisk_chunk_dir(const struct newhost *host); /* "" if none */

/* The configuration is that of a node, and this disk has that node's label. */
bool newdisk_has_own_label(const struct newhost *host, const char *chunk_dir);

/* Refuses directories that others use, unless the host's earlier node had them,
 * a data_dir that cannot be written, and a chunk_dir that may be a bare mount
 * point, unless --chunk-dir names it. Writes nothing. */
RFS_MUST_USE int newdisk_check(const struct newhost *host);

/* Returns true if the host's node has left in data_dir only the files that it
 * allocates in advance. Such files are deleted, and not set aside. */
bool newdisk_is_blank(const struct newhost *host);

/* Returns the free space for data_dir, which need not exist, or UINT64_MAX if
 * it is unknown. */
uint64_t newdisk_free_bytes(const struct newhost *host);

/* Like newdisk_free_bytes(), plus the space of a blank node that is being
 * replaced. */
uint64_t newdisk_room_bytes(const struct newhost *host);

/* Returns the free space for chunk_dir, or 0 if there is no chunk_dir or if it
 * is on the disk of data_dir. */
uint64_t newdisk_chunk_free_bytes(const struct newhost *host);

/* The default reserve of the disk of data_dir, and of chunk_dir, if that disk
 * has a copy-on-write file system; otherwise 0. */
uint64_t newdisk_reserve_bytes(const struct newhost *host);
uint64_t newdisk_chunk_reserve_bytes(const struct newhost *host);

/* The space that the files below `dir` take. It stops counting above
 * limit_bytes, because it looks at each file. */
uint64_t newdisk_used_bytes(const char *dir, uint64_t limit_bytes);

/* Warns if the old data in `dir` leaves no room for as much new data. */
void newdisk_warn_of_room(const struct newhost *host, const char *dir);

/* Make data_dir, so that the daemons' user owns and reaches it, and let the
 * node take its chunk_dir. */
RFS_MUST_USE int newdisk_make(const struct newhost *host);

#endif
