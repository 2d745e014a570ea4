/* Finds the path of an inode, for display. It checks no permission.
 *
 * The state maps only names to inodes, not the reverse. So this module caches
 * the names that it was told or has found, and checks them against the state at
 * each use. A missing name is searched in short steps between other work. A
 * directory's name is searched in its parent, and the names of files in one
 * pass over all names. No search runs unless a caller asks for a path.
 */
#ifndef RAFTFS_STORAGED_REQUEST_PATHS_H
#define RAFTFS_STORAGED_REQUEST_PATHS_H

#include <ev.h>

#include "storaged/core/record/kv.h"

/* The most names kept. Beyond that, the least recently used name is dropped. */
#define PATHS_NAMES_MAX	   16384u
#define PATHS_SEARCHES_MAX 4096u

struct paths;
struct state;

/* Returns NULL if out of memory. */
struct paths *paths_new(struct ev_loop *loop, struct state *state);
void paths_free(struct paths *paths); /* may be NULL */

/* Remembers that `ino` has this name in `dir`, which saves a search. For a file
 * that was made without a name, `name` is empty and the file gets the path of
 * `dir`. */
void paths_learn(struct paths *paths, uint64_t dir, struct bytes name,
		 uint64_t ino);

/* Writes one of the inode's paths into `path`, in the format of
 * common/path_build.h. For a removed inode, it writes the last known path. An
 * inode of a snapshot or another past state gets the path /.raftfs. Returns
 * BUSY while a search runs (ask again), and NOENT if the inode has no name. */
RFS_MUST_USE enum rfs_err paths_find(struct paths *paths, struct kv *kv,
				     uint64_t ino, char *path, size_t size);

#endif
