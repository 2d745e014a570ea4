/* Supports file handles, for NFS servers and open_by_handle_at(2).
 *
 * The kernel's handle is the inode number, which is the same on all nodes and
 * is never given to another file. To load an inode by number, the kernel looks
 * up "." in that inode, whatever its type. To connect a directory to the root,
 * it looks up "..", and then the name that the parent lists.
 *
 * The replies for "." and ".." create no name in the kernel, and let it cache
 * nothing, even with -o lease. The GETATTR that follows may allow caching, by
 * the usual rules.
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_EXPORTS_H
#define RAFTFS_CLIENT_MOUNT_OPS_EXPORTS_H

#include "client/mount/mount.h"

/* Returns true if the name is "." or ".."; the request has then been
 * answered. */
bool exports_lookup(fuse_req_t req, fuse_ino_t ino, const char *name);

#endif
