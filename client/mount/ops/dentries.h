/* Handles LOOKUP replies that conflict with the kernel's cache of names (its
 * dentries). The main case is a directory that another host has moved, and that
 * this kernel still has below its old parent. MOUNT.md, "Names in the kernel",
 * describes the kernel's side.
 *
 * rename(2) cannot find such a directory. So its lookup gets a "proxy": a
 * second FUSE node id for that directory. The kernel renames the proxy, and
 * drops it at the next lookup, which gives the real node id. The kernel may
 * cache nothing of a proxy. mkdir(2), rmdir(2) and similar calls get a proxy
 * too. They have locked the new parent. If a rename waits for that lock, each
 * of their attempts to move the directory would fail.
 *
 * In other calls, the kernel moves the directory's dentry to the new parent.
 * That fails if a lock is busy, so the reply waits for the lock's holder
 * (base/dir_locks.h). After a failure the kernel tries once more. The mount
 * cannot see the failure. So at the next lookup it drops the old name, which
 * does nothing after a success.
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_DENTRIES_H
#define RAFTFS_CLIENT_MOUNT_OPS_DENTRIES_H

#include "client/mount/mount.h"

/* Returns the inode number for a FUSE node id. The two differ only for a proxy,
 * a temporary second node id of a moved directory. */
uint64_t dentries_ino(fuse_ino_t node_id);

/* Looks a name up, and sends no reply. */
RFS_MUST_USE enum rfs_err dentries_find(struct mount *mount, struct raftfs *fs,
					uint64_t parent, const char *name,
					struct raftfs_attr *attr);

/* Call it before the reply to a lookup that found *attr. It may wait up to four
 * seconds for locks that the kernel needs to move a directory. Returns true if
 * it has answered the lookup itself, with a temporary second node id (a proxy).
 */
bool dentries_prepare(fuse_req_t req, uint64_t parent, const char *name,
		      const struct raftfs_attr *attr);

/* Returns true if `parent` is a proxy, a temporary second node id of a moved
 * directory. The lookup has then been answered. */
bool dentries_leave_proxy(fuse_req_t req, fuse_ino_t parent);

/* Records the name that a reply gives to an inode. inodes_count() must have
 * been called for the inode. */
void dentries_note_name(struct mount *mount, uint64_t ino, const char *name);

/* Records where the kernel moves an inode. Call it before the reply to the
 * rename. */
void dentries_note_move(struct mount *mount, uint64_t ino, uint64_t parent,
			const char *name);

/* Answers a lookup that the node has refused because the caller lacks
 * permission. Older kernels drop a cached name after EACCES, although other
 * users may still use it. If that could happen, the answer is ENOMEM instead,
 * after which the kernel keeps the name. */
void dentries_refuse(fuse_req_t req, uint64_t parent);

#endif
