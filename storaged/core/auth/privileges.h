/* Changes of ACLs and of file capabilities (capabilities(7)), which grant
 * rights beside the mode. acl.h evaluates ACLs. */
#ifndef RAFTFS_STORAGED_CORE_AUTH_PRIVILEGES_H
#define RAFTFS_STORAGED_CORE_AUTH_PRIVILEGES_H

#include "storaged/core/apply.h"

/* COMMAND_SET_ACL. INVALID: no such attribute, or no sound ACL; ACCESS: a
 * default ACL for a file; NOTSUP: an ACL for a symbolic link; else as
 * xattr_change() and xattr_erase(), but an ACL that is absent may be removed.
 */
enum rfs_err privileges_set(struct apply *a);

/* A new inode in parent: its mode and ACLs as the default ACL of parent has
 * them. The inode is not saved. */
void privileges_inherit(struct apply *a, const struct inode *parent,
			struct inode *inode);

/* The mode has changed: the ACL follows. */
void privileges_follow_mode(struct apply *a, struct inode *inode);

/* Content or owner changes: a program loses its capabilities. The inode is not
 * saved. */
void privileges_drop_caps(struct apply *a, struct inode *inode);

#endif
