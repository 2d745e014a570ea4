/* The descriptions that were open when a remount revived a stopped mount (rule
 * M12, MOUNT.md). They fail until they are closed.
 *
 * A handle shows that a request comes from such a description. But the kernel
 * shares a file's pages among all descriptions, writes dirty ones through any
 * handle, and names no handle for fstat(2) or fchmod(2). So the next lookup
 * gives the file a new generation. The kernel then makes a second inode for new
 * opens, and fails all calls on the first one by itself.
 *
 * The file keeps its generation if its old descriptions are closed before that
 * lookup. Its file handles and bind mounts then go on.
 *
 * The records are in the shared state. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_BASE_OLD_OPENS_H
#define RAFTFS_CLIENT_MOUNT_BASE_OLD_OPENS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* In each later process, after mountstate_resume(). keeps_names: the kernel may
 * reach an inode by a path without a lookup. */
void old_opens_resume(bool keeps_names);

/* False: old_opens_take_all() might find no room. */
bool old_opens_have_room(void);

/* Makes all descriptions old, and frees their records of opens.h. Call it
 * before any request is read. A later process may repeat it. */
void old_opens_take_all(void);

/* The errno with which the request in these bytes must fail, or 0. */
int old_opens_refusal(const void *bytes, size_t count);

/* Call it after a request was refused, because that may have been a release. */
void old_opens_refused(const void *bytes, size_t count);

/* For a reply that gives the kernel this inode. */
uint32_t old_opens_generation(uint64_t ino);

#endif
