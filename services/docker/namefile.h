/* A list of names in a local file, which outlives the plugin. A name may be in
 * it several times. The file is a JSON array, and each change replaces it.
 *
 * Any thread of one process. Errors set volume_reason(), and change nothing. */
#ifndef RAFTFS_SERVICES_DOCKER_NAMEFILE_H
#define RAFTFS_SERVICES_DOCKER_NAMEFILE_H

#include <jansson.h>

#include "common/err.h"

/* A missing file is an empty list. The caller owns *names. Errors: CORRUPT,
 * IO. */
RFS_MUST_USE enum rfs_err namefile_read(const char *path, json_t **names);

/* Returns the first index of `name` in an array from namefile_read(), or -1. */
long namefile_index(const json_t *names, const char *name);

enum namefile_change {
	NAMEFILE_ADD,
	NAMEFILE_ADD_IF_MISSING,
	NAMEFILE_REMOVE_ONE, /* OK also if the name is missing */
};

/* Adds `name` to the list in the file, or removes it. The change is durable
 * when the function returns. If the list becomes empty, the file is deleted. */
RFS_MUST_USE enum rfs_err namefile_change(const char *path,
					  enum namefile_change change,
					  const char *name);

/* Adds those names of the JSON array `more` that the file does not have yet.
 * The file is written only once. */
RFS_MUST_USE enum rfs_err namefile_merge(const char *path, const json_t *more);

#endif
