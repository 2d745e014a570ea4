/* File handles, for NFS servers and open_by_handle_at(2).
 *
 * The kernel's handle is the inode number, which is the same on all nodes and
 * is never given to another file. For an inode that it does not have, the
 * kernel looks up "." in that inode, whatever its type. It connects a directory
 * to the root by looking up "..", and then the name that the parent lists.
 *
 * Neither reply makes a name in the kernel, and neither lends anything under a
 * lease. The GETATTR that follows does, by the usual rules.
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_EXPORTS_H
#define RAFTFS_CLIENT_MOUNT_OPS_EXPORTS_H

#include "client/mount/mount.h"

/* Returns true if the name is "." or ".."; the request has then been
 * answered. */
bool exports_lookup(fuse_req_t req, fuse_ino_t ino, const char *name);

#endif
