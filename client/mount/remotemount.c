/* Asks the node for permissions. */
#include "client/mount/remotemount.h"

#include <fcntl.h>
#include <unistd.h>

#include "client/lib/session.h"

static enum rfs_err ask(struct mount *mount, struct raftfs *fs, uint64_t ino,
			int wanted, uint64_t *version)
{
	struct call call;
	enum rfs_err err;

	if (deleg_permits(&mount->deleg, fs, ino, (uint32_t)wanted, &err))
		return err;
	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_GETATTR);
	call.request.ino = ino;
	call.request.wanted = (uint32_t)wanted;
	err = session_run(fs, &call);
	if (err == RFS_ERR_OK && call.reply->attr != NULL)
		*version = call.reply->attr->version;
	call_fini(&call);
	return orphans_look_again(err);
}

void remotemount_resume(struct mount *mount, bool anonymous)
{
	mount->remote = session_is_remote(mount->fs);
	if (!mount->remote)
		return;
	mount->fs->shared->mounted = true;
	mount->anonymous = anonymous;
	mount->fs->shared->kernel_checked = !anonymous;
}

enum rfs_err remotemount_init(struct mount *mount)
{
	uint64_t version;

	remotemount_resume(mount,
			   mount->fs->shared->channel.export.squashes_all);
	return mount->remote
		       ? ask(mount, mount->fs, RAFTFS_ROOT_INO, F_OK, &version)
		       : RFS_ERR_OK;
}

enum rfs_err remotemount_fetch_ticket(struct raftfs *fs, uint64_t ino)
{
	struct call call;

	call_init(&call, DISTRIBUTED_FS__FILE_OP__OP_GETATTR);
	call.request.ino = ino;
	call.request.by_number = true;
	const enum rfs_err err = session_run(fs, &call);

	call_fini(&call);
	return err;
}

/* The kernel's check counts unless the node takes the caller for somebody else,
 * or squashes the caller's group 0. */
static bool allows(void *ctx, struct raftfs *fs, const struct raftfs_attr *attr,
		   bool has_acl, int wanted)
{
	const struct mount *mount = ctx;
	const uint32_t for_all = (uint32_t)wanted * 0111u;
	const uid_t uid = asker_uid(&fs->asker);
	struct dial_export export;

	if (!session_export(mount->fs, &export) ||
	    ((wanted & W_OK) && !export.allow.writes))
		return false;
	if (export.trusts_root && !mount->anonymous)
		return true;
	if (!has_acl && (attr->mode & for_all) == for_all)
		return true;
	return !mount->anonymous && !export.squashes_all && uid != 0 &&
	       (uid == attr->uid || (attr->gid != 0 && !has_acl));
}

void remotemount_limit_cache(struct mount *mount, bool has_lease)
{
	mount->cache.keeps_only_snapshots = !has_lease;
	mount->cache.judge.allows = allows;
	mount->cache.judge.allows_ctx = mount;
}

void remotemount_share(struct mount *mount)
{
	mount->cache.judge.proves = lend_proves;
	mount->cache.judge.proves_ctx = &mount->leases;
	prefetch_init(&mount->prefetch, &mount->leases);
}

bool remotemount_hides(struct mount *mount, uint64_t dir)
{
	return mount->cache.judge.allows != NULL &&
	       session_squashes(mount->fs) &&
	       !cache_is_public(&mount->cache, dir);
}

enum rfs_err remotemount_open(struct mount *mount, struct raftfs *fs,
			      uint64_t ino, int flags, uint64_t *version)
{
	int wanted = 0;

	if ((flags & O_ACCMODE) != O_WRONLY)
		wanted |= R_OK;
	if ((flags & O_ACCMODE) != O_RDONLY || (flags & O_TRUNC))
		wanted |= W_OK;
	if (flags & PROGRAM_OPEN_FOR_EXEC)
		wanted = X_OK;
	if (cache_allows(&mount->cache, fs, ino, wanted, version))
		return RFS_ERR_OK;
	return ask(mount, fs, ino, wanted, version);
}

void remotemount_access(fuse_req_t req, fuse_ino_t ino, int mask)
{
	struct raftfs fs = mount_fs(req);
	uint64_t version;

	mount_reply(req, "access", ino,
		    ask(mount_of(req), &fs, ino, mask, &version));
}
