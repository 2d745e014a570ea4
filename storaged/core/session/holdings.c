/* Lists locks, open deleted files and directory owners. Adds what the clients
 * have reported about the processes behind them (notes.h). */
#include "storaged/core/session/holdings.h"

#include <sys/param.h>

#include "common/units.h"
#include "storaged/core/session/delegations.h"
#include "storaged/core/session/guards.h"
#include "storaged/core/session/locks.h"
#include "storaged/core/session/notes.h"
#include "storaged/core/session/owners.h"
#include "storaged/core/session/session_record.h"

/* The most waiting sessions that are listed for one delegation. */
#define WAITERS_SHOWN_MAX 1024u

static struct holding plain(const struct inode *inode, enum holding_kind kind,
			    uint64_t session)
{
	return (struct holding){
		.kind = kind,
		.session = session,
		.inode = inode,
		.claim = {.lock.last = LOCKTABLE_END, .uid = CLAIMS_NO_UID},
		.age_ns = -1,
	};
}

static void give(struct holdings *list, const struct holding *holding)
{
	list->work++;
	list->each(list->ctx, holding);
}

static enum holding_kind kind_of(const struct lock *lock)
{
	return lock->kind == LOCK_FILE ? HOLDING_FLOCK : HOLDING_RANGE;
}

/* A note is a client's report on a file, with a claim for each lock or open.
 * Returns how long the claim has been held or has waited, in ns, or -1 if
 * unknown. `waits` is the claim's present state; the lock may have been granted
 * since the note. */
static int64_t age_ns_of(const struct holdings *list, const struct note *note,
			 const struct claim *claim, bool waits)
{
	if (claim->waits && !waits)
		return list->now_ts_ns - MAX(note->ts_ns, note->granted_ts_ns);
	if (claim->since_sec == 0 || claim->since_sec > note->head.now_sec)
		return -1;
	return list->now_ts_ns - note->ts_ns +
	       (note->head.now_sec - claim->since_sec) * NS_PER_SEC;
}

/* A client describes its locks and opens of a file in a note; each of them is a
 * "claim". This function adds one entry to `list` for each claim in `note`. The
 * entries take their file and session from `model`. If `model` is marked as
 * waiting, so are all these entries. */
static void give_claims(struct holdings *list, const struct holding *model,
			const struct note *note)
{
	struct holding holding = *model;
	struct claim *claim = &holding.claim;
	struct reader r;

	holding.place = note->head;
	reader_init(&r, note->claims.data, note->claims.bytes);
	while (claims_read(&r, claim)) {
		const bool waits =
			model->claim.waits || (claim->waits && !claim->is_next);

		if (model->kind != HOLDING_DELETED)
			holding.kind = kind_of(&claim->lock);
		holding.age_ns = age_ns_of(list, note, claim, waits);
		claim->waits = waits;
		give(list, &holding);
	}
}

static void give_noted(struct holdings *list, const struct holding *model,
		       enum key_kind kind)
{
	struct note note;

	if (notes_find(list->kv, kind, model->session, model->inode->ino,
		       &note))
		give_claims(list, model, &note);
	else
		give(list, model);
}

static void give_delegated(struct holdings *list, const struct inode *inode,
			   uint64_t borrower)
{
	struct holding model = plain(inode, HOLDING_DELEGATION, borrower);
	struct bytes value;
	struct note note;
	struct reader r;
	struct key key;

	list->borrower = borrower;
	give_noted(list, &model, KEY_LOCKER);
	if (kv_get(list->kv, key_pair(&key, KEY_RECALL, borrower, inode->ino),
		   &value))
		return;
	model.claim.waits = true;
	reader_init(&r, value.data, value.bytes);
	while (notes_next_waiter(&r, list->now_ts_ns, &model.session, &note))
		give_claims(list, &model, &note);
}

/* Finds this lock among those that the client has described in its note. An
 * owner may hold one range and wait for another, so an entry that is held or
 * waiting like `lock` is preferred. */
static bool find_claim(const struct note *note, const struct lock *lock,
		       struct claim *found)
{
	bool is_found = false;
	struct claim claim;
	struct reader r;

	reader_init(&r, note->claims.data, note->claims.bytes);
	while (claims_read(&r, &claim)) {
		if (claim.lock.owner != lock->owner ||
		    claim.lock.kind != lock->kind)
			continue;
		*found = claim;
		is_found = true;
		if (claim.waits == (lock->ticket != 0))
			break;
	}
	return is_found;
}

static void give_lock(struct holdings *list, const struct inode *inode,
		      const struct lock *lock)
{
	struct holding holding = plain(inode, kind_of(lock), lock->session);
	const bool waits = lock->ticket != 0;
	uint32_t pid = lock->pid;
	struct note note;

	if (notes_find(list->kv, KEY_LOCKER, lock->session, inode->ino,
		       &note) &&
	    find_claim(&note, lock, &holding.claim)) {
		holding.age_ns = age_ns_of(list, &note, &holding.claim, waits);
		pid = holding.claim.lock.pid;
	}
	holding.place = note.head;
	holding.claim.lock = *lock;
	holding.claim.lock.pid = pid;
	holding.claim.waits = waits;
	give(list, &holding);
}

static void give_locks(struct holdings *list, const struct inode *inode)
{
	struct locks_record record;

	if (locks_load(list->kv, inode->ino, &record) == RFS_ERR_OK) {
		if (record.borrower != 0)
			give_delegated(list, inode, record.borrower);
		for (uint32_t i = 0; i < record.sharer_count; i++)
			give_delegated(list, inode, record.sharers[i]);
		for (size_t i = 0; i < record.table.count; i++)
			give_lock(list, inode, &record.table.locks[i]);
	}
	locktable_fini(&record.table);
}

static void give_owner(struct holdings *list, const struct inode *dir)
{
	struct owner_record owner;
	struct session session;

	if (owners_load(list->kv, dir->ino, &owner) ||
	    sessions_load(list->kv, owner.session, &session))
		return;
	struct holding holding = plain(dir, HOLDING_OWNER, owner.session);

	holding.claim.lock.exclusive = true;
	holding.age_ns = list->now_ts_ns - session.opened_ts_ns;
	give(list, &holding);
}

/* --- directory delegations --- */

struct delegation {
	uint64_t number;
	uint64_t holder;
	int64_t age_ns;
	uint64_t ino; /* the inode that is shown for the whole delegation */
};

/* Returns an inode to show for the whole delegation: its lowest existing inode
 * number. That is a directory, unless older files were moved into the delegated
 * directories. */
static uint64_t first_inode(struct kv *kv, uint64_t hold)
{
	struct hold_run run = {0, 0};
	struct inode inode;

	for (uint32_t i = 0; i < DELEGATIONS_NAMES_MAX &&
			     hold_records_run(kv, hold, run.last + 1, &run);
	     i++)
		if (inode_load(kv, run.first, &inode) == RFS_ERR_OK)
			return run.first;
	return INODE_ROOT;
}

static void give_changes(struct holdings *list, uint64_t ino, uint64_t session,
			 int64_t age_ns, bool waits)
{
	struct inode inode;

	if (inode_load(list->kv, ino, &inode) != RFS_ERR_OK)
		return;
	struct holding holding = plain(&inode, HOLDING_CHANGES, session);

	holding.claim.lock.exclusive = true;
	holding.claim.waits = waits;
	holding.age_ns = age_ns;
	give(list, &holding);
}

static bool is_among(uint64_t ino, const uint64_t *inos, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (inos[i] == ino)
			return true;
	return false;
}

/* Reports the sessions that wait for the delegation. Also reports its holder,
 * once for each inode that they wait for. */
static void give_delegation(struct holdings *list, const struct delegation *d,
			    uint64_t only_ino)
{
	struct guards_waiter waiter = {.session = 0};
	uint64_t shown[WAITERS_SHOWN_MAX];
	size_t count = 0;

	while (count < WAITERS_SHOWN_MAX &&
	       guards_next_waiter(list->kv, d->number, list->now_ts_ns,
				  &waiter)) {
		const uint64_t ino = waiter.ino != 0 ? waiter.ino : d->ino;

		if (only_ino != 0 && ino != only_ino)
			continue;
		if (!is_among(ino, shown, count))
			give_changes(list, ino, d->holder, d->age_ns, false);
		shown[count++] = ino;
		give_changes(list, ino, waiter.session,
			     list->now_ts_ns - waiter.since_ts_ns, true);
	}
	if (count == 0 && (only_ino == 0 || only_ino == d->ino))
		give_changes(list, d->ino, d->holder, d->age_ns, false);
}

/* Lists the directory delegations that delay others: those that are recalled,
 * and broken ones that still guard their inodes (guards.h). */
static void give_delegations(struct holdings *list, uint64_t only_ino)
{
	struct lapsed lapsed = {.number = 0};
	struct hold hold = {.number = 0};
	struct kv *kv = list->kv;

	while (delegations_next(kv, &hold)) {
		if (!hold.guards || !hold.recalled)
			continue;
		const struct delegation d = {
			hold.number, hold.session, -1,
			hold.wanted != 0 ? hold.wanted
					 : first_inode(kv, hold.number)};

		give_delegation(list, &d, only_ino);
	}
	while (lapsed_next(kv, &lapsed)) {
		if (!lapsed_guards(kv, &lapsed))
			continue;
		const struct delegation d = {lapsed.number, lapsed.guardian,
					     list->now_ts_ns -
						     lapsed.since_ts_ns,
					     first_inode(kv, lapsed.number)};

		give_delegation(list, &d, only_ino);
	}
}

void holdings_of(struct holdings *list, uint64_t ino)
{
	struct inode inode;

	if (inode_load(list->kv, ino, &inode) != RFS_ERR_OK)
		return;
	give_locks(list, &inode);
	give_owner(list, &inode);
	give_delegations(list, ino);
}

/* --- listing everything; a step returns false after the last record --- */

static bool step_inodes(struct holdings *list, struct holdings_cursor *cursor,
			enum key_kind kind)
{
	struct bytes found, value;
	struct inode inode;
	struct key key;

	if (kv_seek(list->kv, key_number(&key, kind, cursor->first), &found,
		    &value) ||
	    !key_is_number(found, kind, &cursor->first))
		return false;
	if (inode_load(list->kv, cursor->first++, &inode) == RFS_ERR_OK)
		(kind == KEY_LOCKS ? give_locks : give_owner)(list, &inode);
	return true;
}

static bool step_pins(struct holdings *list, struct holdings_cursor *cursor)
{
	struct bytes found, value;
	struct inode inode;
	struct key key;

	if (kv_seek(list->kv,
		    key_pair(&key, KEY_PIN, cursor->first, cursor->second),
		    &found, &value) ||
	    !key_is_any_pair(found, KEY_PIN, &cursor->first, &cursor->second))
		return false;
	if (inode_load(list->kv, cursor->second++, &inode) || inode.nlink > 0)
		return true;
	const struct holding model =
		plain(&inode, HOLDING_DELETED, cursor->first);

	give_noted(list, &model, KEY_PIN);
	return true;
}

bool holdings_go_on(struct holdings *list, struct holdings_cursor *cursor,
		    uint32_t work_max)
{
	static const enum key_kind stages[] = {
		KEY_LOCKS, KEY_OWNER, [HOLDINGS_STAGE_DELETED] = KEY_PIN};

	while (cursor->stage < sizeof(stages) / sizeof(stages[0])) {
		const enum key_kind kind = stages[cursor->stage];

		if (list->work++ >= work_max)
			return false;
		if (kind == KEY_PIN ? step_pins(list, cursor)
				    : step_inodes(list, cursor, kind))
			continue;
		if (kind == KEY_OWNER)
			give_delegations(list, 0);
		cursor->stage++;
		cursor->first = 0;
	}
	return true;
}

static bool has_record(struct kv *kv, enum key_kind kind, uint64_t session)
{
	struct bytes found, value;
	struct key key;
	uint64_t ino;

	return !kv_seek(kv, key_pair(&key, kind, session, 0), &found, &value) &&
	       key_is_pair(found, kind, session, &ino);
}

bool holdings_any(struct kv *kv, uint64_t session)
{
	return has_record(kv, KEY_LOCKER, session) ||
	       has_record(kv, KEY_PIN, session) ||
	       guards_find(kv, session) != 0;
}
