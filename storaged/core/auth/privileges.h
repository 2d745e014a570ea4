/* Changes of ACLs and of file capabilities (capabilities(7)), which grant
 * rights beside the mode. acl.h evaluates ACLs. */
#ifndef RAFTFS_STORAGED_CORE_AUTH_PRIVILEGES_H
#define RAFTFS_STORAGED_CORE_AUTH_PRIVILEGES_H

#include "storaged/core/apply.h"

/* Applies COMMAND_SET_ACL. Returns INVALID for an unknown attribute name or a
 * malformed ACL, ACCESS for a default ACL on a file, and NOTSUP for an ACL on a
 * symbolic link. Other errors are those of xattr_change() and xattr_erase(),
 * except that removing an absent ACL succeeds. */
enum rfs_err privileges_set(struct apply *a);

/* Gives a new inode the mode and the ACLs that follow from its parent's default
 * ACL. The caller saves the inode. */
void privileges_inherit(struct apply *a, const struct inode *parent,
			struct inode *inode);

/* Updates the inode's access ACL after its mode has changed. */
void privileges_follow_mode(struct apply *a, struct inode *inode);

/* Removes the file capabilities, because the content or the owner changes. The
 * caller saves the inode. */
void privileges_drop_caps(struct apply *a, struct inode *inode);

#endif
