/* Serves objects.proto to connected clients: queues, limits and replies. A
 * process has one service, which lasts as long as the process. */
#ifndef RAFTFS_SERVICES_OBJECTD_SERVICE_H
#define RAFTFS_SERVICES_OBJECTD_SERVICE_H

#include "services/objectd/s3.h"

/* Starts threads. On failure, logs the reason and returns false. */
RFS_MUST_USE bool service_open(struct ev_loop *loop);
/* Ends the threads; calls under way get no reply. */
void service_stop(void);

/* Applies the section `objects` of the configuration, and reads the files that
 * it names (secrets_reader.h). On failure, logs the reason and returns false.
 * The earlier settings then stay in force; if there are none, requests fail
 * with that reason. */
bool service_configure(const struct config_objects *config);

/* Takes over a connected socket and serves it. If is_only is set, the loop ends
 * when this socket closes. */
void service_adopt(int fd, bool is_only);

/* Fails the calls that have waited for too long. Call it each second. */
void service_tick(void);

#endif
