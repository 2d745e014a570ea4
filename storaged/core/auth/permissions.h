/* The permission rules of Linux, for commands of users who are not root.
 *
 * An operation is checked when its entry is applied, against the inodes as they
 * are at that time. So a change between proposal and apply cannot give a user
 * extra rights. A command without a user is root's, or was logged before
 * commands carried users. For such a command, every function returns OK and
 * changes no mode.
 *
 * The functions read ACLs from kv, the state.
 *
 * The order of checks and errors is that of the kernel (fs/namei.c, fs/attr.c,
 * fs/xattr.c), with fs.protected_hardlinks set. The error is ACCESS if the
 * permission bits refuse the operation, and PERM if only the owner or root may
 * do it.
 */
#ifndef RAFTFS_STORAGED_CORE_AUTH_PERMISSIONS_H
#define RAFTFS_STORAGED_CORE_AUTH_PERMISSIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/core/command.h"
#include "storaged/core/record/inode.h"

#define PERMISSIONS_READ   4u
#define PERMISSIONS_WRITE  2u
#define PERMISSIONS_SEARCH 1u

/* Returns OK if the mode bits or the ACL give the user all `wanted` bits. */
RFS_MUST_USE enum rfs_err permissions_allow(struct kv *kv,
					    const struct command_user *user,
					    const struct inode *inode,
					    uint32_t wanted);

/* Returns true if the mode bits or `acl`, the inode's access ACL, give the user
 * all `wanted` bits. The user must not be root. */
struct acl;
bool permissions_allow_by(const struct acl *acl,
			  const struct command_user *user,
			  const struct inode *inode, uint32_t wanted);

/* These functions check whether a user may change the names in a directory. The
 * caller first checks that the user may search that directory. It then calls
 * permissions_add() for a new name, and permissions_remove() for a name that is
 * removed or replaced. */
RFS_MUST_USE enum rfs_err permissions_add(struct kv *kv,
					  const struct command_user *user,
					  const struct inode *parent);
RFS_MUST_USE enum rfs_err permissions_remove(struct kv *kv,
					     const struct command_user *user,
					     const struct inode *parent,
					     const struct inode *victim);
/* Checks the removal or replacement of a name for command->sticky_uid. */
RFS_MUST_USE enum rfs_err permissions_sticky(const struct command *command,
					     const struct inode *parent,
					     const struct inode *victim);
/* Checks the creation of an inode: permissions_add() must pass, and only root
 * may create a device. Returns DENIED if the inode would belong to another
 * user, or to a group of which the user is no member. */
RFS_MUST_USE enum rfs_err permissions_make(struct kv *kv,
					   const struct command *command,
					   const struct inode *parent);
/* Checks the creation of a hard link to the inode. */
RFS_MUST_USE enum rfs_err permissions_link(struct kv *kv,
					   const struct command_user *user,
					   const struct inode *inode);
/* Checks a move to another parent. A directory needs write permission for that,
 * because its ".." is rewritten. */
RFS_MUST_USE enum rfs_err permissions_move(struct kv *kv,
					   const struct command_user *user,
					   const struct inode *moved);

/* Checks the commands WRITE and FALLOCATE. */
RFS_MUST_USE enum rfs_err permissions_write(struct kv *kv,
					    const struct command_user *user,
					    const struct inode *inode);
/* Checks OPEN, and a CREATE that pins (opens) an existing file. */
RFS_MUST_USE enum rfs_err permissions_open(struct kv *kv,
					   const struct command_user *user,
					   const struct inode *inode);
/* These check SETATTR, and PUT on an existing file. */
RFS_MUST_USE enum rfs_err permissions_setattr(struct kv *kv,
					      const struct command *command,
					      const struct inode *inode);
RFS_MUST_USE enum rfs_err permissions_put(struct kv *kv,
					  const struct command *command,
					  const struct inode *inode);

/* Checks for extended attributes. permissions_get_xattr() returns NODATA for an
 * attribute that this user may not see. */
RFS_MUST_USE enum rfs_err permissions_set_xattr(struct kv *kv,
						const struct command_user *user,
						const struct inode *inode,
						struct bytes name);
RFS_MUST_USE enum rfs_err permissions_get_xattr(struct kv *kv,
						const struct command_user *user,
						const struct inode *inode,
						struct bytes name);
/* Returns true if listxattr must not show this name to the user. */
bool permissions_hide_xattr(const struct command_user *user, struct bytes name);

/* Returns true if an inode of this type can have the named attribute. The rule
 * holds for root too. The answer stays valid, because the type of an inode
 * never changes. */
bool permissions_type_takes_xattr(uint32_t mode, struct bytes name);

/* Returns the mode, without the set-gid bit if the user is neither root nor a
 * member of group gid. */
uint32_t permissions_mode(const struct command_user *user, uint32_t mode,
			  uint32_t gid);
/* Returns the mode for a file that the user creates in parent. An executable
 * file loses its set-gid bit if it inherits the parent's group and the user is
 * not in that group. */
uint32_t permissions_mode_in(const struct command_user *user, uint32_t mode,
			     const struct inode *parent);
/* Clears set-id bits after a change of content or owner. It calls
 * inode_drop_privileges(), and also clears set-gid if the user is not in the
 * file's group. Does nothing for root. */
void permissions_drop_privileges(const struct command_user *user,
				 struct inode *inode);

#endif
