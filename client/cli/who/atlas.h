/* Finds the paths of inodes, for `raftfs locks`.
 *
 * The cluster maps only names to inodes, and not the reverse. So a node
 * searches the inode's directory, if that is known. Otherwise it searches all
 * names, in one pass for all wanted inodes. The node reads its own records, so
 * a frozen mount cannot delay the search.
 */
#ifndef RAFTFS_CLIENT_CLI_WHO_ATLAS_H
#define RAFTFS_CLIENT_CLI_WHO_ATLAS_H

#include "client/lib/raftfs.h"
#include "common/table.h"

/* A table of inodes and the paths found for them. The caller sets fs, and
 * zeroes the rest. */
struct atlas {
	struct raftfs *fs;
	struct table spots;
};

/* Adds an inode whose path atlas_complete() is to find. `dir` and `name` are
 * its directory and name, if known. If `name` is empty, `dir` is only a hint,
 * and may be 0 or wrong. No search is made for a deleted file. */
void atlas_add(struct atlas *atlas, uint64_t ino, uint64_t dir,
	       const char *name, bool is_deleted);

RFS_MUST_USE enum rfs_err atlas_complete(struct atlas *atlas);

/* Returns the path, which the caller frees. An unknown name appears as "(inode
 * N)". */
char *atlas_path(const struct atlas *atlas, uint64_t ino);

/* Returns true if ino is `top` or lies below it. */
bool atlas_is_within(const struct atlas *atlas, uint64_t ino, uint64_t top);

void atlas_fini(struct atlas *atlas);

#endif
