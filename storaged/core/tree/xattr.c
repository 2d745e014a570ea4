/* Extended attributes of inodes. */
#include "storaged/core/tree/xattr.h"

#include "storaged/core/auth/acl.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/tree/quota.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/record/deferred.h"

/* Get the length of the attribute's value. Returns NODATA if the attribute does
 * not exist. */
static enum rfs_err find(struct apply *a, uint64_t ino, struct bytes name,
			 size_t *bytes)
{
	struct key key;
	struct bytes value;
	enum rfs_err err =
		kv_get(a->kv, key_named(&key, KEY_XATTR, ino, name), &value);

	if (!err)
		*bytes = value.bytes;
	return err == RFS_ERR_NOENT ? RFS_ERR_NODATA : err;
}

enum rfs_err xattr_put(struct apply *a, struct inode *inode, struct bytes name,
		       struct bytes value)
{
	size_t total = inode->xattr_bytes + value.bytes, old;
	struct key key;
	enum rfs_err err = find(a, inode->ino, name, &old);

	if (err && err != RFS_ERR_NODATA)
		return err;
	if (err == RFS_ERR_OK)
		total -= old;
	else
		total += name.bytes;
	if (total > INODE_XATTRS_MAX_BYTES)
		return RFS_ERR_NOSPC;
	if (a->meta.bounded && total > inode->xattr_bytes) {
		err = quota_may_grow(a, inode, total - inode->xattr_bytes);
		if (err)
			return err;
	}
	kv_put(a->kv, key_named(&key, KEY_XATTR, inode->ino, name), value);
	inode->xattr_bytes = (uint32_t)total;
	return RFS_ERR_OK;
}

enum rfs_err xattr_take(struct apply *a, struct inode *inode, struct bytes name)
{
	struct key key;
	size_t bytes;
	enum rfs_err err = find(a, inode->ino, name, &bytes);

	if (err)
		return err;
	inode->xattr_bytes -= (uint32_t)(name.bytes + bytes);
	kv_del(a->kv, key_named(&key, KEY_XATTR, inode->ino, name));
	return RFS_ERR_OK;
}

/* Loads the inode, and checks that the user may change this attribute. Returns
 * NOTSUP if the attribute is an ACL or file capability that is in force,
 * because only privileges_set() may change those. */
static enum rfs_err load(struct apply *a, struct inode *inode)
{
	const struct command *command = a->command;
	enum rfs_err err = inode_load(a->kv, command->ino, inode);

	if (err)
		return err;
	if (inode->traits & acl_trait(command->name))
		return RFS_ERR_NOTSUP;
	return permissions_set_xattr(a->kv, &command->user, inode,
				     command->name);
}

enum rfs_err xattr_check_flags(struct apply *a)
{
	size_t bytes;
	enum rfs_err err = find(a, a->command->ino, a->command->name, &bytes);

	if (err == RFS_ERR_OK && (a->command->flags & COMMAND_XCREATE))
		return RFS_ERR_EXIST;
	if (err == RFS_ERR_NODATA && !(a->command->flags & COMMAND_XREPLACE))
		return RFS_ERR_OK;
	return err;
}

enum rfs_err xattr_change(struct apply *a)
{
	struct inode inode;
	enum rfs_err err = load(a, &inode);

	if (!err)
		err = xattr_check_flags(a);
	if (!err)
		err = xattr_put(a, &inode, a->command->name, a->command->data);
	if (err)
		return err;
	apply_save(a, &inode);
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

enum rfs_err xattr_erase(struct apply *a)
{
	struct inode inode;
	enum rfs_err err = load(a, &inode);

	if (!err)
		err = xattr_take(a, &inode, a->command->name);
	if (err)
		return err;
	apply_save(a, &inode);
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

/* Get the key of the inode's first attribute. Returns false if it has none. */
static bool find_first(struct kv *kv, uint64_t ino, struct key *room,
		       struct bytes *key)
{
	struct bytes found, value, name;

	if (kv_seek(kv, key_number(room, KEY_XATTR, ino), &found, &value) !=
		    RFS_ERR_OK ||
	    !key_is_named(found, KEY_XATTR, ino, &name))
		return false;
	*key = key_named(room, KEY_XATTR, ino, name);
	return true;
}

void xattr_erase_all(struct apply *a, const struct inode *inode)
{
	struct bytes key;
	struct key room;

	if (inode->xattr_bytes == 0)
		return;
	while (find_first(a->kv, inode->ino, &room, &key)) {
		if (a->meta.bounded && !apply_may_discard(a)) {
			deferred_put(a->kv, &a->meta, DEFERRED_XATTRS,
				     inode->ino, (struct bytes){0});
			return;
		}
		kv_del(a->kv, key);
	}
}

void xattr_reap(struct apply *a, uint64_t ino, uint32_t limit)
{
	struct bytes key;
	struct key room;

	while (find_first(a->kv, ino, &room, &key)) {
		if (limit-- == 0)
			return;
		kv_del(a->kv, key);
	}
	deferred_del(a->kv, &a->meta, DEFERRED_XATTRS, ino);
}
