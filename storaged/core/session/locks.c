/* Stores file locks. Each locked file has a record with its locks. An index
 * with a record for each session and file finds the locks of a session that has
 * ended. */
#include "storaged/core/session/locks.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "common/check.h"
#include "storaged/core/record/keys.h"
#include "storaged/core/auth/permissions.h"
#include "storaged/core/session/expired.h"
#include "storaged/core/session/lock_claims.h"
#include "storaged/core/session/notes.h"
#include "storaged/core/session/program_locks.h"

#define HEAD_BYTES   10u
#define RECORD_BYTES (HEAD_BYTES + LOCKTABLE_LOCKS_MAX * LOCKTABLE_LOCK_BYTES)
/* Used in place of a session in the keys that list the ended sessions. */
#define ENDED 0u
/* The most files of one session that are searched for a deadlock. */
#define WAITS_MAX 64u

/* The first byte of a record says which locking rules apply. A command of
 * format 14 or later sets LINUX_RULES. The choice is stored because the end of
 * a session, which is no lock command, needs it too. WITH_SHARERS means
 * LINUX_RULES, and that a list of sharers precedes the locks. */
enum { OLD_RULES = 1, LINUX_RULES = 2, WITH_SHARERS = 3 };

/* --- records --- */

enum rfs_err locks_load(struct kv *kv, uint64_t ino,
			struct locks_record *record)
{
	struct key key;
	struct bytes value;
	struct reader r;

	*record = (struct locks_record){.table.old_rules = true};
	enum rfs_err err = kv_get(kv, key_number(&key, KEY_LOCKS, ino), &value);

	if (err != RFS_ERR_OK)
		return err == RFS_ERR_NOENT ? RFS_ERR_OK : err;
	reader_init(&r, value.data, value.bytes);
	uint8_t rules = reader_u8(&r);

	record->borrower = reader_u64le(&r);
	record->recalled = reader_u8(&r) != 0;
	if (rules == WITH_SHARERS) {
		const uint32_t count = reader_u32le(&r);

		if (count > LOCKS_SHARERS_MAX)
			return kv_corrupt(kv);
		while (record->sharer_count < count)
			record->sharers[record->sharer_count++] =
				reader_u64le(&r);
		rules = LINUX_RULES;
	}
	err = locktable_read(&r, &record->table);
	record->table.old_rules = rules != LINUX_RULES;
	return err == RFS_ERR_CORRUPT ? kv_corrupt(kv) : err;
}

/* Returns record->sharer_count if the session is no sharer. */
static uint32_t sharer_index(const struct locks_record *record,
			     uint64_t session)
{
	uint32_t i = 0;

	while (i < record->sharer_count && record->sharers[i] != session)
		i++;
	return i;
}

static bool has_delegation(const struct locks_record *record, uint64_t session)
{
	return record->borrower == session ||
	       sharer_index(record, session) < record->sharer_count;
}

static bool is_delegated(const struct locks_record *record)
{
	return record->borrower != 0 || record->sharer_count > 0;
}

bool locks_may_hide(const struct locks_record *record,
		    const struct lock *wanted)
{
	return record->borrower != 0 ||
	       (record->sharer_count > 0 && wanted->exclusive);
}

/* Returns true if the table has no exclusive lock and no waiting request. */
static bool is_all_shared(const struct locktable *table)
{
	for (size_t i = 0; i < table->count; i++)
		if (table->locks[i].exclusive || table->locks[i].ticket != 0)
			return false;
	return true;
}

bool locks_exist(struct kv *kv, uint64_t ino)
{
	struct key key;
	struct bytes value;

	return kv_get(kv, key_number(&key, KEY_LOCKS, ino), &value) ==
	       RFS_ERR_OK;
}

bool locks_are_shown(struct kv *kv, uint64_t ino)
{
	struct inode inode;

	return inode_load(kv, ino, &inode) == RFS_ERR_OK && S_ISDIR(inode.mode);
}

static void write_head(struct writer *w, const struct locks_record *record)
{
	writer_u8(w, record->sharer_count > 0  ? WITH_SHARERS
		     : record->table.old_rules ? OLD_RULES
					       : LINUX_RULES);
	writer_u64le(w, record->borrower);
	writer_u8(w, record->recalled);
	if (record->sharer_count > 0)
		writer_u32le(w, record->sharer_count);
	for (uint32_t i = 0; i < record->sharer_count; i++)
		writer_u64le(w, record->sharers[i]);
}

static void save(struct apply *a, uint64_t ino,
		 const struct locks_record *record)
{
	struct key key;
	struct writer w;

	CHECK(record->sharer_count == 0 ||
	      (record->borrower == 0 && is_all_shared(&record->table)));
	a->effects->locks_ino = ino;
	lock_claims_note(a, ino, &record->table);
	if (!is_delegated(record) && record->table.count == 0) {
		/* The file has no locks now, so delete its record. After an
		 * unlock or a cancelled wait, there may be no record to delete.
		 */
		if (locks_exist(a->kv, ino))
			kv_del(a->kv, key_number(&key, KEY_LOCKS, ino));
		return;
	}
	const size_t bytes = HEAD_BYTES + sizeof(uint32_t) +
			     record->sharer_count * sizeof(uint64_t) +
			     record->table.count * LOCKTABLE_LOCK_BYTES;
	uint8_t *image = malloc(bytes);

	if (image == NULL) {
		a->kv->failed = RFS_ERR_NOMEM;
		return;
	}
	writer_init(&w, image, bytes);
	write_head(&w, record);
	locktable_write(&w, &record->table);
	CHECK(!w.bad);
	kv_put(a->kv, key_number(&key, KEY_LOCKS, ino),
	       (struct bytes){image, writer_bytes(&w)});
	free(image);
}

bool locks_concern(struct kv *kv, uint64_t session, uint64_t ino)
{
	struct key key;
	struct bytes value;

	return kv_get(kv, key_pair(&key, KEY_LOCKER, session, ino), &value) ==
	       RFS_ERR_OK;
}

/* Updates the index record that says that this session has locks on this file,
 * so that it agrees with *record. */
static void note_session(struct apply *a, uint64_t session, uint64_t ino,
			 const struct locks_record *record)
{
	const bool wanted = has_delegation(record, session) ||
			    locktable_has_session(&record->table, session);
	struct key key;

	if (wanted &&
	    (a->command->note.bytes > 0 || !locks_concern(a->kv, session, ino)))
		notes_put_locker(a);
	else if (!wanted && locks_concern(a->kv, session, ino))
		kv_del(a->kv, key_pair(&key, KEY_LOCKER, session, ino));
}

/* Grants the waiting locks that nothing blocks any more. */
static void grant(struct apply *a, uint64_t ino, struct locktable *table)
{
	if (locktable_settle(table) == 0)
		return;
	for (size_t i = 0; i < table->count; i++)
		if (table->locks[i].ticket == 0)
			notes_grant(a, table->locks[i].session, ino);
}

/* --- deadlocks --- */

struct search {
	struct kv *kv;
	/* The lock record that find_wait() loaded last. */
	struct locks_record found;
};

static const struct lock *wait_in(const struct locktable *table,
				  uint64_t session, uint64_t owner)
{
	for (size_t i = 0; i < table->count; i++)
		if (table->locks[i].ticket != 0 &&
		    table->locks[i].session == session &&
		    table->locks[i].owner == owner)
			return &table->locks[i];
	return NULL;
}

/* Finds a lock that this owner waits for, in the first WAITS_MAX files of its
 * session. */
static const struct lock *find_wait(void *ctx, uint64_t session, uint64_t owner,
				    const struct locktable **table)
{
	struct search *search = ctx;
	struct key key;
	struct bytes found, value;
	uint64_t ino = 0;

	for (uint32_t i = 0;
	     i < WAITS_MAX &&
	     kv_seek(search->kv, key_pair(&key, KEY_LOCKER, session, ino),
		     &found, &value) == RFS_ERR_OK &&
	     key_is_pair(found, KEY_LOCKER, session, &ino);
	     i++) {
		locktable_fini(&search->found.table);
		if (locks_load(search->kv, ino, &search->found) != RFS_ERR_OK)
			return NULL;
		const struct lock *lock =
			wait_in(&search->found.table, session, owner);

		*table = &search->found.table;
		if (lock != NULL)
			return lock;
		ino++;
	}
	return NULL;
}

/* As in Linux, only byte-range locks are checked for deadlocks. */
static bool is_deadlock(struct apply *a, const struct locks_record *record,
			const struct lock *wanted)
{
	struct search search = {.kv = a->kv};

	if (wanted->kind != LOCK_RANGE)
		return false;
	bool is = locktable_is_deadlock(&record->table, wanted, find_wait,
					&search);

	locktable_fini(&search.found.table);
	return is;
}

/* --- commands --- */

static enum rfs_err wait_or_take(struct apply *a, struct locks_record *record,
				 const struct lock *wanted)
{
	bool waits;

	if (locktable_conflict(&record->table, wanted) != NULL &&
	    is_deadlock(a, record, wanted))
		return RFS_ERR_DEADLOCK;
	enum rfs_err err = locktable_wait(&record->table, wanted, &waits);

	if (err == RFS_ERR_OK && waits)
		a->result->value = wanted->ticket;
	return err;
}

/* A session may cancel only its own wait. Another session would mistake the end
 * of its wait for a grant. */
static bool may_cancel(const struct command *command,
		       const struct locktable *table, uint64_t ticket)
{
	for (size_t i = 0; i < table->count && command->linux_locks; i++)
		if (table->locks[i].ticket == ticket &&
		    table->locks[i].session != command->session)
			return false;
	return true;
}

static enum rfs_err carry_out(struct apply *a, struct locks_record *record,
			      struct lock *lock)
{
	switch (a->command->flags) {
	case COMMAND_LOCK_RELEASE:
		return locktable_release(&record->table, lock);
	case COMMAND_LOCK_CANCEL:
		a->result->value =
			may_cancel(a->command, &record->table, lock->ticket) &&
			locktable_cancel(&record->table, lock->ticket);
		return RFS_ERR_OK;
	case COMMAND_LOCK_WAIT:
		lock->ticket = a->index << LOCKS_TICKET_BITS;
		return wait_or_take(a, record, lock);
	default:
		lock->ticket = 0;
		return locktable_take(&record->table, lock);
	}
}

/* Decodes the command's data, which must be a table with exactly one lock. */
static bool read_lock(const struct command *command, struct lock *lock)
{
	struct locktable one;
	struct reader r;

	reader_init(&r, command->data.data, command->data.bytes);
	bool good = locktable_read(&r, &one) == RFS_ERR_OK && one.count == 1;

	if (good) {
		*lock = one.locks[0];
		lock->session = command->session;
	}
	locktable_fini(&one);
	return good;
}

/* Asks the borrower or the sharers to return their lock delegations, and
 * returns BUSY. BUSY is not recorded as an answer, so the same command can be
 * tried again. */
static enum rfs_err recall(struct apply *a, struct locks_record *record)
{
	const bool is_shared = record->borrower == 0;
	const uint64_t *holders =
		is_shared ? record->sharers : &record->borrower;
	const uint32_t count = is_shared ? record->sharer_count : 1;
	struct key key;

	if (!record->recalled) {
		record->recalled = true;
		save(a, a->command->ino, record);
		for (uint32_t i = 0; i < count; i++)
			kv_put(a->kv,
			       key_pair(&key, KEY_RECALL, holders[i],
					a->command->ino),
			       (struct bytes){0});
	}
	notes_add_waiter(a, holders[0]);
	return RFS_ERR_BUSY;
}

/* Ends the session's lock delegation, of either kind, if it has one. */
static void end_loan(struct apply *a, uint64_t ino, struct locks_record *record,
		     uint64_t session)
{
	struct key key;

	if (!has_delegation(record, session))
		return;
	if (record->recalled)
		kv_del(a->kv, key_pair(&key, KEY_RECALL, session, ino));
	if (record->borrower == session) {
		record->borrower = 0;
	} else {
		const uint32_t index = sharer_index(record, session);

		record->sharers[index] =
			record->sharers[--record->sharer_count];
	}
	record->recalled = record->recalled && is_delegated(record);
}

/* Returns true if the command's result depends on the shared locks of others.
 * A client that tests for such locks cancels the ticket 0. */
static bool needs_shared_locks(const struct command *command,
			       const struct lock *lock)
{
	if (command->flags == COMMAND_LOCK_CANCEL)
		return lock->ticket == 0;
	return command->flags != COMMAND_LOCK_RELEASE && lock->exclusive;
}

static enum rfs_err change(struct apply *a, struct locks_record *record,
			   struct lock *lock)
{
	if (has_delegation(record, a->command->session))
		return RFS_ERR_INVALID;
	if (record->borrower != 0)
		return recall(a, record);
	if (record->sharer_count > 0 && needs_shared_locks(a->command, lock))
		return recall(a, record);
	if (a->command->linux_locks)
		record->table.old_rules = false;
	enum rfs_err err = carry_out(a, record, lock);

	if (err != RFS_ERR_OK)
		return err;
	grant(a, a->command->ino, &record->table);
	note_session(a, a->command->session, a->command->ino, record);
	save(a, a->command->ino, record);
	return RFS_ERR_OK;
}

/* Treats NOMEM as a failure of kv, which ends the transaction. */
static enum rfs_err settled(struct apply *a, enum rfs_err err)
{
	if (err == RFS_ERR_NOMEM)
		a->kv->failed = err;
	return err;
}

enum rfs_err locks_change(struct apply *a)
{
	struct locks_record record;
	struct inode inode;
	struct lock lock;
	enum rfs_err err = inode_load(a->kv, a->command->ino, &inode);

	if (err == RFS_ERR_OK)
		err = permissions_open(a->kv, &a->command->user, &inode);
	if (err != RFS_ERR_OK)
		return err;
	if (!read_lock(a->command, &lock))
		return RFS_ERR_INVALID;
	err = locks_load(a->kv, a->command->ino, &record);
	if (err == RFS_ERR_OK)
		err = change(a, &record, &lock);
	if (err == RFS_ERR_OK && S_ISDIR(inode.mode))
		apply_changed(a, inode.ino);
	locktable_fini(&record.table);
	return settled(a, err);
}

/* Lets the session manage the file's locks by itself (a lock delegation). This
 * is granted only if nobody holds or waits for a lock of the file. */
enum rfs_err locks_borrow(struct apply *a)
{
	const uint64_t session = a->command->session, ino = a->command->ino;
	struct locks_record record;
	struct inode inode;
	enum rfs_err err = inode_load(a->kv, ino, &inode);

	if (err == RFS_ERR_OK)
		err = permissions_open(a->kv, &a->command->user, &inode);
	if (err != RFS_ERR_OK)
		return err;
	err = locks_load(a->kv, ino, &record);
	if (err == RFS_ERR_OK && record.borrower == session) {
		/* The session has the delegation already. */
	} else if (err == RFS_ERR_OK && record.borrower != 0) {
		err = recall(a, &record);
	} else if (err == RFS_ERR_OK &&
		   (record.table.count > 0 || record.sharer_count > 0 ||
		    lock_claims_exist(a->kv, ino))) {
		err = RFS_ERR_LOCKED;
	} else if (err == RFS_ERR_OK) {
		record.borrower = session;
		note_session(a, session, ino, &record);
		save(a, ino, &record);
	}
	locktable_fini(&record.table);
	return settled(a, err);
}

/* No new sharer joins during a recall, so that readers cannot starve a writer.
 */
static enum rfs_err share(struct apply *a, struct locks_record *record)
{
	const uint64_t session = a->command->session, ino = a->command->ino;

	if (record->borrower == session)
		return RFS_ERR_INVALID;
	if (record->borrower != 0)
		return recall(a, record);
	if (has_delegation(record, session))
		return RFS_ERR_OK;
	if (!is_all_shared(&record->table) || record->recalled ||
	    record->sharer_count == LOCKS_SHARERS_MAX ||
	    lock_claims_exist(a->kv, ino))
		return RFS_ERR_LOCKED;
	locktable_drop_session(&record->table, session);
	record->sharers[record->sharer_count++] = session;
	note_session(a, session, ino, record);
	save(a, ino, record);
	return RFS_ERR_OK;
}

enum rfs_err locks_share(struct apply *a)
{
	struct locks_record record;
	struct inode inode;
	enum rfs_err err = inode_load(a->kv, a->command->ino, &inode);

	if (err == RFS_ERR_OK)
		err = permissions_open(a->kv, &a->command->user, &inode);
	if (err != RFS_ERR_OK)
		return err;
	/* Every change of a directory's locks must recall leases (M16). */
	if (S_ISDIR(inode.mode))
		return RFS_ERR_ISDIR;
	err = locks_load(a->kv, inode.ino, &record);
	if (err == RFS_ERR_OK)
		err = share(a, &record);
	locktable_fini(&record.table);
	return settled(a, err);
}

/* Prepares a lock table that a mount has handed back. Each lock gets the
 * command's session, and each waiting request gets a new ticket number. */
static void adopt(struct apply *a, struct locktable *table)
{
	for (size_t i = 0; i < table->count; i++) {
		struct lock *lock = &table->locks[i];

		lock->session = a->command->session;
		if (lock->ticket != 0)
			lock->ticket = (a->index << LOCKS_TICKET_BITS) + i + 1;
	}
}

enum rfs_err locks_return(struct apply *a)
{
	const uint64_t session = a->command->session, ino = a->command->ino;
	struct locks_record record;
	struct reader r;
	enum rfs_err err = locks_load(a->kv, ino, &record);

	if (err == RFS_ERR_OK && record.borrower != session)
		err = RFS_ERR_INVALID;
	if (err == RFS_ERR_OK) {
		locktable_fini(&record.table);
		reader_init(&r, a->command->data.data, a->command->data.bytes);
		err = locktable_read(&r, &record.table);
		record.table.old_rules = true;
		if (err == RFS_ERR_CORRUPT)
			err = RFS_ERR_INVALID;
	}
	if (err == RFS_ERR_OK) {
		end_loan(a, ino, &record, session);
		adopt(a, &record.table);
		grant(a, ino, &record.table);
		note_session(a, session, ino, &record);
		save(a, ino, &record);
	}
	locktable_fini(&record.table);
	return settled(a, err);
}

/* Replaces all locks and waits of the session with the listed locks. If
 * may_borrow is set and no other session uses the file's locks, the session
 * instead gets the right to manage them itself (a lock delegation). */
static enum rfs_err restate(struct apply *a, struct locks_record *record,
			    const struct locktable *listed, bool may_borrow)
{
	const uint64_t session = a->command->session;
	const bool others_share = record->sharer_count >
				  (has_delegation(record, session) ? 1u : 0u);
	enum rfs_err err = RFS_ERR_OK;

	if (others_share && !is_all_shared(listed))
		return RFS_ERR_LOCKED;
	locktable_drop_session(&record->table, session);
	record->table.old_rules = false;
	const bool borrows = may_borrow && record->table.count == 0 &&
			     !record->recalled && !others_share;

	for (size_t i = 0; i < listed->count && !borrows && !err; i++) {
		struct lock lock = listed->locks[i];

		lock.session = session;
		err = locktable_take(&record->table, &lock);
	}
	if (err != RFS_ERR_OK)
		return err;
	end_loan(a, a->command->ino, record, session);
	record->borrower = borrows ? session : 0;
	a->result->value = borrows;
	grant(a, a->command->ino, &record->table);
	note_session(a, session, a->command->ino, record);
	save(a, a->command->ino, record);
	return RFS_ERR_OK;
}

/* Permissions are not checked here. They were checked when the session first
 * locked the file. */
enum rfs_err locks_reset(struct apply *a)
{
	struct locks_record record;
	struct locktable listed;
	struct reader r;

	if (!locks_concern(a->kv, a->command->session, a->command->ino))
		return a->command->data.bytes == 0 ? RFS_ERR_OK : RFS_ERR_NOENT;
	reader_init(&r, a->command->data.data, a->command->data.bytes);
	enum rfs_err err = locktable_read(&r, &listed);
	const bool may_borrow = (a->command->flags & COMMAND_LOCK_BORROWS) &&
				!lock_claims_exist(a->kv, a->command->ino);

	if (err == RFS_ERR_OK) {
		err = locks_load(a->kv, a->command->ino, &record);
		if (err == RFS_ERR_OK)
			err = restate(a, &record, &listed, may_borrow);
		locktable_fini(&record.table);
	} else if (err == RFS_ERR_CORRUPT) {
		err = RFS_ERR_INVALID;
	}
	locktable_fini(&listed);
	return settled(a, err);
}

/* --- ends --- */

static bool first_file(struct kv *kv, uint64_t session, uint64_t *ino)
{
	struct key key;
	struct bytes found, value;

	return kv_seek(kv, key_pair(&key, KEY_LOCKER, session, 0), &found,
		       &value) == RFS_ERR_OK &&
	       key_is_pair(found, KEY_LOCKER, session, ino);
}

/* Queues the session for locks_reap(). The record in that queue has a one-byte
 * value if the mount may get these locks back later (lock_claims.h). Otherwise
 * its value is empty. */
void locks_end_session(struct apply *a, uint64_t session)
{
	static const uint8_t claims = 1;
	struct expired expired;
	struct key key;
	uint64_t ino;
	const bool has_claims = a->command->op == COMMAND_EXPIRE_CLAIMING &&
				expired_find(a->kv, session, &expired);

	if (first_file(a->kv, session, &ino) ||
	    program_locks_any(a->kv, session))
		kv_put(a->kv, key_pair(&key, KEY_LOCKER, ENDED, session),
		       (struct bytes){&claims, has_claims});
}

static bool leaves_claims(struct kv *kv, uint64_t session)
{
	struct bytes value;
	struct key key;

	return kv_get(kv, key_pair(&key, KEY_LOCKER, ENDED, session), &value) ==
		       RFS_ERR_OK &&
	       value.bytes > 0;
}

/* The cluster does not see the locks of sharers. So a new claim must count any
 * shared lock as taken. No sharer joins while the claim exists. */
static void note_sharers(struct apply *a, uint64_t ino,
			 const struct locks_record *record)
{
	struct lock any = {.session = record->sharers[0],
			   .last = LOCKTABLE_END};

	if (record->sharer_count > 0)
		lock_claims_note(
			a, ino, &(struct locktable){.locks = &any, .count = 1});
}

static void give_up(struct apply *a, uint64_t session, uint64_t ino)
{
	struct locks_record record;
	struct key key;

	kv_del(a->kv, key_pair(&key, KEY_LOCKER, session, ino));
	if (leaves_claims(a->kv, session))
		lock_claims_add(a, ino, session);
	if (locks_load(a->kv, ino, &record) == RFS_ERR_OK) {
		locktable_drop_session(&record.table, session);
		grant(a, ino, &record.table);
		end_loan(a, ino, &record, session);
		note_sharers(a, ino, &record);
		save(a, ino, &record);
	}
	locktable_fini(&record.table);
}

void locks_reap(struct apply *a, uint32_t limit)
{
	uint64_t session, ino;
	struct key key;

	while (limit-- > 0 && first_file(a->kv, ENDED, &session)) {
		if (first_file(a->kv, session, &ino))
			give_up(a, session, ino);
		else if (!program_locks_reap(a, session))
			kv_del(a->kv,
			       key_pair(&key, KEY_LOCKER, ENDED, session));
	}
}

bool locks_need_reaping(struct kv *kv)
{
	uint64_t session;

	return first_file(kv, ENDED, &session);
}

void locks_erase(struct apply *a, uint64_t ino)
{
	struct locks_record record;
	struct key key;

	lock_claims_erase(a, ino);
	program_locks_erase(a, ino);
	if (locks_load(a->kv, ino, &record) == RFS_ERR_OK &&
	    (is_delegated(&record) || record.table.count > 0)) {
		kv_del(a->kv, key_number(&key, KEY_LOCKS, ino));
		for (size_t i = 0; i < record.table.count; i++) {
			const uint64_t session = record.table.locks[i].session;

			/* The index has one record for all locks of a session
			 * on this file. An earlier turn of this loop may have
			 * deleted it already. */
			if (locks_concern(a->kv, session, ino))
				kv_del(a->kv, key_pair(&key, KEY_LOCKER,
						       session, ino));
		}
		while (is_delegated(&record)) {
			const uint64_t session = record.borrower != 0
							 ? record.borrower
							 : record.sharers[0];

			kv_del(a->kv, key_pair(&key, KEY_LOCKER, session, ino));
			end_loan(a, ino, &record, session);
		}
	}
	locktable_fini(&record.table);
}

uint64_t locks_recalled(struct kv *kv, uint64_t session)
{
	struct key key;
	struct bytes found, value;
	uint64_t ino;

	if (kv_seek(kv, key_pair(&key, KEY_RECALL, session, 0), &found,
		    &value) != RFS_ERR_OK ||
	    !key_is_pair(found, KEY_RECALL, session, &ino))
		return 0;
	return ino;
}

/* --- passing locks on to a mount's next session --- */

static void give_up_ended(struct apply *a, uint64_t ino)
{
	struct bytes found, value;
	struct key key;

	for (uint64_t session = 0;
	     kv_seek(a->kv, key_pair(&key, KEY_LOCKER, ENDED, session), &found,
		     &value) == RFS_ERR_OK &&
	     key_is_pair(found, KEY_LOCKER, ENDED, &session);
	     session++)
		if (locks_concern(a->kv, session, ino))
			give_up(a, session, ino);
}

/* Checks that the command's session may take over the locks of the expired
 * session command->target. Both must have the same label (client name), because
 * file permissions are not checked here. */
static enum rfs_err check_heir(struct apply *a)
{
	struct session heir;
	struct expired expired;
	const enum rfs_err err =
		sessions_load(a->kv, a->command->session, &heir);

	if (err != RFS_ERR_OK)
		return err;
	return expired_find(a->kv, a->command->target, &expired) &&
			       expired.label.bytes == heir.label_bytes &&
			       memcmp(expired.label.data, heir.label,
				      heir.label_bytes) == 0
		       ? RFS_ERR_OK
		       : RFS_ERR_LOCKED;
}

/* A mount's session has expired, and its new session asks to get the `listed`
 * locks back. lock_claims.h keeps a record of the locks that may be claimed.
 * That record lacks any locks that the mount has got back in another session
 * meanwhile. So this function also checks the file's present locks.
 *
 * A program may have changed a memory mapping of the file without a lock. The
 * mount then gets its lock delegation back, until it has written those changes
 * (F21).
 */
static enum rfs_err reclaim(struct apply *a, struct locktable *listed)
{
	const bool is_untouched = a->command->flags & COMMAND_LOCK_UNTOUCHED;
	struct locks_record record;
	enum rfs_err err = locks_load(a->kv, a->command->ino, &record);

	if (err == RFS_ERR_OK && record.borrower != 0 &&
	    record.borrower != a->command->session)
		err = RFS_ERR_LOCKED;
	for (size_t i = 0; i < listed->count && err == RFS_ERR_OK; i++) {
		listed->locks[i].session = a->command->session;
		listed->locks[i].ticket = 0;
		if (locktable_conflict(&record.table, &listed->locks[i]))
			err = RFS_ERR_LOCKED;
	}
	if (err == RFS_ERR_OK &&
	    record.table.count + listed->count > LOCKTABLE_LOCKS_MAX &&
	    !locks_concern(a->kv, a->command->session, a->command->ino))
		err = RFS_ERR_LOCKED;
	if (err == RFS_ERR_OK)
		err = lock_claims_redeem(a, listed);
	if (err == RFS_ERR_OK)
		err = restate(a, &record, listed, is_untouched);
	locktable_fini(&record.table);
	return err == RFS_ERR_EXIST ? RFS_ERR_OK : err;
}

enum rfs_err locks_reclaim(struct apply *a)
{
	struct locktable listed;
	struct reader r;

	reader_init(&r, a->command->data.data, a->command->data.bytes);
	enum rfs_err err = locktable_read(&r, &listed);

	if (err == RFS_ERR_OK)
		err = check_heir(a);
	else if (err == RFS_ERR_CORRUPT)
		err = RFS_ERR_INVALID;
	if (err == RFS_ERR_OK) {
		give_up_ended(a, a->command->ino);
		err = reclaim(a, &listed);
	}
	locktable_fini(&listed);
	return settled(a, err);
}
