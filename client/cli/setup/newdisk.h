/* Checks and creates the data directories of a new node. Functions that return
 * an exit code print the reason of a failure. */
#ifndef RAFTFS_CLIENT_CLI_SETUP_NEWDISK_H
#define RAFTFS_CLIENT_CLI_SETUP_NEWDISK_H

#include "client/cli/setup/newhost.h"

/* Return the node's directories, from the options or else from the
 * configuration. */
const char *newdisk_data_dir(const struct newhost *host);
const char *newdisk_chunk_dir(const struct newhost *host); /* "" if none */

/* Returns true if the host is configured as a node, and the label in chunk_dir
 * names that node as the owner. */
bool newdisk_has_own_label(const struct newhost *host, const char *chunk_dir);

/* Checks the directories of a new node, and writes nothing. It refuses:
 * - a directory that others use, unless the host's earlier node had it;
 * - a data_dir that cannot be written;
 * - a chunk_dir that may be a mount point without its disk, unless --chunk-dir
 *   names it.
 */
RFS_MUST_USE int newdisk_check(const struct newhost *host);

/* Returns true if the host's node has left in data_dir only the files that it
 * allocates in advance. Such files are deleted, and not set aside. */
bool newdisk_is_blank(const struct newhost *host);

/* Returns the free space for data_dir, which need not exist, or UINT64_MAX if
 * it is unknown. */
uint64_t newdisk_free_bytes(const struct newhost *host);

/* Returns the space that the new node will have in data_dir. That is the free
 * space there. If the new node replaces a node without data
 * (newdisk_is_blank()), the size of that node's preallocated files is added. */
uint64_t newdisk_room_bytes(const struct newhost *host);

/* Returns the free space for chunk_dir, or 0 if there is no chunk_dir or if it
 * is on the disk of data_dir. */
uint64_t newdisk_chunk_free_bytes(const struct newhost *host);

/* Return the space that a node keeps free by default on the disk of data_dir,
 * or of chunk_dir. The result is 0 unless that disk has a copy-on-write file
 * system. */
uint64_t newdisk_reserve_bytes(const struct newhost *host);
uint64_t newdisk_chunk_reserve_bytes(const struct newhost *host);

/* The space that the files below `dir` take. It stops counting above
 * limit_bytes, because it looks at each file. */
uint64_t newdisk_used_bytes(const char *dir, uint64_t limit_bytes);

/* Warns if the old data in `dir` is larger than the free space on its disk,
 * because a restore of that data would then not fit. */
void newdisk_warn_of_room(const struct newhost *host, const char *dir);

/* Makes data_dir, so that the daemons' user owns it and can reach it. Also lets
 * the new node take over its chunk_dir. */
RFS_MUST_USE int newdisk_make(const struct newhost *host);

#endif
