/* FUSE operations on ranges of open files: lseek for data and holes, and
 * copy_file_range. */
#include <errno.h>
#include <unistd.h>

#include "client/mount/ops/changes.h"
#include "client/mount/ops/mappings.h"
#include "client/mount/ops/set_gid.h"
#include "client/mount/base/opens.h"

/* Each costs a request; after so many, a commit is cheaper. */
#define JOINS_MAX 32u

/* The first data at or after the offset, in the cluster or in the write cache.
 * False: the file's data must be committed first. */
static bool next_overlaid(struct mount *mount, struct raftfs *fs, uint64_t ino,
			  uint64_t offset, struct raftfs_stretch *next)
{
	/* One byte, because a view has no place for appends. */
	struct write_cache_view view = {.offset = offset, .bytes = 1};

	if (!overlay_begin(&mount->overlay, fs, ino, &view))
		return false;
	write_cache_view_fini(&view);
	if (cache_next_data(&mount->cache, fs, ino, offset, next) != RFS_ERR_OK)
		return false;
	if (view.next.end > 0 &&
	    (next->end == 0 || view.next.start < next->start))
		*next = view.next;
	return overlay_is_right(&mount->overlay, ino);
}

/* Dirty and committed stretches can touch each other, so one that covers the
 * offset is followed to its end. False: as above. */
static bool join_overlaid(struct mount *mount, struct raftfs *fs, uint64_t ino,
			  uint64_t offset, struct raftfs_stretch *next)
{
	struct raftfs_stretch more;

	if (!next_overlaid(mount, fs, ino, offset, next))
		return false;
	if (next->end == 0 || next->start > offset)
		return true;
	for (unsigned int i = 0; i < JOINS_MAX; i++) {
		if (!next_overlaid(mount, fs, ino, next->end, &more))
			return false;
		if (more.end == 0 || more.start > next->end)
			return true;
		next->end = more.end;
	}
	return false;
}

static enum rfs_err next_data(struct mount *mount, struct raftfs *fs,
			      uint64_t ino, uint64_t offset,
			      struct raftfs_stretch *next)
{
	if (join_overlaid(mount, fs, ino, offset, next))
		return RFS_ERR_OK;
	if (files_show(&mount->files, fs, ino) != RFS_ERR_OK)
		return RFS_ERR_TIMEDOUT;
	return cache_next_data(&mount->cache, fs, ino, offset, next);
}

/* Find the next data, or the next hole, from offset on. The end of the file
 * counts as a hole. *size gets the file's size. */
static enum rfs_err seek(struct mount *mount, struct raftfs *fs, uint64_t ino,
			 uint64_t offset, bool data, uint64_t *found,
			 uint64_t *size)
{
	struct raftfs_stretch next;
	struct raftfs_attr attr = {.size = 0};
	enum rfs_err err = RFS_ERR_OK;

	/* A hole of less than a block is not worth a commit. */
	if (deleg_getattr(&mount->deleg, ino, &attr) &&
	    attr.blocks * 512 >= attr.size) {
		*size = attr.size;
		*found = data ? offset : attr.size;
		return offset < attr.size ? RFS_ERR_OK : RFS_ERR_NODATA;
	}
	if (!mount_overlay(mount, fs, ino, &attr)) {
		err = files_show(&mount->files, fs, ino);
		if (err == RFS_ERR_OK)
			err = cache_getattr(&mount->cache, fs, ino, &attr);
	}
	*size = attr.size;
	if (err == RFS_ERR_OK && offset >= attr.size)
		return RFS_ERR_NODATA;
	if (err == RFS_ERR_OK)
		err = next_data(mount, fs, ino, offset, &next);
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

/* Q13: a hole is reported only after the kernel has written its dirty pages. If
 * that takes too long, the rest of the file counts as data. */
static enum rfs_err seek_mapped(struct mount *mount, struct raftfs *fs,
				struct file *file, uint64_t offset, bool data,
				uint64_t *found)
{
	const bool may_be_dirty =
		page_bases_cached(&file->cache.bases).end != 0;
	uint64_t size;
	const enum rfs_err err =
		seek(mount, fs, file->ino, offset, data, found, &size);

	if (!may_be_dirty || offset >= size ||
	    (err != RFS_ERR_OK && err != RFS_ERR_NODATA) ||
	    (err == RFS_ERR_OK && *found == (data ? offset : size)))
		return err;
	if (mappings_write_back(mount, file))
		return seek(mount, fs, file->ino, offset, data, found, &size);
	*found = data ? offset : size;
	return RFS_ERR_OK;
}

void ranges_seek(fuse_req_t req, fuse_ino_t ino, off_t offset, int whence,
		 struct fuse_file_info *fi)
{
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);
	uint64_t found = 0;

	if ((whence != SEEK_DATA && whence != SEEK_HOLE) || offset < 0) {
		fuse_reply_err(req, offset < 0 ? ENXIO : EINVAL);
		return;
	}
	const struct handle *handle = opens_object(fi->fh);
	enum rfs_err err =
		seek_mapped(mount, &fs, handle->file, (uint64_t)offset,
			    whence == SEEK_DATA, &found);
	const enum rfs_err stop = mount_check_read(req, &fs, ino, fi);

	if (stop != RFS_ERR_OK)
		err = stop;
	if (err == RFS_ERR_OK)
		fuse_reply_lseek(req, (off_t)found);
	else if (err == RFS_ERR_NODATA)
		fuse_reply_err(req, ENXIO);
	else
		mount_reply(req, "lseek", ino, orphans_look_again(err));
}

/* To share a small file's data is not worth a commit. After NOTSUP, the kernel
 * reads and writes, which the delegation can answer. The size does not count
 * cached data. */
static enum rfs_err prepare_copy(struct change *change)
{
	const struct raftfs_copy *copy = change->ctx;
	struct raftfs_attr source;

	return deleg_knows(&change->mount->deleg, copy->ino) &&
			       !files_has_dirty(&change->mount->files,
						copy->from_ino) &&
			       mount_getattr(change->mount, change->fs,
					     copy->from_ino,
					     &source) == RFS_ERR_OK &&
			       source.size <= (uint64_t)OUTBOX_WRITE_BYTES_MAX
		       ? RFS_ERR_NOTSUP
		       : set_gid_drop(change);
}

/* ctx is the struct raftfs_copy. */
static enum rfs_err copy_at_node(struct change *change, struct raftfs *fs)
{
	struct mount *mount = change->mount;
	const struct raftfs_copy *copy = change->ctx;
	enum rfs_err err = files_drain(&mount->files, fs, copy->from_ino);

	if (err == RFS_ERR_OK)
		err = files_drain(&mount->files, fs, copy->ino);
	/* The copy must not take the room of cached data. */
	if (err == RFS_ERR_OK && files_may_have_dirty(&mount->files))
		err = files_make_room(&mount->files, fs,
				      opens_object(change->fi->fh), copy->bytes,
				      &(struct write_cache_write){0});
	if (err == RFS_ERR_OK)
		err = locks_confirm(&mount->locks, fs, copy->from_ino);
	if (err != RFS_ERR_OK)
		return err;
	return change_copy(fs, change->who, copy, change->fence,
			   &change->bytes);
}

static enum rfs_err finish_copy(struct change *change, enum rfs_err err)
{
	if (err == RFS_ERR_OK) {
		cache_changed(&change->mount->cache, &change->answer);
		mappings_changed(change, change->command.ino);
	}
	/* The caller has the source open, but could not open it now. Then the
	 * kernel reads and writes instead. */
	return err == RFS_ERR_ACCESS ? RFS_ERR_NOTSUP : orphans_look_again(err);
}

static const struct change_kind copy_kind = {
	.name = "copy_file_range",
	.route = CHANGE_NODE_ONLY,
	.reply = CHANGE_REPLY_BYTES,
	.prepare = prepare_copy,
	.at_node = copy_at_node,
	.finish = finish_copy,
};

void ranges_copy(fuse_req_t req, fuse_ino_t from_ino, off_t from_offset,
		 struct fuse_file_info *from_fi, fuse_ino_t ino, off_t offset,
		 struct fuse_file_info *fi, size_t bytes, int flags)
{
	struct raftfs_copy copy = {
		.from_ino = from_ino,
		.from_offset = (uint64_t)from_offset,
		.ino = ino,
		.offset = (uint64_t)offset,
		.bytes = bytes,
	};
	struct change change = {
		.kind = &copy_kind,
		.command = {.op = COMMAND_COPY, .ino = ino},
		.fi = fi,
		.from_fi = from_fi,
		.ctx = &copy,
	};

	(void)flags;
	changes_serve(req, &change);
}
