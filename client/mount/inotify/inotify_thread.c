/* The thread that watches the tree, and selects the changes that a program may
 * wait for. */
#include "client/mount/inotify/inotify_thread.h"

#include <signal.h>
#include <unistd.h>

#include "client/lib/session.h"
#include "common/os/log.h"
#include "common/units.h"

#define TIMEOUT_NS    (6 * NS_PER_SEC) /* the end of the mount waits for it */
#define LIMIT_PAUSE_S 60u /* each attempt makes the node list the tree */

static bool knows_parent(struct mount *mount, const struct raftfs_place *place)
{
	return place->depth > 0 &&
	       inodes_has(&mount->inodes, place->dirs[place->depth - 1]);
}

/* The kernel keeps every inode that has a watch. */
static bool may_be_watched(struct mount *mount,
			   const struct raftfs_change *change)
{
	return knows_parent(mount, &change->at) ||
	       knows_parent(mount, &change->to) ||
	       inodes_has(&mount->inodes, change->ino) ||
	       (change->other_ino &&
		inodes_has(&mount->inodes, change->other_ino));
}

/* No rename(2) on the mount crosses its border, as one can with subdir. So a
 * name inside is created or removed. */
static void keep_inside(struct raftfs_change *change)
{
	const bool exchanges = change->kind == RAFTFS_CHANGE_EXCHANGE;

	if (change->kind != RAFTFS_CHANGE_MOVE && !exchanges)
		return;
	if (change->at.path == NULL && change->to.depth > 0) {
		change->kind = RAFTFS_CHANGE_CREATE;
		change->at = change->to;
	} else if (change->to.path == NULL && change->at.depth > 0) {
		change->kind =
			exchanges ? RAFTFS_CHANGE_CREATE : RAFTFS_CHANGE_REMOVE;
		change->ino = exchanges ? change->other_ino : change->ino;
		change->mode = exchanges ? change->other_mode : change->mode;
	} else {
		return;
	}
	change->to = (struct raftfs_place){.path = NULL};
	change->other_ino = change->other_mode = 0;
}

static void save_position(struct raftfs_position position)
{
	mountstate->head.watch_part = position.part;
	mountstate->head.watch_index = position.index;
}

/* It continues where an earlier process has stopped. */
static enum rfs_err open_watch(struct inotify_thread *notify)
{
	const struct raftfs_position since = {mountstate->head.watch_index,
					      mountstate->head.watch_part};
	const enum rfs_err err = raftfs_watch_open(
		notify->fs, subdir_root(), NULL,
		since.index != 0 ? &since : NULL, &notify->watch);

	if (err == RFS_ERR_OK)
		save_position(raftfs_watch_position(notify->watch));
	return err;
}

static void raise_events(struct mount *mount, struct raftfs_change *change)
{
	keep_inside(change);
	const bool is_own = change->session != 0 &&
			    change->session == session_in_use(mount->fs);

	if (is_own ? S_ISDIR(change->mode) : may_be_watched(mount, change))
		event_replay_change(&mount->event_replay, change, is_own);
}

static enum rfs_err follow(struct inotify_thread *notify)
{
	struct raftfs_change change;

	if (notify->watch == NULL)
		return open_watch(notify);
	enum rfs_err err =
		raftfs_watch_next(notify->watch, NS_PER_SEC, &change);

	if (err || notify->stopping)
		return err;
	pthread_mutex_lock(&notify->echoing);
	if (change.kind != RAFTFS_CHANGE_NONE)
		raise_events(notify->mount, &change);
	save_position(raftfs_watch_position(notify->watch));
	pthread_mutex_unlock(&notify->echoing);
	return RFS_ERR_OK;
}

static void recover(struct inotify_thread *notify, enum rfs_err err)
{
	unsigned int pause_s = err == RFS_ERR_LIMIT ? LIMIT_PAUSE_S : 1;

	if (err == RFS_ERR_FORGOTTEN || err == RFS_ERR_LIMIT) {
		log_warn("inotify: events are lost: %s", raftfs_reason());
		raftfs_watch_close(notify->watch);
		notify->watch = NULL;
		save_position((struct raftfs_position){.index = 0});
	}
	while (err != RFS_ERR_FORGOTTEN && !notify->stopping && pause_s-- > 0)
		sleep(1);
}

static void *run(void *arg)
{
	struct inotify_thread *notify = arg;

	while (!notify->stopping) {
		enum rfs_err err = follow(notify);

		if (err != RFS_ERR_OK)
			recover(notify, err);
	}
	return NULL;
}

enum rfs_err inotify_thread_open(struct inotify_thread *notify,
				 const char *where, struct raftfs *mount_fs)
{
	enum rfs_err err = open_with_failover(where, &notify->fs);

	if (err != RFS_ERR_OK)
		return err;
	channel_set_hosts(&notify->fs->shared->channel,
			  &mount_fs->shared->channel.endpoints.known.hosts);
	channel_set_mark(&notify->fs->shared->channel,
			 channel_mark(&mount_fs->shared->channel));
	subdir_share(mount_fs, notify->fs);
	/* A remote mount watches for all its users, also if root is squashed.
	 */
	notify->fs->shared->mounted = true;
	notify->fs->shared->is_auxiliary = true;
	/* A restart must not depend on the cluster, so the thread does it. */
	if (mountstate->head.server_pid == 0)
		err = open_watch(notify);
	if (err == RFS_ERR_OK)
		raftfs_set_timeout(notify->fs, TIMEOUT_NS);
	return err;
}

void inotify_thread_close(struct inotify_thread *notify)
{
	raftfs_watch_close(notify->watch);
	raftfs_close(notify->fs);
}

/* Signals must reach the main thread: it ends the mount. */
void inotify_thread_start(struct inotify_thread *notify, struct mount *mount,
			  const char *mountpoint)
{
	sigset_t all, before;

	if (notify->fs == NULL)
		return;
	notify->mount = mount;
	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &before);
	if (event_replay_start(&notify->mount->event_replay, mountpoint)) {
		mountstate->head.echo_thread = mount->event_replay.thread_id;
		notify->started =
			pthread_create(&notify->thread, NULL, run, notify) == 0;
		if (!notify->started)
			event_replay_stop(&notify->mount->event_replay);
	}
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (!notify->started)
		log_error("inotify: cannot start its threads; they need Linux "
			  "5.9 or later");
}

void inotify_thread_stop(struct inotify_thread *notify)
{
	notify->stopping = true;
	if (!notify->started)
		return;
	pthread_join(notify->thread, NULL);
	event_replay_stop(&notify->mount->event_replay);
}
