/* Rename, in three steps: look up both names, check that the rename is allowed,
 * and apply it.
 *
 * The parents may be one directory; then both sides use the one record in
 * `parents`, so that neither side loses the other's changes of counts and
 * times.
 */
#include "storaged/core/tree/rename.h"

#include "storaged/core/record/dirent.h"
#include "storaged/core/tree/namespace.h"
#include "storaged/core/journal/journal_write.h"
#include "storaged/core/tree/quota.h"
#include "storaged/core/auth/permissions.h"

struct side {
	struct inode *parent;
	struct bytes name;
	bool exists;
	struct dirent_place place;
	struct inode inode; /* valid only if `exists` */
};

struct rename {
	struct inode parents[2];
	struct side from;
	struct side to;
};

static enum rfs_err side_find(struct apply *a, struct side *side)
{
	enum rfs_err err = permissions_allow(a->kv, &a->command->user,
					     side->parent, PERMISSIONS_SEARCH);

	if (err)
		return err;
	err = dirent_find(a->kv, side->parent->ino, side->name, &side->place);
	side->exists = err == RFS_ERR_OK;
	if (err)
		return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
	return apply_load(a, side->place.ino, &side->inode);
}

static enum rfs_err rename_find(struct apply *a, struct rename *r)
{
	const struct command *command = a->command;
	enum rfs_err err;

	err = namespace_load_dir(a->kv, command->ino, &r->parents[0]);
	if (err)
		return err;
	r->from.parent = r->to.parent = &r->parents[0];
	if (command->target != command->ino) {
		r->to.parent = &r->parents[1];
		err = namespace_load_dir(a->kv, command->target,
					 &r->parents[1]);
		if (err)
			return err;
	}
	r->from.name = command->name;
	r->to.name = command->target_name;
	err = side_find(a, &r->from);
	return err ? err : side_find(a, &r->to);
}

static bool is_dir(const struct side *side)
{
	return inode_is(&side->inode, INODE_TYPE_DIR);
}

static bool has_subdirectories(const struct inode *dir)
{
	return dir->nlink > 2;
}

/* Returns INVALID if moving the directory of `side` into `parent` would make a
 * loop, because `parent` is that directory or lies below it.
 *
 * The search climbs from the new parent and from the old parent together, one
 * level at a time. The first climb finds a loop if it reaches the moved
 * directory, and none if it reaches the old parent or the root. The second
 * climb finds no loop if it reaches the new parent. So a move upwards is cheap
 * at any depth.
 */
static enum rfs_err check_loop(struct apply *a, const struct side *side,
			       const struct inode *parent)
{
	bool limited = a->command->depth_limited;
	uint64_t levels = limited ? RENAME_LEVELS_MAX : a->meta.inode_count;
	struct inode from_new = *parent, from_old = *side->parent;

	if (!has_subdirectories(&side->inode))
		return parent->ino == side->inode.ino ? RFS_ERR_INVALID
						      : RFS_ERR_OK;
	for (; levels > 0; levels--) {
		enum rfs_err err;

		if (from_new.ino == side->inode.ino)
			return RFS_ERR_INVALID;
		if (from_new.ino == side->parent->ino ||
		    from_new.ino == INODE_ROOT || from_old.ino == parent->ino)
			return RFS_ERR_OK;
		err = apply_load(a, from_new.parent, &from_new);
		if (!err)
			err = apply_load(a, from_old.parent, &from_old);
		if (err)
			return err;
	}
	return limited ? RFS_ERR_NAMETOOLONG : kv_corrupt(a->kv);
}

static enum rfs_err check_moves(struct apply *a, const struct rename *r)
{
	enum rfs_err err;

	if (r->from.parent == r->to.parent)
		return RFS_ERR_OK;
	if (is_dir(&r->from)) {
		err = check_loop(a, &r->from, r->to.parent);
		if (err)
			return err;
	}
	if ((a->command->flags & COMMAND_EXCHANGE) && is_dir(&r->to))
		return check_loop(a, &r->to, r->from.parent);
	return RFS_ERR_OK;
}

/* Check that the user may remove the old name, and may replace or create the
 * new one. */
static enum rfs_err check_names(const struct apply *a, const struct rename *r)
{
	const struct command_user *user = &a->command->user;
	enum rfs_err err =
		permissions_remove(a->kv, user, r->from.parent, &r->from.inode);

	if (!err)
		err = permissions_sticky(a->command, r->from.parent,
					 &r->from.inode);
	if (!err && r->to.exists)
		err = permissions_sticky(a->command, r->to.parent,
					 &r->to.inode);
	if (err)
		return err;
	return r->to.exists ? permissions_remove(a->kv, user, r->to.parent,
						 &r->to.inode)
			    : permissions_add(a->kv, user, r->to.parent);
}

static enum rfs_err check_kinds(const struct rename *r)
{
	if (is_dir(&r->from) == is_dir(&r->to))
		return RFS_ERR_OK;
	return is_dir(&r->to) ? RFS_ERR_ISDIR : RFS_ERR_NOTDIR;
}

static enum rfs_err check_new_parents(const struct apply *a,
				      const struct rename *r)
{
	const struct command_user *user = &a->command->user;
	enum rfs_err err = RFS_ERR_OK;

	if (r->from.parent != r->to.parent)
		err = permissions_move(a->kv, user, &r->from.inode);
	if (!err && r->from.parent != r->to.parent &&
	    (a->command->flags & COMMAND_EXCHANGE))
		err = permissions_move(a->kv, user, &r->to.inode);
	return err;
}

static enum rfs_err check_whiteout(struct apply *a, const struct rename *r)
{
	if (!(a->command->flags & COMMAND_WHITEOUT))
		return RFS_ERR_OK;
	return a->command->user.uid != 0 ? RFS_ERR_PERM
					 : quota_may_make(a, r->from.parent);
}

static enum rfs_err check_quotas(struct apply *a, const struct rename *r)
{
	enum rfs_err err = check_whiteout(a, r);

	if (err || r->from.parent == r->to.parent)
		return err;
	err = quota_may_move(a, &r->from.inode, r->to.parent);
	if (!err && (a->command->flags & COMMAND_EXCHANGE))
		err = quota_may_move(a, &r->to.inode, r->from.parent);
	return err;
}

static enum rfs_err rename_check(struct apply *a, const struct rename *r)
{
	uint32_t flags = a->command->flags;
	bool replaces = r->to.exists && !(flags & COMMAND_EXCHANGE);
	enum rfs_err err;

	if (!r->from.exists)
		return RFS_ERR_NOENT;
	if (r->to.exists && (flags & COMMAND_NOREPLACE))
		return RFS_ERR_EXIST;
	if (!r->to.exists && (flags & COMMAND_EXCHANGE))
		return RFS_ERR_NOENT;
	err = check_moves(a, r);
	if (err || (r->to.exists && r->from.inode.ino == r->to.inode.ino))
		return err;
	err = check_names(a, r);
	if (!err && replaces)
		err = check_kinds(r);
	if (!err)
		err = check_new_parents(a, r);
	if (!err && replaces && is_dir(&r->to) && r->to.inode.size_bytes)
		err = RFS_ERR_NOTEMPTY;
	return err ? err : check_quotas(a, r);
}

/* If the moved inode is a directory, update its ".." and the link counts of
 * both parents. */
static void dir_moved(struct side *side, struct inode *old_parent,
		      struct inode *new_parent)
{
	if (!is_dir(side))
		return;
	old_parent->nlink--;
	new_parent->nlink++;
	side->inode.parent = new_parent->ino;
}

static void save_parents(struct apply *a, struct rename *r)
{
	namespace_touch_dir(a, r->from.parent);
	if (r->to.parent != r->from.parent)
		namespace_touch_dir(a, r->to.parent);
}

static void rename_exchange(struct apply *a, struct rename *r)
{
	dirent_point(a, r->from.parent->ino, r->from.name, &r->from.place,
		     &r->to.inode);
	dirent_point(a, r->to.parent->ino, r->to.name, &r->to.place,
		     &r->from.inode);
	dir_moved(&r->from, r->from.parent, r->to.parent);
	dir_moved(&r->to, r->to.parent, r->from.parent);
	save_parents(a, r);
	quota_move(a, &r->from.inode, r->to.parent);
	quota_move(a, &r->to.inode, r->from.parent);
	apply_save(a, &r->from.inode);
	apply_save(a, &r->to.inode);
}

/* For overlayfs(5): leave a whiteout at the old name, which hides a file of
 * that name in a lower layer. */
static void leave_whiteout(struct apply *a, struct rename *r)
{
	struct inode whiteout = {
		.ino = a->meta.next_ino++,
		.mode = INODE_TYPE_CHAR,
		.nlink = 1,
		.atime_ns = a->file_ns,
		.mtime_ns = a->file_ns,
		.quota = quota_inherit(a, r->from.parent),
	};

	a->meta.inode_count++;
	dirent_point(a, r->from.parent->ino, r->from.name, &r->from.place,
		     &whiteout);
	apply_save(a, &whiteout);
}

static void take_old_name(struct apply *a, struct rename *r)
{
	if (a->command->flags & COMMAND_WHITEOUT) {
		leave_whiteout(a, r);
		return;
	}
	dirent_remove(a, r->from.parent->ino, r->from.name, &r->from.place);
	r->from.parent->size_bytes--;
}

static void rename_move(struct apply *a, struct rename *r)
{
	take_old_name(a, r);
	if (r->to.exists) {
		dirent_point(a, r->to.parent->ino, r->to.name, &r->to.place,
			     &r->from.inode);
		if (is_dir(&r->to))
			r->to.parent->nlink--;
	} else {
		dirent_add(a, r->to.parent->ino, r->to.name, &r->from.inode);
		r->to.parent->size_bytes++;
	}
	dir_moved(&r->from, r->from.parent, r->to.parent);
	save_parents(a, r);
	quota_move(a, &r->from.inode, r->to.parent);
	apply_save(a, &r->from.inode);
	if (r->to.exists)
		namespace_lose_name(a, &r->to.inode);
}

enum rfs_err rename_apply(struct apply *a)
{
	struct rename r;
	enum rfs_err err = rename_find(a, &r);

	if (err)
		return err;
	err = rename_check(a, &r);
	if (err)
		return err;
	if (!r.to.exists || r.to.inode.ino != r.from.inode.ino) {
		if (a->command->flags & COMMAND_EXCHANGE)
			rename_exchange(a, &r);
		else
			rename_move(a, &r);
		journal_write_rename(a, &r.from.inode,
				     r.to.exists ? &r.to.inode : NULL);
	}
	apply_answer(a, &r.from.inode);
	return RFS_ERR_OK;
}
