/* objects.proto for those who connect: queues, limits and replies. One for each
 * process; it lasts as long as that. */
#ifndef RAFTFS_SERVICES_OBJECTD_SERVICE_H
#define RAFTFS_SERVICES_OBJECTD_SERVICE_H

#include "services/objectd/s3.h"

/* Starts threads. False: logged. */
RFS_MUST_USE bool service_open(struct ev_loop *loop);
/* Ends the threads; calls under way get no reply. */
void service_stop(void);

/* Read the section's files, by secrets_reader.h. False (logged): the earlier
 * section stays in force; without one, calls fail with the reason. */
bool service_configure(const struct config_objects *config);

/* Serve a connected socket, which is taken over. is_only: the loop ends when it
 * closes. */
void service_adopt(int fd, bool is_only);

/* Fails the calls that have waited for too long. Call it each second. */
void service_tick(void);

#endif
