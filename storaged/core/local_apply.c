/* Lets a client with a directory delegation apply a change to its own copy of
 * the state, before it sends the change to the cluster. */
#include "storaged/core/local_apply.h"

#include <string.h>

#include "storaged/core/auth/privileges.h"
#include "storaged/core/tree/content.h"
#include "storaged/core/tree/namespace.h"
#include "storaged/core/tree/rename.h"
#include "storaged/core/tree/xattr.h"

/* The client's copy of the state assigns numbers, as for extent maps, from this
 * value on. So they never equal a number that the cluster assigns. */
#define OWN_NUMBERS (UINT64_C(1) << 62)

static enum rfs_err run(struct apply *a)
{
	switch (a->command->op) {
	case COMMAND_CREATE:
	case COMMAND_MKDIR:
	case COMMAND_MKNOD:
	case COMMAND_SYMLINK:
		return namespace_make(a);
	case COMMAND_LINK:
		return namespace_link(a);
	case COMMAND_UNLINK:
		return namespace_unlink(a);
	case COMMAND_RMDIR:
		return namespace_rmdir(a);
	case COMMAND_RENAME:
		return rename_apply(a);
	case COMMAND_SETATTR:
		return content_setattr(a);
	case COMMAND_WRITE:
		return content_write(a);
	case COMMAND_SETXATTR:
		return xattr_change(a);
	case COMMAND_REMOVEXATTR:
		return xattr_erase(a);
	case COMMAND_SET_ACL:
		return privileges_set(a);
	default:
		return RFS_ERR_NOTSUP;
	}
}

enum rfs_err local_apply(struct kv *kv, const struct rehearsal *what,
			 struct freed *freed, struct machine_result *result,
			 struct machine_effects *effects)
{
	struct apply a = {
		.kv = kv,
		.command = what->command,
		.index = what->index,
		.file_ns = what->ts_ns,
		.new_ino = what->new_ino,
		.result = result,
		.effects = effects,
		.freed = freed,
	};
	enum rfs_err err = meta_load(kv, &a.meta);

	if (err != RFS_ERR_OK)
		return err;
	/* Initialize a new copy. inode_count begins high so that it cannot
	 * underflow: inodes that were loaded from the cluster are not counted,
	 * but their removal lowers the count. */
	if (a.meta.next_ino == 0)
		a.meta.next_ino = a.meta.inode_count = OWN_NUMBERS;
	memset(result, 0, sizeof(*result));
	memset(effects, 0, sizeof(*effects));
	freed->count = 0;
	result->op = what->command->op;
	result->err = run(&a);
	effects->freed = freed->chunks;
	effects->freed_count = freed->count;
	meta_save(kv, &a.meta);
	return kv->failed;
}
