/* The kernel's locks on directories, as far as requests show them.
 *
 * To move a directory at a lookup, Linux needs the lock of all renames and that
 * of the old parent. It does not wait for them, and gives ESTALE. Their holders
 * wait for this mount, often for a commit or a recall. So the mount waits.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_DIR_LOCKS_H
#define RAFTFS_CLIENT_MOUNT_BASE_DIR_LOCKS_H

#include <stdint.h>
#include <sys/types.h>

/* Waits until no other thread seems to have these locks, for two seconds at
 * most. A call that begins afterwards can still take them first. */
void dir_locks_outwait(uint64_t old_parent, pid_t thread);

#endif
