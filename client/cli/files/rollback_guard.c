/* Follows the walk of a restore in the undo point, and applies the node's rules
 * for users (storaged/core/auth/permissions.h) in advance. */
#include "client/cli/files/rollback_guard.h"

#include <linux/limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/files/rollback_quota.h"
#include "client/lib/session.h"
#include "common/pastino.h"

#define LISTABLE (S_IRUSR | S_IXUSR)
#define SECURITY "security."

struct entered {
	uint64_t kept_ino; /* in the undo point; 0: it has no such directory */
	uint32_t mode;	   /* before walk_make_writable() */
	struct raftfs_quota quota; /* before the restore has changed its use */
	_Atomic bool has_skipped;
};

static enum rfs_err skip(const struct walk_item *item, const char *why)
{
	if (item->parent != NULL)
		((struct entered *)item->parent->own)->has_skipped = true;
	return handle_refuse(ROLLBACK_SKIPPED, "skipped: %s", why);
}

static bool is_dir(const struct handle *file)
{
	return handle_is_open(file) && S_ISDIR(file->attr.mode);
}

/* --- quotas --- */

static bool is_overdrawn(const struct raftfs_quota *quota)
{
	return (quota->bytes_max > 0 && quota->bytes > quota->bytes_max) ||
	       (quota->files_max > 0 && quota->files > quota->files_max);
}

/* The quota that item->to counts for. */
static enum rfs_err find_quota(const struct walk_item *item,
			       struct raftfs_quota *quota)
{
	const struct entered *outer = item->parent ? item->parent->own : NULL;
	enum rfs_err err = RFS_ERR_OK;

	*quota = (struct raftfs_quota){.ino = 0};
	if (outer == NULL || is_dir(&item->to))
		err = rollback_quota_read(&item->to, quota);
	if (outer != NULL && quota->ino != item->to.attr.ino)
		*quota = outer->quota;
	return err;
}

static enum rfs_err check_quotas(const struct rollback_guard *guard,
				 const struct walk_item *item)
{
	struct raftfs_quota quota;
	const enum rfs_err err = find_quota(item, &quota);

	if (err != RFS_ERR_OK)
		return err;
	if (quota.ino == item->to.attr.ino)
		return skip(item, "only root on a node can set its quota");
	if (is_overdrawn(&quota))
		return skip(item, "the quota of its directory is overdrawn");
	return guard->is_overdrawn ? skip(item, "your quota is overdrawn")
				   : RFS_ERR_OK;
}

static enum rfs_err read_user_quota(struct rollback_guard *guard,
				    struct raftfs *fs)
{
	struct raftfs_quota *list = NULL;
	size_t count = 0;
	const enum rfs_err err = raftfs_quotas(fs, 0, &list, &count);

	for (size_t i = 0; i < count; i++)
		if (list[i].ino == 0 && list[i].uid == guard->uid)
			guard->is_overdrawn = is_overdrawn(&list[i]);
	free(list);
	return handle_error_of_cluster(err);
}

/* --- the caller's rights --- */

static bool is_squashed(const struct rollback_guard *guard, uint32_t id)
{
	return id == 0 ? !guard->export.trusts_root
		       : guard->export.squashes_all;
}

static bool has_group(uint32_t gid)
{
	return gid == getegid() || group_member(gid);
}

static bool is_member(const struct rollback_guard *guard, uint32_t gid)
{
	if (gid == guard->export.anon_gid &&
	    (guard->export.squashes_all ||
	     (is_squashed(guard, 0) && has_group(0))))
		return true;
	return has_group(gid) && !is_squashed(guard, gid);
}

/* chmod clears the set-gid bit for a caller outside the group. */
static bool inherits_group(const struct walk_item *item)
{
	return (item->dir->attr.mode & S_ISGID) &&
	       item->dir->attr.gid == item->to.attr.gid &&
	       !(item->to.attr.mode & S_ISGID);
}

/* Adds the names and values that the owner can both read and set. */
static enum rfs_err sum_own_xattrs(const struct handle *file, size_t *sum)
{
	struct {
		char names[2 * XATTR_LIST_MAX];
		char value[XATTR_SIZE_MAX];
	} *room = malloc(sizeof(*room));
	size_t bytes = 0, got = 0;

	if (room == NULL)
		return RFS_ERR_NOMEM;
	enum rfs_err err = file->ops->listxattr(file, room->names,
						sizeof(room->names), &bytes);

	for (const char *name = room->names;
	     err == RFS_ERR_OK && name < room->names + bytes;
	     name += strlen(name) + 1) {
		if (strncmp(name, SECURITY, strlen(SECURITY)) == 0)
			continue;
		err = file->ops->getxattr(file, name, room->value,
					  sizeof(room->value), &got);
		*sum += strlen(name) + got;
	}
	free(room);
	return err;
}

/* Users cannot list "trusted." attributes, but the inode's sum has them. */
static enum rfs_err check_xattrs(const struct walk_item *item)
{
	size_t all_bytes = 0, own_bytes = 0;
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_GETATTR);
	call.request.ino = item->to.attr.ino;
	enum rfs_err err =
		handle_error_of_cluster(session_run(item->to.fs, &call));

	if (err == RFS_ERR_OK && call.reply->attr != NULL)
		all_bytes = call.reply->attr->xattr_bytes;
	call_fini(&call);
	if (all_bytes > 0)
		err = sum_own_xattrs(&item->to, &own_bytes);
	return err == RFS_ERR_OK && own_bytes < all_bytes
		       ? skip(item, "only root can set its extended attributes")
		       : err;
}

/* An ACL does not limit the owner, and the owner can set it. */
enum rfs_err rollback_guard_rights(const struct rollback_guard *guard,
				   const struct walk_item *item)
{
	const struct raftfs_attr *now = &item->to.attr;

	if (!guard->obeys_quotas || !handle_is_open(&item->to))
		return RFS_ERR_OK;
	const enum rfs_err err = check_quotas(guard, item);

	if (err != RFS_ERR_OK || !guard->is_user)
		return err;
	if (now->uid != guard->uid)
		return skip(item, "it belongs to another user");
	if (!is_member(guard, now->gid) && !inherits_group(item))
		return skip(item, "you are not in its group");
	if (S_ISREG(now->mode) && !(now->mode & S_IRUSR))
		return skip(item, "you cannot read it");
	if (S_ISBLK(now->mode) || (S_ISCHR(now->mode) && now->rdev != 0))
		return skip(item, "only root can make a device");
	return check_xattrs(item);
}

/* --- the undo point --- */

/* attr->ino 0: the directory lacks the item's name. */
static enum rfs_err look_up(const struct walk_item *item, uint64_t dir,
			    struct raftfs_attr *attr)
{
	*attr = (struct raftfs_attr){.ino = 0};
	const enum rfs_err err =
		dir != 0 ? raftfs_lookup(item->dir->fs, dir, item->name, attr)
			 : RFS_ERR_OK;

	return err == RFS_ERR_NOENT ? RFS_ERR_OK : handle_error_of_cluster(err);
}

static enum rfs_err find_kept(const struct rollback_guard *guard,
			      const struct walk_item *item,
			      struct raftfs_attr *kept)
{
	*kept = guard->top;
	if (item->parent == NULL)
		return RFS_ERR_OK;
	const struct entered *dir = item->parent->own;

	return look_up(item, dir->kept_ino, kept);
}

/* The restore itself changes the versions of directories, and of files with
 * several names. */
static bool is_same(const struct raftfs_attr *kept,
		    const struct raftfs_attr *now)
{
	if (pastino_own(kept->ino) != now->ino)
		return false;
	return kept->version == now->version || S_ISDIR(now->mode) ||
	       (kept->nlink > 1 && kept->mtime_ns == now->mtime_ns &&
		kept->size == now->size && kept->mode == now->mode &&
		kept->uid == now->uid && kept->gid == now->gid);
}

enum rfs_err rollback_guard_kept(const struct rollback_guard *guard,
				 const struct walk_item *item)
{
	struct raftfs_attr kept, now = {.ino = 0};

	if (guard->top.ino == 0)
		return RFS_ERR_OK;
	enum rfs_err err = find_kept(guard, item, &kept);

	if (err == RFS_ERR_OK)
		err = look_up(item, item->dir->attr.ino, &now);
	if (err != RFS_ERR_OK || now.ino == 0 || is_same(&kept, &now))
		return err;
	return skip(item, "it has changed since this restore began");
}

/* --- directories --- */

enum rfs_err rollback_guard_enter(const struct rollback_guard *guard,
				  struct walk_item *item)
{
	const struct raftfs_attr *now = &item->to.attr;
	struct entered *dir = calloc(1, sizeof(*dir));
	struct raftfs_attr kept;

	if (dir == NULL)
		return RFS_ERR_NOMEM;
	item->own = dir;
	if (!is_dir(&item->to))
		return RFS_ERR_OK;
	if (guard->is_user && now->uid == guard->uid &&
	    (now->mode & LISTABLE) != LISTABLE)
		return skip(item, "you cannot read it");
	enum rfs_err err = find_kept(guard, item, &kept);

	if (err == RFS_ERR_OK && guard->obeys_quotas)
		err = find_quota(item, &dir->quota);
	dir->kept_ino = S_ISDIR(kept.mode) ? kept.ino : 0;
	dir->mode = now->mode;
	return err != RFS_ERR_OK || is_dir(&item->from)
		       ? err
		       : rollback_guard_rights(guard, item);
}

static bool would_lose_group(const struct rollback_guard *guard,
			     const struct walk_item *item)
{
	const struct raftfs_attr *then = &item->from.attr;
	const struct raftfs_attr *now = &item->to.attr;

	return guard->is_user && now->uid == guard->uid &&
	       !is_member(guard, now->gid) &&
	       (then->gid != now->gid ||
		((now->mode & S_ISGID) && then->mode != now->mode));
}

bool rollback_guard_may_set(const struct rollback_guard *guard,
			    const struct walk_item *item)
{
	return !would_lose_group(guard, item);
}

enum rfs_err rollback_guard_leave(const struct rollback_guard *guard,
				  struct walk_item *item)
{
	const struct entered *dir = item->own;
	const struct raftfs_attr before = {.mode = dir->mode};
	const bool stays = is_dir(&item->from);

	if (item->is_new ||
	    !(stays ? would_lose_group(guard, item) : dir->has_skipped))
		return RFS_ERR_OK;
	if (S_ISDIR(before.mode) && item->to.attr.mode != before.mode)
		(void)item->to.ops->set(&item->to, &before, RAFTFS_SET_MODE);
	return skip(item, stays ? "you are not in its group"
				: "it contains skipped files");
}

/* A node also takes the user who runs it for root, and gives root no tickets.
 */
static enum rfs_err find_user(struct rollback_guard *guard, struct raftfs *fs)
{
	const bool is_remote = session_is_remote(fs);

	guard->export.trusts_root = true;
	if (is_remote && !session_export(fs, &guard->export))
		return RFS_ERR_CLOSED;
	const uid_t uid = asker_uid(&fs->asker);

	guard->uid = is_squashed(guard, uid) ? guard->export.anon_uid : uid;
	guard->is_user =
		is_remote ? guard->uid != 0 : fs->shared->tickets.known != 0;
	guard->obeys_quotas = guard->is_user || is_remote;
	return guard->is_user ? read_user_quota(guard, fs) : RFS_ERR_OK;
}

enum rfs_err rollback_guard_begin(struct rollback_guard *guard,
				  struct raftfs *fs, const char *point,
				  const char *path)
{
	struct raftfs_snapshot moment;
	struct place place;

	if (point[0] == '\0')
		return find_user(guard, fs);
	enum rfs_err err = raftfs_snapshot_find(fs, point, &moment);

	if (err != RFS_ERR_OK)
		return handle_error_of_cluster(err);
	raftfs_set_root(fs, moment.root);
	err = place_open(fs, path, PLACE_KEEP, &place);
	raftfs_set_root(fs, RAFTFS_ROOT_INO);
	if (err != RFS_ERR_OK)
		return err;
	if (!handle_is_open(&place.file))
		return RFS_ERR_NOENT;
	guard->top = place.file.attr;
	return find_user(guard, fs);
}
