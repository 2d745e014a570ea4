/* Requests of the plugin to this host's dockerd. They make up for two things
 * that dockerd does not do.
 *
 * First, dockerd loads a plugin only for a request about volumes, and until
 * then Swarm places no task that needs a volume. Second, dockerd applies no
 * restart policy to a container whose start has failed.
 */
#ifndef RAFTFS_SERVICES_DOCKER_DOCKERD_H
#define RAFTFS_SERVICES_DOCKER_DOCKERD_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* If a mount fails because of an outage, its error text begins with these
 * words. dockerd saves that text with the container, so later releases of the
 * plugin must still recognize these words. */
#define DOCKERD_OUTAGE "raftfs is not available yet"

/* Returns a number that differs for each start of dockerd, or 0 if no dockerd
 * runs. If the result is 0, send dockerd no request, because systemd would
 * start dockerd to serve it. */
int64_t dockerd_instance(void);

/* The first function makes dockerd load the plugin. The second starts the
 * containers for which dockerd_is_stranded() is true. Both block, and dockerd
 * calls the plugin meanwhile. They return false if the call must be repeated.
 */
bool dockerd_load_plugin(void);
bool dockerd_start_stranded(void);

/* Returns true if a container has a restart policy, and is down because the
 * cluster or the plugin was unavailable. `container` is the JSON of `docker
 * inspect`. */
bool dockerd_is_stranded(json_t *container);

#endif
