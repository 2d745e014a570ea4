/* Changes of names and attributes: under the mount's delegation if possible
 * (deleg.h), else by the libraftfs calls of the same names. */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_CHANGES_H
#define RAFTFS_CLIENT_MOUNT_OPS_CHANGES_H

#include "client/lib/change.h"
#include "client/mount/mount.h"

/* COMMAND_CREATE, _MKDIR or _MKNOD; EXIST if the name is there. masked: as
 * mount_new() says. */
RFS_MUST_USE enum rfs_err changes_make(struct mount *mount, enum command_op op,
				       uint64_t parent, const char *name,
				       uint32_t masked,
				       const struct raftfs_new *as,
				       struct raftfs_attr *attr);
RFS_MUST_USE enum rfs_err changes_symlink(struct mount *mount, uint64_t parent,
					  const char *name, const char *target,
					  const struct raftfs_new *as,
					  struct raftfs_attr *attr);
RFS_MUST_USE enum rfs_err changes_link(struct mount *mount,
				       struct raftfs_who who, uint64_t ino,
				       uint64_t parent, const char *name,
				       struct raftfs_attr *attr);

/* COMMAND_UNLINK or _RMDIR. */
RFS_MUST_USE enum rfs_err changes_remove(struct mount *mount,
					 enum command_op op,
					 struct raftfs_who who, uint64_t parent,
					 const char *name);

struct changes_rename {
	uint64_t parent;
	const char *name;
	uint64_t new_parent;
	const char *new_name;
	uint32_t flags;
};
RFS_MUST_USE enum rfs_err changes_rename(struct mount *mount,
					 const struct changes_rename *rename,
					 struct raftfs_who who);

/* True: done under the delegation. False: do it outside, then deleg_leave(). */
bool changes_set(struct mount *mount, uint64_t ino,
		 const struct change_set *set, struct raftfs_attr *attr,
		 enum rfs_err *err);

#endif
