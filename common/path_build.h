/* Builds a path backwards, from its last name to its first. Initialize the
 * buffer to "/". */
#ifndef RAFTFS_COMMON_PATH_BUILD_H
#define RAFTFS_COMMON_PATH_BUILD_H

#include <stddef.h>

/* The most names in a path. Cached links to parent directories may be out of
 * date and form a cycle. This limit ends a walk along such links. */
#define PATH_BUILD_DEPTH_MAX 2048u

/* Puts `names` before `path`, whose buffer has `size` bytes, at least 2.
 * `names` is one name, or a path without its leading slash. If the result does
 * not fit, its last names are dropped, so it is the path of an ancestor. */
void path_build_prepend(char *path, size_t size, const char *names);

/* Removes the last name. "/" and "" stay. */
void path_build_shorten(char *path);

#endif
