/* The files that have locks, their owners, and the threads that serve them. */
#include "client/mount/lock/locks.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>

#include "client/lib/asker.h"
#include "client/lib/session.h"
#include "client/mount/condwait.h"
#include "common/check.h"
#include "common/os/clock.h"
#include "common/os/log.h"

#define SWEEP_NS  NS_PER_SEC
#define RECALL_NS NS_PER_SEC /* then the listener asks for events again */
/* A close waits for its release, but occupies a worker: not for ever. */
#define CLOSE_NS (5 * NS_PER_SEC)
#define RETRY_US 200000
#define AGAIN_US 10000

/* An owner that has asked for locks of a file, and through which open file. The
 * kernel does not say whether an owner is a process or an open file
 * description. A process flushes before the file is released; other owners end
 * with it. */
struct locker {
	struct locker *next;
	uint64_t owner;
	uint64_t handle;
	enum lock_kind kind;
	bool was_granted;
};

struct request {
	struct lockfile_request base; /* first: the lists link these */
	struct locks *locks;
	struct locks_entry *entry;
	fuse_req_t req; /* NULL: of a close */
	struct fuse_ctx asker;
	uint64_t handle;
	bool *served; /* of a close that still waits; under locks->lock */
};

/* All but `file` is under locks->lock. */
struct locks_entry {
	struct locks_entry *next;
	struct locks *locks;
	struct locker *lockers;
	struct lockfile_request *incoming; /* oldest first */
	bool taken;			   /* a thread works on `file` */
	bool kicked;			   /* another round is needed */
	int64_t due_raw_ns;		   /* for the sweeper */
	pthread_cond_t woken;
	struct lockfile file;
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

static struct locks_entry **place_of(struct locks *locks, uint64_t ino)
{
	struct locks_entry **at = &locks->bucket[ino % LOCKS_BUCKETS];

	while (*at != NULL && (*at)->file.of.ino != ino)
		at = &(*at)->next;
	return at;
}

/* NULL: out of memory. */
static struct locks_entry *find_or_add(struct locks *locks, uint64_t ino)
{
	struct locks_entry **at = place_of(locks, ino);

	if (*at != NULL || (*at = calloc(1, sizeof(**at))) == NULL)
		return *at;
	(*at)->locks = locks;
	pthread_cond_init(&(*at)->woken, NULL);
	lockfile_init(&(*at)->file, locks->fs, ino, &locks->writer);
	start(locks);
	if (locks->count++ == 0)
		pthread_cond_broadcast(&locks->changed);
	return *at;
}

static void remove_entry(struct locks_entry *entry)
{
	*place_of(entry->locks, entry->file.of.ino) = entry->next;
	entry->locks->count--;
	for (struct locker *next; entry->lockers; entry->lockers = next) {
		next = entry->lockers->next;
		free(entry->lockers);
	}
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

/* The thread that has taken the entry is done with it; it may be freed. */
static void put_down(struct locks_entry *entry)
{
	entry->taken = false;
	if (entry->kicked || entry->file.requests != NULL)
		kick(entry);
	else if (lockfile_is_unused(&entry->file))
		remove_entry(entry);
	else
		entry->due_raw_ns = lockfile_due_raw_ns(&entry->file);
}

static void append(struct lockfile_request **list,
		   struct lockfile_request *requests)
{
	while (*list != NULL)
		list = &(*list)->next;
	*list = requests;
}

/* --- owners, under locks->lock --- */

static struct locker **find_locker(struct locks_entry *entry,
				   const struct lock *lock)
{
	struct locker **at = &entry->lockers;

	while (*at &&
	       ((*at)->owner != lock->owner || (*at)->kind != lock->kind))
		at = &(*at)->next;
	return at;
}

/* The latest handle counts: the kernel reuses the id of an owner before the
 * release of its former file has arrived. */
static struct locker *note_locker(const struct request *request)
{
	const struct lock *lock = &request->base.lock;
	struct locker **at = find_locker(request->entry, lock);

	if (*at == NULL)
		*at = calloc(1, sizeof(**at));
	CHECK(*at != NULL);
	(*at)->owner = lock->owner;
	(*at)->kind = lock->kind;
	(*at)->handle = request->handle;
	return *at;
}

static bool may_have_ranges(struct locks *locks, const struct lock *lock)
{
	for (size_t b = 0; b < LOCKS_BUCKETS && lock->kind == LOCK_RANGE; b++)
		for (struct locks_entry *e = locks->bucket[b]; e; e = e->next) {
			const struct locker *locker = *find_locker(e, lock);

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
	const bool abandons =
		atomic_fetch_or(&request->base.state, LOCKFILE_SIGNALLED) ==
		LOCKFILE_WAITS;

	if (abandons)
		kick(request->entry);
	pthread_mutex_unlock(&locks->lock);
	if (abandons)
		fuse_reply_err(req, EINTR);
}

/* Only a request that waits can be interrupted. True: it was before. */
static bool begin_to_wait(struct request *request)
{
	if (!request->base.has_waited ||
	    atomic_fetch_or(&request->base.state, LOCKFILE_WAITS) !=
		    LOCKFILE_SIGNALLED)
		return false;
	fuse_req_interrupt_func(request->req, NULL, NULL);
	fuse_reply_err(request->req, EINTR);
	return true;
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

/* Under locks->lock, when the request has ended. */
static void record(const struct request *request)
{
	if (is_granted(request))
		note_locker(request)->was_granted = true;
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
		request->locks->reply_granted(req, ino);
	else if (req != NULL && base->op == LOCKFILE_TEST && !base->err)
		reply_found(req, base);
	else if (req != NULL)
		fuse_reply_err(req, errno_of(base->err));
	free(request);
}

/* Under the lock, on_interrupt() is done with a request that it has answered.
 */
static void finish(struct request *request, uint64_t ino)
{
	pthread_mutex_lock(&request->locks->lock);
	if (!lockfile_claim(&request->base))
		request->req = NULL;
	record(request);
	pthread_mutex_unlock(&request->locks->lock);
	answer(request, ino);
}

/* --- rounds --- */

/* One step for each request. After a release the older ones come first again,
 * so that a program which locks in a loop does not overtake them. */
static void step_all(struct locks_entry *entry)
{
	struct lockfile *file = &entry->file;
	struct lockfile_request **at = &file->requests;

	while (*at != NULL) {
		struct request *request = (struct request *)*at;
		const struct fuse_ctx *asker = &request->asker;

		if (request->req != NULL)
			asker_set(asker->uid, asker->gid, asker->pid);
		file->freed = false;
		if (lockfile_step(file, *at)) {
			*at = (*at)->next;
			finish(request, file->of.ino);
		} else if (!begin_to_wait(request)) {
			at = &(*at)->next;
		}
		if (file->freed)
			at = &file->requests;
	}
}

/* Under locks->lock, which is given up meanwhile. */
static void make_round(struct locks_entry *entry)
{
	struct locks *locks = entry->locks;

	append(&entry->file.requests, entry->incoming);
	entry->incoming = NULL;
	entry->kicked = false;
	pthread_mutex_unlock(&locks->lock);
	lockfile_tend(&entry->file);
	step_all(entry);
	pthread_mutex_lock(&locks->lock);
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
				   lockfile_due_raw_ns(&entry->file));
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
	request->base.begun_raw_ns = clock_raw_ns();
	return request;
}

/* Under locks->lock, which may be given up meanwhile. True: the request has
 * ended, and answer() is due. Otherwise the file's thread has it. */
static bool submit(struct request *request)
{
	struct locks_entry *entry = request->entry;
	struct locks *locks = entry->locks;
	bool ended = false;
	const bool is_quick = !entry->taken && !entry->kicked &&
			      lockfile_is_quick(&entry->file, &request->base);

	if (is_quick) {
		entry->taken = true;
		pthread_mutex_unlock(&locks->lock);
		ended = lockfile_step(&entry->file, &request->base);
		pthread_mutex_lock(&locks->lock);
	}
	if (ended) {
		record(request);
	} else {
		request->base.has_ranges =
			request->base.blocks &&
			may_have_ranges(locks, &request->base.lock);
		append(&entry->incoming, &request->base);
		kick(entry);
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
	request->asker = *fuse_req_ctx(req);
	request->handle = handle;
	if (asked->blocks)
		fuse_req_interrupt_func(req, on_interrupt, request);
	pthread_mutex_lock(&locks->lock);
	request->entry = asked->op == LOCKFILE_RELEASE
				 ? *place_of(locks, ino)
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
	for (struct locker **at = &entry->lockers; *at; at = &(*at)->next) {
		struct locker *locker = *at;

		if (is_last ? locker->handle == fi->fh
			    : locker->owner == fi->lock_owner &&
				      locker->kind == LOCK_RANGE) {
			*at = locker->next;
			return locker;
		}
	}
	return NULL;
}

/* Under locks->lock, which may be given up meanwhile. */
static void end_owner(struct locks_entry *entry, const struct locker *locker,
		      bool wait)
{
	struct locks *locks = entry->locks;
	const struct lockfile_request all = {
		.op = LOCKFILE_RELEASE,
		.lock = {.owner = locker->owner,
			 .last = LOCKTABLE_END,
			 .kind = locker->kind},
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
	pthread_mutex_lock(&locks->lock);
	while ((entry = *place_of(locks, ino)) != NULL &&
	       (locker = take_closing(entry, fi, is_last)) != NULL) {
		if (locker->was_granted)
			end_owner(entry, locker, !is_last);
		free(locker);
		if (!is_last)
			break;
	}
	pthread_mutex_unlock(&locks->lock);
}

/* --- the end of a session --- */

void locks_lose(struct locks *locks)
{
	const uint64_t session = session_in_use(locks->fs);
	unsigned int lost = 0;

	pthread_mutex_lock(&locks->lock);
	for (size_t b = 0; b < LOCKS_BUCKETS; b++)
		for (struct locks_entry *e = locks->bucket[b]; e; e = e->next) {
			const uint64_t held_in = e->file.held_in;

			lost += held_in != 0 && held_in != session;
			e->due_raw_ns = 0;
			if (e->taken)
				kick(e);
		}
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
	const struct locks_entry *entry = *place_of(locks, ino);
	const uint64_t session = entry != NULL ? entry->file.held_in : 0;

	pthread_mutex_unlock(&locks->lock);
	return session;
}

/* After a pause, requests of programs come before locks_lose(). */
bool locks_are_lost(struct locks *locks, uint64_t ino)
{
	const uint64_t session = locks_session(locks, ino);

	if (session == 0 || session_confirm(locks->fs, session) == RFS_ERR_OK)
		return false;
	session_set_reason(session_in_use(locks->fs) != session
				   ? FENCES_REASON
				   : "the cluster does not confirm the locks");
	return true;
}

/* --- files without requests, and events --- */

static struct locks_entry *find_due(struct locks_entry *entry, int64_t now_ns)
{
	while (entry != NULL && (entry->taken || entry->due_raw_ns > now_ns))
		entry = entry->next;
	return entry;
}

/* Under locks->lock, which is given up meanwhile. */
static void sweep(struct locks *locks)
{
	const int64_t now_ns = clock_raw_ns();
	struct locks_entry *entry;

	for (size_t b = 0; b < LOCKS_BUCKETS; b++)
		while (!locks->stopping &&
		       (entry = find_due(locks->bucket[b], now_ns)) != NULL) {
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
			wait_until(locks, &locks->changed,
				   clock_raw_ns() + SWEEP_NS);
		sweep(locks);
	}
	pthread_mutex_unlock(&locks->lock);
	return NULL;
}

/* Under locks->lock. The node repeats a recall until the table is returned. */
static void take_event(struct locks *locks, const struct locks_event *event)
{
	struct locks_entry *entry = *place_of(locks, event->ino);
	const int64_t until_ns = clock_raw_ns() + RECALL_NS;

	if (entry == NULL || (!event->recalled && !entry->taken))
		return;
	if (event->recalled)
		entry->file.recalled = true;
	kick(entry);
	while (entry != NULL && entry->file.recalled && !locks->stopping &&
	       wait_until(locks, &locks->served, until_ns))
		entry = *place_of(locks, event->ino);
}

/* Listens to the cluster while there are locks. */
static void *run_listener(void *arg)
{
	struct locks *locks = arg;
	struct locks_event event = {.index = 0};

	pthread_mutex_lock(&locks->lock);
	while (!locks->stopping) {
		if (locks->count == 0) {
			pthread_cond_wait(&locks->changed, &locks->lock);
			continue;
		}
		const uint64_t recalled = event.recalled ? event.ino : 0;

		pthread_mutex_unlock(&locks->lock);
		const enum rfs_err err = locks_next_event(locks->fs, &event);

		if (err != RFS_ERR_OK)
			usleep(RETRY_US);
		else if (event.recalled && event.ino == recalled)
			usleep(AGAIN_US);
		pthread_mutex_lock(&locks->lock);
		if (err == RFS_ERR_OK)
			take_event(locks, &event);
	}
	pthread_mutex_unlock(&locks->lock);
	return NULL;
}

static void start(struct locks *locks)
{
	if (locks->started)
		return;
	CHECK(spawn(&locks->sweeper, run_sweeper, locks));
	CHECK(spawn(&locks->listener, run_listener, locks));
	locks->started = true;
}

void locks_init(struct locks *locks, struct raftfs *fs)
{
	*locks = (struct locks){.fs = fs};
	pthread_mutex_init(&locks->lock, NULL);
	pthread_cond_init(&locks->changed, NULL);
	pthread_cond_init(&locks->served, NULL);
}

/* The end of the session takes the locks out of the cluster. */
static void discard(struct locks_entry *entry)
{
	append(&entry->file.requests, entry->incoming);
	while (entry->file.requests != NULL) {
		struct request *request =
			(struct request *)entry->file.requests;

		entry->file.requests = request->base.next;
		if (request->req != NULL && lockfile_claim(&request->base))
			fuse_reply_err(request->req, EINTR);
		free(request);
	}
	remove_entry(entry);
}

void locks_stop(struct locks *locks)
{
	pthread_mutex_lock(&locks->lock);
	const bool started = locks->started;

	locks->stopping = true;
	pthread_cond_broadcast(&locks->changed);
	for (size_t b = 0; b < LOCKS_BUCKETS; b++)
		for (struct locks_entry *e = locks->bucket[b]; e; e = e->next)
			pthread_cond_signal(&e->woken);
	while (locks->threads > 0)
		pthread_cond_wait(&locks->served, &locks->lock);
	pthread_mutex_unlock(&locks->lock);
	if (!started)
		return;
	pthread_join(locks->sweeper, NULL);
	pthread_join(locks->listener, NULL);
	pthread_mutex_lock(&locks->lock);
	for (size_t b = 0; b < LOCKS_BUCKETS; b++)
		while (locks->bucket[b] != NULL)
			discard(locks->bucket[b]);
	pthread_mutex_unlock(&locks->lock);
}
