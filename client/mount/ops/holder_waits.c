/* Moves waits for other hosts out of the kernel's locks of directories. */
#include "client/mount/ops/holder_waits.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "client/lib/look.h"
#include "client/mount/base/caller.h"
#include "client/mount/base/fuse_compat.h"
#include "client/mount/ops/dentries.h"
#include "common/os/clock.h"
#include "common/units.h"

#define RESTARTS_MAX 1024u
#define RESTART_DIRS 4u /* two parents and two children */
/* A later GETATTR may belong to another system call. The one of the restart can
 * take seconds, because each change that begins to wait keeps a worker for 2 s.
 */
#define WALK_NS (15 * NS_PER_SEC)

/* A thread that has got ESTALE, until its next change. The kernel
 * would pass a second ESTALE on to the program. */
struct restart {
	pid_t thread;		     /* 0: the slot is free */
	uint64_t dirs[RESTART_DIRS]; /* 0: none */
	uint64_t parent;     /* of a directory whose attributes change */
	int64_t walk_raw_ns; /* its GETATTR comes before this time */
	uint64_t getattr_id; /* of that request, once it has come */
};

static struct {
	pthread_mutex_t lock;
	struct restart list[RESTARTS_MAX];
	_Atomic unsigned int count;
} restarts = {.lock = PTHREAD_MUTEX_INITIALIZER};

/* --- the table of restarts --- */

/* Under the lock. */
static struct restart *find(pid_t thread)
{
	for (size_t i = 0; i < RESTARTS_MAX; i++)
		if (restarts.list[i].thread == thread)
			return &restarts.list[i];
	return NULL;
}

/* False: the thread had no record. */
static bool forget(pid_t thread)
{
	if (restarts.count == 0 || thread == 0)
		return false;
	pthread_mutex_lock(&restarts.lock);
	struct restart *restart = find(thread);

	if (restart != NULL) {
		restart->thread = 0;
		restarts.count--;
	}
	pthread_mutex_unlock(&restarts.lock);
	return restart != NULL;
}

/* False: the table is full. */
static bool remember(const struct restart *restart)
{
	pthread_mutex_lock(&restarts.lock);
	struct restart *slot = find(restart->thread);

	if (slot == NULL && (slot = find(0)) != NULL)
		restarts.count++;
	for (size_t i = 0; slot == NULL && i < RESTARTS_MAX; i++)
		if (!caller_is_alive(restarts.list[i].thread))
			slot = &restarts.list[i];
	if (slot != NULL)
		*slot = *restart;
	pthread_mutex_unlock(&restarts.lock);
	return slot != NULL;
}

/* True: this is the GETATTR in which the thread waits. */
static bool claim(const struct request_info *request, struct restart *copy)
{
	pthread_mutex_lock(&restarts.lock);
	struct restart *restart = find(request->caller.thread);

	if (restart != NULL && restart->getattr_id == 0 &&
	    clock_raw_ns() < restart->walk_raw_ns)
		restart->getattr_id = request->id;
	const bool waits =
		restart != NULL && restart->getattr_id == request->id;

	if (waits)
		*copy = *restart;
	pthread_mutex_unlock(&restarts.lock);
	return waits;
}

bool holder_waits_need_getattr(uint64_t dir)
{
	bool is_needed = false;

	if (restarts.count == 0)
		return false;
	const int64_t now_ns = clock_raw_ns();

	pthread_mutex_lock(&restarts.lock);
	for (size_t i = 0; i < RESTARTS_MAX && !is_needed; i++) {
		const struct restart *restart = &restarts.list[i];

		is_needed = restart->thread != 0 && restart->getattr_id == 0 &&
			    now_ns < restart->walk_raw_ns &&
			    (restart->dirs[0] == dir || restart->parent == dir);
	}
	pthread_mutex_unlock(&restarts.lock);
	return is_needed;
}

void holder_waits_expect(fuse_req_t req, uint64_t dir)
{
	const struct asker *caller = &mount_request(req)->caller;
	bool has_waiter = false;

	if (restarts.count == 0 || caller->thread == 0)
		return;
	const int64_t now_ns = clock_raw_ns();

	pthread_mutex_lock(&restarts.lock);
	for (size_t i = 0; i < RESTARTS_MAX && !has_waiter; i++) {
		const struct restart *restart = &restarts.list[i];

		has_waiter = restart->thread != 0 && restart->dirs[0] == dir &&
			     now_ns < restart->walk_raw_ns;
	}
	/* A call that has begun again gets no second ESTALE. */
	if (has_waiter && find(caller->thread) == NULL && caller->wait != NULL)
		caller->wait->is_expected = true;
	pthread_mutex_unlock(&restarts.lock);
}

/* --- restarting --- */

/* Returns the inode with this name if it is a directory, else 0. */
static uint64_t find_dir(fuse_req_t req, uint64_t parent, struct bytes name)
{
	const char *text = (const char *)name.data;
	struct raftfs fs = mount_fs(req);
	struct raftfs_attr attr;
	enum rfs_err err =
		dentries_find(mount_of(req), &fs, parent, text, &attr);

	(void)holder_waits_pass_lookup(req, parent, text, &err, &attr);
	return err == RFS_ERR_OK && S_ISDIR(attr.mode) ? attr.ino : 0;
}

/* A change also waits for the holder of a directory that it moves or removes.
 * bind(2), nfsd and others do not begin again after ESTALE. */
static bool prepare_names(fuse_req_t req, const struct command *command,
			  struct restart *restart)
{
	const bool renames = command->op == COMMAND_RENAME;

	if (command->name.bytes == 0 ||
	    !((command->op == COMMAND_CREATE &&
	       caller_opens(restart->thread)) ||
	      caller_changes_name(restart->thread,
				  (const char *)command->name.data)))
		return false;
	if (renames && command->target != command->ino)
		restart->dirs[1] = command->target;
	if (renames || command->op == COMMAND_RMDIR)
		restart->dirs[2] = find_dir(req, command->ino, command->name);
	if (renames)
		restart->dirs[3] =
			find_dir(req, command->target, command->target_name);
	return true;
}

/* The kernel's lock of a file stops no reader. The path of a directory passes
 * its parent, so the kernel must ask for the parent's attributes. */
static bool prepare_attributes(fuse_req_t req, const struct command *command,
			       struct restart *restart)
{
	struct mount *mount = mount_of(req);
	struct inodes_entry *entry =
		inodes_lock_dir(&mount->inodes, command->ino);

	if (entry == NULL)
		return false;
	restart->parent = entry->parent;
	inodes_unlock(&mount->inodes, entry);
	return caller_sets_by_path(restart->thread);
}

bool holder_waits_restart(fuse_req_t req, const struct command *command,
			  bool changes_names, enum rfs_err err)
{
	const struct request_info *request = mount_request(req);
	const pid_t thread = request->caller.thread;

	if (thread == 0 || forget(thread) || err != RFS_ERR_TIMEDOUT ||
	    !asker_will_repeat(&request->caller) ||
	    request->caller.wait->is_known ||
	    requests_was_unanswered(request->id) ||
	    saved_call_state(request->saved) != SAVED_CALL_UNDONE)
		return false;
	struct restart restart = {.thread = thread, .dirs = {command->ino}};

	if (changes_names ? !prepare_names(req, command, &restart)
			  : !prepare_attributes(req, command, &restart))
		return false;
	restart.walk_raw_ns = clock_raw_ns() + WALK_NS;
	if (!remember(&restart))
		return false;
	/* The kernel ignores the attributes in replies to earlier requests, and
	 * later replies find the record. */
	struct fuse_session *session = mount_of(req)->session;

	if (restart.parent != 0)
		(void)fuse_compat_drop_attributes(session, restart.parent,
						  NULL);
	(void)fuse_compat_drop_attributes(session, command->ino, NULL);
	fuse_reply_err(req, ESTALE);
	return true;
}

/* The removal of a name that does not exist waits like any change, and shows
 * the program in `raftfs locks`. */
static bool is_held(fuse_req_t req, uint64_t dir)
{
	struct raftfs fs = mount_fs(req);
	char name[64];

	snprintf(name, sizeof(name), ".raftfs-wait-%" PRIx64 "-%" PRIx64,
		 mount_request(req)->id, (uint64_t)clock_raw_ns());
	fs.asker.wait->is_known = true;
	return raftfs_rmdir(&fs, mount_who(req), dir, name) ==
		       RFS_ERR_TIMEDOUT &&
	       fs.asker.wait->is_met;
}

static bool is_any_held(fuse_req_t req, const struct restart *restart)
{
	for (size_t i = 0; i < RESTART_DIRS; i++)
		if (restart->dirs[i] != 0 && is_held(req, restart->dirs[i]))
			return true;
	return false;
}

bool holder_waits_stop_walk(fuse_req_t req)
{
	const struct request_info *request = mount_request(req);
	struct restart restart = {.thread = request->caller.thread};

	if (restart.thread == 0)
		return false;
	/* The last process may have given ESTALE to this thread. */
	if (requests_was_unanswered(request->id))
		(void)remember(&restart);
	if (restarts.count == 0 || !claim(request, &restart))
		return false;
	if (!is_any_held(req, &restart))
		return false;
	if (mount_set_aside(req, RFS_ERR_TIMEDOUT))
		return true;
	(void)forget(restart.thread);
	fuse_reply_err(req, EINTR);
	return true;
}

/* --- lookups --- */

bool holder_waits_pass_lookup(fuse_req_t req, uint64_t parent, const char *name,
			      enum rfs_err *err, struct raftfs_attr *attr)
{
	struct raftfs fs = mount_fs(req);

	if (*err != RFS_ERR_TIMEDOUT || !fs.asker.wait->is_met ||
	    look_up_held_dir(&fs, parent, name, attr) != RFS_ERR_OK ||
	    !S_ISDIR(attr->mode))
		return false;
	*err = RFS_ERR_OK;
	return true;
}
