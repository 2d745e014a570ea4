/* Describes a command of the log in one line, for `raftfs log`. */
#include "client/cli/admin/log_format.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "common/clone_list.h"
#include "common/check.h"
#include "common/filetime.h"
#include "common/units.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/objects/commands.h"

struct words {
	char *at;
	size_t left;
};

static void __attribute__((format(printf, 2, 3))) say(struct words *words,
						      const char *format, ...)
{
	va_list arguments;
	int bytes;

	va_start(arguments, format);
	bytes = vsnprintf(words->at, words->left, format, arguments);
	va_end(arguments);
	CHECK(bytes >= 0 && (size_t)bytes < words->left);
	words->at += bytes;
	words->left -= (size_t)bytes;
}

static void say_name(struct words *words, struct bytes name)
{
	say(words, "\"");
	for (size_t i = 0; i < name.bytes; i++) {
		uint8_t byte = ((const uint8_t *)name.data)[i];

		if (byte == '"' || byte == '\\')
			say(words, "\\%c", byte);
		else if (byte < 0x20 || byte > 0x7e)
			say(words, "\\x%02x", byte);
		else
			say(words, "%c", byte);
	}
	say(words, "\"");
}

/* 'create "a" in 1' */
static void say_place(struct words *words, const struct command *command)
{
	say(words, "%s ", command_name(command));
	say_name(words, command->name);
	say(words, " in %" PRIu64, command->ino);
}

static void say_made(struct words *words, const struct command *command)
{
	say_place(words, command);
	if (command->op == COMMAND_SYMLINK) {
		/* A target may be longer than all other words together. */
		say(words, ", target of %zu bytes", command->data.bytes);
	} else {
		say(words, ", mode %04o", command->mode & 07777u);
	}
	say(words, ", owner %u:%u", command->uid, command->gid);
	if (command->op == COMMAND_PUT)
		say(words, ", %" PRIu64 " bytes",
		    command_content_bytes(command));
}

static void say_rename(struct words *words, const struct command *command)
{
	say_place(words, command);
	say(words, command->flags & COMMAND_EXCHANGE ? " <-> " : " -> ");
	say_name(words, command->target_name);
	say(words, " in %" PRIu64, command->target);
	if (command->flags & COMMAND_WHITEOUT)
		say(words, ", leaving a whiteout");
}

static void say_attributes(struct words *words, const struct command *command)
{
	uint32_t mask = command->set_mask;

	say(words, "setattr %" PRIu64 ":", command->ino);
	if (mask & COMMAND_SET_MODE)
		say(words, " mode %04o", command->mode & 07777u);
	if (mask & COMMAND_SET_UID)
		say(words, " uid %u", command->uid);
	if (mask & COMMAND_SET_GID)
		say(words, " gid %u", command->gid);
	if (mask & COMMAND_SET_SIZE)
		say(words, " size %" PRIu64, command->size_bytes);
	if (mask & (COMMAND_SET_ATIME | COMMAND_SET_ATIME_NOW))
		say(words, " atime");
	if (mask & (COMMAND_SET_MTIME | COMMAND_SET_MTIME_NOW))
		say(words, " mtime");
}

static void say_write(struct words *words, const struct command *command)
{
	say(words, "write %" PRIu64 ": %" PRIu64 " bytes", command->ino,
	    command_content_bytes(command));
	if (command->flags & COMMAND_APPEND)
		say(words, " at the end");
	else if (command->ranges.bytes > 0)
		say(words, " in %zu ranges",
		    command->ranges.bytes / COMMAND_RANGE_BYTES);
	else
		say(words, " at %" PRIu64, command->offset);
}

static void say_write_set(struct words *words, const struct command *command)
{
	say_write(words, command);
	say(words, "; ");
	say_attributes(words, command);
}

static void say_session(struct words *words, const struct command *command)
{
	char lease[24];

	say(words, "%s ", command_name(command));
	say_name(words, command->name);
	say(words, " on node %u, lease %s", command->node,
	    units_format_duration(command->lease_ns, lease, sizeof(lease)));
}

static void say_quota(struct words *words, const struct command *command)
{
	const struct command_limits limits = command_limits(command);

	say(words, "%s quota of %s %" PRIu64,
	    command->flags & COMMAND_QUOTA_CLEAR ? "clear" : "set",
	    command->flags & COMMAND_QUOTA_USER ? "uid" : "directory",
	    command->target);
	if (command->flags & COMMAND_QUOTA_KEEP_BYTES)
		say(words, ": bytes as before, %" PRIu64 " files",
		    limits.files_max);
	else if (command->flags & COMMAND_QUOTA_KEEP_FILES)
		say(words, ": %" PRIu64 " bytes, files as before",
		    limits.bytes_max);
	else if (!(command->flags & COMMAND_QUOTA_CLEAR))
		say(words, ": %" PRIu64 " bytes, %" PRIu64 " files",
		    limits.bytes_max, limits.files_max);
}

static void say_steering(struct words *words, const struct command *command)
{
	struct filetime_order order;

	if (filetime_order_decode(command->data, &order) != RFS_ERR_OK)
		say(words, "steer cluster time");
	else if (filetime_order_jumps(&order))
		say(words, "%s cluster time to the stamp %+.3f s",
		    order.slew_ppb != order.cruise_ppb ? "set" : "step",
		    (double)order.amount_ns / 1e9);
	else if (order.move == FILETIME_BEND && order.amount_ns == 0 &&
		 order.slew_ppb != order.cruise_ppb)
		say(words, "follow the hosts' clocks again");
	else
		say(words,
		    "slew cluster time by %+.3f ppm for %.0f s, then %+.3f ppm",
		    order.slew_ppb / 1e3, (double)order.amount_ns / 1e9,
		    order.cruise_ppb / 1e3);
}

static void say_op(struct words *words, const struct command *command)
{
	say(words, "%s", command_name(command));
}

static void say_dating(struct words *words, const struct command *command)
{
	(void)command;
	say(words, "date snapshots and the window by cluster time");
}

static void say_shift(struct words *words, const struct command *command)
{
	say(words, "move cluster time to the stamp %+.3f s",
	    (double)command_time_shift_ns(command) / 1e9);
}

static void say_secret(struct words *words, const struct command *command)
{
	(void)command;
	say(words, "make the secret that signs tickets");
}

static void say_expiry(struct words *words, const struct command *command)
{
	say(words, "%s", command_name(command));
	if (command->target != 0)
		say(words, " %" PRIu64, command->target);
}

static void say_settle(struct words *words, const struct command *command)
{
	say(words, "settle orphans up to entry %" PRIu64,
	    command_log_index(command));
}

static void say_grant(struct words *words, const struct command *command)
{
	say(words, "grant %" PRIu64 " chunk ids to node %u", command->length,
	    command->node);
}

static void say_link(struct words *words, const struct command *command)
{
	say_place(words, command);
	say(words, " to %" PRIu64, command->target);
}

static void say_xattr(struct words *words, const struct command *command)
{
	say(words, "%s ",
	    command->flags & COMMAND_ACL_REMOVE ? "remove-acl"
						: command_name(command));
	say_name(words, command->name);
	say(words, " of %" PRIu64, command->ino);
	if (command->op != COMMAND_REMOVEXATTR &&
	    !(command->flags & COMMAND_ACL_REMOVE))
		say(words, ", %zu bytes", command->data.bytes);
}

static void say_inode(struct words *words, const struct command *command)
{
	say(words, "%s %" PRIu64, command_name(command), command->ino);
}

static void say_hold(struct words *words, const struct command *command)
{
	say(words, "hold directory %" PRIu64 "%s", command->ino,
	    command_reach(command).levels > 0 ? " and others around it" : "");
}

static void say_hold_numbers(struct words *words, const struct command *command)
{
	say(words, "%" PRIu64 " inode numbers for hold %" PRIu64,
	    command->length, command->target);
}

static void say_reserve(struct words *words, const struct command *command)
{
	say(words, "room in the quota %s %" PRIu64 " for hold %" PRIu64,
	    command->flags & COMMAND_QUOTA_USER ? "of user" : "from entry",
	    command_need(command).quota, command->target);
}

static void say_batch(struct words *words, const struct command *command)
{
	say(words, "%zu bytes of changes under hold %" PRIu64 "%s%s",
	    command->data.bytes, command->target,
	    command->flags & COMMAND_HOLD_END ? ", which ends" : "",
	    command_creates_held(command) ? ", which gains a new file" : "");
}

static void say_turn(struct words *words, const struct command *command)
{
	say(words, "hold %" PRIu64 " %s", command->target,
	    command->flags & COMMAND_HOLD_SHOWS ? "lets others read"
						: "is exclusive again");
}

static void say_recall(struct words *words, const struct command *command)
{
	say(words, "%s", command_name(command));
	if (command->target != 0)
		say(words, " of inode %" PRIu64, command->target);
}

static void say_lease(struct words *words, const struct command *command)
{
	say(words, "%s, %zu ranges of %s%s", command_name(command),
	    command->data.bytes / COMMAND_RUN_BYTES,
	    command->flags & COMMAND_HOLD_FILES ? "delegated files" : "inodes",
	    command->flags & COMMAND_HOLD_END ? "; it ends" : "");
}

static void say_hold_file(struct words *words, const struct command *command)
{
	say(words, "hold-file %" PRIu64, command->ino);
}

static void say_own(struct words *words, const struct command *command)
{
	say(words, "own %" PRIu64 ", %s by ", command->ino,
	    command->target != 0 ? "confirmed" : "taken");
	say_name(words, command->name);
}

static void say_break(struct words *words, const struct command *command)
{
	say(words, "break the leases that were recalled up to entry %" PRIu64,
	    command_log_index(command));
}

static void say_unnamed(struct words *words, const struct command *command)
{
	say(words, "%s for %" PRIu64 ", mode %04o, owner %u:%u",
	    command_name(command), command->ino, command->mode & 07777u,
	    command->uid, command->gid);
}

static void say_copy(struct words *words, const struct command *command)
{
	say(words,
	    "%s %" PRIu64 " bytes at %" PRIu64 " of %" PRIu64 " to %" PRIu64
	    " at %" PRIu64,
	    command_name(command), command->length,
	    command_source_offset(command), command->target, command->ino,
	    command->offset);
}

static void say_snapshot(struct words *words, const struct command *command)
{
	say(words, "%s ", command_name(command));
	say_name(words, command->name);
}

static void say_undo_point(struct words *words, const struct command *command)
{
	say(words, "%s for %.10g s", command_name(command),
	    (double)command->lease_ns / 1e9);
}

static void say_window(struct words *words, const struct command *command)
{
	say(words, "%s %.10g s, step %.10g s", command_name(command),
	    (double)command_window(command).window_ns / 1e9,
	    (double)command_window(command).step_ns / 1e9);
}

static void say_compact(struct words *words, const struct command *command)
{
	say(words, "%s map %" PRIu64 ": %" PRIu64 " bytes from %" PRIu64,
	    command_name(command), command->target,
	    command_content_bytes(command), command->offset);
}

static void say_accessed(struct words *words, const struct command *command)
{
	say(words, "%s: %zu inodes", command_name(command),
	    command->data.bytes / command_accessed_bytes(command->data));
}

static void say_clone(struct words *words, const struct command *command)
{
	struct clone_list_item item;
	size_t count = 0;
	struct reader r;

	reader_init(&r, command->data.data, command->data.bytes);
	while (clone_list_next(&r, &item))
		count++;
	say(words, "%s: %zu names", command_name(command), count);
}

static void say_keep_alive(struct words *words, const struct command *command)
{
	say(words, "%s: %zu sessions", command_name(command),
	    command->data.bytes / COMMAND_KEEPALIVE_BYTES);
}

static void say_fallocate(struct words *words, const struct command *command)
{
	say(words, "%s %" PRIu64 ": %" PRIu64 " bytes at %" PRIu64,
	    command->flags & COMMAND_PUNCH	? "punch"
	    : command->flags & COMMAND_ZERO	? "zero"
	    : command->flags & COMMAND_COLLAPSE ? "collapse"
	    : command->flags & COMMAND_INSERT	? "insert"
						: command_name(command),
	    command->ino, command->length, command->offset);
}

static void say_invitation(struct words *words, const struct command *command)
{
	say(words, "%s ", command_name(command));
	if (command->name.bytes > 0) {
		say(words, "client ");
		say_name(words, command->name);
	} else {
		say(words, command->op != COMMAND_REVOKE
				   ? "a node"
				   : "the unused tokens for nodes");
	}
}

static void say_redeem(struct words *words, const struct command *command)
{
	if (command->node != 0)
		say(words, "redeem a token for node id %u", command->node);
	else
		say(words, "redeem the token of a client");
}

static void say_catalog(struct words *words, const struct command *command)
{
	static const char *const orders[] = {
		"?",	 "on",	 "off", "returned", "empty", "scan",   "fork",
		"adopt", "home", "pin", "horizon",  "thin",  "release"};
	const uint32_t order = command->flags;

	say(words, "object store: %s",
	    orders[order <= CATALOG_OP_RELEASE ? order : 0]);
	if (command->node != 0)
		say(words, ", node %u", command->node);
}

static void say_rehash(struct words *words, const struct command *command)
{
	say(words, "chunk %016" PRIx64, command->target);
}

static void say_object(struct words *words, const struct command *command)
{
	static const char *const orders[] = {
		"?",	   "begins",  "stored",	      "abandoned",
		"damaged", "deleted", "pass reported"};
	const uint32_t order = command->flags;

	if (order == OBJECT_OP_BEGIN)
		say(words, object_begin_of(command).covers ? "checkpoint "
							   : "object ");
	else if (order == OBJECT_OP_SCRUBBED)
		say(words, "scrub of the store: ");
	else
		say(words, "object %" PRIu64 " ", command->target);
	say(words, "%s", orders[order <= OBJECT_OP_SCRUBBED ? order : 0]);
	if (order == OBJECT_OP_STORE)
		say(words, ": %" PRIu64 " bytes, %zu chunks",
		    object_store_of(command).bytes,
		    command->data.bytes / CATALOG_ENTRY_BYTES);
}

typedef void say_fn(struct words *words, const struct command *command);

/* log_format_test fails for a command that has no row. */
static say_fn *const phrases[] = {
	[COMMAND_NOOP] = say_op,
	[COMMAND_REAP] = say_op,
	[COMMAND_RENEW_SESSION] = say_op,
	[COMMAND_CLOSE_SESSION] = say_op,
	[COMMAND_END_SESSION] = say_op,
	[COMMAND_END_OVERDUE] = say_op,
	[COMMAND_ADOPT_BOUNDS] = say_op,
	[COMMAND_DATE_MOMENTS] = say_dating,
	[COMMAND_KEEP_QUOTAS] = say_op,
	[COMMAND_SHIFT_TIME] = say_shift,
	[COMMAND_STEER_TIME] = say_steering,
	[COMMAND_SECRET] = say_secret,
	[COMMAND_CATALOG] = say_catalog,
	[COMMAND_OBJECT] = say_object,
	[COMMAND_REHASH] = say_rehash,
	[COMMAND_INVITE] = say_invitation,
	[COMMAND_INVITE_EVICTING] = say_invitation,
	[COMMAND_REDEEM] = say_redeem,
	[COMMAND_REVOKE] = say_invitation,
	[COMMAND_SET_QUOTA] = say_quota,
	[COMMAND_OPEN_SESSION] = say_session,
	[COMMAND_OPEN_KEEPER] = say_session,
	[COMMAND_EXPIRE_SESSIONS] = say_expiry,
	[COMMAND_EXPIRE_KEEPING] = say_expiry,
	[COMMAND_EXPIRE_CLAIMING] = say_expiry,
	[COMMAND_EXPIRE_GRANT] = say_expiry,
	[COMMAND_NOTES] = say_expiry,
	[COMMAND_CALL_SESSIONS] = say_expiry,
	[COMMAND_FENCE] = say_expiry,
	[COMMAND_KEEP_ALIVE] = say_keep_alive,
	[COMMAND_SETTLE] = say_settle,
	[COMMAND_GRANT] = say_grant,
	[COMMAND_CREATE] = say_made,
	[COMMAND_MKDIR] = say_made,
	[COMMAND_MKNOD] = say_made,
	[COMMAND_SYMLINK] = say_made,
	[COMMAND_PUT] = say_made,
	[COMMAND_LINK] = say_link,
	[COMMAND_UNLINK] = say_place,
	[COMMAND_RMDIR] = say_place,
	[COMMAND_RENAME] = say_rename,
	[COMMAND_SETATTR] = say_attributes,
	[COMMAND_WRITE] = say_write,
	[COMMAND_WRITE_SET] = say_write_set,
	[COMMAND_WRITE_RANGES] = say_write,
	[COMMAND_SETXATTR] = say_xattr,
	[COMMAND_REMOVEXATTR] = say_xattr,
	[COMMAND_SET_ACL] = say_xattr,
	[COMMAND_OPEN] = say_inode,
	[COMMAND_RELEASE] = say_inode,
	[COMMAND_LOCK] = say_inode,
	[COMMAND_LOCK_BORROW] = say_inode,
	[COMMAND_LOCK_RETURN] = say_inode,
	[COMMAND_LOCK_RESET] = say_inode,
	[COMMAND_LOCK_RECLAIM] = say_inode,
	[COMMAND_LOCK_SHARE] = say_inode,
	[COMMAND_LOCK_PROGRAM] = say_inode,
	[COMMAND_UNLOCK_PROGRAMS] = say_op,
	[COMMAND_HOLD] = say_hold,
	[COMMAND_ADMIT_REMOVALS] = say_recall,
	[COMMAND_AWAIT_HOLDER] = say_recall,
	[COMMAND_RESERVE] = say_reserve,
	[COMMAND_HOLD_NUMBERS] = say_hold_numbers,
	[COMMAND_BATCH] = say_batch,
	[COMMAND_HOLD_RECALL] = say_recall,
	[COMMAND_RECALL_TO_READ] = say_recall,
	[COMMAND_HOLD_TURN] = say_turn,
	[COMMAND_HOLD_EMPTY] = say_op,
	[COMMAND_LEASE] = say_lease,
	[COMMAND_LEASE_RETURN] = say_lease,
	[COMMAND_OWN] = say_own,
	[COMMAND_HOLD_FILE] = say_hold_file,
	[COMMAND_LEASE_BREAK] = say_break,
	[COMMAND_MAKE_UNNAMED] = say_unnamed,
	[COMMAND_COPY] = say_copy,
	[COMMAND_HOLD_UNUSED] = say_hold_numbers,
	[COMMAND_SNAPSHOT] = say_snapshot,
	[COMMAND_UNDO_POINT] = say_undo_point,
	[COMMAND_REMOVE_SNAPSHOT] = say_snapshot,
	[COMMAND_SET_WINDOW] = say_window,
	[COMMAND_DEFAULT_WINDOW] = say_window,
	[COMMAND_FORGET] = say_op,
	[COMMAND_THIN_WINDOW] = say_op,
	[COMMAND_LIMITED_WINDOW] = say_window,
	[COMMAND_SHORTEN_WINDOW] = say_op,
	[COMMAND_PIN_WINDOW] = say_op,
	[COMMAND_COMPACT] = say_compact,
	[COMMAND_RELOCATE] = say_compact,
	[COMMAND_CLONE] = say_clone,
	[COMMAND_ACCESSED] = say_accessed,
	[COMMAND_FALLOCATE] = say_fallocate,
};

const char *log_format_command(const struct command *command,
			       char text[LOG_FORMAT_BYTES])
{
	const size_t index = command->op;
	struct words words = {text, LOG_FORMAT_BYTES};

	text[0] = '\0';
	if (index < sizeof(phrases) / sizeof(phrases[0]) &&
	    phrases[index] != NULL)
		phrases[index](&words, command);
	return text;
}
