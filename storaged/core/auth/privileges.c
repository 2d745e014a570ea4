/* The commands that set and remove ACLs and file capabilities. */
#include "storaged/core/auth/privileges.h"

#include <string.h>

#include "storaged/core/auth/acl.h"
#include "storaged/core/journal/journal_write.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/tree/xattr.h"

static void add_trait(struct apply *a, struct inode *inode, uint64_t trait)
{
	inode->traits |= trait;
	a->meta.traits |= trait;
}

/* ---- setting --------------------------------------------------------- */

/* Removes the command's attribute and its flag in inode.traits. An attribute
 * without its flag, left by an earlier release, counts as absent. */
static enum rfs_err take_away(struct apply *a, struct inode *inode,
			      uint64_t trait)
{
	if (!(inode->traits & trait))
		return trait == INODE_HAS_CAPS ? RFS_ERR_NODATA : RFS_ERR_OK;
	inode->traits &= ~trait;
	return xattr_take(a, inode, a->command->name);
}

static enum rfs_err set_caps(struct apply *a, struct inode *inode)
{
	const struct command *command = a->command;
	enum rfs_err err = permissions_set_xattr(a->kv, &command->user, inode,
						 command->name);

	if (err)
		return err;
	if (command->flags & COMMAND_ACL_REMOVE)
		return take_away(a, inode, INODE_HAS_CAPS);
	err = inode->traits & INODE_HAS_CAPS	  ? xattr_check_flags(a)
	      : command->flags & COMMAND_XREPLACE ? RFS_ERR_NODATA
						  : RFS_ERR_OK;
	if (!err)
		err = xattr_put(a, inode, command->name, command->data);
	if (!err)
		add_trait(a, inode, INODE_HAS_CAPS);
	return err;
}

/* Decodes the command's ACL, and checks that the user may set it. *acl is empty
 * if the command removes the ACL. */
static enum rfs_err new_acl(struct apply *a, const struct inode *inode,
			    uint64_t trait, struct acl *acl)
{
	const struct command *command = a->command;
	enum rfs_err err = RFS_ERR_OK;

	acl->count = 0;
	if (!(command->flags & COMMAND_ACL_REMOVE))
		err = acl_decode(command->data, acl);
	if (err)
		return err;
	if (inode_is(inode, INODE_TYPE_SYMLINK))
		return RFS_ERR_NOTSUP;
	if (trait == INODE_HAS_DEFAULT_ACL && !inode_is(inode, INODE_TYPE_DIR))
		return acl->count ? RFS_ERR_ACCESS : RFS_ERR_OK;
	return permissions_set_xattr(a->kv, &command->user, inode,
				     command->name);
}

/* Sets the mode from an access ACL. Returns true if the mode cannot express the
 * whole ACL, which must then be stored. */
static bool set_mode(const struct command *command, const struct acl *acl,
		     struct inode *inode)
{
	const uint32_t shown = 0777u;
	bool more;

	inode->mode = (inode->mode & ~shown) | acl_to_mode(acl, &more);
	inode->mode = permissions_mode(&command->user, inode->mode, inode->gid);
	if (command->flags & COMMAND_ACL_DROP_SGID)
		inode->mode &= ~INODE_SETGID;
	return more;
}

static enum rfs_err set_acl(struct apply *a, struct inode *inode,
			    uint64_t trait)
{
	uint8_t image[ACL_IMAGE_MAX_BYTES];
	struct acl acl;
	bool keep;
	enum rfs_err err = new_acl(a, inode, trait, &acl);

	if (err)
		return err;
	journal_write_rights(a, inode);
	keep = acl.count > 0;
	if (keep && trait == INODE_HAS_ACL)
		keep = set_mode(a->command, &acl, inode);
	if (!keep)
		return take_away(a, inode, trait);
	err = xattr_put(a, inode, a->command->name,
			(struct bytes){image, acl_encode(&acl, image)});
	if (!err)
		add_trait(a, inode, trait);
	return err;
}

enum rfs_err privileges_set(struct apply *a)
{
	const uint64_t trait = acl_trait(a->command->name);
	struct inode inode;
	enum rfs_err err = inode_load(a->kv, a->command->ino, &inode);

	if (!err && trait == 0)
		err = RFS_ERR_INVALID;
	if (!err)
		err = trait == INODE_HAS_CAPS ? set_caps(a, &inode)
					      : set_acl(a, &inode, trait);
	if (err)
		return err;
	apply_save(a, &inode);
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

/* ---- following ------------------------------------------------------- */

/* Stores an ACL that was derived by inheritance or chmod. Such an ACL never
 * exceeds the size limits. */
static void keep_acl(struct apply *a, struct inode *inode, uint64_t trait,
		     const struct acl *acl)
{
	const char *name =
		trait == INODE_HAS_ACL ? ACL_ACCESS_NAME : ACL_DEFAULT_NAME;
	uint8_t image[ACL_IMAGE_MAX_BYTES];
	size_t bytes = acl_encode(acl, image);

	if (xattr_put(a, inode, bytes_of_text(name),
		      (struct bytes){image, bytes}) == RFS_ERR_OK)
		add_trait(a, inode, trait);
}

void privileges_inherit(struct apply *a, const struct inode *parent,
			struct inode *inode)
{
	struct acl acl;
	bool more;

	if (!(parent->traits & INODE_HAS_DEFAULT_ACL) ||
	    inode_is(inode, INODE_TYPE_SYMLINK) ||
	    acl_load(a->kv, parent, INODE_HAS_DEFAULT_ACL, &acl))
		return;
	if (inode_is(inode, INODE_TYPE_DIR))
		keep_acl(a, inode, INODE_HAS_DEFAULT_ACL, &acl);
	inode->mode = acl_inherit(&acl, inode->mode | a->command->masked);
	(void)acl_to_mode(&acl, &more);
	if (more)
		keep_acl(a, inode, INODE_HAS_ACL, &acl);
}

void privileges_follow_mode(struct apply *a, struct inode *inode)
{
	struct acl acl;

	if (!(inode->traits & INODE_HAS_ACL) ||
	    acl_load(a->kv, inode, INODE_HAS_ACL, &acl))
		return;
	acl_follow_mode(&acl, inode->mode);
	keep_acl(a, inode, INODE_HAS_ACL, &acl);
}

void privileges_drop_caps(struct apply *a, struct inode *inode)
{
	if (!(inode->traits & INODE_HAS_CAPS))
		return;
	inode->traits &= ~(uint64_t)INODE_HAS_CAPS;
	(void)xattr_take(a, inode, bytes_of_text(ACL_CAPS_NAME));
}
