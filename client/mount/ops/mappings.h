/* The steps that FUSE operations take for files that a program may have mapped
 * (rules Q11 to Q14, MOUNT.md). file/page_bases.h keeps the state. */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_MAPPINGS_H
#define RAFTFS_CLIENT_MOUNT_OPS_MAPPINGS_H

#include "client/mount/ops/changes.h"

/* Call these before and after each WRITE. */
void mappings_prepare_write(const struct change *change);
void mappings_finish_write(const struct change *change, enum rfs_err err);

/* Call it after any other change of the file `ino` has succeeded. */
void mappings_changed(const struct change *change, uint64_t ino);

/* Call it after the file has got new bases. Does not wait. */
void mappings_keep_limit(struct mount *mount, struct file *file);

/* Makes the kernel hand over what mappings have put into the file's holes.
 * Returns false if that takes too long. */
RFS_MUST_USE bool mappings_write_back(struct mount *mount, struct file *file);

/* Makes the kernel hand over the dirty pages of all mappings. An upgrade needs
 * that, because the next program lacks the bases of those pages. */
void mappings_write_all(struct mount *mount);

#endif
