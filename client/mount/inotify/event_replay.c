/* The thread that replays changes as system calls on the mount. */
#include "client/mount/inotify/event_replay.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "client/mount/base/subdir.h"

struct target {
	int dir_fd; /* -1: not reached */
	const char *name;
};

/* A call that leaves this mount would change real files. */
static int open_below(int fd, const char *path)
{
	struct open_how how = {
		.flags = O_PATH | O_NOFOLLOW | O_CLOEXEC,
		.resolve =
			RESOLVE_BENEATH | RESOLVE_NO_XDEV | RESOLVE_NO_SYMLINKS,
	};

	return (int)syscall(SYS_openat2, fd, *path ? path : ".", &how,
			    sizeof(how));
}

static void close_open(int fd)
{
	if (fd >= 0)
		close(fd);
}

static void look_up(int root_fd, const char *path)
{
	if (path != NULL)
		close_open(open_below(root_fd, path));
}

static struct target open_target(int root_fd, const char *path)
{
	const char *slash = strrchr(path, '/');
	char *dir = strndup(path, slash ? (size_t)(slash - path) : 0);
	const struct target target = {dir ? open_below(root_fd, dir) : -1,
				      slash ? slash + 1 : path};

	free(dir);
	return target;
}

/* The kernel reports a new mtime alone as IN_MODIFY, both times as IN_ATTRIB.
 */
static void replay_touch(int root_fd, const struct raftfs_change *change)
{
	const bool modifies = change->kind == RAFTFS_CHANGE_MODIFY;
	const struct timespec times[2] = {
		{.tv_nsec = modifies ? UTIME_OMIT : UTIME_NOW},
		{.tv_nsec = UTIME_NOW},
	};
	int fd = open_below(root_fd, change->at.path);

	if (fd >= 0)
		(void)utimensat(fd, "", times, AT_EMPTY_PATH);
	close_open(fd);
}

static void replay_name(int root_fd, const struct raftfs_change *change)
{
	const struct target at = open_target(root_fd, change->at.path);
	const bool is_dir = S_ISDIR(change->mode);

	if (at.dir_fd < 0)
		return;
	if (change->kind == RAFTFS_CHANGE_REMOVE)
		(void)unlinkat(at.dir_fd, at.name, is_dir ? AT_REMOVEDIR : 0);
	else if (is_dir)
		(void)mkdirat(at.dir_fd, at.name, 0);
	else
		(void)mknodat(at.dir_fd, at.name, S_IFREG, 0);
	close(at.dir_fd);
}

static void replay_rename(int root_fd, const struct raftfs_change *change)
{
	const bool exchanges = change->kind == RAFTFS_CHANGE_EXCHANGE;
	const struct target at = open_target(root_fd, change->at.path);
	const struct target to = open_target(root_fd, change->to.path);

	/* The kernel may know a directory at its new place already, and cannot
	 * take it back during a rename. */
	look_up(root_fd, change->at.path);
	look_up(root_fd, change->to.path);
	if (at.dir_fd >= 0 && to.dir_fd >= 0)
		(void)renameat2(at.dir_fd, at.name, to.dir_fd, to.name,
				exchanges ? RENAME_EXCHANGE : 0);
	close_open(at.dir_fd);
	close_open(to.dir_fd);
}

static void repeat(int root_fd, const struct raftfs_change *change)
{
	switch (change->kind) {
	case RAFTFS_CHANGE_CREATE:
	case RAFTFS_CHANGE_REMOVE:
		replay_name(root_fd, change);
		break;
	case RAFTFS_CHANGE_MOVE:
	case RAFTFS_CHANGE_EXCHANGE:
		if (change->to.path != NULL)
			replay_rename(root_fd, change);
		break;
	default:
		replay_touch(root_fd, change);
	}
}

/* Proves that the descriptor is of this mount, which may be detached or
 * covered, and that the mount recognizes this thread. */
static bool is_recognized(struct event_replay *event_replay, int root_fd)
{
	struct statx st;

	event_replay->recognized = false;
	return statx(root_fd, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC,
		     STATX_BASIC_STATS, &st) == 0 &&
	       st.stx_ino == subdir_root() && event_replay->recognized;
}

/* The root is opened each time, because a descriptor keeps the mount busy. */
static void replay_one(struct event_replay *event_replay,
		       const struct raftfs_change *change)
{
	int root_fd = open(event_replay->mountpoint, O_PATH | O_CLOEXEC);

	if (root_fd >= 0 && is_recognized(event_replay, root_fd)) {
		event_replay->shown = change;
		if (!event_replay->is_own && change->at.path != NULL)
			repeat(root_fd, change);
		event_replay->shown = NULL;
		/* getcwd(2) does not ask the mount. A true look corrects the
		 * place where echoes have left a directory. */
		if (S_ISDIR(change->mode) || S_ISDIR(change->other_mode)) {
			look_up(root_fd, change->at.path);
			look_up(root_fd, change->to.path);
		}
	}
	close_open(root_fd);
}

static void await(sem_t *semaphore)
{
	while (sem_wait(semaphore) != 0)
		continue;
}

/* The thread must not share the descriptors of /dev/fuse. If process and
 * watcher are killed during an echo, only their closing ends the request. */
static void *run(void *arg)
{
	struct event_replay *event_replay = arg;

	if (close_range(STDERR_FILENO + 1, ~0u, CLOSE_RANGE_UNSHARE) == 0)
		event_replay->thread_id = gettid();
	for (;;) {
		sem_post(&event_replay->done);
		await(&event_replay->asked);
		if (event_replay->change == NULL)
			return NULL;
		replay_one(event_replay, event_replay->change);
	}
}

bool event_replay_start(struct event_replay *event_replay,
			const char *mountpoint)
{
	event_replay->mountpoint = mountpoint;
	sem_init(&event_replay->asked, 0, 0);
	sem_init(&event_replay->done, 0, 0);
	if (pthread_create(&event_replay->thread, NULL, run, event_replay) != 0)
		return false;
	await(&event_replay->done);
	if (event_replay->thread_id == 0)
		event_replay_stop(event_replay);
	return event_replay->thread_id != 0;
}

void event_replay_stop(struct event_replay *event_replay)
{
	event_replay->thread_id = 0;
	event_replay->change = NULL;
	sem_post(&event_replay->asked);
	pthread_join(event_replay->thread, NULL);
}

void event_replay_change(struct event_replay *event_replay,
			 const struct raftfs_change *change, bool is_own)
{
	event_replay->change = change;
	event_replay->is_own = is_own;
	sem_post(&event_replay->asked);
	await(&event_replay->done);
}
