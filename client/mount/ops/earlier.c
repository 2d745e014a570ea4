/* Hides the paths of the default window, and disarms the files of earlier
 * trees. */
#include "client/mount/ops/earlier.h"

#include <inttypes.h>
#include <linux/capability.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>

#include "client/lib/look.h"
#include "client/mount/base/caller.h"
#include "client/mount/base/fuse_compat.h"
#include "client/mount/base/mountstate.h"
#include "client/mount/remotemount.h"
#include "common/os/log.h"
#include "common/pastino.h"

#define CAPABILITY	 "security.capability"
#define EXPLAIN_ONCE_SEC 60u

/* --- paths --- */

bool earlier_limits_names(const struct mount *mount, uint64_t dir)
{
	return !mount->shows_window &&
	       (dir == PASTINO_AT || dir == PASTINO_SNAPSHOTS);
}

/* ENOENT cannot tell the reason. Visitors of a web server can cause these
 * lookups, so the line is rare and lacks the name. */
static void explain_absence(void)
{
	static _Atomic uint32_t next_sec;
	const uint32_t now_sec = caller_now_sec();

	if (now_sec < next_sec)
		return;
	next_sec = now_sec + EXPLAIN_ONCE_SEC;
	log_notice("a program has looked below " PASTINO_TOP_NAME
		   " for the default window, which has no path; use raftfs "
		   "cat --at or raftfs undelete, or mount with -o window");
}

/* Only the names of snapshots are cached, and these always have a path. */
enum rfs_err earlier_look_up(struct cache *cache, struct raftfs *fs,
			     uint64_t dir, const char *name,
			     struct raftfs_attr *attr)
{
	if (cache_known(cache, fs, dir, name, attr))
		return RFS_ERR_OK;
	struct answer answer;
	struct raftfs noting = session_noting(fs, &answer);
	const enum rfs_err err = look_up_public(&noting, dir, name, attr);

	if (err == RFS_ERR_OK)
		cache_keep_lookup(cache, &answer, dir, name);
	if (err != RFS_ERR_PERM)
		return err;
	explain_absence();
	return RFS_ERR_NOENT;
}

/* A subdir in an earlier tree asks for that tree, too. */
enum rfs_err earlier_check_handle(const struct mount *mount, struct raftfs *fs,
				  uint64_t ino)
{
	if (mount->shows_window || !pastino_is(ino) || pastino_is_fixed(ino) ||
	    (pastino_is(subdir_root()) &&
	     pastino_tag(subdir_root()) == pastino_tag(ino)))
		return RFS_ERR_OK;
	const enum rfs_err err = look_at_public(fs, pastino_tag(ino));

	return err == RFS_ERR_PERM || err == RFS_ERR_NOENT ? RFS_ERR_STALE
							   : err;
}

/* --- rights --- */

static bool is_device(mode_t mode)
{
	return S_ISCHR(mode) || S_ISBLK(mode);
}

static mode_t harmless_mode(mode_t mode)
{
	if (is_device(mode))
		return mode & S_IFMT;
	return S_ISREG(mode) ? mode & ~(mode_t)(S_ISUID | S_ISGID) : mode;
}

bool earlier_disarm(const struct mount *mount, uint64_t ino, struct stat *st)
{
	const mode_t mode = st->st_mode;

	if (!pastino_is(ino))
		return false;
	/* The kernel of such a mount checks no mode. No driver has number 0. */
	if (is_device(mode) && mount->anonymous &&
	    !(mountstate->head.mount_flags & MS_NODEV))
		st->st_rdev = 0;
	st->st_mode = harmless_mode(mode);
	return st->st_mode != mode;
}

void earlier_show_mode(struct mount *mount, const struct raftfs_attr *attr,
		       struct stat *st)
{
	if (pastino_is(attr->ino) && st->st_mode != attr->mode &&
	    fuse_compat_drop_attributes(mount->session, attr->ino, NULL) == 0)
		st->st_mode = attr->mode;
}

bool earlier_hides_xattr(uint64_t ino, const char *name, size_t room_bytes,
			 size_t value_bytes)
{
	return pastino_is(ino) && room_bytes > value_bytes &&
	       strcmp(name, CAPABILITY) == 0;
}

enum rfs_err earlier_check_open(struct raftfs *fs, uint64_t ino, int flags)
{
	size_t bytes;

	if (!pastino_is(ino) || !(flags & PROGRAM_OPEN_FOR_EXEC))
		return RFS_ERR_OK;
	const enum rfs_err err =
		raftfs_getxattr(fs, ino, CAPABILITY, NULL, 0, &bytes);

	if (err != RFS_ERR_OK)
		return err == RFS_ERR_NODATA ? RFS_ERR_OK : err;
	return bytes < XATTR_CAPS_SZ_3 ? RFS_ERR_OK : RFS_ERR_ACCESS;
}
