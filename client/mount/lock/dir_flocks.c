/* The watches of open directories, and their requests to the cluster. */
#include "client/mount/lock/dir_flocks.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "client/mount/base/caller.h"
#include "client/mount/base/kin.h"
#include "client/mount/base/opens.h"
#include "common/check.h"
#include "common/list.h"
#include "common/os/clock.h"
#include "common/os/keyhash.h"
#include "common/pastino.h"

#define WATCH_FDS 8u
/* A request looks at so many watches of each process, the latest first. */
#define LOOKS_MAX 16u
/* A process that has listed so many directories, and locked none, walks trees.
 */
#define WALKER_DIRS 3u
/* A scan of more descriptors may take only a twentieth of the time. */
#define SCAN_CHEAP_FDS 256u
#define SCAN_REST      20

/* The thread's pause is a quarter of the time since the watch last changed. */
#define PAUSE_MIN_NS	    (10 * NS_PER_MS)
#define PAUSE_MAX_LOCKED_NS (100 * NS_PER_MS)
#define PAUSE_MAX_NS	    NS_PER_SEC

struct watch_key {
	uint64_t ino;
	/* The process that opened the descriptions. It is also the owner of the
	 * cluster's lock. */
	uint64_t owner;
};

struct watch {
	struct table_link link;
	struct watch_key key;
	struct dir_flocks *flocks;
	struct viewer *viewer;
	struct watch *prev, *next; /* in viewer->watches */
	uint64_t handle;	   /* of the latest description */
	uid_t uid;
	/* The thread that opened it as opendir(3) does; 0 after any other open.
	 */
	pid_t lister;
	/* The thread of a descendant whose request caused the latest look. */
	pid_t last_child;
	unsigned int open_count;
	unsigned int unlisted_count;
	bool is_urgent; /* counted in urgent_count */

	struct flock_fd fds[WATCH_FDS];
	unsigned int fd_count;
	bool has_all_fds;
	unsigned int
		miss_count; /* the thread's looks that found no descriptor */
	int64_t changed_raw_ns;
	int64_t due_raw_ns;

	enum flock_mode in_kernel;
	struct table_link in_exclusive; /* if it is in flocks->exclusive */
	enum flock_mode in_cluster;
	/* The cluster may have a lock or a request that in_cluster lacks. */
	bool may_have_lock;
	struct locks_wait *wait; /* the request under way; NULL if none is */
	enum flock_mode asked;
	enum rfs_err refusal;	 /* of the last request */
	uint64_t last_waiter_id; /* the latest FUSE request that had to wait */
};

/* A process in whose descriptors the mount looks for locks. It is the opener,
 * or a process that has inherited the description from an opener that ended. */
struct viewer {
	struct table_link link;
	uint64_t process;
	struct watch *watches;
};

/* --- the tables; all functions down to the interface need flocks->lock --- */

static struct dir_flocks_habit *habit_of(struct dir_flocks *flocks,
					 pid_t process)
{
	struct dir_flocks_habit *habit =
		&flocks->habits[(size_t)process % DIR_FLOCKS_HABITS];

	if (habit->process != process)
		*habit = (struct dir_flocks_habit){.process = process};
	return habit;
}

static pid_t process_of(const struct watch *watch)
{
	return (pid_t)watch->viewer->process;
}

static bool walks(const struct watch *watch)
{
	const struct dir_flocks_habit *habit =
		habit_of(watch->flocks, process_of(watch));

	return habit->listed_count >= WALKER_DIRS && !habit->has_locked;
}

static void leave_viewer(struct watch *watch)
{
	struct viewer *viewer = watch->viewer;

	if (viewer == NULL)
		return;
	DL_DELETE(viewer->watches, watch);
	watch->viewer = NULL;
	if (viewer->watches != NULL)
		return;
	table_remove(&watch->flocks->viewers, viewer);
	free(viewer);
}

/* Makes the watch the first of the process. */
static void join_viewer(struct watch *watch, pid_t process)
{
	struct table *viewers = &watch->flocks->viewers;

	leave_viewer(watch);
	struct viewer *viewer = table_find(viewers, (uint64_t)process);

	if (viewer == NULL) {
		viewer = calloc(1, sizeof(*viewer));
		CHECK(viewer != NULL);
		viewer->process = (uint64_t)process;
		CHECK(table_add(viewers, viewer, &viewer->link,
				&viewer->process));
	}
	DL_PREPEND(viewer->watches, watch);
	watch->viewer = viewer;
}

static struct watch *find_key(struct dir_flocks *flocks, struct watch_key key)
{
	return table_find_key(&flocks->watches, &key, sizeof(key),
			      keyhash(&key, sizeof(key)));
}

static struct watch *find(struct dir_flocks *flocks,
			  const struct mountstate_open *open)
{
	return find_key(flocks, (struct watch_key){open->ino,
						   (uint64_t)open->dir_opener});
}

static bool has_opened(void *flocks, pid_t process, uint64_t ino)
{
	return find_key(flocks, (struct watch_key){ino, (uint64_t)process}) !=
	       NULL;
}

static struct watch *find_or_add(struct dir_flocks *flocks,
				 const struct mountstate_open *open)
{
	struct watch *watch = find(flocks, open);

	if (watch != NULL)
		return watch;
	watch = calloc(1, sizeof(*watch));
	CHECK(watch != NULL);
	watch->key = (struct watch_key){open->ino, (uint64_t)open->dir_opener};
	watch->flocks = flocks;
	CHECK(table_add_key(&flocks->watches, watch, &watch->link, &watch->key,
			    sizeof(watch->key),
			    keyhash(&watch->key, sizeof(watch->key))));
	return watch;
}

static void set_urgent(struct watch *watch, bool is_urgent)
{
	watch->flocks->urgent_count += (size_t)is_urgent - watch->is_urgent;
	watch->is_urgent = is_urgent;
}

static void set_in_kernel(struct watch *watch, enum flock_mode mode)
{
	struct table *exclusive = &watch->flocks->exclusive;
	const struct watch *first = table_find(exclusive, watch->key.ino);

	watch->in_kernel = mode;
	if (mode == FLOCK_EXCLUSIVE && first == NULL)
		CHECK(table_add(exclusive, watch, &watch->in_exclusive,
				&watch->key.ino));
	else if (mode != FLOCK_EXCLUSIVE && first == watch)
		table_remove(exclusive, watch);
}

static void remove_watch(struct watch *watch)
{
	set_in_kernel(watch, FLOCK_NONE);
	set_urgent(watch, false);
	leave_viewer(watch);
	table_remove(&watch->flocks->watches, watch);
	free(watch);
}

/* Has the thread look at the watch soon. */
static void note_change(struct watch *watch)
{
	struct dir_flocks *flocks = watch->flocks;

	watch->changed_raw_ns = clock_raw_ns();
	watch->due_raw_ns = watch->changed_raw_ns + PAUSE_MIN_NS;
	if (watch->due_raw_ns >= flocks->turn_raw_ns)
		return;
	flocks->turn_raw_ns = watch->due_raw_ns;
	(void)worker_thread_wake(&flocks->thread);
}

/* --- the kernel's lock --- */

static void add_fd(void *ctx, int number, uint64_t ino)
{
	const struct viewer *viewer = ctx;
	struct watch *watch;

	DL_FOREACH (viewer->watches, watch)
		if (watch->key.ino == ino && watch->fd_count < WATCH_FDS)
			watch->fds[watch->fd_count++] =
				(struct flock_fd){.number = number};
}

/* Finds the descriptors of all the process's watches. A description that was
 * just opened may not have its descriptor yet. Returns false if the scan is not
 * due. */
static bool scan(struct dir_flocks *flocks, struct viewer *viewer)
{
	const pid_t process = (pid_t)viewer->process;
	struct dir_flocks_habit *habit = habit_of(flocks, process);
	const int64_t begun_raw_ns = clock_raw_ns();
	struct watch *watch;

	if (begun_raw_ns < habit->scan_raw_ns && !habit->has_locked)
		return false;
	DL_FOREACH (viewer->watches, watch)
		watch->fd_count = 0;
	if (flock_probe_scan(process, add_fd, viewer) > SCAN_CHEAP_FDS)
		habit->scan_raw_ns =
			begun_raw_ns +
			SCAN_REST * (clock_raw_ns() - begun_raw_ns);
	DL_FOREACH (viewer->watches, watch)
		watch->has_all_fds =
			watch->fd_count >= watch->open_count ||
			begun_raw_ns - watch->changed_raw_ns > PAUSE_MAX_NS;
	return true;
}

static bool read_fds(struct watch *watch, enum flock_mode *strongest)
{
	*strongest = FLOCK_NONE;
	for (unsigned int i = 0; i < watch->fd_count; i++) {
		enum flock_mode mode;

		if (!flock_probe_read(&watch->flocks->probe, process_of(watch),
				      &watch->fds[i], &mode))
			return false;
		*strongest = MAX(*strongest, mode);
	}
	return true;
}

/* Returns false if no descriptor shows the mode. */
static bool read_mode(struct watch *watch, enum flock_mode *mode)
{
	if (!watch->has_all_fds || !read_fds(watch, mode)) {
		watch->has_all_fds = false;
		if (!scan(watch->flocks, watch->viewer) ||
		    !read_fds(watch, mode))
			return false;
	}
	return watch->fd_count > 0;
}

/* A directory has one exclusive lock at most. If two watches see it, the later
 * one sees an inherited descriptor, and must not wait for the earlier one. */
static bool is_inherited(const struct watch *watch)
{
	struct watch *first =
		table_find(&watch->flocks->exclusive, watch->key.ino);
	enum flock_mode mode;

	return first != NULL && first != watch && read_mode(first, &mode) &&
	       mode == FLOCK_EXCLUSIVE;
}

/* Updates watch->in_kernel. Without a descriptor the last value stays, because
 * a child may have the description. */
static void look(struct watch *watch)
{
	const enum flock_mode before = watch->in_kernel;
	enum flock_mode mode;

	if (!read_mode(watch, &mode))
		return;
	if (mode == FLOCK_EXCLUSIVE && is_inherited(watch))
		mode = FLOCK_NONE;
	set_in_kernel(watch, mode);
	if (mode == before)
		return;
	watch->refusal = RFS_ERR_OK;
	habit_of(watch->flocks, process_of(watch))->has_locked = true;
	note_change(watch);
}

/* --- the cluster's lock --- */

static void on_answer(void *ctx, enum rfs_err err);

static struct lock lock_of(const struct watch *watch)
{
	return (struct lock){.owner = watch->key.owner,
			     .last = LOCKTABLE_END,
			     .pid = (uint32_t)process_of(watch),
			     .kind = LOCK_FILE,
			     .exclusive = watch->in_kernel == FLOCK_EXCLUSIVE};
}

/* Takes the next step that makes the cluster's lock equal to the kernel's. */
static void follow(struct watch *watch)
{
	struct locks *locks = watch->flocks->locks;
	const struct lock lock = lock_of(watch);

	if (watch->wait != NULL) {
		if (watch->asked != watch->in_kernel)
			locks_cancel(watch->wait);
	} else if (watch->in_kernel == FLOCK_NONE) {
		if (watch->may_have_lock)
			locks_release(locks, watch->key.ino, &lock);
		watch->may_have_lock = false;
		watch->in_cluster = FLOCK_NONE;
	} else if (watch->in_kernel != watch->in_cluster) {
		/* A conversion that must wait gives the old lock up. */
		watch->in_cluster = FLOCK_NONE;
		watch->may_have_lock = true;
		watch->asked = watch->in_kernel;
		watch->wait = locks_take(
			locks, &(struct locks_taker){.ino = watch->key.ino,
						     .handle = watch->handle,
						     .uid = watch->uid,
						     .lock = lock,
						     .waits = true,
						     .answer = on_answer,
						     .ctx = watch});
	}
}

/* Brings the watch's place in the tables up to date. The watch may be freed. */
static void settle(struct watch *watch)
{
	if (watch->open_count == 0 && watch->wait == NULL)
		remove_watch(watch);
	else
		set_urgent(watch, watch->in_kernel != FLOCK_NONE ||
					  watch->unlisted_count > 0 ||
					  !walks(watch));
}

static void on_answer(void *ctx, enum rfs_err err)
{
	struct watch *watch = ctx;
	struct dir_flocks *flocks = watch->flocks;

	pthread_mutex_lock(&flocks->lock);
	const bool is_wanted = watch->asked == watch->in_kernel;

	watch->wait = NULL;
	watch->in_cluster = err == RFS_ERR_OK ? watch->asked : FLOCK_NONE;
	/* LOCKED is the result of locks_cancel(). */
	if (is_wanted && err != RFS_ERR_LOCKED)
		watch->refusal = err == RFS_ERR_NO_SESSION ? RFS_ERR_IO : err;
	else
		follow(watch);
	settle(watch);
	pthread_mutex_unlock(&flocks->lock);
	requests_end_lock_waits();
}

/* --- requests --- */

/* A walker lists each directory right after it has opened it. So only a request
 * of the same thread shows that it has other plans for the directory. A lock
 * for the work of a walker's child comes before that child's first request. */
static bool may_be_locked(const struct watch *watch, pid_t thread)
{
	if (watch->open_count == 0 || !watch->is_urgent)
		return false;
	if (!walks(watch))
		return true;
	return watch->lister != 0 ? watch->lister == thread
				  : watch->last_child != thread;
}

static enum rfs_err admit_under(struct watch *watch,
				const struct request_info *request,
				bool has_old_path)
{
	const bool has_waited = request->id <= watch->last_waiter_id;

	look(watch);
	if (kin_process(request->caller.thread) != process_of(watch))
		watch->last_child = request->caller.thread;
	if (has_waited && watch->wait == NULL && watch->refusal != RFS_ERR_OK)
		return watch->refusal;
	follow(watch);
	if (watch->in_kernel == FLOCK_NONE)
		return RFS_ERR_OK;
	if (watch->wait == NULL)
		return has_waited && has_old_path ? RFS_ERR_STALE : RFS_ERR_OK;
	watch->last_waiter_id = MAX(watch->last_waiter_id, request->id);
	requests_await_lock(request);
	return RFS_ERR_TIMEDOUT;
}

static enum rfs_err admit_for(const struct viewer *viewer,
			      const struct request_info *request,
			      bool has_old_path)
{
	enum rfs_err err = RFS_ERR_OK;
	unsigned int look_count = 0;

	for (struct watch *watch = viewer->watches;
	     watch != NULL && err == RFS_ERR_OK; watch = watch->next)
		if (watch->in_kernel != FLOCK_NONE ||
		    (may_be_locked(watch, request->caller.thread) &&
		     look_count++ < LOOKS_MAX))
			err = admit_under(watch, request, has_old_path);
	return err;
}

/* Returns the watch of the description behind an inherited descriptor with this
 * lock. If the opener has ended or closed its descriptor, the watch goes on
 * with the heir's. */
static struct watch *find_inherited(struct dir_flocks *flocks,
				    const struct dir_heirs_fd *inherited,
				    enum flock_mode mode)
{
	struct watch *watch, *found = NULL;

	table_for_each (&flocks->watches, watch) {
		if (watch->key.ino != inherited->ino || watch->open_count == 0)
			continue;
		look(watch);
		if (watch->in_kernel == mode) {
			found = watch;
			break;
		}
		if (watch->fd_count == 0 &&
		    (found == NULL || !caller_is_alive(process_of(watch))))
			found = watch;
	}
	if (found != NULL && found->fd_count == 0) {
		join_viewer(found, inherited->keeper);
		found->has_all_fds = false;
	}
	return found;
}

static enum rfs_err admit_heir(struct dir_flocks *flocks, pid_t process,
			       const struct request_info *request,
			       bool has_old_path)
{
	struct dir_heir *heir = dir_heirs_find(&flocks->heirs, process);
	enum rfs_err err = RFS_ERR_OK;

	for (unsigned int i = 0; i < heir->fd_count && err == RFS_ERR_OK; i++) {
		struct dir_heirs_fd *inherited = &heir->fds[i];
		enum flock_mode mode;

		if (!flock_probe_read(&flocks->probe, inherited->keeper,
				      &inherited->fd, &mode) ||
		    mode == FLOCK_NONE)
			continue;
		struct watch *watch = find_inherited(flocks, inherited, mode);

		if (watch != NULL)
			err = admit_under(watch, request, has_old_path);
	}
	return err;
}

/* --- the thread --- */

/* A daemon opens and locks, forks, and lets its parent end. One miss may only
 * mean that the request RELEASEDIR is on its way. */
static void follow_heir(struct watch *watch)
{
	if (watch->fd_count > 0) {
		watch->miss_count = 0;
		return;
	}
	if (++watch->miss_count != 2)
		return;
	const pid_t heir = kin_find_heir(watch->key.ino);

	if (heir == 0)
		return;
	join_viewer(watch, heir);
	watch->has_all_fds = false;
	look(watch);
}

static void visit(struct watch *watch, int64_t now_ns)
{
	look(watch);
	follow_heir(watch);
	const bool rests =
		watch->in_kernel == FLOCK_NONE || watch->refusal != RFS_ERR_OK;
	const int64_t pause_ns = (now_ns - watch->changed_raw_ns) / 4;

	watch->due_raw_ns =
		now_ns + MIN(MAX(pause_ns, PAUSE_MIN_NS),
			     rests ? PAUSE_MAX_NS : PAUSE_MAX_LOCKED_NS);
	follow(watch);
	settle(watch);
}

static int64_t turn(void *ctx)
{
	struct dir_flocks *flocks = ctx;
	const int64_t now_ns = clock_raw_ns();
	int64_t next_ns = INT64_MAX;
	struct watch *watch;

	pthread_mutex_lock(&flocks->lock);
	table_for_each (&flocks->watches, watch) {
		if (watch->open_count == 0)
			continue;
		/* Watches that are nearly due share this turn. */
		if (watch->due_raw_ns - now_ns <= PAUSE_MIN_NS / 4)
			visit(watch, now_ns);
		next_ns = MIN(next_ns, watch->due_raw_ns);
	}
	/* A walk must not wake the thread for each directory. */
	if (flocks->turn_raw_ns > now_ns)
		next_ns = MIN(next_ns, flocks->turn_raw_ns);
	flocks->turn_raw_ns = next_ns;
	pthread_mutex_unlock(&flocks->lock);
	return next_ns == INT64_MAX ? -1 : next_ns - now_ns;
}

/* --- the interface --- */

void dir_flocks_init(struct dir_flocks *flocks, struct locks *locks)
{
	*flocks = (struct dir_flocks){
		.locks = locks,
		.turn_raw_ns = INT64_MAX,
		.heirs = {.has_opened = has_opened, .ctx = flocks},
	};
	pthread_mutex_init(&flocks->lock, NULL);
	worker_thread_init(&flocks->thread, turn, flocks);
}

void dir_flocks_stop(struct dir_flocks *flocks)
{
	worker_thread_stop(&flocks->thread);
}

void dir_flocks_fini(struct dir_flocks *flocks)
{
	struct watch *watch;

	table_for_each (&flocks->watches, watch)
		remove_watch(watch);
	table_fini(&flocks->watches);
	table_fini(&flocks->viewers);
	table_fini(&flocks->exclusive);
	flock_probe_fini(&flocks->probe);
}

/* Nobody can change a directory of the past, so its locks need no record. The
 * mount's own locks are mirrors. */
static bool is_watched(const struct mountstate_open *open)
{
	return open->is_dir && open->dir_opener > 0 &&
	       open->dir_opener != getpid() && !pastino_is(open->ino);
}

static struct watch *add_description(struct dir_flocks *flocks,
				     const struct mountstate_open *open)
{
	struct watch *watch = find_or_add(flocks, open);

	join_viewer(watch, open->dir_opener);
	watch->handle = open->handle;
	watch->open_count++;
	watch->unlisted_count++;
	watch->has_all_fds = false;
	watch->miss_count = 0;
	watch->last_child = 0;
	set_urgent(watch, true);
	note_change(watch);
	return watch;
}

void dir_flocks_opened(struct dir_flocks *flocks,
		       const struct mountstate_open *open,
		       const struct asker *caller)
{
	if (!is_watched(open))
		return;
	pthread_mutex_lock(&flocks->lock);
	struct watch *watch = add_description(flocks, open);

	watch->uid = caller->uid;
	watch->lister = (open->flags & O_NONBLOCK) && watch->open_count == 1
				? caller->thread
				: 0;
	pthread_mutex_unlock(&flocks->lock);
}

void dir_flocks_listed(struct dir_flocks *flocks,
		       const struct mountstate_open *open)
{
	if (!is_watched(open))
		return;
	pthread_mutex_lock(&flocks->lock);
	struct watch *watch = find(flocks, open);

	CHECK(watch != NULL && watch->unlisted_count > 0);
	watch->unlisted_count--;
	settle(watch);
	habit_of(flocks, process_of(watch))->listed_count++;
	pthread_mutex_unlock(&flocks->lock);
}

void dir_flocks_closed(struct dir_flocks *flocks,
		       const struct mountstate_open *open, bool is_listed)
{
	if (!is_watched(open))
		return;
	pthread_mutex_lock(&flocks->lock);
	struct watch *watch = find(flocks, open);

	CHECK(watch != NULL && watch->open_count > 0);
	watch->unlisted_count -= !is_listed;
	if (--watch->open_count == 0)
		set_in_kernel(watch, FLOCK_NONE);
	else if (watch->in_kernel != FLOCK_NONE)
		look(watch);
	follow(watch);
	settle(watch);
	pthread_mutex_unlock(&flocks->lock);
}

void dir_flocks_resume(struct dir_flocks *flocks)
{
	struct mountstate_open *open;

	pthread_mutex_lock(&flocks->lock);
	mountstate_for_each (MOUNTSTATE_OPEN, open) {
		if (!is_watched(open))
			continue;
		struct watch *watch = add_description(flocks, open);
		const struct lock lock = lock_of(watch);

		watch->uid = caller_user(open->dir_opener);
		watch->in_cluster =
			locks_mode_of(flocks->locks, open->ino, &lock);
		set_in_kernel(watch, watch->in_cluster);
		watch->may_have_lock = watch->in_cluster != FLOCK_NONE;
	}
	pthread_mutex_unlock(&flocks->lock);
}

enum rfs_err dir_flocks_admit(struct dir_flocks *flocks,
			      const struct request_info *request,
			      bool has_old_path)
{
	enum rfs_err err = RFS_ERR_OK;

	if (flocks->urgent_count == 0)
		return err;
	pid_t process = kin_process(request->caller.thread);

	if (process == 0)
		return err;
	pthread_mutex_lock(&flocks->lock);
	err = admit_heir(flocks, process, request, has_old_path);
	pthread_mutex_unlock(&flocks->lock);
	for (size_t i = 0;
	     i < KIN_GENERATIONS && process != 0 && err == RFS_ERR_OK; i++) {
		pthread_mutex_lock(&flocks->lock);
		const struct viewer *viewer =
			table_find(&flocks->viewers, (uint64_t)process);

		if (viewer != NULL)
			err = admit_for(viewer, request, has_old_path);
		pthread_mutex_unlock(&flocks->lock);
		process = kin_parent(process);
	}
	return err;
}
