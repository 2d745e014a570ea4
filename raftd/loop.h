/* Runs raftd: all parts of the daemon share one event loop, whose thread never
 * waits for a disk. step.h says how an event is handled. */
#ifndef RAFTFS_RAFTD_LOOP_H
#define RAFTFS_RAFTD_LOOP_H

#include "common/err.h"
#include "common/config/config.h"
#include "common/os/keys.h"
#include "proto/supervised.h"

struct loop;

/* Reads the disk, listens, and begins to dial the peers. config and key are
 * borrowed for the loop's life. Every error is logged with its cause. CORRUPT
 * means damaged files; see raftfs-raftd(8). */
RFS_MUST_USE enum rfs_err loop_new(const struct config *config,
				   const struct node_key *key,
				   struct loop **loop);

/* Tells the supervisor READY, and runs until SIGTERM, SIGINT or the
 * supervisor's end. */
void loop_serve(struct loop *loop, struct supervised *supervised);

/* Makes the queued log records durable, and frees the loop, which may be NULL.
 */
void loop_free(struct loop *loop);

#endif
