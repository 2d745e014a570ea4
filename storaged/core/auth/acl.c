/* Encoding, validating and evaluating POSIX access control lists. */
#include "storaged/core/auth/acl.h"

#include <string.h>

#include "storaged/core/record/keys.h"

#define XATTR_VERSION 2u
#define ENTRY_BYTES   8u
#define PERM_ALL      7u
#define MODE_PERMS    0777u
#define OWNER_SHIFT   6u
#define GROUP_SHIFT   3u

/* ---- image ----------------------------------------------------------- */

static bool has_id(uint16_t tag)
{
	return tag == ACL_USER || tag == ACL_GROUP;
}

/* Returns true if the ACL is valid. Entries are sorted by tag, a tag without an
 * id occurs only once, and entries for named users or groups need a mask. */
static bool is_in_order(const struct acl *acl)
{
	const uint32_t needed = ACL_OWNER | ACL_OWNING_GROUP | ACL_OTHER;
	uint32_t seen = 0;

	for (uint32_t i = 0; i < acl->count; i++) {
		const struct acl_entry *entry = &acl->entries[i];
		const uint32_t tag = entry->tag;

		if (tag == 0 || (tag & (tag - 1)) || tag > ACL_OTHER ||
		    seen >= tag << 1 || ((seen & tag) && !has_id(entry->tag)) ||
		    (entry->perm & ~PERM_ALL) ||
		    (has_id(entry->tag) && entry->id == UINT32_MAX))
			return false;
		seen |= tag;
	}
	return (seen & needed) == needed &&
	       (!(seen & (ACL_USER | ACL_GROUP)) || (seen & ACL_MASK));
}

enum rfs_err acl_decode(struct bytes image, struct acl *acl)
{
	struct reader r;

	acl->count = 0;
	if (image.bytes == 0)
		return RFS_ERR_OK;
	reader_init(&r, image.data, image.bytes);
	if (reader_u32le(&r) != XATTR_VERSION && !r.bad)
		return RFS_ERR_NOTSUP;
	if (r.bad || reader_left(&r) % ENTRY_BYTES != 0)
		return RFS_ERR_INVALID;
	if (reader_left(&r) / ENTRY_BYTES > ACL_ENTRIES_MAX)
		return RFS_ERR_RANGE;
	while (reader_left(&r) > 0) {
		struct acl_entry *entry = &acl->entries[acl->count++];

		entry->tag = reader_u16le(&r);
		entry->perm = reader_u16le(&r);
		entry->id = reader_u32le(&r);
		if (!has_id(entry->tag))
			entry->id = UINT32_MAX;
	}
	return acl->count == 0 || is_in_order(acl) ? RFS_ERR_OK
						   : RFS_ERR_INVALID;
}

uint64_t acl_trait(struct bytes name)
{
	if (bytes_is_text(name, ACL_ACCESS_NAME))
		return INODE_HAS_ACL;
	if (bytes_is_text(name, ACL_DEFAULT_NAME))
		return INODE_HAS_DEFAULT_ACL;
	return bytes_is_text(name, ACL_CAPS_NAME) ? INODE_HAS_CAPS : 0;
}

enum rfs_err acl_load(struct kv *kv, const struct inode *inode, uint64_t trait,
		      struct acl *acl)
{
	struct key key;
	struct bytes image;

	acl->count = 0;
	if (!(inode->traits & trait))
		return RFS_ERR_OK;
	const char *name =
		trait == INODE_HAS_ACL ? ACL_ACCESS_NAME : ACL_DEFAULT_NAME;
	enum rfs_err err = kv_get(
		kv, key_named(&key, KEY_XATTR, inode->ino, bytes_of_text(name)),
		&image);

	if (err == RFS_ERR_NOENT ||
	    (!err && (acl_decode(image, acl) || acl->count == 0)))
		return kv_corrupt(kv);
	return err;
}

uint64_t acl_inherited_bytes(struct kv *kv, const struct inode *dir,
			     enum command_op op)
{
	uint8_t image[ACL_IMAGE_MAX_BYTES];
	struct acl acl;
	bool more;

	if (op == COMMAND_SYMLINK ||
	    acl_load(kv, dir, INODE_HAS_DEFAULT_ACL, &acl) || acl.count == 0)
		return 0;
	const size_t bytes = acl_encode(&acl, image);

	(void)acl_to_mode(&acl, &more);
	return (more ? strlen(ACL_ACCESS_NAME) + bytes : 0) +
	       (op == COMMAND_MKDIR ? strlen(ACL_DEFAULT_NAME) + bytes : 0);
}

size_t acl_encode(const struct acl *acl, uint8_t image[ACL_IMAGE_MAX_BYTES])
{
	struct writer w;

	writer_init(&w, image, ACL_IMAGE_MAX_BYTES);
	writer_u32le(&w, XATTR_VERSION);
	for (uint32_t i = 0; i < acl->count; i++) {
		writer_u16le(&w, acl->entries[i].tag);
		writer_u16le(&w, acl->entries[i].perm);
		writer_u32le(&w, acl->entries[i].id);
	}
	return writer_bytes(&w);
}

/* ---- deciding -------------------------------------------------------- */

static const struct acl_entry *find(const struct acl *acl, uint16_t tag)
{
	for (uint32_t i = 0; i < acl->count; i++)
		if (acl->entries[i].tag == tag)
			return &acl->entries[i];
	return NULL;
}

static bool allows(const struct acl_entry *entry, uint32_t wanted)
{
	return entry == NULL || (entry->perm & wanted) == wanted;
}

/* If an entry names the user, only that entry and the mask decide. Otherwise
 * one of the user's groups must have all wanted bits. The entry for others
 * counts only if no group of the user has an entry. */
bool acl_allows(const struct acl *acl, const struct command_user *user,
		uint32_t gid, uint32_t wanted)
{
	const struct acl_entry *mask = find(acl, ACL_MASK);
	bool is_member = false;

	for (uint32_t i = 0; i < acl->count; i++) {
		const struct acl_entry *entry = &acl->entries[i];
		uint32_t group = entry->tag == ACL_GROUP ? entry->id : gid;

		if (entry->tag == ACL_USER && entry->id == user->uid)
			return allows(entry, wanted) && allows(mask, wanted);
		if ((entry->tag != ACL_OWNING_GROUP &&
		     entry->tag != ACL_GROUP) ||
		    !command_user_is_in(user, group))
			continue;
		if (allows(entry, wanted))
			return allows(mask, wanted);
		is_member = true;
	}
	const struct acl_entry *other = find(acl, ACL_OTHER);

	return !is_member && other != NULL && allows(other, wanted);
}

/* ---- mode ------------------------------------------------------------ */

/* Returns the position of the entry's three bits in the mode, or UINT32_MAX if
 * the mode does not show this entry. `masks` is true if the ACL has a mask. */
static uint32_t shift_of(const struct acl_entry *entry, bool masks)
{
	switch (entry->tag) {
	case ACL_OWNER:
		return OWNER_SHIFT;
	case ACL_OWNING_GROUP:
		return masks ? UINT32_MAX : GROUP_SHIFT;
	case ACL_MASK:
		return GROUP_SHIFT;
	case ACL_OTHER:
		return 0;
	default:
		return UINT32_MAX;
	}
}

uint32_t acl_to_mode(const struct acl *acl, bool *more)
{
	const bool masks = find(acl, ACL_MASK) != NULL;
	uint32_t mode = 0;

	for (uint32_t i = 0; i < acl->count; i++) {
		uint32_t shift = shift_of(&acl->entries[i], masks);

		if (shift != UINT32_MAX)
			mode |= (uint32_t)acl->entries[i].perm << shift;
	}
	*more = masks;
	return mode;
}

void acl_follow_mode(struct acl *acl, uint32_t mode)
{
	const bool masks = find(acl, ACL_MASK) != NULL;

	for (uint32_t i = 0; i < acl->count; i++) {
		uint32_t shift = shift_of(&acl->entries[i], masks);

		if (shift != UINT32_MAX)
			acl->entries[i].perm =
				(uint16_t)(mode >> shift & PERM_ALL);
	}
}

uint32_t acl_inherit(struct acl *acl, uint32_t mode)
{
	bool more;
	uint32_t both = acl_to_mode(acl, &more) & mode;

	acl_follow_mode(acl, both);
	return (mode & ~MODE_PERMS) | (both & MODE_PERMS);
}
