/* Applies a batch one part at a time, each part as an ordinary command. */
#include "storaged/core/batch.h"

#include "storaged/core/auth/acl.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/command_fields.h"
#include "storaged/core/op_table.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/guards.h"
#include "storaged/core/session/reservations.h"
#include "storaged/core/record/deferred.h"

bool batch_next(struct bytes data, size_t *at, struct batch_part *part)
{
	struct reader r;

	if (*at >= data.bytes)
		return false;
	reader_init(&r, data.data + *at, data.bytes - *at);
	uint32_t bytes = reader_u32le(&r);

	part->new_ino = reader_u64le(&r);
	part->ts_ns = (int64_t)reader_u64le(&r);
	part->image = (struct bytes){reader_take(&r, bytes), bytes};
	if (r.bad)
		return false;
	*at += BATCH_HEAD_BYTES + bytes;
	return true;
}

void batch_put(struct writer *w, const struct batch_part *part)
{
	writer_u32le(w, (uint32_t)part->image.bytes);
	writer_u64le(w, part->new_ino);
	writer_u64le(w, (uint64_t)part->ts_ns);
	writer_put(w, part->image.data, part->image.bytes);
}

/* A part may not have slices, because they would use the chunk ids of the
 * following parts. */
bool batch_takes(const struct command *command)
{
	return op_has(command->op, OP_BATCHED) &&
	       command->slice_hashes.bytes == 0 &&
	       !(command->flags & COMMAND_OVERDRAFT) &&
	       !(command->flags & COMMAND_PIN &&
		 command->op == COMMAND_CREATE) &&
	       !(command->flags & COMMAND_WHITEOUT &&
		 command->op == COMMAND_RENAME);
}

/* Returns true if a deleted inode with this number has left records that still
 * await removal. A new inode with the number would inherit those records, and
 * lose its own when they are removed. */
static bool has_remains(struct kv *kv, uint64_t ino)
{
	struct bytes value;

	return deferred_get(kv, DEFERRED_MAP, ino, &value) == RFS_ERR_OK ||
	       deferred_get(kv, DEFERRED_XATTRS, ino, &value) == RFS_ERR_OK;
}

static bool is_remote(const struct command *batch)
{
	return batch->flags & COMMAND_HOLD_REMOTE;
}

/* Returns true if the delegation has this inode number, and a new inode may
 * take it. */
static bool is_free(struct apply *a, uint64_t hold, uint64_t ino)
{
	struct inode inode;

	if (is_remote(a->command) && !delegations_is_unused(a->kv, hold, ino))
		return false;
	return ino != 0 && delegations_have(a->kv, hold, ino) &&
	       inode_load(a->kv, ino, &inode) == RFS_ERR_NOENT &&
	       !(a->meta.bounded && has_remains(a->kv, ino));
}

/* Returns true if the name does not exist, or the delegation covers its
 * inode. */
static bool has_named(struct apply *a, uint64_t hold, uint64_t dir,
		      struct bytes name)
{
	struct dirent_place place;

	return name.bytes == 0 ||
	       dirent_find(a->kv, dir, name, &place) != RFS_ERR_OK ||
	       delegations_have(a->kv, hold, place.ino);
}

/* Check that a part's op fits the attribute's name, and that the file's type
 * allows the attribute. Outside a batch, the proposing node checks both. */
static bool takes_xattr(struct apply *a, const struct command *command)
{
	struct inode inode;

	if (!(a->command->flags & COMMAND_HOLD_XATTRS) ||
	    (acl_trait(command->name) != 0) != (command->op == COMMAND_SET_ACL))
		return false;
	return command->op != COMMAND_SETXATTR ||
	       inode_load(a->kv, command->ino, &inode) != RFS_ERR_OK ||
	       permissions_type_takes_xattr(inode.mode, command->name);
}

/* A part may touch only inodes of the delegation. Other sessions would not
 * notice a change of any other inode. */
static enum rfs_err check(struct apply *a, uint64_t hold,
			  const struct command *command,
			  const struct batch_part *part)
{
	const bool is_xattr = op_class(command->op) == OP_CLASS_XATTR;

	if (!batch_takes(command) || (is_xattr && !takes_xattr(a, command)) ||
	    (command->user.uid != 0 && !is_remote(a->command)))
		return RFS_ERR_INVALID;
	if (!delegations_have(a->kv, hold, command->ino) ||
	    (command->target &&
	     !delegations_have(a->kv, hold, command->target)) ||
	    (!is_xattr && !has_named(a, hold, command->ino, command->name)) ||
	    !has_named(a, hold, command->target, command->target_name))
		return RFS_ERR_HOLD_LOST;
	return op_has(command->op, OP_MAKES_NAMED)
		       ? (is_free(a, hold, part->new_ino) ? RFS_ERR_OK
							  : RFS_ERR_INVALID)
	       : part->new_ino ? RFS_ERR_INVALID
			       : RFS_ERR_OK;
}

/* Decide whether a part of a late batch may run; a->command is that part.
 * Returns HELD if the part has to wait. */
static enum rfs_err admit_late(struct apply *a, const struct lapsed *late)
{
	if (late->is_whole)
		return delegations_admit(a);
	if (a->command->seq == BATCH_SEQ_FENCED &&
	    a->command->session != late->session)
		return RFS_ERR_HOLD_LOST;
	return lapsed_conflicts(a, late->number) ? RFS_ERR_HOLD_LOST
						 : delegations_admit(a);
}

/* Returns true if the part changes a file that the holder had removed and kept
 * open, and that was freed when the holder's session ended. The part is
 * skipped, because nobody could see its effect. */
static bool is_for_freed_file(const struct apply *a, const struct lapsed *late)
{
	struct inode inode;

	return late != NULL && late->is_whole &&
	       op_class(a->command->op) != OP_CLASS_NAME &&
	       inode_load(a->kv, a->command->ino, &inode) == RFS_ERR_NOENT;
}

/* Here and below, `late` is the lapsed delegation for a late batch, and NULL
 * for any other batch. */
static enum rfs_err run_part(struct apply *a, const struct lapsed *late,
			     const struct batch_part *part)
{
	const struct command *batch = a->command;
	const int64_t file_ns = a->file_ns;
	enum rfs_err err = command_decode(part->image.data, part->image.bytes,
					  a->part_command);

	/* A part in a newer format is malformed, because the batch would then
	 * have the newer format too. */
	if (err == RFS_ERR_OK)
		err = check(a, batch->target, a->part_command, part);
	if (err != RFS_ERR_OK)
		return err == RFS_ERR_VERSION ? RFS_ERR_INVALID : err;
	a->command = a->part_command;
	a->file_ns = part->ts_ns;
	a->new_ino = part->new_ino;
	a->effects->command = part->image;
	a->hold = batch->target;
	if (late != NULL) {
		a->part_command->session = batch->session;
		err = admit_late(a, late);
	}
	if (err == RFS_ERR_OK && !is_for_freed_file(a, late))
		err = reservations_run_part(a, batch->target);
	a->hold = 0;
	a->command = batch;
	a->file_ns = file_ns;
	a->new_ino = 0;
	a->result->has_attr = false;
	if (err == RFS_ERR_OK && part->new_ino != 0 && is_remote(batch))
		delegations_use(a, batch->target, part->new_ino);
	return err;
}

/* A part gets BUSY if its chunk ids are void. Report that as NOT_STORED,
 * because BUSY would tell the client that no part was applied. */
static enum rfs_err translated(enum rfs_err err)
{
	return err == RFS_ERR_BUSY ? RFS_ERR_NOT_STORED : err;
}

/* Record in the delegation that `parts` parts of this batch are applied. */
static void count_parts(struct apply *a, struct lapsed *late, uint32_t parts)
{
	const uint64_t done = command_parts_before(a->command) + parts;

	if (late == NULL) {
		delegations_did(a, a->command->target, done);
		return;
	}
	late->admits_removals &= done == late->done;
	late->done = done;
	lapsed_save(a, late);
}

/* A part failed, so the delegation accepts no more parts. The client has
 * reported this change as done, and perhaps others that depend on it. Its copy
 * of the directories is therefore wrong. */
static enum rfs_err give_up(struct apply *a, struct lapsed *late,
			    enum rfs_err err)
{
	a->result->value = a->part;
	if (late != NULL) {
		/* The client would take some other errors as a reason to
		 * try again. */
		late->failure = err == RFS_ERR_DQUOT || err == RFS_ERR_XDEV
					? err
					: RFS_ERR_HOLD_LOST;
		count_parts(a, late, a->part);
	} else if (a->command->flags & COMMAND_HOLD_END) {
		delegations_end(a, a->command->target);
	} else {
		delegations_fail(a, a->command->target);
	}
	return translated(err);
}

/* All parts are done. */
static enum rfs_err complete_parts(struct apply *a, struct lapsed *late,
				   uint32_t parts)
{
	const uint64_t hold = a->command->target;

	a->result->value = parts;
	if (a->command->flags & COMMAND_HOLD_END)
		delegations_end(a, hold);
	else
		count_parts(a, late, parts);
	return RFS_ERR_OK;
}

/* A repeated batch has `done_parts` parts that are applied already; the next
 * part had to wait (bounds.h). Continue at that part. If the batch has no
 * further part, it is complete. */
static enum rfs_err resume(struct apply *a, uint64_t done_parts)
{
	struct batch_part part;
	size_t at = 0;

	for (uint64_t i = 0; i < done_parts; i++)
		if (!batch_next(a->command->data, &at, &part))
			return RFS_ERR_OK;
	if (at < a->command->data.bytes) {
		a->effects->next_part = (uint32_t)done_parts;
		a->effects->next_at = at;
	}
	return RFS_ERR_OK;
}

static enum rfs_err run_next(struct apply *a, struct lapsed *late,
			     uint64_t done)
{
	const struct command *command = a->command;
	const struct bytes data = command->data;
	const uint64_t before = command_parts_before(command);
	size_t at = a->part_at;
	struct batch_part part;
	enum rfs_err err;

	/* The client got no answer and sent the batch again, perhaps under
	 * another seq. */
	if (before < done && a->part == 0)
		return a->meta.bounded ? resume(a, done - before) : RFS_ERR_OK;
	if (before > done)
		return RFS_ERR_BUSY;
	if (data.bytes == 0)
		return complete_parts(a, late, 0);
	err = a->part < COMMAND_PARTS_MAX && batch_next(data, &at, &part)
		      ? run_part(a, late, &part)
		      : RFS_ERR_INVALID;
	if (a->result->wait || (late != NULL && err == RFS_ERR_HELD)) {
		count_parts(a, late, a->part);
		return err;
	}
	if (err == RFS_ERR_BUSY && (command->flags & COMMAND_HOLD_STORED)) {
		count_parts(a, late, a->part);
		return RFS_ERR_NOT_STORED;
	}
	if (err != RFS_ERR_OK)
		return give_up(a, late, err);
	if (at == data.bytes)
		return complete_parts(a, late, a->part + 1);
	a->effects->next_part = a->part + 1;
	a->effects->next_at = at;
	return RFS_ERR_OK;
}

static bool find_lapsed(const struct apply *a, struct lapsed *late)
{
	return lapsed_find(a->kv, a->command->target, a->command->session,
			   late);
}

static enum rfs_err run_late(struct apply *a)
{
	const uint64_t before = command_parts_before(a->command);
	struct lapsed late;

	if (a->command->flags & COMMAND_HOLD_END)
		return RFS_ERR_INVALID;
	if (a->part == 0 && find_lapsed(a, &late))
		delegations_break(a, late.number);
	if (!find_lapsed(a, &late))
		return RFS_ERR_HOLD_LOST;
	if (late.is_whole && a->part == 0 && late.failure == RFS_ERR_OK) {
		/* Other holders may have changes that they have not sent. */
		if (lapsed_is_spoiled(a, &late))
			late.failure = RFS_ERR_HOLD_LOST;
		else if (delegations_recall_within(a, late.number))
			return RFS_ERR_HELD;
	}
	if (late.failure != RFS_ERR_OK) {
		a->result->value = late.done > before ? late.done - before : 0;
		return late.failure;
	}
	if (a->part == 0 && guards_admit_late(a, &late) != RFS_ERR_OK)
		return RFS_ERR_HELD;
	if (late.guardian != 0)
		late.guardian = a->command->session;
	return run_next(a, &late, late.done);
}

enum rfs_err batch_run(struct apply *a)
{
	const struct command *command = a->command;
	const bool ends = command->flags & COMMAND_HOLD_END;
	struct lapsed late;
	uint64_t done;

	if (command->user.uid != 0)
		return RFS_ERR_PERM;
	if (command->flags & COMMAND_HOLD_LATE)
		return run_late(a);
	/* An empty batch ends a lapsed delegation whatever its count of parts.
	 * After a crash or a loss, the holder may not know that count. */
	if (ends && command->data.bytes == 0 && find_lapsed(a, &late)) {
		delegations_end(a, late.number);
		lapsed_forget(a, late.number);
		return RFS_ERR_OK;
	}
	const enum rfs_err err = delegations_check(a->kv, command->target,
						   command->session, &done);

	if (err == RFS_ERR_HOLD_LOST && ends)
		delegations_give_back(a, command->target, command->session);
	return err != RFS_ERR_OK ? err : run_next(a, NULL, done);
}
