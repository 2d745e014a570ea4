/* Commands to bytes and back.  What each op is made of is one table, and both
 * directions walk the fields in one order. */
#include "storaged/core/command.h"

#include <string.h>

#include "common/check.h"
#include "common/filetime.h"
#include "storaged/core/record/inode.h"

/* Most ops are still written in the first format. A newer op has a newer one: a
 * node that does not know it must stop, not pass it by as malformed. */
#define COMMAND_VERSION_FIRST 1u

/* RENAME has two formats, alike but for the version. A rename that was logged
 * in the first one must have the result that it had when it was first applied,
 * so only the newer one has a depth limit. */
#define RENAME_VERSION_LIMITED COMMAND_VERSION_DEPTH

/* In the format COMMAND_VERSION_ACL, the upper half of the mode of a new inode is
 * what the umask took from it. */
#define MASKED_SHIFT 16u
#define MASKED_MAX   0777u

/* A command for a user who is not root is an image of COMMAND_VERSION_USER: the
 * user, then the command in the format that it would have for root. */
#define USER_WRITES 1u

/* Fields, in the order they are written. */
#define F_INO	      (1u << 0)
#define F_NAME	      (1u << 1)
#define F_TARGET      (1u << 2)
#define F_TARGET_NAME (1u << 3)
#define F_FLAGS	      (1u << 4)
#define F_MODE	      (1u << 5)
#define F_OWNER	      (1u << 6)
#define F_RDEV	      (1u << 7)
#define F_TIMES	      (1u << 8) /* set_mask, atime, mtime */
#define F_SIZE	      (1u << 9)
#define F_OFFSET      (1u << 10)
#define F_LENGTH      (1u << 11)
#define F_BASE	      (1u << 12)
#define F_DATA	      (1u << 13)
#define F_CONTENT     (1u << 14)
#define F_LEASE	      (1u << 15)
#define F_NODE	      (1u << 16)
#define F_SOURCES     (1u << 17)
/* And what identifies it. */
#define F_SESSION     (1u << 30)
#define F_SEQ	      (1u << 31)

#define F_ONCE	(F_SESSION | F_SEQ)
#define F_ENTRY (F_ONCE | F_INO | F_NAME)
#define F_MAKE	(F_ENTRY | F_OWNER | F_TIMES)
#define F_ORDER	(F_TARGET | F_FLAGS | F_OFFSET | F_LENGTH | F_DATA)

#define ORDER_FLAGS 0xfu /* the number of an order */
#define SET_TIMES (COMMAND_SET_ATIME | COMMAND_SET_MTIME)

#define CATALOG_OPS_FIRST 10u /* so many came with COMMAND_VERSION_OBJECTS */

enum content_kind {
	CONTENT_EMPTY = 0,
	CONTENT_INLINE = 1,
	CONTENT_PIECES = 2,
};

struct shape {
	const char *name; /* NULL: no such op */
	uint32_t fields;
	uint32_t flags; /* that it may carry */
	uint32_t set_mask; /* that it may carry */
};

static const struct shape shapes[] = {
	[COMMAND_NOOP] = { "noop", 0, 0, 0 },
	[COMMAND_OPEN_SESSION] = { "open-session", F_LEASE | F_NODE | F_NAME,
				   0, 0 },
	[COMMAND_RENEW_SESSION] = { "renew-session", F_SESSION, 0, 0 },
	[COMMAND_CLOSE_SESSION] = { "close-session", F_SESSION, 0, 0 },
	[COMMAND_EXPIRE_SESSIONS] = { "expire-sessions", F_TARGET, 0, 0 },
	[COMMAND_GRANT] = { "grant", F_NODE | F_LENGTH, 0, 0 },
	[COMMAND_EXPIRE_GRANT] = { "expire-grant", F_TARGET, 0, 0 },
	[COMMAND_CREATE] = { "create", F_MAKE | F_MODE | F_FLAGS,
			     COMMAND_EXCL | COMMAND_PIN, SET_TIMES },
	[COMMAND_MKDIR] = { "mkdir", F_MAKE | F_MODE, 0, SET_TIMES },
	[COMMAND_MKNOD] = { "mknod", F_MAKE | F_MODE | F_RDEV, 0, SET_TIMES },
	[COMMAND_SYMLINK] = { "symlink", F_MAKE | F_DATA, 0, SET_TIMES },
	[COMMAND_LINK] = { "link", F_ENTRY | F_TARGET, 0, 0 },
	[COMMAND_UNLINK] = { "unlink", F_ENTRY, 0, 0 },
	[COMMAND_RMDIR] = { "rmdir", F_ENTRY, 0, 0 },
	[COMMAND_RENAME] = { "rename",
			     F_ENTRY | F_TARGET | F_TARGET_NAME | F_FLAGS,
			     COMMAND_NOREPLACE | COMMAND_EXCHANGE |
				     COMMAND_WHITEOUT,
			     0 },
	[COMMAND_SETATTR] = { "setattr",
			      F_ONCE | F_INO | F_FLAGS | F_MODE | F_OWNER |
				      F_TIMES | F_SIZE,
			      COMMAND_KILLPRIV, COMMAND_SET_ALL },
	[COMMAND_WRITE] = { "write",
			    F_ONCE | F_INO | F_FLAGS | F_OFFSET | F_BASE |
				    F_CONTENT,
			    COMMAND_APPEND | COMMAND_KILLPRIV, 0 },
	[COMMAND_SETXATTR] = { "setxattr", F_ENTRY | F_FLAGS | F_DATA,
			       COMMAND_XCREATE | COMMAND_XREPLACE, 0 },
	[COMMAND_REMOVEXATTR] = { "removexattr", F_ENTRY, 0, 0 },
	[COMMAND_OPEN] = { "open", F_ONCE | F_INO, 0, 0 },
	[COMMAND_RELEASE] = { "release", F_ONCE | F_INO, 0, 0 },
	[COMMAND_FALLOCATE] = { "fallocate",
				F_ONCE | F_INO | F_FLAGS | F_OFFSET | F_LENGTH,
				COMMAND_KEEP_SIZE | COMMAND_PUNCH |
					COMMAND_ZERO | COMMAND_COLLAPSE |
					COMMAND_INSERT,
				0 },
	[COMMAND_PUT] = { "put", F_MAKE | F_MODE | F_FLAGS | F_CONTENT,
			  COMMAND_EXCL, SET_TIMES | COMMAND_SET_MODE },
	[COMMAND_SETTLE] = { "settle", F_SESSION | F_TARGET, 0, 0 },
	[COMMAND_OPEN_KEEPER] = { "open-keeper", F_LEASE | F_NODE | F_NAME, 0,
				  0 },
	[COMMAND_SET_QUOTA] = { "set-quota",
				F_TARGET | F_FLAGS | F_SIZE | F_LENGTH,
				COMMAND_QUOTA_USER | COMMAND_QUOTA_CLEAR |
					COMMAND_QUOTA_KEEP, 0 },
	[COMMAND_END_SESSION] = { "end-session", F_SESSION, 0, 0 },
	[COMMAND_END_OVERDUE] = { "end-overdue", 0, 0, 0 },
	[COMMAND_SECRET] = { "secret", F_DATA, 0, 0 },
	[COMMAND_SHIFT_TIME] = { "shift-time", F_TARGET | F_FLAGS | F_OFFSET,
				 COMMAND_STEP_BACK, 0 },
	[COMMAND_STEER_TIME] = { "steer-time", F_TARGET | F_DATA, 0, 0 },
	[COMMAND_WRITE_SET] = { "write-set",
				F_ONCE | F_INO | F_FLAGS | F_MODE | F_OWNER |
					F_TIMES | F_OFFSET | F_CONTENT,
				COMMAND_KILLPRIV,
				COMMAND_SET_ALL & ~COMMAND_SET_SIZE },
	[COMMAND_LOCK] = { "lock", F_ONCE | F_INO | F_FLAGS | F_DATA,
			   COMMAND_LOCK_RELEASE | COMMAND_LOCK_CANCEL |
				   COMMAND_LOCK_WAIT,
			   0 },
	[COMMAND_LOCK_BORROW] = { "borrow-locks", F_ONCE | F_INO, 0, 0 },
	[COMMAND_LOCK_RETURN] = { "return-locks", F_ONCE | F_INO | F_DATA, 0,
				  0 },
	[COMMAND_LOCK_RESET] = { "reset-locks", F_ONCE | F_INO | F_FLAGS | F_DATA,
				 COMMAND_LOCK_BORROWS, 0 },
	[COMMAND_HOLD] = { "hold", F_ONCE | F_INO | F_TARGET | F_OFFSET, 0, 0 },
	[COMMAND_HOLD_NUMBERS] = { "hold-numbers", F_ONCE | F_TARGET | F_LENGTH,
				   0, 0 },
	[COMMAND_BATCH] = { "batch", F_ONCE | F_TARGET | F_FLAGS | F_OFFSET | F_DATA,
			    COMMAND_HOLD_END | COMMAND_HOLD_REMOTE, 0 },
	[COMMAND_HOLD_RECALL] = { "recall-hold", F_TARGET, 0, 0 },
	[COMMAND_HOLD_LEASED] = { "hold-leased",
				  F_ONCE | F_INO | F_TARGET | F_OFFSET, 0, 0 },
	[COMMAND_LEASE] = { "lease", F_ONCE | F_DATA, 0, 0 },
	[COMMAND_LEASE_RETURN] = { "return-lease", F_ONCE | F_FLAGS | F_DATA,
				   COMMAND_HOLD_END, 0 },
	[COMMAND_LEASE_BREAK] = { "break-lease", F_OFFSET, 0, 0 },
	[COMMAND_HOLD_RESERVING] = { "hold-reserving",
				     F_ONCE | F_INO | F_TARGET | F_OFFSET, 0, 0 },
	[COMMAND_RESERVE] = { "reserve",
			      F_ONCE | F_TARGET | F_FLAGS | F_SIZE | F_OFFSET |
				      F_LENGTH,
			      COMMAND_QUOTA_USER, 0 },
	[COMMAND_SET_ACL] = { "set-acl", F_ENTRY | F_FLAGS | F_DATA,
			      COMMAND_XCREATE | COMMAND_XREPLACE |
				      COMMAND_ACL_REMOVE | COMMAND_ACL_DROP_SGID,
			      0 },
	[COMMAND_MAKE_UNNAMED] = { "make-unnamed",
				   F_ONCE | F_INO | F_FLAGS | F_MODE | F_OWNER |
					   F_TIMES,
				   COMMAND_EXCL, SET_TIMES },
	[COMMAND_COPY] = { "copy",
			   F_ONCE | F_INO | F_TARGET | F_FLAGS | F_SIZE |
				   F_OFFSET | F_LENGTH,
			   COMMAND_KILLPRIV, 0 },
	[COMMAND_ACCESSED] = { "accessed", F_ONCE | F_DATA, 0, 0 },
	[COMMAND_HOLD_UNUSED] = { "hold-unused", F_ONCE | F_TARGET | F_LENGTH, 0,
				  0 },
	[COMMAND_SNAPSHOT] = { "snapshot", F_ONCE | F_NAME | F_OFFSET, 0, 0 },
	[COMMAND_REMOVE_SNAPSHOT] = { "remove-snapshot", F_ONCE | F_NAME, 0, 0 },
	[COMMAND_SET_WINDOW] = { "set-window", F_ONCE | F_OFFSET | F_LENGTH, 0,
				 0 },
	[COMMAND_COMPACT] = { "compact",
			      F_TARGET | F_OFFSET | F_CONTENT | F_SOURCES, 0, 0 },
	[COMMAND_ADOPT_BOUNDS] = { "adopt-bounds", 0, 0, 0 },
	[COMMAND_DATE_MOMENTS] = { "date-moments", 0, 0, 0 },
	[COMMAND_INVITE] = { "invite", F_NAME | F_DATA | F_LEASE, 0, 0 },
	[COMMAND_REDEEM] = { "redeem", F_DATA | F_NODE, 0, 0 },
	[COMMAND_REVOKE] = { "revoke", F_NAME | F_TARGET, 0, 0 },
	[COMMAND_INVITE_EVICTING] = { "invite-evicting",
				      F_NAME | F_DATA | F_LEASE | F_TARGET, 0, 0 },
	[COMMAND_CATALOG] = { "catalog", F_ORDER | F_NODE, ORDER_FLAGS, 0 },
	[COMMAND_OBJECT] = { "object", F_ORDER, ORDER_FLAGS, 0 },
	[COMMAND_REHASH] = { "rehash", F_TARGET | F_DATA, 0, 0 },
};

static const struct shape *shape_of(enum command_op op)
{
	if ((uint32_t)op >= sizeof(shapes) / sizeof(shapes[0]) ||
	    !shapes[op].name)
		return NULL;
	return &shapes[op];
}

const char *command_name(enum command_op op)
{
	const struct shape *shape = shape_of(op);

	return shape ? shape->name : "unknown";
}

/* The format version that brought the op. */
static uint8_t version_of(enum command_op op)
{
	switch (op) {
	case COMMAND_SETTLE:
	case COMMAND_OPEN_KEEPER:
		return COMMAND_VERSION_KEEPERS;
	case COMMAND_SET_QUOTA:
	case COMMAND_END_SESSION:
	case COMMAND_END_OVERDUE:
		return COMMAND_VERSION_QUOTA;
	case COMMAND_SECRET:
		return COMMAND_VERSION_SECRET;
	case COMMAND_SHIFT_TIME:
		return COMMAND_VERSION_FILETIME;
	case COMMAND_STEER_TIME:
		return COMMAND_VERSION_STEER;
	case COMMAND_WRITE_SET:
		return COMMAND_VERSION_WRITE_SET;
	case COMMAND_LOCK:
	case COMMAND_LOCK_BORROW:
	case COMMAND_LOCK_RETURN:
		return COMMAND_VERSION_LOCKS;
	case COMMAND_LOCK_RESET:
		return COMMAND_VERSION_LINUX_LOCKS;
	case COMMAND_HOLD:
	case COMMAND_HOLD_NUMBERS:
	case COMMAND_BATCH:
	case COMMAND_HOLD_RECALL:
		return COMMAND_VERSION_HOLDS;
	case COMMAND_HOLD_LEASED:
		return COMMAND_VERSION_LEASED;
	case COMMAND_LEASE:
	case COMMAND_LEASE_RETURN:
	case COMMAND_LEASE_BREAK:
		return COMMAND_VERSION_LEASES;
	case COMMAND_SET_ACL:
	case COMMAND_MAKE_UNNAMED:
	case COMMAND_COPY:
	case COMMAND_ACCESSED:
		return COMMAND_VERSION_ACL;
	case COMMAND_HOLD_UNUSED:
		return COMMAND_VERSION_REMOTE;
	case COMMAND_SNAPSHOT:
	case COMMAND_REMOVE_SNAPSHOT:
	case COMMAND_SET_WINDOW:
		return COMMAND_VERSION_HISTORY;
	case COMMAND_COMPACT:
		return COMMAND_VERSION_COMPACT;
	case COMMAND_ADOPT_BOUNDS:
		return COMMAND_VERSION_BOUNDS;
	case COMMAND_DATE_MOMENTS:
		return COMMAND_VERSION_DATED;
	case COMMAND_HOLD_RESERVING:
	case COMMAND_RESERVE:
		return COMMAND_VERSION_RESERVE;
	case COMMAND_INVITE:
	case COMMAND_REDEEM:
	case COMMAND_REVOKE:
		return COMMAND_VERSION_INVITE;
	case COMMAND_INVITE_EVICTING:
		return COMMAND_VERSION_EVICTING;
	case COMMAND_CATALOG:
	case COMMAND_OBJECT:
		return COMMAND_VERSION_OBJECTS;
	case COMMAND_REHASH:
		return COMMAND_VERSION_COPIES;
	default:
		return COMMAND_VERSION_FIRST;
	}
}

static bool takes_mask(enum command_op op)
{
	return op == COMMAND_CREATE || op == COMMAND_MKDIR ||
	       op == COMMAND_MKNOD || op == COMMAND_MAKE_UNNAMED;
}

/* A feature that was added to an existing op needs a newer format, so that a
 * node which does not know it stops. */
uint8_t command_version(const struct command *command)
{
	const uint32_t moves = COMMAND_COLLAPSE | COMMAND_INSERT;

	if ((command->op == COMMAND_RENAME &&
	     (command->flags & COMMAND_WHITEOUT)) ||
	    (command->op == COMMAND_FALLOCATE && (command->flags & moves)))
		return COMMAND_VERSION_ACL;
	if (command->op == COMMAND_BATCH &&
	    (command->flags & COMMAND_HOLD_REMOTE))
		return COMMAND_VERSION_REMOTE;
	if (command->op == COMMAND_OBJECT &&
	    command->flags == COMMAND_OBJECT_SCRUBBED)
		return COMMAND_VERSION_COPIES;
	if (command->op == COMMAND_CATALOG &&
	    command->flags > CATALOG_OPS_FIRST)
		return COMMAND_VERSION_COPIES;
	if (command->op == COMMAND_SET_QUOTA &&
	    (command->flags & COMMAND_QUOTA_KEEP))
		return COMMAND_VERSION_QUOTA_KEEP;
	if (command->linux_locks)
		return COMMAND_VERSION_LINUX_LOCKS;
	if (command->depth_limited)
		return RENAME_VERSION_LIMITED;
	if (command->op == COMMAND_ACCESSED &&
	    command_has_read_times(command->data))
		return COMMAND_VERSION_READ_TIMES;
	if (command->masked && command->op != COMMAND_MAKE_UNNAMED)
		return COMMAND_VERSION_ACL;
	return version_of(command->op);
}

/* Has the op such a format? */
static bool may_have_version(enum command_op op, uint8_t version)
{
	if (version == version_of(op))
		return true;
	switch (op) {
	case COMMAND_CATALOG:
		return version == COMMAND_VERSION_COPIES;
	case COMMAND_ACCESSED:
		return version == COMMAND_VERSION_READ_TIMES;
	case COMMAND_RENAME:
		return version == RENAME_VERSION_LIMITED ||
		       version == COMMAND_VERSION_ACL;
	case COMMAND_FALLOCATE:
		return version == COMMAND_VERSION_ACL;
	case COMMAND_BATCH:
		return version == COMMAND_VERSION_REMOTE;
	case COMMAND_SET_QUOTA:
		return version == COMMAND_VERSION_QUOTA_KEEP;
	case COMMAND_LOCK:
		return version == COMMAND_VERSION_LINUX_LOCKS;
	case COMMAND_OBJECT:
		return version == COMMAND_VERSION_COPIES;
	default:
		return version == COMMAND_VERSION_ACL && takes_mask(op);
	}
}

bool command_has_seq(enum command_op op)
{
	const struct shape *shape = shape_of(op);

	return shape && (shape->fields & F_SEQ);
}

bool command_has_session(enum command_op op)
{
	const struct shape *shape = shape_of(op);

	return shape && (shape->fields & F_SESSION);
}

bool command_opens_session(enum command_op op)
{
	return op == COMMAND_OPEN_SESSION || op == COMMAND_OPEN_KEEPER;
}

bool command_user_is_in(const struct command_user *user, uint32_t gid)
{
	struct reader r;

	if (user->gid == gid)
		return true;
	reader_init(&r, user->groups.data, user->groups.bytes);
	while (reader_left(&r) >= sizeof(gid))
		if (reader_u32le(&r) == gid)
			return true;
	return false;
}

uint64_t command_content_bytes(const struct command *command)
{
	uint64_t bytes = command->data.bytes;

	for (uint32_t i = 0; i < command->piece_count; i++)
		bytes += command->pieces[i].bytes;
	return bytes;
}

void command_source_write(struct writer *w, const struct command_source *source)
{
	writer_u32le(w, source->at);
	writer_u32le(w, source->bytes);
	writer_u32le(w, source->chunk_offset);
	writer_u64le(w, source->chunk);
}

struct command_source command_source_read(struct reader *r)
{
	struct command_source source;

	source.at = reader_u32le(r);
	source.bytes = reader_u32le(r);
	source.chunk_offset = reader_u32le(r);
	source.chunk = reader_u64le(r);
	return source;
}

/* ---- checking -------------------------------------------------------- */

enum rfs_err command_check_name(struct bytes name)
{
	if (name.bytes == 0)
		return RFS_ERR_INVALID;
	if (name.bytes > INODE_NAME_MAX)
		return RFS_ERR_NAMETOOLONG;
	if (name.data[0] == '.' &&
	    (name.bytes == 1 || (name.bytes == 2 && name.data[1] == '.')))
		return RFS_ERR_INVALID;
	if (memchr(name.data, '/', name.bytes) ||
	    memchr(name.data, 0, name.bytes))
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

static enum rfs_err check_identity(const struct command *command,
				   const struct shape *shape)
{
	if (((shape->fields & F_SESSION) != 0) != (command->session != 0))
		return RFS_ERR_INVALID;
	if (((shape->fields & F_SEQ) != 0) != (command->seq != 0))
		return RFS_ERR_INVALID;
	if (command->acked_below > command->seq)
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

static enum rfs_err check_user(const struct command *command,
			       const struct shape *shape)
{
	const struct command_user *user = &command->user;

	if (user->uid == 0)
		return user->gid || user->writes || user->groups.bytes
			       ? RFS_ERR_INVALID
			       : RFS_ERR_OK;
	return (shape->fields & F_SEQ) && user->groups.bytes % 4 == 0 &&
			       user->groups.bytes <= 4 * COMMAND_GROUPS_MAX
		       ? RFS_ERR_OK
		       : RFS_ERR_INVALID;
}

static enum rfs_err check_xattr(const struct command *command)
{
	struct bytes name = command->name;

	if (name.bytes > INODE_XATTR_NAME_MAX ||
	    command->data.bytes > INODE_XATTR_VALUE_MAX)
		return RFS_ERR_RANGE;
	if (name.bytes == 0 || memchr(name.data, 0, name.bytes))
		return RFS_ERR_INVALID;
	if ((command->flags & COMMAND_XCREATE) &&
	    (command->flags & COMMAND_XREPLACE))
		return RFS_ERR_INVALID;
	if (command->op == COMMAND_SET_ACL &&
	    (command->flags & COMMAND_ACL_REMOVE) &&
	    (command->flags != COMMAND_ACL_REMOVE || command->data.bytes))
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

static enum rfs_err check_symlink(struct bytes target)
{
	if (target.bytes == 0)
		return RFS_ERR_INVALID;
	if (target.bytes > INODE_SYMLINK_MAX)
		return RFS_ERR_NAMETOOLONG;
	if (memchr(target.data, 0, target.bytes))
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

/* Permission bits alone, or with the type the op makes anyway. */
static enum rfs_err check_mode(const struct command *command)
{
	uint32_t type = command->mode & INODE_TYPE_MASK;

	if ((command->mode & ~(INODE_TYPE_MASK | INODE_PERM_MASK)) ||
	    (command->masked & (command->mode | ~MASKED_MAX)))
		return RFS_ERR_INVALID;
	switch (command->op) {
	case COMMAND_CREATE:
	case COMMAND_PUT:
	case COMMAND_MAKE_UNNAMED:
		return type == 0 || type == INODE_TYPE_REGULAR ?
			       RFS_ERR_OK :
			       RFS_ERR_INVALID;
	case COMMAND_MKDIR:
		return type == 0 || type == INODE_TYPE_DIR ? RFS_ERR_OK :
							     RFS_ERR_INVALID;
	case COMMAND_MKNOD:
		return type == INODE_TYPE_REGULAR || type == INODE_TYPE_CHAR ||
				       type == INODE_TYPE_BLOCK ||
				       type == INODE_TYPE_FIFO ||
				       type == INODE_TYPE_SOCKET ?
			       RFS_ERR_OK :
			       RFS_ERR_INVALID;
	default:
		return RFS_ERR_OK;
	}
}

static bool piece_is_sound(const struct command *command, uint32_t index)
{
	const struct command_piece *piece = &command->pieces[index];

	if (piece->chunk == 0 || piece->bytes == 0 ||
	    piece->bytes > COMMAND_CHUNK_MAX_BYTES)
		return false;
	for (uint32_t i = 0; i < index; i++)
		if (command->pieces[i].chunk == piece->chunk)
			return false;
	return true;
}

static enum rfs_err check_content(const struct command *command)
{
	if (command->data.bytes > COMMAND_INLINE_MAX_BYTES ||
	    command->piece_count > COMMAND_PIECES_MAX ||
	    (command->data.bytes && command->piece_count))
		return RFS_ERR_INVALID;
	for (uint32_t i = 0; i < command->piece_count; i++)
		if (!piece_is_sound(command, i))
			return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

/* No sum of these overflows once each is within INODE_SIZE_MAX. */
static enum rfs_err check_range(const struct command *command)
{
	uint64_t bytes = command->length;

	if (command->op == COMMAND_WRITE || command->op == COMMAND_WRITE_SET)
		bytes = command_content_bytes(command);
	if (command->offset > INODE_SIZE_MAX || bytes > INODE_SIZE_MAX ||
	    command->offset + bytes > INODE_SIZE_MAX)
		return RFS_ERR_FBIG;
	if ((command->op == COMMAND_FALLOCATE || command->op == COMMAND_COPY) &&
	    bytes == 0)
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

static enum rfs_err check_copy(const struct command *command)
{
	if (command->target == 0)
		return RFS_ERR_INVALID;
	if (command->size_bytes > INODE_SIZE_MAX)
		return RFS_ERR_FBIG;
	return check_range(command);
}

static enum rfs_err check_compact(const struct command *command)
{
	const size_t image_bytes = command->sources.bytes;
	uint64_t end = 0, bytes = 0;
	struct reader r;

	if (command->target == 0 || command->offset >= INODE_SIZE_MAX ||
	    command->piece_count > 1 || image_bytes == 0 ||
	    image_bytes > (size_t)COMMAND_SOURCES_MAX * COMMAND_SOURCE_BYTES ||
	    image_bytes + command->data.bytes > COMMAND_INLINE_MAX_BYTES)
		return RFS_ERR_INVALID;
	reader_init(&r, command->sources.data, image_bytes);
	while (reader_left(&r) > 0) {
		const struct command_source source = command_source_read(&r);

		if (r.bad || source.bytes == 0 || source.at < end)
			return RFS_ERR_INVALID;
		end = (uint64_t)source.at + source.bytes;
		bytes += source.bytes;
	}
	if (end > COMMAND_CHUNK_MAX_BYTES ||
	    bytes != command_content_bytes(command))
		return RFS_ERR_INVALID;
	return check_content(command);
}

static enum rfs_err check_accessed(struct bytes inodes)
{
	const size_t each = command_accessed_bytes(inodes);

	return inodes.bytes > 0 && inodes.bytes % each == 0 &&
			       inodes.bytes <= COMMAND_ACCESSED_MAX * each
		       ? RFS_ERR_OK
		       : RFS_ERR_INVALID;
}

enum rfs_err command_check_runs(struct bytes runs)
{
	uint64_t left = COMMAND_NUMBERS_MAX;
	struct reader r;

	if (runs.bytes % COMMAND_RUN_BYTES != 0 ||
	    runs.bytes / COMMAND_RUN_BYTES > COMMAND_RUNS_MAX)
		return RFS_ERR_INVALID;
	reader_init(&r, runs.data, runs.bytes);
	while (reader_left(&r) > 0) {
		const uint64_t first = reader_u64le(&r);
		const uint64_t last = reader_u64le(&r);

		if (first == 0 || first > last || last - first >= left ||
		    last > INT64_MAX)
			return RFS_ERR_INVALID;
		left -= last - first + 1;
	}
	return RFS_ERR_OK;
}

static enum rfs_err check_fallocate(const struct command *command)
{
	switch (command->flags) {
	case COMMAND_COLLAPSE:
	case COMMAND_INSERT:
	case 0:
	case COMMAND_KEEP_SIZE:
	case COMMAND_KEEP_SIZE | COMMAND_PUNCH:
	case COMMAND_ZERO:
	case COMMAND_ZERO | COMMAND_KEEP_SIZE:
		return check_range(command);
	default:
		return RFS_ERR_INVALID;
	}
}

static enum rfs_err check_setattr(const struct command *command)
{
	uint32_t mask = command->set_mask;

	if ((mask & COMMAND_SET_SIZE) && command->size_bytes > INODE_SIZE_MAX)
		return RFS_ERR_FBIG;
	if ((mask & COMMAND_SET_ATIME) && (mask & COMMAND_SET_ATIME_NOW))
		return RFS_ERR_INVALID;
	if ((mask & COMMAND_SET_MTIME) && (mask & COMMAND_SET_MTIME_NOW))
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

static enum rfs_err check_invitation(const struct command *command)
{
	const size_t bytes = command->data.bytes;
	const size_t rights_max = command->name.bytes ? COMMAND_RIGHTS_MAX : 0;
	bool sound = command->name.bytes <= COMMAND_CLIENT_NAME_MAX;

	if (command->op == COMMAND_INVITE ||
	    command->op == COMMAND_INVITE_EVICTING)
		sound &= command->lease_ns > 0 && bytes >= COMMAND_KEY_BYTES &&
			 bytes <= COMMAND_KEY_BYTES + rights_max;
	if (command->op == COMMAND_REDEEM)
		sound &= bytes == 2 * (size_t)COMMAND_KEY_BYTES;
	return sound ? RFS_ERR_OK : RFS_ERR_INVALID;
}

/* What is left to say about each op once names and modes are sound. */
static enum rfs_err check_op(const struct command *command)
{
	enum rfs_err err;

	switch (command->op) {
	case COMMAND_OPEN_SESSION:
	case COMMAND_OPEN_KEEPER:
		return command->name.bytes <= COMMAND_LABEL_MAX &&
				       command->lease_ns > 0 ?
			       RFS_ERR_OK :
			       RFS_ERR_INVALID;
	case COMMAND_GRANT:
		return command->length >= 1 &&
				       command->length <= COMMAND_GRANT_MAX ?
			       RFS_ERR_OK :
			       RFS_ERR_INVALID;
	case COMMAND_SYMLINK:
		return check_symlink(command->data);
	case COMMAND_SHIFT_TIME:
		return filetime_is_shift((int64_t)command->offset)
			       ? RFS_ERR_OK
			       : RFS_ERR_INVALID;
	case COMMAND_STEER_TIME:
		return filetime_order_decode(command->data,
					     &(struct filetime_order){0});
	case COMMAND_SECRET:
		return command->data.bytes == COMMAND_SECRET_BYTES
			       ? RFS_ERR_OK
			       : RFS_ERR_INVALID;
	case COMMAND_HOLD_UNUSED:
	case COMMAND_HOLD_NUMBERS:
		return command->length >= 1 &&
				       command->length <= COMMAND_NUMBERS_MAX
			       ? RFS_ERR_OK
			       : RFS_ERR_INVALID;
	case COMMAND_REHASH:
		return command->data.bytes == 2 * (size_t)COMMAND_HASH_BYTES
			       ? RFS_ERR_OK
			       : RFS_ERR_INVALID;
	case COMMAND_CATALOG:
	case COMMAND_OBJECT:
	case COMMAND_BATCH:
		return command->data.bytes <= COMMAND_INLINE_MAX_BYTES
			       ? RFS_ERR_OK
			       : RFS_ERR_INVALID;
	case COMMAND_RENAME:
		return (command->flags & COMMAND_EXCHANGE) &&
				       command->flags != COMMAND_EXCHANGE
			       ? RFS_ERR_INVALID
			       : command_check_name(command->target_name);
	case COMMAND_SETATTR:
		return check_setattr(command);
	case COMMAND_SETXATTR:
	case COMMAND_REMOVEXATTR:
	case COMMAND_SET_ACL:
		return check_xattr(command);
	case COMMAND_FALLOCATE:
		return check_fallocate(command);
	case COMMAND_COPY:
		return check_copy(command);
	case COMMAND_LEASE:
	case COMMAND_LEASE_RETURN:
		return command_check_runs(command->data);
	case COMMAND_ACCESSED:
		return check_accessed(command->data);
	case COMMAND_COMPACT:
		return check_compact(command);
	case COMMAND_INVITE:
	case COMMAND_REDEEM:
	case COMMAND_REVOKE:
	case COMMAND_INVITE_EVICTING:
		return check_invitation(command);
	case COMMAND_WRITE_SET:
		err = check_setattr(command);
		if (err)
			return err;
		/* fall through */
	case COMMAND_WRITE:
	case COMMAND_PUT:
		err = check_content(command);
		return err ? err : check_range(command);
	default:
		return RFS_ERR_OK;
	}
}

/* Does name mean a name in a directory here? */
static bool names_an_entry(const struct command *command)
{
	return command->op >= COMMAND_CREATE &&
	       command->op != COMMAND_OPEN_KEEPER &&
	       command->op != COMMAND_SETXATTR &&
	       command->op != COMMAND_REMOVEXATTR &&
	       command->op != COMMAND_SET_ACL &&
	       command->op != COMMAND_INVITE_EVICTING &&
	       command->op != COMMAND_INVITE && command->op != COMMAND_REVOKE;
}

enum rfs_err command_check(const struct command *command)
{
	const struct shape *shape = shape_of(command->op);
	enum rfs_err err;

	if (!shape)
		return RFS_ERR_INVALID;
	err = check_identity(command, shape);
	if (err)
		return err;
	err = check_user(command, shape);
	if (err)
		return err;
	if ((shape->fields & F_FLAGS) && (command->flags & ~shape->flags))
		return RFS_ERR_INVALID;
	if ((shape->fields & F_TIMES) && (command->set_mask & ~shape->set_mask))
		return RFS_ERR_INVALID;
	if ((shape->fields & F_INO) && command->ino == 0)
		return RFS_ERR_INVALID;
	if ((shape->fields & F_NAME) && names_an_entry(command)) {
		err = command_check_name(command->name);
		if (err)
			return err;
	}
	if (shape->fields & F_MODE) {
		err = check_mode(command);
		if (err)
			return err;
	}
	return check_op(command);
}

/* ---- encoding -------------------------------------------------------- */

static void write_short(struct writer *w, struct bytes view)
{
	writer_u16le(w, (uint16_t)view.bytes);
	writer_put(w, view.data, view.bytes);
}

static void write_long(struct writer *w, struct bytes view)
{
	writer_u32le(w, (uint32_t)view.bytes);
	writer_put(w, view.data, view.bytes);
}

static void write_content(struct writer *w, const struct command *command)
{
	if (command->data.bytes) {
		writer_u8(w, CONTENT_INLINE);
		writer_put(w, command->sha256, COMMAND_HASH_BYTES);
		write_long(w, command->data);
		return;
	}
	if (command->piece_count == 0) {
		writer_u8(w, CONTENT_EMPTY);
		return;
	}
	writer_u8(w, CONTENT_PIECES);
	writer_u16le(w, (uint16_t)command->piece_count);
	for (uint32_t i = 0; i < command->piece_count; i++) {
		const struct command_piece *piece = &command->pieces[i];

		writer_u64le(w, piece->chunk);
		writer_u32le(w, piece->bytes);
		writer_put(w, piece->sha256, COMMAND_HASH_BYTES);
	}
}

static void write_fields(struct writer *w, const struct command *command,
			 uint32_t fields)
{
	if (fields & F_INO)
		writer_u64le(w, command->ino);
	if (fields & F_NAME)
		write_short(w, command->name);
	if (fields & F_TARGET)
		writer_u64le(w, command->target);
	if (fields & F_TARGET_NAME)
		write_short(w, command->target_name);
	if (fields & F_FLAGS)
		writer_u32le(w, command->flags);
	if (fields & F_MODE)
		writer_u32le(w, command->mode |
					command->masked << MASKED_SHIFT);
	if (fields & F_OWNER) {
		writer_u32le(w, command->uid);
		writer_u32le(w, command->gid);
	}
	if (fields & F_RDEV)
		writer_u64le(w, command->rdev);
	if (fields & F_TIMES) {
		writer_u32le(w, command->set_mask);
		writer_u64le(w, (uint64_t)command->atime_ns);
		writer_u64le(w, (uint64_t)command->mtime_ns);
	}
	if (fields & F_SIZE)
		writer_u64le(w, command->size_bytes);
	if (fields & F_OFFSET)
		writer_u64le(w, command->offset);
	if (fields & F_LENGTH)
		writer_u64le(w, command->length);
	if (fields & F_BASE)
		writer_u64le(w, command->base_version);
	if (fields & F_DATA)
		write_long(w, command->data);
	if (fields & F_CONTENT)
		write_content(w, command);
	if (fields & F_LEASE)
		writer_u64le(w, (uint64_t)command->lease_ns);
	if (fields & F_NODE)
		writer_u32le(w, command->node);
	if (fields & F_SOURCES)
		write_short(w, command->sources);
}

static void write_user(struct writer *w, const struct command_user *user)
{
	writer_u8(w, COMMAND_VERSION_USER);
	writer_u32le(w, user->uid);
	writer_u32le(w, user->gid);
	writer_u8(w, user->writes ? USER_WRITES : 0);
	write_short(w, user->groups);
}

enum rfs_err command_encode(const struct command *command, void *image,
			    size_t size, size_t *bytes)
{
	const struct shape *shape = shape_of(command->op);
	struct writer w;

	CHECK(shape != NULL);
	CHECK(!command->depth_limited || command->op == COMMAND_RENAME);
	CHECK(!command->masked || takes_mask(command->op));
	CHECK(command->op != COMMAND_RENAME || command->depth_limited ||
	      !(command->flags & COMMAND_WHITEOUT));
	writer_init(&w, image, size);
	if (command->prunes)
		writer_u8(&w, COMMAND_VERSION_PRUNES);
	if (command->user.uid != 0)
		write_user(&w, &command->user);
	writer_u8(&w, command_version(command));
	writer_u8(&w, (uint8_t)command->op);
	writer_u64le(&w, command->session);
	writer_u64le(&w, command->seq);
	writer_u64le(&w, command->acked_below);
	write_fields(&w, command, shape->fields);
	if (w.bad)
		return RFS_ERR_FULL;
	*bytes = writer_bytes(&w);
	return RFS_ERR_OK;
}

/* ---- decoding -------------------------------------------------------- */

static struct bytes read_view(struct reader *r, size_t bytes)
{
	const uint8_t *at = reader_take(r, bytes);

	return (struct bytes){ at, at ? bytes : 0 };
}

static void read_hash(struct reader *r, uint8_t hash[COMMAND_HASH_BYTES])
{
	const uint8_t *at = reader_take(r, COMMAND_HASH_BYTES);

	if (at)
		memcpy(hash, at, COMMAND_HASH_BYTES);
}

static void read_pieces(struct reader *r, struct command *command)
{
	uint32_t count = reader_u16le(r);

	if (count == 0 || count > COMMAND_PIECES_MAX) {
		r->bad = true;
		return;
	}
	command->piece_count = count;
	for (uint32_t i = 0; i < count; i++) {
		struct command_piece *piece = &command->pieces[i];

		piece->chunk = reader_u64le(r);
		piece->bytes = reader_u32le(r);
		read_hash(r, piece->sha256);
	}
}

static void read_content(struct reader *r, struct command *command)
{
	switch (reader_u8(r)) {
	case CONTENT_EMPTY:
		return;
	case CONTENT_INLINE:
		read_hash(r, command->sha256);
		command->data = read_view(r, reader_u32le(r));
		if (command->data.bytes == 0)
			r->bad = true;
		return;
	case CONTENT_PIECES:
		read_pieces(r, command);
		return;
	default:
		r->bad = true;
	}
}

static void read_fields(struct reader *r, struct command *command,
			uint32_t fields)
{
	if (fields & F_INO)
		command->ino = reader_u64le(r);
	if (fields & F_NAME)
		command->name = read_view(r, reader_u16le(r));
	if (fields & F_TARGET)
		command->target = reader_u64le(r);
	if (fields & F_TARGET_NAME)
		command->target_name = read_view(r, reader_u16le(r));
	if (fields & F_FLAGS)
		command->flags = reader_u32le(r);
	if (fields & F_MODE)
		command->mode = reader_u32le(r);
	if (fields & F_OWNER) {
		command->uid = reader_u32le(r);
		command->gid = reader_u32le(r);
	}
	if (fields & F_RDEV)
		command->rdev = reader_u64le(r);
	if (fields & F_TIMES) {
		command->set_mask = reader_u32le(r);
		command->atime_ns = (int64_t)reader_u64le(r);
		command->mtime_ns = (int64_t)reader_u64le(r);
	}
	if (fields & F_SIZE)
		command->size_bytes = reader_u64le(r);
	if (fields & F_OFFSET)
		command->offset = reader_u64le(r);
	if (fields & F_LENGTH)
		command->length = reader_u64le(r);
	if (fields & F_BASE)
		command->base_version = reader_u64le(r);
	if (fields & F_DATA)
		command->data = read_view(r, reader_u32le(r));
	if (fields & F_CONTENT)
		read_content(r, command);
	if (fields & F_LEASE)
		command->lease_ns = (int64_t)reader_u64le(r);
	if (fields & F_NODE)
		command->node = reader_u32le(r);
	if (fields & F_SOURCES)
		command->sources = read_view(r, reader_u16le(r));
}

/* Everything but the pieces, which are only read up to piece_count. */
static void command_clear(struct command *command)
{
	memset(command, 0, offsetof(struct command, pieces));
}

static void split_mode(struct command *command)
{
	command->masked = command->mode >> MASKED_SHIFT;
	command->mode &= (1u << MASKED_SHIFT) - 1;
}

static void read_user(struct reader *r, struct command_user *user)
{
	user->uid = reader_u32le(r);
	user->gid = reader_u32le(r);
	uint8_t bits = reader_u8(r);

	user->writes = bits & USER_WRITES;
	user->groups = read_view(r, reader_u16le(r));
	/* One command has one image. */
	if (user->uid == 0 || (bits & ~USER_WRITES))
		r->bad = true;
}

enum rfs_err command_decode(const void *image, size_t bytes,
			    struct command *command)
{
	const struct shape *shape;
	struct reader r;
	uint8_t version;

	command_clear(command);
	reader_init(&r, image, bytes);
	version = reader_u8(&r);
	command->prunes = version == COMMAND_VERSION_PRUNES;
	if (command->prunes)
		version = reader_u8(&r);
	if (version == COMMAND_VERSION_USER) {
		read_user(&r, &command->user);
		version = reader_u8(&r);
	}
	if (!r.bad && version > COMMAND_VERSION)
		return RFS_ERR_VERSION;
	command->op = (enum command_op)reader_u8(&r);
	shape = shape_of(command->op);
	if (!shape || !may_have_version(command->op, version)) {
		command->op = COMMAND_NOOP;
		return RFS_ERR_INVALID;
	}
	command->depth_limited = command->op == COMMAND_RENAME &&
				 version >= RENAME_VERSION_LIMITED;
	command->linux_locks = command->op == COMMAND_LOCK &&
			       version >= COMMAND_VERSION_LINUX_LOCKS;
	command->session = reader_u64le(&r);
	command->seq = reader_u64le(&r);
	command->acked_below = reader_u64le(&r);
	read_fields(&r, command, shape->fields);
	if (version >= COMMAND_VERSION_ACL && takes_mask(command->op))
		split_mode(command);
	/* One command has one image. */
	if (r.bad || reader_left(&r) != 0 || command_version(command) != version)
		return RFS_ERR_INVALID;
	return command_check(command);
}

uint8_t command_format(struct bytes image)
{
	struct command_user user;
	struct reader r;

	reader_init(&r, image.data, image.bytes);
	const uint8_t outer = reader_u8(&r);
	uint8_t inner = outer == COMMAND_VERSION_PRUNES ? reader_u8(&r) : outer;

	if (inner == COMMAND_VERSION_USER) {
		read_user(&r, &user);
		inner = reader_u8(&r);
	}
	return inner > outer ? inner : outer;
}
