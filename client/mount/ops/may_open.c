/* Checks the type, the mode and the ACL of a file for a request's caller. */
#include "client/mount/ops/may_open.h"

#include <fcntl.h>
#include <stdlib.h>

#include "client/mount/base/caller.h"
#include "storaged/core/auth/acl.h"
#include "storaged/core/auth/permissions.h"

static uint32_t wanted_by(int flags)
{
	const int access = flags & O_ACCMODE;

	return (access != O_WRONLY ? PERMISSIONS_READ : 0) |
	       (access != O_RDONLY || (flags & O_TRUNC) ? PERMISSIONS_WRITE
							: 0);
}

static bool load_acl(struct mount *mount, struct raftfs *fs, uint64_t ino,
		     struct acl *acl)
{
	uint8_t image[ACL_IMAGE_MAX_BYTES];
	size_t bytes;
	enum rfs_err err = deleg_sync(&mount->deleg, fs);

	if (err == RFS_ERR_OK)
		err = cache_getxattr(&mount->cache, fs, ino,
				     "system.posix_acl_access", image,
				     sizeof(image), &bytes);
	if (err == RFS_ERR_OK)
		err = acl_decode((struct bytes){image, bytes}, acl);
	return err == RFS_ERR_OK || err == RFS_ERR_NODATA;
}

/* False also if the caller has more groups than a command can have. */
static bool load_groups(const struct asker *caller, struct writer *w)
{
	gid_t *groups;
	const int count = asker_groups(caller, &groups);

	for (int i = 0; i < count; i++)
		writer_u32le(w, groups[i]);
	free(groups);
	return count >= 0 && !w->bad;
}

static bool is_permitted(fuse_req_t req, const struct raftfs_attr *file,
			 uint32_t wanted)
{
	struct raftfs fs = mount_fs(req);
	const struct asker *caller = &fs.asker;
	const struct inode inode = {
		.mode = file->mode, .uid = file->uid, .gid = file->gid};
	uint8_t groups[COMMAND_GROUPS_MAX * sizeof(uint32_t)];
	struct acl acl = {.count = 0};
	struct writer w;

	if (caller->uid == 0 && caller_overrides_modes(caller->thread))
		return true;
	writer_init(&w, groups, sizeof(groups));
	if (caller->uid != file->uid &&
	    !(load_groups(caller, &w) &&
	      load_acl(fuse_req_userdata(req), &fs, file->ino, &acl)))
		return false;
	const struct command_user user = {
		.uid = caller->uid,
		.gid = caller->gid,
		.groups = {groups, writer_bytes(&w)},
	};

	return permissions_allow_by(&acl, &user, &inode, wanted);
}

/* The sysctl fs.protected_regular may apply. */
static bool may_be_sticky(struct mount *mount, struct raftfs *fs, uint64_t dir)
{
	struct raftfs_attr attr;

	return mount_getattr(mount, fs, dir, &attr) != RFS_ERR_OK ||
	       (attr.mode & S_ISVTX);
}

bool may_open(fuse_req_t req, uint64_t parent, const struct raftfs_attr *file,
	      int flags)
{
	struct mount *mount = fuse_req_userdata(req);
	struct raftfs fs = mount_fs(req);

	if (!S_ISREG(file->mode))
		return false;
	/* It may run as a program here, which forbids writing. */
	if ((flags & O_TRUNC) && (file->mode & 0111) &&
	    files_is_open(&mount->files, file->ino))
		return false;
	if (file->uid != fs.asker.uid &&
	    ((flags & O_NOATIME) || may_be_sticky(mount, &fs, parent)))
		return false;
	return mount->anonymous || is_permitted(req, file, wanted_by(flags));
}
