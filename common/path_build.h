/* Builds a path from its last name to its first. Begin with "/". */
#ifndef RAFTFS_COMMON_PATH_BUILD_H
#define RAFTFS_COMMON_PATH_BUILD_H

#include <stddef.h>

/* No path has more names than this. The limit ends a walk over parents that are
 * out of date. */
#define PATH_BUILD_DEPTH_MAX 2048u

/* Puts a name, or a path without its first slash, before `path`. If the result
 * is too long, it loses names at its end, and so is the path of an ancestor.
 * size is at least 2. */
void path_build_prepend(char *path, size_t size, const char *names);

/* Removes the last name. "/" and "" stay. */
void path_build_shorten(char *path);

#endif
