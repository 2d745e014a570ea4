/* The user for whom a remote client asks. A node learns a local user from its
 * kernel; a remote client names the user in each request. That is the user of
 * the process, or in a mount the program that the thread serves. */
#ifndef RAFTFS_CLIENT_LIB_ASKER_H
#define RAFTFS_CLIENT_LIB_ASKER_H

#include <stdbool.h>
#include <sys/types.h>

#include "proto/files.pb-c.h"

/* From now on this thread asks for that process, without its groups. */
void asker_set(uid_t uid, gid_t gid, pid_t pid);

/* How to get the groups, if a request needs them; NULL: it has none. The
 * function stores at most `room`, and returns how many there are, or a negative
 * number. ctx must be valid until the next call of this or of asker_set(). */
typedef int asker_groups(void *ctx, int room, gid_t *groups);
void asker_set_groups(asker_groups *groups, void *ctx);

/* The id of the thread that this one asks for. 0: none, or it cannot be seen.
 */
pid_t asker_thread(void);

/* The user for whom this thread asks. */
uid_t asker_uid(void);

/* Fill in the caller. Its groups are allocated; call_fini() frees them. */
void asker_name(DistributedFs__FileRequest *request);

#define ASKER_UMOUNT "/bin/umount"

/* Does this thread ask for a process that executes the file ASKER_UMOUNT? False
 * also if the process cannot be seen. */
bool asker_is_umount(void);

/* Does the request ask about the mount point, for a process that executes the
 * file ASKER_UMOUNT or the mount's own program (the helper)? They unmount also
 * when it fails, so it need not wait long for a node. A process that cannot
 * be seen waits like any other. */
bool asker_is_unmounting(const DistributedFs__FileRequest *request,
			 uint64_t root);

#endif
