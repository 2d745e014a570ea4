/* The permission rules of Linux, for commands of users who are not root.
 *
 * Each operation asks when its entry is applied, with the inodes as they are at
 * that moment. So nothing that other entries changed meanwhile can lend a user
 * rights. A command without a user is root's, or was logged before commands
 * carried users: then every function says OK and changes no mode.
 *
 * kv: the state, to read an ACL from.
 *
 * The order of questions and errors is that of the kernel (fs/namei.c,
 * fs/attr.c, fs/xattr.c), with fs.protected_hardlinks set. Errors: ACCESS where
 * permission bits refuse, PERM where only an owner or root may.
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

/* Do the owner, group or other bits, or the ACL, allow all that is wanted? */
RFS_MUST_USE enum rfs_err permissions_allow(struct kv *kv,
					    const struct command_user *user,
					    const struct inode *inode,
					    uint32_t wanted);

/* The same with the access ACL at hand, for a user who is not root. */
struct acl;
bool permissions_allow_by(const struct acl *acl,
			  const struct command_user *user,
			  const struct inode *inode, uint32_t wanted);

/* Names. First the parent must be searchable; then a new name needs rights_add,
 * a name that goes or means something else rights_remove. */
RFS_MUST_USE enum rfs_err permissions_add(struct kv *kv,
					  const struct command_user *user,
					  const struct inode *parent);
RFS_MUST_USE enum rfs_err permissions_remove(struct kv *kv,
					     const struct command_user *user,
					     const struct inode *parent,
					     const struct inode *victim);
/* A new inode: permissions_add(), and no device. DENIED: it would belong to
 * another user, or to a group that is not the user's. */
RFS_MUST_USE enum rfs_err permissions_make(struct kv *kv,
					   const struct command *command,
					   const struct inode *parent);
/* Another name for inode. */
RFS_MUST_USE enum rfs_err permissions_link(struct kv *kv,
					   const struct command_user *user,
					   const struct inode *inode);
/* A directory that gets another parent has its ".." rewritten. */
RFS_MUST_USE enum rfs_err permissions_move(struct kv *kv,
					   const struct command_user *user,
					   const struct inode *moved);

/* WRITE, FALLOCATE. */
RFS_MUST_USE enum rfs_err permissions_write(struct kv *kv,
					    const struct command_user *user,
					    const struct inode *inode);
/* OPEN, and CREATE with a pin of a file that is there. */
RFS_MUST_USE enum rfs_err permissions_open(struct kv *kv,
					   const struct command_user *user,
					   const struct inode *inode);
/* SETATTR, and PUT on a file that is there. */
RFS_MUST_USE enum rfs_err permissions_setattr(struct kv *kv,
					      const struct command *command,
					      const struct inode *inode);
RFS_MUST_USE enum rfs_err permissions_put(struct kv *kv,
					  const struct command *command,
					  const struct inode *inode);

/* Extended attributes: NODATA for those that this user cannot see. */
RFS_MUST_USE enum rfs_err permissions_set_xattr(struct kv *kv,
						const struct command_user *user,
						const struct inode *inode,
						struct bytes name);
RFS_MUST_USE enum rfs_err permissions_get_xattr(struct kv *kv,
						const struct command_user *user,
						const struct inode *inode,
						struct bytes name);
/* Is the name left out of this user's listings? */
bool permissions_hide_xattr(const struct command_user *user, struct bytes name);

/* May an inode of this type have that attribute at all? It is root's rule too;
 * the type of an inode never changes. */
bool permissions_type_takes_xattr(uint32_t mode, struct bytes name);

/* The mode without the set-gid bit, if the user is not of group gid. */
uint32_t permissions_mode(const struct command_user *user, uint32_t mode,
			  uint32_t gid);
/* The mode of a file that is made in parent: an executable one is not set-gid
 * for a group that comes from the parent and is not the user's. */
uint32_t permissions_mode_in(const struct command_user *user, uint32_t mode,
			     const struct inode *parent);
/* After a change of content or owner: inode_drop_privileges(), and set-gid of a
 * group that is not the user's in any case. For root: nothing. */
void permissions_drop_privileges(const struct command_user *user,
				 struct inode *inode);

#endif
