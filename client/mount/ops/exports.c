/* Answers the lookups with which the kernel resolves a file handle. */
#include "client/mount/ops/exports.h"

#include <string.h>

#include "client/mount/ops/earlier.h"
#include "client/mount/ops/reply.h"
#include "client/mount/remotemount.h"
#include "common/pastino.h"

static enum rfs_err find_self(struct mount *mount, struct raftfs *fs,
			      uint64_t ino, struct raftfs_attr *attr)
{
	enum rfs_err err = earlier_check_handle(mount, fs, ino);

	if (err != RFS_ERR_OK)
		return err;
	err = mount_getattr(mount, fs, ino, attr);
	if (err == RFS_ERR_STALE && mount->remote) {
		err = remotemount_fetch_ticket(fs, ino);
		if (err == RFS_ERR_OK)
			err = mount_getattr(mount, fs, ino, attr);
	}
	/* A remote client knows its root by another number than the nodes. */
	return err == RFS_ERR_OK && attr->ino != ino ? RFS_ERR_STALE : err;
}

/* The cache and the delegated tree know only stored names. */
static enum rfs_err find_parent(struct mount *mount, struct raftfs *fs,
				uint64_t ino, struct raftfs_attr *attr)
{
	/* The root of a moment is its own parent in the node's records. */
	if (pastino_is(ino) && !pastino_is_fixed(ino) &&
	    pastino_own(ino) == RAFTFS_ROOT_INO)
		return mount_getattr(mount, fs, PASTINO_SNAPSHOTS, attr);
	const enum rfs_err err = deleg_sync(&mount->deleg, fs);

	return err != RFS_ERR_OK ? err : raftfs_lookup(fs, ino, "..", attr);
}

bool exports_lookup(fuse_req_t req, fuse_ino_t ino, const char *name)
{
	const bool is_self = strcmp(name, ".") == 0;
	struct raftfs_attr attr;

	if (!is_self && strcmp(name, "..") != 0)
		return false;
	struct mount *mount = mount_of(req);
	struct raftfs fs = mount_fs(req);
	enum rfs_err err = is_self ? find_self(mount, &fs, ino, &attr)
				   : find_parent(mount, &fs, ino, &attr);

	if (err == RFS_ERR_OK)
		err = mount_fresh(mount, &fs, &attr);
	/* A removed inode stays for a while, and for those who have it open. */
	if (err == RFS_ERR_OK && attr.nlink == 0)
		err = RFS_ERR_STALE;
	/* From a directory outside of -o subdir, ".." ends at the top of the
	 * tree. The kernel would take its number for the mount's root. */
	if (err == RFS_ERR_OK && attr.ino == RAFTFS_ROOT_INO &&
	    subdir_root() != RAFTFS_ROOT_INO)
		err = RFS_ERR_STALE;
	/* The kernel has the mount's root by another node id, and would take
	 * the reply for an I/O error. */
	if (err == RFS_ERR_OK && is_self && subdir_node_id(ino) != ino)
		err = RFS_ERR_STALE;
	if (err == RFS_ERR_OK)
		reply_entry(req, 0, NULL, &attr);
	else
		mount_reply(req, "file handle", ino, orphans_look_again(err));
	return true;
}
