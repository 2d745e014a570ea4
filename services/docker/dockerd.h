/* Requests of the plugin to this host's dockerd, for two things that it omits.
 *
 * It loads a plugin only for a request about volumes, and until then Swarm
 * places no task that needs one. And it applies no restart policy to a
 * container whose start has failed. */
#ifndef RAFTFS_SERVICES_DOCKER_DOCKERD_H
#define RAFTFS_SERVICES_DOCKER_DOCKERD_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* It begins the error of a mount that an outage has failed. dockerd stores that
 * error with the container, so later releases must know this text. */
#define DOCKERD_OUTAGE "raftfs is not available yet"

/* Differs for each start of dockerd. 0: none runs; then make no request,
 * because systemd would start one for it. */
int64_t dockerd_instance(void);

/* These two block, and dockerd calls the plugin meanwhile. False: repeat it. */
bool dockerd_load_plugin(void);
bool dockerd_start_stranded(void);

/* Whether an inspected container has a restart policy, and is down because the
 * cluster or the plugin was away. */
bool dockerd_is_stranded(json_t *container);

#endif
