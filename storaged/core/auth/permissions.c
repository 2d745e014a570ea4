/* Permission checks: mode bits, sticky directories, ownership, set-gid. */
#include "storaged/core/auth/permissions.h"

#include <string.h>

#include "storaged/core/auth/acl.h"

#define STICKY	    01000u
#define GROUP_PERMS 0070u

static bool is_root(const struct command_user *user)
{
	return user->uid == 0;
}

static bool owns(const struct command_user *user, const struct inode *inode)
{
	return is_root(user) || inode->uid == user->uid;
}

/* As in the kernel, the ACL is ignored while the mode's group bits (the ACL's
 * mask) are all zero. */
bool permissions_allow_by(const struct acl *acl,
			  const struct command_user *user,
			  const struct inode *inode, uint32_t wanted)
{
	uint32_t bits = inode->mode;

	if (inode->uid == user->uid)
		bits >>= 6;
	else if (acl->count > 0 && (bits & GROUP_PERMS))
		return acl_allows(acl, user, inode->gid, wanted);
	else if (command_user_is_in(user, inode->gid))
		bits >>= 3;
	return (bits & wanted) == wanted;
}

enum rfs_err permissions_allow(struct kv *kv, const struct command_user *user,
			       const struct inode *inode, uint32_t wanted)
{
	struct acl acl;

	if (is_root(user))
		return RFS_ERR_OK;
	enum rfs_err err = acl_load(kv, inode, INODE_HAS_ACL, &acl);

	if (err)
		return err;
	return permissions_allow_by(&acl, user, inode, wanted) ? RFS_ERR_OK
							       : RFS_ERR_ACCESS;
}

/* ---- names ----------------------------------------------------------- */

enum rfs_err permissions_add(struct kv *kv, const struct command_user *user,
			     const struct inode *parent)
{
	return permissions_allow(kv, user, parent,
				 PERMISSIONS_WRITE | PERMISSIONS_SEARCH);
}

static enum rfs_err check_sticky(const struct command_user *user,
				 const struct inode *parent,
				 const struct inode *victim)
{
	return (parent->mode & STICKY) && !owns(user, parent) &&
			       !owns(user, victim)
		       ? RFS_ERR_PERM
		       : RFS_ERR_OK;
}

enum rfs_err permissions_sticky(const struct command *command,
				const struct inode *parent,
				const struct inode *victim)
{
	return check_sticky(&(struct command_user){.uid = command->sticky_uid},
			    parent, victim);
}

enum rfs_err permissions_remove(struct kv *kv, const struct command_user *user,
				const struct inode *parent,
				const struct inode *victim)
{
	enum rfs_err err = permissions_add(kv, user, parent);

	return err ? err : check_sticky(user, parent, victim);
}

/* A character device 0:0 is a whiteout of overlayfs, which anybody may make. */
static bool is_device(const struct command *command)
{
	uint32_t type = command->mode & INODE_TYPE_MASK;

	return command->op == COMMAND_MKNOD &&
	       (type == INODE_TYPE_BLOCK ||
		(type == INODE_TYPE_CHAR && command->rdev != 0));
}

enum rfs_err permissions_make(struct kv *kv, const struct command *command,
			      const struct inode *parent)
{
	const struct command_user *user = &command->user;

	if (is_root(user))
		return RFS_ERR_OK;
	if (command->uid != user->uid ||
	    !command_user_is_in(user, command->gid))
		return RFS_ERR_DENIED;
	enum rfs_err err = permissions_add(kv, user, parent);

	return !err && is_device(command) ? RFS_ERR_PERM : err;
}

/* The rule of fs.protected_hardlinks = 1. Without it, a user's link could keep
 * a file alive, with its set-id bits, after the owner has removed it. */
enum rfs_err permissions_link(struct kv *kv, const struct command_user *user,
			      const struct inode *inode)
{
	const uint32_t runs_as_group = INODE_SETGID | INODE_GROUP_EXEC;

	if (owns(user, inode))
		return RFS_ERR_OK;
	if (!inode_is(inode, INODE_TYPE_REGULAR) ||
	    (inode->mode & INODE_SETUID) ||
	    (inode->mode & runs_as_group) == runs_as_group ||
	    permissions_allow(kv, user, inode,
			      PERMISSIONS_READ | PERMISSIONS_WRITE))
		return RFS_ERR_PERM;
	return RFS_ERR_OK;
}

enum rfs_err permissions_move(struct kv *kv, const struct command_user *user,
			      const struct inode *moved)
{
	if (!inode_is(moved, INODE_TYPE_DIR))
		return RFS_ERR_OK;
	return permissions_allow(kv, user, moved, PERMISSIONS_WRITE);
}

/* ---- content and attributes ------------------------------------------ */

enum rfs_err permissions_write(struct kv *kv, const struct command_user *user,
			       const struct inode *inode)
{
	return user->writes
		       ? RFS_ERR_OK
		       : permissions_allow(kv, user, inode, PERMISSIONS_WRITE);
}

enum rfs_err permissions_open(struct kv *kv, const struct command_user *user,
			      const struct inode *inode)
{
	if (permissions_write(kv, user, inode) == RFS_ERR_OK)
		return RFS_ERR_OK;
	return permissions_allow(kv, user, inode, PERMISSIONS_READ);
}

/* A user with write permission may set both times to now, as touch(1) does, or
 * change the size, which updates the times. Only the owner may set other
 * times. */
static enum rfs_err may_set_times(struct kv *kv, const struct command *command,
				  const struct inode *inode)
{
	const uint32_t now = COMMAND_SET_ATIME_NOW | COMMAND_SET_MTIME_NOW;
	uint32_t mask = command->set_mask;

	if (owns(&command->user, inode))
		return RFS_ERR_OK;
	if (mask & (COMMAND_SET_ATIME | COMMAND_SET_MTIME))
		return RFS_ERR_PERM;
	if (!(mask & now) || (mask & COMMAND_SET_SIZE))
		return RFS_ERR_OK;
	return (mask & now) == now ? permissions_allow(kv, &command->user,
						       inode, PERMISSIONS_WRITE)
				   : RFS_ERR_PERM;
}

enum rfs_err permissions_setattr(struct kv *kv, const struct command *command,
				 const struct inode *inode)
{
	const struct command_user *user = &command->user;
	uint32_t mask = command->set_mask;
	enum rfs_err err = RFS_ERR_OK;

	if (is_root(user))
		return RFS_ERR_OK;
	if (mask & COMMAND_SET_SIZE)
		err = permissions_write(kv, user, inode);
	if (err)
		return err;
	if ((mask & (COMMAND_SET_UID | COMMAND_SET_GID | COMMAND_SET_MODE)) &&
	    !owns(user, inode))
		return RFS_ERR_PERM;
	if ((mask & COMMAND_SET_UID) && command->uid != inode->uid)
		return RFS_ERR_PERM;
	if ((mask & COMMAND_SET_GID) && command->gid != inode->gid &&
	    !command_user_is_in(user, command->gid))
		return RFS_ERR_PERM;
	return may_set_times(kv, command, inode);
}

enum rfs_err permissions_put(struct kv *kv, const struct command *command,
			     const struct inode *inode)
{
	enum rfs_err err =
		permissions_allow(kv, &command->user, inode, PERMISSIONS_WRITE);

	if (err)
		return err;
	return command->set_mask && !owns(&command->user, inode) ? RFS_ERR_PERM
								 : RFS_ERR_OK;
}

/* ---- extended attributes --------------------------------------------- */

static bool is_in(struct bytes name, const char *space)
{
	size_t bytes = strlen(space);

	return name.bytes >= bytes && memcmp(name.data, space, bytes) == 0;
}

bool permissions_type_takes_xattr(uint32_t mode, struct bytes name)
{
	uint32_t type = mode & INODE_TYPE_MASK;

	return !is_in(name, "user.") || type == INODE_TYPE_REGULAR ||
	       type == INODE_TYPE_DIR;
}

enum rfs_err permissions_set_xattr(struct kv *kv,
				   const struct command_user *user,
				   const struct inode *inode, struct bytes name)
{
	if (is_root(user))
		return RFS_ERR_OK;
	if (is_in(name, "trusted.") || is_in(name, "security.") ||
	    !permissions_type_takes_xattr(inode->mode, name))
		return RFS_ERR_PERM;
	/* Only the owner may set ACLs ("system."), or attributes of a sticky
	 * directory, which many users can write. */
	if ((is_in(name, "system.") ||
	     (inode_is(inode, INODE_TYPE_DIR) && (inode->mode & STICKY))) &&
	    !owns(user, inode))
		return RFS_ERR_PERM;
	return is_in(name, "system.")
		       ? RFS_ERR_OK
		       : permissions_allow(kv, user, inode, PERMISSIONS_WRITE);
}

enum rfs_err permissions_get_xattr(struct kv *kv,
				   const struct command_user *user,
				   const struct inode *inode, struct bytes name)
{
	if (is_root(user) || is_in(name, "security.") || is_in(name, "system."))
		return RFS_ERR_OK;
	if (is_in(name, "trusted.") ||
	    !permissions_type_takes_xattr(inode->mode, name))
		return RFS_ERR_NODATA;
	return permissions_allow(kv, user, inode, PERMISSIONS_READ);
}

bool permissions_hide_xattr(const struct command_user *user, struct bytes name)
{
	return !is_root(user) && is_in(name, "trusted.");
}

/* ---- set-id bits ----------------------------------------------------- */

uint32_t permissions_mode(const struct command_user *user, uint32_t mode,
			  uint32_t gid)
{
	return is_root(user) || command_user_is_in(user, gid)
		       ? mode
		       : mode & ~INODE_SETGID;
}

uint32_t permissions_mode_in(const struct command_user *user, uint32_t mode,
			     const struct inode *parent)
{
	if ((mode & INODE_TYPE_MASK) == INODE_TYPE_DIR ||
	    !(mode & INODE_GROUP_EXEC) || !(parent->mode & INODE_SETGID))
		return mode;
	return permissions_mode(user, mode, parent->gid);
}

void permissions_drop_privileges(const struct command_user *user,
				 struct inode *inode)
{
	if (is_root(user) || !inode_is(inode, INODE_TYPE_REGULAR))
		return;
	inode_drop_privileges(inode);
	inode->mode = permissions_mode(user, inode->mode, inode->gid);
}
