/* FUSE operations that look up, make, move and remove names. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/mount/base/caller.h"
#include "client/mount/delegation/deleg_acquire.h"
#include "client/mount/ops/changes.h"
#include "client/mount/ops/dentries.h"
#include "client/mount/ops/exports.h"
#include "client/mount/ops/holder_waits.h"
#include "client/mount/ops/reply.h"
#include "client/mount/remotemount.h"
#include "common/pastino.h"

void names_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);
	struct raftfs_attr attr;
	struct lend lend;

	if (dentries_leave_proxy(req, parent) ||
	    mount_holds_up(req, parent, false) ||
	    exports_lookup(req, parent, name))
		return;
	deleg_acquire_named(&mount->deleg, &fs, parent, name);
	dir_prepare_lookup(mount, &fs, parent, name);
	lend_begin(&lend, &mount->leases, mount_request(req), DEADLINE_ENTRY);
	enum rfs_err err = dentries_find(mount, &fs, parent, name, &attr);
	const bool is_held =
		holder_waits_pass_lookup(req, parent, name, &err, &attr);
	/* Private moments refuse names to ordinary users every day. These need
	 * the true error, even if the kernel then drops the name. */
	const bool is_private = pastino_is(parent) && fs.asker.uid != 0;

	if (err == RFS_ERR_OK && dentries_prepare(req, parent, name, &attr))
		return;
	if (is_held && !mount->leases.is_enabled)
		reply_uncached_entry(req, parent, name, &attr);
	else if (mount->leases.is_enabled &&
		 (err == RFS_ERR_OK || err == RFS_ERR_NOENT))
		reply_lent_entry(
			req, &lend,
			&(struct lend_entry){
				.dir = parent,
				.name = name,
				.is_private = remotemount_hides(mount, parent),
				.attr = err == RFS_ERR_OK ? &attr : NULL,
			});
	else if (err == RFS_ERR_OK)
		reply_entry(req, parent, name, &attr);
	else if (err == RFS_ERR_ACCESS && mount->remote && !is_private)
		dentries_refuse(req, parent);
	else
		mount_reply(req, "lookup", parent, err);
}

/* --- new names --- */

static enum rfs_err finish_make(struct change *change, enum rfs_err err)
{
	if (err == RFS_ERR_OK)
		cache_named(&change->mount->cache, &change->answer,
			    change->command.ino,
			    changes_string(change->command.name));
	return err;
}

static const struct change_kind mknod_kind = {
	.name = "mknod",
	.route = CHANGE_NAMES,
	.reply = CHANGE_REPLY_ENTRY,
	.at_node = changes_make_at_node,
	.finish = finish_make,
};

static const struct change_kind mkdir_kind = {
	.name = "mkdir",
	.route = CHANGE_NAMES,
	.reply = CHANGE_REPLY_ENTRY,
	.at_node = changes_make_at_node,
	.finish = finish_make,
};

static const struct change_kind symlink_kind = {
	.name = "symlink",
	.route = CHANGE_NAMES,
	.reply = CHANGE_REPLY_ENTRY,
	.at_node = changes_make_at_node,
	.finish = finish_make,
};

void names_mknod(fuse_req_t req, fuse_ino_t parent, const char *name,
		 mode_t mode, dev_t rdev)
{
	struct change change = {
		.kind = &mknod_kind,
		.command = changes_make_command(req, COMMAND_MKNOD, parent,
						name, mode),
	};

	change.command.rdev = rdev;
	changes_serve(req, &change);
}

void names_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name,
		 mode_t mode)
{
	struct change change = {
		.kind = &mkdir_kind,
		.command = changes_make_command(req, COMMAND_MKDIR, parent,
						name, mode),
	};

	changes_serve(req, &change);
}

void names_symlink(fuse_req_t req, const char *target, fuse_ino_t parent,
		   const char *name)
{
	struct change change = {
		.kind = &symlink_kind,
		.command = changes_make_command(req, COMMAND_SYMLINK, parent,
						name, 0),
	};

	change.command.data = bytes_of_text(target);
	changes_serve(req, &change);
}

/* --- link --- */

/* A file gets a new name only with all that was written to it (F11). */
static enum rfs_err check_content(struct mount *mount, struct raftfs *fs,
				  uint64_t ino)
{
	const enum rfs_err err = files_drain(&mount->files, fs, ino);
	const enum rfs_err loss = stops_rely_on(&mount->files.stops, ino);

	return loss != RFS_ERR_OK ? loss : err;
}

static enum rfs_err prepare_link(struct change *change)
{
	return check_content(change->mount, change->fs, change->command.target);
}

static enum rfs_err link_at_node(struct change *change, struct raftfs *fs)
{
	const struct command *command = &change->command;

	return raftfs_link(fs, change->who, command->target, command->ino,
			   changes_string(command->name), &change->attr);
}

/* The delegation knows neither size nor times of a file that is away. */
static enum rfs_err complete_attr(struct mount *mount, struct raftfs *fs,
				  struct raftfs_attr *attr)
{
	if (deleg_getattr(&mount->deleg, attr->ino, attr))
		return RFS_ERR_OK;
	return cache_getattr(&mount->cache, fs, attr->ino, attr);
}

/* Has it lost its last name? */
static bool is_gone(struct raftfs *fs, uint64_t ino)
{
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_getattr(fs, ino, &attr);

	return err == RFS_ERR_NOENT || (err == RFS_ERR_OK && attr.nlink == 0);
}

static enum rfs_err finish_link(struct change *change, enum rfs_err err)
{
	if (err == RFS_ERR_OK)
		files_set_nameless(&change->mount->files,
				   change->command.target, false);
	if (err == RFS_ERR_OK && !change->is_at_node)
		err = complete_attr(change->mount, change->fs, &change->attr);
	if (err == RFS_ERR_NOENT && is_gone(change->fs, change->command.target))
		return RFS_ERR_STALE;
	return finish_make(change, err);
}

static const struct change_kind link_kind = {
	.name = "link",
	.route = CHANGE_NAMES,
	.reply = CHANGE_REPLY_ENTRY,
	.prepare = prepare_link,
	.at_node = link_at_node,
	.finish = finish_link,
};

void names_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent,
		const char *name)
{
	struct change change = {
		.kind = &link_kind,
		.command = {.op = COMMAND_LINK,
			    .ino = parent,
			    .name = bytes_of_text(name),
			    .target = ino},
	};

	changes_serve(req, &change);
}

/* --- unlink and rmdir --- */

/* The change takes this name from a file. The end of the session frees an open
 * file that has no name, and that must not stop the mount (F50). */
static void before_unnaming(struct change *change, uint64_t dir,
			    struct bytes name)
{
	struct mount *mount = change->mount;
	const char *text = changes_string(name);
	struct raftfs_attr attr;
	enum rfs_err err;

	if (!mount->files.stops_mount ||
	    (mount->files.count == 0 && change->command.op != COMMAND_RENAME))
		return;
	if (!deleg_lookup(&mount->deleg, change->fs, dir, text, &attr, &err))
		err = cache_lookup(&mount->cache, change->fs, dir, text, &attr);
	if (err == RFS_ERR_OK && attr.nlink == 1 &&
	    files_is_open(&mount->files, attr.ino))
		change->unnamed_ino = attr.ino;
	if (err == RFS_ERR_OK && S_ISDIR(attr.mode))
		change->removed_dir = attr.ino;
}

/* Outside a delegation, another client may have made a link meanwhile. */
static void after_unnaming(struct change *change)
{
	const uint64_t ino = change->unnamed_ino;

	if (ino != 0 && (!change->is_at_node || is_gone(change->fs, ino)))
		files_set_nameless(&change->mount->files, ino, true);
	if (change->removed_dir != 0 && !change->is_at_node)
		inodes_note_removed(&change->mount->inodes,
				    change->removed_dir);
}

static enum rfs_err prepare_unlink(struct change *change)
{
	before_unnaming(change, change->command.ino, change->command.name);
	return RFS_ERR_OK;
}

/* The kernel has checked the sticky bit for the file that its lookup found.
 * Another host may have given the name to another user's file since. */
static uint32_t sticky_uid_of(const struct change *change)
{
	const pid_t thread = change->fs->asker.thread;

	return change->who.uid == 0 || thread == 0 ||
			       caller_overrides_owners(thread)
		       ? 0
		       : change->who.uid;
}

static enum rfs_err remove_at_node(struct change *change, struct raftfs *fs)
{
	const struct command *command = &change->command;
	const char *name = changes_string(command->name);

	fs->sticky_uid = sticky_uid_of(change);
	return command->op == COMMAND_RMDIR
		       ? raftfs_rmdir(fs, change->who, command->ino, name)
		       : raftfs_unlink(fs, change->who, command->ino, name);
}

static enum rfs_err finish_remove(struct change *change, enum rfs_err err)
{
	if (err != RFS_ERR_OK)
		return err;
	cache_unnamed(&change->mount->cache, &change->answer,
		      change->command.ino,
		      changes_string(change->command.name));
	if (change->command.op == COMMAND_RMDIR)
		change->removed_dir = change->attr.ino;
	after_unnaming(change);
	return RFS_ERR_OK;
}

static const struct change_kind unlink_kind = {
	.name = "unlink",
	.route = CHANGE_NAMES,
	.reply = CHANGE_REPLY_EMPTY,
	.prepare = prepare_unlink,
	.at_node = remove_at_node,
	.finish = finish_remove,
};

static const struct change_kind rmdir_kind = {
	.name = "rmdir",
	.route = CHANGE_NAMES,
	.reply = CHANGE_REPLY_EMPTY,
	.at_node = remove_at_node,
	.finish = finish_remove,
};

void names_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct change change = {
		.kind = &unlink_kind,
		.command = {.op = COMMAND_UNLINK,
			    .ino = parent,
			    .name = bytes_of_text(name)},
	};

	changes_serve(req, &change);
}

void names_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct change change = {
		.kind = &rmdir_kind,
		.command = {.op = COMMAND_RMDIR,
			    .ino = parent,
			    .name = bytes_of_text(name)},
	};

	changes_serve(req, &change);
}

/* --- rename --- */

static enum rfs_err check_moved(struct mount *mount, struct raftfs *fs,
				uint64_t dir, struct bytes name)
{
	const char *text = changes_string(name);
	struct raftfs_attr attr;
	enum rfs_err err;

	/* In this order: data counts as dirty until its loss is recorded. */
	if (!files_may_have_dirty(&mount->files) &&
	    !stops_any(&mount->files.stops))
		return RFS_ERR_OK;
	if (!deleg_lookup(&mount->deleg, fs, dir, text, &attr, &err))
		err = cache_lookup(&mount->cache, fs, dir, text, &attr);
	return err != RFS_ERR_OK ? err : check_content(mount, fs, attr.ino);
}

static enum rfs_err prepare_rename(struct change *change)
{
	const struct command *command = &change->command;

	if (!(command->flags & (RENAME_NOREPLACE | RENAME_EXCHANGE)))
		before_unnaming(change, command->target, command->target_name);
	const enum rfs_err err = check_moved(change->mount, change->fs,
					     command->ino, command->name);

	if (err != RFS_ERR_OK || !(command->flags & RENAME_EXCHANGE))
		return err;
	return check_moved(change->mount, change->fs, command->target,
			   command->target_name);
}

static enum rfs_err rename_at_node(struct change *change, struct raftfs *fs)
{
	const struct command *command = &change->command;

	fs->sticky_uid = sticky_uid_of(change);
	return raftfs_rename(fs, change->who, command->ino,
			     changes_string(command->name), command->target,
			     changes_string(command->target_name),
			     command->flags);
}

/* For an inode that the rename has given this name. ino 0: not known. */
static void note_move(struct mount *mount, struct raftfs *fs, uint64_t ino,
		      uint64_t parent, const char *name)
{
	struct raftfs_attr attr = {.ino = ino};

	if (ino != 0 ||
	    dentries_find(mount, fs, parent, name, &attr) == RFS_ERR_OK)
		dentries_note_move(mount, attr.ino, parent, name);
}

static uint64_t renamed_ino(const struct change *change)
{
	if (!change->is_at_node)
		return change->attr.ino;
	return change->answer.has_attr ? change->answer.attr.ino : 0;
}

static enum rfs_err finish_rename(struct change *change, enum rfs_err err)
{
	const struct command *command = &change->command;
	const char *name = changes_string(command->name);
	const char *new_name = changes_string(command->target_name);
	struct cache *cache = &change->mount->cache;

	if (err != RFS_ERR_OK)
		return err;
	if (!(command->flags & ~(unsigned int)RENAME_NOREPLACE) &&
	    (command->ino != command->target || strcmp(name, new_name) != 0))
		cache_moved_from(cache, &change->answer, command->ino, name);
	cache_named(cache, &change->answer, command->target, new_name);
	after_unnaming(change);
	note_move(change->mount, change->fs, renamed_ino(change),
		  command->target, new_name);
	if (command->flags & RENAME_EXCHANGE)
		note_move(change->mount, change->fs, 0, command->ino, name);
	return RFS_ERR_OK;
}

static const struct change_kind rename_kind = {
	.name = "rename",
	.route = CHANGE_NAMES,
	.reply = CHANGE_REPLY_EMPTY,
	.prepare = prepare_rename,
	.at_node = rename_at_node,
	.finish = finish_rename,
};

void names_rename(fuse_req_t req, fuse_ino_t parent, const char *name,
		  fuse_ino_t new_parent, const char *new_name,
		  unsigned int flags)
{
	struct change change = {
		.kind = &rename_kind,
		.command = {.op = COMMAND_RENAME,
			    .ino = parent,
			    .name = bytes_of_text(name),
			    .target = new_parent,
			    .target_name = bytes_of_text(new_name),
			    .flags = flags},
	};

	if (flags & ~(unsigned int)(RENAME_NOREPLACE | RENAME_EXCHANGE |
				    RENAME_WHITEOUT))
		fuse_reply_err(req, EINVAL);
	else
		changes_serve(req, &change);
}

/* --- readlink --- */

void names_readlink(fuse_req_t req, fuse_ino_t ino)
{
	char *target;
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);
	enum rfs_err err;

	if (!deleg_readlink(&mount->deleg, ino, &target, &err)) {
		prefetch_values(&mount->prefetch, &fs, PREFETCH_TARGETS, ino,
				NULL);
		err = cache_readlink(&mount->cache, &fs, ino, &target);
	}
	if (err != RFS_ERR_OK) {
		mount_reply(req, "readlink", ino, orphans_look_again(err));
		return;
	}
	fuse_reply_readlink(req, target);
	free(target);
}
