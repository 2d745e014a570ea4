/* The options of `docker volume create`; raftfs-docker(8) lists them. */
#ifndef RAFTFS_SERVICES_DOCKER_CREATE_OPTIONS_H
#define RAFTFS_SERVICES_DOCKER_CREATE_OPTIONS_H

#include <jansson.h>

#include "services/volume/core/volume.h"

/* Fills *spec from `options`, a JSON object of strings, which may also be JSON
 * null or NULL. *spec borrows its strings from the arguments. After INVALID,
 * volume_reason() says why. */
RFS_MUST_USE enum rfs_err create_options_parse(const char *name,
					       json_t *options,
					       struct volume_spec *spec);

#endif
