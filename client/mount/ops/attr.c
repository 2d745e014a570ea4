/* FUSE operations on attributes: getattr, setattr, forget and statfs. */
#include <errno.h>
#include <sys/statvfs.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/opens.h"
#include "client/mount/base/fuse_compat.h"
#include "client/mount/delegation/deleg_acquire.h"
#include "client/mount/lease/gate.h"
#include "client/mount/ops/changes.h"
#include "client/mount/ops/dentries.h"
#include "client/mount/ops/holder_waits.h"
#include "client/mount/ops/mappings.h"
#include "client/mount/ops/reply.h"
#include "client/mount/ops/set_gid.h"
#include "client/mount/ops/text_busy.h"
#include "common/units.h"

#define BLOCK_BYTES 4096u

/* The kernel's bits are the protocol's. */
_Static_assert(FUSE_SET_ATTR_MODE == (int)RAFTFS_SET_MODE, "mask");
_Static_assert(FUSE_SET_ATTR_SIZE == (int)RAFTFS_SET_SIZE, "mask");
_Static_assert(FUSE_SET_ATTR_MTIME == (int)RAFTFS_SET_MTIME, "mask");
_Static_assert(FUSE_SET_ATTR_MTIME_NOW == (int)RAFTFS_SET_MTIME_NOW, "mask");

#define SET_MASK                                                               \
	(RAFTFS_SET_MODE | RAFTFS_SET_UID | RAFTFS_SET_GID | RAFTFS_SET_SIZE | \
	 RAFTFS_SET_ATIME | RAFTFS_SET_MTIME | RAFTFS_SET_ATIME_NOW |          \
	 RAFTFS_SET_MTIME_NOW)

static void answer_at_gate(void *req, const struct raftfs_attr *attr)
{
	if (attr != NULL)
		reply_getattr(req, attr, 0, NULL);
	else
		fuse_reply_err(req, EIO);
}

static void note_reader(const struct raftfs_attr *attr,
			const struct fuse_file_info *fi)
{
	struct handle *handle =
		fi != NULL && S_ISREG(attr->mode) ? opens_object(fi->fh) : NULL;

	if (handle != NULL)
		handle->is_read = true;
}

/* The kernel names a description before read(2) and lseek(2), but not for
 * fstat(2). True: the request has its answer. */
static bool refuse_stopped(fuse_req_t req, const struct fuse_file_info *fi)
{
	const enum rfs_err err = mount_check(req, fi, LOSS_USE);

	if (err != RFS_ERR_OK)
		fuse_reply_err(req, rfs_err_errno(err));
	return err != RFS_ERR_OK;
}

void attr_getattr(fuse_req_t req, fuse_ino_t node_id, struct fuse_file_info *fi)
{
	const uint64_t ino = dentries_ino(node_id);
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);
	struct raftfs_attr attr;
	struct lend lend;

	if (refuse_stopped(req, fi) ||
	    (fi == NULL ? holder_waits_stop_walk(req)
			: mount_holds_up(req, ino, false)))
		return;
	if (fi != NULL)
		page_cache_expect_reply(&mount->pages, ino);
	else
		deleg_acquire_met(&mount->deleg, &fs, ino);
	if (mount_overlay(mount, &fs, ino, &attr)) {
		note_reader(&attr, fi);
		reply_getattr(req, &attr, 0, fi);
		return;
	}
	enum rfs_err err = files_show(&mount->files, &fs, ino);

	leases_regain(&mount->leases, ino);
	lend_begin(&lend, &mount->leases, mount_request(req), DEADLINE_ATTR);
	if (err == RFS_ERR_OK)
		err = mount_getattr(mount, &fs, ino, &attr);
	if (refuse_stopped(req, fi))
		return;
	if (err != RFS_ERR_OK) {
		mount_reply(req, "getattr", ino, err);
		return;
	}
	if (!gate_pass(&lend, &attr, fs.asker.thread, answer_at_gate, req))
		return;
	note_reader(&attr, fi);
	const double timeout_s = mount->leases.is_enabled
					 ? lend_attr(&lend, &attr)
					 : mount->attr_timeout_s;

	reply_getattr(req, &attr, timeout_s, fi);
}

void attr_forget(fuse_req_t req, fuse_ino_t ino, uint64_t lookups)
{
	struct mount *mount = fuse_req_userdata(req);

	inodes_forget(&mount->inodes, ino, lookups);
	fuse_reply_none(req);
}

void attr_forget_multi(fuse_req_t req, size_t count,
		       struct fuse_forget_data *forgotten)
{
	struct mount *mount = fuse_req_userdata(req);

	for (size_t i = 0; i < count; i++)
		inodes_forget(&mount->inodes, forgotten[i].ino,
			      forgotten[i].nlookup);
	fuse_reply_none(req);
}

void attr_drop(void *ctx, uint64_t ino)
{
	struct mount *mount = ctx;

	(void)fuse_compat_drop_attributes(mount->session, ino, NULL);
}

/* The kernel asks for "now" as a time and a bit that makes it now; the
 * protocol takes one or the other. */
static uint32_t set_mask(int set)
{
	uint32_t mask = (uint32_t)set & SET_MASK;

	if (mask & RAFTFS_SET_ATIME_NOW)
		mask &= ~(uint32_t)RAFTFS_SET_ATIME;
	if (mask & RAFTFS_SET_MTIME_NOW)
		mask &= ~(uint32_t)RAFTFS_SET_MTIME;
	return mask;
}

static enum rfs_err prepare_setattr(struct change *change)
{
	const uint32_t mask = change->command.set_mask;

	/* A chown(2) that names neither user nor group has an empty mask. */
	if (mask != 0 &&
	    !(mask & (RAFTFS_SET_SIZE | RAFTFS_SET_UID | RAFTFS_SET_GID)))
		return RFS_ERR_OK;
	/* Only the kernel combines these, to remove the set-uid bit. */
	if ((mask & RAFTFS_SET_MODE) && set_gid_must_go(change))
		change->command.mode &= ~(uint32_t)S_ISGID;
	return set_gid_drop(change);
}

/* Data written before this call must not arrive after it. */
static enum rfs_err setattr_at_node(struct change *change, struct raftfs *fs)
{
	struct mount *mount = change->mount;
	const uint64_t ino = change->command.ino;
	const struct change_set set = changes_set_of(change);
	enum rfs_err err = RFS_ERR_OK;
	bool done = false;

	if (!(set.set & RAFTFS_SET_SIZE))
		err = files_set(&mount->files, fs, ino, &set, &change->attr,
				&done);
	if (done || err != RFS_ERR_OK)
		return err;
	err = files_drain(&mount->files, fs, ino);
	if (err != RFS_ERR_OK)
		return err;
	return change_setattr(fs, ino, &set, &change->attr);
}

static enum rfs_err finish_setattr(struct change *change, enum rfs_err err)
{
	/* A delegation asks for the caller's permission. The node also knows
	 * the right of a descriptor (rule X6). */
	if (err == RFS_ERR_ACCESS && !change->is_at_node &&
	    changes_set_of(change).by_descriptor) {
		deleg_send_away(&change->mount->deleg, change->command.ino);
		err = setattr_at_node(change, change->fs);
	}
	if (err == RFS_ERR_OK) {
		cache_changed(&change->mount->cache, &change->answer);
		mappings_changed(change, change->command.ino);
		change->attr_timeout_s = change->mount->attr_timeout_s;
	}
	if (err == RFS_ERR_OK && (change->command.set_mask & RAFTFS_SET_SIZE) &&
	    change->command.size_bytes == 0)
		stops_emptied(&change->mount->files.stops, change->command.ino);
	return orphans_look_again(err);
}

static const struct change_kind setattr_kind = {
	.name = "setattr",
	.route = CHANGE_ATTRIBUTES,
	.reply = CHANGE_REPLY_ATTR,
	.prepare = prepare_setattr,
	.at_node = setattr_at_node,
	.finish = finish_setattr,
};

/* For fsGroup, a kubelet sets the group and then the mode of every file at each
 * start of a pod. Most of these calls would change only the ctime. POSIX wants
 * that change, so only a kubelet goes without it (SERVICES.md). True: the
 * request has its answer. */
static bool skip_for_kubelet(fuse_req_t req, uint64_t ino,
			     const struct change_set *set)
{
	if (set->who.uid != 0 ||
	    (set->set != RAFTFS_SET_GID && set->set != RAFTFS_SET_MODE))
		return false;
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);
	struct raftfs_attr attr;

	if (!caller_is_kubelet(fs.asker.thread) ||
	    files_show(&mount->files, &fs, ino) != RFS_ERR_OK ||
	    mount_getattr(mount, &fs, ino, &attr) != RFS_ERR_OK ||
	    (set->set == RAFTFS_SET_GID
		     ? set->want.gid != attr.gid
		     : ((set->want.mode ^ attr.mode) & 07777) != 0))
		return false;
	reply_setattr(req, &attr, 0);
	return true;
}

/* truncate(2) writes to the file without opening it. */
static void serve_setattr(fuse_req_t req, struct change *change)
{
	struct mount *mount = mount_of(req);
	const uint64_t ino = change->command.ino;
	const enum program_use use =
		change->fi == NULL &&
				(change->command.set_mask & RAFTFS_SET_SIZE)
			? text_busy_use_of(mount, ino, O_WRONLY)
			: PROGRAM_UNUSED;

	if (!text_busy_begin(req, ino, use)) {
		fuse_reply_err(req, ETXTBSY);
		return;
	}
	changes_serve(req, change);
	programs_end(&mount->programs, ino, use);
}

void attr_setattr(fuse_req_t req, fuse_ino_t ino, struct stat *st, int bits,
		  struct fuse_file_info *fi)
{
	const struct change_set set = {
		.who = mount_who(req),
		.want = {.mode = st->st_mode,
			 .uid = st->st_uid,
			 .gid = st->st_gid,
			 .size = (uint64_t)st->st_size,
			 .atime_ns = units_from_timespec(st->st_atim),
			 .mtime_ns = units_from_timespec(st->st_mtim)},
		.set = set_mask(bits),
	};
	struct change change = {
		.kind = &setattr_kind,
		.command = changes_set_command(ino, &set),
		.fi = fi,
	};

	if (((set.set & RAFTFS_SET_ATIME) &&
	     !units_hold_timespec(st->st_atim)) ||
	    ((set.set & RAFTFS_SET_MTIME) && !units_hold_timespec(st->st_mtim)))
		fuse_reply_err(req, EOVERFLOW);
	else if (!skip_for_kubelet(req, ino, &set))
		serve_setattr(req, &change);
}

void attr_statfs(fuse_req_t req, fuse_ino_t ino)
{
	struct raftfs fs = mount_fs(req);
	struct raftfs_space space;
	uint64_t free_files;

	/* From statfs(2), umount(8) would learn only the type "fuse" and miss
	 * our helper. If the call fails, it reads the type from mountinfo. */
	if (asker_is_umount(&fs.asker)) {
		fuse_reply_err(req, EOPNOTSUPP);
		return;
	}
	enum rfs_err err = raftfs_statfs_at(&fs, ino, &space, &free_files);

	if (err != RFS_ERR_OK) {
		mount_reply(req, "statfs", ino, err);
		return;
	}
	/* Inodes are made as needed: as many are free as space and the quota
	 * allow. */
	if (free_files > space.free_bytes / BLOCK_BYTES)
		free_files = space.free_bytes / BLOCK_BYTES;

	const struct statvfs st = {
		.f_bsize = BLOCK_BYTES,
		.f_frsize = BLOCK_BYTES,
		.f_blocks = space.total_bytes / BLOCK_BYTES,
		.f_bfree = space.free_bytes / BLOCK_BYTES,
		.f_bavail = space.free_bytes / BLOCK_BYTES,
		.f_files = space.files + free_files,
		.f_ffree = free_files,
		.f_favail = free_files,
		.f_namemax = RAFTFS_NAME_MAX,
	};

	fuse_reply_statfs(req, &st);
}
