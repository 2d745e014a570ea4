/* Decides whether a WRITE request is an append.
 *
 * The request has the flags of the description, but not RWF_APPEND or
 * RWF_NOAPPEND of pwritev2(2). Only /proc shows these (base/caller.h), and that
 * costs about as much as a small write. So the mount looks only at writes that
 * may have such a flag:
 *
 *  - With O_APPEND, a write at another offset than the file's end.
 *  - A write at the end of the file, if it is the first one of a description
 *    that has neither created nor emptied the file, or if the mount has not
 *    looked at its thread for APPEND_FLAG_LOOK_NS. In a delegated file no other
 *    host moves the end, so there RWF_APPEND makes no difference.
 *  - Every write of a thread that has used one of the flags with an effect.
 */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_APPEND_FLAG_H
#define RAFTFS_CLIENT_MOUNT_OPS_APPEND_FLAG_H

#include "client/mount/mount.h"

#define APPEND_FLAG_LOOK_NS (2 * NS_PER_MS)

bool append_flag_applies(fuse_req_t req, const struct fuse_file_info *fi,
			 uint64_t offset, size_t bytes);

#endif
