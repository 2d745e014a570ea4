/* Handles of the cluster: inode numbers, which are never used again. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/tree/handle.h"
#include "client/tree/patience.h"

#include "client/lib/pipeline.h"
#include "client/lib/session.h"

/* Large listings push their own first tickets out of the library's table. */
static bool lacks_ticket(struct raftfs *fs, uint64_t ino)
{
	struct tickets *tickets = &fs->shared->tickets;

	return tickets->known != 0 && tickets_get(tickets, ino) == 0;
}

static enum rfs_err cluster_open(const struct handle *dir, const char *name,
				 const struct raftfs_attr *seen,
				 enum handle_use use, struct handle *file)
{
	struct raftfs_attr attr;
	enum rfs_err err = RFS_ERR_OK;

	(void)use;
	if (seen != NULL && seen->version != 0 && /* listing.h */
	    !lacks_ticket(dir->fs, seen->ino))
		attr = *seen;
	else
		err = raftfs_lookup(dir->fs, dir->attr.ino, name, &attr);
	if (err == RFS_ERR_OK && seen != NULL &&
	    ((seen->mode ^ attr.mode) & S_IFMT) != 0)
		err = RFS_ERR_STALE;
	if (err == RFS_ERR_OK)
		*file = handle_of_inode(dir->fs, dir->who, &attr);
	return handle_error_of_cluster(err);
}

/* If this fails, the pin ends with the session. */
static void cluster_close(struct handle *file)
{
	if (file->is_pinned)
		(void)!raftfs_unpin(file->fs, file->attr.ino);
}

static enum rfs_err cluster_list(const struct handle *dir,
				 struct listing *listing)
{
	return handle_error_of_cluster(
		listing_read(dir->fs, dir->attr.ino, listing));
}

/* --- names --- */

static enum rfs_err cluster_make(const struct handle *dir, const char *name,
				 const struct raftfs_new *as,
				 const char *link_target, struct handle *file)
{
	const uint64_t parent = dir->attr.ino;
	struct raftfs_new plain = *as;
	struct raftfs_attr attr;
	enum rfs_err err;

	plain.mode &= 07777;
	plain.exclusive = name != NULL && S_ISREG(as->mode);
	if (name == NULL)
		err = raftfs_make_unnamed(dir->fs, parent, &plain, &attr);
	else if (S_ISREG(as->mode))
		err = raftfs_create(dir->fs, parent, name, &plain, &attr);
	else if (S_ISDIR(as->mode))
		err = raftfs_mkdir(dir->fs, parent, name, &plain, &attr);
	else if (S_ISLNK(as->mode))
		err = raftfs_symlink(dir->fs, parent, name, link_target, &plain,
				     &attr);
	else
		err = raftfs_mknod(dir->fs, parent, name, as, &attr);
	if (err != RFS_ERR_OK)
		return handle_error_of_cluster(err);
	*file = handle_of_inode(dir->fs, dir->who, &attr);
	file->is_pinned = name == NULL;
	return RFS_ERR_OK;
}

static enum rfs_err cluster_link(const struct handle *file,
				 const struct handle *dir, const char *name)
{
	struct raftfs_attr attr;

	return handle_error_of_cluster(raftfs_link(
		dir->fs, dir->who, file->attr.ino, dir->attr.ino, name, &attr));
}

static enum rfs_err cluster_rename(const struct handle *dir, const char *name,
				   const char *new_name, bool replaces)
{
	return handle_error_of_cluster(raftfs_rename(
		dir->fs, dir->who, dir->attr.ino, name, dir->attr.ino, new_name,
		replaces ? 0 : RENAME_NOREPLACE));
}

static enum rfs_err cluster_remove(const struct handle *dir, const char *name,
				   bool is_dir)
{
	return handle_error_of_cluster(
		is_dir ? raftfs_rmdir(dir->fs, dir->who, dir->attr.ino, name)
		       : raftfs_unlink(dir->fs, dir->who, dir->attr.ino, name));
}

/* --- attributes --- */

static enum rfs_err cluster_refresh(struct handle *file)
{
	return handle_error_of_cluster(
		raftfs_getattr(file->fs, file->attr.ino, &file->attr));
}

static enum rfs_err cluster_set(struct handle *file,
				const struct raftfs_attr *want, uint32_t set)
{
	return handle_error_of_cluster(raftfs_setattr(
		file->fs, file->who, file->attr.ino, want, set, &file->attr));
}

/* A write of no bytes is checked like any other, and changes nothing. */
static enum rfs_err cluster_may_write(const struct handle *dir,
				      const char *name,
				      const struct handle *file)
{
	struct raftfs_pending *write = raftfs_write_begin(
		file->fs, file->who, file->attr.ino, 0, false, "", 0);

	(void)dir;
	(void)name;
	return write == NULL ? RFS_ERR_NOMEM
			     : handle_error_of_cluster(raftfs_write_end(write));
}

static enum rfs_err cluster_readlink(const struct handle *link, char **target)
{
	return handle_error_of_cluster(
		raftfs_readlink(link->fs, link->attr.ino, target));
}

static enum rfs_err cluster_listxattr(const struct handle *file, char *names,
				      size_t bytes, size_t *got)
{
	return handle_error_of_cluster(
		raftfs_listxattr(file->fs, file->attr.ino, names, bytes, got));
}

static enum rfs_err cluster_getxattr(const struct handle *file,
				     const char *name, void *value,
				     size_t bytes, size_t *got)
{
	return handle_error_of_cluster(raftfs_getxattr(
		file->fs, file->attr.ino, name, value, bytes, got));
}

static enum rfs_err cluster_setxattr(const struct handle *file,
				     const char *name, const void *value,
				     size_t bytes)
{
	const uint64_t ino = file->attr.ino;

	return handle_error_of_cluster(
		value == NULL
			? raftfs_removexattr(file->fs, file->who, ino, name)
			: raftfs_setxattr(file->fs, file->who, ino, name, value,
					  bytes, 0));
}

/* --- content --- */

static enum rfs_err cluster_map(const struct handle *file,
				struct raftfs_stretch **list, size_t *count)
{
	return handle_error_of_cluster(
		raftfs_map(file->fs, file->attr.ino, list, count));
}

static enum rfs_err cluster_read(const struct handle *file, uint64_t offset,
				 void *data, size_t bytes, size_t *got)
{
	return handle_error_of_cluster(patience_read(file->fs, file->attr.ino,
						     offset, data, bytes, got));
}

/* The stretches travel together, so that many short ones share commits. */
static enum rfs_err cluster_write(const struct handle *file,
				  const struct handle_data *data)
{
	struct pipeline own = {
		.fs = file->fs, .who = file->who, .ino = file->attr.ino};
	struct pipeline *pipeline = file->pipeline ? file->pipeline : &own;
	enum rfs_err err = RFS_ERR_OK;

	for (size_t i = 0; i < data->count && err == RFS_ERR_OK; i++) {
		const struct raftfs_stretch *part = &data->parts[i];

		err = pipeline_write(
			pipeline, part->start,
			data->bytes + (part->start - data->parts[0].start),
			(size_t)(part->end - part->start));
	}
	err = handle_error_of_cluster(err ? err : pipeline_drain(&own));
	pipeline_fini(&own);
	return err;
}

/* ino: as for raftfs_quotas(). Remote clients are not told about quotas. */
static bool has_room(const struct handle *file, uint64_t ino, uint64_t bytes)
{
	struct raftfs_quota *quotas;
	size_t count;
	bool fits = true;

	if (raftfs_quotas(file->fs, ino, &quotas, &count) != RFS_ERR_OK)
		return true;
	for (size_t i = 0; i < count; i++) {
		const struct raftfs_quota *quota = &quotas[i];
		const bool counts = quota->ino != 0
					    ? ino != 0
					    : quota->uid == file->attr.uid;

		if (counts && quota->bytes_max != 0 &&
		    quota->bytes + bytes > quota->bytes_max)
			fits = false;
	}
	free(quotas);
	return fits;
}

/* Blocks are rounded up, so the last one is left to the write to decide. */
static enum rfs_err cluster_reserve(const struct handle *file,
				    const struct handle *from)
{
	if (from->attr.blocks <= file->attr.blocks + 1)
		return RFS_ERR_OK;
	const uint64_t bytes =
		(from->attr.blocks - file->attr.blocks - 1) * S_BLKSIZE;

	return has_room(file, file->attr.ino, bytes) && has_room(file, 0, bytes)
		       ? RFS_ERR_OK
		       : RFS_ERR_DQUOT;
}

static enum rfs_err cluster_punch(const struct handle *file,
				  struct raftfs_stretch stretch)
{
	return handle_error_of_cluster(
		raftfs_fallocate(file->fs, file->who, file->attr.ino,
				 stretch.start, stretch.end - stretch.start,
				 FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE));
}

/* Every change is durable when it is answered. */
static enum rfs_err cluster_sync(const struct handle *file)
{
	(void)file;
	return RFS_ERR_OK;
}

struct handle handle_of_inode(struct raftfs *fs, struct raftfs_who who,
			      const struct raftfs_attr *attr)
{
	static const struct handle_ops ops = {
		.open = cluster_open,
		.close = cluster_close,
		.list = cluster_list,
		.make = cluster_make,
		.link = cluster_link,
		.rename = cluster_rename,
		.remove = cluster_remove,
		.refresh = cluster_refresh,
		.set = cluster_set,
		.may_write = cluster_may_write,
		.readlink = cluster_readlink,
		.listxattr = cluster_listxattr,
		.getxattr = cluster_getxattr,
		.setxattr = cluster_setxattr,
		.map = cluster_map,
		.read = cluster_read,
		.write = cluster_write,
		.reserve = cluster_reserve,
		.punch = cluster_punch,
		.flush = cluster_sync,
		.sync = cluster_sync,
	};

	return (struct handle){
		.ops = &ops, .who = who, .attr = *attr, .fs = fs, .fd = -1};
}
