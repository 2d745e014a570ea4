/* Decides which requests fail with ETXTBSY, because another host runs or writes
 * their file (lock/programs.h). */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_TEXT_BUSY_H
#define RAFTFS_CLIENT_MOUNT_OPS_TEXT_BUSY_H

#include "client/mount/mount.h"

/* Call before the mount opens or truncates the file for a program. Returns
 * false if another host's use of the file forbids that: ETXTBSY. Otherwise call
 * programs_end() when the request has ended. */
RFS_MUST_USE bool text_busy_begin(fuse_req_t req, uint64_t ino,
				  enum program_use use);

/* Returns the use that an open with these flags makes of a file that the kernel
 * knows. */
enum program_use text_busy_use_of(struct mount *mount, uint64_t ino, int flags);

#endif
