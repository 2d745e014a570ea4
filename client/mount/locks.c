/* The lock tables of files in use, and a thread for what comes later. */
#include "client/mount/locks.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "client/lib/locks.h"
#include "client/lib/session.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"
#include "common/units.h"

#define KEEP_NS	 (5 * NS_PER_SEC) /* a borrowed table without locks */
#define RETRY_US 200000

enum mode { UNASKED, BORROWED, SHARED, ALONE };

/* An owner that has asked for locks of a file, and through which open file. The
 * kernel does not say whether an owner is a process or an open file
 * description. A process flushes before the file is released; other owners end
 * with it. */
struct locker {
	struct locker *next;
	uint64_t owner;
	uint64_t handle;
	enum lock_kind kind;
};

struct lockfile {
	struct lockfile *next;
	uint64_t ino;
	unsigned int users;   /* under locks->lock */
	pthread_mutex_t lock; /* what follows; held in calls to the cluster */
	enum mode mode;
	_Atomic uint64_t session; /* that has the locks; 0 if ALONE */
	struct locker *lockers;	  /* changed under both mutexes */
	struct locktable table;	  /* SHARED: what this mount has, no waits */
	bool lost;
	int64_t used_raw_ns;
};

struct lock_wait {
	struct lock_wait *next;
	fuse_req_t req;
	struct lockfile *file; /* in use */
	struct lock lock;      /* ticket: of the table, or the cluster's */
	bool interrupted;
	uint64_t session; /* of the file when it began to wait */
};

static void start(struct locks *locks);
static void look_soon(struct locks *locks);
static bool give_back(struct locks *locks, struct lockfile *file);

/* --- files --- */

static struct lockfile **place_of(struct locks *locks, uint64_t ino)
{
	struct lockfile **at = &locks->bucket[ino % LOCKS_BUCKETS];

	while (*at != NULL && (*at)->ino != ino)
		at = &(*at)->next;
	return at;
}

/* In use until leave(). NULL: there is none, and none was to be made. */
static struct lockfile *enter(struct locks *locks, uint64_t ino, bool make)
{
	pthread_mutex_lock(&locks->lock);
	struct lockfile **at = place_of(locks, ino);
	struct lockfile *file = *at;

	if (file == NULL && make && (file = calloc(1, sizeof(*file))) != NULL) {
		file->ino = ino;
		pthread_mutex_init(&file->lock, NULL);
		locktable_init(&file->table);
		*at = file;
		locks->count++;
		start(locks);
		pthread_cond_broadcast(&locks->changed);
	}
	if (file != NULL)
		file->users++;
	pthread_mutex_unlock(&locks->lock);
	return file;
}

/* Forget a file without locks, but a borrowed table only once it was given
 * back. */
static void leave(struct locks *locks, struct lockfile *file)
{
	pthread_mutex_lock(&locks->lock);
	bool unused = --file->users == 0 && file->table.count == 0 &&
		      file->mode != BORROWED;

	if (unused) {
		*place_of(locks, file->ino) = file->next;
		locks->count--;
	}
	pthread_mutex_unlock(&locks->lock);
	if (!unused)
		return;
	for (struct locker *next; file->lockers; file->lockers = next) {
		next = file->lockers->next;
		free(file->lockers);
	}
	locktable_fini(&file->table);
	pthread_mutex_destroy(&file->lock);
	free(file);
}

/* --- owners, under file->lock --- */

static struct locker **find_locker(struct lockfile *file,
				   const struct lock *lock)
{
	struct locker **at = &file->lockers;

	while (*at &&
	       ((*at)->owner != lock->owner || (*at)->kind != lock->kind))
		at = &(*at)->next;
	return at;
}

/* The latest handle counts: the kernel reuses the id of an owner before the
 * release of its former file has arrived. */
static void note_locker(struct locks *locks, struct lockfile *file,
			const struct lock *lock, uint64_t handle)
{
	struct locker **at = find_locker(file, lock);

	pthread_mutex_lock(&locks->lock);
	if (*at == NULL)
		*at = calloc(1, sizeof(**at));
	CHECK(*at != NULL);
	**at = (struct locker){(*at)->next, lock->owner, handle, lock->kind};
	pthread_mutex_unlock(&locks->lock);
}

static bool locks_other_files(struct locks *locks, const struct lockfile *file,
			      const struct lock *lock)
{
	bool found = false;

	pthread_mutex_lock(&locks->lock);
	for (size_t b = 0; b < LOCKS_BUCKETS && !found; b++)
		for (struct lockfile *f = locks->bucket[b]; f; f = f->next)
			found |= f != file && *find_locker(f, lock) != NULL;
	pthread_mutex_unlock(&locks->lock);
	return found;
}

/* --- answers --- */

static void answer(fuse_req_t req, enum rfs_err err)
{
	fuse_reply_err(req, rfs_err_errno(err));
}

static void on_interrupt(fuse_req_t req, void *data)
{
	struct locks *locks = data;

	pthread_mutex_lock(&locks->lock);
	for (struct lock_wait *wait = locks->waits; wait; wait = wait->next)
		if (wait->req == req)
			wait->interrupted = true;
	locks->look = true;
	pthread_cond_broadcast(&locks->changed);
	pthread_mutex_unlock(&locks->lock);
}

/* The request is answered when the lock is granted. The file stays in use. */
static void add_wait(struct locks *locks, fuse_req_t req, struct lockfile *file,
		     const struct lock *lock)
{
	struct lock_wait *wait = malloc(sizeof(*wait));

	CHECK(wait != NULL);
	*wait = (struct lock_wait){.req = req, .file = file, .lock = *lock};
	wait->session = file->session;
	pthread_mutex_lock(&locks->lock);
	wait->next = locks->waits;
	locks->waits = wait;
	pthread_mutex_unlock(&locks->lock);
	fuse_req_interrupt_func(req, on_interrupt, locks);
}

/* --- taking and releasing, under file->lock --- */

/* *waits: the request is in the table, under lock->ticket. */
static enum rfs_err take_here(struct lockfile *file, struct lock *lock,
			      bool *waits)
{
	if (lock->ticket == 0)
		return locktable_take(&file->table, lock);
	return locktable_wait(&file->table, lock, waits);
}

/* The mount's own table follows the cluster's. */
static enum rfs_err take_there(struct locks *locks, struct lockfile *file,
			       struct lock *lock, bool *waits)
{
	uint64_t ticket = 0;
	enum rfs_err err = locks_take(locks->fs, file->ino, lock,
				      lock->ticket != 0 ? &ticket : NULL);

	*waits = ticket != 0;
	lock->ticket = ticket;
	return err != RFS_ERR_OK || *waits ? err
					   : locktable_take(&file->table, lock);
}

static bool is_old_cluster(enum rfs_err err)
{
	return err == RFS_ERR_INVALID || err == RFS_ERR_NOTSUP;
}

static enum rfs_err confirm(struct locks *locks, uint64_t session)
{
	return session ? session_confirm(locks->fs, session) : RFS_ERR_OK;
}

/* Find out whether this mount decides about the locks of the file. */
static enum rfs_err find_mode(struct locks *locks, struct lockfile *file)
{
	enum rfs_err err = confirm(locks, file->session);

	if (err == RFS_ERR_NO_SESSION && file->table.count > 0)
		return RFS_ERR_IO;
	if (err == RFS_ERR_NO_SESSION)
		file->mode = UNASKED;
	if (file->mode != UNASKED)
		return err;
	err = locks_decide(locks->fs, file->ino);
	file->session = is_old_cluster(err) ? 0 : session_in_use(locks->fs);
	if (err == RFS_ERR_OK)
		file->mode = BORROWED;
	else if (err == RFS_ERR_LOCKED || err == RFS_ERR_TIMEDOUT)
		file->mode = SHARED;
	else if (is_old_cluster(err))
		file->mode = ALONE;
	return file->mode == UNASKED ? err : RFS_ERR_OK;
}

static bool has_any(const struct lockfile *file, const struct lock *lock)
{
	for (size_t i = 0; i < file->table.count; i++) {
		const struct lock *held = &file->table.locks[i];

		if (held->ticket == 0 && held->owner == lock->owner &&
		    held->kind == lock->kind && held->first <= lock->last &&
		    lock->first <= held->last)
			return true;
	}
	return false;
}

/* Only an owner that has ranges and waits for another can be part of a circle.
 */
static bool may_deadlock(struct locks *locks, const struct lockfile *file,
			 const struct lock *lock)
{
	const struct lock all = {.owner = lock->owner, .last = LOCKTABLE_END};

	return lock->ticket != 0 && lock->kind == LOCK_RANGE &&
	       locktable_conflict(&file->table, lock) != NULL &&
	       (has_any(file, &all) || locks_other_files(locks, file, lock));
}

static enum rfs_err take(struct locks *locks, struct lockfile *file,
			 struct lock *lock, bool *waits)
{
	enum rfs_err err = file->lost ? RFS_ERR_IO : find_mode(locks, file);

	if (err != RFS_ERR_OK)
		return err;
	/* The cluster finds circles, because it sees the waits of all mounts.
	 */
	if (file->mode == BORROWED && may_deadlock(locks, file, lock))
		(void)give_back(locks, file);
	return file->mode == SHARED ? take_there(locks, file, lock, waits)
				    : take_here(file, lock, waits);
}

/* After a lock or a request has left the table. */
static void reset_if_empty(struct lockfile *file)
{
	if (file->table.count > 0)
		return;
	if (file->mode == SHARED || file->lost)
		file->mode = UNASKED;
	file->lost = false;
}

static enum rfs_err release(struct locks *locks, struct lockfile *file,
			    const struct lock *lock)
{
	enum rfs_err err = RFS_ERR_OK;

	if (!has_any(file, lock))
		return RFS_ERR_OK;
	if (file->mode == SHARED && !file->lost)
		err = locks_release(locks->fs, file->ino, lock);
	if (err == RFS_ERR_OK)
		err = locktable_release(&file->table, lock);
	if (file->mode != SHARED && locktable_settle(&file->table) > 0)
		look_soon(locks);
	reset_if_empty(file);
	file->used_raw_ns = clock_raw_ns();
	return err;
}

/* --- requests --- */

static void change(struct locks *locks, fuse_req_t req, uint64_t ino,
		   uint64_t handle, struct lock lock, int type, bool wait)
{
	struct lockfile *file = enter(locks, ino, type != F_UNLCK);
	enum rfs_err err = RFS_ERR_OK;
	bool waits = false;

	if (file == NULL) {
		answer(req, type == F_UNLCK ? RFS_ERR_OK : RFS_ERR_NOMEM);
		return;
	}
	pthread_mutex_lock(&file->lock);
	if (wait) {
		pthread_mutex_lock(&locks->lock);
		lock.ticket = ++locks->next_ticket;
		pthread_mutex_unlock(&locks->lock);
	}
	if (type == F_UNLCK)
		err = release(locks, file, &lock);
	else
		err = take(locks, file, &lock, &waits);
	if (type != F_UNLCK && err == RFS_ERR_OK)
		note_locker(locks, file, &lock, handle);
	/* Before the file can change: the thread looks for the request. */
	if (waits)
		add_wait(locks, req, file, &lock);
	pthread_mutex_unlock(&file->lock);
	if (waits)
		return;
	leave(locks, file);
	answer(req, err);
}

static struct lock range_of(uint64_t owner, const struct flock *flock)
{
	return (struct lock){
		.owner = owner,
		.first = (uint64_t)flock->l_start,
		.last = flock->l_len == 0
				? LOCKTABLE_END
				: (uint64_t)(flock->l_start + flock->l_len - 1),
		.pid = (uint32_t)flock->l_pid,
		.kind = LOCK_RANGE,
		.exclusive = flock->l_type == F_WRLCK,
	};
}

void locks_set(struct locks *locks, fuse_req_t req, uint64_t ino,
	       const struct fuse_file_info *fi, const struct flock *flock,
	       bool wait)
{
	struct lock lock = range_of(fi->lock_owner, flock);

	lock.pid = (uint32_t)fuse_req_ctx(req)->pid;
	change(locks, req, ino, fi->fh, lock, flock->l_type,
	       wait && flock->l_type != F_UNLCK);
}

void locks_flock(struct locks *locks, fuse_req_t req, uint64_t ino,
		 const struct fuse_file_info *fi, int operation)
{
	const struct lock lock = {
		.owner = fi->lock_owner,
		.last = LOCKTABLE_END,
		.pid = (uint32_t)fuse_req_ctx(req)->pid,
		.kind = LOCK_FILE,
		.exclusive = (operation & LOCK_EX) != 0,
	};
	const bool releases = (operation & LOCK_UN) != 0;

	change(locks, req, ino, fi->fh, lock, releases ? F_UNLCK : F_WRLCK,
	       !releases && !(operation & LOCK_NB));
}

/* The mount's own table first: it has the processes of this host. */
static enum rfs_err test(struct locks *locks, struct lockfile *file,
			 const struct lock *wanted, struct lock *in_way,
			 bool *found)
{
	const struct lock *here = locktable_conflict(&file->table, wanted);

	*found = here != NULL;
	if (*found)
		*in_way = *here;
	if (*found || file->mode == BORROWED || file->mode == ALONE)
		return RFS_ERR_OK;
	enum rfs_err err =
		locks_test(locks->fs, file->ino, wanted, in_way, found);

	return is_old_cluster(err) ? RFS_ERR_OK : err;
}

void locks_get(struct locks *locks, fuse_req_t req, uint64_t ino,
	       uint64_t owner, struct flock *flock)
{
	const struct lock wanted = range_of(owner, flock);
	struct lockfile *file = enter(locks, ino, true);
	struct lock in_way;
	bool found;

	if (file == NULL) {
		answer(req, RFS_ERR_NOMEM);
		return;
	}
	pthread_mutex_lock(&file->lock);
	enum rfs_err err = test(locks, file, &wanted, &in_way, &found);

	pthread_mutex_unlock(&file->lock);
	leave(locks, file);
	if (err != RFS_ERR_OK) {
		answer(req, err);
		return;
	}
	struct flock reply = {.l_type = F_UNLCK, .l_whence = SEEK_SET};

	if (found) {
		reply.l_type = in_way.exclusive ? F_WRLCK : F_RDLCK;
		reply.l_start = (off_t)in_way.first;
		reply.l_len = in_way.last == LOCKTABLE_END
				      ? 0
				      : (off_t)(in_way.last - in_way.first + 1);
		reply.l_pid = (pid_t)in_way.pid;
	}
	fuse_reply_lock(req, &reply);
}

static void end_owner(struct locks *locks, struct lockfile *file,
		      uint64_t owner, enum lock_kind kind)
{
	const struct lock all = {
		.owner = owner, .last = LOCKTABLE_END, .kind = kind};
	struct locker **at = find_locker(file, &all), *locker = *at;
	enum rfs_err err = release(locks, file, &all);

	if (err != RFS_ERR_OK)
		log_warn(
			"inode %llu: its locks stay until the session ends: %s",
			(unsigned long long)file->ino, rfs_err_text(err));
	if (locker == NULL)
		return;
	pthread_mutex_lock(&locks->lock);
	*at = locker->next;
	pthread_mutex_unlock(&locks->lock);
	free(locker);
}

void locks_close(struct locks *locks, uint64_t ino,
		 const struct fuse_file_info *fi, bool is_last)
{
	struct lockfile *file =
		locks->count > 0 ? enter(locks, ino, false) : NULL;

	if (file == NULL)
		return;
	pthread_mutex_lock(&file->lock);
	if (!is_last)
		end_owner(locks, file, fi->lock_owner, LOCK_RANGE);
	for (struct locker *l = file->lockers, *next; is_last && l; l = next) {
		next = l->next;
		if (l->handle == fi->fh)
			end_owner(locks, file, l->owner, l->kind);
	}
	pthread_mutex_unlock(&file->lock);
	leave(locks, file);
}

/* --- the end of a session --- */

void locks_lose(struct locks *locks)
{
	const uint64_t session = session_in_use(locks->fs);
	unsigned int lost = 0;

	pthread_mutex_lock(&locks->lock);
	for (size_t b = 0; b < LOCKS_BUCKETS; b++)
		for (struct lockfile *f = locks->bucket[b]; f; f = f->next)
			if (f->mode == ALONE || f->session == session) {
				continue;
			} else if (f->table.count > 0) {
				f->lost = true;
				lost++;
			} else {
				f->mode = UNASKED;
			}
	locks->look = true;
	pthread_cond_broadcast(&locks->changed);
	pthread_mutex_unlock(&locks->lock);
	if (lost > 0)
		log_error(
			"locks of %u files are lost: the cluster had not heard "
			"of this mount for longer than session_timeout; "
			"programs that had them get EIO",
			lost);
}

uint64_t locks_session(struct locks *locks, uint64_t ino)
{
	if (locks->count == 0)
		return 0;
	pthread_mutex_lock(&locks->lock);
	const struct lockfile *file = *place_of(locks, ino);
	uint64_t session = file && file->table.count > 0 ? file->session : 0;

	pthread_mutex_unlock(&locks->lock);
	return session;
}

/* After a pause, requests of programs come before locks_lose(). */
bool locks_are_lost(struct locks *locks, uint64_t ino)
{
	return confirm(locks, locks_session(locks, ino)) != RFS_ERR_OK;
}

/* --- the thread --- */

/* Under file->lock. Requests that wait in the table wait in the cluster then.
 * False: the cluster does not take it. */
static bool give_back(struct locks *locks, struct lockfile *file)
{
	uint64_t index;

	if (file->mode != BORROWED || file->lost)
		return true;
	enum rfs_err err =
		locks_give_back(locks->fs, file->ino, &file->table, &index);

	/* The loan has ended with the file. */
	if (err == RFS_ERR_INVALID && file->table.count == 0) {
		file->mode = UNASKED;
		return true;
	}
	if (err != RFS_ERR_OK) {
		log_warn("inode %llu: cannot return its locks: %s",
			 (unsigned long long)file->ino, rfs_err_text(err));
		return false;
	}
	pthread_mutex_lock(&locks->lock);
	for (struct lock_wait *wait = locks->waits; wait; wait = wait->next)
		for (size_t i = 0; wait->file == file && i < file->table.count;
		     i++)
			if (file->table.locks[i].ticket == wait->lock.ticket) {
				wait->lock.ticket = locks_ticket_of(index, i);
				break;
			}
	pthread_mutex_unlock(&locks->lock);
	for (size_t i = file->table.count; i-- > 0;)
		if (file->table.locks[i].ticket != 0)
			(void)locktable_cancel(&file->table,
					       file->table.locks[i].ticket);
	file->mode = file->table.count > 0 ? SHARED : UNASKED;
	return true;
}

static void give_back_ino(struct locks *locks, uint64_t ino)
{
	struct lockfile *file = enter(locks, ino, false);

	if (file == NULL)
		return;
	pthread_mutex_lock(&file->lock);
	(void)give_back(locks, file);
	pthread_mutex_unlock(&file->lock);
	leave(locks, file);
}

/* Under file->lock: has a request that the cluster knows an answer? Sets the
 * errno of it. */
static bool settle_there(struct locks *locks, struct lock_wait *wait,
			 int *answer)
{
	const uint64_t ino = wait->file->ino;
	bool over = false;
	bool waited = false;
	enum rfs_err err;

	if (wait->interrupted) {
		err = locks_cancel(locks->fs, ino, wait->lock.ticket, &waited);
		over = true;
	} else {
		err = locks_wait_is_over(locks->fs, ino, wait->lock.ticket,
					 &over);
	}
	/* The end of its session takes a request out of the queue as well. */
	if (err == RFS_ERR_OK && confirm(locks, wait->session) != RFS_ERR_OK)
		err = RFS_ERR_IO;
	if (err == RFS_ERR_OK && over && !waited) {
		wait->file->mode = SHARED;
		wait->lock.ticket = 0;
		err = locktable_take(&wait->file->table, &wait->lock);
	}
	*answer = waited ? EINTR : rfs_err_errno(err);
	return over || err != RFS_ERR_OK;
}

static bool settle_here(struct lock_wait *wait, int *answer)
{
	struct locktable *table = &wait->file->table;

	if (wait->interrupted && locktable_cancel(table, wait->lock.ticket)) {
		locktable_settle(table);
		*answer = EINTR;
		return true;
	}
	*answer = 0;
	return !locktable_is_waiting(table, wait->lock.ticket);
}

static bool settle(struct locks *locks, struct lock_wait *wait, int *answer)
{
	struct lockfile *file = wait->file;
	bool over = true;

	pthread_mutex_lock(&file->lock);
	if (file->lost || confirm(locks, wait->session) == RFS_ERR_NO_SESSION) {
		(void)locktable_cancel(&file->table, wait->lock.ticket);
		reset_if_empty(file);
		*answer = EIO;
	} else if (file->mode == SHARED || file->mode == UNASKED) {
		over = settle_there(locks, wait, answer);
	} else {
		over = settle_here(wait, answer);
	}
	pthread_mutex_unlock(&file->lock);
	return over;
}

/* One thread removes requests; others add them at the front. */
static void settle_all(struct locks *locks)
{
	struct lock_wait *next;
	int answer;

	pthread_mutex_lock(&locks->lock);
	for (struct lock_wait *wait = locks->waits; wait != NULL; wait = next) {
		pthread_mutex_unlock(&locks->lock);
		bool over = settle(locks, wait, &answer);

		pthread_mutex_lock(&locks->lock);
		next = wait->next;
		if (!over)
			continue;
		struct lock_wait **at = &locks->waits;

		while (*at != wait)
			at = &(*at)->next;
		*at = next;
		pthread_mutex_unlock(&locks->lock);
		fuse_reply_err(wait->req, answer);
		leave(locks, wait->file);
		free(wait);
		pthread_mutex_lock(&locks->lock);
	}
	pthread_mutex_unlock(&locks->lock);
}

/* A borrowed table that nobody has used for a while; in use until leave(). */
static struct lockfile *find_idle(struct locks *locks)
{
	const int64_t before_ns = clock_raw_ns() - KEEP_NS;

	pthread_mutex_lock(&locks->lock);
	for (size_t b = 0; b < LOCKS_BUCKETS; b++)
		for (struct lockfile *f = locks->bucket[b]; f; f = f->next)
			if (f->users == 0 && f->mode == BORROWED &&
			    f->table.count == 0 && f->used_raw_ns < before_ns) {
				f->users++;
				pthread_mutex_unlock(&locks->lock);
				return f;
			}
	pthread_mutex_unlock(&locks->lock);
	return NULL;
}

/* Without an answer a try takes long, so the first failure ends the round. */
static void give_back_idle(struct locks *locks)
{
	struct lockfile *file;
	bool answered = true;

	while (answered && (file = find_idle(locks)) != NULL) {
		pthread_mutex_lock(&file->lock);
		if (file->table.count == 0)
			answered = give_back(locks, file);
		file->used_raw_ns = clock_raw_ns();
		pthread_mutex_unlock(&file->lock);
		leave(locks, file);
	}
}

/* Answers requests that waited, and returns idle tables. */
static void *run_settler(void *arg)
{
	struct locks *locks = arg;
	struct timespec until;

	pthread_mutex_lock(&locks->lock);
	while (!locks->stopping) {
		clock_gettime(CLOCK_REALTIME, &until);
		until.tv_sec++;
		if (locks->count == 0)
			pthread_cond_wait(&locks->changed, &locks->lock);
		else if (!locks->look)
			pthread_cond_timedwait(&locks->changed, &locks->lock,
					       &until);
		locks->look = false;
		pthread_mutex_unlock(&locks->lock);
		settle_all(locks);
		give_back_idle(locks);
		pthread_mutex_lock(&locks->lock);
	}
	pthread_mutex_unlock(&locks->lock);
	return NULL;
}

static void look_soon(struct locks *locks)
{
	pthread_mutex_lock(&locks->lock);
	locks->look = true;
	pthread_cond_broadcast(&locks->changed);
	pthread_mutex_unlock(&locks->lock);
}

/* Listens to the cluster while there are locks. */
static void *run_listener(void *arg)
{
	struct locks *locks = arg;
	struct locks_event event = {.index = 0};

	for (;;) {
		pthread_mutex_lock(&locks->lock);
		while (!locks->stopping && locks->count == 0)
			pthread_cond_wait(&locks->changed, &locks->lock);
		bool stopping = locks->stopping;

		pthread_mutex_unlock(&locks->lock);
		if (stopping)
			return NULL;
		if (locks_next_event(locks->fs, &event) != RFS_ERR_OK)
			usleep(RETRY_US);
		else if (event.recalled)
			give_back_ino(locks, event.ino);
		else if (event.ino != 0)
			look_soon(locks);
	}
}

static void start(struct locks *locks)
{
	if (locks->started)
		return;
	CHECK(pthread_create(&locks->settler, NULL, run_settler, locks) == 0);
	CHECK(pthread_create(&locks->listener, NULL, run_listener, locks) == 0);
	locks->started = true;
}

void locks_init(struct locks *locks, struct raftfs *fs)
{
	*locks = (struct locks){.fs = fs};
	pthread_mutex_init(&locks->lock, NULL);
	pthread_cond_init(&locks->changed, NULL);
}

void locks_stop(struct locks *locks)
{
	pthread_mutex_lock(&locks->lock);
	bool started = locks->started;

	locks->stopping = true;
	pthread_cond_broadcast(&locks->changed);
	pthread_mutex_unlock(&locks->lock);
	if (!started)
		return;
	pthread_join(locks->settler, NULL);
	pthread_join(locks->listener, NULL);
	while (locks->waits != NULL) {
		struct lock_wait *wait = locks->waits;

		locks->waits = wait->next;
		fuse_reply_err(wait->req, EINTR);
		free(wait);
	}
}
