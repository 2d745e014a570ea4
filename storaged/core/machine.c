/* Applies one entry: checks its index, decodes and validates its command, runs
 * it, and records the result. */
#include "storaged/core/machine.h"

#include <stdlib.h>
#include <string.h>

#include "storaged/core/apply.h"
#include "storaged/core/batch.h"
#include "storaged/core/bounds.h"
#include "storaged/core/compaction/compact.h"
#include "storaged/core/compaction/relocate.h"
#include "storaged/core/session/guards.h"
#include "storaged/core/session/hold_dirs.h"
#include "storaged/core/session/notes.h"
#include "storaged/core/session/profiles.h"
#include "storaged/core/tree/clone.h"
#include "storaged/core/tree/content.h"
#include "storaged/core/time/entrytime.h"
#include "storaged/core/record/chunkmap.h"
#include "storaged/core/record/id_ranges.h"
#include "storaged/core/snapshot/history.h"
#include "storaged/core/snapshot/pins.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/orphan_acks.h"
#include "storaged/core/session/hold_paths.h"
#include "storaged/core/session/lapsed.h"
#include "storaged/core/session/leases.h"
#include "storaged/core/session/locks.h"
#include "storaged/core/session/program_locks.h"
#include "storaged/core/tree/namespace.h"
#include "storaged/core/journal/journal_write.h"
#include "storaged/core/objects/commands.h"
#include "storaged/core/session/orphans.h"
#include "storaged/core/session/owners.h"
#include "storaged/core/record/overdraft.h"
#include "storaged/core/session/reservations.h"
#include "storaged/core/auth/invitations.h"
#include "storaged/core/auth/privileges.h"
#include "storaged/core/tree/quota.h"
#include "storaged/core/reap.h"
#include "storaged/core/tree/rename.h"
#include "storaged/core/auth/secret.h"
#include "storaged/core/session/sessions.h"
#include "storaged/core/tree/xattr.h"

struct machine {
	struct command command; /* the command being applied */
	/* if `command` is a batch: the command in it that is being applied */
	struct command part;
	struct clone_progress clone;
	struct freed freed;
	struct undo_writer undo;
	struct journal *journal;
	struct machine_reshape reshaped[MACHINE_RESHAPED_MAX];
};

enum rfs_err machine_new(struct machine **machine)
{
	struct machine *made = calloc(1, sizeof(*made));

	if (!made)
		return RFS_ERR_NOMEM;
	*machine = made;
	return RFS_ERR_OK;
}

void machine_free(struct machine *machine)
{
	if (!machine)
		return;
	free(machine->freed.chunks);
	free(machine);
}

void machine_set_journal(struct machine *machine, struct journal *journal)
{
	machine->journal = journal;
}

static enum rfs_err run_noop(struct apply *a)
{
	(void)a;
	return RFS_ERR_OK;
}

/* The function that applies each op. */
static enum rfs_err (*const runners[])(struct apply *a) = {
	[COMMAND_NOOP] = run_noop,
	[COMMAND_REAP] = orphans_reap_on,
	[COMMAND_OPEN_SESSION] = sessions_open,
	[COMMAND_RENEW_SESSION] = sessions_renew,
	[COMMAND_CLOSE_SESSION] = sessions_close,
	[COMMAND_EXPIRE_SESSIONS] = sessions_expire,
	[COMMAND_GRANT] = id_ranges_make,
	[COMMAND_EXPIRE_GRANT] = id_ranges_expire,
	[COMMAND_CREATE] = namespace_make,
	[COMMAND_MKDIR] = namespace_make,
	[COMMAND_MKNOD] = namespace_make,
	[COMMAND_SYMLINK] = namespace_make,
	[COMMAND_LINK] = namespace_link,
	[COMMAND_UNLINK] = namespace_unlink,
	[COMMAND_RMDIR] = namespace_rmdir,
	[COMMAND_RENAME] = rename_apply,
	[COMMAND_SETATTR] = content_setattr,
	[COMMAND_WRITE] = content_write,
	[COMMAND_SETXATTR] = xattr_change,
	[COMMAND_REMOVEXATTR] = xattr_erase,
	[COMMAND_OPEN] = orphans_open,
	[COMMAND_RELEASE] = orphans_release,
	[COMMAND_FALLOCATE] = content_fallocate,
	[COMMAND_PUT] = namespace_put,
	[COMMAND_SETTLE] = orphan_acks_settle,
	[COMMAND_OPEN_KEEPER] = sessions_open,
	[COMMAND_SET_QUOTA] = quota_set,
	[COMMAND_END_SESSION] = sessions_end,
	[COMMAND_END_OVERDUE] = sessions_end_overdue,
	[COMMAND_KEEP_ALIVE] = sessions_keep_alive,
	[COMMAND_EXPIRE_KEEPING] = sessions_end_overdue,
	[COMMAND_EXPIRE_CLAIMING] = sessions_end_overdue,
	[COMMAND_SECRET] = secret_set,
	[COMMAND_SHIFT_TIME] = entrytime_shift,
	[COMMAND_STEER_TIME] = entrytime_steer,
	[COMMAND_WRITE_SET] = content_write_set,
	[COMMAND_WRITE_RANGES] = content_write,
	[COMMAND_LOCK] = locks_change,
	[COMMAND_LOCK_BORROW] = locks_borrow,
	[COMMAND_LOCK_RETURN] = locks_return,
	[COMMAND_LOCK_RESET] = locks_reset,
	[COMMAND_LOCK_RECLAIM] = locks_reclaim,
	[COMMAND_LOCK_SHARE] = locks_share,
	[COMMAND_LOCK_PROGRAM] = program_locks_take,
	[COMMAND_UNLOCK_PROGRAMS] = program_locks_release,
	[COMMAND_HOLD] = hold_dirs_take,
	[COMMAND_HOLD_NUMBERS] = delegations_take_numbers,
	[COMMAND_BATCH] = batch_run,
	[COMMAND_HOLD_RECALL] = delegations_recall,
	[COMMAND_RECALL_TO_READ] = delegations_recall_to_read,
	[COMMAND_HOLD_TURN] = delegations_take_turn,
	[COMMAND_HOLD_EMPTY] = hold_dirs_begin_empty,
	[COMMAND_LEASE] = leases_take,
	[COMMAND_LEASE_RETURN] = leases_return,
	[COMMAND_HOLD_FILE] = leases_take_file,
	[COMMAND_LEASE_BREAK] = leases_break,
	[COMMAND_ADMIT_REMOVALS] = guards_admit_removals,
	[COMMAND_AWAIT_HOLDER] = delegations_note_reader,
	[COMMAND_RESERVE] = reservations_make,
	[COMMAND_SET_ACL] = privileges_set,
	[COMMAND_MAKE_UNNAMED] = namespace_make_unnamed,
	[COMMAND_COPY] = content_copy,
	[COMMAND_CLONE] = clone_run,
	[COMMAND_ACCESSED] = content_accessed,
	[COMMAND_HOLD_UNUSED] = delegations_take_numbers,
	[COMMAND_SNAPSHOT] = history_snapshot,
	[COMMAND_UNDO_POINT] = history_undo_point,
	[COMMAND_REMOVE_SNAPSHOT] = history_remove_snapshot,
	[COMMAND_SET_WINDOW] = history_set_window,
	[COMMAND_DEFAULT_WINDOW] = history_set_window,
	[COMMAND_FORGET] = history_forget,
	[COMMAND_THIN_WINDOW] = history_thin_window,
	[COMMAND_LIMITED_WINDOW] = history_set_window,
	[COMMAND_SHORTEN_WINDOW] = history_shorten_window,
	[COMMAND_PIN_WINDOW] = pins_set,
	[COMMAND_COMPACT] = compact_apply,
	[COMMAND_RELOCATE] = relocate_apply,
	[COMMAND_ADOPT_BOUNDS] = bounds_adopt,
	[COMMAND_DATE_MOMENTS] = history_date_moments,
	[COMMAND_KEEP_QUOTAS] = history_keep_quotas,
	[COMMAND_INVITE] = invitations_make,
	[COMMAND_INVITE_EVICTING] = invitations_make,
	[COMMAND_REDEEM] = invitations_redeem,
	[COMMAND_REVOKE] = invitations_revoke,
	[COMMAND_CATALOG] = commands_catalog,
	[COMMAND_OBJECT] = commands_object,
	[COMMAND_OWN] = owners_apply,
	[COMMAND_NOTES] = notes_take,
	[COMMAND_CALL_SESSIONS] = profiles_call,
	[COMMAND_FENCE] = sessions_fence,
	[COMMAND_REHASH] = chunkmap_rehash,
};

static enum rfs_err run_as_is(struct apply *a)
{
	const struct lapsed_subjects subjects = lapsed_subjects_of(a);
	enum rfs_err err = runners[a->command->op](a);

	if (err)
		return err;
	lapsed_note_change(a, &subjects);
	hold_paths_follow(a);
	journal_write_command(a);
	return RFS_ERR_OK;
}

/* Applies the command, unless another session has a delegation (an exclusive
 * right) that conflicts with it. The command then gets HELD, and that session
 * is asked to return the delegation. */
static enum rfs_err run(struct apply *a)
{
	enum rfs_err err = RFS_ERR_OK;

	if (a->command->op == COMMAND_SET_QUOTA)
		err = delegations_need_none(a);
	else if (a->meta.hold_count && command_has_seq(a->command->op))
		err = delegations_admit(a);
	if (!err && a->command->op == COMMAND_SET_QUOTA)
		err = delegations_admit_quota(a);
	if (!err)
		err = lapsed_admit_write(a);
	if (!err)
		err = reservations_admit_move(a);
	if (!err)
		err = run_as_is(a);
	if (a->result->wait == MACHINE_WAIT_ROOM)
		reservations_recall(a);
	return err;
}

/* Applies a command that has a sequence number. If the command was applied
 * before, gives its recorded answer instead. */
static void run_once(struct apply *a)
{
	struct session session;
	bool answered;
	enum rfs_err err;

	/* A batch is applied in one call for each of its commands. Only the
	 * first call checks whether the batch is a repetition. */
	if (a->part > 0) {
		answered = false;
		err = sessions_load(a->kv, a->command->session, &session);
	} else {
		err = sessions_begin(a, &session, &answered);
	}
	if (err) {
		if (!answered)
			a->result->err = err;
		return;
	}
	overdraft_begin(a, (struct bytes){session.label, session.label_bytes});
	a->result->err = run(a);
	if (a->result->err == RFS_ERR_OK)
		overdraft_book(a);
	if (a->effects->next_part)
		return;
	/* The answers BUSY and HELD are not recorded. They tell the sender to
	 * propose the command again with the same sequence number, and a
	 * recorded answer would just be repeated. */
	if (a->result->err != RFS_ERR_BUSY && a->result->err != RFS_ERR_HELD &&
	    !a->kv->failed)
		sessions_record(a, &session);
}

static void run_command(struct apply *a)
{
	if (command_has_seq(a->command->op))
		run_once(a);
	else
		a->result->err = run(a);
	if (a->result->err == RFS_ERR_NO_SESSION)
		a->result->err = sessions_refuse(a);
}

/* Checks that the entry has the next log index, and a later timestamp than the
 * entry before it (F6). */
static enum rfs_err check_next(const struct meta *meta,
			       const struct machine_entry *entry)
{
	if (entry->index != meta->applied_index + 1)
		return RFS_ERR_INVALID;
	if (meta->applied_index && entry->ts_ns <= meta->ts_ns)
		return RFS_ERR_INVALID;
	return RFS_ERR_OK;
}

static void apply_entry(struct apply *a, const struct machine_entry *entry,
			enum rfs_err decoded, struct undo_writer *undo)
{
	bool idle = a->command->op == COMMAND_NOOP ||
		    a->command->op == COMMAND_REAP;
	const bool has_history = history_is_needed(a);
	const bool saves_undo = a->command->op != COMMAND_COMPACT &&
				a->command->op != COMMAND_RELOCATE;

	a->unslewed_before_ns = entrytime_unslewed_ns(&a->meta.filetime);
	if (entry->part == 0)
		entrytime_advance(a, entry);
	if (entry->part == 0 && entry->epoch != a->meta.epoch)
		delegations_enter_epoch(a);
	a->file_ns = units_add_sat(entry->ts_ns, a->meta.filetime.shift_ns);
	if (a->journal && entry->part == 0)
		journal_begin(a->journal, entry->index - 1, entry->index);
	if (a->meta.applied_index == 0)
		namespace_make_root(a);
	a->result->op = a->command->op;
	a->result->hold_traits = a->command->hold_traits;
	a->result->session = a->command->session;
	a->result->seq = a->command->seq;
	if (entry->members)
		a->meta.stale_below = a->meta.next_chunk;
	if (has_history && saves_undo)
		history_begin(a, undo);
	if (decoded)
		a->result->err = decoded;
	else
		run_command(a);
	history_follow_step(a);
	if (has_history && !saves_undo)
		history_begin(a, undo);
	orphans_reap(a, idle ? ORPHANS_REAP_IDLE : ORPHANS_REAP_BUSY);
	reap_some(a, idle);
	locks_reap(a, 1);
	lapsed_reap(a);
	hold_records_reap(a);
	if (has_history)
		history_end(a, undo, idle);

	if (a->effects->next_part == 0) {
		a->meta.applied_index = entry->index;
		a->meta.term = entry->term;
		a->meta.epoch = entry->epoch;
		a->meta.ts_ns = entry->ts_ns;
	}
	a->result->time_ns = filetime_at(a->meta.filetime, a->result->ts_ns,
					 a->result->ts_ns);
	meta_save(a->kv, &a->meta);
}

/* The command of an entry; an entry without one is a NOOP. */
static enum rfs_err entry_decode(const struct machine_entry *entry,
				 struct command *command)
{
	if (entry->command.bytes == 0) {
		*command = (struct command){.op = COMMAND_NOOP};
		return RFS_ERR_OK;
	}
	return command_decode(entry->command.data, entry->command.bytes,
			      command);
}

/* ---- foreseeing ------------------------------------------------------ */

/* These functions give machine_foresee() a read-only view of the state, in
 * which it tries a command out. The command's first write fails, which ends the
 * trial. */
static enum rfs_err look_get(void *txn, struct bytes key, struct bytes *value)
{
	return kv_get(txn, key, value);
}

static enum rfs_err look_put(void *txn, struct bytes key, struct bytes value)
{
	(void)txn;
	(void)key;
	(void)value;
	return RFS_ERR_NOTSUP;
}

static enum rfs_err look_del(void *txn, struct bytes key)
{
	(void)txn;
	(void)key;
	return RFS_ERR_NOTSUP;
}

static enum rfs_err look_seek(void *txn, struct bytes key, struct bytes *found,
			      struct bytes *value)
{
	return kv_seek(txn, key, found, value);
}

static enum rfs_err look_next(void *txn, struct bytes *found,
			      struct bytes *value)
{
	return kv_next(txn, found, value);
}

static const struct kv_ops look_ops = {
	.get = look_get,
	.put = look_put,
	.del = look_del,
	.seek = look_seek,
	.next = look_next,
};

enum rfs_err machine_foresee(struct kv *kv, const struct command *command)
{
	struct kv look = {.ops = &look_ops, .txn = kv};
	struct machine_effects effects = {.changed_count = 0};
	struct machine_result result = {.err = RFS_ERR_OK};
	struct freed freed = {.count = 0};
	struct apply a = {
		.kv = &look,
		.command = command,
		.result = &result,
		.effects = &effects,
		.freed = &freed,
	};
	struct session session;
	bool answered;
	enum rfs_err err = meta_load(kv, &a.meta);

	if (err)
		return err;
	a.index = a.meta.applied_index + 1;
	a.ts_ns = a.meta.ts_ns + 1;
	a.file_ns = filetime_at(a.meta.filetime, a.meta.ts_ns, a.ts_ns);
	if (command_has_seq(command->op) &&
	    sessions_begin(&a, &session, &answered) != RFS_ERR_OK)
		return kv->failed;
	err = run_as_is(&a);
	free(freed.chunks);
	if (kv->failed)
		return kv->failed;
	/* If the command tried to write, it was allowed: a command writes only
	 * when nothing can refuse it any more. */
	if (!look.failed && (err == RFS_ERR_ACCESS || err == RFS_ERR_PERM ||
			     err == RFS_ERR_DENIED))
		return err;
	return RFS_ERR_OK;
}

/* ---- applying -------------------------------------------------------- */

enum rfs_err machine_apply(struct machine *machine, struct kv *kv,
			   const struct machine_entry *entry,
			   struct machine_result *result,
			   struct machine_effects *effects)
{
	struct apply a = {
		.kv = kv,
		.command = &machine->command,
		.index = entry->index,
		.ts_ns = entry->ts_ns,
		.result = result,
		.effects = effects,
		.freed = &machine->freed,
		.journal = machine->journal,
		.part = entry->part,
		.part_at = entry->part_at,
		.part_command = &machine->part,
		.run = run_as_is,
		.clone = &machine->clone,
	};
	enum rfs_err err;

	memset(result, 0, sizeof(*result));
	memset(effects, 0, sizeof(*effects));
	machine->freed.count = 0;
	err = meta_load(kv, &a.meta);
	if (err)
		return err;
	if (entry->index <= a.meta.applied_index) {
		effects->replayed = true;
		return RFS_ERR_OK;
	}
	err = check_next(&a.meta, entry);
	if (err)
		return err;
	err = entry_decode(entry, &machine->command);
	if (err == RFS_ERR_VERSION)
		return err;

	result->raft_index = entry->index;
	result->ts_ns = entry->ts_ns;
	effects->reshaped = machine->reshaped;
	effects->command = entry->command;
	apply_entry(&a, entry, err, &machine->undo);
	effects->freed = machine->freed.chunks;
	effects->freed_count = machine->freed.count;
	return kv->failed;
}
