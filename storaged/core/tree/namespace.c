/* Making, linking and removing names. */
#include "storaged/core/tree/namespace.h"

#include "common/check.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/journal/journal_write.h"
#include "storaged/core/session/orphans.h"
#include "storaged/core/auth/privileges.h"
#include "storaged/core/tree/quota.h"
#include "storaged/core/auth/permissions.h"

#define ROOT_MODE    (INODE_TYPE_DIR | 0755u)
#define SYMLINK_MODE (INODE_TYPE_SYMLINK | 0777u)

void namespace_make_root(struct apply *a)
{
	struct inode root = {
		.ino = INODE_ROOT,
		.mode = ROOT_MODE,
		.nlink = 2,
		.atime_ns = a->file_ns,
		.mtime_ns = a->file_ns,
		.parent = INODE_ROOT,
	};

	a->meta.next_ino = INODE_ROOT + 1;
	a->meta.next_chunk = 1;
	a->meta.inode_count = 1;
	apply_save(a, &root);
}

enum rfs_err namespace_load_dir(struct kv *kv, uint64_t ino, struct inode *dir)
{
	enum rfs_err err = inode_load(kv, ino, dir);

	if (err)
		return err;
	if (!inode_is(dir, INODE_TYPE_DIR))
		return RFS_ERR_NOTDIR;
	return dir->nlink == 0 ? RFS_ERR_NOENT : RFS_ERR_OK;
}

void namespace_touch_dir(struct apply *a, struct inode *dir)
{
	struct machine_result *result = a->result;

	if (!a->is_clone)
		dir->mtime_ns = a->file_ns;
	apply_save(a, dir);
	CHECK(result->dir_count < MACHINE_DIRS_MAX);
	result->dirs[result->dir_count++] = *dir;
}

void namespace_lose_name(struct apply *a, struct inode *inode)
{
	journal_write_rights(a, inode);
	inode->nlink = inode_is(inode, INODE_TYPE_DIR) ? 0 : inode->nlink - 1;
	inode->ctime_ns = a->file_ns;
	inode->version = a->index;
	if (inode->nlink == 0)
		orphans_drop(a, inode);
	else
		apply_save(a, inode);
}

/* ---- making ---------------------------------------------------------- */

static uint32_t mode_of_new(const struct command *command)
{
	uint32_t perm = command->mode & INODE_PERM_MASK;

	switch (command->op) {
	case COMMAND_MKDIR:
		return INODE_TYPE_DIR | perm;
	case COMMAND_MKNOD:
		return command->mode;
	case COMMAND_SYMLINK:
		return SYMLINK_MODE;
	default:
		return INODE_TYPE_REGULAR | perm;
	}
}

/* Fill *inode for the new file that the command describes. It is not saved
 * yet. */
static void inode_make(struct apply *a, const struct inode *parent,
		       struct inode *inode)
{
	const struct command *command = a->command;

	*inode = (struct inode){
		.ino = a->new_ino ? a->new_ino : a->meta.next_ino++,
		.mode = permissions_mode_in(&command->user,
					    mode_of_new(command) |
						    command->masked,
					    parent) &
			~command->masked,
		.nlink = 1,
		.uid = command->uid,
		.gid = command->gid,
		.atime_ns = a->file_ns,
		.mtime_ns = a->file_ns,
	};
	if (command->set_mask & COMMAND_SET_ATIME)
		inode->atime_ns = command->atime_ns;
	if (command->set_mask & COMMAND_SET_MTIME)
		inode->mtime_ns = command->mtime_ns;
	if (inode_is(inode, INODE_TYPE_CHAR) ||
	    inode_is(inode, INODE_TYPE_BLOCK))
		inode->rdev = command->rdev;
	if (inode_is(inode, INODE_TYPE_REGULAR))
		inode->map = inode->ino;
	if (inode_is(inode, INODE_TYPE_DIR)) {
		inode->nlink = 2;
		inode->parent = parent->ino;
	}
	if ((parent->mode & INODE_SETGID) && !a->is_clone) {
		inode->gid = parent->gid;
		if (inode_is(inode, INODE_TYPE_DIR))
			inode->mode |= INODE_SETGID;
	}
	inode->quota = quota_inherit(a, parent);
	if (!a->is_clone)
		privileges_inherit(a, parent, inode);
	a->meta.inode_count++;
}

static void symlink_save(struct apply *a, struct inode *inode)
{
	struct key key;

	inode->size_bytes = a->command->data.bytes;
	kv_put(a->kv, key_number(&key, KEY_SYMLINK, inode->ino),
	       a->command->data);
}

/* Add the command's name for the inode to the parent, and save both. */
static void name_new(struct apply *a, struct inode *parent, struct inode *inode)
{
	dirent_add(a, parent->ino, a->command->name, inode);
	parent->size_bytes++;
	if (inode_is(inode, INODE_TYPE_DIR))
		parent->nlink++;
	namespace_touch_dir(a, parent);
	apply_save(a, inode);
	apply_answer(a, inode);
}

/* The name exists already. A CREATE without EXCL answers with that file; other
 * commands get EXIST. */
static enum rfs_err create_found(struct apply *a,
				 const struct dirent_place *place)
{
	struct inode inode;
	enum rfs_err err;

	if (a->command->op != COMMAND_CREATE ||
	    (a->command->flags & COMMAND_EXCL))
		return RFS_ERR_EXIST;
	err = apply_load(a, place->ino, &inode);
	if (err)
		return err;
	if (inode_is(&inode, INODE_TYPE_DIR))
		return RFS_ERR_ISDIR;
	if (a->command->flags & COMMAND_PIN) {
		err = permissions_open(a->kv, &a->command->user, &inode);
		if (err)
			return err;
		orphans_pin(a, &inode);
		inode_save(a->kv, &inode);
	}
	a->result->existed = true;
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

/* Loads the command's directory into *parent, and looks up the command's name
 * in it. place->ino is 0 if there is no such name. */
static enum rfs_err find_place(struct apply *a, struct inode *parent,
			       struct dirent_place *place)
{
	enum rfs_err err = namespace_load_dir(a->kv, a->command->ino, parent);

	if (!err)
		err = permissions_allow(a->kv, &a->command->user, parent,
					PERMISSIONS_SEARCH);
	if (err)
		return err;
	err = dirent_find(a->kv, parent->ino, a->command->name, place);
	if (err == RFS_ERR_NOENT) {
		place->ino = 0;
		return RFS_ERR_OK;
	}
	return err;
}

enum rfs_err namespace_make(struct apply *a)
{
	const struct command *command = a->command;
	struct inode parent, inode;
	struct dirent_place place;
	enum rfs_err err = find_place(a, &parent, &place);

	if (err)
		return err;
	if (place.ino)
		return create_found(a, &place);
	err = permissions_make(a->kv, command, &parent);
	if (!err)
		err = quota_may_make(a, &parent);
	if (err)
		return err;

	inode_make(a, &parent, &inode);
	if (command->op == COMMAND_SYMLINK)
		symlink_save(a, &inode);
	if (command->op == COMMAND_CREATE && (command->flags & COMMAND_PIN))
		orphans_pin(a, &inode);
	name_new(a, &parent, &inode);
	return RFS_ERR_OK;
}

/* The new file has no name, as with O_TMPFILE, and lives as long as it is open.
 */
enum rfs_err namespace_make_unnamed(struct apply *a)
{
	struct inode parent, inode;
	enum rfs_err err = namespace_load_dir(a->kv, a->command->ino, &parent);

	if (!err)
		err = permissions_make(a->kv, a->command, &parent);
	if (!err)
		err = quota_may_make(a, &parent);
	if (err)
		return err;
	inode_make(a, &parent, &inode);
	inode.nlink = 0;
	if (!(a->command->flags & COMMAND_EXCL)) {
		inode.traits |= INODE_IS_UNNAMED;
		a->meta.traits |= INODE_IS_UNNAMED;
	}
	orphans_begin(a, &inode);
	apply_save(a, &inode);
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

/* ---- put ------------------------------------------------------------- */

/* COMMAND_PUT on an existing name: the inode stays, and gets the new content.
 */
static enum rfs_err put_found(struct apply *a, const struct dirent_place *place)
{
	const struct command *command = a->command;
	struct inode inode;
	enum rfs_err err;

	if (command->flags & COMMAND_EXCL)
		return RFS_ERR_EXIST;
	if (place->type == INODE_TYPE_DIR)
		return RFS_ERR_ISDIR;
	if (place->type != INODE_TYPE_REGULAR)
		return RFS_ERR_EXIST;
	err = apply_load(a, place->ino, &inode);
	if (!err)
		err = permissions_put(a->kv, command, &inode);
	if (!err)
		err = quota_may_replace(a, &inode);
	if (err)
		return err;

	chunkmap_replace(a, &inode);
	inode.size_bytes = command_content_bytes(command);
	inode.mtime_ns = a->file_ns;
	privileges_drop_caps(a, &inode);
	inode_drop_privileges(&inode);
	permissions_drop_privileges(&command->user, &inode);
	if (command->set_mask & COMMAND_SET_ATIME)
		inode.atime_ns = command->atime_ns;
	if (command->set_mask & COMMAND_SET_MTIME)
		inode.mtime_ns = command->mtime_ns;
	if (command->set_mask & COMMAND_SET_MODE) {
		inode.mode = INODE_TYPE_REGULAR |
			     permissions_mode(&command->user,
					      command->mode & INODE_PERM_MASK,
					      inode.gid);
		privileges_follow_mode(a, &inode);
	}
	a->result->existed = true;
	apply_save(a, &inode);
	apply_answer(a, &inode);
	return RFS_ERR_OK;
}

enum rfs_err namespace_put(struct apply *a)
{
	const struct command *command = a->command;
	struct inode parent, inode;
	struct dirent_place place;
	enum rfs_err err = find_place(a, &parent, &place);

	if (err)
		return err;
	err = chunkmap_check(a);
	if (err)
		return err;
	if (place.ino)
		return put_found(a, &place);
	err = permissions_make(a->kv, command, &parent);
	if (!err)
		err = quota_may_make(a, &parent);
	if (err)
		return err;

	inode_make(a, &parent, &inode);
	chunkmap_write(a, &inode, 0);
	inode.size_bytes = command_content_bytes(command);
	name_new(a, &parent, &inode);
	return RFS_ERR_OK;
}

/* ---- linking and removing -------------------------------------------- */

static enum rfs_err may_link(struct apply *a, const struct inode *parent,
			     const struct inode *inode, bool exists)
{
	const struct command_user *user = &a->command->user;
	enum rfs_err err;

	if (exists)
		return RFS_ERR_EXIST;
	err = permissions_link(a->kv, user, inode);
	return err ? err : permissions_add(a->kv, user, parent);
}

enum rfs_err namespace_link(struct apply *a)
{
	const struct command *command = a->command;
	struct inode parent, inode;
	struct dirent_place place;
	enum rfs_err err = find_place(a, &parent, &place);

	if (err)
		return err;
	err = inode_load(a->kv, command->target, &inode);
	if (!err && command->user.uid != 0)
		err = may_link(a, &parent, &inode, place.ino != 0);
	if (err)
		return err;
	if (inode_is(&inode, INODE_TYPE_DIR))
		return RFS_ERR_PERM;
	if (inode.nlink == 0 && !(inode.traits & INODE_IS_UNNAMED))
		return RFS_ERR_NOENT;
	if (inode.nlink >= INODE_LINKS_MAX)
		return RFS_ERR_MLINK;
	if (place.ino)
		return RFS_ERR_EXIST;
	err = quota_may_link(a, &inode, &parent);
	if (err)
		return err;

	if (inode.nlink == 0)
		orphans_name(a, &inode);
	inode.nlink++;
	name_new(a, &parent, &inode);
	return RFS_ERR_OK;
}

/* Loads the command's directory, the entry of its name, and that entry's inode.
 * Checks that the user may remove the name. */
static enum rfs_err find_named(struct apply *a, struct inode *parent,
			       struct dirent_place *place, struct inode *inode)
{
	enum rfs_err err = find_place(a, parent, place);

	if (err)
		return err;
	if (!place->ino)
		return RFS_ERR_NOENT;
	err = apply_load(a, place->ino, inode);
	if (!err)
		err = permissions_sticky(a->command, parent, inode);
	return err ? err
		   : permissions_remove(a->kv, &a->command->user, parent,
					inode);
}

static void name_gone(struct apply *a, struct inode *parent,
		      const struct dirent_place *place, struct inode *inode)
{
	dirent_remove(a, parent->ino, a->command->name, place);
	parent->size_bytes--;
	if (inode_is(inode, INODE_TYPE_DIR))
		parent->nlink--;
	namespace_touch_dir(a, parent);
	namespace_lose_name(a, inode);
	apply_answer(a, inode);
}

enum rfs_err namespace_unlink(struct apply *a)
{
	struct inode parent, inode;
	struct dirent_place place;
	enum rfs_err err = find_named(a, &parent, &place, &inode);

	if (err)
		return err;
	if (inode_is(&inode, INODE_TYPE_DIR))
		return RFS_ERR_ISDIR;
	name_gone(a, &parent, &place, &inode);
	return RFS_ERR_OK;
}

enum rfs_err namespace_rmdir(struct apply *a)
{
	struct inode parent, inode;
	struct dirent_place place;
	enum rfs_err err = find_named(a, &parent, &place, &inode);

	if (err)
		return err;
	if (!inode_is(&inode, INODE_TYPE_DIR))
		return RFS_ERR_NOTDIR;
	if (inode.size_bytes != 0)
		return RFS_ERR_NOTEMPTY;
	name_gone(a, &parent, &place, &inode);
	return RFS_ERR_OK;
}
