/* The calls of Docker's volume plugin protocol, which podman speaks too.
 * docs/internals/SERVICES.md has the design. */
#ifndef RAFTFS_SERVICES_DOCKER_PLUGIN_H
#define RAFTFS_SERVICES_DOCKER_PLUGIN_H

#include <jansson.h>

#include "services/volume/pool.h"

struct plugin;

struct plugin_config {
	struct volume_pool_config pool; /* its strings are borrowed */
	/* How long a change waits for the cluster or for the copy of a
	 * volume. */
	int64_t wait_ns;
};

/* Starts the volume plugin. This works even if the cluster is down or not
 * configured yet. The plugin and its threads last until the process ends, and
 * the process may end at any time. Call it once, and block signals first. */
RFS_MUST_USE enum rfs_err plugin_start(const struct plugin_config *config,
				       struct plugin **plugin);

/* Runs a call such as "/VolumeDriver.Get", and adds its results to the object
 * `reply`. `request` may be NULL. Any thread; blocks.
 *
 * NOTSUP: there is no such call. volume_reason() has the text of each error. */
RFS_MUST_USE enum rfs_err plugin_call(struct plugin *plugin, const char *path,
				      const json_t *request, json_t *reply);

#endif
