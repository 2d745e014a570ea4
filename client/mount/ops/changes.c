/* Makes each change either as a command under the delegation or as a request to
 * the cluster. */
#include "client/mount/ops/changes.h"

#include <string.h>

#include "client/lib/answer.h"

static struct bytes text(const char *name)
{
	return (struct bytes){(const uint8_t *)name, strlen(name)};
}

static struct command making(enum command_op op, uint64_t parent,
			     const char *name, const struct raftfs_new *as)
{
	return (struct command){
		.op = op,
		.ino = parent,
		.name = text(name),
		.uid = as->who.uid,
		.gid = as->who.gid,
	};
}

_Static_assert((int)DISTRIBUTED_FS__FILE_OP__OP_CREATE == (int)COMMAND_CREATE,
	       "one number");
_Static_assert((int)DISTRIBUTED_FS__FILE_OP__OP_MKDIR == (int)COMMAND_MKDIR,
	       "one number");
_Static_assert((int)DISTRIBUTED_FS__FILE_OP__OP_MKNOD == (int)COMMAND_MKNOD,
	       "one number");

enum rfs_err changes_make(struct mount *mount, enum command_op op,
			  uint64_t parent, const char *name, uint32_t masked,
			  const struct raftfs_new *as, struct raftfs_attr *attr)
{
	struct command command = making(op, parent, name, as);
	enum rfs_err err;

	command.flags = op == COMMAND_CREATE ? COMMAND_EXCL : 0;
	command.mode = op == COMMAND_MKNOD ? as->mode : as->mode & 07777;
	command.masked = masked;
	command.rdev = op == COMMAND_MKNOD ? as->rdev : 0;
	if (deleg_change(&mount->deleg, &command, attr, &err))
		return err;
	err = change_make(mount->fs, (DistributedFs__FileOp)op, parent, name,
			  masked, as, attr);
	deleg_leave(&mount->deleg);
	return err;
}

enum rfs_err changes_symlink(struct mount *mount, uint64_t parent,
			     const char *name, const char *target,
			     const struct raftfs_new *as,
			     struct raftfs_attr *attr)
{
	struct command command = making(COMMAND_SYMLINK, parent, name, as);
	enum rfs_err err;

	command.data = text(target);
	if (deleg_change(&mount->deleg, &command, attr, &err))
		return err;
	err = raftfs_symlink(mount->fs, parent, name, target, as, attr);
	deleg_leave(&mount->deleg);
	return err;
}

/* The delegation knows neither size nor times of a file that is away. */
static enum rfs_err complete_attr(struct mount *mount, struct raftfs_attr *attr)
{
	if (deleg_getattr(&mount->deleg, attr->ino, attr))
		return RFS_ERR_OK;
	enum rfs_err err = cache_getattr(&mount->cache, attr->ino, attr);

	answer_take(NULL); /* that answer says nothing about the new name */
	return err;
}

enum rfs_err changes_link(struct mount *mount, struct raftfs_who who,
			  uint64_t ino, uint64_t parent, const char *name,
			  struct raftfs_attr *attr)
{
	const struct command command = {
		.op = COMMAND_LINK,
		.ino = parent,
		.name = text(name),
		.target = ino,
	};
	enum rfs_err err;

	if (deleg_change(&mount->deleg, &command, attr, &err))
		return err == RFS_ERR_OK ? complete_attr(mount, attr) : err;
	err = raftfs_link(mount->fs, who, ino, parent, name, attr);
	deleg_leave(&mount->deleg);
	return err;
}

enum rfs_err changes_remove(struct mount *mount, enum command_op op,
			    struct raftfs_who who, uint64_t parent,
			    const char *name)
{
	const struct command command = {
		.op = op, .ino = parent, .name = text(name)};
	struct raftfs_attr attr;
	enum rfs_err err;

	if (deleg_change(&mount->deleg, &command, &attr, &err))
		return err;
	err = op == COMMAND_RMDIR ? raftfs_rmdir(mount->fs, who, parent, name)
				  : raftfs_unlink(mount->fs, who, parent, name);
	deleg_leave(&mount->deleg);
	return err;
}

enum rfs_err changes_rename(struct mount *mount,
			    const struct changes_rename *rename,
			    struct raftfs_who who)
{
	const struct command command = {
		.op = COMMAND_RENAME,
		.ino = rename->parent,
		.name = text(rename->name),
		.target = rename->new_parent,
		.target_name = text(rename->new_name),
		.flags = rename->flags,
	};
	struct raftfs_attr attr;
	enum rfs_err err;

	if (deleg_change(&mount->deleg, &command, &attr, &err))
		return err;
	err = raftfs_rename(mount->fs, who, rename->parent, rename->name,
			    rename->new_parent, rename->new_name,
			    rename->flags);
	deleg_leave(&mount->deleg);
	return err;
}

/* Of another user's truncation set-id bits go, as storaged has it. */
static struct command setting(uint64_t ino, const struct change_set *set)
{
	const struct raftfs_attr *want = &set->want;
	const uint32_t mask = set->set;
	const bool drops = (mask & RAFTFS_SET_SIZE) && set->who.uid != 0;

	return (struct command){
		.op = COMMAND_SETATTR,
		.ino = ino,
		.flags = drops ? COMMAND_KILLPRIV : 0,
		.set_mask = mask,
		.mode = mask & RAFTFS_SET_MODE ? want->mode & 07777 : 0,
		.uid = mask & RAFTFS_SET_UID ? want->uid : 0,
		.gid = mask & RAFTFS_SET_GID ? want->gid : 0,
		.size_bytes = mask & RAFTFS_SET_SIZE ? want->size : 0,
		.atime_ns = mask & RAFTFS_SET_ATIME ? want->atime_ns : 0,
		.mtime_ns = mask & RAFTFS_SET_MTIME ? want->mtime_ns : 0,
	};
}

_Static_assert((int)COMMAND_SET_MTIME_NOW == (int)RAFTFS_SET_MTIME_NOW, "mask");

bool changes_set(struct mount *mount, uint64_t ino,
		 const struct change_set *set, struct raftfs_attr *attr,
		 enum rfs_err *err)
{
	const struct command command = setting(ino, set);

	return deleg_change(&mount->deleg, &command, attr, err);
}
