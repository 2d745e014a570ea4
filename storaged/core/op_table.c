/* The table of log commands. `make tidy` fails for an op without a row. */
#include "storaged/core/op_table.h"

#define F_ONCE	(F_SESSION | F_SEQ)
#define F_ENTRY (F_ONCE | F_INO | F_NAME)
#define F_MAKE	(F_ENTRY | F_OWNER | F_TIMES)
#define F_ORDER (F_TARGET | F_FLAGS | F_OFFSET | F_LENGTH | F_DATA)

/* In CATALOG and OBJECT, these bits of `flags` select the operation on the
 * object store. */
#define ORDER_FLAGS 0xfu
#define SET_TIMES   (COMMAND_SET_ATIME | COMMAND_SET_MTIME)

/* clang-format off */
static const struct op_row rows[] = {
	[COMMAND_NOOP] = {
		.name = "noop",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_SLICES, COMMAND_VERSION_ROLES,
			COMMAND_VERSION_GUARDS, COMMAND_VERSION_DEFAULT_WINDOW,
			COMMAND_VERSION_PINS, COMMAND_VERSION_READERS},
	},
	[COMMAND_REAP] = {
		.name = "reap",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_TREES,
	},
	[COMMAND_OPEN_SESSION] = {
		.name = "open-session",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_NOTES},
		.traits = OP_OPENS_SESSION | OP_NOTED,
		.fields = F_LEASE | F_NODE | F_NAME,
	},
	[COMMAND_RENEW_SESSION] = {
		.name = "renew-session",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_NOTES},
		.traits = OP_NOTED,
		.fields = F_SESSION,
	},
	[COMMAND_CLOSE_SESSION] = {
		.name = "close-session",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_FIRST,
		.fields = F_SESSION,
	},
	[COMMAND_EXPIRE_SESSIONS] = {
		.name = "expire-sessions",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_FIRST,
		.fields = F_TARGET,
	},
	[COMMAND_GRANT] = {
		.name = "grant",
		.op_class = OP_CLASS_STORAGE,
		.since = COMMAND_VERSION_FIRST,
		.fields = F_NODE | F_LENGTH,
	},
	[COMMAND_EXPIRE_GRANT] = {
		.name = "expire-grant",
		.op_class = OP_CLASS_STORAGE,
		.since = COMMAND_VERSION_FIRST,
		.fields = F_TARGET,
	},
	[COMMAND_CREATE] = {
		.name = "create",
		.op_class = OP_CLASS_NAME,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_ACL},
		.traits = OP_ADDS_RECORDS | OP_FILE_NAME | OP_MAKES_NAMED | OP_MASKED |
			OP_BATCHED | OP_REMOTE_BATCHED,
		.fields = F_MAKE | F_MODE | F_FLAGS,
		.flags = COMMAND_EXCL | COMMAND_PIN,
		.set_mask = SET_TIMES,
	},
	[COMMAND_MKDIR] = {
		.name = "mkdir",
		.op_class = OP_CLASS_NAME,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_ACL},
		.traits = OP_ADDS_RECORDS | OP_FILE_NAME | OP_MAKES_NAMED | OP_MASKED |
			OP_BATCHED | OP_REMOTE_BATCHED,
		.fields = F_MAKE | F_MODE,
		.set_mask = SET_TIMES,
	},
	[COMMAND_MKNOD] = {
		.name = "mknod",
		.op_class = OP_CLASS_NAME,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_ACL},
		.traits = OP_ADDS_RECORDS | OP_FILE_NAME | OP_MAKES_NAMED | OP_MASKED |
			OP_BATCHED | OP_REMOTE_BATCHED,
		.fields = F_MAKE | F_MODE | F_RDEV,
		.set_mask = SET_TIMES,
	},
	[COMMAND_SYMLINK] = {
		.name = "symlink",
		.op_class = OP_CLASS_NAME,
		.since = COMMAND_VERSION_FIRST,
		.traits = OP_ADDS_RECORDS | OP_FILE_NAME | OP_MAKES_NAMED | OP_BATCHED |
			OP_REMOTE_BATCHED,
		.fields = F_MAKE | F_DATA,
		.set_mask = SET_TIMES,
	},
	[COMMAND_LINK] = {
		.name = "link",
		.op_class = OP_CLASS_NAME,
		.since = COMMAND_VERSION_FIRST,
		.traits = OP_ADDS_RECORDS | OP_FILE_NAME | OP_BATCHED | OP_REMOTE_BATCHED,
		.fields = F_ENTRY | F_TARGET,
	},
	[COMMAND_UNLINK] = {
		.name = "unlink",
		.op_class = OP_CLASS_NAME,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_STICKY},
		.traits = OP_FILE_NAME | OP_REMOVES_NAME | OP_BATCHED |
			OP_REMOTE_BATCHED,
		.fields = F_ENTRY,
	},
	[COMMAND_RMDIR] = {
		.name = "rmdir",
		.op_class = OP_CLASS_NAME,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_STICKY},
		.traits = OP_FILE_NAME | OP_REMOVES_NAME | OP_BATCHED |
			OP_REMOTE_BATCHED,
		.fields = F_ENTRY,
	},
	[COMMAND_RENAME] = {
		.name = "rename",
		.op_class = OP_CLASS_NAME,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_DEPTH, COMMAND_VERSION_ACL,
			COMMAND_VERSION_STICKY},
		.traits = OP_FILE_NAME | OP_REMOVES_NAME | OP_BATCHED |
			OP_REMOTE_BATCHED,
		.fields = F_ENTRY | F_TARGET | F_TARGET_NAME | F_FLAGS,
		.flags = COMMAND_NOREPLACE | COMMAND_EXCHANGE |
			COMMAND_WHITEOUT,
	},
	[COMMAND_SETATTR] = {
		.name = "setattr",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_FIRST,
		.traits = OP_BATCHED | OP_REMOTE_BATCHED,
		.fields = F_ONCE | F_INO | F_FLAGS | F_MODE | F_OWNER |
			F_TIMES | F_SIZE,
		.flags = COMMAND_KILLPRIV,
		.set_mask = COMMAND_SET_ALL,
	},
	[COMMAND_WRITE] = {
		.name = "write",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_OVERDRAFT, COMMAND_VERSION_SLICES,
			COMMAND_VERSION_MAPPED},
		.traits = OP_WRITES | OP_NAMES_CHUNKS | OP_BATCHED |
			OP_REMOTE_BATCHED,
		.fields = F_ONCE | F_INO | F_FLAGS | F_OFFSET | F_BASE |
			F_CONTENT,
		.flags = COMMAND_APPEND | COMMAND_KILLPRIV | COMMAND_OVERDRAFT |
			COMMAND_IF_ALONE | COMMAND_LOST,
	},
	[COMMAND_SETXATTR] = {
		.name = "setxattr",
		.op_class = OP_CLASS_XATTR,
		.since = COMMAND_VERSION_FIRST,
		.traits = OP_ADDS_RECORDS | OP_BATCHED | OP_REMOTE_BATCHED,
		.fields = F_ENTRY | F_FLAGS | F_DATA,
		.flags = COMMAND_XCREATE | COMMAND_XREPLACE,
	},
	[COMMAND_REMOVEXATTR] = {
		.name = "removexattr",
		.op_class = OP_CLASS_XATTR,
		.since = COMMAND_VERSION_FIRST,
		.traits = OP_BATCHED | OP_REMOTE_BATCHED,
		.fields = F_ENTRY,
	},
	[COMMAND_OPEN] = {
		.name = "open",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_NOTES},
		.traits = OP_NOTED,
		.fields = F_ONCE | F_INO,
	},
	[COMMAND_RELEASE] = {
		.name = "release",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_FIRST,
		.fields = F_ONCE | F_INO,
	},
	[COMMAND_FALLOCATE] = {
		.name = "fallocate",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_FIRST,
		.later = {COMMAND_VERSION_ACL},
		.fields = F_ONCE | F_INO | F_FLAGS | F_OFFSET | F_LENGTH,
		.flags = COMMAND_KEEP_SIZE | COMMAND_PUNCH | COMMAND_ZERO |
			COMMAND_COLLAPSE | COMMAND_INSERT,
	},
	[COMMAND_PUT] = {
		.name = "put",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_FIRST,
		.traits = OP_ADDS_RECORDS | OP_FILE_NAME | OP_NAMES_CHUNKS,
		.fields = F_MAKE | F_MODE | F_FLAGS | F_CONTENT,
		.flags = COMMAND_EXCL,
		.set_mask = SET_TIMES | COMMAND_SET_MODE,
	},
	[COMMAND_SETTLE] = {
		.name = "settle",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_KEEPERS,
		.fields = F_SESSION | F_TARGET,
	},
	[COMMAND_OPEN_KEEPER] = {
		.name = "open-keeper",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_KEEPERS,
		.later = {COMMAND_VERSION_NOTES},
		.traits = OP_OPENS_SESSION | OP_NOTED,
		.fields = F_LEASE | F_NODE | F_NAME,
	},
	[COMMAND_SET_QUOTA] = {
		.name = "set-quota",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_QUOTA,
		.later = {COMMAND_VERSION_QUOTA_KEEP},
		.fields = F_TARGET | F_FLAGS | F_SIZE | F_LENGTH,
		.flags = COMMAND_QUOTA_USER | COMMAND_QUOTA_CLEAR |
			COMMAND_QUOTA_KEEP,
	},
	[COMMAND_END_SESSION] = {
		.name = "end-session",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_QUOTA,
		.fields = F_SESSION,
	},
	[COMMAND_END_OVERDUE] = {
		.name = "end-overdue",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_QUOTA,
	},
	[COMMAND_KEEP_ALIVE] = {
		.name = "keep-alive",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_KEEP_ALIVE,
		.fields = F_DATA,
	},
	[COMMAND_EXPIRE_KEEPING] = {
		.name = "expire-keeping",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_EXPIRED,
		.fields = F_TARGET,
	},
	[COMMAND_EXPIRE_CLAIMING] = {
		.name = "expire-claiming",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_CLAIMS,
		.fields = F_TARGET,
	},
	[COMMAND_SECRET] = {
		.name = "secret",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_SECRET,
		.fields = F_DATA,
	},
	[COMMAND_SHIFT_TIME] = {
		.name = "shift-time",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_FILETIME,
		.fields = F_TARGET | F_FLAGS | F_OFFSET,
		.flags = COMMAND_STEP_BACK,
	},
	[COMMAND_STEER_TIME] = {
		.name = "steer-time",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_STEER,
		.later = {COMMAND_VERSION_TURN},
		.fields = F_TARGET | F_DATA,
	},
	[COMMAND_WRITE_SET] = {
		.name = "write-set",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_WRITE_SET,
		.later = {COMMAND_VERSION_OVERDRAFT},
		.traits = OP_WRITES | OP_NAMES_CHUNKS | OP_BATCHED |
			OP_REMOTE_BATCHED,
		.fields = F_ONCE | F_INO | F_FLAGS | F_MODE | F_OWNER |
			F_TIMES | F_OFFSET | F_CONTENT,
		.flags = COMMAND_KILLPRIV | COMMAND_OVERDRAFT,
		.set_mask = COMMAND_SET_ALL & ~COMMAND_SET_SIZE,
	},
	[COMMAND_WRITE_RANGES] = {
		.name = "write-ranges",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_RANGES,
		.later = {COMMAND_VERSION_OVERDRAFT, COMMAND_VERSION_SLICES,
			COMMAND_VERSION_TIMES, COMMAND_VERSION_MAPPED},
		.traits = OP_WRITES | OP_NAMES_CHUNKS,
		.fields = F_ONCE | F_INO | F_FLAGS | F_TIMES | F_OFFSET |
			F_CONTENT | F_RANGES,
		.flags = COMMAND_APPEND | COMMAND_KILLPRIV | COMMAND_OVERDRAFT |
			COMMAND_IF_ALONE,
		.set_mask = COMMAND_SET_MTIME,
	},
	[COMMAND_LOCK] = {
		.name = "lock",
		.op_class = OP_CLASS_LOCK,
		.since = COMMAND_VERSION_LOCKS,
		.later = {COMMAND_VERSION_LINUX_LOCKS, COMMAND_VERSION_NOTES,
			COMMAND_VERSION_SHOWN_LOCKS},
		.traits = OP_NOTED,
		.fields = F_ONCE | F_INO | F_FLAGS | F_DATA,
		.flags = COMMAND_LOCK_RELEASE | COMMAND_LOCK_CANCEL |
			COMMAND_LOCK_WAIT,
	},
	[COMMAND_LOCK_BORROW] = {
		.name = "borrow-locks",
		.op_class = OP_CLASS_LOCK,
		.since = COMMAND_VERSION_LOCKS,
		.later = {COMMAND_VERSION_NOTES},
		.traits = OP_NOTED,
		.fields = F_ONCE | F_INO,
	},
	[COMMAND_LOCK_RETURN] = {
		.name = "return-locks",
		.op_class = OP_CLASS_LOCK,
		.since = COMMAND_VERSION_LOCKS,
		.later = {COMMAND_VERSION_NOTES},
		.traits = OP_NOTED,
		.fields = F_ONCE | F_INO | F_DATA,
	},
	[COMMAND_LOCK_RESET] = {
		.name = "reset-locks",
		.op_class = OP_CLASS_LOCK,
		.since = COMMAND_VERSION_LINUX_LOCKS,
		.later = {COMMAND_VERSION_NOTES},
		.traits = OP_NOTED,
		.fields = F_ONCE | F_INO | F_FLAGS | F_DATA,
		.flags = COMMAND_LOCK_BORROWS,
	},
	[COMMAND_LOCK_RECLAIM] = {
		.name = "reclaim-locks",
		.op_class = OP_CLASS_LOCK,
		.since = COMMAND_VERSION_CLAIMS,
		.fields = F_SESSION | F_INO | F_TARGET | F_FLAGS | F_DATA,
		.flags = COMMAND_LOCK_UNTOUCHED,
	},
	[COMMAND_LOCK_SHARE] = {
		.name = "share-locks",
		.op_class = OP_CLASS_LOCK,
		.since = COMMAND_VERSION_SHARES,
		.traits = OP_NOTED,
		.fields = F_ONCE | F_INO,
	},
	[COMMAND_LOCK_PROGRAM] = {
		.name = "lock-program",
		.op_class = OP_CLASS_LOCK,
		.since = COMMAND_VERSION_SHARES,
		.traits = OP_REPLIES_VALUE,
		.fields = F_ONCE | F_INO | F_TARGET | F_FLAGS,
		.flags = COMMAND_PROGRAM_RUNS | COMMAND_PROGRAM_WRITES |
			COMMAND_PROGRAM_BREAKS,
	},
	[COMMAND_UNLOCK_PROGRAMS] = {
		.name = "unlock-programs",
		.op_class = OP_CLASS_LOCK,
		.since = COMMAND_VERSION_SHARES,
		.fields = F_ONCE | F_DATA,
	},
	[COMMAND_HOLD] = {
		.name = "hold",
		.op_class = OP_CLASS_DELEGATION,
		.since = COMMAND_VERSION_HOLDS,
		.traits = OP_REPLIES_VALUE,
		.fields = F_ONCE | F_INO | F_TARGET | F_OFFSET,
	},
	[COMMAND_HOLD_NUMBERS] = {
		.name = "hold-numbers",
		.op_class = OP_CLASS_DELEGATION,
		.since = COMMAND_VERSION_HOLDS,
		.traits = OP_REPLIES_VALUE,
		.fields = F_ONCE | F_TARGET | F_LENGTH,
	},
	[COMMAND_BATCH] = {
		.name = "batch",
		.op_class = OP_CLASS_DELEGATION,
		.since = COMMAND_VERSION_HOLDS,
		.later = {COMMAND_VERSION_REMOTE, COMMAND_VERSION_LAPSES,
			COMMAND_VERSION_TREES, COMMAND_VERSION_WALKS,
			COMMAND_VERSION_OVERDRAFT, COMMAND_VERSION_STORED,
			COMMAND_VERSION_SHARING},
		.traits = OP_NAMES_CHUNKS,
		.fields = F_ONCE | F_TARGET | F_FLAGS | F_OFFSET | F_DATA,
		.flags = COMMAND_HOLD_END | COMMAND_HOLD_REMOTE |
			COMMAND_HOLD_LATE | COMMAND_HOLD_XATTRS |
			COMMAND_OVERDRAFT | COMMAND_HOLD_STORED |
			COMMAND_HOLD_CREATES,
	},
	[COMMAND_HOLD_RECALL] = {
		.name = "recall-hold",
		.op_class = OP_CLASS_DELEGATION,
		.since = COMMAND_VERSION_HOLDS,
		.fields = F_TARGET,
	},
	[COMMAND_RECALL_TO_READ] = {
		.name = "recall-to-read",
		.op_class = OP_CLASS_DELEGATION,
		.since = COMMAND_VERSION_SHARING,
		.fields = F_TARGET,
	},
	[COMMAND_HOLD_TURN] = {
		.name = "hold-turn",
		.op_class = OP_CLASS_DELEGATION,
		.since = COMMAND_VERSION_SHARING,
		.fields = F_ONCE | F_TARGET | F_FLAGS,
		.flags = COMMAND_HOLD_SHOWS,
	},
	[COMMAND_HOLD_EMPTY] = {
		.name = "hold-empty",
		.op_class = OP_CLASS_DELEGATION,
		.since = COMMAND_VERSION_SHARING,
		.fields = F_ONCE | F_FLAGS,
		.flags = COMMAND_HOLD_GUARDS,
	},
	[COMMAND_LEASE] = {
		.name = "lease",
		.op_class = OP_CLASS_LEASE,
		.since = COMMAND_VERSION_LEASES,
		.later = {COMMAND_VERSION_YIELDS},
		.fields = F_ONCE | F_DATA,
	},
	[COMMAND_LEASE_RETURN] = {
		.name = "return-lease",
		.op_class = OP_CLASS_LEASE,
		.since = COMMAND_VERSION_LEASES,
		.later = {COMMAND_VERSION_RANGES},
		.fields = F_ONCE | F_FLAGS | F_DATA,
		.flags = COMMAND_HOLD_END | COMMAND_HOLD_FILES,
	},
	[COMMAND_HOLD_FILE] = {
		.name = "hold-file",
		.op_class = OP_CLASS_LEASE,
		.since = COMMAND_VERSION_RANGES,
		.fields = F_ONCE | F_INO,
	},
	[COMMAND_LEASE_BREAK] = {
		.name = "break-lease",
		.op_class = OP_CLASS_LEASE,
		.since = COMMAND_VERSION_LEASES,
		.fields = F_OFFSET,
	},
	[COMMAND_ADMIT_REMOVALS] = {
		.name = "admit-removals",
		.op_class = OP_CLASS_DELEGATION,
		.since = COMMAND_VERSION_GUARDS,
	},
	[COMMAND_AWAIT_HOLDER] = {
		.name = "await-holder",
		.op_class = OP_CLASS_DELEGATION,
		.since = COMMAND_VERSION_READERS,
		.fields = F_SESSION | F_TARGET,
	},
	[COMMAND_RESERVE] = {
		.name = "reserve",
		.op_class = OP_CLASS_DELEGATION,
		.since = COMMAND_VERSION_RESERVE,
		.traits = OP_REPLIES_VALUE,
		.fields = F_ONCE | F_TARGET | F_FLAGS | F_SIZE | F_OFFSET |
			F_LENGTH,
		.flags = COMMAND_QUOTA_USER,
	},
	[COMMAND_SET_ACL] = {
		.name = "set-acl",
		.op_class = OP_CLASS_XATTR,
		.since = COMMAND_VERSION_ACL,
		.traits = OP_BATCHED | OP_REMOTE_BATCHED,
		.fields = F_ENTRY | F_FLAGS | F_DATA,
		.flags = COMMAND_XCREATE | COMMAND_XREPLACE |
			COMMAND_ACL_REMOVE | COMMAND_ACL_DROP_SGID,
	},
	[COMMAND_MAKE_UNNAMED] = {
		.name = "make-unnamed",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_ACL,
		.traits = OP_ADDS_RECORDS | OP_MASKED,
		.fields = F_ONCE | F_INO | F_FLAGS | F_MODE | F_OWNER | F_TIMES,
		.flags = COMMAND_EXCL,
		.set_mask = SET_TIMES,
	},
	[COMMAND_COPY] = {
		.name = "copy",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_ACL,
		.traits = OP_ADDS_RECORDS,
		.fields = F_ONCE | F_INO | F_TARGET | F_FLAGS | F_SIZE |
			F_OFFSET | F_LENGTH,
		.flags = COMMAND_KILLPRIV,
	},
	[COMMAND_CLONE] = {
		.name = "clone",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_CLONE,
		.traits = OP_ADDS_RECORDS | OP_REPLIES_VALUE,
		.fields = F_ONCE | F_DATA,
	},
	[COMMAND_ACCESSED] = {
		.name = "accessed",
		.op_class = OP_CLASS_INODE,
		.since = COMMAND_VERSION_ACL,
		.later = {COMMAND_VERSION_READ_TIMES},
		.fields = F_ONCE | F_DATA,
	},
	[COMMAND_HOLD_UNUSED] = {
		.name = "hold-unused",
		.op_class = OP_CLASS_DELEGATION,
		.since = COMMAND_VERSION_REMOTE,
		.traits = OP_REPLIES_VALUE,
		.fields = F_ONCE | F_TARGET | F_LENGTH,
	},
	[COMMAND_SNAPSHOT] = {
		.name = "snapshot",
		.op_class = OP_CLASS_HISTORY,
		.since = COMMAND_VERSION_HISTORY,
		.traits = OP_FILE_NAME,
		.fields = F_ONCE | F_NAME | F_OFFSET,
	},
	[COMMAND_REMOVE_SNAPSHOT] = {
		.name = "remove-snapshot",
		.op_class = OP_CLASS_HISTORY,
		.since = COMMAND_VERSION_HISTORY,
		.traits = OP_FILE_NAME,
		.fields = F_ONCE | F_NAME,
	},
	[COMMAND_SET_WINDOW] = {
		.name = "set-window",
		.op_class = OP_CLASS_HISTORY,
		.since = COMMAND_VERSION_HISTORY,
		.fields = F_ONCE | F_OFFSET | F_LENGTH,
	},
	[COMMAND_DEFAULT_WINDOW] = {
		.name = "default-window",
		.op_class = OP_CLASS_HISTORY,
		.since = COMMAND_VERSION_DEFAULT_WINDOW,
		.fields = F_ONCE | F_OFFSET | F_LENGTH,
	},
	[COMMAND_FORGET] = {
		.name = "forget",
		.op_class = OP_CLASS_HISTORY,
		.since = COMMAND_VERSION_DEFAULT_WINDOW,
		.fields = F_ONCE,
	},
	[COMMAND_THIN_WINDOW] = {
		.name = "thin-window",
		.op_class = OP_CLASS_HISTORY,
		.since = COMMAND_VERSION_DEFAULT_WINDOW,
		.fields = F_OFFSET | F_DATA,
	},
	[COMMAND_LIMITED_WINDOW] = {
		.name = "limited-window",
		.op_class = OP_CLASS_HISTORY,
		.since = COMMAND_VERSION_PINS,
		.fields = F_ONCE | F_SIZE | F_OFFSET | F_LENGTH,
	},
	[COMMAND_SHORTEN_WINDOW] = {
		.name = "shorten-window",
		.op_class = OP_CLASS_HISTORY,
		.since = COMMAND_VERSION_PINS,
		.fields = F_TARGET | F_FLAGS | F_OFFSET | F_NODE,
		.flags = COMMAND_END_PINS,
	},
	[COMMAND_PIN_WINDOW] = {
		.name = "pin-window",
		.op_class = OP_CLASS_HISTORY,
		.since = COMMAND_VERSION_PINS,
		.fields = F_ONCE | F_TARGET | F_FLAGS,
		.flags = COMMAND_PIN_LATER,
	},
	[COMMAND_UNDO_POINT] = {
		.name = "undo-point",
		.op_class = OP_CLASS_HISTORY,
		.since = COMMAND_VERSION_UNDO,
		.traits = OP_REPLIES_VALUE,
		.fields = F_ONCE | F_TARGET | F_NAME | F_OFFSET | F_LEASE,
	},
	[COMMAND_COMPACT] = {
		.name = "compact",
		.op_class = OP_CLASS_STORAGE,
		.since = COMMAND_VERSION_COMPACT,
		.traits = OP_NAMES_CHUNKS,
		.fields = F_TARGET | F_OFFSET | F_CONTENT | F_SOURCES,
	},
	[COMMAND_RELOCATE] = {
		.name = "relocate",
		.op_class = OP_CLASS_STORAGE,
		.since = COMMAND_VERSION_RELOCATE,
		.traits = OP_NAMES_CHUNKS,
		.fields = F_TARGET | F_SIZE | F_OFFSET | F_LENGTH | F_CONTENT |
			  F_SOURCES,
	},
	[COMMAND_ADOPT_BOUNDS] = {
		.name = "adopt-bounds",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_BOUNDS,
	},
	[COMMAND_DATE_MOMENTS] = {
		.name = "date-moments",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_DATED,
	},
	[COMMAND_KEEP_QUOTAS] = {
		.name = "keep-quotas",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_PAST_QUOTAS,
	},
	[COMMAND_INVITE] = {
		.name = "invite",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_INVITE,
		.fields = F_NAME | F_DATA | F_LEASE,
	},
	[COMMAND_REDEEM] = {
		.name = "redeem",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_INVITE,
		.fields = F_DATA | F_NODE,
	},
	[COMMAND_REVOKE] = {
		.name = "revoke",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_INVITE,
		.fields = F_NAME | F_TARGET,
	},
	[COMMAND_INVITE_EVICTING] = {
		.name = "invite-evicting",
		.op_class = OP_CLASS_CLUSTER,
		.since = COMMAND_VERSION_EVICTING,
		.fields = F_NAME | F_DATA | F_LEASE | F_TARGET,
	},
	[COMMAND_CATALOG] = {
		.name = "catalog",
		.op_class = OP_CLASS_STORAGE,
		.since = COMMAND_VERSION_OBJECTS,
		.later = {COMMAND_VERSION_COPIES},
		.fields = F_ORDER | F_NODE,
		.flags = ORDER_FLAGS,
	},
	[COMMAND_OBJECT] = {
		.name = "object",
		.op_class = OP_CLASS_STORAGE,
		.since = COMMAND_VERSION_OBJECTS,
		.later = {COMMAND_VERSION_COPIES},
		.fields = F_ORDER,
		.flags = ORDER_FLAGS,
	},
	[COMMAND_OWN] = {
		.name = "own",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_OWNERS,
		.traits = OP_REPLIES_VALUE,
		.fields = F_SESSION | F_INO | F_NAME | F_TARGET,
	},
	[COMMAND_NOTES] = {
		.name = "notes",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_NOTES,
		.fields = F_SESSION | F_TARGET | F_DATA,
	},
	[COMMAND_CALL_SESSIONS] = {
		.name = "call-sessions",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_NOTES,
		.fields = F_DATA,
	},
	[COMMAND_FENCE] = {
		.name = "fence",
		.op_class = OP_CLASS_SESSION,
		.since = COMMAND_VERSION_NOTES,
		.fields = F_TARGET | F_OFFSET,
	},
	[COMMAND_REHASH] = {
		.name = "rehash",
		.op_class = OP_CLASS_STORAGE,
		.since = COMMAND_VERSION_COPIES,
		.fields = F_TARGET | F_DATA,
	},
};

/* the fields that hold a struct command_reach */
#define F_REACH (F_SIZE | F_LENGTH)

static const struct hold_form hold_forms[] = {
	{70, "hold", COMMAND_VERSION_HOLDS, 0, 0},
	{74, "hold-leased", COMMAND_VERSION_LEASED, HOLD_LEASED, 0},
	{78, "hold-reserving", COMMAND_VERSION_RESERVE,
		HOLD_UP_TO(HOLD_RESERVING), 0},
	{166, "hold-lapsing", COMMAND_VERSION_LAPSES,
		HOLD_UP_TO(HOLD_LAPSING), 0},
	{200, "hold-tree", COMMAND_VERSION_TREES,
		HOLD_UP_TO(HOLD_TREE), F_REACH},
	{202, "hold-walk", COMMAND_VERSION_WALKS,
		HOLD_UP_TO(HOLD_WALK), F_REACH},
	{218, "hold-whole", COMMAND_VERSION_CLAIMS,
		HOLD_UP_TO(HOLD_WHOLE), F_REACH},
	{218, "hold-whole", COMMAND_VERSION_TIMES,
		HOLD_UP_TO(HOLD_TIMED), F_REACH},
	{219, "hold-guarding", COMMAND_VERSION_GUARDS,
		HOLD_UP_TO(HOLD_GUARDING), F_REACH},
	{0},
};
/* clang-format on */

const struct hold_form *op_hold_form(const struct command *command)
{
	if (command->op != COMMAND_HOLD)
		return NULL;
	for (const struct hold_form *form = hold_forms; form->name; form++)
		if (form->traits == command->hold_traits)
			return form;
	return NULL;
}

const struct hold_form *op_stored_hold_form(uint8_t number, uint8_t version)
{
	for (const struct hold_form *form = hold_forms; form->name; form++)
		if (form->number == number && form->version == version)
			return form;
	return NULL;
}

const struct op_row *op_row(enum command_op op)
{
	const size_t index = (uint32_t)op;

	return index < sizeof(rows) / sizeof(rows[0]) && rows[index].name
		       ? &rows[index]
		       : NULL;
}

enum op_class op_class(enum command_op op)
{
	const struct op_row *row = op_row(op);

	return row ? row->op_class : OP_CLASS_NONE;
}

bool op_has(enum command_op op, enum op_trait trait)
{
	const struct op_row *row = op_row(op);

	return row && (row->traits & trait);
}

uint8_t op_since(enum command_op op)
{
	const struct op_row *row = op_row(op);

	return row ? row->since : COMMAND_VERSION_FIRST;
}

bool op_has_version(enum command_op op, uint8_t version)
{
	const struct op_row *row = op_row(op);

	if (row == NULL || version == 0)
		return false;
	for (size_t i = 0; i < OP_LATER_MAX; i++)
		if (row->later[i] == version)
			return true;
	return row->since == version;
}
