/* Replies to the requests of the replaying thread (event_replay.h), and passes
 * all others on. */
#include <string.h>
#include <unistd.h>

#include "client/mount/ops/dentries.h"
#include "client/mount/ops/reply.h"

/* The inode of an echo; the next look at the name replaces it. The true inode
 * will not do: the kernel would take its size although a write may be newer. */
#define STAND_IN_FILE ((uint64_t)INT64_MAX - 1)
#define STAND_IN_DIR  ((uint64_t)INT64_MAX - 2)
#define STAND_IN_LEFT ((uint64_t)INT64_MAX - 3)

/* NULL: the request is a program's. */
static struct event_replay *replay_of(fuse_req_t req)
{
	struct mount *mount = fuse_req_userdata(req);
	const pid_t caller = mount_request(req)->caller.thread;

	if (caller == 0 || caller != mount->event_replay.thread_id)
		return NULL;
	return &mount->event_replay;
}

static const struct raftfs_change *shown_to(fuse_req_t req)
{
	const struct event_replay *event_replay = replay_of(req);

	return event_replay ? event_replay->shown : NULL;
}

/* The inode that the name has on the way to `last`; 0: none. */
static uint64_t find_in(const struct raftfs_place *place, uint64_t last,
			uint64_t dir, const char *name)
{
	const char *at = place->path;

	for (size_t i = 0; i < place->depth; i++) {
		const size_t length = strcspn(at, "/");

		if (place->dirs[i] == dir && strlen(name) == length &&
		    memcmp(at, name, length) == 0)
			return i + 1 < place->depth ? place->dirs[i + 1] : last;
		at += length + 1;
	}
	return 0;
}

static struct raftfs_attr made_up(uint64_t ino, uint32_t mode)
{
	return (struct raftfs_attr){.ino = ino,
				    .mode = (mode & S_IFMT) | S_IRWXU,
				    .uid = geteuid(),
				    .gid = getegid()};
}

static uint32_t mode_of(const struct raftfs_change *change, uint64_t ino)
{
	if (ino == change->ino)
		return change->mode;
	return ino == change->other_ino ? change->other_mode : S_IFDIR;
}

static bool loses_name(const struct raftfs_change *change, uint64_t ino)
{
	return (change->kind == RAFTFS_CHANGE_REMOVE && ino == change->ino) ||
	       (change->kind == RAFTFS_CHANGE_MOVE && ino == change->other_ino);
}

/* The present attributes, because the kernel cuts its pages to their size. It
 * ends the watches of an inode when the count of links reaches 0. */
static enum rfs_err attr_for(fuse_req_t req, uint64_t ino,
			     struct raftfs_attr *attr)
{
	const struct raftfs_change *change = shown_to(req);
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);
	enum rfs_err err = RFS_ERR_OK;

	if (!deleg_getattr(&mount->deleg, ino, attr))
		err = cache_getattr(&mount->cache, &fs, ino, attr);
	if (err == RFS_ERR_OK)
		err = mount_fresh(mount, &fs, attr);
	if (err == RFS_ERR_NOENT || err == RFS_ERR_STALE)
		*attr = made_up(ino, mode_of(change, ino));
	else if (err != RFS_ERR_OK)
		return err;
	if (attr->nlink == 0 || loses_name(change, ino))
		attr->nlink++;
	return RFS_ERR_OK;
}

static void reply_attr(fuse_req_t req, uint64_t ino, bool sets)
{
	struct raftfs_attr attr;
	enum rfs_err err = attr_for(req, ino, &attr);

	if (err != RFS_ERR_OK)
		mount_reply(req, "inotify", ino, err);
	else if (sets)
		reply_setattr(req, &attr, 0);
	else
		reply_getattr(req, &attr, 0, NULL);
}

static void reply_stand_in(fuse_req_t req, uint64_t ino, uint32_t mode)
{
	const struct raftfs_attr attr = made_up(ino, mode);

	reply_entry(req, 0, NULL, &attr);
}

/* A directory that was moved out of the mount may come back. After rmdir(2) the
 * kernel would show it empty for as long as a program has it open. */
static bool has_only_left(fuse_req_t req, uint64_t ino)
{
	struct raftfs fs = mount_fs(req);
	const struct raftfs_change *change = shown_to(req);
	struct raftfs_attr attr;

	if (change->kind != RAFTFS_CHANGE_REMOVE || ino != change->ino ||
	    !S_ISDIR(change->mode))
		return false;
	const enum rfs_err err = raftfs_getattr(&fs, ino, &attr);

	return err == RFS_ERR_OK ? attr.nlink > 0 : err != RFS_ERR_NOENT;
}

static void reply_old_name(fuse_req_t req, uint64_t dir, const char *name)
{
	const struct raftfs_change *change = shown_to(req);
	const bool is_new = change->kind == RAFTFS_CHANGE_CREATE;
	uint64_t ino =
		find_in(&change->at, is_new ? 0 : change->ino, dir, name);
	struct raftfs_attr attr;

	if (ino == 0)
		ino = find_in(&change->to, change->other_ino, dir, name);
	if (has_only_left(req, ino)) {
		reply_stand_in(req, STAND_IN_LEFT, S_IFDIR);
		return;
	}
	enum rfs_err err = ino ? attr_for(req, ino, &attr) : RFS_ERR_NOENT;

	if (err == RFS_ERR_OK)
		reply_entry(req, dir, NULL, &attr);
	else
		mount_reply(req, "inotify", dir, err);
}

static void on_lookup(fuse_req_t req, fuse_ino_t dir, const char *name)
{
	if (shown_to(req))
		reply_old_name(req, dir, name);
	else
		mount_ops.lookup(req, dir, name);
}

static void on_getattr(fuse_req_t req, fuse_ino_t ino,
		       struct fuse_file_info *fi)
{
	struct event_replay *event_replay = replay_of(req);

	if (event_replay)
		event_replay->recognized = true;
	if (shown_to(req))
		reply_attr(req, ino, false);
	else
		mount_ops.getattr(req, ino, fi);
}

static void on_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int set,
		       struct fuse_file_info *fi)
{
	if (shown_to(req))
		reply_attr(req, ino, true);
	else
		mount_ops.setattr(req, ino, st, set, fi);
}

static void on_mknod(fuse_req_t req, fuse_ino_t dir, const char *name,
		     mode_t mode, dev_t rdev)
{
	if (replay_of(req))
		reply_stand_in(req, STAND_IN_FILE, S_IFREG);
	else
		mount_ops.mknod(req, dir, name, mode, rdev);
}

static void on_mkdir(fuse_req_t req, fuse_ino_t dir, const char *name,
		     mode_t mode)
{
	if (replay_of(req))
		reply_stand_in(req, STAND_IN_DIR, S_IFDIR);
	else
		mount_ops.mkdir(req, dir, name, mode);
}

static void on_unlink(fuse_req_t req, fuse_ino_t dir, const char *name)
{
	if (replay_of(req))
		fuse_reply_err(req, 0);
	else
		mount_ops.unlink(req, dir, name);
}

static void on_rmdir(fuse_req_t req, fuse_ino_t dir, const char *name)
{
	if (replay_of(req))
		fuse_reply_err(req, 0);
	else
		mount_ops.rmdir(req, dir, name);
}

static void on_rename(fuse_req_t req, fuse_ino_t dir, const char *name,
		      fuse_ino_t to_dir, const char *to_name,
		      unsigned int flags)
{
	const struct raftfs_change *change = shown_to(req);

	if (change != NULL) {
		dentries_note_move(mount_of(req), change->ino, to_dir, to_name);
		if (flags & COMMAND_EXCHANGE)
			dentries_note_move(mount_of(req), change->other_ino,
					   dir, name);
	}
	if (replay_of(req))
		fuse_reply_err(req, 0);
	else
		mount_ops.rename(req, dir, name, to_dir, to_name, flags);
}

void event_replay_ops(struct fuse_lowlevel_ops *ops)
{
	ops->lookup = on_lookup;
	ops->getattr = on_getattr;
	ops->setattr = on_setattr;
	ops->mknod = on_mknod;
	ops->mkdir = on_mkdir;
	ops->unlink = on_unlink;
	ops->rmdir = on_rmdir;
	ops->rename = on_rename;
}
