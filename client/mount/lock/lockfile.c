/* Taking and releasing the locks of one file, here or in the cluster. */
#include "client/mount/lock/lockfile.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <sys/param.h>

#include "client/lib/session.h"
#include "client/mount/lock/walindex.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"

#define KEEP_NS	     (5 * NS_PER_SEC) /* a borrowed table without locks */
#define CONTENDED_NS NS_PER_SEC	      /* no loan after others wanted the file */
#define LOOK_NS	     NS_PER_SEC	      /* in case an event was missed */
#define RETRY_MIN_NS (2 * NS_PER_MS)
#define RETRY_MAX_NS (250 * NS_PER_MS)

void lockfile_init(struct lockfile *file, struct raftfs *fs, uint64_t ino,
		   const struct lockfile_writer *writer)
{
	*file = (struct lockfile){.of = {fs, ino, 0}, .writer = writer};
}

void lockfile_fini(struct lockfile *file)
{
	(void)!session_fence_file(file->of.fs, file->of.ino, 0);
	locktable_fini(&file->table);
}

bool lockfile_claim(struct lockfile_request *request)
{
	unsigned int state = LOCKFILE_WAITS;

	return atomic_compare_exchange_strong(&request->state, &state, 0) ||
	       state != LOCKFILE_ABANDONED;
}

static bool decides_here(const struct lockfile *file)
{
	return file->mode != LOCKFILE_CLUSTER;
}

static bool has_exclusive(const struct lockfile *file, const struct lock *lock)
{
	return locktable_find_own(&file->table, lock, true) != NULL;
}

static bool has_any(const struct lockfile *file, const struct lock *lock)
{
	return locktable_find_own(&file->table, lock, false) != NULL;
}

/* --- data under locks --- */

static void write_out(struct lockfile *file)
{
	file->writer->write(file->writer->ctx, file->of.ino);
	file->unwritten = false;
}

/* The owner is about to lose exclusive locks in this range. The next owner on
 * this mount shares the pages, so with a borrowed table they can wait (F21). */
static void before_yielding(struct lockfile *file, const struct lock *range)
{
	if (!has_exclusive(file, range))
		return;
	if (file->mode == LOCKFILE_BORROWED)
		file->unwritten = true;
	else if (file->mode == LOCKFILE_CLUSTER)
		write_out(file);
}

/* After each change of the file's state, before a program hears of it. */
static void publish(struct lockfile *file)
{
	const bool has_locks = file->table.count > 0;

	if (file->mode == LOCKFILE_ALONE && !has_locks)
		file->mode = LOCKFILE_CLUSTER;
	const uint64_t session =
		file->mode == LOCKFILE_ALONE ? 0 : file->of.session;
	const uint64_t fence = has_locks || file->unwritten ? session : 0;

	file->held_in = has_locks ? session : 0;
	if (fence == file->fence)
		return;
	file->fence = fence;
	CHECK(session_fence_file(file->of.fs, file->of.ino, fence) ==
	      RFS_ERR_OK);
}

/* --- faults --- */

/* Mapped changes meet the fence now, and are dropped. Waiting requests have
 * nothing to lose, and ask again in the next session. */
static void lose_session(struct lockfile *file)
{
	for (struct lockfile_request *r = file->requests; r; r = r->next)
		r->ticket = 0;
	file->mode = LOCKFILE_CLUSTER;
	file->in_doubt = false;
	file->lost = file->table.count > 0;
	if (file->unwritten)
		write_out(file);
	if (!file->lost)
		file->of.session = 0;
}

/* Every result of a call passes here. */
static enum rfs_err heard(struct lockfile *file, enum rfs_err err)
{
	if (err == RFS_ERR_NO_SESSION)
		lose_session(file);
	else if (locks_is_outage(err))
		file->outage = err;
	return err;
}

/* The same for a command. */
static enum rfs_err commanded(struct lockfile *file, enum rfs_err err)
{
	if (err == RFS_ERR_UNKNOWN) {
		file->in_doubt = true;
		file->mode = LOCKFILE_CLUSTER;
	}
	return heard(file, err);
}

/* The cluster may have granted this lock. If it is shared, the exclusive locks
 * of its owner in that range may be shared by now. */
static void doubt_about(struct lockfile *file, const struct lock *lock)
{
	const struct lock *held;

	file->in_doubt = true;
	while (!lock->exclusive &&
	       (held = locktable_find_own(&file->table, lock, true)) != NULL) {
		struct lock part = *lock;

		part.first = MAX(held->first, lock->first);
		part.last = MIN(held->last, lock->last);
		if (locktable_take(&file->table, &part) != RFS_ERR_OK)
			return;
	}
}

/* A cluster of an earlier version can only end a loan and known requests. */
static enum rfs_err restate_in_part(struct lockfile *file)
{
	enum rfs_err err = locks_give_back(&file->of, &file->table);
	bool waited;

	for (struct lockfile_request *r = file->requests; r; r = r->next)
		if (r->ticket != 0 && !locks_is_outage(err))
			err = locks_cancel(&file->of, r->ticket, &waited);
	if (locks_is_outage(err) || err == RFS_ERR_NO_SESSION)
		return err;
	log_warn("inode %" PRIu64 ": a lock may stay until the session ends, "
		 "because a node runs an earlier release",
		 file->of.ino);
	return RFS_ERR_OK;
}

static enum rfs_err end_doubt(struct lockfile *file)
{
	for (struct lockfile_request *r = file->requests; r; r = r->next)
		if (r->ticket != 0)
			doubt_about(file, &r->lock);
	enum rfs_err err = locks_restate(&file->of, &file->table, NULL);

	if (locks_is_old_cluster(err))
		err = restate_in_part(file);
	if (heard(file, err) != RFS_ERR_OK && err != RFS_ERR_NOENT)
		return err;
	for (struct lockfile_request *r = file->requests; r; r = r->next)
		r->ticket = 0;
	file->in_doubt = false;
	return RFS_ERR_OK;
}

/* OK: the cluster can be asked, and the table can be trusted. */
static enum rfs_err get_ready(struct lockfile *file)
{
	if (file->lost)
		return RFS_ERR_IO;
	if (file->mode == LOCKFILE_ALONE)
		return RFS_ERR_OK;
	if (file->outage != RFS_ERR_OK)
		return file->outage;
	if (file->of.session == 0)
		return heard(file,
			     session_open(file->of.fs, &file->of.session));
	enum rfs_err err =
		heard(file, session_confirm(file->of.fs, file->of.session));

	return err == RFS_ERR_OK && file->in_doubt ? end_doubt(file) : err;
}

/* --- the loan --- */

static bool has_tickets(const struct lockfile *file)
{
	for (struct lockfile_request *r = file->requests; r; r = r->next)
		if (r->ticket != 0)
			return true;
	return false;
}

/* A refusal is no error: the lock is then asked for in the cluster. */
static enum rfs_err try_to_borrow(struct lockfile *file)
{
	const bool is_first = file->table.count == 0;
	bool borrowed = true;

	if (decides_here(file) || has_tickets(file) ||
	    clock_raw_ns() < file->borrow_raw_ns)
		return RFS_ERR_OK;
	enum rfs_err err = commanded(
		file,
		is_first ? locks_decide(&file->of)
			 : locks_restate(&file->of, &file->table, &borrowed));

	if (locks_is_outage(err) || err == RFS_ERR_NO_SESSION)
		return err;
	if (err == RFS_ERR_OK && borrowed)
		file->mode = LOCKFILE_BORROWED;
	else if (is_first && locks_is_old_cluster(err))
		file->mode = LOCKFILE_ALONE;
	else
		file->borrow_raw_ns = clock_raw_ns() + CONTENDED_NS;
	return RFS_ERR_OK;
}

static enum rfs_err give_back(struct lockfile *file)
{
	if (file->unwritten)
		write_out(file);
	enum rfs_err err =
		commanded(file, locks_give_back(&file->of, &file->table));

	/* INVALID: the loan has ended with the file. */
	if (err == RFS_ERR_OK ||
	    (err == RFS_ERR_INVALID && file->table.count == 0)) {
		file->mode = LOCKFILE_CLUSTER;
		file->borrow_raw_ns = clock_raw_ns() + CONTENDED_NS;
		return RFS_ERR_OK;
	}
	log_warn("inode %" PRIu64 ": cannot return its locks: %s", file->of.ino,
		 rfs_err_text(err));
	return err;
}

static bool is_idle(const struct lockfile *file)
{
	return file->table.count == 0 && file->requests == NULL &&
	       clock_raw_ns() - file->used_raw_ns >= KEEP_NS;
}

void lockfile_tend(struct lockfile *file)
{
	const bool recalled = file->recalled;

	file->outage = RFS_ERR_OK;
	if (file->of.session != 0 && get_ready(file) == RFS_ERR_OK &&
	    file->mode == LOCKFILE_BORROWED && (recalled || is_idle(file)))
		(void)give_back(file);
	if (recalled)
		file->recalled = false;
	publish(file);
}

/* --- releasing --- */

/* The cluster has changed locks of this owner. That may have taken away one
 * which it had granted to another thread, and which the table lacks so far. */
static void mind_tickets(struct lockfile *file, const struct lock *changed)
{
	for (struct lockfile_request *r = file->requests; r; r = r->next)
		if (r->ticket != 0 && r->lock.owner == changed->owner &&
		    r->lock.kind == changed->kind &&
		    r->lock.first <= changed->last &&
		    changed->first <= r->lock.last)
			file->in_doubt = true;
}

/* If the cluster does not hear it now, it does when the doubt ends. */
static void release_there(struct lockfile *file, const struct lock *lock)
{
	enum rfs_err err = file->in_doubt ? RFS_ERR_UNKNOWN : file->outage;

	if (err == RFS_ERR_OK)
		err = heard(file, locks_release(&file->of, lock));
	if (err == RFS_ERR_OK)
		mind_tickets(file, lock);
	else if (err != RFS_ERR_NO_SESSION)
		file->in_doubt = true;
}

static enum rfs_err release(struct lockfile *file, const struct lock *lock)
{
	if (!has_any(file, lock))
		return RFS_ERR_OK;
	if (file->lost)
		write_out(file);
	else
		before_yielding(file, lock);
	enum rfs_err err = locktable_release(&file->table, lock);

	if (err != RFS_ERR_OK)
		return err;
	file->freed = true;
	if (file->lost)
		lose_session(file);
	else if (!decides_here(file))
		release_there(file, lock);
	return RFS_ERR_OK;
}

/* The cluster has granted a lock that nobody wants any more. */
static void undo(struct lockfile *file, const struct lock *lock)
{
	if (has_any(file, lock))
		doubt_about(file, lock);
	else
		release_there(file, lock);
}

static void withdraw(struct lockfile *file, struct lockfile_request *request)
{
	const uint64_t ticket = request->ticket;
	enum rfs_err err = file->outage;
	bool waited = false;

	if (ticket == 0)
		return;
	request->ticket = 0;
	if (err == RFS_ERR_OK)
		err = heard(file, locks_cancel(&file->of, ticket, &waited));
	if (err == RFS_ERR_OK && !waited)
		undo(file, &request->lock);
	else if (err != RFS_ERR_OK && err != RFS_ERR_NO_SESSION)
		doubt_about(file, &request->lock);
}

/* --- taking --- */

/* LOCKED also for an abandoned request, which the next step ends. */
static enum rfs_err take_here(struct lockfile *file,
			      struct lockfile_request *request)
{
	const struct lock *lock = &request->lock;

	if (locktable_conflict(&file->table, lock) != NULL ||
	    !lockfile_claim(request))
		return RFS_ERR_LOCKED;
	file->freed |= !lock->exclusive && has_exclusive(file, lock);
	return locktable_take(&file->table, lock);
}

static enum rfs_err accept_grant(struct lockfile *file,
				 struct lockfile_request *request)
{
	request->ticket = 0;
	enum rfs_err err = take_here(file, request);

	if (err != RFS_ERR_OK)
		undo(file, &request->lock);
	return err;
}

static enum rfs_err refuse_foreign_index(struct lockfile *file,
					 const struct lock *lock)
{
	bool foreign;
	enum rfs_err err =
		heard(file, walindex_is_foreign(&file->of, lock, &foreign));

	if (!foreign)
		return err;
	if (!file->warned)
		log_error(
			"inode %" PRIu64 ": lock refused: a SQLite database "
			"in WAL mode is open through another mount, and would "
			"lose commits; use one mount, or journal_mode=DELETE",
			file->of.ino);
	file->warned = true;
	return RFS_ERR_NO_LOCKS;
}

static enum rfs_err take_there(struct lockfile *file,
			       struct lockfile_request *request, bool wait)
{
	const struct lock *lock = &request->lock;
	enum rfs_err err = refuse_foreign_index(file, lock);

	if (err != RFS_ERR_OK)
		return err;
	err = locks_take(&file->of, lock, wait ? &request->ticket : NULL);
	if (err == RFS_ERR_UNKNOWN)
		doubt_about(file, lock);
	if (heard(file, err) != RFS_ERR_OK)
		return err;
	if (request->ticket != 0)
		return RFS_ERR_LOCKED;
	mind_tickets(file, lock);
	return accept_grant(file, request);
}

static enum rfs_err look_at_ticket(struct lockfile *file,
				   struct lockfile_request *request)
{
	bool over;
	enum rfs_err err = heard(
		file, locks_wait_is_over(&file->of, request->ticket, &over));

	if (over)
		return accept_grant(file, request);
	return err == RFS_ERR_OK ? RFS_ERR_LOCKED : err;
}

/* Only an owner that has ranges and waits for another can be part of a circle.
 * The cluster finds circles, because it sees the waits of all mounts. */
static bool may_deadlock(const struct lockfile *file,
			 const struct lockfile_request *request)
{
	return request->blocks && request->has_ranges &&
	       locktable_conflict(&file->table, &request->lock) != NULL;
}

/* As flock(2) says, a conversion that cannot happen at once gives up the old
 * lock. Otherwise two holders that both convert would wait for each other. */
static enum rfs_err ask(struct lockfile *file, struct lockfile_request *request)
{
	const struct lock *lock = &request->lock;
	const bool converts = lock->kind == LOCK_FILE && has_any(file, lock);

	if (!lock->exclusive)
		before_yielding(file, lock);
	enum rfs_err err = decides_here(file)
				   ? take_here(file, request)
				   : take_there(file, request,
						request->blocks && !converts);

	if (err == RFS_ERR_LOCKED && converts)
		(void)release(file, lock);
	return err;
}

static enum rfs_err take(struct lockfile *file,
			 struct lockfile_request *request)
{
	enum rfs_err err = get_ready(file);

	if (err == RFS_ERR_OK && request->ticket != 0)
		return look_at_ticket(file, request);
	if (err == RFS_ERR_OK)
		err = try_to_borrow(file);
	if (err == RFS_ERR_OK && file->mode == LOCKFILE_BORROWED &&
	    may_deadlock(file, request))
		err = give_back(file);
	return err == RFS_ERR_OK ? ask(file, request) : err;
}

/* --- testing --- */

/* The mount's own table first: it has the processes of this host. */
static enum rfs_err test(struct lockfile *file,
			 struct lockfile_request *request)
{
	enum rfs_err err = get_ready(file);

	if (err != RFS_ERR_OK)
		return err;
	const struct lock wanted = request->lock;
	const struct lock *here = locktable_conflict(&file->table, &wanted);

	request->found = here != NULL;
	if (here != NULL)
		request->lock = *here;
	if (here != NULL || decides_here(file))
		return RFS_ERR_OK;
	err = locks_test(&file->of, &wanted, &request->lock, &request->found);
	return locks_is_old_cluster(err) ? RFS_ERR_OK : heard(file, err);
}

/* --- steps --- */

/* The borrower is silent, and may have any lock. */
static void assume_locked(struct lockfile_request *request)
{
	request->err = RFS_ERR_LOCKED;
	if (request->op != LOCKFILE_TEST)
		return;
	request->err = RFS_ERR_OK;
	request->found = true;
	request->lock = (struct lock){.last = LOCKTABLE_END, .exclusive = true};
}

/* A request that has begun to wait does so through outages and new sessions. */
static bool has_ended(const struct lockfile *file,
		      struct lockfile_request *request)
{
	const enum rfs_err err = request->err;
	const int64_t now_ns = clock_raw_ns();

	if (err == RFS_ERR_NO_SESSION || locks_is_outage(err))
		return !request->has_waited && now_ns - request->begun_raw_ns >=
						       file->of.fs->timeout_ns;
	if (err != RFS_ERR_LOCKED && err != RFS_ERR_BUSY)
		return true;
	request->has_waited = request->blocks;
	if (err == RFS_ERR_LOCKED)
		return !request->blocks;
	if (request->lent_raw_ns == 0)
		request->lent_raw_ns = now_ns;
	if (request->blocks ||
	    now_ns - request->lent_raw_ns < LOCKS_BORROWER_NS)
		return false;
	assume_locked(request);
	return true;
}

bool lockfile_step(struct lockfile *file, struct lockfile_request *request)
{
	bool ended = request->state == LOCKFILE_ABANDONED;

	if (ended)
		request->err = RFS_ERR_LOCKED;
	else if (request->op == LOCKFILE_TAKE)
		request->err = take(file, request);
	else if (request->op == LOCKFILE_RELEASE)
		request->err = release(file, &request->lock);
	else
		request->err = test(file, request);
	ended = ended || has_ended(file, request);
	if (ended)
		withdraw(file, request);
	if (request->op != LOCKFILE_TEST)
		file->used_raw_ns = clock_raw_ns();
	publish(file);
	return ended;
}

bool lockfile_is_quick(const struct lockfile *file,
		       const struct lockfile_request *request)
{
	if (file->mode != LOCKFILE_BORROWED || file->recalled ||
	    file->outage != RFS_ERR_OK ||
	    raftfs_session(file->of.fs) != file->of.session)
		return false;
	return !request->blocks ||
	       locktable_conflict(&file->table, &request->lock) == NULL;
}

/* No event tells of a returned table, or of the end of an outage. */
static int64_t pause_ns(const struct lockfile *file,
			const struct lockfile_request *request, int64_t now_ns)
{
	if (request->ticket != 0 ||
	    (decides_here(file) && request->err == RFS_ERR_LOCKED))
		return LOOK_NS;
	return MIN(RETRY_MIN_NS + (now_ns - request->begun_raw_ns) / 4,
		   RETRY_MAX_NS);
}

int64_t lockfile_due_raw_ns(const struct lockfile *file)
{
	const int64_t now_ns = clock_raw_ns();
	int64_t due_ns = INT64_MAX;

	if (file->in_doubt)
		due_ns = now_ns + RETRY_MAX_NS;
	else if (file->requests == NULL && file->table.count == 0)
		due_ns = file->mode == LOCKFILE_BORROWED
				 ? file->used_raw_ns + KEEP_NS
				 : file->borrow_raw_ns;
	for (struct lockfile_request *r = file->requests; r; r = r->next)
		due_ns = MIN(due_ns, now_ns + pause_ns(file, r, now_ns));
	return MAX(due_ns, now_ns + RETRY_MIN_NS);
}

bool lockfile_is_unused(const struct lockfile *file)
{
	return file->requests == NULL && file->table.count == 0 &&
	       !decides_here(file) && !file->in_doubt &&
	       clock_raw_ns() >= file->borrow_raw_ns;
}
