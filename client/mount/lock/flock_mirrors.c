/* The mirrors, and the thread of each that holds the kernel's lock. */
#include "client/mount/lock/flock_mirrors.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/fsuid.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "client/lib/locks.h"
#include "client/lib/session.h"
#include "client/mount/base/condwait.h"
#include "client/mount/base/opens.h"
#include "client/mount/lock/flock_probe.h"
#include "common/os/clock.h"

#define MIRRORS_MAX 1024u
/* An OPENDIR waits so long for its mirror, and the mirror for the OPENDIR. */
#define WAIT_NS	     (2 * NS_PER_SEC)
#define TEST_NS	     (2 * NS_PER_SEC) /* the time limit of a question */
#define PAUSE_MIN_NS (10 * NS_PER_MS)
#define PAUSE_MAX_NS (250 * NS_PER_MS)

/* The mirror's thread frees it, once `wanted` is FLOCK_NONE. */
struct mirror {
	struct table_link link;
	uint64_t ino;
	struct flock_mirrors *mirrors;
	enum flock_mode wanted;
	/* The mode that the thread has last tried to take. */
	enum flock_mode tried;
	int64_t begun_raw_ns;
	int64_t asked_raw_ns; /* when the question for `wanted` was sent */
	/* The first program that opened the directory; all zero if the mount
	 * opens it with its own rights. */
	struct asker opener;
};

/* --- the kernel's lock; only the mirror's thread calls these --- */

/* The system calls change only the calling thread, unlike setgroups(3). */
static void act_as(const struct asker *user)
{
	gid_t *groups;
	const int count = asker_groups(user, &groups);

	(void)syscall(SYS_setgroups, MAX(count, 0), groups);
	(void)setfsgid(user->gid);
	(void)setfsuid(user->uid);
	free(groups);
}

static bool is_inode(int fd, uint64_t ino)
{
	struct statx st;

	return statx(fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_INO,
		     &st) == 0 &&
	       st.stx_ino == ino &&
	       makedev(st.stx_dev_major, st.stx_dev_minor) ==
		       mountstate->head.device;
}

/* Returns -1 if the path that the kernel has used leads elsewhere by now. */
static int open_dir(const struct mirror *mirror)
{
	struct open_how how = {
		.flags = O_RDONLY | O_DIRECTORY | O_CLOEXEC,
		.resolve =
			RESOLVE_IN_ROOT | RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS,
	};
	char path[PATH_MAX];

	if (!inodes_path(mirror->mirrors->inodes, mirror->ino, path,
			 sizeof(path)))
		return -1;
	const int root_fd =
		open(mountstate->head.mountpoint, O_PATH | O_CLOEXEC);

	if (root_fd < 0)
		return -1;
	if (mirror->opener.is_other)
		act_as(&mirror->opener);
	int fd = (int)syscall(SYS_openat2, root_fd, path, &how, sizeof(how));

	close(root_fd);
	if (fd >= 0 && !is_inode(fd, mirror->ino)) {
		close(fd);
		fd = -1;
	}
	return fd;
}

/* A program of this host may have the kernel's lock, and wait for the
 * cluster's. Returns false then. */
static bool take(int fd, enum flock_mode mode)
{
	return fd < 0 ||
	       flock(fd, LOCK_NB | (mode == FLOCK_EXCLUSIVE ? LOCK_EX
							    : LOCK_SH)) == 0;
}

/* The thread must not share the descriptor of /dev/fuse. If the mount and its
 * watcher are killed while it opens the directory, only the closing of that
 * descriptor ends the open. */
static void *run(void *arg)
{
	struct mirror *mirror = arg;
	struct flock_mirrors *mirrors = mirror->mirrors;
	const int fd =
		close_range(STDERR_FILENO + 1, ~0u, CLOSE_RANGE_UNSHARE) == 0
			? open_dir(mirror)
			: -1;

	pthread_mutex_lock(&mirrors->lock);
	while (mirror->wanted != FLOCK_NONE) {
		const bool is_taken = take(fd, mirror->wanted);

		if (mirror->tried != mirror->wanted)
			requests_end_lock_waits();
		mirror->tried = mirror->wanted;
		(void)condwait_until(&mirrors->changed, &mirrors->lock,
				     is_taken ? INT64_MAX
					      : clock_raw_ns() + PAUSE_MIN_NS);
	}
	(void)flock(fd, LOCK_UN);
	table_remove(&mirrors->by_ino, mirror);
	pthread_mutex_unlock(&mirrors->lock);
	requests_end_lock_waits();
	/* With the type fuseblk, older kernels wait for RELEASEDIR here. */
	if (fd >= 0)
		close(fd);
	pthread_mutex_lock(&mirrors->lock);
	mirrors->count--;
	pthread_cond_broadcast(&mirrors->changed);
	pthread_mutex_unlock(&mirrors->lock);
	free(mirror);
	return NULL;
}

/* --- the table, under mirrors->lock --- */

/* Signals must reach the main thread: it ends the mount. */
static bool spawn(struct mirror *mirror)
{
	sigset_t all, before;
	pthread_t thread;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &before);
	const bool is_made = pthread_create(&thread, NULL, run, mirror) == 0;

	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return is_made && pthread_detach(thread) == 0;
}

/* A node that squashes root lets only the program's user reach the directory.
 * Returns NULL if no mirror can be had. */
static struct mirror *add(struct flock_mirrors *mirrors, uint64_t ino,
			  const struct asker *opener)
{
	struct mirror *mirror =
		mirrors->count < MIRRORS_MAX && !mirrors->is_paused
			? calloc(1, sizeof(*mirror))
			: NULL;

	if (mirror == NULL)
		return NULL;
	*mirror = (struct mirror){.ino = ino, .mirrors = mirrors};
	if (session_squashes(mirrors->fs))
		mirror->opener = *opener;
	if (!table_add(&mirrors->by_ino, mirror, &mirror->link, &mirror->ino)) {
		free(mirror);
		return NULL;
	}
	if (!spawn(mirror)) {
		table_remove(&mirrors->by_ino, mirror);
		free(mirror);
		return NULL;
	}
	mirrors->count++;
	(void)worker_thread_wake(&mirrors->tester);
	return mirror;
}

/* Two answers may arrive out of order; that of the later question counts. */
static void want(struct mirror *mirror, enum flock_mode mode,
		 int64_t asked_raw_ns)
{
	if (asked_raw_ns < mirror->asked_raw_ns)
		return;
	mirror->asked_raw_ns = asked_raw_ns;
	if (mode == mirror->wanted)
		return;
	mirror->wanted = mode;
	mirror->begun_raw_ns = clock_raw_ns();
	pthread_cond_broadcast(&mirror->mirrors->changed);
}

struct search {
	uint64_t ino;
	bool is_open;
};

static void match_program(void *ctx, struct mountstate_open *open)
{
	struct search *search = ctx;

	search->is_open |=
		open->ino == search->ino && open->dir_opener != getpid();
}

static bool is_open(uint64_t ino)
{
	struct search search = {.ino = ino};

	opens_visit(match_program, &search);
	return search.is_open;
}

/* --- the cluster's lock --- */

/* Sets *mode to the lock that other sessions have on the directory. */
static bool ask(struct flock_mirrors *mirrors, uint64_t ino,
		enum flock_mode *mode)
{
	struct raftfs brief = session_within(mirrors->fs, TEST_NS);
	struct lockcall test = {
		.op = LOCKCALL_TEST,
		.next = LOCKCALL_TEST,
		.ino = ino,
		.session = session_in_use(&brief),
		.lock = {.last = LOCKTABLE_END,
			 .kind = LOCK_FILE,
			 .exclusive = true},
	};

	locks_run(&brief, &test);
	if (test.value == 0 || test.in_way.session == test.session)
		*mode = FLOCK_NONE;
	else
		*mode = test.in_way.exclusive ? FLOCK_EXCLUSIVE : FLOCK_SHARED;
	return !lockcall_is_outage(test.err) && test.err != RFS_ERR_NO_SESSION;
}

/* Under mirrors->lock, which is given up meanwhile. Returns the time until the
 * mirror's next test. */
static int64_t test_mirror(struct flock_mirrors *mirrors, struct mirror *mirror)
{
	const int64_t now_ns = clock_raw_ns();
	const int64_t age_ns = now_ns - mirror->begun_raw_ns;
	const int64_t pause_ns =
		MIN(MAX(age_ns / 8, PAUSE_MIN_NS), PAUSE_MAX_NS);
	const uint64_t ino = mirror->ino;
	enum flock_mode mode = FLOCK_NONE;

	if (now_ns - mirror->asked_raw_ns < pause_ns)
		return mirror->asked_raw_ns + pause_ns - now_ns;
	pthread_mutex_unlock(&mirrors->lock);
	const bool is_known =
		(age_ns > WAIT_NS && !is_open(ino)) || ask(mirrors, ino, &mode);

	pthread_mutex_lock(&mirrors->lock);
	mirror = table_find(&mirrors->by_ino, ino);
	if (mirror != NULL && mirror->wanted != FLOCK_NONE && is_known)
		want(mirror, mode, now_ns);
	return pause_ns;
}

/* Any mirror may go during a test, so the table itself is rotated. */
static int64_t test_all(void *ctx)
{
	struct flock_mirrors *mirrors = ctx;
	int64_t pause_ns = PAUSE_MAX_NS;
	struct mirror *mirror;

	pthread_mutex_lock(&mirrors->lock);
	for (size_t left = mirrors->count;
	     left > 0 && !mirrors->tester.stopping &&
	     (mirror = table_first(&mirrors->by_ino)) != NULL;
	     left--) {
		table_move_last(&mirrors->by_ino, mirror);
		const int64_t next_ns = test_mirror(mirrors, mirror);

		pause_ns = MIN(pause_ns, next_ns);
	}
	pthread_mutex_unlock(&mirrors->lock);
	return mirrors->count > 0 ? pause_ns : -1;
}

/* --- the interface --- */

void flock_mirrors_init(struct flock_mirrors *mirrors, struct raftfs *fs,
			struct inodes *inodes)
{
	*mirrors = (struct flock_mirrors){.fs = fs, .inodes = inodes};
	pthread_mutex_init(&mirrors->lock, NULL);
	pthread_cond_init(&mirrors->changed, NULL);
	worker_thread_init(&mirrors->tester, test_all, mirrors);
}

bool flock_mirrors_pause(struct flock_mirrors *mirrors)
{
	const int64_t until_raw_ns = clock_raw_ns() + WAIT_NS;
	struct mirror *mirror;

	pthread_mutex_lock(&mirrors->lock);
	mirrors->is_paused = true;
	table_for_each (&mirrors->by_ino, mirror)
		want(mirror, FLOCK_NONE, INT64_MAX);
	while (mirrors->count > 0 &&
	       condwait_until(&mirrors->changed, &mirrors->lock, until_raw_ns))
		continue;
	const bool are_gone = mirrors->count == 0;

	if (are_gone)
		table_fini(&mirrors->by_ino);
	pthread_mutex_unlock(&mirrors->lock);
	return are_gone;
}

void flock_mirrors_resume(struct flock_mirrors *mirrors)
{
	pthread_mutex_lock(&mirrors->lock);
	mirrors->is_paused = false;
	pthread_mutex_unlock(&mirrors->lock);
}

/* The unmount has ended the opens of the mirrors' threads. */
void flock_mirrors_stop(struct flock_mirrors *mirrors)
{
	worker_thread_stop(&mirrors->tester);
	(void)!flock_mirrors_pause(mirrors);
}

static bool has_mirror(struct flock_mirrors *mirrors, uint64_t ino)
{
	if (mirrors->count == 0)
		return false;
	pthread_mutex_lock(&mirrors->lock);
	const bool has = table_find(&mirrors->by_ino, ino) != NULL;

	pthread_mutex_unlock(&mirrors->lock);
	return has;
}

enum rfs_err flock_mirrors_open(struct flock_mirrors *mirrors,
				const struct request_info *request,
				uint64_t ino, bool may_be_locked)
{
	enum flock_mode mode;

	if (!may_be_locked && !has_mirror(mirrors, ino))
		return RFS_ERR_OK;
	const int64_t asked_raw_ns = clock_raw_ns();

	if (!ask(mirrors, ino, &mode))
		return RFS_ERR_OK;
	pthread_mutex_lock(&mirrors->lock);
	struct mirror *mirror = table_find(&mirrors->by_ino, ino);

	if (mirror == NULL && mode != FLOCK_NONE)
		mirror = add(mirrors, ino, &request->caller);
	if (mirror != NULL)
		want(mirror, mode, asked_raw_ns);
	const bool waits = mirror != NULL &&
			   (mirror->tried != mirror->wanted ||
			    mirror->wanted == FLOCK_NONE) &&
			   clock_raw_ns() - mirror->begun_raw_ns < WAIT_NS;

	if (waits)
		requests_await_lock(request);
	pthread_mutex_unlock(&mirrors->lock);
	return waits ? RFS_ERR_TIMEDOUT : RFS_ERR_OK;
}

/* The mirror's descriptor would keep umount(8) from succeeding. */
void flock_mirrors_closed(struct flock_mirrors *mirrors, uint64_t ino)
{
	if (mirrors->count == 0)
		return;
	pthread_mutex_lock(&mirrors->lock);
	struct mirror *mirror = table_find(&mirrors->by_ino, ino);

	if (mirror != NULL && !is_open(ino))
		want(mirror, FLOCK_NONE, clock_raw_ns());
	pthread_mutex_unlock(&mirrors->lock);
}
