/* An export: the directory that a remote client may use, and the users that it
 * may act as. As in NFS, the client names the user of each request, and the
 * export replaces ("squashes") those that the client is not trusted with. */
#ifndef RAFTFS_STORAGED_CORE_AUTH_EXPORT_H
#define RAFTFS_STORAGED_CORE_AUTH_EXPORT_H

#include "storaged/core/auth/acl.h"
#include "storaged/core/command.h"
#include "storaged/core/record/inode.h"

/* The greatest depth of a directory below the root of an export. */
#define EXPORT_LEVELS_MAX 2048u

struct export_users {
	bool squashes_root; /* replace uid 0 and gid 0 */
	bool squashes_others;
	uint32_t anon_uid; /* the uid that replaces a squashed one; never 0 */
	uint32_t anon_gid;
};

/* Finds the inode number of the directory at an absolute path. Returns NOENT or
 * NOTDIR if there is no such directory. A symbolic link in the path gives
 * NOTDIR, because a user who can replace the link could point it anywhere. */
RFS_MUST_USE enum rfs_err export_find_root(struct kv *kv, const char *path,
					   uint64_t *root);

/* Returns true if `path` leads to the directory `root` in the state `kv`. A
 * remote client may read an earlier state, such as a snapshot, only if the path
 * of its export leads to the same directory in that state (STORAGE.md X10). */
bool export_is_at(struct kv *kv, const char *path, uint64_t root);

/* Returns true if dir is the directory `root` or lies below it. */
bool export_contains(struct kv *kv, uint64_t root, const struct inode *dir);

/* Returns true if `dir` is `root` or lies below it, and the user may read and
 * search each directory from `root` down to `dir`. find(1) needs the same. */
bool export_lists(struct kv *kv, uint64_t root, const struct command_user *user,
		  uint64_t dir);

/* Returns true if the quota `ledger` concerns the exported directory `root`.
 * That is so if the quota is set on `root` or on a directory below it, or if
 * `root` itself counts towards the quota. */
struct quota_usage;
bool export_has_quota(struct kv *kv, uint64_t root,
		      const struct quota_usage *ledger);

uint32_t export_uid(const struct export_users *users, uint32_t uid);
uint32_t export_gid(const struct export_users *users, uint32_t gid);

/* Returns the user as whom a caller acts after squashing. `groups` has the
 * format of struct command_user. It is squashed in place, and the result points
 * into it. */
struct command_user export_user(const struct export_users *users, uint32_t uid,
				uint32_t gid, uint8_t *groups,
				size_t groups_bytes);

/* Returns true if the client may act as this user, which means that
 * export_user() would change none of the ids. */
bool export_admits(const struct export_users *users,
		   const struct command_user *user);

/* A remote client may act as several users. Returns true if one of them could
 * open this file with the `wanted` bits (permissions.h). The file's owner
 * always could, after a chmod. It is safe to check accesses to an open file by
 * this rule, because the client could get the same access by naming that user.
 */
bool export_could_open(struct kv *kv, const struct export_users *users,
		       const struct inode *file, uint32_t wanted);
/* Returns true if one of the users that a remote client may act as could open
 * the file with the `wanted` bits. Unlike export_could_open(), it takes the
 * file's access ACL from the caller. */
bool export_could_open_by(const struct acl *acl,
			  const struct export_users *users,
			  const struct inode *file, uint32_t wanted);

#endif
