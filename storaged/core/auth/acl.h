/* POSIX access control lists: their encoding (the "image"), and what they
 * allow.
 *
 * The image is that of the extended attributes system.posix_acl_access and
 * system.posix_acl_default (linux/posix_acl_xattr.h): version u32, then tag
 * u16, permissions u16 and id u32 of each entry, little-endian. The rules are
 * those of fs/posix_acl.c.
 *
 * An access ACL always agrees with the mode bits. The bits of the owner and of
 * others are in both. The mode's group bits equal the ACL's mask, if the ACL
 * has one. An ACL that the mode bits can express completely is not stored.
 *
 * ACLs and file capabilities are extended attributes that count only if their
 * flag is set in inode.traits. An attribute with such a name but without its
 * flag was set by an earlier release; it has no effect and is not shown.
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
#define ACL_CAPS_NAME	 "security.capability" /* file capabilities */

/* The most entries in one ACL. The kernel's FUSE reads at most one page (4 KiB)
 * of an ACL, which holds this many. */
#define ACL_ENTRIES_MAX	    511u
#define ACL_IMAGE_MAX_BYTES (4u + 8u * ACL_ENTRIES_MAX)

enum acl_tag {
	ACL_OWNER = 0x01,
	ACL_USER = 0x02, /* the entry's id is a uid */
	ACL_OWNING_GROUP = 0x04,
	ACL_GROUP = 0x08, /* the entry's id is a gid */
	ACL_MASK = 0x10,
	ACL_OTHER = 0x20,
};

struct acl_entry {
	uint16_t tag;
	uint16_t perm;
	uint32_t id; /* uid or gid; UINT32_MAX for tags without an id */
};

struct acl {
	uint32_t count; /* number of entries; 0 means that there is no ACL */
	struct acl_entry entries[ACL_ENTRIES_MAX];
};

/* Decodes an image. An image without bytes or without entries gives an empty
 * ACL. Returns INVALID if the image is malformed or its entries break the POSIX
 * rules, NOTSUP for another format version, and RANGE for too many entries. */
RFS_MUST_USE enum rfs_err acl_decode(struct bytes image, struct acl *acl);

/* Returns the flag of inode.traits that the extended attribute with this name
 * needs, or 0 if it needs no flag. */
uint64_t acl_trait(struct bytes name);

/* Loads the inode's access ACL (trait INODE_HAS_ACL) or default ACL
 * (INODE_HAS_DEFAULT_ACL). *acl is empty if the inode has no such ACL. An error
 * is also recorded in kv. */
RFS_MUST_USE enum rfs_err acl_load(struct kv *kv, const struct inode *inode,
				   uint64_t trait, struct acl *acl);

/* Returns the size of the ACL attributes, names and values, that a new inode
 * inherits when op creates it in dir. See privileges_inherit(). */
uint64_t acl_inherited_bytes(struct kv *kv, const struct inode *dir,
			     enum command_op op);

/* Returns the length of the image in bytes. */
size_t acl_encode(const struct acl *acl, uint8_t image[ACL_IMAGE_MAX_BYTES]);

/* Returns true if the ACL gives the user all `wanted` bits (PERMISSIONS_READ
 * and so on). The user must not be the file's owner. gid is the file's
 * group. */
bool acl_allows(const struct acl *acl, const struct command_user *user,
		uint32_t gid, uint32_t wanted);

/* Returns the nine permission bits of the mode that matches the ACL. Sets *more
 * if these bits cannot express the whole ACL. */
uint32_t acl_to_mode(const struct acl *acl, bool *more);

/* Updates the ACL after a chmod, so that it agrees with the new mode. */
void acl_follow_mode(struct acl *acl, uint32_t mode);

/* Turns *acl, the default ACL of a directory, into the access ACL of a new
 * inode in that directory. `mode` is the requested mode. Returns the mode that
 * the inode gets. */
uint32_t acl_inherit(struct acl *acl, uint32_t mode);

#endif
