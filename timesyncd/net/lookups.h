/* A follower has no supervisor, so a child process looks its host names up
 * (common/config/names.h). The follower's own sandbox could not follow a file
 * of /etc that is replaced by a rename: Landlock binds a rule to the inode. */
#ifndef RAFTFS_TIMESYNCD_NET_LOOKUPS_H
#define RAFTFS_TIMESYNCD_NET_LOOKUPS_H

#include <ev.h>

#include "common/err.h"

/* Call it before the key is loaded: the child has a copy of all memory. It ends
 * with this process. IO: logged. */
RFS_MUST_USE enum rfs_err lookups_start(void);

/* Take the child's answers from this loop on. */
void lookups_watch(struct ev_loop *loop);

#endif
