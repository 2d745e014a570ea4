/* Infers from unanswered requests which directory locks the kernel holds.
 *
 * When a lookup finds a directory under a new parent, Linux must move its
 * dentry. That needs the file system's rename mutex and the lock of the old
 * parent. If either is busy, Linux does not wait but gives ESTALE. The holders
 * of those locks are waiting for this mount, often for a commit or a recall. So
 * the mount delays its reply to the lookup.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_DIR_LOCKS_H
#define RAFTFS_CLIENT_MOUNT_BASE_DIR_LOCKS_H

#include <stdint.h>
#include <sys/types.h>

/* Waits for at most two seconds, until no thread but `thread` seems to hold the
 * rename mutex or the lock of old_parent. A system call that begins afterwards
 * can still take those locks first. */
void dir_locks_outwait(uint64_t old_parent, pid_t thread);

#endif
