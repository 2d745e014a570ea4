/* A follower has no supervisor, so a child process looks its host names up
 * (common/config/names.h). The follower's own sandbox could not follow a file
 * of /etc that is replaced by a rename: Landlock binds a rule to the inode. */
#ifndef RAFTFS_TIMESYNCD_NET_LOOKUPS_H
#define RAFTFS_TIMESYNCD_NET_LOOKUPS_H

#include <ev.h>

#include "common/err.h"

/* Starts the child. Call it before the key is loaded, because the child gets a
 * copy of all memory. The child ends with this process. Fails with IO
 * (logged). */
RFS_MUST_USE enum rfs_err lookups_start(void);

/* Makes `loop` receive the child's answers from now on. */
void lookups_watch(struct ev_loop *loop);

#endif
