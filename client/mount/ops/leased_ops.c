/* With -o lease, each FUSE operation that changes something begins as an own
 * change (lease/own.h). */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>

#include "client/mount/base/fuse_compat.h"
#include "client/mount/lease/own.h"
#include "client/mount/mount.h"

/* False: the request has failed. */
static bool begin(fuse_req_t req, struct own *own)
{
	struct mount *mount = mount_of(req);

	own->thread = fuse_req_ctx(req)->pid;
	const enum rfs_err err = own_begin(&mount->leases, own);

	if (err != RFS_ERR_OK)
		mount_reply(req, "lookup", own->places[0].dir, err);
	return err == RFS_ERR_OK;
}

static void leased_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st,
			   int set, struct fuse_file_info *fi)
{
	if (begin(req, &(struct own){.ino = ino}))
		attr_setattr(req, ino, st, set, fi);
}

static void leased_open(fuse_req_t req, fuse_ino_t ino,
			struct fuse_file_info *fi)
{
	struct own own = {.ino = ino};

	if (!(fi->flags & O_TRUNC) || begin(req, &own))
		data_open(req, ino, fi);
}

static void leased_write(fuse_req_t req, fuse_ino_t ino, const char *data,
			 size_t bytes, off_t offset, struct fuse_file_info *fi)
{
	if (begin(req, &(struct own){.ino = ino}))
		data_write(req, ino, data, bytes, offset, fi);
}

static void leased_setxattr(fuse_req_t req, fuse_ino_t ino, const char *name,
			    const char *value, size_t bytes, int flags)
{
	if (begin(req, &(struct own){.ino = ino}))
		xattr_set(req, ino, name, value, bytes, flags);
}

static void leased_removexattr(fuse_req_t req, fuse_ino_t ino, const char *name)
{
	if (begin(req, &(struct own){.ino = ino}))
		xattr_remove(req, ino, name);
}

static void leased_create(fuse_req_t req, fuse_ino_t parent, const char *name,
			  mode_t mode, struct fuse_file_info *fi)
{
	struct own own = {.places = {{parent, name}}, .makes = true};

	if (strcmp(name, FUSE_COMPAT_UNNAMED) == 0 || begin(req, &own))
		data_create(req, parent, name, mode, fi);
}

static void leased_mknod(fuse_req_t req, fuse_ino_t parent, const char *name,
			 mode_t mode, dev_t rdev)
{
	if (begin(req,
		  &(struct own){.places = {{parent, name}}, .makes = true}))
		names_mknod(req, parent, name, mode, rdev);
}

static void leased_mkdir(fuse_req_t req, fuse_ino_t parent, const char *name,
			 mode_t mode)
{
	if (begin(req,
		  &(struct own){.places = {{parent, name}}, .makes = true}))
		names_mkdir(req, parent, name, mode);
}

static void leased_symlink(fuse_req_t req, const char *target,
			   fuse_ino_t parent, const char *name)
{
	if (begin(req,
		  &(struct own){.places = {{parent, name}}, .makes = true}))
		names_symlink(req, target, parent, name);
}

static void leased_link(fuse_req_t req, fuse_ino_t ino, fuse_ino_t parent,
			const char *name)
{
	if (begin(req, &(struct own){.ino = ino, .places = {{parent, name}}}))
		names_link(req, ino, parent, name);
}

static void leased_unlink(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	if (begin(req,
		  &(struct own){.places = {{parent, name}}, .unnames = true}))
		names_unlink(req, parent, name);
}

static void leased_rmdir(fuse_req_t req, fuse_ino_t parent, const char *name)
{
	if (begin(req,
		  &(struct own){.places = {{parent, name}}, .unnames = true}))
		names_rmdir(req, parent, name);
}

static void leased_rename(fuse_req_t req, fuse_ino_t parent, const char *name,
			  fuse_ino_t new_parent, const char *new_name,
			  unsigned int flags)
{
	struct own own = {.places = {{parent, name}, {new_parent, new_name}},
			  .unnames = true,
			  .exchanges = flags & RENAME_EXCHANGE};

	if (begin(req, &own))
		names_rename(req, parent, name, new_parent, new_name, flags);
}

void leased_ops(struct fuse_lowlevel_ops *ops)
{
	ops->setattr = leased_setattr;
	ops->open = leased_open;
	ops->write = leased_write;
	ops->setxattr = leased_setxattr;
	ops->removexattr = leased_removexattr;
	ops->create = leased_create;
	ops->mknod = leased_mknod;
	ops->mkdir = leased_mkdir;
	ops->symlink = leased_symlink;
	ops->link = leased_link;
	ops->unlink = leased_unlink;
	ops->rmdir = leased_rmdir;
	ops->rename = leased_rename;
}
