/* Finds the path of an inode, for people to read. It checks no permission.
 *
 * The state leads only from names to inodes. So this keeps the names that it
 * was told or has found, and checks them against the state at each use. A
 * missing name is searched in short slices: that of a directory in its parent,
 * and those of files in one pass over all names. Nothing runs unless somebody
 * asks.
 */
#ifndef RAFTFS_STORAGED_REQUEST_PATHS_H
#define RAFTFS_STORAGED_REQUEST_PATHS_H

#include <ev.h>

#include "storaged/core/record/kv.h"

#define PATHS_NAMES_MAX	   16384u /* the least recently used one goes */
#define PATHS_SEARCHES_MAX 4096u

struct paths;
struct state;

/* NULL: out of memory. */
struct paths *paths_new(struct ev_loop *loop, struct state *state);
void paths_free(struct paths *paths); /* may be NULL */

/* Spares a search. A file that was made without a name has an empty one, and
 * gets the path of `dir`. */
void paths_learn(struct paths *paths, uint64_t dir, struct bytes name,
		 uint64_t ino);

/* Writes one of the inode's paths as common/path_build.h does; of a removed
 * inode, the last known one. All inodes of the past have the path /.raftfs.
 * BUSY: a search runs, ask again. NOENT: it has no name. */
RFS_MUST_USE enum rfs_err paths_find(struct paths *paths, struct kv *kv,
				     uint64_t ino, char *path, size_t size);

#endif
