/* The options of `docker volume create`; raftfs-docker(8) lists them. */
#ifndef RAFTFS_SERVICES_DOCKER_CREATE_OPTIONS_H
#define RAFTFS_SERVICES_DOCKER_CREATE_OPTIONS_H

#include <jansson.h>

#include "services/volume/core/volume.h"

/* Makes a request of an object of strings, which may be null or NULL. *spec
 * borrows its strings from the arguments. INVALID: volume_reason() says why. */
RFS_MUST_USE enum rfs_err create_options_parse(const char *name,
					       json_t *options,
					       struct volume_spec *spec);

#endif
