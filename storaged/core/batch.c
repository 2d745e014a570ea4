/* Applies a batch: one log entry with several commands, its "parts". Each part
 * runs as an ordinary command. */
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

/* Returns true if the command may be part of a batch. A write whose data is cut
 * into several chunks (slices) may not. It would need consecutive chunk ids,
 * but in a batch the next ids belong to the following commands. */
bool batch_takes(const struct command *command)
{
	return op_has(command->op, OP_BATCHED) &&
	       command->slice_hashes.bytes == 0 &&
	       !(command->flags & COMMAND_OVERDRAFT) &&
	       command_version(command) != COMMAND_VERSION_MAPPED &&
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

/* Returns true if a new inode may take the number `ino`. The number must belong
 * to the delegation `hold`, and must not be in use. */
static bool is_free(struct apply *a, uint64_t hold, uint64_t ino)
{
	struct inode inode;

	if (is_remote(a->command) && !delegations_is_unused(a->kv, hold, ino))
		return false;
	return ino != 0 && delegations_have(a->kv, hold, ino) &&
	       inode_load(a->kv, ino, &inode) == RFS_ERR_NOENT &&
	       !(a->meta.bounded && has_remains(a->kv, ino));
}

/* Returns true if the name does not exist in `dir`, or if the inode that it
 * names belongs to the delegation `hold`. */
static bool has_named(struct apply *a, uint64_t hold, uint64_t dir,
		      struct bytes name)
{
	struct dirent_place place;

	return name.bytes == 0 ||
	       dirent_find(a->kv, dir, name, &place) != RFS_ERR_OK ||
	       delegations_have(a->kv, hold, place.ino);
}

/* Checks an extended-attribute command in a batch. SET_ACL must be used exactly
 * for the names of ACLs and file capabilities, and the file's type must allow
 * the attribute. Outside a batch, the proposing node checks both. */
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

/* Checks that one command of a batch is allowed under the delegation `hold`.
 * The command may touch only inodes of that delegation, because other sessions
 * would not notice a change of any other inode. */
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

/* Decides whether a->command, one command of a batch, may run. The batch is
 * "late": it arrived after the cluster had taken its delegation away by force.
 * `late` is the record of that delegation. Returns HELD if the command must
 * wait, and HOLD_LOST if it is refused. */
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

/* Returns true if this command of a batch changes a file that no longer exists.
 * The client had unlinked the file and kept it open, and the file was freed
 * when the client's session ended. The command is skipped, because nobody could
 * see its effect. */
static bool is_for_freed_file(const struct apply *a, const struct lapsed *late)
{
	struct inode inode;

	return late != NULL && late->is_whole &&
	       op_class(a->command->op) != OP_CLASS_NAME &&
	       inode_load(a->kv, a->command->ino, &inode) == RFS_ERR_NOENT;
}

/* Decodes, checks and applies one command of a batch. If the cluster has
 * already taken the batch's delegation away by force, `late` is the record of
 * that delegation; otherwise it is NULL. The functions below use `late` in the
 * same way. */
static enum rfs_err run_part(struct apply *a, const struct lapsed *late,
			     const struct batch_part *part)
{
	const struct command *batch = a->command;
	const int64_t file_ns = a->file_ns;
	enum rfs_err err = command_decode(part->image.data, part->image.bytes,
					  a->part_command);

	/* A decoding error VERSION is reported as INVALID. This node knows the
	 * batch's format, and no command in a batch has a newer format than the
	 * batch. So a command in an unknown format can only be malformed. */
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

/* A command in a batch fails with BUSY if it names chunk ids that are no longer
 * valid. Report that as NOT_STORED, because BUSY would tell the client that
 * nothing of the batch was applied. */
static enum rfs_err translated(enum rfs_err err)
{
	return err == RFS_ERR_BUSY ? RFS_ERR_NOT_STORED : err;
}

/* Records in the delegation that the first `parts` commands of this batch are
 * applied, so that a repeated batch skips them. */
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

/* A command of the batch has failed, so the delegation accepts no more
 * commands. The client has already told a program that this change succeeded,
 * and perhaps later changes that depend on it. The client's copy of the
 * directories is therefore wrong. */
static enum rfs_err give_up(struct apply *a, struct lapsed *late,
			    enum rfs_err err)
{
	a->result->value = a->part;
	if (late != NULL) {
		/* The client would try again after some errors, but this
		 * failure is final. So all errors except DQUOT and XDEV are
		 * recorded as HOLD_LOST. */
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

/* Finishes a batch whose commands have all been applied. */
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

/* Runs a->command, a CREATE, unless it would have to wait. A wait would hold up
 * the session's next batches, for which other sessions may be waiting. */
static enum rfs_err create_at_once(struct apply *a)
{
	enum rfs_err err = reservations_are_counting(a) ? RFS_ERR_HELD
							: delegations_admit(a);

	if (err == RFS_ERR_OK)
		err = a->run(a);
	a->result->wait = MACHINE_WAIT_NONE;
	a->result->holder = 0;
	return err == RFS_ERR_HELD || err == RFS_ERR_BUSY ? RFS_ERR_LOCKED
							  : err;
}

/* Applies the last part of a batch with COMMAND_HOLD_CREATES. */
static enum rfs_err run_create(struct apply *a, const struct batch_part *part)
{
	const struct command *batch = a->command;
	struct command *create = a->part_command;

	count_parts(a, NULL, a->part);
	if (command_decode(part->image.data, part->image.bytes, create) !=
		    RFS_ERR_OK ||
	    create->op != COMMAND_CREATE || create->flags != COMMAND_EXCL ||
	    create->user.uid != 0 || part->new_ino != 0)
		return RFS_ERR_INVALID;
	create->session = batch->session;
	a->command = create;
	a->effects->command = part->image;
	const enum rfs_err err = create_at_once(a);
	const uint64_t ino = a->result->attr.ino;

	a->command = batch;
	if (err == RFS_ERR_OK)
		(void)hold_records_add(a, batch->target,
				       (struct hold_run){ino, ino});
	return err;
}

/* Handles a batch that was sent again, and whose first `done_parts` commands
 * are applied already. The batch stopped there because its next command had to
 * wait (bounds.h). It now continues with that command. If no command is left,
 * the batch is complete. */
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

	if (before != done && command_creates_held(command))
		return RFS_ERR_LOCKED;
	/* The start of this batch is applied already. The client got no answer
	 * and sent the batch again, perhaps under another sequence number. */
	if (before < done && a->part == 0)
		return a->meta.bounded ? resume(a, done - before) : RFS_ERR_OK;
	if (before > done)
		return RFS_ERR_BUSY;
	if (data.bytes == 0)
		return complete_parts(a, late, 0);
	const bool is_sound =
		a->part < COMMAND_PARTS_MAX && batch_next(data, &at, &part);

	if (is_sound && at == data.bytes && command_creates_held(command))
		return run_create(a, &part);
	err = is_sound ? run_part(a, late, &part) : RFS_ERR_INVALID;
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
		/* This batch arrives after its delegation was taken away. Other
		 * sessions may since have got delegations of the same inodes,
		 * and may have unsent changes. They must return those
		 * delegations before the batch is applied. */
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
	/* An empty batch with HOLD_END ends a delegation that the cluster has
	 * taken away by force. A batch normally must state how many commands
	 * were sent before it. That number is not checked here, because after a
	 * crash or lost changes the client may not know it. */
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
