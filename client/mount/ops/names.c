/* FUSE operations that look up, make, move and remove names. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/mount/ops/changes.h"
#include "client/mount/ops/exports.h"
#include "client/mount/ops/reply.h"
#include "client/mount/remotemount.h"
#include "common/pastino.h"

static void answer_entry(fuse_req_t req, const char *what, uint64_t parent,
			 enum rfs_err err, const struct raftfs_attr *attr)
{
	if (err == RFS_ERR_OK)
		reply_entry(req, parent, attr);
	else
		mount_reply(req, what, parent, err);
}

/* The answer to a change that gave inode and name to one another. */
static void answer_named(fuse_req_t req, const char *what, uint64_t parent,
			 const char *name, enum rfs_err err,
			 const struct raftfs_attr *attr)
{
	if (err == RFS_ERR_OK)
		cache_named(&mount_of(req)->cache, parent, name);
	answer_entry(req, what, parent, err, attr);
}

static enum rfs_err make(fuse_req_t req, enum command_op op, uint64_t parent,
			 const char *name, const struct raftfs_new *asked,
			 struct raftfs_attr *attr)
{
	uint32_t masked = 0;
	const struct raftfs_new as = mount_new(req, asked, &masked);

	return changes_make(mount_of(req), op, parent, name, masked, &as, attr);
}

/* A held directory knows only its stored names, and /.raftfs is not one. */
static enum rfs_err lookup_unlisted(struct mount *mount, uint64_t parent,
				    const char *name, struct raftfs_attr *attr)
{
	if (parent != RAFTFS_ROOT_INO || strcmp(name, PASTINO_TOP_NAME) != 0)
		return RFS_ERR_NOENT;
	enum rfs_err err = deleg_sync(&mount->deleg);

	return err != RFS_ERR_OK ? err
				 : raftfs_lookup(mount->fs, parent, name, attr);
}

void names_lookup(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct mount *mount = mount_of(req);
	struct raftfs_attr attr;
	struct lend lend;
	enum rfs_err err;

	if (exports_lookup(req, parent, name))
		return;
	lend_begin(&lend, &mount->leases, DEADLINE_ENTRY);
	if (!deleg_lookup(&mount->deleg, parent, name, &attr, &err))
		err = cache_lookup(&mount->cache, parent, name, &attr);
	else if (err == RFS_ERR_NOENT)
		err = lookup_unlisted(mount, parent, name, &attr);
	if (err == RFS_ERR_OK)
		err = mount_fresh(mount, &attr);
	if (mount->leases.is_enabled &&
	    (err == RFS_ERR_OK || err == RFS_ERR_NOENT))
		reply_lent_entry(
			req, &lend,
			&(struct lend_entry){
				.dir = parent,
				.name = name,
				.is_private = remotemount_hides(mount, parent),
				.attr = err == RFS_ERR_OK ? &attr : NULL,
			});
	else
		answer_entry(req, "lookup", parent, err, &attr);
}

void names_mknod(fuse_req_t req, fuse_ino_t parent, const char *name,
		 mode_t mode, dev_t rdev)
{
	const struct raftfs_new as = {.mode = mode, .rdev = rdev};
	struct raftfs_attr attr;
	enum rfs_err err = make(req, COMMAND_MKNOD, parent, name, &as, &attr);

	answer_named(req, "mknod", parent, name, err, &attr);
}

void names_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name,
		 mode_t mode)
{
	const struct raftfs_new as = {.mode = mode};
	struct raftfs_attr attr;
	enum rfs_err err = make(req, COMMAND_MKDIR, parent, name, &as, &attr);

	answer_named(req, "mkdir", parent, name, err, &attr);
}

void names_symlink(fuse_req_t req, const char *target, fuse_ino_t parent,
		   const char *name)
{
	const struct raftfs_new as = {.who = mount_who(req), .exclusive = true};
	struct raftfs_attr attr;
	enum rfs_err err = changes_symlink(mount_of(req), parent, name, target,
					   &as, &attr);

	answer_named(req, "symlink", parent, name, err, &attr);
}

/* Has it lost its last name? */
static bool is_gone(struct mount *mount, uint64_t ino)
{
	struct raftfs_attr attr;
	enum rfs_err err = raftfs_getattr(mount->fs, ino, &attr);

	return err == RFS_ERR_NOENT || (err == RFS_ERR_OK && attr.nlink == 0);
}

void names_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent,
		const char *name)
{
	struct mount *mount = mount_of(req);
	struct raftfs_attr attr;
	bool wrote;

	(void)files_drain(&mount->files, mount->fs, ino, &wrote);
	enum rfs_err err =
		changes_link(mount, mount_who(req), ino, parent, name, &attr);

	if (err == RFS_ERR_OK)
		cache_named(&mount->cache, parent, name);
	if (err == RFS_ERR_NOENT && is_gone(mount, ino))
		err = RFS_ERR_STALE;
	answer_entry(req, "link", parent, err, &attr);
}

/* A cluster with nodes of an earlier version does not ask this mount before it
 * takes a removed file apart: what is open here is pinned beforehand. */
static void pin_if_not_asked(struct mount *mount, uint64_t parent,
			     const char *name)
{
	struct raftfs_attr attr;

	if (raftfs_keeps_files(mount->fs) || mount->files.count == 0 ||
	    raftfs_lookup(mount->fs, parent, name, &attr) != RFS_ERR_OK)
		return;
	(void)!files_pin(&mount->files, mount->fs, attr.ino);
}

void names_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct mount *mount = mount_of(req);

	pin_if_not_asked(mount, parent, name);
	enum rfs_err err = changes_remove(mount, COMMAND_UNLINK, mount_who(req),
					  parent, name);

	if (err == RFS_ERR_OK)
		cache_unnamed(&mount->cache, parent, name);
	mount_reply(req, "unlink", parent, err);
}

void names_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	struct mount *mount = mount_of(req);
	enum rfs_err err = changes_remove(mount, COMMAND_RMDIR, mount_who(req),
					  parent, name);

	if (err == RFS_ERR_OK)
		cache_unnamed(&mount->cache, parent, name);
	mount_reply(req, "rmdir", parent, err);
}

void names_rename(fuse_req_t req, fuse_ino_t parent, const char *name,
		  fuse_ino_t new_parent, const char *new_name,
		  unsigned int flags)
{
	if (flags & ~(unsigned int)(RENAME_NOREPLACE | RENAME_EXCHANGE |
				    RENAME_WHITEOUT)) {
		fuse_reply_err(req, EINVAL);
		return;
	}
	struct mount *mount = mount_of(req);

	if (!(flags & (RENAME_NOREPLACE | RENAME_EXCHANGE)))
		pin_if_not_asked(mount, new_parent, new_name);
	enum rfs_err err = deleg_may_rename(&mount->deleg, parent, name);

	if (err == RFS_ERR_OK)
		err = changes_rename(mount,
				     &(struct changes_rename){parent, name,
							      new_parent,
							      new_name, flags},
				     mount_who(req));

	if (err == RFS_ERR_OK && !(flags & ~(unsigned int)RENAME_NOREPLACE) &&
	    (parent != new_parent || strcmp(name, new_name) != 0))
		cache_moved_from(&mount->cache, parent, name);
	if (err == RFS_ERR_OK)
		cache_named(&mount->cache, new_parent, new_name);
	mount_reply(req, "rename", parent, err);
}

void names_readlink(fuse_req_t req, fuse_ino_t ino)
{
	char *target;
	struct mount *mount = mount_of(req);
	enum rfs_err err;

	if (!deleg_readlink(&mount->deleg, ino, &target, &err))
		err = cache_readlink(&mount->cache, ino, &target);
	if (err != RFS_ERR_OK) {
		mount_reply(req, "readlink", ino, orphans_look_again(err));
		return;
	}
	fuse_reply_readlink(req, target);
	free(target);
}
