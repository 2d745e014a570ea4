/* FUSE operations on ranges of open files: lseek for data and holes, and
 * copy_file_range. */
#include <errno.h>
#include <unistd.h>

#include "client/mount/mount.h"

/* Find the next data, or the next hole, from offset on. The end of the file
 * counts as a hole. */
static enum rfs_err seek(struct mount *mount, uint64_t ino, uint64_t offset,
			 bool data, uint64_t *found)
{
	struct raftfs_stretch next;
	struct raftfs_attr attr;
	enum rfs_err err = cache_getattr(&mount->cache, ino, &attr);

	if (err == RFS_ERR_OK && offset >= attr.size)
		return RFS_ERR_NODATA;
	if (err == RFS_ERR_OK)
		err = raftfs_next_data(mount->fs, ino, offset, &next);
	if (err != RFS_ERR_OK)
		return err;
	if (data && next.end == 0)
		return RFS_ERR_NODATA;
	if (data)
		*found = next.start > offset ? next.start : offset;
	else
		*found = next.end > 0 && next.start <= offset ? next.end
							      : offset;
	return RFS_ERR_OK;
}

void ranges_seek(fuse_req_t req, fuse_ino_t ino, off_t offset, int whence,
		 struct fuse_file_info *fi)
{
	struct mount *mount = mount_of(req);
	uint64_t found;
	bool wrote;

	(void)fi;
	if ((whence != SEEK_DATA && whence != SEEK_HOLE) || offset < 0) {
		fuse_reply_err(req, offset < 0 ? ENXIO : EINVAL);
		return;
	}
	(void)files_drain(&mount->files, mount->fs, ino, &wrote);
	enum rfs_err err =
		seek(mount, ino, (uint64_t)offset, whence == SEEK_DATA, &found);

	if (err == RFS_ERR_OK)
		fuse_reply_lseek(req, (off_t)found);
	else if (err == RFS_ERR_NODATA)
		fuse_reply_err(req, ENXIO);
	else
		mount_reply(req, "lseek", ino, orphans_look_again(err));
}

void ranges_copy(fuse_req_t req, fuse_ino_t from_ino, off_t from_offset,
		 struct fuse_file_info *from_fi, fuse_ino_t ino, off_t offset,
		 struct fuse_file_info *fi, size_t bytes, int flags)
{
	struct mount *mount = mount_of(req);
	const struct raftfs_copy copy = {
		.from_ino = from_ino,
		.from_offset = (uint64_t)from_offset,
		.ino = ino,
		.offset = (uint64_t)offset,
		.bytes = bytes,
	};
	uint64_t copied = 0;
	bool wrote;

	(void)from_fi;
	(void)fi;
	(void)flags;
	deleg_send_away(&mount->deleg, ino);
	enum rfs_err err =
		files_drain(&mount->files, mount->fs, from_ino, &wrote);

	if (err == RFS_ERR_OK)
		err = files_drain(&mount->files, mount->fs, ino, &wrote);
	if (err == RFS_ERR_OK)
		err = raftfs_copy_range(mount->fs, mount_who(req), &copy,
					&copied);
	if (err == RFS_ERR_OK) {
		cache_changed(&mount->cache);
		fuse_reply_write(req, (size_t)copied);
		return;
	}
	/* The kernel has checked the ranges: the node is of an earlier version.
	 * Then the kernel reads and writes instead. */
	if (err == RFS_ERR_INVALID)
		err = RFS_ERR_NOTSUP;
	mount_reply(req, "copy_file_range", ino, orphans_look_again(err));
}
