/* Follows setattr_should_drop_sgid() of Linux. */
#include "client/mount/ops/set_gid.h"

#include <linux/capability.h>
#include <stdlib.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/fuse_compat.h"

bool set_gid_is_in_group(fuse_req_t req, gid_t gid)
{
	const struct asker *caller = &mount_request(req)->caller;
	gid_t *groups;
	const int count = asker_groups(caller, &groups);
	bool found = caller->gid == gid;

	for (int i = 0; i < count; i++)
		found = found || groups[i] == gid;
	free(groups);
	return found;
}

/* Files without the bit must cost no request and no system call. */
static bool must_go(const struct change *change, struct raftfs_attr *attr)
{
	struct mount *mount = change->mount;
	const uint64_t ino = change->command.ino;

	return change->who.uid != 0 &&
	       page_cache_belief(&mount->pages, ino).has_set_gid &&
	       mount_getattr(mount, change->fs, ino, attr) == RFS_ERR_OK &&
	       S_ISREG(attr->mode) && (attr->mode & S_ISGID) &&
	       !set_gid_is_in_group(change->req, attr->gid) &&
	       !(caller_capabilities(change->fs->asker.thread) >> CAP_FSETID &
		 1);
}

bool set_gid_must_go(const struct change *change)
{
	struct raftfs_attr attr;

	return must_go(change, &attr);
}

static enum rfs_err chmod_at_node(struct change *change, struct raftfs *fs)
{
	const struct change_set set = changes_set_of(change);

	return change_setattr(fs, change->command.ino, &set, &change->attr);
}

static const struct change_kind chmod_kind = {
	.name = "setattr",
	.route = CHANGE_ATTRIBUTES,
	.reply = CHANGE_REPLY_EMPTY,
	.at_node = chmod_at_node,
};

/* If the cluster checks the caller's rights, it refuses this chmod. It then
 * knows the caller's groups, and clears the bit with the change itself. */
enum rfs_err set_gid_drop(struct change *change)
{
	const uint64_t ino = change->command.ino;
	struct change_set set = {.set = RAFTFS_SET_MODE};

	if (!must_go(change, &set.want))
		return RFS_ERR_OK;
	set.want.mode &= ~(uint32_t)(S_ISUID | S_ISGID);
	struct change chmod = {.kind = &chmod_kind,
			       .command = changes_set_command(ino, &set)};
	const enum rfs_err err = changes_run_within(change, &chmod);

	if (err == RFS_ERR_OK)
		cache_changed(&change->mount->cache, &chmod.answer);
	(void)fuse_compat_drop_attributes(change->mount->session, ino, NULL);
	return err == RFS_ERR_PERM || err == RFS_ERR_ACCESS ? RFS_ERR_OK : err;
}
