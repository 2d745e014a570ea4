/* POSIX access control lists: their image, and what they allow.
 *
 * The image is that of the extended attributes system.posix_acl_access and
 * system.posix_acl_default (linux/posix_acl_xattr.h): version u32, then tag
 * u16, permissions u16 and id u32 of each entry, little-endian. The rules are
 * those of fs/posix_acl.c.
 *
 * An access ACL and the mode bits say the same: the owner's bits are in both,
 * the group's bits are the mask, if there is one, and others' are in both. An
 * ACL that says no more than a mode is not kept.
 *
 * ACLs and file capabilities are extended attributes that count only if the
 * inode says that it has them (inode.traits). Without its trait, an attribute
 * with such a name was set in an earlier release: it has no effect and is not
 * shown.
 */
#ifndef RAFTFS_STORAGED_CORE_AUTH_ACL_H
#define RAFTFS_STORAGED_CORE_AUTH_ACL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/err.h"
#include "storaged/core/command.h"
#include "storaged/core/record/inode.h"
#include "storaged/core/record/kv.h"

#define ACL_ACCESS_NAME	 "system.posix_acl_access"
#define ACL_DEFAULT_NAME "system.posix_acl_default"
#define ACL_CAPS_NAME	 "security.capability" /* of a program */

#define ACL_ENTRIES_MAX	    511u /* the kernel's FUSE reads one page */
#define ACL_IMAGE_MAX_BYTES (4u + 8u * ACL_ENTRIES_MAX)

enum acl_tag {
	ACL_OWNER = 0x01,
	ACL_USER = 0x02, /* id */
	ACL_OWNING_GROUP = 0x04,
	ACL_GROUP = 0x08, /* id */
	ACL_MASK = 0x10,
	ACL_OTHER = 0x20,
};

struct acl_entry {
	uint16_t tag;
	uint16_t perm;
	uint32_t id; /* UINT32_MAX if the tag has none */
};

struct acl {
	uint32_t count; /* 0: there is none */
	struct acl_entry entries[ACL_ENTRIES_MAX];
};

/* INVALID: no ACL, or one that is not in order; NOTSUP: of another version;
 * RANGE: too many entries. No bytes, or no entries: an empty one. */
RFS_MUST_USE enum rfs_err acl_decode(struct bytes image, struct acl *acl);

/* The trait that an attribute with this name needs; 0: none. */
uint64_t acl_trait(struct bytes name);

/* The ACL that this trait stands for; an empty one if the inode has none. An
 * error is remembered by the kv. */
RFS_MUST_USE enum rfs_err acl_load(struct kv *kv, const struct inode *inode,
				   uint64_t trait, struct acl *acl);

/* The bytes of the extended attributes that an inode inherits when op makes it
 * in this directory: see privileges_inherit(). */
uint64_t acl_inherited_bytes(struct kv *kv, const struct inode *dir,
			     enum command_op op);

/* Returns the bytes used. */
size_t acl_encode(const struct acl *acl, uint8_t image[ACL_IMAGE_MAX_BYTES]);

/* May somebody who is not the owner do all that is wanted (permissions.h)? */
bool acl_allows(const struct acl *acl, const struct command_user *user,
		uint32_t gid, uint32_t wanted);

/* The permissions that the mode shows. *more: the ACL says more than those. */
uint32_t acl_to_mode(const struct acl *acl, bool *more);

/* chmod: the ACL follows the mode. */
void acl_follow_mode(struct acl *acl, uint32_t mode);

/* The default ACL of a directory becomes the access ACL of a new inode in it,
 * which was to have this mode. Returns the mode that it gets. */
uint32_t acl_inherit(struct acl *acl, uint32_t mode);

#endif
