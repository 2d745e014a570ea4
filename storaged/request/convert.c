/* Copies between messages and commands. Fields that an operation does not use
 * stay zero. */
#include "storaged/request/convert.h"

#include <string.h>
#include <sys/stat.h>

#include "proto/request_fields.h"
#include "storaged/core/auth/acl.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/op_table.h"
#include "storaged/core/session/locks.h"

/* The numbers of both lists are one, by design: kept by the compiler. */
#define SAME(op)                                                               \
	_Static_assert((int)DISTRIBUTED_FS__FILE_OP__OP_##op ==                \
			       (int)COMMAND_##op,                              \
		       "one number for " #op)
SAME(OPEN_SESSION);
SAME(RENEW_SESSION);
SAME(CLOSE_SESSION);
SAME(CREATE);
SAME(MKDIR);
SAME(MKNOD);
SAME(SYMLINK);
SAME(LINK);
SAME(UNLINK);
SAME(RMDIR);
SAME(RENAME);
SAME(SETATTR);
SAME(WRITE);
SAME(SETXATTR);
SAME(REMOVEXATTR);
SAME(OPEN);
SAME(RELEASE);
SAME(FALLOCATE);
SAME(PUT);
SAME(SETTLE);
SAME(LOCK);
SAME(LOCK_BORROW);
SAME(LOCK_RETURN);
SAME(LOCK_RESET);
SAME(LOCK_RECLAIM);
SAME(LOCK_SHARE);
SAME(LOCK_PROGRAM);
SAME(UNLOCK_PROGRAMS);
SAME(HOLD_NUMBERS);
SAME(HOLD_TURN);
SAME(BATCH);
SAME(LEASE);
SAME(LEASE_RETURN);
SAME(HOLD_FILE);
SAME(WRITE_RANGES);
SAME(RESERVE);
SAME(OWN);
SAME(NOTES);
SAME(MAKE_UNNAMED);
SAME(COPY);
SAME(CLONE);
SAME(ACCESSED);
SAME(SNAPSHOT);
SAME(REMOVE_SNAPSHOT);
SAME(SET_WINDOW);
SAME(DEFAULT_WINDOW);
SAME(LIMITED_WINDOW);
SAME(PIN_WINDOW);
SAME(FORGET);

/* The same for traits. */
#define SAME_TRAIT(trait)                                                      \
	_Static_assert((uint32_t)DISTRIBUTED_FS__TRAIT__TRAIT_##trait ==       \
			       INODE_HAS_##trait,                              \
		       "one number for " #trait)
SAME_TRAIT(ACL);
SAME_TRAIT(DEFAULT_ACL);
SAME_TRAIT(CAPS);
_Static_assert((uint32_t)DISTRIBUTED_FS__WRITE_FLAG__WRITE_LOST == COMMAND_LOST,
	       "one flag");

#define PRIVILEGE   ((uint32_t)DISTRIBUTED_FS__XATTR_FLAG__XATTR_PRIVILEGE)
#define AFTER_WRITE ((uint32_t)DISTRIBUTED_FS__SETATTR_FLAG__SET_AFTER_WRITE)

static struct bytes view(ProtobufCBinaryData field)
{
	return (struct bytes){.data = field.data, .bytes = field.len};
}

bool convert_is_write_set(const DistributedFs__FileRequest *request)
{
	return request->op == DISTRIBUTED_FS__FILE_OP__OP_SETATTR &&
	       request->flags & AFTER_WRITE;
}

bool convert_has_content(const DistributedFs__FileRequest *request)
{
	return convert_is_write_set(request) ||
	       request->op == DISTRIBUTED_FS__FILE_OP__OP_WRITE ||
	       request->op == DISTRIBUTED_FS__FILE_OP__OP_WRITE_RANGES ||
	       request->op == DISTRIBUTED_FS__FILE_OP__OP_PUT;
}

uint32_t convert_overdraft_flags(const DistributedFs__FileRequest *request,
				 const struct command *command, bool is_trusted)
{
	const bool is_accepted =
		command->op == COMMAND_BATCH
			? command->flags & COMMAND_HOLD_LATE
			: request->accepted && op_has(command->op, OP_WRITES);

	/* No mount has checked the room for mapped data. */
	if (request_is_mapped(request) && op_has(command->op, OP_WRITES))
		return COMMAND_OVERDRAFT;
	if (!is_accepted)
		return 0;
	return is_trusted ? COMMAND_ACCEPTED : COMMAND_OVERDRAFT;
}

static bool changes_xattr(const DistributedFs__FileRequest *request)
{
	return request->op == DISTRIBUTED_FS__FILE_OP__OP_SETXATTR ||
	       request->op == DISTRIBUTED_FS__FILE_OP__OP_REMOVEXATTR;
}

static enum command_op op_of(const DistributedFs__FileRequest *request)
{
	if (convert_is_write_set(request))
		return COMMAND_WRITE_SET;
	if (changes_xattr(request) && acl_trait(view(request->name)))
		return COMMAND_SET_ACL;
	if (request->op == DISTRIBUTED_FS__FILE_OP__OP_HOLD_LEASED)
		return request->ino != 0 ? COMMAND_HOLD : COMMAND_HOLD_EMPTY;
	if (request_joined_hold(request) != 0)
		return COMMAND_BATCH;
	return (enum command_op)request->op;
}

static bool sets_attributes(enum command_op op)
{
	return op == COMMAND_SETATTR || op == COMMAND_WRITE_SET;
}

static void take_attr(const DistributedFs__FileRequest *request,
		      struct command *command)
{
	const DistributedFs__FileAttr *attr = request->attr;

	command->set_mask = request->attr_mask;
	if (!attr)
		return;
	command->atime_ns = attr->atime_ns;
	command->mtime_ns = attr->mtime_ns;
	if (!sets_attributes(command->op))
		return;
	command->mode = attr->mode;
	command->uid = attr->uid;
	command->gid = attr->gid;
	command->size_bytes = attr->size;
}

/* Values of fields no set_mask bit asks for would make the image malformed. */
static void drop_unasked(struct command *command)
{
	uint32_t mask = command->set_mask;

	if (!(mask & COMMAND_SET_ATIME))
		command->atime_ns = 0;
	if (!(mask & COMMAND_SET_MTIME))
		command->mtime_ns = 0;
	if (!sets_attributes(command->op))
		return;
	if (mask & COMMAND_SET_MODE)
		command->mode &= INODE_PERM_MASK;
	else
		command->mode = 0;
	if (!(mask & COMMAND_SET_UID))
		command->uid = 0;
	if (!(mask & COMMAND_SET_GID))
		command->gid = 0;
	if (!(mask & COMMAND_SET_SIZE))
		command->size_bytes = 0;
}

static void take_owner(const DistributedFs__FileRequest *request,
		       struct command *command, uint32_t mode_mask)
{
	command->mode = request->mode & mode_mask;
	if (op_has(command->op, OP_MASKED))
		command->masked = request->masked & ~command->mode & 0777u;
	command->uid = request->uid;
	command->gid = request->gid;
}

/* command_check() sees the content only once it is there: too late to refuse.
 */
static enum rfs_err check_end(const DistributedFs__FileRequest *request)
{
	if (request->offset > INODE_SIZE_MAX ||
	    request->data.len > INODE_SIZE_MAX - request->offset)
		return RFS_ERR_FBIG;
	return RFS_ERR_OK;
}

static void take_base(const DistributedFs__FileRequest *request,
		      struct command *command)
{
	command->base_version = request_base_version(request);
	if (command->base_version != 0)
		command->flags |= COMMAND_IF_ALONE;
}

static enum rfs_err take_ranges(const DistributedFs__FileRequest *request,
				struct command *command)
{
	command->offset = request->offset;
	command->flags = request->flags;
	take_base(request, command);
	command->ranges = view(request->ranges);
	take_attr(request, command);
	if (request->ranges.len > 0 &&
	    command_span(command).bytes != request->data.len)
		return RFS_ERR_INVALID;
	return check_end(request);
}

static void take_acl(const DistributedFs__FileRequest *request,
		     struct command *command)
{
	command->name = view(request->name);
	command->flags = COMMAND_ACL_REMOVE;
	if (request->op == DISTRIBUTED_FS__FILE_OP__OP_REMOVEXATTR)
		return;
	command->flags = request->flags & ~PRIVILEGE;
	command->data = view(request->data);
}

static void take_need(const DistributedFs__FileRequest *request,
		      struct command *command)
{
	const struct request_need need = request_need(request);

	command_set_need(command, (struct command_need){.quota = need.quota,
							.bytes = need.bytes,
							.files = need.files});
}

static void take_window(const DistributedFs__FileRequest *request,
			struct command *command)
{
	const struct request_window asked = request_window(request);

	command_set_window(command, (struct command_window){
					    .window_ns = asked.window_ns,
					    .step_ns = asked.step_ns,
					    .limit_bytes = asked.limit_bytes});
}

static void take_batch(const DistributedFs__FileRequest *request,
		       struct command *command)
{
	command->target = request->target_ino;
	command_set_parts_before(command, request_parts_before(request));
	command->flags = request->flags;
	command->data = view(request->data);
	if (request_joined_hold(request) == 0)
		return;
	command->ino = 0;
	command->target = request_joined_hold(request);
	command->flags = COMMAND_HOLD_CREATES | COMMAND_HOLD_XATTRS;
}

/* core/command.h lists the fields that each operation uses. */
static enum rfs_err
take_session_fields(const DistributedFs__FileRequest *request,
		    struct command *command)
{
	switch (command->op) {
	case COMMAND_RENEW_SESSION:
	case COMMAND_CLOSE_SESSION:
	case COMMAND_OPEN:
	case COMMAND_RELEASE:
	case COMMAND_LOCK_BORROW:
	case COMMAND_LOCK_SHARE:
	case COMMAND_HOLD_FILE:
		return RFS_ERR_OK;
	case COMMAND_LOCK:
	case COMMAND_LOCK_RETURN:
	case COMMAND_LOCK_RESET:
	case COMMAND_LEASE:
	case COMMAND_LEASE_RETURN:
		command->flags = request->flags;
		command->data = view(request->data);
		return RFS_ERR_OK;
	case COMMAND_HOLD:
		command->hold_traits = HOLD_LEASED;
		command->target = request->target_ino;
		command_set_cookie(command, request->cookie);
		return RFS_ERR_OK;
	case COMMAND_HOLD_NUMBERS:
		command->target = request->target_ino;
		command->length = request->length;
		return RFS_ERR_OK;
	case COMMAND_RESERVE:
		command->target = request->target_ino;
		command->flags = request->flags;
		take_need(request, command);
		return RFS_ERR_OK;
	case COMMAND_HOLD_EMPTY:
		command->flags = request->guards ? COMMAND_HOLD_GUARDS : 0;
		return RFS_ERR_OK;
	case COMMAND_HOLD_TURN:
		command->target = request->target_ino;
		command->flags = request->flags;
		return RFS_ERR_OK;
	case COMMAND_BATCH:
		take_batch(request, command);
		return RFS_ERR_OK;
	case COMMAND_LOCK_PROGRAM:
		command->target = request->cookie;
		command->flags = request->flags;
		return RFS_ERR_OK;
	case COMMAND_LOCK_RECLAIM:
		command->target = request->cookie;
		command->flags = request->flags;
		command->data = view(request->data);
		return RFS_ERR_OK;
	case COMMAND_OWN:
		command->name = view(request->name);
		command->target = request->cookie;
		return RFS_ERR_OK;
	case COMMAND_NOTES:
		command->data = view(request->data);
		command->target = request->cookie;
		return RFS_ERR_OK;
	case COMMAND_SETTLE:
		command_set_log_index(command, request_settled_index(request));
		return RFS_ERR_OK;
	default:
		return RFS_ERR_INVALID;
	}
}

static enum rfs_err take_name_fields(const DistributedFs__FileRequest *request,
				     struct command *command)
{
	switch (command->op) {
	case COMMAND_CREATE:
	case COMMAND_PUT:
		command->name = view(request->name);
		command->flags = request->flags;
		take_owner(request, command, INODE_PERM_MASK);
		take_attr(request, command);
		return RFS_ERR_OK;
	case COMMAND_MKDIR:
		command->name = view(request->name);
		take_owner(request, command, INODE_PERM_MASK);
		take_attr(request, command);
		return RFS_ERR_OK;
	case COMMAND_MKNOD:
		command->name = view(request->name);
		command->rdev = request->rdev;
		take_owner(request, command, INODE_TYPE_MASK | INODE_PERM_MASK);
		take_attr(request, command);
		return RFS_ERR_OK;
	case COMMAND_SYMLINK:
		command->name = view(request->name);
		command->data = view(request->data);
		take_owner(request, command, 0);
		take_attr(request, command);
		return RFS_ERR_OK;
	case COMMAND_LINK:
		command->name = view(request->name);
		command->target = request->target_ino;
		return RFS_ERR_OK;
	case COMMAND_UNLINK:
	case COMMAND_RMDIR:
	case COMMAND_REMOVEXATTR:
		command->name = view(request->name);
		return RFS_ERR_OK;
	case COMMAND_RENAME:
		command->name = view(request->name);
		command->target = request->target_ino;
		command->target_name = view(request->target_name);
		command->flags = request->flags;
		return RFS_ERR_OK;
	default:
		return take_session_fields(request, command);
	}
}

static enum rfs_err take_fields(const DistributedFs__FileRequest *request,
				struct command *command)
{
	switch (command->op) {
	case COMMAND_SETATTR:
		command->flags = request->flags;
		take_attr(request, command);
		return RFS_ERR_OK;
	case COMMAND_WRITE_SET:
		command->offset = request->offset;
		command->flags = request->flags & ~AFTER_WRITE;
		take_attr(request, command);
		return check_end(request);
	case COMMAND_WRITE:
		command->offset = request->offset;
		command->flags = request->flags;
		take_base(request, command);
		return check_end(request);
	case COMMAND_WRITE_RANGES:
		return take_ranges(request, command);
	case COMMAND_SETXATTR:
		command->name = view(request->name);
		command->data = view(request->data);
		command->flags = request->flags;
		return RFS_ERR_OK;
	case COMMAND_SET_ACL:
		take_acl(request, command);
		return RFS_ERR_OK;
	case COMMAND_MAKE_UNNAMED:
		command->flags = request->flags;
		take_owner(request, command, INODE_PERM_MASK);
		take_attr(request, command);
		return RFS_ERR_OK;
	case COMMAND_COPY:
		command->target = request->target_ino;
		command_set_source_offset(command, request->source_offset);
		command->offset = request->offset;
		command->length = request->length;
		command->flags = request->flags;
		return RFS_ERR_OK;
	case COMMAND_SNAPSHOT:
		command->name = view(request->name);
		command_set_log_index(command, request_sync_index(request));
		return RFS_ERR_OK;
	case COMMAND_UNDO_POINT:
		command->name = view(request->name);
		command->lease_ns = (int64_t)request->length;
		command_set_log_index(command, request_sync_index(request));
		return RFS_ERR_OK;
	case COMMAND_REMOVE_SNAPSHOT:
		command->name = view(request->name);
		return RFS_ERR_OK;
	case COMMAND_SET_WINDOW:
	case COMMAND_DEFAULT_WINDOW:
	case COMMAND_LIMITED_WINDOW:
		take_window(request, command);
		return RFS_ERR_OK;
	case COMMAND_PIN_WINDOW:
		command->target = request->offset;
		command->flags = request->flags;
		return RFS_ERR_OK;
	case COMMAND_FORGET:
		return RFS_ERR_OK;
	case COMMAND_CLONE:
	case COMMAND_ACCESSED:
	case COMMAND_UNLOCK_PROGRAMS:
		command->ino = 0;
		command->data = view(request->data);
		return RFS_ERR_OK;
	case COMMAND_FALLOCATE:
		command->offset = request->offset;
		command->length = request->length;
		command->flags = request->flags;
		return RFS_ERR_OK;
	default:
		return take_name_fields(request, command);
	}
}

enum rfs_err convert_command(const DistributedFs__FileRequest *request,
			     struct command *command)
{
	memset(command, 0, offsetof(struct command, pieces));
	command->op = op_of(request);
	command->session = request->session;
	command->ino = request->ino;
	enum rfs_err err = take_fields(request, command);
	if (err != RFS_ERR_OK)
		return err;
	if (command->flags & COMMAND_OVERDRAFT)
		return RFS_ERR_INVALID;
	if (!command_has_seq(command->op)) {
		if (!(op_row(command->op)->fields & F_INO))
			command->ino = 0;
		return command_check(command);
	}
	command->seq = request->seq;
	/* None is what a client says that never looked at an answer. */
	command->acked_below = request->acked_below;
	if (command->acked_below > command->seq)
		return RFS_ERR_INVALID;
	drop_unasked(command);
	return command_check(command);
}

void convert_attr(const struct inode *inode, DistributedFs__FileAttr *attr)
{
	attr->ino = inode->ino;
	attr->mode = inode->mode;
	attr->nlink = inode->nlink;
	attr->uid = inode->uid;
	attr->gid = inode->gid;
	attr->rdev = inode->rdev;
	attr->size = inode->size_bytes;
	/* Programs skip what the blocks show to be holes. */
	const uint64_t data_bytes = inode->traits & INODE_HAS_LOSS
					    ? inode->size_bytes
					    : inode->allocated_bytes;

	attr->blocks = (data_bytes + 511) / 512;
	attr->atime_ns = inode->atime_ns;
	attr->mtime_ns = inode->mtime_ns;
	attr->ctime_ns = inode->ctime_ns;
	attr->version = inode->version;
	attr->xattr_bytes = inode->xattr_bytes;
	attr->traits = (uint32_t)inode->traits;
}

void convert_show_locks(struct kv *kv, DistributedFs__FileAttr *attr)
{
	if (S_ISDIR(attr->mode) && locks_exist(kv, attr->ino))
		attr->traits |= DISTRIBUTED_FS__TRAIT__TRAIT_LOCKED;
}

void convert_result(const struct machine_result *result,
		    DistributedFs__FileReply *reply,
		    DistributedFs__FileAttr *attr)
{
	reply->err = result->err;
	reply->raft_index = result->raft_index;
	reply->ts_ns = result->time_ns;
	reply->expired_index = result->expired_index;
	if (command_opens_session(result->op))
		reply->session = result->value;
	if (result->op == COMMAND_LOCK || result->op == COMMAND_LOCK_RESET)
		reply->ticket = result->value;
	if (op_has(result->op, OP_REPLIES_VALUE))
		reply->value = result->value;
	if (result->op == COMMAND_COPY)
		reply->copied = result->value;
	if (result->err != RFS_ERR_OK || !result->has_attr)
		return;
	convert_attr(&result->attr, attr);
	reply->attr = attr;
	reply->previous_version = result->previous_version;
}
