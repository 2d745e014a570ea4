/* One raftd: the parts of the daemon on one thread, which never waits for a disk.
 * step.h says what happens to an event and in which order. */
#ifndef RAFTFS_RAFTD_LOOP_H
#define RAFTFS_RAFTD_LOOP_H

#include "common/err.h"
#include "common/config/config.h"
#include "common/os/keys.h"
#include "proto/supervised.h"

struct loop;

/* Read the disk, listen, begin to dial. config and key are borrowed for its
 * life. Any error was logged with its cause; CORRUPT: damage, see raftfs-raftd(8). */
RFS_MUST_USE enum rfs_err loop_new(const struct config *config,
				   const struct node_key *key,
				   struct loop **loop);

/* Run until SIGTERM, SIGINT or the end of the supervisor, which is told READY at
 * once. */
void loop_serve(struct loop *loop, struct supervised *supervised);

/* Queued log records are made durable first. loop may be NULL. */
void loop_free(struct loop *loop);

#endif
