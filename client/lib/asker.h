/* The user for whom a remote client asks. A node learns a local user from its
 * kernel; a remote client names the user in each request. That is the user of
 * the process, or in a mount the program that the thread serves. */
#ifndef RAFTFS_CLIENT_LIB_ASKER_H
#define RAFTFS_CLIENT_LIB_ASKER_H

#include <stdbool.h>
#include <sys/types.h>

#include "proto/files.pb-c.h"

/* From now on this thread asks for that process. */
void asker_set(uid_t uid, gid_t gid, pid_t pid);

/* The id of the thread that this one asks for. 0: none, or it cannot be seen.
 */
pid_t asker_thread(void);

/* Fill in the caller. Its groups are allocated; call_fini() frees them. */
void asker_name(DistributedFs__FileRequest *request);

/* Is the program for which this thread asks named umount? */
bool asker_is_umount(void);

/* Is this the look that umount(8) takes at the mount point? It unmounts also
 * when that fails, so the request need not wait long for a node. */
bool asker_is_unmounting(const DistributedFs__FileRequest *request);

#endif
