/* The host of a mount's lock tables in the simulator. It decides nothing. */
#include "tests/sim/client/lock_mount.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "common/check.h"
#include "tests/sim/client/listener.h"

#define SWEEP_NS  (20 * NS_PER_MS)  /* the sweeper is up to so late */
#define RECALL_NS NS_PER_SEC	    /* the listener waits for the return */
#define GATHER_NS (200 * NS_PER_MS) /* of unsent changes */
#define AGAIN_NS  (10 * NS_PER_MS)
#define DIRTY_MAX 1024u

#define CRASH_CHANCE   0.04 /* at each task of a round */
#define ABANDON_CHANCE 0.25 /* after each reclaimed file */

/* The pauses of rule F31, without and with other locks or sharers. */
#define IDLE_NS	     (100 * NS_PER_MS)
#define IDLE_HELD_NS NS_PER_SEC

struct entry {
	struct lock_mount *mount;
	bool has_heard; /* The listener rests after a recall of this file. */
	bool exists;
	bool taken;
	bool kicked;
	bool owes_return; /* of the delegation, for a release */
	bool may_grant;	  /* before it next waits */
	bool awaits_unsent;
	uint64_t superseded; /* this session and earlier ones grant no more */
	enum { NO_LOCKS = 0, KEPT, LOST, PAGES_LOST } outcome;
	uint64_t timer;
	struct lockfile_request *incoming;
	struct lockfile_request *quick;
	struct lockfile file;
	uint32_t dirty[DIRTY_MAX]; /* changes; the first ones are being written
				    */
	size_t dirty_count;
	size_t writing_count;
	bool may_have_released; /* the last process did, and died */

	/* The shared state. */
	struct lockfile saved;
	struct saved_call saved_write;
};

struct lock_mount {
	struct lock_checks *checks;
	struct library *library;
	struct entry entries[LOCK_FILES];
	struct listener listener;
	bool crashes;
	bool commits; /* -o commit */
	bool is_sending;
	struct {
		uint32_t file;
		struct lockcall call;
		struct locktable table;
		bool is_open; /* a reclaiming session is not in use yet */
		bool has_stray_heir; /* a crash has met such a session */
	} reclaim;
	bool may_fence; /* it has lost locks, or forgotten its old sessions */
	const struct lock_mount_events *events;
	void *ctx;
};

static int64_t raw_ns(const struct lock_mount *mount)
{
	return port_raw_ns(mount->library->port);
}

/* --- the shared state, as saved_locks.c --- */

static void copy_saved(struct lockfile *to, const struct lockfile *from)
{
	lockfile_fini(to);
	lockfile_init(to, from->ino);
	to->session = lockfile_session(from);
	to->mode = lockfile_saved_mode(from);
	to->unwritten = from->unwritten;
	for (size_t i = 0; i < from->table.count; i++)
		CHECK(locktable_take(&to->table, &from->table.locks[i]) ==
		      RFS_ERR_OK);
}

static void save(struct entry *entry)
{
	struct lockfile copy = {.ino = 0};

	copy_saved(&entry->saved, lockfile_successor(&entry->file, &copy));
	lockfile_fini(&copy);
}

/* --- unsent changes, in place of a delegation --- */

static void drive(void *ctx);
static void send_unsent(void *ctx);

bool lock_mount_has_unsent(const struct lock_mount *mount)
{
	return mount->entries[LOCK_GUARDED_FILE].dirty_count > 0;
}

static void report_written(struct entry *entry, const struct call *call)
{
	for (size_t i = 0; i < entry->writing_count; i++)
		lock_checks_reported(entry->mount->checks, entry->dirty[i],
				     call);
	entry->dirty_count -= entry->writing_count;
	memmove(entry->dirty, entry->dirty + entry->writing_count,
		entry->dirty_count * sizeof(entry->dirty[0]));
	entry->writing_count = 0;
}

static void on_sent(void *ctx, struct call *call)
{
	struct lock_mount *mount = ctx;

	mount->is_sending = false;
	if (call->err == RFS_ERR_OK || call->err == RFS_ERR_UNKNOWN)
		report_written(&mount->entries[LOCK_GUARDED_FILE], call);
	if (lock_mount_has_unsent(mount)) {
		library_after(mount->library, AGAIN_NS, send_unsent, mount);
		return;
	}
	for (uint32_t file = 0; file < LOCK_FILES; file++) {
		struct entry *entry = &mount->entries[file];

		if (entry->awaits_unsent)
			library_after(mount->library, 0, drive, entry);
		entry->awaits_unsent = false;
	}
}

/* A late batch has no fence: only the stop keeps it from the next holder. */
static void send_unsent(void *ctx)
{
	struct lock_mount *mount = ctx;
	struct entry *unsent = &mount->entries[LOCK_GUARDED_FILE];

	if (mount->is_sending || unsent->dirty_count == 0)
		return;
	mount->is_sending = true;
	unsent->writing_count = unsent->dirty_count;
	struct call *call =
		lock_checks_append(mount->checks, mount->library, unsent->dirty,
				   unsent->writing_count);

	call->deadline_ns = INT64_MAX;
	library_run(call, on_sent, mount);
}

/* True: drive() follows when they have arrived. */
static bool await_unsent(struct entry *entry)
{
	entry->awaits_unsent = lock_mount_has_unsent(entry->mount);
	if (entry->awaits_unsent)
		world_cover(entry->mount->checks->world, COVER_UNLOCKS_WAITED);
	send_unsent(entry->mount);
	return entry->awaits_unsent;
}

bool lock_mount_defer(struct lock_mount *mount, uint32_t change, uint64_t fence)
{
	if (!mount->commits || fence != mount->library->inflight.session.id)
		return false;
	lock_mount_write(mount, change);
	library_after(mount->library, GATHER_NS, send_unsent, mount);
	return true;
}

/* --- rounds --- */

static void crash(void *ctx);

static void make_round(void *ctx)
{
	struct entry *entry = ctx;

	entry->taken = true;
	entry->kicked = false;
	DL_CONCAT(entry->file.requests, entry->incoming);
	entry->incoming = NULL;
	lockfile_begin_round(&entry->file);
	drive(entry);
}

static void plan_round(struct entry *entry, int64_t after_ns)
{
	struct port *port = entry->mount->library->port;

	port_cancel(port, entry->timer);
	entry->timer = port_after(port, after_ns, make_round, entry);
}

static void kick(struct entry *entry)
{
	entry->kicked = true;
	if (!entry->taken)
		plan_round(entry, 0);
}

static void forget(struct entry *entry)
{
	struct library *library = entry->mount->library;

	if (entry->dirty_count > 0)
		world_violate(library->world, 0, "left behind",
			      "%s has not written change %u of inode %" PRIu64,
			      library->options.name, entry->dirty[0],
			      entry->file.ino);
	fences_remove(&library->fences, entry->file.ino);
	lockfile_fini(&entry->file);
	entry->exists = false;
}

static void check_idle(const struct entry *entry, int64_t after_ns)
{
	const struct lockfile *file = &entry->file;
	const struct library *library = entry->mount->library;
	const bool may_keep =
		file->table.count > 0 || file->mode == LOCKFILE_SHARED;

	if (entry->owes_return && file->mode != LOCKFILE_CLUSTER &&
	    file->requests == NULL &&
	    after_ns > (may_keep ? IDLE_HELD_NS : IDLE_NS))
		world_violate(library->world, 0, "kept idle",
			      "%s keeps the delegation of inode %" PRIu64
			      " for %" PRId64 " ns after a release",
			      library->options.name, file->ino, after_ns);
}

/* A file without requests has no thread, and waits for the sweeper. */
static void put_down(struct entry *entry)
{
	const int64_t now_ns = raw_ns(entry->mount);
	const int64_t due_ns = lockfile_due_raw_ns(&entry->file, now_ns);

	entry->taken = false;
	check_idle(entry, due_ns - now_ns);
	if (entry->kicked)
		kick(entry);
	else if (lockfile_is_unused(&entry->file, now_ns))
		forget(entry);
	else if (entry->file.requests != NULL)
		plan_round(entry, due_ns - now_ns);
	else if (due_ns != INT64_MAX)
		plan_round(entry,
			   due_ns - now_ns +
				   world_between(entry->mount->checks->world, 0,
						 SWEEP_NS));
}

static void finish(struct entry *entry, struct lockfile_request *base)
{
	struct lock_mount_request *request = (struct lock_mount_request *)base;

	if (base->op != LOCKFILE_TEST)
		save(entry);
	if (base->op == LOCKFILE_TAKE && entry->file.mode == LOCKFILE_SHARED)
		world_cover(entry->mount->checks->world, COVER_SHARED_GRANTS);
	if (lockfile_claim(base))
		request->answer(request->ctx, base, entry->file.held_in);
	free(request);
}

static void end_round(struct entry *entry)
{
	struct lockfile_request *quick = entry->quick;

	entry->quick = NULL;
	if (quick == NULL)
		save(entry);
	if (quick != NULL && quick->ended) {
		finish(entry, quick);
	} else if (quick != NULL) {
		DL_APPEND(entry->incoming, quick);
		entry->kicked = true;
	}
	put_down(entry);
}

static void on_written(void *ctx, struct call *call)
{
	struct entry *entry = ctx;

	if (strcmp(call->reason, FENCES_REASON) == 0)
		lock_mount_fenced(entry->mount);
	report_written(entry, call);
	if (!await_unsent(entry))
		drive(entry);
}

/* The next session has got the table without this answer. */
static void on_called(void *ctx)
{
	struct entry *entry = ctx;
	struct lockcall *call = &entry->file.call;

	if (call->err == RFS_ERR_OK && call->session <= entry->superseded)
		call->err = RFS_ERR_NO_SESSION;
	drive(entry);
}

static struct call *write_call(struct entry *entry)
{
	struct lock_mount *mount = entry->mount;
	struct call *call =
		lock_checks_append(mount->checks, mount->library, entry->dirty,
				   entry->writing_count);

	call->saved = &entry->saved_write;
	return call;
}

static void write_dirty(struct entry *entry)
{
	entry->writing_count = entry->dirty_count;
	saved_call_reset(&entry->saved_write);
	library_run(write_call(entry), on_written, entry);
}

/* Before a call leaves, while it is under way, or after its answer. */
static void maybe_crash(struct lock_mount *mount)
{
	struct world *world = mount->checks->world;

	if (!mount->crashes || !world->faults_on ||
	    !world_chance(world, CRASH_CHANCE))
		return;
	const int64_t mean_ns = 50 * NS_PER_US << world_between(world, 0, 9);

	library_after(mount->library, world_exponential(world, mean_ns), crash,
		      mount);
}

/* True: the task goes on, and drive() follows when it has ended. */
static bool meet_need(struct entry *entry, enum lockfile_need need)
{
	struct library *library = entry->mount->library;
	struct lockfile *file = &entry->file;
	struct lock_mount_request *request =
		(struct lock_mount_request *)file->request;

	maybe_crash(entry->mount);
	if (lockfile_call_changes(file))
		save(entry);
	switch (need) {
	case LOCKFILE_NEEDS_CALL:
		library_lockcall(library, &file->call, on_called, entry);
		return true;
	case LOCKFILE_NEEDS_WRITE:
		if (entry->dirty_count == 0)
			return await_unsent(entry);
		write_dirty(entry);
		return true;
	case LOCKFILE_NEEDS_FENCE:
		if (file->fence == 0)
			fences_remove(&library->fences, file->ino);
		else
			CHECK(fences_set(&library->fences, file->ino,
					 file->fence) == RFS_ERR_OK);
		return false;
	case LOCKFILE_NEEDS_ANSWER:
		finish(entry, file->request);
		return false;
	case LOCKFILE_NEEDS_INTERRUPT:
		request->answer(request->ctx, NULL, 0);
		return false;
	default:
		if (entry->has_heard && !file->recalled) {
			entry->has_heard = false;
			listener_wake(&entry->mount->listener);
		}
		end_round(entry);
		return true;
	}
}

static void drive(void *ctx)
{
	struct entry *entry = ctx;
	struct lockfile *file = &entry->file;
	enum lockfile_need need;

	entry->may_grant = false;
	if (entry->may_have_released) {
		entry->may_have_released = false;
		if (meet_need(entry, LOCKFILE_NEEDS_WRITE))
			return;
	}
	do {
		const size_t lock_count = file->table.count;

		/* After a failed call the next attempt may wait. */
		if (file->need == LOCKFILE_NEEDS_CALL && file->call.err)
			entry->owes_return = false;
		need = lockfile_step(file, raw_ns(entry->mount));
		if (file->mode == LOCKFILE_CLUSTER)
			entry->owes_return = false;
		else if (file->table.count < lock_count && file->freed &&
			 file->return_raw_ns == 0)
			entry->owes_return = true;
	} while (!meet_need(entry, need));
}

/* --- recalls --- */

static int64_t on_notice(void *ctx, const struct recall_notice *notice)
{
	struct lock_mount *mount = ctx;

	for (uint32_t file = 0; file < LOCK_FILES; file++) {
		struct entry *entry = &mount->entries[file];

		if (!entry->exists || entry->file.ino != notice->object)
			continue;
		if (notice->recalled && entry->file.mode == LOCKFILE_SHARED)
			world_cover(mount->checks->world,
				    COVER_SHARES_RECALLED);
		if (notice->recalled)
			entry->file.recalled = entry->has_heard = true;
		if (notice->recalled || entry->taken ||
		    entry->file.requests != NULL)
			kick(entry);
		return notice->recalled ? RECALL_NS : 0;
	}
	return 0;
}

static bool has_entries(void *ctx)
{
	const struct lock_mount *mount = ctx;

	for (uint32_t file = 0; file < LOCK_FILES; file++)
		if (mount->entries[file].exists)
			return true;
	return false;
}

/* --- the next session, as next_session.c and locks.c --- */

static uint64_t next_session(const struct lock_mount *mount)
{
	return mount->library->opening.reply->session;
}

static void settle(struct entry *entry, uint64_t session)
{
	if (entry->outcome == KEPT) {
		entry->file.heir = session;
		entry->saved.session = session;
		entry->saved.mode = LOCKFILE_CLUSTER;
		fences_move(&entry->mount->library->fences, entry->file.ino,
			    session);
	}
	kick(entry);
}

/* Others may ask for a lock before the mount has written its mapped changes. */
static void maybe_freeze(struct lock_mount *mount)
{
	struct library *library = mount->library;

	for (uint32_t file = 0; file < LOCK_FILES; file++)
		if (mount->entries[file].outcome == KEPT &&
		    mount->entries[file].dirty_count > 0 &&
		    mount->checks->stalls) {
			port_freeze(library->port,
				    world_between(
					    library->world, 0,
					    library->inflight.session.life_ns));
			return;
		}
}

static void end_reclaim(struct lock_mount *mount)
{
	struct library *library = mount->library;
	uint32_t lost_files = 0;

	library->keeps_all = true;
	for (uint32_t file = 0; file < LOCK_FILES; file++) {
		lost_files |= (uint32_t)(mount->entries[file].outcome == LOST)
			      << file;
		library->keeps_all &= mount->entries[file].outcome < LOST;
	}
	if (lost_files != 0 && lock_mount_has_unsent(mount)) {
		world_cover(library->world, COVER_LOCK_STOPS);
		mount->events->stopped(mount->ctx);
		return;
	}
	for (uint32_t file = 0; file < LOCK_FILES; file++)
		if (mount->entries[file].exists)
			settle(&mount->entries[file], next_session(mount));
	maybe_freeze(mount);
	mount->may_fence |= !library->keeps_all;
	mount->reclaim.is_open = mount->reclaim.has_stray_heir = false;
	mount->events->moved(mount->ctx, next_session(mount), lost_files);
	library_adopt(library, RFS_ERR_OK);
}

static void reclaim_next(void *ctx);

/* The real mount may also fail later, when it compares versions of files. */
static void on_reclaimed(void *ctx)
{
	struct lock_mount *mount = ctx;
	const struct lockcall *call = &mount->reclaim.call;
	const uint32_t file = mount->reclaim.file++;
	struct world *world = mount->checks->world;

	if (lockcall_is_outage(call->err) || call->err == RFS_ERR_NO_SESSION ||
	    call->err == RFS_ERR_NOMEM || call->err == RFS_ERR_NOSPC) {
		library_adopt(mount->library, RFS_ERR_TIMEDOUT);
		return;
	}
	lock_checks_reclaimed(mount->checks, mount->library, file, call,
			      mount->reclaim.has_stray_heir);
	mount->entries[file].outcome = call->err == RFS_ERR_OK	? KEPT
				       : call->table->count > 0 ? LOST
								: PAGES_LOST;
	if (call->err != RFS_ERR_OK || !world_chance(world, ABANDON_CHANCE)) {
		reclaim_next(mount);
		return;
	}
	world_cover(world, COVER_HEIRS_ABANDONED);
	library_adopt(mount->library, RFS_ERR_TIMEDOUT);
}

static bool has_claim(const struct entry *entry)
{
	const struct lockfile *saved = &entry->saved;

	return entry->exists && saved->session != 0 &&
	       saved->session >=
		       entry->mount->library->inflight.session.latest_id &&
	       (saved->table.count > 0 || saved->unwritten);
}

static void reclaim_file(struct lock_mount *mount, const struct lockfile *saved)
{
	struct locktable *table = &mount->reclaim.table;
	const enum lockcall_op op =
		lockfile_reclaim_op(&saved->table, saved->unwritten);

	locktable_fini(table);
	locktable_init(table);
	for (size_t i = 0; i < saved->table.count; i++)
		CHECK(locktable_take(table, &saved->table.locks[i]) ==
		      RFS_ERR_OK);
	mount->reclaim.call = (struct lockcall){.op = op,
						.next = op,
						.ino = saved->ino,
						.session = next_session(mount),
						.expired = saved->session,
						.table = table};
	mount->reclaim.is_open = true;
	maybe_crash(mount);
	library_reclaim(mount->library, &mount->reclaim.call, on_reclaimed,
			mount);
}

static void reclaim_next(void *ctx)
{
	struct lock_mount *mount = ctx;

	for (; mount->reclaim.file < LOCK_FILES; mount->reclaim.file++) {
		struct entry *entry = &mount->entries[mount->reclaim.file];

		entry->superseded = next_session(mount) - 1;
		entry->outcome = NO_LOCKS;
		if (entry->may_grant) {
			library_after(mount->library, AGAIN_NS, reclaim_next,
				      mount);
			return;
		}
		if (has_claim(entry)) {
			reclaim_file(mount, &entry->saved);
			return;
		}
	}
	end_reclaim(mount);
}

void lock_mount_reclaim(struct lock_mount *mount)
{
	mount->reclaim.file = 0;
	reclaim_next(mount);
}

void lock_mount_fenced(const struct lock_mount *mount)
{
	if (!mount->may_fence)
		world_violate(mount->checks->world, 0, "needless-loss",
			      "%s fails a call, although it has all its locks",
			      mount->library->options.name);
}

/* --- the next process --- */

/* The kernel repeats the requests that have no answer, and their signals. */
static void repeat_requests(struct entry *entry)
{
	struct lockfile_request *requests = entry->file.requests, *request;

	if (entry->quick != NULL)
		DL_APPEND(requests, entry->quick);
	DL_CONCAT(requests, entry->incoming);
	entry->quick = entry->incoming = NULL;
	while ((request = DL_SHIFT(requests)) != NULL) {
		if (!lockfile_claim(request)) {
			free(request);
			continue;
		}
		*request = (struct lockfile_request){
			.op = request->op,
			.lock = request->lock,
			.blocks = request->blocks,
			.has_ranges = request->has_ranges,
			.begun_raw_ns = raw_ns(entry->mount),
			.timeout_ns = request->timeout_ns,
			.signal_state = request->signal_state,
		};
		DL_APPEND(entry->incoming, request);
	}
}

static void resume_entry(struct entry *entry)
{
	struct library *library = entry->mount->library;

	if (lockfile_call_changes(&entry->file))
		world_cover(library->world, COVER_LOCK_CALLS_CRASHED);
	port_cancel(library->port, entry->timer);
	repeat_requests(entry);
	copy_saved(&entry->file, &entry->saved);
	lockfile_resume(&entry->file);
	(void)meet_need(entry, LOCKFILE_NEEDS_FENCE);
	entry->owes_return = entry->may_grant = false;
	entry->superseded = 0;
	entry->may_have_released = entry->taken = entry->kicked = true;
	lockfile_begin_round(&entry->file);
	if (entry->writing_count > 0)
		library_repeat(write_call(entry), on_written, entry);
	else
		library_after(library, 0, drive, entry);
}

static void crash(void *ctx)
{
	struct lock_mount *mount = ctx;

	library_crash(mount->library);
	mount->may_fence = true;
	mount->reclaim.has_stray_heir |= mount->reclaim.is_open;
	for (uint32_t file = 0; file < LOCK_FILES; file++)
		if (mount->entries[file].exists)
			resume_entry(&mount->entries[file]);
	listener_reset(&mount->listener);
	listener_wake(&mount->listener);
	mount->events->crashed(mount->ctx);
}

/* --- requests --- */

struct lock_mount *lock_mount_new(struct lock_checks *checks,
				  struct library *library,
				  const struct lock_mount_events *events,
				  void *ctx)
{
	struct lock_mount *mount = calloc(1, sizeof(*mount));

	CHECK(mount != NULL);
	mount->checks = checks;
	mount->library = library;
	mount->crashes = world_chance(checks->world, 0.4);
	mount->commits = !mount->crashes && world_chance(checks->world, 0.6);
	mount->events = events;
	mount->ctx = ctx;
	mount->listener = (struct listener){.library = library,
					    .kind = RECALL_LOCKS,
					    .listens = has_entries,
					    .heard = on_notice,
					    .ctx = mount};
	listener_reset(&mount->listener);
	for (uint32_t file = 0; file < LOCK_FILES; file++)
		mount->entries[file].mount = mount;
	return mount;
}

struct lock_mount_request *
lock_mount_ask(struct lock_mount *mount, const struct lock_mount_request *asked)
{
	struct lock_mount_request *request = malloc(sizeof(*request));
	struct entry *entry = &mount->entries[asked->file];
	struct library *library = mount->library;

	CHECK(request != NULL);
	*request = *asked;
	request->base.begun_raw_ns = raw_ns(mount);
	request->base.timeout_ns = library->options.timeout_ns;
	request->base.sends_first = asked->base.op == LOCKFILE_RELEASE &&
				    lock_mount_has_unsent(mount);
	if (!entry->exists) {
		lockfile_init(&entry->file, mount->checks->inos[asked->file]);
		save(entry);
		listener_wake(&mount->listener);
	}
	entry->exists = true;
	if (entry->taken || entry->kicked ||
	    !lockfile_is_quick(&entry->file, &request->base,
			       library_session(library))) {
		DL_APPEND(entry->incoming, &request->base);
		kick(entry);
		return request;
	}
	entry->taken = entry->may_grant = true;
	entry->quick = &request->base;
	lockfile_begin_quick(&entry->file, &request->base);
	port_cancel(library->port, entry->timer);
	library_after(library, 0, drive, entry);
	return request;
}

void lock_mount_signal(struct lock_mount *mount,
		       struct lock_mount_request *request)
{
	if (!lockfile_signal(&request->base))
		return;
	kick(&mount->entries[request->file]);
	request->answer(request->ctx, NULL, 0);
}

void lock_mount_write(struct lock_mount *mount, uint32_t change)
{
	struct entry *entry =
		&mount->entries[mount->checks->changes[change].file];

	CHECK(entry->dirty_count < DIRTY_MAX);
	entry->dirty[entry->dirty_count++] = change;
}

bool lock_mount_has_dirty(const struct lock_mount *mount, uint32_t file)
{
	return mount->entries[file].dirty_count > 0;
}

bool lock_mount_knows(const struct lock_mount *mount, uint32_t file)
{
	return mount->entries[file].exists;
}
