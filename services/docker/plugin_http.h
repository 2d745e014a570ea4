/* Serves the plugin's calls as JSON over HTTP, with a thread for each
 * connection. */
#ifndef RAFTFS_SERVICES_DOCKER_PLUGIN_HTTP_H
#define RAFTFS_SERVICES_DOCKER_PLUGIN_HTTP_H

#include "services/docker/plugin.h"

struct MHD_Daemon;

/* `listener` is a listening socket. Returns NULL if out of memory or
 * threads. */
struct MHD_Daemon *plugin_http_start(struct plugin *plugin, int listener);

/* Accepts no more connections, and waits up to limit_ns for the open ones. The
 * socket stays usable, so that systemd can give it to the next process. */
void plugin_http_drain(struct MHD_Daemon *server, int64_t limit_ns);

#endif
