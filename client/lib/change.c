/* What changes the tree: one log entry each, exactly once. */
#include "client/lib/change.h"

#include <string.h>

#include "client/lib/convert.h"
#include "client/lib/raftfs.h"
#include "client/lib/session.h"
#include "proto/request_fields.h"
#include "proto/client_dir.h"

static void change_init(struct call *call, DistributedFs__FileOp op,
			struct raftfs_who who)
{
	call_init(call, op);
	call->mutation = true;
	call->request.uid = who.uid;
	call->request.gid = who.gid;
}

/* Run, take the attributes when wanted, be done. attr may be NULL. */
static enum rfs_err change_run(struct raftfs *fs, struct call *call,
			       struct raftfs_attr *attr)
{
	enum rfs_err err = session_run(fs, call);

	if (err == RFS_ERR_OK && attr != NULL && call->reply->attr == NULL)
		err = RFS_ERR_CORRUPT;
	if (err == RFS_ERR_OK && attr != NULL)
		convert_stat(call->reply->attr, attr);
	call_fini(call);
	return err;
}

static struct raftfs_who nobody(void)
{
	return (struct raftfs_who){0, 0};
}

/* --- names --- */

/* What SYMLINK and PUT bring, and what the umask took from the mode. */
struct extra {
	uint32_t flags;
	const void *data;
	size_t bytes;
	uint32_t masked;
};

static enum rfs_err make(struct raftfs *fs, DistributedFs__FileOp op,
			 uint64_t parent, const char *name,
			 const struct extra *extra, const struct raftfs_new *as,
			 struct raftfs_attr *attr)
{
	DistributedFs__FileAttr dates = DISTRIBUTED_FS__FILE_ATTR__INIT;
	ProtobufCBinaryData field = {.len = 0};
	struct call call;
	enum rfs_err err =
		name != NULL ? convert_name(name, &field) : RFS_ERR_OK;

	if (err != RFS_ERR_OK)
		return err;
	change_init(&call, op, as->who);
	call.request.ino = parent;
	call.request.name = field;
	call.request.mode = as->mode;
	call.request.rdev = as->rdev;
	call.request.data.data = (uint8_t *)extra->data;
	call.request.data.len = extra->bytes;
	call.request.masked = extra->masked;
	call.request.flags = extra->flags;
	if (as->exclusive)
		call.request.flags |= DISTRIBUTED_FS__FILE_FLAG__FLAG_EXCLUSIVE;
	if (as->dated) {
		dates.atime_ns = as->atime_ns;
		dates.mtime_ns = as->mtime_ns;
		call.request.attr = &dates;
		call.request.attr_mask = RAFTFS_SET_ATIME | RAFTFS_SET_MTIME;
	}
	return change_run(fs, &call, attr);
}

enum rfs_err change_make(struct raftfs *fs, DistributedFs__FileOp op,
			 uint64_t parent, const char *name, uint32_t masked,
			 const struct raftfs_new *as, struct raftfs_attr *attr)
{
	const struct extra extra = {.masked = masked};

	return make(fs, op, parent, name, &extra, as, attr);
}

enum rfs_err raftfs_make_unnamed(struct raftfs *fs, uint64_t parent,
				 const struct raftfs_new *as,
				 struct raftfs_attr *attr)
{
	return change_make(fs, DISTRIBUTED_FS__FILE_OP__OP_MAKE_UNNAMED, parent,
			   NULL, 0, as, attr);
}

enum rfs_err raftfs_create(struct raftfs *fs, uint64_t parent, const char *name,
			   const struct raftfs_new *as,
			   struct raftfs_attr *attr)
{
	return change_make(fs, DISTRIBUTED_FS__FILE_OP__OP_CREATE, parent, name,
			   0, as, attr);
}

enum rfs_err raftfs_mkdir(struct raftfs *fs, uint64_t parent, const char *name,
			  const struct raftfs_new *as, struct raftfs_attr *attr)
{
	return change_make(fs, DISTRIBUTED_FS__FILE_OP__OP_MKDIR, parent, name,
			   0, as, attr);
}

enum rfs_err change_mkdir_as_root(struct raftfs *fs, uint64_t parent,
				  const char *name, const struct raftfs_new *as,
				  struct raftfs_attr *attr)
{
	const struct extra extra = {.flags = CLIENT_DIR_AS_ROOT};

	return make(fs, DISTRIBUTED_FS__FILE_OP__OP_MKDIR, parent, name, &extra,
		    as, attr);
}

enum rfs_err raftfs_mknod(struct raftfs *fs, uint64_t parent, const char *name,
			  const struct raftfs_new *as, struct raftfs_attr *attr)
{
	return change_make(fs, DISTRIBUTED_FS__FILE_OP__OP_MKNOD, parent, name,
			   0, as, attr);
}

enum rfs_err raftfs_symlink(struct raftfs *fs, uint64_t parent,
			    const char *name, const char *target,
			    const struct raftfs_new *as,
			    struct raftfs_attr *attr)
{
	const struct extra extra = {.data = target, .bytes = strlen(target)};

	return make(fs, DISTRIBUTED_FS__FILE_OP__OP_SYMLINK, parent, name,
		    &extra, as, attr);
}

enum rfs_err raftfs_put(struct raftfs *fs, uint64_t parent, const char *name,
			const void *data, size_t bytes,
			const struct raftfs_new *as, struct raftfs_attr *attr)
{
	const struct extra extra = {.data = data, .bytes = bytes};

	if (bytes > RAFTFS_WINDOW_BYTES)
		return RFS_ERR_FBIG;
	return make(fs, DISTRIBUTED_FS__FILE_OP__OP_PUT, parent, name, &extra,
		    as, attr);
}

enum rfs_err raftfs_link(struct raftfs *fs, struct raftfs_who who, uint64_t ino,
			 uint64_t parent, const char *name,
			 struct raftfs_attr *attr)
{
	ProtobufCBinaryData field;
	struct call call;
	enum rfs_err err = convert_name(name, &field);

	if (err != RFS_ERR_OK)
		return err;
	change_init(&call, DISTRIBUTED_FS__FILE_OP__OP_LINK, who);
	call.request.ino = parent;
	call.request.name = field;
	call.request.target_ino = ino;
	return change_run(fs, &call, attr);
}

static enum rfs_err remove_name(struct raftfs *fs, DistributedFs__FileOp op,
				struct raftfs_who who, uint64_t parent,
				const char *name)
{
	ProtobufCBinaryData field;
	struct call call;
	enum rfs_err err = op == DISTRIBUTED_FS__FILE_OP__OP_REMOVEXATTR
				   ? convert_xattr_name(name, &field)
				   : convert_name(name, &field);

	if (err != RFS_ERR_OK)
		return err;
	change_init(&call, op, who);
	call.request.ino = parent;
	call.request.name = field;
	request_set_sticky_uid(&call.request, fs->sticky_uid);
	return change_run(fs, &call, NULL);
}

enum rfs_err raftfs_unlink(struct raftfs *fs, struct raftfs_who who,
			   uint64_t parent, const char *name)
{
	return remove_name(fs, DISTRIBUTED_FS__FILE_OP__OP_UNLINK, who, parent,
			   name);
}

enum rfs_err raftfs_rmdir(struct raftfs *fs, struct raftfs_who who,
			  uint64_t parent, const char *name)
{
	return remove_name(fs, DISTRIBUTED_FS__FILE_OP__OP_RMDIR, who, parent,
			   name);
}

enum rfs_err raftfs_rename(struct raftfs *fs, struct raftfs_who who,
			   uint64_t parent, const char *name,
			   uint64_t new_parent, const char *new_name,
			   uint32_t flags)
{
	ProtobufCBinaryData from, to;
	struct call call;
	enum rfs_err err = convert_name(name, &from);

	if (err == RFS_ERR_OK)
		err = convert_name(new_name, &to);
	if (err != RFS_ERR_OK)
		return err;
	change_init(&call, DISTRIBUTED_FS__FILE_OP__OP_RENAME, who);
	call.request.ino = parent;
	call.request.name = from;
	call.request.target_ino = new_parent;
	call.request.target_name = to;
	call.request.flags = flags;
	request_set_sticky_uid(&call.request, fs->sticky_uid);
	return change_run(fs, &call, NULL);
}

/* --- one inode --- */

enum rfs_err change_setattr(struct raftfs *fs, uint64_t ino,
			    const struct change_set *set,
			    struct raftfs_attr *attr)
{
	DistributedFs__FileAttr to = convert_wanted(&set->want);
	struct call call;

	change_init(&call, DISTRIBUTED_FS__FILE_OP__OP_SETATTR, set->who);
	call.request.ino = ino;
	call.request.attr = &to;
	call.request.attr_mask = set->set;
	call.request.by_descriptor = set->by_descriptor;
	call.fence = set->fence;
	return change_run(fs, &call, attr);
}

enum rfs_err raftfs_setattr(struct raftfs *fs, struct raftfs_who who,
			    uint64_t ino, const struct raftfs_attr *want,
			    uint32_t set, struct raftfs_attr *attr)
{
	const struct change_set change = {
		.who = who, .want = *want, .set = set};

	return change_setattr(fs, ino, &change, attr);
}

/* Does this attribute give rights? */
static bool is_privilege(const char *name)
{
	return strcmp(name, "system.posix_acl_access") == 0 ||
	       strcmp(name, "system.posix_acl_default") == 0 ||
	       strcmp(name, "security.capability") == 0;
}

enum rfs_err raftfs_setxattr(struct raftfs *fs, struct raftfs_who who,
			     uint64_t ino, const char *name, const void *value,
			     size_t bytes, uint32_t flags)
{
	ProtobufCBinaryData field;
	struct call call;
	enum rfs_err err = convert_xattr_name(name, &field);

	if (err != RFS_ERR_OK)
		return err;
	if (bytes > RAFTFS_WINDOW_BYTES)
		return RFS_ERR_RANGE;
	change_init(&call, DISTRIBUTED_FS__FILE_OP__OP_SETXATTR, who);
	call.request.ino = ino;
	call.request.name = field;
	call.request.data.data = (uint8_t *)value;
	call.request.data.len = bytes;
	call.request.flags = flags;
	if (is_privilege(name))
		call.request.flags |=
			DISTRIBUTED_FS__XATTR_FLAG__XATTR_PRIVILEGE;
	return change_run(fs, &call, NULL);
}

enum rfs_err raftfs_removexattr(struct raftfs *fs, struct raftfs_who who,
				uint64_t ino, const char *name)
{
	return remove_name(fs, DISTRIBUTED_FS__FILE_OP__OP_REMOVEXATTR, who,
			   ino, name);
}

enum rfs_err raftfs_pin(struct raftfs *fs, uint64_t ino)
{
	struct call call;

	change_init(&call, DISTRIBUTED_FS__FILE_OP__OP_OPEN, nobody());
	call.request.note =
		(ProtobufCBinaryData){fs->note.bytes, (uint8_t *)fs->note.data};
	call.request.ino = ino;
	return change_run(fs, &call, NULL);
}

enum rfs_err raftfs_unpin(struct raftfs *fs, uint64_t ino)
{
	struct call call;

	change_init(&call, DISTRIBUTED_FS__FILE_OP__OP_RELEASE, nobody());
	call.request.ino = ino;
	return change_run(fs, &call, NULL);
}

enum rfs_err change_fallocate(struct raftfs *fs, struct raftfs_who who,
			      const struct change_range *range, uint64_t fence)
{
	struct call call;

	change_init(&call, DISTRIBUTED_FS__FILE_OP__OP_FALLOCATE, who);
	call.request.ino = range->ino;
	call.request.offset = range->offset;
	call.request.length = range->bytes;
	call.request.flags = range->flags;
	call.fence = fence;
	return change_run(fs, &call, NULL);
}

enum rfs_err raftfs_fallocate(struct raftfs *fs, struct raftfs_who who,
			      uint64_t ino, uint64_t offset, uint64_t bytes,
			      uint32_t flags)
{
	const struct change_range range = {ino, offset, bytes, flags};

	return change_fallocate(fs, who, &range, 0);
}

/* One entry for each call of this: a part of it. */
static enum rfs_err copy_some(struct raftfs *fs, struct raftfs_who who,
			      const struct raftfs_copy *copy, uint64_t done,
			      uint64_t fence, uint64_t *copied)
{
	struct call call;

	change_init(&call, DISTRIBUTED_FS__FILE_OP__OP_COPY, who);
	call.request.ino = copy->ino;
	call.request.offset = copy->offset + done;
	call.request.target_ino = copy->from_ino;
	call.request.source_offset = copy->from_offset + done;
	call.request.length = copy->bytes - done;
	call.fence = fence;
	enum rfs_err err = session_run(fs, &call);

	if (err == RFS_ERR_OK)
		*copied = call.reply->copied;
	call_fini(&call);
	return err;
}

enum rfs_err change_copy(struct raftfs *fs, struct raftfs_who who,
			 const struct raftfs_copy *copy, uint64_t fence,
			 uint64_t *copied)
{
	uint64_t done = 0, more = 1;
	enum rfs_err err = RFS_ERR_OK;

	while (done < copy->bytes && more > 0 && err == RFS_ERR_OK) {
		more = 0;
		err = copy_some(fs, who, copy, done, fence, &more);
		done += more;
	}
	/* Report the bytes that were copied; the next call meets the error
	 * again. */
	if (err != RFS_ERR_OK && done == 0)
		return err;
	*copied = done;
	return RFS_ERR_OK;
}

enum rfs_err raftfs_copy_range(struct raftfs *fs, struct raftfs_who who,
			       const struct raftfs_copy *copy, uint64_t *copied)
{
	return change_copy(fs, who, copy, 0, copied);
}

enum rfs_err change_accessed(struct raftfs *fs, const void *inodes,
			     size_t bytes)
{
	struct call call;

	change_init(&call, DISTRIBUTED_FS__FILE_OP__OP_ACCESSED, nobody());
	call.request.data.data = (uint8_t *)inodes;
	call.request.data.len = bytes;
	return change_run(fs, &call, NULL);
}
