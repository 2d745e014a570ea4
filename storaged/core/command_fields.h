/* Accessors for values that have no field of their own in struct command.
 *
 * Normally `offset`, `length` and `size_bytes` describe a file's content, and
 * `target` is the number of what an op acts on. Some ops keep other values in
 * these fields. Such values are set and read only here, or in
 * objects/commands.h. Which field holds which value is part of the log's
 * format.
 */
#ifndef RAFTFS_STORAGED_CORE_COMMAND_FIELDS_H
#define RAFTFS_STORAGED_CORE_COMMAND_FIELDS_H

#include "common/check.h"
#include "storaged/core/command.h"

static inline bool command_has_index_in_offset(enum command_op op)
{
	if (op == COMMAND_LEASE_BREAK || op == COMMAND_SNAPSHOT ||
	    op == COMMAND_UNDO_POINT)
		return true;
	CHECK(op == COMMAND_SETTLE || op == COMMAND_REVOKE ||
	      op == COMMAND_INVITE_EVICTING);
	return false;
}

/* Set the log index up to which the command acts. `op` must already be set, to
 * one of the six ops in command_has_index_in_offset(). */
static inline void command_set_log_index(struct command *command,
					 uint64_t index)
{
	if (command_has_index_in_offset(command->op))
		command->offset = index;
	else
		command->target = index;
}

static inline uint64_t command_log_index(const struct command *command)
{
	return command_has_index_in_offset(command->op) ? command->offset
							: command->target;
}

/* SHIFT_TIME, STEER_TIME: the epoch in which the clocks were measured. An epoch
 * is a period in which one node's clock defines the log's timestamps. */
static inline void command_set_time_epoch(struct command *command,
					  uint64_t epoch)
{
	command->target = epoch;
}

static inline uint64_t command_time_epoch(const struct command *command)
{
	return command->target;
}

/* SHIFT_TIME: the wanted offset from the log's timestamps to the time that
 * users see. */
static inline void command_set_time_shift_ns(struct command *command,
					     int64_t shift_ns)
{
	command->offset = (uint64_t)shift_ns;
}

static inline int64_t command_time_shift_ns(const struct command *command)
{
	return (int64_t)command->offset;
}

/* COPY: the offset in the file `target` at which the copy begins. */
static inline void command_set_source_offset(struct command *command,
					     uint64_t source_offset)
{
	command->size_bytes = source_offset;
}

static inline uint64_t command_source_offset(const struct command *command)
{
	return command->size_bytes;
}

/* RELOCATE: a snapshot may keep an old version of an extent, so there can be
 * many versions. The previous command may have stopped among the versions of
 * one extent. This command then continues there: for its first extent, it skips
 * the versions up to the time after_ns. */
static inline void command_set_after_ns(struct command *command,
					int64_t after_ns)
{
	command->size_bytes = (uint64_t)after_ns;
}

static inline int64_t command_after_ns(const struct command *command)
{
	return (int64_t)command->size_bytes;
}

static inline bool command_is_removal(enum command_op op)
{
	return op == COMMAND_UNLINK || op == COMMAND_RMDIR;
}

/* A HOLD with the trait HOLD_TREE adds a directory to a delegation, and may add
 * further directories. This struct limits which further directories it takes.
 */
struct command_reach {
	/* How far the command reaches: 0 for only the directory, 1 for its
	 * subtree, 2 for its parent's subtree, and so on. */
	uint32_t levels;
	/* The directory is taken only if it has at most this many names. A
	 * value below DELEGATIONS_DIR_MAX counts as that constant. */
	uint32_t names_max;
	/* Further directories are taken only from the subtree of this inode. */
	uint64_t root;
};

static inline void command_set_reach(struct command *command,
				     struct command_reach reach)
{
	command->length = (uint64_t)reach.names_max << 32 | reach.levels;
	command->size_bytes = reach.root;
}

static inline struct command_reach command_reach(const struct command *command)
{
	return (struct command_reach){(uint32_t)command->length,
				      (uint32_t)(command->length >> 32),
				      command->size_bytes};
}

/* HOLD: a position in the directory's listing. The command adds only the names
 * after that position to the delegation. */
static inline void command_set_cookie(struct command *command, uint64_t cookie)
{
	command->offset = cookie;
}

static inline uint64_t command_cookie(const struct command *command)
{
	return command->offset;
}

/* BATCH: the number of commands that earlier batches of the same delegation
 * have carried. */
static inline void command_set_parts_before(struct command *command,
					    uint64_t parts_before)
{
	command->offset = parts_before;
}

static inline uint64_t command_parts_before(const struct command *command)
{
	return command->offset;
}

/* Returns true for a BATCH that ends with a CREATE whose file joins the
 * delegation. */
static inline bool command_creates_held(const struct command *command)
{
	return command->op == COMMAND_BATCH &&
	       (command->flags & COMMAND_HOLD_CREATES);
}

/* The limits in a SET_QUOTA; 0 means no limit. */
struct command_limits {
	uint64_t bytes_max;
	uint64_t files_max;
};

static inline void command_set_limits(struct command *command,
				      struct command_limits limits)
{
	command->size_bytes = limits.bytes_max;
	command->length = limits.files_max;
}

static inline struct command_limits
command_limits(const struct command *command)
{
	return (struct command_limits){
		.bytes_max = command->size_bytes,
		.files_max = command->length,
	};
}

/* RESERVE: the bytes and files that a delegation wants to set aside in one
 * quota. */
struct command_need {
	/* The quota's number, or with COMMAND_QUOTA_USER a uid. */
	uint64_t quota;
	uint64_t bytes;
	uint64_t files;
};

static inline void command_set_need(struct command *command,
				    struct command_need need)
{
	command->offset = need.quota;
	command->size_bytes = need.bytes;
	command->length = need.files;
}

static inline struct command_need command_need(const struct command *command)
{
	return (struct command_need){
		.quota = command->offset,
		.bytes = command->size_bytes,
		.files = command->length,
	};
}

/* SET_WINDOW: for how long past states of the tree are kept (the window), and
 * the time between two kept states. */
struct command_window {
	int64_t window_ns; /* 0 turns the window off */
	int64_t step_ns;
	uint64_t limit_bytes; /* only LIMITED_WINDOW has it; 0 is no limit */
};

static inline bool command_sets_window(enum command_op op)
{
	return op == COMMAND_SET_WINDOW || op == COMMAND_DEFAULT_WINDOW ||
	       op == COMMAND_LIMITED_WINDOW;
}

static inline void command_set_window(struct command *command,
				      struct command_window window)
{
	command->length = (uint64_t)window.window_ns;
	command->offset = (uint64_t)window.step_ns;
	command->size_bytes = window.limit_bytes;
}

static inline struct command_window
command_window(const struct command *command)
{
	return (struct command_window){
		.window_ns = (int64_t)command->length,
		.step_ns = (int64_t)command->offset,
		.limit_bytes = command->op == COMMAND_LIMITED_WINDOW
				       ? command->size_bytes
				       : 0,
	};
}

/* FENCE: the timestamp of the session's last renewal, as the proposer has seen
 * it. The command fails if the session was renewed since. 0 turns that check
 * off. */
static inline int64_t command_contact_ts_ns(const struct command *command)
{
	return (int64_t)command->offset;
}

static inline void command_set_contact(struct command *command, int64_t ts_ns)
{
	command->offset = (uint64_t)ts_ns;
}

static inline bool command_closes_session(enum command_op op)
{
	return op == COMMAND_CLOSE_SESSION || op == COMMAND_END_SESSION;
}

#endif
