/* The files that have locks, their owners, and the threads that serve them. */
#include "client/mount/lock/locks.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/param.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/requests.h"
#include "client/lib/asker.h"
#include "client/lib/locks.h"
#include "client/lib/session.h"
#include "client/mount/base/hard.h"
#include "client/mount/base/condwait.h"
#include "client/mount/lock/saved_locks.h"
#include "client/mount/core/walindex.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"

#define SWEEP_NS  NS_PER_SEC
#define RECALL_NS NS_PER_SEC /* then the listener asks for events again */
/* A close waits for its release, but occupies a worker: not for ever. */
#define CLOSE_NS   (5 * NS_PER_SEC)
#define LOCK_KINDS (LOCK_FILE + 1u)

/* An owner that has asked for locks of a file, and through which open file. The
 * kernel does not say whether an owner is a process or an open file
 * description. A process flushes before the file is released; other owners end
 * with it. */
struct locker {
	struct table_link link;
	uint64_t owner; /* a hash by the kernel, or a process id */
	struct saved_owner saved;
	enum lock_kind kind;
	bool was_granted;
	/* For update_holders(): one of its exclusive locks, or NULL. */
	const struct lock *exclusive;
	struct holder *holder; /* while it has an exclusive lock */
};

struct request {
	struct lockfile_request base; /* first: the lists link these */
	struct locks *locks;
	struct locks_entry *entry;
	fuse_req_t req; /* NULL: of a close */
	struct asker asker;
	uint64_t handle;
	uint32_t begun_sec;
	bool is_newcomer; /* see locks.reply_granted */
	bool *served;	  /* of a close that still waits; under locks->lock */
	/* These two are set for a request of locks_take(). */
	void (*answer)(void *ctx, enum rfs_err err);
	void *ctx;
};

struct locks_wait {
	struct request request;
};

/* All but `file` is under locks->lock. */
struct locks_entry {
	struct table_link link;
	struct locks *locks;
	struct table lockers[LOCK_KINDS];  /* by kind, and then by owner */
	struct lockfile_request *incoming; /* oldest first */
	bool taken;			   /* a thread works on `file` */
	bool has_left_attempt; /* of a request in incoming: see drive() */
	bool is_in_round;
	bool may_grant;	     /* before it next waits; `saved` lacks that lock */
	uint64_t superseded; /* this session and earlier ones grant no more */
	bool has_heard; /* a recall, and has not woken the listener since */
	bool may_have_released; /* the last process did, and died */
	bool kicked;		/* another round is needed */
	int64_t due_raw_ns;	/* for the sweeper */
	pthread_cond_t woken;
	struct lockfile file;
	struct saved_locks saved;
	struct lock_takers takers;
	uint32_t note_sum; /* of locks_note_is_new(); 0: none since a command */
};

static void start(struct locks *locks);
static void *run_entry(void *arg);

/* --- threads --- */

/* Under locks->lock. False: the time had come already. */
static bool wait_until(struct locks *locks, pthread_cond_t *cond,
		       int64_t until_raw_ns)
{
	return condwait_until(cond, &locks->lock, until_raw_ns);
}

/* Signals must reach the main thread: it ends the mount. */
static bool spawn(pthread_t *thread, void *(*run)(void *arg), void *arg)
{
	sigset_t all, before;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &before);
	const bool made = pthread_create(thread, NULL, run, arg) == 0;

	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return made;
}

/* --- entries, under locks->lock --- */

static struct locks_entry *find(struct locks *locks, uint64_t ino)
{
	return table_find(&locks->entries, ino);
}

/* NULL: out of memory. */
static struct locks_entry *find_or_add(struct locks *locks, uint64_t ino)
{
	struct locks_entry *entry = find(locks, ino);

	if (entry != NULL || (entry = calloc(1, sizeof(*entry))) == NULL)
		return entry;
	lockfile_init(&entry->file, ino);
	if (!table_add(&locks->entries, entry, &entry->link,
		       &entry->file.ino)) {
		free(entry);
		return NULL;
	}
	struct inodes_entry *dir = inodes_lock_dir(locks->inodes, ino);

	entry->file.is_directory = dir != NULL;
	if (dir != NULL)
		inodes_unlock(locks->inodes, dir);
	entry->locks = locks;
	pthread_cond_init(&entry->woken, NULL);
	start(locks);
	if (locks->count++ == 0) {
		pthread_cond_broadcast(&locks->changed);
		recall_listener_wake(locks->listener, RECALL_LOCKS);
	}
	return entry;
}

/* Returns the file's first locker if `locker` is NULL, and NULL after the last.
 */
static struct locker *next_locker(const struct locks_entry *entry,
				  const struct locker *locker)
{
	unsigned int kind = locker != NULL ? locker->kind : 0;
	struct locker *next =
		locker != NULL ? table_next(&entry->lockers[kind], locker)
			       : table_first(&entry->lockers[kind]);

	while (next == NULL && ++kind < LOCK_KINDS)
		next = table_first(&entry->lockers[kind]);
	return next;
}

static void release_holder(const struct locks *locks, struct locker *locker)
{
	if (locker->holder != NULL)
		locks->holders.release(locks->holders.ctx, locker->holder);
	locker->holder = NULL;
}

static void free_locker(const struct locks *locks, struct locker *locker)
{
	release_holder(locks, locker);
	free(locker);
}

static void remove_entry(struct locks_entry *entry)
{
	struct locks *locks = entry->locks;

	table_remove(&locks->entries, entry);
	locks->count--;
	for (unsigned int kind = 0; kind < LOCK_KINDS; kind++) {
		struct locker *locker;

		while ((locker = table_shift(&entry->lockers[kind])) != NULL)
			free_locker(locks, locker);
		table_fini(&entry->lockers[kind]);
	}
	if (entry->file.fence != 0)
		(void)!session_fence_file(locks->fs, entry->file.ino, 0);
	saved_locks_drop(&entry->saved);
	lockfile_fini(&entry->file);
	pthread_cond_destroy(&entry->woken);
	free(entry);
}

/* Have a round made soon. Without a thread to be had, the sweeper makes it. */
static void kick(struct locks_entry *entry)
{
	pthread_t thread;

	entry->kicked = true;
	entry->due_raw_ns = clock_raw_ns() + 1;
	if (entry->taken) {
		pthread_cond_signal(&entry->woken);
	} else if (!entry->locks->stopping &&
		   spawn(&thread, run_entry, entry)) {
		pthread_detach(thread);
		entry->taken = true;
		entry->locks->threads++;
	}
}

static void leave_to_sweeper(struct locks_entry *entry, int64_t due_raw_ns)
{
	struct locks *locks = entry->locks;

	entry->due_raw_ns = due_raw_ns;
	if (due_raw_ns >= locks->sweep_raw_ns)
		return;
	locks->sweep_raw_ns = due_raw_ns;
	pthread_cond_broadcast(&locks->changed);
}

/* The thread that has taken the entry is done with it; it may be freed. */
static void put_down(struct locks_entry *entry)
{
	const int64_t now_ns = clock_raw_ns();

	entry->taken = false;
	if (entry->kicked || entry->file.requests != NULL)
		kick(entry);
	else if (lockfile_is_unused(&entry->file, now_ns))
		remove_entry(entry);
	else
		leave_to_sweeper(entry,
				 lockfile_due_raw_ns(&entry->file, now_ns));
}

/* --- owners, under locks->lock --- */

static struct locker *find_locker(const struct locks_entry *entry,
				  const struct lock *lock)
{
	return table_find(&entry->lockers[lock->kind], lock->owner);
}

/* The latest handle counts: the kernel reuses the id of an owner before the
 * release of its former file has arrived. */
static struct locker *add_locker(struct locks_entry *entry,
				 const struct lock *lock, uint64_t handle)
{
	struct locker *locker = find_locker(entry, lock);

	if (locker == NULL) {
		locker = calloc(1, sizeof(*locker));
		CHECK(locker != NULL);
		locker->owner = lock->owner;
		locker->kind = lock->kind;
		CHECK(table_add(&entry->lockers[lock->kind], locker,
				&locker->link, &locker->owner));
	}
	locker->saved.handle = handle;
	return locker;
}

static struct locker *note_locker(const struct request *request)
{
	return add_locker(request->entry, &request->base.lock, request->handle);
}

static const struct saved_owner *owner_of(void *entry, const struct lock *lock)
{
	const struct locker *locker = find_locker(entry, lock);

	return locker != NULL ? &locker->saved : NULL;
}

/* LMDB writes under a shared lock that keeps all other mounts out. */
static bool counts_as_exclusive(const struct lock *lock)
{
	return lock->exclusive || walindex_kind_of(lock) == WALINDEX_LMDB;
}

/* `lock` is one of the locker's exclusive locks, or NULL if it has none. */
static void update_holder(struct locks_entry *entry, struct locker *locker,
			  const struct lock *lock)
{
	const struct locks_holders *holders = &entry->locks->holders;
	const uint64_t session = lockfile_session(&entry->file);

	if (lock == NULL)
		release_holder(entry->locks, locker);
	else if (locker->holder == NULL && session != 0)
		locker->holder = holders->add(holders->ctx, lock,
					      locker->saved.handle, session);
}

static void update_holders(struct locks_entry *entry)
{
	const struct locktable *table = &entry->file.table;
	struct locker *locker;

	for (size_t i = 0; i < table->count; i++) {
		const struct lock *lock = &table->locks[i];

		locker = counts_as_exclusive(lock) ? find_locker(entry, lock)
						   : NULL;
		if (locker != NULL && locker->exclusive == NULL)
			locker->exclusive = lock;
	}
	for (locker = next_locker(entry, NULL); locker != NULL;
	     locker = next_locker(entry, locker)) {
		update_holder(entry, locker, locker->exclusive);
		locker->exclusive = NULL;
	}
}

static const struct lock *find_exclusive(const struct locktable *table,
					 const struct locker *locker)
{
	for (size_t i = 0; i < table->count; i++) {
		const struct lock *lock = &table->locks[i];

		if (lock->owner == locker->owner &&
		    lock->kind == locker->kind && counts_as_exclusive(lock))
			return lock;
	}
	return NULL;
}

/* By the thread that has taken the entry, before a program hears of a change.
 */
static void save(struct locks_entry *entry)
{
	struct lockfile copy = {.ino = 0};

	update_holders(entry);
	saved_locks_write(&entry->saved,
			  lockfile_successor(&entry->file, &copy), owner_of,
			  entry);
	lockfile_fini(&copy);
}

/* Like save(), if only the locks of changed->owner have changed since. */
static void save_owner(struct locks_entry *entry, const struct lock *changed)
{
	struct locker *locker = find_locker(entry, changed);

	if (!saved_locks_write_one(&entry->saved, &entry->file, changed,
				   locker != NULL ? &locker->saved : NULL))
		save(entry);
	else if (locker != NULL)
		update_holder(entry, locker,
			      find_exclusive(&entry->file.table, locker));
}

static bool may_have_ranges(struct locks *locks, const struct lock *lock)
{
	const struct locks_entry *entry;

	if (lock->kind != LOCK_RANGE)
		return false;
	table_for_each (&locks->entries, entry) {
		const struct locker *locker = find_locker(entry, lock);

		if (locker != NULL && locker->was_granted)
			return true;
	}
	return false;
}

/* --- answers --- */

/* The program gets its answer at once, also if the file's thread is in a call.
 * That thread takes the request back later. */
static void on_interrupt(fuse_req_t req, void *data)
{
	struct request *request = data;
	struct locks *locks = request->locks;

	pthread_mutex_lock(&locks->lock);
	const bool abandons = lockfile_signal(&request->base);

	if (abandons)
		kick(request->entry);
	pthread_mutex_unlock(&locks->lock);
	if (abandons)
		fuse_reply_err(req, EINTR);
}

static void reply_found(fuse_req_t req, const struct lockfile_request *test)
{
	const struct lock *in_way = &test->lock;
	struct flock reply = {.l_type = F_UNLCK, .l_whence = SEEK_SET};

	if (test->found) {
		reply.l_type = in_way->exclusive ? F_WRLCK : F_RDLCK;
		reply.l_start = (off_t)in_way->first;
		if (in_way->last != LOCKTABLE_END)
			reply.l_len = (off_t)(in_way->last - in_way->first + 1);
		reply.l_pid = (pid_t)in_way->pid;
	}
	fuse_reply_lock(req, &reply);
}

/* A session that ends under a request is no stale handle for the program. */
static int errno_of(enum rfs_err err)
{
	return err == RFS_ERR_NO_SESSION ? EIO : rfs_err_errno(err);
}

static bool is_granted(const struct request *request)
{
	return request->base.op == LOCKFILE_TAKE &&
	       request->base.err == RFS_ERR_OK;
}

/* An owner's locks of one file have one age, that of the first. */
static void record_grant(struct request *request)
{
	const struct lock *lock = &request->base.lock;
	struct locker *locker = note_locker(request);

	request->is_newcomer = lock_takers_add(
		&request->entry->takers, (pid_t)lock->pid, lock->exclusive);
	locker->was_granted = true;
	locker->saved.uid = request->asker.uid;
	if (locker->saved.since_sec == 0)
		locker->saved.since_sec = caller_now_sec();
}

static void end_age_if_free(const struct request *request)
{
	const struct lock all = {.owner = request->base.lock.owner,
				 .last = LOCKTABLE_END,
				 .kind = request->base.lock.kind};
	struct locker *locker = find_locker(request->entry, &all);

	if (locker != NULL && locktable_find_own(&request->entry->file.table,
						 &all, false) == NULL)
		locker->saved.since_sec = 0;
}

/* Under locks->lock. */
static void end_granting(struct locks_entry *entry)
{
	entry->may_grant = false;
	if (entry->superseded != 0)
		pthread_cond_broadcast(&entry->locks->served);
}

/* Under locks->lock, when the request has ended. A quick request is the only
 * one of its round. */
static void record(struct request *request, bool is_quick)
{
	if (is_granted(request))
		record_grant(request);
	else
		end_age_if_free(request);
	if (request->base.op != LOCKFILE_TEST && is_quick)
		save_owner(request->entry, &request->base.lock);
	else if (request->base.op != LOCKFILE_TEST)
		save(request->entry);
	end_granting(request->entry);
	if (request->served != NULL) {
		*request->served = true;
		pthread_cond_broadcast(&request->locks->served);
	}
}

/* After record(). Frees the request. */
static void answer(struct request *request, uint64_t ino)
{
	const struct lockfile_request *base = &request->base;
	fuse_req_t req = request->req;

	if (req != NULL && base->blocks)
		fuse_req_interrupt_func(req, NULL, NULL);
	if (req != NULL && is_granted(request))
		request->locks->reply_granted(
			req, ino,
			request->is_newcomer ? (pid_t)base->lock.pid : 0);
	else if (req != NULL && base->op == LOCKFILE_TEST && !base->err)
		reply_found(req, base);
	else if (req != NULL)
		fuse_reply_err(req, errno_of(base->err));
	else if (request->answer != NULL)
		request->answer(request->ctx, base->err);
	free(request);
}

/* Under the lock, on_interrupt() is done with a request that it has answered.
 */
static void finish(struct request *request, uint64_t ino)
{
	pthread_mutex_lock(&request->locks->lock);
	if (!lockfile_claim(&request->base))
		request->req = NULL;
	record(request, false);
	pthread_mutex_unlock(&request->locks->lock);
	answer(request, ino);
}

/* --- notes --- */

static void claim_request(struct file_note *note,
			  const struct lockfile_request *base, bool is_next)
{
	const struct request *request = (const struct request *)base;

	if (base->op != LOCKFILE_TAKE || note->count == note->count_max)
		return;
	note->claims[note->count++] = (struct file_claim){
		.claim = {.lock = base->lock,
			  .uid = request->asker.uid,
			  .since_sec = request->begun_sec,
			  .waits = true,
			  .is_next = is_next},
		.handle = request->handle,
	};
}

/* Under locks->lock, outside of a round or by its thread. `served` comes first,
 * and may be NULL. */
static void collect_claims(struct locks_entry *entry, struct file_note *note,
			   const struct lockfile_request *served)
{
	const struct locktable *table = &entry->file.table;
	const struct lockfile_request *request;

	if (served != NULL)
		claim_request(note, served,
			      locktable_conflict(table, &served->lock) == NULL);
	for (size_t i = 0; i < table->count && note->count < note->count_max;
	     i++) {
		const struct saved_owner *owner =
			owner_of(entry, &table->locks[i]);

		if (owner != NULL)
			note->claims[note->count++] = (struct file_claim){
				.claim = {.lock = table->locks[i],
					  .uid = owner->uid,
					  .since_sec = owner->since_sec},
				.handle = owner->handle,
			};
	}
	DL_FOREACH (entry->file.requests, request)
		if (request != served)
			claim_request(note, request, false);
}

/* Saves the state before a command, and returns the command's note. */
static struct bytes prepare_command(struct locks_entry *entry,
				    uint8_t image[CLAIMS_BRIEF_BYTES])
{
	struct locks *locks = entry->locks;
	struct file_claim claims[FILE_NOTE_BRIEF_CLAIMS];
	struct file_note note = {.ino = entry->file.ino,
				 .claims = claims,
				 .count_max = FILE_NOTE_BRIEF_CLAIMS};

	pthread_mutex_lock(&locks->lock);
	save(entry);
	collect_claims(entry, &note, entry->file.request);
	entry->note_sum = 0;
	pthread_mutex_unlock(&locks->lock);
	if (note.count == 0)
		return (struct bytes){0};
	return file_note_write(&note, locks->inodes, image, CLAIMS_BRIEF_BYTES);
}

size_t locks_list(struct locks *locks, uint64_t **inos)
{
	const struct locks_entry *entry;
	size_t count = 0;

	pthread_mutex_lock(&locks->lock);
	*inos = calloc(locks->count + 1, sizeof(**inos));
	CHECK(*inos != NULL);
	table_for_each (&locks->entries, entry)
		(*inos)[count++] = entry->file.ino;
	pthread_mutex_unlock(&locks->lock);
	return count;
}

bool locks_claims(struct locks *locks, struct file_note *note)
{
	pthread_mutex_lock(&locks->lock);
	struct locks_entry *entry = find(locks, note->ino);
	const bool is_calm = entry == NULL || !entry->is_in_round;

	note->count = 0;
	if (entry != NULL && is_calm)
		collect_claims(entry, note, NULL);
	pthread_mutex_unlock(&locks->lock);
	return is_calm;
}

bool locks_note_is_new(struct locks *locks, uint64_t ino, uint32_t sum)
{
	pthread_mutex_lock(&locks->lock);
	struct locks_entry *entry = find(locks, ino);
	const bool is_new = entry != NULL && entry->note_sum != sum;

	if (is_new)
		entry->note_sum = sum;
	pthread_mutex_unlock(&locks->lock);
	return is_new;
}

/* --- rounds --- */

static void log_notes(struct lockfile *file)
{
	if (file->notes & LOCKFILE_NOTE_NOT_RETURNED)
		log_warn("inode %" PRIu64 ": cannot return its locks: %s",
			 file->ino, rfs_err_text(file->return_err));
	if (file->notes & LOCKFILE_NOTE_FOREIGN_INDEX)
		log_error(
			"inode %" PRIu64 ": lock refused: a SQLite database "
			"in WAL mode is open through another mount, and would "
			"lose commits; use one mount, or journal_mode=DELETE",
			file->ino);
	if (file->notes & LOCKFILE_NOTE_FOREIGN_LMDB)
		log_error("inode %" PRIu64 ": lock refused: an LMDB database "
			  "is open through another mount, and would lose "
			  "commits; close it there, and try again",
			  file->ino);
	file->notes = 0;
}

/* A killed program stops waiting for the cluster, as at its time limit. */
static void run_call(struct locks_entry *entry, struct request *request)
{
	const bool has_caller = request != NULL && request->req != NULL;
	struct lockfile *file = &entry->file;
	struct raftfs fs = *entry->locks->fs;
	uint8_t note[CLAIMS_BRIEF_BYTES];

	if (lockfile_call_changes(file))
		fs.note = prepare_command(entry, note);
	if (has_caller)
		fs.asker = request->asker;
	locks_run(&fs, &file->call);
	if (has_caller && lockcall_is_outage(file->call.err) &&
	    hard_gives_up(&fs.asker, NULL))
		request->base.timeout_ns = 0;
}

/* Without locks->lock. */
static void write_data(struct locks_entry *entry)
{
	struct locks *locks = entry->locks;

	pthread_mutex_lock(&locks->lock);
	const struct lock_takers takers = entry->takers;

	pthread_mutex_unlock(&locks->lock);
	locks->writer.write(locks->writer.ctx, entry->file.ino, &takers);
}

/* The file may be waiting while locks_reclaim_file() reads its locks. It must
 * not add one in the ended session afterwards. */
static void meet_slow_need(struct locks_entry *entry, enum lockfile_need need,
			   struct request *request)
{
	struct locks *locks = entry->locks;
	struct lockfile *file = &entry->file;

	pthread_mutex_lock(&locks->lock);
	end_granting(entry);
	pthread_mutex_unlock(&locks->lock);
	if (need == LOCKFILE_NEEDS_WRITE) {
		write_data(entry);
		return;
	}
	run_call(entry, request);
	pthread_mutex_lock(&locks->lock);
	if (file->call.err == RFS_ERR_OK &&
	    file->call.session <= entry->superseded)
		file->call.err = RFS_ERR_NO_SESSION;
	entry->may_grant = true;
	lock_takers_outdate(&entry->takers);
	pthread_mutex_unlock(&locks->lock);
}

/* By the file's thread. The core ends the request later. */
static void interrupt(const struct request *request)
{
	const struct owner *owner = &request->locks->fs->shared->owner;

	if (request->req == NULL)
		return;
	fuse_req_interrupt_func(request->req, NULL, NULL);
	fuse_reply_err(request->req, owner_is_stopped(owner) ? EIO : EINTR);
}

/* A request may wait for a program of this mount, and so for no call. */
static void interrupt_if_stopped(struct locks_entry *entry)
{
	struct lockfile_request *request;

	if (!owner_is_stopped(&entry->locks->fs->shared->owner))
		return;
	DL_FOREACH (entry->file.requests, request)
		if (request->blocks && lockfile_signal(request))
			interrupt((struct request *)request);
}

static void meet_need(struct locks_entry *entry, enum lockfile_need need)
{
	struct locks *locks = entry->locks;
	struct lockfile *file = &entry->file;
	struct request *request = (struct request *)file->request;

	if (need == LOCKFILE_NEEDS_CALL || need == LOCKFILE_NEEDS_WRITE) {
		meet_slow_need(entry, need, request);
	} else if (need == LOCKFILE_NEEDS_FENCE) {
		CHECK(session_fence_file(locks->fs, file->ino, file->fence) ==
		      RFS_ERR_OK);
	} else if (need == LOCKFILE_NEEDS_ANSWER) {
		CHECK(request != NULL);
		finish(request, file->ino);
	} else {
		CHECK(request != NULL);
		interrupt(request);
	}
}

/* The round that has begun, to its end. Without locks->lock. False: pages must
 * be written first, which a FUSE worker must not wait for (M8). */
static bool drive(struct locks_entry *entry, bool is_worker)
{
	for (;;) {
		const enum lockfile_need need =
			lockfile_step(&entry->file, clock_raw_ns());

		log_notes(&entry->file);
		if (need == LOCKFILE_NEEDS_NOTHING)
			return true;
		if (need == LOCKFILE_NEEDS_WRITE && is_worker)
			return false;
		meet_need(entry, need);
	}
}

/* Ends the attempt that a worker has left. Under locks->lock, which is given up
 * meanwhile. */
static void end_left_attempt(struct locks_entry *entry)
{
	struct locks *locks = entry->locks;
	struct request *request = (struct request *)entry->file.request;

	entry->has_left_attempt = false;
	entry->is_in_round = true;
	DL_DELETE(entry->incoming, &request->base);
	pthread_mutex_unlock(&locks->lock);
	meet_need(entry, LOCKFILE_NEEDS_WRITE);
	(void)drive(entry, false);
	const bool ended = request->base.ended;

	if (ended)
		finish(request, entry->file.ino);
	pthread_mutex_lock(&locks->lock);
	if (!ended)
		DL_PREPEND(entry->incoming, &request->base);
}

/* Under locks->lock, which is given up meanwhile. */
static void make_round(struct locks_entry *entry)
{
	struct locks *locks = entry->locks;

	if (entry->has_left_attempt)
		end_left_attempt(entry);
	DL_CONCAT(entry->file.requests, entry->incoming);
	entry->incoming = NULL;
	entry->kicked = false;
	entry->is_in_round = true;
	pthread_mutex_unlock(&locks->lock);
	if (entry->may_have_released)
		write_data(entry);
	entry->may_have_released = false;
	interrupt_if_stopped(entry);
	lockfile_begin_round(&entry->file);
	(void)drive(entry, false);
	pthread_mutex_lock(&locks->lock);
	entry->is_in_round = false;
	save(entry);
	end_granting(entry);
	if (entry->has_heard && !entry->file.recalled) {
		entry->has_heard = false;
		recall_listener_wake(locks->listener, RECALL_LOCKS);
	}
	pthread_cond_broadcast(&locks->served);
}

static void *run_entry(void *arg)
{
	struct locks_entry *entry = arg;
	struct locks *locks = entry->locks;

	pthread_mutex_lock(&locks->lock);
	while (!locks->stopping && (entry->kicked || entry->file.requests)) {
		if (!entry->kicked)
			wait_until(locks, &entry->woken,
				   lockfile_due_raw_ns(&entry->file,
						       clock_raw_ns()));
		if (!locks->stopping)
			make_round(entry);
	}
	put_down(entry);
	locks->threads--;
	pthread_cond_broadcast(&locks->served);
	pthread_mutex_unlock(&locks->lock);
	return NULL;
}

/* --- requests --- */

static struct request *new_request(struct locks *locks,
				   const struct lockfile_request *asked)
{
	struct request *request = calloc(1, sizeof(*request));

	CHECK(request != NULL);
	request->locks = locks;
	request->base.op = asked->op;
	request->base.lock = asked->lock;
	request->base.blocks = asked->blocks;
	request->base.sends_first = asked->sends_first;
	request->base.begun_raw_ns = clock_raw_ns();
	request->base.timeout_ns = locks->fs->shared->timeout_ns;
	return request;
}

/* Under locks->lock. Leaves the request to the file's thread. */
static void enqueue(struct request *request)
{
	request->base.has_ranges =
		request->base.blocks &&
		may_have_ranges(request->locks, &request->base.lock);
	request->begun_sec = caller_now_sec();
	DL_APPEND(request->entry->incoming, &request->base);
	kick(request->entry);
}

/* Under locks->lock, which may be given up meanwhile. True: the request has
 * ended, and answer() is due. Otherwise the file's thread has it. */
static bool submit(struct request *request)
{
	struct locks_entry *entry = request->entry;
	struct locks *locks = entry->locks;
	bool ended = false;
	const bool is_quick = !entry->taken && !entry->kicked &&
			      lockfile_is_quick(&entry->file, &request->base,
						session_valid(locks->fs));

	if (is_quick) {
		entry->taken = entry->is_in_round = entry->may_grant = true;
		pthread_mutex_unlock(&locks->lock);
		lockfile_begin_quick(&entry->file, &request->base);
		entry->has_left_attempt = !drive(entry, true);
		ended = !entry->has_left_attempt && request->base.ended;
		pthread_mutex_lock(&locks->lock);
		entry->is_in_round = false;
	}
	if (ended) {
		record(request, true);
	} else {
		if (is_quick)
			end_granting(entry);
		enqueue(request);
	}
	if (is_quick)
		put_down(entry);
	return ended;
}

void locks_ask(struct locks *locks, fuse_req_t req, uint64_t ino,
	       uint64_t handle, const struct lockfile_request *asked)
{
	struct request *request = new_request(locks, asked);
	bool ended = true;

	request->req = req;
	request->asker = requests_find(fuse_req_ctx(req)->pid)->caller;
	request->asker.has_groups = false;
	request->asker.owns_calls = true;
	request->handle = handle;
	if (asked->blocks)
		fuse_req_interrupt_func(req, on_interrupt, request);
	pthread_mutex_lock(&locks->lock);
	request->entry = asked->op == LOCKFILE_RELEASE
				 ? find(locks, ino)
				 : find_or_add(locks, ino);
	if (request->entry != NULL && asked->op == LOCKFILE_TAKE)
		note_locker(request);
	if (request->entry != NULL)
		ended = submit(request);
	else if (asked->op != LOCKFILE_RELEASE)
		request->base.err = RFS_ERR_NOMEM;
	pthread_mutex_unlock(&locks->lock);
	if (ended)
		answer(request, ino);
}

/* Under locks->lock: the next owner that this close ends, out of its list. */
static struct locker *take_closing(struct locks_entry *entry,
				   const struct fuse_file_info *fi,
				   bool is_last)
{
	const struct lock ranges = {.owner = fi->lock_owner,
				    .kind = LOCK_RANGE};
	struct locker *locker = is_last ? next_locker(entry, NULL)
					: find_locker(entry, &ranges);

	while (is_last && locker != NULL && locker->saved.handle != fi->fh)
		locker = next_locker(entry, locker);
	if (locker != NULL)
		table_remove(&entry->lockers[locker->kind], locker);
	return locker;
}

/* Under locks->lock, which may be given up meanwhile. */
static void end_owner(struct locks_entry *entry, const struct locker *locker,
		      bool wait, bool sends_first)
{
	struct locks *locks = entry->locks;
	const struct lockfile_request all = {
		.op = LOCKFILE_RELEASE,
		.lock = {.owner = locker->owner,
			 .last = LOCKTABLE_END,
			 .kind = locker->kind},
		.sends_first = sends_first,
	};
	struct request *request = new_request(locks, &all);
	const int64_t until_ns = clock_raw_ns() + (wait ? CLOSE_NS : 0);
	bool served = false;

	request->entry = entry;
	request->served = &served;
	if (submit(request)) {
		free(request);
		return;
	}
	while (!served && wait_until(locks, &locks->served, until_ns))
		continue;
	if (!served)
		request->served = NULL;
}

/* The kernel does not wait for the answer to a RELEASE, so neither does this.
 */
void locks_close(struct locks *locks, uint64_t ino,
		 const struct fuse_file_info *fi, bool is_last)
{
	struct locks_entry *entry;
	struct locker *locker;

	if (locks->count == 0)
		return;
	const bool sends_first = locks->writer.has_unsent(locks->writer.ctx);

	pthread_mutex_lock(&locks->lock);
	while ((entry = find(locks, ino)) != NULL &&
	       (locker = take_closing(entry, fi, is_last)) != NULL) {
		if (locker->was_granted)
			end_owner(entry, locker, !is_last, sends_first);
		free_locker(locks, locker);
		if (!is_last)
			break;
	}
	pthread_mutex_unlock(&locks->lock);
}

/* --- locks that come without a request --- */

struct locks_wait *locks_take(struct locks *locks,
			      const struct locks_taker *taker)
{
	struct request *request = new_request(
		locks, &(struct lockfile_request){.op = LOCKFILE_TAKE,
						  .lock = taker->lock,
						  .blocks = taker->waits});

	request->asker.uid = taker->uid;
	request->handle = taker->handle;
	request->answer = taker->answer;
	request->ctx = taker->ctx;
	pthread_mutex_lock(&locks->lock);
	request->entry = find_or_add(locks, taker->ino);
	CHECK(request->entry != NULL);
	note_locker(request);
	enqueue(request);
	pthread_mutex_unlock(&locks->lock);
	return (struct locks_wait *)request;
}

void locks_cancel(struct locks_wait *wait)
{
	struct request *request = &wait->request;

	pthread_mutex_lock(&request->locks->lock);
	if (lockfile_signal(&request->base))
		kick(request->entry);
	pthread_mutex_unlock(&request->locks->lock);
}

void locks_release(struct locks *locks, uint64_t ino, const struct lock *lock)
{
	const bool sends_first = locks->writer.has_unsent(locks->writer.ctx);

	pthread_mutex_lock(&locks->lock);
	struct locks_entry *entry = find(locks, ino);
	struct locker *locker = entry != NULL ? find_locker(entry, lock) : NULL;

	if (locker != NULL) {
		table_remove(&entry->lockers[locker->kind], locker);
		if (locker->was_granted)
			end_owner(entry, locker, false, sends_first);
		free_locker(locks, locker);
	}
	pthread_mutex_unlock(&locks->lock);
}

enum flock_mode locks_mode_of(struct locks *locks, uint64_t ino,
			      const struct lock *lock)
{
	struct locktable table = {.count = 0};

	pthread_mutex_lock(&locks->lock);
	const struct locks_entry *entry = find(locks, ino);
	const struct locker *locker =
		entry != NULL ? find_locker(entry, lock) : NULL;

	/* Otherwise the saved lock is being released. */
	if (locker != NULL && locker->was_granted)
		saved_locks_read(&entry->saved, &table);
	pthread_mutex_unlock(&locks->lock);
	const struct lock *own = locktable_find_own(&table, lock, false);
	const enum flock_mode mode = own == NULL      ? FLOCK_NONE
				     : own->exclusive ? FLOCK_EXCLUSIVE
						      : FLOCK_SHARED;

	locktable_fini(&table);
	return mode;
}

/* --- the end of a session --- */

/* Under locks->lock, which may be given up meanwhile. Fills in the call, and
 * its table. False: the previous session had nothing of this file. */
static bool prepare_reclaim(struct locks *locks,
			    const struct session_change *change,
			    struct lockcall *call, struct locktable *table)
{
	struct locks_entry *entry;

	while ((entry = find(locks, call->ino)) != NULL) {
		entry->superseded = change->session - 1;
		if (!entry->may_grant)
			break;
		pthread_cond_wait(&locks->served, &locks->lock);
	}
	const struct mountstate_lockfile *saved =
		entry != NULL ? entry->saved.file : NULL;

	if (saved == NULL || saved->session == 0 ||
	    saved->session < change->previous ||
	    (entry->saved.locks == NULL && !saved->is_unwritten))
		return false;
	saved_locks_read(&entry->saved, table);
	call->op = call->next = lockfile_reclaim_op(table, saved->is_unwritten);
	call->expired = saved->session;
	return true;
}

enum rfs_err locks_reclaim_file(struct locks *locks, struct raftfs *fs,
				const struct session_change *change,
				uint64_t ino, enum locks_outcome *outcome)
{
	struct locktable table;
	struct lockcall call = {
		.ino = ino, .session = change->session, .table = &table};

	pthread_mutex_lock(&locks->lock);
	const bool had_locks = prepare_reclaim(locks, change, &call, &table);

	pthread_mutex_unlock(&locks->lock);
	*outcome = LOCKS_NONE;
	if (!had_locks)
		return RFS_ERR_OK;
	const enum rfs_err err = session_reclaim(fs, &call);

	*outcome = call.err == RFS_ERR_OK ? LOCKS_KEPT
		   : table.count > 0	  ? LOCKS_LOST
					  : LOCKS_PAGES_LOST;
	locktable_fini(&table);
	return err;
}

/* A process may lose one lock and keep another. Its entry in the old session
 * then counts only the lost lock, so that the stop ends with that lock. */
static void move_holders(struct locks_entry *entry, uint64_t session)
{
	const struct locks_holders *holders = &entry->locks->holders;
	struct locker *locker;

	for (locker = next_locker(entry, NULL); locker != NULL;
	     locker = next_locker(entry, locker)) {
		if (locker->holder == NULL)
			continue;
		const struct lock lock = {
			.pid = (uint32_t)locker->holder->process,
			.kind = locker->kind};

		release_holder(entry->locks, locker);
		locker->holder = holders->add(holders->ctx, &lock,
					      locker->saved.handle, session);
	}
}

void locks_settle(struct locks *locks, uint64_t session, uint64_t ino,
		  enum locks_outcome outcome)
{
	const struct locker *locker;

	pthread_mutex_lock(&locks->lock);
	struct locks_entry *entry = find(locks, ino);

	if (entry != NULL && outcome == LOCKS_KEPT) {
		entry->file.heir = session;
		saved_locks_move(&entry->saved, session);
		session_move_fence(locks->fs, ino, session);
		move_holders(entry, session);
	} else if (entry != NULL && outcome == LOCKS_LOST) {
		for (locker = next_locker(entry, NULL); locker != NULL;
		     locker = next_locker(entry, locker))
			if (locker->holder != NULL)
				locks->holders.lose(locks->holders.ctx,
						    locker->holder);
	}
	if (entry != NULL && entry->taken)
		kick(entry);
	else if (entry != NULL)
		leave_to_sweeper(entry, 0);
	pthread_mutex_unlock(&locks->lock);
}

uint64_t locks_session(struct locks *locks, uint64_t ino)
{
	if (locks->count == 0)
		return 0;
	pthread_mutex_lock(&locks->lock);
	const struct locks_entry *entry = find(locks, ino);
	const uint64_t held_in = entry != NULL ? entry->file.held_in : 0;
	const uint64_t session =
		held_in != 0 ? MAX(held_in, entry->file.heir) : 0;

	pthread_mutex_unlock(&locks->lock);
	return session;
}

/* The file gets its heir before the new session is in use, so look again. */
bool locks_have_ended(struct locks *locks, uint64_t ino)
{
	const uint64_t session = locks_session(locks, ino);

	return session != 0 && session_is_superseded(locks->fs, session) &&
	       locks_session(locks, ino) == session;
}

enum rfs_err locks_confirm(struct locks *locks, struct raftfs *fs, uint64_t ino)
{
	uint64_t session;

	while ((session = locks_session(locks, ino)) != 0) {
		const enum rfs_err err = session_confirm_locks(fs, session);

		if (err == RFS_ERR_OK)
			break;
		if (lockcall_is_outage(err)) {
			session_set_reason(
				"the cluster does not confirm the locks");
			return err == RFS_ERR_UNKNOWN ? RFS_ERR_TIMEDOUT : err;
		}
		if (locks_session(locks, ino) == session) {
			session_set_reason(FENCES_REASON);
			return RFS_ERR_IO;
		}
	}
	return RFS_ERR_OK;
}

void locks_fail_waits(struct locks *locks)
{
	struct locks_entry *entry;

	pthread_mutex_lock(&locks->lock);
	table_for_each (&locks->entries, entry)
		if (entry->taken)
			kick(entry);
	pthread_mutex_unlock(&locks->lock);
}

/* --- the next process --- */

/* A release that no program waits for must not be left behind. */
static bool is_at_rest(const struct locks_entry *entry)
{
	const struct lockfile_request *request;

	if (entry->is_in_round || entry->incoming != NULL)
		return false;
	DL_FOREACH (entry->file.requests, request)
		if (request->op == LOCKFILE_RELEASE)
			return false;
	return true;
}

bool locks_freeze(struct locks *locks)
{
	struct locks_entry *entry;

	pthread_mutex_lock(&locks->lock);
	table_for_each (&locks->entries, entry) {
		if (!is_at_rest(entry)) {
			pthread_mutex_unlock(&locks->lock);
			return false;
		}
	}
	table_for_each (&locks->entries, entry)
		save(entry);
	return true;
}

void locks_thaw(struct locks *locks)
{
	pthread_mutex_unlock(&locks->lock);
}

static void resume_file(struct locks *locks, struct mountstate_lockfile *record)
{
	struct locks_entry *entry = find_or_add(locks, record->ino);

	CHECK(entry != NULL);
	entry->saved.file = record;
	entry->file.session = record->session;
	entry->file.mode = (enum lockfile_mode)record->mode;
	entry->file.unwritten = record->is_unwritten;
}

static void resume_lock(struct locks *locks, struct mountstate_lock *record)
{
	struct locks_entry *entry = find(locks, record->ino);
	struct lock lock;

	if (entry == NULL) {
		mountstate_give(MOUNTSTATE_LOCK, record);
	} else if (saved_locks_adopt(&entry->saved, record, &lock)) {
		CHECK(locktable_take(&entry->file.table, &lock) == RFS_ERR_OK);
		struct locker *locker =
			add_locker(entry, &lock, record->handle);

		locker->was_granted = true;
		locker->saved = saved_locks_owner_of(record);
	}
}

unsigned int locks_resume(struct locks *locks, bool has_crashed)
{
	struct mountstate_lockfile *file;
	struct mountstate_lock *lock;
	struct locks_entry *entry;
	unsigned int locked_count = 0;

	pthread_mutex_lock(&locks->lock);
	mountstate_for_each (MOUNTSTATE_LOCKFILE, file)
		resume_file(locks, file);
	mountstate_for_each (MOUNTSTATE_LOCK, lock)
		resume_lock(locks, lock);
	table_for_each (&locks->entries, entry) {
		lockfile_resume(&entry->file);
		entry->may_have_released = has_crashed;
		update_holders(entry);
		CHECK(session_fence_file(locks->fs, entry->file.ino,
					 entry->file.fence) == RFS_ERR_OK);
		locked_count += entry->file.table.count > 0;
		leave_to_sweeper(entry, 0);
	}
	pthread_mutex_unlock(&locks->lock);
	return locked_count;
}

/* --- files without requests, and events --- */

/* Under locks->lock, which is given up meanwhile. Any entry may go then, so the
 * table itself is rotated. */
static void sweep(struct locks *locks)
{
	const int64_t now_ns = clock_raw_ns();

	locks->sweep_raw_ns = now_ns + SWEEP_NS;
	for (size_t left = locks->count; left > 0 && !locks->stopping; left--) {
		struct locks_entry *entry = table_first(&locks->entries);

		if (entry == NULL)
			return;
		table_move_last(&locks->entries, entry);
		if (entry->taken)
			continue;
		if (entry->due_raw_ns > now_ns) {
			locks->sweep_raw_ns =
				MIN(locks->sweep_raw_ns, entry->due_raw_ns);
			continue;
		}
		entry->taken = true;
		make_round(entry);
		put_down(entry);
	}
}

/* Returns idle tables and ends doubts, one file after the other. */
static void *run_sweeper(void *arg)
{
	struct locks *locks = arg;

	pthread_mutex_lock(&locks->lock);
	while (!locks->stopping) {
		if (locks->count == 0)
			pthread_cond_wait(&locks->changed, &locks->lock);
		else
			wait_until(locks, &locks->changed, locks->sweep_raw_ns);
		sweep(locks);
	}
	pthread_mutex_unlock(&locks->lock);
	return NULL;
}

static bool has_entries(void *ctx)
{
	const struct locks *locks = ctx;

	return locks->count > 0;
}

static int64_t take_notice(void *ctx, const struct recall_notice *notice)
{
	struct locks *locks = ctx;

	pthread_mutex_lock(&locks->lock);
	struct locks_entry *entry = find(locks, notice->object);
	const bool is_recall = entry != NULL && notice->recalled;

	if (is_recall)
		entry->file.recalled = entry->has_heard = true;
	if (is_recall || (entry != NULL && entry->taken))
		kick(entry);
	pthread_mutex_unlock(&locks->lock);
	return is_recall ? RECALL_NS : 0;
}

static void start(struct locks *locks)
{
	if (locks->started)
		return;
	CHECK(spawn(&locks->sweeper, run_sweeper, locks));
	locks->started = true;
}

void locks_init(struct locks *locks, struct raftfs *fs,
		struct recall_listener *listener)
{
	*locks = (struct locks){.fs = fs, .listener = listener};
	listener->holders[RECALL_LOCKS] =
		(struct recall_holder){has_entries, take_notice, locks};
	pthread_mutex_init(&locks->lock, NULL);
	pthread_cond_init(&locks->changed, NULL);
	pthread_cond_init(&locks->served, NULL);
}

/* The end of the session takes the locks out of the cluster. */
static void discard(struct locks_entry *entry)
{
	DL_CONCAT(entry->file.requests, entry->incoming);
	while (entry->file.requests != NULL) {
		struct request *request =
			(struct request *)DL_SHIFT(entry->file.requests);

		if (request->req != NULL && lockfile_claim(&request->base))
			fuse_reply_err(request->req, EINTR);
		free(request);
	}
	remove_entry(entry);
}

void locks_stop(struct locks *locks)
{
	struct locks_entry *entry;

	pthread_mutex_lock(&locks->lock);
	const bool started = locks->started;

	locks->stopping = true;
	pthread_cond_broadcast(&locks->changed);
	table_for_each (&locks->entries, entry)
		pthread_cond_signal(&entry->woken);
	while (locks->threads > 0)
		pthread_cond_wait(&locks->served, &locks->lock);
	pthread_mutex_unlock(&locks->lock);
	if (!started)
		return;
	pthread_join(locks->sweeper, NULL);
	pthread_mutex_lock(&locks->lock);
	table_for_each (&locks->entries, entry)
		discard(entry);
	table_fini(&locks->entries);
	pthread_mutex_unlock(&locks->lock);
}
