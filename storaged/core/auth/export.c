/* Exports: finding their directory, and mapping (squashing) their users. */
#include "storaged/core/auth/export.h"

#include <string.h>

#include "storaged/core/query.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/record/quota_usage.h"

enum rfs_err export_find_root(struct kv *kv, const char *path, uint64_t *root)
{
	struct inode dir = {.ino = INODE_ROOT};

	for (const char *slash = path; slash != NULL;) {
		const char *name = slash + 1;

		slash = strchr(name, '/');
		const size_t bytes =
			slash ? (size_t)(slash - name) : strlen(name);

		if (bytes == 0)
			continue;
		enum rfs_err err = query_lookup(
			kv, dir.ino,
			(struct bytes){(const uint8_t *)name, bytes}, &dir);

		if (err)
			return err;
		if (!inode_is(&dir, INODE_TYPE_DIR))
			return RFS_ERR_NOTDIR;
	}
	*root = dir.ino;
	return RFS_ERR_OK;
}

bool export_is_at(struct kv *kv, const char *path, uint64_t root)
{
	uint64_t found;

	return export_find_root(kv, path, &found) == RFS_ERR_OK &&
	       found == root;
}

bool export_contains(struct kv *kv, uint64_t root, const struct inode *dir)
{
	struct inode at = *dir;

	if (root == INODE_ROOT)
		return true;
	for (uint32_t level = 0; at.ino != root; level++)
		if (level == EXPORT_LEVELS_MAX || at.ino == INODE_ROOT ||
		    inode_load(kv, at.parent, &at) != RFS_ERR_OK)
			return false;
	return true;
}

bool export_lists(struct kv *kv, uint64_t root, const struct command_user *user,
		  uint64_t dir)
{
	struct inode at = {.parent = dir};

	for (uint32_t level = 0; at.ino != root; level++)
		if (level > EXPORT_LEVELS_MAX || at.ino == INODE_ROOT ||
		    inode_load(kv, at.parent, &at) != RFS_ERR_OK ||
		    permissions_allow(kv, user, &at,
				      PERMISSIONS_READ | PERMISSIONS_SEARCH))
			return false;
	return true;
}

bool export_has_quota(struct kv *kv, uint64_t root,
		      const struct quota_usage *ledger)
{
	struct inode dir;

	if (inode_load(kv, root, &dir) == RFS_ERR_OK &&
	    dir.quota == ledger->number)
		return true;
	return inode_load(kv, ledger->ino, &dir) == RFS_ERR_OK &&
	       export_contains(kv, root, &dir);
}

static bool is_squashed(const struct export_users *users, uint32_t id)
{
	return id == 0 ? users->squashes_root : users->squashes_others;
}

uint32_t export_uid(const struct export_users *users, uint32_t uid)
{
	return is_squashed(users, uid) ? users->anon_uid : uid;
}

uint32_t export_gid(const struct export_users *users, uint32_t gid)
{
	return is_squashed(users, gid) ? users->anon_gid : gid;
}

struct command_user export_user(const struct export_users *users, uint32_t uid,
				uint32_t gid, uint8_t *groups,
				size_t groups_bytes)
{
	struct command_user user = {.uid = export_uid(users, uid)};
	const size_t count = groups_bytes / sizeof(uint32_t);
	struct reader r;
	struct writer w;

	if (user.uid == 0)
		return user;
	user.gid = export_gid(users, gid);
	if (count == 0)
		return user;
	reader_init(&r, groups, groups_bytes);
	writer_init(&w, groups, groups_bytes);
	for (size_t i = 0; i < count && i < COMMAND_GROUPS_MAX; i++)
		writer_u32le(&w, export_gid(users, reader_u32le(&r)));
	user.groups = (struct bytes){groups, writer_bytes(&w)};
	return user;
}

bool export_admits(const struct export_users *users,
		   const struct command_user *user)
{
	struct reader r;

	if (export_uid(users, user->uid) != user->uid)
		return false;
	if (user->uid == 0)
		return true;
	reader_init(&r, user->groups.data, user->groups.bytes);
	while (reader_left(&r) >= sizeof(uint32_t)) {
		const uint32_t gid = reader_u32le(&r);

		if (export_gid(users, gid) != gid)
			return false;
	}
	return export_gid(users, user->gid) == user->gid;
}

static bool allows(const struct acl *acl, const struct export_users *users,
		   uint32_t uid, uint32_t gid, const struct inode *file,
		   uint32_t wanted)
{
	const struct command_user user = export_user(users, uid, gid, NULL, 0);

	return user.uid == 0 || permissions_allow_by(acl, &user, file, wanted);
}

bool export_could_open_by(const struct acl *acl,
			  const struct export_users *users,
			  const struct inode *file, uint32_t wanted)
{
	const uint32_t other = UINT32_MAX; /* an id that no file names */

	if (export_uid(users, file->uid) == file->uid ||
	    allows(acl, users, other, other, file, wanted) ||
	    allows(acl, users, other, file->gid, file, wanted))
		return true;
	for (uint32_t i = 0; i < acl->count; i++) {
		const struct acl_entry *entry = &acl->entries[i];

		if ((entry->perm & wanted) == wanted &&
		    allows(acl, users,
			   entry->tag == ACL_USER ? entry->id : other,
			   entry->tag == ACL_GROUP ? entry->id : other, file,
			   wanted))
			return true;
	}
	return false;
}

bool export_could_open(struct kv *kv, const struct export_users *users,
		       const struct inode *file, uint32_t wanted)
{
	struct acl acl;

	return acl_load(kv, file, INODE_HAS_ACL, &acl) == RFS_ERR_OK &&
	       export_could_open_by(&acl, users, file, wanted);
}
