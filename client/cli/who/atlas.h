/* Finds the paths of inodes.
 *
 * The state leads from names to inodes only. So the node searches a directory
 * if that is known, and else all names, once for all inodes. It reads its own
 * records, and no frozen mount can delay it.
 */
#ifndef RAFTFS_CLIENT_CLI_WHO_ATLAS_H
#define RAFTFS_CLIENT_CLI_WHO_ATLAS_H

#include "client/lib/raftfs.h"
#include "common/table.h"

/* Zero, but for fs, at first. */
struct atlas {
	struct raftfs *fs;
	struct table spots;
};

/* dir may be 0 or wrong if the name is empty. A deleted file is not searched.
 */
void atlas_add(struct atlas *atlas, uint64_t ino, uint64_t dir,
	       const char *name, bool is_deleted);

RFS_MUST_USE enum rfs_err atlas_complete(struct atlas *atlas);

/* A name that is not known is "(inode N)". The caller frees the path. */
char *atlas_path(const struct atlas *atlas, uint64_t ino);

/* Is it that inode, or below it? */
bool atlas_is_within(const struct atlas *atlas, uint64_t ino, uint64_t top);

void atlas_fini(struct atlas *atlas);

#endif
