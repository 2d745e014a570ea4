/* The "old" open file descriptions: those that were open when a remount revived
 * a stopped mount. All calls on them fail until they are closed (rule M12,
 * MOUNT.md).
 *
 * A request's handle shows whether the request comes from an old description.
 * But the kernel shares a file's pages among all descriptions, writes dirty
 * ones through any handle, and names no handle for fstat(2) or fchmod(2). So
 * the next lookup gives the file a new generation. The kernel then makes a
 * second inode for new opens, and fails all calls on the first one by itself.
 *
 * The file keeps its generation if its old descriptions are closed before that
 * lookup. Its file handles and bind mounts then stay valid.
 *
 * The records are in the shared state. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_OLD_OPENS_H
#define RAFTFS_CLIENT_MOUNT_BASE_OLD_OPENS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Loads, from the shared state, the records of the files that were open when a
 * remount revived the stopped mount. Each process that takes over the mount
 * calls this after mountstate_resume(). keeps_names says that the kernel caches
 * names, and so may reach an inode by a path without a lookup. */
void old_opens_resume(bool keeps_names);

/* Returns true if the shared state has enough free records for
 * old_opens_take_all(). */
bool old_opens_have_room(void);

/* Marks all open descriptions as old, so that all calls on them fail, and frees
 * their records in opens.h. Call it before any request is read. After a crash,
 * the next process may call it again. */
void old_opens_take_all(void);

/* `bytes` is a request as read from /dev/fuse. Returns the errno with which it
 * must fail, or 0 if it may be served. */
int old_opens_refusal(const void *bytes, size_t count);

/* Call after old_opens_refusal() has refused a request. If that request was a
 * RELEASE, this function counts the old description as closed. */
void old_opens_refused(const void *bytes, size_t count);

/* Returns the generation to put into a reply that gives the kernel this
 * inode. */
uint32_t old_opens_generation(uint64_t ino);

#endif
