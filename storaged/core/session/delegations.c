/* Recalls and ends delegations, and decides whether a command must wait for
 * another session's delegation or lease. The code calls a delegation a "hold".
 */
#include "storaged/core/session/delegations.h"

#include <sys/param.h>

#include "storaged/core/op_table.h"
#include "storaged/core/record/dirent.h"
#include "storaged/core/record/reservation.h"
#include "storaged/core/session/guards.h"
#include "storaged/core/session/leases.h"
#include "storaged/core/session/locks.h"
#include "storaged/core/session/session_record.h"

/* Stored as the holder of a delegation whose session an administrator has ended
 * by force (fenced). No real session has this number. */
#define FENCED (UINT64_MAX - 1)

/* COMMAND_HOLD_UNUSED gives a delegation numbers for new inodes. Until an inode
 * gets such a number, the delegation's set contains the number twice: once as
 * it is, and once with UNUSED_BASE added. */
#define UNUSED_BASE (UINT64_C(1) << 62)

/* Advances *hold to the next directory or file delegation, skipping leases and
 * ended records. Returns false at the end. */
static bool next_hold(struct kv *kv, struct hold *hold)
{
	while (hold_records_next(kv, hold))
		if (hold_is_exclusive(hold))
			return true;
	return false;
}

static bool find_hold(struct kv *kv, uint64_t number, struct hold *hold)
{
	return hold_records_find(kv, number, hold) && !hold->shared &&
	       !hold->waits && !hold->of_files;
}

bool delegations_have(struct kv *kv, uint64_t hold, uint64_t ino)
{
	return hold_records_overlap(kv, hold, &(struct hold_run){ino, ino});
}

/* --- recalling --- */

/* Takes the delegation from its holder by force. If hold->lapses is set, the
 * holder may still send its unsent changes later (lapsed.h). */
static void break_hold(struct apply *a, const struct hold *hold)
{
	if (!hold->lapses) {
		delegations_end(a, hold->number);
		return;
	}
	lapsed_begin(a, hold);
	reservation_release_all(a->kv, hold->number);
}

/* Asks the holder to return the delegation. Returns false if the holder has
 * been silent for too long since an earlier request; the delegation is then
 * taken away by force. */
static bool recall(struct apply *a, struct hold *hold, uint64_t wanted)
{
	if (hold->of_files) {
		leases_recall(a, hold, wanted);
		return true;
	}
	if (hold->only_readers) {
		hold->only_readers = false;
		hold->wanted = wanted;
		hold_records_save(a, hold);
		a->effects->holds_recalled = true;
	}
	if (hold->recalled) {
		if (a->ts_ns - hold->heard_ts_ns <= DELEGATIONS_SILENCE_NS)
			return true;
		break_hold(a, hold);
		return false;
	}
	hold->recalled = true;
	hold->wanted = wanted;
	hold->heard_ts_ns = a->ts_ns;
	hold_records_save(a, hold);
	a->effects->holds_recalled = true;
	return true;
}

void delegations_enter_epoch(struct apply *a)
{
	struct hold hold = {.number = 0};

	while (a->meta.hold_count && next_hold(a->kv, &hold)) {
		if (!hold.leased)
			continue;
		hold.heard_ts_ns = a->ts_ns;
		hold_records_save(a, &hold);
		(void)sessions_extend(a, hold.session);
	}
}

/* Advances *hold to the next delegation of another session that includes an
 * inode number in the range *run. Returns false at the end. */
static bool next_in_way(struct kv *kv, uint64_t session,
			const struct hold_run *run, struct hold *hold)
{
	while (next_hold(kv, hold))
		if (hold->session != session &&
		    hold_records_overlap(kv, hold->number, run))
			return true;
	return false;
}

bool delegations_in_way(struct kv *kv, uint64_t session,
			const struct hold_run *run)
{
	struct hold other = {.number = 0};

	return next_in_way(kv, session, run, &other);
}

/* Asks the holder to return the delegation. Returns true if the delegation
 * still exists, so that a->command must wait. If the delegation protects unsent
 * changes (hold->guards), the wait can be long. The command is then recorded as
 * a waiter (guards.h). */
static bool await(struct apply *a, struct hold *hold, uint64_t wanted)
{
	const bool lasts = recall(a, hold, wanted);

	if (lasts && hold->guards)
		guards_note_waiter(a, hold->number, hold->session, wanted);
	return lasts;
}

/* Recalls the delegations of other sessions that include an inode number in the
 * range *run. Returns true if the command must wait for one of them. */
static bool claim(struct apply *a, const struct hold_run *run)
{
	struct hold hold = {.number = 0};
	bool found = false;

	while (next_in_way(a->kv, a->command->session, run, &hold))
		found |= await(a, &hold, run->first);
	return found;
}

/* If the command renames a directory, recalls other sessions' delegations below
 * that directory. This concerns only delegations that protect their unsent
 * changes (hold.guards). Returns true if the command must wait for one of them.
 */
static bool claim_below(struct apply *a)
{
	struct hold hold = {.number = 0};
	bool found = false;

	if (a->command->op != COMMAND_RENAME || a->hold != 0)
		return false;
	while (next_hold(a->kv, &hold)) {
		if (!hold.guards || hold.session == a->command->session)
			continue;
		const uint64_t moved = hold_records_moved_above(
			a->kv, hold.number, a->command);

		found |= moved != 0 && await(a, &hold, moved);
	}
	return found;
}

static uint64_t named(struct kv *kv, uint64_t dir, struct bytes name)
{
	struct dirent_place place;

	return dir != 0 && name.bytes > 0 && name.bytes <= INODE_NAME_MAX &&
			       dirent_find(kv, dir, name, &place) == RFS_ERR_OK
		       ? place.ino
		       : 0;
}

#define CONCERNED 4u

static void concerned(struct kv *kv, const struct delegations_ask *ask,
		      uint64_t inos[CONCERNED])
{
	inos[0] = ask->ino;
	inos[1] = ask->target;
	inos[2] = named(kv, ask->ino, ask->name);
	inos[3] = named(kv, ask->target, ask->target_name);
}

struct delegations_ask delegations_ask_of(const struct command *command)
{
	struct delegations_ask ask = {
		.session = command->session,
		.ino = command->ino,
		.target = command->target,
		.target_name = command->target_name,
	};

	if (op_class(command->op) != OP_CLASS_XATTR)
		ask.name = command->name;
	return ask;
}

/* Returns true for commands that delegations_admit() does not check against
 * delegations and leases. Locking, opening and closing are among them, because
 * they reveal nothing about a file's content. */
static bool is_indifferent(enum command_op op)
{
	switch (op) {
	case COMMAND_OPEN:
	case COMMAND_RELEASE:
	case COMMAND_LOCK:
	case COMMAND_LOCK_BORROW:
	case COMMAND_LOCK_RETURN:
	case COMMAND_LOCK_RESET:
	case COMMAND_LOCK_SHARE:
	case COMMAND_LOCK_PROGRAM:
	case COMMAND_UNLOCK_PROGRAMS:
	case COMMAND_ACCESSED: /* the read itself was checked */
	case COMMAND_HOLD:     /* checked in hold_dirs.c */
	case COMMAND_HOLD_UNUSED:
	case COMMAND_HOLD_EMPTY:
	case COMMAND_HOLD_TURN:
	case COMMAND_RESERVE:
	case COMMAND_HOLD_NUMBERS:
	case COMMAND_BATCH:
	case COMMAND_CLONE: /* each of its items is checked separately */
	case COMMAND_LEASE:
	case COMMAND_LEASE_RETURN:
		return true;
	default:
		return false;
	}
}

/* A remote mount trusts the attributes that it has leased, and those of a
 * directory say whether it has locks (M16). */
static enum rfs_err admit_lock(struct apply *a)
{
	const struct hold_run dir = {a->command->ino, a->command->ino};

	if (locks_exist(a->kv, dir.first) || !locks_are_shown(a->kv, dir.first))
		return RFS_ERR_OK;
	if (leases_hold_up(a, &dir, 1))
		return apply_wait(a, MACHINE_WAIT_LEASE);
	leases_let_pass(a, &dir, 1);
	return RFS_ERR_OK;
}

enum rfs_err delegations_admit(struct apply *a)
{
	const struct delegations_ask ask = delegations_ask_of(a->command);
	struct hold_run changed[CONCERNED];
	uint64_t inos[CONCERNED];
	size_t count = 0;
	bool held = false;

	if (a->command->shows_lock)
		return admit_lock(a);
	if (is_indifferent(a->command->op))
		return RFS_ERR_OK;
	concerned(a->kv, &ask, inos);
	for (size_t i = 0; i < CONCERNED; i++)
		held |= inos[i] != 0 &&
			claim(a, &(struct hold_run){inos[i], inos[i]});
	held |= claim_below(a);
	/* A delegation that was taken away by force may still block this
	 * command, because its holder may yet send changes (guards.h). That
	 * wait can be long. So return now, and recall other clients' leases
	 * only when the wait is over. */
	if (guards_admit(a) != RFS_ERR_OK)
		return RFS_ERR_HELD;
	if (a->command->op == COMMAND_COPY)
		inos[1] = 0; /* the source is only read */
	for (size_t i = 0; i < CONCERNED; i++)
		if (inos[i] != 0)
			changed[count++] = (struct hold_run){inos[i], inos[i]};
	const bool leased = leases_hold_up(a, changed, count);

	if (held)
		return RFS_ERR_HELD;
	if (leased)
		return apply_wait(a, MACHINE_WAIT_LEASE);
	leases_let_pass(a, changed, count);
	return RFS_ERR_OK;
}

enum rfs_err delegations_admit_quota(struct apply *a)
{
	const struct hold_run dir = {a->command->target, a->command->target};

	if (a->meta.hold_count == 0 || (a->command->flags & COMMAND_QUOTA_USER))
		return RFS_ERR_OK;
	if (leases_hold_up(a, &dir, 1))
		return RFS_ERR_BUSY;
	leases_let_pass(a, &dir, 1);
	return RFS_ERR_OK;
}

enum rfs_err delegations_need_none(struct apply *a)
{
	return a->meta.hold_count &&
			       claim(a, &(struct hold_run){0, UINT64_MAX - 1})
		       ? RFS_ERR_BUSY
		       : RFS_ERR_OK;
}

enum rfs_err delegations_recall(struct apply *a)
{
	const uint64_t ino = a->command->target;
	const struct hold_run run = {ino, ino ? ino : UINT64_MAX - 1};

	a->result->value = a->meta.hold_count && claim(a, &run);
	return RFS_ERR_OK;
}

enum rfs_err delegations_recall_to_read(struct apply *a)
{
	const uint64_t ino = a->command->target;
	struct hold hold = {.number = 0};

	while (next_in_way(a->kv, 0, &(struct hold_run){ino, ino}, &hold)) {
		const bool is_first = !hold.recalled && !hold.of_files;

		if (hold.is_shown ||
		    (hold.only_readers &&
		     a->ts_ns - hold.heard_ts_ns < DELEGATIONS_TURN_SILENCE_NS))
			continue;
		if (recall(a, &hold, ino) && is_first) {
			hold.only_readers = true;
			hold_records_save(a, &hold);
		}
	}
	return RFS_ERR_OK;
}

/* Answers from the readers' turn may be cached, so the end of that turn
 * outdates all caches, as the grant of a delegation does. */
enum rfs_err delegations_take_turn(struct apply *a)
{
	const struct command *command = a->command;
	struct hold hold;

	if (!find_hold(a->kv, command->target, &hold) ||
	    hold.session != command->session || hold.failed)
		return RFS_ERR_HOLD_LOST;
	hold.is_shown = command->flags & COMMAND_HOLD_SHOWS;
	if (hold.is_shown && hold.only_readers)
		hold.recalled = hold.only_readers = false;
	hold_records_save(a, &hold);
	a->effects->holds_recalled |= hold.is_shown;
	a->effects->changed_all |= !hold.is_shown;
	return RFS_ERR_OK;
}

enum rfs_err delegations_note_reader(struct apply *a)
{
	const uint64_t reader = a->command->session, ino = a->command->target;
	struct hold hold = {.number = 0};
	struct session session;
	struct lapsed guard;
	const enum rfs_err err = sessions_load(a->kv, reader, &session);

	if (err)
		return err;
	if (next_in_way(a->kv, reader, &(struct hold_run){ino, ino}, &hold) &&
	    hold.guards)
		guards_note_waiter(a, hold.number, hold.session, ino);
	else if (guards_of_inode(a->kv, reader, ino, &guard))
		guards_note_waiter(a, guard.number, guard.guardian, ino);
	return RFS_ERR_OK;
}

void delegations_recall_one(struct apply *a, uint64_t hold)
{
	struct hold found;

	if (find_hold(a->kv, hold, &found))
		(void)recall(a, &found, 0);
}

bool delegations_recall_within(struct apply *a, uint64_t lapsed)
{
	struct hold hold = {.number = 0};
	bool found = false;

	while (next_hold(a->kv, &hold))
		if (hold.session != a->command->session &&
		    hold_records_meet(a->kv, lapsed, hold.number))
			found |= recall(a, &hold, 0);
	return found;
}

bool delegations_recall_own(struct apply *a, uint64_t ino)
{
	struct hold hold = {.number = 0};
	bool found = false;

	while (delegations_next(a->kv, &hold))
		if (hold.session == a->command->session &&
		    delegations_have(a->kv, hold.number, ino))
			found |= recall(a, &hold, ino);
	return found;
}

/* --- inode numbers and applied changes --- */

enum rfs_err delegations_take_numbers(struct apply *a)
{
	const struct command *command = a->command;
	const uint64_t first = a->meta.next_ino;
	uint64_t done;
	enum rfs_err err = delegations_check(a->kv, command->target,
					     command->session, &done);

	if (err)
		return err;
	a->meta.next_ino += command->length;
	(void)hold_records_add(a, command->target,
			       (struct hold_run){first, a->meta.next_ino - 1});
	if (command->op == COMMAND_HOLD_UNUSED)
		(void)hold_records_add(
			a, command->target,
			(struct hold_run){UNUSED_BASE + first,
					  UNUSED_BASE + a->meta.next_ino - 1});
	a->result->value = first;
	return RFS_ERR_OK;
}

bool delegations_is_unused(struct kv *kv, uint64_t hold, uint64_t ino)
{
	return ino < UNUSED_BASE &&
	       delegations_have(kv, hold, UNUSED_BASE + ino);
}

void delegations_use(struct apply *a, uint64_t hold, uint64_t ino)
{
	struct hold_run run;

	if (!hold_records_run(a->kv, hold, UNUSED_BASE + ino, &run))
		return;
	run.last = UNUSED_BASE + ino;
	(void)hold_records_remove(a, hold, run);
}

enum rfs_err delegations_check(struct kv *kv, uint64_t hold, uint64_t session,
			       uint64_t *done)
{
	struct hold found;

	if (!find_hold(kv, hold, &found) || found.session != session ||
	    found.failed)
		return RFS_ERR_HOLD_LOST;
	*done = found.done;
	return RFS_ERR_OK;
}

void delegations_did(struct apply *a, uint64_t hold, uint64_t done)
{
	struct hold found;

	if (!find_hold(a->kv, hold, &found)) {
		kv_corrupt(a->kv);
		return;
	}
	found.done = done;
	found.heard_ts_ns = a->ts_ns;
	hold_records_save(a, &found);
}

/* --- ends --- */

void delegations_end(struct apply *a, uint64_t hold)
{
	/* Readers wait at their nodes for this event. */
	a->effects->holds_recalled |= delegations_only_readers(a->kv, hold);
	hold_records_end(a, hold);
	reservation_release_all(a->kv, hold);
}

void delegations_break(struct apply *a, uint64_t hold)
{
	struct hold found;

	if (find_hold(a->kv, hold, &found))
		break_hold(a, &found);
}

void delegations_fail(struct apply *a, uint64_t hold)
{
	struct hold found;

	if (!find_hold(a->kv, hold, &found) || !found.leased) {
		delegations_end(a, hold);
		return;
	}
	found.failed = true;
	hold_records_save(a, &found);
}

void delegations_give_back(struct apply *a, uint64_t hold, uint64_t session)
{
	struct hold found;

	if (find_hold(a->kv, hold, &found) && found.session == session)
		delegations_end(a, hold);
}

bool delegations_fence(struct apply *a, uint64_t session)
{
	struct hold hold = {.number = 0};
	bool has_dirs = false;

	while (next_hold(a->kv, &hold)) {
		if (hold.session != session)
			continue;
		hold.session = FENCED;
		hold.failed = !hold.of_files;
		hold.lapses = hold.is_whole = hold.guards = false;
		hold_records_save(a, &hold);
		reservation_release_all(a->kv, hold.number);
		has_dirs |= recall(a, &hold, 0) && !hold.of_files;
	}
	return has_dirs;
}

/* The session's delegations are broken, but its lease is only recalled. The
 * kernel may use the attributes that it cached under the lease even after the
 * mount has died (K6). */
void delegations_end_session(struct apply *a, uint64_t session)
{
	struct hold hold = {.number = 0};

	while (a->meta.hold_count && hold_records_next(a->kv, &hold)) {
		/* An administrator has ended this delegation's session by
		 * force. recall() breaks the delegation once its holder has
		 * been silent for too long. Call it here, because perhaps no
		 * command will ever ask for these directories. */
		if (hold.session == FENCED)
			(void)recall(a, &hold, 0);
		if (hold.session != session)
			continue;
		if (hold.shared)
			leases_recall(a, &hold, 0);
		else
			break_hold(a, &hold);
	}
}

/* --- asking --- */

bool delegations_any(struct kv *kv)
{
	return delegations_older(kv, UINT64_MAX);
}

bool delegations_next(struct kv *kv, struct hold *hold)
{
	while (next_hold(kv, hold))
		if (!hold->of_files)
			return true;
	return false;
}

bool delegations_older(struct kv *kv, uint64_t index)
{
	struct hold hold = {.number = 0};

	return next_hold(kv, &hold) && hold.number <= index;
}

static bool find_intact(struct kv *kv, const struct delegations_ask *ask,
			uint64_t ino, struct delegations_obstacle *found)
{
	const struct hold_run run = {ino, ino};
	struct hold hold = {.number = 0};

	do {
		if (!next_in_way(kv, ask->session, &run, &hold))
			return false;
	} while (hold.is_shown && ask->only_reads);
	const bool is_recalled = hold.recalled && !hold.only_readers;

	*found = (struct delegations_obstacle){
		.ino = ino,
		.guardian = hold.guards ? hold.session : 0,
		.is_recalled = is_recalled,
		.may_show = !is_recalled && !hold.of_files,
		.is_turn_asked = hold.only_readers,
	};
	return true;
}

static bool find_guard(struct kv *kv, uint64_t session, uint64_t ino,
		       struct delegations_obstacle *found)
{
	struct lapsed guard;

	if (!guards_of_inode(kv, session, ino, &guard))
		return false;
	*found = (struct delegations_obstacle){
		.ino = ino, .guardian = guard.guardian, .has_lapsed = true};
	return true;
}

bool delegations_find(struct kv *kv, const struct delegations_ask *ask,
		      struct delegations_obstacle *found)
{
	uint64_t inos[CONCERNED];

	concerned(kv, ask, inos);
	for (size_t i = 0; i < CONCERNED; i++)
		if (inos[i] != 0 && find_intact(kv, ask, inos[i], found))
			return true;
	for (size_t i = 0; i < CONCERNED; i++)
		if (inos[i] != 0 &&
		    find_guard(kv, ask->session, inos[i], found))
			return true;
	return false;
}

uint64_t delegations_recalled(struct kv *kv, uint64_t session, uint64_t *wanted)
{
	struct hold hold = {.number = 0};

	while (delegations_next(kv, &hold)) {
		if (hold.session != session || !hold.recalled)
			continue;
		*wanted = hold.wanted;
		return hold.number;
	}
	/* Also report a delegation that the cluster has taken from this session
	 * by force, if it still delays other sessions. The client may not know
	 * that it ever had the delegation, because the answer to COMMAND_HOLD
	 * may have been lost. */
	*wanted = 0;
	return guards_find(kv, session);
}

bool delegations_only_readers(struct kv *kv, uint64_t hold)
{
	struct hold found;

	return find_hold(kv, hold, &found) && found.only_readers;
}
