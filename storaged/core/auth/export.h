/* An export: the directory that a remote client may use, and the users that it
 * may act as. As in NFS, the client names the user of each request, and the
 * export replaces ("squashes") those that the client is not trusted with. */
#ifndef RAFTFS_STORAGED_CORE_AUTH_EXPORT_H
#define RAFTFS_STORAGED_CORE_AUTH_EXPORT_H

#include "storaged/core/auth/acl.h"
#include "storaged/core/command.h"
#include "storaged/core/record/inode.h"

#define EXPORT_LEVELS_MAX 2048u /* of directories below its root */

struct export_users {
	bool squashes_root; /* uid 0 and gid 0 */
	bool squashes_others;
	uint32_t anon_uid; /* not 0 */
	uint32_t anon_gid;
};

/* The directory at an absolute path. NOENT; NOTDIR, also for a symbolic link:
 * whoever may write beside it could point it anywhere. */
RFS_MUST_USE enum rfs_err export_find_root(struct kv *kv, const char *path,
					   uint64_t *root);

/* Does the path lead to this directory? An earlier tree belongs to the export
 * only if it did so then (STORAGE.md X10). */
bool export_is_at(struct kv *kv, const char *path, uint64_t root);

/* Is this directory the root, or below it? */
bool export_contains(struct kv *kv, uint64_t root, const struct inode *dir);

/* The same, and would find(1) from the root list it for this user? */
bool export_lists(struct kv *kv, uint64_t root, const struct command_user *user,
		  uint64_t dir);

/* Does this directory quota lie in the export, or does the root count for it?
 */
struct quota_usage;
bool export_has_quota(struct kv *kv, uint64_t root,
		      const struct quota_usage *ledger);

uint32_t export_uid(const struct export_users *users, uint32_t uid);
uint32_t export_gid(const struct export_users *users, uint32_t gid);

/* The user that a caller counts as. groups, as in struct command_user, are
 * squashed in place and borrowed. */
struct command_user export_user(const struct export_users *users, uint32_t uid,
				uint32_t gid, uint8_t *groups,
				size_t groups_bytes);

/* May the client act as this user: would export_user() leave it as it is? */
bool export_admits(const struct export_users *users,
		   const struct command_user *user);

/* Could a user that the client may act as open this file for `wanted`
 * (permissions.h)? The owner always can, after chmod. So to serve an open file
 * by this rule gives the client nothing that it could not get by naming a user.
 */
bool export_could_open(struct kv *kv, const struct export_users *users,
		       const struct inode *file, uint32_t wanted);
/* The same with the access ACL at hand. */
bool export_could_open_by(const struct acl *acl,
			  const struct export_users *users,
			  const struct inode *file, uint32_t wanted);

#endif
